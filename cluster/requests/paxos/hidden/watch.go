// Package hidden finds out whether stored data would hide a conditional write. The timestamp of such a write is its ballot, and a plain write
// may have left a higher one. The write would then be reported as applied, and have no effect.
//
// A Watch looks at the rows that the write reads anyway, before tombstones are filtered out. The package does no I/O and reads no clock.
package hidden

import (
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Watch passes on the partition of a read, and keeps its newer data, whose timestamps are not below a ballot. There usually are none. A
// Watch serves one attempt of one write, and is not safe for concurrent use.
type Watch struct {
	row.Source
	part row.Partition
	rows watchedRows

	read   *request.Read
	layout *row.Layout
	ballot int64

	// deletion is the partition's deletion if that is newer, and otherwise row.Live.
	deletion row.Deletion
	ranges   []deletedRange
	// static and newer are copies of the rows that have any newer data. The latter are in clustering order.
	static *row.Row
	newer  []*row.Row
}

// deletedRange is a newer range deletion.
type deletedRange struct {
	start, end row.Cut
	timestamp  int64
}

// NewWatch returns a Watch for a forward read of one partition, whose table has the given layout.
func NewWatch(read *request.Read, layout *row.Layout, ballot int64) *Watch {
	return &Watch{read: read, layout: layout, ballot: ballot, deletion: row.Live}
}

// Wrap returns a source with the same content as src. Reading from the result fills the Watch.
func (w *Watch) Wrap(src row.Source) row.Source {
	w.Source = src
	return w
}

// Next implements row.Source.
func (w *Watch) Next() *row.Partition {
	p := w.Source.Next()
	if p == nil {
		return nil
	}
	if p.Deletion.Timestamp >= w.ballot {
		w.deletion = p.Deletion
	}
	if p.Static != nil {
		w.static = w.copyIfNewer(p.Static)
	}
	w.part, w.rows = *p, watchedRows{p.Rows, w}
	w.part.Rows = &w.rows
	return &w.part
}

// watchedRows shows each item of a partition to a Watch.
type watchedRows struct {
	row.Unfiltereds
	watch *Watch
}

// Next implements row.Unfiltereds.
func (r *watchedRows) Next() *row.Unfiltered {
	u := r.Unfiltereds.Next()
	if u != nil {
		r.watch.note(u)
	}
	return u
}

func (w *Watch) note(u *row.Unfiltered) {
	// A read that names no rows may pass any number of tombstones, so none of those is kept.
	named := w.read.Slices != nil || len(w.read.Table.Clustering) == 0
	switch {
	case u.Row == nil && named:
		w.noteMarker(&u.Marker)
	case u.Row != nil && (named || u.Row.IsLive(w.read.Now)):
		if r := w.copyIfNewer(u.Row); r != nil {
			w.newer = append(w.newer, r)
		}
	}
}

func (w *Watch) noteMarker(m *row.Marker) {
	if m.Closed.Timestamp < w.ballot && m.Opened.Timestamp < w.ballot {
		return
	}
	at := row.Cut{Values: row.CloneValues(m.Values), After: m.After}
	if m.Closed.Timestamp >= w.ballot && len(w.ranges) > 0 {
		w.ranges[len(w.ranges)-1].end = at
	}
	if m.Opened.Timestamp >= w.ballot {
		w.ranges = append(w.ranges, deletedRange{start: at, end: row.EndCut(row.All.End), timestamp: m.Opened.Timestamp})
	}
}

// copyIfNewer returns a copy of a row that has newer data, and nil for any other row.
func (w *Watch) copyIfNewer(r *row.Row) *row.Row {
	newest := max(r.Liveness.Timestamp, r.Deletion.Timestamp)
	for i := range r.Complex {
		newest = max(newest, r.Complex[i].Timestamp)
	}
	for i := range r.Cells {
		c := &r.Cells[i]
		if newest = max(newest, c.Timestamp); c.Path != nil && w.isList(c.Column) {
			added, _ := row.AddedAt(c.Path)
			newest = max(newest, added)
		}
	}
	if newest >= w.ballot {
		return r.Clone()
	}
	return nil
}

func (w *Watch) isList(id schema.ColumnID) bool {
	c := w.read.Table.ByID[id]
	return c != nil && c.Type.Kind == types.List
}
