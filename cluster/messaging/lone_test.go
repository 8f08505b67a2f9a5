package messaging

import (
	"bytes"
	"context"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// gate lets a test hold up the goroutines that pass it.
type gate struct{ shut atomic.Pointer[chan struct{}] }

func (g *gate) close() { g.shut.Store(new(make(chan struct{}))) }
func (g *gate) open()  { close(*g.shut.Swap(nil)) }

func (g *gate) pass() {
	if c := g.shut.Load(); c != nil {
		<-*c
	}
}

// narrow is a socket.Offerer that takes at most "room" bytes of an offer.
type narrow struct {
	net.Conn
	room, offers atomic.Int64
	writes       gate
}

func (n *narrow) Offer(b []byte) int {
	n.offers.Add(1)
	taken, _ := n.Conn.Write(b[:min(len(b), int(n.room.Load()))])
	return taken
}

func (n *narrow) Write(b []byte) (int, error) {
	n.writes.pass()
	return n.Conn.Write(b)
}

// loneRig is a caller with an open narrow connection to a peer.
type loneRig struct {
	t        *testing.T
	from, to *Messenger
	conn     narrow
	log      gate
	// arrived receives the body of each Read, which is never answered.
	arrived chan string
}

func newLoneRig(t *testing.T) *loneRig {
	r := &loneRig{t: t, arrived: make(chan string, 10)}
	r.to = node(t, nil, func(m *Messenger) {
		m.Handle(Read, func(q *Request, _ func([]byte, error)) { r.arrived <- string(q.Body) })
	})
	r.from = node(t, func(o *setup) {
		o.FlushLog = func() error { r.log.pass(); return nil }
		o.LogFlushed = func() bool { return r.log.shut.Load() == nil }
		o.Dial = func(ctx context.Context, network, address string) (c net.Conn, err error) {
			r.conn.Conn, err = harness.Dialer(t)(ctx, network, address)
			return &r.conn, err
		}
	}, nil)
	r.conn.room.Store(1 << 20)
	if _, err := ask(r.from, r.to.opts.Address, Message{Verb: Write}); err != nil {
		t.Fatal(err)
	}
	synctest.Wait()
	return r
}

func (r *loneRig) send(bodies ...string) {
	for _, body := range bodies {
		r.from.Call(r.to.opts.Address, Message{Verb: Read, Body: []byte(body), Timeout: time.Minute}, func([]byte, error) {})
	}
}

// want checks the number of offers so far, and which messages have arrived since the last check.
func (r *loneRig) want(offers int64, bodies string) {
	r.t.Helper()
	time.Sleep(10 * time.Millisecond)
	got := ""
	for len(r.arrived) > 0 {
		got += <-r.arrived
	}
	if n := r.conn.offers.Load(); n != offers || got != bodies {
		r.t.Errorf("%q arrived after %d offers, want %q after %d", got, n, bodies, offers)
	}
}

// TestLoneMessage checks that the sender writes a message itself only if no other call is under way.
func TestLoneMessage(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := newLoneRig(t)
		r.conn.writes.close()
		r.send("a", "b", "c")
		r.want(1, "a")
		r.conn.writes.open()
		r.want(1, "bc")
	})
}

// TestNoLoneMessageAfterBurst checks that a lane goes on batching until one of its writes has carried a single message.
func TestNoLoneMessageAfterBurst(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := newLoneRig(t)
		r.log.close()
		r.send("a")
		synctest.Wait() // the writer has taken its first batch
		r.send("b", "c")
		r.log.open()
		r.want(0, "abc")
		for offers := range int64(2) {
			time.Sleep(2 * time.Minute) // the earlier calls expire
			r.send("d")
			r.want(offers, "d")
		}
	})
}

// TestLoneMessageMeetsFullSocket checks that the sender does not wait, and that later messages stay behind the rest of the frame.
func TestLoneMessageMeetsFullSocket(t *testing.T) {
	for _, room := range []int64{0, 5, frameHeader + 2} {
		harness.Bubble(t, func(t *testing.T) {
			r := newLoneRig(t)
			r.conn.room.Store(room)
			r.conn.writes.close()
			r.from.Call(r.to.opts.Address, Message{Verb: Read, Body: []byte("a"), Timeout: time.Second}, func([]byte, error) {})
			time.Sleep(1500 * time.Millisecond) // the next call is then lone too
			r.conn.room.Store(1 << 20)
			r.send("b", "c")
			r.want(1, "")
			r.conn.writes.open()
			r.want(1, "abc")
		})
	}
}

// TestLoneMessageWaitsForLog checks that a lone message does not pass the commit log, and that its sender does not wait for the disk.
func TestLoneMessageWaitsForLog(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := newLoneRig(t)
		r.log.close()
		r.send("a")
		r.want(0, "")
		r.log.open()
		r.want(0, "a")
	})
}

// TestLateAnswerWaitsForLog does the same over the system's sockets, for an answer that comes after its handler has returned.
func TestLateAnswerWaitsForLog(t *testing.T) {
	var flushed atomic.Bool
	var flushes atomic.Int64
	replies := make(chan func([]byte, error), 1)
	a := node(t, nil, nil)
	b := node(t, func(o *setup) {
		o.LogFlushed = flushed.Load
		o.FlushLog = func() error { flushes.Add(1); return nil }
	}, func(m *Messenger) {
		m.Handle(Read, func(_ *Request, reply func([]byte, error)) { replies <- reply })
	})
	for i := range 100 {
		flushed.Store(i%2 == 0)
		body, before := bytes.Repeat([]byte{byte(i)}, i), flushes.Load()
		go func() { (<-replies)(body, nil) }()
		got, err := ask(a, b.opts.Address, Message{Verb: Read})
		if err != nil || !bytes.Equal(got, body) || (!flushed.Load() && flushes.Load() == before) {
			t.Fatalf("call %d: got %d bytes after %d flushes: %v", i, len(got), flushes.Load()-before, err)
		}
	}
}
