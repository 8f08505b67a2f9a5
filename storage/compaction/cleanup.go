package compaction

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// cleanup is the progress of one call of CleanupBy. The manager's mutex guards its fields.
type cleanup struct {
	// This set holds the ids of the SSTables that may still have data outside of the node's ranges. When a compaction merges such an
	// SSTable, the compaction's outputs take its place in the set.
	left idSet
	// stopped is true if one of the cleanup's tasks was stopped, which ends the cleanup.
	stopped bool
	errs    []error
}

// CleanupBy drops the data outside of the node's token ranges (nodetool cleanup). The callback "keep" returns those ranges. CleanupBy gets
// the ranges and chooses the SSTables at the same moment. So the chosen SSTables cannot contain data of a range that the node gains later.
// The parameter "jobs" limits the number of concurrent tasks, unless it is 0.
//
// A cleanup can take many hours, so the table's compactions go on meanwhile. A first pass claims the SSTables one at a time, and skips any
// that a compaction has taken. A second pass claims the skipped SSTables, or their compaction outputs, all at once.
func (m *Manager) CleanupBy(ctx context.Context, table schema.UUID, keep func() []token.Range, jobs int) error {
	c := &cleanup{left: idSet{}}
	m.measureDisk()
	m.mu.Lock()
	st := m.stores[table]
	if st == nil {
		m.mu.Unlock()
		return ErrUnknownStore
	}
	v, ranges := m.inventoryLocked(st), keep()
	for _, t := range v.Tables {
		if !inside(t, ranges) {
			c.left[t.ID] = true
		}
	}
	tasks := c.tasks(v, m.strategiesLocked(st), v.sound(), ranges)
	st.cleanups = append(st.cleanups, c)
	if spare := max(m.concurrent-1, 1); jobs <= 0 || jobs > spare { // one slot is left to compactions
		jobs = spare
	}
	m.mu.Unlock()
	defer func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		st.cleanups = slices.DeleteFunc(st.cleanups, func(x *cleanup) bool { return x == c })
	}()
	var running errgroup.Group
	running.SetLimit(jobs)
	for _, task := range tasks {
		running.Go(func() error {
			m.cleanIfFree(ctx, st, c, task)
			return nil
		})
	}
	_ = running.Wait() // no task returns an error
	m.mu.Lock()
	more := !c.stopped && len(c.left) > 0
	m.mu.Unlock()
	if !more {
		return errors.Join(c.errs...)
	}
	err := m.operate(ctx, table, true, jobs, func(v *Inventory, s *Strategies) []*Task {
		ranges := keep()
		for _, t := range without(v.Tables, v.free()) {
			if c.left[t.ID] && !inside(t, ranges) {
				c.errs = append(c.errs, fmt.Errorf("%s is damaged, or in use by another operation", t.ID))
			}
		}
		return c.tasks(v, s, v.free(), ranges)
	})
	return errors.Join(append(c.errs, err)...)
}

// tasks returns a task for each candidate that may have data outside of the ranges. Small SSTables come first, because
// they free disk space soonest.
func (c *cleanup) tasks(v *Inventory, s *Strategies, candidates []*Table, ranges []token.Range) []*Task {
	candidates = slices.DeleteFunc(candidates, func(t *Table) bool { return !c.left[t.ID] || inside(t, ranges) })
	slices.SortFunc(candidates, bySize)
	tasks := s.Singles(v, candidates, Cleanup)
	for _, t := range tasks {
		t.Ranges = ranges
	}
	return tasks
}

// cleanIfFree runs a task of a cleanup's first pass, unless another job has taken its SSTable.
func (m *Manager) cleanIfFree(ctx context.Context, st *member, c *cleanup, t *Task) {
	id := t.Inputs[0].ID
	m.mu.Lock()
	table := st.Schema().ID
	if c.stopped || m.closed || m.stores[table] != st || !c.left[id] || st.held > 0 || m.running[table][id] {
		m.mu.Unlock()
		return
	}
	delete(c.left, id)
	job := m.claimLocked(st, t)
	m.mu.Unlock()
	err := m.inSlot(ctx, job, t)
	if err == nil || errors.Is(err, ErrGone) { // ErrGone means that a truncation has removed the data
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	c.errs, c.stopped = append(c.errs, err), c.stopped || errors.Is(err, ErrStopped)
}

// follow updates the set of SSTables that still need cleaning, after a job has ended. If one of the job's inputs needed cleaning, the
// job's outputs need cleaning too.
func (c *cleanup) follow(job *Job) {
	if !slices.ContainsFunc(job.tables, func(id string) bool { return c.left[id] }) {
		return
	}
	for _, id := range job.outputs {
		c.left[id] = true
	}
	for _, id := range job.removed {
		delete(c.left, id)
	}
}

// This function reports whether the key range of an SSTable lies within one of the ranges.
func inside(t *Table, ranges []token.Range) bool {
	return slices.ContainsFunc(ranges, func(r token.Range) bool {
		if !r.Contains(t.First.Token) || !r.Contains(t.Last.Token) {
			return false
		}
		// A range that wraps around the ring may contain both ends of the SSTable, but not everything between.
		return r.Start.Less(r.End) || r.Start == r.End || t.Last.Token.Compare(r.End) <= 0 || r.Start.Less(t.First.Token)
	})
}

// keptOf reports whether a cleanup would keep all partitions of an SSTable, or none of them. It finds that out from the SSTable's index.
// The first and last key are not enough: with many tokens per node, an SSTable spans the ranges of other nodes even if it has no data in
// them.
func keptOf(l Live, ranges []token.Range) (all, none bool) {
	p, err := token.ByClass(l.Reader.Statistics().Partitioner)
	// Give no answer for an SSTable that begins at the minimum token, because the type token.Ranges cannot express whether that token is
	// included.
	if err != nil || l.First.Token == p.Min() {
		return false, false
	}
	share, err := l.Reader.Share(slices.DeleteFunc(token.Union(p, ranges...), func(r token.Range) bool { return !l.Meets(r) }))
	return err == nil && share == 1, err == nil && share == 0
}
