// Package replica exposes a node's storage engine to the local coordinator and to the coordinators on other nodes.
//
// The package builds on the storage engine and cluster/requests/coordinator. It must not import cluster/node, which uses it.
// Source: org.apache.cassandra.db.MutationVerbHandler, ReadCommandVerbHandler.
package replica

import (
	"context"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/transaction"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/reading"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Replica answers for the data of this node. It implements coordinator.Replica and is safe for concurrent use.
type Replica struct {
	self    *ring.Node
	engine  *storage.Engine
	clock   *clock.Clock
	events  *tableevents.Log
	gaps    *refill.Gaps
	cluster Cluster
	env     Env
	opts    Options

	coord *coordinator.Coordinator
	// stuck lists the writes that can no longer be taken back, but cannot be applied either.
	stuck    *stuck.List
	acceptor *acceptor
	voter    *transaction.Voter
	batches  *schema.Table // system.batches
	// This lock lets AwaitReplays wait for hints and Paxos steps that are being applied. Each hint or step takes the read lock before it
	// checks for a truncation, and holds the lock until its write is done.
	replaying longlock.SharedDisk
}

// token returns the token of a partition key.
func (r *Replica) token(key []byte) token.Token { return r.events.Partitioner.Token(key) }

// alive reports whether a node is this node or is believed to be up.
func (r *Replica) alive(n *ring.Node) bool { return n.ID == r.self.ID || r.coord.Network().Alive(n) }

// AwaitReplays waits for the hints and Paxos commits that are being applied. They may have checked for a truncation before the latest
// one was recorded.
func (r *Replica) AwaitReplays() {
	r.replaying.Lock()
	defer r.replaying.Unlock()
}

// Read returns the rows, deletions included.
func (r *Replica) Read(ctx context.Context, rd *request.Read) (row.Iterator, error) {
	if r.gaps.Touches(rd) {
		return nil, coordinator.ErrLacking
	}
	it, err := r.engine.Read(ctx, rd)
	// A damaged SSTable was set aside during the read, so the result may lack rows.
	if err == nil && r.gaps.Touches(rd) {
		it.Close()
		return nil, coordinator.ErrLacking
	}
	return it, reasoned(err)
}

// Answer appends the answer to a read.
func (r *Replica) Answer(ctx context.Context, dst []byte, rd *request.Read) ([]byte, error) {
	if r.gaps.Touches(rd) {
		return dst, coordinator.ErrLacking
	}
	b, err := r.engine.Answer(ctx, dst, rd)
	// A damaged SSTable was set aside during the read, or will be soon, so the answer may lack rows.
	if r.gaps.Touches(rd) || errors.Is(err, sstable.ErrCorrupt) {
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
func (r *Replica) Lead(ms []request.Mutation) ([]request.Mutation, unsynced.Sync, error) {
	if slices.ContainsFunc(ms, func(m request.Mutation) bool { return m.Counter && r.gaps.HasKey(m.Table, m.Key) }) {
		return nil, nil, coordinator.ErrLacking
	}
	led, commit, err := r.engine.ApplyCounter(ms, r.clock.Count())
	return led, r.awaited(commit, ms), err
}
