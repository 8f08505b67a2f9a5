package memtable

import (
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/row"
)

// This type yields the range tombstone markers that lie within a read's slices. It finds them one by one, so that a read spends no time on
// markers that it never reaches. If a range tombstone continues from one slice into an adjacent one, there is no marker between the two
// slices.
type markers struct {
	table    *schema.Table
	slices   []row.Slice
	reversed bool
	// This field holds the deletion of the whole partition. Range tombstones that do not supersede it are left out.
	under  row.Deletion
	ranges *row.Ranges
	// These fields say where the search for markers continues. The field "slice" is the index of the current slice, in reading order. If
	// the flag "inside" is set, the search continues at the position m.at, and otherwise at the start of that slice. The field "open" is
	// the deletion that the most recently found marker has opened.
	slice  int
	inside bool
	at     row.Cut
	open   row.Deletion
	// These are the markers that the search has found, but that the reader has not consumed yet.
	found []row.Marker
	room  [1]row.Marker
}

// start goes to the start of a partition.
func (m *markers) start(it *Iterator) {
	*m = markers{table: it.layout.Table, slices: it.slices(), reversed: it.read.Reversed, under: it.del, ranges: it.ranges, open: row.Live}
}

// peek returns the next marker, or nil.
func (m *markers) peek() *row.Marker {
	if len(m.found) == 0 {
		if m.found = m.room[:0]; m.ranges == nil || !m.find() {
			return nil
		}
	}
	return &m.found[0]
}

// take removes the marker that peek has returned.
func (m *markers) take() row.Marker {
	next := m.found[0]
	m.found = m.found[1:]
	return next
}

func (m *markers) compare(a, b row.Cut) int {
	if m.reversed {
		a, b = b, a
	}
	return row.CompareCuts(m.table, a, b)
}

// ends returns where a slice begins and ends in reading order.
func (m *markers) ends(i int) (from, to row.Cut) {
	if m.reversed {
		s := &m.slices[len(m.slices)-1-i]
		return row.EndCut(s.End), row.StartCut(s.Start)
	}
	return row.StartCut(m.slices[i].Start), row.EndCut(m.slices[i].End)
}

// find searches for the next marker and appends it to m.found. It reports whether there was such a marker.
func (m *markers) find() bool {
	for m.slice < len(m.slices) {
		from, to := m.ends(m.slice)
		if !m.inside && m.compare(from, to) < 0 {
			if !m.open.IsLive() && m.compare(m.at, from) != 0 {
				return m.mark(m.at, row.Live)
			}
			m.at, m.inside = from, true
		}
		if !m.inside || m.compare(m.at, to) >= 0 {
			m.slice, m.inside = m.slice+1, false
			continue
		}
		here := m.at
		d, until := m.ranges.From(here, m.reversed)
		if m.at = until; m.compare(until, to) > 0 {
			m.at = to
		}
		if !d.Supersedes(m.under) {
			d = row.Live
		}
		if d != m.open {
			return m.mark(here, d)
		}
	}
	return !m.open.IsLive() && m.mark(m.at, row.Live)
}

func (m *markers) mark(at row.Cut, opened row.Deletion) bool {
	m.found, m.open = append(m.found, row.Marker{Cut: at, Closed: m.open, Opened: opened}), opened
	return true
}

// This method switches to a newer set of range tombstones as the source of the markers. The switch takes effect at the position "here",
// which lies just after a row. The markers before that position are not affected.
func (m *markers) change(here row.Cut, ranges *row.Ranges) {
	for m.ranges != nil && (len(m.found) == 0 || m.compare(m.found[len(m.found)-1].Cut, here) < 0) && m.find() {
	}
	for n := len(m.found); n > 0 && m.compare(m.found[n-1].Cut, here) >= 0; n-- {
		m.found, m.open = m.found[:n-1], m.found[n-1].Closed
	}
	for m.slice = 0; m.slice < len(m.slices)-1; m.slice++ {
		if _, to := m.ends(m.slice); m.compare(here, to) <= 0 {
			break
		}
	}
	m.ranges, m.at, m.inside = ranges, here, true
}
