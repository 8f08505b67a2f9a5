package server

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestRefusalOvertakes checks that refusals and heartbeats pass an answer that waits for a hung commit log, and that this answer keeps waiting.
func TestRefusalOvertakes(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		var hung, sick atomic.Bool
		_, addr := start(t, Options{
			FlushLog: func() error {
				for hung.Load() {
					time.Sleep(time.Second)
				}
				return nil
			},
			Refusal: func(bool) error {
				if sick.Load() {
					return &cql.Error{Code: cql.CodeBootstrapping, Message: "sick"}
				}
				return nil
			},
		})
		defer hung.Store(false)
		c := connect(t, addr, cql.V5, wire.LZ4)
		hung.Store(true)
		c.query(1, "go")
		time.Sleep(time.Second)
		sick.Store(true)
		c.query(2, "now")
		c.wantError(2, cql.CodeBootstrapping, "sick")
		if c.send(3, wire.OpOptions, nil); c.read().Opcode != wire.OpSupported {
			t.Error("a heartbeat is not answered")
		}
		sick.Store(false)
		hung.Store(false)
		if e := c.read(); e.Stream != 1 || e.Opcode != wire.OpResult {
			t.Errorf("%v on stream %d, want the first answer", e.Opcode, e.Stream)
		}
		c.wantAlive()
	})
}
