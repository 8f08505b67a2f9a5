package server

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestQuiesce checks that answers from any goroutine are held back, except for clients that read large amounts, and that a
// connection that ends still sends them.
func TestQuiesce(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s, addr := start(t, Options{})
		c, ends := connect(t, addr, cql.V5, wire.NoCompression), connect(t, addr, cql.V4, wire.NoCompression)
		s.Quiesce(true)
		c.query(1, "now")
		c.query(2, "go")
		harness.Await(t, "the requests are served", func() bool { return s.Clients()[0].Requests == 2 && s.Stats().Flying == 0 })
		_ = c.net.SetReadDeadline(time.Now().Add(20 * time.Millisecond))
		if e, err := c.message(); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatalf("stream %d, %v: an answer arrives although answers are suppressed", e.Stream, err)
		}
		s.Quiesce(false)
		if a, b := c.read().Stream, c.read().Stream; min(a, b) != 1 || max(a, b) != 2 { // two goroutines answer, in any order
			t.Errorf("answers of streams %d and %d, want 1 and 2", a, b)
		}
		s.Quiesce(true)
		c.query(3, strings.Repeat("much", quiesceBytes))
		if e := c.read(); e.Stream != 3 {
			t.Errorf("an answer of stream %d, want the long one", e.Stream)
		}
		ends.query(1, "the last")
		if err := ends.net.(interface{ CloseWrite() error }).CloseWrite(); err != nil {
			t.Fatal(err)
		}
		if e := ends.read(); e.Stream != 1 {
			t.Errorf("an answer of stream %d", e.Stream)
		}
		c.query(4, "before the end")
		harness.Await(t, "the requests arrive", func() bool { return s.Clients()[0].Requests == 4 })
		done := make(chan error, 1)
		go func() { done <- shutdown(t, s, 10*time.Second) }()
		if e := c.read(); e.Stream != 4 {
			t.Errorf("an answer of stream %d", e.Stream)
		}
		c.wantClosed()
		_ = c.net.Close()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}
