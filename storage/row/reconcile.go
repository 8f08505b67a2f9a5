package row

import "bytes"

// Reconcile returns the winner of two cells with the same column and path. Neither cell may be a counter. The greater timestamp wins.
//
// On a tie, a tombstone wins over any other cell, and a cell with a TTL wins over a cell without one, even before it expires. If the cells
// are still tied, the later deletion or expiry time decides, then the smaller TTL, and then the greater value, compared as unsigned bytes.
//
// The function is commutative and associative, so that replicas converge. It neither copies nor keeps its arguments. Source:
// org.apache.cassandra.db.rows.Cells.resolveRegular, 5.0.6.
func Reconcile(a, b *Cell) *Cell {
	if a.Timestamp != b.Timestamp {
		if a.Timestamp > b.Timestamp {
			return a
		}
		return b
	}
	if af, bf := a.Local != NoLocal, b.Local != NoLocal; af != bf {
		if af {
			return a
		}
		return b
	} else if af {
		if at, bt := a.IsTombstone(), b.IsTombstone(); at != bt {
			if at {
				return a
			}
			return b
		}
		if a.Local != b.Local {
			if a.Local > b.Local {
				return a
			}
			return b
		}
		if a.TTL != b.TTL {
			if a.TTL < b.TTL {
				return a
			}
			return b
		}
	}
	if bytes.Compare(a.Value, b.Value) >= 0 {
		return a
	}
	return b
}

// ExpiredTTL is the TTL of a row marker that is expired from the start. Materialized views use it to remove rows.
const ExpiredTTL = 1<<31 - 1

// Supersedes reports whether the row marker l wins over m. The greater timestamp wins. On a tie, a marker with ExpiredTTL wins over any
// other, and a marker with a TTL wins over one without. Between two markers with a TTL, the later expiry decides, and then the smaller
// TTL. Source: org.apache.cassandra.db.LivenessInfo.supersedes, 5.0.6.
func (l Liveness) Supersedes(m Liveness) bool {
	if l.Timestamp != m.Timestamp {
		return l.Timestamp > m.Timestamp
	}
	if le, me := l.TTL == ExpiredTTL, m.TTL == ExpiredTTL; le != me {
		return le
	}
	if lx, mx := l.TTL > 0, m.TTL > 0; lx != mx {
		return lx
	} else if !lx {
		return false
	}
	if l.Expiry != m.Expiry {
		return l.Expiry > m.Expiry
	}
	return l.TTL < m.TTL
}

// Max returns the deletion that supersedes the other.
func (d Deletion) Max(e Deletion) Deletion {
	if e.Supersedes(d) {
		return e
	}
	return d
}
