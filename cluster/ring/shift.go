package ring

import (
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Has reports whether a node is in a list.
func Has(nodes []*Node, id schema.UUID) bool {
	return slices.ContainsFunc(nodes, func(n *Node) bool { return n.ID == id })
}

// This function returns the nodes that are in "list" but not in "others".
func without(list, others []*Node) (out []*Node) {
	return sliceutil.Filter(list, func(n *Node) bool { return !Has(others, n.ID) })
}

func sameNodes(a, b []*Node) bool {
	return len(a) == len(b) && !slices.ContainsFunc(a, func(n *Node) bool { return !Has(b, n.ID) })
}

// Beside returns a copy of p that is linked to the placement "other". The copy is used while data move between the two placements. Reads
// use p. A write must meet its consistency level in both placements, so that a read from either placement finds the write.
//
// The parameter "lost" lists dead nodes. They will never answer again, so their answers are not required in the placement "other".
func (p *Placement) Beside(other *Placement, lost []*Node) *Placement {
	q := *p
	q.other, q.lost = other, lost
	return &q
}

// Other returns the placement that was linked to p by Beside. While data move between nodes, writes must reach that placement too, but
// reads do not use it. Other returns nil while no data move.
func (p *Placement) Other() *Placement { return p.other }

// Pending returns the nodes that are replicas of tok only in the placement that Other returns. Lost nodes are left out.
func (p *Placement) Pending(tok token.Token) []*Node {
	if p.other == nil {
		return nil
	}
	return without(without(p.other.Replicas(tok), p.Replicas(tok)), p.lost)
}

// Writers returns all nodes that take the writes of tok. The slice is shared while no data move.
func (p *Placement) Writers(tok token.Token) []*Node {
	more := p.Pending(tok)
	if len(more) == 0 {
		return p.Replicas(tok)
	}
	return append(slices.Clone(p.Replicas(tok)), more...)
}

// Complete returns the nodes that receive the writes of tok and also have all its earlier data.
func (p *Placement) Complete(tok token.Token) []*Node {
	if slices.ContainsFunc(p.Switched, func(r token.Range) bool { return r.Contains(tok) }) {
		return p.Writers(tok)
	}
	return p.Replicas(tok)
}

// Quota is a number of answers that must come from certain nodes.
type Quota struct {
	Need  int
	Among []*Node
}

// OtherQuotas returns the extra acknowledgements that a write of tok needs while data move between nodes. They must come from the
// placement that Other returns. For a serial level, the result is the votes that a Paxos step needs from that placement. The result is
// empty unless the replicas of tok are changing.
func (p *Placement) OtherQuotas(c cql.Consistency, dc string, tok token.Token) (out []Quota) {
	o := p.other
	if o == nil || c == cql.Any || sameNodes(o.Replicas(tok), p.Replicas(tok)) {
		return nil
	}
	replicas := o.Replicas(tok)
	add := func(need int, among []*Node) {
		among = without(among, p.lost)
		out = append(out, Quota{min(need, len(among)), among})
	}
	switch {
	case c.IsSerial():
		e := Elect(replicas, c, dc)
		add(e.Majority, e.Voters)
	case c.IsLocal():
		add(o.BlockFor(c, dc), InDC(replicas, dc))
	case c == cql.EachQuorum && o.Strategy.Kind == NetworkTopology:
		for _, d := range o.Topology.dcs {
			add(o.BlockFor(cql.LocalQuorum, d), InDC(replicas, d))
		}
	default:
		add(o.BlockFor(c, dc), replicas)
	}
	return out
}

// InDC returns the nodes of one data center.
func InDC(nodes []*Node, dc string) []*Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(n *Node) bool { return n.DC != dc })
}

// Range returns the tokens of a span. The range does not wrap around.
func (s *Span) Range(by token.Partitioner) token.Range {
	r := token.Range{Start: s.Start, End: s.End}
	if s.OpenStart {
		r.Start = by.Min()
	}
	if s.OpenEnd {
		r.End = by.Max()
	}
	return r
}

