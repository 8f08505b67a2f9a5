package backdated

import (
	"encoding/binary"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/system"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// open returns a log whose clock reads the given microseconds. The tests take the log's own table for the written one.
func open(t testing.TB, now *int64) *Log {
	l := &Log{Partitioner: token.Murmur3{}, Now: func() time.Time { return time.UnixMicro(*now) }}
	for _, k := range system.Keyspaces() {
		for _, table := range k.SortedTables() {
			if table.Name == TableName {
				l.Table = table
			}
		}
	}
	var err error
	l.Engine, err = storage.Open("data", storage.Options{FS: vfs.NewMem(), SegmentSize: 64 << 10})
	must(t, err)
	t.Cleanup(func() { must(t, l.Engine.Close()) })
	_, err = l.Engine.Replay(schema.SnapshotOf(l.Table))
	must(t, err)
	return l
}

func number(n int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(n)) }

func rowAt(clustering int, timestamp int64) *row.Row {
	return &row.Row{Clustering: [][]byte{number(clustering)}, Liveness: row.Liveness{Timestamp: timestamp, Expiry: row.NoLocal}}
}

// rows returns a mutation with some rows and a static row, all with the timestamp 5.
func rows(l *Log, key, count int) *request.Mutation {
	var b request.Builder
	b.Reset(l.Table, number(key), l.Partitioner.Token(number(key)))
	for i := range count {
		r := rowAt(i, 5)
		b.Row(r.Clustering)
		b.Liveness(r.Liveness)
	}
	b.Static()
	b.Cell(row.Cell{Column: 1, Timestamp: 5, Local: row.NoLocal})
	return new(b.Mutation())
}

func has(t *testing.T, l *Log, since int64, key int, r *row.Row) bool {
	t.Helper()
	got, err := l.Since(t.Context(), since, l.Table.ID, number(key), r)
	must(t, err)
	return len(got) > 0
}

// TestSince records more rows than fit into a commit log segment. An entry must match nothing but its own row and timestamp.
func TestSince(t *testing.T) {
	l := open(t, new(int64(100)))
	must(t, l.Add(rows(l, 1, 5000), 50))
	must(t, l.Add(rows(l, 2, 1), 5))
	static := &row.Row{Liveness: row.NoLiveness, Cells: []row.Cell{{Timestamp: 5, Local: row.NoLocal}}}
	for name, right := range map[string]bool{
		"the last row":           has(t, l, 100, 1, rowAt(4999, 5)),
		"the static row":         has(t, l, 100, 1, static),
		"after a later repair":   !has(t, l, 101, 1, rowAt(0, 5)),
		"another row":            !has(t, l, 100, 1, rowAt(5000, 5)),
		"another timestamp":      !has(t, l, 100, 1, rowAt(0, 6)),
		"a write that is recent": !has(t, l, 100, 2, rowAt(0, 5)),
	} {
		if !right {
			t.Errorf("wrong answer for: %s", name)
		}
	}
}

// TestSweep checks that entries stay until they are spread, and then leave no file behind.
func TestSweep(t *testing.T) {
	var now int64
	l := open(t, &now)
	for now = 1000; now < 2000; now++ {
		must(t, l.Add(rows(l, int(now), 1), 50))
	}
	for _, c := range []struct {
		spread int64
		kept   []bool
	}{{1100, []bool{true, true}}, {1900, []bool{false, true}}, {2000, []bool{false, false}}} {
		must(t, l.Sweep(t.Context(), func(schema.UUID) int64 { return c.spread }))
		if got := []bool{has(t, l, 50, 1000, rowAt(0, 5)), has(t, l, 50, 1900, rowAt(0, 5))}; !slices.Equal(got, c.kept) {
			t.Errorf("with all spread before %d, the entries of 1000 and 1900 are kept: %v", c.spread, got)
		}
	}
	live, err := l.Engine.Live(l.Table.ID)
	must(t, err)
	defer live.Release()
	if len(live.Files) > 0 {
		t.Errorf("%d SSTables are left", len(live.Files))
	}
}
