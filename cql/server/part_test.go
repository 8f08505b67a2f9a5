package server

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestPart checks that a stopping server serves a busy client for some time, and closes the connection with events
// last.
func TestPart(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		h := &echo{release: make(chan struct{})}
		s, addr := start(t, Options{Handler: h})
		busy := connect(t, addr, cql.V4, wire.NoCompression)
		hears := connect(t, addr, cql.V4, wire.NoCompression)
		hears.send(1, wire.OpRegister, wire.AppendStringList(nil, []string{"STATUS_CHANGE"}))
		if e := hears.read(); e.Opcode != wire.OpReady {
			t.Fatalf("REGISTER is answered by %v", e.Opcode)
		}
		busy.query(1, "wait")
		harness.Await(t, "the requests arrive", func() bool { return s.Clients()[0].Requests == 1 })
		done := make(chan error, 1)
		go func() { done <- shutdown(t, s, 10*time.Second) }()
		for i := range 10 {
			busy.query(2, "more")
			if e := busy.read(); e.Stream != 2 {
				t.Fatalf("request %d: an answer of stream %d", i, e.Stream)
			}
			time.Sleep(2 * time.Millisecond)
		}
		if s.deaf.Load() != 1 || len(s.Clients()) != 2 {
			t.Errorf("%d connections are left, %d of them without events", len(s.Clients()), s.deaf.Load())
		}
		close(h.release)
		if e := busy.read(); e.Stream != 1 {
			t.Errorf("an answer of stream %d", e.Stream)
		}
		busy.wantClosed()
		_ = busy.net.Close()
		hears.wantClosed()
		_ = hears.net.Close()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}
