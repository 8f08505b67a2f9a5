package migration

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cluster/migration/origin"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// A tombstone that a reconciliation writes in this cluster must not hide any later write that the origin would accept. So a reconciliation
// removes a cell with a tombstone that has the cell's own timestamp. That is safe, because the origin's tombstone for the cell must be at
// least that new. For the same reason a reconciliation never deletes a whole row, except a row of counters.

// errLookAgain makes the caller compare a row once more before a correction gives its table a flaw.
var errLookAgain = errors.New("the row must be compared again before it is reconciled")

// This method changes a row in this cluster so that it equals the origin's row. After the switch to this cluster, the method adds no
// elements to lists, and is not called for counters.
func (m *reconciler) pull(ctx context.Context, ours, theirs *row.Row) error {
	if theirs != nil {
		if err := m.checkExpiry(m.sc, theirs); err != nil {
			return err
		}
	}
	ms, guessed := m.pulled(ours, theirs)
	if m.originDecides && (guessed || !m.isExplained(ours, theirs)) {
		if m.patient {
			return errLookAgain
		}
		if err := m.noteFlaws(ctx, m.sc.table, flawCorrected); err != nil {
			return err
		}
	}
	if guessed && m.originDecides {
		if err := m.noteGuess(ctx, m.sc.table); err != nil {
			return err
		}
	}
	return m.writeHere(ctx, ms)
}

// isExplained reports whether the mirror itself accounts for all cells that differ. The mirror leaves counters and some changes of lists to
// the origin, and estimates the timestamps of conditional writes. Any other difference shows that a write has not reached this cluster, and
// that write may also have changed what CQL hides.
func (m *reconciler) isExplained(ours, theirs *row.Row) bool {
	explained := true
	for _, col := range m.sc.columns() {
		if m.sc.table.Counter || isList(col) {
			continue
		}
		m.differences(col, ours, theirs, func(old, c *row.Cell) {
			explained = explained && old != nil && c != nil && (m.decided || m.isEstimateOf(old.Timestamp, c.Timestamp))
		})
	}
	return explained
}

// This method returns the mutations that make our row equal to the origin's row. CQL shows neither tombstones nor row markers, so the
// mutations may have to guess one. If they do, the result "guessed" is true.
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
			// The tombstone can have the cell's own timestamp, because a tombstone wins a tie.
			if c == nil {
				b.cell(row.Cell{Column: old.Column, Path: old.Path, Timestamp: old.Timestamp, Local: m.now})
				// The tombstone of a list element does not make the row inexact, because no later write can use the element's id again.
				guessed = guessed || !isList(col)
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
		} else { // the origin was just sent all our elements, so any element that it still lacks was deleted there
			byValue := map[string][]row.Cell{}
			for _, c := range cellsOf(theirs, col) {
				byValue[string(c.Value)] = append(byValue[string(c.Value)], c)
			}
			for _, c := range cellsOf(ours, col) {
				if !slices.ContainsFunc(byValue[string(c.Value)], func(x row.Cell) bool { return m.same(col, &c, &x) }) {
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

// This method returns the row marker to write, so that the row lives as long in this cluster as at the origin. It returns NoLiveness if
// this cluster's marker can stay. The parameter "replaced" counts the cells in this cluster that the reconciliation deletes or overwrites.
func (m *reconciler) marker(ours, theirs *row.Row, replaced int) row.Liveness {
	marked, stored := ours != nil && ours.Liveness.IsLive(m.now), m.stored.Liveness
	switch {
	case m.sc.static:
	case theirs == nil:
		// The origin has no such row, so this cluster's marker is replaced by an expired one. A tombstone for the whole row would also
		// hide cells that are written later with older timestamps.
		if marked {
			return row.Liveness{Timestamp: ours.Liveness.Timestamp, TTL: row.ExpiredTTL, Expiry: m.now}
		}
	// A client's INSERT has stored the real marker here since the row was read, so no marker needs to be guessed.
	case !marked && stored.IsLive(m.now) && !m.cover.Deletes(stored.Timestamp):
	case len(theirs.Cells) == 0 && !marked,
		len(theirs.Cells) > 0 && m.originDecides && ours == nil, // a new row; the next line is for a row that may have been deleted and reinserted
		len(theirs.Cells) > 0 && m.originDecides && marked && replaced > 0 && replaced == len(ours.Cells) && ours.Liveness.Expiry != theirs.Liveness.Expiry:
		l := theirs.Liveness
		l.Timestamp = max(l.Timestamp, m.cover.Timestamp+1, stored.Timestamp+1)
		return l
	}
	return row.NoLiveness
}

// This method prepares the origin's cell c to replace this cluster's cell "old", which may be nil, and returns the prepared cell. If the
// origin reports no timestamps for the column, the method chooses a timestamp that beats the old cell.
func (m *reconciler) successor(col *schema.Column, old *row.Cell, c row.Cell) row.Cell {
	if m.unstamped[c.Column] && m.originDecides {
		c.Timestamp = max(c.Timestamp, m.newest(col, &c)+1)
	} else if m.unstamped[c.Column] && old != nil { // raise the timestamp by only 1, so that any newer write wins
		c.Timestamp = old.Timestamp + 1
	}
	return c
}

// isBuried reports whether a counter has a cell tombstone in this cluster. Such a tombstone hides all increments of the counter.
func (m *reconciler) isBuried(col *schema.Column) bool {
	c := m.stored.Cell(col.ID)
	return c != nil && c.IsTombstone() && !m.cover.Deletes(c.Timestamp)
}

// pullCounters adds to b the changes that make this cluster's counters equal to the origin's counters. A tombstone on a single counter
// would hide all later increments of that counter. So to remove a counter, or such a tombstone, pullCounters deletes the whole row and
// then writes the other counters again.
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
		// A client has deleted this counter in both clusters, so its tombstone is written again.
		case anew && m.isBuried(col):
			b.cell(row.Cell{Column: col.ID, Timestamp: deleted + 1, Local: m.now})
		}
	}
}

// This method returns a counter cell that has the same total as the origin's cell c. The new cell's timestamp is later than the timestamp
// "deleted". The cell repeats the shards that this cluster stores, and one extra shard makes up the difference. So the total is the same
// whether or not a compaction drops the old cell.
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
