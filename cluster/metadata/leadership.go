package metadata

import (
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// leadership is a node's last contact with the leader of the log. It is published atomically, because the health monitor must be able to
// read it while the Machine's goroutine waits for a hung disk.
type leadership struct {
	heard time.Time
	// successors lists the other voters if this node is the leader.
	successors []netip.AddrPort
}

// noteLeadership is called at each tick, and publishes the time if the node has heard the leader since the last one. A leader must have
// heard a follower instead. A node that stays out of Raft on purpose misses no leader.
func (m *Machine) noteLeadership() {
	if !m.inContact && !m.decides() && !m.silent() && m.Stalled() == nil {
		return
	}
	l := &leadership{heard: m.env.Now()}
	if m.inContact && m.pace.owed > 1 {
		l.heard = m.pace.contact
	}
	if m.inContact = false; m.leader == m.id {
		for _, id := range m.members.GetVoters() {
			if at, known := m.address(id); known && id != m.id {
				l.successors = append(l.successors, at)
			}
		}
	}
	m.leadership.Store(l)
}

// Leadership reports whether this node is in contact with the leader. If this node is the leader, it also lists the nodes that could take
// its place. It never blocks.
func (s *Service) Leadership() (hearsLeader bool, successors []netip.AddrPort) {
	l := s.machine.leadership.Load()
	if l == nil || time.Since(l.heard) > recently*tick {
		return false, nil
	}
	return true, l.successors
}

// GiveWay hands the leadership to the first of the given voters that has all committed entries, if this node is the leader. A voter that
// lacks entries would have to get them over the very link that may be failing. GiveWay never blocks.
func (s *Service) GiveWay(voters []netip.AddrPort) {
	s.log.Post(func() {
		if m := s.machine; m.leader == m.id && m.absent() == nil && !m.silent() {
			var fit []*ring.Node
			status := m.node.Status()
			for _, at := range voters {
				fit = append(fit, sliceutil.Filter(m.View().Topology.Nodes(), func(n *ring.Node) bool {
					return n.Internode == at && status.Progress[raftID(n.ID)].Match >= status.GetCommit()
				})...)
			}
			m.handOver(fit)
			m.ready()
		}
	})
}
