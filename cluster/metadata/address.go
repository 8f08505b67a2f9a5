package metadata

import (
	"log/slog"
	"net/netip"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
)

// A node is called displaced when another node has taken its address and its own new address is not known yet. Its record keeps the last
// IP address, by which operators know the node, but has port 0.

// Displaced reports whether a node cannot be reached because another node has taken its address and its new address is unknown.
func Displaced(n *ring.Node) bool { return n.Internode.Port() == 0 }

// Shown returns a node's record as it should be shown to operators. While a new node replaces a dead node at the same address, the dead
// node's record has no address. Shown then fills in the address of the new node.
func (s *State) Shown(n *ring.Node) *ring.Node {
	for _, l := range s.Lost {
		if next := s.Node(l.Successor); l.Node == n.ID && !n.Internode.IsValid() && next != nil {
			shown := *n
			shown.Internode, shown.Native = next.Internode, next.Native
			return &shown
		}
	}
	return n
}

func (p place) displaced() place {
	return place{netip.AddrPortFrom(p.Internode.Addr(), 0), netip.AddrPortFrom(p.Native.Addr(), 0)}
}

func placeOf(n *ring.Node) place { return place{n.Internode, n.Native} }

// This method returns a copy of the state in which the nodes have the addresses from the map "found". It returns s itself if no address
// changes. The internode addresses in the map must all be different.
func (s *State) at(found map[schema.UUID]place) *State {
	nodes, taken := s.Topology.Nodes(), map[netip.AddrPort]bool{}
	for _, n := range nodes {
		// A dead node whose replacement uses the same address stays without an address.
		if p, ok := found[n.ID]; ok && n.Internode.IsValid() {
			taken[p.Internode] = true
		}
	}
	changed := false
	for _, n := range nodes {
		p, ok := found[n.ID]
		if !ok && taken[n.Internode] {
			p, ok = placeOf(n).displaced(), true
		}
		if ok && n.Internode.IsValid() && p != placeOf(n) {
			nodes, changed = edited(nodes, n.ID, func(n *ring.Node) { n.Internode, n.Native = p.Internode, p.Native }), true
		}
	}
	if !changed {
		return s
	}
	view := *s
	view.arrange(nodes)
	return &view
}

// tellAddresses proposes this node's current addresses to the metadata log, if the log has other addresses for it. Nothing waits for the
// result, because a majority of the voters may be unavailable.
func (m *Machine) tellAddresses() {
	n := m.self()
	if m.telling || m.roll.opening() || n == nil || placeOf(n) == m.place() || m.state.IsLost(n.ID) {
		return
	}
	m.telling = true
	epoch := m.state.Epoch
	told := func(o Outcome) {
		// If the state has changed, check the addresses again: other nodes may have changed their addresses at the same time.
		if m.telling = false; m.state.Epoch != epoch {
			m.tellAddresses()
		} else {
			m.opts.Log.Error("The cluster does not know this node's address", slog.String("reason", o.Refused))
		}
	}
	c := m.registration()
	c.Register.Again = true
	m.Propose(c, func(o Outcome) {
		nodes := m.state.Topology.Nodes()
		i := slices.IndexFunc(nodes, func(x *ring.Node) bool { return x.ID != n.ID && x.Internode == m.place().Internode })
		if o.Refused != "" && i >= 0 && m.self() != nil {
			m.Propose(m.displacement(nodes[i]), told)
			return
		}
		told(o)
	})
}

// This method proposes another member's last known address to the metadata log, on behalf of that member. It handles one member at a time.
//
// This is needed if a member changed its address while the log had no majority. The member cannot register the address later if it is then
// down or runs an older version. If the proposed address turns out to be wrong, the member corrects the log itself.
func (r *roll) vouch() {
	m, nodes := r.m, r.m.state.Topology.Nodes()
	absent := func(n *ring.Node) bool { _, ok := r.present[n.ID]; return !ok && n.ID != m.disk.host }
	for _, n := range nodes {
		p, found := r.found[n.ID]
		if r.vouching || !found || !absent(n) && r.told[n.ID] != p || p == placeOf(n) || !n.Internode.IsValid() || m.state.IsLost(n.ID) {
			continue
		}
		c := m.relocation(n, p)
		if i := slices.IndexFunc(nodes, func(x *ring.Node) bool { return x != n && x.Internode == p.Internode }); i >= 0 {
			if !absent(nodes[i]) {
				continue
			}
			c = m.displacement(nodes[i])
		}
		r.vouching = true
		m.Propose(c, func(Outcome) { r.vouching = false })
	}
}

// displacement returns the command that takes an address away from the node n, so that a different node can register that address. This
// must happen first, because all versions of Helenus refuse a duplicate address. The node n later registers its new address itself. The
// command is an ordinary Register, so that older versions understand it too.
func (m *Machine) displacement(n *ring.Node) *Command {
	p := placeOf(n).displaced()
	if slices.ContainsFunc(m.state.Topology.Nodes(), func(x *ring.Node) bool { return x.Internode == p.Internode }) {
		// Another displaced node has the same address, so make up a unique address in the discard prefix 100::/64 (RFC 6666).
		discard := [16]byte{0: 1}
		copy(discard[8:], n.ID[:])
		p.Internode = netip.AddrPortFrom(netip.AddrFrom16(discard), 0)
	}
	return m.relocation(n, p)
}

// relocation returns the command that changes the addresses of another node to p.
func (m *Machine) relocation(n *ring.Node, p place) *Command {
	c := m.registration()
	c.Register.Again, c.Register.Node = true, NodeRecord{ID: n.ID, Internode: p.Internode, Native: p.Native, DC: n.DC, Rack: n.Rack}
	return c
}
