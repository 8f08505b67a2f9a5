// Command temporal runs a Temporal server with a Helenus node as its database, and runs workflows on it. Half-way it
// kills the node and starts it again. With -move the server begins on Cassandra instead, and moves to the node.
//
//	temporal [-move] HELENUS
package main

import (
	"bytes"
	"context"
	_ "embed"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"go.temporal.io/api/workflowservice/v1"
	"go.temporal.io/sdk/client"
	sdklog "go.temporal.io/sdk/log"
	"go.temporal.io/sdk/worker"
	"go.temporal.io/sdk/workflow"
	"go.temporal.io/server/common/authorization"
	"go.temporal.io/server/common/config"
	_ "go.temporal.io/server/common/persistence/sql/sqlplugin/sqlite" // the workflow list
	"go.temporal.io/server/temporal"
	"go.temporal.io/server/tools/cassandra"
	"google.golang.org/protobuf/types/known/durationpb"
)

//go:embed config.yaml
var settings []byte

// The addresses of the node, which is also in config.yaml, and of the Temporal server.
const (
	host   = "127.0.9.1"
	server = "127.0.0.1:7233"
)

// workflows is how many run at once, both before and after the node is killed.
const workflows = 100

var (
	moving   = flag.Bool("move", false, "begin on Cassandra, and migrate while workflows run (needs Java and Maven)")
	database = flag.String("serve", "", "for -move: only run a server on this database; the argument is its folder")
)

func main() {
	flag.Parse()
	if flag.NArg() != 1 {
		fmt.Fprintln(os.Stderr, "usage: temporal [-move] path/of/helenus")
		os.Exit(2)
	}
	do := run
	if *database != "" {
		do = serveUntilKilled
	}
	if err := do(flag.Arg(0)); err != nil {
		fmt.Fprintln(os.Stderr, "temporal:", err)
		os.Exit(1)
	}
}

func run(bin string) error {
	dir, err := os.MkdirTemp("", "helenus-temporal-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	node, err := start(bin, dir)
	if err != nil {
		return err
	}
	defer func() { _ = node.Process.Kill() }()
	if *moving {
		return move(bin, dir)
	}
	if err := createSchema(host); err != nil {
		return err
	}
	stop, err := serve(dir)
	if err != nil {
		return err
	}
	defer stop()
	if err := register(); err != nil {
		return err
	}
	if err := work(); err != nil {
		return err
	}
	if err := node.Process.Kill(); err != nil {
		return err
	}
	_ = node.Wait() // always an error, as it was killed
	if node, err = start(bin, dir); err != nil {
		return err
	}
	fmt.Println("killed the node and started it again")
	return work()
}

func createSchema(host string) error {
	for _, args := range [][]string{
		{"create", "-k", "temporal", "--rf", "1"},
		{"-k", "temporal", "setup-schema", "-v", "0.0"},
		{"-k", "temporal", "update-schema", "--schema-name", "cassandra/temporal"},
	} {
		// RunTool ends the process if it fails.
		if err := cassandra.RunTool(append([]string{"temporal-cassandra-tool", "--ep", host}, args...)); err != nil {
			return err
		}
	}
	fmt.Println("Temporal's schema is there")
	return nil
}

func serveUntilKilled(dir string) error {
	settings = bytes.Replace(settings, []byte(host), []byte(*database), 1)
	_, err := serve(dir)
	if err == nil {
		time.Sleep(20 * time.Minute)
	}
	return err
}

// start starts a node with its data in dir, and returns when clients can connect.
func start(bin, dir string) (*exec.Cmd, error) {
	ready := filepath.Join(dir, "ready")
	_ = os.Remove(ready) // left by the node before it was killed
	cmd := exec.Command(bin, "start", "--data-dir", filepath.Join(dir, "data"), "--listen-address", host, "--port", "9042", "--admin-address", host,
		"--ready-file", ready)
	if err := cmd.Start(); err != nil {
		return nil, err
	}
	for range 200 {
		if _, err := os.Stat(ready); err == nil {
			return cmd, nil
		}
		time.Sleep(50 * time.Millisecond)
	}
	return nil, fmt.Errorf("%s is not ready after 10 s", bin)
}

// serve runs the Temporal server in this process.
func serve(dir string) (stop func(), err error) {
	file := filepath.Join(dir, "temporal.yaml")
	if err := os.WriteFile(file, settings, 0o600); err != nil {
		return nil, err
	}
	cfg, err := config.Load(config.WithConfigFile(file))
	if err != nil {
		return nil, err
	}
	s, err := temporal.NewServer(temporal.ForServices(temporal.DefaultServices), temporal.WithConfig(cfg),
		temporal.WithAuthorizer(authorization.NewNoopAuthorizer()))
	if err != nil {
		return nil, err
	}
	return func() { _ = s.Stop() }, s.Start()
}

// register creates the namespace for the workflows. The server needs some seconds before it accepts workflows there.
func register() error {
	c, err := client.NewNamespaceClient(client.Options{HostPort: server, Logger: quiet()})
	if err != nil {
		return err
	}
	defer c.Close()
	return c.Register(context.Background(), &workflowservice.RegisterNamespaceRequest{
		Namespace: client.DefaultNamespace, WorkflowExecutionRetentionPeriod: durationpb.New(24 * time.Hour),
	})
}

func quiet() sdklog.Logger { return sdklog.NewStructuredLogger(slog.New(slog.DiscardHandler)) }

// add is an activity.
func add(_ context.Context, a, b int) (int, error) { return a + b, nil }

// sum is a workflow with activities, a timer and a signal.
func sum(ctx workflow.Context, n int) (int, error) {
	ctx = workflow.WithActivityOptions(ctx, workflow.ActivityOptions{StartToCloseTimeout: 10 * time.Second})
	total := 0
	for i := range n {
		if err := workflow.ExecuteActivity(ctx, add, total, i).Get(ctx, &total); err != nil {
			return 0, err
		}
	}
	if err := workflow.Sleep(ctx, 200*time.Millisecond); err != nil {
		return 0, err
	}
	var more int
	workflow.GetSignalChannel(ctx, "more").Receive(ctx, &more)
	return total + more, nil
}

// work runs the workflows at the same time and checks their results.
func work() error {
	c, err := client.Dial(client.Options{HostPort: server, Logger: quiet()})
	if err != nil {
		return err
	}
	defer c.Close()
	w := worker.New(c, "sums", worker.Options{})
	w.RegisterWorkflow(sum)
	w.RegisterActivity(add)
	if err := w.Start(); err != nil {
		return err
	}
	defer w.Stop()
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Minute)
	defer cancel()
	began := time.Now()
	var runs []client.WorkflowRun
	for len(runs) < workflows {
		r, err := c.ExecuteWorkflow(ctx, client.StartWorkflowOptions{TaskQueue: "sums"}, sum, 5)
		switch {
		case err == nil:
			runs = append(runs, r)
		case time.Since(began) > time.Minute:
			return err
		default: // the server does not know the namespace yet, or cannot reach its database
			time.Sleep(time.Second)
		}
	}
	for _, r := range runs {
		if err := c.SignalWorkflow(ctx, r.GetID(), r.GetRunID(), "more", 100); err != nil {
			return err
		}
	}
	for _, r := range runs {
		var total int
		if err := r.Get(ctx, &total); err != nil {
			return err
		}
		if total != 110 {
			return fmt.Errorf("workflow %s returned %d, want 110", r.GetID(), total)
		}
	}
	fmt.Printf("%d workflows ended as they should, in %s\n", workflows, time.Since(began).Round(time.Millisecond))
	return nil
}
