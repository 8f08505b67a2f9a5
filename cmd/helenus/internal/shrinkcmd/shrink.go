// Package shrinkcmd implements `helenus shrink`, which decommissions the last nodes of a StatefulSet before it is scaled down.
package shrinkcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"os/signal"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

const (
	// maxNumbered is the highest pod number that helenus shrink looks for.
	maxNumbered = 1024
	// statusTime is the timeout for asking a node for its status. shrinkAgain is the pause before a failed step is retried.
	statusTime, shrinkAgain = 5 * time.Second, 2 * time.Second
)

// The type "numbered" describes a set of nodes whose host names differ only in a number, like the pods of a StatefulSet. Each node's host
// name is also its stable_name.
type numbered struct {
	pattern, tokenFile string
	keep               int
	// This function returns the address of pod i's admin endpoint.
	address func(i int) string
	// The field "from" is the number of nodes in the ring before the change, or 0 if the caller does not know it.
	from int
	// noDecommission makes the command fail instead of decommissioning a node that has data.
	noDecommission bool
	// The field "calm" is a waiting time. The command returns only after the ring has been safe for a rolling restart for this long (see
	// awaitCalm). It is 0 if the pods are not about to restart.
	calm      time.Duration
	isUnknown func(ctx context.Context, host string) bool
}

// Command returns the command `helenus shrink`.
func Command() *cobra.Command {
	n, port := numbered{isUnknown: isUnknownHost}, 0
	n.address = func(i int) string { return net.JoinHostPort(n.name(i), strconv.Itoa(port)) }
	cmd := &cobra.Command{
		Use: "shrink PATTERN", Short: "Decommission the pods of a StatefulSet beyond a number", Args: cobra.ExactArgs(1),
		Long: "Decommission the pods of a StatefulSet beyond a number, together if all of them are up. It waits for those that are down.\n" +
			"It takes none out of the ring unless the pods that stay are enough for the replicas and for the data.\n\n" +
			"PATTERN is the host name and stable_name of the pods, with %d for their number.",
	}
	cmd.Flags().IntVar(&n.keep, "keep", 0, "how many pods stay")
	cmd.Flags().IntVar(&n.from, "from", 0, "size of the ring so far; if it is at most --keep, do not wait for a ring that is down")
	cmd.Flags().BoolVar(&n.noDecommission, "no-decommission", false, "fail if one of the other pods is a member; only take back the joins of dead ones")
	cmd.Flags().DurationVar(&n.calm, "before-restart", 0, "then wait until a rolling restart would have stopped no second replica for this long")
	cmd.Flags().IntVar(&port, "admin-port", admin.DefaultPort, "port of the admin endpoints")
	cmd.Flags().StringVar(&n.tokenFile, "admin-token-file", "", "file with their token")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if n.pattern = args[0]; strings.Count(n.pattern, "%d") != 1 || n.keep < 1 {
			return cli.Usage(cmd, errors.New("the pattern needs one %d, and --keep at least 1"))
		}
		ctx, stop := signal.NotifyContext(cmd.Context(), cli.Endings()...)
		defer stop()
		err := n.shrink(ctx, cmd.OutOrStdout())
		if err != nil || n.calm == 0 {
			return err
		}
		return n.awaitCalm(ctx, cmd.OutOrStdout())
	}
	return cmd
}

func (n *numbered) name(i int) string { return strings.Replace(n.pattern, "%d", strconv.Itoa(i), 1) }

// client returns a client for the admin port of pod i.
func (n *numbered) client(i int) (*nodetool.Client, error) {
	var a nodetool.Access
	err := a.ReadFiles(n.tokenFile, "")
	return nodetool.NewClient(n.address(i), a), err
}

func (n *numbered) call(ctx context.Context, i int, verb *admin.Spec, arguments, result any) error {
	c, err := n.client(i)
	if err != nil {
		return err
	}
	return c.Call(ctx, verb.Name, arguments, result)
}

