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

// The metadata log can fork if it has only one voter, because that voter commits entries even while all other nodes are down. If the voter
// was then started from an old copy of its data folder, no peer is there to notice. Its log diverges from the other nodes' logs.
//
// Raft cannot repair a fork, so the log is begun anew, as a new generation. The new generation normally starts from the other nodes'
// state. It starts from the voter's state only if the voter has seen more schema changes and at least as many nodes.

// This method records whether a peer has confirmed, during the current run, that this node's data folder is not an old copy. A node
// without peers does not save that fact to disk.
func (m *Machine) witnessed(is bool) {
	if m.life.Unwitnessed != is {
		return
	}
	switch m.life.Unwitnessed = !is; {
	case len(m.state.Topology.Nodes()) < 2:
	case is:
		// The error is ignored, because the file is saved again periodically, and that save reports a failure.
		_ = m.life.save()
	default:
		m.persist(m.life.save)
	}
}

// mayHaveForked reports whether this node's log may have forked from the log of the given member. A fork is possible until some peer has
// confirmed that this node's folder is not an older copy. If the result is true, this node must send no Raft messages to that member until
// the member has answered a Discover request.
func (m *Machine) mayHaveForked(member uint64) bool {
	return m.life.Unwitnessed && !m.roll.met[member] &&
		slices.ContainsFunc(slices.Collect(maps.Keys(m.life.Seen)), func(id schema.UUID) bool { return raftID(id) == member })
}

// endFork resolves a fork between this node's log and the other nodes' logs, so that this node can take part in Raft again. It fetches the
// log with the highest epoch from the other nodes, and starts a new generation of the log.
func (m *Machine) endFork(round int, others []*position) {
	others = slices.DeleteFunc(others, func(p *position) bool { return p.Generation != m.state.Generation })
	if len(others) == 0 {
		m.conclude(round, nil, false)
		return
	}
	best := slices.MaxFunc(others, func(p, q *position) int { return cmp.Compare(p.Epoch, q.Epoch) })
	m.fetch(best.at, true, func(p *position) { m.conclude(round, nil, p != nil && m.beginAnew(round, p)) })
}

// beginAnew starts the next generation of the log after a fork, and reports whether it succeeded. The generation starts from the other
// node's state, unless this node's state has a newer schema and at least as many nodes.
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
