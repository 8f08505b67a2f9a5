package metadata

import (
	"cmp"
	"encoding/json"
	"errors"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/event"
)

// A node that runs from an older copy of its folder has forgotten entries that it acknowledged and votes that it gave. That would break
// Raft's guarantees, so the node stays out of Raft (it is "silent") until it has relearned the log. The node asks so many voters that at
// least one of them must have every committed entry, and copies the most advanced of their logs. It also acts as if it had already voted
// in the newest term that those voters report.

const relearnAgain = 300 * time.Millisecond

// position describes how far a node's log has advanced. It is the answer to messaging.LogFetch.
type position struct {
	ID         uint64 `json:"id"` // in Raft
	Generation uint64 `json:"generation"`
	Term       uint64 `json:"term"`
	LastTerm   uint64 `json:"last_term"`
	Last       uint64 `json:"last"`
	Applied    uint64 `json:"applied"`
	Epoch      uint64 `json:"epoch"`
	// Silent is the time at which the node stopped taking part in Raft in order to copy the log from its peers. It is 0 if the node is not
	// doing that.
	Silent  int64    `json:"silent,omitempty"`
	Reunion *reunion `json:"reunion,omitempty"`
	// Log is a raftpb.Message with the state and the entries after it. Log is filled in only if the LogFetch request had a non-empty body.
	Log []byte `json:"log,omitempty"`

	at netip.AddrPort
}

// reunion describes a new Raft log that was started after all nodes were restored from snapshots, so that no node had a log. The field
// Silent maps each node's Raft id to the time at which that node stopped taking part in Raft. A node that has stayed out of Raft ever
// since cannot have forgotten a vote or an entry of the new log.
type reunion struct {
	Generation uint64           `json:"generation"`
	Silent     map[uint64]int64 `json:"silent"`
}

func (p *position) compare(q *position) int {
	return cmp.Or(cmp.Compare(p.Generation, q.Generation), cmp.Compare(p.LastTerm, q.LastTerm), cmp.Compare(p.Last, q.Last), cmp.Compare(p.Applied, q.Applied))
}

func (m *Machine) position() *position {
	p := &position{ID: m.id, Generation: m.state.Generation, Term: m.disk.hard.GetTerm(), Last: m.disk.last(), Applied: m.applied, Epoch: m.state.Epoch}
	p.Silent, p.Reunion = m.life.Silent, m.reunion
	// This cannot fail, because the term of the last entry is kept even after a compaction.
	p.LastTerm, _ = m.disk.storage.Term(p.Last)
	return p
}

// ownLog returns the current state as a snapshot, and the entries after it.
func (m *Machine) ownLog() (*raftpb.Message, error) {
	snapshot, err := source{m.disk.storage, m}.Snapshot()
	return &raftpb.Message{Snapshot: snapshot, Entries: m.disk.entriesAfter(m.applied)}, err
}

// This method handles a LogFetch request from a node that is copying the log from its peers.
func (m *Machine) fetched(r *messaging.Request, reply func([]byte, error)) {
	if reply == nil {
		return
	}
	if m.state == nil || m.broken != nil {
		reply(nil, cmp.Or(m.broken, errNoCluster))
		return
	}
	p := m.position()
	if len(r.Body) > 0 {
		log, err := m.ownLog()
		if err == nil {
			p.Log, err = proto.MarshalOptions{Deterministic: true}.Marshal(log)
		}
		if err != nil {
			reply(nil, err)
			return
		}
	}
	reply(json.Marshal(p))
}

// This method asks a node how far its log has advanced. If "whole" is true, it asks for the log itself too. The callback "done" gets nil
// if the node does not answer.
func (m *Machine) fetch(at netip.AddrPort, whole bool, done func(*position)) {
	out := messaging.Message{Verb: messaging.LogFetch, Timeout: discoverTimeout}
	if whole {
		out.Body, out.Timeout = []byte{1}, snapshotTimeout
	}
	m.env.Call(at, out, func(b []byte, err error) {
		p := &position{at: at}
		if err != nil || json.Unmarshal(b, p) != nil {
			p = nil
		}
		done(p)
	})
}

// silent reports whether this node must stay out of Raft for now.
func (m *Machine) silent() bool { return m.roll.opening() || m.life.Relearn }

// This method is called when the node turns out to run from an old copy of its data folder. It starts to copy the log from the peers. The
// parameter "beat" is a time at which the node ran, but which the folder does not record. It is 0 if no such time is known.
func (m *Machine) older(beat int64) {
	m.opts.Log.WarnContext(event.Strikes(event.Folder, nil), "This node's folder is an older copy: it catches up from the other nodes")
	// A failure to save is not fatal, because after a crash the peers reveal the older copy again.
	if err := m.life.lose(beat); err != nil {
		m.opts.Log.Warn("Cannot note that the folder is an older copy", slog.Any("reason", err))
	}
	if m.leader = 0; m.opts.Older != nil {
		m.opts.Older()
	}
	m.resume()
}

