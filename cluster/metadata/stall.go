package metadata

import (
	"cmp"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/internal/event"
)

// writeAgain is the delay before a failed write of the log is repeated.
const writeAgain = 250 * time.Millisecond

// stall holds the work that is waiting for a full or failing disk. While work is waiting, the node takes no part in Raft, so the other
// members see it as unreachable.
type stall struct {
	steps []func() error
	// reason is nil unless the log waits for the disk. Any goroutine may read it.
	reason atomic.Pointer[error]
}

// Stalled returns the reason why the log cannot be written now, or nil. Any goroutine may call it.
func (m *Machine) Stalled() error {
	if err := m.stall.reason.Load(); err != nil {
		return *err
	}
	return nil
}

// This method returns the reason why this node takes no part in Raft, or nil.
func (m *Machine) absent() error { return cmp.Or(m.broken, m.Stalled()) }

// persist runs a step that writes to disk. If the step fails, the node stays out of Raft, and the step is retried in the background until
// it returns nil.
func (m *Machine) persist(step func() error) {
	if m.Stalled() == nil {
		err := step()
		if err == nil {
			return
		}
		m.opts.Log.ErrorContext(event.Begins(event.MetadataLog, err), "The metadata log cannot be written: this node follows no change of the schema or the ring until it can", slog.Any("reason", err))
		m.wait(err)
	}
	m.stall.steps = append(m.stall.steps, step)
}

// wait records the error of a failed write, and schedules a retry.
func (m *Machine) wait(err error) {
	m.stall.reason.Store(new(fmt.Errorf("metadata log: %w", err)))
	m.env.AfterFunc(writeAgain, m.persistAgain)
}

// persistAgain retries the steps that are waiting for the disk. Once all have succeeded, it lets Raft continue.
func (m *Machine) persistAgain() {
	s := &m.stall
	// A node that is copying the log from its peers must send no Raft messages. It will get a new Raft instance, which drops these pending
	// writes.
	if m.life.Relearn && len(s.steps) > 0 {
		m.env.AfterFunc(writeAgain, m.persistAgain)
		return
	}
	for len(s.steps) > 0 && m.broken == nil {
		if err := s.steps[0](); err != nil {
			m.wait(err)
			return
		}
		s.steps = s.steps[1:]
	}
	s.reason.Store(nil)
	m.opts.Log.InfoContext(event.Ends(event.MetadataLog), "The metadata log is written again")
	m.ready()
}

// cannotRelearn logs a warning when this node has failed to store the metadata log that it is copying from its peers. The next attempt to
// copy the log repeats the write.
func (m *Machine) cannotRelearn(round int, err error) {
	if round%complainEvery == 1 {
		m.opts.Log.Warn("Cannot write the metadata log that this node has relearned", slog.Any("reason", err))
	}
}