// shrink takes the pods with numbers from n.keep upward out of the ring. It returns nil only when none of them is a member any more.
func (n *numbered) shrink(ctx context.Context, out io.Writer) error {
	for {
		v, err := n.look(ctx)
		// Stop once none of the pods to be removed is a member of the ring.
		//
		// If the ring cannot be read, stop only if the change to the StatefulSet removes no pods. Such a change should go ahead, because
		// it may be what fixes the ring. It removes no pods if the former size was at most n.keep and the host name of pod n.keep does not
		// resolve. The host name alone proves nothing, because a member whose pod is missing has no address either.
		if v.last < n.keep && (err == nil || n.from > 0 && n.from <= n.keep && n.isUnknown(ctx, n.name(n.keep))) {
			fmt.Fprintf(out, "No pod from %s on is in the ring\n", n.name(n.keep))
			return nil
		}
		if v.last >= n.keep {
			err = n.takeOutLast(ctx, out, v)
		}
		if _, refused := errors.AsType[refusal](err); refused {
			return err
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

// takeOutLast takes the member with the highest number out of the ring. If all members that must go are up and normal, they are
// decommissioned at once, so that their rows move only once.
func (n *numbered) takeOutLast(ctx context.Context, out io.Writer, v *ringView) error {
	name, m := n.name(v.last), v.pods[v.last]
	switch {
	// A node that went down while joining owns no data, and cannot be decommissioned.
	case m.State == "JOINING" && !m.Up:
		fmt.Fprintf(out, "Taking back the join of %s, which is down\n", name)
		return n.call(ctx, v.through, admin.RemoveNodeVerb.Spec, admin.RemoveArguments{Node: m.HostID}, nil)
	case m.State == "JOINING":
		return fmt.Errorf("%s is still joining", name)
	case n.noDecommission:
		return refusef("%s is a member of the ring, and this change has not asked for fewer than %d nodes", name, v.last+1)
	case m.State != "LEAVING":
		if err := n.checkFinalSize(ctx, v); err != nil {
			return err
		}
	}
	going := sliceutil.Filter(slices.Sorted(maps.Keys(v.pods)), func(i int) bool { return i >= n.keep })
	if !sliceutil.All(going, func(i int) bool { return v.pods[i].Up && v.pods[i].State == "NORMAL" }) {
		going = []int{v.last}
	}
	var leaving errgroup.Group
	for _, i := range slices.Backward(going) {
		fmt.Fprintf(out, "Decommissioning %s\n", n.name(i))
		leaving.Go(func() error { return n.decommission(ctx, i, v.pods[i]) })
	}
	return leaving.Wait()
}

// decommission takes the member of pod i out of the ring.
func (n *numbered) decommission(ctx context.Context, i int, m admin.Member) error {
	name := n.name(i)
	// Ask the node for its identity first, because DNS may still return the pod's former address, which another pod can have by now. The
	// check and the following call use the same connection.
	c, err := n.client(i)
	var info admin.Info
	if err == nil {
		err = c.Call(ctx, admin.InfoVerb.Name, admin.Nothing{}, &info)
	}
	if err != nil {
		return err
	}
	if info.ID != m.HostID {
		return fmt.Errorf("%s leads to the node %s, not to %s", name, info.ID, m.HostID)
	}
	err = c.Call(ctx, admin.DecommissionVerb.Name, admin.DecommissionArguments{}, nil)
	if e, ok := errors.AsType[*operations.Error](err); ok && e.Kind == operations.KindRefused {
		return refusef("%s stays. It says: %w", name, err)
	}
	return err
}

// ringView is the ring as one pod sees it.
type ringView struct {
	// The field "through" is the number of the pod that reported this view.
	through int
	members []admin.Member
	pods    map[int]admin.Member // by number
	// The field "last" is the highest pod number among the ring's members, or -1 if no member runs in one of the pods.
	last int
}

// This method asks the pods that will remain for their views of the ring. It returns the view that contains the highest pod number. It
// also returns an error if none of these pods reaches a majority of the members. The ring may then have members that the pods do not know.
func (n *numbered) look(ctx context.Context) (*ringView, error) {
	best := &ringView{last: -1}
	var doubts []error
	for i := range n.keep {
		v, err := n.viewOf(ctx, i)
		if err != nil {
			doubts = append(doubts, err)
		}
		if v.last > best.last || v.last == best.last && err == nil {
			best = v
		}
	}
	if len(doubts) < n.keep {
		return best, nil
	}
	return best, errors.Join(doubts...)
}

// viewOf returns the ring as pod i sees it. It returns a view even if there is an error. Such a view may be incomplete: the ring may have
// a member with a higher pod number than the view shows.
func (n *numbered) viewOf(ctx context.Context, i int) (*ringView, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTime)
	defer cancel()
	v := &ringView{through: i, pods: map[int]admin.Member{}, last: -1}
	var status admin.Status
	if err := n.call(ctx, i, admin.StatusVerb.Spec, admin.KeyspaceArguments{}, &status); err != nil {
		return v, err
	}
	v.members = status.Members
	for _, m := range v.members {
		// While a pod replaces its dead node, the old and the new node both have the pod's name. Keep the dead node, because it shows that
		// a replica is missing.
		if j := n.numberOf(m); j >= 0 && (v.pods[j].HostID == "" || v.pods[j].State == "JOINING") {
			v.pods[j], v.last = m, max(v.last, j)
		}
	}
	if _, isMember := v.pods[i]; !isMember {
		return v, fmt.Errorf("no member of the ring has the stable_name %s", n.name(i))
	}
	if up := v.upCount(); up <= len(v.members)/2 {
		return v, fmt.Errorf("%s reaches only %d of %d members", n.name(i), up, len(v.members))
	}
	return v, nil
}

// numberOf returns the number of the pod that runs the ring member m, or -1 if m belongs to none of these pods.
func (n *numbered) numberOf(m admin.Member) int {
	var host schema.UUID
	if host.UnmarshalText([]byte(m.HostID)) != nil {
		return -1
	}
	for i := range maxNumbered + 1 {
		if metadata.HasName(host, n.name(i)) {
			return i
		}
	}
	return -1
}

// isUnknownHost reports whether the name server says that a host does not exist.
func isUnknownHost(ctx context.Context, host string) bool {
	_, err := net.DefaultResolver.LookupHost(ctx, host)
	e, ok := errors.AsType[*net.DNSError](err)
	return ok && e.IsNotFound
}
