package transaction

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cql/lists"
)

const (
	// TickEvery is how often Tick should be called.
	TickEvery = 500 * time.Millisecond
	// abandoned is the age at which a voter settles a mark that no client has met.
	abandoned = 2 * time.Second
	// maxRecovering bounds the marks that a voter settles at a time.
	maxRecovering = 32
	// recoveryTimeouts is the time that a voter has for settling a mark, in timeouts of a request. Runs take turns by age, so the
	// oldest must have time left after its wait.
	recoveryTimeouts = 5
)

// chores is the state of what a Runner does by itself.
type chores struct {
	mu sync.Mutex // guards settling
	// recovering has the partitions for which a run is under way. A second run would only contend with it.
	recovering map[partition]bool

	// tries makes the marks take turns, because some may wait for a node that is down.
	tries    int
	sweeping atomic.Bool
	swept    time.Time
}

// claim returns the partitions for which a run may begin. Each must be released.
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

// Tick settles the marks that their coordinators have left, and raises the horizon. It may block. One call runs at a time.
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
	old := lists.Filter(all, func(m withIntent) bool { return now.Sub(m.since) >= abandoned })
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
	done := func(err error) { // the next Tick tries again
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

// sweep lets all voters forget old states. They first refuse old ballots, and tell their oldest mark. Everything before that is
// over for good. States never go by age alone: a node that is down may have the only mark that a dropped state has beaten.
func (r *Runner) sweep(c *coordinator.Coordinator, done func()) {
	v := r.voter
	nodes, epoch, overUpTo := v.Nodes(), v.Epoch(), v.Now().Add(-v.Keep).UnixMicro()
	if v.horizon.Load().Bar > overUpTo-v.Keep.Microseconds()/2 { // another node has just done it
		done()
		return
	}
	v.command(c, nodes, order{Raise: horizon{Bar: overUpTo}}, func(all []status, err error) {
		if err != nil || epoch != v.Epoch() || slices.ContainsFunc(all, func(s status) bool { return s.Lacking }) {
			done()
			return
		}
		for _, s := range all {
			if overUpTo = min(overUpTo, s.Oldest-1); s.Now != 0 { // the horizon stands for expiry times too, so it follows the slowest clock
				overUpTo = min(overUpTo, s.Now-v.Keep.Microseconds())
			}
		}
		// A fast clock bars ballots that are still in use. Their coordinators get time to ask what has become of them.
		v.Clock.AfterFunc(v.Keep, func() { v.command(c, nodes, order{Raise: horizon{Over: overUpTo}}, func([]status, error) {}) })
		done()
	})
}
