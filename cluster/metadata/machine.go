package metadata

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"path"
	"slices"
	"sync/atomic"
	"time"

	"go.etcd.io/raft/v3"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/internal/invariant"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Env gives a Machine its clock, network and random numbers. It never runs two callbacks at once.
type Env interface {
	Now() time.Time
	AfterFunc(d time.Duration, f func()) (stop func())
	Rand() *rand.Rand
	Call(to netip.AddrPort, m messaging.Message, done func(reply []byte, err error))
	Handle(v messaging.Verb, f messaging.Handler)
}

// Options configure a Machine. FS, Path, Base, Self and Log must be set.
type Options struct {
	FS   vfs.FS
	Path string // the log's file
	// Folder is the data folder that holds the file.
	Folder *format.Folder
	// Wall reads the wall clock, which is used to record when the node ran (see life.go). If it is nil, the Env's clock is used.
	Wall func() time.Time
	// Background runs a write to the disk on another goroutine, and then passes its result to "done" on the Machine's goroutine. If it is
	// nil, the Machine waits for the write.
	Background func(work func() error, done func(error))
	// Base is the schema of a new node.
	Base *schema.Snapshot
	// Self is this node's registration. The host id is read from disk or generated.
	Self Register
	// Seeds lists the addresses at which a node looks for its cluster, in the configured order. A zero address stands for a name that does
	// not resolve. Only a seed founds a new cluster.
	Seeds []netip.AddrPort
	// SeedsByName says that the seeds were configured with a host name.
	SeedsByName bool
	// NamedSeeds, unless nil, returns the addresses to which those names lead now. It must not block.
	NamedSeeds func() []netip.AddrPort
	// Rejoins says that a cluster has just removed this node, which now starts with a new folder. It joins the cluster that calls it.
	Rejoins bool
	// Listen is how long a new node waits before it founds a new cluster. The wait gives the members of an existing cluster time to
	// contact the node.
	Listen time.Duration
	// NoPeers says that the node has no network.
	NoPeers bool
	// JoinWithoutData lets a new node enter the ring without first copying its share of the data.
	JoinWithoutData bool
	// StayOutside registers a new node without tokens, even if the cluster has no data.
	StayOutside bool
	// Replace is the address of the dead node that a new node replaces, or the zero value.
	Replace netip.AddrPort
	// StableName is a name that the platform gives to only one node at a time, or "". A new node replaces the dead node that had the same
	// name. A node with a stable name founds a cluster only when all seeds answer, because a silent seed may belong to the real cluster.
	StableName string
	// StayInDefaultRack applies to a new node that has a StableName. If all nodes of its data center are in rack1, the node joins rack1
	// too, whatever rack it was given.
	StayInDefaultRack bool
	// ChecksLogins says that clients log in, so that the cluster needs its roles.
	ChecksLogins bool
	// Admission may be nil.
	Admission Admission
	// AuthFollowsRing is the value of State.AuthFollowsRing in a cluster that this node founds.
	AuthFollowsRing bool
	// RackUnknown says that the node has the default rack only because it could not find out its zone.
	RackUnknown bool
	// RackNamed says that the operator has asked for the rack by name, even if it is the default one.
	RackNamed bool
	// HasInitFiles makes a cluster that this node founds begin at the stage InitStatements.
	HasInitFiles bool
	// HasData reports whether this node may hold data that a new node must copy.
	HasData func(*schema.Snapshot) bool
	// HasRows reports whether this node may hold rows of a user's table. No call from another cluster stops such a node.
	HasRows func(*schema.Snapshot) bool
	// Joining, if set, receives the cluster id as soon as it is known, before any other request is sent.
	Joining func(cluster schema.UUID)
	// Applied is called with each new state in order, and with the schema events that led to it. The new state has the nodes' addresses as
	// View returns them.
	Applied func(old, next *State, events []schema.Event)
	// Moved is called with the result of View whenever a node is found at a new address. Moved and all later callbacks in this struct may
	// be nil.
	Moved func(view *State)
	// Up reports whether a member can be reached. The Machine immediately starts to search for a member that cannot be reached.
	Up func(*ring.Node) bool
	// Older is called when the node's folder turns out to be an older copy. See Machine.Lost.
	Older func()
	// Halt is called with the reason when this node must stop.
	Halt func(error)
	// Writes, unless nil, returns a number that changes with each write to the node's data. While neither the data nor the metadata change,
	// an older copy of the folder would lack nothing, so the node saves no beats. Writes must not block.
	Writes func() uint64
	Log    *slog.Logger
	Limits Limits
}

