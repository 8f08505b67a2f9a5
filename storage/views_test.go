package storage

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// viewOf returns a view of base with the named columns. The first is the partition key, the next keys-1 are clustering
// columns.
func viewOf(base *schema.Table, name string, keys int, columns ...string) *schema.Table {
	var cols []col
	for i, n := range columns {
		kind := schema.Regular
		if i == 0 {
			kind = schema.PartitionKey
		} else if i < keys {
			kind = schema.Clustering
		}
		cols = append(cols, col{n, kind, base.ByName[n].Type, false})
	}
	t := newTable(name, cols...)
	t.ByID = map[schema.ColumnID]*schema.Column{}
	t.View = &schema.View{Base: base.ID, BaseName: base.Name, All: len(columns) == len(base.ByName)}
	for n, c := range t.ByName {
		c.ID = base.ByName[n].ID
		t.ByID[c.ID] = c
		t.View.Strict = t.View.Strict || c.IsPrimaryKey() && !base.ByName[n].IsPrimaryKey()
	}
	slices.SortFunc(t.Regular, func(a, b *schema.Column) int { return cmp.Compare(a.ID, b.ID) })
	t.NextColumn, t.Options = base.NextColumn, base.Options
	return t
}

// viewedTables returns a table with three views: one keyed by a regular column, one with all columns, and one with one
// of three columns.
func viewedTables(grace int32) (base *schema.Table, all []*schema.Table) {
	base = newTable("base", col{"p", schema.PartitionKey, types.TInt, false}, col{"c", schema.Clustering, types.TInt, false},
		col{"v", schema.Regular, types.TInt, false}, col{"w", schema.Regular, types.TInt, false}, col{"x", schema.Regular, types.TInt, false})
	base.Options.GCGraceSeconds = grace
	base.Views = []*schema.Table{
		viewOf(base, "all", 2, "c", "p", "v", "w", "x"), viewOf(base, "byv", 3, "v", "p", "c", "w", "x"), viewOf(base, "part", 2, "c", "p", "v"),
	}
	return base, append([]*schema.Table{base}, base.Views...)
}

// rowsOf returns each live row of a table as "p=1 c=2 v=3@4", with columns ordered by name.
func rowsOf(t testing.TB, e *Engine, table *schema.Table) []string {
	t.Helper()
	it, err := e.Read(context.Background(), everythingOf(table))
	if err != nil {
		t.Fatal(err)
	}
	it = row.LiveFilter(it, table, viewNow)
	defer it.Close()
	var out []string
	for it.NextPartition() {
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			parts := []string{fmt.Sprintf("%s=%d", table.PartitionKey[0].Name, types.Int32(it.Key()))}
			for i, c := range table.Clustering {
				parts = append(parts, fmt.Sprintf("%s=%d", c.Name, types.Int32(r.Clustering[i])))
			}
			for i := range r.Cells {
				c := &r.Cells[i]
				parts = append(parts, fmt.Sprintf("%s=%d@%d", table.ByID[c.Column].Name, types.Int32(c.Value), c.Timestamp))
			}
			slices.Sort(parts)
			out = append(out, strings.Join(parts, " "))
		}
	}
	if err := it.Err(); err != nil {
		t.Fatal(err)
	}
	slices.Sort(out)
	return out
}

// viewNow is a time in seconds, later than all deletions in these tests and earlier than the system clock.
const viewNow = 1000

// shouldShow returns the rows that a view must have for the given base rows.
func shouldShow(view *schema.Table, base []string) []string {
	var out []string
	for _, r := range base {
		var parts []string
		keys := 0
		for p := range strings.FieldsSeq(r) {
			name, value, _ := strings.Cut(p, "=")
			c := view.ByName[name]
			if c == nil {
				continue
			}
			if c.IsPrimaryKey() {
				value, _, _ = strings.Cut(value, "@")
				keys++
			}
			parts = append(parts, name+"="+value)
		}
		if keys == 1+len(view.Clustering) {
			out = append(out, strings.Join(parts, " "))
		}
	}
	slices.Sort(out)
	return out
}

// viewWriter makes random mutations of a base table.
type viewWriter struct {
	r     *rand.Rand
	base  *schema.Table
	clock int64
	late  bool // timestamps are not ascending
}

func (w *viewWriter) timestamp() int64 {
	w.clock++
	if w.late {
		return w.clock - w.r.Int64N(30)
	}
	return w.clock
}

