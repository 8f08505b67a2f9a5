// Package node implements one node of a cluster, the type Node. It creates the node's parts, such as repair or gossip, gives each part
// what it needs, and stops the parts again. Each part lies in the folder of its mechanism. A node's Backend implements the interface
// Writer, through which planner/exec carries out statements.
//
// The package builds on the storage engine and on most packages in the folder cluster. It must not import parser or planner/session.
// Source: org.apache.cassandra.service.CassandraDaemon, StorageService.
package node

import (
	"context"
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/admin/largest"
	"github.com/helenusdb/helenus/cluster/admin/report"
	"github.com/helenusdb/helenus/cluster/admin/sampling"
	"github.com/helenusdb/helenus/cluster/antientropy/hint/hintpart"
	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/antientropy/refill/refillpart"
	"github.com/helenusdb/helenus/cluster/antientropy/repair/repairpart"
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/feed/feedpart"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/migration/migrationpart"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/peers/clock/clockpart"
	"github.com/helenusdb/helenus/cluster/peers/gossip/gossippart"
	"github.com/helenusdb/helenus/cluster/peers/health"
	"github.com/helenusdb/helenus/cluster/peers/health/healthpart"
	"github.com/helenusdb/helenus/cluster/requests/clients"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/migrationbar"
	"github.com/helenusdb/helenus/cluster/requests/paxos/ballots"
	"github.com/helenusdb/helenus/cluster/requests/proxy"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/requests/tracing"
	"github.com/helenusdb/helenus/cluster/requests/transaction"
	"github.com/helenusdb/helenus/cluster/requests/transaction/transactionpart"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/tables/atrest"
	"github.com/helenusdb/helenus/cluster/tables/rewind"
	"github.com/helenusdb/helenus/cluster/tables/schemachange"
	"github.com/helenusdb/helenus/cluster/tables/tableops"
	"github.com/helenusdb/helenus/cluster/tables/truncation"
	"github.com/helenusdb/helenus/cluster/tables/viewbuild"
	"github.com/helenusdb/helenus/cluster/tables/viewcheck"
	"github.com/helenusdb/helenus/cluster/topology/founding"
	"github.com/helenusdb/helenus/cluster/topology/membership"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/logfolder"
	"github.com/helenusdb/helenus/storage/smallfile"
)

// Node is one member of a cluster. It starts and stops its parts, and passes changes of the metadata on to them. Each part owns
// its state and its locks, and ARCHITECTURE.md says what that state is. All methods are safe for concurrent use, except Close.
type Node struct {
	// LoginsOfOthers returns the settings for logins of each other member that is running and knows them.
	LoginsOfOthers func(context.Context) ([]map[string]string, error)

	// The fields are grouped by the stage of the start that sets them. None is replaced afterwards.
	stage progress

	// These fields are set before the network starts.
	opts       Options
	life       *lifetime.Lifetime
	settings   *tuning.Store
	scheduler  *fair.Scheduler
	pacer      *pacer
	clock      *clock.Clock
	lastRan    time.Time // when the node last ran before this start, as recorded in its data folder
	uuids      *clock.UUIDs
	tracer     *tracing.Tracer
	disks      *dataDisks
	Encryption *atrest.Service
	lock       io.Closer       // keeps other processes out of the node's folder; nil in memory
	heldLog    *logfolder.Hold // nil in memory
	folder     *format.Folder  // nil in memory
	gaps       *refill.Gaps    // the rows that this node has lost
	roster     *roster
	net        internode.Network
	peers      *internode.Peers // the same object as the field "net"; nil on a standalone node
	monitor    *health.Monitor  // nil on a standalone node
	meta       *metadata.Service

	// These fields are set at stageJoined.
	self      *ring.Node // the node as it was when it started; ringview.View.InRing has the current record
	view      *ringview.View
	retention *repairpart.Retention
	salvager  *refillpart.Salvager
	Clocks    *clockpart.Service

	// These fields are set at stageAssembled.
	engine       *storage.Engine
	events       *tableevents.Log
	store        *localdata.Store
	viewRecords  *viewbuild.Records
	suspects     *healthpart.Suspects
	replica      *replica.Replica
	coord        *coordinator.Coordinator
	runner       *transaction.Runner
	ballots      *ballots.Fetcher
	bar          *migrationbar.Bar
	transactions *transactionpart.Host
	generated    *system.Tables // the system tables whose rows are computed on each read
	Proxy        *proxy.Proxy
	Schemas      *schemachange.Changer
	Truncator    *truncation.Truncator
	Views        *viewbuild.Builder
	ViewChecks   *viewcheck.Checker
	Largest      *largest.Finder
	Gossiper     *gossippart.Gossiper
	Health       *healthpart.Service
	Hints        *hintpart.Service
	Clients      *clients.Service
	Members      *membership.Service
	Founding     *founding.Service
	Refills      *refillpart.Service
	Repairs      *repairpart.Service
	Tables       *tableops.Service
	Settings     *settingsService
	Reporter     *report.Reporter
	Sampling     *sampling.Service
	Inspector    *report.Inspector
	Feeds        *feedpart.Host
	Rewind       *rewind.Member
	Migration    *migrationpart.Port

	facts atomic.Pointer[report.Facts]
	// resolving lets closePeers wait for the goroutine that runs followSeeds.
	resolving sync.WaitGroup
	// This mutex is held while the node applies a new metadata state, and while the starting node assembles its parts. It guards the fields
	// "listeners" and "earlyDrops".
	following longlock.Mutex
	listeners []func(schema.Event)
	// earlyDrops holds the table drops that the metadata log has delivered before the engine was open.
	earlyDrops []tableevents.Drop
}

