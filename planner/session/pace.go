package session

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/auth"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/planner"
)

// A read by key starts on the assumption that it is small. It starts again as a large read once its answer has smallBytes, or once it has
// taken smallSteps on its connection's goroutine. A step is a partition or a few hundred rows. A read with more than smallRows is completed,
// but the connection's next execution of the statement starts as a large read.
const (
	smallRows  = 500
	smallSteps = 16
	smallBytes = 1 << 20
)

// roundsWork estimates the work of the further round trips of a conditional write.
const roundsWork = 75 * time.Microsecond

// connSet remembers roughly on which connections something was true of a statement's last execution. Connections may share a bit.
type connSet struct{ bits atomic.Uint64 }

func (s *connSet) has(c *conn) bool { return s.bits.Load()&c.bit != 0 }

func (s *connSet) put(c *conn, is bool) {
	switch {
	case s.has(c) == is:
	case is:
		s.bits.Or(c.bit)
	default:
		s.bits.And(^c.bit)
	}
}

// brief is the context of a read on its connection's goroutine. It ends once Err has used up its steps.
type brief struct {
	context.Context //nolint:containedctx // it is one
	steps           atomic.Int32
}

// Err implements context.Context.
func (b *brief) Err() error {
	if b.steps.Add(-1) < 0 {
		return errTooLong
	}
	return nil
}

// answerSmall executes st on the assumption that it is small. If it is not, answerSmall returns errTooLong and leaves k unchanged.
func (k *call) answerSmall(st *statement, prepared bool, p *wire.QueryParams) (err error) {
	k.out.small = true
	k.h.o.Scheduler.NoteShort(k.r.Arrived)
	mark := k.tab.Mark()
	if k.moved && st.onlyReads() {
		err = k.answerPaced(st, prepared, p, fair.Little)
	} else {
		err = k.answer(k.r.Context(), st, prepared, p)
	}
	if errors.Is(err, errTooLong) {
		k.tab.Rewind(mark)
		k.countReadsAnew()
		k.out.reset(k)
		k.env.Guard.Rewind(0)
	}
	return err
}

// answerLarge executes a statement that may take much time or memory. The request has left its connection's goroutine.
func (k *call) answerLarge(st *statement, prepared bool, p *wire.QueryParams) error {
	if k.counting.timed = !st.seeks(); !st.onlyReads() {
		k.h.o.Scheduler.NoteShort(k.r.Arrived)
		if k.h.waits(st) && st.serial() {
			defer k.enterRounds()()
		}
		return k.answer(k.r.Context(), st, prepared, p)
	}
	if k.c.c.PrefersRefusal() && k.h.o.Scheduler.Crowded(k.r.Task().Tag().Party) {
		return server.ErrBacklog
	}
	expect := fair.Unknown
	if st.long.has(k.c) && !st.seeks() {
		expect = fair.Much
	} else if st.large.has(k.c) {
		expect = fair.Some
	}
	err := k.answerPaced(st, prepared, p, expect)
	if err == nil {
		st.long.put(k.c, k.r.Task().Long())
	}
	return err
}

// enterRounds paces a conditional write that involves other nodes. The caller calls the result when the write has ended.
func (k *call) enterRounds() (leave func()) {
	k.c.c.Meter().Charge(roundsWork)
	return k.c.c.Meter().EnterRounds(k.r.Context())
}

// answerPaced executes a read that takes turns with the work of other clients.
func (k *call) answerPaced(st *statement, prepared bool, p *wire.QueryParams, expect fair.Expect) error {
	ctx, t := k.r.Context(), k.r.Task()
	k.opts.Task = t
	defer func() { k.c.c.Meter().Charge(t.End()) }()
	if err := t.Begin(ctx, expect, k.turnPatience(st)); err != nil {
		return err
	}
	if !k.out.small {
		k.r.AwaitReader()
		if !k.c.c.PrefersRefusal() {
			k.r.Account().Queue(ctx, int(st.memory.Load()), k.r.Arrived.Add(k.patience()))
		}
		if t.Resume(); k.trace == nil && k.h.manyCores {
			k.opts.Cores = t
		}
	}
	return k.answer(ctx, st, prepared, p)
}

// onlyReads reports whether a statement can be stopped at any point, and started again.
func (s *statement) onlyReads() bool {
	switch s.plan.Body.(type) {
	case *planner.SelectPlan, *planner.DescribePlan:
		return true
	}
	return false
}

// serial reports whether a write needs rounds of Paxos.
func (s *statement) serial() bool {
	switch body := s.plan.Body.(type) {
	case *planner.ModificationPlan:
		return body.Serial()
	case *planner.BatchPlan:
		return slices.ContainsFunc(body.Statements, (*planner.ModificationPlan).Serial)
	case *planner.TransactionPlan:
		return true
	}
	return false
}

// applyLevel gives the connection the shares of its role's service level, and gives the request that level's timeout. Drivers
// read the system tables by themselves, and cannot connect without them, so the timeout does not apply there.
func (k *call) applyLevel(level auth.Level, p *planner.Plan) {
	if k.c.c.Meter().SetShares(level.Shares); level.Timeout == 0 || !k.deadline.IsZero() || p.Table != nil && (p.Table.Virtual || schema.IsSystem(p.Table.Keyspace)) {
		return
	}
	switch p.Body.(type) {
	case *planner.SelectPlan, *planner.ModificationPlan, *planner.BatchPlan, *planner.TransactionPlan:
		k.deadline = k.r.Arrived.Add(level.Timeout)
		k.r.SetLimit(lateAfter(level.Timeout))
		k.opts.Task.WaitUntil(k.deadline)
	}
}
