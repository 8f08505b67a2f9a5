package node

import (
	"context"
	"math/rand/v2"
	"net/netip"

	"github.com/helenusdb/helenus/cluster/admin/largest"
	"github.com/helenusdb/helenus/cluster/admin/report"
	"github.com/helenusdb/helenus/cluster/admin/sampling"
	"github.com/helenusdb/helenus/cluster/antientropy/refill/refillpart"
	"github.com/helenusdb/helenus/cluster/antientropy/repair/repairpart"
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents/peerevents"
	"github.com/helenusdb/helenus/cluster/feed/feedpart"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/migration/migrationpart"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/peers/clock/clockpart"
	"github.com/helenusdb/helenus/cluster/peers/gossip/gossippart"
	"github.com/helenusdb/helenus/cluster/peers/health/healthpart"
	"github.com/helenusdb/helenus/cluster/requests/clients"
	"github.com/helenusdb/helenus/cluster/requests/migrationbar"
	"github.com/helenusdb/helenus/cluster/requests/paxos/ballots"
	"github.com/helenusdb/helenus/cluster/requests/proxy"
	"github.com/helenusdb/helenus/cluster/requests/tracing"
	"github.com/helenusdb/helenus/cluster/requests/transaction"
	"github.com/helenusdb/helenus/cluster/requests/transaction/transactionpart"
	"github.com/helenusdb/helenus/cluster/tables/rewind"
	"github.com/helenusdb/helenus/cluster/tables/schemachange"
	"github.com/helenusdb/helenus/cluster/tables/tableops"
	"github.com/helenusdb/helenus/cluster/tables/truncation"
	"github.com/helenusdb/helenus/cluster/tables/viewbuild"
	"github.com/helenusdb/helenus/cluster/tables/viewcheck"
	"github.com/helenusdb/helenus/cluster/topology/founding"
	"github.com/helenusdb/helenus/cluster/topology/membership"
	"github.com/helenusdb/helenus/cluster/topology/mover"
	"github.com/helenusdb/helenus/cluster/topology/stream"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// newNode creates what a node needs in order to take its folder and to find its cluster.
func newNode(o Options, random *rand.Rand) *Node {
	n := &Node{opts: o, life: lifetime.New(), net: internode.Alone{}, settings: tuning.NewStore(o.Tuning)}
	n.facts.Store(&report.Facts{})
	n.roster = &roster{node: n}
	n.scheduler = n.newScheduler()
	n.pacer = &pacer{n.life, n.scheduler}
	n.lastRan = n.openClock()
	n.uuids = clock.NewUUIDs(n.clock, random)
	n.disks = watchDisks(&n.opts)
	n.Encryption = n.newEncryption()
	// Only the traces of this node's clients are written here, so the coordinator exists by then.
	n.tracer = &tracing.Tracer{
		Self: o.Internode, Partitioner: o.Partitioner, TTL: o.TraceTTL, NewID: n.uuids.Next, Micros: n.clock.Timestamp, Schema: n.Schema, Log: o.Log,
		Write: func(ms []request.Mutation) error {
			return n.coord.Write(n.view.State().Placements.Of("system_traces"), ms, cql.Any, cql.WriteSimple)
		},
		Send: func(to netip.AddrPort, m messaging.Message) { n.net.Call(to, m, nil) },
	}
	return n
}

// assembleView publishes the node's first metadata, and creates the parts that must work before the engine opens.
func (n *Node) assembleView(s *metadata.State) (err error) {
	n.view, err = ringview.New(ringview.Options{
		Life: n.life, Self: n.self, Meta: n.meta, Net: n.net, ChecksLogins: n.opts.ChecksLogins, Partitioner: n.opts.Partitioner,
	}, s)
	if err != nil {
		return err
	}
	n.retention = repairpart.NewRetention(repairpart.RetentionOptions{
		Self: n.self, Cluster: n.view, Peers: n.peers, Clock: n.clock, Dir: n.opts.Dir,
		FS: n.opts.FS, Partitioner: n.opts.Partitioner, PurgeByTime: n.opts.purgesByTime(),
	})
	n.salvager = refillpart.NewSalvager(refillpart.SalvagerOptions{
		Self: n.self, Cluster: n.view, Gaps: n.gaps, Log: n.opts.Log, Partitioner: n.opts.Partitioner,
	})
	lowerRepairs := func() {
		if n.stage.reached(stageLoaded) {
			n.Repairs.LowerRepairs()
		}
	}
	// Under a wrong date, a write takes live rows for expired, and leaves their rows in the views.
	checkViews := func() {
		if n.stage.reached(stageLoaded) {
			n.ViewChecks.SuspectAll()
		}
	}
	n.Clocks = clockpart.New(clockpart.Options{
		Self: n.self, Cluster: n.view, Net: n.net, Clock: n.clock,
		LowerRepairs: lowerRepairs, Accepted: checkViews, Dir: n.opts.Dir, FS: n.opts.FS, Log: n.opts.Log,
	})
	n.stage.enter(stageJoined)
	return nil
}

// assembleParts creates the parts that need the engine, the replica or the coordinator. Each part gets only parts that were created before
// it. Where two parts need each other, the earlier one gets a function that calls the later one.
func (n *Node) assembleParts() {
	n.assembleStatements()
	n.assembleUpkeep()
	n.assembleReports()
}

// assembleStatements creates the parts that serve clients.
func (n *Node) assembleStatements() {
	n.runner = transaction.NewRunner(n.replica.Voter())
	n.bar = migrationbar.New(migrationbar.Options{Cluster: n.view})
	n.Health = healthpart.New(healthpart.Options{
		Life: n.life, Self: n.self, Cluster: n.view, Meta: n.meta, Peers: n.peers,
		Coordinator: n.coord, Monitor: n.monitor, Stalls: n.disks.stalls, Suspects: n.suspects,
		FollowRefusal: func(refusing bool) { n.Clients.FollowRefusal(refusing) },
		Log:           n.opts.Log, Settings: n.settings,
	})
	readGenerated := func(ctx context.Context, rd *request.Read) (row.Iterator, error) { return n.generated.Read(ctx, rd) }
	n.Proxy = proxy.New(proxy.Options{
		Self: n.self, Cluster: n.view, Meta: n.meta, Engine: n.engine, Store: n.store, Coordinator: n.coord, Bar: n.bar,
		Runner: n.runner, Tracer: n.tracer, Health: n.Health, ReadGenerated: readGenerated, Partitioner: n.opts.Partitioner,
	})
	changeSchema := func(ctx context.Context, f func(*schema.Snapshot) (schema.Result, error)) error {
		_, err := n.Schemas.Propose(ctx, func(s *schema.Snapshot, _ *schema.Env) (schema.Result, error) { return f(s) })
		return err
	}
	n.transactions = transactionpart.New(transactionpart.Options{
		Life: n.life, Cluster: n.view, Replica: n.replica, Coordinator: n.coord, Runner: n.runner, Hints: n.Hints,
		Change: changeSchema, Log: n.opts.Log, Partitioner: n.opts.Partitioner, SweepWindow: n.opts.sweepWindow(),
	})
	n.Schemas = schemachange.New(schemachange.Options{
		Life: n.life, Cluster: n.view, Meta: n.meta, Clock: n.clock, UUIDs: n.uuids, Engine: n.engine, Coordinator: n.coord,
		Settings: n.settings, Monitor: n.monitor, Health: n.Health, Modes: n.transactions.Modes,
		SweepWindow: n.opts.sweepWindow(), TableDefaults: n.opts.Tables,
	})
	n.Truncator = truncation.New(truncation.Options{
		Life: n.life, Self: n.self, Cluster: n.view, Net: n.net, Engine: n.engine, Store: n.store, Replica: n.replica,
		Coordinator: n.coord, Events: n.events, Healthy: n.Healthy, LendReserve: n.disks.lendReserve, Log: n.opts.Log,
	})
	n.Views = viewbuild.New(viewbuild.Options{
		Life: n.life, Self: n.self, Cluster: n.view, Clock: n.clock, Engine: n.engine, Settings: n.settings,
		Proxy: n.Proxy, ViewRecords: n.viewRecords, Log: n.opts.Log, Partitioner: n.opts.Partitioner,
	})
	n.Gossiper = gossippart.New(gossippart.Options{
		Life: n.life, Self: n.self, Cluster: n.view, Meta: n.meta, Peers: n.peers, UUIDs: n.uuids, Store: n.store,
		Compatibility: n.opts.Storage.Compatibility, Log: n.opts.Log, Partitioner: n.opts.Partitioner,
	})
	hasClients := func() bool {
		list := n.facts.Load().Clients
		return list != nil && len(list()) > 0
	}
	n.Clients = clients.New(clients.Options{
		Life: n.life, Self: n.self, Cluster: n.view, Net: n.net, Peers: n.peers, Gossiper: n.Gossiper, HasClients: hasClients,
	})
	n.Migration = migrationpart.New(migrationpart.Options{
		Life: n.life, Self: n.self, Cluster: n.view, Meta: n.meta, Net: n.net, Peers: n.peers,
		UUIDs: n.uuids, Replica: n.replica, Coordinator: n.coord, Bar: n.bar, Truncator: n.Truncator,
	})
	n.Settings = &settingsService{peers: n.peers, store: n.store, coord: n.coord, settings: n.settings, facts: n.facts.Load}
}

// assembleUpkeep creates the parts that move, repair and export the node's rows.
func (n *Node) assembleUpkeep() {
	newPeerEvents := func() *peerevents.Fetcher {
		return peerevents.New(peerevents.Options{Cluster: n.view, Replica: n.replica, Coordinator: n.coord, Events: n.events})
	}
	n.ballots = ballots.New(ballots.Options{
		Life: n.life, Self: n.self, Cluster: n.view, Engine: n.engine, Replica: n.replica, Coordinator: n.coord,
		Events: n.events, JoinWithoutData: n.opts.peers().JoinWithoutData, Log: n.opts.Log, Partitioner: n.opts.Partitioner,
	})
	n.Repairs = repairpart.New(repairpart.Options{
		Life: n.life, Self: n.self, Cluster: n.view, Meta: n.meta, Net: n.net, Clock: n.clock, UUIDs: n.uuids, Engine: n.engine,
		Store: n.store, Replica: n.replica, Coordinator: n.coord, Events: n.events, Ballots: n.ballots, Proxy: n.Proxy,
		Retention: n.retention, Dir: n.opts.Dir, FS: n.opts.FS, Settings: n.settings,
		Log: n.opts.Log, Partitioner: n.opts.Partitioner, SweepWindow: n.opts.sweepWindow(),
	})
	whole := func(w stream.Want) error { return n.Refills.CheckNoGaps(w) }
	n.Members = membership.New(membership.Options{
		Life: n.life, Self: n.self, Cluster: n.view, Meta: n.meta, AskToSync: n.Repairs.AskToSync, Peers: n.peers, Clock: n.clock, UUIDs: n.uuids,
		Engine: n.engine, Store: n.store, Replica: n.replica, Coordinator: n.coord, Gaps: n.gaps, Ballots: n.ballots,
		Clients: n.Clients, Gossiper: n.Gossiper, Hints: n.Hints, Views: n.Views, Distance: n.roster.distance,
		Learner: func() mover.Learner { return newPeerEvents() }, Whole: whole, Dir: n.opts.Dir, FS: n.opts.FS, JoinerPatience: n.opts.peers().JoinerPatience,
		Log: n.opts.Log, Partitioner: n.opts.Partitioner, Streams: n.opts.Streams, Settings: n.settings, SweepWindow: n.opts.sweepWindow(),
	})
	n.Founding = founding.New(founding.Options{
		Life: n.life, Cluster: n.view, Meta: n.meta, Peers: n.peers, UUIDs: n.uuids, Engine: n.engine, Coordinator: n.coord,
		Log: n.opts.Log, Partitioner: n.opts.Partitioner, SweepWindow: n.opts.sweepWindow(),
	})
	n.Feeds = feedpart.New(feedpart.Options{
		Life: n.life, Self: n.self, Cluster: n.view, Meta: n.meta, Net: n.net, Peers: n.peers, Clock: n.clock,
		UUIDs: n.uuids, Engine: n.engine, Coordinator: n.coord, Health: n.Health, Members: n.Members, Schemas: n.Schemas,
		FeedSinks: n.opts.FeedSinks, Log: n.opts.Log, Memory: n.opts.Storage.Memory, Partitioner: n.opts.Partitioner,
	})
	n.Rewind = rewind.New(rewind.Options{
		Cluster: n.view, Engine: n.engine, Replica: n.replica, Coordinator: n.coord, Events: n.events, Feeds: n.Feeds, Schemas: n.Schemas, Views: n.Views,
		Meta: n.meta, NewID: n.uuids.Next,
	})
	n.Refills = refillpart.New(refillpart.Options{
		Life: n.life, Self: n.self, Cluster: n.view, Meta: n.meta, Net: n.net, Peers: n.peers, Engine: n.engine,
		Store: n.store, Coordinator: n.coord, Gaps: n.gaps, Events: n.events, Ballots: n.ballots,
		PlainFS: n.disks.plain, Debts: n.Members.Debts, MoverData: n.Members.Data, Repairs: n.Repairs,
		Salvager: n.salvager, NewPeerEvents: newPeerEvents, ChecksLogins: n.opts.ChecksLogins, Log: n.opts.Log,
		Partitioner: n.opts.Partitioner, Restored: n.opts.Storage.Restored,
	})
	n.Largest = largest.New(n.opts.TopPartitions, n.engine.Tables, n.store)
	n.ViewChecks = viewcheck.New(viewcheck.Options{
		Life: n.life, Self: n.self, Cluster: n.view, Net: n.net, Clock: n.clock, UUIDs: n.uuids, Engine: n.engine, Replica: n.replica,
		Coordinator: n.coord, Gaps: n.gaps, Events: n.events, Settings: n.settings, Hints: n.Hints, Proxy: n.Proxy, Repairs: n.Repairs,
		Views: n.Views, Log: n.opts.Log, Partitioner: n.opts.Partitioner,
	})
	n.Tables = tableops.New(tableops.Options{
		Life: n.life, Self: n.self, Cluster: n.view, Clock: n.clock, Engine: n.engine, Store: n.store, Replica: n.replica,
		Coordinator: n.coord, Gaps: n.gaps, Events: n.events, Bar: n.bar, Disks: n.disks.Set,
		Debts: n.Members.Debts, Encryption: n.Encryption, Gossiper: n.Gossiper, Repairs: n.Repairs, Members: n.Members,
		MoverData: n.Members.Data, Salvager: n.salvager, Schemas: n.Schemas, Views: n.Views, Damaged: n.opts.Storage.Damaged,
		ImportSource: n.disks.importSource, Parcel: n.snapshotParcel, SchemaAfterChange: n.SchemaAfterChange, Dir: n.opts.Dir,
		FS: n.opts.FS, Log: n.opts.Log, Partitioner: n.opts.Partitioner, Settings: n.settings, ViewChecks: n.ViewChecks, Logins: n.opts.logins,
		ResizesAuth: n.opts.ResizesAuth,
	})
}

// assembleReports creates the parts that report on all others.
func (n *Node) assembleReports() {
	n.LoginsOfOthers = n.meta.LoginsOfOthers
	n.Reporter = report.New(report.Options{
		Life: n.life, Self: n.self, Cluster: n.view, Meta: n.meta, Net: n.net, Peers: n.peers, Clock: n.clock, Engine: n.engine,
		Store: n.store, Events: n.events, Settings: n.settings, Disks: n.disks.Set, Stuck: n.replica.Stuck(), Facts: n.facts.Load,
		Healthy: n.Healthy, Dir: n.opts.Dir, Listen: n.opts.Listen, Log: n.opts.Log, Partitioner: n.opts.Partitioner,
		Snitch: n.opts.Snitch, Storage: &n.opts.Storage,
		Parts: report.Parts{
			All: []any{
				n.Clients, n.Clocks, n.Encryption, n.Feeds, n.Founding, n.Gossiper, n.Health, n.Hints, n.Members, n.Migration, n.Proxy,
				n.Refills, n.Repairs, n.Schemas, n.suspects, n.Tables, n.transactions, n.Truncator, n.ViewChecks, n.Views,
			},
			Gossiper: n.Gossiper, Hints: n.Hints, Members: n.Members, Proxy: n.Proxy, Suspects: n.suspects, Tables: n.Tables,
			BuiltViews: n.Views.Built, ClockWarnings: n.Clocks.ClockWarnings, RefillWaits: n.Refills.Filler.Waits, Feeds: n.Feeds.Glance,
			NativeRunning: n.Clients.NativeRunning,
		},
	})
	n.Inspector = report.NewInspector(n.Reporter)
	n.generated = system.New(n.Reporter.SystemSource(), n.opts.Partitioner)
	n.Sampling = &sampling.Service{
		Samplers: n.engine.Samplers, Log: n.opts.Log,
		Go: func(f func(context.Context)) { n.life.Go(func() { f(n.life) }) },
	}
}
