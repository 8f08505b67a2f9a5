package messaging

import (
	"cmp"
	"net"
	"net/netip"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/internal/cost"
)

// peer holds the pending calls and the outbound connections to another node.
type peer struct {
	m    *Messenger
	addr netip.AddrPort
	// This is the time at which data last came from the peer, as read from Messenger.clock. It is 0 if no data have come.
	heard atomic.Int64
	// answered is the time at which data last came on a connection that this node has opened.
	answered      atomic.Int64
	send, receive reserve // byte budgets that the peer's queues share

	mu     sync.Mutex // guards the rest
	closed bool
	used   int64 // when a message was last queued
	calls  pending[call]
	lanes  [lanes]outbound
	// This array holds the peer's newest inbound connection for each lane.
	from [lanes]*inbound
	// superseded holds the inbound connection before the newest one, which may still owe answers.
	superseded [lanes]*inbound
	progress   Progress
	// This array holds the statistics of the inbound connections that have ended.
	past [lanes]InboundStats
}

// call is a request that waits for its answer.
type call struct {
	done  func(reply []byte, err error)
	verb  Verb
	lane  Lane
	begun int64
	cost  cost.Sink
	// replaced is the connection that has carried the request, once the lane has changed to another one. Until then it is nil.
	replaced *link
}

// outbound is the sending side of one of the three connections to a peer (see Lane). It has a goroutine that connects and writes, but only
// while there is something to send.
type outbound struct {
	outbox
	conn    *link         // nil while there is none
	wait    time.Duration // the reconnect backoff; 0 after a success
	retryAt int64         // messages are refused until then
	stats   OutboundStats
	// silentSince is the time of the first request since the last data on this lane that the peer should have answered at once, or 0.
	silentSince atomic.Int64
	// echoed is true if an Echo was sent during that silence.
	echoed bool
	// replaced is the lane's previous connection while that stays open, and redialled is the time of the last attempt to replace one.
	replaced  *link
	redialled int64
}

// newPeer returns a peer without connections or calls.
func (m *Messenger) newPeer(addr netip.AddrPort) *peer {
	p := &peer{m: m, addr: addr, send: reserve{limit: m.limits.SendPeer}, receive: reserve{limit: m.limits.ReceivePeer}}
	for i := range p.lanes {
		p.lanes[i].room = capacity{own: m.limits.Send, peer: &p.send, all: &m.send}
	}
	return p
}

// call sends a request. See Messenger.Call.
func (p *peer) call(msg *Message, done func(reply []byte, err error)) {
	now := p.m.clock()
	o := outgoing{
		header: header{
			kind: kindRequest, verb: msg.Verb, size: len(msg.Body), epoch: cmp.Or(msg.Epoch, p.m.epoch()), trace: msg.Trace, tag: msg.Tag,
			answer: done != nil, costed: msg.Cost != nil,
		},
		body: msg.Body, to: msg.To, queued: now, deadline: now + int64(msg.Timeout),
	}
	if o.to == [16]byte{} && !msg.Verb.trait().open {
		o.to = p.m.opts.HostAt(p.addr)
	}
	p.mu.Lock()
	err := p.sendLocked(&o, done, msg.Cost)
	p.mu.Unlock()
	p.m.rest.note(msg.Verb)
	if err != nil && done != nil {
		go done(nil, err)
	}
}

// sendLocked queues a message. The callback, if set, is called when the message is answered or expires.
func (p *peer) sendLocked(o *outgoing, done func(reply []byte, err error), sink cost.Sink) error {
	lane := o.verb.lane(o.size)
	l := &p.lanes[lane]
	p.used = o.queued
	switch {
	case p.closed || o.queued < l.retryAt:
		return ErrUnreachable
	case o.size > p.m.limits.MaxMessage:
		return ErrTooLarge
	case done != nil:
		if o.id = p.calls.add(call{done: done, verb: o.verb, lane: lane, begun: o.queued, cost: sink}, o.deadline); o.id == 0 {
			return ErrOverload
		}
	}
	if done != nil && o.verb.trait().pace == instant {
		first := l.silentSince.CompareAndSwap(0, o.queued)
		l.echoed = o.verb == Echo || l.echoed && !first
	}
	if p.m.overtake(l.conn, o) {
		return nil
	}
	// Other calls under way are a sign of load, at which messages should share their writes. Heartbeats are always few.
	if l.calm() && (lane == Urgent || (done != nil && p.calls.count == 1)) {
		if w, ok := p.m.writeLone(l.conn, o); ok {
			l.count(&w)
			return nil
		}
	}
	if !l.push(o) {
		if done != nil {
			p.calls.take(o.id)
		}
		l.stats.Overload.add(o.size)
		return ErrOverload
	}
	if !l.writing {
		l.writing = true
		p.m.startWriter(func() { p.drain(lane) })
	}
	return nil
}

