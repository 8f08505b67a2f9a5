package ring

import (
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// TestSpansEndWithDebts checks for each token that a read asks exactly the nodes that owe it, and the same replicas as without debts.
func TestSpansEndWithDebts(t *testing.T) {
	by := token.Murmur3{}
	at := func(n uint64) token.Token { return token.Token{Prefix: n} }
	a := &Node{ID: schema.UUID{1}, Tokens: []token.Token{at(10), at(30)}}
	b := &Node{ID: schema.UUID{2}, Tokens: []token.Token{at(20)}}
	debtors := []Debtor{
		{a, token.Ranges{{Start: by.Min(), End: at(5)}, {Start: at(12), End: at(20)}, {Start: at(35), End: by.Max()}}},
		{b, token.Ranges{{Start: at(3), End: at(14)}}},
	}
	for factor := 1; factor <= 2; factor++ {
		plain := NewPlacement(New([]*Node{a, b}), &Strategy{Kind: Simple, Factor: factor}, a)
		p := plain.Owing(by, debtors)
		if p.ForRead(cql.One).HasDebtors() || p.ForRead(cql.Serial).HasDebtors() || p.AsksOne(cql.Quorum, "") || !p.AsksOne(cql.One, "") {
			t.Error("only a plain read above ONE must ask debtors")
		}
		read := p.ForRead(cql.Quorum)
		for n := uint64(1); n <= 40; n++ {
			var want []*Node
			for _, d := range debtors {
				if slices.ContainsFunc(d.Ranges, func(r token.Range) bool { return r.Contains(at(n)) }) {
					want = append(want, d.Node)
				}
			}
			spans := slices.DeleteFunc(slices.Clone(read.Spans()), func(s Span) bool { return !s.Range(by).Contains(at(n)) })
			if len(spans) != 1 || !slices.Equal(spans[0].Debtors, want) || !slices.Equal(read.Debtors(at(n)), want) ||
				!sameNodes(spans[0].Replicas, plain.Replicas(at(n))) {
				t.Errorf("factor %d, token %d: %+v", factor, n, spans)
			}
		}
	}
}
