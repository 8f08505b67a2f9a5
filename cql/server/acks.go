package server

import (
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/cql/wire"
)

// acks holds the answers to a connection's writes until the commit log is synced. Other answers overtake them.
type acks struct {
	// count is the number of answers that are held. They count against Limits.MaxConnRequests.
	count atomic.Int64

	mu sync.Mutex // guards the rest, and the groups in these lists
	// A group is in "waiting" until its sync ends or is late, and then in "ready" until it is sent.
	waiting, ready []*ackGroup
	// sending is true while a goroutine sends the ready groups.
	sending bool
	// spare is the list of a group that was sent. Its memory is reused.
	spare []heldWrite
}

// ackGroup holds the answers that wait for the same sync, and are late at the same time. It counts as one running request.
type ackGroup struct {
	sync unsynced.Sync
	due  int64 // in the server's coarse time
	// out holds the answers for the case that the sync succeeds.
	out    *wire.Output
	writes []heldWrite
	asked  atomic.Bool
	// err is the result of the sync, or errLate.
	err error
}

// heldWrite is what it takes to answer a write with an error.
type heldWrite struct {
	unsynced.Write
	stream  int16
	subject any
}

// Acknowledge answers a write with a result without rows, once the write's sync has ended. The request ends at once, as with Reply. The
// client gets a WriteFailure if the sync fails, and a WriteTimeout if it takes longer than the limit. The subject is as for ErrorOf.
func (r *Request) Acknowledge(w *unsynced.Write, limit time.Duration, subject any) {
	r.resume()
	if r.dropOutput(); r.done || r.moved && !r.watched.end.CompareAndSwap(unanswered, answered) {
		r.done = true
		return
	}
	r.done = true
	c := r.conn
	// The coarse time lags by up to a tick, so without that tick the limit could end early.
	g := c.holdAck(r, heldWrite{*w, r.Stream, subject}, c.srv.now()+int64(limit+c.srv.limits.tick()))
	if !r.detached {
		// The sync is asked for when the connection has served all requests that have arrived, so that they share it.
		if c.unasked != g {
			c.askForSync()
			c.unasked = g
		}
		return
	}
	if c.ask(g); r.relieved == nil && !r.moved {
		r.leave()
		c.left()
	}
}

// holdAck adds the answer of a request to the group for its sync, and returns that group.
func (c *Conn) holdAck(r *Request, w heldWrite, due int64) *ackGroup {
	a := &c.acks
	a.mu.Lock()
	defer a.mu.Unlock()
	if n := len(a.waiting); n == 0 || a.waiting[n-1].sync != w.Sync || a.waiting[n-1].due != due {
		a.waiting = append(a.waiting, &ackGroup{sync: w.Sync, due: due, out: c.newOutput(), writes: a.spare})
		a.spare = nil
		c.async.Add(1)
		c.flying.Add(1)
	}
	g := a.waiting[len(a.waiting)-1]
	g.writes = append(g.writes, w)
	r.endAnswer(g.out, wire.OpResult, wire.AppendVoid(g.out.Begin()))
	a.count.Add(1)
	return g
}

// askForSync asks for the sync of the writes that the connection's goroutine has served. That goroutine calls it before it waits.
func (c *Conn) askForSync() {
	if g := c.unasked; g != nil {
		c.unasked = nil
		c.ask(g)
	}
}

func (c *Conn) ask(g *ackGroup) {
	if !g.asked.Swap(true) {
		g.sync.Then(func(err error) { c.releaseAcks(err, func(x *ackGroup) bool { return x == g }) })
	}
}

// expireAcks answers the writes whose sync is late.
func (c *Conn) expireAcks(now int64) {
	if c.acks.count.Load() > 0 {
		c.releaseAcks(errLate, func(g *ackGroup) bool { return g.due <= now })
	}
}

// releaseAcks gives a result to the waiting groups that "chosen" selects, and has them sent. It does not wait for the client.
func (c *Conn) releaseAcks(result error, chosen func(*ackGroup) bool) {
	a := &c.acks
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, g := range a.waiting {
		if chosen(g) {
			g.err, a.ready = result, append(a.ready, g)
		}
	}
	a.waiting = slices.DeleteFunc(a.waiting, chosen)
	if len(a.ready) > 0 && !a.sending {
		a.sending = true
		c.srv.workers.Go(c.sendReadyAcks)
	}
}

// sendReadyAcks sends groups until none is ready.
func (c *Conn) sendReadyAcks() {
	a := &c.acks
	a.mu.Lock()
	defer a.mu.Unlock()
	for len(a.ready) > 0 {
		g := a.ready[0]
		a.ready = slices.Delete(a.ready, 0, 1)
		a.mu.Unlock()
		c.sendAcks(g)
		a.mu.Lock()
		clear(g.writes)
		if cap(g.writes) <= keptWrites {
			a.spare = g.writes[:0]
		}
		g.writes, g.out = nil, nil // a sync that is late still refers to the group
	}
	a.sending = false
}

// keptWrites is the capacity of the largest list of writes that a connection keeps for reuse.
const keptWrites = 256

// sendAcks sends a group's answers. They need not wait for Options.FlushLog, which hangs if the disk does.
func (c *Conn) sendAcks(g *ackGroup) {
	defer c.async.Done()
	if g.err != nil {
		g.out.Clear(keepOutput)
	}
	for i := range g.writes {
		if w := &g.writes[i]; g.err == nil {
			w.Ended(nil)
		} else {
			c.failWrite(g.out, w, g.err)
		}
	}
	c.acks.count.Add(-int64(len(g.writes)))
	c.flying.Add(-1)
	c.poke()
	if c.quiesced() {
		c.enqueue(g.out)
		return
	}
	if !c.abandoned.Load() && !c.overtake(g.out) {
		c.abandon()
	}
	putOutput(g.out)
}

// failWrite adds the error for a write whose sync has failed or is late. The write stays applied, so no driver may take it for refused.
func (c *Conn) failWrite(out *wire.Output, w *heldWrite, cause error) {
	e := &cql.Error{
		Code: cql.CodeWriteTimeout, Message: "Operation timed out - received only 0 responses.",
		Detail: &cql.WriteTimeout{Consistency: w.Level, BlockFor: 1, Type: w.Kind},
	}
	if !errors.Is(cause, errLate) {
		var effect cql.Effect
		effect.Begin(w.Kind, w.Level)
		e = effect.Answer(cql.Serverf("the commit log cannot be synced"), addrPort(c.net.LocalAddr()))
	}
	w.Ended(e)
	_ = c.srv.noteFailure(e) // no other error may replace that of an applied write
	f := Failure{Version: c.Version(), Err: e, Subject: w.subject}
	out.End(c.appendError(out.Begin(), f), wire.Header{Version: f.Version, Response: true, Stream: w.stream, Opcode: wire.OpError}, nil)
}
