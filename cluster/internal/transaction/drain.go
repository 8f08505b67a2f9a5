package transaction

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/backoff"
	"github.com/helenusdb/helenus/cql/lists"
)

// ask is command for callers that can wait.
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

// Drain returns when all transactions in closed tables are over. It needs all nodes. A table is closed while its mode is
// being turned off, and during a Hold.
func (v *Voter) Drain(ctx context.Context, c *coordinator.Coordinator) error {
	var before []status
	for pauses := (backoff.Pause{First: time.Millisecond, Most: 200 * time.Millisecond}); ; {
		now, err := v.ask(ctx, c, v.Nodes(), order{})
		if err != nil {
			return err
		}
		if !lists.All(now, func(s status) bool { return s.Closed == 0 && !s.Lacking }) {
			now = nil
		}
		// A rescue may have carried a mark from a node that had not answered yet to one that had.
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
	// unblockTime is how long Hold waits for a stuck transaction to go on, as it does within a few ticks when its cause has gone.
	unblockTime = 3 * TickEvery
	// drainTimeouts is the time that Hold gives the transactions under way, in timeouts of a request. Marks that were left get
	// the time abandoned on top.
	drainTimeouts = 2
)

// Hold stops the writes of all transactional tables for some time, and returns when none is under way. id must be new and not 0.
// If transactions do not end, it lets the writes go on and fails within seconds.
func (v *Voter) Hold(ctx context.Context, c *coordinator.Coordinator, id uint64, d time.Duration) error {
	if err := v.awaitUnblocked(ctx, c); err != nil {
		return err
	}
	limit := min(d, abandoned+drainTimeouts*c.Timeouts().CAS)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	_, err := v.ask(ctx, c, v.Nodes(), order{Hold: id, For: d})
	if err == nil {
		err = v.Drain(ctx, c)
	}
	if err != nil {
		v.command(c, v.Nodes(), order{Hold: id}, func([]status, error) {}) // where this fails, the hold ends by its time
	}
	if errors.Is(err, context.DeadlineExceeded) {
		return fmt.Errorf("transactions were still under way after %v", limit)
	}
	return err
}

// awaitUnblocked returns an error if some node has a transaction that is stuck. A hold would then stop all writes in vain.
func (v *Voter) awaitUnblocked(ctx context.Context, c *coordinator.Coordinator) error {
	for begun := v.Clock.Now(); ; {
		all, err := v.ask(ctx, c, v.Nodes(), order{})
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

// ErrLapsed is returned when a hold has ended early on some node.
var ErrLapsed = errors.New("transactions went on too early, because the time was over or a node has restarted")

// Release ends a Hold.
func (v *Voter) Release(ctx context.Context, c *coordinator.Coordinator, id uint64) error {
	all, err := v.ask(ctx, c, v.Nodes(), order{Hold: id})
	if err == nil && !lists.All(all, func(s status) bool { return s.Held }) {
		return ErrLapsed
	}
	return err
}
