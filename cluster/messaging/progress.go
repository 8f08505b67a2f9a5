package messaging

import (
	"net/netip"
	"time"
)

// Progress says how this node's calls to one peer have fared since the last call of Messenger.Progress. Package health judges the peer by it.
type Progress struct {
	// Answered and Expired count the calls for clients' data that got an answer, and that got none within a second or more.
	Answered, Expired int
	// Waiting is the age of the oldest unanswered call whose verb should be answered quickly. DataWaiting counts only the calls for
	// clients' data.
	Waiting, DataWaiting time.Duration
	// Distance is the shortest round trip of the last minutes, which shows how far away the peer is.
	Distance time.Duration
}

// Progress returns the figures of a peer, and begins a new period.
func (m *Messenger) Progress(peer netip.AddrPort) Progress {
	p, now := (*m.peers.Load())[peer], m.clock()
	if p == nil {
		return Progress{}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	out := p.progress
	p.progress = Progress{Distance: out.Distance}
	for _, c := range p.calls.all {
		if pace := c.verb.trait().pace; pace != unhurried {
			out.Waiting = max(out.Waiting, time.Duration(now-c.begun))
			if pace == awaited {
				out.DataWaiting = max(out.DataWaiting, time.Duration(now-c.begun))
			}
		}
	}
	return out
}

func (p *Progress) noteAnswer(c *call, now int64) {
	if took := time.Duration(max(now-c.begun, 1)); p.Distance == 0 || took < p.Distance {
		p.Distance = took
	}
	if c.verb.trait().pace == awaited {
		p.Answered++
	}
}

func (p *Progress) noteExpiry(c *call, now int64) {
	if c.verb.trait().pace == awaited && now-c.begun >= int64(time.Second) {
		p.Expired++
	}
}

// relax is called once a minute. It raises Distance a little, so that a route that has become longer for good counts as normal in the end.
func (p *Progress) relax() {
	if p.Distance != 0 {
		p.Distance += p.Distance/16 + time.Millisecond
	}
}
