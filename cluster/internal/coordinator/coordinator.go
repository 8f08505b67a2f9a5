// Package coordinator carries a client's request to the replicas that hold its data and waits for as many answers as the
// consistency level needs.
//
// Each operation is a state machine driven by replies and timers. It never blocks or starts a goroutine, so the
// simulator can replay a run from its seed. Thin wrappers let a client's goroutine wait for the result. Requests that
// involve no other node go straight to the local replica.
//
// The package builds on cluster/ring, cluster/messaging and storage/answer. It must not import the storage engine itself, which it reaches
// through the interface Replica. Source: org.apache.cassandra.service.StorageProxy, service.reads.
package coordinator

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/paxos"
	"github.com/helenusdb/helenus/cluster/internal/stuck"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Replica is the local replica. Besides plain reads and writes, it runs counter writes and conditional writes, which must read before they
// write. It is safe for concurrent use.
type Replica interface {
	// Apply writes the mutations atomically, and returns when they are as durable as commitlog_sync requires. It keeps no reference to the
	// mutations.
	Apply(ms []request.Mutation) error
	// ApplyDecided applies a write that other replicas have applied or will apply. Unlike Apply, it does not refuse the write because of
	// the write's size or content. If the write fails anyway, the replica reports it to the operator as a stuck write of the given kind
	// (see package stuck).
	ApplyDecided(kind stuck.Kind, ms []request.Mutation) error
	// Check tests the mutations without applying them. It returns the errors of Apply that do not depend on the stored data, such as the
	// error for mutations that are too large.
	Check(ms []request.Mutation) error
	// Lead makes this node the leader of a counter write. It turns the increments into counter contexts of this node, applies the
	// contexts, and returns them for the other replicas.
	Lead(ms []request.Mutation) ([]request.Mutation, error)
	// Agree runs a conditional write in one step, for a partition with no other replica. The write takes its place in the same order as
	// the Paxos rounds of other nodes. The callback "decide" receives the write timestamp, and returns the mutations, if there are any.
	Agree(t *schema.Table, key []byte, decide func(ballot int64) ([]request.Mutation, error)) error
	// Read returns the rows, deletions included. An error from the iterator counts as a failure of the replica.
	Read(ctx context.Context, rd *request.Read) (row.Iterator, error)
	// Answer runs a read, and appends the result to dst in the encoding of package answer.
	Answer(ctx context.Context, dst []byte, rd *request.Read) ([]byte, error)
	// KeepBatch stores a logged batch until DropBatch is called with the batch's id.
	KeepBatch(id schema.UUID, record []byte) error
	DropBatch(id schema.UUID) error
	// Batches calls f for each stored batch that is older than the given age.
	Batches(age time.Duration, f func(KeptBatch)) error
	// Paxos runs one step of Paxos.
	Paxos(v messaging.Verb, q *paxos.Request) (*paxos.Reply, error)
}

// Network reaches the other nodes.
type Network interface {
	// Call sends a request. It runs the callback "done" exactly once, and never before Call returns.
	Call(to netip.AddrPort, m messaging.Message, done func(reply []byte, err error))
	// Alive says whether n is believed to be up.
	Alive(n *ring.Node) bool
}

// Clock supplies the monotonic time and timers. AfterFunc runs f after the duration d, and returns a function that cancels the timer.
type Clock interface {
	Now() time.Time
	AfterFunc(d time.Duration, f func()) (stop func())
}

// Hints stores writes for the nodes that have missed them.
type Hints interface {
	// Keep stores a hint for a node, and reports whether it did. The mutations belong to one partition, and are encoded by
	// request.EncodeMutations. The parameter "made" is the time of the write, taken from Options.Count.
	Keep(n *ring.Node, mutations []byte, made time.Time) bool
	// Save syncs all hints to disk, and passes the result to the callback "done".
	Save(done func(ok bool))
	// NoteLastCopy says that a write has succeeded only because its hints were stored.
	NoteLastCopy()
}

// noHints implements Hints for a node that stores no hints.
type noHints struct{}

func (noHints) Keep(*ring.Node, []byte, time.Time) bool { return false }

