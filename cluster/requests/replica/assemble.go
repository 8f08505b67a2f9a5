package replica

import (
	"context"
	"log/slog"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sampler"
)

// Cluster is what the node currently knows about the schema, the ring and its peers.
type Cluster interface {
	coordinator.Cluster
	// Epoch returns the epoch of this node's metadata.
	Epoch() uint64
	// Nodes returns the members of the cluster that are not lost for good.
	Nodes() []*ring.Node
	// HasPeers reports whether the cluster has other nodes.
	HasPeers() bool
	// HasTransactions reports whether the cluster has ever had a transactional table.
	HasTransactions() bool
	// DurableWrites reports whether a keyspace has the option durable_writes.
	DurableWrites(keyspace string) bool
	// Owes reports whether this node has yet to deliver rows of a keyspace to their owners (see metadata.Debt).
	Owes(keyspace string) bool
	// Remade reports whether a table may have been dropped and created again since the given epoch.
	Remade(table schema.UUID, epoch uint64) bool
	// CountOn asks a node for the value of its counter.
	CountOn(ctx context.Context, n *ring.Node) (int64, error)
}

// Env is the process in which a replica runs. A simulation replaces its timers, random values and goroutines.
type Env interface {
	coordinator.Env
	// Go runs work that may block in the background. Spawn does the same, but drops the work once the node has stopped.
	Go(work func())
	Spawn(work func())
	// Land implements transaction.Options.Land.
	Land(table schema.UUID) error
	// Log returns the node's logger.
	Log() *slog.Logger
}

// Options hold the settings of a replica and its coordinator.
type Options struct {
	coordinator.Options
	// KeepVotes is transaction.Options.Keep.
	KeepVotes time.Duration
	// Standalone is set for a node that can never have peers. It keeps all view rows, even if an imported keyspace has no replica yet.
	Standalone bool
	// FailWrites, unless empty, names a keyspace in which all writes fail. The tests of drivers use it.
	FailWrites string
}

// Assemble returns the replica and the coordinator of the node "self", for a real node and for a simulated one alike. No argument may be
// nil. Whatever protects rows belongs among the arguments or their methods, and not in Options, so that no caller can leave it out.
func Assemble(self *ring.Node, engine *storage.Engine, times *clock.Clock, events *tableevents.Log, gaps *refill.Gaps,
	cluster Cluster, env Env, net coordinator.Network, health coordinator.Health, hints coordinator.Hints, o Options,
) (*Replica, *coordinator.Coordinator) {
	o.SyncsWrites = engine.SyncsWrites()
	r := &Replica{
		self: self, engine: engine, clock: times, events: events, gaps: gaps, cluster: cluster, env: env, opts: o,
		stuck: stuck.New(env.Now, env.Log()), batches: cluster.Table(schema.TableID("system", "batches")),
	}
	r.acceptor = newAcceptor(r, cluster.Table(schema.TableID("system", "paxos")))
	r.voter = newVoter(r)
	r.coord = coordinator.New(self, events.Partitioner, r, store{r}, net, env, times, cluster, health, hints, o.Options)
	if !o.Standalone {
		engine.SetViewRouter(r.routeViews)
	}
	return r, r.coord
}

// store implements coordinator.Store.
type store struct{ r *Replica }

func (s store) TruncatedAt(table schema.UUID) int64 { return s.r.events.EmptiedAt(table) }
func (s store) Purged(t *schema.Table) int64        { return s.r.events.PurgedAnywhere(t) }
func (s store) Lacks(rd *request.Read) bool         { return s.r.gaps.Touches(rd) }
func (s store) Held(t *schema.Table) request.Held   { return storage.HeldBy(s.r.engine, t.ID) }
func (s store) Slowed() bool                        { return s.r.engine.Behind() && s.r.cluster.HasPeers() }

func (s store) AwaitsSync(t *schema.Table) bool { return s.r.opts.SyncsWrites && s.r.isDurable(t) }

func (s store) TombstoneShare() int { return s.r.engine.TombstoneShare() }

func (s store) Counted(src row.Source, rd *request.Read, refuse func(error) error) row.Source {
	return s.r.engine.Counted(src, rd, refuse)
}

func (s store) Contended(t *schema.Table, key []byte) {
	s.r.engine.Samplers().Add(sampler.Contentions, t, key, 1)
}
