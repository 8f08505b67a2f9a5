package messaging

import (
	"errors"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// silent accepts connections and says nothing.
func silent(t *testing.T) netip.AddrPort {
	l, err := harness.Listen(t, "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	return l.Addr().(*net.TCPAddr).AddrPort()
}

// wantError makes a call and checks its error and duration.
func wantError(t *testing.T, m *Messenger, to netip.AddrPort, msg Message, want error, least, most time.Duration) {
	t.Helper()
	begun := time.Now()
	_, err := ask(m, to, msg)
	if took := time.Since(begun); !errors.Is(err, want) || took < least || took > most {
		t.Errorf("%v after %v, want %v between %v and %v", err, took, want, least, most)
	}
}

// TestUnreachable checks that a call to a closed port fails at once, and one to a silent machine within the connect
// timeout.
func TestUnreachable(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		a := node(t, func(o *setup) { o.Limits.ConnectTimeout = 700 * time.Millisecond }, nil)
		nobody := silent(t)
		gone := listen(t)
		gone.Close()
		for range 3 {
			wantError(t, a, gone.Addr().(*net.TCPAddr).AddrPort(), Message{Verb: Write}, ErrUnreachable, 0, 600*time.Millisecond)
		}
		wantError(t, a, nobody, Message{Verb: Write}, ErrUnreachable, 650*time.Millisecond, 5*time.Second)
		wantError(t, a, nobody, Message{Verb: Write, Timeout: 100 * time.Millisecond}, ErrUnreachable, 0, time.Second)
		wantError(t, a, gone.Addr().(*net.TCPAddr).AddrPort(), Message{Verb: Write, Body: make([]byte, 129<<20)}, ErrUnreachable, 0, time.Second)
	})
}

// TestTimeout checks that an unanswered call times out and releases its resources, and that a late answer is ignored.
func TestTimeout(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		a := node(t, nil, nil)
		var late atomic.Pointer[func([]byte, error)]
		b := node(t, nil, func(m *Messenger) {
			m.Handle(Read, func(_ *Request, reply func([]byte, error)) { late.Store(&reply) })
		})
		for _, to := range []netip.AddrPort{a.opts.Address, b.opts.Address} {
			if to == a.opts.Address {
				a.Handle(Read, b.handlers[Read])
			}
			late.Store(nil)
			harness.Await(t, "the request is served", func() bool { // on a busy machine, a request can expire before it is served
				wantError(t, a, to, Message{Verb: Read, Timeout: 100 * time.Millisecond}, ErrTimeout, 100*time.Millisecond, time.Second)
				return late.Load() != nil
			})
			(*late.Load())([]byte("late"), nil)
			(*late.Load())([]byte("twice"), nil)
			if _, err := ask(a, to, Message{Verb: Write}); err != nil {
				t.Error(err)
			}
		}
		harness.Await(t, "the memory is released", func() bool { return b.Peers()[0].Inbound[Small].UsingBytes == 0 })
	})
}

// TestDroppedAnswer answers on a connection whose queue is full. Only a call that would wait for long is worth the connection.
func TestDroppedAnswer(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		a, b := node(t, nil, nil), node(t, nil, nil)
		if _, err := ask(a, b.opts.Address, Message{Verb: Write}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Millisecond) // the answer leaves the queue
		p := b.peer(a.opts.Address)
		p.mu.Lock()
		c := p.from[Small]
		p.mu.Unlock()
		c.mu.Lock()
		c.replies.room = capacity{peer: new(reserve), all: new(reserve)}
		c.mu.Unlock()
		wantError(t, a, b.opts.Address, Message{Verb: Write, Timeout: time.Second}, ErrTimeout, time.Second, 2*time.Second)
		wantError(t, a, b.opts.Address, Message{Verb: Write, Timeout: time.Hour}, ErrLost, 0, time.Second)
	})
}

// TestLost checks that calls fail and the watcher is notified as soon as the peer dies, and that a restarted peer is
// reached at once.
func TestLost(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		var told atomic.Int32
		a := node(t, nil, func(m *Messenger) { m.Watch(func(netip.AddrPort, bool) { told.Add(1) }) })
		begun := make(chan struct{}, 1)
		deaf := func(m *Messenger) { m.Handle(Read, func(*Request, func([]byte, error)) { begun <- struct{}{} }) }
		b := node(t, nil, deaf)
		go func() {
			<-begun
			b.Close()
		}()
		wantError(t, a, b.opts.Address, Message{Verb: Read}, ErrLost, 0, time.Second)
		harness.Await(t, "the watcher is told", func() bool { return told.Load() > 0 }) // the calls fail first
		for range 20 {                                                                  // the wait between attempts grows
			wantError(t, a, b.opts.Address, Message{Verb: Write}, ErrUnreachable, 0, time.Second)
			time.Sleep(10 * time.Millisecond)
		}
		l, err := harness.Listen(t, b.opts.Address.String())
		if err != nil {
			t.Fatal(err)
		}
		again := New(b.opts)
		again.Handle(Write, func(_ *Request, reply func([]byte, error)) { reply(nil, nil) })
		again.Join(b.id.Load().cluster)
		again.Start(b.id.Load().host, l)
		defer again.Close()
		if _, err := ask(again, a.opts.Address, Message{Verb: Write}); err != nil { // a hears of it
			t.Error(err)
		}
		if _, err := ask(a, b.opts.Address, Message{Verb: Write}); err != nil {
			t.Error(err)
		}
	})
}