// DefaultTokensForRF is the default of allocate_tokens_for_local_replication_factor.
const DefaultTokensForRF = 3

var (
	// metadataName is the name of the metadata log in the node's folder. The log holds the node's identity and the cluster's metadata.
	metadataName = smallfile.MetadataLog
	// LockName is the file that keeps a second process out of the folder.
	LockName = smallfile.LockName
)

// Close makes what was written durable and closes the node. No other call may be in flight or follow.
func (n *Node) Close() (err error) {
	checked := func(stop func() error) func() { return func() { err = errors.Join(err, stop()) } }
	joined, assembled := n.stage.reached(stageJoined), n.stage.reached(stageAssembled)
	// Whatever makes work stops before whatever carries that work out. A start that has failed uses this list too.
	for _, part := range []struct {
		exists bool
		stop   func()
	}{
		{true, n.life.End},
		{assembled, n.Feeds.Close},
		{assembled, n.Repairs.Close},
		{assembled, n.Members.Close},
		{joined, n.Clocks.StopClockWatch},
		{assembled, n.life.AwaitBackground},
		{assembled, n.Hints.CloseHints},
		{assembled, n.Clients.Close},
		{n.peers != nil, checked(n.closePeers)},
		{assembled, n.life.AwaitRequests},
		{assembled, n.Clocks.SaveClock},
		{n.meta != nil, checked(n.meta.Close)},
		{assembled, checked(n.engine.Close)},
		{true, n.disks.close},
		{true, checked(n.unlock)},
	} {
		if part.exists {
			part.stop()
		}
	}
	return err
}

// Drain implements admin.Maintainer. It disconnects clients and flushes all memtables. The files do not change afterwards.
func (n *Node) Drain(ctx context.Context) error {
	n.opts.Log.InfoContext(event.Event{Kind: event.Stop}.Mark(), "DRAINING: starting drain process")
	n.life.BeginDrain()
	if err := n.Clients.StopClients(ctx); err != nil {
		return err
	}
	n.Gossiper.Leave()
	if p := n.peers; p != nil {
		if err := p.Gossip.Switch(false); err != nil {
			return err
		}
	}
	n.replica.SyncPromises(ctx)
	if err := n.engine.Drain(ctx); err != nil {
		return err
	}
	n.opts.Log.Info("DRAINED")
	return nil
}

// FlushAll stops writes and flushes all memtables, so that the next start has nothing to replay. If ctx ends first, the
// rest stays in the commit log.
func (n *Node) FlushAll(ctx context.Context) error {
	if n.life.Drained() {
		return nil
	}
	n.replica.SyncPromises(ctx)
	return n.engine.Drain(ctx)
}
