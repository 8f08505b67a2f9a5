package metadata

import (
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/helenusdb/helenus/cluster/messaging"
)

// A Raft message is encoded as the cluster id, the log's generation as a varint, and a raftpb.Message.

// snapshotTimeout is how long a member may take to receive a small snapshot.
const snapshotTimeout = 30 * time.Second

// longestRest is the longest pause between the leader's heartbeats to a learner, in ticks. It is a little shorter than the silence after
// which a learner counts as down. That leaves time to repeat a lost heartbeat.
const longestRest = recently - 5

// This method reports whether a message is a heartbeat that can be skipped. Only heartbeats to Raft learners qualify. A learner starts no
// election, so it needs heartbeats only to catch up, and to show the leader that it is up. A learner that has the whole log therefore gets
// fewer heartbeats, and the pauses grow with the number of learners. Otherwise the leader of 200 idle nodes would exchange 2,000 messages
// a second.
func (m *Machine) needless(msg *raftpb.Message) bool {
	learners := m.members.GetLearners()
	// If the heartbeat's commit index is the leader's last index, the learner has the whole log. Raft never sends a commit index above the
	// last entry that the receiver has confirmed.
	return msg.GetType() == raftpb.MsgHeartbeat && msg.GetCommit() == m.disk.last() &&
		m.lastSeen[msg.GetTo()] < min(len(learners)/4, longestRest) && slices.Contains(learners, msg.GetTo())
}

func (m *Machine) send(msg *raftpb.Message) {
	if m.needless(msg) || m.pace.muted && msg.GetType() == raftpb.MsgHeartbeat {
		return
	}
	sent := func(status raft.SnapshotStatus) {
		// Raft sends the member nothing else until it learns whether the snapshot has arrived.
		if msg.GetType() == raftpb.MsgSnap {
			m.node.ReportSnapshot(msg.GetTo(), status)
		}
	}
	addr, ok := m.address(msg.GetTo())
	if !ok || m.mayHaveForked(msg.GetTo()) {
		// The member has left, or must first answer a Discover request.
		sent(raft.SnapshotFailure)
		return
	}
	cluster, generation := m.joining, m.joiningAt
	if m.state != nil {
		cluster, generation = m.state.Cluster.ID, m.state.Generation
	}
	b := binary.AppendUvarint(append([]byte(nil), cluster[:]...), generation)
	b, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend(b, msg)
	if err != nil {
		m.opts.Log.Error("A message of the metadata log cannot be encoded", slog.Any("reason", err))
		sent(raft.SnapshotFailure)
		return
	}
	out := messaging.Message{Verb: messaging.RaftMessage, Body: b, Timeout: timeFor(len(b), electionTicks*tick)}
	if msg.GetType() != raftpb.MsgSnap {
		m.env.Call(addr, out, nil)
		return
	}
	out.Timeout = timeFor(len(b), snapshotTimeout)
	m.env.Call(addr, out, func(_ []byte, err error) {
		status := raft.SnapshotFinish
		if err != nil {
			status = raft.SnapshotFailure
		}
		sent(status)
		m.ready()
	})
}

// receive handles a message from another member.
func (m *Machine) receive(r *messaging.Request, reply func([]byte, error)) {
	err := m.take(r.From, r.Body)
	if reply != nil {
		reply(nil, err)
	} else if err != nil {
		m.opts.Log.Debug("A message for the metadata log was refused", slog.Any("from", r.From), slog.Any("reason", err))
	}
}

var (
	errForeign = errors.New("the message is of another cluster")
	errSilent  = errors.New("this node may have forgotten what it promised")
)

func (m *Machine) take(from netip.AddrPort, b []byte) (err error) {
	if err := m.absent(); err != nil {
		return err
	}
	if len(b) < 17 {
		return errors.New("the message is too short")
	}
	cluster := m.joining
	if m.state != nil {
		cluster = m.state.Cluster.ID
	}
	if string(b[:16]) != string(cluster[:]) {
		return errForeign
	}
	generation, n := binary.Uvarint(b[16:])
	if n <= 0 || m.state != nil && generation < m.state.Generation || m.state == nil && generation < m.joiningAt {
		return errors.New("the message is of an older log")
	}
	msg := new(raftpb.Message)
	if err := proto.Unmarshal(b[16+n:], msg); err != nil {
		return err
	}
	if msg.GetTo() != m.id {
		return errors.New("the message is for another node")
	}
	if m.silent() {
		return errSilent
	}
	m.joiningAt = generation
	if m.state != nil && generation > m.state.Generation {
		if err := m.restart(generation); err != nil {
			return err
		}
	}
	if m.state != nil && m.doubts(from, msg) {
		return errSilent
	}
	// Raft panics when one of its invariants is broken. Recover from that, because the node must keep serving data.
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%v", p)
			m.fail(err)
		}
	}()
	m.heard[msg.GetFrom()] = from
	m.lastSeen[msg.GetFrom()] = 0
	switch msg.GetType() {
	case raftpb.MsgApp, raftpb.MsgHeartbeat, raftpb.MsgSnap:
		if msg.GetTerm() >= m.disk.hard.GetTerm() {
			m.quiet, m.inContact, m.pace.contact = 0, true, m.env.Now()
		}
	case raftpb.MsgAppResp, raftpb.MsgHeartbeatResp:
		if m.leader == m.id {
			m.inContact, m.pace.contact = true, m.env.Now()
		}
	}
	m.step(m.node.Step(msg))
	return nil
}

