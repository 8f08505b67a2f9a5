// Package cluster implements one node of a cluster, the type Node. The type core holds what all parts of a node share: the metadata log,
// the storage engine and the coordinator. Each other part, such as repair or gossip, owns its own state, and has files whose names begin
// with the name of the part. A node implements the interface Writer, through which planner/exec carries out statements.
//
// The package builds on the storage engine and on most packages in the folder cluster. It must not import parser or planner/session.
// Source: org.apache.cassandra.service.CassandraDaemon, StorageService.
package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"

	"github.com/helenusdb/helenus/cluster/internal/atrest"
	"github.com/helenusdb/helenus/cluster/internal/refill"
	"github.com/helenusdb/helenus/cluster/internal/sampling"
	"github.com/helenusdb/helenus/cluster/internal/tableevents"
	"github.com/helenusdb/helenus/cluster/system"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/storage/sampler"
)

// Node is one member of a cluster. It starts and stops its parts, and passes changes of the metadata on to them. Each part owns
// its state and its locks, and ARCHITECTURE.md says what that state is. All methods are safe for concurrent use, except Close.
type Node struct {
	// core is what all parts share: the options, the metadata, the network and the storage engine.
	*core

	Proxy      *proxy
	Schemas    *schemaService
	Truncator  *truncator
	Views      *viewBuilder
	Gossiper   *gossipService
	Health     *healthService
	Hints      *hintService
	Clients    *clientService
	Members    *membership
	Refills    *refillService
	Repairs    *repairService
	Clocks     *clockService
	Tables     *tableOps
	Settings   *settingsService
	Reporter   *reporter
	Sampling   *sampling.Service
	Inspector  *Inspector
	Encryption *atrest.Service
	Feeds      *feedHost

	transactions *transactionHost
	// This lock keeps other processes out of the node's folder. It is nil for a node that keeps its data only in memory.
	lock io.Closer
	// The mutex in the field core.following guards the fields "listeners" and "earlyDrops".
	listeners []func(schema.Event)
	// earlyDrops holds the table drops that the metadata log has delivered before the engine was open.
	earlyDrops []tableevents.Drop
}

// newNode creates all parts of a node at once, because peers may call before the engine is open. Each part refers only to parts that were
// created before it.
func newNode(o Options, random *rand.Rand) *Node {
	c := newCore(o, random)
	n := &Node{core: c, Proxy: newProxy(c), Health: &healthService{core: c}, Truncator: &truncator{c}}
	n.Proxy.health = n.Health
	n.Schemas = &schemaService{core: c, health: n.Health}
	n.Encryption = newEncryption(c)
	n.Views = newViewBuilder(c, n.Proxy)
	n.Gossiper = &gossipService{core: c}
	n.Hints = &hintService{core: c}
	n.Clients = &clientService{core: c, gossiper: n.Gossiper}
	n.Members = &membership{core: c, gossiper: n.Gossiper, hints: n.Hints, clients: n.Clients, views: n.Views}
	n.transactions = &transactionHost{core: c, schemas: n.Schemas, hints: n.Hints}
	n.Feeds = &feedHost{core: c, schemas: n.Schemas, members: n.Members}
	n.Refills = newRefillService(c, n.Members)
	n.Repairs = &repairService{core: c, proxy: n.Proxy}
	n.Clocks = &clockService{core: c, repairs: n.Repairs}
	n.Tables = &tableOps{core: c, schemas: n.Schemas, views: n.Views, members: n.Members, refills: n.Refills, imports: newImportRepairs(n.Repairs)}
	n.Tables.encryption = n.Encryption
	n.Settings = &settingsService{c}
	n.Reporter = &reporter{
		core: c, proxy: n.Proxy, views: n.Views, gossiper: n.Gossiper, hints: n.Hints, clients: n.Clients,
		members: n.Members, refills: n.Refills, tableOps: n.Tables, clocks: n.Clocks, health: n.Health,
	}
	n.Inspector = &Inspector{rep: n.Reporter, repairs: n.Repairs, feeds: n.Feeds}
	n.Sampling = &sampling.Service{
		Samplers: func() *sampler.Set { return c.engine.Samplers() }, Log: o.Log,
		Go: func(f func(context.Context)) { c.background.Go(func() { f(c.life) }) },
	}
	n.Proxy.tables = system.New(systemSource{n.Reporter}, o.Partitioner)
	return n
}

// DefaultTokensForRF is the default of allocate_tokens_for_local_replication_factor.
const DefaultTokensForRF = 3

const (
	// metadataName is the name of the metadata log in the node's folder. The log holds the node's identity and the cluster's metadata.
	metadataName = "metadata.log"
	// lockName is the file that keeps a second process out of the folder.
	lockName = "node.lock"
)

// Open loads a node's identity, metadata and data, so that the node can serve requests. It creates the folder if it is missing. A folder
// that belongs to somebody else is refused and left unchanged. A new node waits for its cluster until ctx ends.
func Open(ctx context.Context, o Options) (*Node, error) {
	o.Timeouts, o.TokensForRF = o.Timeouts.WithDefaults(), cmp.Or(o.TokensForRF, DefaultTokensForRF)
	if err := o.ResolvePaths(); err != nil {
		return nil, err
	}
	random := newRandom()
	n := newNode(o, random)
	if o.Dir != "" {
		if err := n.takeFolder(ctx); errors.Is(err, fs.ErrPermission) {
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
		n.Clocks.stopClockWatch()
		n.disks.close()
		if n.peers != nil {
			err = errors.Join(err, n.peers.Close())
		}
		if n.meta != nil {
			err = errors.Join(err, n.meta.Close())
		}
		return nil, errors.Join(err, n.unlock())
	}
	n.Gossiper.allowLateExpiry(ctx)
	n.Encryption.Resume()
	n.Feeds.look()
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
	n.Repairs.ledger = n.Repairs.newLedger()
	n.Clocks.watchClocks(ctx)
	if err := n.Repairs.checkAbsence(); err != nil {
		return err
	}
	if err := n.openEngine(s.Schema); err != nil {
		return err
	}
	defer n.Refills.awaitRefill(ctx)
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
		n.Members.outside.Store(p.StayOutside)
		return nil
	}
	return n.Members.EnterRing(ctx)
}

// Close makes what was written durable and closes the node. No other call may be in flight or follow.
func (n *Node) Close() error {
	n.end()
	n.Feeds.close()
	if s := n.Repairs.schedule.Load(); s != nil {
		s.loop.Close()
	}
	if m := n.Members.moves.Load(); m != nil {
		m.loop.Close()
	}
	n.Clocks.stopClockWatch()
	n.background.Wait()
	n.Hints.closeHints()
	if h := n.Clients.notifier.Load(); h != nil {
		h.Close()
	}
	var err error
	if n.peers != nil {
		err = n.peers.Close()
	}
	n.workers.Close()
	n.Clocks.saveClock()
	err = errors.Join(err, n.meta.Close(), n.engine.Close())
	n.disks.close()
	return errors.Join(err, n.unlock())
}

// Drain implements admin.Maintainer. It disconnects clients and flushes all memtables. The files do not change afterwards.
func (n *Node) Drain(ctx context.Context) error {
	n.opts.Log.InfoContext(event.Stop.Mark(), "DRAINING: starting drain process")
	n.drained.Store(true)
	n.beginDrain()
	if err := n.Clients.StopClients(ctx); err != nil {
		return err
	}
	n.Gossiper.Leave()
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
