package storage

import (
	"math"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/row"
)

// expiringAt returns a cell that is written in the second 100, and expires in the given one.
func expiringAt(column schema.ColumnID, value int, at, expiry int64) row.Cell {
	return row.Cell{Column: column, Value: int32Value(value), Timestamp: at, TTL: int32(expiry - 100), Local: expiry}
}

// TestTieSurvivesCompaction overwrites an expiring key of a view at the same timestamp. The table then compacts only the expired loser.
func TestTieSurvivesCompaction(t *testing.T) {
	r := newViewRig(t, Options{}, "byv", "all")
	r.set(1, expiringAt(columnV, 1, 1, 103))
	mustFlush(t, r.e)
	first := r.e.tables.Get(r.base.ID).Current().Files()[0].Descriptor().String()
	r.set(1, expiringAt(columnV, 2, 1, 2*viewNow))
	mustFlush(t, r.e)
	r.now.Add(5)
	errorsOf(t, r.e.Compactions().UserDefined(t.Context(), r.base.ID, []string{first}))
	r.want(1)
}

// TestExpiredCellOfViewLosesTie compacts a view with an expired cell, and then writes that cell again with the same timestamp.
func TestExpiredCellOfViewLosesTie(t *testing.T) {
	for wait, valueBytes := range map[int64]int{5: 4, 4000: 0} {
		unrepaired := func(*schema.Table) compaction.Limit { return compaction.Limit{From: 2} }
		r := newViewRig(t, Options{Compaction: CompactionOptions{PurgeLimit: unrepaired}}, "all")
		view := r.base.Views[0]
		r.set(1, expiringAt(columnW, 1, 1, 103))
		r.now.Add(wait)
		r.compact(view)
		r.want(0)
		it, err := r.e.Read(t.Context(), everythingOf(view))
		errorsOf(t, err)
		if !it.NextPartition() || len(it.NextRow().Cells[0].Value) != valueBytes {
			t.Errorf("after %d s, the view does not have an expired value of %d bytes", wait, valueBytes)
		}
		it.Close()
		r.set(1, expiringAt(columnW, 2, 1, 9000))
		r.want(1)
	}
}

// TestHiddenUpdateAsksForCheck has the shortest histories in which a view differs, and similar ones in which it does not.
func TestHiddenUpdateAsksForCheck(t *testing.T) {
	key := func(value int, at int64) row.Cell { return number(columnV, value, at) }
	value, erased := number(columnW, 7, 2), row.Cell{Column: columnW, Timestamp: 4, Local: 100}
	for _, c := range []struct {
		name string
		// The table purges its tombstones between these writes.
		before, after []row.Cell
		differs       bool
	}{
		{"a write below a purged tombstone", []row.Cell{key(1, 1), erased}, []row.Cell{value}, true},
		{"the same while the row is away", []row.Cell{key(1, 1), erased, key(2, 5)}, []row.Cell{value, key(1, 6)}, true},
		{"a key returns at its timestamp", nil, []row.Cell{key(1, 1), key(2, 1), expiringAt(columnV, 1, 1, 9000)}, true},
		{"a value is erased while its row is away", []row.Cell{key(1, 1), value, key(2, 3), erased}, []row.Cell{key(1, 5)}, true},
		{"an old write to another column", []row.Cell{key(1, 1), erased}, []row.Cell{number(columnX, 7, 2)}, false},
		{"an old row gets a new key", []row.Cell{key(1, 1), number(columnX, 7, 2), erased}, []row.Cell{key(2, 5), key(1, 6)}, false},
		{"a write is repeated", nil, []row.Cell{expiringAt(columnV, 1, 1, 9000), expiringAt(columnV, 1, 1, 9001)}, false},
	} {
		shared := func(*schema.Table) compaction.Limit { return compaction.Limit{From: math.MaxInt64, Shared: true} }
		r := newViewRig(t, Options{Compaction: CompactionOptions{PurgeLimit: shared}}, "byv")
		purged, doubted := row.NoTimestamp, false
		r.e.SetHooks(Hooks{
			Purging: func(_ *schema.Table, timestamp int64) error {
				purged = timestamp
				return nil
			},
			PurgeMark: func(*schema.Table) int64 { return purged },
			DoubtView: func(*schema.Table) { doubted = true },
		})
		for _, cell := range c.before {
			r.set(1, cell)
		}
		mustFlush(t, r.e)
		errorsOf(t, r.e.Compactions().ForceKeys(t.Context(), r.base.ID, token.Murmur3{}, [][]byte{int32Value(1)}))
		for _, cell := range c.after {
			r.set(1, cell)
		}
		view := r.base.Views[0]
		differs := !slices.Equal(rowsOf(t, r.e, view), shouldShow(view, rowsOf(t, r.e, r.base)))
		if differs != c.differs || doubted != c.differs {
			t.Errorf("%s: the view differs: %t, and a check is asked for: %t", c.name, differs, doubted)
		}
	}
}
