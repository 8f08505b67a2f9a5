package messaging

import (
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestPeerDoesNotRead checks that the queue for a stalled peer is bounded, that further calls fail at once, and that
// other peers are unaffected.
func TestPeerDoesNotRead(t *testing.T) {
	harness.Tier2(t)
	a := node(t, func(o *setup) { o.Limits = Limits{Send: 1 << 20, SendPeer: 2 << 20, SendAll: 3 << 20} }, nil)
	good := node(t, nil, nil)
	l, err := harness.Listen(t, "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			if _, err := readSigned(c); err == nil {
				_, _ = c.Write((&welcome{version: Version}).append(nil))
			}
			defer c.Close()
		}
	}()
	bad := l.Addr().(*net.TCPAddr).AddrPort()
	var overload, late atomic.Int32
	var all sync.WaitGroup
	for range 1000 {
		all.Add(1)
		a.Call(bad, Message{Verb: Write, Body: make([]byte, 20<<10), Timeout: 500 * time.Millisecond}, func(_ []byte, err error) {
			if errors.Is(err, ErrOverload) {
				overload.Add(1)
			} else if errors.Is(err, ErrTimeout) {
				late.Add(1)
			}
			all.Done()
		})
	}
	used := a.Peers()[0].Outbound[Small]
	if used.UsingBytes > 3<<20 || used.Overload.Count == 0 {
		t.Errorf("%+v", used)
	}
	if _, err := ask(a, good.opts.Address, Message{Verb: Write, Body: make([]byte, 60<<10)}); err != nil {
		t.Error(err)
	}
	all.Wait()
	if overload.Load() == 0 || late.Load() == 0 || overload.Load()+late.Load() != 1000 {
		t.Errorf("%d found no room, %d no answer", overload.Load(), late.Load())
	}
	l.Close()
}

// TestSlowHandler checks that unanswered requests stay within their capacity, that the rest wait at the sender and are
// served later, and that other peers are unaffected.
func TestSlowHandler(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		var mu sync.Mutex
		var open []func([]byte, error)
		most := int64(0)
		b := node(t, func(o *setup) { o.Limits = Limits{Receive: 100 << 10, ReceivePeer: 200 << 10, ReceiveAll: 300 << 10} }, func(m *Messenger) {
			m.Handle(Read, func(_ *Request, reply func([]byte, error)) {
				mu.Lock()
				defer mu.Unlock()
				open = append(open, reply)
			})
		})
		a, other := node(t, nil, nil), node(t, nil, nil)
		var all sync.WaitGroup
		for range 500 {
			all.Go(func() {
				if _, err := ask(a, b.opts.Address, Message{Verb: Read, Body: make([]byte, 5<<10), Timeout: 10 * time.Second}); err != nil {
					t.Error(err)
				}
			})
		}
		stats := func() InboundStats {
			for _, p := range b.Peers() {
				if p.Peer == a.opts.Address {
					return p.Inbound[Small]
				}
			}
			return InboundStats{}
		}
		harness.Await(t, "the reserve is in use", func() bool { return stats().UsingReserveBytes > 190<<10 })
		if _, err := ask(other, b.opts.Address, Message{Verb: Write, Body: make([]byte, 60<<10)}); err != nil {
			t.Error(err)
		}
		ended := make(chan struct{})
		go func() {
			all.Wait()
			close(ended)
		}()
		for {
			select {
			case <-ended:
				if s := stats(); most > 300<<10 || s.ThrottledCount == 0 || s.ThrottledNanos == 0 {
					t.Errorf("%d bytes at most; %+v", most, s)
				}
				return
			case <-time.After(time.Millisecond):
			}
			most = max(most, stats().UsingBytes)
			mu.Lock()
			for _, reply := range open {
				reply(nil, nil)
			}
			open = nil
			mu.Unlock()
		}
	})
}

// TestRepliesNotRead checks that unread replies are bounded, and released when the peer disconnects.
func TestRepliesNotRead(t *testing.T) {
	// The test sends the replies. The connection stops reading when it cannot write, so a handler may never fill the queue.
	open := make(chan func([]byte, error), 10000)
	b := node(t, func(o *setup) { o.Limits = Limits{Send: 100 << 10, SendPeer: 300 << 10, SendAll: 300 << 10} }, func(m *Messenger) {
		m.Handle(Read, func(_ *Request, reply func([]byte, error)) { open <- reply })
	})
	c := intruder(t, b, "127.0.0.1:9")
	go func() {
		for id := uint64(1); id < 10000; id++ {
			e := &encoder{open: -1}
			e.message(&header{verb: Read, answer: true, id: id, budget: time.Minute}, nil)
			if _, err := c.Write(e.bytes()); err != nil {
				return
			}
		}
	}()
	harness.Await(t, "the answers pile up", func() bool {
		for range min(len(open), 40) {
			(<-open)(make([]byte, 10<<10), nil)
		}
		return b.send.used.Load() > 250<<10
	})
	c.Close()
	harness.Await(t, "the memory is released", func() bool { return b.send.used.Load() == 0 && len(b.connections()) == 0 })
}

// TestPausedReceiver checks that requests which expired in socket buffers are dropped. A receiver that loses its processor
// in the middle of a read cannot tell that the data was waiting, and serves it. So one pause of many must drop them all.
func TestPausedReceiver(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		const requests, timeout = 10, 100 * time.Millisecond
		var served atomic.Int64
		paused, resume := make(chan struct{}), make(chan struct{})
		b := node(t, nil, func(m *Messenger) {
			m.Handle(Read, func(*Request, func([]byte, error)) { served.Add(1) })
			m.Handle(Hint, func(*Request, func([]byte, error)) { paused <- struct{}{}; <-resume }) // block to imitate a paused machine; real handlers must not
		})
		a := node(t, nil, nil)
		// flushLog returns the number of dropped requests, once the receiver has read all that were sent.
		flushLog := func() int64 {
			if _, err := ask(a, b.opts.Address, Message{Verb: Write}); err != nil {
				t.Fatal(err)
			}
			return b.Peers()[0].Inbound[Small].Expired.Count
		}
		harness.Await(t, "a pause drops all requests", func() bool {
			dropped := flushLog()
			served.Store(0)
			a.Call(b.opts.Address, Message{Verb: Hint, Timeout: time.Minute}, nil)
			<-paused
			var calls sync.WaitGroup
			for range requests {
				calls.Add(1)
				a.Call(b.opts.Address, Message{Verb: Read, Timeout: timeout}, func([]byte, error) { calls.Done() })
			}
			calls.Wait()
			time.Sleep(timeout) // the receiver's estimate of their age may be low
			resume <- struct{}{}
			return flushLog()-dropped == requests && served.Load() == 0
		})
	})
}
