package metadata

import (
	"fmt"
	"log/slog"
	"slices"
)

// defaultRack is the rack of a node whose settings name no rack.
const defaultRack = "rack1"

// chooseRack may override the rack of a new node that has an Options.StableName or Options.RackUnknown. A node with a stable name gets its
// rack from a platform such as Kubernetes. The aim is that no node is alone in its rack. A lone node would be a replica of every row, and
// would get far more data than its volume was sized for.
//
// A replacement node takes the rack of the node that it replaces. With Options.StayInDefaultRack, a new node joins the default rack if all
// other nodes of its data center are in that rack. Any other node with an unknown rack cannot join a cluster that has racks.
func (m *Machine) chooseRack(s *search, d *discovery) error {
	if m.opts.StableName == "" && !m.opts.RackUnknown {
		return m.checkRackOfReplaced(d)
	}
	self := &m.opts.Self.Node
	near := slices.DeleteFunc(slices.Clone(d.Nodes), func(n NodeRecord) bool { return n.DC != self.DC })
	hasRack := func(n NodeRecord) bool { return n.Rack != defaultRack }
	replaced := m.named(&census{discovery: d})
	rack := self.Rack
	switch i := slices.IndexFunc(near, func(n NodeRecord) bool {
		return n.ID == m.disk.host || HasName(n.ID, m.opts.StableName) || m.opts.RackUnknown && slices.Contains(replaced, n.ID)
	}); {
	case i >= 0:
		rack = near[i].Rack
	case m.opts.StayInDefaultRack && len(near) > 0 && !slices.ContainsFunc(near, hasRack):
		rack = defaultRack
	case m.opts.RackUnknown && !m.opts.Replace.IsValid() && slices.ContainsFunc(d.Nodes, hasRack):
		return fmt.Errorf("the cluster has racks, and endpoint_snitch does not find out this node's zone. A node keeps its rack, "+
			"so give it its zone with --rack, even if that is %s", defaultRack)
	}
	if rack == self.Rack {
		return nil
	}
	m.opts.Log.Warn("This node takes another rack than it was given, so that it gets only its share of the data",
		slog.String("given", self.Rack), slog.String("rack", rack))
	self.Rack = rack
	s.command = m.registration()
	return nil
}

// checkRackOfReplaced keeps a replacement from leaving the rack of the dead node only because its settings name no rack.
func (m *Machine) checkRackOfReplaced(d *discovery) error {
	if m.opts.Self.Node.Rack != defaultRack || m.opts.RackNamed || d.has(m.disk.host) {
		return nil
	}
	replaced := m.named(&census{discovery: d})
	for _, n := range d.Nodes {
		if slices.Contains(replaced, n.ID) && n.Rack != defaultRack {
			return fmt.Errorf("the node to replace is in the rack %s, and this one would stay in %s for good. Give --rack %q, also at later starts",
				n.Rack, defaultRack, n.Rack)
		}
	}
	return nil
}
