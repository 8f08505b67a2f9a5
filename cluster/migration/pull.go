package migration

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cluster/internal/origin"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// A mend must leave nothing here that hides a write which the origin would take. So it removes a cell by a tombstone with that cell's own
// timestamp, which the origin's tombstone implies, and never deletes a whole row but one of counters.

var errLookAgain = errors.New("the row must be compared again before it is reconciled")

// pull writes here what turns ours into theirs. After the switch it adds nothing to lists, and is not called for counters.
func (m *reconciler) pull(ctx context.Context, ours, theirs *row.Row) error {
	if theirs != nil {
		if err := m.checkExpiry(m.sc, theirs); err != nil {
			return err
		}
	}
	ms, guessed := m.pulled(ours, theirs)
	if guessed && m.patient {
		return errLookAgain
	}
	if guessed && m.originDecides {
		if err := m.noteGuess(ctx, m.sc.table); err != nil {
			return err
		}
	}
	return m.writeHere(ctx, ms)
}

// pulled returns the mutations of pull. guessed says that they stand in for a tombstone or a row marker that CQL does not show.
func (m *reconciler) pulled(ours, theirs *row.Row) (ms []request.Mutation, guessed bool) {
	b := &changes{by: m.node.Partitioner()}
	if b.begin(m.sc); m.sc.table.Counter {
		m.pullCounters(b, ours, theirs)
		return b.end(), false
	}
	replaced := 0
	for _, col := range m.sc.columns() {
		change := func(old, c *row.Cell) {
			if old != nil && !isList(col) && (c == nil || !bytes.Equal(old.Value, c.Value)) {
				replaced++
			}
			if c == nil { // on a tie the tombstone wins
				b.cell(row.Cell{Column: old.Column, Path: old.Path, Timestamp: old.Timestamp, Local: m.now})
				guessed = guessed || !isList(col) // no write can meet the id of a list's element again
			} else {
				b.cell(m.successor(col, old, *c))
			}
		}
		if !isList(col) {
			m.differences(col, ours, theirs, change)
		} else if m.originDecides {
			gone, added := m.editList(col, cellsOf(ours, col), cellsOf(theirs, col), m.random())
			for i := range gone {
				change(&gone[i], nil)
			}
			for i := range added {
				change(nil, &added[i])
			}
		} else { // the origin has just been sent all elements, so a tombstone there hides those that it still lacks
			for _, c := range cellsOf(ours, col) {
				if !slices.ContainsFunc(cellsOf(theirs, col), func(x row.Cell) bool { return m.same(col, &c, &x) }) {
					change(&c, nil)
				}
			}
		}
	}
	if l := m.marker(ours, theirs, replaced); l != row.NoLiveness {
		b.Liveness(l)
		guessed = true
	}
	return b.end(), guessed
}

// marker returns the row marker that lets the row exist here as long as at the origin, or NoLiveness if ours can stay. replaced counts our
// cells that lose their values.
func (m *reconciler) marker(ours, theirs *row.Row, replaced int) row.Liveness {
	marked, stored := ours != nil && ours.Liveness.IsLive(m.now), m.stored.Liveness
	switch {
	case m.sc.static:
	case theirs == nil:
		if marked { // a deletion of the row would also hide cells
			return row.Liveness{Timestamp: ours.Liveness.Timestamp, TTL: row.ExpiredTTL, Expiry: m.now}
		}
	case !marked && stored.IsLive(m.now) && !m.cover.Deletes(stored.Timestamp): // an INSERT has just brought the real one
	case len(theirs.Cells) == 0 && !marked,
		len(theirs.Cells) > 0 && m.originDecides && ours == nil, // a new row, or one that may have been deleted and inserted again:
		len(theirs.Cells) > 0 && m.originDecides && marked && replaced > 0 && replaced == len(ours.Cells) && ours.Liveness.Expiry != theirs.Liveness.Expiry:
		l := theirs.Liveness
		l.Timestamp = max(l.Timestamp, m.cover.Timestamp+1, stored.Timestamp+1)
		return l
	}
	return row.NoLiveness
}

// successor returns the origin's cell c as it must be written to replace old, which may be nil.
func (m *reconciler) successor(col *schema.Column, old *row.Cell, c row.Cell) row.Cell {
	if m.unstamped[c.Column] && m.originDecides {
		c.Timestamp = max(c.Timestamp, m.newest(col, &c)+1)
	} else if m.unstamped[c.Column] && old != nil { // a write that has come since must win
		c.Timestamp = old.Timestamp + 1
	}
	return c
}

// isBuried reports whether a counter has a tombstone here, which hides all its increments.
func (m *reconciler) isBuried(col *schema.Column) bool {
	c := m.stored.Cell(col.ID)
	return c != nil && c.IsTombstone() && !m.cover.Deletes(c.Timestamp)
}

// pullCounters adds what turns our counters into theirs. The tombstone of one counter would hide its increments for good. So to remove a
// counter, or to lift such a tombstone, it deletes the row and writes the other counters anew.
func (m *reconciler) pullCounters(b *changes, ours, theirs *row.Row) {
	deleted, anew := m.cover.Timestamp, false
	for _, col := range m.sc.columns() {
		has := len(cellsOf(theirs, col)) > 0
		anew = anew || !has && len(cellsOf(ours, col)) > 0 || has && m.isBuried(col)
	}
	if anew {
		for i := range m.stored.Cells {
			deleted = max(deleted, m.stored.Cells[i].Timestamp)
		}
		b.DeleteRow(row.Deletion{Timestamp: deleted, Local: m.now})
	}
	for _, col := range m.sc.columns() {
		switch there := cellsOf(theirs, col); {
		case len(there) > 0 && (anew || !m.sameColumn(col, ours, theirs)):
			b.cell(m.counter(there[0], deleted))
		case anew && m.isBuried(col): // a client has deleted it on both sides
			b.cell(row.Cell{Column: col.ID, Timestamp: deleted + 1, Local: m.now})
		}
	}
}

// counter returns a cell with the total of the origin's cell c, which is later than a deletion. It repeats the shards that are stored here,
// and one more makes up the difference. So the total is the same whether or not a compaction drops the old cell.
func (m *reconciler) counter(c row.Cell, deleted int64) row.Cell {
	clock, count := m.clock.Timestamp(), row.CounterTotal(c.Value)
	c.Timestamp = max(c.Timestamp, deleted+1)
	old := m.stored.Cell(c.Column)
	if old == nil || old.IsTombstone() {
		c.Value = row.AppendCounter(nil, origin.CounterHost, clock, count)
		return c
	}
	was, own := row.CounterShard(old.Value, origin.CounterHost)
	c.Value = row.AppendCounter(nil, origin.CounterHost, max(clock, was+1), count-row.CounterTotal(old.Value)+own)
	return row.ReconcileCounter(old, &c)
}
