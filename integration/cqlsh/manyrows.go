package main

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/integration/start"
)

// manyRowsBench runs commands on one node. After an error, the remaining commands are left out.
type manyRowsBench struct {
	ours shell
	dir  string
	node *start.Node
	// all is what a command says if it has handled all rows.
	all string
	err error
}

// cost is what some commands have taken. The processor time includes the node's.
type cost struct{ elapsed, processor time.Duration }

func (c cost) plus(other cost) cost {
	return cost{c.elapsed + other.elapsed, c.processor + other.processor}
}

// manyRowsCommands change, copy or compare all rows of k.t. No application writes, so the margin would only add its three seconds.
var manyRowsCommands = [][]string{
	{"copy", "k.t", "k.copied"},
	{"diff", "k.t", "k.copied"},
	{"update", "k.copied", "updated.jsonl", "--set", "price = price + 1", "--margin", "0s"},
	{"revert", "k.copied", "updated.jsonl"},
	{"delete", "k.t", "deleted.jsonl", "--where", "id IS NOT NULL", "--margin", "0s"},
}

// measureManyRows times each command at full speed, and then shows how it slows another client at its default rate.
func measureManyRows(ours shell, rows int) error {
	if err := withManyRows(ours, rows, (*manyRowsBench).measureSpeed); err != nil {
		return err
	}
	const fiveSeconds = 50_000 // at the default rate
	return withManyRows(ours, min(rows, fiveSeconds), (*manyRowsBench).measureLightClient)
}

// withManyRows calls work with a new node, whose table k.t has rows.
func withManyRows(ours shell, rows int, work func(*manyRowsBench)) error {
	return withRows(rows, func(dir string, node *start.Node) error {
		create := ours.command(dir, node.Address, "-e", keyspaceK+fmt.Sprintf(tableOfRows+tableOfRows+tableOfRows, "t", "loaded", "copied"))
		if out, err := create.CombinedOutput(); err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		b := &manyRowsBench{ours: ours, dir: dir, node: node, all: fmt.Sprint(rows, " rows ")}
		b.run("load", "k.t", "in.csv", "--columns", "id,at,n,name,price")
		work(b)
		return b.err
	})
}

// run runs a command. The result "used" describes its own processor time and memory.
func (b *manyRowsBench) run(args ...string) (took cost, used string) {
	if b.err != nil {
		return cost{}, ""
	}
	cmd, says := exec.Command(b.ours[0], slices.Concat(args, []string{"-d", b.node.Address})...), b.all
	if cmd.Dir = b.dir; args[0] == "diff" {
		says = "0 rows differ"
	}
	began, before := time.Now(), processorTime(b.node.PID())
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.Contains(string(out), says) {
		b.err = fmt.Errorf("%s: %v: %s", cmd, err, out[max(0, len(out)-2000):])
		return cost{}, ""
	}
	own := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	return cost{time.Since(began), own + processorTime(b.node.PID()) - before}, resources(cmd.ProcessState)
}

// measureSpeed compares each command with the unloads and loads that it replaces.
func (b *manyRowsBench) measureSpeed() {
	plain, _ := b.run("unload", "k.t", "plain.jsonl")
	unload, _ := b.run("unload", "k.t", "timed.jsonl", "--write-times")
	load, _ := b.run("load", "k.loaded", "timed.jsonl")
	for _, args := range manyRowsCommands {
		base, of := unload.plus(load), "an unload with write times and a load"
		switch args[0] {
		case "diff":
			base, of = plain.plus(plain), "two unloads"
		case "revert":
			base, of = load, "a load"
		}
		if took, used := b.run(slices.Concat(args, []string{"--rate", "0"})...); b.err == nil {
			fmt.Printf("%-6s %6.2f s%s, %.2f times %s; with the node, %.2f s of processor time, %.2f times\n", args[0], took.elapsed.Seconds(), used,
				took.elapsed.Seconds()/base.elapsed.Seconds(), of, took.processor.Seconds(), took.processor.Seconds()/base.processor.Seconds())
		}
	}
}

// measureLightClient compares the latency of another client during each command with that just before it.
func (b *manyRowsBench) measureLightClient() {
	for _, args := range manyRowsCommands {
		alone := b.p99During(func() { time.Sleep(3 * time.Second) })
		if beside := b.p99During(func() { b.run(args...) }); b.err == nil {
			fmt.Printf("%-6s a light client's p99 is %v, %.2f times that of %v before\n", args[0], beside, beside.Seconds()/alone.Seconds(), alone)
		}
	}
}

// p99During writes and reads a row 500 times a second while work runs, and returns the 99th percentile of the latencies.
func (b *manyRowsBench) p99During(work func()) time.Duration {
	conn, err := client.Dial(context.Background(), b.node.Address, client.Options{Version: cql.V4})
	if err != nil {
		b.err = err
		return 0
	}
	defer conn.Close()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		work()
	}()
	statements := []string{"INSERT INTO k.loaded (id, n) VALUES (1, 1)", "SELECT n FROM k.loaded WHERE id = 1"}
	var latencies []time.Duration
	for tick := time.Tick(2 * time.Millisecond); err == nil; {
		began := time.Now()
		_, err = conn.Query(statements[len(latencies)%2])
		latencies = append(latencies, time.Since(began))
		select {
		case <-tick:
		case <-ended:
			slices.Sort(latencies)
			return latencies[len(latencies)*99/100].Round(time.Microsecond)
		}
	}
	<-ended
	b.err = err
	return 0
}
