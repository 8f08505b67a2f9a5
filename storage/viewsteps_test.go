package storage

import (
	"context"
	"errors"
	"fmt"
	"math"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/testutil/cputime"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// viewRig is an engine with the table of viewedTables and some of its views.
type viewRig struct {
	t    *testing.T
	e    *Engine
	fs   *vfs.Mem
	base *schema.Table
	now  atomic.Int64
	// routed, unless nil, sees all view updates, and returns those to write.
	routed func([]request.Mutation) []request.Mutation
}

func newViewRig(t *testing.T, o Options, views ...string) *viewRig {
	r := &viewRig{t: t, fs: vfs.NewMem()}
	r.base, _ = viewedTables(10)
	r.base.Views = slices.DeleteFunc(r.base.Views, func(v *schema.Table) bool { return !slices.Contains(views, v.Name) })
	r.now.Store(100)
	r.open(o)
	t.Cleanup(func() { errorsOf(t, r.e.Close()) })
	return r
}

func (r *viewRig) open(o Options) {
	o.FS, o.Compaction.Paused, o.Compaction.Now = r.fs, true, func() time.Time { return time.Unix(r.now.Load(), 0) }
	r.e, _ = mustOpen(r.t, "/d", o, append([]*schema.Table{r.base}, r.base.Views...)...)
	r.e.SetViewRouter(func(_ token.Token, changes []request.Mutation) ([]request.Mutation, func()) {
		if r.routed != nil {
			changes = r.routed(changes)
		}
		return changes, nil
	})
}

// set writes a cell of the row c in the partition 1.
func (r *viewRig) set(c int, cell row.Cell) {
	mustApply(r.t, r.e, put(r.base, int32Value(1), [][]byte{int32Value(c)}, cell))
}

func (r *viewRig) fill(rows int) {
	for c := range rows {
		r.set(c, number(columnV, c%3, 1))
	}
}

func (r *viewRig) compact(t *schema.Table) {
	mustFlush(r.t, r.e, t.ID)
	errorsOf(r.t, r.e.Compactions().Major(r.t.Context(), t.ID, false))
}

// want checks the number of rows in the table, and that the views match them.
func (r *viewRig) want(rows int) {
	r.t.Helper()
	is := rowsOf(r.t, r.e, r.base)
	if len(is) != rows {
		r.t.Errorf("the table has %d rows, and not %d", len(is), rows)
	}
	for _, v := range r.base.Views {
		if got, want := rowsOf(r.t, r.e, v), shouldShow(v, is); !slices.Equal(got, want) {
			r.t.Errorf("the view %s has %q, and not %q", v.Name, got, want)
		}
	}
}

func (r *viewRig) intentFiles() []string {
	names, err := r.fs.List("/d")
	errorsOf(r.t, err)
	return slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, "viewwrite") })
}

func rangeBelow(t *schema.Table, c int, at int64) request.Mutation {
	var b request.Builder
	b.Reset(t, int32Value(1), token.Murmur3{}.Token(int32Value(1)))
	b.DeleteRange(row.Slice{Start: row.All.Start, End: row.Bound{Values: [][]byte{int32Value(c)}}}, row.Deletion{Timestamp: at, Local: 100})
	return b.Mutation()
}

// TestViewUpdatesAreWhatChanges counts the view updates of writes. The table is flushed in the midst of each.
func TestViewUpdatesAreWhatChanges(t *testing.T) {
	r := newViewRig(t, Options{maxDerived: 2000}, "byv")
	r.fill(100)
	for _, c := range []struct {
		name          string
		write         request.Mutation
		updates, left int
	}{
		{"a range", rangeBelow(r.base, 10, 2), 10, 90},
		{"a longer range", rangeBelow(r.base, 15, 3), 5, 85},
		{"an older deletion", gone(r.base, 1, 0), 0, 85},
		{"an older value", kv(r.base, 1, 50, 7, 0), 0, 85},
		{"the partition", gone(r.base, 1, 4), 85, 0},
	} {
		updates := 0
		r.routed = func(changes []request.Mutation) []request.Mutation {
			if updates += len(changes); updates > 200 {
				t.Fatalf("%s: the write begins again and again", c.name)
			}
			mustApply(t, r.e, put(r.base.Views[0], int32Value(9), [][]byte{int32Value(9), int32Value(9)}, number(columnW, 1, 1)))
			mustFlush(t, r.e)
			return changes
		}
		if mustApply(t, r.e, c.write); updates != c.updates {
			t.Errorf("%s makes %d view updates, and not %d", c.name, updates, c.updates)
		}
		r.want(c.left)
	}
	if left := r.intentFiles(); len(left) > 0 {
		t.Errorf("%q are left", left)
	}
}

