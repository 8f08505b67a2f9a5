package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cmd/helenus/bench"
	"github.com/helenusdb/helenus/cmd/helenus/config"
	"github.com/helenusdb/helenus/cmd/helenus/instance"
	"github.com/helenusdb/helenus/cmd/helenus/localring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/storage/vfs"
)

// maxDemo is how many nodes a demo may have.
const maxDemo = 9

// demoFlags are the options of `helenus demo`.
type demoFlags struct {
	nodes   int
	dataDir string
	logFile string
}

func demoCommand() *cobra.Command {
	var f demoFlags
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Run a cluster of several nodes in one process, with sample data, and make nodes fail",
		Long: "Run a cluster of several nodes in one process, at 127.0.0.1, 127.0.0.2 and so on, with sample data. At its prompt nodes are\n" +
			"killed and revived, and cut off from the others. It also takes CQL. It ends on Ctrl-C, and at the end of its input.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if f.nodes < 1 || f.nodes > maxDemo {
				return usageError{fmt.Errorf("a demo has 1 to %d nodes", maxDemo), cmd}
			}
			ctx, stop := signal.NotifyContext(cmd.Context(), endings()...)
			defer stop()
			return runDemo(ctx, &f, cmd.InOrStdin(), cmd.OutOrStdout())
		},
	}
	fs := cmd.Flags()
	fs.IntVar(&f.nodes, "nodes", 3, "number of nodes")
	fs.StringVar(&f.dataDir, "data-dir", "", "folder for the data of all nodes (default: in memory)")
	fs.StringVar(&f.logFile, "log", "", "file to write the nodes' logs to")
	return cmd
}

// demo is a ring that people give commands to. It is used by one goroutine.
type demo struct {
	ring *localring.Ring
	dir  string // "" for one in memory
}

// checkDemoFolder refuses a folder that is neither empty nor that of an earlier demo.
func checkDemoFolder(dir string) error {
	entries, err := os.ReadDir(dir)
	if dir == "" || errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if _, err := os.Stat(filepath.Join(dir, "1", "node.lock")); err == nil {
		return nil
	}
	for _, e := range entries {
		if _, err := strconv.Atoi(e.Name()); err != nil && e.Name() != "lost+found" && !vfs.IsClutter(e.Name()) {
			return fmt.Errorf("%s is not empty and not the folder of a demo (%s), and was left alone: give a new or empty folder as --data-dir", dir, e.Name())
		}
	}
	return err
}

// runDemo runs a ring until ctx or the input ends.
func runDemo(ctx context.Context, f *demoFlags, in io.Reader, out io.Writer) (err error) {
	began := time.Now()
	if err := checkDemoFolder(f.dataDir); err != nil {
		return err
	}
	log := slog.New(slog.DiscardHandler)
	if f.logFile != "" {
		file, err := os.Create(f.logFile)
		if err != nil {
			return err
		}
		defer file.Close()
		log = slog.New(instance.NewLogHandler(file))
	}
	def := config.Default()
	ring, err := localring.New(localring.Options{
		Nodes: f.nodes, Dir: f.dataDir, Log: log, Native: def.NativePort, Internode: def.StoragePort, Admin: admin.DefaultPort,
		Set: func(cfg *config.Config) error {
			cfg.ClusterName = "Demo"
			return nil
		},
	})
	if err != nil {
		return err
	}
	d := &demo{ring: ring, dir: f.dataDir}
	defer func() { err = errors.Join(err, ring.Close()) }()
	if err := ring.Start(ctx); err != nil {
		return err
	}
	if err := bench.Execute(ctx, ring.Nodes[0].Address().String(), cql.All, sampleData(f.nodes)...); err != nil {
		return fmt.Errorf("sample data: %w", err)
	}
	d.greet(out, time.Since(began))
	return d.obey(ctx, in, out)
}

// sampleData returns the statements that make the sample data, with up to three copies.
func sampleData(nodes int) []string {
	text := []string{
		"CREATE KEYSPACE IF NOT EXISTS shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " + strconv.Itoa(min(nodes, 3)) + "}",
		"CREATE TABLE IF NOT EXISTS shop.items (category text, id int, name text, price decimal, PRIMARY KEY (category, id))",
	}
	for _, row := range []string{
		"'tools', 1, 'hammer', 9.90", "'tools', 2, 'saw', 14.50", "'tools', 3, 'pliers', 12.00",
		"'toys', 1, 'yo-yo', 3.20", "'toys', 2, 'kite', 18.00",
		"'garden', 1, 'spade', 24.90", "'garden', 2, 'watering can', 11.75",
	} {
		text = append(text, "INSERT INTO shop.items (category, id, name, price) VALUES ("+row+")")
	}
	return text
}

// greet says what was started and how to reach it.
func (d *demo) greet(out io.Writer, took time.Duration) {
	first := d.ring.Nodes[0]
	cqlsh := "helenus cqlsh " + first.Host()
	if port := int(first.Address().Port()); port != config.Default().NativePort {
		cqlsh += " " + strconv.Itoa(port)
	}
	data := "in memory, gone when this ends"
	if d.dir != "" {
		data = "in " + d.dir
	}
	fmt.Fprintf(out, "Helenus %s: a cluster of %d nodes in this process, ready in %d ms; data %s\n", version, len(d.ring.Nodes), took.Milliseconds(), data)
	for _, x := range d.ring.Nodes {
		fmt.Fprintf(out, "  node %d  CQL %-15s  helenus nodetool -h %s -p %d status\n", x.Number, x.Address(), x.Host(), x.AdminPort())
	}
	fmt.Fprintf(out, "Look:    SELECT * FROM shop.items;        (here, or in %s)\n", cqlsh)
	fmt.Fprintf(out, "Console: %s        (in a browser: the ring, the schema, queries, the load)\n", first.ConsoleURL())
	fmt.Fprintf(out, "Drivers: contact point %s, local data center %q, no login\n", first.Address(), first.Datacenter())
	fmt.Fprintf(out, "Try:     kill 2 | revive 2 | add | remove 1 | status | help        (Ctrl-C ends the demo)\n")
}
