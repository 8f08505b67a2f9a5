package storage

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/undo"
	"github.com/helenusdb/helenus/storage/vfs"
)

// undoWorld is a world with an undo window, whose marks the test takes itself. It saves the models at each mark.
type undoWorld struct {
	*world
	// micros is the clock of the marks. The window is measured by it too, and world.now follows it only loosely.
	micros atomic.Int64
	window time.Duration
	past   []pastState
	// failing makes one in eight operations on the history's files fail.
	failing atomic.Bool
	// faulty is true if the history may have lost something.
	faulty          bool
	copies, refused int
}

// pastState holds the tables at a mark. "durable" is true if the mark was saved, and "lost" if a power cut came before that.
type pastState struct {
	at            time.Time
	tables        []pastTable
	durable, lost bool
}

// pastTable is a table's definition, and what a read at the time "now" has returned.
type pastTable struct {
	table  *schema.Table
	now    int64
	rows   []livePartition
	counts map[countAt]int64
}

func newUndoWorld(t testing.TB, seed uint64, v variant, window time.Duration) *undoWorld {
	u := &undoWorld{window: window}
	options := v.options
	faults, mu := rand.New(rand.NewPCG(seed, 5)), new(sync.Mutex)
	v.options = func(o *Options) {
		if options != nil {
			options(o)
		}
		o.manualUndo, o.Undo = true, undo.Options{Window: u.window, Now: u.time}
		o.FS = &vfs.Faulty{FS: o.FS, Hook: func(_ vfs.Op, name string) error {
			mu.Lock()
			defer mu.Unlock()
			if u.failing.Load() && strings.Contains(name, "/"+folder.UndoDir) && faults.IntN(8) == 0 {
				return syscall.EIO
			}
			return nil
		}}
	}
	u.micros.Store(1_000_000e6)
	u.world = newWorld(t, seed, v)
	return u
}

func (u *undoWorld) time() time.Time { return time.UnixMicro(u.micros.Load()) }

// mark lets half a second pass, takes a mark, and saves the models. The clock of the marks catches up with the world's, so that history
// expires when it should.
func (u *undoWorld) mark() {
	for next := max(u.micros.Load()+5e5, u.now*1e6); u.micros.Load() < next; {
		u.micros.Add(5e5)
		u.e.undo.Mark()
		if u.micros.Load() < next && len(u.past) > 0 && !u.past[len(u.past)-1].at.Equal(u.time().Add(-500*time.Millisecond)) {
			continue
		}
		state := pastState{at: u.time()}
		for _, x := range u.tables {
			p := pastTable{table: x.table, now: u.now}
			if x.table.Counter {
				p.counts, _ = x.totals()
			} else {
				p.rows = x.m.read(wholeRead(x.table, u.now))
			}
			state.tables = append(state.tables, p)
		}
		u.past = append(u.past, state)
	}
}

func wholeRead(t *schema.Table, now int64) *request.Read {
	open := request.KeyBound{Open: true}
	return &request.Read{Table: t, Now: now, Range: request.KeyRange{Start: open, End: open}}
}

// settle records what has become of the marks that were not saved so far.
func (u *undoWorld) settle(saved bool) {
	for i := range u.past {
		if p := &u.past[i]; !p.durable && !p.lost {
			p.durable, p.lost = saved, !saved
		}
	}
}

// save saves the marks. Unlike Keeper.Save, a query also saves the time for which nothing has changed.
func (u *undoWorld) save() {
	u.mark()
	if _, err := u.e.undo.Eras("", ""); err == nil {
		u.settle(true)
	} else if !u.faulty {
		u.t.Fatal(err)
	}
}

// restart stops the engine, and starts it some time later. With "crash", the power is cut or the process is killed.
func (u *undoWorld) restart(crash bool) {
	u.failing.Store(false)
	next := u.fs
	switch {
	case !crash:
		u.mark()
	case u.r.IntN(3) == 0:
		next = u.fs.KillClone()
	default:
		next = u.fs.CrashClone(u.r)
	}
	u.close()
	u.settle(!crash)
	u.micros.Add(2e6)
	u.fs = next
	u.open()
}

