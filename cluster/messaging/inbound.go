package messaging

import (
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/cost"
)

// inbound is a connection that a peer opened. Its goroutine reads requests, calls their handlers and writes the immediate answers. Answers
// that come later are written by a temporary goroutine.
type inbound struct {
	*link
	m     *Messenger
	p     *peer
	hello hello
	// member is set if the peer belongs to this node's cluster.
	member bool
	// closeAt, unless 0, is the time at which the connection ends because the peer has opened a newer one.
	closeAt atomic.Int64
	r       reader
	tasks   tasks
	// These are the statistics since the last call of inbound.flush. The next call adds them to inbound.total.
	count InboundStats
	now   int64 // a recent clock reading, for deadlines

	mu     sync.Mutex // guards the rest
	total  InboundStats
	served pending[served]
	// room is the byte budget for requests that have not been answered yet.
	room    capacity
	held    int64 // capacity reserved for a large request that is arriving
	replies outbox
	// This flag is set while replies are queued without being written. The connection's goroutine writes them at its next flush.
	gathering bool
	ended     bool
	once      sync.Once
	done      chan struct{} // closed when the connection is to end
}

// served describes a request that is not answered yet.
type served struct {
	// id is the id that the peer gave the request.
	id       uint64
	verb     Verb
	deadline int64
	cost     int64
}

const (
	replyBatch  = 64  // the most requests handled before their replies are written
	requestCost = 512 // the overhead of a request, in bytes
)

// errGone means that a connection was closed while it waited for capacity.
var errGone = fmt.Errorf("connection: %w", net.ErrClosed)

// run serves the connection until it ends.
func (c *inbound) run() error {
	c.r.dec.room = c.admitLarge
	c.tasks = tasks{m: c.m, pause: func() {
		c.flush()
		c.gather()
	}}
	for {
		if err := c.r.fill(); err != nil {
			return err
		}
		c.now = c.r.now
		c.p.heard.Store(c.now)
		c.gather()
		m, err := c.r.next()
		for ; m != nil; m, err = c.r.next() {
			if err = c.take(m); err != nil {
				break
			}
		}
		if c.tasks.run(); err != nil {
			return err
		}
		c.flush()
	}
}

// take dispatches a message by its kind.
func (c *inbound) take(m *message) error {
	c.m.rest.note(m.verb)
	if m.kind != kindRequest {
		// This is a reply to one of this node's own requests. The reply was too large for the connection that carried the request, so the
		// peer sent it over its own connection for large messages.
		c.p.answer(m, c.now, &c.tasks)
		return nil
	}
	if m.owned {
		c.release()
	}
	c.count.Received.add(m.size)
	t, f := m.verb.trait(), c.m.handler(m.verb)
	if f == nil || !t.open && !c.member {
		c.count.Error.add(m.size)
		c.refuse(m)
		return nil
	}
	deadline := c.r.now - int64(c.r.late()) + int64(m.budget)
	if c.now >= deadline && !t.late {
		c.count.Expired.add(m.size)
		c.m.stats.drop(&m.header)
		return nil
	}
	c.count.Processed.add(m.size)
	c.m.stats.verb(m.verb).received.Add(1)
	q, read := newRequest(m.costed)
	q.From, q.Epoch, q.Trace, q.Tag, q.Deadline, q.Body = c.hello.addr, m.epoch, m.trace, m.tag, c.m.began.Add(time.Duration(deadline)), m.body
	if !m.answer {
		c.tasks.add(m.verb, task{handler: f, request: q})
		return nil
	}
	id, err := c.admit(m, deadline)
	if err != nil {
		return err
	}
	c.tasks.add(m.verb, task{handler: f, request: q, reply: func(body []byte, err error) { c.answer(id, read, body, err) }})
	return nil
}

// newRequest returns an empty request. If its cost is wanted, the tally for that comes from the same allocation.
func newRequest(costed bool) (*Request, *cost.Tally) {
	if !costed {
		return new(Request), nil
	}
	both := new(struct {
		Request
		read cost.Tally
	})
	both.Cost = &both.read
	return &both.Request, &both.read
}

// refuse answers a request that this node does not serve.
func (c *inbound) refuse(m *message) {
	if !m.answer {
		return
	}
	f := unserved(m.verb)
	if !c.member {
		f = &Failure{Reason: cql.ReasonUnknown, Text: "the node is not a member of this cluster"}
	}
	c.reply(&served{id: m.id, verb: m.verb, deadline: c.now + int64(m.budget)}, nil, nil, f)
}

// This method reserves capacity for a request until the request is answered or expires. While the method waits for capacity, the
// connection is not read, which pushes back on the peer.
func (c *inbound) admit(m *message, deadline int64) (id uint64, err error) {
	s := served{m.id, m.verb, deadline, int64(m.size) + requestCost}
	if id = c.tryAdmit(s); id != 0 {
		return id, nil
	}
	return c.awaitAdmission(s)
}

func (c *inbound) awaitAdmission(s served) (id uint64, err error) {
	err = c.await(func() bool {
		id = c.tryAdmit(s)
		return id != 0
	})
	return id, err
}

func (c *inbound) tryAdmit(s served) (id uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.room.take(s.cost) {
		return 0
	}
	if id = c.served.add(s, s.deadline); id == 0 {
		c.room.give(s.cost)
	}
	return id
}

// admitLarge reserves capacity for a large request while it arrives, waiting if necessary.
func (c *inbound) admitLarge(h *header) error {
	if h.kind != kindRequest {
		// Replies to this node's own requests do not count against the capacity.
		return nil
	}
	cost := int64(h.size)
	try := func() bool {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.room.take(cost) {
			c.held = cost
		}
		return c.held > 0
	}
	if try() {
		return nil
	}
	return c.await(try)
}

// release frees the capacity that admitLarge has reserved.
func (c *inbound) release() {
	c.mu.Lock()
	c.room.give(c.held)
	c.held = 0
	c.mu.Unlock()
}

// This method waits until the callback "ok" has succeeded in reserving capacity.
func (c *inbound) await(ok func() bool) error {
	c.tasks.run() // the collected requests hold capacity until they are answered
	c.flush()
	begun := c.m.clock()
	if !c.m.turnstile.wait(ok, c.done) {
		return errGone
	}
	c.now = c.m.clock()
	c.gather()
	c.count.ThrottledCount++
	c.count.ThrottledNanos += c.now - begun
	return nil
}

// expire releases requests whose deadline has passed, because a handler may never answer.
func (c *inbound) expire(now int64) {
	c.mu.Lock()
	over := c.served.expire(now, nil)
	for i := range over {
		c.room.give(over[i].cost)
	}
	c.mu.Unlock()
	if len(over) > 0 {
		c.m.turnstile.open()
	}
}

// end closes the connection, and frees all capacity that it holds.
func (c *inbound) end() {
	c.hangUp()
	c.mu.Lock()
	c.ended = true
	c.total.merge(&c.count)
	c.served = pending[served]{}
	c.room.give(c.room.used)
	c.replies.done(c.replies.take())
	c.mu.Unlock()
	c.m.turnstile.open()
}

// hangUp closes the connection, so that its goroutine ends.
func (c *inbound) hangUp() {
	c.once.Do(func() { close(c.done) })
	_ = c.Close() // it may be closed already
}
