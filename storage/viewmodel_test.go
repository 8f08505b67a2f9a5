package storage

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestViewsEqualTheirTable draws histories of a table with a view of each shape. After each step, each view must show the values,
// timestamps and expiries that follow from the table's rows. TestModel judges the table itself.
func TestViewsEqualTheirTable(t *testing.T) {
	steps, histories := map[string]int{}, 0
	for seed := range harness.Seeds(t, harness.ByTier(10, 40, 1000)) {
		h := newViewHistory(t, seed, false)
		for range 60 {
			steps[h.step()]++
			h.check(h.e)
		}
		if len(h.doubted) > 0 {
			t.Fatalf("%s\nThe engine has asked for a check of a right view", strings.Join(h.log, "\n"))
		}
		if h.archived {
			steps["restore"]++
			h.restore()
		}
		errorsOf(t, h.e.Close())
		histories++
	}
	t.Logf("%d histories with the steps %v", histories, steps)
}

// TestNoViewDiffersUnnoticed draws unruly histories. A view may differ from its table only if the engine has asked for a check of that view.
func TestNoViewDiffersUnnoticed(t *testing.T) {
	histories, doubted, differed := 0, 0, 0
	for seed := range harness.Seeds(t, harness.ByTier(10, 40, 1000)) {
		h := newViewHistory(t, seed, true)
		wrong := map[*schema.Table]bool{}
		for range 60 {
			h.step()
			for _, v := range h.base.Views {
				if wrong[v] || needsOrder(v) {
					continue
				}
				text := h.difference(h.e, v)
				if text == "" {
					continue
				}
				if wrong[v] = true; !h.doubted[v.ID] {
					t.Fatalf("%s\n%s", strings.Join(h.log, "\n"), text)
				}
			}
		}
		errorsOf(t, h.e.Close())
		histories++
		doubted += min(len(h.doubted), 1)
		differed += min(len(wrong), 1)
	}
	t.Logf("%d histories, of which %d have asked for a check, and %d have had a difference", histories, doubted, differed)
}

// needsOrder reports whether a view is exact only if the timestamps of each row ascend.
func needsOrder(view *schema.Table) bool { return !view.View.All && !view.IsStrict() }

// The columns of the table in a viewHistory, after p and c.
const (
	columnV schema.ColumnID = 3 + iota
	columnW
	columnX
	columnSet
)

const historyGrace = 10

type viewHistory struct {
	t      *testing.T
	r      *rand.Rand
	base   *schema.Table
	tables []*schema.Table
	e      *Engine
	fs     *vfs.Mem
	log    []string

	// In a shuffled history, timestamps tie and go back by up to three seconds. The other flags describe the engine.
	shuffled, crowded, archived, replicated bool
	// An unruly history also takes the steps that the manual lists as limits of views. It is always shuffled, and never crowded.
	unruly        bool
	maxDerived    int
	rows          int // in a partition
	start, writes int64
	now           atomic.Int64
	// single, unless 0, is a timestamp that only one write has used, in the second singleAt.
	single, singleAt int64

	// doubted has the views for which the engine has asked for a check.
	doubted map[schema.UUID]bool
	// purged is the highest timestamp of the table's purged tombstones.
	purged atomic.Int64

	// strike, unless nil, is called before view updates are routed.
	strike   atomic.Pointer[func()]
	mu       sync.Mutex // guards segments, and changes of doubted and purged
	segments []string
}

func newViewHistory(t *testing.T, seed uint64, unruly bool) *viewHistory {
	r := rand.New(rand.NewPCG(seed, 0))
	h := &viewHistory{t: t, r: r, fs: vfs.NewMem(), start: 1_700_000_000, shuffled: r.IntN(2) == 0, crowded: r.IntN(4) == 0,
		archived: r.IntN(4) == 0, maxDerived: []int{0, 1, 100}[r.IntN(3)], rows: 1 + r.IntN(4)}
	h.unruly, h.doubted = unruly, map[schema.UUID]bool{}
	if unruly {
		h.shuffled, h.crowded, h.replicated = true, false, r.IntN(3) == 0
	}
	h.purged.Store(row.NoTimestamp)
	h.now.Store(h.start)
	number := func(name string) col { return col{name, schema.Regular, types.TInt, false} }
	b := newTable("base", col{"p", schema.PartitionKey, types.TInt, false}, col{"c", schema.Clustering, types.TInt, r.IntN(2) == 0},
		number("v"), number("w"), number("x"), col{"s", schema.Regular, types.SetOf(types.TInt, false), false})
	b.Options.GCGraceSeconds = historyGrace
	filtered := viewOf(b, "filtered", 3, "p", "w", "c", "v", "x", "s")
	filtered.View.Where = []schema.ViewTerm{{Filters: []schema.ViewFilter{{Column: 2, Op: uint8(request.OpGE), Value: int32Value(1)}}}}
	b.Views = []*schema.Table{
		viewOf(b, "turned", 2, "c", "p", "v", "w", "x", "s"), viewOf(b, "by_v", 3, "v", "p", "c", "w", "x", "s"),
		viewOf(b, "some_by_v", 3, "v", "p", "c", "w"), filtered,
	}
	if !h.shuffled || unruly { // these views are exact only if the timestamps of a row ascend
		b.Views = append(b.Views, viewOf(b, "some", 2, "c", "p", "v"), viewOf(b, "keys", 2, "c", "p"))
	}
	h.base, h.tables = b, append([]*schema.Table{b}, b.Views...)
	errorsOf(t, h.fs.MkdirAll("/archive"))
	h.open()
	return h
}