// importRows brings random rows into a table as SSTables of another engine.
func (u *undoWorld) importRows(x *modelled) {
	u.event++
	m, facts := u.mutation(x)
	o := u.options()
	o.FS, o.Undo = u.e.opts.FS, undo.Options{}
	root := fmt.Sprint("/other", u.event)
	other, err := Open(root, o)
	if err == nil {
		_, err = other.Replay(snapshotOf(x.table))
	}
	if err != nil {
		u.t.Fatal(err)
	}
	u.wait(other.Apply([]request.Mutation{m}))
	ctx := context.Background()
	if err := errors.Join(other.Flush(ctx), other.Close()); err != nil {
		u.t.Fatal(err)
	}
	if _, err := u.e.transfers.ImportFolder(ctx, x.table.ID, folder.Dir(root, x.table), transfer.ImportOptions{}); err != nil {
		u.t.Fatal(err)
	}
	x.m.add(facts)
}

// recreate drops a table, and creates it again with the same name and id.
func (u *undoWorld) recreate(x *modelled) {
	u.event++
	all := u.tables
	u.tables = slices.DeleteFunc(slices.Clone(all), func(o *modelled) bool { return o == x })
	u.e.SetSchema(u.snapshot())
	u.tables = all
	x.m.truncate(u.event)
	u.e.SetSchema(u.snapshot())
}

// step does one random thing.
func (u *undoWorld) step() {
	switch n := u.r.IntN(100); {
	case n < 40:
		u.apply()
	case n < 62:
		u.mark()
	case n < 67:
		u.save()
		if err := u.e.undo.Trim(); err != nil && !u.faulty {
			u.t.Fatal(err)
		}
	case n < 71:
		u.pass(int64(u.r.IntN(12)))
	case n < 74:
		u.alter(u.plain())
	case n < 76:
		u.truncate(u.pick())
	case n < 77:
		u.replace()
	case n < 78:
		u.recreate(u.pick())
	case n < 81:
		u.importRows(u.plain())
	case n < 84:
		u.restart(n > 81)
	case n < 85:
		u.wait(Commit{}, errors.Join(u.e.Flush(context.Background()), u.e.releaseLog()))
	case n < 92:
		u.flush(u.pick())
	case n < 97:
		u.compact(u.pick())
		u.e.tables.DeleteObsolete()
	default:
		u.checkCopy()
	}
}

// copyOf makes a copy of an earlier table in the given ranges, and returns it as a new table of the engine.
func (u *undoWorld) copyOf(old *schema.Table, at time.Time, ranges token.Ranges) (*schema.Table, error) {
	eras, err := u.e.undo.Eras(old.Keyspace, old.Name)
	i := slices.IndexFunc(eras, func(e undo.Era) bool {
		return slices.ContainsFunc(e.Periods, func(p undo.Period) bool { return p.Contains(at) })
	})
	if err != nil || i < 0 {
		return nil, errors.Join(err, undo.ErrUnavailable)
	}
	def, err := undo.Definition(eras[i].Definition)
	if err != nil {
		u.t.Fatal(err)
	}
	u.names++
	t, err := def.Moved(def.Keyspace, fmt.Sprint("copy", u.names), schema.UUID{0xff, byte(u.names >> 8), byte(u.names)})
	if err != nil {
		u.t.Fatal(err)
	}
	t.Indexes = nil
	t.Options.Compaction = map[string]string{"class": "org.apache.cassandra.db.compaction.SizeTieredCompactionStrategy", "enabled": "false"}
	u.tables = append(u.tables, &modelled{table: t})
	u.e.SetSchema(u.snapshot())
	u.tables = u.tables[:len(u.tables)-1]
	ctx := context.Background()
	area, err := u.e.transfers.Staging(t.ID, "undo", "all", 0)
	if err == nil {
		_, _, err = area.Begin(ctx)
	}
	if err == nil {
		wish := undo.Wish{Keyspace: old.Keyspace, Table: old.Name, ID: eras[i].ID, At: at, Ranges: ranges}
		err = area.Fill(ctx, func(dir string) error { return u.e.undo.Copy(ctx, wish, dir) })
	}
	if err == nil {
		err = area.Import(ctx, func() error { return nil })
	}
	return t, err
}

