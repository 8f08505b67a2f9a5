package transaction

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
)

// order is what one node asks of all voters, apart from transactions. Each order first waits for the steps that are being
// worked on, and syncs them.
type order struct {
	// Raise lifts the horizon.
	Raise horizon
	// Land, unless nil, is a table for Options.Land.
	Land *schema.UUID
	// Hold, unless 0, names a time in which the voter takes no new marks. It lasts For from now.
	Hold uint64
	For  time.Duration
}

// status answers an order.
type status struct {
	Horizon horizon
	// Lacking says that the voter has lost states, so it may not know of its marks.
	Lacking bool
	// Oldest is the time of the lowest ballot with a mark.
	Oldest int64
	// Closed counts the marks of transactions that use a closed table. Rescues is Voter.closedRescues.
	Closed  int
	Rescues uint64
	// Held says that the order's hold was in force when the order came.
	Held bool
	// Now is the voter's trusted time in microseconds. Blocked describes a mark that it has failed to settle. Earlier versions
	// tell neither.
	Now     int64
	Blocked string
}

// holds are the times in which a voter takes no new marks.
type holds struct {
	some  atomic.Bool // spares steps the lock
	mu    sync.Mutex  // guards until
	until map[uint64]time.Time
}

// set makes a hold last until a time, and reports whether it was in force.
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
	s := status{Oldest: math.MaxInt64}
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
		if s.Oldest = min(s.Oldest, m.ballot); v.anyClosed(m.partitions) {
			s.Closed++
		}
	}
	if v.used.Load() { // a mark that was removed must not come back
		if err := v.Engine.Sync(); err != nil {
			return nil, err
		}
	}
	s.Horizon, s.Now, s.Blocked = *v.horizon.Load(), v.Now().UnixMicro(), v.describeBlocked(all)
	return json.Marshal(s)
}

// command sends an order to some nodes, and calls done when all have answered or failed.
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
