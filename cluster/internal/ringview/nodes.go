package ringview

import (
	"cmp"
	"net/netip"
	"slices"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// HasPeers reports whether the cluster has other nodes.
func (v *View) HasPeers() bool { return len(v.state.Load().Topology.Nodes()) > 1 }

// InRing returns this node's current record in the ring. The record has tokens once the node has entered the ring.
func (v *View) InRing() *ring.Node {
	return cmp.Or(v.ByID(v.opts.Self.ID), v.opts.Self)
}

// Nodes returns all nodes of the cluster that this node knows of.
func (v *View) Nodes() []*ring.Node { return v.state.Load().Topology.Nodes() }

// Alive reports whether this node can reach the node x. The result is always true if x is this node.
func (v *View) Alive(x *ring.Node) bool { return x.ID == v.opts.Self.ID || v.opts.Net.Alive(x) }

// CopyCheck returns the check that precedes each change of the ring or of a replication.
func (v *View) CopyCheck(s *metadata.State) metadata.CopyCheck {
	return metadata.CopyCheck{State: s, Up: v.Alive, Roles: v.opts.ChecksLogins}
}

// LivePeers returns the addresses of the other nodes that are up.
func (v *View) LivePeers() []netip.AddrPort {
	var out []netip.AddrPort
	for _, x := range v.state.Load().Topology.Nodes() {
		if x.ID != v.opts.Self.ID && v.opts.Net.Alive(x) {
			out = append(out, x.Internode)
		}
	}
	return out
}

// Others returns the internode addresses of all other nodes.
func (v *View) Others() []netip.AddrPort {
	all := sliceutil.Map(v.Nodes(), func(x *ring.Node) netip.AddrPort { return x.Internode })
	return slices.DeleteFunc(all, func(a netip.AddrPort) bool { return a == v.opts.Self.Internode })
}

// ByID returns the node with the given id, or nil.
func (v *View) ByID(id schema.UUID) *ring.Node {
	return sliceutil.Find(v.Nodes(), func(x *ring.Node) bool { return x.ID == id })
}

// ByAddress returns the node that has the given internode address, or nil. The address may be given with or without a port.
func (v *View) ByAddress(text string) *ring.Node {
	at, err := netip.ParseAddrPort(text)
	if err != nil {
		host, err := netip.ParseAddr(text)
		if err != nil {
			return nil
		}
		at = netip.AddrPortFrom(host, 0)
	}
	return sliceutil.Find(v.Nodes(), func(x *ring.Node) bool { return x.Internode == at || at.Port() == 0 && x.Internode.Addr() == at.Addr() })
}

// StateOf returns a node's state as nodetool status shows it.
func StateOf(s *metadata.State, id schema.UUID) string {
	switch x, m := s.Node(id), s.MoveOf(id); {
	case x == nil:
		return "DECOMMISSIONED"
	case s.IsLost(id) || m != nil && m.Kind == metadata.Leaving:
		return "LEAVING"
	case m != nil && m.Kind == metadata.Relocating:
		return "MOVING"
	case m != nil || len(x.Tokens) == 0:
		return "JOINING"
	}
	return "NORMAL"
}

// Datacenters returns the names of all data centers.
func (v *View) Datacenters() (names []string) {
	names = sliceutil.Append(nil, v.Nodes(), func(x *ring.Node) string { return x.DC })
	slices.Sort(names)
	return slices.Compact(names)
}

// TokenCount returns the number of a node's tokens. While the node joins or leaves, it counts the tokens that the node will have or had.
func TokenCount(s *metadata.State, x *ring.Node) int {
	if m := s.MoveOf(x.ID); m != nil {
		c := m.Tokens[slices.IndexFunc(m.Tokens, func(c metadata.TokenChange) bool { return c.Node == x.ID })]
		return max(len(c.Before), len(c.After))
	}
	return len(x.Tokens)
}

// IsNamed reports whether "host" is the internode address of x, with or without the port.
func IsNamed(x *ring.Node, host string) bool {
	return x.Internode.Addr().String() == host || x.Internode.String() == host
}