// These constants set Raft's timing. An election starts when the leader has been silent for a random time between electionTicks and
// 2*electionTicks ticks.
const (
	tick           = 100 * time.Millisecond
	electionTicks  = 10
	heartbeatTicks = 2
)

// Machine runs the log on one node. It is not safe for concurrent use, and its methods do not block.
type Machine struct {
	env  Env
	opts Options
	disk *disk
	// id is this node's id in Raft.
	id     uint64
	node   *raft.RawNode
	state  *State // nil until the node has a cluster
	leader uint64
	// This field is the Raft membership as of the last applied entry.
	members *raftpb.ConfState
	// This field is the index of the last applied entry.
	applied uint64
	// This flag is set if this node has always been the only member. All its log entries then count as committed.
	alone bool
	// The field "quiet" counts the ticks since the leader's last message. The field "patience" is the election timeout, in ticks. An
	// election starts when the count reaches the timeout.
	quiet, patience int
	ticking         bool
	pace            pace
	settling        bool // the timer of compactLater runs
	// inContact is true if the leader, or a follower of this leader, has been heard since the last tick.
	inContact  bool
	leadership atomic.Pointer[leadership]
	// lastSeen counts the ticks since each member's last message. The leader keeps these counts.
	lastSeen map[uint64]int
	// This is the highest log index that may contain a change of the Raft membership. The next such change must wait until that index is
	// applied, because Raft would otherwise replace the change with an empty entry.
	reshaped uint64
	// This map delays the removal of departed nodes from the Raft membership. For each such node, it counts the calls of Machine.govern
	// since the node left the cluster. Only the leader uses the map.
	leaving map[uint64]int
	// This flag is set if nothing has changed since Machine.govern last checked the Raft membership.
	governed bool
	// This set holds the commands that this node has appended as leader and not yet applied.
	proposed map[schema.UUID]bool
	waiting  map[schema.UUID]func(Outcome)
	// This map holds the address from which each member sent its last message. An entry is kept until the metadata have that address. The
	// metadata may lack the address because the member has just moved there, or because the member joined while this node was down.
	heard map[uint64]netip.AddrPort
	// This field is the id of the cluster that this new node has asked to join.
	joining schema.UUID
	// This field is the generation of the log that this new node has asked to join.
	joiningAt uint64
	// This callback runs once this new node is a member.
	joined func(error)
	// This error is set after a failure that retrying cannot fix. The node then takes no further part in the log.
	broken error
	stall  stall
	// This flag is set during a call of Machine.ready, so that nested calls can be detected.
	running bool

	life      *life
	roll      *roll
	namesakes *namesakes
	// The field "view" caches the result of Machine.View: the metadata, with each node at the address where it was last found. The field
	// "viewed" is the State from which that result was computed. The cache is valid as long as that State is the current one.
	view, viewed *State
	searching    *search // nil unless the node was new at its start
	// founded is set if this run of the node founded the cluster.
	founded bool
	// hadRival is set if this run of the node has removed the mark lifeRecord.Rival.
	hadRival bool
	// This flag is set while this node's proposal to update its own addresses is pending.
	telling    bool
	relearning bool
	// The field "summed" is the topology for which the members' checksum was last computed, and "sum" is that checksum. See card.Members.
	summed *ring.Topology
	sum    uint64
	// reunion is set only if all nodes were restored from snapshots, so that no node had a Raft log. It then describes the new log that
	// was started during this run.
	reunion *reunion
	halted  error
}

