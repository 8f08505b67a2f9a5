package server

import (
	"bytes"
	"log/slog"
	"net"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging/faultnet"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/ram"
)

// partOf returns the first bytes of a message of size bytes, in segments that are small but decompress to their full
// size.
func partOf(size, part int) (b []byte) {
	m := append(head(byte(cql.V5), wire.OpQuery, 0, 1, size), make([]byte, part)...)
	for len(m) > 0 {
		n := min(len(m), wire.MaxPayload)
		b, m = wire.AppendSegment(b, m[:n], false, true), m[n:]
	}
	return b
}

// TestLargeMemory checks that the memory for incoming and decompressed large messages is limited for all connections
// together, that connections with incomplete ones are closed, and that small requests are served in the meantime.
func TestLargeMemory(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		const limit = 16 << 20
		s, addr := start(t, Options{Limits: Limits{MaxLargeBytes: limit, FrameTimeout: 800 * time.Millisecond}})
		good := connect(t, addr, cql.V4, wire.NoCompression)
		var wg sync.WaitGroup
		for range 40 {
			c := connect(t, addr, cql.V5, wire.LZ4)
			c.raw(partOf(8<<20, 7<<20))
			wg.Go(c.wantClosed)
		}
		for range 50 {
			if n := s.Stats().LargeBytes; n > limit+32<<20 {
				t.Fatalf("%d MiB are held", n>>20)
			}
			good.wantAlive()
			time.Sleep(10 * time.Millisecond)
		}
		wg.Wait()
		harness.Await(t, "the memory is released", func() bool { return s.Stats().LargeBytes == 0 })
	})
}

// TestLargeProgress checks that many clients that send large messages at the same time wait for each other and are all
// served.
func TestLargeProgress(t *testing.T) {
	harness.Tier2(t)
	for _, m := range []struct {
		v    cql.Version
		comp wire.Compression
	}{{cql.V4, wire.NoCompression}, {cql.V4, wire.LZ4}, {cql.V4, wire.Snappy}, {cql.V5, wire.NoCompression}, {cql.V5, wire.LZ4}} {
		const limit = 4 << 20
		s, addr := start(t, Options{Limits: Limits{MaxLargeBytes: limit}})
		var wg sync.WaitGroup
		text := strings.Repeat("x", 3<<20)
		for range 8 {
			c := connect(t, addr, m.v, m.comp)
			wg.Go(func() {
				for range 2 {
					c.query(5, text)
					if e := c.read(); len(e.Body) != 4+len(text) {
						t.Errorf("%s %s: %d bytes", m.v, m.comp, len(e.Body))
					}
				}
			})
		}
		wg.Wait()
		harness.Await(t, "the memory is released", func() bool { return s.Stats().LargeBytes == 0 })
	}
}

// connectByPipe is connect for a test that runs in fake time.
func connectByPipe(t *testing.T, l *faultnet.Pipes, v cql.Version) *client {
	t.Helper()
	nc, err := l.Connect(t.Context(), netip.AddrPort{})
	if err != nil {
		t.Fatal(err)
	}
	return newClient(t, nc, v).ready(wire.NoCompression)
}

// TestLargeQueue checks that the time which a message waits for memory behind others does not count against it.
func TestLargeQueue(t *testing.T) { synctest.Test(t, largeQueue) }

func largeQueue(t *testing.T) {
	const clients, pause = 12, 300 * time.Millisecond
	l := faultnet.NewPipes(netip.AddrPort{})
	startOn(t, l, Options{Limits: Limits{MaxLargeBytes: 2 << 20, FrameTimeout: clients * pause / 2}})
	text := strings.Repeat("x", 3<<20) // a pipe holds nothing, so a client pauses only when it is read
	body := queryBody(cql.V4, text)
	m := append(head(byte(cql.V4), wire.OpQuery, 0, 1, len(body)), body...)
	var wg sync.WaitGroup
	for range clients {
		c := connectByPipe(t, l, cql.V4)
		wg.Go(func() {
			c.raw(m[:len(m)-1])
			time.Sleep(pause)
			c.raw(m[len(m)-1:])
			if e := c.read(); len(e.Body) != 4+len(text) {
				t.Errorf("%d bytes", len(e.Body))
			}
		})
	}
	began := time.Now()
	wg.Wait()
	if took := time.Since(began); took < clients*pause {
		t.Errorf("the messages did not wait in line: all took %v", took)
	}
}

// TestOthersFillBudget checks that connections that use the whole budget do not block one with few requests.
func TestOthersFillBudget(t *testing.T) {
	h := &echo{release: make(chan struct{})}
	s, addr := start(t, Options{Handler: h, Limits: Limits{MaxBytes: 20 * requestCost}})
	for range 4 {
		c := connect(t, addr, cql.V4, wire.NoCompression)
		for i := range 100 {
			c.add(int16(i), wire.OpQuery, 0, queryBody(cql.V4, "wait"))
		}
		c.flush()
	}
	harness.Await(t, "the requests arrive", func() bool { return s.Stats().Bytes >= 20*requestCost })
	good := connect(t, addr, cql.V4, wire.NoCompression)
	for range 100 {
		for _, text := range []string{"void", "go"} {
			good.query(3, text)
			if e := good.read(); e.Opcode != wire.OpResult {
				t.Fatal(e.Opcode)
			}
		}
	}
	if n := s.Stats().Bytes; n > 40*requestCost {
		t.Errorf("%d bytes in flight", n)
	}
	close(h.release)
}