// Lost reports whether this node's folder was found to be an older copy, so that the node may lack rows.
func (m *Machine) Lost() bool { return m.life.Lost }

// Recouped makes Lost return false again. Call it once the node is certain to get its missing rows back, even after a crash.
func (m *Machine) Recouped() error {
	m.life.Lost = false
	return m.life.save()
}

// resume makes this node take part in Raft again. If the node's folder is an older copy, the node starts to copy the log from the peers
// instead.
func (m *Machine) resume() {
	switch {
	case m.roll.opening() || m.relearning || m.broken != nil:
	case m.life.Relearn:
		m.relearning = true
		m.relearn(1)
	default:
		if m.decides() && len(m.roll.met) == 0 && !m.opts.NoPeers {
			m.witnessed(false)
		}
		// The only voter becomes the leader at once. If the log was just recovered, the other nodes must hear from a leader to learn of
		// the new log.
		if m.decides() && m.state.Topology.Size() > 1 {
			m.step(m.node.Campaign())
		}
		m.tellAddresses()
	}
}

// relearn makes one attempt to get the log from the peers: it asks all nodes how far their logs have advanced, and copies the most
// advanced log.
func (m *Machine) relearn(round int) {
	at := m.roll.addresses()
	var heard []*position
	left := len(at) + 1
	take := func(p *position) {
		if p != nil {
			heard = append(heard, p)
		}
		if left--; left > 0 {
			return
		}
		// No peer has answered, and this node's log names it as the only voter. But that log may be out of date. So try again later if any
		// peer has answered earlier in this run.
		if len(heard) == 1 && m.decides() && len(m.roll.met) > 0 {
			m.conclude(round, nil, false)
			return
		}
		if m.life.Unwitnessed && slices.MaxFunc(heard, (*position).compare).Generation == m.state.Generation {
			m.endFork(round, heard[1:])
			return
		}
		if best := slices.MaxFunc(heard, (*position).compare); best.compare(m.position()) > 0 {
			m.fetch(best.at, true, func(p *position) { m.conclude(round, heard, p != nil && m.adopt(round, p)) })
			return
		}
		m.conclude(round, heard, true)
	}
	take(m.position())
	for _, a := range at {
		m.fetch(a, false, take)
	}
}

// This method ends one attempt to copy the log from the peers. If this node now has the most advanced log, and has heard from enough
// voters, it takes part in Raft again. Otherwise another attempt is scheduled.
func (m *Machine) conclude(round int, heard []*position, hasBest bool) {
	// The nodes may be in different generations of the log, if they were restored from snapshots that were taken at different times.
	all := append(heard, m.position())
	heard = slices.DeleteFunc(slices.Clone(all), func(p *position) bool { return p.Generation != m.state.Generation })
	unheard := slices.Concat(m.unheard(m.members.GetVoters(), heard), m.unheard(m.members.GetVotersOutgoing(), heard))
	if m.members == nil && hasBest {
		unheard = m.reunite(round, all)
	} else if r := m.reunion; r != nil && r.Generation == m.state.Generation && r.Silent[m.id] == m.life.Silent && m.life.Silent != 0 {
		unheard = nil
	}
	if !hasBest || len(unheard) > 0 || m.members == nil {
		if round%complainEvery == 0 {
			m.opts.Log.Warn("This node's folder is an older copy, so it does not vote until it has heard more of the other nodes. Start them. "+
				RecoverAdvice, slog.Any("missing", unheard))
		}
		m.relearnLater(round)
		return
	}
	term := m.disk.hard.GetTerm()
	for _, p := range heard {
		term = max(term, p.Term)
	}
	log, err := m.ownLog()
	if err == nil {
		err = m.rebase(log, term)
	}
	if err == nil {
		err = m.noteRelearned()
	}
	if err != nil {
		m.cannotRelearn(round, err)
		m.relearnLater(round)
		return
	}
	m.relearning = false
	m.opts.Log.Info("This node has the metadata log again", slog.Uint64("epoch", m.state.Epoch))
	m.resume()
	m.ready()
}

// relearnLater starts the next round after a delay.
func (m *Machine) relearnLater(round int) {
	if m.broken == nil {
		m.env.AfterFunc(relearnAgain, func() { m.relearn(round + 1) })
	}
}

// noteRelearned records on disk that the node has finished copying the log from its peers. If the write fails, the node stays out of Raft.
func (m *Machine) noteRelearned() error {
	l, old := m.life, m.life.lifeRecord
	l.Relearn, l.Silent, l.Unwitnessed = false, 0, false
	err := l.save()
	if err != nil {
		l.lifeRecord = old
	}
	return err
}

