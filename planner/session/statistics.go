package session

import (
	"context"
	"time"

	"github.com/helenusdb/helenus/cql/statements"
)

// alwaysTimed is the duration from which a read is recorded even if it is not sampled.
const alwaysTimed = 50 * time.Millisecond

// counting is a call's state for the statistics by statement.
type counting struct {
	// entry is nil until the statement is known, and again once the call is counted.
	entry    *statements.Entry
	prepared bool
	// timed is true if the call is recorded even if it is not sampled.
	timed bool
	// took is the call's duration if the clock has been read for another purpose, and otherwise 0.
	took time.Duration
	// key is a hash of the partition key of a sampled call, or 0.
	key uint64
}

// Statements returns the statistics of the statements that the handler has executed.
func (h *Handler) Statements() *statements.Table { return h.statistics }

// countAs makes the request count for an entry. The caller has set k.opts.
func (k *call) countAs(e *statements.Entry, prepared bool) {
	k.counting, k.env.Cost = counting{entry: e, prepared: prepared}, e
	// The choice is random, because a fixed stride could always meet the same step of a client's loop.
	if k.dice = k.dice*1664525 + 1013904223; k.dice < 1<<32/statements.SampleRate {
		k.opts.Sampler = k
	}
}

// SampleKey implements exec.KeySampler.
func (k *call) SampleKey(key []byte) { k.counting.key = statements.HashKey(key) }

// count adds the call to its entry. That happens before the answer is sent, so that a client finds all its answered calls counted.
func (k *call) count(failed bool) {
	c := &k.counting
	e := c.entry.Current()
	c.entry = nil
	if e.Called(c.prepared); k.out.begun && !failed {
		e.Returned(int64(k.out.rows.Count()))
	}
	calls := int64(1)
	if !failed && !c.timed && c.took < alwaysTimed && !e.Due(k.env.NowMillis) {
		if calls = statements.SampleRate; k.opts.Sampler == nil {
			return
		}
	}
	if k.unsynced.Sync != nil && !failed {
		k.timeAfterSync(e, statements.Timing{At: k.env.NowMillis, Calls: calls, Key: c.key})
		return
	}
	if c.took == 0 {
		c.took = time.Since(k.r.Arrived)
	}
	e.Time(statements.Timing{At: k.env.NowMillis, Took: c.took, Calls: calls, Key: c.key})
}

// timeAfterSync records the duration of a write when its answer is sent, so that the duration includes the sync.
func (k *call) timeAfterSync(e *statements.Entry, t statements.Timing) {
	ended, arrived := k.unsynced.Ended, k.r.Arrived
	k.unsynced.Ended = func(err error) {
		ended(err)
		t.Took = time.Since(arrived)
		e.Current().Time(t)
	}
}

// withViewer returns the context for a read of system_views.statements.
func (k *call) withViewer(ctx context.Context) (context.Context, error) {
	viewer, err := k.h.o.Access.Viewer(ctx, k.c.user)
	return statements.WithViewer(ctx, viewer), err
}