// New opens the log. If the node has been in a cluster before, State is available at once.
func New(env Env, o Options) (*Machine, error) {
	d, err := openDisk(o.FS, o.Path, o.Folder, func() schema.UUID { return marked(randomUUID(env.Rand()), o.StableName) })
	if err != nil {
		return nil, fmt.Errorf("metadata log: %w", err)
	}
	o.Self.Node.ID = d.host
	o.Limits.fill()
	if o.Wall == nil {
		o.Wall = env.Now
	}
	m := &Machine{env: env, opts: o, disk: d, id: raftID(d.host), waiting: map[schema.UUID]func(Outcome){},
		lastSeen: map[uint64]int{}, proposed: map[schema.UUID]bool{}, heard: map[uint64]netip.AddrPort{}, leaving: map[uint64]int{}}
	if m.life, err = openLife(o.FS, path.Dir(o.Path), d.host, o.Wall()); err == nil {
		m.life.started = env.Now()
		err = m.load()
	}
	if err != nil {
		return nil, errors.Join(err, d.journal.Close())
	}
	m.roll, m.namesakes = newRoll(m), &namesakes{m: m, watched: map[netip.AddrPort]*watch{}}
	if m.opts.Joining == nil {
		m.opts.Joining = func(schema.UUID) {}
	}
	if m.state != nil {
		m.opts.Joining(m.state.Cluster.ID)
	}
	m.listen()
	m.ready()
	m.reviewRival()
	return m, nil
}

// load restores the state of the previous run.
func (m *Machine) load() error {
	d := m.disk
	snapshot, err := d.storage.Snapshot()
	switch {
	case err != nil:
		return err
	case len(snapshot.GetData()) > 0:
		if err := m.restore(snapshot); err != nil {
			return err
		}
		// In what is left of a log, this node may still be the only voter. It would commit entries of its own where the others have theirs.
		if at := m.life.Reached; at.Generation == m.state.Generation && at.Index > d.last() {
			m.opts.Log.WarnContext(event.Strikes(event.Folder, nil), "This node's folder is an older copy, or its metadata log was cut short: it catches up from the other nodes")
			if err := m.life.lose(0); err != nil {
				return err
			}
		}
		alone := d.aloneUntil()
		if m.alone = alone == d.last(); alone > d.hard.GetCommit() {
			d.hard.Commit = &alone
			if err := d.storage.SetHardState(d.hard); err != nil {
				return err
			}
		}
	case d.state != nil:
		if m.state, err = decodeState(d.state, m.opts.Base); err != nil {
			return err
		}
		if err := m.life.lackLog(); err != nil {
			return err
		}
	}
	return m.startRaft()
}

// raftID returns a node's id in Raft: the first half of its random host id. Registration rejects collisions.
func raftID(host schema.UUID) uint64 { return binary.BigEndian.Uint64(host[:]) | 1 }

func (m *Machine) restore(s *raftpb.Snapshot) error {
	state, err := decodeState(s.GetData(), m.opts.Base)
	if err != nil {
		return fmt.Errorf("metadata log, snapshot: %w", err)
	}
	m.state, m.members, m.applied = state, s.GetMetadata().GetConfState(), s.GetMetadata().GetIndex()
	return nil
}

func (m *Machine) startRaft() error {
	var err error
	m.node, err = raft.NewRawNode(&raft.Config{
		ID: m.id, ElectionTick: electionTicks, HeartbeatTick: heartbeatTicks, Storage: source{m.disk.storage, m}, Applied: m.applied,
		MaxSizePerMsg: m.opts.Limits.Message, MaxInflightMsgs: 64, MaxInflightBytes: m.opts.Limits.Sent,
		MaxUncommittedEntriesSize: m.opts.Limits.Uncommitted, CheckQuorum: true, PreVote: true, DisableProposalForwarding: true,
		Logger: raftLogger{m.opts.Log},
	})
	m.patience = m.drawPatience()
	// Drop the pending disk writes, because they belong to the previous Raft instance.
	m.stall.steps = nil
	return err
}

// This type is the storage from which Raft reads the log. Its snapshot is always the current state, because an older snapshot would not
// list a joining node as a member.
type source struct {
	*raft.MemoryStorage
	m *Machine
}

// Snapshot implements raft.Storage.
func (s source) Snapshot() (*raftpb.Snapshot, error) {
	m := s.m
	if m.state == nil || m.members == nil {
		return nil, raft.ErrSnapshotTemporarilyUnavailable
	}
	b, err := m.state.encode()
	if err != nil {
		return nil, err
	}
	term, err := s.Term(m.applied)
	if err != nil {
		return nil, err
	}
	return &raftpb.Snapshot{Data: b, Metadata: &raftpb.SnapshotMetadata{Index: new(m.applied), Term: &term, ConfState: m.members}}, nil
}

// drawPatience picks a random election timeout in ticks. Raft's own random timeout is not used, because the simulator must be able to seed
// the choice.
func (m *Machine) drawPatience() int { return electionTicks + m.env.Rand().IntN(electionTicks) }