// TestRefused checks which peers are refused, and that a node without a cluster can use only the open verbs.
func TestRefused(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := node(t, nil, func(m *Messenger) {
			m.Handle(Discover, func(_ *Request, reply func([]byte, error)) { reply(make([]byte, 1<<20), nil) })
		})
		for _, c := range []struct {
			name   string
			change func(*setup)
			want   Refusals
		}{
			{"another cluster", func(o *setup) { o.cluster[0]++ }, Refusals{Cluster: 1}},
			{"the same address", func(o *setup) { o.Address = b.opts.Address }, Refusals{Cluster: 1, Host: 1}},
		} {
			if _, err := node(t, c.change, nil).dial(b.opts.Address, Small); err == nil {
				t.Errorf("%s: let in", c.name)
			}
			harness.Await(t, "the refusals are counted", func() bool { return b.Refusals() == c.want })
		}
		twin := node(t, func(o *setup) { o.host = b.id.Load().host }, nil)
		if _, err := ask(twin, b.opts.Address, Message{Verb: Write}); err == nil {
			t.Error("a copy of the node writes")
		}
		a := node(t, func(o *setup) { o.cluster = [16]byte{} }, nil)
		if got, err := ask(a, b.opts.Address, Message{Verb: Discover}); len(got) != 1<<20 || err != nil {
			t.Errorf("%d bytes, %v", len(got), err)
		}
		if _, err := ask(a, b.opts.Address, Message{Verb: Write}); err == nil {
			t.Error("a stranger writes")
		}
		a.Join(b.id.Load().cluster)
		harness.Await(t, "the new member can write", func() bool {
			_, err := ask(a, b.opts.Address, Message{Verb: Write})
			return err == nil
		})
	})
}

// TestAddressTaken checks that a second host under a peer's address is refused while the first is there, and let in after it.
func TestAddressTaken(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := node(t, nil, nil)
		first := node(t, nil, nil)
		if _, err := ask(first, b.opts.Address, Message{Verb: Write}); err != nil {
			t.Fatal(err)
		}
		second := New(first.opts)
		second.Join(first.id.Load().cluster)
		second.Start([16]byte{5})
		defer second.Close()
		wantError(t, second, b.opts.Address, Message{Verb: Write}, ErrUnreachable, 0, time.Second)
		first.Close()
		harness.Await(t, "the second host can write", func() bool {
			_, err := ask(second, b.opts.Address, Message{Verb: Write})
			return err == nil
		})
	})
}

// TestOneWay checks that large answers arrive also from a node that cannot connect back to the caller.
func TestOneWay(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		b := node(t, nil, nil)
		o := node(t, nil, nil).opts
		o.Address = netip.MustParseAddrPort("127.0.0.1:1") // nobody listens there
		a := New(o)
		wantError(t, a, b.opts.Address, Message{Verb: Write}, ErrUnreachable, 0, time.Second) // it has not been started
		a.Join(b.id.Load().cluster)
		a.Start([16]byte{5})
		defer a.Close()
		for range 3 {
			if got, err := ask(a, b.opts.Address, Message{Verb: Write, Body: make([]byte, 1<<20)}); len(got) != 1<<20 || err != nil {
				t.Errorf("%d bytes, %v", len(got), err)
			}
		}
	})
}

// Refusals returns how many connections were refused since the start, and why.
func (m *Messenger) Refusals() Refusals {
	s := &m.stats
	return Refusals{Strangers: s.strangers.Load(), Cluster: s.cluster.Load(), Version: s.version.Load(), Host: s.host.Load(),
		Insecure: s.insecure.Load()}
}

// Refusals count the connections that were not let in.
type Refusals struct {
	Strangers int64 // not a Helenus handshake
	Cluster   int64 // of another cluster
	Version   int64 // no version in common
	Host      int64 // using another node's address
	Insecure  int64 // not encrypted, or without a certificate that is trusted
}
