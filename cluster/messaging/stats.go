package messaging

import (
	"net/netip"
	"slices"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/latency"
)

// Tally counts messages and the bytes of their bodies.
type Tally struct{ Count, Bytes int64 }

func (t *Tally) add(size int)     { t.Count++; t.Bytes += int64(size) }
func (t *Tally) merge(more Tally) { t.Count += more.Count; t.Bytes += more.Bytes }

// OutboundStats counts the messages of one lane to a peer, for system_views.internode_outbound.
type OutboundStats struct {
	ActiveConnections, ConnectionAttempts, SuccessfulConnectionAttempts int64
	Pending, Sent                                                       Tally
	Expired                                                             Tally // their time was over before they were sent
	Overload                                                            Tally // there was no room for them
	Error                                                               Tally // the connection failed
	UsingBytes, UsingReserveBytes                                       int64
}

// InboundStats counts the messages of one lane from a peer, for system_views.internode_inbound.
type InboundStats struct {
	Received, Processed            Tally
	Scheduled                      Tally // handled, but not answered yet
	Expired                        Tally // their time was over when they were read
	Error                          Tally // the verb has no handler
	CorruptFramesUnrecovered       int64
	ThrottledCount, ThrottledNanos int64 // waits for room
	UsingBytes, UsingReserveBytes  int64
}

// merge adds the cumulative counters.
func (s *InboundStats) merge(more *InboundStats) {
	s.Received.merge(more.Received)
	s.Processed.merge(more.Processed)
	s.Expired.merge(more.Expired)
	s.Error.merge(more.Error)
	s.CorruptFramesUnrecovered += more.CorruptFramesUnrecovered
	s.ThrottledCount += more.ThrottledCount
	s.ThrottledNanos += more.ThrottledNanos
}

// PeerStats are the figures of one peer, by lane.
type PeerStats struct {
	Peer     netip.AddrPort
	Outbound [lanes]OutboundStats
	Inbound  [lanes]InboundStats
}

// VerbStats are the figures of a verb, of all peers together.
type VerbStats struct {
	Verb Verb
	// Sent and Received count requests. Dropped and DroppedReplies count requests and replies that expired before they
	// were sent or handled.
	Sent, Received, Dropped, DroppedReplies int64
	// Queue is how long requests waited until they were written, Answer how long their answers took, in nanoseconds.
	Queue, Answer latency.Distribution
}

// verbStats counts what VerbStats says.
type verbStats struct {
	sent, received, dropped, droppedReplies atomic.Int64
	queue, answer                           latency.Histogram
}

// stats are the figures of the messenger itself.
type stats struct {
	verbs                                       [len(traits)]verbStats
	strangers, cluster, version, host, insecure atomic.Int64
	told, garbled, unconnected, stores, expiry  seldom // what is logged
}

// verb returns the figures of a verb; unknown ones share theirs.
func (s *stats) verb(v Verb) *verbStats {
	if int(v) < len(s.verbs) {
		return &s.verbs[v]
	}
	return &s.verbs[0]
}

// drop counts a message that was given up because its time was over.
func (s *stats) drop(h *header) {
	if h.kind == kindRequest {
		s.verb(h.verb).dropped.Add(1)
	} else {
		s.verb(h.verb).droppedReplies.Add(1)
	}
}

// Verbs returns the figures of all verbs, by number.
func (m *Messenger) Verbs() []VerbStats {
	all := make([]VerbStats, 0, len(traits))
	for v := range m.stats.verbs {
		if s := &m.stats.verbs[v]; Verb(v).Known() {
			all = append(all, VerbStats{
				Verb: Verb(v), Sent: s.sent.Load(), Received: s.received.Load(), Dropped: s.dropped.Load(),
				DroppedReplies: s.droppedReplies.Load(), Queue: s.queue.Distribution(), Answer: s.answer.Distribution(),
			})
		}
	}
	return all
}

// Peers returns the figures of all peers, by address.
func (m *Messenger) Peers() []PeerStats {
	peers := *m.peers.Load()
	all := make([]PeerStats, 0, len(peers))
	for _, p := range peers {
		all = append(all, p.figures())
	}
	slices.SortFunc(all, func(a, b PeerStats) int { return a.Peer.Compare(b.Peer) })
	return all
}

// figures returns the peer's figures.
func (p *peer) figures() PeerStats {
	s := PeerStats{Peer: p.addr}
	p.mu.Lock()
	for i := range p.lanes {
		l := &p.lanes[i]
		o := &s.Outbound[i]
		*o = l.stats
		o.Pending = Tally{int64(len(l.queue)), l.cost}
		o.UsingBytes, o.UsingReserveBytes = l.room.used, l.room.beyond(l.room.used)
		if l.conn != nil {
			o.ActiveConnections = 1
		}
	}
	from := p.from
	s.Inbound = p.past
	p.mu.Unlock()
	for i, c := range from {
		if c != nil {
			c.figures(&s.Inbound[i])
		}
	}
	return s
}

// figures adds the connection's counters to s.
func (c *inbound) figures(s *InboundStats) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s.merge(&c.total)
	s.Scheduled = Tally{int64(c.served.count), c.room.used - c.held}
	s.UsingBytes, s.UsingReserveBytes = c.room.used, c.room.beyond(c.room.used)
}

// Totals returns the messages of a lane to and from all peers, for nodetool netstats: those that wait, were sent, and were given up.
func (m *Messenger) Totals(l Lane) (pending, completed, dropped int64) {
	for _, p := range m.Peers() {
		o := &p.Outbound[l]
		pending += o.Pending.Count
		completed += o.Sent.Count
		dropped += o.Expired.Count + o.Overload.Count + o.Error.Count
	}
	return pending, completed, dropped
}
