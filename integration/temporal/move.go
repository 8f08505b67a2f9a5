package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"time"

	"go.temporal.io/sdk/activity"
	"go.temporal.io/sdk/client"
	"go.temporal.io/sdk/worker"
	"go.temporal.io/sdk/workflow"
)

// The Cassandra from which the server moves.
const originHost = "127.0.9.2"

// move begins on Cassandra, and migrates to Helenus while workflows run.
func move(bin, dir string) error {
	judge := func(verb string) error {
		cmd := exec.Command("../oracle/cassandra", verb)
		cmd.Env, cmd.Stderr = append(os.Environ(), "JUDGE_HOST="+originHost), os.Stderr
		return cmd.Run()
	}
	migrate := func(args ...string) error {
		cmd := exec.Command(bin, append([]string{"migrate", "--host", host}, args...)...)
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		return cmd.Run()
	}
	defer func() { _ = judge("clean") }()
	if err := cmp.Or(judge("clean"), judge("start")); err != nil {
		return err
	}
	if err := createSchema(originHost); err != nil {
		return err
	}
	// The server is a process of its own, so that its connections to Cassandra end with it.
	var temporal *exec.Cmd
	stop := func() {
		if temporal != nil && temporal.Process != nil {
			_ = temporal.Process.Kill()
			_ = temporal.Wait()
		}
	}
	defer stop()
	serveOn := func(database string) error {
		stop()
		temporal = exec.Command(os.Args[0], "-serve", database, dir)
		temporal.Stderr = os.Stderr
		return temporal.Start()
	}
	if err := serveOn(originHost); err != nil {
		return err
	}
	for began := time.Now(); ; time.Sleep(time.Second) {
		if err := register(); err == nil {
			break
		} else if time.Since(began) > time.Minute {
			return err
		}
	}
	return stepThrough(
		func() error { return migrate("mirror", originHost, "--accept-inexact", "--ignore-conditional") }, func() error { return serveOn(host) },
		func() error { return migrate("copy") }, func() error { return migrate("verify") }, func() error { return migrate("switch") },
		func() error { return migrate("back") }, func() error { return migrate("switch") }, func() error { return migrate("finish") },
		func() error { return judge("stop") },
		func() error { return serveOn(host) }, // without its caches, the server reads all from Helenus
	)
}

// count is a workflow that runs numbered activities until it gets a signal. It returns their number.
func count(ctx workflow.Context, id int) (n int, err error) {
	ctx = workflow.WithActivityOptions(ctx, workflow.ActivityOptions{StartToCloseTimeout: 90 * time.Second})
	for end := workflow.GetSignalChannel(ctx, "end"); err == nil && !end.ReceiveAsync(nil); n++ {
		err = cmp.Or(workflow.ExecuteActivity(ctx, "note", id, n).Get(ctx, nil), workflow.Sleep(ctx, 2*time.Second))
	}
	return n, err
}

// stepThrough starts workflows before each step. All of them run until the end, and each activity must run once.
func stepThrough(steps ...func() error) error {
	c, err := client.Dial(client.Options{HostPort: server, Logger: quiet()})
	if err != nil {
		return err
	}
	defer c.Close()
	var noted sync.Map
	var activities, twice atomic.Int64
	w := worker.New(c, "counts", worker.Options{})
	w.RegisterWorkflow(count)
	w.RegisterActivityWithOptions(func(_ context.Context, id, n int) error {
		if _, again := noted.Swap([2]int{id, n}, true); again {
			twice.Add(1)
		}
		activities.Add(1)
		return nil
	}, activity.RegisterOptions{Name: "note"})
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Minute)
	defer cancel()
	var runs []client.WorkflowRun
	for i, step := range append(steps, func() error { return nil }) {
		for len(runs) < 3*(i+1) {
			r, err := c.ExecuteWorkflow(ctx, client.StartWorkflowOptions{ID: fmt.Sprint("count", len(runs)), TaskQueue: "counts"}, count, len(runs))
			if ctx.Err() != nil {
				return cmp.Or(err, ctx.Err())
			} else if err != nil { // the server starts
				time.Sleep(time.Second)
				continue
			}
			runs = append(runs, r)
		}
		if i == 0 {
			if err := w.Start(); err != nil {
				return err
			}
			defer w.Stop()
		}
		for goal := activities.Load() + int64(len(runs)); activities.Load() < goal && ctx.Err() == nil; {
			time.Sleep(100 * time.Millisecond)
		}
		if err := step(); err != nil {
			return err
		}
	}
	var total int64
	for _, r := range runs {
		if err := c.SignalWorkflow(ctx, r.GetID(), r.GetRunID(), "end", nil); err != nil {
			return err
		}
	}
	for _, r := range runs {
		var n int64
		if err := r.Get(ctx, &n); err != nil {
			return err
		}
		total += n
	}
	if total != activities.Load() || twice.Load() > 0 {
		return fmt.Errorf("the workflows have counted %d activities, but %d have run, %d of them again", total, activities.Load(), twice.Load())
	}
	fmt.Printf("%d workflows have moved, and each of their %d activities has run once\n", len(runs), total)
	return nil
}
