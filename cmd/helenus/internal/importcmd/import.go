// Package importcmd implements `helenus import`, which turns a Cassandra node's data into the folder of a stopped node.
package importcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/migration"
	"github.com/helenusdb/helenus/cluster/migration/foreign"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/startcmd"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/storage/vfs"
)

// These texts describe flags that several commands have.
const (
	SkipUnsupportedHelp = "leave out what Helenus does not have: functions outside of its subset of Java, triggers, custom indexes, SSTables that it cannot place"
	PartialHelp         = "go on although the folders lack a table, or most replicas of some rows"
)

// Command imports a Cassandra node's data into the folder of a stopped node.
func Command() *cobra.Command {
	var f startcmd.Flags
	var o foreign.Options
	var noRoles, partial bool
	def := config.Default()
	cmd := &cobra.Command{
		Use:   "import DIR...",
		Short: "Import the data directories of a drained Cassandra or ScyllaDB node, schema included",
		Long: "Import the data directories of a drained node of Cassandra 3.0 to 5.0 or ScyllaDB: keyspaces, types, tables, indexes and\n" +
			"materialized views. Tables keep their ids. Cassandra's files stay unchanged: on the same volume they are linked,\n" +
			"which takes no space. No node may be running on --data-dir. After a failure, run the same command to continue.\n" +
			"For a cluster of several nodes, use helenus migrate.",
		Args: cobra.MinimumNArgs(1),
	}
	fs := cmd.Flags()
	fs.StringVar(&f.ConfigFile, "config", "", "a cassandra.yaml")
	fs.StringVar(&f.DC, "dc", def.DC, "data center; give Cassandra's, here and at each start, if keyspaces name it")
	fs.StringVar(&f.Rack, "rack", def.Rack, "rack")
	fs.String("data-dir", def.DataDir, "folder of the data")
	fs.String("cluster-name", def.ClusterName, "name of the cluster")
	fs.StringVar(&o.Snapshot, "snapshot", "", "take the snapshot of this name in place of the live files")
	fs.BoolVar(&o.Skip, "skip-unsupported", false, SkipUnsupportedHelp)
	fs.BoolVar(&o.IgnoreLog, "ignore-commitlog", false, "ignore a commit log that holds writes")
	fs.BoolVar(&o.Roles, "roles", false, "also import roles, their passwords and their permissions")
	fs.BoolVar(&noRoles, "no-roles", false, cli.NoRolesHelp)
	cmd.MarkFlagsMutuallyExclusive("roles", "no-roles")
	fs.BoolVar(&partial, "partial", false, PartialHelp)
	o.Import.SameTable = true // the schema comes from the same folder
	fs.BoolVar(&o.Import.Copy, "copy", true, "leave the files where they are; with --copy=false they are removed there once they are imported")
	fs.BoolVar(&o.Import.NoVerify, "no-verify", false, "do not read every byte of the SSTables first")
	fs.BoolVar(&o.Import.KeepLevel, "keep-level", false, "keep the levels of the SSTables")
	fs.BoolVar(&o.Import.KeepRepaired, "keep-repaired", false, "keep the repair state of the SSTables")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		log := slog.New(instance.NewLogHandler(os.Stderr))
		cfg, err := startcmd.FinalConfig(cmd, &f, log)
		if err != nil {
			return err
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
		defer stop()
		dirs, err := cli.Absolute(args)
		if err != nil {
			return err
		}
		defer OfferScratch(&o, "")()
		// Check the source first, so that a failed import creates no folder.
		from, err := foreign.Read(ctx, vfs.OS{}, dirs, o)
		if err != nil {
			return err
		}
		found := from.Data
		whole, err := migration.WholeSchema(found, o)
		if err != nil {
			return err
		}
		keyspaces := slices.DeleteFunc(whole.KeyspaceNames(), func(name string) bool {
			return schema.IsSystem(name) && (name != foreign.AuthKeyspace || !o.Roles)
		})
		warnings, err := from.CheckCoverage(keyspaces, partial)
		if !o.Roles && !noRoles {
			err = errors.Join(err, found.CheckNoRoles(ctx, vfs.OS{}))
		}
		if err != nil {
			return fmt.Errorf("%w\nNothing was imported", err)
		}
		b, err := instance.Divide(cfg)
		if err != nil {
			return instance.ConfigError{Err: err}
		}
		b.Obey()
		cfg.Tuning[tuning.MaterializedViews] = 1 // the source has views
		// Compaction is off, because a repeated import after a failure must recognize the SSTables that were already imported.
		cfg.AutoCompaction = false
		made, err := instance.NodeOptions(cfg, &f.Options, &b, netip.AddrPortFrom(netip.MustParseAddr("127.0.0.1"), uint16(cfg.NativePort)), log)
		if err != nil {
			return err
		}
		node, err := node.Open(cmd.Context(), *made)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, node.Close()) }()
		bar := progressbar.New(cmd.OutOrStdout(), progressbar.Bytes)
		defer bar.Close()
		tables, sstables, done := 0, 0, int64(0)
		sizes, total := dataSizes(found)
		bar.Set(0, total)
		o.Progress = func(t *schema.Table, n int) {
			tables, sstables, done = tables+1, sstables+n, done+sizes[t.Keyspace+"."+t.Name]
			bar.Set(done, total)
			fmt.Fprintf(bar, "%s.%s: %d sstables\n", t.Keyspace, t.Name, n)
		}
		if err := node.Tables.ImportForeign(ctx, found, o); err != nil {
			return fmt.Errorf("%w\nWhat was imported stays; the same command goes on from there", err)
		}
		bar.Close()
		for _, text := range found.Views {
			if err := makeView(ctx, node, text); err != nil {
				return fmt.Errorf("all tables were imported, but not a materialized view: %w\n%s", err, text)
			}
		}
		for _, c := range whole.Changes() {
			if _, isFunction := c.(*schema.PutFunction); !isFunction {
				continue
			}
			if err := node.Schemas.CreateMissing(ctx, c); err != nil {
				return fmt.Errorf("all tables were imported, but not a function: %w", err)
			}
		}
		PrintDifferences(cmd.OutOrStdout(), found)
		if peers := len(from.Missing()); peers > 0 {
			log.Warn(fmt.Sprintf("This was one of %d nodes of a cluster, so the writes that it has missed are missing, even those at QUORUM. "+
				"helenus migrate takes the folders of all nodes", peers+1), slog.String("details", strings.Join(warnings, "; ")))
		}
		for _, name := range found.Elsewhere(node.Schema(), cfg.DC) {
			log.Warn(fmt.Sprintf("Keyspace %[1]s has no replica in this node's data center, so it is unavailable. Import into a new folder with "+
				"Cassandra's data center as --dc, or run: ALTER KEYSPACE %[1]q WITH replication = {'class': 'NetworkTopologyStrategy', '%s': 1}", name, cfg.DC))
		}
		fmt.Fprintf(cmd.OutOrStdout(), "%d tables with %d sstables were imported into %s\n", tables, sstables, cfg.DataDir)
		return nil
	}
	return cmd
}

