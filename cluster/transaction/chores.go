package transaction

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/coordinator"
	"github.com/helenusdb/helenus/cql/lists"
)

const (
	// TickEvery is how often Tick should be called.
	TickEvery = 500 * time.Millisecond
	// abandoned is the age at which a voter settles a mark that no client has met.
	abandoned = 2 * time.Second
	// maxSettling bounds the marks that a voter settles at a time.
	maxSettling = 32
)

// chores is the state of what a Runner does by itself.
type chores struct {
	settling atomic.Int32
	// tries makes the marks take turns, because some may wait for a node that is down.
	tries    int
	sweeping atomic.Bool
	swept    time.Time
}

// Tick settles the marks that their coordinators have left, and raises the horizon. It may block. One call runs at a time.
func (r *Runner) Tick(ctx context.Context, c *coordinator.Coordinator) error {
	v := r.voter
	if !v.used.Load() {
		return nil
	}
	v.turns.tidy()
	all, err := v.listMarks()
	if err != nil {
		return err
	}
	now := v.Clock.Now()
	old := lists.Filter(all, func(m marked) bool { return now.Sub(m.since) >= abandoned })
	for range min(len(old), maxSettling-int(r.chores.settling.Load())) {
		r.chores.tries++
		r.chores.settling.Add(1)
		r.settleLeft(ctx, c, old[r.chores.tries%len(old)].place)
	}
	if now.Sub(r.chores.swept) >= v.Keep && r.chores.sweeping.CompareAndSwap(false, true) {
		r.chores.swept = now
		r.sweep(c, func() { r.chores.sweeping.Store(false) })
	}
	return nil
}

func (r *Runner) settleLeft(ctx context.Context, c *coordinator.Coordinator, p place) {
	v, done := r.voter, func(error) { r.chores.settling.Add(-1) } // the next Tick tries again
	if len(v.locate([]place{p})) > 0 {
		r.newRun(ctx, c, []place{p}, done).start()
		return
	}
	defer v.lock([]place{p})()
	entries, err := v.load([]place{p})
	if err == nil && entries[0].mark != nil && entries[0].mark.epoch <= v.Epoch() { // the table was dropped
		entries[0].mark = nil
		err = v.save(entries, nil)
	}
	done(err)
}

// sweep lets all voters forget old states. They first refuse old ballots, and tell their oldest mark. Everything before that is
// over for good. States never go by age alone: a node that is down may have the only mark that a dropped state has beaten.
func (r *Runner) sweep(c *coordinator.Coordinator, done func()) {
	v := r.voter
	nodes, epoch, settled := v.Nodes(), v.Epoch(), v.Now().Add(-v.Keep).UnixMicro()
	if v.horizon.Load().Bar > settled-v.Keep.Microseconds()/2 { // another node has just done it
		done()
		return
	}
	v.command(c, nodes, order{Raise: horizon{Bar: settled}}, func(all []status, err error) {
		if err != nil || epoch != v.Epoch() || slices.ContainsFunc(all, func(s status) bool { return s.Lacking }) {
			done()
			return
		}
		for _, s := range all {
			settled = min(settled, s.Oldest-1)
		}
		// A fast clock bars ballots that are still in use. Their coordinators get time to ask what has become of them.
		v.Clock.AfterFunc(v.Keep, func() { v.command(c, nodes, order{Raise: horizon{Settled: settled}}, func([]status, error) {}) })
		done()
	})
}
