// Package democmd implements `helenus demo`, which runs a cluster with sample data in one process.
package democmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/storage/vfs"
)

// maxDemo is the highest number of nodes in a demo. demoReplicas is the replication factor of the demo's keyspaces, unless the demo has
// fewer nodes than that.
const (
	maxDemo      = 9
	demoReplicas = 3
)

// demoFlags are the options of `helenus demo`.
type demoFlags struct {
	version string // of the program
	nodes   int
	dataDir string
	logFile string
}

// Command returns the command `helenus demo`. The parameter is the program's version.
func Command(version string) *cobra.Command {
	f := demoFlags{version: version}
	cmd := &cobra.Command{
		Use:   "demo",
		Short: "Run a cluster of several nodes in one process, with sample data, and make nodes fail",
		Long: "Run a cluster of several nodes in one process, at 127.0.0.1, 127.0.0.2 and so on, with sample data. On a machine without\n" +
			"these addresses, such as a Mac, each node has its own ports at 127.0.0.1. At the prompt nodes are\n" +
			"killed and revived, and cut off from the others. It also takes CQL. It ends on Ctrl-C, and at the end of its input.\n\n" +
			"HELENUS_ variables set the settings of all nodes, as for start: HELENUS_CQL_DIALECT=6.0 helenus demo.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if f.nodes < 1 || f.nodes > maxDemo {
				return cli.Usage(cmd, fmt.Errorf("a demo has 1 to %d nodes", maxDemo))
			}
			ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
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

// demo is the local cluster of `helenus demo`, which the user controls from a prompt. It is not safe for concurrent use.
type demo struct {
	ring *localring.Ring
	// dir is the data folder, or "" if the demo keeps its data in memory.
	dir     string
	console *demoConsole // nil if it is off
	login   client.Options
	written lastWrite
}

// checkDemoFolder returns an error unless dir is missing, is empty, or was created by an earlier demo.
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
	settings, err := readDemoSettings(out)
	if err != nil {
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
	cfg := config.Default()
	ring, err := localring.New(localring.Options{
		Version: f.version, Nodes: f.nodes, Dir: f.dataDir, Log: log, Native: cfg.NativePort, Internode: cfg.StoragePort, Admin: admin.DefaultPort, Set: settings.apply,
	})
	if err != nil {
		return err
	}
	d := &demo{ring: ring, dir: f.dataDir}
	defer func() { err = errors.Join(err, ring.Close()) }()
	if err := cmp.Or(settings.apply(cfg), ring.Start(ctx)); err != nil {
		return err
	}
	if password, _ := cfg.Logins(); password {
		d.login = client.Options{User: cmp.Or(cfg.Superuser.Name, "cassandra"), Password: cmp.Or(cfg.Superuser.Password, "cassandra")}
	}
	if err := d.fill(ctx); err != nil {
		return fmt.Errorf("sample data: %w", err)
	}
	d.written.start = time.Now()
	if cfg.Console {
		if d.console, err = openDemoConsole(log); err != nil {
			return fmt.Errorf("console: %w", err)
		}
		defer d.console.close()
		d.console.follow(ring.Nodes, nil)
	}
	d.greet(out, f.version, time.Since(began), settings)
	return d.obey(ctx, in, out)
}

// fill writes the sample data.
func (d *demo) fill(ctx context.Context) error {
	c, err := client.Dial(ctx, d.ring.Nodes[0].Address().String(), d.login)
	if err != nil {
		return err
	}
	defer c.Close()
	for _, text := range sampleData(len(d.ring.Nodes)) {
		query := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: cql.All}}
		if _, err := c.Do(wire.OpQuery, query.Append(nil, c.Version())); err != nil {
			return fmt.Errorf("%s: %w", text, err)
		}
	}
	return d.flush(ctx)
}

// flush writes the sample data to SSTables on every node, so that the load which the nodes report to each other includes these data.
func (d *demo) flush(ctx context.Context) (err error) {
	for _, x := range d.ring.Nodes {
		err = errors.Join(err, x.Flush(ctx, "shop"))
	}
	return err
}

// sampleData returns the statements that create the sample data. They also create the keyspace that helenus bench uses. Otherwise the
// benchmark would create that keyspace with one replica, and would fail as soon as any node is down.
func sampleData(nodes int) []string {
	replication := " WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " + strconv.Itoa(min(nodes, demoReplicas)) + "}"
	text := []string{
		"CREATE KEYSPACE IF NOT EXISTS bench" + replication,
		"CREATE KEYSPACE IF NOT EXISTS shop" + replication,
		"CREATE TABLE IF NOT EXISTS shop.items (category text, id int, name text, price decimal, PRIMARY KEY (category, id))",
	}
	for _, row := range []string{
		"'tools', 1, 'hammer', 9.90", "'tools', 2, 'saw', 14.50", "'tools', 3, 'pliers', 12.00",
		"'toys', 1, 'yo-yo', 3.20", "'toys', 2, 'kite', 18.00",
		"'garden', 1, 'spade', 24.90", "'garden', 2, 'watering can', 11.75",
	} {
		text = append(text, "INSERT INTO shop.items (category, id, name, price) VALUES ("+row+")")
	}
	// These rows fill more than two pages of cqlsh and of the console.
	var reviews strings.Builder
	for id := range 250 {
		fmt.Fprintf(&reviews, "INSERT INTO shop.reviews (item, id, stars) VALUES ('hammer', %d, %d); ", id+1, id*id%5+1)
	}
	return append(text, "CREATE TABLE IF NOT EXISTS shop.reviews (item text, id int, stars int, PRIMARY KEY (item, id))",
		"BEGIN UNLOGGED BATCH "+reviews.String()+"APPLY BATCH")
}

// greet prints what was started and how to connect to it.
func (d *demo) greet(out io.Writer, version string, took time.Duration, settings demoSettings) {
	first := d.ring.Nodes[0]
	cqlsh := "helenus cqlsh " + first.Host()
	if port := int(first.Address().Port()); port != config.Default().NativePort {
		cqlsh += " " + strconv.Itoa(port)
	}
	login := "no login"
	if d.login.User != "" {
		cqlsh, login = cqlsh+" -u "+d.login.User, "role "+d.login.User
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
	if d.console != nil {
		fmt.Fprintf(out, "Console: %s        (in a browser: the ring, the schema, queries, the load)\n", d.console.url)
	}
	fmt.Fprintf(out, "Drivers: contact point %s, local data center %q, %s\n", first.Address(), first.Datacenter(), login)
	if len(settings) > 0 {
		fmt.Fprintf(out, "Set:     %s\n", strings.Join(slices.Sorted(maps.Keys(settings)), ", "))
	}
	fmt.Fprintf(out, "Try:     kill 2 | revive 2 | add | remove 1 | undo | status | help        (Ctrl-C ends the demo)\n")
}