// checkCopy compares the copy of a random table at a random time with the saved model.
func (u *undoWorld) checkCopy() {
	u.mark()
	then := u.past[u.r.IntN(len(u.past))]
	at := then.at
	if at.Before(u.time()) {
		at = at.Add(time.Duration(u.r.IntN(5e5)) * time.Microsecond)
	}
	p, by := then.tables[u.r.IntN(len(then.tables))], u.v.tokens()
	ranges := token.Union(by, token.Range{})
	if u.r.IntN(2) == 0 {
		ranges = token.Union(by, token.Range{Start: by.Token(u.key(p.table)), End: by.Token(u.key(p.table))})
	}
	if then.lost { // the last saved mark may stand for this time
		return
	}
	defer func() { u.e.SetSchema(u.snapshot()) }()
	t, err := u.copyOf(p.table, at, ranges)
	if expired := at.Before(time.Unix(u.now, 0).Add(-u.window)); err != nil && (u.faulty || expired) {
		u.refused++
		return
	}
	if err != nil {
		u.t.Fatalf("copy of %s at %v, now %v: %v", p.table.Name, at, u.time(), err)
	}
	u.copies++
	if t.Counter {
		want := maps.Clone(p.counts)
		maps.DeleteFunc(want, func(at countAt, _ int64) bool { return !ranges.Contains(by.Token(int32Value(at.key))) })
		if got := countsOf(u.t, u.e, t, p.now); !maps.Equal(got, want) {
			u.t.Fatalf("the copy of %s at %v has the counters\n%v, want\n%v", p.table.Name, at, got, want)
		}
		return
	}
	want := slices.DeleteFunc(slices.Clone(p.rows), func(x livePartition) bool { return !ranges.Contains(by.Token([]byte(x.key))) })
	if got := readAllOf(u.t, u.e, wholeRead(t, p.now), nil); !same(got, want) {
		u.t.Fatalf("the copy of %s at %v has\n%swant\n%s", p.table.Name, at, show(t, got), show(p.table, want))
	}
}

// undoFiles returns the files that the undo window has on the disk.
func undoFiles(fsys vfs.FS) (files []string) {
	add := func(dir string) {
		names, _ := fsys.List(path.Join(dir, folder.UndoDir)) // most folders have none
		for _, name := range names {
			files = append(files, path.Join(dir, folder.UndoDir, name))
		}
	}
	add("/data/commitlog")
	_ = folder.EachTableDir(fsys, "/data", func(_, _ string, _ schema.UUID, dir string) error { // the folder may not exist yet
		add(dir)
		return nil
	})
	return files
}

// spoil damages or deletes a random file of the undo window.
func (u *undoWorld) spoil() {
	files := undoFiles(u.fs)
	if len(files) == 0 {
		return
	}
	name := files[u.r.IntN(len(files))]
	b, err := vfs.ReadFile(u.fs, name, 1<<30)
	// A live SSTable may be a link to the same file, so the file is replaced, and not written in place.
	if err != nil || u.fs.Remove(name) != nil || len(b) == 0 || u.r.IntN(3) == 0 {
		return
	}
	if u.r.IntN(2) == 0 {
		b = b[:u.r.IntN(len(b))]
	} else {
		b[u.r.IntN(len(b))] ^= 0x10
	}
	_ = vfs.WriteFile(u.fs, name, b) // the folder may be gone by now
}

// TestUndoModel compares copies from the undo window with the models of their times, cell by cell. The runs have backdated and future
// timestamps, imports, schema changes, restarts, power cuts and encryption. In a third of them, the history's files also suffer errors and
// damage. Only there may a time within the window be refused.
func TestUndoModel(t *testing.T) {
	copies, refused := 0, 0
	for seed := range harness.Seeds(t, harness.ByTier(2, 6, 50)) {
		random := harness.Rand(seed)
		v := variants[random.IntN(len(variants))]
		if random.IntN(2) == 0 {
			v = randomOptions(v, random)
			v.partitioner = []token.Partitioner{token.Murmur3{}, token.RandomPartitioner{}, token.ByteOrdered{}}[random.IntN(3)]
		}
		u := newUndoWorld(t, seed, v, []time.Duration{20 * time.Second, time.Hour}[random.IntN(2)])
		u.faulty = seed%3 == 2
		for range 250 {
			u.failing.Store(u.faulty && u.r.IntN(4) == 0)
			if u.faulty && u.r.IntN(50) == 0 {
				u.spoil()
			}
			u.step()
		}
		u.failing.Store(false)
		for range 6 {
			u.checkCopy()
		}
		u.close()
		copies, refused = copies+u.copies, refused+u.refused
	}
	t.Logf("%d copies were exact; %d times were refused, because they had expired or after faults", copies, refused)
	if copies == 0 {
		t.Error("no copy was made")
	}
}
