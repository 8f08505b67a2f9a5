// Package cluster implements a Node. Its core holds the metadata log, the storage engine and the coordinator. Its
// parts own the rest, and their files begin with their names. It is the Writer that planner/exec calls.
//
// Floor: above storage and the packages below cluster; it never sees parser or session. Source:
// org.apache.cassandra.service.CassandraDaemon, StorageService.
package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"sync"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/refill"
	"github.com/helenusdb/helenus/cluster/sampling"
	"github.com/helenusdb/helenus/cluster/system"
	"github.com/helenusdb/helenus/cluster/tableevents"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/sampler"
)

// Node is one member of a cluster. It starts and stops its parts, and passes changes of the metadata on to them. Its
// other methods are theirs. All methods are safe for concurrent use, except Close.
type Node struct {
	*core
	*proxy
	*schemaService
	*truncator
	*viewBuilder
	*gossipService
	*hintService
	*clientService
	*membership
	*refillService
	*repairService
	*clockService
	*tableOps
	*settingsService
	*reporter
	*sampling.Service
	Inspector *Inspector

	transactions *transactionHost
	lock         io.Closer // of the folder; nil in memory
	// following is held while a state of the metadata is applied, and while the engine is put in place. It guards the rest.
	following  sync.Mutex
	listeners  []func(schema.Event)
	earlyDrops []tableevents.Drop // those that came before the engine was open
}

// A Node answers each group of verbs.
var _ interface {
	admin.Archiver
	admin.Capturer
	admin.Changer
	admin.Compactor
	admin.HintKeeper
	admin.Maintainer
	admin.Meter
	admin.Mover
	admin.Repairer
	admin.Reporter
	admin.Ringer
	admin.Sampler
	admin.Snapshotter
	admin.Switches
	admin.Timekeeper
} = (*Node)(nil)

// newNode makes all parts, because peers may call before the engine is open. A part gets only those above it here.
func newNode(o Options, random *rand.Rand) *Node {
	c := newCore(o, random)
	n := &Node{core: c, proxy: newProxy(c), schemaService: &schemaService{core: c}, truncator: &truncator{c}}
	n.viewBuilder = newViewBuilder(c, n.proxy)
	n.gossipService = &gossipService{core: c}
	n.hintService = &hintService{core: c, reported: o.Handoff}
	n.clientService = &clientService{core: c, gossiper: n.gossipService}
	n.membership = &membership{core: c, gossiper: n.gossipService, hints: n.hintService, clients: n.clientService, views: n.viewBuilder}
	n.transactions = &transactionHost{core: c, schemas: n.schemaService, hints: n.hintService, members: n.membership}
	n.refillService = newRefillService(c, n.membership)
	n.repairService = &repairService{core: c, proxy: n.proxy}
	n.clockService = &clockService{core: c, repairs: n.repairService}
	n.tableOps = &tableOps{core: c, schemas: n.schemaService, views: n.viewBuilder, members: n.membership, refills: n.refillService, imports: newImportRepairs(n.repairService)}
	n.settingsService = &settingsService{c}
	n.reporter = &reporter{
		core: c, proxy: n.proxy, views: n.viewBuilder, gossiper: n.gossipService, hints: n.hintService, clients: n.clientService,
		members: n.membership, refills: n.refillService, tableOps: n.tableOps, clocks: n.clockService,
	}
	n.Inspector = &Inspector{rep: n.reporter, repairs: n.repairService}
	n.Service = &sampling.Service{
		Samplers: func() *sampler.Set { return c.engine.Samplers() }, Log: o.Log,
		Go: func(f func(context.Context)) { c.background.Go(func() { f(c.life) }) },
	}
	n.tables = system.New(systemSource{n.reporter}, o.Partitioner)
	return n
}

const (
	// metadataName is the file of the node's identity and of the cluster's metadata, in the node's folder.
	metadataName = "metadata.log"
	// lockName is the file that keeps a second process out of the folder.
	lockName = "node.lock"
)

