// Package ring computes which nodes hold which data. It covers nodes and their tokens, replication strategies, the replicas of a token,
// and how many replicas a consistency level needs. It does no I/O and its values are immutable: a change of the cluster makes a new
// Topology.
//
// Within this module, the package may import only cql, cql/schema, cql/token, and small utilities such as internal/sliceutil. Source:
// org.apache.cassandra.locator; db.ConsistencyLevel.
package ring

import (
	"net/netip"
	"slices"
	"sort"
	"sync"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Token is a position on the ring.
type Token = token.Token

// Node is one member of the cluster.
type Node struct {
	ID schema.UUID
	// Internode is the node's address for other nodes, and Native is its address for clients.
	Internode, Native netip.AddrPort
	DC, Rack          string
	Tokens            []token.Token
}

// Topology is the token map of a cluster. It is immutable.
type Topology struct {
	nodes []*Node
	ring  []owner // sorted by token
	// For each data center, the map "racks" holds the number of racks, and the map "sizes" holds the number of nodes. Only nodes with
	// tokens count.
	racks, sizes map[string]int
	dcs          []string // sorted
	size         int      // how many nodes own tokens

	mu sync.Mutex // guards placed
	// This map caches the latest results of NewPlacement, keyed by strategy. While data move between nodes, each step asks for the same
	// placements again.
	placed map[string]*Placement
}

type owner struct {
	token token.Token
	node  *Node
}

// New returns the topology of the given nodes. It keeps the nodes, so they must not change afterwards. If two nodes claim the same token,
// the node with the smaller id gets it, so that all observers agree.
func New(nodes []*Node) *Topology {
	t := &Topology{nodes: nodes, racks: map[string]int{}, sizes: map[string]int{}, placed: map[string]*Placement{}}
	seen, tokens := map[[2]string]bool{}, sliceutil.Sum(nodes, func(n *Node) int { return len(n.Tokens) })
	t.ring = make([]owner, 0, tokens)
	for _, n := range nodes {
		if len(n.Tokens) == 0 {
			continue
		}
		t.size++
		t.sizes[n.DC]++
		if k := [2]string{n.DC, n.Rack}; !seen[k] {
			seen[k] = true
			t.racks[n.DC]++
		}
		t.ring = sliceutil.Append(t.ring, n.Tokens, func(tok token.Token) owner { return owner{tok, n} })
	}
	slices.SortFunc(t.ring, func(a, b owner) int {
		if c := a.token.Compare(b.token); c != 0 {
			return c
		}
		return slices.Compare(a.node.ID[:], b.node.ID[:])
	})
	t.ring = slices.CompactFunc(t.ring, func(a, b owner) bool { return a.token == b.token })
	for dc := range t.sizes {
		t.dcs = append(t.dcs, dc)
	}
	sort.Strings(t.dcs)
	return t
}

// Nodes returns all nodes, in the order in which they were passed to New. The slice is shared.
func (t *Topology) Nodes() []*Node { return t.nodes }

// DataCenters returns the names of the data centers that have tokens, sorted. The slice is shared.
func (t *Topology) DataCenters() []string { return t.dcs }

// Size returns how many nodes own tokens.
func (t *Topology) Size() int { return t.size }

// Ranges returns the ranges of the ring in order, each with the node that owns its end.
func (t *Topology) Ranges() []Owned {
	out := make([]Owned, len(t.ring))
	for i, o := range t.ring {
		out[i] = Owned{token.Range{Start: t.ring[(i+len(t.ring)-1)%len(t.ring)].token, End: o.token}, o.node}
	}
	return out
}

// Owned is a range of the ring and its primary owner.
type Owned struct {
	token.Range
	Node *Node
}

// This method returns the index of the ring entry that owns tok. That is the first entry whose token is at or after tok, or entry 0 if tok
// lies after the last token.
func (t *Topology) first(tok token.Token) int {
	i := sort.Search(len(t.ring), func(i int) bool { return !t.ring[i].token.Less(tok) })
	if i == len(t.ring) {
		return 0
	}
	return i
}

// SharesRack reports whether two nodes are in the same rack of the same data center.
func (n *Node) SharesRack(other *Node) bool { return n.DC == other.DC && n.Rack == other.Rack }
