// Package feedcmd implements `helenus feed`, which prints the changes of a change feed.
package feedcmd

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os/signal"
	"time"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cmd/helenus/backup"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/internal/connect"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/internal/backoff"
)

// Command returns the command `helenus feed`.
func Command() *cobra.Command {
	var f connect.ClusterFlags
	var marks, once bool
	tail := &cobra.Command{Use: "tail NAME", Short: "Print the messages of a feed that has no sink, a line each, and acknowledge them", Args: cobra.ExactArgs(1)}
	f.AddAccess(tail)
	tail.Flags().Lookup("host").Usage = "admin endpoints of any nodes, HOST[:PORT]"
	tail.Flags().BoolVar(&marks, "resolved", false, "also print the resolved marks")
	tail.Flags().BoolVar(&once, "until-now", false, "end once all writes from before this command are printed")
	tail.RunE = func(cmd *cobra.Command, args []string) error {
		if len(f.Hosts) == 0 {
			return cli.Usage(cmd, errors.New("--host is empty"))
		}
		if err := f.ReadAccess(); err != nil {
			return err
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
		defer stop()
		t := &feedTail{out: bufio.NewWriter(cmd.OutOrStdout()), notes: cmd.ErrOrStderr(), marks: marks, once: once}
		for _, host := range f.Hosts {
			t.nodes = append(t.nodes, nodetool.NewClient(backup.AdminAddress(host), f.Access))
		}
		if err := admin.FollowFeed(ctx, args[0], t.pull, t.print); ctx.Err() == nil && !errors.Is(err, errCaughtUp) {
			return err
		}
		return nil
	}
	cmd := &cobra.Command{Use: "feed", Short: "Follow a change feed"}
	cmd.AddCommand(tail)
	return cmd
}

// feedTail is one run of helenus feed tail.
type feedTail struct {
	nodes []*nodetool.Client
	out   *bufio.Writer
	notes io.Writer
	// paused is the reason of the pause that the user has been told of.
	paused string
	// marks and once are the flags --resolved and --until-now.
	marks, once bool
	// reached is true once a node has answered.
	reached bool
	// began is the runner's time at its first answer. caughtUp is true once a later mark has been printed.
	began    time.Time
	caughtUp bool
}

var errCaughtUp = errors.New("all earlier writes are printed")

// outageTime is how long the command waits for a node to come back, once any node has answered.
const outageTime = time.Minute

// pull asks the first node that answers.
func (t *feedTail) pull(ctx context.Context, p operations.FeedPull) (b operations.FeedBatch, err error) {
	for failures, deadline := 1, time.Now().Add(outageTime); ; failures++ {
		if err = t.nodes[0].Call(ctx, admin.FeedPullVerb.Name, p, &b); err == nil {
			break
		}
		refusal, answered := errors.AsType[*operations.Error](err)
		if answered && refusal.Kind != operations.KindFailed || !t.reached && failures >= len(t.nodes) || time.Now().After(deadline) {
			return b, err
		}
		t.nodes = append(t.nodes[1:], t.nodes[0])
		if err := backoff.Sleep(ctx, time.Second/4); err != nil {
			return b, err
		}
	}
	if t.reached = true; t.began.IsZero() {
		t.began = b.Now
	}
	if t.caughtUp { // the last batch has just been acknowledged
		return b, errCaughtUp
	}
	if b.Paused != "" && t.once {
		return b, fmt.Errorf("the change feed %s is paused: %s", p.Feed, b.Paused)
	}
	if b.Paused != "" && b.Paused != t.paused {
		fmt.Fprintf(t.notes, "Waiting, because the change feed %s is paused: %s\n", p.Feed, b.Paused)
	}
	t.paused = b.Paused
	return b, nil
}

func (t *feedTail) print(batch []operations.FeedMessage) error {
	for _, m := range batch {
		at, isMark := m.Resolved()
		if t.caughtUp = t.caughtUp || t.once && isMark && at.After(t.began); t.marks || !isMark {
			fmt.Fprintf(t.out, "%s\n", m.Value)
		}
	}
	return t.out.Flush()
}
