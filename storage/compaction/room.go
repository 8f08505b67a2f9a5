package compaction

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/wake"
)

// This file keeps each step of a task within the free disk space. A background task starts only if a copy of its inputs would fit. An
// operator's task tries in any case, because its output may be far smaller. Either stops before it makes the node refuse writes.

// ErrSpace is wrapped if the disk has too little space for a task's outputs.
var ErrSpace = errors.New("not enough space on the disk for the compaction")

// usable is the part of the free disk space that compactions may use (max_space_usable_for_compactions_in_percentage).
const usable = 0.95

// room returns how much disk space the compactions of a store may use, in bytes. A node that refuses writes already may use the space
// below its threshold, because nothing else would end the refusal.
func (m *Manager) room(s Store) (int64, error) { return m.roomWith(s, false) }

// roomWith is Manager.room, and includes Space.Loan if "loan" is true.
func (m *Manager) roomWith(s Store, loan bool) (int64, error) {
	measure := m.opts.Room
	if measure == nil {
		measure = m.opts.FS.Space
	}
	free, _, err := measure(s.Dir())
	if err != nil {
		return 0, fmt.Errorf("space of %s: %w", s.Dir(), err)
	}
	room := int64(float64(free) * usable)
	if spare, limits := m.spare(loan); limits {
		room = min(room, max(spare, 0))
	}
	return room, nil
}

// spare returns Space.Spare, with Space.Loan if "loan" is true. It also reports whether that sets a limit to compactions.
func (m *Manager) spare(loan bool) (bytes int64, limits bool) {
	if m.opts.Space == nil {
		return 0, false
	}
	space, unfinished, err := m.measure()
	if bytes = space.Spare; loan {
		bytes += space.Loan
	}
	return bytes, err == nil && !space.full(unfinished)
}

// promisedLocked returns the disk space that the running steps still need, and whether there are such steps. It leaves out one job.
func (m *Manager) promisedLocked(except *Job) (bytes int64, any bool) {
	for j := range m.jobs {
		if j != except && j.need > 0 {
			bytes, any = bytes+max(0, j.need-max(j.completed.Load(), j.written.Load())), true
		}
	}
	return bytes, any
}

// blocksPart gives the disk space that an SSTable takes beside its rows and its partition index, as a divisor of Options.LeastStripe. That is
// 32 KiB by default, for about eight files that each end in a partly used block.
const blocksPart = 64

// overhead returns the disk space that a task needs beside a copy of its inputs, because it ends its outputs at the given bounds.
func overhead(bounds []token.Token, leastStripe int64) int64 {
	return int64(len(bounds)) * leastStripe / blocksPart
}

// fitting leaves out the largest of the SSTables that a task reads, until a copy of the rest fits into the room. It returns nil if the task
// may not be reduced, or if the rest is not worth a merge.
func (t *Task) fitting(read []*Table, room int64) []*Table {
	if onDisk(read) <= room {
		return read
	}
	// If the task writes to a level above 0, only SSTables of level 0 can be left out without causing an overlap.
	optional := sliceutil.Filter(read, func(x *Table) bool { return t.Level == 0 || x.Level == 0 })
	slices.SortFunc(optional, bySize)
	for n := len(optional) - 1; n > 0 && t.Reducible; n-- {
		if kept := without(read, optional[n:]); len(kept) > 1 && onDisk(kept) <= room {
			return kept
		}
	}
	return nil
}

// fit reserves the room for a step, and returns the inputs for which there is room. Create the purgeBounds after this call: an input that
// is left out can keep tombstones from being purged, like any other SSTable outside of the task (CASSANDRA-18507).
//
// A job that tries in any case first waits for the other steps, if their room would help it.
func (m *Manager) fit(ctx context.Context, job *Job, t *Task, inputs []Live) ([]Live, error) {
	if len(inputs) == 0 {
		return nil, nil
	}
	read := sliceutil.Map(inputs, func(l Live) *Table { return l.Table })
	// The outputs are larger than a copy if the table no longer has the compressor of its inputs.
	extra := overhead(t.Bounds, m.opts.LeastStripe) + sliceutil.Sum(inputs, func(l Live) int64 { return l.Reader.Growth(l.Projection.Table()) })
	defer context.AfterFunc(ctx, m.wakeAll)()
	m.mu.Lock()
	defer m.mu.Unlock()
	for {
		ended := m.steps
		job.borrows = m.disk.crowding.Stage > Roomy && (t.forRoom && !t.attempt || !m.disk.crowding.large(onDisk(read)))
		m.mu.Unlock()
		room, err := m.roomWith(job.store, job.borrows)
		m.mu.Lock()
		if err != nil {
			return nil, err
		}
		promised, others := m.promisedLocked(job)
		if onDisk(read)+extra > room-promised {
			switch {
			case ctx.Err() != nil:
				return nil, context.Cause(ctx)
			case m.steps != ended: // a step has freed space during the measurement
				continue
			case job.trying && others:
				m.awaitStepLocked(ctx)
				continue
			case !job.trying:
				kept := t.fitting(read, room-promised-extra)
				if kept == nil {
					return nil, lacking(onDisk(read)+extra, room-promised, read)
				}
				read = kept
			}
		}
		job.need, job.allowed = onDisk(read)+extra, room
		job.total.Store(totalSize(read))
		kept := setOf(read)
		return sliceutil.Filter(inputs, func(l Live) bool { return kept[l.ID] }), nil
	}
}