// OfferScratch lets an import create a temporary folder in parent, or in the system's if that is "". The result removes the folder.
func OfferScratch(o *foreign.Options, parent string) (remove func()) {
	var dir string
	o.Scratch = func() (_ string, err error) {
		dir, err = os.MkdirTemp(parent, "helenus-import-")
		return vfs.Slashed(dir), err
	}
	return func() { os.RemoveAll(dir) }
}

// PrintDifferences lists what an import translates or leaves out.
func PrintDifferences(out io.Writer, found *foreign.Data) {
	for _, what := range found.Changed() {
		fmt.Fprintf(out, "changed: %s\n", what)
	}
	for _, what := range slices.Concat(found.Left, found.Notes) {
		fmt.Fprintf(out, "left out: %s\n", what)
	}
}

// dataSizes returns the size in bytes of each user table, keyed by KEYSPACE.TABLE, and the total size. The sizes only serve to show
// progress, so unreadable files are skipped.
func dataSizes(found *foreign.Data) (sizes map[string]int64, total int64) {
	sizes = map[string]int64{}
	for _, t := range found.Tables {
		files, _ := fs.Glob(os.DirFS(t.Dir), "*-Data.db")
		for _, file := range files {
			if info, err := os.Stat(filepath.Join(t.Dir, file)); err == nil && !schema.IsSystem(t.Keyspace) {
				sizes[t.Keyspace+"."+t.Table] += info.Size()
				total += info.Size()
			}
		}
	}
	return sizes, total
}

// makeView runs CREATE MATERIALIZED VIEW. The view is built in the background. If the build does not finish now, the node continues it at
// its next start.
func makeView(ctx context.Context, node *node.Node, text string) error {
	change, err := migration.PlanChange(node.Schema(), node.Partitioner(), text)
	if err == nil {
		_, err = node.Schemas.ApplySchema(ctx, change)
	}
	return err
}
