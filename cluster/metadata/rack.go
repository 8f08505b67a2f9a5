package metadata

import (
	"log/slog"
	"slices"
)

// defaultRack is the rack of a node that was told none.
const defaultRack = "rack1"

// chooseRack corrects the rack that a platform has given to a new node with a stable name. A node alone in its rack is a
// replica of every row, so it would get far more data than its volume was made for. A replacement therefore takes the rack
// of the node that it replaces, and with Options.StayInDefaultRack no node opens a second rack beside the default one.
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
