package answer

import (
	"slices"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Surplus returns mutations that delete the data which the answer "ours" has and the answer "theirs" lacks. If "theirs" has any version of
// a piece of data, that data is never deleted.
//
// Data whose timestamp lies in a protected window is never deleted either. The callback "before" returns the window's start for a
// partition's token, and the parameter "after" is the window's end. If the callback returns 0, the whole partition is left alone.
func Surplus(l *row.Layout, ours, theirs *Answer, before func(token.Token) int64, after int64) (out []request.Mutation) {
	next := 0
	for i := range ours.Partitions {
		p, other := &ours.Partitions[i], &Partition{}
		for next < len(theirs.Partitions) && comparePartitions(&theirs.Partitions[next], p) < 0 {
			next++
		}
		if next < len(theirs.Partitions) && comparePartitions(&theirs.Partitions[next], p) == 0 {
			other = &theirs.Partitions[next]
		}
		s := surplus{l: l, before: before(p.Token), after: after}
		if s.before != 0 && s.partition(p, other) {
			out = append(out, s.b.Mutation())
		}
	}
	return out
}

// surplus collects the deletions of one partition.
type surplus struct {
	l             *row.Layout
	before, after int64
	b             request.Builder
	found         bool
}

func (s *surplus) old(timestamp int64) bool { return timestamp < s.before || timestamp > s.after }

func (s *surplus) partition(p, other *Partition) bool {
	s.b.Reset(s.l.Table, p.Key, p.Token)
	if p.Static != nil {
		s.row(p.Static, other.Static, true)
	}
	theirs := other.Items
	for _, u := range p.Items {
		if u.Row == nil {
			continue
		}
		for len(theirs) > 0 && (theirs[0].Row == nil || compareRows(s.l, theirs[0].Row, u.Row, false) < 0) {
			theirs = theirs[1:]
		}
		var t *row.Row
		if len(theirs) > 0 && compareRows(s.l, theirs[0].Row, u.Row, false) == 0 {
			t = theirs[0].Row
		}
		s.row(u.Row, t, false)
	}
	return s.found
}

// row adds deletions for the data that the row r has and the other replica's row t lacks. t may be nil.
func (s *surplus) row(r, t *row.Row, static bool) {
	if t == nil {
		t = &row.Row{Liveness: row.NoLiveness, Deletion: row.Live}
	}
	kept := row.NoStats
	kept.AddRow(t)
	// Prefer deleting the whole row: only that removes the row marker, and lets a counter be used again.
	whole := row.NoTimestamp
	if at := r.Liveness.Timestamp; s.old(at) && at < kept.MinTimestamp {
		whole = at
	}
	var cells []row.Cell
	for i := range r.Cells {
		c := &r.Cells[i]
		_, known := slices.BinarySearchFunc(t.Cells, c, func(x row.Cell, c *row.Cell) int { return s.l.CompareCells(&x, c) })
		switch {
		case known || c.IsTombstone() || !s.old(c.Timestamp):
		case !static && c.Timestamp < kept.MinTimestamp:
			whole = max(whole, c.Timestamp)
		default:
			cells = append(cells, row.Cell{Column: c.Column, Path: c.Path, Timestamp: c.Timestamp, Local: row.LongAgo})
		}
	}
	if whole == row.NoTimestamp && len(cells) == 0 {
		return
	}
	if s.found = true; static {
		s.b.Static()
	} else {
		s.b.Row(r.Clustering)
	}
	if whole != row.NoTimestamp {
		s.b.DeleteRow(row.Deletion{Timestamp: whole, Local: row.LongAgo})
	}
	for _, c := range cells {
		s.b.Cell(c)
	}
}
