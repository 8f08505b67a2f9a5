package coordinator

import (
	"context"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/requests/paxos"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Replica is the local replica. Besides plain reads and writes, it runs counter writes and conditional writes, which must read before they
// write. It is safe for concurrent use.
type Replica interface {
	// Apply writes the mutations atomically, and keeps no reference to them. It returns the sync for which an acknowledgement must wait, or
	// nil if there is none.
	Apply(ms []request.Mutation) (unsynced.Sync, error)
	// ApplyDecided applies a write that other replicas have applied or will apply. Unlike Apply, it does not refuse the write because of
	// the write's size or content. If the write fails anyway, the replica reports it to the operator as a stuck write of the given kind
	// (see package stuck).
	ApplyDecided(kind stuck.Kind, ms []request.Mutation) (unsynced.Sync, error)
	// Tail returns the sync after which the rows of a table that were read so far are as durable as an acknowledged write, or nil.
	Tail(t *schema.Table) unsynced.Sync
	// Check tests the mutations without applying them. It returns the errors of Apply that do not depend on the stored data, such as the
	// error for mutations that are too large.
	Check(ms []request.Mutation) error
	// Lead makes this node the leader of a counter write. It turns the increments into counter contexts of this node, applies the
	// contexts, and returns them for the other replicas. They must not be sent before the sync has ended.
	Lead(ms []request.Mutation) ([]request.Mutation, unsynced.Sync, error)
	// Agree runs a conditional write in one step, for a partition with no other replica. The write takes its place in the same order as
	// the Paxos rounds of other nodes. While the partition is locked, "choose" returns the lowest write timestamp, which must exceed its
	// earlier results. The callback "decide" receives the write timestamp, and returns the mutations, if there are any. The
	// caller must wait for Tail before it reports the decision.
	Agree(t *schema.Table, key []byte, choose func() int64, decide func(ballot int64) ([]request.Mutation, error)) error
	// Read returns the rows, deletions included. An error from the iterator counts as a failure of the replica.
	Read(ctx context.Context, rd *request.Read) (row.Iterator, error)
	// Answer runs a read, and appends the result to dst in the encoding of package answer.
	Answer(ctx context.Context, dst []byte, rd *request.Read) ([]byte, error)
	// KeepBatch stores a logged batch until DropBatch is called with the batch's id. Only KeepBatch waits for a sync.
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

// Chance supplies the values that a simulation must derive from its seed.
type Chance interface {
	// Random returns a random number below n.
	Random(n int64) int64
	// NewID returns a unique version 1 UUID.
	NewID() schema.UUID
}

// Env supplies timers and random values.
type Env interface {
	Clock
	Chance
}

// Time supplies the times that are stored with data. Package clock implements and explains them.
type Time interface {
	// Timestamp returns a unique write timestamp in microseconds.
	Timestamp() int64
	// Count returns the node's own counter, which never goes back.
	Count() int64
	// Trusted returns the node's best guess of the time.
	Trusted() time.Time
	// Latest returns the time that the timestamps follow.
	Latest() time.Time
}

// Cluster is what the node currently knows about the schema, the ring and its peers.
type Cluster interface {
	// Table looks a table up by its id, and returns nil if there is no such table. The tables of the system keyspace always exist.
	Table(id schema.UUID) *schema.Table
	// Placement returns the replicas of a table, or nil if its keyspace was dropped.
	Placement(t *schema.Table) *ring.Placement
	// Fence returns the oldest epoch whose requests the local replica accepts. Older requests were routed by an outdated placement.
	Fence() uint64
}

// Store describes the data of the local replica. Its methods never wait for the disk.
type Store interface {
	// TruncatedAt returns when this node last truncated a table, or 0 if it never has. The time is Time.Count in milliseconds.
	TruncatedAt(table schema.UUID) int64
	// Purged returns a time in Unix seconds. Some node may already have purged a tombstone of the table that is older than this time.
	Purged(t *schema.Table) int64
	// Lacks reports whether the local replica would refuse a read with ErrLacking.
	Lacks(rd *request.Read) bool
	// Held estimates how many partitions and rows of a table the local replica holds.
	Held(t *schema.Table) request.Held
	// AwaitsSync reports whether this node acknowledges a write to a table only after a sync.
	AwaitsSync(t *schema.Table) bool
	// Slowed reports whether the local replica delays writes.
	Slowed() bool
	// TombstoneShare returns the number of tombstones after which a read may pause.
	TombstoneShare() int
	// Counted applies the node's limits on tombstones to merged partitions. The function "refuse" turns the error for too many tombstones into
	// the client's error. If it is nil, the read only warns.
	Counted(src row.Source, rd *request.Read, refuse func(error) error) row.Source
	// Contended notes that a Paxos round has to be repeated because of a competing ballot.
	Contended(t *schema.Table, key []byte)
}

// Hints stores writes for the nodes that have missed them.
type Hints interface {
	// Keep stores a hint for a node, and reports whether it did. The mutations belong to one partition, and are encoded by
	// request.EncodeMutations. The parameter "made" is the time of the write, taken from Time.Count.
	Keep(n *ring.Node, mutations []byte, made time.Time) bool
	// Save syncs all hints to disk, and passes the result to the callback "done".
	Save(done func(ok bool))
	// NoteLastCopy says that a write has succeeded only because its hints were stored.
	NoteLastCopy()
}

// NoHints implements Hints for a node that stores no hints.
type NoHints struct{}

// Keep implements Hints.
func (NoHints) Keep(*ring.Node, []byte, time.Time) bool { return false }

// NoteLastCopy implements Hints.
func (NoHints) NoteLastCopy() {}

// Save implements Hints.
func (NoHints) Save(done func(ok bool)) { done(false) }
