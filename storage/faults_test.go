package storage

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// fault makes the nth operation of a kind fail, or all from the nth on.
type fault struct {
	op     vfs.Op
	nth    int
	forth  bool
	err    error
	mu     sync.Mutex
	counts map[vfs.Op]int
	fired  string // the first file that it hit
	over   bool   // no more failures
}

// hook is installed in the file system.
func (f *fault) hook(op vfs.Op, name string) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.counts[op]++
	n := f.counts[op]
	if f.over || op != f.op || n < f.nth || n > f.nth && !f.forth {
		return nil
	}
	if f.fired == "" {
		f.fired = name
	}
	return f.err
}

func (f *fault) end() {
	f.mu.Lock()
	f.over = true
	f.mu.Unlock()
}

func (f *fault) hit() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.fired
}

// quickly returns a context with a short timeout, for calls that may keep failing.
func quickly() (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), 150*time.Millisecond)
}

// faulted is a world on a file system that fails.
type faulted struct {
	*world
	f *fault
	// unknown lists the events that returned an error and may or may not have taken effect; without holds those that
	// did not.
	unknown []int
	without map[int]bool
	// emptied is the table of a failed truncation, and emptiedAt its event. Older data may or may not be there.
	emptied   *modelled
	emptiedAt int
}

// script runs random steps on the engine and notes which fail. The steps depend on r alone, not on failures.
func (w *faulted) script(steps int) {
	for range steps {
		w.event++
		var ms []request.Mutation
		x := w.plain()
		m, facts := w.mutation(x)
		x.m.add(facts)
		ms = append(ms, m)
		c, err := w.e.Apply(ms)
		if err != nil {
			w.without[w.event] = true
		} else if w.waiting("a write", errors.Is(w.f.err, syscall.ENOSPC), c.Wait) != nil {
			w.unknown = append(w.unknown, w.event)
		}
		ctx, cancel := quickly()
		switch n := w.r.IntN(12); {
		case n < 3:
			_ = w.e.Flush(ctx, w.pick().table.ID)
		case n < 4:
			x := w.pick()
			_ = w.waiting("a compaction", true, func() error { return w.compactSome(ctx, x) })
		case n < 5 && w.emptied == nil:
			x := w.plain()
			w.event++
			if w.e.Truncate(x.table.ID, nil) != nil {
				w.emptied, w.emptiedAt = x, w.event
				cancel()
				return
			}
			x.m.truncate(w.event)
		case n < 7:
			x := w.plain()
			x.table = w.dropOrAdd(x.table)
			x.m.t = x.table
			w.e.SetSchema(w.snapshot())
		case n < 9:
			w.look(ctx)
		}
		cancel()
	}
}

// waiting calls f. If allowed is true, f may block until the fault ends: a write waits for disk space, a compaction for
// the manifest.
func (w *faulted) waiting(what string, allowed bool, f func() error) error {
	w.t.Helper()
	done := make(chan error, 1)
	go func() { done <- f() }()
	select {
	case err := <-done:
		return err
	case <-time.After(time.Second):
	}
	if allowed {
		w.f.end()
	}
	select {
	case err := <-done:
		return err
	case <-time.After(harness.Patience):
		w.t.Fatalf("%v: %s waits", w.f, what)
	}
	return nil
}

// look reads a table. An error is acceptable, a wrong row is not.
func (w *faulted) look(ctx context.Context) {
	w.t.Helper()
	x := w.plain()
	open := request.KeyBound{Open: true}
	r := request.Read{Table: x.table, Now: w.now, Range: request.KeyRange{Start: open, End: open}}
	got, err := liveOf(ctx, w.e, &r)
	if err != nil {
		if w.f.hit() == "" && !errors.Is(err, context.DeadlineExceeded) { // a busy machine may time out
			w.t.Fatalf("a read before the fault: %v", err)
		}
		return
	}
	for _, s := range w.states() {
		old := *x.m
		x.m.without, x.m.limit, x.m.floor = s.without, s.limit, s.floors[x]
		want := x.m.read(&r)
		*x.m = old
		if same(got, want) {
			return
		}
	}
	want := x.m.read(&r)
	w.t.Fatalf("%v: a read at event %d gives\n%swant\n%s", w.f, w.event, show(x.table, got), show(x.table, want))
}

// liveOf returns the result of r or its error.
func liveOf(ctx context.Context, e *Engine, r *request.Read) ([]livePartition, error) {
	it, err := e.Read(ctx, r)
	if err != nil {
		return nil, err
	}
	live := row.LiveFilter(it, r.Table, r.Now)
	defer live.Close()
	var out []livePartition
	for live.NextPartition() {
		p := livePartition{key: string(live.Key()), rows: []liveRow{}}
		if s := live.Static(); s != nil {
			c := s.Clone()
			p.static = &liveRow{nil, c.Cells, c.Liveness.IsLive(r.Now)}
		}
		for x := live.NextRow(); x != nil; x = live.NextRow() {
			c := x.Clone()
			p.rows = append(p.rows, liveRow{c.Clustering, c.Cells, c.Liveness.IsLive(r.Now)})
		}
		out = append(out, p)
	}
	return out, live.Err()
}

