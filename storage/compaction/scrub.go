package compaction

import (
	"context"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Scrub rewrites each SSTable, including damaged ones, without its damaged partitions, and returns what was lost
// (nodetool scrub). It purges nothing. It drops a partition completely if its rows are damaged or out of order, or if
// the partition itself is out of order. jobs is the number of concurrent tasks, 0 for as many as there are slots.
//
// Deviation: Cassandra writes out-of-order partitions to a separate SSTable.
func (m *Manager) Scrub(ctx context.Context, table schema.UUID, jobs int) ([]Damage, error) {
	var tasks []*Task
	err := m.operate(ctx, table, true, jobs, func(v *Inventory, s *Strategies) []*Task {
		sorted := slices.Clone(v.Tables)
		slices.SortFunc(sorted, bySize)
		for _, t := range sorted {
			if task := s.Single(v, t.ID, Scrub); task != nil && !v.Running[t.ID] {
				task.NoPurge = true
				tasks = append(tasks, task)
			}
		}
		return tasks
	})
	var out []Damage
	for _, t := range tasks {
		if t.lost > 0 {
			out = append(out, Damage{ID: t.Inputs[0].ID, Lost: t.lost})
		}
	}
	return out, err
}

// probe reads an SSTable and returns the positions of its damaged partitions.
func (m *Manager) probe(ctx context.Context, l *row.Layout, t Live) (map[int64]bool, error) {
	read, ratio := int64(0), float64(t.Reader.DataSize())/float64(max(t.Reader.DataLength(), 1))
	return FindDamage(l, t.Projection, func(position int64) error {
		before := read
		read = int64(float64(position) * ratio)
		return m.limit.Wait(ctx, read-before)
	})
}

// FindDamage is the first pass of a scrub. It calls progress after each partition with the position in the uncompressed
// data, and ends with its error.
func FindDamage(l *row.Layout, table *sstable.Projection, progress func(int64) error) (map[int64]bool, error) {
	src := table.Salvage(nil)
	defer src.Close()
	var order merge.CheckedRows
	disorder := map[int64]bool{}
	for p := src.Next(); p != nil; p = src.Next() {
		at := src.Start()
		order.Reset(l, p.Rows, false)
		for order.Next() != nil {
		}
		if order.Err() != nil {
			disorder[at] = true
		}
		if err := progress(src.Position()); err != nil {
			return nil, err
		}
	}
	if err := src.Err(); err != nil {
		return nil, err
	}
	for at := range src.Damaged() {
		disorder[at] = true
	}
	return disorder, nil
}