func (h *viewHistory) options() Options {
	return Options{FS: h.fs, SegmentSize: 64 << 10, maxDerived: h.maxDerived, Compaction: CompactionOptions{
		Paused: true, Throughput: -1, Now: func() time.Time { return time.Unix(h.now.Load(), 0) },
	}}
}

func (h *viewHistory) open() {
	o, fs := h.options(), h.fs
	if h.crowded {
		_, volume, _ := fs.Space("")
		o.Compaction.Paused = false
		o.scaled = scaledDisk{leastStripe: 64, space: func() (compaction.Space, error) { return compaction.Space{Total: 4 * volume, Refusing: true}, nil }}
	}
	if h.replicated {
		o.Compaction.PurgeLimit = func(*schema.Table) compaction.Limit { return compaction.Limit{From: math.MaxInt64, Shared: true} }
	}
	if h.archived {
		o.Archive = func(_ context.Context, from, name string) error {
			h.mu.Lock()
			defer h.mu.Unlock()
			h.segments = append(h.segments, path.Join("/archive", name))
			return copyWhole(fs, from, path.Join("/archive", name))
		}
	}
	h.e, _ = mustOpen(h.t, "/d", o, h.tables...)
	h.e.SetHooks(Hooks{
		Purging: func(t *schema.Table, timestamp int64) error {
			h.mu.Lock()
			defer h.mu.Unlock()
			if t.View == nil {
				h.purged.Store(max(h.purged.Load(), timestamp))
			}
			return nil
		},
		PurgeMark: func(*schema.Table) int64 { return h.purged.Load() },
		DoubtView: func(view *schema.Table) {
			h.mu.Lock()
			defer h.mu.Unlock()
			h.doubted[view.ID] = true
		},
	})
	h.e.SetViewRouter(func(_ token.Token, changes []request.Mutation) ([]request.Mutation, func()) {
		if strike := h.strike.Load(); strike != nil {
			(*strike)()
		}
		return changes, nil
	})
}

func (h *viewHistory) note(format string, args ...any) {
	h.log = append(h.log, fmt.Sprint(h.now.Load()-h.start, "s: ")+fmt.Sprintf(format, args...))
}

// timestamp draws the timestamp of a write. Unless the history is unruly, a write with a TTL ties with at most one other write. In a crowded
// history they are in the same second, because a compaction may be running.
func (h *viewHistory) timestamp(ttl int32) int64 {
	h.writes += 2
	switch now := h.now.Load(); {
	case !h.shuffled:
		return now*1e6 + h.writes
	case h.unruly && h.r.IntN(8) == 0: // older than purged tombstones
		return (now - h.r.Int64N(10*historyGrace)) * 1e6
	case h.unruly && h.r.IntN(3) == 0: // the same for many seconds
		return now / (3 * historyGrace) * (3 * historyGrace) * 1e6
	case h.single/1e6 > now-historyGrace && (!h.crowded || h.singleAt == now) && h.r.IntN(2) == 0:
		at := h.single
		h.single = 0
		return at
	case !h.unruly && (ttl > 0 || h.r.IntN(4) == 0):
		h.single, h.singleAt = (now-h.r.Int64N(4))*1e6+10+h.writes, now
		return h.single
	default:
		return (now-h.r.Int64N(4))*1e6 + h.r.Int64N(2)
	}
}