// HostID returns the id of this node.
func (m *Machine) HostID() schema.UUID { return m.disk.host }

// State returns the newest state, or nil while the node has no cluster.
func (m *Machine) State() *State { return m.state }

// View returns the newest state, with each node at the address where it was last found. Those addresses may be newer than the ones that
// Machine.State returns, because the log can record an address only while a majority of the voters is up.
func (m *Machine) View() *State {
	if m.viewed != m.state {
		m.view, m.viewed = m.state.at(m.roll.found), m.state
	}
	return m.view
}

// This method updates the cached result of View after a node was found at a new address. If an address in that result has changed, it
// calls Options.Moved.
func (m *Machine) moved(host schema.UUID) {
	delete(m.heard, raftID(host))
	old, next := m.View(), m.state.at(m.roll.found)
	if slices.EqualFunc(old.Topology.Nodes(), next.Topology.Nodes(), func(a, b *ring.Node) bool { return placeOf(a) == placeOf(b) }) {
		return
	}
	if m.view = next; m.opts.Moved != nil {
		m.opts.Moved(next)
	}
}

// halt ends this node's part in the cluster.
func (m *Machine) halt(err error) {
	m.halted, m.broken = err, err
	if m.roll.opening() {
		m.roll.finishOpening()
	} else if m.opts.Halt != nil {
		m.opts.Halt(err)
	}
}

// Close closes the log's file.
func (m *Machine) Close() error { return m.disk.close() }

// listen registers the handlers for the requests of other nodes.
func (m *Machine) listen() {
	m.env.Handle(messaging.RaftMessage, m.receive)
	m.env.Handle(messaging.LogPropose, func(r *messaging.Request, reply func([]byte, error)) {
		c, err := decodeCommand(r.Body)
		if err != nil {
			if reply != nil {
				reply(nil, err)
			}
			return
		}
		// The sender wants no reply, because it learns the outcome from the log.
		if reply == nil {
			m.offer(c, r.Body)
			return
		}
		if reason := m.state.withheld(c.Bootstrap); reason != "" {
			reply(json.Marshal(&Outcome{Command: c.ID, Refused: reason, Stale: true}))
			return
		}
		m.propose(c, false, func(o Outcome) {
			b, err := json.Marshal(&o)
			reply(b, err)
		})
		// After joinTimeout the sender has given up or retried, so stop waiting.
		m.env.AfterFunc(joinTimeout, func() { m.Forget(c.ID) })
	})
	m.env.Handle(messaging.Discover, m.discovered)
	m.env.Handle(messaging.LogFetch, m.fetched)
}

// This method must be called with the result of each call into Raft. It logs the error, if any, and then processes Raft's pending work. It
// ignores the error for a dropped proposal, because proposals are retried.
func (m *Machine) step(err error) {
	if err != nil && !errors.Is(err, raft.ErrProposalDropped) {
		m.opts.Log.Debug("Raft refused a step", slog.Any("reason", err))
	}
	m.ready()
}

// This method processes Raft's pending work: it persists entries, sends messages, and applies committed entries.
func (m *Machine) ready() {
	if m.running {
		// This is a nested call. The loop of the outer call picks up the new work.
		return
	}
	m.running = true
	defer func() { m.running = false }()
	for m.absent() == nil && (m.node.HasReady() || m.govern()) {
		rd := m.node.Ready()
		m.persist(func() error {
			if err := m.keep(&rd); err != nil {
				return err
			}
			if err := m.handle(rd); err != nil {
				m.fail(err)
			}
			return nil
		})
	}
	m.startTicking()
}

// This method sends the messages of a raft.Ready and applies its committed entries. The caller must first write the raft.Ready to disk
// with Machine.keep.
func (m *Machine) handle(rd raft.Ready) error {
	if rd.SoftState != nil && rd.Lead != m.leader {
		m.leader = rd.Lead
		m.reshaped, _ = m.disk.storage.LastIndex() // never fails
		clear(m.lastSeen)
		clear(m.proposed)
	}
	for _, msg := range rd.Messages {
		m.send(msg)
	}
	if !raft.IsEmptySnap(rd.Snapshot) {
		if err := m.install(rd.Snapshot); err != nil {
			return err
		}
	}
	for _, e := range rd.CommittedEntries {
		if err := m.apply(e); err != nil {
			return err
		}
	}
	m.node.Advance(rd)
	return m.compact(m.opts.Limits.Rewrite)
}

