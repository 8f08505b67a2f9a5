package messaging

import "time"

// A connection can die without an error, for example when a firewall forgets it, or when it retransmits a packet that never gets through.
// Such a connection is replaced. The peer may merely be paused, so the new connection is opened first, and the old one stays open for the
// answers that are still due on it.
const (
	// redialAfter is how long a connection may stay silent after a request that the peer answers at once.
	redialAfter = 1500 * time.Millisecond
	// redialEvery is the least time between two attempts for one lane.
	redialEvery = 3 * time.Second
	// lingerTime is how long both ends keep a replaced connection open.
	lingerTime = 10 * time.Second
)

// redialSilentLocked starts to replace the connections that have fallen silent, and closes those that were replaced long ago.
func (p *peer) redialSilentLocked(now int64) {
	for lane := range Lane(lanes) {
		l := &p.lanes[lane]
		if l.replaced != nil && now-l.redialled > int64(lingerTime) {
			l.closeReplaced()
		}
		since := l.silentSince.Load()
		if old := l.conn; old != nil && !p.closed && since != 0 && now-since > int64(redialAfter) && now-l.redialled > int64(redialEvery) {
			l.redialled = now
			p.m.running.Go(func() { p.redial(lane, old) })
		}
	}
}

// redial opens a new connection for a lane, and uses it in place of the old one.
func (p *peer) redial(lane Lane, old *link) {
	c, err := p.m.dial(p.addr, lane)
	l := &p.lanes[lane]
	p.mu.Lock()
	defer p.mu.Unlock()
	if l.stats.ConnectionAttempts++; err != nil {
		return
	}
	if p.closed || l.conn != old {
		_ = c.Close() // it was never used
		return
	}
	l.stats.SuccessfulConnectionAttempts++
	p.replaceLocked(lane, c)
	// No request on the lane for large messages is answered at once, so that lane cannot notice by itself that its connection has died.
	if lane == Urgent && p.lanes[Large].conn != nil {
		p.replaceLocked(Large, nil)
	}
	p.retryLocked()
	p.m.running.Add(1)
	go p.listen(lane, c)
}

// replaceLocked makes a lane send on another connection. With nil, the lane connects when it has something to send.
func (p *peer) replaceLocked(lane Lane, next *link) {
	l, sent := &p.lanes[lane], p.sentOnLocked(lane)
	for id, c := range p.calls.all {
		if c.replaced == nil && sent(id, c) {
			c.replaced = l.conn
		}
	}
	l.closeReplaced()
	// The deadline frees the lane's goroutine if that is stuck in a write. Setting it fails only on a closed connection.
	_ = l.conn.SetWriteDeadline(time.Now().Add(redialAfter))
	l.conn, l.replaced, l.redialled = next, l.conn, p.m.clock()
	l.silentSince.Store(0)
}

// loseReplaced fails the calls whose answers were due on a replaced connection that has ended. Otherwise they would wait for their
// timeouts, which for a repair is an hour. Their peer has been silent, so they count as expired.
func (p *peer) loseReplaced(old *link) {
	now := p.m.clock()
	p.mu.Lock()
	lost := p.calls.removeIf(func(_ uint64, c *call) bool { return c.replaced == old }, nil)
	for i := range lost {
		p.progress.noteExpiry(&lost[i], now)
	}
	p.mu.Unlock()
	for i := range lost {
		lost[i].done(nil, ErrLost)
	}
}

func (l *outbound) closeReplaced() {
	if l.replaced != nil {
		_ = l.replaced.Close() // the peer may have closed it already
		l.replaced = nil
	}
}
