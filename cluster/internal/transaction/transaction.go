// Package transaction runs strictly serializable transactions over any partitions. A Runner coordinates them, and each replica
// has a Voter. A transaction is one value of Paxos, for which a majority in each of its partitions votes. DESIGN.md has the
// argument.
//
// Both are state machines. They block only inside Options.Spawn, so the simulator can replay a run.
//
// Floor: above storage and cluster/internal/coordinator, below cluster/internal/replica. Source of the idea: Gray and Lamport, "Consensus on
// Transaction Commit" (2006).
package transaction

import (
	"context"
	"encoding/binary"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/internal/refill"
	"github.com/helenusdb/helenus/cluster/internal/stuck"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// The limits of one transaction. Each partition stores the names of all, so MaxBytes counts the keys once for each partition.
const (
	MaxPartitions = 128
	MaxBytes      = 4 << 20
)

// Replica reads the rows of this node.
type Replica interface {
	Read(ctx context.Context, rd *request.Read) (row.Iterator, error)
	Answer(ctx context.Context, dst []byte, rd *request.Read) ([]byte, error)
}

// Options connect a Voter and its Runner to their node. All but Gaps must be set.
type Options struct {
	Self    schema.UUID
	DC      string // the node's data center
	Engine  *storage.Engine
	Replica Replica
	// Apply puts votes and committed changes into memory and the log, as one record. It fails only while the node can write nothing.
	// ApplyNew does the same for changes that are not decided yet, and may refuse them for what they hold.
	Apply, ApplyNew func([]request.Mutation) (storage.Commit, error)
	// Refusal returns the error with which the node would now refuse any new write to a table, or nil.
	Refusal func(*schema.Table) error
	// Stuck is told of the marks that the node has failed to settle.
	Stuck *stuck.List
	Gaps  *refill.Gaps
	Clock coordinator.Clock
	// Spawn runs work that may block.
	Spawn func(func())
	// Micros returns unique write timestamps, Count the node's own counter, and Now its trusted time: see package clock.
	Micros, Count func() int64
	Now           func() time.Time
	Token         func(key []byte) token.Token
	// Table and Placement return nil for what was dropped.
	Table     func(schema.UUID) *schema.Table
	Placement func(*schema.Table) *ring.Placement
	// Nodes returns the members of the cluster that are not lost for good.
	Nodes func() []*ring.Node
	// Epoch is that of the node's metadata. Fence is the oldest epoch that a request may carry.
	Epoch, Fence func() uint64
	// TruncatedAt returns when this node last truncated a table, in milliseconds of Count, or 0 for never.
	TruncatedAt func(table schema.UUID) int64
	// Land returns nil when no plain write of a table is on its way from this node, or kept here for later.
	Land func(table schema.UUID) error
	// Keep is the least time for which a voter keeps the state of a partition. A ballot that is older is refused.
	Keep time.Duration
}

// Runner coordinates the transactions of a node's clients, and settles those that others have left. It is safe for concurrent use.
type Runner struct {
	voter  *Voter
	owners atomic.Uint32 // counts requests; does not start at 0
	chores chores
	queues queues
	Counts Counts
}

// Counts are the figures of a Runner.
type Counts struct {
	// Committed, Failed and Unknown count requests by what their clients were told. Reads count too.
	Committed, Failed, Unknown atomic.Int64
	// Retries counts the ballots after the first one of a request. Rescued counts the transactions that such a ballot has committed.
	Retries, Rescued atomic.Int64
}

// NewRunner returns the runner beside a voter.
func NewRunner(v *Voter) *Runner {
	r := &Runner{voter: v}
	r.owners.Store(uint32(v.Count()))
	return r
}

// Run runs a transaction through c. Before it returns, its writes reach a majority, and also the level cl.
func (r *Runner) Run(ctx context.Context, c *coordinator.Coordinator, t *request.Transaction, cl cql.Consistency) error {
	ended := make(chan error, 1)
	r.Start(ctx, c, t, cl, func(err error) { ended <- err })
	return <-ended
}

// Start is Run for callers that cannot wait for other nodes. In a cluster of one node it does all the work before it returns.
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
	for _, rd := range t.Reads { // steps may outlive the request
		own, err := rd.Clone()
		if err != nil {
			tell(err)
			return
		}
		x.wanted = append(x.wanted, own)
	}
	x.start()
}

// newOwner returns the second half of a request's ballots.
func (r *Runner) newOwner() (id [8]byte) {
	copy(id[:], r.voter.Self[12:])
	binary.BigEndian.PutUint32(id[4:], r.owners.Add(1))
	return id
}

// partitionsOf lists the partitions of a transaction, those that it may write first.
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

// admit returns an error unless the table of a partition can be used now. It returns errClosing if that will soon be known.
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

// opening reports whether a table may still have conditional writes from before its mode.
func opening(t *schema.Table) bool {
	return t.Options.Transactions.Changing && t.Options.Transactions.From == schema.TransactionsOff
}
