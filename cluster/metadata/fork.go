package metadata

import (
	"cmp"
	"log/slog"
	"maps"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/helenusdb/helenus/cql/schema"
)

// The only voter decides while the other nodes are down, so it cannot know that its folder is an older copy. Its log then
// forks from theirs. Raft cannot mend that, so the log begins anew: from their state, unless the voter has seen more
// changes of the schema and no fewer nodes.

// witnessed notes whether a member has vouched for this node's folder. A node without others has nothing to write down.
func (m *Machine) witnessed(is bool) {
	if m.life.Unwitnessed != is {
		return
	}
	switch m.life.Unwitnessed = !is; {
	case len(m.state.Topology.Nodes()) < 2:
	case is:
		_ = m.life.save() // the next beat tries again, and tells of a failure
	default:
		m.persist(m.life.save)
	}
}

// mayHaveForked reports whether a member must not get this node's entries before it has told what it knows.
func (m *Machine) mayHaveForked(member uint64) bool {
	return m.life.Unwitnessed && !m.roll.met[member] &&
		slices.ContainsFunc(slices.Collect(maps.Keys(m.life.Seen)), func(id schema.UUID) bool { return raftID(id) == member })
}

// endFork ends the silence of a node whose log has forked from that of the others.
func (m *Machine) endFork(round int, others []*position) {
	others = slices.DeleteFunc(others, func(p *position) bool { return p.Generation != m.state.Generation })
	if len(others) == 0 {
		m.conclude(round, nil, false)
		return
	}
	best := slices.MaxFunc(others, func(p, q *position) int { return cmp.Compare(p.Epoch, q.Epoch) })
	m.fetch(best.at, true, func(p *position) { m.conclude(round, nil, p != nil && m.beginAnew(round, p)) })
}

// beginAnew starts the next generation from this node's state or from another's, and reports whether it did.
func (m *Machine) beginAnew(round int, other *position) bool {
	log := new(raftpb.Message)
	if proto.Unmarshal(other.Log, log) != nil {
		return false
	}
	theirs, err := decodeState(log.GetSnapshot().GetData(), m.opts.Base)
	if err != nil || theirs.Generation != m.state.Generation {
		return false
	}
	kept := *theirs
	if m.state.Schema.Epoch > theirs.Schema.Epoch && len(m.state.Topology.Nodes()) >= len(theirs.Topology.Nodes()) {
		kept = *m.state
	}
	kept.Epoch = max(theirs.Epoch, m.state.Epoch) + 1
	m.opts.Log.Warn("This node ran from an older copy while the others were down. The cluster goes on with the longer history of the schema: "+
		"check it. Tables of the other history keep their files", slog.Bool("own_history", kept.Schema == m.state.Schema))
	snapshot, err := recovered(&kept, m.disk)
	if err == nil {
		err = m.rebase(&raftpb.Message{Snapshot: snapshot}, snapshot.GetMetadata().GetTerm())
	}
	if err != nil {
		m.cannotRelearn(round, err)
	}
	return err == nil
}