// This method writes the parts of a raft.Ready that must be on disk before anything is sent or applied. That includes the commit index,
// because applying an entry changes other files. A log with a single member need not store the commit index, because all its entries count
// as committed.
func (m *Machine) keep(rd *raft.Ready) error {
	snapshot := rd.Snapshot
	if raft.IsEmptySnap(snapshot) {
		snapshot = nil
	}
	if slices.ContainsFunc(rd.Entries, func(e *raftpb.Entry) bool { return e.GetType() != raftpb.EntryNormal }) {
		m.alone = false
	}
	if !rd.MustSync && snapshot == nil && (m.alone || len(rd.CommittedEntries) == 0) {
		if rd.HardState != nil {
			m.disk.hard = rd.HardState
		}
		return nil
	}
	if err := m.disk.folder.StepUp(versionOf(rd.Entries, snapshot)); err != nil {
		return err
	}
	return m.disk.save(rd.HardState, rd.Entries, snapshot)
}

// versionOf returns the format version that is needed to store the entries and the snapshot. Moves need V2, a migration needs V6, a feed
// needs V10, and a Step names the version that it needs.
func versionOf(entries []*raftpb.Entry, snapshot *raftpb.Snapshot) format.Version {
	v := format.V1
	var is struct {
		Bootstrap, Move *struct{}
		Migration, Feed *struct{}
		Spread          bool
		LastMove        uint64 `json:"last_move"`
		Lost            []struct{}
		Format          format.Version
	}
	note := func(b []byte) {
		if len(b) > 0 && json.Unmarshal(b, &is) == nil {
			if v = max(v, is.Format); is.Bootstrap != nil || is.Move != nil || is.Spread || is.LastMove > 0 || is.Lost != nil {
				v = max(v, format.V2)
			}
			if is.Migration != nil {
				v = max(v, format.V6)
			}
			if is.Feed != nil {
				v = max(v, format.V10)
			}
		}
	}
	note(snapshot.GetData())
	for _, e := range entries {
		if e.GetType() == raftpb.EntryNormal {
			note(e.Data)
			if c, err := decodeCommand(e.Data); err == nil && c.Schema != nil && c.Schema.Step != nil {
				v = max(v, c.Schema.Step.Format)
			} else if err == nil && c.Feed != nil && c.Feed.Step != nil {
				v = max(v, c.Feed.Step.Format)
			}
		}
	}
	return v
}

func (m *Machine) fail(err error) {
	m.broken = fmt.Errorf("metadata log: %w", err)
	m.opts.Log.ErrorContext(event.Begins(event.MetadataLog, err), "The metadata log failed: this node takes no part in it until it is started again", slog.Any("reason", err))
}

// install applies a snapshot that the leader sent in place of compacted entries.
func (m *Machine) install(s *raftpb.Snapshot) error {
	old := m.state
	if err := m.restore(s); err != nil {
		return err
	}
	// Forget the addresses from which members have sent messages, because the snapshot has newer addresses.
	clear(m.heard)
	m.publish(old, eventsBetween(old, m.state))
	for _, o := range m.state.outcomes.all() {
		m.answerProposer(o)
	}
	return nil
}

// This method applies a committed entry. An entry from a later version of Helenus stops the log on this node until the node is upgraded.
// Skipping the entry would make this node's state diverge.
func (m *Machine) apply(e *raftpb.Entry) error {
	invariant.Check(e.GetIndex() == m.applied+1, "entry %d of the metadata log follows entry %d", e.GetIndex(), m.applied)
	m.applied, m.governed = e.GetIndex(), false
	switch e.GetType() {
	case raftpb.EntryConfChange, raftpb.EntryConfChangeV2:
		var cc raftpb.ConfChangeV2
		if err := proto.Unmarshal(e.Data, &cc); err != nil {
			return fmt.Errorf("entry %d: %w", m.applied, err)
		}
		// Clear the old members first. While ApplyConfChange runs, Raft may already use the new members and ask for a snapshot. That
		// snapshot must not list the old members.
		m.members = nil
		m.members = m.node.ApplyConfChange(&cc)
		if m.life.reach(logPlace{m.state.Generation, m.applied}) {
			_ = m.life.save() // the file is saved again periodically, and that save reports a failure
		}
		return nil
	}
	if len(e.Data) == 0 {
		// The entry is a new leader's first entry, or a membership change that Raft dropped because an earlier one was pending.
		return nil
	}
	c, err := decodeCommand(e.Data)
	if err != nil {
		return fmt.Errorf("entry %d is not understood: %w", m.applied, err)
	}
	delete(m.proposed, c.ID)
	old := m.state
	next, o := old.apply(c)
	m.state = next
	if c.Register != nil {
		delete(m.heard, raftID(c.Register.Node.ID))
	}
	if c.Bootstrap != nil {
		delete(m.heard, raftID(c.Bootstrap.Node.ID))
	}
	var events []schema.Event
	if c.Schema != nil {
		events = c.Schema.Events
	}
	m.publish(old, events)
	m.answerProposer(o)
	return nil
}

