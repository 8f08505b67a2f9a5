package migratecmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/migration"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/progressbar"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

func migrationStatus(ctx context.Context, c *nodetool.Client) (st operations.MigrationStatus, err error) {
	err = c.Call(ctx, admin.MigrationStatusVerb.Name, admin.Nothing{}, &st)
	return st, err
}

// waits returns one line of text for each problem that blocks a live migration.
func waits(st *operations.MigrationStatus) []string {
	lines := sliceutil.Append(slices.Clone(st.Problems), st.Clients, func(c string) string { return "Still at the origin: " + c })
	if len(st.Unsent) > 0 {
		lines = append(lines, fmt.Sprintf("Snapshot %s has not come from: %s", st.Snapshot, strings.Join(st.Unsent, ", ")))
	}
	for _, n := range st.Nodes {
		if n.Problem != "" {
			lines = append(lines, fmt.Sprintf("Node %s waits: %s", n.Address, n.Problem))
		}
	}
	return sliceutil.Map(lines, nodetool.Printable)
}

// awaitNodes shows the progress until all nodes have copied or compared their rows.
func awaitNodes(ctx context.Context, c *nodetool.Client, out io.Writer, step string) error {
	bar := progressbar.New(out, progressbar.Count)
	defer bar.Close()
	var told []string
	for began := time.Now(); ; {
		st, err := migrationStatus(ctx, c)
		if err != nil {
			return err
		}
		if st.Phase == "" {
			return errors.New("the migration has ended")
		}
		if step == "verify" && st.Phase == "copy" {
			return errors.New("a table must be copied again, for example because the origin has truncated it: run helenus migrate copy --from-snapshots")
		}
		if sliceutil.All(st.Nodes, func(n operations.MigrationNode) bool { return n.Done == 1 && n.Problem == "" }) {
			bar.Close()
			return printMigration(out, &st)
		}
		var done, total int64
		var stuck []error
		for _, n := range st.Nodes {
			if n.Done == 1 && migration.IsDispute(n.Problem) {
				return errors.New(nodetool.Printable(n.Problem))
			}
			if n.Stuck {
				stuck = append(stuck, errors.New(nodetool.Printable(fmt.Sprintf("node %s cannot go on: %s", n.Address, n.Problem))))
			}
			done, total = done+n.Rows, total+int64(float64(n.Rows)/max(n.Done, 1e-6))
		}
		if len(stuck) > 0 {
			return errors.Join(stuck...)
		}
		bar.Set(done, total)
		if lines := waits(&st); !slices.Equal(lines, told) {
			for _, line := range lines {
				fmt.Fprintln(bar, line)
			}
			told = lines
		}
		if err := backoff.Sleep(ctx, min(50*time.Millisecond+time.Since(began)/20, 2*time.Second)); err != nil {
			return err
		}
	}
}

func printMigration(out io.Writer, st *operations.MigrationStatus) error {
	if st.Phase == "" {
		_, err := fmt.Fprintln(out, "Nothing is being migrated.")
		return err
	}
	fmt.Fprintln(out, nodetool.Printable(fmt.Sprintf("Phase %s: %s from %s", st.Phase, strings.Join(st.Keyspaces, ", "), strings.Join(st.Origin, ", "))))
	w := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "Node\tDone\tRows\tTime left\tOpen keys\tCorrected")
	for _, n := range st.Nodes {
		left := "-"
		if n.SecondsLeft > 0 {
			left = (time.Duration(n.SecondsLeft) * time.Second).String()
		}
		fmt.Fprintf(w, "%s\t%d%%\t%d\t%s\t%d\t%d\n", n.Address, int(100*n.Done), n.Rows, left, n.OpenKeys, n.Reconciled)
	}
	if st.KeyOnly > 0 {
		fmt.Fprintf(w, "Rows that had only a key, and got their table's default TTL: %d\n", st.KeyOnly)
	}
	if len(st.Inexact) > 0 {
		fmt.Fprintln(w, nodetool.Printable("Rows that have come by CQL, and may be inexact: "+migration.DescribeGuesses(st.Inexact)))
	}
	for _, line := range append(sliceutil.Map(st.Unproved, nodetool.Printable), waits(st)...) {
		fmt.Fprintln(w, line)
	}
	return w.Flush()
}