func (h *viewHistory) mutation() request.Mutation {
	var b request.Builder
	p, c, now, ttl := h.r.IntN(2), h.r.IntN(h.rows), h.now.Load(), []int32{0, 0, 0, 3, 20, 60}[h.r.IntN(6)]
	b.Reset(h.base, int32Value(p), token.Murmur3{}.Token(int32Value(p)))
	at, expiry := h.timestamp(ttl), row.NoLocal
	if ttl > 0 {
		expiry = now + int64(ttl)
	}
	deleted, did := row.Deletion{Timestamp: at, Local: now}, ""
	switch kind := h.r.IntN(30); kind {
	case 0:
		b.DeletePartition(deleted)
		did = " delete the partition"
	case 1, 2:
		bound := func(c int) row.Bound {
			return row.Bound{Values: [][]byte{int32Value(c)}[:h.r.IntN(2)], Inclusive: true}
		}
		s := row.Slice{Start: bound(c), End: bound(h.r.IntN(h.rows))}
		s.End.Inclusive = len(s.End.Values) == 0 || h.r.IntN(2) == 0
		b.DeleteRange(s, deleted)
		did = fmt.Sprint(" delete ", s)
	case 3:
		b.Row([][]byte{int32Value(c)})
		b.DeleteRow(deleted)
		did = " delete the row"
	default:
		if b.Row([][]byte{int32Value(c)}); kind < 10 {
			b.Liveness(row.Liveness{Timestamp: at, TTL: ttl, Expiry: expiry})
			did = " insert"
		}
		for range 1 + h.r.IntN(2) {
			cell := row.Cell{Column: columnV + schema.ColumnID(h.r.IntN(4)), Value: int32Value(h.r.IntN(2)), Timestamp: at, TTL: ttl, Local: expiry}
			if cell.Column == columnSet {
				if cell.Path, cell.Value = cell.Value, []byte{}; h.r.IntN(3) == 0 {
					b.DeleteComplex(columnSet, row.Deletion{Timestamp: at - 1, Local: now})
					did += " clear s"
				}
			}
			if h.r.IntN(5) < 2 {
				cell.Value, cell.TTL, cell.Local = nil, 0, now
			}
			b.Cell(cell)
			did += fmt.Sprintf(" %s%x=%x/%d", h.base.ByID[cell.Column].Name, cell.Path, cell.Value, cell.TTL)
		}
	}
	h.note("p=%d c=%d%s, at %d with the TTL %d", p, c, did, at-h.start*1e6, ttl)
	return b.Mutation()
}

func (h *viewHistory) write() error {
	ms := []request.Mutation{h.mutation()}
	for h.r.IntN(4) == 0 {
		ms = append(ms, h.mutation())
	}
	_, err := h.e.Apply(ms)
	return err
}

// writeWith writes, and calls f once in the midst of the write, or else after it.
func (h *viewHistory) writeWith(f func()) error {
	once, left := sync.OnceFunc(f), h.r.IntN(4)
	h.strike.Store(new(func() {
		if left--; left < 0 {
			once()
		}
	}))
	err := h.write()
	h.strike.Store(nil)
	once()
	return err
}

// step takes a step, and returns its name.
func (h *viewHistory) step() (name string) {
	ctx, t := h.t.Context(), h.tables[h.r.IntN(2)*h.r.IntN(len(h.tables))]
	defer func() { h.note("%s (%s)", name, t.Name) }()
	switch n := h.r.IntN(100); {
	case n < 45:
		errorsOf(h.t, h.write())
		return "write"
	case n < 58:
		if h.now.Add(1 + h.r.Int64N(2*historyGrace)); h.r.IntN(20) == 0 {
			h.now.Add(3600) // views drop the values of expired cells only after an hour
		}
		return "wait"
	case n < 72:
		mustFlush(h.t, h.e)
		return "flush"
	case n < 75 && h.unruly:
		mustFlush(h.t, h.e, t.ID)
		errorsOf(h.t, h.e.Compactions().ForceKeys(ctx, t.ID, token.Murmur3{}, [][]byte{int32Value(0), int32Value(1)}))
		return "purge early"
	case n < 80:
		mustFlush(h.t, h.e, t.ID)
		errorsOf(h.t, h.e.Compactions().Major(ctx, t.ID, false))
		return "compact a table"
	case n < 88:
		for _, t := range h.tables {
			h.compactSome(t)
		}
		return "compact some SSTables"
	case n < 90:
		for _, t := range h.tables {
			errorsOf(h.t, h.e.Compactions().GarbageCollect(ctx, t.ID, compaction.ProvideRow+compaction.Provide(h.r.IntN(2)), 1))
		}
		return "collect garbage"
	case n < 93:
		err := h.writeWith(func() { h.e.taking.Store(false) })
		h.e.taking.Store(true)
		return h.goOn("refuse", err)
	case h.archived: // the other steps would leave gaps in the archive
		errorsOf(h.t, h.writeWith(func() { mustFlush(h.t, h.e) }))
		return "flush during a write"
	case n < 98:
		return h.crash()
	case t.View == nil:
		errorsOf(h.t, h.writeWith(func() { errorsOf(h.t, h.e.Truncate(t.ID, nil)) }))
		return "truncate"
	default:
		errorsOf(h.t, errors.Join(h.e.Truncate(t.ID, nil), h.write(), h.e.BuildView(ctx, t.ID), h.e.Sync()))
		return "build a view"
	}
}

