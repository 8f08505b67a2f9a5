package storage

import (
	"bytes"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// replicas holds the same table on several engines, each of which missed some of the writes, and on one that missed
// none.
type replicas struct {
	t     *testing.T
	r     *rand.Rand
	table *schema.Table
	all   *Engine
	some  []*Engine
	now   int64
}

func newReplicas(t *testing.T, seed uint64) *replicas {
	table := newTable("t", col{"p", schema.PartitionKey, types.TInt, false}, col{"c", schema.Clustering, types.TInt, false},
		col{"d", schema.Clustering, types.TInt, true}, col{"s", schema.Static, types.TInt, false}, col{"v", schema.Regular, types.TInt, false},
		col{"w", schema.Regular, types.TInt, false}, col{"m", schema.Regular, types.MapOf(types.TInt, types.TInt, false), false})
	table.Options.GCGraceSeconds = 1 << 20
	table.Options.Caching = map[string]string{"keys": "ALL", "rows_per_partition": []string{"ALL", "3"}[seed%2]}
	x := &replicas{t: t, r: rand.New(rand.NewPCG(seed, 0)), table: table, now: time.Now().Unix()}
	now := func() time.Time { return time.Unix(x.now, 0) } // no cell may expire between the flushes of two replicas
	open := func() *Engine {
		e, _ := mustOpen(t, []string{"d", ""}[x.r.IntN(2)], Options{Compaction: CompactionOptions{Now: now}, FS: vfs.NewMem(), RowCacheSize: x.r.Int64N(2) << 20}, table)
		t.Cleanup(func() { _ = e.Close() })
		return e
	}
	x.all = open()
	for range 3 {
		x.some = append(x.some, open())
	}
	return x
}

func (x *replicas) int(n int) []byte { return int32Value(x.r.IntN(n)) }

// bound is a prefix of a clustering.
func (x *replicas) bound() row.Bound {
	b := row.Bound{Inclusive: x.r.IntN(2) == 0}
	for range x.r.IntN(3) {
		b.Values = append(b.Values, x.int(6))
	}
	b.Inclusive = b.Inclusive || len(b.Values) == 0
	return b
}

// slice is a slice that is not empty.
func (x *replicas) slice() row.Slice {
	for {
		if s := (row.Slice{Start: x.bound(), End: x.bound()}); !s.IsEmpty(x.table) {
			return s
		}
	}
}

// change is a random change of a partition.
func (x *replicas) change() request.Mutation {
	r := x.r
	key := x.int(5)
	ts := int64(r.IntN(60) + 1)
	deleted := row.Deletion{Timestamp: ts, Local: x.now - int64(r.IntN(100))}
	cell := func(id schema.ColumnID, path []byte) row.Cell {
		c := row.Cell{Column: id, Path: path, Value: x.int(100), Timestamp: ts, Local: row.NoLocal}
		switch r.IntN(6) {
		case 0:
			c.Value, c.Local = nil, deleted.Local
		case 1:
			c.TTL = 50
			c.Local = x.now + int64(r.IntN(100)) - 50
		}
		return c
	}
	var b request.Builder
	b.Reset(x.table, key, token.Murmur3{}.Token(key))
	for range 1 + r.IntN(3) {
		switch r.IntN(12) {
		case 0:
			b.DeletePartition(deleted)
		case 1, 2:
			b.DeleteRange(x.slice(), deleted)
		case 3:
			b.Static()
			b.Cell(cell(4, nil))
		default:
			b.Row([][]byte{x.int(6), x.int(4)})
			switch r.IntN(8) {
			case 0:
				b.DeleteRow(deleted)
			case 1, 2, 3:
				b.Liveness(row.Liveness{Timestamp: ts, Expiry: row.NoLocal})
			}
			b.Cell(cell(5, nil))
			if r.IntN(2) == 0 {
				b.Cell(cell(6, nil))
			}
			if r.IntN(3) == 0 {
				b.DeleteComplex(7, row.Deletion{Timestamp: ts - 1, Local: deleted.Local})
			}
			if r.IntN(2) == 0 {
				b.Cell(cell(7, x.int(4)))
			}
		}
	}
	return b.Mutation()
}

// write makes n changes and applies each to most replicas, with flushes in between.
func (x *replicas) write(n int) {
	for range n {
		m := x.change()
		mustApply(x.t, x.all, m)
		miss := x.r.IntN(2 * len(x.some))
		for i, e := range x.some {
			if i != miss {
				mustApply(x.t, e, m)
			}
		}
		if x.r.IntN(10) == 0 {
			e := append(slices.Clone(x.some), x.all)[x.r.IntN(len(x.some)+1)]
			if err := e.Flush(context.Background()); err != nil {
				x.t.Fatal(err)
			}
		}
	}
}

func (x *replicas) read() *request.Read {
	open := request.KeyBound{Open: true}
	rd := &request.Read{Table: x.table, Now: x.now, Range: request.KeyRange{Start: open, End: open}, Reversed: x.r.IntN(3) == 0}
	if x.r.IntN(2) == 0 {
		rd.Keys = [][]byte{x.int(5)}
	}
	for range x.r.IntN(3) {
		s := x.slice()
		if n := len(rd.Slices); n == 0 || row.CompareCuts(x.table, row.EndCut(rd.Slices[n-1].End), row.StartCut(s.Start)) <= 0 {
			rd.Slices = append(rd.Slices, s)
		}
	}
	if x.r.IntN(3) == 0 {
		rd.Columns = []schema.ColumnID{5}
	}
	return rd
}

func (x *replicas) answer(e *Engine, rd *request.Read) ([]byte, *answer.Answer) {
	x.t.Helper()
	b, err := e.Answer(context.Background(), nil, rd)
	if err != nil {
		x.t.Fatal(err)
	}
	a, err := answer.Decode(b, x.table)
	if err != nil {
		x.t.Fatalf("%v: %x", err, b)
	}
	return b, a
}

// shown lists what a client sees: one line for each partition and each row.
func (x *replicas) shown(rd *request.Read, it row.Iterator) []string {
	defer it.Close()
	it = row.LiveFilter(it, rd.Table, x.now)
	var out []string
	cell := func(r *row.Row, id schema.ColumnID) (s string) {
		if r != nil && (rd.Columns == nil || slices.Contains(rd.Columns, id)) {
			for _, c := range r.CellsOf(id) {
				s += fmt.Sprintf(" %d:%x=%x@%d", id, c.Path, c.Value, c.Timestamp)
			}
		}
		return s
	}
	for it.NextPartition() {
		out = append(out, fmt.Sprintf("%x%s", it.Key(), cell(it.Static(), 4)))
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			out = append(out, fmt.Sprintf("  %x%s", r.Clustering, cell(r, 5)))
		}
	}
	if err := it.Err(); err != nil {
		x.t.Fatal(err)
	}
	return out
}

