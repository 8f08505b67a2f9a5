package bulk

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/clause"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/rowfile"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/undo"
)

// Diff compares two tables. It writes a change file whose old values are the source's, and whose new values are the target's.
type Diff struct {
	Pair
	// Since and Until, unless they are zero, leave out the values that the target got at other times.
	Since, Until time.Time
	Destination
}

// Differences is the result of a Diff.
type Differences struct {
	// Listed counts the lines of the file. Unlisted counts further rows of the target, whose key does not tell which row the source lacks.
	Listed, Unlisted int64
	// Kinds counts the lines that are not skipped.
	Kinds Kinds
	// LeftOut counts the rows that differ only because of writes outside of the span. It is 0 unless the server shows its stored rows.
	LeftOut int64
}

// side is one table of a Diff.
type side struct {
	// scanned reads the compared values of many rows, and looked reads one row again, with its stamps.
	scanned, looked *selection
	// whole is nil unless the diff compares pieces. It reads one row again with its deletions.
	whole   *selection
	queries []string
	// derived says where the rows of both selections have the target's key and compared columns.
	derived []derived
}

// comparing is a running Diff.
type comparing struct {
	*Diff
	from, to side
	layout   changeLayout
	// order is nil unless both tables have the same keys in the same order.
	order *rowOrder
	// sourceKey has the position in the target's rows of each column of the source's key. It is nil if the target lacks one.
	sourceKey []int
	timestamp int64
	// isPartial says that Columns leaves out a column that both tables have.
	isPartial bool
	// backdated is the write time up to which the source has all of the target's writes, unless they were dated back. It may be unknown.
	backdated int64
	// truncated is the time of the target's last TRUNCATE, or 0. floors is the result of readDrops. Both are set only if pieces are compared.
	truncated int64
	floors    []int64
}

// Run compares. After an error, an equal Diff continues, unless it writes to a stream.
func (d *Diff) Run(ctx context.Context) (found Differences, err error) {
	from, to, done, err := d.open(ctx)
	if err != nil {
		return found, err
	}
	defer done()
	r := &comparing{Diff: d}
	s, err := r.plan(ctx, from, to)
	if err != nil {
		return found, err
	}
	u := &Unload{Server: from.load.Server, Format: rowfile.Format{Name: rowfile.JSON}, Scale: DecimalStrings, Destination: d.Destination, scan: s}
	found.Listed, err = u.Run(ctx)
	found.Kinds, found.LeftOut = s.kinds, s.kinds[otherTimes]
	delete(found.Kinds, otherTimes)
	if r.order == nil && r.sourceKey == nil {
		found.Unlisted = max(s.tally, 0)
	}
	return found, err
}

func (r *comparing) plan(ctx context.Context, from, to *source) (_ *scan, err error) {
	if r.timestamp, err = to.serverTime(ctx); err != nil {
		return nil, err
	}
	if r.Until.UnixMicro() > r.timestamp {
		return nil, errors.New("--between ends in the future, so a revert would win over the writes until then")
	}
	if !r.Until.IsZero() {
		r.timestamp = r.Until.UnixMicro()
	}
	if to.row.insert.Counts && !r.Until.IsZero() {
		return nil, errors.New("--between does not go with counters, whose write times are not known")
	}
	if err := cmp.Or(from.checkUnmasked(ctx), to.checkUnmasked(ctx), r.from.project(ctx, from, to.table, r.Set, r.Columns, r.Where)); err != nil {
		return nil, err
	}
	compared := sliceutil.Map(r.from.derived[to.row.keys:], func(d derived) int { return d.column })
	r.isPartial = r.Columns != nil && slices.ContainsFunc(to.values(&to.row), func(i int) bool {
		return !slices.Contains(compared, i) && from.find(to.columns[i].Name) >= 0
	})
	r.backdated = unknown
	if at, ok := from.copiedFrom(to.load.TableName); ok {
		r.backdated = at.Add(-undo.Slack).UnixMicro()
	}
	names := sliceutil.Map(r.from.derived, func(d derived) string { return to.columns[d.column].Name })
	if err := r.to.project(ctx, to, to.table, nil, names, r.Where); err != nil {
		return nil, err
	}
	r.layout = changeLayout{table: to.table, id: to.idText(), old: compared, new: compared}
	if err := r.planPieces(ctx, from, to); err != nil {
		return nil, err
	}
	if err := cmp.Or(r.from.prepare(ctx, r.layout.pieces), r.to.prepare(ctx, r.layout.pieces)); err != nil {
		return nil, err
	}
	if r.order, err = r.planOrder(ctx); err != nil {
		return nil, err
	}
	s := &scan{queries: r.from.queries, columns: r.layout.specs(), newJob: r.newJob}
	if r.order == nil {
		r.planLookups()
		s.queries = slices.Concat(r.from.queries, r.to.queries)
	}
	s.job = fingerprint(from.id, to.id, r.To.Targets[0].Address(), r.from.queries, r.to.queries, r.Where.NullTests, fmt.Sprint(r.from.derived), r.Since, r.Until)
	return s, nil
}

// project selects the compared values.
func (s *side) project(ctx context.Context, src *source, target *table, set []clause.Assignment, names []string, where clause.Filter) (err error) {
	if s.scanned, err = src.newSelection(where); err != nil {
		return err
	}
	if s.derived, err = s.scanned.project(ctx, target, set, names); err != nil {
		return err
	}
	if names == nil {
		s.addNulls(target)
	}
	return nil
}

