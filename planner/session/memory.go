package session

import (
	"errors"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/parser"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
)

const (
	// largeBody and bodyCopies keep large requests from piling up. A request is large if its body has more than largeBody bytes. It then
	// waits until the memory pool has room for bodyCopies copies of the body. Its connection reads no further requests meanwhile.
	largeBody, bodyCopies = 64 << 10, 3
	// smallText is the length in bytes up to which a statement is planned without charging memory for its tokens.
	smallText = 2 << 10
	// parseBytes is the memory that is charged for each token of a statement's text while the statement is planned.
	parseBytes = 640
	// boundBytes is the unit for estimating the memory of bound values and batch statements, in bytes. In a BATCH message, each statement
	// is charged two units, and each bound value half a unit.
	boundBytes = 256
)

// admit charges the size of the request's body to the request's memory account. If the body is large, admit first waits for free memory.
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
	// Charge the body twice, because the statement texts in it are copied.
	return k.tab.Take(2 * len(k.r.Body))
}

// chargeText charges t for the memory that is needed to parse and plan the given statement text.
func chargeText(t *ram.Tab, text string) error {
	if len(text) <= smallText {
		return nil
	}
	return t.Take(parser.Count(text) * parseBytes)
}

// chargeSpecs charges t for the memory of the encoded column descriptions, and returns the number of bytes charged. Each description
// spells out its column's full type.
func chargeSpecs(t *ram.Tab, specs []planner.Spec) (bytes int, err error) {
	for i := range specs {
		// The description is encoded twice: for the metadata id and for the client.
		n := 2 * (len(specs[i].Name) + specs[i].Type.Size())
		if err := t.Take(n); err != nil {
			return 0, err
		}
		bytes += n
	}
	return bytes, nil
}

// move runs the rest of the request, which is the function f, in a goroutine other than the connection's. If the request has already left
// the connection's goroutine, move calls f directly.
func (k *call) move(w server.Watch, f func()) {
	if k.moved {
		f()
		return
	}
	k.moved = true
	k.r.Go(w, f)
}

// awaitHere blocks the calling goroutine until enough memory is free for the request. The parameter "least" is the minimum number of bytes
// to wait for.
func (k *call) awaitHere(least int) error {
	k.r.Flush()
	usual := 0
	if k.st != nil {
		usual = int(k.st.memory.Load())
	}
	return k.r.Account().Await(k.r.Context(), least, usual, k.r.Arrived.Add(k.patience()))
}

// patience returns how long the request may wait for memory. That is half of its timeout, which leaves the other half for its work.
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

// retry runs a failed request again in two cases. If the request lacked memory, retry waits for that memory first. If the error is
// request.ErrModeChanged, retry runs the request again at once. The result is true if the request is run again. The caller must then not
// finish it.
func (k *call) retry(err error) bool {
	// The table's transactional mode has changed. Planning the statement again yields a plan for the new mode.
	if errors.Is(err, request.ErrModeChanged) && time.Since(k.r.Arrived) < k.patience() {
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
		k.r.AwaitReader()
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

// repeatable reports whether a request that was refused memory has had no effect, so that the request can run again. That is so for an
// ordinary write, whose memory is charged before anything is sent. A conditional write or a transaction, however, may already have been
// proposed to the replicas in an earlier round.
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
