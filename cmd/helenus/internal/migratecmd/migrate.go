// Package migratecmd implements `helenus migrate`, which moves a Cassandra cluster from its folders, or live.
package migratecmd

import (
	"fmt"
	"os"
	"os/signal"
	"strings"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/migration"
	"github.com/helenusdb/helenus/cluster/migration/foreign"
	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/connect"
	"github.com/helenusdb/helenus/cmd/helenus/internal/importcmd"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Command returns `helenus migrate`, which moves the data of a whole Cassandra cluster into a running Helenus cluster.
func Command() *cobra.Command {
	var f connect.ClusterFlags
	var o backup.MigrateOptions
	var reading foreign.Options
	cmd := &cobra.Command{
		Use:   "migrate DIR...",
		Short: "Move a Cassandra cluster into a running cluster: from its data directories, or live while its clients go on",
		Long: "Copy a cluster of Cassandra 3.0 to 5.0 into a running cluster of any size, schema included, and compare the rows.\n" +
			"Each DIR is the data directory of one Cassandra node; join several of one node with commas. Give the directories of all\n" +
			"nodes, because no single node has every write. The nodes must be drained, unless --snapshot is given. Their files stay\n" +
			"unchanged. After a failure, run the same command to continue.\n\n" +
			"To move a running Cassandra of 3.11 to 5.0 without a pause, use the commands check, mirror, copy --from-snapshots, send,\n" +
			"verify, switch and finish, in this order. send runs on each Cassandra node. A copy by CQL (copy without the flag) needs no send.",
		Args: cobra.MinimumNArgs(1),
	}
	for _, step := range liveSteps {
		cmd.AddCommand(liveCommand(step.name, step.short, step.done))
	}
	f.Add(cmd)
	fs := cmd.Flags()
	fs.StringVar(&reading.Snapshot, "snapshot", "", "take the snapshot of this name in each directory")
	fs.StringSliceVar(&o.Keyspaces, "keyspace", nil, "copy only these keyspaces")
	fs.BoolVar(&reading.Roles, "roles", false, "also copy roles, their passwords and their permissions")
	fs.BoolVar(&o.NoRoles, "no-roles", false, cli.NoRolesHelp)
	cmd.MarkFlagsMutuallyExclusive("roles", "no-roles")
	fs.BoolVar(&o.Partial, "partial", false, importcmd.PartialHelp)
	fs.BoolVar(&o.Force, "force", false, "also take the folder of a node that was down for longer than gc_grace_seconds, although deleted rows can come back")
	fs.StringToIntVar(&o.Replication, "replication", nil, "replicas of the keyspaces that are created, DC=N,... (default: as in Cassandra)")
	fs.BoolVar(&reading.Skip, "skip-unsupported", false, importcmd.SkipUnsupportedHelp)
	fs.BoolVar(&reading.IgnoreLog, "ignore-commitlog", false, "ignore commit logs that hold writes")
	fs.BoolVar(&o.CompareOnly, "compare-only", false, "copy nothing, and compare the cluster with the directories")
	fs.StringVar(&o.TempDir, "temp-dir", "", "folder for the SSTables on their way (default: the system's)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := cli.CheckReplication(o.Replication); err != nil {
			return cli.Usage(cmd, err)
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
		defer stop()
		nodes := make([][]string, len(args))
		for i, arg := range args {
			dirs := strings.Split(arg, ",")
			if _, err := os.Stat(arg); err == nil {
				dirs = []string{arg}
			}
			var err error
			if nodes[i], err = cli.Absolute(dirs); err != nil {
				return err
			}
		}
		defer importcmd.OfferScratch(&reading, o.TempDir)()
		from, err := foreign.ReadCluster(ctx, vfs.OS{}, nodes, reading)
		if err != nil {
			return err
		}
		s, err := migration.WholeSchema(from.Data, reading)
		if err != nil {
			return err
		}
		if !reading.Roles && !o.NoRoles && !o.CompareOnly && len(o.Keyspaces) == 0 {
			if err := from.CheckNoRoles(ctx, vfs.OS{}); err != nil {
				return fmt.Errorf("%w\nNothing was changed", err)
			}
		}
		c, err := f.Connect(ctx, cmd)
		if err != nil {
			return err
		}
		out := cmd.OutOrStdout()
		importcmd.PrintDifferences(out, from.Data)
		if reading.Roles && len(o.Keyspaces) > 0 {
			o.Keyspaces = append(o.Keyspaces, "system_auth")
		}
		bar := progressbar.New(out, progressbar.Bytes)
		defer bar.Close()
		o.NoRoles, o.Jobs, o.Report = !reading.Roles, f.Jobs, &backup.Report{Out: bar}
		return backup.Migrate(ctx, c, from, s, o)
	}
	return cmd
}
