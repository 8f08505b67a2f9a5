package messaging

import (
	"runtime"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/cost"
)

// answer completes an admitted request with the handler's result. Duplicate and late answers are dropped.
func (c *inbound) answer(id uint64, read *cost.Tally, body []byte, err error) {
	// A small answer is queued without releasing c.mu in between. All cores that serve the peer contend for that lock, so it is taken only
	// once.
	small := err == nil && len(body) <= min(largeMessage, c.m.limits.MaxMessage)
	now := c.m.clock()
	c.mu.Lock()
	s, ok := c.served.take(id)
	if ok {
		c.room.give(s.cost)
	}
	if ok && small {
		c.sendLocked(new(c.outgoing(&s, read, body, now)))
	}
	c.mu.Unlock()
	if ok && !small {
		c.reply(&s, read, body, err)
	}
	c.m.turnstile.open()
}

// This method returns the message that answers a request with the given body. The tally is nil unless the request has asked for its cost.
func (c *inbound) outgoing(s *served, read *cost.Tally, body []byte, now int64) (o outgoing) {
	o = outgoing{header: header{kind: kindReply, verb: s.verb, id: s.id, size: len(body)}, body: body, to: c.host, queued: now, deadline: s.deadline}
	if read != nil {
		o.costed, o.read = true, read.Counts()
	}
	return o
}

// reply sends an answer. If possible, a large answer goes over this node's own outbound connection for large messages, so that it does not
// delay small answers.
func (c *inbound) reply(s *served, read *cost.Tally, body []byte, err error) {
	o := c.outgoing(s, read, body, c.m.clock())
	if err == nil && o.size > c.m.limits.MaxMessage {
		err = errAnswer
	}
	if err != nil {
		o.kind, o.body = kindFailure, appendFailure(nil, FailureOf(err))
		o.size = len(o.body)
	}
	if o.size <= largeMessage || !c.p.replyLarge(&o) {
		c.send(&o)
	}
}

// errAnswer replaces an answer that exceeds the size limit.
var errAnswer = &Failure{Reason: cql.ReasonReadSize, Text: "the answer is larger than internode_max_message_size"}

// A caller that would wait for longer than longWait, as a repair does, must learn that its answer was dropped.
const longWait = 5 * time.Minute

// send queues an answer on this connection. It drops the answer if the connection is closed or its queue is full. If the caller would
// then wait for long, it closes the connection, which fails the call.
func (c *inbound) send(o *outgoing) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.sendLocked(o)
}

func (c *inbound) sendLocked(o *outgoing) {
	switch {
	case c.ended || c.m.overtake(c.link, o) || c.writeLoneLocked(o):
	case !c.replies.push(o):
		if o.deadline-c.m.clock() > int64(longWait) {
			c.hangUp()
		}
	case !c.gathering && !c.replies.writing:
		c.replies.writing = true
		c.m.startWriter(c.drain)
	}
}

// writeLoneLocked writes an answer at once if no other answer is queued or owed, and reports whether it did.
func (c *inbound) writeLoneLocked(o *outgoing) (ok bool) {
	if !c.gathering && c.replies.calm() && c.served.count == 0 {
		_, ok = c.m.writeLone(c.link, o)
	}
	return ok
}

// replyLarge queues an answer on this node's outbound lane for large messages, and reports whether the answer was queued.
func (p *peer) replyLarge(o *outgoing) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.sendLocked(o, nil, nil) == nil
}

// replyBack sends answers over the connections that the peer has opened. It is used when this node cannot connect to the peer.
func (p *peer) replyBack(answers []outgoing) {
	p.mu.Lock()
	from := p.from
	p.mu.Unlock()
	for i := range answers {
		for _, c := range from {
			if c != nil && answers[i].isFor(c.link) {
				c.send(&answers[i])
				break
			}
		}
	}
}

// gather makes replies stay in the queue until the next flush, so that they are written together.
func (c *inbound) gather() {
	c.mu.Lock()
	c.gathering = true
	c.mu.Unlock()
}

// flush writes the queued replies, unless another goroutine is writing.
func (c *inbound) flush() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.gathering = false
	c.total.merge(&c.count)
	c.count = InboundStats{}
	if c.replies.writing || len(c.replies.queue) == 0 {
		return
	}
	c.replies.writing = true
	// The goroutine that reads heartbeats must not wait for the commit log.
	if c.hello.lane != Urgent || !needsLog(c.replies.queue) {
		c.writeLocked()
	}
	// Another goroutine writes the remaining replies, because the connection's goroutine must go back to reading.
	if len(c.replies.queue) > 0 && !c.ended {
		c.m.startWriter(c.drain)
		return
	}
	c.replies.writing = false
}

// drain writes replies until there are no more.
func (c *inbound) drain() {
	defer c.m.running.Done()
	// Let other goroutines queue their replies, so that one write sends them all.
	runtime.Gosched()
	c.mu.Lock()
	defer c.mu.Unlock()
	for len(c.replies.queue) > 0 && !c.ended {
		c.writeLocked()
	}
	c.replies.writing = false
}

// writeLocked writes the queued replies. The caller must hold c.mu, which is released during the write.
func (c *inbound) writeLocked() {
	batch, cost := c.replies.take()
	c.mu.Unlock()
	_, err := c.m.write(c.link, batch)
	if err != nil {
		// Closing the connection ends the goroutine that reads from it.
		_ = c.Close()
	}
	c.mu.Lock()
	c.replies.done(batch, cost)
}
