package ring

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
)

// Kind identifies a replication strategy.
type Kind uint8

// These are the replication strategies. Source: org.apache.cassandra.locator.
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
	// sum saves each request a walk over PerDC. It is 0 if it has not been computed.
	sum int
}

// ParseStrategy parses a replication map in the form in which system_schema shows it. It checks little, because cql/schema has already
// validated the user's input.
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
				s.PerDC[dc], s.sum = n, s.sum+n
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
		if s.sum > 0 {
			return s.sum
		}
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
	// Epoch is the metadata epoch for which the placement was computed. Requests carry this number. It is 0 where no epoch is needed.
	Epoch    uint64
	replicas [][]*Node // one list for each entry of Topology.ring, or a single list if all tokens have the same replicas
	spans    []Span
	// sets holds each distinct list of replicas once.
	sets  [][]*Node
	other *Placement
	// The field "lost" lists dead nodes. While data move between nodes, a write must also meet its consistency level in the placement
	// "other". Answers from the dead nodes are not required there (see Beside).
	lost []*Node
	// This field caches the result of the latest call of Shifts that had this placement as its argument "before". Copies of the placement
	// share the cache.
	shifted *atomic.Pointer[shifted]
	// Switched lists the ranges that are moving and whose reads already use the new replicas.
	Switched []token.Range
	// owing, unless nil, is the result of ForRead above ONE. Only in that placement is hasDebtors set.
	owing      *Placement
	hasDebtors bool
}

// keptPlacements is how many placements a Topology remembers.
const keptPlacements = 16

// NewPlacement computes the replicas of every range. For LocalStrategy, the node "self" is the only replica. The lists of nodes are
// shared.
func NewPlacement(t *Topology, s *Strategy, self *Node) *Placement {
	if s.Kind == Local || len(t.ring) == 0 {
		return place(t, s, self)
	}
	key := fmt.Sprintf("%#v", *s)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.placed[key] == nil {
		if len(t.placed) >= keptPlacements {
			clear(t.placed)
		}
		t.placed[key] = place(t, s, nil)
	}
	return new(*t.placed[key])
}

func place(t *Topology, s *Strategy, self *Node) *Placement {
	p := &Placement{Strategy: s, Topology: t, shifted: new(atomic.Pointer[shifted])}
	switch {
	case s.Kind == Local || len(t.ring) == 0:
		p.replicas = [][]*Node{{self}}
	case s.Kind == Everywhere:
		p.replicas = [][]*Node{t.nodes}
	case s.Kind == NetworkTopology:
		p.replicas = networkTopology(t, s.PerDC)
	default:
		p.replicas = make([][]*Node, len(t.ring))
		for i := range t.ring {
			p.replicas[i] = simple(t, i, s.Factor)
		}
	}
	p.sets = distinct(p.replicas)
	p.spans = spans(t, p.replicas, len(p.sets))
	if len(p.sets) == 1 {
		// All tokens have the same replicas, so no token needs to be looked up.
		p.replicas = p.sets
	}
	return p
}

// Span is a token range (Start, End] with one set of replicas. An open end extends to the end of the ring.
type Span struct {
	Start, End         token.Token
	OpenStart, OpenEnd bool
	Replicas           []*Node
	// Debtors lists the nodes that owe rows of the span. It is set only in a result of Placement.ForRead.
	Debtors []*Node
}

// Spans returns the spans in token order, split where the ring wraps around. The slice is shared.
func (p *Placement) Spans() []Span { return p.spans }

func spans(t *Topology, replicas [][]*Node, sets int) []Span {
	if sets == 1 {
		return []Span{{OpenStart: true, OpenEnd: true, Replicas: replicas[0]}}
	}
	out := make([]Span, 0, len(t.ring)+1)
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

// This function returns the given replica lists without duplicates, in their original order.
func distinct(all [][]*Node) [][]*Node {
	out := make([][]*Node, 0, len(all))
	// The map "seen" leads from a list's hash to the list's position in "out", counted from 1. If two different lists have the same hash,
	// the later list takes the next unused key.
	seen := make(map[uint64]int, len(all))
	for _, r := range all {
		var hash uint64
		for _, n := range r {
			hash = (hash + binary.LittleEndian.Uint64(n.ID[:])) * 0x9e3779b97f4a7c15
		}
		for seen[hash] > 0 && !slices.Equal(out[seen[hash]-1], r) {
			hash++
		}
		if seen[hash] == 0 {
			out = append(out, r)
			seen[hash] = len(out)
		}
	}
	return out
}

// This function walks the ring from entry i and takes the first n distinct nodes. Source: SimpleStrategy.
func simple(t *Topology, i, n int) []*Node {
	out := slices.Grow([]*Node(nil), max(min(n, t.size), 0))
	for k := range t.ring {
		if len(out) >= min(n, t.size) {
			break
		}
		if node := t.ring[(i+k)%len(t.ring)].node; !slices.Contains(out, node) {
			out = append(out, node)
		}
	}
	return out
}

// dcPick tracks the choice of replicas in one data center. A rack gets a second replica only if there are more replicas than racks. Only
// the surplus replicas may share a rack. Source: NetworkTopologyStrategy.DatacenterEndpoints.
type dcPick struct {
	left       int // copies still to place
	repeatable int // how many may share a rack with another
}

// networkTopology returns the replicas of each entry of the ring.
func networkTopology(t *Topology, perDC map[string]int) [][]*Node {
	wanted, total := make([]dcPick, len(t.dcs)), 0
	for i, dc := range t.dcs {
		n := min(perDC[dc], t.sizes[dc])
		wanted[i], total = dcPick{left: n, repeatable: n - min(t.racks[dc], n)}, total+n
	}
	all, memory, picks := make([][]*Node, len(t.ring)), make([]*Node, total*len(t.ring)), slices.Clone(wanted)
	for i := range all {
		copy(picks, wanted)
		out := memory[i*total : i*total : (i+1)*total]
		for k := 0; k < len(t.ring) && len(out) < total; k++ {
			n := t.ring[(i+k)%len(t.ring)].node
			p := &picks[slices.Index(t.dcs, n.DC)]
			if p.left == 0 || slices.Contains(out, n) {
				continue
			}
			if slices.ContainsFunc(out, func(x *Node) bool { return x.DC == n.DC && x.Rack == n.Rack }) {
				if p.repeatable == 0 {
					continue
				}
				p.repeatable--
			}
			p.left--
			out = append(out, n)
		}
		all[i] = slices.Clip(out)
	}
	return all
}
