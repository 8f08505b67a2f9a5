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
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/keylock"
	"github.com/helenusdb/helenus/storage/row"
)

// Timeouts are how long the coordinator waits for replicas.
type Timeouts = cql.Timeouts

// Options hold the settings of a Coordinator. The zero value is valid.
type Options struct {
	// MaxMessage is the largest message between nodes, in bytes. 0 means messaging.DefaultMaxMessage.
	MaxMessage int
	// SyncConditionalWrites makes the Paxos votes for a partition with several replicas durable in every mode of the commit log. Such a
	// vote then always waits for the disk.
	SyncConditionalWrites bool
	// SyncsWrites is true if the local replica acknowledges every write only after a sync. All Paxos votes are then durable too.
	SyncsWrites bool
	Batchlog    BatchlogStrategy
	Timeouts    Timeouts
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
	self        *ring.Node
	partitioner token.Partitioner
	clock       Clock
	chance      Chance
	time        Time
	cluster     Cluster
	store       Store
	hints       Hints
	turns       keylock.Set[string]
	speeds      speeds
	yields      yields
	// This map holds the recent read latencies, which determine the delay of speculative retries. It maps a paceKey to a *pace.
	paces   sync.Map
	layouts [256]atomic.Pointer[row.Layout]
	repairs atomic.Int64
	// This counter makes this node's Paxos ballots unique. It starts at a random number.
	rounds atomic.Uint32
	recent recentBallots

	// configured holds the node's own timeouts. Coordinator.timeouts points to it unless the client has chosen a timeout.
	configured atomic.Pointer[Timeouts]

	health                Health
	syncConditionalWrites bool
	syncsWrites           bool
	maxMessage            int
	relays                relays
	batchlog              BatchlogStrategy
	truncations           truncations
}

// New returns the coordinator of the node "self". No argument may be nil. Nodes get their coordinator from replica.Assemble.
func New(self *ring.Node, by token.Partitioner, local Replica, store Store, net Network, env Env, times Time, cluster Cluster,
	health Health, hints Hints, o Options,
) *Coordinator {
	c := &Coordinator{local: local, net: net, state: &state{
		self: self, partitioner: by, clock: env, chance: env, time: times, cluster: cluster, store: store, health: health, hints: hints,
		batchlog: o.Batchlog, maxMessage: cmp.Or(o.MaxMessage, messaging.DefaultMaxMessage), syncConditionalWrites: o.SyncConditionalWrites,
		syncsWrites: o.SyncsWrites,
	}}
	c.rounds.Store(uint32(env.Random(1 << 32)))
	c.relays.tickets.Store(uint64(env.Random(1 << 62)))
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

// Locals are the parts of its node on which a coordinator works.
type Locals struct {
	Self        *ring.Node
	Partitioner token.Partitioner
	Replica     Replica
	Clock       Clock
	Time        Time
	Cluster     Cluster
}

// Locals returns the parts on which the coordinator works, for the mechanisms that send their own requests through it.
func (c *Coordinator) Locals() Locals {
	return Locals{Self: c.self, Partitioner: c.partitioner, Replica: c.local, Clock: c.clock, Time: c.time, Cluster: c.cluster}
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
// it can be compared with Store.TruncatedAt even if the wall clock jumps.
func (c *Coordinator) made() time.Time { return time.UnixMicro(c.time.Count()) }

// token returns the token of a partition key.
func (c *Coordinator) token(key []byte) ring.Token { return c.partitioner.Token(key) }

// isSelf reports whether n is this node. It compares ids too, because a ring change creates new Node values.
func (c *Coordinator) isSelf(n *ring.Node) bool { return n == c.self || n.ID == c.self.ID }

// ErrOutdated means that a request used an outdated placement. The sender can retry once it has the new metadata.
var ErrOutdated = &messaging.Failure{Reason: cql.ReasonTimeout, Text: "the replicas have changed since the request was made"}

// This method returns ErrOutdated if a request with the given epoch is too old for the local replica (see Cluster.Fence). Epoch 0 is
// always accepted.
func (c *Coordinator) current(epoch uint64) error {
	if epoch != 0 && epoch < c.cluster.Fence() {
		return ErrOutdated
	}
	return nil
}

// Call sends a request to a node. The request is not sent if another host has taken that node's address.
func (c *Coordinator) Call(n *ring.Node, m messaging.Message, done func([]byte, error)) {
	// A local step that runs inline has no timeout. A doubt about the disk must not fail a request for which the disk is merely slow.
	m.To = n.ID
	if c.isSelf(n) && c.timeouts == &c.configured && c.health.DiskDoubted() && !c.awaitsSync(m.Verb) {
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

// Fenced runs an operation on the local replica, unless the request's epoch is outdated. It checks the epoch again afterwards,
// because the ring may have changed during the operation. A new replica may then have copied the data before this operation's write
// arrived. Or a cleanup may have removed rows.
func (c *Coordinator) Fenced(epoch uint64, operation func() error) error {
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

// ReplicaError names the replica that has made a request fail.
type ReplicaError struct {
	Node *ring.Node
	Err  error
}

// Error implements error.
func (e *ReplicaError) Error() string { return fmt.Sprintf("%v: %v", e.Node.Internode, e.Err) }

// Unwrap returns the reason.
func (e *ReplicaError) Unwrap() error { return e.Err }

// Sleep waits for d by the given clock, or until ctx is done.
func Sleep(ctx context.Context, clock Clock, d time.Duration) error {
	over := make(chan struct{})
	stop := clock.AfterFunc(d, func() { close(over) })
	defer stop()
	select {
	case <-over:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// waitUntil runs an asynchronous operation and waits for its result, or until ctx is done.
func waitUntil(ctx context.Context, start func(done func(error))) error {
	ended := make(chan error, 1)
	start(func(err error) { ended <- err })
	select {
	case err := <-ended:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
