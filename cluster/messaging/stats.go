package messaging

import (
	"net/netip"
	"slices"
	"sync/atomic"

	"github.com/helenusdb/helenus/internal/latency"
	"github.com/helenusdb/helenus/internal/percore"
)

// Tally counts messages and the bytes of their bodies.
type Tally struct{ Count, Bytes int64 }

func (t *Tally) add(size int)     { t.Count++; t.Bytes += int64(size) }
func (t *Tally) merge(more Tally) { t.Count += more.Count; t.Bytes += more.Bytes }

// OutboundStats counts the messages of one lane to a peer, for system_views.internode_outbound.
type OutboundStats struct {
	ActiveConnections, ConnectionAttempts, SuccessfulConnectionAttempts int64
	Pending, Sent                                                       Tally
	// Expired counts the messages whose deadline passed before they were sent.
	Expired Tally
	// Overload counts the messages for which the queue had no room.
	Overload Tally
	// Error counts the messages that were not sent because the connection failed.
	Error                         Tally
	UsingBytes, UsingReserveBytes int64
}

// InboundStats counts the messages of one lane from a peer, for system_views.internode_inbound.
type InboundStats struct {
	Received, Processed Tally
	// Scheduled counts the requests that were passed to a handler and are not answered yet.
	Scheduled Tally
	// Expired counts the requests whose deadline had passed when they were read.
	Expired Tally
	// Error counts the requests whose verb has no handler.
	Error                    Tally
	CorruptFramesUnrecovered int64
	// ThrottledCount and ThrottledNanos count how often and how long the connection waited for capacity.
	ThrottledCount, ThrottledNanos int64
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

// PeerStats holds the statistics of one peer, by lane.
type PeerStats struct {
	Peer     netip.AddrPort
	Outbound [lanes]OutboundStats
	Inbound  [lanes]InboundStats
}

// VerbStats holds the statistics of one verb, summed over all peers.
type VerbStats struct {
	Verb Verb
	// Sent and Received count requests. Dropped and DroppedReplies count requests and replies that expired before they
	// were sent or handled.
	Sent, Received, Dropped, DroppedReplies int64
	// Queue is how long requests waited until they were written, and Answer is how long their answers took. Both are in nanoseconds.
	Queue, Answer latency.Distribution
}

// verbStats holds the live counters from which a VerbStats is made.
type verbStats struct {
	sent, received          percore.Counter
	dropped, droppedReplies atomic.Int64
	queue, answer           latency.Histogram
}

// stats holds the Messenger's counters that do not belong to one peer.
type stats struct {
	verbs                                       [len(traits)]verbStats
	strangers, cluster, version, host, insecure atomic.Int64
	// Each of these limits the rate of one kind of log message.
	told, garbled, unconnected, stores, expiry seldom
}

// verb returns the counters of a verb. Verbs beyond the end of the verb table share one set of counters.
func (s *stats) verb(v Verb) *verbStats {
	if int(v) < len(s.verbs) {
		return &s.verbs[v]
	}
	return &s.verbs[0]
}

// drop counts a message that was dropped because its deadline had passed.
func (s *stats) drop(h *header) {
	if h.kind == kindRequest {
		s.verb(h.verb).dropped.Add(1)
	} else {
		s.verb(h.verb).droppedReplies.Add(1)
	}
}

// Verbs returns the statistics of all known verbs, ordered by verb number.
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

// Peers returns the statistics of all peers, sorted by address.
func (m *Messenger) Peers() []PeerStats {
	peers := *m.peers.Load()
	all := make([]PeerStats, 0, len(peers))
	for _, p := range peers {
		all = append(all, p.figures())
	}
	slices.SortFunc(all, func(a, b PeerStats) int { return a.Peer.Compare(b.Peer) })
	return all
}

// figures returns the peer's statistics.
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

// Totals returns how many outbound messages of a lane are waiting, were sent, and were dropped, summed over all peers. nodetool netstats
// shows these numbers.
func (m *Messenger) Totals(l Lane) (pending, completed, dropped int64) {
	for _, p := range m.Peers() {
		o := &p.Outbound[l]
		pending += o.Pending.Count
		completed += o.Sent.Count
		dropped += o.Expired.Count + o.Overload.Count + o.Error.Count
	}
	return pending, completed, dropped
}