// awaitStepLocked waits until a step of another job has ended. No background task starts meanwhile.
func (m *Manager) awaitStepLocked(ctx context.Context) {
	m.waiting++
	for ended := m.steps; m.steps == ended && ctx.Err() == nil; {
		m.changed.Wait()
	}
	m.waiting--
	m.changed.Broadcast()
	wake.Up(m.wake)
}

// release gives back the room of a job's step. If the step was large for the room, it first deletes the replaced SSTables, so that the
// next measurement does not count both them and their replacements.
func (m *Manager) release(job *Job) {
	m.mu.Lock()
	matters := job.need > 0 && (m.disk.crowding.Stage >= Striped || job.need > job.allowed/64)
	m.mu.Unlock()
	if matters {
		job.store.Reclaim()
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.disk.unfinished.Add(-job.written.Swap(0))
	job.need = 0
	m.steps++
	m.changed.Broadcast()
}

// lacking returns the error of a step that needs more than its room.
func lacking(need, room int64, inputs []*Table) error {
	what := fmt.Sprintf("%d SSTables", len(inputs))
	if len(inputs) == 1 {
		what = inputs[0].ID
	}
	room = max(room, 0)
	return fmt.Errorf("%w of %s: about %d bytes are missing (%d are needed, and %d may be used)", ErrSpace, what, max(need-room, 1), need, room)
}

// fastestFill is the rate, in bytes per second, at which a disk is assumed to fill at most between two measurements.
const fastestFill = 1 << 30

// spaceWatch stops a running step before it exceeds its room, or takes the space that writes need.
type spaceWatch struct {
	m      *Manager
	job    *Job
	inputs []*Table
	// The free space is measured again at the time nextTime, or once the step has written nextSize bytes.
	nextTime time.Time
	nextSize int64
	// written is the size of the outputs at the last check, with what was still in buffers.
	written int64
}

// newSpaceWatch returns the watch for a step that has passed Manager.fit.
func (m *Manager) newSpaceWatch(job *Job, inputs []*Table) *spaceWatch {
	w := &spaceWatch{m: m, job: job, inputs: inputs}
	w.schedule(0, job.allowed)
	return w
}

func (w *spaceWatch) schedule(written, spare int64) {
	pause := time.Duration(min(float64(spare)/fastestFill, 60) * float64(time.Second))
	w.nextTime, w.nextSize = time.Now().Add(max(pause, 10*time.Millisecond)), written+spare/4
}

// count records how much disk space the step's outputs take.
func (w *spaceWatch) count(bytes int64) { w.m.disk.unfinished.Add(bytes - w.job.written.Swap(bytes)) }

// finishing counts the buffers of the outputs just before they are written. No check follows, and the node would otherwise take these
// bytes for lasting ones, and could refuse writes until the inputs are deleted.
func (w *spaceWatch) finishing() { w.count(w.written) }

// check is told the size of the step's outputs so far, and how much of that is still in buffers. It returns an error if the step must stop.
func (w *spaceWatch) check(written, buffered int64) error {
	job, stored := w.job, written-buffered
	w.written = written
	w.count(stored)
	room := job.allowed
	if written > w.nextSize || time.Now().After(w.nextTime) {
		spare, limits := w.m.spare(job.borrows)
		if limits {
			room = min(room, stored+spare)
		}
		w.schedule(written, room-written)
	}
	if written <= room || written == 0 {
		return nil
	}
	// The rest of the inputs is assumed to shrink like the part that has been read.
	read := min(max(float64(job.completed.Load())/float64(max(job.total.Load(), 1)), float64(written)/float64(max(job.need, 1))), 1)
	return lacking(int64(float64(written)/read), room, w.inputs)
}
