// Package replica exposes a node's storage engine to the local coordinator and to the coordinators on other nodes.
//
// Floor: above storage and cluster/coordinator, below cluster. Source: org.apache.cassandra.db.MutationVerbHandler,
// ReadCommandVerbHandler.
package replica

import (
	"context"
	"errors"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Options configure a Replica. All must be set.
type Options struct {
	Engine *storage.Engine
	// Host is the id of this node. It identifies the node's counter shards.
	Host schema.UUID
	// Micros returns unique timestamps for counters, in microseconds.
	Micros func() int64
	Now    func() time.Time
	Token  func(key []byte) token.Token
	// Table returns the table of an id, or nil; those of the keyspace system are always there.
	Table func(id schema.UUID) *schema.Table
	// Placement returns a table's replicas, or nil if its keyspace was dropped. DC is this node's data center.
	Placement func(t *schema.Table) *ring.Placement
	DC        string
	// TruncatedAt returns when this node last truncated a table, in Unix milliseconds, or 0 for never. It may be nil.
	TruncatedAt func(table schema.UUID) int64
	// NewID returns a unique version 1 UUID. Send delivers view updates, encoded by request.EncodeMutations, to another
	// replica. A single node needs neither.
	NewID func() schema.UUID
	Send  func(to *ring.Node, record []byte, done func(error))
}

// Replica answers for the data of this node. It implements coordinator.Replica and is safe for concurrent use.
type Replica struct {
	engine   *storage.Engine
	opts     Options
	acceptor *acceptor
	batches  *schema.Table // system.batches
}

// New returns the replica of a node.
func New(o Options) *Replica {
	if o.TruncatedAt == nil {
		o.TruncatedAt = func(schema.UUID) int64 { return 0 }
	}
	r := &Replica{engine: o.Engine, opts: o, batches: o.Table(schema.TableID("system", "batches"))}
	r.acceptor = newAcceptor(r, o.Table(schema.TableID("system", "paxos")))
	if o.Send != nil {
		o.Engine.SetViewRouter(r.routeViews)
	}
	return r
}

// Read returns the rows, deletions included.
func (r *Replica) Read(ctx context.Context, rd *request.Read) (row.Iterator, error) {
	it, err := r.engine.Read(ctx, rd)
	return it, reasoned(err)
}

// Answer appends the answer to a read.
func (r *Replica) Answer(ctx context.Context, dst []byte, rd *request.Read) ([]byte, error) {
	return r.engine.Answer(ctx, dst, rd)
}

// reasoned adds the protocol's failure reason to an error.
func reasoned(err error) error {
	if e, ok := errors.AsType[*cql.Error](err); ok && e.Code == cql.CodeOverloaded { // overloaded or stopping: a temporary failure
		return &messaging.Failure{Reason: cql.ReasonTimeout, Text: e.Message}
	}
	if errors.Is(err, storage.ErrIndexNotBuilt) {
		return &messaging.Failure{Reason: cql.ReasonIndexNotAvailable, Text: err.Error()}
	}
	return err
}

// Apply returns when the mutations are in memory and as durable as commitlog_sync asks.
func (r *Replica) Apply(ms []request.Mutation) error {
	commit, err := r.engine.Apply(ms)
	if err != nil {
		return err
	}
	return commit.Wait()
}

// Lead turns increments into counter contexts of this node, applies those, and returns them for the other replicas.
func (r *Replica) Lead(ms []request.Mutation) ([]request.Mutation, error) {
	led, commit, err := r.engine.ApplyCounter(ms, r.opts.Host, r.opts.Micros())
	if err != nil {
		return nil, err
	}
	return led, commit.Wait()
}
