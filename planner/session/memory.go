package session

import (
	"errors"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/ram"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/parser"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
)

const (
	// A request of more than largeBody bytes waits for bodyCopies times its size before it begins. Its connection reads
	// nothing meanwhile, so large requests do not pile up.
	largeBody, bodyCopies = 64 << 10, 3
	// Up to smallText bytes a statement's tokens are not counted.
	smallText = 2 << 10
	// parseBytes is the memory for a token while its statement is planned.
	parseBytes = 640
	// boundBytes is the memory for a statement of a BATCH message, and for a bound value.
	boundBytes = 256
)

// admit charges a request's body.
func (k *call) admit() error {
	n := len(k.r.Body)
	if n > largeBody {
		if err := k.awaitHere(bodyCopies * n); err != nil {
			return err
		}
	}
	return k.chargeBody()
}

func (k *call) chargeBody() error {
	k.tab = k.r.Account().Tab()
	if k.r.Opcode == wire.OpExecute {
		return k.tab.Take(len(k.r.Body))
	}
	return k.tab.Take(2 * len(k.r.Body)) // texts are copied
}

// chargeText charges the planning of a statement.
func chargeText(t *ram.Tab, text string) error {
	if len(text) <= smallText {
		return nil
	}
	return t.Take(parser.Count(text) * parseBytes)
}

// chargeSpecs charges the descriptions of columns, which spell out each type.
func chargeSpecs(t *ram.Tab, specs []planner.Spec) (bytes int, err error) {
	for i := range specs {
		n := 2 * (len(specs[i].Name) + specs[i].Type.Size()) // it is encoded for its id and for the client
		if err := t.Take(n); err != nil {
			return 0, err
		}
		bytes += n
	}
	return bytes, nil
}

// move continues a request in another goroutine, unless it is in one.
func (k *call) move(w server.Watch, f func()) {
	if k.moved {
		f()
		return
	}
	k.moved = true
	k.r.Go(w, f)
}

// awaitHere waits for memory without leaving the goroutine.
func (k *call) awaitHere(least int) error {
	k.r.Flush()
	usual := 0
	if k.st != nil {
		usual = int(k.st.memory.Load())
	}
	return k.r.Account().Await(k.r.Context(), least, usual, k.r.Arrived.Add(k.patience()))
}

// patience is how long a request may wait for memory. The rest of its timeout is for its work.
func (k *call) patience() time.Duration {
	t := k.h.timeouts()
	if !k.deadline.IsZero() {
		return k.deadline.Sub(k.r.Arrived) / 2
	}
	if k.st != nil {
		switch p, reads := k.st.plan.Body.(*planner.SelectPlan); {
		case reads && p.Where != nil && p.Where.KeyRange:
			return t.Range / 2
		case reads:
			return t.Read / 2
		}
	}
	return t.Write / 2
}

// retry waits for the memory that a request was refused and starts it again. It reports whether it does; it then
// finishes the request too.
func (k *call) retry(err error) bool {
	if errors.Is(err, request.ErrModeChanged) && time.Since(k.r.Arrived) < k.patience() { // the next plan fits the table
		k.out.reset(k)
		k.r.DropAnswer()
		k.env.Guard.Rewind(0)
		k.st, k.parts = nil, k.parts[:0]
		k.serve()
		return true
	}
	if e, ok := errors.AsType[*cql.Error](err); !ok || e.Code != cql.CodeOverloaded || !k.r.Account().Refused() || !k.repeatable() ||
		time.Since(k.r.Arrived) > k.patience() || k.c.c.PrefersRefusal() {
		return false
	}
	again := func() {
		k.out.reset(k)
		k.r.DropAnswer()
		k.env.Guard.Rewind(0)
		err := k.awaitHere(0)
		if err == nil {
			err = k.chargeBody()
		}
		if err != nil {
			k.finish(err)
			return
		}
		k.st, k.parts = nil, k.parts[:0]
		k.serve()
	}
	if k.st == nil || k.r.Opcode == wire.OpPrepare {
		again()
	} else {
		k.move(k.watch(k.st, k.opts.Consistency), again)
	}
	return true
}

// repeatable reports whether a request that was refused memory has had no effect. Writes are charged before anything is
// sent, but a conditional one or a transaction may have been proposed in an earlier round.
func (k *call) repeatable() bool {
	conditional := func(p *planner.ModificationPlan) bool { return p.Serial() }
	effect := func(st *statement) bool {
		switch body := st.plan.Body.(type) {
		case *planner.SelectPlan, *planner.DescribePlan:
			return false
		case *planner.ModificationPlan:
			return conditional(body)
		case *planner.TransactionPlan:
			return len(body.Writes) > 0
		case *planner.BatchPlan:
			return slices.ContainsFunc(body.Statements, conditional)
		}
		return true
	}
	return k.r.Opcode == wire.OpPrepare || (k.st == nil || !effect(k.st)) && !slices.ContainsFunc(k.parts, effect)
}
