package merge

import (
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
)

// Purger decides which tombstones, expired cells and expired row markers are no longer needed. The zero value purges
// nothing and only turns expired cells into tombstones. Source: org.apache.cassandra.db.partitions.PurgeFunction.
type Purger struct {
	// Now is the time, in Unix seconds, that decides which data have expired.
	Now int64
	// GCBefore is the current time minus gc_grace_seconds, in Unix seconds. Data can be purged only if they were deleted or expired before
	// that time.
	GCBefore int64
	// Ranges, unless nil, lets some token ranges use a later time in place of GCBefore, but none later than Ceiling.
	Ranges  *RangeLimits
	Ceiling int64
	// HoldBelow is a write timestamp. It delays the purge of tombstones with lower timestamps. Such a tombstone is purged only once its
	// write timestamp, like its deletion time, lies before GCBefore. The deleted data then have old timestamps too, even if a client with
	// a fast clock wrote them. So a replica that has missed the tombstone can recognise these data as old.
	//
	// For a table that is replicated to other nodes, HoldBelow is the result of the function Timeless. If HoldBelow is 0, no purge is
	// delayed.
	HoldBelow int64
	// Lapse lets expired data be purged even if it expired after GCBefore.
	Lapse Lapse
	// IgnoreGrace reports whether gc_grace_seconds is ignored for the partition with the given key. If IgnoreGrace is nil, no partition is
	// exempt.
	IgnoreGrace func(key []byte) bool
	// OnlyRepaired is the option only_purge_repaired_tombstones. If it is set, only data that were deleted before the time
	// OldestUnrepaired are purged. A compaction sets OldestUnrepaired to MaxInt64 if all its inputs are repaired, and otherwise to
	// MinInt64.
	OnlyRepaired     bool
	OldestUnrepaired int64 // seconds
	// Strict says that rows of the table exist only while their markers are live (schema.Table.IsStrict). Purging a
	// marker then removes the row's cells too, unless MarkedElsewhere returns true.
	Strict bool
	// MarkedElsewhere reports whether a row may have a marker outside the source that is being purged. Nil means that no row has.
	MarkedElsewhere func(tok token.Token, key []byte, clustering [][]byte) bool
	// MayTie, unless nil, reports whether a partition may have data with the given timestamp outside the source that is being purged. An
	// expired cell then stays as it is. As a tombstone, it would win over a cell with the same timestamp and a later expiry.
	MayTie func(tok token.Token, key []byte, timestamp int64) bool
	// KeepsExpiring makes an expired cell lose only its value, and not become a tombstone. A cell with the same timestamp and a later
	// expiry then wins over it, even if that cell arrives later.
	KeepsExpiring bool
	// Overlap reports whether a partition may have data outside the source that is being purged. If so, it also returns the lowest
	// timestamp that such data may have. A tombstone that may still hide such data is kept. Overlap is called at most once per partition,
	// and only if the partition has something that is old enough to be purged. If Overlap is nil, there are no other data, as in a read
	// that has merged all sources.
	Overlap func(tok token.Token, key []byte) (least int64, any bool)
	// Highest, unless nil, is raised to the write timestamp of all that is purged.
	Highest *int64
}

// Timeless returns a bound for a table's write timestamps. Timestamps at or above the bound count as arbitrary numbers and not as times.
// The bound lies in the year 2255. A later timestamp cannot come from a clock, so a client must have chosen it. If gc_grace_seconds is 0,
// Timeless returns 0, so that no timestamp delays the purge of a tombstone.
func Timeless(t *schema.Table) int64 {
	if t.Options.GCGraceSeconds == 0 {
		return 0
	}
	return row.Timeless
}

// KeepTombstones makes p purge no tombstone.
func (p *Purger) KeepTombstones() { p.GCBefore, p.Ranges = 0, nil }

// Latest returns the latest time that any token range uses as GCBefore.
func (p *Purger) Latest() int64 {
	if p.Ranges == nil {
		return p.GCBefore
	}
	return min(p.Ceiling, p.Ranges.Latest)
}

// Holds reports whether HoldBelow may delay the purge of a tombstone whose timestamp lies in the given range.
func (p *Purger) Holds(least, most int64) bool {
	return p.HoldBelow > 0 && least < p.HoldBelow && most/1e6 >= p.GCBefore
}

// Lapse says which expired data may be purged as soon as they are old enough, although tombstones must wait for a repair. That is safe
// because data expire on every replica by themselves. An expired value hides only the values that it has overwritten. In a table whose
// data are meant to expire, those older values have expired too. The zero Lapse allows no such purge.
type Lapse struct {
	// Before is the current time minus gc_grace_seconds, in Unix seconds.
	Before int64
	// TTL is a minimum: only data that were written with at least this TTL are purged without a repair. A value with a shorter TTL may
	// have overwritten an older value that has not expired yet.
	TTL int32
}

