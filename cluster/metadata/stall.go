package metadata

import (
	"cmp"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"
)

// writeAgain is the delay before a failed write of the log is repeated.
const writeAgain = 250 * time.Millisecond

// stall holds the work that waits for a full or failing disk. Meanwhile the node takes no part in Raft, so to the other
// members it looks like one that is cut off.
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

// absent returns the reason why this node takes no part in Raft, or nil.
func (m *Machine) absent() error { return cmp.Or(m.broken, m.Stalled()) }

// persist runs a step that Raft must not get ahead of. It repeats the step until that returns nil.
func (m *Machine) persist(step func() error) {
	if m.Stalled() == nil {
		err := step()
		if err == nil {
			return
		}
		m.opts.Log.Error("The metadata log cannot be written: this node follows no change of the schema or the ring until it can", slog.Any("reason", err))
		m.wait(err)
	}
	m.stall.steps = append(m.stall.steps, step)
}

// wait notes a failed write, and has it repeated later.
func (m *Machine) wait(err error) {
	m.stall.reason.Store(new(fmt.Errorf("metadata log: %w", err)))
	m.env.AfterFunc(writeAgain, m.persistAgain)
}

// persistAgain repeats the steps that wait, and then lets Raft go on.
func (m *Machine) persistAgain() {
	s := &m.stall
	if m.life.Relearn && len(s.steps) > 0 { // the node must send nothing now, and gets a new Raft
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
	m.opts.Log.Info("The metadata log is written again")
	m.ready()
}

// cannotRelearn logs a failed write of a node that relearns the log. The next round writes again.
func (m *Machine) cannotRelearn(round int, err error) {
	if round%complainEvery == 1 {
		m.opts.Log.Warn("Cannot write the metadata log that this node has relearned", slog.Any("reason", err))
	}
}
