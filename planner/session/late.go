package session

import (
	"cmp"
	"math"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/planner"
)

// watch returns the settings for the server's watchdog: the statement's timeout, and the text that system_views.queries shows for the
// statement.
func (k *call) watch(st *statement, cl cql.Consistency) server.Watch {
	w := k.h.late(st.plan, cl)
	if !k.deadline.IsZero() {
		w.Limit = lateAfter(k.deadline.Sub(k.r.Arrived))
	}
	w.Text, w.Reads = cmp.Or(k.queried, st.text), st.onlyReads()
	if _, ok := st.plan.Body.(*planner.AccessPlan); ok {
		w.Text = withoutSecret(w.Text)
	}
	return w
}

// late returns the watchdog settings for the plan p. They say how long the statement may go without progress, and which error the server
// then sends to the client. The watchdog should never fire, because the coordinator reports silent replicas earlier and in more detail.
func (h *Handler) late(p *planner.Plan, cl cql.Consistency) server.Watch {
	t := h.timeouts()
	written := func(limit time.Duration, kind cql.WriteType) server.Watch {
		return server.Watch{Limit: lateAfter(limit), Late: func() error {
			return &cql.Error{Code: cql.CodeWriteTimeout, Message: lateText, Detail: &cql.WriteTimeout{Consistency: cl, BlockFor: 1, Type: kind}}
		}}
	}
	read := func(limit time.Duration) server.Watch {
		return server.Watch{Limit: lateAfter(limit), Late: func() error {
			return &cql.Error{Code: cql.CodeReadTimeout, Message: lateText, Detail: &cql.ReadTimeout{Consistency: cl, BlockFor: 1}}
		}}
	}
	switch b := p.Body.(type) {
	case *planner.SelectPlan:
		limit := t.Read
		if b.Where != nil && b.Where.KeyRange {
			limit = t.Range
		}
		return read(limit)
	case *planner.TransactionPlan:
		if len(b.Writes) == 0 {
			return read(t.CAS + t.Read)
		}
		return written(t.CAS+t.Read, cql.WriteCAS)
	case *planner.ModificationPlan:
		switch {
		case b.Serial():
			return written(t.CAS+t.Read, cql.WriteCAS)
		case b.Table.Counter:
			return written(t.Counter, cql.WriteCounter)
		}
		return written(t.Write, cql.WriteSimple)
	case *planner.BatchPlan:
		return written(t.CAS+t.Read, cql.WriteBatch)
	case *planner.TruncatePlan:
		return server.Watch{Limit: lateAfter(t.Truncate), Late: tooLate}
	}
	return server.Watch{Limit: lateAfter(t.Misc), Late: tooLate}
}

// overdue returns an error if the client has disconnected, or if the running statement has passed its timeout. A SELECT with aggregates
// times out only by USING TIMEOUT, because its work cannot be split into pages.
func (k *call) overdue() error {
	if err := k.r.Context().Err(); err != nil {
		return err
	}
	end, t := k.deadline, k.h.timeouts()
	if end.IsZero() {
		limit := t.Write
		switch b := k.running.Body.(type) {
		case *planner.SelectPlan:
			if len(b.Aggregates) > 0 {
				return nil
			}
			if limit = t.Read; b.Where != nil && b.Where.KeyRange {
				limit = t.Range
			}
		case *planner.ModificationPlan:
			if b.Serial() || b.Table.Counter {
				limit = max(t.CAS+t.Read, t.Counter)
			}
		case *planner.TransactionPlan:
			limit = t.CAS + t.Read
		case *planner.SchemaPlan:
			limit = t.Misc
		}
		end = k.r.Arrived.Add(limit + k.out.extraTime)
	}
	if time.Now().Before(end) {
		return nil
	}
	return k.h.late(k.running, k.opts.Consistency).Late()
}

// turnPatience returns how long a read may still wait for its turns. An aggregate over a range of
// partitions may wait indefinitely unless it has USING TIMEOUT, because its work cannot be split into pages.
func (k *call) turnPatience(st *statement) time.Duration {
	if !k.deadline.IsZero() {
		return time.Until(k.deadline)
	}
	t := k.h.timeouts()
	limit := t.Read
	if p, ok := st.plan.Body.(*planner.SelectPlan); ok && p.Where != nil && p.Where.KeyRange {
		if limit = t.Range; len(p.Aggregates) > 0 {
			return math.MaxInt64
		}
	}
	return max(limit-time.Since(k.r.Arrived), limit/2)
}

func (h *Handler) timeouts() cql.Timeouts {
	if h.o.Timeouts == nil {
		return cql.Timeouts{}.WithDefaults()
	}
	return h.o.Timeouts()
}

// lateAfter returns how long the server's watchdog waits before it answers a request with the given timeout. Normally the node itself
// answers at the timeout, with more details than the watchdog has. On a busy machine that answer may be late. So the watchdog waits for
// twice the timeout, and for at least three seconds beyond the timeout.
func lateAfter(timeout time.Duration) time.Duration { return timeout + max(timeout, 3*time.Second) }

const lateText = "Operation timed out - received only 0 responses."

func tooLate() error { return cql.Serverf(lateText) }
