package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os/signal"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/cql/backoff"
	"github.com/helenusdb/helenus/cql/lists"
	"github.com/helenusdb/helenus/cql/schema"
)

const (
	// maxNumbered is the highest number that shrink looks for.
	maxNumbered = 1024
	// statusTime bounds a node's answer to status, and shrinkAgain is the pause after a step that has failed.
	statusTime, shrinkAgain = 5 * time.Second, 2 * time.Second
)

// numbered are nodes whose host names differ in a number, and are their stable names too.
type numbered struct {
	pattern, tokenFile string
	keep, port         int
	// from is the size of the ring before the change, or 0 if the caller does not know it.
	from      int
	isUnknown func(ctx context.Context, host string) bool
}

func shrinkCommand() *cobra.Command {
	n := numbered{isUnknown: isUnknownHost}
	cmd := &cobra.Command{
		Use: "shrink PATTERN", Short: "Decommission the pods of a StatefulSet beyond a number", Args: cobra.ExactArgs(1),
		Long: "Decommission the pods of a StatefulSet beyond a number, the last one first. It waits for those that are down.\n\n" +
			"PATTERN is the host name and stable_name of the pods, with %d for their number.",
	}
	cmd.Flags().IntVar(&n.keep, "keep", 0, "how many pods stay")
	cmd.Flags().IntVar(&n.from, "from", 0, "size of the ring so far; if it is at most --keep, do not wait for a ring that is down")
	cmd.Flags().IntVar(&n.port, "admin-port", admin.DefaultPort, "port of the admin endpoints")
	cmd.Flags().StringVar(&n.tokenFile, "admin-token-file", "", "file with their token")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if n.pattern = args[0]; strings.Count(n.pattern, "%d") != 1 || n.keep < 1 {
			return usageError{errors.New("the pattern needs one %d, and --keep at least 1"), cmd}
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), endings()...)
		defer stop()
		return n.shrink(ctx, cmd.OutOrStdout())
	}
	return cmd
}

func (n *numbered) name(i int) string { return strings.Replace(n.pattern, "%d", strconv.Itoa(i), 1) }

func (n *numbered) call(ctx context.Context, i int, verb *admin.Spec, arguments, result any) error {
	var a nodetool.Access
	if err := a.ReadFiles(n.tokenFile, ""); err != nil {
		return err
	}
	return nodetool.NewClient(net.JoinHostPort(n.name(i), strconv.Itoa(n.port)), a).Call(ctx, verb.Name, arguments, result)
}

// shrink returns nil only when no pod that is to go is a member.
func (n *numbered) shrink(ctx context.Context, out io.Writer) error {
	for {
		last, err := n.lastMember(ctx)
		if err == nil && last < n.keep {
			fmt.Fprintf(out, "No pod from %s on is in the ring\n", n.name(n.keep))
			return nil
		}
		if err == nil {
			fmt.Fprintf(out, "Decommissioning %s\n", n.name(last))
			err = n.call(ctx, last, admin.DecommissionVerb.Spec, admin.DecommissionArguments{}, nil)
			if e, ok := errors.AsType[*admin.Error](err); ok && e.Kind == admin.KindRefused { // no retry mends that
				return fmt.Errorf("%s stays: lower the replication first. It says: %w", n.name(last), err)
			}
		}
		if err == nil {
			continue
		}
		fmt.Fprintf(out, "Trying again: %v\n", err)
		if err := backoff.Sleep(ctx, shrinkAgain); err != nil {
			return err
		}
	}
}

// lastMember returns the highest number that any of the pods that stay knows as a member, or -1. It returns an error
// if a pod that is to go could be a member without their knowledge.
func (n *numbered) lastMember(ctx context.Context) (int, error) {
	last := -1
	var doubts []error
	for i := range n.keep {
		known, err := n.lastKnownTo(ctx, i)
		if last = max(last, known); err != nil {
			doubts = append(doubts, err)
		}
	}
	if last >= n.keep || len(doubts) < n.keep {
		return last, nil
	}
	// An upgrade that mends a broken ring must not wait for that ring, unless it takes pods away. The name alone does
	// not tell that: a member without a pod has no address.
	if n.from > 0 && n.from <= n.keep && n.isUnknown(ctx, n.name(n.keep)) {
		return last, nil
	}
	return last, errors.Join(doubts...)
}

// lastKnownTo returns the highest number that pod i knows as a member, or -1. With an error the ring may have a higher one.
func (n *numbered) lastKnownTo(ctx context.Context, i int) (int, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTime)
	defer cancel()
	var status admin.Status
	if err := n.call(ctx, i, admin.StatusVerb.Spec, admin.KeyspaceArguments{}, &status); err != nil {
		return -1, err
	}
	last, isMember := -1, false
	for _, m := range status.Members {
		var host schema.UUID
		if err := host.UnmarshalText([]byte(m.HostID)); err != nil {
			return last, err
		}
		isMember = isMember || metadata.HasName(host, n.name(i))
		for j := last + 1; j <= maxNumbered; j++ {
			if metadata.HasName(host, n.name(j)) {
				last = j
			}
		}
	}
	if !isMember {
		return last, fmt.Errorf("no member of the ring has the stable_name %s", n.name(i))
	}
	if up := lists.Count(status.Members, func(m admin.Member) bool { return m.Up }); up <= len(status.Members)/2 {
		return last, fmt.Errorf("%s reaches only %d of %d members", n.name(i), up, len(status.Members))
	}
	return last, nil
}

// isUnknownHost reports whether the name server says that a host does not exist.
func isUnknownHost(ctx context.Context, host string) bool {
	_, err := net.DefaultResolver.LookupHost(ctx, host)
	e, ok := errors.AsType[*net.DNSError](err)
	return ok && e.IsNotFound
}
