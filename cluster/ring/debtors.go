package ring

import (
	"slices"
	"sort"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
)

// Debtor is a node that has rows in some ranges which the replicas of those ranges may not have received yet.
type Debtor struct {
	Node   *Node
	Ranges token.Ranges
}

// Owing returns a copy of p whose method ForRead knows the given debtors.
func (p *Placement) Owing(by token.Partitioner, debtors []Debtor) *Placement {
	// A debtor may also have outdated rows next to its ranges, so no span may reach across the end of such a range.
	var cuts []token.Token
	for _, d := range debtors {
		for _, r := range d.Ranges {
			cuts = append(cuts, r.Start, r.End)
		}
	}
	slices.SortFunc(cuts, token.Token.Compare)
	read := *p
	read.spans, read.hasDebtors = nil, true
	add := func(s Span) {
		for _, d := range debtors {
			if d.Ranges.Contains(s.Range(by).End) {
				s.Debtors = append(s.Debtors, d.Node)
			}
		}
		read.spans = append(read.spans, s)
	}
	for _, s := range p.spans {
		for ; len(cuts) > 0 && cuts[0].Less(s.Range(by).End); cuts = cuts[1:] {
			if s.Range(by).Start.Less(cuts[0]) {
				add(Span{Start: s.Start, OpenStart: s.OpenStart, End: cuts[0], Replicas: s.Replicas})
				s.Start, s.OpenStart = cuts[0], false
			}
		}
		add(s)
	}
	q := *p
	q.owing = &read
	return &q
}

// ForRead returns the placement for a read at the given level. Above ONE, its spans name the debtors, which the read must ask too. A serial
// read asks them in the quorum read of its Paxos round.
func (p *Placement) ForRead(c cql.Consistency) *Placement {
	if p.owing == nil || c.IsSerial() || slices.Contains([]cql.Consistency{cql.Any, cql.One, cql.LocalOne, cql.NodeLocal}, c) {
		return p
	}
	return p.owing
}

// HasDebtors reports whether some span names a debtor.
func (p *Placement) HasDebtors() bool { return p.hasDebtors }

// Debtors returns the debtors of the span that has a token. The slice is shared.
func (p *Placement) Debtors(tok token.Token) []*Node {
	if !p.hasDebtors {
		return nil
	}
	return p.spans[sort.Search(len(p.spans)-1, func(i int) bool { return !p.spans[i].End.Less(tok) })].Debtors
}

// AsksOne reports whether a read at the given level needs only one answer for each range. The coordinator is in the data center dc.
func (p *Placement) AsksOne(c cql.Consistency, dc string) bool {
	return p.BlockFor(c, dc) == 1 && !p.ForRead(c).hasDebtors
}
