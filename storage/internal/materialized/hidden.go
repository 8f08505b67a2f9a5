package materialized

import "github.com/helenusdb/helenus/storage/row"

// A view can hold a tombstone that its base table lacks. The table may have purged it first. Or the view may have removed a row, or got
// the tombstone of an expired cell from a read repair, at a timestamp that a write with a later expiry then uses again. No update can get
// past such a tombstone. The functions here find the updates that meet one, so that the view gets rebuilt.

// isLate reports whether the view may hold a tombstone that hides a part of a row's update. If the row enters the view, the update also has
// the data that the change leaves as they are.
func isLate(c *Change, enters bool) bool {
	if c.Before == nil { // a build begins with an empty view, or discards the view's older data
		return false
	}
	marker := c.After.Liveness
	if (enters || marker != c.Before.Liveness) && marker.IsLive(c.Now) && marker.Timestamp <= c.Purged {
		return true
	}
	old := cellFinder{c.Layout, c.Before.Cells}
	for i := range c.After.Cells {
		x := &c.After.Cells[i]
		if x.Timestamp > c.Purged && x.TTL == 0 {
			continue
		}
		before := old.find(x)
		ties := before != nil && before.Timestamp == x.Timestamp
		if (enters || !identical(before, x)) && (ties || x.Timestamp <= c.Purged) {
			return true
		}
	}
	return false
}

// Hides reports whether a stored view row keeps a part of an update from being shown. The layout is that of the view.
func Hides(l *row.Layout, stored, update *row.Row, now int64) bool {
	var both row.Row
	row.Merge(&both, stored, update, l)
	if update.Liveness.IsLive(now) && end(both.Liveness, now) != end(update.Liveness, now) {
		return true
	}
	winners := cellFinder{l, both.Cells}
	for i := range update.Cells {
		x := &update.Cells[i]
		winner := winners.find(x)
		shown := winner != nil && winner.IsLive(now)
		if (shown || x.IsLive(now)) && !identical(winner, x) {
			return true
		}
	}
	return false
}
