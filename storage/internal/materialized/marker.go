package materialized

import "github.com/helenusdb/helenus/storage/row"

// marker returns the row marker of a base row's view row. If the view's primary key has a column that the base table's primary key lacks,
// the marker lives as long as that column's value. Otherwise it stands for the base row's marker and for all columns that the view does not
// select, and lives as long as the longest-lived of them.
func (v *View) marker(r *row.Row, e entry, now int64) row.Liveness {
	if v.extra != nil {
		return row.Liveness{Timestamp: e.cell.Timestamp, TTL: e.cell.TTL, Expiry: e.cell.Local}
	}
	if v.table.View.All {
		return r.Liveness
	}
	out := r.Liveness
	at, lasts := out.Timestamp, out.IsLive(now) && out.TTL == 0
	var longest *row.Cell
	for i := range r.Cells {
		c := &r.Cells[i]
		if v.has(c.Column) || !c.IsLive(now) {
			continue
		}
		at = max(at, c.Timestamp)
		if c.TTL == 0 {
			lasts = true
		} else if longest == nil || c.Local > longest.Local {
			longest = c
		}
	}
	switch {
	case lasts:
		return row.Liveness{Timestamp: at, Expiry: row.NoLocal}
	case longest != nil && (!out.IsLive(now) || longest.Local > out.Expiry):
		return row.Liveness{Timestamp: at, TTL: longest.TTL, Expiry: longest.Local}
	}
	return out
}

// nextMarker returns the marker to write for a row that is in the view after a change.
func (v *View) nextMarker(c *Change, e entry) row.Liveness {
	next := v.marker(c.After, e, c.Now)
	if v.extra != nil || v.table.View.All || c.Before == nil || end(next, c.Now) == end(v.marker(c.Before, e, c.Now), c.Now) {
		return next
	}
	return v.superseding(c, next)
}

// lastMarker returns the marker to write for a row that leaves the view. It is row.NoLiveness if a deletion already removes the old marker.
func (v *View) lastMarker(c *Change, e entry) row.Liveness {
	switch {
	case v.extra != nil:
		return expired(c, e.cell.Timestamp)
	case v.table.View.All:
		return c.After.Liveness
	}
	return v.superseding(c, c.After.Liveness)
}

// end returns the time at which a marker ends, in Unix seconds. It is 0 for a marker that is not live.
func end(l row.Liveness, now int64) int64 {
	if !l.IsLive(now) {
		return 0
	}
	return l.Expiry
}

// expired returns a marker that ends all markers up to a timestamp, or row.NoLiveness if the change's deletion does that.
func expired(c *Change, at int64) row.Liveness {
	if at > c.Deleted.Timestamp {
		return row.Liveness{Timestamp: at, TTL: row.ExpiredTTL, Expiry: c.Local}
	}
	return row.NoLiveness
}

// superseding dates a marker that stands for unselected columns so that it wins over the marker which the view has. The marker's own
// timestamp may be too low, as when the newest of those columns was deleted. The date is as early as possible, so that a write which
// arrives late can still win. It is never later than the row's newest timestamp, so that the next write in order wins too.
func (v *View) superseding(c *Change, next row.Liveness) row.Liveness {
	old, limit := v.newest(c.Before), max(v.newest(c.After), c.Deleted.Timestamp)
	// The view's marker may have the timestamp of data that the base table has purged since.
	if purged := (c.Now - int64(v.base.Options.GCGraceSeconds)) * 1e6; 0 < purged && purged < limit {
		old = max(old, purged)
	}
	switch {
	case next.Timestamp > old:
		return next
	case !next.IsLive(c.Now):
		return expired(c, old)
	}
	if next.Timestamp = limit; old < limit {
		next.Timestamp = old + 1
	}
	c.Tied = old >= limit
	// The timestamp does not tell a restore to a point in time when the marker was made, so the TTL must.
	if next.TTL > 0 {
		next.TTL = int32(next.Expiry - c.Now)
	}
	return next
}

// newest returns the greatest timestamp in a base row's marker and unselected columns, including their tombstones.
func (v *View) newest(r *row.Row) int64 {
	at := r.Liveness.Timestamp
	for _, d := range r.Complex {
		if !v.has(d.Column) {
			at = max(at, d.Timestamp)
		}
	}
	for i := range r.Cells {
		if c := &r.Cells[i]; !v.has(c.Column) {
			at = max(at, c.Timestamp)
		}
	}
	return at
}
