package transaction

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
)

// An order is a request that is sent to a voter outside of any transaction. Before a voter answers an order, it finishes the Paxos steps
// that it is working on, and syncs them to disk. An empty order only asks for the voter's status.
type order struct {
	// Raise holds new values for the voter's horizon, which is a pair of times. The voter refuses ballots up to Raise.Bar. It may forget
	// Paxos state up to Raise.Over.
	Raise horizon
	// Land may name a table whose transactional_mode is being turned on. The voter then fails the order if its node still has a plain
	// write to that table. Such a write may be in flight, in a hint or in the batch log (see Options.Land).
	Land *schema.UUID
	// Hold identifies a pause of all transactional writes (see Voter.Hold), or is 0 for none.
	Hold uint64
	// For is the length of the pause that Hold identifies. During the pause, the voter accepts no new transactions. A length of 0 ends the
	// pause.
	For time.Duration
}

// status is a voter's answer to an order.
type status struct {
	Horizon horizon
	// Lacking says that the voter has lost Paxos state, so it may have accepted transactions that it does not know of.
	Lacking bool
	// Oldest is the ballot time of the voter's oldest unfinished transaction. It is the greatest int64 if there is no such transaction.
	Oldest int64
	// First is like Oldest, but counts a recovered transaction with its first ballot. Earlier versions leave it 0.
	First int64
	// Closed counts the voter's unfinished transactions that use a closed table, which is a table that accepts no new transactions.
	Closed int
	// Rescues is a number that changes whenever the voter accepts a recovered transaction in a closed table. It also changes when the
	// voter restarts (see Voter.closedRescues).
	Rescues uint64
	// Held is true if the request named a pause of writes (see order.Hold), and that pause was still in force.
	Held bool
	// Now is the voter's trusted time in microseconds.
	Now int64
	// Blocked describes an unfinished transaction that the voter has failed to recover. Earlier versions do not send this field.
	Blocked string
}

// This type records the pauses of transactional writes that Voter.Hold has begun. It maps the id of each pause to the time at which the
// pause ends. Until then, the voter accepts no new transactions.
type holds struct {
	// This flag is false if no pause of writes is recorded. The voter can read the flag without the lock.
	some  atomic.Bool
	mu    sync.Mutex // guards until
	until map[uint64]time.Time
}

// set stores the end time for the pause of writes with the given id. It reports whether that pause was still in force.
func (h *holds) set(id uint64, now, until time.Time) (held bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.until == nil {
		h.until = map[uint64]time.Time{}
	}
	held, h.until[id] = now.Before(h.until[id]), until
	h.some.Store(true)
	return held
}

func (h *holds) any(now time.Time) bool {
	if !h.some.Load() {
		return false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	maps.DeleteFunc(h.until, func(_ uint64, until time.Time) bool { return !now.Before(until) })
	h.some.Store(len(h.until) > 0)
	return len(h.until) > 0
}

func (v *Voter) obey(body []byte) ([]byte, error) {
	var o order
	if err := json.Unmarshal(body, &o); err != nil {
		return nil, err
	}
	if o.Land != nil {
		if err := v.Land(*o.Land); err != nil {
			return nil, err
		}
	}
	s := status{Oldest: math.MaxInt64, First: math.MaxInt64}
	if now := v.Clock.Now(); o.Hold != 0 {
		s.Held = v.holds.set(o.Hold, now, now.Add(o.For))
	}
	if err := v.raise(o.Raise); err != nil {
		return nil, err
	}
	v.pass()
	s.Rescues, s.Lacking = v.closedRescues.Load(), len(v.Gaps.Of(v.table)) > 0
	all, err := v.listIntents()
	if err != nil {
		return nil, err
	}
	for _, m := range all {
		if s.Oldest, s.First = min(s.Oldest, m.ballot), min(s.First, m.first); v.anyClosed(m.partitions) {
			s.Closed++
		}
	}
	// When a finished transaction is removed, the removal is not synced to disk. It must be synced before this status reports that the
	// transaction is gone.
	if v.used.Load() {
		if err := v.Engine.Sync(); err != nil {
			return nil, err
		}
	}
	s.Horizon, s.Now, s.Blocked = *v.horizon.Load(), v.Now().UnixMicro(), v.describeBlocked(all)
	return json.Marshal(s)
}

// This method sends an order to some nodes, and calls "done" when all of them have answered or failed.
func (v *Voter) command(c *coordinator.Coordinator, nodes []*ring.Node, o order, done func([]status, error)) {
	body, err := json.Marshal(o)
	if err != nil || len(nodes) == 0 {
		done(nil, err)
		return
	}
	var mu sync.Mutex // guards err and left
	all, left := make([]status, len(nodes)), len(nodes)
	for i, n := range nodes {
		end := func(b []byte, failed error) {
			if failed == nil {
				failed = json.Unmarshal(b, &all[i])
			}
			mu.Lock()
			if left--; failed != nil {
				err = fmt.Errorf("node %v: %w", n.Internode, failed)
			}
			last := left == 0
			mu.Unlock()
			if last {
				done(all, err)
			}
		}
		switch {
		case n.ID == v.Self:
			v.Spawn(func() { end(v.obey(body)) })
		case c.Network().Alive(n):
			c.Network().Call(n.Internode, messaging.Message{Verb: messaging.TransactionOrder, To: n.ID, Body: body, Timeout: c.Timeouts().Misc, Epoch: v.Epoch()}, end)
		default:
			end(nil, messaging.ErrUnreachable)
		}
	}
}