// LapseOf returns a table's rule for purging expired data by age alone, as of the time "now" in Unix seconds. Only tables with a default
// TTL or with time window compaction get such a rule. The parameter "longest" is the longest TTL that the table's values have had.
func LapseOf(t *schema.Table, now int64, longest int32) Lapse {
	o := &t.Options
	if t.View != nil || o.DefaultTTL == 0 && !strings.HasSuffix(o.Compaction["class"], "TimeWindowCompactionStrategy") {
		return Lapse{}
	}
	return Lapse{Before: now - int64(o.GCGraceSeconds), TTL: max(o.DefaultTTL, longest, 1)}
}

// Purge returns a source without the tombstones and expired data that p allows to be purged. It also drops deleted data, including counter
// cells, because such data would reappear if only their tombstone were purged. Empty rows and partitions are dropped too.
//
// An expired cell becomes a tombstone whose deletion time is the time of the cell's write, and that tombstone is checked again. So data
// whose TTL is at least gc_grace_seconds is purged as soon as it expires. Where one range deletion ends and another begins, each of the
// two is checked separately. Rows may come in either direction. Closing the result closes src.
func Purge(src row.Source, p Purger) row.Source {
	return PurgeIn(nil, src, p)
}

// PurgeIn purges a source as Purge does, but allocates from s.
func PurgeIn(s *row.Scratch, src row.Source, p Purger) row.Source {
	x := row.New[purge](s)
	x.src, x.rows.p = src, p
	return x
}

// purge implements Purge.
type purge struct {
	src  row.Source
	part row.Partition
	rows purgedRows
	err  error
}

// Next implements row.Source.
func (s *purge) Next() *row.Partition {
	for s.err == nil {
		p := s.src.Next()
		if p == nil {
			s.err = s.src.Err()
			return nil
		}
		r := &s.rows
		r.begin(p)
		s.part = row.Partition{Key: p.Key, Token: p.Token, Deletion: p.Deletion, Rows: r}
		if r.purges(p.Deletion) {
			s.part.Deletion = row.Live
		}
		if p.Static != nil {
			s.part.Static = r.row(&r.static, p.Static, p.Deletion)
		}
		if !s.part.Deletion.IsLive() || s.part.Static != nil {
			return &s.part
		}
		if r.ahead = r.next(); r.ahead != nil {
			return &s.part
		}
		s.err = p.Rows.Err()
	}
	return nil
}

// Err implements row.Source.
func (s *purge) Err() error { return s.err }

// Close implements row.Source.
func (s *purge) Close() { s.src.Close() }

// purgedRows purges one partition.
type purgedRows struct {
	p    Purger
	part *row.Partition
	// The flag "asked" is true once Purger.Overlap has been called for this partition. If that call has found other data, the flag
	// "bounded" is set. Only data with a timestamp lower than r.below may then be purged.
	below          int64
	bounded, asked bool
	ignoreGrace    bool
	// The field "open" is the range deletion that is currently open in the source. The field "kept" is the one that is currently open in
	// the output.
	open, kept  row.Deletion
	ahead       *row.Unfiltered
	buf, static row.Row
	out         row.Unfiltered
}

// begin starts the next partition.
func (r *purgedRows) begin(p *row.Partition) {
	r.part, r.asked, r.ahead = p, false, nil
	r.open, r.kept = row.Live, row.Live
	r.ignoreGrace = r.p.IgnoreGrace != nil && r.p.IgnoreGrace(p.Key)
	if r.p.Ranges != nil {
		r.p.GCBefore = min(r.p.Ceiling, r.p.Ranges.At(p.Token))
	}
}

// This method reports whether a tombstone or an expired value may be purged. The parameter "local" is the time of the deletion or expiry
// in Unix seconds, and ttl is 0 for a tombstone.
func (r *purgedRows) old(timestamp, local int64, ttl int32) bool {
	lapsed := r.p.Lapse.TTL > 0 && ttl >= r.p.Lapse.TTL && local < r.p.Lapse.Before
	young := local >= r.p.GCBefore || local != row.LongAgo && r.p.Holds(timestamp, timestamp)
	if young && !lapsed && !r.ignoreGrace || r.p.OnlyRepaired && local >= r.p.OldestUnrepaired {
		return false
	}
	if !r.asked {
		r.asked = true
		if r.below, r.bounded = 0, false; r.p.Overlap != nil {
			r.below, r.bounded = r.p.Overlap(r.part.Token, r.part.Key)
		}
	}
	if r.bounded && timestamp >= r.below {
		return false
	}
	if h := r.p.Highest; h != nil {
		*h = max(*h, timestamp)
	}
	return true
}

