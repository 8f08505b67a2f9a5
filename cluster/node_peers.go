package cluster

import (
	"context"
	"log/slog"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/internal/gossip"
	"github.com/helenusdb/helenus/cluster/internal/health"
	"github.com/helenusdb/helenus/cluster/internal/replica"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/pulse"
)

// newPeers creates the network. Call start before using it.
func (n *Node) newPeers() *peers {
	o := n.opts.Peers
	p := &peers{Messenger: messaging.New(messaging.Options{
		Address: n.opts.Internode, Limits: o.Limits, Dial: o.Dial, Distance: n.distance, Compression: o.Compression, Encryption: o.Encryption, FlushLog: n.FlushLog,
		HostAt: n.hostAt, ClusterName: n.opts.ClusterName, Knocked: func(from netip.AddrPort, sameName bool) { n.meta.Knock(from, sameName) },
		Log: n.opts.Log,
	})}
	p.gossip = gossip.New(p.Messenger, gossip.Options{
		Self: n.opts.Internode, Peers: n.directory, Started: n.clock.Wall(), Hidden: true, PhiConvictThreshold: o.PhiConvictThreshold, Log: n.opts.Log,
		Distant: func() bool { return len(n.Datacenters()) > 1 },
		Changed: func(e gossip.Event) {
			n.Gossiper.gossipSchema()
			if n.Clients.peerChanged(e); e.Up {
				n.Clocks.askClock(e.Peer)
				n.Hints.deliverHints()
			} else {
				n.meta.PeerDown()
			}
		},
		StateChanged: func(c gossip.Change) {
			if c.State == gossip.RPCReady {
				n.Clients.checkNodeEvents()
			} else if c.State == gossip.Schema || c.State == gossip.SchemaDigest {
				n.Gossiper.gossipSchema()
			}
		},
	})
	p.Epoch(func() uint64 {
		if s := n.state.Load(); s != nil {
			return s.epoch
		}
		return 0
	})
	n.Health.monitor = health.New(monitorHost{p}, n.Health.epochs)
	hung := func() bool { return n.disks.stalls.Status().Hung }
	for _, v := range dataVerbs {
		p.Messenger.Handle(v, health.Shed(hung, func(r *messaging.Request, reply func([]byte, error)) {
			if h := p.late[v].Load(); h != nil {
				if r.Trace != [16]byte{} && reply != nil {
					reply = n.Proxy.tracer.Serve(v, r, reply)
				}
				if v == messaging.Write || v == messaging.PaxosPropose {
					n.scheduler.NoteShort(time.Now())
				}
				(*h)(r, reply)
			} else if reply != nil {
				reply(nil, errStarting)
			}
		}))
	}
	p.Messenger.Handle(messaging.TraceEvents, n.Proxy.tracer.Receive)
	p.Messenger.Handle(messaging.ReadClock, n.clock.Serve)
	p.Messenger.Handle(messaging.Cancel, n.serveCancel)
	p.HandleStreams(n.Members.serveStream)
	p.Messenger.Handle(messaging.Quiesce, n.Clients.serveQuiesce)
	p.Messenger.Handle(messaging.Sees, func(r *messaging.Request, reply func([]byte, error)) {
		if reply != nil && p.gossip.Alive(r.From) {
			reply([]byte{1}, nil)
		} else if reply != nil {
			reply(nil, nil)
		}
	})
	return p
}

// serve registers the handlers for the data requests of other nodes, and starts the background work that a node with peers needs.
func (n *Node) serve() {
	p, spawn := n.peers, n.workers.Go
	late := lateNetwork{p}
	late.Handle(messaging.TruncateStep, n.Truncator.serveTruncationStep)
	n.replica.Serve(replica.Peers{
		Net: late, Await: n.awaitEpoch, Spawn: spawn, Paced: n.pace,
		Context: func(d time.Time) (context.Context, context.CancelFunc) { return withDeadline(n.life, d) },
	})
	n.coord.Serve(late, spawn)
	late.Handle(messaging.RepairNote, n.Repairs.serveRepairNote)
	late.Handle(messaging.KeepsMarks, n.Refills.serveKeepsMarks)
	n.Members.startMover()
	if n.opts.PurgeByTime && n.opts.Dir != "" {
		n.background.Go(n.Repairs.renewHeartbeat)
	}
	n.Health.start()
	n.Gossiper.gossipStates()
	n.background.Go(n.Gossiper.gossipLoad)
	n.background.Go(n.Reporter.logWaits)
	defer p.gossip.Return()
	n.background.Go(func() {
		for pulse.Sleep(n.life, coordinator.ReplayEvery) == nil {
			if err := n.coord.ReplayBatches(); err != nil {
				n.opts.Log.Error("Cannot read the batch log", slog.Any("reason", err))
			}
		}
	})
	late.Handle(messaging.Truncate, func(q *messaging.Request, reply func([]byte, error)) {
		if reply == nil || len(q.Body) != len(schema.UUID{}) {
			return
		}
		// A dropped table is no error, because the drop has removed its rows too.
		spawn(func() { reply(nil, unlessDropped(n.Truncator.truncate(schema.UUID(q.Body)))) })
	})
}