// TestUnreadBurst sends a burst of requests that are all received before the first is answered. Answers must only be
// created as fast as the client reads them.
func TestUnreadBurst(t *testing.T) {
	harness.Tier2(t)
	s, addr := start(t, Options{Handler: &inTurn{}})
	c := connect(t, addr, cql.V4, wire.NoCompression)
	const n = 1000
	for i := range n {
		c.add(int16(i), wire.OpQuery, 0, queryBody(cql.V4, "void"))
	}
	c.flush()
	for range 50 {
		time.Sleep(10 * time.Millisecond)
		if b := s.Stats().Bytes; b > n*(requestCost+100)+4<<20 {
			t.Fatalf("%d MiB in flight and unread", b>>20)
		}
	}
	for range n {
		if e := c.read(); len(e.Body) != 4+inTurnSize {
			t.Fatalf("%d bytes", len(e.Body))
		}
	}
	harness.Await(t, "the memory is released", func() bool { return s.Stats().Bytes == 0 })
}

// inTurn creates large answers one at a time, while the client reads.
type inTurn struct{ mu sync.Mutex }

// inTurnSize is the size of its answers.
const inTurnSize = 200_000

func (h *inTurn) NewConn(*Conn) ConnHandler { return h }
func (h *inTurn) Closed()                   {}

func (h *inTurn) Serve(r *Request) {
	r.Go(patient, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		for c := r.conn; c.Clogged(); h.mu.Lock() {
			h.mu.Unlock()
			c.awaitReader()
		}
		r.Reply(wire.OpResult, append(wire.AppendVoid(r.Begin()), make([]byte, inTurnSize)...))
	})
}

// TestUnreadMemory checks that an answer counts against the memory of requests until its client has read it, whichever
// goroutine made it.
func TestUnreadMemory(t *testing.T) {
	pool := ram.NewPool(64 << 20)
	_, addr := start(t, Options{Handler: lavish{}, Limits: Limits{Memory: pool}})
	for _, text := range []string{"here", "moved"} {
		c := connect(t, addr, cql.V4, wire.NoCompression)
		c.query(1, text)
		harness.Await(t, "the answer is charged", func() bool { return pool.Used() >= lavishSize })
		if e := c.read(); e.Opcode != wire.OpResult {
			t.Fatal(e.Opcode)
		}
		harness.Await(t, "the memory is released", func() bool { return pool.Used() == 0 })
	}
}

// lavish answers with more than the buffers of a socket hold.
type lavish struct{}

const lavishSize = 15 << 20

func (h lavish) NewConn(*Conn) ConnHandler { return h }
func (lavish) Closed()                     {}

func (lavish) Serve(r *Request) {
	answer := func() { r.Reply(wire.OpResult, append(wire.AppendVoid(r.Begin()), make([]byte, lavishSize)...)) }
	if bytes.Contains(r.Body, []byte("moved")) {
		r.Go(patient, answer)
		return
	}
	answer()
}

// TestQuietLog checks that version negotiation of drivers and requests of disconnected clients are not logged at the
// normal level.
func TestQuietLog(t *testing.T) {
	harness.Tier2(t)
	var log syncBuffer
	h := &gone{started: make(chan struct{})}
	s, addr := start(t, Options{Handler: h, Logger: slog.New(slog.NewTextHandler(&log, nil))})
	for _, v := range []byte{65, 66} {
		c := dial(t, addr, cql.V5)
		c.raw(head(v, wire.OpOptions, 0, 3, 0))
		c.wantError(3, cql.CodeProtocol, versionText(int(v)))
		c.wantClosed()
	}
	c := connect(t, addr, cql.V4, wire.NoCompression)
	c.query(1, "x")
	<-h.started
	_ = c.net.(*net.TCPConn).SetLinger(0) // reset the connection, because a client that only closes may still read
	_ = c.net.Close()
	harness.Await(t, "all connections end", func() bool { return s.Stats().Connections == 0 })
	if log.String() != "" {
		t.Errorf("logged: %s", log.String())
	}
	c = dial(t, addr, cql.V5)
	c.raw(bytes.Repeat([]byte{67}, 9))
	c.read()
	harness.Await(t, "the fault is logged", func() bool { return strings.Count(log.String(), "client sent") == 1 })
}

// gone returns the error of its client's context.
type gone struct{ started chan struct{} }

func (h *gone) NewConn(*Conn) ConnHandler { return h }
func (h *gone) Closed()                   {}

func (h *gone) Serve(r *Request) {
	r.Go(Watch{Limit: time.Hour, Reads: true}, func() {
		close(h.started)
		<-r.Context().Done()
		r.Error(r.Context().Err())
	})
}
