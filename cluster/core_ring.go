package cluster

import (
	"cmp"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// HasPeers reports whether the cluster has other nodes.
func (n *core) HasPeers() bool { return len(n.state.Load().topology.Nodes()) > 1 }

// inRing returns this node's current record in the ring. The record has tokens once the node has entered the ring.
func (n *core) inRing() *ring.Node {
	return cmp.Or(n.byID(n.self.ID), n.self)
}

// This method returns all nodes of the cluster that this node knows of.
func (n *core) nodes() []*ring.Node {
	if s := n.state.Load(); s != nil {
		return s.topology.Nodes()
	}
	if s := n.meta.State(); s != nil { // the node is starting
		return s.Topology.Nodes()
	}
	return nil
}

// This method reports whether this node can reach the node x. The result is always true if x is this node.
func (n *core) alive(x *ring.Node) bool { return x.ID == n.self.ID || n.net.Alive(x) }

// copyCheck returns the check that precedes each change of the ring or of a replication.
func (n *core) copyCheck(s *metadata.State) metadata.CopyCheck {
	return metadata.CopyCheck{State: s, Up: n.alive, Roles: n.opts.ChecksLogins}
}

// livePeers returns the addresses of the other nodes that are up.
func (n *core) livePeers() []netip.AddrPort {
	var out []netip.AddrPort
	for _, x := range n.state.Load().topology.Nodes() {
		if x.ID != n.self.ID && n.net.Alive(x) {
			out = append(out, x.Internode)
		}
	}
	return out
}

// hostAt returns the id of the member at an address, or zero.
func (n *core) hostAt(a netip.AddrPort) (host [16]byte) {
	for _, x := range n.nodes() {
		if x.Internode == a {
			return x.ID
		}
	}
	return host
}

// This method reports whether a peer is in the same rack, in the same data center, or in another data center.
func (n *core) distance(peer netip.AddrPort) messaging.Distance {
	nodes, rack := n.nodes(), n.opts.Rack
	if i := slices.IndexFunc(nodes, func(x *ring.Node) bool { return x.Internode == n.opts.Internode }); i >= 0 {
		// Use the rack that is registered in the cluster metadata. It may differ from the configured rack if the node has a
		// PeerOptions.StableName.
		rack = nodes[i].Rack
	}
	for _, x := range nodes {
		switch {
		case x.Internode != peer:
		case x.DC != n.opts.DC:
			return messaging.Remote
		case x.Rack != rack:
			return messaging.SameDC
		default:
			return messaging.SameRack
		}
	}
	return messaging.Remote
}

// directory returns the internode addresses of all nodes.
func (n *core) directory() []netip.AddrPort {
	return sliceutil.Map(n.nodes(), func(x *ring.Node) netip.AddrPort { return x.Internode })
}

// others returns the internode addresses of all other nodes.
func (n *core) others() []netip.AddrPort {
	return slices.DeleteFunc(n.directory(), func(a netip.AddrPort) bool { return a == n.self.Internode })
}

// byID returns the node with the given id, or nil.
func (n *core) byID(id schema.UUID) *ring.Node {
	return sliceutil.Find(n.nodes(), func(x *ring.Node) bool { return x.ID == id })
}

// byAddress returns the node that has the given internode address, or nil. The address may be given with or without a port.
func (n *core) byAddress(text string) *ring.Node {
	at, err := netip.ParseAddrPort(text)
	if err != nil {
		host, err := netip.ParseAddr(text)
		if err != nil {
			return nil
		}
		at = netip.AddrPortFrom(host, 0)
	}
	return sliceutil.Find(n.nodes(), func(x *ring.Node) bool { return x.Internode == at || at.Port() == 0 && x.Internode.Addr() == at.Addr() })
}

// stateOf returns a node's state as nodetool status shows it.
func stateOf(s *metadata.State, id schema.UUID) string {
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

// parseRanges parses a list of token ranges, such as "(1,2],(5,9]". An empty text means the whole ring.
func (n *core) parseRanges(text string) (token.Ranges, error) {
	by := n.opts.Partitioner
	if text == "" {
		return token.Union(by, token.Range{}), nil
	}
	shape := regexp.MustCompile(`\(\s*(-?\w+)\s*,\s*(-?\w+)\s*\]`)
	if rest := strings.Trim(shape.ReplaceAllString(text, ""), ", "); rest != "" {
		return nil, admin.Argument("Unexpected string: %s", rest)
	}
	var list []token.Range
	for _, m := range shape.FindAllStringSubmatch(text, -1) {
		r, err := n.parseRange(m[1], m[2])
		if err != nil {
			return nil, err
		}
		list = append(list, r)
	}
	return token.Union(by, list...), nil
}

func (n *core) parseRange(start, end string) (r token.Range, err error) {
	if r.Start, err = n.parseToken(start); err == nil {
		r.End, err = n.parseToken(end)
	}
	return r, err
}

func (n *core) parseToken(text string) (token.Token, error) {
	t, err := n.opts.Partitioner.Parse(text)
	if err != nil {
		_, name, _ := strings.Cut(n.opts.Partitioner.Class(), "dht.")
		return t, admin.Failed("Invalid token for %s. Got %s", name, text)
	}
	return t, nil
}

func (n *core) rangeText(r token.Range) string {
	return "(" + n.opts.Partitioner.Format(r.Start) + "," + n.opts.Partitioner.Format(r.End) + "]"
}

// Datacenters returns the names of all data centers.
func (n *core) Datacenters() (names []string) {
	names = sliceutil.Append(nil, n.nodes(), func(x *ring.Node) string { return x.DC })
	slices.Sort(names)
	return slices.Compact(names)
}