func (w *viewWriter) mutation() request.Mutation {
	var b request.Builder
	key := int32Value(w.r.IntN(2))
	b.Reset(w.base, key, token.Murmur3{}.Token(key))
	at := w.timestamp()
	deleted := row.Deletion{Timestamp: at, Local: 1}
	switch n := w.r.IntN(20); n {
	case 0:
		b.DeletePartition(deleted)
		return b.Mutation()
	case 1, 2:
		from := w.r.IntN(5)
		b.DeleteRange(row.Slice{
			Start: row.Bound{Values: [][]byte{int32Value(from)}, Inclusive: w.r.IntN(2) == 0},
			End:   row.Bound{Values: [][]byte{int32Value(from + w.r.IntN(3))}, Inclusive: true},
		}, deleted)
		return b.Mutation()
	}
	b.Row([][]byte{int32Value(w.r.IntN(5))})
	if w.r.IntN(6) == 0 {
		b.DeleteRow(deleted)
		return b.Mutation()
	}
	if w.r.IntN(2) == 0 {
		b.Liveness(row.Liveness{Timestamp: at, Expiry: row.NoLocal})
	}
	for id := schema.ColumnID(3); id <= 5; id++ {
		switch w.r.IntN(5) {
		case 0:
			b.Cell(row.Cell{Column: id, Timestamp: at, Local: 1})
		case 1, 2:
			b.Cell(number(id, w.r.IntN(3), at))
		}
	}
	return b.Mutation()
}