func (noHints) NoteLastCopy() {}

func (noHints) Save(done func(ok bool)) { done(false) }

// Timeouts are how long the coordinator waits for replicas.
type Timeouts = cql.Timeouts

// Options configure a Coordinator. Self, Replica, Net and Clock must be set.
type Options struct {
	// Self is this node. Its tokens are not used.
	Self    *ring.Node
	Replica Replica
	Net     Network
	Clock   Clock
	// Token returns the token of a partition key.
	Token func(key []byte) ring.Token
	// Micros returns a unique write timestamp in microseconds.
	Micros func() int64
	// Random returns a random number below n.
	Random func(n int64) int64
	// Count returns the node's own counter, which never goes back. Trusted returns the node's best guess of the time. Package clock
	// explains both. If either function is nil, the time comes from Options.Clock instead.
	Count   func() int64
	Trusted func() time.Time
	// NewID returns a unique version 1 UUID.
	NewID func() schema.UUID
	// Table looks up a table by id. Placement returns the replicas of a table. Both return nil if the table or its keyspace was dropped.
	Table     func(id schema.UUID) *schema.Table
	Placement func(t *schema.Table) *ring.Placement
	// TruncatedAt returns when this node last truncated a table, or 0 if it never has. The time is in milliseconds, and is read from the
	// node's counter (see Options.Count). The function may be nil.
	TruncatedAt func(table schema.UUID) int64
	// Purged returns a time in Unix seconds. If a tombstone of the table is older than this time, some node may already have purged the
	// tombstone. If Purged is nil, the time is 0.
	Purged func(*schema.Table) int64
	// Lacks reports whether the local replica would refuse a read with ErrLacking. If Lacks is nil, the replica never refuses a read in
	// this way.
	Lacks func(*request.Read) bool
	// Held estimates how many partitions and rows of a table the local replica holds. If Held is nil, every table counts as empty.
	Held func(*schema.Table) request.Held
	// PeerLacksPaxosRead reports whether a peer is known to run a version without messaging.PaxosRead. A nil function counts as false.
	PeerLacksPaxosRead func() bool
	// Fence returns the oldest epoch whose requests the local replica accepts. If the function is nil, that epoch is 0.
	Fence func() uint64
	// Contended, unless nil, is called when a Paxos round has to be repeated because of a competing ballot.
	Contended func(t *schema.Table, key []byte)
	// MaxMessage is the largest message between nodes, in bytes. 0 means messaging.DefaultMaxMessage.
	MaxMessage int
	// Health says which replicas are sick. If it is nil, none is.
	Health Health
	// Slowed, unless nil, reports whether the local replica delays writes.
	Slowed func() bool
	// VotesSync is true if the local replica syncs its Paxos votes, so that a vote always waits for the disk.
	VotesSync bool
	// Hints stores the writes that other nodes have missed. It is nil if this node stores no hints.
	Hints    Hints
	Batchlog BatchlogStrategy
	Timeouts Timeouts
}

// Coordinator sends requests to replicas for the clients of one node. It is safe for concurrent use.
type Coordinator struct {
	*state
	local    Replica
	net      Network
	timeouts *atomic.Pointer[Timeouts]
	// This flag is set if the request is traced. A traced write goes directly to each replica, even in another data center. If the write
	// were relayed, the replicas would send their trace events to the relaying node instead of the coordinator.
	traced bool
	// This flag is set if the writes come from a stored logged batch. Replicas must not refuse such writes, and so apply them with
	// ApplyDecided.
	replaying bool
}

