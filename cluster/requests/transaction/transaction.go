// Package transaction runs strictly serializable transactions over any partitions. A Runner coordinates them, and each replica has a
// Voter. Paxos decides each transaction as a single value, which needs the votes of a majority in each of the transaction's partitions.
// DESIGN.md explains why that is correct.
//
// The Runner and the Voter are state machines. They block only inside Options.Spawn, so the simulator can replay a run.
//
// The package builds on the storage engine and cluster/requests/coordinator. It must not import cluster/requests/replica, which uses it.
// Source of the idea: Gray and Lamport, "Consensus on Transaction Commit" (2006).
package transaction

import (
	"context"
	"encoding/binary"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// These are the limits of one transaction. MaxBytes covers the writes and the partition keys. Each partition stores the keys of all the
// transaction's partitions, so the keys count once for each partition.
const (
	MaxPartitions = 128
	MaxBytes      = 4 << 20
)

// Replica reads the rows of this node.
type Replica interface {
	Read(ctx context.Context, rd *request.Read) (row.Iterator, error)
	Answer(ctx context.Context, dst []byte, rd *request.Read) ([]byte, error)
}

// Options connect a Voter and its Runner to their node. All fields except Gaps must be set.
type Options struct {
	Self    schema.UUID
	DC      string // the node's data center
	Engine  *storage.Engine
	Replica Replica
	// Apply puts votes and committed writes into the memtables and the commit log, as one record. It fails only while the node can write
	// nothing at all. ApplyNew does the same for writes that are not decided yet, so it may also refuse a write for its size or content.
	Apply, ApplyNew func([]request.Mutation) (storage.Commit, error)
	// Refusal returns the error with which the node would now refuse any new write to a table, or nil.
	Refusal func(*schema.Table) error
	// Stuck lists, for the operator, the unfinished transactions that this node has failed to recover.
	Stuck *stuck.List
	Gaps  *refill.Gaps
	Clock coordinator.Clock
	// Spawn runs work that may block.
	Spawn func(func())
	// Micros returns a unique write timestamp. Count returns the node's own counter, which never goes back. Now returns the time that the
	// node trusts. Package clock explains all three.
	Micros, Count func() int64
	Now           func() time.Time
	Token         func(key []byte) token.Token
	// Table and Placement return nil for a table that was dropped.
	Table     func(schema.UUID) *schema.Table
	Placement func(*schema.Table) *ring.Placement
	// Nodes returns the members of the cluster that are not lost for good.
	Nodes func() []*ring.Node
	// Epoch returns the epoch of this node's metadata. Fence returns the oldest epoch that a request may carry; a request with an older
	// one may have been sent to the wrong replicas.
	Epoch, Fence func() uint64
	// TruncatedAt returns when this node last truncated a table, or 0 for never. The time comes from Count, and is converted to
	// milliseconds.
	TruncatedAt func(table schema.UUID) int64
	// Land returns nil once this node has no pending plain write to the table. A write is pending while it is in flight, or is stored as a
	// hint or in the batch log.
	Land func(table schema.UUID) error
	// Keep is the least time for which a voter keeps the state of a partition. A voter refuses ballots that are older than that.
	Keep time.Duration
}

// Runner coordinates the transactions of a node's clients, and recovers the transactions that other coordinators have abandoned. It is
// safe for concurrent use.
type Runner struct {
	voter *Voter
	// This counter numbers the requests, so that no two requests have the same ballots. It starts from the value of Options.Count, so that
	// a restart repeats no number.
	owners atomic.Uint32
	chores chores
	queues queues
	Counts Counts
}

// Counts are the figures of a Runner.
type Counts struct {
	// Committed, Failed and Unknown count the requests by the result that their clients were told. They include transactions that only
	// read.
	Committed, Failed, Unknown atomic.Int64
	// Retries counts the ballots that requests have needed after their first one. Rescued counts the transactions that were committed
	// under such a later ballot.
	Retries, Rescued atomic.Int64
}

// NewRunner returns a Runner for the node of a Voter.
func NewRunner(v *Voter) *Runner {
	r := &Runner{voter: v}
	r.owners.Store(uint32(v.Count()))
	return r
}

// Run runs a transaction, and sends its messages through c. It returns nil once a majority of the replicas has applied the writes, and
// also as many replicas as the level cl asks for.
func (r *Runner) Run(ctx context.Context, c *coordinator.Coordinator, t *request.Transaction, cl cql.Consistency) error {
	ended := make(chan error, 1)
	r.Start(ctx, c, t, cl, func(err error) { ended <- err })
	return <-ended
}

// Start runs a transaction as Run does, but passes the result to "done" instead of waiting for other nodes. In a cluster of one node,
// Start does all the work before it returns.
func (r *Runner) Start(ctx context.Context, c *coordinator.Coordinator, t *request.Transaction, cl cql.Consistency, done func(error)) {
	tell := func(err error) {
		r.Counts.of(err).Add(1)
		done(err)
	}
	partitions, err := partitionsOf(t)
	if err != nil {
		tell(err)
		return
	}
	if ran, err := r.voter.runAlone(ctx, c, t, partitions, cl); ran {
		tell(err)
		return
	}
	x := r.newRun(ctx, c, partitions, tell)
	x.request, x.level = t, cl
	// The reads are copied, because a step may still be in flight when the caller has its result and reuses their memory.
	for _, rd := range t.Reads {
		own, err := rd.Clone()
		if err != nil {
			tell(err)
			return
		}
		x.wanted = append(x.wanted, own)
	}
	x.start()
}

// newOwner returns an id for a request. The id is unique in the cluster, and each ballot of the request carries it beside the ballot's
// time.
func (r *Runner) newOwner() (id [8]byte) {
	copy(id[:], r.voter.Self[12:])
	binary.BigEndian.PutUint32(id[4:], r.owners.Add(1))
	return id
}

// partitionsOf lists the partitions of a transaction. The partitions that it may write come first.
func partitionsOf(t *request.Transaction) (partitions []partition, err error) {
	add := func(table *schema.Table, key []byte) {
		if p := (partition{table.ID, string(key)}); len(partitions) <= MaxPartitions && !slices.Contains(partitions, p) {
			partitions = append(partitions, p)
		}
	}
	for _, w := range t.Writes {
		add(w.Table, w.Key)
	}
	for _, rd := range t.Reads {
		add(rd.Table, rd.Keys[0])
	}
	if len(partitions) > MaxPartitions {
		return nil, errTooManyPartitions
	}
	return partitions, nil
}

// checkWrites returns an error if mutations are too large, or are outside of the partitions that the transaction has named.
func checkWrites(t *request.Transaction, partitions []partition, ms []request.Mutation) error {
	size := request.EncodedSize(ms)
	for _, p := range partitions {
		size += len(partitions) * (len(p.table) + len(p.key))
	}
	if size > MaxBytes {
		return tooLarge(size)
	}
	for i := range ms {
		if !writes(t, partition{ms[i].Table.ID, string(ms[i].Key)}) {
			return cql.Serverf("a transaction writes a partition of %s.%s that it has not named", ms[i].Table.Keyspace, ms[i].Table.Name)
		}
	}
	return nil
}

// writes reports whether a transaction may change a partition.
func writes(t *request.Transaction, p partition) bool {
	return slices.ContainsFunc(t.Writes, func(w request.Partition) bool { return w.Table.ID == p.table && string(w.Key) == p.key })
}

// admit returns the table of a partition, or an error if the transaction cannot use that table now. The error errClosing means that the
// table's transactional_mode is being turned off, and that the caller should wait and try again.
func (v *Voter) admit(t *request.Transaction, p partition) (*schema.Table, error) {
	table := v.Table(p.table)
	switch {
	case table == nil:
		return nil, errDropped
	case !table.Transactional():
		return nil, request.ErrModeChanged
	case t.Explicit && !table.TakesTransactions():
		return nil, notOpen(table)
	case table.Options.Transactions.Mode == schema.TransactionsOff:
		return nil, errClosing
	}
	return table, nil
}

// This function reports whether the transactional_mode of a table is being turned on. Until that change has ended, plain conditional
// writes that began before the change may still be unfinished.
func opening(t *schema.Table) bool {
	return t.Options.Transactions.Changing && t.Options.Transactions.From == schema.TransactionsOff
}
