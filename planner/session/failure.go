package session

import (
	"bytes"
	"cmp"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/errorcount"
	"github.com/helenusdb/helenus/cql/server"
	"github.com/helenusdb/helenus/cql/statements"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/parser"
)

// refusedText names the row for the requests that the server has refused before their statements were known.
const refusedText = "(refused requests)"

var refusedID = statements.Hash([]byte(refusedText))

// countFailedCall counts the call of a request that has failed, and returns its entry. The error itself counts when the server sends it.
// The result is nil for a request that the driver repeats after preparing its statement again.
func (k *call) countFailedCall(err error) *statements.Entry {
	if k.counting.entry == nil {
		if e, _ := wire.AsError(err); e.Code == cql.CodeUnprepared {
			return nil
		}
		var e *statements.Entry
		if k.st == nil {
			e = k.c.entryOfText(k.queried, k.space)
		}
		if e == nil {
			e = k.findEntry(cmp.Or(k.st, unplanned))
		}
		k.options(&wire.QueryParams{})
		k.countAs(e, k.r.Opcode == wire.OpExecute || k.r.Opcode == wire.OpPrepare)
	}
	e := k.counting.entry
	k.count(true)
	return e
}

var _ server.FailureCounter = (*conn)(nil)

// CountFailure implements server.FailureCounter.
func (c *conn) CountFailure(f server.Failure, sent cql.ErrorCode) {
	if sent == cql.CodeUnprepared {
		return
	}
	e, _ := f.Subject.(*statements.Entry)
	if e == nil {
		if e = c.entryOfMessage(&f); !f.Running {
			e.Called(f.Opcode != wire.OpQuery)
		}
	}
	now := time.Now()
	if clock := c.h.o.Clock; clock != nil {
		now, _ = clock(now)
	}
	e.Current().Failed(statements.Failure{At: now.UnixMilli(), Code: errorcount.KindOf(sent).String(), Message: f.Err.Message})
}

// entryOfMessage returns the entry for a message that the server has answered itself. It plans nothing, because the node may be overloaded.
func (c *conn) entryOfMessage(f *server.Failure) (e *statements.Entry) {
	body := wire.NewReader(f.Body)
	switch f.Opcode {
	case wire.OpQuery, wire.OpPrepare:
		text := body.LongString()
		e = c.entryOfText(string(text[:min(len(text), maxKept)]), c.current())
	case wire.OpExecute:
		if id := body.ShortBytes(); len(id) == 16 {
			if st := c.h.prepared.get([16]byte(id)); st != nil {
				e = c.h.statistics.Find(statements.ID(st.outline.Load()), c.role)
			}
		}
	}
	if e == nil {
		if e = c.h.statistics.Find(refusedID, c.role); e == nil {
			e = c.h.statistics.Enter(refusedID, c.role, &statements.Info{Text: refusedText, Role: c.user})
		}
	}
	return e
}

// entryOfText returns the entry of a statement that has no plan, or nil. There is an entry only if the statement was valid before, so an
// invalid text never gets into the statistics. The parameter "used" is the keyspace in use.
func (c *conn) entryOfText(text, used string) *statements.Entry {
	outline := parser.Outline(make([]byte, 0, 256), text)
	if e := c.h.statistics.Find(hashOutline(outline, used), c.role); e != nil {
		return e
	}
	for word := range bytes.FieldsSeq(outline) {
		if keyspace, _, qualified := bytes.Cut(word, []byte(".")); qualified {
			if e := c.h.statistics.Find(hashOutline(outline, string(bytes.Trim(keyspace, `"`))), c.role); e != nil {
				return e
			}
		}
	}
	return nil
}
