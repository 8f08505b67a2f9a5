package memtable

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

var queueKey = num(1)

func change(t *testing.T, m *Table, build func(*request.Builder)) {
	t.Helper()
	var b request.Builder
	b.Reset(m.Layout().Table, queueKey, token.Murmur3{}.Token(queueKey))
	build(&b)
	if err := m.Apply(new(b.Mutation())); err != nil {
		t.Fatal(err)
	}
}

func enqueue(b *request.Builder, c int, timestamp int64) {
	b.Row([][]byte{num(c)})
	b.Cell(row.Cell{Column: 4, Value: num(c), Timestamp: timestamp, Local: row.NoLocal})
}

func upTo(c int) row.Bound { return row.Bound{Values: [][]byte{num(c)}, Inclusive: true} }

// TestQueueHead counts the deleted rows that a read of a queue passes, also if the consumer's clock is behind.
func TestQueueHead(t *testing.T) {
	for _, behind := range []int{0, 5} {
		m := New(testTable(false))
		for c := range 5000 {
			change(t, m, func(b *request.Builder) { enqueue(b, c, int64(2*c)) })
			change(t, m, func(b *request.Builder) {
				b.DeleteRange(row.Slice{End: upTo(c - 10)}, row.Deletion{Timestamp: int64(2*(c-behind) + 1), Local: 5})
			})
		}
		for _, reversed := range []bool{false, true} {
			it := m.Read(t.Context(), &request.Read{Keys: [][]byte{queueKey}, Reversed: reversed}, token.Murmur3{})
			if rows := strings.Count(dump(it, func() {}), "\n") - 1; rows < 11 || rows > 12 {
				t.Errorf("clock behind by %d, reversed %t: %d rows passed for 10 live ones", behind, reversed, rows)
			}
		}
	}
}

// TestHeadHidesNothing compares reads with and without the head, among late writes and deletions.
func TestHeadHidesNothing(t *testing.T) {
	harness.Tier2(t)
	skipped := 0
	for seed := range uint64(100) {
		r, table := rand.New(rand.NewPCG(seed, 0)), testTable(false)
		table.Clustering[0].Desc = seed%4 == 0
		m, tok := New(table), token.Murmur3{}.Token(queueKey)
		s := m.shard(tok)
		for step := range 300 {
			change(t, m, func(b *request.Builder) {
				for range 1 + r.IntN(2) {
					c, d := r.IntN(200), row.Deletion{Timestamp: int64(step + r.IntN(1+int(seed%3)*20)), Local: r.Int64N(2)}
					switch r.IntN(12) {
					case 0, 1:
						b.DeleteRange(row.Slice{End: upTo(c)}, d)
					case 2:
						b.DeleteRange(row.Slice{Start: upTo(r.IntN(200)), End: upTo(c)}, d)
					case 3:
						b.DeleteRange(row.Slice{Start: upTo(c)}, d)
					case 4:
						b.Row([][]byte{num(c)})
						b.DeleteRow(d)
					default:
						enqueue(b, c, d.Timestamp)
					}
				}
			})
			if len(s.heads) == 0 || s.heads[0] == 0 {
				continue
			}
			skipped++
			slices, reversed := []row.Slice{{Start: upTo(r.IntN(200))}}[:r.IntN(2)], r.IntN(2) == 0
			if len(slices) == 0 {
				slices = nil
			}
			head, got := s.heads[0], stored(m.Lookup(tok, queueKey, slices, reversed))
			s.heads[0] = 0
			if want := stored(m.Lookup(tok, queueKey, slices, reversed)); got != want {
				t.Fatalf("seed %d, step %d:\n%s\nwithout the head:\n%s", seed, step, got, want)
			}
			s.heads[0] = head
		}
	}
	if skipped == 0 {
		t.Error("no partition had a head")
	}
}

func stored(p *row.Partition) string {
	var b strings.Builder
	for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
		if u.Row != nil {
			fmt.Fprintln(&b, u.Row.Clustering, u.Row.Deletion, u.Row.Cells)
		} else {
			fmt.Fprintln(&b, u.Marker)
		}
	}
	return b.String()
}
