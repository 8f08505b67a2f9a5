package node

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/cluster/peers/health"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/pulse"
)

// newPeers creates the network. Call startPeers before using it. Peers may call before the node has all its parts, so the callbacks check
// the stage of the start.
func (n *Node) newPeers() *internode.Peers {
	o := n.opts.Peers
	p := &internode.Peers{Messenger: messaging.New(messaging.Options{
		Address: n.opts.Internode, Limits: o.Limits, Dial: o.Dial, Distance: n.roster.distance,
		Compression: o.Compression, Encryption: o.Encryption, FlushLog: n.FlushLog,
		LogFlushed: func() bool { return !n.stage.reached(stageAssembled) || n.engine.LogFlushed() },
		HostAt:     n.roster.hostAt, ClusterName: n.opts.ClusterName, Knocked: func(from netip.AddrPort, sameName bool) { n.meta.Knock(from, sameName) },
		Log: n.opts.Log,
	})}
	p.Gossip = gossip.New(p.Messenger, gossip.Options{
		Self: n.opts.Internode, Peers: n.roster.directory, Started: n.clock.Wall(),
		Hidden: true, PhiConvictThreshold: o.PhiConvictThreshold, Log: n.opts.Log,
		Distant: n.roster.hasSeveralDCs, Changed: n.peerChanged,
		StateChanged: func(c gossip.Change) {
			if !n.stage.reached(stageAssembled) {
				return
			}
			if c.State == gossip.RPCReady {
				n.Clients.CheckNodeEvents()
			}
		},
	})
	p.Epoch(func() uint64 {
		if n.stage.reached(stageJoined) {
			return n.view.State().Epoch
		}
		return 0
	})
	n.monitor = health.New(monitorHost{p}, n.roster.epochs)
	hung := func() bool { return n.disks.stalls.Status().Hung }
	for _, v := range internode.DataVerbs {
		p.Messenger.Handle(v, health.Shed(hung, func(r *messaging.Request, reply func([]byte, error)) {
			if h := p.LateHandler(v); h != nil {
				if r.Trace != [16]byte{} && reply != nil {
					reply = n.tracer.Serve(v, r, reply)
				}
				if v == messaging.Write || v == messaging.PaxosPropose {
					n.scheduler.NoteShort(time.Now())
				}
				(*h)(r, reply)
			} else if reply != nil {
				reply(nil, internode.ErrStarting)
			}
		}))
	}
	p.Messenger.Handle(messaging.TraceEvents, n.tracer.Receive)
	p.Messenger.Handle(messaging.ReadClock, n.clock.Serve)
	p.Messenger.Handle(messaging.Cancel, n.pacer.serveCancel)
	p.HandleStreams(func(from netip.AddrPort, c net.Conn) {
		if n.stage.reached(stageAssembled) {
			n.Members.ServeStream(from, c)
		} else {
			_ = c.Close() // the other node tries again
		}
	})
	p.Messenger.Handle(messaging.Quiesce, func(r *messaging.Request, reply func([]byte, error)) {
		if n.stage.reached(stageAssembled) {
			n.Clients.ServeQuiesce(r, reply)
		} else if reply != nil {
			reply(nil, nil)
		}
	})
	p.Messenger.Handle(messaging.Sees, func(r *messaging.Request, reply func([]byte, error)) {
		if reply != nil && p.Gossip.Alive(r.From) {
			reply([]byte{1}, nil)
		} else if reply != nil {
			reply(nil, nil)
		}
	})
	return p
}

// peerChanged tells the parts that a peer has gone up or down.
func (n *Node) peerChanged(e gossip.Event) {
	assembled := n.stage.reached(stageAssembled)
	if assembled {
		n.Clients.PeerChanged(e)
	}
	if !e.Up {
		n.meta.PeerDown()
		return
	}
	if n.stage.reached(stageJoined) {
		n.Clocks.AskClock(e.Peer)
	}
	if assembled {
		n.Hints.DeliverHints()
	}
}

// serve registers the handlers for the data requests of other nodes, and starts the background work that a node with peers needs.
func (n *Node) serve() {
	p, spawn := n.peers, n.life.Spawn
	late := p.Late()
	late.Handle(messaging.TruncateStep, n.Truncator.ServeTruncationStep)
	n.replica.Serve(replica.Peers{
		Net: late, Await: n.view.AwaitEpoch, Spawn: spawn, Paced: n.pacer.pace,
		Context: func(d time.Time) (context.Context, context.CancelFunc) { return withDeadline(n.life.Context, d) },
	})
	n.coord.Serve(late, spawn)
	late.Handle(messaging.RepairNote, n.Repairs.ServeRepairNote)
	late.Handle(messaging.ViewCheck, n.ViewChecks.Serve)
	late.Handle(messaging.KeepsMarks, n.Refills.ServeKeepsMarks)
	n.Members.StartMover()
	if n.opts.purgesByTime() && n.opts.Dir != "" {
		n.life.Go(n.Repairs.RenewHeartbeat)
	}
	n.Health.Start()
	n.Gossiper.GossipStates()
	n.life.Go(n.Gossiper.GossipLoad)
	n.life.Go(n.Gossiper.WarnWhileUnreached)
	n.life.Go(n.Reporter.LogWaits)
	defer p.Gossip.Return()
	n.life.Go(func() {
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
		spawn(func() { reply(nil, localdata.UnlessDropped(n.Truncator.TruncateHere(schema.UUID(q.Body)))) })
	})
}

// monitorHost gives the monitor the node's network and the real clock.
type monitorHost struct{ *internode.Peers }

func (monitorHost) Now() time.Time { return time.Now() }
