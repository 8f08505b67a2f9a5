package transaction

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

const (
	// TickEvery is how often Tick should be called.
	TickEvery = 500 * time.Millisecond
	// At this age, an unfinished transaction counts as abandoned. If no client's request has recovered the transaction by then, the voter
	// recovers it by itself.
	abandoned = 2 * time.Second
	// maxRecovering is how many unfinished transactions a voter recovers at the same time.
	maxRecovering = 32
	// recoveryTimeouts limits how long a voter may take to recover an unfinished transaction, as a multiple of the request timeout. One
	// timeout would not be enough, because a recovery may first have to wait for older recoveries.
	recoveryTimeouts = 5
)

// chores is the state of a Runner's background work. The Runner recovers abandoned transactions. It also advances the horizon, which is
// the time before which voters may forget Paxos state.
type chores struct {
	mu sync.Mutex // guards recovering
	// This set holds the partitions whose unfinished transactions are being recovered. A second recovery in one of these partitions would
	// only compete with the first.
	recovering map[partition]bool

	// This is a round-robin position in the list of abandoned transactions, from which chores.claim continues. So each transaction gets a
	// chance to be recovered, even if others wait for a node that is down.
	tries    int
	sweeping atomic.Bool
	swept    time.Time
}

// claim chooses which of the given abandoned transactions to recover now, and returns their partitions. The caller must call
// chores.release for each of those partitions.
func (c *chores) claim(old []withIntent) (claimed []partition) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.recovering == nil {
		c.recovering = map[partition]bool{}
	}
	for i := 0; i < len(old) && len(c.recovering) < maxRecovering; i++ {
		c.tries++
		if p := old[c.tries%len(old)].partition; !c.recovering[p] {
			c.recovering[p], claimed = true, append(claimed, p)
		}
	}
	return claimed
}

func (c *chores) release(p partition) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.recovering, p)
}

// Tick recovers the transactions that their coordinators have abandoned. It also lets the voters forget old Paxos state. Tick may block,
// and must not be called while another call runs.
func (r *Runner) Tick(ctx context.Context, c *coordinator.Coordinator) error {
	v := r.voter
	if !v.used.Load() {
		return nil
	}
	v.turns.tidy()
	all, err := v.listIntents()
	if err != nil {
		return err
	}
	v.clearBlocked(all)
	now := v.Clock.Now()
	old := sliceutil.Filter(all, func(m withIntent) bool { return now.Sub(m.since) >= abandoned })
	for _, p := range r.chores.claim(old) {
		r.recoverAbandoned(ctx, c, p)
	}
	if now.Sub(r.chores.swept) >= v.Keep && r.chores.sweeping.CompareAndSwap(false, true) {
		r.chores.swept = now
		r.sweep(c, func() { r.chores.sweeping.Store(false) })
	}
	return nil
}

func (r *Runner) recoverAbandoned(ctx context.Context, c *coordinator.Coordinator, p partition) {
	v := r.voter
	// After a failure, the next Tick tries again.
	done := func(err error) {
		if err != nil && ctx.Err() == nil {
			v.noteBlocked(p, err)
		}
		r.chores.release(p)
	}
	if len(v.locate([]partition{p})) > 0 {
		r.newRun(ctx, c, []partition{p}, done).start()
		return
	}
	defer v.lock([]partition{p})()
	entries, err := v.load([]partition{p})
	if err == nil && entries[0].intent != nil && entries[0].intent.epoch <= v.Epoch() { // the table was dropped
		entries[0].intent = nil
		err = v.save(entries, nil)
	}
	done(err)
}

// sweep lets all voters forget old Paxos state, in two steps. In the first step, all voters begin to refuse old ballots, and each reports
// its oldest unfinished transaction. All transactions before the oldest reported one are then over for good. The time up to which this
// holds is called the horizon. The second step announces the horizon to the voters, which may then drop older state.
//
// State is never dropped because of its age alone. A node that is down may still store a proposal, and only the other voters' state shows
// that this proposal was aborted. The horizon shows that too, so it is enough if a majority of each partition's voters takes part.
func (r *Runner) sweep(c *coordinator.Coordinator, done func()) {
	v := r.voter
	epoch, overUpTo, members := v.Epoch(), v.Now().Add(-v.Keep).UnixMicro(), v.Nodes()
	nodes := sliceutil.Filter(members, func(n *ring.Node) bool { return n.ID == v.Self || c.Network().Alive(n) })
	partial := len(nodes) < len(members)
	justDone := v.horizon.Load().Bar > overUpTo-v.Keep.Microseconds()/2 // by another node
	if justDone || partial && !v.haveMajorities(nodes) {
		done()
		return
	}
	v.command(c, nodes, order{Raise: horizon{Bar: overUpTo}}, func(all []status, err error) {
		if err != nil || epoch != v.Epoch() || slices.ContainsFunc(all, func(s status) bool { return s.Lacking }) {
			done()
			return
		}
		for _, s := range all {
			if partial { // an absent voter may hold a committed transaction under an earlier ballot than this voter does
				overUpTo = min(overUpTo, s.First-1)
			}
			// The time that the second step announces must not be ahead of the slowest clock. After a partition's Paxos state is dropped,
			// the partition's TTLs are checked against the announced time. If that time were ahead, rows would expire early.
			overUpTo = min(overUpTo, s.Oldest-1, s.Now-v.Keep.Microseconds())
		}
		// The second step is delayed. If this node's clock is ahead, the first step has made the voters refuse ballots that are still in
		// use. The delay gives the coordinators of those ballots time to learn whether their transactions were committed.
		v.Clock.AfterFunc(v.Keep, func() { v.command(c, nodes, order{Raise: horizon{Over: overUpTo}}, func([]status, error) {}) })
		done()
	})
}

// haveMajorities reports whether some nodes include a majority of the voters of each partition, both before and after a running move.
func (v *Voter) haveMajorities(nodes []*ring.Node) bool {
	lacking := func(voters []*ring.Node) bool {
		return sliceutil.Count(voters, func(n *ring.Node) bool { return ring.Has(nodes, n.ID) }) <= len(voters)/2
	}
	for _, t := range v.Engine.Tables() {
		for p := v.Placement(t); p != nil && t.Transactional(); p = p.Other() {
			if slices.ContainsFunc(p.Sets(), lacking) {
				return false
			}
		}
	}
	return true
}
