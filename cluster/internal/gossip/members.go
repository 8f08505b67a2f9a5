package gossip

import (
	"encoding/hex"
	"io"
	"log"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// members runs this node's memberlist, in which all nodes share what they observe. Its verdicts only prompt the
// Detector to probe. In a large cluster, a node thus learns early of the death of a peer that it rarely talks to.
//
// memberlist forgets long-dead nodes for good. So a peer is joined again when the Detector finds it up and memberlist
// lacks it.
type members struct {
	list *memberlist.Memberlist
	*hints
	join chan netip.AddrPort
	done chan struct{}
	over chan struct{} // closed when run has ended
	// leaving starts the announcement of a shutdown. left is closed when some peers have received it.
	leaving sync.Once
	left    chan struct{}
}

// hints passes memberlist's events to the detector. It keeps its own list of members, because memberlist modifies its
// nodes under a private lock.
type hints struct {
	detector *Detector
	mu       sync.Mutex                // guards present
	present  map[string]netip.AddrPort // by name
}

// note records an event. memberlist holds its locks during the call, so the detector is notified later.
func (h *hints) note(n *memberlist.Node, there bool) (peer netip.AddrPort) {
	if ip, ok := netip.AddrFromSlice(n.Addr); ok {
		peer = netip.AddrPortFrom(ip.Unmap(), n.Port)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if delete(h.present, n.Name); there {
		h.present[n.Name] = peer
	}
	return peer
}

func (h *hints) hint(peer netip.AddrPort, doubt bool) {
	if peer.IsValid() {
		h.detector.host.AfterFunc(0, func() { h.detector.Suspect(peer, doubt) })
	}
}

// has reports whether memberlist has a live node of an address.
func (h *hints) has(peer netip.AddrPort) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, a := range h.present {
		if a == peer {
			return true
		}
	}
	return false
}

// NotifyJoin implements memberlist.EventDelegate.
func (h *hints) NotifyJoin(n *memberlist.Node) { h.hint(h.note(n, true), false) }

// NotifyLeave implements memberlist.EventDelegate.
func (h *hints) NotifyLeave(n *memberlist.Node) { h.hint(h.note(n, false), true) }

// NotifyUpdate implements memberlist.EventDelegate.
func (h *hints) NotifyUpdate(n *memberlist.Node) { h.note(n, true) }

// startMembers starts the memberlist.
func startMembers(t *transport, d *Detector, host, cluster [16]byte) (*members, error) {
	c := memberlist.DefaultLANConfig()
	h := &hints{detector: d, present: map[string]netip.AddrPort{}}
	c.Name, c.Label, c.Transport, c.Events = hex.EncodeToString(host[:]), string(cluster[:]), t, h
	c.AdvertisePort, c.BindPort = int(t.self.Port()), int(t.self.Port())
	c.Logger = log.New(io.Discard, "", 0) // only the detector's verdicts are worth logging
	c.EnableCompression = false
	c.UDPBufferSize = 8 << 10 // packets are messages here
	c.DisableTcpPings = true  // they would use the same connections as other pings
	c.DeadNodeReclaimTime = time.Second
	c.GossipInterval = 50 * time.Millisecond // instead of 200: a node that stops waits for two of them
	t.open()
	list, err := memberlist.Create(c)
	if err != nil {
		return nil, err
	}
	m := &members{list: list, hints: h, join: make(chan netip.AddrPort, 64), done: make(chan struct{}), over: make(chan struct{}), left: make(chan struct{})}
	go m.run()
	return m, nil
}

// found queues a reachable peer for joining, unless memberlist has it.
func (m *members) found(peer netip.AddrPort) {
	select {
	case m.join <- peer:
	default: // the queued peers will introduce the rest
	}
}

// run joins the peers that found has queued.
func (m *members) run() {
	defer close(m.over)
	for {
		select {
		case <-m.done:
			return
		case peer := <-m.join:
			if !m.has(peer) {
				_, _ = m.list.Join([]string{peer.String()}) // after a failure the peer is found again later
			}
		}
	}
}

// leave begins to tell some others that this node leaves. It does so with the next gossip, which takes a while.
func (m *members) leave() {
	m.leaving.Do(func() {
		close(m.done)
		go func() {
			defer close(m.left)
			_ = m.list.Leave(250 * time.Millisecond) // peers that miss it learn from their detectors
		}()
	})
}

// stop shuts the memberlist down after the announcement.
func (m *members) stop() error {
	m.leave()
	<-m.left
	err := m.list.Shutdown()
	<-m.over
	return err
}
