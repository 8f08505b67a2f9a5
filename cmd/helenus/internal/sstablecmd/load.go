package sstablecmd

import (
	"cmp"
	"errors"
	"fmt"
	"os/signal"
	"slices"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/connect"
	"github.com/helenusdb/helenus/cmd/helenus/internal/keyflags"
	"github.com/helenusdb/helenus/cmd/helenus/loader"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

const maxLoadConnections = 1024

func loadCommand() *cobra.Command {
	var o loader.NodeOptions
	var c connect.CQLFlags
	cmd := &cobra.Command{
		Use: "load FILE...", Short: "Write SSTables into any CQL cluster, in place of sstableloader", Args: cobra.MinimumNArgs(1),
		Long: "Write the SSTables of one table into any CQL cluster, with their timestamps, TTLs and tombstones. The table must\n" +
			"exist. Its name comes from the path, KEYSPACE/TABLE. Name the folders of all replicas in one call.\n\n" +
			"If the first FILE is the data folder of a stopped Helenus node, all its tables and roles are loaded, with the writes\n" +
			"in its commit log and its hints. Further FILEs then name that node's other directories. The folder is only read.\n" +
			"A table fails if the folder is older than its gc_grace_seconds, because deleted rows could come back.",
	}
	f := cmd.Flags()
	c.Add(cmd)
	f.Lookup("consistency").Usage += "; for a data folder it is QUORUM unless given"
	f.StringVarP(&o.Keyspace, "target-keyspace", "k", "", "keyspace to load into")
	f.StringVar(&o.Table, "target-table", "", "table to load into")
	f.IntVar(&o.Connections, "connections", 16, "statements at a time")
	f.BoolVar(&o.SkipMissing, "skip-missing-columns", false, "leave out the columns that the table lacks")
	f.StringSliceVar(&o.Only, "only", nil, "of a data folder, load only these, KEYSPACE[.TABLE],...")
	f.BoolVar(&o.Force, "force", false, "with --only, also load what could undo a later change, such as a TRUNCATE or an old DELETE")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if err := c.Read(cmd, o.Connections, maxLoadConnections); err != nil {
			return err
		}
		o.Nodes, o.Client, o.Consistency, o.Rate = c.Nodes, c.Client, c.Consistency, c.Rate
		if node.IsNodeFolder(vfs.OS{}, vfs.Slashed(args[0])) {
			return connect.AdviseTLS(loadNode(cmd, args, o))
		}
		if len(o.Only) > 0 || o.Force {
			return cli.Usage(cmd, fmt.Errorf("--only and --force need the data folder of a node, and %s is none", args[0]))
		}
		return connect.AdviseTLS(load(cmd, args, o.Options))
	}
	return cmd
}

// loadNode loads the data folder args[0]. The other arguments are the node's other directories.
func loadNode(cmd *cobra.Command, args []string, o loader.NodeOptions) error {
	switch {
	case o.Keyspace+o.Table != "":
		return cli.Usage(cmd, errors.New("--target-keyspace and --target-table need the folder of one table"))
	case o.Force && len(o.Only) == 0:
		return cli.Usage(cmd, errors.New("--force needs --only, which names the keyspaces or tables to force"))
	case !cmd.Flags().Changed("consistency"): // some keyspace may have no replica in the data center of the given nodes
		o.Consistency = cql.Quorum
	}
	fsys, err := keyflags.DecryptingFS(cmd)
	dirs := make([]string, len(args))
	for i := 0; i < len(args) && err == nil; i++ {
		dirs[i], err = fsys.Abs(args[i])
	}
	if err != nil {
		return err
	}
	o.Directories, o.Out = dirs[1:], cmd.OutOrStdout()
	o.Progress = func(c loader.Counts) { fmt.Fprintf(o.Out, "%d partitions, %d rows\n", c.Partitions, c.Rows) }
	ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
	defer stop()
	if err = loader.LoadNode(ctx, fsys, dirs[0], o); errors.Is(err, loader.ErrDiffering) {
		return cli.ExitCode(cli.ExitPartial)
	}
	return err
}

func load(cmd *cobra.Command, args []string, o loader.Options) error {
	tables, err := findTables(cmd, args)
	if err != nil {
		return err
	}
	var readers []*sstable.Reader
	first := placeOf(tables[0].dir)
	for i, t := range tables {
		if at := placeOf(t.dir); o.Table == "" && (at.table != first.table || at.keyspace != first.keyspace) {
			return fmt.Errorf("%s and %s are folders of different tables: load them one by one, or give --target-table", first.dir, at.dir)
		}
		void, err := sstable.Void(t.fs, t.dir)
		if err != nil {
			return err
		}
		if slices.Contains(tables[:i], t) {
			continue
		}
		if void[t.desc] {
			fmt.Fprintf(cmd.ErrOrStderr(), "%s is left out: %s\n", t, sstable.VoidReason)
			continue
		}
		r, err := sstable.Open(t.fs, t.dir, t.desc)
		if err != nil {
			return fmt.Errorf("%s: %w", t, err)
		}
		defer r.Close()
		readers = append(readers, r)
	}
	if len(readers) == 0 {
		return errors.New("a transaction log marks all of these SSTables as obsolete")
	}
	o.Keyspace, o.Table = cmp.Or(o.Keyspace, first.keyspace), cmp.Or(o.Table, first.table)
	bar := progressbar.New(cmd.OutOrStdout(), progressbar.Count)
	defer bar.Close()
	o.Read, o.Progress = bar.Set, func(c loader.Counts) {
		if !bar.Shown() {
			fmt.Fprintf(bar, "%d partitions, %d rows\n", c.Partitions, c.Rows)
		}
	}
	ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
	defer stop()
	c, err := loader.Load(ctx, readers, o)
	if err == nil {
		fmt.Fprintf(bar, "Loaded %d partitions with %d rows from %d SSTables into %s.%s\n", c.Partitions, c.Rows, len(readers), o.Keyspace, o.Table)
	}
	return err
}
