package ring

import (
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// Kind tells the replication strategies apart.
type Kind uint8

// The strategies. Source: org.apache.cassandra.locator.
const (
	Local Kind = iota
	Simple
	NetworkTopology
	Everywhere
)

// Strategy is a keyspace's replication, parsed. It is immutable.
type Strategy struct {
	Kind Kind
	// Class is the full Java class name.
	Class string
	// Factor is the number of copies for Simple.
	Factor int
	// PerDC is the number of copies in each data center for NetworkTopology.
	PerDC map[string]int
}

// ParseStrategy reads a replication map as system_schema shows it. cql/schema has checked what a user gave.
func ParseStrategy(replication map[string]string) (*Strategy, error) {
	class := replication["class"]
	s := &Strategy{Class: class}
	switch class[strings.LastIndexByte(class, '.')+1:] {
	case "LocalStrategy":
		s.Kind = Local
	case "EverywhereStrategy":
		s.Kind = Everywhere
	case "SimpleStrategy":
		s.Kind = Simple
		n, err := strconv.Atoi(replication["replication_factor"])
		if err != nil {
			return nil, cql.Configf("%v", err)
		}
		s.Factor = n
	case "NetworkTopologyStrategy":
		s.Kind = NetworkTopology
		s.PerDC = map[string]int{}
		for dc, v := range replication {
			if dc == "class" {
				continue
			}
			n, err := strconv.Atoi(v)
			if err != nil {
				return nil, cql.Configf("%v", err)
			}
			if n > 0 {
				s.PerDC[dc] = n
			}
		}
	default:
		return nil, cql.Configf("Unable to find replication strategy class '%s'", class)
	}
	return s, nil
}

// Total returns the total replication factor, even if there are fewer nodes.
func (s *Strategy) Total(t *Topology) int {
	switch s.Kind {
	case Simple:
		return s.Factor
	case NetworkTopology:
		n := 0
		for _, f := range s.PerDC {
			n += f
		}
		return n
	case Everywhere:
		return t.Size()
	}
	return 1
}

// InDC returns the replication factor of one data center, or the total if the strategy ignores data centers.
func (s *Strategy) InDC(t *Topology, dc string) int {
	if s.Kind == NetworkTopology {
		return s.PerDC[dc]
	}
	return s.Total(t)
}

// Placement is a precomputed table of one keyspace's replicas in a topology.
type Placement struct {
	Strategy *Strategy
	Topology *Topology
	// Epoch is the metadata epoch of the placement, which requests carry. It is 0 where unused.
	Epoch    uint64
	replicas [][]*Node // per entry of Topology.ring, or one list for all tokens
	spans    []Span
	sets     [][]*Node // the different lists among replicas
	other    *Placement
	gone     schema.UUID // a dead node that gets no writes, although the other placement lists it
}

// Beside returns a copy of p for use during a move. Reads use p; writes go to the replicas of both p and other.
func (p *Placement) Beside(other *Placement) *Placement {
	q := *p
	q.other = other
	return &q
}

// Without returns a copy of p that never treats the dead node as a pending replica.
func (p *Placement) Without(dead schema.UUID) *Placement {
	q := *p
	q.gone = dead
	return &q
}

// Pending returns the nodes that replicate tok only in the other placement. They receive its writes too. It returns nil
// outside a move.
func (p *Placement) Pending(tok token.Token) []*Node {
	if p.other == nil {
		return nil
	}
	return slices.DeleteFunc(without(p.other.Replicas(tok), p.Replicas(tok)), func(n *Node) bool { return n.ID == p.gone })
}

// Writers returns all nodes that receive writes for tok. Outside a move the slice is shared.
func (p *Placement) Writers(tok token.Token) []*Node {
	more := p.Pending(tok)
	if len(more) == 0 {
		return p.Replicas(tok)
	}
	return append(slices.Clone(p.Replicas(tok)), more...)
}

// without returns the nodes of list that are not in others.
func without(list, others []*Node) (out []*Node) {
	for _, n := range list {
		if !slices.ContainsFunc(others, func(x *Node) bool { return x.ID == n.ID }) {
			out = append(out, n)
		}
	}
	return out
}

// NewPlacement computes the replicas of every range. self is the node of a LocalStrategy.
func NewPlacement(t *Topology, s *Strategy, self *Node) *Placement {
	p := &Placement{Strategy: s, Topology: t}
	switch {
	case s.Kind == Local || len(t.ring) == 0:
		p.replicas = [][]*Node{{self}}
	case s.Kind == Everywhere:
		p.replicas = [][]*Node{t.nodes}
	default:
		p.replicas = make([][]*Node, len(t.ring))
		for i := range t.ring {
			if s.Kind == Simple {
				p.replicas[i] = simple(t, i, s.Factor)
			} else {
				p.replicas[i] = networkTopology(t, i, s.PerDC)
			}
		}
	}
	p.sets = distinct(p.replicas)
	p.spans = spans(t, p.replicas, len(p.sets))
	if len(p.sets) == 1 {
		p.replicas = p.sets // no token needs to be looked up
	}
	return p
}

// Span is a token range (Start, End] with one set of replicas. An open end extends to the end of the ring.
type Span struct {
	Start, End         token.Token
	OpenStart, OpenEnd bool
	Replicas           []*Node
}

// Spans returns the spans in token order, split where the ring wraps around. The slice is shared.
func (p *Placement) Spans() []Span { return p.spans }

func spans(t *Topology, replicas [][]*Node, sets int) []Span {
	if sets == 1 {
		return []Span{{OpenStart: true, OpenEnd: true, Replicas: replicas[0]}}
	}
	var out []Span
	add := func(s Span) {
		if n := len(out); n > 0 && slices.Equal(out[n-1].Replicas, s.Replicas) {
			out[n-1].End, out[n-1].OpenEnd = s.End, s.OpenEnd
			return
		}
		out = append(out, s)
	}
	for i, o := range t.ring {
		s := Span{End: o.token, OpenStart: i == 0, Replicas: replicas[i]}
		if i > 0 {
			s.Start = t.ring[i-1].token
		}
		add(s)
	}
	add(Span{Start: t.ring[len(t.ring)-1].token, OpenEnd: true, Replicas: replicas[0]}) // tokens after the last one belong to the first node
	return out
}

// distinct returns the different replica lists among all, in their order.
func distinct(all [][]*Node) [][]*Node {
	var out [][]*Node
	for _, r := range all {
		if !slices.ContainsFunc(out, func(o []*Node) bool { return slices.Equal(o, r) }) {
			out = append(out, r)
		}
	}
	return out
}

// simple walks the ring from entry i and takes the first n distinct nodes. Source: SimpleStrategy.
func simple(t *Topology, i, n int) []*Node {
	var out []*Node
	for k := range t.ring {
		if len(out) >= n {
			break
		}
		if node := t.ring[(i+k)%len(t.ring)].node; !slices.Contains(out, node) {
			out = append(out, node)
		}
	}
	return out
}

// dcPick collects the replicas of one data center. It uses a rack twice only as often as there are more replicas than
// racks. Source: NetworkTopologyStrategy.DatacenterEndpoints.
type dcPick struct {
	left       int // copies still to place
	repeatable int // how many may share a rack with another
	racks      map[string]bool
}

func networkTopology(t *Topology, i int, perDC map[string]int) []*Node {
	picks := map[string]*dcPick{}
	for dc, rf := range perDC {
		nodes, racks := t.sizes[dc], t.racks[dc]
		if rf <= 0 || nodes == 0 {
			continue
		}
		want := min(rf, nodes)
		picks[dc] = &dcPick{left: want, repeatable: want - min(racks, want), racks: map[string]bool{}}
	}
	var out []*Node
	open := len(picks)
	for k := 0; k < len(t.ring) && open > 0; k++ {
		n := t.ring[(i+k)%len(t.ring)].node
		p := picks[n.DC]
		if p == nil || p.left == 0 || slices.Contains(out, n) {
			continue
		}
		if p.racks[n.Rack] {
			if p.repeatable == 0 {
				continue
			}
			p.repeatable--
		}
		p.racks[n.Rack] = true
		p.left--
		out = append(out, n)
		if p.left == 0 {
			open--
		}
	}
	return out
}

// Gain is a span that a node replicates only in the other placement.
type Gain struct {
	Span // Replicas are those that have it now
	Node *Node
	// From are the replicas that lose it to others.
	From []*Node
}

// Gains returns the spans that nodes gain when the other placement replaces p.
func (p *Placement) Gains() (out []Gain) {
	if p.other == nil {
		return nil
	}
	for _, x := range p.spans {
		for _, y := range p.other.spans {
			both, some := overlap(&x, &y)
			if !some {
				continue
			}
			lost := without(x.Replicas, y.Replicas)
			for _, n := range without(y.Replicas, x.Replicas) {
				out = append(out, Gain{both, n, lost})
			}
		}
	}
	return out
}

// overlap returns the intersection of two spans, with the replicas of x.
func overlap(x, y *Span) (out Span, some bool) {
	out = *x
	if !y.OpenStart && (out.OpenStart || out.Start.Less(y.Start)) {
		out.Start, out.OpenStart = y.Start, false
	}
	if !y.OpenEnd && (out.OpenEnd || y.End.Less(out.End)) {
		out.End, out.OpenEnd = y.End, false
	}
	return out, out.OpenStart || out.OpenEnd || out.Start.Less(out.End)
}