// states returns every state that is possible: with any subset of the unknown events, and with or without a failed
// truncation.
func (w *faulted) states() []state {
	w.t.Helper()
	if len(w.unknown) > 6 {
		w.t.Fatalf("%v: %d writes failed at the disk one after the other", w.f, len(w.unknown))
	}
	floors := map[*modelled]int{}
	for _, x := range w.tables {
		floors[x] = x.m.floor
	}
	var out []state
	for set := 0; set < 1<<len(w.unknown); set++ {
		without := map[int]bool{}
		for e := range w.without {
			without[e] = true
		}
		for i, e := range w.unknown {
			if set&(1<<i) != 0 {
				without[e] = true
			}
		}
		out = append(out, state{limit: w.event, floors: floors, without: without})
		if w.emptied != nil {
			f := map[*modelled]int{}
			maps.Copy(f, floors)
			f[w.emptied] = w.emptiedAt
			out = append(out, state{limit: w.event, floors: f, without: without})
		}
	}
	return out
}

// fits fails the test unless the engine matches one of the possible states.
func (w *faulted) fits(what string, e *Engine) {
	w.t.Helper()
	first := ""
	for _, s := range w.states() {
		d := difference(w.t, e, w.moment(), s)
		if d == "" {
			return
		}
		if first == "" {
			first = d
		}
	}
	w.t.Fatalf("%v: %s: unknown %v, refused %v: %s", w.f, what, w.unknown, w.without, first)
}

// String names a fault.
func (f *fault) String() string {
	how := "once"
	if f.forth {
		how = "and all behind it"
	}
	return fmt.Sprintf("%s number %d fails %s (%v), at %s", f.op, f.nth, how, f.err, f.hit())
}

// reopen opens a folder on a file system without faults.
func (w *faulted) reopen(what string, fs vfs.FS) *Engine {
	w.t.Helper()
	o := w.options()
	o.FS = w.withKeys(fs)
	e, err := Open("/data", o)
	if err == nil {
		_, err = e.Replay(w.snapshot())
	}
	if err != nil {
		w.t.Fatalf("%v: %s: %v", w.f, what, err)
	}
	return e
}

// runFault runs the script of one seed with a fault and returns the number of operations of each kind.
func runFault(t *testing.T, seed uint64, v variant, f *fault, steps int) map[vfs.Op]int {
	f.counts = map[vfs.Op]int{}
	base := emptyWorld(t, seed, v)
	base.cuts = &cuts{}
	base.wrap = func(m *vfs.Mem) vfs.FS { return &vfs.Faulty{FS: m, Hook: f.hook} }
	w := &faulted{world: base, f: f, without: map[int]bool{}}
	w.addTable(2)
	w.addTable(3)
	var err error
	if w.e, err = Open("/data", w.options()); err == nil {
		if _, err = w.e.Replay(w.snapshot()); err != nil {
			w.e.Close()
		}
	}
	if err != nil {
		if f.hit() == "" {
			t.Fatal(err)
		}
		// The engine refused to start. It must start once the fault has ended.
		f.end()
		e := w.reopen("start behind a failed one", base.fs)
		w.e = e
	}
	w.script(steps)
	// During the fault, reads must answer correctly or return an error.
	ctx, cancel := quickly()
	for range 4 {
		w.look(ctx)
	}
	cancel()
	f.end()
	counts := map[vfs.Op]int{}
	f.mu.Lock()
	maps.Copy(counts, f.counts)
	f.mu.Unlock()
	// After the fault, everything must be readable. A failed truncation has emptied the memory at once.
	w.fits("when the fault is gone", w.e)
	// New writes are refused or stored.
	w.script(3)
	crashed := base.fs.CrashClone(w.r)
	closed := make(chan struct{})
	go func() {
		_ = w.e.Close()
		close(closed)
	}()
	select {
	case <-closed:
	case <-time.After(harness.Patience):
		t.Fatalf("%v: close hangs", f)
	}
	check := func(what string, fs *vfs.Mem) {
		e := w.reopen(what, fs)
		w.fits(what, e)
		if err := e.Close(); err != nil {
			t.Fatalf("%v: %s: close: %v", f, what, err)
		}
	}
	check("after a power cut", crashed)
	check("after a stop", base.fs)
	// The restart must not have relied on what a failed sync has dropped.
	check("after a restart and a power cut", base.fs.CrashClone(w.r))
	return counts
}

// TestFaults makes file system operations fail during a script, once or from then on. No acknowledged write may be lost
// in a power cut, reads must return right rows or an error, and everything must work once the fault ends. Each run
// tries a sample of the operations; HELENUS_FAULTS=n tries n for each kind of fault.
func TestFaults(t *testing.T) {
	harness.Tier2(t)
	per := harness.Count(t, "HELENUS_FAULTS", 2)
	for seed := range harness.Seeds(t, 1) {
		const steps = 30
		v := variant{name: "faults", jitter: 15, grace: 60, keys: 6}
		all := runFault(t, seed, v, &fault{}, steps)
		r := rand.New(rand.NewPCG(seed, 3))
		n := 0
		for _, op := range []vfs.Op{
			vfs.OpSync, vfs.OpWrite, vfs.OpCreate, vfs.OpRename, vfs.OpRemove, vfs.OpSyncDir, vfs.OpRead, vfs.OpOpen, vfs.OpTruncate, vfs.OpClose,
			vfs.OpMkdir, vfs.OpList, vfs.OpSize, vfs.OpLink, vfs.OpStat,
		} {
			for _, forth := range []bool{false, true} {
				nths := r.Perm(all[op])
				for _, nth := range nths[:min(per, len(nths))] {
					err := vfs.ErrWriteback
					if op == vfs.OpWrite && r.IntN(2) == 0 {
						err = syscall.ENOSPC
					}
					f := &fault{op: op, nth: nth + 1, forth: forth, err: err}
					runFault(t, seed, v, f, steps)
					if t.Failed() {
						return
					}
					n++
				}
			}
		}
		t.Logf("%d faults in %v operations, seed %d: 0 violations", n, all, seed)
	}
}