// This struct holds the fields that all copies of a Coordinator share. The methods With and Within make such copies.
type state struct {
	self    *ring.Node
	clock   Clock
	token   func(key []byte) ring.Token
	micros  func() int64
	counter func() int64
	trusted func() time.Time
	random  func(n int64) int64
	newID   func() schema.UUID
	turns   turns
	table   func(id schema.UUID) *schema.Table
	placed  func(t *schema.Table) *ring.Placement
	// This function returns when this node last truncated a table (see Options.TruncatedAt).
	emptied            func(table schema.UUID) int64
	fence              func() uint64
	lacks              func(*request.Read) bool
	hints              Hints
	speeds             speeds
	held               func(*schema.Table) request.Held
	peerLacksPaxosRead func() bool
	yields             yields
	// This map holds the recent read latencies, which determine the delay of speculative retries. It maps a paceKey to a *pace.
	paces   sync.Map
	layouts [256]atomic.Pointer[row.Layout]
	repairs atomic.Int64
	// This counter makes this node's Paxos ballots unique. It starts at a random number.
	rounds atomic.Uint32

	// configured holds the node's own timeouts. Coordinator.timeouts points to it unless the client has chosen a timeout.
	configured atomic.Pointer[Timeouts]

	health      Health
	votesSync   bool
	slowed      func() bool
	maxMessage  int
	relays      relays
	batchlog    BatchlogStrategy
	truncations truncations
	purged      func(*schema.Table) int64
	contended   func(*schema.Table, []byte)
}

// New returns the coordinator of a node.
func New(o Options) *Coordinator {
	if o.Hints == nil {
		o.Hints = noHints{}
	}
	if o.TruncatedAt == nil {
		o.TruncatedAt = func(schema.UUID) int64 { return 0 }
	}
	if o.Count == nil {
		o.Count = func() int64 { return o.Clock.Now().UnixMicro() }
	}
	if o.Trusted == nil {
		o.Trusted = func() time.Time { return o.Clock.Now() }
	}
	if o.Fence == nil {
		o.Fence = func() uint64 { return 0 }
	}
	if o.Purged == nil {
		o.Purged = func(*schema.Table) int64 { return 0 }
	}
	if o.Held == nil {
		o.Held = func(*schema.Table) request.Held { return request.Held{} }
	}
	if o.PeerLacksPaxosRead == nil {
		o.PeerLacksPaxosRead = func() bool { return false }
	}
	if o.Lacks == nil {
		o.Lacks = func(*request.Read) bool { return false }
	}
	c := &Coordinator{local: o.Replica, net: o.Net, state: &state{
		self: o.Self, clock: o.Clock, token: o.Token, micros: o.Micros, counter: o.Count, trusted: o.Trusted, random: o.Random, newID: o.NewID, hints: o.Hints,
		table: o.Table, placed: o.Placement, emptied: o.TruncatedAt, fence: o.Fence, lacks: o.Lacks, purged: o.Purged, held: o.Held, peerLacksPaxosRead: o.PeerLacksPaxosRead,
	}}
	if o.Random != nil {
		c.rounds.Store(uint32(o.Random(1 << 32)))
		c.relays.tickets.Store(uint64(o.Random(1 << 62)))
	}
	c.contended, c.batchlog, c.maxMessage = o.Contended, o.Batchlog, cmp.Or(o.MaxMessage, messaging.DefaultMaxMessage)
	c.health, c.votesSync, c.slowed = cmp.Or[Health](o.Health, noSuspects{}), o.VotesSync, o.Slowed
	c.timeouts = &c.configured
	c.SetTimeouts(o.Timeouts)
	return c
}

// With returns a copy of the coordinator for a traced request. The function "local" wraps the copy's replica, and the function "net" wraps
// its network.
func (c *Coordinator) With(local func(Replica) Replica, net func(Network) Network) *Coordinator {
	return &Coordinator{state: c.state, local: local(c.local), net: net(c.net), timeouts: c.timeouts, traced: true}
}

// Within returns a copy of the coordinator that uses the given duration for all timeouts. If the duration is 0, it returns the coordinator
// itself.
func (c *Coordinator) Within(d time.Duration) *Coordinator {
	if d == 0 {
		return c
	}
	own := &Coordinator{state: c.state, local: c.local, net: c.net, timeouts: new(atomic.Pointer[Timeouts]), traced: c.traced}
	own.SetTimeouts(Timeouts{Read: d, Range: d, Write: d, Counter: d, CAS: d, Truncate: d, Misc: d})
	return own
}

// Network returns the network through which the coordinator reaches other nodes. If the request is traced, that network records each
// message in the trace.
func (c *Coordinator) Network() Network { return c.net }

