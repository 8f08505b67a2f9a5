package metadata

import (
	"log/slog"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"go.etcd.io/raft/v3/tracker"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// A silent member still counts as up for this many ticks.
const recently = 2 * electionTicks

// This method keeps the Raft membership in line with the registered nodes: each node becomes a learner, and wantedVoters picks the voters.
// It does nothing unless this node is the leader. It reports whether it proposed a change.
func (m *Machine) govern() bool {
	if m.leader != m.id || m.state == nil || m.applied < m.reshaped || len(m.members.GetVotersOutgoing()) > 0 || m.governed {
		return false
	}
	m.governed = true
	changes := m.wantedChanges()
	if len(changes) == 0 {
		return false
	}
	last, err := m.disk.storage.LastIndex()
	if err == nil {
		err = m.node.ProposeConfChange(&raftpb.ConfChangeV2{Changes: changes})
	}
	if err != nil {
		m.opts.Log.Debug("The members of the metadata log stay as they are", slog.Any("reason", err))
		return false
	}
	m.reshaped = last + 1
	return true
}

// wantedChanges returns the next membership change, if one is needed. Learners are added before voters are chosen.
func (m *Machine) wantedChanges() (changes []*raftpb.ConfChangeSingle) {
	add := func(t raftpb.ConfChangeType, id uint64) {
		changes = append(changes, &raftpb.ConfChangeSingle{Type: t.Enum(), NodeId: &id})
	}
	nodes := m.state.Topology.Nodes()
	for _, n := range nodes {
		if id := raftID(n.ID); !m.votes(id) && !slices.Contains(m.members.Learners, id) {
			add(raftpb.ConfChangeAddLearnerNode, id)
		}
	}
	if len(changes) > 0 {
		return changes
	}
	if changes = m.removals(nodes); len(changes) > 0 {
		return changes
	}
	nodes = slices.DeleteFunc(slices.Clone(nodes), func(n *ring.Node) bool { return m.departs(n.ID) })
	candidates, hasJoined := m.candidates(), map[uint64]bool{}
	for _, n := range nodes {
		hasJoined[raftID(n.ID)] = len(n.Tokens) > 0
	}
	candidate := func(id uint64) bool { return candidates[id] }
	want := wantedVoters(nodes, m.id, m.votes, m.missed, candidate)
	// Nodes that have not joined hold no rows, and may never come back. Their death must not leave the ring without a majority.
	if 2*sliceutil.Count(want, func(id uint64) bool { return !hasJoined[id] }) > len(want) {
		candidate = func(id uint64) bool { return candidates[id] && hasJoined[id] }
		want = wantedVoters(nodes, m.id, m.votes, m.missed, candidate)
	}
	// A voter keeps its vote through a short absence. But a departing node must not leave the votes to a majority that is down.
	if len(nodes) < len(m.state.Topology.Nodes()) && 2*sliceutil.Count(want, m.isDown) >= len(want) {
		want = wantedVoters(nodes, m.id, m.votes, m.isDown, candidate)
	}
	for _, id := range want {
		if !m.votes(id) {
			add(raftpb.ConfChangeAddNode, id)
		}
	}
	for _, id := range m.members.Voters {
		// The leader does not demote itself. It must first transfer the leadership.
		if !slices.Contains(want, id) && id != m.id {
			add(raftpb.ConfChangeAddLearnerNode, id)
		}
	}
	if len(changes) == 0 && m.departs(m.disk.host) {
		m.handOver(nodes)
	}
	return changes
}

// departs reports whether a node must give up its vote before it leaves the cluster. That holds for a node that is being decommissioned.
// It also holds for this node, the leader, if it was declared dead, because it may be the only voter.
func (m *Machine) departs(node schema.UUID) bool {
	return m.state.leaves(node) || node == m.disk.host && m.state.IsLost(node)
}

// tooEarly reports whether a command must wait because it would remove a node that is still a Raft voter. After such a removal, the other
// nodes could need that node's vote without knowing its address.
func (m *Machine) tooEarly(c *Command) bool {
	if c.Move == nil || c.Move.Action != Advance || c.Move.Phase != Finishing {
		return false
	}
	x := m.state.Move(c.Move.Move)
	return x != nil && slices.ContainsFunc(x.Tokens, func(c TokenChange) bool {
		return m.departs(c.Node) && (m.votes(raftID(c.Node)) || len(m.members.GetVotersOutgoing()) > 0)
	})
}

// This method returns the Raft membership changes that drop the nodes which have left the cluster. Each removal is delayed, so that the
// departing node can first learn that it has left. If the leader itself has left, the method transfers the leadership.
func (m *Machine) removals(nodes []*ring.Node) (changes []*raftpb.ConfChangeSingle) {
	for _, id := range slices.Concat(m.members.GetVoters(), m.members.GetLearners()) {
		if slices.ContainsFunc(nodes, func(n *ring.Node) bool { return raftID(n.ID) == id }) {
			delete(m.leaving, id)
			continue
		}
		if m.leaving[id]++; m.leaving[id] < recently {
			continue
		}
		if id == m.id {
			m.handOver(nodes)
			continue
		}
		changes = append(changes, &raftpb.ConfChangeSingle{Type: raftpb.ConfChangeRemoveNode.Enum(), NodeId: &id})
	}
	return changes
}

// handOver transfers the leadership to another voter that is up and has caught up, if there is one.
func (m *Machine) handOver(nodes []*ring.Node) {
	candidates := m.candidates()
	for _, n := range nodes {
		if id := raftID(n.ID); id != m.id && m.votes(id) && candidates[id] {
			m.node.TransferLeader(id)
			return
		}
	}
}

func (m *Machine) votes(id uint64) bool { return slices.Contains(m.members.GetVoters(), id) }

// This method reports whether a member has been silent for so long that the member should stop being a Raft voter.
func (m *Machine) missed(id uint64) bool {
	return id != m.id && time.Duration(m.lastSeen[id])*tick > m.opts.Limits.Absence
}

// isDown reports whether a member does not answer now.
func (m *Machine) isDown(id uint64) bool {
	return slices.ContainsFunc(m.roll.others(), func(n *ring.Node) bool {
		return raftID(n.ID) == id && (m.lastSeen[id] >= recently || m.roll.isMissing(n))
	})
}

// candidates returns the members that are up and have nearly caught up.
func (m *Machine) candidates() map[uint64]bool {
	are := map[uint64]bool{}
	m.node.WithProgress(func(id uint64, _ raft.ProgressType, p tracker.Progress) {
		are[id] = p.Match > 0 && p.Match+16 > m.applied && m.lastSeen[id] < recently
	})
	return are
}

// wantedVoters picks the Raft voters. A cluster of one or two nodes gets one voter, a cluster of three or four gets three, and a larger
// cluster gets five. The function spreads the voters over data centers and racks, prefers current voters, and always keeps the leader.
//
// A voter that has been silent for too long stays a voter only while no other node can replace it. If fewer than five nodes are
// responsive, at most three voters are picked.
func wantedVoters(nodes []*ring.Node, leader uint64, votes, missed, candidate func(id uint64) bool) []uint64 {
	var left []*ring.Node
	present := 0
	for _, n := range nodes {
		if id := raftID(n.ID); votes(id) || candidate(id) {
			left = append(left, n)
			if !missed(id) {
				present++
			}
		}
	}
	count := 5
	switch {
	case len(left) < 3:
		count = 1
	case present < 5:
		count = 3
	}
	dcs, racks := map[string]int{}, map[[2]string]int{}
	// This function compares two nodes as candidates for the next voter.
	better := func(a, b *ring.Node) int {
		flag := func(ok bool) int {
			if ok {
				return 0
			}
			return 1
		}
		x, y := raftID(a.ID), raftID(b.ID)
		return slices.Compare(
			[]int{flag(x == leader), flag(!missed(x)), dcs[a.DC], racks[[2]string{a.DC, a.Rack}], flag(votes(x)), slices.Compare(a.ID[:], b.ID[:])},
			[]int{flag(y == leader), flag(!missed(y)), dcs[b.DC], racks[[2]string{b.DC, b.Rack}], flag(votes(y)), 0})
	}
	var want []uint64
	for len(want) < count && len(left) > 0 {
		n := slices.MinFunc(left, better)
		left = slices.DeleteFunc(left, func(x *ring.Node) bool { return x == n })
		dcs[n.DC]++
		racks[[2]string{n.DC, n.Rack}]++
		want = append(want, raftID(n.ID))
	}
	return want
}
