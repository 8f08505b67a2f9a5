package metadata

import (
	"log/slog"
	"slices"
)

// defaultRack is the rack of a node whose settings name no rack.
const defaultRack = "rack1"

// chooseRack may override the rack of a new node that has an Options.StableName. Such a node gets its rack from a platform such as
// Kubernetes. The aim is that no node is alone in its rack. A lone node would be a replica of every row, and would get far more data than
// its volume was sized for.
//
// A replacement node takes the rack of the node that it replaces. With Options.StayInDefaultRack, a new node joins the default rack if all
// other nodes of its data center are in that rack.
func (m *Machine) chooseRack(s *search, members []NodeRecord) {
	self := &m.opts.Self.Node
	near := slices.DeleteFunc(slices.Clone(members), func(n NodeRecord) bool { return n.DC != self.DC })
	rack := self.Rack
	if i := slices.IndexFunc(near, func(n NodeRecord) bool { return HasName(n.ID, m.opts.StableName) }); i >= 0 {
		rack = near[i].Rack
	} else if m.opts.StayInDefaultRack && len(near) > 0 && !slices.ContainsFunc(near, func(n NodeRecord) bool { return n.Rack != defaultRack }) {
		rack = defaultRack
	}
	if m.opts.StableName == "" || rack == self.Rack {
		return
	}
	m.opts.Log.Warn("This node takes another rack than it was given, so that it gets only its share of the data",
		slog.String("given", self.Rack), slog.String("rack", rack))
	self.Rack = rack
	s.command = m.registration()
}