// Hints returns the store of hints for the nodes that have missed writes.
func (c *Coordinator) Hints() Hints { return c.hints }

// Repairs returns how many reads have found that replicas do not agree.
func (c *Coordinator) Repairs() int64 { return c.repairs.Load() }

// Timeouts returns how long the coordinator waits for replicas.
func (c *Coordinator) Timeouts() Timeouts { return *c.timeouts.Load() }

// SetTimeouts sets the timeouts of future requests.
func (c *Coordinator) SetTimeouts(t Timeouts) {
	t = t.WithDefaults()
	c.timeouts.Store(&t)
}

// This method returns the creation time for a write that is stored as a hint or in a batch log. The time comes from the node's counter, so
// it can be compared with Options.TruncatedAt even if the wall clock jumps.
func (c *Coordinator) made() time.Time { return time.UnixMicro(c.counter()) }

// isSelf reports whether n is this node. It compares ids too, because a ring change creates new Node values.
func (c *Coordinator) isSelf(n *ring.Node) bool { return n == c.self || n.ID == c.self.ID }

// ErrOutdated means that a request used an outdated placement. The sender can retry once it has the new metadata.
var ErrOutdated = &messaging.Failure{Reason: cql.ReasonTimeout, Text: "the replicas have changed since the request was made"}

// This method returns ErrOutdated if a request with the given epoch is too old for the local replica (see Options.Fence). Epoch 0 is
// always accepted.
func (c *Coordinator) current(epoch uint64) error {
	if epoch != 0 && epoch < c.fence() {
		return ErrOutdated
	}
	return nil
}

// This method sends a request to a node. The request is not sent if another host has taken that node's address.
func (c *Coordinator) call(n *ring.Node, m messaging.Message, done func([]byte, error)) {
	// A local step that runs inline has no timeout. A doubt about the disk must not fail a request for which the disk is merely slow.
	if m.To = n.ID; c.isSelf(n) && c.timeouts == &c.configured && c.health.DiskDoubted() {
		m.Timeout += c.configured.Load().Misc
	}
	c.net.Call(n.Internode, m, done)
}

// alive reports whether n is this node or believed to be up.
func (c *Coordinator) alive(n *ring.Node) bool { return c.isSelf(n) || c.net.Alive(n) }

// answerOf extracts the client-facing error from err, which may wrap it. It returns nil if there is no such error.
func answerOf(err error) error {
	if answer, ok := errors.AsType[*cql.Error](err); ok {
		return answer
	}
	return nil
}

// This function converts a replica's error to the form in which the native protocol reports it.
func failure(n *ring.Node, err error) cql.Failure {
	if IsLacking(err) {
		return cql.Failure{Endpoint: n.Internode, Reason: cql.ReasonUnknown}
	}
	return cql.Failure{Endpoint: n.Internode, Reason: messaging.FailureOf(err).Reason}
}

// wait runs an asynchronous operation and waits for its result.
func wait(start func(done func(error))) error {
	ended := make(chan error, 1)
	start(func(err error) { ended <- err })
	return <-ended
}

// This method runs an operation on the local replica, unless the request's epoch is outdated. It checks the epoch again afterwards,
// because the ring may have changed during the operation. A new replica may then have copied the data before this operation's write
// arrived. Or a cleanup may have removed rows.
func (c *Coordinator) fenced(epoch uint64, operation func() error) error {
	if err := c.current(epoch); err != nil {
		return err
	}
	if err := operation(); err != nil {
		return err
	}
	return c.current(epoch)
}

// ForgetTable releases what the coordinator keeps about a dropped table.
func (c *Coordinator) ForgetTable(id schema.UUID) {
	c.paces.Delete(paceKey{id, false})
	c.paces.Delete(paceKey{id, true})
	for i := range c.layouts {
		if l := c.layouts[i].Load(); l != nil && l.Table.ID == id {
			c.layouts[i].Store(nil)
		}
	}
	c.truncations.mu.Lock()
	defer c.truncations.mu.Unlock()
	delete(c.truncations.tables, id)
}
