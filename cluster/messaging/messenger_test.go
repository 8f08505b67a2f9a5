package messaging

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
)

// setup holds a messenger's options and identity.
type setup struct {
	Options
	identity
}

// listen opens any free port.
func listen(t testing.TB) net.Listener {
	t.Helper()
	l, err := harness.Listen(t, "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	return l
}

// node starts a messenger on an address of this machine that answers Write with what it was sent. prepare may change its options.
func node(t testing.TB, prepare func(*setup), handle func(*Messenger)) *Messenger {
	t.Helper()
	l := listen(t)
	o := setup{identity: identity{cluster: [16]byte{1}}}
	o.Address, o.Log = l.Addr().(*net.TCPAddr).AddrPort(), slog.New(slog.NewTextHandler(t.Output(), nil))
	o.host[0], o.host[1] = byte(o.Address.Port()>>8), byte(o.Address.Port())
	o.Dial = harness.Dialer(t)
	if prepare != nil {
		prepare(&o)
	}
	m := New(o.Options)
	m.Handle(Write, func(r *Request, reply func([]byte, error)) {
		if reply != nil {
			reply(r.Body, nil)
		}
	})
	if handle != nil {
		handle(m)
	}
	m.Join(o.cluster)
	m.Start(o.host, l)
	t.Cleanup(func() {
		if err := m.Close(); err != nil {
			t.Error(err)
		}
	})
	return m
}

// ask calls and waits for the end.
func ask(m *Messenger, to netip.AddrPort, msg Message) (reply []byte, err error) {
	if msg.Timeout == 0 {
		msg.Timeout = time.Minute
	}
	done := make(chan struct{})
	m.Call(to, msg, func(b []byte, e error) {
		reply, err = b, e
		close(done)
	})
	<-done
	return reply, err
}

// TestAnswers checks that requests of all sizes are answered over each lane, by the node itself too, and carry what they should.
func TestAnswers(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		for _, compress := range []Scope{ScopeNone, ScopeAll} {
			var seen atomic.Pointer[Request]
			a := node(t, func(o *setup) { o.Compression = compress }, func(m *Messenger) {
				m.Epoch(func() uint64 { return 77 })
			})
			b := node(t, func(o *setup) { o.Compression = compress }, func(m *Messenger) {
				m.Handle(Read, func(r *Request, reply func([]byte, error)) {
					seen.Store(r)
					reply(nil, &Failure{Reason: 3, Text: "no such table"})
				})
			})
			for _, size := range []int{0, 1, 100, largeMessage, largeMessage + 1, maxPayload, 1 << 20, 5<<20 + 3} {
				body := bytes.Repeat([]byte("0123456789abcdef"), size/16+1)[:size]
				for _, to := range []*Messenger{a, b} {
					got, err := ask(a, to.opts.Address, Message{Verb: Write, Body: body})
					if err != nil || !bytes.Equal(got, body) {
						t.Fatalf("%d bytes: %d, %v", size, len(got), err)
					}
				}
			}
			_, err := ask(a, b.opts.Address, Message{Verb: Read, Body: []byte("q"), Trace: [16]byte{9}})
			if f := (*Failure)(nil); !errors.As(err, &f) || f.Reason != 3 || f.Text != "no such table" {
				t.Errorf("%v", err)
			}
			r := seen.Load()
			left := time.Until(r.Deadline)
			if r.From != a.opts.Address || r.Epoch != 77 || r.Trace != [16]byte{9} || left > time.Minute || left < time.Minute-time.Second {
				t.Errorf("%+v", r)
			}
			if _, err := ask(a, b.opts.Address, Message{Verb: Truncate}); err == nil {
				t.Error("a verb without handler was answered")
			}
		}
	})
}

// TestFlushLog checks that questions and answers wait for Options.Settle.
func TestFlushLog(t *testing.T) {
	var asked, answered atomic.Int64
	a := node(t, func(o *setup) { o.FlushLog = func() error { asked.Add(1); return nil } }, nil)
	b := node(t, func(o *setup) { o.FlushLog = func() error { answered.Add(1); return nil } }, nil)
	for i := range int64(3) {
		if _, err := ask(a, b.opts.Address, Message{Verb: Write}); err != nil {
			t.Fatal(err)
		}
		if asked.Load() <= i || answered.Load() <= i {
			t.Errorf("call %d: settled %d times before asking, %d before answering", i, asked.Load(), answered.Load())
		}
	}
}

// TestManyCalls has many callers both ways at once: each gets its own answer.
func TestManyCalls(t *testing.T) {
	a, b := node(t, nil, nil), node(t, nil, nil)
	var all sync.WaitGroup
	for _, way := range [][2]*Messenger{{a, b}, {b, a}} {
		for i := range 32 {
			all.Go(func() {
				for j := range 200 {
					body := fmt.Appendf(nil, "%d/%d", i, j)
					if j%50 == 0 {
						body = bytes.Repeat(body, 20000)
					}
					got, err := ask(way[0], way[1].opts.Address, Message{Verb: Write, Body: body})
					if err != nil || !bytes.Equal(got, body) {
						t.Errorf("%d/%d: %v", i, j, err)
						return
					}
				}
			})
		}
	}
	all.Wait()
}

// TestOtherHost checks that a request never reaches another host than the one that it is for.
func TestOtherHost(t *testing.T) {
	var served atomic.Int64
	count := func(m *Messenger) {
		m.Handle(Read, func(_ *Request, reply func([]byte, error)) { served.Add(1); reply(nil, nil) })
	}
	absent := [16]byte{0: 1, 15: 1}
	b := node(t, nil, count)
	a := node(t, func(o *setup) { o.HostAt = func(netip.AddrPort) [16]byte { return absent } }, count)
	for name, call := range map[string]func() error{
		"named":        func() error { _, err := ask(a, b.opts.Address, Message{Verb: Read, To: absent}); return err },
		"by directory": func() error { _, err := ask(a, b.opts.Address, Message{Verb: Read}); return err },
		"own address":  func() error { _, err := ask(a, a.opts.Address, Message{Verb: Read, To: absent}); return err },
		"stream":       func() error { _, err := a.DialStream(b.opts.Address, absent); return err },
	} {
		if err := call(); !errors.Is(err, ErrUnreachable) || served.Load() > 0 {
			t.Errorf("%s: %v, %d served", name, err, served.Load())
		}
	}
	if _, err := ask(a, b.opts.Address, Message{Verb: Read, To: b.id.Load().host}); err != nil {
		t.Errorf("the right host: %v", err)
	}
}
