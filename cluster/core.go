package cluster

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/clock"
	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/internal/refill"
	"github.com/helenusdb/helenus/cluster/internal/replica"
	"github.com/helenusdb/helenus/cluster/internal/tableevents"
	"github.com/helenusdb/helenus/cluster/internal/transaction"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/invariant"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/cql/workers"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/format"
)

// core is what all parts of a node need. Open sets its plain fields, which do not change afterwards.
type core struct {
	opts     Options
	started  time.Time
	self     *ring.Node     // as it was at the start
	folder   *format.Folder // nil in memory
	disks    *dataDisks
	meta     *metadata.Service
	net      network
	peers    *peers // net, or nil on a standalone node
	engine   *storage.Engine
	coord    *coordinator.Coordinator
	replica  *replica.Replica
	runner   *transaction.Runner
	modes    *transaction.Modes
	gaps     *refill.Gaps // the rows that this node has lost
	events   *tableevents.Log
	settings *tuning.Store
	clock    *clock.Clock
	lastRan  time.Time // as far as the folder tells
	uuids    *clock.UUIDs
	// gaveBallots has the ids of the nodes that have answered fetchBallots.
	gaveBallots  sync.Map
	migrationBar migrationBar

	opened atomic.Pointer[storage.Engine] // the engine, for callers that may run before the node is open
	loaded atomic.Bool                    // the node has read its own tables, and caught up with the drops that it has missed
	state  atomic.Pointer[state]
	facts  atomic.Pointer[Facts]
	// retiring says that the node leaves its cluster. expelled says that it was removed while it was cut off, so its
	// metadata are outdated for good.
	drained, retiring, expelled atomic.Bool

	// undrained ends when a drain begins.
	undrained  context.Context //nolint:containedctx // for the verbs that a drain ends
	beginDrain context.CancelFunc

	// life is the context of background work. end cancels it, and background waits for that work.
	life       context.Context //nolint:containedctx // for background work
	end        context.CancelFunc
	background sync.WaitGroup
	workers    workers.Pool // runs peer requests that may block
}

func newCore(o Options, random *rand.Rand) *core {
	n := &core{opts: o, started: time.Now(), net: alone{}, settings: tuning.NewStore(o.Tuning)}
	n.life, n.end = context.WithCancel(context.Background())
	n.undrained, n.beginDrain = context.WithCancel(context.Background())
	n.facts.Store(&Facts{})
	n.lastRan = n.openClock()
	n.uuids = clock.NewUUIDs(n.clock, random)
	n.disks = watchDisks(&n.opts)
	return n
}

// state holds everything derived from the cluster metadata. It is published atomically.
type state struct {
	epoch      uint64
	meta       *metadata.State
	replaced   chan struct{} // closed when there is a newer state
	cluster    metadata.Cluster
	snapshot   *schema.Snapshot
	topology   *ring.Topology
	placements metadata.Placements
}

// network connects this node to its peers.
type network interface {
	coordinator.Network
	Handle(v messaging.Verb, f messaging.Handler)
}

// Schema returns the current schema.
func (n *core) Schema() *schema.Snapshot { return n.state.Load().snapshot }

// TimeUUID implements exec.Writer.
func (n *core) TimeUUID() schema.UUID { return n.uuids.Next() }

// Timestamp implements exec.Writer.
func (n *core) Timestamp(now int64) int64 { return n.clock.TimestampAt(now) }

// FlushLog waits until all writes so far would survive a kill of the process. Every message to a client or peer waits for
// it, so nobody sees a write, Paxos promise or counter value that a restart would lose. An error means that the commit
// log has failed and nothing may be sent.
func (n *core) FlushLog() error {
	if e := n.opened.Load(); e != nil {
		return e.FlushLog()
	}
	return nil
}

// Partitioner returns the cluster's partitioner.
func (n *core) Partitioner() token.Partitioner { return n.opts.Partitioner }

// SetFacts sets the node's Facts.
func (n *core) SetFacts(f Facts) { n.facts.Store(&f) }

// metadata returns the state of the metadata by which requests are served now.
func (n *core) metadata() *metadata.State { return n.state.Load().meta }

// publish installs a metadata state together with the placements of its keyspaces.
func (n *core) publish(s *metadata.State) error {
	var known metadata.Placements
	if old := n.state.Load(); old != nil {
		known = old.placements
		invariant.Check(!s.Precedes(old.meta), "epoch %d follows epoch %d", s.Epoch, old.epoch)
		invariant.Check(s.Cluster.ID == old.cluster.ID, "the metadata are those of cluster %v, not %v", s.Cluster.ID, old.cluster.ID)
	}
	placements, err := s.Placements(n.self, known)
	if err != nil {
		return err
	}
	st := &state{epoch: s.Epoch, meta: s, replaced: make(chan struct{}), cluster: s.Cluster, snapshot: s.Schema, topology: s.Topology, placements: placements}
	if old := n.state.Swap(st); old != nil {
		close(old.replaced)
	}
	return nil
}

// placementOf returns nil for a table of a dropped keyspace.
func (n *core) placementOf(t *schema.Table) *ring.Placement {
	return n.state.Load().placements.Of(t.Keyspace)
}

// placement returns the replicas of a table's keyspace, or an InvalidRequest error if the keyspace was dropped.
func (n *core) placement(t *schema.Table) (*ring.Placement, error) {
	if p := n.state.Load().placements.Of(t.Keyspace); p != nil {
		return p, nil
	}
	return nil, cql.Invalidf("keyspace %s does not exist", t.Keyspace)
}

// awaitMetadata returns when the metadata satisfy a condition.
func (n *core) awaitMetadata(ctx context.Context, holds func(*metadata.State) bool) error {
	for s := n.state.Load(); !holds(s.meta); s = n.state.Load() {
		select {
		case <-s.replaced:
		case <-ctx.Done():
			return ctx.Err()
		case <-n.life.Done():
			return n.life.Err()
		}
	}
	return nil
}

// awaitEpoch calls then once this node has reached epoch, unless the deadline has passed.
func (n *core) awaitEpoch(epoch uint64, deadline time.Time, then func()) {
	if s := n.state.Load(); s != nil && s.epoch >= epoch {
		then()
		return
	}
	n.meta.Then(epoch, func() {
		if time.Now().Before(deadline) {
			then()
		}
	})
}

// awaitReplication returns when the data of a keyspace have followed its last ALTER. Operators run repair, rebuild and
// cleanup right after that statement.
func (n *core) awaitReplication(ctx context.Context, keyspace string) error {
	return n.awaitMetadata(ctx, func(s *metadata.State) bool { return s.Placed[keyspace] == nil })
}

// movedSince reports whether a move was under way in an earlier state, or has begun since.
func (n *core) movedSince(before *metadata.State) bool {
	return len(before.Moves) > 0 || before.LastMove != n.metadata().LastMove
}

// Joining reports whether the node has yet to take over its share of the data.
func (n *core) Joining() bool { return stateOf(n.metadata(), n.self.ID) == "JOINING" }

// Undrained implements admin.Changer.
func (n *core) Undrained() context.Context { return n.undrained }

// Retiring reports whether the node is leaving its cluster, and so must not take clients.
func (n *core) Retiring() bool { return n.retiring.Load() }

// noteOldCopy records that the metadata log has found the folder to be an older copy.
func (n *core) noteOldCopy() error {
	if !n.meta.Lost() {
		return nil
	}
	if err := n.gaps.LoseAll(refill.OldCopy, n.lastRan); err != nil {
		return err
	}
	return n.meta.Recouped()
}