// TestViewsOfLargeRowTakeTurns checks that a write holds the update of only one view at a time, if those updates are large.
func TestViewsOfLargeRowTakeTurns(t *testing.T) {
	r := newViewRig(t, Options{maxDerived: 10}, "all", "byv", "part")
	most := 0
	r.routed = func(changes []request.Mutation) []request.Mutation {
		most = max(most, len(changes))
		return changes
	}
	if r.fill(1); most != 1 {
		t.Errorf("%d updates are held at once", most)
	}
	r.want(1)
}

// TestInterruptedDeletion refuses writes after the first step of a large deletion.
func TestInterruptedDeletion(t *testing.T) {
	restart := func(r *viewRig, o Options) {
		errorsOf(r.t, r.e.Close())
		r.open(o)
		r.e.CompleteWrites()
	}
	truncate := func(r *viewRig) {
		errorsOf(r.t, r.e.Truncate(r.base.ID, nil))
		r.e.taking.Store(true)
	}
	for name, c := range map[string]struct {
		then func(*viewRig)
		rows int
	}{
		"writes are accepted again": {func(r *viewRig) { r.e.taking.Store(true) }, 0},
		"restart":                   {func(r *viewRig) { restart(r, Options{}) }, 0},
		"truncation":                {func(r *viewRig) { truncate(r); r.fill(5) }, 5},
		"truncation and restart": {func(r *viewRig) {
			errorsOf(r.t, r.e.Truncate(r.base.ID, nil))
			restart(r, Options{})
			r.fill(5)
		}, 5},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newViewRig(t, Options{maxDerived: 500}, "byv")
				r.fill(50)
				steps := 0
				r.routed = func(changes []request.Mutation) []request.Mutation {
					if steps++; steps == 2 {
						r.e.taking.Store(false)
					}
					return changes
				}
				if _, err := r.e.Apply([]request.Mutation{gone(r.base, 1, 2)}); err == nil || cql.Unapplied(err) {
					t.Fatalf("the write ends with %v", err)
				}
				synctest.Wait()
				if table, view := len(rowsOf(t, r.e, r.base)), len(rowsOf(t, r.e, r.base.Views[0])); table != 50 || view == 50 {
					t.Fatalf("the table has %d rows, and its view %d", table, view)
				}
				c.then(r)
				time.Sleep(time.Minute)
				if r.want(c.rows); len(r.intentFiles()) > 0 {
					t.Errorf("%q are left", r.intentFiles())
				}
			})
		})
	}
}

// TestRefusedLargeWriteHasNoEffect checks that a write is not completed later if it was refused before its first step.
func TestRefusedLargeWriteHasNoEffect(t *testing.T) {
	r := newViewRig(t, Options{maxDerived: 500}, "byv")
	r.fill(50)
	r.routed = func(changes []request.Mutation) []request.Mutation {
		r.e.taking.Store(false)
		return changes
	}
	if _, err := r.e.Apply([]request.Mutation{gone(r.base, 1, 2)}); !errors.Is(err, ErrDrained) || len(r.intentFiles()) > 0 {
		t.Errorf("the write ends with %v, and leaves %q", err, r.intentFiles())
	}
	r.want(50)
}

// TestDamagedIntent checks that a node starts without an intent that it cannot read.
func TestDamagedIntent(t *testing.T) {
	r := newViewRig(t, Options{}, "byv")
	r.fill(3)
	errorsOf(t, errors.Join(r.e.Close(), vfs.WriteFile(r.fs, "/d/viewwrite-1.journal", []byte(strings.Repeat("damage", 9)))))
	if r.open(Options{}); len(r.intentFiles()) > 0 {
		t.Error("the file stays")
	}
	r.want(3)
}

