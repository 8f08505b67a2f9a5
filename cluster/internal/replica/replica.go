// Package replica exposes a node's storage engine to the local coordinator and to the coordinators on other nodes.
//
// The package builds on the storage engine and cluster/internal/coordinator. It must not import the package cluster, which uses it.
// Source: org.apache.cassandra.db.MutationVerbHandler, ReadCommandVerbHandler.
package replica

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/internal/refill"
	"github.com/helenusdb/helenus/cluster/internal/stuck"
	"github.com/helenusdb/helenus/cluster/internal/transaction"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/reading"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Options configure a Replica. All must be set.
type Options struct {
	Engine *storage.Engine
	// Host is the id of this node. It identifies the node's counter shards.
	Host schema.UUID
	// Micros returns unique write timestamps. Count returns the node's own counter, which never goes back. Now returns the time that the
	// node trusts. Package clock explains all three.
	Micros, Count func() int64
	Now           func() time.Time
	Token         func(key []byte) token.Token
	// Table looks a table up by its id, and returns nil if there is no such table. The tables of the system keyspace always exist.
	Table func(id schema.UUID) *schema.Table
	// Placement returns a table's replicas, or nil if its keyspace was dropped. DC is this node's data center.
	Placement func(t *schema.Table) *ring.Placement
	// Owes, unless nil, reports whether this node has yet to deliver rows of a keyspace to their owners (see metadata.Debt).
	Owes func(keyspace string) bool
	DC   string
	// TruncatedAt returns when this node last truncated a table, or 0 for never. The time comes from Count, and is converted to
	// milliseconds. TruncatedOn fetches another node's truncation times. Both functions may be nil.
	TruncatedAt func(table schema.UUID) int64
	TruncatedOn func(context.Context, *ring.Node) (func(table schema.UUID) int64, error)
	// CountOn asks another node for the value of its counter. It returns 0 if that node runs an older version. CountOn may be nil.
	CountOn func(context.Context, *ring.Node) (int64, error)
	// PeerRoundsOutlastTruncate reports whether a peer runs an older version, whose Paxos rounds may go on after a TRUNCATE. If the
	// function is nil, the answer is always no.
	PeerRoundsOutlastTruncate func() bool
	// Remade reports whether a table may have been dropped and created again since the given epoch. If Remade is nil, the answer is always
	// no.
	Remade func(table schema.UUID, epoch uint64) bool
	// Purged returns a time in Unix seconds for a token. All replicas of the token have every write from before that time, and may have
	// purged the tombstones among those writes. Purged may be nil.
	Purged func(t *schema.Table, at token.Token) int64
	// SyncVotes makes the Paxos votes for a partition with several replicas durable in every mode of the commit log.
	SyncVotes bool
	// FailWrites, unless empty, names a keyspace in which all writes fail. The tests of drivers use it.
	FailWrites string
	// Gaps says which rows this node has lost. It may be nil.
	Gaps *refill.Gaps
	// Stuck records the writes that can no longer be taken back, but cannot be applied either. It may be nil.
	Stuck *stuck.List
	// Transactions holds the further options for the transaction voter. The options that the voter shares with the replica are filled in
	// by New.
	Transactions transaction.Options
	// HasTransactions reports whether the cluster has ever had a transactional table. If the function is nil, the answer is always no.
	HasTransactions func() bool
	// NewID returns a unique version 1 UUID. In a cluster of one node, NewID, Alive and Send may be nil.
	NewID func() schema.UUID
	// Alive reports whether a node is up.
	Alive func(*ring.Node) bool
	// Send delivers view updates, encoded by request.EncodeMutations, to another replica. The id names one of the updated views.
	Send func(to *ring.Node, view schema.UUID, record []byte, done func(error))
}

// Replica answers for the data of this node. It implements coordinator.Replica and is safe for concurrent use.
type Replica struct {
	engine   *storage.Engine
	opts     Options
	acceptor *acceptor
	voter    *transaction.Voter
	batches  *schema.Table // system.batches
	// This lock lets AwaitReplays wait for hints and Paxos steps that are being applied. Each hint or step takes the read lock before it
	// checks TruncatedAt, and holds the lock until its write is done.
	replaying sync.RWMutex
}

