package migratecmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"strings"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/migration/foreign"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/connect"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/storage/vfs"
)

// sendFlags are the options of helenus migrate send.
type sendFlags struct {
	connect.ClusterFlags
	sender, tempDir string
}

// sendCommand returns `helenus migrate send`, which uploads the snapshot of one Cassandra node to the target cluster of a live migration.
func sendCommand(short string) *cobra.Command {
	var f sendFlags
	cmd := &cobra.Command{
		Use: "send DIR...", Short: short, Args: cobra.MinimumNArgs(1),
		Long: "Send the snapshot that helenus migrate copy --from-snapshots has named. The DIRs are all data directories of one node of the\n" +
			"origin, whose files stay unchanged. Several nodes may send at once. After a failure, run the same command to continue.",
	}
	f.Add(cmd)
	cmd.Flags().StringVar(&f.sender, "origin-node", "", "address or host id of the node, if its snapshot lacks the keyspace system")
	cmd.Flags().StringVar(&f.tempDir, "temp-dir", "", "folder for the SSTables on their way (default: the system's)")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
		defer stop()
		dirs, err := cli.Absolute(args)
		if err != nil {
			return err
		}
		c, err := f.Connect(ctx, cmd)
		if err != nil {
			return err
		}
		return f.send(ctx, c, dirs, cmd.OutOrStdout())
	}
	return cmd
}

func (f *sendFlags) send(ctx context.Context, c *backup.Cluster, dirs []string, out io.Writer) error {
	var res operations.MigrationResult
	node := nodetool.NewClient(backup.AdminAddress(f.Hosts[0]), f.Access)
	step := func(a operations.MigrationStep) error { return node.Call(ctx, admin.MigrationStepVerb.Name, a, &res) }
	if err := step(operations.MigrationStep{Step: "send", Sender: f.sender}); err != nil {
		return err
	}
	tag, named := res.Shipment.Tag, res.Shipment.Host
	found, err := foreign.ReadSnapshot(ctx, vfs.OS{}, dirs, tag)
	if err == nil && found.Self != nil {
		err = step(operations.MigrationStep{Step: "send", Sender: found.Self.ID.String()})
	}
	shipment := res.Shipment
	switch {
	case err != nil:
		return err
	case shipment.Job == "":
		return fmt.Errorf("%s does not say which node it belongs to: give --origin-node", strings.Join(dirs, ", "))
	case f.sender != "" && shipment.Host != named:
		return fmt.Errorf("%s belongs to the node %v, and not to %s", dirs[0], shipment.Host, f.sender)
	case shipment.Tag != tag:
		return errors.New("the copy has begun anew meanwhile: see helenus migrate status")
	}
	bar := progressbar.New(out, progressbar.Bytes)
	defer bar.Close()
	o := backup.RestoreOptions{Jobs: f.Jobs, TempDir: f.tempDir, Report: &backup.Report{Out: bar}}
	if err := backup.Send(ctx, c, shipment, found, o, func() (bool, error) {
		shipment.Altered = nil // The node does not need the definitions back, and limits the size of a request.
		err := step(operations.MigrationStep{Step: "sent", Sent: shipment})
		return res.Complete, err
	}); err != nil {
		return err
	}
	fmt.Fprintf(bar, "This node's rows are copied. nodetool clearsnapshot -t %s frees their space.\n", tag)
	if res.Complete {
		fmt.Fprintln(bar, "All nodes have sent their snapshots. Next: helenus migrate verify")
	}
	return nil
}
