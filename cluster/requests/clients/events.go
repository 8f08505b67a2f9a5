package clients

import (
	"net/netip"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/messaging/loop"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Reach is an event about another node that is sent to clients.
type Reach uint8

// The events, in the order in which they occur.
const (
	NewNode Reach = iota // the node has joined and serves clients
	NodeUp
	NodeDown
	RemovedNode
	MovedNode
)

// announcedNode is what this node's clients have last heard about another node.
type announcedNode struct {
	node *ring.Node
	// This flag is true if clients already know the node, so that they need no NewNode event.
	old bool
	// up is set if the last event said that the node is up.
	up    bool
	going bool // a delayed down event is pending
}

// announcedNodes is the state machine that decides which node events clients get. Each event is sent once. NewNode comes before NodeUp, as
// drivers expect, and both are sent only when that node serves clients. Source: org.apache.cassandra.transport.Server.EventNotifier.
type announcedNodes struct {
	self *ring.Node
	all  []*announcedNode
	// tell sends an event about a node to the clients.
	tell func(*ring.Node, Reach)
	// later schedules the given function to run after downDelay.
	later func(func())
}

// downDelay is how long a NodeDown event is delayed. Drivers ignore the event while they still have a connection to that node, and the
// connections of a dead process take a moment to close.
const downDelay = 100 * time.Millisecond

// This method sends clients an event for each node that has changed since the last call. A node has changed if it has joined, left or
// moved, or has started or stopped serving clients.
func (a *announcedNodes) look(nodes []*ring.Node, serves func(*ring.Node) bool) {
	a.all = slices.DeleteFunc(a.all, func(x *announcedNode) bool {
		gone := !slices.ContainsFunc(nodes, func(n *ring.Node) bool { return n.ID == x.node.ID })
		if gone && x.old {
			a.tell(x.node, RemovedNode)
			x.going = false // cancel the pending down event
		}
		return gone
	})
	for _, n := range nodes {
		// This node sends no events about a peer that has the same client address as this node. That happens when all nodes advertise
		// "localhost". Cassandra sends no such events either.
		if n.ID == a.self.ID || n.Native == a.self.Native {
			continue
		}
		x := a.find(n.ID)
		if x == nil {
			x = new(announcedNode)
			a.all = append(a.all, x)
		}
		if x.old && len(x.node.Tokens) > 0 && len(n.Tokens) > 0 && !slices.Equal(x.node.Tokens, n.Tokens) {
			a.tell(n, MovedNode)
		}
		// Drivers know a node by its address, so the old address is reported as down.
		if x.up && x.node.Native != n.Native {
			x.going = true
			a.gone(x)
		}
		if x.node != nil && x.node.Native != n.Native && !metadata.Displaced(n) {
			x.old = false
		}
		x.node = n
		switch up := serves(n); {
		// The node came back before its down event was sent. Clients still get the down event, and then the up event.
		case up && x.going:
			a.gone(x)
			fallthrough
		case up && !x.up:
			if !x.old {
				a.tell(n, NewNode)
			}
			a.tell(n, NodeUp)
			x.up, x.old = true, true
		case x.up && !up && !x.going:
			x.going = true
			a.later(func() { a.gone(x) })
		}
	}
}

// This method sends the pending NodeDown event for x, unless the event was already sent or cancelled.
func (a *announcedNodes) gone(x *announcedNode) {
	if x.going {
		x.going, x.up = false, false
		a.tell(x.node, NodeDown)
	}
}

func (a *announcedNodes) find(id schema.UUID) *announcedNode {
	return sliceutil.Find(a.all, func(x *announcedNode) bool { return x.node.ID == id })
}

// eventNotifier sends node events to clients. All its work runs on one goroutine, the event loop.
type eventNotifier struct {
	*loop.Loop
	opts  *Options
	known announcedNodes
	// This map holds a flag for each peer. The flag is true if the peer has sent its gossip state since the peer last became reachable.
	// Until then, this node's copy of that state may date from before the peer's restart.
	asked map[netip.AddrPort]*bool
}

// askAgain is the delay before a reachable peer is asked again for its gossip state.
const askAgain = 100 * time.Millisecond

// OnReach sets the listener f for node events. The listener must not block. Call OnReach once, before the node serves requests.
func (cs *Service) OnReach(f func(native netip.AddrPort, r Reach)) {
	if cs.opts.Peers == nil {
		return
	}
	h := &eventNotifier{Loop: loop.New(nil, nil), opts: &cs.opts, asked: map[netip.AddrPort]*bool{}}
	h.known.self, h.known.tell = cs.opts.Self, func(x *ring.Node, r Reach) { f(x.Native, r) }
	h.known.later = func(f func()) { h.AfterFunc(downDelay, f) }
	cs.notifier.Store(h)
	for _, x := range cs.opts.Cluster.Nodes() {
		if x.ID != cs.opts.Self.ID {
			h.known.all = append(h.known.all, &announcedNode{node: x, old: len(x.Tokens) > 0})
			h.Post(func() { h.reached(x.Internode, true) })
		}
	}
	go h.Run()
}

// PeerChanged handles a peer going up or down.
func (cs *Service) PeerChanged(e gossip.Event) {
	if h := cs.notifier.Load(); h != nil {
		h.Post(func() { h.reached(e.Peer, e.Up) })
	}
}

// CheckNodeEvents makes the notifier send clients the node events that are due. It does not wait for that.
func (cs *Service) CheckNodeEvents() {
	if h := cs.notifier.Load(); h != nil {
		h.Post(h.look)
	}
}

// look sends the events that are due.
func (h *eventNotifier) look() {
	h.known.look(h.opts.Cluster.Nodes(), func(x *ring.Node) bool {
		answered := h.asked[x.Internode]
		outside := len(x.Tokens) == 0 && ringview.StateOf(h.opts.Cluster.Metadata(), x.ID) == "JOINING"
		return !outside && answered != nil && *answered && h.opts.Peers.Alive(x) && h.opts.Peers.Gossip.Value(x.Internode, gossip.RPCReady) == "true"
	})
}

// This method handles a peer that has just become reachable or unreachable.
func (h *eventNotifier) reached(peer netip.AddrPort, up bool) {
	// A peer's gossip state can arrive before the event that the peer is up. In that case the peer's flag in h.asked is already true, and
	// must stay true. If the flag were cleared, clients would be told that the peer is down.
	before := h.asked[peer]
	answered := new(up && before != nil && *before)
	h.asked[peer] = answered
	h.look()
	h.ask(peer, answered)
}

// This method requests a peer's gossip state, and retries while the peer is reachable.
func (h *eventNotifier) ask(peer netip.AddrPort, answered *bool) {
	if !h.opts.Peers.Gossip.Alive(peer) || h.asked[peer] != answered {
		return
	}
	h.opts.Peers.Gossip.Ask(peer, func(ok bool) {
		h.Post(func() {
			if *answered = ok; ok {
				h.look()
				return
			}
			h.AfterFunc(askAgain, func() { h.ask(peer, answered) })
		})
	})
}

// Close ends the events about other nodes.
func (cs *Service) Close() {
	if h := cs.notifier.Load(); h != nil {
		h.Close()
	}
}
