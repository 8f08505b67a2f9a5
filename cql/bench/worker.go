package bench

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"math/rand/v2"
	"strconv"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
)

// worker builds and sends the requests of one stream. The body of a request is valid only until the next one is built.
type worker struct {
	l                 *load
	rand              *rand.Rand
	body, text, value []byte
	moved             *stream // replaces the first stream after a failover
}

func (l *load) newWorker(n int) *worker {
	w := &worker{l: l, rand: rand.New(rand.NewPCG(l.o.Seed, uint64(n))), value: make([]byte, l.o.ValueBytes)}
	for i := range w.value {
		w.value[i] = byte(w.rand.Uint32())
	}
	return w
}

func appendBigint(dst []byte, n int64) []byte {
	return binary.BigEndian.AppendUint64(wire.AppendInt(dst, 8), uint64(n))
}

// partition returns the partition key of row n. The clustering key of that row is n itself.
func (w *worker) partition(n int64) int64 {
	if w.l.o.Width == 1 {
		return n
	}
	return n / int64(w.l.o.Width)
}

// appendRow appends the three values of row n.
func (w *worker) appendRow(dst []byte, n int64) []byte {
	return wire.AppendBytes(appendBigint(appendBigint(dst, w.partition(n)), n), w.value)
}

func (w *worker) insert(n int64) (wire.Opcode, []byte) {
	if w.l.o.Unprepared {
		t := append(append(append(w.text[:0], "INSERT INTO "...), w.l.o.Keyspace...), ".data (pk, ck, v) VALUES ("...)
		t = strconv.AppendInt(append(strconv.AppendInt(t, w.partition(n), 10), ", "...), n, 10)
		return w.query(append(hex.AppendEncode(append(t, ", 0x"...), w.value), ')'))
	}
	w.body = w.appendRow(appendExecute(w.body[:0], w.l.write, w.l.o.Consistency, 3), n)
	return wire.OpExecute, w.body
}

// insertRows builds the request that inserts a run of consecutive rows. Several rows go into one unlogged batch.
func (w *worker) insertRows(first, count int64) (wire.Opcode, []byte) {
	if count == 1 {
		return w.insert(first)
	}
	const prepared = 1
	b := wire.AppendShort(append(w.body[:0], byte(wire.BatchUnlogged)), uint16(count))
	for i := range count {
		b = w.appendRow(wire.AppendShort(wire.AppendShortBytes(append(b, prepared), w.l.write), 3), first+i)
	}
	w.body = append(wire.AppendShort(b, uint16(w.l.o.Consistency)), 0)
	return wire.OpBatch, w.body
}

func (w *worker) selectPartition(pk int64) (wire.Opcode, []byte) {
	if w.l.o.Unprepared {
		t := append(append(append(w.text[:0], "SELECT pk, ck, v FROM "...), w.l.o.Keyspace...), ".data WHERE pk = "...)
		return w.query(strconv.AppendInt(t, pk, 10))
	}
	w.body = appendBigint(appendExecute(w.body[:0], w.l.read, w.l.o.Consistency, 1), pk)
	return wire.OpExecute, w.body
}

func (w *worker) query(text []byte) (wire.Opcode, []byte) {
	w.text = text
	w.body = append(wire.AppendShort(wire.AppendBytes(w.body[:0], text), uint16(w.l.o.Consistency)), 0)
	return wire.OpQuery, w.body
}

// next returns a request for a random row.
func (w *worker) next() (wire.Opcode, []byte) {
	n := w.rand.Int64N(int64(w.l.o.Rows))
	if w.l.o.Workload == "write" || w.l.o.Workload == "mixed" && w.rand.Uint32()&1 == 0 {
		var fresh [4]byte
		binary.BigEndian.PutUint32(fresh[:], w.rand.Uint32())
		copy(w.value, fresh[:])
		return w.insert(n)
	}
	return w.selectPartition(w.partition(n))
}

// pageRows is the page size of most drivers.
const pageRows = 5000

// This method fetches all pages of the statement, counts their rows and returns the last answer.
func (w *worker) pages(s *stream) reply {
	e := wire.Execute{ID: w.l.read, QueryParams: wire.QueryParams{Consistency: w.l.o.Consistency, Flags: wire.FlagSkipMetadata, PageSize: pageRows}}
	for {
		w.body = e.Append(w.body[:0], cql.V4)
		r := s.do(wire.OpExecute, w.body)
		if r.op != wire.OpResult {
			return r
		}
		page, err := wire.DecodeResult(r.body, cql.V4)
		if err != nil || page.Kind != wire.KindRows {
			return reply{err: errUnexpected}
		}
		w.l.rows.Add(int64(page.RowCount))
		e.PagingState = page.PagingState
		if e.PagingState == nil {
			return r
		}
	}
}

// send makes the requests of one operation, and returns the last answer.
func (w *worker) send(s *stream) reply {
	if w.l.o.Workload == "query" {
		return w.pages(s)
	}
	return s.do(w.next())
}

// This method runs a single operation of the workload. If the connection is lost, the operation goes to another node.
func (w *worker) one(ctx context.Context, s *stream) error {
	s = cmp.Or(w.moved, s)
	r := w.send(s)
	for r.err != nil && !errors.Is(r.err, errUnexpected) && ctx.Err() == nil {
		c := w.l.successor(ctx, s.c)
		if c == nil {
			break
		}
		s = c.streams[s.id]
		w.moved, r = s, w.send(s)
	}
	if r.err != nil {
		return r.err
	}
	w.l.ops.Add(1)
	if err := answerError(r); err != nil {
		w.l.errs.Add(1)
		text := err.Error()
		w.l.firstErr.CompareAndSwap(nil, &text)
	}
	return nil
}
