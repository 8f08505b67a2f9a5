package session

import (
	"context"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/statements"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/planner"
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
	if c.took == 0 {
		c.took = time.Since(k.r.Arrived)
	}
	e.Time(statements.Timing{At: k.env.NowMillis, Took: c.took, Calls: calls, Failed: failed, Key: c.key})
}

// countFailure counts a request that has failed. A request that the driver repeats after preparing its statement again does not count.
func (k *call) countFailure(err error) {
	if k.counting.entry == nil {
		if e, _ := wire.AsError(err); e.Code == cql.CodeUnprepared || k.r.Opcode == wire.OpPrepare {
			return
		}
		st := k.st
		if st == nil {
			st = unplanned
		}
		k.options(&wire.QueryParams{})
		k.countAs(k.findEntry(st), k.r.Opcode == wire.OpExecute)
	}
	k.count(true)
}

// withViewer returns the context for a read of system_views.statements.
func (k *call) withViewer(ctx context.Context) context.Context {
	return statements.WithViewer(ctx, statements.Viewer{All: k.c.user == "" || k.Exempt(), Role: k.c.user})
}

// runAccess executes a statement about roles or permissions.
func (k *call) runAccess(ctx context.Context, p *planner.AccessPlan) error {
	res, err := k.h.o.Access.Run(ctx, k.c.c.User(), p, &k.out)
	if role, ok := p.Statement.(*ast.Role); ok && err == nil && role.Verb == ast.Drop && k.h.o.RoleDropped != nil {
		k.h.o.RoleDropped(ctx, role.Name)
	}
	return k.result(res, err)
}