func (h *viewHistory) compactSome(t *schema.Table) {
	var ids []string
	for _, f := range h.e.tables.Get(t.ID).Current().Files() {
		if h.r.IntN(2) == 0 {
			ids = append(ids, f.Descriptor().String())
		}
	}
	if len(ids) == 0 {
		return
	}
	if err := h.e.Compactions().UserDefined(h.t.Context(), t.ID, ids); !h.crowded || !errors.Is(err, compaction.ErrGone) {
		errorsOf(h.t, err)
	}
}

func (h *viewHistory) crash() string {
	name, old := []string{"kill", "power cut"}[h.r.IntN(2)], h.fs
	errorsOf(h.t, h.writeWith(func() {
		if errorsOf(h.t, h.e.FlushLog()); name == "kill" {
			h.fs = old.KillClone()
		} else {
			h.fs = old.CrashClone(h.r)
		}
	}))
	errorsOf(h.t, h.e.Close())
	h.open()
	return h.goOn(name, nil)
}

// goOn writes again after a fault, and then completes the write that the fault has interrupted.
func (h *viewHistory) goOn(fault string, err error) string {
	_, interrupted := errors.AsType[interruptedError](err)
	if err != nil && !interrupted && !errors.Is(err, ErrDrained) {
		h.t.Fatal(err)
	}
	if interrupted || len(h.e.viewWrites.intents.Interrupted()) > 0 {
		fault += " between steps"
	}
	errorsOf(h.t, h.write())
	for _, w := range h.e.viewWrites.intents.Interrupted() {
		errorsOf(h.t, h.e.viewWrites.complete(w))
	}
	return fault
}

// restore restores the archive to a drawn second in a new engine.
func (h *viewHistory) restore() {
	errorsOf(h.t, h.e.Drain(h.t.Context()))
	to, _ := mustOpen(h.t, "/restored", h.options(), h.tables...)
	second := h.start + h.r.Int64N(h.now.Load()-h.start+2)
	h.note("restore to %d s", second-h.start)
	h.mu.Lock()
	defer h.mu.Unlock()
	_, err := to.Restore(h.t.Context(), archive.Point{Until: second * 1e6, Time: second * 1e6}, nil, named(h.segments))
	errorsOf(h.t, err)
	h.check(to)
	errorsOf(h.t, to.Close())
}

// shownRow holds the cells of a live row by column name, each as "value@timestamp-expiry". A key column has only its value.
type shownRow map[string][]string

func (h *viewHistory) read(e *Engine, t *schema.Table) (out []shownRow) {
	it, err := e.Read(h.t.Context(), everythingOf(t))
	if err != nil {
		h.t.Fatal(err)
	}
	it = row.LiveFilter(it, t, h.now.Load())
	defer it.Close()
	for it.NextPartition() {
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			shown := shownRow{t.PartitionKey[0].Name: {fmt.Sprint(types.Int32(it.Key()))}}
			for i, c := range t.Clustering {
				shown[c.Name] = []string{fmt.Sprint(types.Int32(r.Clustering[i]))}
			}
			for _, c := range r.Cells {
				name := t.ByID[c.Column].Name
				shown[name] = append(shown[name], fmt.Sprintf("%d@%d-%d", types.Int32(slices.Concat(c.Path, c.Value)), c.Timestamp-h.start*1e6, c.Local%1000))
			}
			out = append(out, shown)
		}
	}
	errorsOf(h.t, it.Err())
	return out
}

// project returns the rows that a view has for some rows, as sorted text.
func project(view *schema.Table, rows []shownRow) (out []string) {
	for _, r := range rows {
		selected, belongs := shownRow{}, view.View.Where == nil || r["c"][0] != "0"
		for name, c := range view.ByName {
			if selected[name] = r[name]; c.IsPrimaryKey() && r[name] != nil {
				value, _, _ := strings.Cut(r[name][0], "@")
				selected[name] = []string{value}
			}
			belongs = belongs && (r[name] != nil || !c.IsPrimaryKey())
		}
		if belongs {
			out = append(out, fmt.Sprint(selected))
		}
	}
	slices.Sort(out)
	return out
}

// difference describes how a view differs from its table, or returns "".
func (h *viewHistory) difference(e *Engine, v *schema.Table) string {
	shown := h.read(e, v)
	if got, want := project(v, shown), project(v, h.read(e, h.base)); !slices.Equal(got, want) || len(got) != len(shown) {
		return fmt.Sprintf("The view %s has\n%s\nand not\n%s", v.Name, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	return ""
}

func (h *viewHistory) check(e *Engine) {
	for _, v := range h.base.Views {
		if text := h.difference(e, v); text != "" {
			h.t.Fatalf("%s\n%s", strings.Join(h.log, "\n"), text)
		}
	}
}
