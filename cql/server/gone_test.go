package server

import (
	"net/netip"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// writer counts the writes that it has applied. Each waits for the channel "release".
type writer struct {
	release chan struct{}
	applied atomic.Int64
}

func (h *writer) NewConn(*Conn) ConnHandler { return h }
func (*writer) Closed()                     {}

func (h *writer) Serve(r *Request) {
	r.Go(Watch{Limit: time.Hour}, func() {
		if <-h.release; r.Context().Err() == nil {
			h.applied.Add(1)
		}
		r.Void()
	})
}

// sendAndLeave lets a client send writes, of which the server runs one at a time, and close its socket. It calls "meanwhile" before the
// first write ends, and returns the number of applied writes.
func sendAndLeave(t *testing.T, writes int, meanwhile func(*Server)) int {
	h := &writer{release: make(chan struct{})}
	s, addr := start(t, Options{Handler: h, Limits: Limits{MaxConnRequests: 1}})
	c := connect(t, addr, cql.V4, wire.NoCompression)
	c.add(int16(writes), wire.OpOptions, 0, nil) // a connection in memory shows that its client has left only when an answer is sent
	for stream := range writes {
		c.add(int16(stream), wire.OpQuery, 0, queryBody(cql.V4, "write"))
	}
	c.flush()
	if err := c.net.Close(); err != nil {
		t.Fatal(err)
	}
	harness.Await(t, "the first write runs", func() bool { return len(s.Running()) == 1 })
	meanwhile(s)
	close(h.release)
	harness.Await(t, "the connection ends", func() bool { return s.Stats().Connections == 0 })
	return int(h.applied.Load())
}

func TestInputOfClientThatLeft(t *testing.T) {
	const writes = 500
	for name, c := range map[string]struct {
		meanwhile func(*Server)
		want      int
	}{
		"a short stall": {func(*Server) { time.Sleep(staleInput - time.Second) }, writes},
		"a long stall":  {func(*Server) { time.Sleep(staleInput) }, 1},
		"an operator":   {func(s *Server) { s.Disconnect(func(netip.AddrPort, string) bool { return true }) }, 0},
	} {
		t.Run(name, func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				if got := sendAndLeave(t, writes, c.meanwhile); got != c.want {
					t.Errorf("%d writes were applied, want %d", got, c.want)
				}
			})
		})
	}
}

// TestDepartureDuringStall lets the server learn only after a long stall that the client has left. It must read none of the old writes.
func TestDepartureDuringStall(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		h := &writer{release: make(chan struct{})}
		s, addr := start(t, Options{Handler: h, Limits: Limits{MaxConnRequests: 1}})
		c := connect(t, addr, cql.V4, wire.NoCompression)
		for stream := range int16(50) {
			c.query(stream, "write")
			time.Sleep(time.Second / 10) // the first write runs, the second waits for it, and the others stay unread
		}
		if err := c.net.Close(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(staleInput)
		close(h.release)
		harness.Await(t, "the connection ends", func() bool { return s.Stats().Connections == 0 })
		if got := h.applied.Load(); got > 2 {
			t.Errorf("%d writes were applied", got)
		}
	})
}

// TestInputAfterReset needs a real socket, which answers the first bytes after its close with a reset.
func TestInputAfterReset(t *testing.T) {
	harness.Need(t, harness.Linux, runtime.GOOS == "linux") // other systems may drop unread bytes at a reset
	const writes = 500
	noticed := func(s *Server) { harness.Await(t, "the reset is noticed", s.all()[0].abandoned.Load) }
	if got := sendAndLeave(t, writes, noticed); got != writes {
		t.Errorf("%d of %d writes were applied", got, writes)
	}
}