// TestBusyViewPartitionLosesDeadRows checks that newer rows in a partition do not keep compaction from purging the rows that have left it.
func TestBusyViewPartitionLosesDeadRows(t *testing.T) {
	r := newViewRig(t, Options{}, "byv")
	view := r.base.Views[0]
	r.set(1, number(columnV, 1, 1))
	r.set(1, number(columnW, 7, 2))
	r.set(1, number(columnV, 2, 3))
	mustFlush(t, r.e)
	r.now.Add(20)
	r.set(2, number(columnV, 1, 4))
	errorsOf(t, r.e.Compactions().Major(t.Context(), view.ID, false))
	it, err := r.e.Read(t.Context(), &request.Read{Table: view, Keys: [][]byte{int32Value(1)}})
	if err != nil {
		t.Fatal(err)
	}
	defer it.Close()
	if !it.NextPartition() || types.Int32(it.NextRow().Clustering[1]) != 2 {
		t.Error("the row that has left is still stored")
	}
}

// TestCompactionKeepsRenewedViewRow compacts the cells of a view's row without its newest marker.
func TestCompactionKeepsRenewedViewRow(t *testing.T) {
	for _, marker := range []string{"in memory", "in an SSTable", "replaces the old one"} {
		r := newViewRig(t, Options{}, "byv")
		view := r.base.Views[0]
		r.set(1, number(columnW, 7, 1))
		r.set(1, row.Cell{Column: columnV, Value: int32Value(1), Timestamp: 2, TTL: 5, Local: 105})
		mustFlush(t, r.e)
		old := []string{r.e.tables.Get(view.ID).Current().Files()[0].Descriptor().String()}
		if r.set(1, number(columnV, 1, 3)); marker != "in memory" {
			mustFlush(t, r.e)
		}
		if marker == "replaces the old one" {
			errorsOf(t, r.e.Compactions().GarbageCollect(t.Context(), view.ID, compaction.ProvideCell, 1))
		} else {
			r.now.Add(20)
			errorsOf(t, r.e.Compactions().UserDefined(t.Context(), view.ID, old))
		}
		r.want(1)
	}
}

// TestErasedValueStaysOutOfView deletes a value while its row has another key in the view. Only the table purges the tombstone, and it does
// so before gc_grace_seconds have passed.
func TestErasedValueStaysOutOfView(t *testing.T) {
	r := newViewRig(t, Options{}, "byv")
	r.set(1, number(columnV, 1, 1))
	r.set(1, number(columnW, 7, 2))
	r.set(1, number(columnV, 2, 3))
	r.set(1, row.Cell{Column: columnW, Timestamp: 4, Local: 1})
	r.compact(r.base)
	r.set(1, number(columnV, 1, 5))
	r.want(1)
}

// TestViewRowExpiresWithItsTableRow deletes the column without a TTL that has kept a row alive, and that the view leaves out.
func TestViewRowExpiresWithItsTableRow(t *testing.T) {
	r := newViewRig(t, Options{}, "part")
	r.set(1, row.Cell{Column: columnW, Value: int32Value(1), Timestamp: 1, TTL: 5, Local: 105})
	r.set(1, number(columnX, 1, 2))
	r.want(1)
	r.set(1, row.Cell{Column: columnX, Timestamp: 3, Local: 100})
	r.want(0) // at viewNow
}

// TestRestoreOfViewUpdates restores a row's removal from a view that has a log record of its own, like an update from another node.
func TestRestoreOfViewUpdates(t *testing.T) {
	for second, rows := range map[int64]int{150: 1, 250: 0} {
		r := newViewRig(t, Options{}, "byv")
		errorsOf(t, r.e.Close())
		var segments []string
		r.open(Options{maxDerived: 1, Archive: func(_ context.Context, from, name string) error {
			segments = append(segments, "/"+name)
			return copyWhole(r.fs, from, "/"+name)
		}})
		r.set(1, number(columnV, 1, 100e6))
		r.now.Store(200)
		r.set(1, row.Cell{Column: columnV, Timestamp: 100e6 + 1, Local: 200})
		errorsOf(t, r.e.Drain(t.Context()))
		view := r.base.Views[0]
		to, _ := mustOpen(t, "/restored", Options{FS: r.fs, RestoreDespiteGaps: true}, view)
		_, err := to.Restore(t.Context(), pointAt(second*1e6), nil, named(segments))
		if got := rowsOf(t, to, view); err != nil || len(got) != rows {
			t.Errorf("at %d s the view has %q: %v", second, got, err)
		}
		errorsOf(t, to.Close())
	}
}