// This method handles a cluster in which no node has a log, because all nodes were restored from snapshots. Once all nodes have answered,
// the node with the newest state starts a new generation of the log. The result lists the addresses of the nodes that have not answered.
func (m *Machine) reunite(round int, heard []*position) (silent []netip.AddrPort) {
	for _, n := range m.roll.others() {
		if !m.state.IsLost(n.ID) && !slices.ContainsFunc(heard, func(p *position) bool { return p.ID == raftID(n.ID) }) {
			silent = append(silent, n.Internode)
		}
	}
	newest := slices.MaxFunc(heard, func(p, q *position) int {
		return cmp.Or(cmp.Compare(p.Generation, q.Generation), cmp.Compare(p.Epoch, q.Epoch), cmp.Compare(p.ID, q.ID))
	})
	if len(silent) > 0 || newest.ID != m.id {
		return silent
	}
	m.opts.Log.Warn("No node has a metadata log, so this one begins it anew", slog.Uint64("epoch", m.state.Epoch))
	snapshot, err := recovered(m.state, m.disk)
	if err == nil {
		// All nodes have answered, so choose the full set of voters at once. If this node were the only voter, the log would stop whenever
		// this node fails.
		staying := slices.DeleteFunc(slices.Clone(m.state.Topology.Nodes()), func(n *ring.Node) bool {
			return n.ID != m.disk.host && (m.state.IsLost(n.ID) || m.state.leaves(n.ID))
		})
		none, all := func(uint64) bool { return false }, func(uint64) bool { return true }
		snapshot.Metadata.ConfState.Voters = wantedVoters(staying, m.id, none, none, all)
		err = m.rebase(&raftpb.Message{Snapshot: snapshot}, snapshot.GetMetadata().GetTerm())
	}
	if err != nil {
		m.cannotRelearn(round, err)
		return nil
	}
	m.reunion = &reunion{m.state.Generation, map[uint64]int64{}}
	for _, p := range heard {
		m.reunion.Silent[p.ID] = p.Silent
	}
	return nil
}

// This method checks whether enough voters have answered this node's request for their logs. If so, it returns nil. Otherwise it returns
// the addresses of the voters that have not answered.
//
// There are too few answers if the missing voters and this node together form a majority. That majority could have committed an entry that
// no answering node has.
func (m *Machine) unheard(voters []uint64, heard []*position) (at []netip.AddrPort) {
	if !slices.Contains(voters, m.id) {
		return nil
	}
	for _, id := range voters {
		if id != m.id && !slices.ContainsFunc(heard, func(p *position) bool { return p.ID == id }) {
			a, _ := m.address(id)
			at = append(at, a)
		}
	}
	if len(at)+1 <= len(voters)/2 {
		return nil
	}
	return at
}

// adopt replaces this node's log with the more advanced log in p, and reports whether it did so.
func (m *Machine) adopt(round int, p *position) bool {
	log := new(raftpb.Message)
	if proto.Unmarshal(p.Log, log) != nil || p.compare(m.position()) <= 0 {
		return false
	}
	term := p.Term
	if p.Generation == m.state.Generation {
		term = max(term, m.disk.hard.GetTerm())
	}
	// This node has applied more entries than the other node, and its state must not go back. So use this node's own state as the
	// snapshot.
	if p.Generation == m.state.Generation && p.Applied < m.applied {
		own, err := m.ownLog()
		if err != nil {
			return false
		}
		log.Snapshot, log.Entries = own.Snapshot, slices.DeleteFunc(log.Entries, func(e *raftpb.Entry) bool { return e.GetIndex() <= m.applied })
	}
	if err := m.rebase(log, term); err != nil {
		m.cannotRelearn(round, err)
		return false
	}
	m.reunion = cmp.Or(p.Reunion, m.reunion)
	return true
}

// rebase restarts Raft from a snapshot and the entries after it. It records that the node has voted for itself in the given term, so that
// the node cannot vote for another node in that term.
func (m *Machine) rebase(log *raftpb.Message, term uint64) error {
	if len(log.GetSnapshot().GetData()) == 0 {
		return errors.New("a log without a state")
	}
	if err := m.disk.folder.StepUp(versionOf(log.Entries, log.Snapshot)); err != nil {
		return err
	}
	log.Term, log.Vote, log.Commit = &term, new(m.id), log.Snapshot.GetMetadata().Index
	if err := m.disk.adopt(log); err != nil {
		return err
	}
	if err := m.install(log.Snapshot); err != nil {
		m.fail(err)
		return err
	}
	m.leader, m.alone = 0, false
	return m.startRaft()
}
