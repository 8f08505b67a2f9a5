package compaction

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// RewriteAll rewrites the SSTables of all tables and indexes for which the callback "want" returns true, until no such SSTable is left. The
// callback gets an SSTable with its folder. RewriteAll purges nothing.
//
// That may take days, so RewriteAll claims one SSTable at a time, and compactions go on. It waits for the jobs that have claimed a wanted
// SSTable, and then looks at their outputs too.
func (m *Manager) RewriteAll(ctx context.Context, want func(dir string, l Live) bool) error {
	m.mu.Lock()
	stores := maps.Clone(m.stores)
	m.mu.Unlock()
	var failures error
	for _, id := range slices.SortedFunc(maps.Keys(stores), func(a, b schema.UUID) int { return slices.Compare(a[:], b[:]) }) {
		err := m.rewriteWanted(ctx, stores[id], want)
		if errors.Is(err, ErrUnknownStore) || errors.Is(err, errDropped) { // nothing is left of a dropped table
			continue
		}
		if failures = errors.Join(failures, err); errors.Is(err, ErrStopped) || ctx.Err() != nil {
			break
		}
	}
	return failures
}

// rewriteWanted does the work of RewriteAll for one table.
func (m *Manager) rewriteWanted(ctx context.Context, st *member, want func(dir string, l Live) bool) error {
	for {
		var wanted []string
		now := st.Acquire()
		for _, l := range now.Tables() {
			if want(st.Dir(), l) {
				wanted = append(wanted, l.ID)
			}
		}
		if now.Release(); len(wanted) == 0 {
			st.Reclaim()
			return nil
		}
		var damaged error
		idle := true
		for _, id := range wanted {
			began, err := m.rewriteIfFree(ctx, st.Schema().ID, id)
			switch idle = idle && !began; {
			case errors.Is(err, errUnsound):
				damaged = fmt.Errorf("%s/%s: %w", st.Dir(), id, err)
			case err != nil && !errors.Is(err, ErrGone) && !errors.Is(err, errGaveWay):
				return err
			}
		}
		if damaged != nil {
			return damaged
		}
		if idle {
			m.awaitUnclaimed(ctx, st.Schema().ID, wanted)
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
}

// awaitUnclaimed waits until one of the given SSTables is not claimed by a job, or until ctx ends.
func (m *Manager) awaitUnclaimed(ctx context.Context, table schema.UUID, ids []string) {
	defer context.AfterFunc(ctx, m.wakeAll)()
	m.mu.Lock()
	defer m.mu.Unlock()
	for ctx.Err() == nil && sliceutil.All(ids, func(id string) bool { return m.running[table][id] }) {
		m.changed.Wait()
	}
}

var errUnsound = errors.New("it is damaged and cannot be rewritten: run nodetool scrub")

// rewriteIfFree rewrites an SSTable, unless it is gone or another job has claimed it. It reports whether it has begun to.
func (m *Manager) rewriteIfFree(ctx context.Context, table schema.UUID, id string) (began bool, err error) {
	named, unsound := func(t *Table) bool { return t.ID == id }, false
	err = m.operate(ctx, table, false, 1, func(v *Inventory, s *Strategies) []*Task {
		unsound = slices.ContainsFunc(v.Tables, named) && !slices.ContainsFunc(v.sound(), named)
		tasks := singles(v, s, Upgrade, bySize, named, func(t *Task) { t.NoPurge = true })
		began = len(tasks) > 0
		return tasks
	})
	if unsound {
		err = errUnsound
	}
	return began, err
}
