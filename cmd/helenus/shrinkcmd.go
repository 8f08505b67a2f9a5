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
}

func shrinkCommand() *cobra.Command {
	var n numbered
	cmd := &cobra.Command{
		Use: "shrink PATTERN", Short: "Decommission the pods of a StatefulSet beyond a number", Args: cobra.ExactArgs(1),
		Long: "Decommission the pods of a StatefulSet beyond a number, the last one first. It waits for those that are down.\n\n" +
			"PATTERN is the host name and stable_name of the pods, with %d for their number.",
	}
	cmd.Flags().IntVar(&n.keep, "keep", 0, "how many pods stay")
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
		}
		if err == nil {
			continue
		}
		if strings.Contains(err.Error(), "replication factor") { // no retry mends that
			return fmt.Errorf("%s stays: lower the replication first. It says: %w", n.name(last), err)
		}
		fmt.Fprintf(out, "Trying again: %v\n", err)
		if err := backoff.Sleep(ctx, shrinkAgain); err != nil {
			return err
		}
	}
}

// lastMember returns the highest number that any of the pods that stay knows as a member, or -1.
func (n *numbered) lastMember(ctx context.Context) (last int, err error) {
	last, answered := -1, false
	for i := range n.keep {
		var status admin.Status
		asking, cancel := context.WithTimeout(ctx, statusTime)
		err = n.call(asking, i, admin.StatusVerb.Spec, admin.KeyspaceArguments{}, &status)
		cancel()
		answered = answered || err == nil
		for _, m := range status.Members {
			var host schema.UUID
			if err := host.UnmarshalText([]byte(m.HostID)); err != nil {
				return 0, err
			}
			for j := last + 1; j <= maxNumbered; j++ {
				if metadata.HasName(host, n.name(j)) {
					last = j
				}
			}
		}
	}
	if answered {
		return last, nil
	}
	// An upgrade that mends a broken ring must not wait for that ring, unless it takes pods away.
	_, lookup := net.DefaultResolver.LookupHost(ctx, n.name(n.keep))
	if e, ok := errors.AsType[*net.DNSError](lookup); ok && e.IsNotFound {
		return -1, nil
	}
	return 0, err
}