// prepare completes the selections.
func (s *side) prepare(ctx context.Context, pieces bool) (err error) {
	src := s.scanned.source
	if pieces {
		s.whole = s.scanned.clone()
		s.whole.deletedAt = s.whole.add(deletedSelector)
		s.scanned.storedAt = s.scanned.add(storedSelector)
	}
	s.looked = s.scanned.clone()
	s.looked.addStamps(sliceutil.Filter(src.values(&src.row, &src.partition), func(i int) bool {
		// Before version 5.0, Cassandra does not tell the stamps of elements.
		return !src.row.insert.Counts && (!src.columns[i].multiCell || src.session.Server.Release >= "5")
	}))
	s.scanned.add("token(" + tableio.Quoted(sliceutil.Map(src.columns[:src.partition.keys], func(c column) string { return c.Name })...) + ")")
	if s.queries, err = s.scanned.prepare(ctx, ""); err != nil {
		return err
	}
	s.looked.specs, err = src.load.resultColumns(ctx, s.looked.text())
	return err
}

// addNulls takes each column that only the target has for null.
func (s *side) addNulls(target *table) {
	for i := range target.columns {
		if i == len(s.derived) || s.derived[i].column != i {
			s.derived = slices.Insert(s.derived, i, derived{column: i, at: s.scanned.add("(int)null"), from: -1})
		}
	}
}

// planLookups sets r.sourceKey.
func (r *comparing) planLookups() {
	for i := range r.from.scanned.row.keys {
		n := slices.IndexFunc(r.from.derived, func(d derived) bool { return d.from == i })
		if n < 0 {
			r.sourceKey = nil
			return
		}
		r.sourceKey = append(r.sourceKey, r.to.derived[n].at)
	}
}

// isInWindow reports whether the target may have got the value of a column between Since and Until. A null or a removed element has no time.
func (r *comparing) isInWindow(row [][]byte, column int) bool {
	at := r.to.looked.overall(row, column).time
	return r.Until.IsZero() || at == unknown || r.layout.columns[column].multiCell || (at >= r.Since.UnixMicro() && at <= r.timestamp)
}

// isBackdated reports whether the target has got a value after the source was copied from it, but with a timestamp from before. Nothing
// tells whether that was between Since and Until. The number n is the value's position in side.derived.
func (r *comparing) isBackdated(old, row [][]byte, n int) bool {
	d := r.to.derived[n]
	return r.to.looked.overall(row, d.column).time < r.backdated && (old == nil || !isSame(old[r.from.derived[n].at], row[d.at]))
}

// change returns how a row of the target differs from that of the source in a scope, or nil. A missing row is nil.
func (r *comparing) change(old, row, key [][]byte, s *scope) *change {
	t, now := r.layout.table, time.Now().Unix()
	c := t.newChange(updated, r.timestamp, make([][]byte, t.row.keys))
	copy(c.key, key[:s.keys])
	for n := t.row.keys; n < len(r.to.derived); n++ {
		i := r.to.derived[n].column
		if t.columns[i].scope != s {
			continue
		}
		if row != nil && !r.isInWindow(row, i) {
			if !r.isBackdated(old, row, n) {
				continue
			}
			c.skipped = "column " + t.columns[i].Name + " was written after the time of the copy, but with an earlier timestamp, as by a revert"
		}
		c.old[i].known, c.new[i].known = true, true
		if old != nil {
			c.old[i] = versionOf(r.from.looked.cellOf(old, r.from.derived[n], &t.columns[i], stamp{unknown, 0}), now)
		}
		if row != nil {
			c.new[i] = versionOf(r.to.looked.cellOf(row, r.to.derived[n], &t.columns[i], stamp{unknown, 0}), now)
		}
		if differOnlyInOrder(t.columns[i].of, c.old[i].value, c.new[i].value) {
			c.old[i] = c.new[i]
		}
	}
	switch {
	case s != &t.row && old == nil:
		c.kind = staticInserted
	case s != &t.row && !slices.ContainsFunc(c.new, func(v version) bool { return v.value != nil }):
		c.kind = staticDeleted
	case s != &t.row:
	case old != nil && row == nil:
		c.kind = deleted
		if r.isPartial {
			c.skipped = "the row is missing, and --columns has only a part of it"
		}
		return c
	case old == nil && row != nil && r.isCreated(row, c):
		c.kind = inserted
		return c
	}
	if len(c.written()) == 0 {
		return nil
	}
	return c
}

// differOnlyInOrder reports whether two sets or maps of a Thrift class have the same content. Each table may sort it otherwise.
func differOnlyInOrder(t *types.Type, a, b []byte) bool {
	if !t.HasThriftClass() || isSame(a, b) {
		return false
	}
	a, invalid := t.Normalize(a)
	b, err := t.Normalize(b)
	return invalid == nil && err == nil && isSame(a, b)
}

// isCreated reports whether a revert may remove a row that only the target has. It must not if the row has a value that the change leaves
// out, unless that value is newer than the revert.
func (r *comparing) isCreated(row [][]byte, c *change) bool {
	t, hasValues := r.layout.table, false
	for _, i := range t.values(&t.row) {
		times := r.to.looked.stampsOf(row, i).times
		isEarlier := func(at int64) bool { return at != unknown && !r.Since.IsZero() && at < r.Since.UnixMicro() }
		if len(times) > 0 && (!slices.Contains(r.layout.new, i) || slices.ContainsFunc(times, isEarlier)) {
			return false
		}
		hasValues = hasValues || len(times) > 0
	}
	return !hasValues || len(c.written()) > 0
}