// purges reports whether to purge a deletion.
func (r *purgedRows) purges(d row.Deletion) bool {
	return !d.IsLive() && r.old(d.Timestamp, d.Local, 0)
}

// Next implements row.Unfiltereds.
func (r *purgedRows) Next() *row.Unfiltered {
	if u := r.ahead; u != nil {
		r.ahead = nil
		return u
	}
	return r.next()
}

// next returns the next row or marker that is not purged completely.
func (r *purgedRows) next() *row.Unfiltered {
	for u := r.part.Rows.Next(); u != nil; u = r.part.Rows.Next() {
		if u.Row != nil {
			if x := r.row(&r.buf, u.Row, r.part.Deletion.Max(r.open)); x == u.Row {
				return u
			} else if x != nil {
				r.out = row.Unfiltered{Row: x}
				return &r.out
			}
			continue
		}
		r.open = u.Marker.Opened
		kept := r.open
		if !kept.Supersedes(r.part.Deletion) || r.purges(kept) {
			kept = row.Live
		}
		if kept != r.kept {
			r.out = row.Unfiltered{Marker: row.Marker{Cut: u.Marker.Cut, Closed: r.kept, Opened: kept}}
			r.kept = kept
			return &r.out
		}
	}
	return nil
}

// Err implements row.Unfiltereds.
func (r *purgedRows) Err() error { return r.part.Rows.Err() }

// This method returns what remains of the row x after the purge, and after an enclosing deletion has been applied. The result is x itself,
// a copy in buf, or nil.
func (r *purgedRows) row(buf, x *row.Row, active row.Deletion) *row.Row {
	x = r.purged(buf, x, active)
	if r.p.Strict && x != nil && x.Liveness.Timestamp == row.NoTimestamp && x.Deletion.IsLive() {
		if r.p.MarkedElsewhere == nil || !r.p.MarkedElsewhere(r.part.Token, r.part.Key, x.Clustering) {
			return nil
		}
	}
	return x
}

// This method returns what remains of the row x after the purge, and after an enclosing deletion has been applied. It ignores
// Purger.Strict.
func (r *purgedRows) purged(buf, x *row.Row, active row.Deletion) *row.Row {
	hidden := !active.IsLive() || !x.Deletion.IsLive() || len(x.Complex) > 0
	if !hidden && !r.fades(x) {
		if x.IsEmpty() {
			return nil
		}
		return x
	}
	copyRow(buf, x)
	x = buf
	if hidden {
		shadow(x, active)
	}
	if l := &x.Liveness; l.TTL > 0 && !l.IsLive(r.p.Now) && r.old(l.Timestamp, l.Expiry, l.TTL) {
		*l = row.NoLiveness
	}
	if r.purges(x.Deletion) {
		x.Deletion = row.Live
	}
	n := 0
	for _, c := range x.Complex {
		if !r.purges(c.Deletion) {
			x.Complex[n] = c
			n++
		}
	}
	x.Complex = x.Complex[:n]
	n = 0
	for i := range x.Cells {
		if c := &x.Cells[i]; r.cell(c) {
			x.Cells[n] = *c
			n++
		}
	}
	if x.Cells = x.Cells[:n]; x.IsEmpty() {
		return nil
	}
	return x
}

// fades reports whether anything in a row is deleted or can expire.
func (r *purgedRows) fades(x *row.Row) bool {
	if x.Liveness.TTL > 0 && !x.Liveness.IsLive(r.p.Now) {
		return true
	}
	for i := range x.Cells {
		if !x.Cells[i].IsLive(r.p.Now) {
			return true
		}
	}
	return false
}

// This method reports whether to keep a cell. It turns an expired cell into a tombstone.
func (r *purgedRows) cell(c *row.Cell) bool {
	if c.IsLive(r.p.Now) {
		return true
	}
	if r.old(c.Timestamp, c.Local, c.TTL) {
		return false
	}
	if c.TTL == 0 {
		return true
	}
	written := c.Local - int64(c.TTL)
	if r.old(c.Timestamp, written, c.TTL) {
		return false
	}
	switch {
	case r.p.KeepsExpiring:
		// With the shortest TTL, the cell is purged when its tombstone would be, and a reader with a slow clock still finds it expired.
		if r.p.Now-written > slowestClock {
			c.Local, c.TTL, c.Value = written+1, 1, []byte{}
		}
	case r.p.MayTie == nil || !r.p.MayTie(r.part.Token, r.part.Key, c.Timestamp):
		c.Local, c.TTL, c.Value = written, 0, nil
	}
	return true
}

// slowestClock is how many seconds a reader's clock may be behind, without seeing the empty value that Purger.KeepsExpiring leaves.
const slowestClock = 3600
