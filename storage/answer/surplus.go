package answer

import (
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Spared describes the data that Surplus must not delete.
type Spared struct {
	// From returns the lowest timestamp that is spared in the partition with the given token. The result 0 spares the whole partition.
	From func(token.Token) int64
	// Updates spares each cell of which the other side has an older version. Set it unless the result of From comes from a repair, because
	// the other side may simply have missed the update.
	Updates bool
	// Late returns, in ascending order, the old timestamps of those parts of a row that have arrived only lately, for example by an import.
	Late func(p *Partition, r *row.Row, static bool) ([]int64, error)
	// Deleting, unless nil, is called with the timestamp of each marker and cell that Surplus deletes.
	Deleting func(at token.Token, timestamp int64)
}

// Surplus returns mutations that delete the data which the answer "ours" has and the answer "theirs" lacks.
//
// With "thorough", it also deletes data whose timestamps do not show their age (see merge.Timeless), and old cells of which "theirs" has
// an even older version. Such deletions can hide valid data, so the caller must purge them and fetch the data again.
func Surplus(l *row.Layout, ours, theirs *Answer, spared Spared, thorough bool) (out []request.Mutation, err error) {
	next := 0
	for i := range ours.Partitions {
		p, other := &ours.Partitions[i], &Partition{}
		for next < len(theirs.Partitions) && comparePartitions(&theirs.Partitions[next], p) < 0 {
			next++
		}
		if next < len(theirs.Partitions) && comparePartitions(&theirs.Partitions[next], p) == 0 {
			other = &theirs.Partitions[next]
		}
		s := surplus{l: l, spared: spared, ours: p, before: spared.From(p.Token), thorough: thorough}
		if s.before != 0 && s.partition(p, other) {
			out = append(out, s.b.Mutation())
		}
		if s.err != nil {
			return nil, s.err
		}
	}
	return out, nil
}

// surplus collects the deletions of one partition.
type surplus struct {
	l        *row.Layout
	spared   Spared
	ours     *Partition
	before   int64
	thorough bool
	b        request.Builder
	found    bool
	err      error
}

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

func (s *surplus) deleting(timestamp int64) {
	if s.spared.Deleting != nil && timestamp != row.NoTimestamp {
		s.spared.Deleting(s.ours.Token, timestamp)
	}
}

// row adds deletions for the data that the row r has and the other replica's row t lacks. t may be nil.
func (s *surplus) row(r, t *row.Row, static bool) {
	if t == nil {
		t = &row.Row{Liveness: row.NoLiveness, Deletion: row.Live}
	}
	late, err := s.spared.Late(s.ours, r, static)
	s.err = cmp.Or(s.err, err)
	isLate := func(timestamp int64) bool {
		_, found := slices.BinarySearch(late, timestamp)
		return found && timestamp != row.NoTimestamp
	}
	old := func(timestamp int64) bool {
		return (timestamp < s.before || s.thorough && timestamp >= merge.Timeless(s.l.Table)) && !isLate(timestamp)
	}
	kept := row.NoStats
	kept.AddRow(t)
	// A deletion of the whole row must not hide the parts that have arrived late.
	if isLate(r.Liveness.Timestamp) {
		kept.MinTimestamp = min(kept.MinTimestamp, r.Liveness.Timestamp)
	}
	for i := range r.Cells {
		if at := r.Cells[i].Timestamp; isLate(at) {
			kept.MinTimestamp = min(kept.MinTimestamp, at)
		}
	}
	// Prefer deleting the whole row: only that removes the row marker, and lets a counter be used again.
	whole := row.NoTimestamp
	if at := r.Liveness.Timestamp; old(at) && at < kept.MinTimestamp {
		whole = at
		s.deleting(at)

	}
	var cells []row.Cell
	for i := range r.Cells {
		c := &r.Cells[i]
		at, known := slices.BinarySearchFunc(t.Cells, c, func(x row.Cell, c *row.Cell) int { return s.l.CompareCells(&x, c) })
		// The last repair would have replaced the older version, so that version has arrived after our cell was deleted.
		if known && s.thorough && !s.spared.Updates && t.Cells[at].Timestamp < c.Timestamp && c.Timestamp < s.before {
			known = false
		}
		switch {
		case known || c.IsTombstone() || !old(c.Timestamp):
			continue
		case !static && c.Timestamp < kept.MinTimestamp:
			whole = max(whole, c.Timestamp)
		default:
			cells = append(cells, row.Cell{Column: c.Column, Path: c.Path, Timestamp: c.Timestamp, Local: row.LongAgo})
		}
		s.deleting(c.Timestamp)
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
