package ring

import (
	"math/rand/v2"

	"github.com/helenusdb/helenus/cql/token"
)

// Allocate returns n tokens for a new node, chosen so that the node's data center stays balanced. rf is the expected replication factor.
// If there are at least as many racks as replicas, Allocate balances only the node's rack. Otherwise it balances the whole data center.
// Each token splits a range of the node that currently owns the most. The first node spaces its tokens evenly.
//
// Deviation: with fewer racks than replicas, org.apache.cassandra.dht.tokenallocator also weighs replicated ranges.
func Allocate(t *Topology, p token.Partitioner, dc, rack string, n, rf int, r *rand.Rand) []token.Token {
	a := allocation{topo: t, p: p, taken: map[token.Token]bool{}}
	racks := map[string]bool{rack: true}
	for _, x := range t.nodes {
		if x.DC == dc && len(x.Tokens) > 0 {
			racks[x.Rack] = true
		}
	}
	for _, o := range t.ring {
		a.taken[o.token] = true
		if o.node.DC == dc && (o.node.Rack == rack || len(racks) < rf) {
			a.own(o)
		}
	}
	if len(a.ring) == 0 {
		return a.even(n, r)
	}
	return a.split(n)
}

// allocation holds the state of Allocate. Its ring contains only the nodes with which the new node must share the data evenly.
type allocation struct {
	topo *Topology
	p    token.Partitioner
	// The map "taken" holds every token that is in use in the whole cluster.
	taken map[token.Token]bool
	ring  []owner // sorted
	nodes map[*Node]bool
}

func (a *allocation) own(o owner) {
	if a.nodes == nil {
		a.nodes = map[*Node]bool{}
	}
	a.ring = append(a.ring, o)
	a.nodes[o.node] = true
}

// even spaces n tokens evenly, starting at a random position.
func (a *allocation) even(n int, r *rand.Rand) []token.Token {
	start := a.p.Random(r)
	out := make([]token.Token, n)
	for i := range out {
		out[i] = a.free(token.Range{Start: start, End: start}, (float64(i)+r.Float64()/4)/float64(n))
	}
	return out
}

// split chooses n tokens. Each token splits the largest range of the node that owns the most at that point.
func (a *allocation) split(n int) []token.Token {
	target := 1 / float64(len(a.nodes)+1)
	missing := target
	out := make([]token.Token, 0, n)
	for len(out) < n {
		i, load := a.fullest()
		whole := a.rangeOf(i)
		share := a.p.Share(whole)
		part := min(missing/float64(n-len(out)), max(load-target, share/4), share*3/4)
		t := a.free(whole, part/share)
		missing -= a.p.Share(token.Range{Start: whole.Start, End: t})
		out = append(out, t)
		a.ring = append(a.ring, owner{})
		copy(a.ring[i+1:], a.ring[i:])
		a.ring[i] = owner{t, nil}
	}
	return out
}

// This method picks an unused token within the range r, and marks the token as taken. The parameter "part" says how far into r the token
// should lie, as a fraction. If the token at that point is in use, slightly smaller fractions are tried.
func (a *allocation) free(r token.Range, part float64) token.Token {
	t := a.p.At(r, part)
	for a.taken[t] {
		part *= 0.99
		t = a.p.At(r, part)
	}
	a.taken[t] = true
	return t
}

func (a *allocation) rangeOf(i int) token.Range {
	return token.Range{Start: a.ring[(i+len(a.ring)-1)%len(a.ring)].token, End: a.ring[i].token}
}

// This method finds the node that owns the largest share of the ring. It returns the index of that node's largest range, and the node's
// share.
func (a *allocation) fullest() (i int, load float64) {
	loads, largest := map[*Node]float64{}, map[*Node]int{}
	shares := make([]float64, len(a.ring))
	for i, o := range a.ring {
		if o.node == nil {
			// This token was just allocated to the new node.
			continue
		}
		shares[i] = a.p.Share(a.rangeOf(i))
		loads[o.node] += shares[i]
		if j, ok := largest[o.node]; !ok || shares[i] > shares[j] {
			largest[o.node] = i
		}
	}
	i = -1
	// Iterate in ring order and not over the map, so that all nodes pick the same range.
	for _, o := range a.ring {
		if o.node != nil && (i < 0 || loads[o.node] > load) {
			i, load = largest[o.node], loads[o.node]
		}
	}
	return i, load
}
