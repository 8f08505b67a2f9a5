package compaction

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/wake"
)

// ErrUnknownStore is returned for a table that is not registered.
var ErrUnknownStore = errors.New("the compaction manager does not know the table")

// errGaveWay is the reason why a job is stopped when an operator's command needs all SSTables of its table.
var errGaveWay = fmt.Errorf("%w in favour of another operation on the table", ErrStopped)

// slot waits for a free task slot, unless the job is stopped first. The caller releases the slot by calling Manager.free.
func (m *Manager) slot(ctx context.Context, job *Job) error {
	defer context.AfterFunc(ctx, m.wakeAll)()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.waiting++
	defer func() {
		m.waiting--
		m.changed.Broadcast()
	}()
	for m.active >= m.concurrent && ctx.Err() == nil && job.stopped == nil && !m.closed {
		m.changed.Wait()
	}
	switch {
	case m.closed:
		return context.Cause(m.ctx)
	case job.stopped != nil:
		return job.stopped
	case ctx.Err() != nil:
		return context.Cause(ctx)
	}
	m.active++
	return nil
}

// free releases a task slot.
func (m *Manager) free() {
	m.mu.Lock()
	m.active--
	m.changed.Broadcast()
	m.mu.Unlock()
	wake.Up(m.wake)
}

// plan is a function that chooses the tasks for an operator's command.
type plan func(v *Inventory, s *Strategies) []*Task

// operate runs the tasks of an operator's command, such as a major compaction, and waits for all of them. The function p chooses the
// tasks. The parameter "parallel" limits how many tasks run at a time; 0 means concurrent_compactors.
//
// If the parameter "exclusive" is true, operate first stops the table's running jobs, so that p can choose among all SSTables. Background
// compaction goes on with the SSTables that p has not taken. If one task fails, the others still run.
func (m *Manager) operate(ctx context.Context, table schema.UUID, exclusive bool, parallel int, p plan) error {
	tasks, jobs, err := m.claimPlan(table, exclusive, p)
	if err != nil {
		return err
	}
	if parallel <= 0 {
		parallel = m.Concurrent()
	}
	errs := make([]error, len(tasks))
	var running errgroup.Group
	running.SetLimit(parallel)
	for i, task := range tasks {
		running.Go(func() error {
			errs[i] = m.inSlot(ctx, jobs[i], task)
			return nil
		})
	}
	_ = running.Wait() // errs has the errors of all tasks
	m.Notify(table)
	return errors.Join(errs...)
}

// claimPlan calls p to get the tasks of an operation. It returns them with one job for each task. The jobs have already claimed their
// input SSTables.
func (m *Manager) claimPlan(table schema.UUID, exclusive bool, p plan) ([]*Task, []*Job, error) {
	m.measureDisk()
	m.mu.Lock()
	defer m.mu.Unlock()
	st := m.stores[table]
	if st == nil {
		return nil, nil, ErrUnknownStore
	}
	if exclusive && !m.closed {
		st.held++
		m.stopJobsLocked(table, errGaveWay)
		st.held--
		wake.Up(m.wake)
	}
	if m.closed {
		return nil, nil, context.Cause(m.ctx)
	}
	tasks := p(m.inventoryLocked(st), m.strategiesLocked(st))
	return tasks, sliceutil.Map(tasks, func(t *Task) *Job { return m.claimLocked(st, t) }), nil
}

// inSlot waits for a slot and runs a claimed task in it.
func (m *Manager) inSlot(ctx context.Context, job *Job, t *Task) error {
	end := context.AfterFunc(ctx, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		job.stop(fmt.Errorf("%w: %w", ErrStopped, context.Cause(ctx)))
		m.changed.Broadcast()
	})
	defer end()
	// If the manager has only one task slot, a cleanup runs without taking it, so that the cleanup does not block compactions for hours.
	if t.Kind == Cleanup && m.Concurrent() == 1 && ctx.Err() == nil {
		defer wake.Up(m.wake)
		return m.execute(job, t)
	}
	if err := m.slot(ctx, job); err != nil {
		m.mu.Lock()
		job.stop(fmt.Errorf("%w: %w", ErrStopped, err))
		m.mu.Unlock()
		// The job was stopped before it started, so execute only releases the inputs.
		return m.execute(job, t)
	}
	defer m.free()
	return m.execute(job, t)
}

// Major compacts a whole table (nodetool compact). The parameter "split" is the option --split-output. With that option, a size-tiered
// compaction splits its output into files of a half, a quarter and so on.
func (m *Manager) Major(ctx context.Context, table schema.UUID, split bool) error {
	parallel := 0
	if m.lacksCopyRoom(table) {
		parallel = 1
	}
	return m.operate(ctx, table, true, parallel, func(v *Inventory, s *Strategies) []*Task { return s.Major(v, split) })
}

// lacksCopyRoom reports whether the disk lacks room for a second copy of a table, so that its tasks would compete for space.
func (m *Manager) lacksCopyRoom(table schema.UUID) bool {
	m.mu.Lock()
	st := m.stores[table]
	m.mu.Unlock()
	if st == nil {
		return false
	}
	room, err := m.room(st)
	return err == nil && onDisk(tablesOf(st)) > room
}

