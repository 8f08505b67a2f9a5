package metadata

import (
	"log/slog"
	"net/netip"
	"slices"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
)

// A node is displaced when another one has taken its address and its own new one is unknown. It keeps its last IP
// address, by which operators know it, with port 0.

// Displaced reports whether a node has no address at which it could be reached.
func Displaced(n *ring.Node) bool { return n.Internode.Port() == 0 }

// Shown returns a node as operators know it. A node that is being replaced at its own address has no address in the state,
// so the result has that of its successor.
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

// at returns the state with nodes at the places where they were found, or s itself if that changes nothing. No two
// places may have the same internode address.
func (s *State) at(found map[schema.UUID]place) *State {
	nodes, taken := s.Topology.Nodes(), map[netip.AddrPort]bool{}
	for _, n := range nodes {
		if p, ok := found[n.ID]; ok && n.Internode.IsValid() { // a node that is being replaced stays without address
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

// tellAddresses puts this node's addresses into the log, if they are not there. Nothing waits for that, because it needs
// a majority.
func (m *Machine) tellAddresses() {
	n := m.self()
	if m.telling || m.roll.opening() || n == nil || placeOf(n) == m.place() || m.state.IsLost(n.ID) {
		return
	}
	m.telling = true
	epoch := m.state.Epoch
	told := func(o Outcome) {
		if m.telling = false; m.state.Epoch != epoch { // other nodes may have moved at the same time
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

// vouch puts the last address of a member into the log, one at a time. That member could not do it while there was no
// majority, and is absent now or runs an earlier version. If it runs elsewhere, it corrects the log.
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

// displacement is the command that frees the address of another node. That node registers its new one itself. All
// versions know the command, and all refuse an address that is there twice.
func (m *Machine) displacement(n *ring.Node) *Command {
	p := placeOf(n).displaced()
	if slices.ContainsFunc(m.state.Topology.Nodes(), func(x *ring.Node) bool { return x.Internode == p.Internode }) {
		discard := [16]byte{0: 1} // 100::/64, RFC 6666
		copy(discard[8:], n.ID[:])
		p.Internode = netip.AddrPortFrom(netip.AddrFrom16(discard), 0)
	}
	return m.relocation(n, p)
}

// relocation is the command that gives another node a place.
func (m *Machine) relocation(n *ring.Node, p place) *Command {
	c := m.registration()
	c.Register.Again, c.Register.Node = true, NodeRecord{ID: n.ID, Internode: p.Internode, Native: p.Native, DC: n.DC, Rack: n.Rack}
	return c
}
