package membership

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// fiveNodes has the nodes 0 to 2 in the data center "east", and 3 and 4 in "west". Node 2 is down.
type fiveNodes []*ring.Node

func newFiveNodes() (all fiveNodes) {
	for i, dc := range []string{"east", "east", "east", "west", "west"} {
		at := netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 1, byte(i)}), 7000)
		all = append(all, &ring.Node{ID: schema.UUID{byte(i)}, Internode: at, DC: dc, Tokens: []token.Token{token.FromInt64(int64(i))}})
	}
	return all
}

func (f fiveNodes) Nodes() []*ring.Node     { return f }
func (f fiveNodes) Alive(x *ring.Node) bool { return x != f[2] }

func TestFindDead(t *testing.T) {
	nodes := newFiveNodes()
	for id, want := range map[byte]string{0: "Cannot remove self", 1: "is alive and owns this ID", 2: "<nil>", 9: "Host ID not found"} {
		x, err := findDead(nodes, nodes[0], func(x *ring.Node) bool { return x.ID[0] == id })
		if !strings.Contains(fmt.Sprint(err), want) || err == nil && x != nodes[id] {
			t.Errorf("node %d: got %v and %v, want %q", id, x, err, want)
		}
	}
}

func TestReplicasRemain(t *testing.T) {
	nodes := newFiveNodes()
	topology := ring.New(nodes)
	simple := func(copies int) *ring.Strategy { return &ring.Strategy{Kind: ring.Simple, Factor: copies} }
	perDC := func(east, west int) *ring.Strategy {
		return &ring.Strategy{Kind: ring.NetworkTopology, PerDC: map[string]int{"east": east, "west": west}}
	}
	for _, c := range []struct {
		name, keyspace string
		strategy       *ring.Strategy
		stranded       []string
		want           string
	}{
		{"a node to spare", "ks", simple(4), nil, "<nil>"},
		{"no node to spare", "ks", simple(5), nil, "in keyspace ks (RF = 5, N = 5)"},
		{"only the other data center is full", "ks", perDC(2, 2), nil, "<nil>"},
		{"the own data center is full", "ks", perDC(3, 1), nil, "in keyspace ks (RF = 3, N = 3)"},
		{"a system keyspace keeps a replica", "system_auth", simple(5), nil, "<nil>"},
		{"a system keyspace is stranded", "system_auth", perDC(3, 0), []string{"system_auth"}, "in keyspace system_auth"},
	} {
		keyspaces := map[string]*ring.Placement{c.keyspace: ring.NewPlacement(topology, c.strategy, nodes[0])}
		if err := checkReplicasRemain(nodes[0], topology, maps.All(keyspaces), c.stranded); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
}

func TestRebuildSources(t *testing.T) {
	nodes := newFiveNodes()
	for _, c := range []struct {
		o    operations.RebuildOptions
		want []*ring.Node
	}{
		{operations.RebuildOptions{}, nodes[1:]},
		{operations.RebuildOptions{DataCenter: "east"}, nodes[1:3]},
		{operations.RebuildOptions{ExcludeLocalDC: true}, nodes[3:]},
		{operations.RebuildOptions{Sources: []string{"127.0.1.0", "127.0.1.4:7000"}}, nodes[4:]},
		{operations.RebuildOptions{DataCenter: "west", Sources: []string{"127.0.1.1"}}, nil},
	} {
		if got := rebuildSources(nodes[0], nodes, &c.o); !slices.Equal(got, c.want) {
			t.Errorf("%+v: got %v, want %v", c.o, got, c.want)
		}
	}
}