// UserDefined compacts the given SSTables together, separately for each repair state (nodetool compact --user-defined). Each SSTable is
// identified by the result of its Descriptor.String.
func (m *Manager) UserDefined(ctx context.Context, table schema.UUID, ids []string) error {
	var missing []string
	err := m.operate(ctx, table, false, 0, func(v *Inventory, s *Strategies) []*Task {
		set, free := map[string]bool{}, setOf(v.free())
		for _, id := range ids {
			if set[id] = true; !free[id] {
				missing = append(missing, id)
			}
		}
		if len(missing) > 0 {
			return nil
		}
		return s.UserDefined(v, set)
	})
	if len(missing) > 0 {
		return fmt.Errorf("%v: not live, damaged, or being compacted: %w", missing, ErrGone)
	}
	return err
}

// Range compacts all SSTables that have keys in the ranges (nodetool compact -st -et).
func (m *Manager) Range(ctx context.Context, table schema.UUID, ranges []token.Range) error {
	return m.operate(ctx, table, true, 0, func(v *Inventory, s *Strategies) []*Task { return s.Range(v, ranges) })
}

// ForceKeys compacts the SSTables that may contain the given partition keys, and purges the tombstones of these
// partitions regardless of gc_grace_seconds (nodetool forcecompact).
func (m *Manager) ForceKeys(ctx context.Context, table schema.UUID, p token.Partitioner, keys [][]byte) error {
	set := map[string]bool{}
	var ranges []token.Range
	for _, k := range keys {
		set[string(k)] = true
		tok := p.Token(k)
		ranges = append(ranges, token.Range{Start: token.Token{Prefix: tok.Prefix - 1, Rest: tok.Rest}, End: tok})
	}
	return m.operate(ctx, table, true, 0, func(v *Inventory, s *Strategies) []*Task {
		tasks := s.Range(v, ranges)
		for _, t := range tasks {
			t.IgnoreGrace = func(key []byte) bool { return set[string(key)] }
		}
		return tasks
	})
}

// GarbageCollect rewrites each SSTable by itself, and drops the data that newer SSTables make obsolete (nodetool garbagecollect). The
// parameter "jobs" is the number of concurrent tasks; 0 uses all task slots.
func (m *Manager) GarbageCollect(ctx context.Context, table schema.UUID, by Provide, jobs int) error {
	return m.operate(ctx, table, true, jobs, func(v *Inventory, s *Strategies) []*Task {
		return singles(v, s, GarbageCollect, byMaxTimestamp, nil, func(t *Task) { t.Provide = by })
	})
}

// This function returns one task for each SSTable that is neither being compacted nor damaged. The callback "want", unless nil, selects
// among these SSTables. The callback "order" sorts the SSTables, and the callback "edit" adjusts each task.
func singles(v *Inventory, s *Strategies, kind Kind, order func(a, b *Table) int, want func(*Table) bool, edit func(*Task)) []*Task {
	tables := sliceutil.Filter(v.free(), func(t *Table) bool { return want == nil || want(t) })
	slices.SortFunc(tables, order)
	tasks := s.Singles(v, tables, kind)
	for _, t := range tasks {
		edit(t)
	}
	return tasks
}

// Rewrite rewrites the SSTables that the predicate selects. It rewrites each SSTable by itself, and purges nothing.
func (m *Manager) Rewrite(ctx context.Context, table schema.UUID, jobs int, want func(*Table) bool) error {
	return m.operate(ctx, table, true, jobs, func(v *Inventory, s *Strategies) []*Task {
		return singles(v, s, Upgrade, bySize, want, func(t *Task) { t.NoPurge = true })
	})
}

// Anticompact marks the data in the given ranges as repaired. The parameter "at" is the repair time in Unix milliseconds. The keys of the
// map "whole" are the ids of the SSTables to process. The value for an id is true if that SSTable lies entirely within the ranges. An
// SSTable whose value is false is split into a repaired and an unrepaired one. Source: CompactionManager.performAnticompaction.
func (m *Manager) Anticompact(ctx context.Context, table schema.UUID, whole map[string]bool, ranges []token.Range, at int64) error {
	return m.operate(ctx, table, false, 0, func(v *Inventory, _ *Strategies) (tasks []*Task) {
		for _, t := range v.free() {
			if all, ok := whole[t.ID]; ok {
				tasks = append(tasks, &Task{Kind: Anticompaction, Inputs: []*Table{t}, Level: t.Level, Relabel: all, NoPurge: true, Ranges: ranges, RepairedAt: at})
			}
		}
		return tasks
	})
}

// Damage describes a problem that a scrub found in an SSTable.
type Damage struct {
	ID string
	// Lost is the number of partitions that a scrub could not read.
	Lost int
	// Ranges are token ranges that contain those partitions.
	Ranges []token.Range
	// Revives says that the lost partitions may hold deletions of rows in other SSTables. Scrub and Salvage do not set it.
	Revives bool
}

// wakeAll makes all goroutines that wait for a change check their conditions again.
func (m *Manager) wakeAll() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.changed.Broadcast()
}
