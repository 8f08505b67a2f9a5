package autorepair

import (
	"math"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// TestPurgeLimit follows a node from the only copy to one of two. The oldest repair of its ranges decides.
func TestPurgeLimit(t *testing.T) {
	a := &ring.Node{ID: schema.UUID{1}, DC: "a", Tokens: []token.Token{token.FromInt64(0)}}
	b := &ring.Node{ID: schema.UUID{2}, DC: "b", Tokens: []token.Token{token.FromInt64(9)}}
	place := func(copies map[string]int) *ring.Placement {
		return ring.NewPlacement(ring.New([]*ring.Node{a, b}), &ring.Strategy{Kind: ring.NetworkTopology, PerDC: copies}, a)
	}
	one, two := place(map[string]int{"a": 1}), place(map[string]int{"a": 1, "b": 1})
	table := &schema.Table{}
	table.Options.GCGraceSeconds = 40 // a slack of 10
	l := &Ledger{Self: a.ID, Partitioner: token.Murmur3{}, ByTime: func(*schema.Table) bool { return false }}
	alone, shared := l.PurgeLimit(table, one)
	if moving, _ := l.PurgeLimit(table, one.Beside(two, nil)); alone != math.MaxInt64 || shared || moving != 0 {
		t.Errorf("%d with one copy, %d while the second is made", alone, moving)
	}
	for _, x := range []struct{ start, end, at, want int64 }{{0, 9, 100, 0}, {9, 0, 300, 90}, {0, 5, 400, 90}, {0, 0, 200, 190}, {5, 9, 500, 290}} {
		l.Record(table.ID, Repaired{token.Union(l.Partitioner, token.Range{Start: token.FromInt64(x.start), End: token.FromInt64(x.end)}), time.Unix(x.at, 0)})
		if got, shared := l.PurgeLimit(table, two); got != x.want || !shared {
			t.Errorf("%+v: %d", x, got)
		}
	}
}