// New returns the replica of a node.
func New(o Options) *Replica {
	if o.TruncatedAt == nil {
		o.TruncatedAt = func(schema.UUID) int64 { return 0 }
	}
	if o.TruncatedOn == nil {
		o.TruncatedOn = func(context.Context, *ring.Node) (func(schema.UUID) int64, error) { return o.TruncatedAt, nil }
	}
	if o.CountOn == nil {
		o.CountOn = func(context.Context, *ring.Node) (int64, error) { return 0, nil }
	}
	if o.PeerRoundsOutlastTruncate == nil {
		o.PeerRoundsOutlastTruncate = func() bool { return false }
	}
	if o.Remade == nil {
		o.Remade = func(schema.UUID, uint64) bool { return false }
	}
	if o.Purged == nil {
		o.Purged = func(*schema.Table, token.Token) int64 { return 0 }
	}
	if o.Stuck == nil {
		o.Stuck = stuck.New(o.Now, slog.New(slog.DiscardHandler))
	}
	r := &Replica{engine: o.Engine, opts: o, batches: o.Table(schema.TableID("system", "batches"))}
	r.acceptor = newAcceptor(r, o.Table(schema.TableID("system", "paxos")))
	r.voter = newVoter(r)
	if o.Send != nil {
		o.Engine.SetViewRouter(r.routeViews)
	}
	return r
}

// AwaitReplays waits for the hints and Paxos commits that are being applied. They may have checked TruncatedAt before the latest
// truncation was recorded.
func (r *Replica) AwaitReplays() {
	r.replaying.Lock()
	defer r.replaying.Unlock()
}

// Read returns the rows, deletions included.
func (r *Replica) Read(ctx context.Context, rd *request.Read) (row.Iterator, error) {
	if r.opts.Gaps.Touches(rd) {
		return nil, coordinator.ErrLacking
	}
	it, err := r.engine.Read(ctx, rd)
	// A damaged SSTable was set aside during the read, so the result may lack rows.
	if err == nil && r.opts.Gaps.Touches(rd) {
		it.Close()
		return nil, coordinator.ErrLacking
	}
	return it, reasoned(err)
}

// Answer appends the answer to a read.
func (r *Replica) Answer(ctx context.Context, dst []byte, rd *request.Read) ([]byte, error) {
	if r.opts.Gaps.Touches(rd) {
		return dst, coordinator.ErrLacking
	}
	b, err := r.engine.Answer(ctx, dst, rd)
	// A damaged SSTable was set aside during the read, or will be soon, so the answer may lack rows.
	if r.opts.Gaps.Touches(rd) || errors.Is(err, sstable.ErrCorrupt) {
		return dst, coordinator.ErrLacking
	}
	return b, reasoned(err)
}

// reasoned adds the protocol's failure reason to an error.
func reasoned(err error) error {
	if err == nil {
		return nil
	}
	if e, ok := errors.AsType[*cql.Error](err); ok && e.Code == cql.CodeOverloaded { // overloaded or stopping: a temporary failure
		return &messaging.Failure{Reason: cql.ReasonTimeout, Text: e.Message}
	}
	if errors.Is(err, storage.ErrUnknownTable) {
		return errUnknownTable
	}
	if errors.Is(err, reading.ErrIndexNotBuilt) {
		return &messaging.Failure{Reason: cql.ReasonIndexNotAvailable, Text: err.Error()}
	}
	return err
}

// Lead makes this node the leader of a counter write. It turns the increments into counter contexts of this node, applies the contexts,
// and returns them for the other replicas.
func (r *Replica) Lead(ms []request.Mutation) ([]request.Mutation, error) {
	if slices.ContainsFunc(ms, func(m request.Mutation) bool { return m.Counter && r.opts.Gaps.HasKey(m.Table, m.Key) }) {
		return nil, coordinator.ErrLacking
	}
	led, commit, err := r.engine.ApplyCounter(ms, r.opts.Host, r.opts.Count())
	if err != nil {
		return nil, err
	}
	return led, commit.Wait()
}
