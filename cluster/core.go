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
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/internal/invariant"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/internal/workers"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/notice"
)

// The struct "core" holds what all parts of a node share. Its non-atomic fields are set by Open, and do not change afterwards.
type core struct {
	opts    Options
	started time.Time
	// This field describes the node as it was when it started. The method inRing returns the current description.
	self   *ring.Node
	folder *format.Folder // nil in memory
	disks  *dataDisks
	meta   *metadata.Service
	net    network
	// This field points to the same object as the field "net". It is nil on a standalone node.
	peers     *peers
	engine    *storage.Engine
	coord     *coordinator.Coordinator
	replica   *replica.Replica
	runner    *transaction.Runner
	modes     *transaction.Modes
	gaps      *refill.Gaps // the rows that this node has lost
	events    *tableevents.Log
	settings  *tuning.Store
	scheduler *fair.Scheduler
	clock     *clock.Clock
	// lastRan is the time at which the node last ran before this start, as recorded in its data folder.
	lastRan time.Time
	uuids   *clock.UUIDs
	// gaveBallots holds the ids of the nodes from which fetchBallots has already fetched the Paxos ballots.
	gaveBallots  sync.Map
	migrationBar migrationBar

	// This mutex is held while the node applies a new metadata state, and while the starting node installs its storage engine.
	following longlock.Mutex
	// This field points to the storage engine, and is nil until the engine is open. Code that may run while the node starts must use this
	// pointer instead of the field "engine".
	opened atomic.Pointer[storage.Engine]
	// This flag is set when the node has read its system tables, and has carried out the table drops that it missed while it was down.
	loaded atomic.Bool
	state  atomic.Pointer[state]
	facts  atomic.Pointer[Facts]
	// The flag "drained" is set when nodetool drain begins. The flag "retiring" is set when the node leaves its cluster. The flag
	// "expelled" is set if the node was removed from the cluster while it was cut off. The metadata of an expelled node will never be
	// updated again.
	drained, retiring, expelled atomic.Bool

	// This context ends when nodetool drain begins. The field beginDrain cancels it.
	undrained  context.Context //nolint:containedctx // for the verbs that a drain ends
	beginDrain context.CancelFunc

	// This is the context of all background work. The field "end" cancels this context, and the field "background" is the WaitGroup for
	// that work.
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
	n.scheduler = n.newScheduler()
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

// FlushLog waits until all writes so far would survive a kill of the process. Every message to a client or a peer is held back until then.
// So nobody sees a write, a Paxos promise or a counter value that a restart would lose. An error means that the commit log has failed and
// nothing may be sent.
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

// This method returns the metadata state that this node currently uses to serve requests.
func (n *core) metadata() *metadata.State { return n.state.Load().meta }

// This method installs a metadata state, together with the replica placement of each keyspace.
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

// placementOf returns the replicas of a table's keyspace, or nil if the keyspace was dropped.
func (n *core) placementOf(t *schema.Table) *ring.Placement {
	return n.state.Load().placements.Of(t.Keyspace)
}

// This method returns the replicas of a table's keyspace, or an InvalidRequest error if the keyspace was dropped.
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

// awaitEpoch runs the callback "then" as soon as this node's metadata have reached the given epoch. If the deadline passes before that,
// the callback never runs.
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

// awaitReplication waits until a keyspace's data have reached their new replicas after an ALTER KEYSPACE. Repair, rebuild and cleanup call
// it, because operators run these commands right after that statement.
func (n *core) awaitReplication(ctx context.Context, keyspace string) error {
	return n.awaitMetadata(ctx, func(s *metadata.State) bool { return s.Placed[keyspace] == nil })
}

// movedSince reports whether data may have moved between nodes since the metadata state "before". That is the case if a move was in
// progress in that state, or if a move has begun since.
func (n *core) movedSince(before *metadata.State) bool {
	return len(before.Moves) > 0 || before.LastMove != n.metadata().LastMove
}

// Joining reports whether the node has yet to take over its share of the data.
func (n *core) Joining() bool { return stateOf(n.metadata(), n.self.ID) == "JOINING" }

// Undrained implements admin.Changer.
func (n *core) Undrained() context.Context { return n.undrained }

// Retiring reports whether the node is leaving its cluster, and so must not take clients.
func (n *core) Retiring() bool { return n.retiring.Load() }

// noteOldCopy handles a node that was started from an outdated copy of its data folder. If the metadata service has detected such a start,
// noteOldCopy marks all of the node's data as possibly incomplete.
func (n *core) noteOldCopy() error {
	if !n.meta.Lost() {
		return nil
	}
	if err := n.gaps.LoseAll(refill.OldCopy, n.lastRan); err != nil {
		return err
	}
	if e := n.opened.Load(); e != nil {
		if err := e.Notices().OrderAll(notice.Lost); err != nil {
			return err
		}
	}
	return n.meta.Recouped()
}
