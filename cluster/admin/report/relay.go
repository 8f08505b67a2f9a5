package report

import (
	"cmp"
	"net"
	"net/netip"
	"slices"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// HandleAdmin sets the function that serves the connections over which other nodes relay calls to this node's admin endpoint.
func (in *Inspector) HandleAdmin(serve func(peer netip.AddrPort, c net.Conn)) {
	if p := in.rep.opts.Peers; p != nil {
		p.HandleAdmin(serve)
	}
}

// member returns the node with a host id, or nil.
func (in *Inspector) member(host string) *ring.Node {
	return sliceutil.Find(in.rep.opts.Cluster.Nodes(), func(x *ring.Node) bool { return x.ID.String() == host })
}

// IsSelf implements admin.Peers.
func (in *Inspector) IsSelf(host string) bool { return in.rep.opts.Self.ID.String() == host }

// IsUp implements admin.Peers.
func (in *Inspector) IsUp(host string) bool {
	x := in.member(host)
	return x != nil && in.rep.opts.Cluster.Alive(x)
}

// DialAdmin implements admin.Peers.
func (in *Inspector) DialAdmin(host string) (net.Conn, error) {
	x := in.member(host)
	if x == nil || in.rep.opts.Peers == nil {
		return nil, operations.Refused("the cluster has no node %s", host)
	}
	if !in.rep.opts.Cluster.Alive(x) {
		return nil, admin.ErrNodeDown
	}
	c, err := in.rep.opts.Peers.DialAdmin(x.Internode, x.ID)
	if err != nil {
		return nil, operations.Failed("the node cannot be reached: %v", err)
	}
	return c, nil
}

// rack identifies a rack in the whole cluster.
type rack struct{ dc, name string }

func rackOf(x *ring.Node) rack { return rack{x.DC, x.Rack} }

// NodeGroups returns the nodes by data center, rack and address. The nodes of a rack form one group, unless the rack is the only one of its
// data center, or holds two replicas of some range of a user's keyspace. Then each of its nodes is a group.
func (in *Inspector) NodeGroups() (out admin.NodeGroups) {
	s := in.rep.opts.Cluster.State()
	doubled := map[rack]bool{}
	for name := range s.Snapshot.Keyspaces.All() {
		p := s.Placements.Of(name)
		if p == nil || schema.IsSystem(name) {
			continue
		}
		for _, replicas := range p.Sets() {
			for i, x := range replicas {
				if slices.ContainsFunc(replicas[:i], func(y *ring.Node) bool { return rackOf(y) == rackOf(x) }) {
					doubled[rackOf(x)] = true
				}
			}
		}
	}
	address := func(x *ring.Node) netip.AddrPort { return s.Meta.Shown(x).Internode }
	nodes := slices.SortedFunc(slices.Values(s.Topology.Nodes()), func(a, b *ring.Node) int {
		return cmp.Or(cmp.Compare(a.DC, b.DC), cmp.Compare(a.Rack, b.Rack), address(a).Compare(address(b)))
	})
	for i, x := range nodes {
		t := admin.Target{Address: address(x).Addr().String(), HostID: x.ID.String(), DataCenter: x.DC, Rack: x.Rack, Up: in.rep.opts.Cluster.Alive(x)}
		if slices.ContainsFunc(nodes, func(y *ring.Node) bool { return y != x && address(y).Addr() == address(x).Addr() }) {
			t.Address = address(x).String()
		}
		onlyRack := !slices.ContainsFunc(nodes, func(y *ring.Node) bool { return y.DC == x.DC && y.Rack != x.Rack })
		if i == 0 || rackOf(nodes[i-1]) != rackOf(x) || onlyRack || doubled[rackOf(x)] {
			out.Groups = append(out.Groups, nil)
		}
		last := &out.Groups[len(out.Groups)-1]
		*last = append(*last, t)
	}
	return out
}