// This method reports whether a Raft message must be dropped because this node may have been started from an old copy of its data folder.
// Election messages are accepted only from peers that have answered this node's Discover request, because that answer would reveal an old
// copy. A heartbeat is dropped if its commit index lies beyond the end of this node's log, which proves that the node has lost entries.
func (m *Machine) doubts(from netip.AddrPort, msg *raftpb.Message) bool {
	switch msg.GetType() {
	case raftpb.MsgPreVote, raftpb.MsgVote, raftpb.MsgPreVoteResp, raftpb.MsgVoteResp:
		if !m.roll.met[msg.GetFrom()] {
			m.roll.call(from)
			return true
		}
	case raftpb.MsgApp, raftpb.MsgSnap:
		// This node's folder may be an old copy from the time when it was the only node. If it accepted log entries now, it would learn
		// the ring and serve its ranges before finding out that it lacks rows.
		if m.life.Unwitnessed && !m.roll.met[msg.GetFrom()] {
			m.roll.call(from)
			return true
		}
	case raftpb.MsgHeartbeat:
		if msg.GetCommit() > m.disk.last() && msg.GetTerm() >= m.disk.hard.GetTerm() {
			m.older(0)
			return true
		}
	}
	return false
}

// This method discards this node's log in order to follow a newer generation of the log, which another node has recovered. The current
// state is kept until the new log's state arrives.
func (m *Machine) restart(generation uint64) error {
	m.opts.Log.Warn("The metadata log was recovered on another node: this node follows the new one", slog.Uint64("generation", generation))
	next := *m.state
	next.Generation = generation
	b, err := next.encode()
	if err != nil {
		return err
	}
	if err := m.disk.forget(b); err != nil {
		// The leader will send its message again.
		return err
	}
	m.state, m.members, m.applied, m.leader, m.alone = &next, nil, 0, 0, false
	return m.startRaft()
}

// startTicking runs Raft's clock while the log has other members.
func (m *Machine) startTicking() {
	if m.ticking || m.broken != nil || m.members != nil && len(m.members.Voters)+len(m.members.VotersOutgoing)+len(m.members.Learners) < 2 {
		return
	}
	m.ticking = true
	m.env.AfterFunc(m.nextTick(), m.tick)
}

func (m *Machine) tickOnce() {
	if m.leader == m.id {
		for _, ids := range [][]uint64{m.members.GetVoters(), m.members.GetLearners()} {
			// Count one more tick of silence for every member, including the members from which this leader has never received a message.
			for _, id := range ids {
				m.lastSeen[id]++
			}
		}
		m.governed = false
		m.node.Tick()
		m.ready()
		return
	}
	// Only advance Raft's clock. The code below starts elections, with a timeout that the simulator can seed.
	m.node.TickQuiesced()
	// A node that was removed from the cluster does not campaign.
	if m.quiet++; m.quiet >= m.patience && (m.state == nil || m.self() != nil) {
		m.quiet, m.patience = 0, m.drawPatience()
		m.step(m.node.Campaign())
	}
	m.ready()
}

// raftLogger forwards Raft's messages to the logger, mostly at debug level.
type raftLogger struct{ log *slog.Logger }

func (l raftLogger) Debug(...any)          {}
func (l raftLogger) Debugf(string, ...any) {}
func (l raftLogger) Info(...any)           {}

func (l raftLogger) Infof(format string, v ...any) {
	l.log.Debug("Raft: " + fmt.Sprintf(format, v...))
}
func (l raftLogger) Warning(v ...any) { l.log.Debug("Raft: " + fmt.Sprint(v...)) }
func (l raftLogger) Warningf(format string, v ...any) {
	l.log.Debug("Raft: " + fmt.Sprintf(format, v...))
}
func (l raftLogger) Error(v ...any)                 { l.log.Warn("Raft: " + fmt.Sprint(v...)) }
func (l raftLogger) Errorf(format string, v ...any) { l.log.Warn("Raft: " + fmt.Sprintf(format, v...)) }
func (l raftLogger) Fatal(v ...any)                 { panic(fmt.Sprint(v...)) }
func (l raftLogger) Fatalf(format string, v ...any) { panic(fmt.Sprintf(format, v...)) }
func (l raftLogger) Panic(v ...any)                 { panic(fmt.Sprint(v...)) }
func (l raftLogger) Panicf(format string, v ...any) { panic(fmt.Sprintf(format, v...)) }
