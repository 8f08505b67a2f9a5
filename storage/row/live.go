package row

import "github.com/helenusdb/helenus/cql/schema"

// LiveFilter returns an iterator over the data that a client can see at the given time, in Unix seconds. It drops tombstones, deleted data
// and expired data. A row is returned if its marker or any cell is live. In a materialized view for which IsStrict is true, the marker
// must be live. A partition is returned if it has such a row, or a live cell in its static row. Rows with only live cells are not copied.
// Closing the result closes the underlying iterator.
//
// If a partition has no live static cells, NextPartition already searches for the first live row, so that it never returns an empty
// partition.
func LiveFilter(it Iterator, t *schema.Table, now int64) Iterator {
	return LiveFilterIn(nil, it, t, now)
}

// LiveFilterIn filters an iterator as LiveFilter does, but allocates from s.
func LiveFilterIn(s *Scratch, it Iterator, t *schema.Table, now int64) Iterator {
	f := New[liveFilter](s)
	f.Iterator, f.now, f.strict = it, now, t.IsStrict()
	return f
}

// liveFilter implements LiveFilter.
type liveFilter struct {
	Iterator
	now     int64
	strict  bool // rows need a live marker
	static  *Row
	first   *Row // the first live row, found by NextPartition
	ahead   bool // first was not returned yet
	deleted Deletion
	row     *Row // buffer for rows with some dead cells; nil until it is needed
	statics *Row
}

func (f *liveFilter) NextPartition() bool {
	for f.Iterator.NextPartition() {
		f.deleted = f.PartitionDeletion()
		f.static, f.ahead = nil, false
		if s := f.Iterator.Static(); s != nil {
			f.static = f.live(s, &f.statics)
		}
		if f.static != nil {
			return true
		}
		f.first = f.next()
		if f.ahead = f.first != nil; f.ahead {
			return true
		}
	}
	return false
}

// Static returns the static row with its live cells, or nil.
func (f *liveFilter) Static() *Row { return f.static }

func (f *liveFilter) NextRow() *Row {
	if f.ahead {
		f.ahead = false
		return f.first
	}
	return f.next()
}

func (f *liveFilter) next() *Row {
	for r := f.Iterator.NextRow(); r != nil; r = f.Iterator.NextRow() {
		if r = f.live(r, &f.row); r != nil {
			return r
		}
	}
	return nil
}

// This method returns the live part of the row r, or nil if there is none. The result is either r itself, or a copy in the buffer *in.
func (f *liveFilter) live(r *Row, in **Row) *Row {
	if f.deleted.IsLive() && r.isPlain() {
		return r
	}
	active := r.Deletion.Max(f.deleted)
	marker := r.Liveness.IsLive(f.now) && (active.IsLive() || !active.Deletes(r.Liveness.Timestamp))
	if f.strict && !marker {
		return nil
	}
	dead := 0
	for ; dead < len(r.Cells) && f.isLive(r, &r.Cells[dead], active); dead++ {
	}
	if dead == len(r.Cells) {
		if marker || dead > 0 && r.Liveness.Timestamp == NoTimestamp {
			return r
		}
		if dead == 0 {
			return nil
		}
	}
	if *in == nil {
		*in = new(Row)
	}
	buf := *in
	buf.Clustering, buf.Liveness, buf.Deletion, buf.Complex = r.Clustering, NoLiveness, Live, nil
	if marker {
		buf.Liveness = r.Liveness
	}
	buf.Cells = append(buf.Cells[:0], r.Cells[:dead]...)
	for i := dead + 1; i < len(r.Cells); i++ {
		if c := &r.Cells[i]; f.isLive(r, c, active) {
			buf.Cells = append(buf.Cells, *c)
		}
	}
	if !marker && len(buf.Cells) == 0 {
		return nil
	}
	return buf
}

func (f *liveFilter) isLive(r *Row, c *Cell, active Deletion) bool {
	if !c.IsLive(f.now) || !active.IsLive() && active.Deletes(c.Timestamp) {
		return false
	}
	for i := range r.Complex {
		if d := &r.Complex[i]; d.Column == c.Column {
			return !d.Deletes(c.Timestamp)
		}
	}
	return true
}

// isPlain reports whether a row has a marker and only cells that are neither deleted nor expiring. Most rows do.
func (r *Row) isPlain() bool {
	if !r.Deletion.IsLive() || len(r.Complex) > 0 || r.Liveness.Timestamp == NoTimestamp || r.Liveness.TTL != 0 {
		return false
	}
	for i := range r.Cells {
		if r.Cells[i].Local != NoLocal {
			return false
		}
	}
	return true
}