// Ranges returns the token ranges whose replicas satisfy a condition. During a move, it is enough if either the old or the new replicas
// satisfy it.
func (p *Placement) Ranges(by token.Partitioner, where func(replicas []*Node) bool) token.Ranges {
	var list []token.Range
	if p.other != nil {
		list = p.other.Ranges(by, where)
	}
	for i := range p.spans {
		// Skip empty spans, which arise if a node has the lowest or the highest possible token. A Range whose ends are equal would mean
		// the whole ring.
		if r := p.spans[i].Range(by); r.Start != r.End && where(p.spans[i].Replicas) {
			list = append(list, r)
		}
	}
	return token.Union(by, list...)
}

// Shift is a range whose replicas change.
type Shift struct {
	token.Range
	Old, New []*Node
}

// The type "shifted" caches a result of Shifts. It also holds the inputs of that call: the ring's lowest and highest token, and the spans
// after the change.
type shifted struct {
	ends  token.Range
	after *Span
	list  []Shift
}

// Shifts returns the ranges whose replicas differ between two placements, in token order. The slice is shared.
func Shifts(by token.Partitioner, before, after *Placement) []Shift {
	x, ends := before.shifted.Load(), token.Range{Start: by.Min(), End: by.Max()}
	if x == nil || x.ends != ends || x.after != &after.spans[0] {
		x = &shifted{ends, &after.spans[0], slices.Clip(shifts(by, before, after))}
		before.shifted.Store(x)
	}
	return x.list
}

func shifts(by token.Partitioner, before, after *Placement) (out []Shift) {
	start := by.Min()
	for xs, ys := before.spans, after.spans; len(xs) > 0 && len(ys) > 0; {
		x, y := xs[0].Range(by).End, ys[0].Range(by).End
		s := Shift{token.Range{Start: start, End: x}, xs[0].Replicas, ys[0].Replicas}
		if y.Less(x) {
			s.End, ys = y, ys[1:]
		} else {
			xs = xs[1:]
		}
		if start.Less(s.End) && !sameNodes(s.Old, s.New) {
			out = append(out, s)
		}
		start = s.End
	}
	return out
}

// Differ reports whether two placements have different replicas anywhere in some ranges. It returns false if "after" is nil.
func Differ(by token.Partitioner, before, after *Placement, in token.Ranges) bool {
	return after != nil && slices.ContainsFunc(Shifts(by, before, after), func(x Shift) bool { return len(in.Within(token.Ranges{x.Range})) > 0 })
}

// Gainers returns the nodes that become replicas.
func (s *Shift) Gainers() []*Node { return without(s.New, s.Old) }

// Losers returns the nodes that stop being replicas.
func (s *Shift) Losers() []*Node { return without(s.Old, s.New) }

// Swap reports whether exactly one node replaces another node of the same data center. The new replica then needs to copy only the data of
// the replaced node, and every quorum stays intact.
func (s *Shift) Swap() bool {
	gainers, losers := s.Gainers(), s.Losers()
	return len(gainers) == 1 && len(losers) == 1 && gainers[0].DC == losers[0].DC
}

// Predecessor returns the replica whose place a gainer takes, if some nodes replace equally many others within one data center. Otherwise
// it returns nil. Each gainer has another predecessor, so every quorum stays intact if each copies only from that node.
func (s *Shift) Predecessor(gainer schema.UUID) *Node {
	gainers, losers := s.Gainers(), s.Losers()
	i := slices.IndexFunc(gainers, func(n *Node) bool { return n.ID == gainer })
	if i < 0 || len(gainers) != len(losers) || len(InDC(slices.Concat(gainers, losers), gainers[i].DC)) < 2*len(gainers) {
		return nil
	}
	return losers[i]
}

// Takers returns the nodes that must copy data for the range. Usually these are the new replicas. If a data center loses more replicas
// than it gains, the remaining replicas must copy too. The quorum then becomes smaller, and a read could otherwise miss a write that was
// stored on a departing replica.
func (s *Shift) Takers() []*Node {
	gainers, losers := s.Gainers(), s.Losers()
	if slices.ContainsFunc(losers, func(n *Node) bool { return len(InDC(losers, n.DC)) > len(InDC(gainers, n.DC)) }) {
		return s.New
	}
	return gainers
}