// TestAnswers merges the answers of replicas that each missed some writes, and checks that the result equals the answer
// of a replica that missed none. After read repair, all replicas must give the same answer, byte for byte.
func TestAnswers(t *testing.T) {
	for seed := range uint64(60) {
		x := newReplicas(t, seed)
		l := row.NewLayout(x.table)
		for range 6 {
			x.write(20)
			rd := x.read()
			if x.r.IntN(2) == 0 {
				rd.RowLimit = 1 + x.r.IntN(5)
				rd.PartitionLimit = x.r.IntN(3)
			}
			var answers []*answer.Answer
			for _, e := range x.some {
				_, a := x.answer(e, rd)
				answers = append(answers, a)
			}
			merged, err := answer.Merge(l, answers, rd.Reversed)
			if err != nil {
				t.Fatal(err)
			}
			it, err := x.all.Read(context.Background(), rd)
			if err != nil {
				t.Fatal(err)
			}
			want, got := x.shown(rd, it), x.shown(rd, merge.Rows(context.Background(), l, merged.Source()))
			if !x.covers(merged, got, want) {
				t.Fatalf("seed %d: %+v\nmerged (more %t):\n%q\nwant:\n%q", seed, rd, merged.More, got, want)
			}
		}
		rd := x.read()
		rd.Columns, rd.Slices = nil, nil
		x.repair(l, rd)
		whole, _ := x.answer(x.all, rd)
		for i, e := range x.some {
			if b, a := x.answer(e, rd); !bytes.Equal(b, whole) {
				_, w := x.answer(x.all, rd)
				got, want := describe(a), describe(w)
				n := 0
				for n < len(got) && n < len(want) && got[n] == want[n] {
					n++
				}
				t.Fatalf("seed %d, replica %d after its repair, reversed %t:\n%v\nwant:\n%v", seed, i, rd.Reversed, got[n:min(n+3, len(got))], want[n:min(n+3, len(want))])
			}
		}
	}
}

// covers reports whether got is all of want, or as much of each partition as the answer has.
func (x *replicas) covers(a *answer.Answer, got, want []string) bool {
	whole := !a.More
	for _, p := range a.Partitions {
		whole = whole && p.Whole
	}
	if whole {
		return slices.Equal(got, want)
	}
	i := 0
	for _, line := range got {
		for i < len(want) && want[i] != line {
			if want[i][0] != ' ' && line[0] == ' ' {
				return false // a row was skipped
			}
			i++
		}
		if i++; i > len(want) {
			return false
		}
	}
	return true
}

// repair sends each replica the data that it lacks for a read.
func (x *replicas) repair(l *row.Layout, rd *request.Read) {
	var answers []*answer.Answer
	for _, e := range x.some {
		_, a := x.answer(e, rd)
		answers = append(answers, a)
	}
	merged, err := answer.Merge(l, answers, rd.Reversed)
	if err != nil {
		x.t.Fatal(err)
	}
	for i, e := range x.some {
		for _, m := range answer.Diff(l, merged, answers[i], rd.Columns, rd.Reversed) {
			mustApply(x.t, e, m)
		}
	}
}

// describe prints partitions and their items.
func describe(a *answer.Answer) []string {
	var s []string
	for _, p := range a.Partitions {
		s = append(s, fmt.Sprintf("%x %v static %+v", p.Key, p.Deletion, p.Static))
		for _, u := range p.Items {
			if u.Row != nil {
				s = append(s, fmt.Sprintf("  %+v", *u.Row))
			} else {
				s = append(s, fmt.Sprintf("  marker %+v", u.Marker))
			}
		}
	}
	return s
}
