package messaging

import (
	"crypto/tls"
	"net"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/internal/longlock"
)

// link is a connection between two nodes after its handshake.
type link struct {
	net.Conn
	// host is the host id that the other end gave in the handshake.
	host     [16]byte
	compress bool // frames may be compressed, in both directions
	// writing is held during a write, because a stateless message may overtake the queue.
	writing longlock.Mutex
	// heldSince is the time since which the queue has waited for Options.FlushLog, or 0. overtaking counts the messages that are passing it.
	heldSince, overtaking atomic.Int64
}

// Close closes the connection without TLS's close_notify, which could block.
func (l *link) Close() error {
	if t, ok := l.Conn.(*tls.Conn); ok {
		return t.NetConn().Close()
	}
	return l.Conn.Close()
}

// outgoing is a message that waits to be sent.
type outgoing struct {
	header
	body []byte
	// This field holds the host id of the intended receiver, or zero if any host will do.
	to [16]byte
	// queued is in nanoseconds since the messenger's start.
	queued int64
	// deadline is the time after which nobody waits for the message, in nanoseconds since the messenger's start.
	deadline int64
}

// isFor reports whether the message may go to the host at the other end of a link.
func (o *outgoing) isFor(c *link) bool { return o.to == c.host || o.to == [16]byte{} }

// cost is the queue capacity that the message uses: its body plus a fixed overhead.
func (o *outgoing) cost() int64 { return int64(len(o.body)) + 128 }

// outbox is a queue of messages to one peer. It is guarded by its owner's lock.
type outbox struct {
	queue, spare []outgoing
	room         capacity
	// cost is the total capacity that the queued messages use.
	cost int64
	// This flag is set while a goroutine is writing. That goroutine checks the queue again before it stops.
	writing bool
	// batched is set if the last batch had several messages.
	batched bool
}

// calm reports whether nothing is being written, and the queue has not just carried a burst.
func (b *outbox) calm() bool { return !b.writing && !b.batched }

// push appends a message. ok is false when there is no room for it.
func (b *outbox) push(o *outgoing) (ok bool) {
	n := o.cost()
	if !b.room.take(n) {
		return false
	}
	b.cost += n
	b.queue = append(b.queue, *o)
	return true
}

// This method empties the queue and returns the messages. The result "cost" is how many bytes of the queue's budget they use. After
// writing the messages, the caller must pass both results to outbox.done.
func (b *outbox) take() (batch []outgoing, cost int64) {
	batch, cost = b.queue, b.cost
	b.queue, b.spare, b.cost = b.spare[:0], nil, 0
	return batch, cost
}

// maxSpare is the largest capacity, in messages, of a queue's slice that is kept for reuse.
const maxSpare = 256

// done releases a batch after it was written.
func (b *outbox) done(batch []outgoing, cost int64) {
	b.room.give(cost)
	b.batched = len(batch) > 1
	if cap(batch) <= maxSpare {
		clear(batch)
		b.spare = batch[:0]
	}
}

// startWriter runs the function that writes a queue, on another goroutine. The function must end with m.running.Done. A busy node starts a
// writer for each burst, so it reuses goroutines, whose stacks have grown already. A resting node does not, because the pool has a timer.
func (m *Messenger) startWriter(write func()) {
	if m.running.Add(1); m.rest.on.Load() {
		go write()
	} else {
		m.writers.Go(write)
	}
}

// written is the result of writing a batch.
type written struct{ sent, expired, failed Tally }

// needsLog reports whether any of the messages must wait for Options.FlushLog.
func needsLog(batch []outgoing) bool {
	return slices.ContainsFunc(batch, func(o outgoing) bool { return !o.verb.trait().stateless })
}

// Stateless messages pass a queue that has waited for the commit log for overtakeAfter, but at most maxOvertaking of them at a time.
const overtakeAfter, maxOvertaking = 50 * time.Millisecond, 64

// overtake sends a stateless message past a queue that waits for a slow commit log, so that the node stays in contact with its peer. It
// returns false if the message should be queued as usual.
func (m *Messenger) overtake(c *link, o *outgoing) bool {
	if c == nil || !o.verb.trait().stateless {
		return false
	}
	if since := c.heldSince.Load(); since == 0 || o.queued-since < int64(overtakeAfter) || c.overtaking.Load() >= maxOvertaking {
		return false
	}
	alone := []outgoing{*o}
	c.overtaking.Add(1)
	m.running.Go(func() {
		defer c.overtaking.Add(-1)
		if _, err := m.write(c, alone); err != nil {
			_ = c.Close() // the goroutine that reads from the connection cleans up
		}
	})
	return true
}

// write writes a batch with as few system calls as its size allows. Messages that have expired, or are for another host,
// are left out.
func (m *Messenger) write(c *link, batch []outgoing) (w written, err error) {
	if needsLog(batch) {
		c.heldSince.Store(max(batch[0].queued, 1))
		err = m.opts.FlushLog()
		c.heldSince.Store(0)
	}
	c.writing.Lock()
	defer c.writing.Unlock()
	return m.encode(c, batch, err, c.Write)
}

// encode puts a batch into frames for a link, and passes them to "write". The parameter "err", unless nil, fails all messages. The caller
// holds c.writing.
func (m *Messenger) encode(c *link, batch []outgoing, err error, write func([]byte) (int, error)) (written, error) {
	var w written
	now := m.clock()
	e := newEncoder(uint32(now/1000), c)
	defer e.free()
	flush := func() {
		if b := e.bytes(); err == nil && len(b) > 0 {
			_, err = write(b)
			now = m.clock()
		}
		e.reset()
	}
	for i := range batch {
		o := &batch[i]
		switch {
		case err != nil || !o.isFor(c):
			w.failed.add(o.size)
			continue
		case now >= o.deadline && !(o.kind == kindRequest && o.verb.trait().late):
			w.expired.add(o.size)
			m.stats.drop(&o.header)
			continue
		}
		w.sent.add(o.size)
		if o.kind == kindRequest {
			o.budget = time.Duration(o.deadline - now)
			s := m.stats.verb(o.verb)
			s.sent.Add(1)
			s.queue.Add(now - o.queued)
		}
		if o.size <= largeMessage {
			e.message(&o.header, o.body)
		} else {
			for rest, h := o.body, &o.header; len(rest) > 0 && err == nil; h = nil {
				if rest = e.part(h, rest); e.full() {
					flush()
				}
			}
		}
		if e.full() {
			flush()
		}
	}
	flush()
	return w, err
}