// TestReturningRow sends the updates of a view through their encoding, as to another node. A row returns to the view without a cell that it
// has left there. The view must delete that cell, unless the base replica may only have missed it.
func TestReturningRow(t *testing.T) {
	for away, want := range map[int64]string{5: "c=1 p=1 v=1 w=7@2", 20: "c=1 p=1 v=1"} {
		shared := func(*schema.Table) compaction.Limit { return compaction.Limit{From: math.MaxInt64, Shared: true} }
		from, to := newViewRig(t, Options{}, "byv"), newViewRig(t, Options{Compaction: CompactionOptions{PurgeLimit: shared}}, "byv")
		view := to.base.Views[0]
		from.routed = func(changes []request.Mutation) []request.Mutation {
			ms, err := request.DecodeMutations(request.EncodeMutations(nil, changes), func(schema.UUID) *schema.Table { return view })
			errorsOf(t, err)
			mustApply(t, to.e, ms...)
			return nil
		}
		from.set(1, number(columnV, 1, 1))
		mustApply(t, to.e, put(view, int32Value(1), [][]byte{int32Value(1), int32Value(1)}, number(columnW, 7, 2)))
		from.set(1, number(columnV, 2, 3))
		to.now.Add(away)
		from.set(1, number(columnV, 1, 4))
		if got := rowsOf(t, to.e, view); !slices.Equal(got, []string{want}) {
			t.Errorf("after %d s the view has %q, and not %q", away, got, want)
		}
	}
}

// TestLateWriteKeepsRowInView writes to columns that a view leaves out, with a timestamp below that of an earlier deletion.
func TestLateWriteKeepsRowInView(t *testing.T) {
	for _, late := range []int64{5, 15} {
		r := newViewRig(t, Options{}, "part")
		r.set(1, number(columnW, 1, 10))
		r.set(1, row.Cell{Column: columnW, Timestamp: 20, Local: 100})
		r.want(0)
		r.set(1, number(columnX, 1, late))
		r.want(1)
	}
}

// TestPurgeKeepsNoRowInView removes the last column of a row, after the table has purged a newer one that the view leaves out too.
func TestPurgeKeepsNoRowInView(t *testing.T) {
	r := newViewRig(t, Options{}, "part")
	r.set(1, number(columnW, 1, 98e6))
	r.set(1, number(columnX, 1, 99e6))
	r.set(1, row.Cell{Column: columnX, Timestamp: 100e6, Local: 100})
	r.now.Add(20)
	r.compact(r.base)
	r.set(1, row.Cell{Column: columnW, Timestamp: 120e6, Local: 120})
	r.want(0)
}

// BenchmarkViewGrowth shows how the time of one write grows with its rows, its keys, or the elements of its row.
func BenchmarkViewGrowth(b *testing.B) {
	base := newTable("base", col{"p", schema.PartitionKey, types.TInt, false}, col{"c", schema.Clustering, types.TInt, false},
		col{"v", schema.Regular, types.TInt, false}, col{"s", schema.Regular, types.SetOf(types.TInt, false), false})
	base.Views = []*schema.Table{viewOf(base, "byv", 3, "v", "p", "c", "s")}
	element := func(i int) request.Mutation {
		return put(base, int32Value(1), [][]byte{int32Value(1)}, row.Cell{Column: 4, Path: int32Value(i), Value: []byte{}, Timestamp: 1, Local: row.NoLocal})
	}
	each := func(n int, f func(int) request.Mutation) (ms []request.Mutation) {
		for i := range n {
			ms = append(ms, f(i))
		}
		return ms
	}
	for _, n := range []int{10_000, 100_000} {
		for name, c := range map[string]struct{ stored, timed []request.Mutation }{
			"rows":     {each(n, func(c int) request.Mutation { return kv(base, 1, c, c%100, 1) }), []request.Mutation{gone(base, 1, 2)}},
			"keys":     {nil, each(n, func(p int) request.Mutation { return gone(base, p, 2) })},
			"elements": {append(each(n, element), kv(base, 1, 1, 1, 1)), []request.Mutation{element(-1)}},
		} {
			b.Run(fmt.Sprint(name, "/", n), func(b *testing.B) {
				var used time.Duration
				for b.Loop() {
					b.StopTimer()
					e, _ := mustOpen(b, "/d", Options{FS: vfs.NewMem()}, base, base.Views[0])
					mustApply(b, e, c.stored...)
					mustFlush(b, e)
					runtime.GC()
					b.StartTimer()
					before := cputime.Used()
					mustApply(b, e, c.timed...)
					used += cputime.Used() - before
					b.StopTimer()
					errorsOf(b, e.Close())
					b.StartTimer()
				}
				b.ReportMetric(float64(used)/float64(b.N), "cpu-ns/op")
			})
		}
	}
}
