package report

import (
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/ring"
)

// View is a snapshot of what a node knows about its cluster.
type View struct {
	// Mode is the node's own state, as nodetool netstats shows it.
	Mode string
	// StreamedOut is set once a decommission has brought the node's rows to their new owners.
	StreamedOut bool
	Topology    *ring.Topology
	// Members has an entry for each node of Topology.
	Members map[*ring.Node]Member
}

// Member describes one node in a View of the cluster.
type Member struct {
	// Shown is the node with the addresses that are shown to operators.
	Shown    *ring.Node
	Self, Up bool
	// State is the node's state in nodetool status, such as NORMAL. Load is the size of its data in bytes, or operations.UnknownLoad.
	State string
	Load  int64
}

// View returns what this node currently believes about its cluster. It asks no other node.
func (rep *Reporter) View() View {
	s := rep.opts.Cluster.State()
	v := View{Mode: rep.opts.Members.Mode(), StreamedOut: rep.opts.Members.StreamedOut(), Topology: s.Topology, Members: map[*ring.Node]Member{}}
	for _, x := range s.Topology.Nodes() {
		v.Members[x] = Member{s.Meta.Shown(x), x.ID == rep.opts.Self.ID, rep.opts.Cluster.Alive(x), ringview.StateOf(s.Meta, x.ID), rep.opts.Gossiper.LoadOf(x)}
	}
	return v
}