// TestViews writes at random to a table with views, with flushes, compactions and restarts in between. After each write
// the views must match the table's rows, including timestamps.
func TestViews(t *testing.T) {
	harness.Tier2(t)
	for seed := range uint64(60) {
		w := &viewWriter{r: rand.New(rand.NewPCG(seed, 1)), late: seed%2 == 0}
		base, all := viewedTables(math.MaxInt32) // gc_grace_seconds prevents purging, which could reveal older data
		w.base = base
		fs := vfs.NewMem()
		e, _ := mustOpen(t, "data", Options{FS: fs}, all...)
		for step := range 150 {
			ms := make([]request.Mutation, 1+w.r.IntN(3))
			for i := range ms {
				ms[i] = w.mutation()
			}
			mustApply(t, e, ms...)
			switch w.r.IntN(30) {
			case 0, 1:
				if err := e.Flush(context.Background()); err != nil {
					t.Fatal(err)
				}
			case 2:
				for _, x := range all {
					if err := e.Compactions().Major(context.Background(), x.ID, false); err != nil {
						t.Fatal(err)
					}
				}
			case 3:
				if err := e.Close(); err != nil {
					t.Fatal(err)
				}
				e, _ = mustOpen(t, "data", Options{FS: fs}, all...)
			}
			is := rowsOf(t, e, base)
			for _, v := range base.Views {
				if v.Name == "part" && w.late {
					continue // as in Cassandra: a row kept alive by a column that is not in the view may hide older data in the view
				}
				if got, want := rowsOf(t, e, v), shouldShow(v, is); !slices.Equal(got, want) {
					t.Fatalf("seed %d, step %d: view %s shows\n%s\nand not\n%s\nof\n%s", seed, step, v.Name, strings.Join(got, "\n"), strings.Join(want, "\n"), strings.Join(is, "\n"))
				}
			}
		}
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// TestViewsOfManyWriters runs several writers on the same few rows while another goroutine truncates the table. When
// they have finished, the views must match. It repeats this several times.
func TestViewsOfManyWriters(t *testing.T) {
	base, all := viewedTables(math.MaxInt32)
	e, _ := mustOpen(t, "", Options{}, all...)
	e.SetViewRouter(func(_ token.Token, changes []request.Mutation) ([]request.Mutation, func()) {
		runtime.Gosched() // let others run between the read and the write
		return changes, nil
	})
	var clock atomic.Int64
	for round := range uint64(20) {
		var wg sync.WaitGroup
		for id := range uint64(4) {
			wg.Go(func() {
				r := rand.New(rand.NewPCG(id, round))
				for range 200 {
					mustApply(t, e, put(base, int32Value(r.IntN(2)), [][]byte{int32Value(1)}, number(schema.ColumnID(3+r.IntN(2)), r.IntN(1<<30), clock.Add(1))))
				}
			})
		}
		wg.Go(func() {
			for range 10 {
				if err := e.Truncate(base.ID, nil); err != nil {
					t.Error(err)
				}
				runtime.Gosched()
			}
		})
		wg.Wait()
		is := rowsOf(t, e, base)
		for _, v := range base.Views {
			if got, want := rowsOf(t, e, v), shouldShow(v, is); !slices.Equal(got, want) {
				t.Fatalf("round %d: view %s shows %q and not %q", round, v.Name, got, want)
			}
		}
	}
}

// TestViewsArePurged checks that nothing remains of a row that left a view, once its expired marker is older than
// gc_grace_seconds.
func TestViewsArePurged(t *testing.T) { synctest.Test(t, viewsArePurged) }

func viewsArePurged(t *testing.T) {
	base, all := viewedTables(0)
	e, _ := mustOpen(t, "data", Options{FS: vfs.NewMem()}, all...)
	write := func(cells ...row.Cell) {
		for _, c := range cells {
			mustApply(t, e, put(base, int32Value(1), [][]byte{int32Value(1)}, c))
		}
	}
	write(number(3, 1, 10), number(4, 7, 20), number(3, 2, 30))
	if err := e.Flush(context.Background()); err != nil {
		t.Fatal(err)
	}
	byv := base.Views[1]
	count := func() (rows int) {
		it, err := e.Read(context.Background(), everythingOf(byv))
		if err != nil {
			t.Fatal(err)
		}
		defer it.Close()
		for it.NextPartition() {
			for it.NextRow() != nil {
				rows++
			}
		}
		return rows
	}
	if n := count(); n != 2 {
		t.Errorf("%d rows are stored before the compaction, and not 2", n)
	}
	time.Sleep(1100 * time.Millisecond) // gc_grace_seconds counts whole seconds
	if err := e.Compactions().Major(context.Background(), byv.ID, false); err != nil {
		t.Fatal(err)
	}
	if n := count(); n != 1 {
		t.Errorf("%d rows are stored after it, and not 1", n)
	}
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
}

// TestBuildView builds views of a table during concurrent writes.
func TestBuildView(t *testing.T) {
	for seed := range uint64(20) {
		base, all := viewedTables(math.MaxInt32)
		plain := *base
		plain.Views = nil
		w := &viewWriter{r: rand.New(rand.NewPCG(seed, 2)), base: &plain}
		e, _ := mustOpen(t, "", Options{}, &plain)
		write := func(n int) {
			for range n {
				mustApply(t, e, w.mutation())
			}
		}
		write(100)
		var wg sync.WaitGroup
		wg.Go(func() { write(300) })
		e.SetSchema(snapshotOf(all...))
		for _, v := range base.Views {
			wg.Go(func() {
				if err := e.BuildView(context.Background(), v.ID); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		is := rowsOf(t, e, base)
		for _, v := range base.Views {
			if got, want := rowsOf(t, e, v), shouldShow(v, is); !slices.Equal(got, want) {
				t.Fatalf("seed %d: view %s shows\n%s\nand not\n%s", seed, v.Name, strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		}
		if err := e.Close(); err != nil {
			t.Fatal(err)
		}
	}
}

// BenchmarkViewedWrite overwrites a value that is part of a view's primary key, in memory.
func BenchmarkViewedWrite(b *testing.B) {
	base, all := viewedTables(math.MaxInt32)
	base.Views = base.Views[1:2]
	e, _ := mustOpen(b, "", Options{}, all...)
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		if _, err := e.Apply([]request.Mutation{put(base, int32Value(i%1000), [][]byte{int32Value(1)}, number(3, i, int64(i)))}); err != nil {
			b.Fatal(err)
		}
	}
}

// TestViewUpdatesWaitForSync checks that no other node hears of a write that a power cut could still take back.
func TestViewUpdatesWaitForSync(t *testing.T) {
	var syncs atomic.Int64
	fs := &vfs.Faulty{FS: vfs.NewMem(), Hook: func(op vfs.Op, name string) error {
		if op == vfs.OpSync && strings.Contains(name, "commitlog") {
			runtime.Gosched()
			syncs.Add(1)
		}
		return nil
	}}
	base, all := viewedTables(math.MaxInt32)
	e, _ := mustOpen(t, "/d", Options{FS: fs, Sync: SyncBatch}, all...)
	defer e.Close()
	sent := 0
	e.SetViewRouter(func(_ token.Token, changes []request.Mutation) ([]request.Mutation, func()) {
		before := syncs.Load()
		return changes, func() {
			if sent++; syncs.Load() == before {
				t.Error("the updates are sent before the sync")
			}
		}
	})
	for i := range 20 {
		mustApply(t, e, put(base, int32Value(i), [][]byte{int32Value(1)}, number(3, i, 1)))
	}
	if sent == 0 {
		t.Error("no updates were sent")
	}
}