// drain sends the messages that are queued for one connection, until there are no more.
func (p *peer) drain(lane Lane) {
	defer p.m.running.Done()
	l := &p.lanes[lane]
	for {
		runtime.Gosched() // let other goroutines queue their messages, so that one write sends them all
		p.mu.Lock()
		if len(l.queue) == 0 {
			l.writing = false
			p.mu.Unlock()
			return
		}
		c := l.conn
		if c == nil {
			p.mu.Unlock()
			p.connect(lane)
			continue
		}
		batch, cost := l.take()
		p.mu.Unlock()
		w, err := p.m.write(c, batch)
		if err != nil {
			p.lose(lane, c)
		}
		if w.failed.Count > 0 {
			p.misdirected(batch, c)
		}
		p.mu.Lock()
		l.done(batch, cost)
		l.count(&w)
		p.mu.Unlock()
	}
}

// count adds the result of a write to the statistics.
func (l *outbound) count(w *written) {
	l.stats.Sent.merge(w.sent)
	l.stats.Expired.merge(w.expired)
	l.stats.Error.merge(w.failed)
}

// This method fails each call in the batch that was meant for one host, when a different host answers at the peer's address.
func (p *peer) misdirected(batch []outgoing, c *link) {
	for i := range batch {
		if o := &batch[i]; o.kind == kindRequest && o.answer && !o.isFor(c) {
			p.end(o.id, nil, errOtherHost)
		}
	}
}

// This method opens the connection of one lane to the peer. If connecting fails, so do all messages that are queued for that lane.
func (p *peer) connect(lane Lane) {
	cluster := p.m.id.Load().cluster
	c, err := p.m.dial(p.addr, lane)
	p.m.unconnected(p.addr, err)
	l := &p.lanes[lane]
	p.mu.Lock()
	l.stats.ConnectionAttempts++
	if err == nil && !p.closed {
		l.conn = c
		l.silentSince.Store(0)
		p.retryLocked()
		l.stats.SuccessfulConnectionAttempts++
		p.m.running.Add(1)
		go p.listen(lane, c)
		p.mu.Unlock()
		// This node has joined a cluster since the handshake. Join closes all older connections, but missed this one because it was still
		// being opened. Close the connection now, or the peer would keep treating this node as a non-member.
		if p.m.id.Load().cluster != cluster {
			p.lose(lane, c)
		}
		return
	}
	if err == nil {
		// An error from Close does not matter, because the connection was never used.
		_ = c.Close()
	}
	l.wait = min(max(2*l.wait, minRetry), maxRetry[lane])
	l.retryAt = p.m.clock() + int64(l.wait)
	batch, cost := l.take()
	var calls []call
	var answers []outgoing
	for i := range batch {
		l.stats.Error.add(batch[i].size)
		if batch[i].kind != kindRequest {
			answers = append(answers, batch[i])
		} else if batch[i].answer {
			if c, ok := p.calls.take(batch[i].id); ok {
				calls = append(calls, c)
			}
		}
	}
	l.done(batch, cost)
	p.mu.Unlock()
	for i := range calls {
		calls[i].done(nil, ErrUnreachable)
	}
	p.replyBack(answers)
	p.m.watch(p.addr, true)
}

// listen reads answers from an outbound connection until it ends.
func (p *peer) listen(lane Lane, c *link) {
	defer p.m.running.Done()
	r, replies := p.m.newReader(c), &tasks{m: p.m}
	err := r.fill()
	for err == nil {
		p.heard.Store(r.now)
		p.answered.Store(r.now)
		if silent := &p.lanes[lane].silentSince; silent.Load() != 0 {
			silent.Store(0)
		}
		var m *message
		for m, err = r.next(); m != nil; m, err = r.next() {
			if m.kind == kindRequest {
				err = errFrame("a request where answers come")
				break
			}
			p.answer(m, r.now, replies)
		}
		if replies.run(); err == nil {
			err = r.fill()
		}
	}
	p.m.broken(c, err)
	p.lose(lane, c)
}

// This method completes a call with the peer's reply. It adds the call's callback to the task list "later".
func (p *peer) answer(m *message, now int64, later *tasks) {
	p.mu.Lock()
	c, ok := p.calls.take(m.id)
	if ok {
		p.progress.noteAnswer(&c, now)
	}
	p.mu.Unlock()
	// The reply came too late, or the call has already failed with ErrLost.
	if !ok {
		return
	}
	p.m.stats.verb(c.verb).answer.Add(now - c.begun)
	for k := cost.Kind(0); m.costed && k < cost.Kinds; k++ {
		cost.Add(c.cost, k, int64(m.read[k]))
	}
	if m.kind == kindFailure {
		later.add(c.verb, task{reply: c.done, err: parseFailure(m.body)})
	} else {
		later.add(c.verb, task{reply: c.done, body: m.body})
	}
}

