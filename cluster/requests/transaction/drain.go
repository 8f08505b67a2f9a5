package transaction

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// ask sends an order, which is a request outside of any transaction, to the voters on some nodes. It waits for their answers.
func (v *Voter) ask(ctx context.Context, c *coordinator.Coordinator, nodes []*ring.Node, o order) ([]status, error) {
	var all []status
	ended := make(chan error, 1)
	v.command(c, nodes, o, func(answers []status, err error) {
		all = answers
		ended <- err
	})
	select {
	case err := <-ended:
		return all, err
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Drain returns when all transactions that use a closed table are over. A table is closed while its transactional_mode is being turned
// off, and while Voter.Hold has paused the writes. Drain needs all nodes to be up.
func (v *Voter) Drain(ctx context.Context, c *coordinator.Coordinator) error {
	return v.drain(ctx, c, nil)
}

// nodesBesides returns the members without some that hold no transactions.
func (v *Voter) nodesBesides(absent []*ring.Node) []*ring.Node {
	return sliceutil.Filter(v.Nodes(), func(n *ring.Node) bool { return !ring.Has(absent, n.ID) })
}

func (v *Voter) drain(ctx context.Context, c *coordinator.Coordinator, absent []*ring.Node) error {
	var before []status
	for pauses := (backoff.Pause{First: time.Millisecond, Most: 200 * time.Millisecond}); ; {
		now, err := v.ask(ctx, c, v.nodesBesides(absent), order{})
		if err != nil {
			return err
		}
		if !sliceutil.All(now, func(s status) bool { return s.Closed == 0 && !s.Lacking }) {
			now = nil
		}
		// The voters must report twice in a row that no transaction is unfinished. One round of answers could miss a transaction that a
		// recovery moves from one node to another. The new node may answer before that move, and the old node after the move. So also
		// require that no node has accepted a recovered transaction between the two rounds.
		if now != nil && slices.EqualFunc(before, now, func(a, b status) bool { return a.Rescues == b.Rescues }) {
			return nil
		}
		if before = now; now == nil {
			if err := backoff.Sleep(ctx, pauses.Next()); err != nil {
				return err
			}
		}
	}
}

const (
	// unblockTime is how long Voter.Hold waits for a stuck transaction to go on. Once the cause of the failure is gone, the transaction is
	// recovered within a few calls of Runner.Tick.
	unblockTime = 3 * TickEvery
	// drainTimeouts limits how long Voter.Hold waits for the running transactions to end, as a multiple of the request timeout. Hold also
	// allows for the delay after which voters begin to recover the transactions of a dead coordinator.
	drainTimeouts = 2
)

// Hold pauses the writes to all transactional tables for the duration d, and returns when no write is running. The id identifies this
// pause, and must be new and not 0. If some transaction does not end, Hold resumes the writes and fails within seconds. It does
// without the absent nodes, which must be no replicas.
func (v *Voter) Hold(ctx context.Context, c *coordinator.Coordinator, id uint64, d time.Duration, absent ...*ring.Node) error {
	if err := v.awaitUnblocked(ctx, c, absent); err != nil {
		return err
	}
	limit := min(d, abandoned+drainTimeouts*c.Timeouts().CAS)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_, err := v.ask(ctx, c, v.nodesBesides(absent), order{Hold: id, For: d})
	if err == nil {
		err = v.drain(ctx, c, absent)
	}
	if err != nil {
		// This request lets the writes go on again. A node that misses it resumes the writes when the duration d is over.
		v.command(c, v.nodesBesides(absent), order{Hold: id}, func([]status, error) {})
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("transactions were still under way after %v", limit)
	}
	return err
}

// awaitUnblocked waits briefly until no node has a stuck transaction, and returns an error if one remains. Voter.Hold calls it before
// pausing all transactional writes. With a stuck transaction Hold could not succeed, so it would pause the writes for nothing.
func (v *Voter) awaitUnblocked(ctx context.Context, c *coordinator.Coordinator, absent []*ring.Node) error {
	for begun := v.Clock.Now(); ; {
		all, err := v.ask(ctx, c, v.nodesBesides(absent), order{})
		if err != nil {
			return err
		}
		i := slices.IndexFunc(all, func(s status) bool { return s.Blocked != "" })
		if i < 0 {
			return nil
		}
		if v.Clock.Now().Sub(begun) >= unblockTime || backoff.Sleep(ctx, TickEvery/2) != nil {
			return errors.New(all[i].Blocked)
		}
	}
}

// ErrLapsed is the error that Release returns if some node has resumed its writes too early after Voter.Hold.
var ErrLapsed = errors.New("transactions went on too early, because the time was over or a node has restarted")

// Release resumes the writes that Hold has paused under the given id.
func (v *Voter) Release(ctx context.Context, c *coordinator.Coordinator, id uint64, absent ...*ring.Node) error {
	all, err := v.ask(ctx, c, v.nodesBesides(absent), order{Hold: id})
	if err == nil && !sliceutil.All(all, func(s status) bool { return s.Held }) {
		return ErrLapsed
	}
	return err
}