// publish announces a new state, unless the only commands since the old state were rejected.
func (m *Machine) publish(old *State, events []schema.Event) {
	if old == nil || old.Epoch != m.state.Epoch || old.Generation != m.state.Generation {
		if old != nil {
			m.roll.follow(old, m.state)
		}
		if m.opts.Applied != nil {
			m.opts.Applied(old, m.View(), events)
		}
		m.roll.start()
		m.tellAddresses()
	}
	if m.joined != nil && m.self() != nil {
		done := m.joined
		m.joined = nil
		done(nil)
	}
}

func (m *Machine) answerProposer(o Outcome) {
	if done := m.waiting[o.Command]; done != nil {
		delete(m.waiting, o.Command)
		done(o)
	}
}

// The log file is rewritten only after it has grown by at least 1/rewritePart of the state's size. So the average cost for each change
// stays the same, however large the state is.
const rewritePart = 2

// A log that has not changed for settleTime is rewritten after only 1/settledPart of Limits.Rewrite. The members have caught up by then,
// and a start need not replay the changes of many months.
const settleTime, settledPart = 30 * time.Second, 32

func (m *Machine) hasGrown(growth int) bool {
	return m.disk.grown >= max(growth, m.disk.size/rewritePart) && m.state != nil && m.members != nil
}

// compactLater compacts the log once it has stopped changing, if that is worthwhile.
func (m *Machine) compactLater() {
	growth, last := m.opts.Limits.Rewrite/settledPart, m.disk.last()
	if m.settling || !m.hasGrown(growth) || m.applied <= m.disk.snapshotAt() {
		return
	}
	m.settling = true
	m.env.AfterFunc(settleTime, func() {
		if m.settling = false; m.absent() != nil || m.silent() || m.disk.last() != last {
			m.compactLater()
		} else if err := m.compact(growth); err != nil {
			m.fail(err)
		}
	})
}

// Once the log file has grown by the given bytes, this method replaces the applied entries with a snapshot and rewrites the file. If no
// entry was applied since the last snapshot, that snapshot is kept.
func (m *Machine) compact(growth int) error {
	if !m.hasGrown(growth) {
		m.compactLater()
		return nil
	}
	if m.applied > m.disk.snapshotAt() {
		b, err := m.state.encode()
		if err != nil {
			return err
		}
		if err := m.disk.compact(m.applied, m.members, b); err != nil {
			return err
		}
	}
	if err := m.disk.shrink(); err != nil {
		m.opts.Log.Warn("The file of the metadata log cannot be made smaller now", slog.Any("reason", err))
	}
	return nil
}

// This method returns a member's address. It prefers the address from which the member's last message came, unless the member has been
// silent for a while.
func (m *Machine) address(id uint64) (netip.AddrPort, bool) {
	if addr, ok := m.heard[id]; ok && m.lastSeen[id] < recently {
		return addr, true
	}
	if m.state != nil {
		for _, n := range m.View().Topology.Nodes() {
			if raftID(n.ID) == id {
				return n.Internode, true
			}
		}
	}
	return netip.AddrPort{}, false
}

// self returns this node's record in the state, or nil.
func (m *Machine) self() *ring.Node {
	if m.state == nil {
		return nil
	}
	return m.state.Node(m.disk.host)
}

// randomUUID returns a version 4 UUID.
func randomUUID(r *rand.Rand) (u schema.UUID) {
	binary.BigEndian.PutUint64(u[:], r.Uint64())
	binary.BigEndian.PutUint64(u[8:], r.Uint64())
	u[6], u[8] = u[6]&0x0f|0x40, u[8]&0x3f|0x80
	return u
}