// lose closes a failed connection, and fails the calls that were sent on it with ErrLost. The peer may have executed those requests.
func (p *peer) lose(lane Lane, c *link) {
	// An error from Close does not matter, because the connection has already failed.
	_ = c.Close()
	l := &p.lanes[lane]
	p.mu.Lock()
	if l.conn != c {
		p.mu.Unlock()
		p.loseReplaced(c)
		return
	}
	l.conn = nil
	lost := p.calls.removeIf(p.sentOnLocked(lane), nil)
	p.mu.Unlock()
	for i := range lost {
		lost[i].done(nil, ErrLost)
	}
	p.m.watch(p.addr, true)
}

// sentOnLocked returns a function that reports whether a call has left the queue of the given lane.
func (p *peer) sentOnLocked(lane Lane) func(id uint64, c *call) bool {
	queue := p.lanes[lane].queue
	waiting := make(map[uint64]bool, len(queue))
	for i := range queue {
		if queue[i].answer {
			waiting[queue[i].id] = true
		}
	}
	return func(id uint64, c *call) bool { return c.lane == lane && !waiting[id] }
}

// begin registers a call that this node makes to itself, and counts the call's goroutine as running. The returned id is 0 if no answer is
// wanted.
func (p *peer) begin(c call, deadline int64) (id uint64, ok bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return 0, false
	}
	if c.done != nil {
		if id = p.calls.add(c, deadline); id == 0 {
			return 0, false
		}
	}
	p.m.rest.note(c.verb)
	p.m.running.Add(1)
	return id, true
}

// end completes a call with a result that was produced on this node.
func (p *peer) end(id uint64, reply []byte, err error) {
	p.mu.Lock()
	c, ok := p.calls.take(id)
	p.mu.Unlock()
	if ok {
		c.done(reply, err)
	}
}

// expire ends the calls that have expired, and replaces the connections that have fallen silent.
func (p *peer) expire(now int64) {
	p.mu.Lock()
	over := p.calls.expire(now, nil)
	for i := range over {
		p.progress.noteExpiry(&over[i], now)
	}
	p.redialSilentLocked(now)
	p.mu.Unlock()
	for i := range over {
		over[i].done(nil, ErrTimeout)
	}
}

// traffic returns the time at which data last came from the peer, or 0 if none has come. It also reports whether any calls to the peer are
// waiting for answers.
func (p *peer) traffic() (heard int64, waiting bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	// While an echo is unanswered, the peer's own requests prove nothing: the link may work in one direction only. A late report
	// of package health counts only after reportPatience, because it must not make a peer unavailable to reads that could still succeed.
	const reportPatience = 5 * time.Second
	l := &p.lanes[Urgent]
	if since := l.silentSince.Load(); since != 0 && (l.echoed || p.m.clock()-since > int64(reportPatience)) {
		return p.answered.Load(), p.calls.count > 0
	}
	return p.heard.Load(), p.calls.count > 0
}

// retry resets the backoff after a sign of life from the peer.
func (p *peer) retry() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.retryLocked()
}

func (p *peer) retryLocked() {
	for i := range p.lanes {
		p.lanes[i].wait, p.lanes[i].retryAt = 0, 0
	}
}

// disconnect closes the peer's connections that match the predicate.
func (p *peer) disconnect(is func(net.Conn) bool) {
	p.mu.Lock()
	var open []*link
	for i := range p.lanes {
		for _, c := range [...]*link{p.lanes[i].conn, p.lanes[i].replaced} {
			if c != nil {
				open = append(open, c)
			}
		}
	}
	p.mu.Unlock()
	for _, c := range open {
		if is(c.Conn) {
			// Closing the connection ends the goroutine that reads from it.
			_ = c.Close()
		}
	}
}

// close fails all pending calls to the peer, closes the outbound connections, and refuses further calls.
func (p *peer) close() {
	p.mu.Lock()
	p.closed = true
	for i := range p.lanes {
		l := &p.lanes[i]
		l.done(l.take())
	}
	lost := p.calls.removeIf(func(uint64, *call) bool { return true }, nil)
	p.mu.Unlock()
	for i := range lost {
		lost[i].done(nil, ErrLost)
	}
	p.disconnect(func(net.Conn) bool { return true })
}

// retire closes the peer if it has no connections and has been idle for forgetTime. It reports whether it closed the peer.
func (p *peer) retire(now int64) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.progress.relax()
	idle := p.calls.count == 0 && now-max(p.used, p.heard.Load()) > int64(forgetTime) && p.from == [lanes]*inbound{}
	for i := range p.lanes {
		idle = idle && p.lanes[i].conn == nil && !p.lanes[i].writing
	}
	p.closed = p.closed || idle
	return idle
}
