package bulk

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql/types"
)

// readDrops returns for each column the least timestamp that its last DROP does not hide, or "unknown" if it was never dropped.
func (s *source) readDrops(ctx context.Context) ([]int64, error) {
	const query = "SELECT column_name, dropped_time FROM system_schema.dropped_columns WHERE keyspace_name = ? AND table_name = ?"
	rows, err := s.session.Lookup(ctx, query, s.load.Keyspace, s.load.Table)
	if isRefusal(err) { // a hosted server may lack the table
		err = nil
	}
	floors := slices.Repeat([]int64{unknown}, len(s.columns))
	for _, row := range rows {
		if i := s.find(string(row[0])); i >= 0 && len(row[1]) == 8 {
			floors[i] = (types.Int64(row[1]) + 1) * 1000
		}
	}
	return floors, err
}

// mergesRows reports whether the target's key lacks a column of the source's, so that several rows may become one.
func (r *copying) mergesRows() bool {
	for i := range r.rows.row.keys {
		if !slices.ContainsFunc(r.derived[:r.target.row.keys], func(d derived) bool { return d.from == i }) {
			return true
		}
	}
	return false
}

// copyOutcome is what a read of the target says about a row that was written.
type copyOutcome struct {
	// problem is nil if the target has the row's values.
	problem error
	// predatesDrop says that the row exists, and lacks a value that is older than the DROP of its column.
	predatesDrop bool
}

// outcomes reads the rows with the given positions from the target. The result has an element for each of all rows.
func (j copyJob) outcomes(ctx context.Context, rows [][][]byte, positions []int) ([]copyOutcome, error) {
	keys, all := make([][][]byte, len(rows)), make([]copyOutcome, len(rows))
	for _, n := range positions {
		keys[n] = keyOf(rows[n], j.target, j.derived)
	}
	isCopied := func(i int) bool {
		return i >= j.target.row.keys && slices.ContainsFunc(j.derived, func(d derived) bool { return d.column == i })
	}
	err := j.writer.readBack(ctx, keys, isCopied, func(n int, stored [][]byte) { all[n] = j.outcome(rows[n], stored) })
	return all, err
}

func (j copyJob) outcome(row, stored [][]byte) (o copyOutcome) {
	if stored == nil {
		return copyOutcome{problem: errors.New("the target lacks the row, because a deletion or a dropped column there has a later timestamp")}
	}
	for _, d := range j.derived[j.target.row.keys:] {
		to, got := &j.target.columns[d.column], stored[d.column]
		if isSame(row[d.at], got) {
			continue
		}
		want := j.rows.cellOf(row, d, to, j.stampOf(row))
		hasRivals := j.merges || to.scope == &j.target.partition // another row of the source may have written a newer value
		if want.value.Bytes == nil || (hasRivals && got != nil) || sameContent(to.of, want.value.Bytes, got) {
			continue
		}
		o.problem = fmt.Errorf("column %s of the target has another value, because of a later write or deletion there", to.Name)
		isHidden := func(time int64) bool { return time != unknown && time < j.floors[d.column] }
		o.predatesDrop = o.predatesDrop || slices.ContainsFunc(want.times, isHidden)
	}
	return o
}

// check gives a Problem to the record of each written row that the target does not show. A value that is older than the DROP of its column
// is written again just after that DROP, but only into a row that exists, because the later timestamp could bring a deleted row back.
func (j copyJob) check(ctx context.Context, rows [][][]byte, c *chunk) error {
	written := accepted(c, func(int) bool { return true })
	found, err := j.outcomes(ctx, rows, written)
	if again := accepted(c, func(n int) bool { return found[n].predatesDrop }); err == nil && again != nil {
		if err := j.send(ctx, rows, c, again, true); err != nil {
			return err
		}
		found, err = j.outcomes(ctx, rows, written)
	}
	if err != nil {
		return err
	}
	for _, n := range accepted(c, func(n int) bool { return found[n].problem != nil }) {
		changed, err := j.hasChanged(ctx, rows[n])
		if err != nil {
			return err
		}
		if !changed {
			c.records[n].Problem = found[n].problem
		}
	}
	return nil
}

// accepted returns the positions of the records that have no Problem, and that the callback chooses.
func accepted(c *chunk, chosen func(n int) bool) (positions []int) {
	for n := range c.records {
		if c.records[n].Problem == nil && chosen(n) {
			positions = append(positions, n)
		}
	}
	return positions
}

// hasChanged reports whether a row of the source has changed since it was read. An application that writes to both tables explains the
// difference then.
func (j copyJob) hasChanged(ctx context.Context, row [][]byte) (bool, error) {
	again, err := lookUp(ctx, j.askSource, j.rows, j.rows.scopeOf(row), row)
	if err != nil || again[0] == nil {
		return true, err
	}
	differs := func(d derived) bool { return d.from >= 0 && !isSame(row[d.at], again[0][d.at]) }
	return j.stampOf(row).time != j.stampOf(again[0]).time || slices.ContainsFunc(j.derived, differs), nil
}