// Open loads a node's identity, metadata and data, so that it can serve requests. It creates a missing folder and
// refuses a foreign one without changing it. A new node waits for its cluster until ctx ends.
func Open(ctx context.Context, o Options) (*Node, error) {
	o.Timeouts, o.TokensForRF = o.Timeouts.WithDefaults(), cmp.Or(o.TokensForRF, 3)
	if err := o.ResolvePaths(); err != nil {
		return nil, err
	}
	random := newRandom()
	n := newNode(o, random)
	if o.Dir != "" {
		if err := n.takeFolder(); errors.Is(err, fs.ErrPermission) {
			return nil, fmt.Errorf("%w: data folder %s must belong to the user that runs the node: chown it, or give %s to use another one", err, o.Dir, o.dirOption())
		} else if err != nil {
			return nil, err
		}
	}
	defer n.disks.lendReserve()()
	err := n.open(ctx, random)
	if err == nil {
		err = n.finishRestore(ctx)
	}
	if err != nil {
		if n.engine != nil {
			return nil, errors.Join(err, n.Close())
		}
		n.end()
		n.stopClockWatch()
		n.disks.reserve.Close()
		if n.peers != nil {
			err = errors.Join(err, n.peers.Close())
		}
		if n.meta != nil {
			err = errors.Join(err, n.meta.Close())
		}
		return nil, errors.Join(err, n.unlock())
	}
	n.allowLateExpiry(ctx)
	return n, nil
}

func (n *Node) open(ctx context.Context, random *rand.Rand) error {
	var err error
	if n.gaps, err = refill.Open(n.opts.FS, n.opts.Dir, n.opts.Partitioner); err != nil {
		return err
	}
	if n.opts.Peers != nil {
		n.peers = n.newPeers()
		n.net = n.peers
	}
	if n.meta, err = n.openMetadata(random); err != nil {
		return err
	}
	if n.peers != nil {
		err = n.peers.start(ctx, n.core)
	} else {
		err = n.meta.Join(ctx)
	}
	if err != nil {
		return err
	}
	s := n.meta.State()
	if n.self, err = n.findSelf(s); err != nil {
		return err
	}
	if s, err = n.awaitSchemaOfData(ctx, s); err != nil {
		return err
	}
	if err := n.publish(s); err != nil {
		return err
	}
	n.ledger = n.newLedger()
	n.watchClocks(ctx)
	if err := n.checkAbsence(); err != nil {
		return err
	}
	if err := n.openEngine(s.Schema); err != nil {
		return err
	}
	defer n.awaitRefill(ctx)
	if n.peers == nil {
		return nil
	}
	if err := n.catchUp(ctx); err != nil {
		return err
	}
	switch p := n.opts.Peers; {
	case p.StayOutside && !n.Joining():
		return errors.New("join_ring: false is only for a new node of an existing cluster, and this node is in the ring")
	case p.StayOutside || p.EnterLater:
		n.outside.Store(p.StayOutside)
		return nil
	}
	return n.EnterRing(ctx)
}

// Close makes what was written durable and closes the node. No other call may be in flight or follow.
func (n *Node) Close() error {
	n.end()
	if s := n.schedule.Load(); s != nil {
		s.loop.Close()
	}
	if m := n.moves.Load(); m != nil {
		m.loop.Close()
	}
	n.stopClockWatch()
	n.background.Wait()
	n.closeHints()
	if h := n.notifier.Load(); h != nil {
		h.Close()
	}
	var err error
	if n.peers != nil {
		err = n.peers.Close()
	}
	n.crew.Close()
	n.saveClock()
	err = errors.Join(err, n.meta.Close(), n.engine.Close())
	n.disks.reserve.Close()
	return errors.Join(err, n.unlock())
}

// Drain implements admin.Maintainer. It disconnects clients and flushes all memtables. The files do not change afterwards.
func (n *Node) Drain(ctx context.Context) error {
	n.opts.Log.Info("DRAINING: starting drain process")
	n.drained.Store(true)
	n.beginDrain()
	if err := n.StopClients(ctx); err != nil {
		return err
	}
	n.Leave()
	if p := n.peers; p != nil {
		if err := p.gossip.Switch(false); err != nil {
			return err
		}
	}
	if err := n.engine.Drain(ctx); err != nil {
		return err
	}
	n.opts.Log.Info("DRAINED")
	return nil
}

// FlushAll stops writes and flushes all memtables, so that the next start has nothing to replay. If ctx ends first, the
// rest stays in the commit log.
func (n *Node) FlushAll(ctx context.Context) error {
	if n.drained.Load() {
		return nil
	}
	return n.engine.Drain(ctx)
}
