package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
)

const keyspace = "week"

// rowsPerPartition is the number of neighbouring keys that share a partition of the table plain.
const rowsPerPartition = 4

// tables is the model of the keyspace.
type tables struct {
	// plain gets writes, deletions of rows and partitions, and batches, and has storage-attached indexes; viewed has a view
	// and a classic index; locks gets conditional writes, which also append their value to a list.
	plain, viewed, locks, counters *history
	// grace is gc_grace_seconds of plain and locks. Views need a long one, or their pending updates expire.
	grace int
	// readRepair is NONE in some weeks, so that the checks leave stale replicas stale.
	readRepair string
	// marked says that the week has a table of marked rows too.
	marked bool
}

func newTables(grace int, readRepair string) *tables {
	return &tables{newHistory("plain"), newHistory("viewed"), newHistory("locks"), newHistory("counters"), grace, readRepair, false}
}

func (t *tables) all() []*history { return []*history{t.plain, t.viewed, t.locks, t.counters} }

// create returns the statements that create a table. Each may be repeated.
func (t *tables) create(h *history) []string {
	table := "CREATE TABLE IF NOT EXISTS week." + h.name
	switch h {
	case t.plain:
		return []string{
			fmt.Sprintf("%s (p int, k int, v int, e vector<float, 2>, PRIMARY KEY (p, k)) WITH gc_grace_seconds = %d AND read_repair = '%s'", table, t.grace, t.readRepair),
			"CREATE INDEX IF NOT EXISTS ranged ON week.plain (v) USING 'sai'", "CREATE INDEX IF NOT EXISTS near ON week.plain (e) USING 'sai'",
		}
	case t.locks:
		return []string{fmt.Sprintf("%s (k int PRIMARY KEY, v int, l list<int>) WITH gc_grace_seconds = %d", table, t.grace)}
	case t.counters:
		return []string{table + " (k int PRIMARY KEY, v counter)"}
	}
	return []string{
		table + " (k int PRIMARY KEY, v int, tag int)",
		"CREATE INDEX IF NOT EXISTS tagged ON week.viewed (tag)",
		"CREATE MATERIALIZED VIEW IF NOT EXISTS week.by_value AS SELECT * FROM week.viewed WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k)",
	}
}

// drop returns the statements that drop a table.
func (t *tables) drop(h *history) []string {
	if h == t.viewed {
		return []string{"DROP MATERIALIZED VIEW IF EXISTS week.by_value", "DROP TABLE IF EXISTS week.viewed"}
	}
	return []string{"DROP TABLE IF EXISTS week." + h.name}
}

// qualified puts the keyspace before a table's name that has none.
func qualified(table string) string {
	if strings.Contains(table, ".") {
		return table
	}
	return keyspace + "." + table
}

// scanLists reads the lists of the table locks. Values only grow, so a list must ascend to the value of its row.
// A write that was not acknowledged may show its value without its element: as in Cassandra, a read repair sends only the
// columns that its read has asked for.
func scanLists(s session, address string, level cql.Consistency, h *history) (*fault, error) {
	since := h.acknowledged()
	rows, err := s.query(address, level, "SELECT k, v, l FROM week.locks")
	for _, r := range rows {
		if list := r[2:]; !slices.IsSorted(list) || list[len(list)-1] != r[1] && !h.isLater(since, r[0], r[1]) {
			return where(faultf(wrong, "locks: key %d is %d, and its list is %v", r[0], r[1], list), "a scan", level, address), nil
		}
	}
	return nil, err
}

// scan reads all rows of a table, or of its view or index, and compares them with the history.
func scan(s session, address string, level cql.Consistency, from string, h *history, since mark) (*fault, error) {
	rows, err := s.query(address, level, "SELECT k, v FROM "+qualified(from))
	if err != nil {
		return nil, err
	}
	pairs := make([][2]int, len(rows))
	for i, r := range rows {
		pairs[i] = [2]int(r)
	}
	return where(h.judgeAll(since, pairs), "a scan of "+from, level, address), nil
}

// lookUp reads one row and compares it with the history.
func lookUp(s session, address string, level cql.Consistency, h *history, key int) (*fault, error) {
	text := fmt.Sprintf("SELECT v FROM week.%s WHERE k = %d", h.name, key)
	if h.name == "plain" {
		text += fmt.Sprint(" AND p = ", key/rowsPerPartition)
	}
	since, got := h.acknowledged(), absent
	rows, err := s.query(address, level, text)
	if err != nil {
		return nil, err
	}
	if len(rows) > 0 {
		got = rows[0][0]
	}
	return where(h.judge(since, key, got), "a read", level, address), nil
}

// where adds to a fault, which may be nil, how it was seen.
func where(f *fault, how string, level cql.Consistency, address string) *fault {
	if f == nil {
		return nil
	}
	return faultf(f.kind, "%s, in %s at %v through %s", f.text, how, level, address)
}
