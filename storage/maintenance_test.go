package storage

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// blobTable is p int, v blob.
func blobTable(name string) *schema.Table {
	return newTable(name, col{"p", schema.PartitionKey, types.TInt, false}, col{"v", schema.Regular, types.TBlob, false})
}

// everythingOf returns a read of a whole table.
func everythingOf(t *schema.Table) *request.Read {
	open := request.KeyBound{Open: true}
	return &request.Read{Table: t, Range: request.KeyRange{Start: open, End: open}}
}

// TestMemoryBounded has several writers write many times the memtable space. Memory must stay bounded, the log must be
// released, no write may block for good, and all data must be there, also after a restart.
func TestMemoryBounded(t *testing.T) {
	a, b := blobTable("a"), blobTable("b")
	const space = 4 << 20
	opts := Options{FS: vfs.NewMem(), SegmentSize: 1 << 20, MemtableSpace: space, LogSpace: 8 << 20}
	e, _ := mustOpen(t, "/d", opts, a, b)
	const writers, each = 4, 1500
	var most atomic.Int64
	var wg sync.WaitGroup
	for w := range writers {
		wg.Go(func() {
			value := make([]byte, 2000)
			r := rand.New(rand.NewPCG(uint64(w), 0))
			for i := range each {
				for j := range value {
					value[j] = byte(r.Uint32())
				}
				table := a
				if i%3 == 0 {
					table = b
				}
				m := put(table, int32Value(i*writers+w), [][]byte{}, row.Cell{Column: 2, Value: value, Timestamp: 1, Local: row.NoLocal})
				mustApply(t, e, m)
				if n := e.Stats().MemtableBytes; n > most.Load() {
					most.Store(n)
				}
			}
		})
	}
	wg.Wait()
	if n := most.Load(); n > 2*space {
		t.Errorf("memtables had %d bytes, may have %d", n, space)
	}
	harness.Await(t, "the commit log shrinks", func() bool { return e.Stats().CommitLogBytes <= 10<<20 })
	check := func(e *Engine) {
		t.Helper()
		n := 0
		for _, table := range []*schema.Table{a, b} {
			n += readAll(t, e, everythingOf(table))
		}
		if n != writers*each {
			t.Errorf("%d rows are there, want %d", n, writers*each)
		}
	}
	check(e)
	if s, err := e.TableStats(a.ID); err != nil || s.LiveSSTableCount == 0 || s.MemtableSwitchCount == 0 || s.BytesFlushed == 0 {
		t.Errorf("%+v, %v", s, err)
	}
	if err := e.Close(); err != nil {
		t.Fatal(err)
	}
	// Replay with less memory than the log holds.
	opts.MemtableSpace = 1 << 20
	e, stats := mustOpen(t, "/d", opts, a, b)
	if check(e); stats.Mutations == 0 {
		t.Error("nothing was replayed")
	}
	if n := e.Stats().MemtableBytes; n > 2<<20 {
		t.Errorf("memtables have %d bytes after a replay", n)
	}
	e.Close()
}

// TestLogBounded writes little to one table and much to another, which is flushed often. The first must be flushed too,
// once it alone keeps the log from shrinking.
func TestLogBounded(t *testing.T) {
	idle, busy := kvTable("idle"), blobTable("busy")
	opts := Options{FS: vfs.NewMem(), SegmentSize: 64 << 10, LogSpace: 256 << 10, MemtableSpace: 8 << 20}
	e, _ := mustOpen(t, "/d", opts, idle, busy)
	mustApply(t, e, kv(idle, 1, 1, 1, 1))
	for i := range 2000 {
		mustApply(t, e, put(busy, int32Value(i), [][]byte{},
			row.Cell{Column: 2, Value: make([]byte, 1000), Timestamp: 1, Local: row.NoLocal}))
	}
	harness.Await(t, "the commit log shrinks", func() bool { return e.Stats().CommitLogBytes <= 512<<10 })
	if s, _ := e.TableStats(idle.ID); s.LiveSSTableCount != 1 {
		t.Errorf("%+v", s)
	}
	e.Close()
}

// TestFlushPeriod checks that memtable_flush_period_in_ms flushes tables that were written to, and no others.
func TestFlushPeriod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		table := kvTable("a")
		table.Options.MemtableFlushPeriodMs = 50
		e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem()}, table)
		mustApply(t, e, kv(table, 1, 1, 1, 1))
		tables := func() int64 {
			s, _ := e.TableStats(table.ID)
			return s.LiveSSTableCount
		}
		harness.Await(t, "the memtable is flushed", func() bool { return tables() == 1 })
		time.Sleep(150 * time.Millisecond)
		if tables() != 1 {
			t.Errorf("%d tables", tables())
		}
		e.Close()
	})
}

// TestFlushFails makes all flushes fail. Writes must be refused when memory is full, none may hang, and reads must
// still work. When flushes succeed again, writes must too, without a restart.
func TestFlushFails(t *testing.T) {
	table := blobTable("a")
	mem := vfs.NewMem()
	var broken atomic.Bool
	boom := errors.New("boom")
	fs := &vfs.Faulty{FS: mem, Hook: func(op vfs.Op, name string) error {
		if broken.Load() && op == vfs.OpCreate && len(name) > 3 && name[len(name)-3:] == ".db" {
			return boom
		}
		return nil
	}}
	e, _ := mustOpen(t, "/d", Options{FS: fs, MemtableSpace: 1 << 20, SegmentSize: 1 << 20}, table)
	broken.Store(true)
	write := func(i int) error {
		m := put(table, int32Value(i), [][]byte{}, row.Cell{Column: 2, Value: make([]byte, 1000), Timestamp: 1, Local: row.NoLocal})
		c, err := e.Apply([]request.Mutation{m})
		if err == nil {
			err = c.Wait()
		}
		return err
	}
	written := 0
	var refused error
	for i := 0; refused == nil && i < 100_000; i++ {
		if refused = write(i); refused == nil {
			written++
		}
	}
	var ce *cql.Error
	if !errors.As(refused, &ce) || ce.Code != cql.CodeOverloaded {
		t.Fatalf("refused after %d writes: %v", written, refused)
	}
	if err := e.Flush(context.Background()); !errors.Is(err, boom) {
		t.Errorf("flush: %v", err)
	}
	if n := readAll(t, e, everythingOf(table)); n != written {
		t.Errorf("%d rows of %d", n, written)
	}
	broken.Store(false)
	harness.Await(t, "a write is taken", func() bool { return write(1_000_000) == nil })
	mustFlush(t, e)
	if n := readAll(t, e, everythingOf(table)); n != written+1 {
		t.Errorf("%d rows of %d", n, written+1)
	}
	e.Close()
}

// TestFlushFailsOfOne makes the flushes of one table fail for good. Other tables must still be flushed, and writes
// accepted, while the failing table uses little memory. After that, the error of writes and the log must name it.
// Everything must work when its flushes succeed again.
func TestFlushFailsOfOne(t *testing.T) {
	harness.Tier2(t)
	bad, good := blobTable("bad"), blobTable("good")
	var broken atomic.Bool
	fs := &vfs.Faulty{FS: vfs.NewMem(), Hook: func(op vfs.Op, name string) error {
		if broken.Load() && op == vfs.OpCreate && strings.Contains(name, "/bad-") {
			return errors.New("boom")
		}
		return nil
	}}
	var said lines
	log := slog.New(slog.NewTextHandler(&said, nil))
	e, _ := mustOpen(t, "/d", Options{FS: fs, MemtableSpace: 8 << 20, SegmentSize: 1 << 20, FlushWriters: 1, Log: log}, bad, good)
	write := func(table *schema.Table, i int) error {
		_, err := e.Apply([]request.Mutation{
			put(table, int32Value(i), [][]byte{}, row.Cell{Column: 2, Value: make([]byte, 1000), Timestamp: 1, Local: row.NoLocal})})
		return err
	}
	broken.Store(true)
	for i := range 300 {
		if err := write(bad, i); err != nil {
			t.Fatal(err)
		}
	}
	if err := e.Flush(context.Background(), bad.ID); err == nil {
		t.Fatal("the flush did not fail")
	}
	for i := range 20_000 {
		if err := write(good, i); err != nil {
			t.Fatalf("write %d of the other table: %v", i, err)
		}
	}
	mustFlush(t, e, good.ID)
	var refused error
	rows := 300
	for ; refused == nil && rows < 100_000; rows++ {
		refused = write(bad, rows)
	}
	rows--
	if refused == nil || !strings.Contains(refused.Error(), "flush of ks.bad") {
		t.Errorf("refused after %d rows with %v", rows, refused)
	}
	for _, want := range []string{"A flush failed", "Writes are refused", "flush of ks.bad", "boom"} {
		harness.Await(t, "the log gives the reason", func() bool { return strings.Contains(said.String(), want) }) // a write may be refused before the log says so
	}
	if n := strings.Count(said.String(), "A flush failed"); n != 1 {
		t.Errorf("the log says %d times that the flush fails", n)
	}
	broken.Store(false)
	harness.Await(t, "a write is taken", func() bool { return write(good, 0) == nil })
	mustFlush(t, e)
	if a, b := readAll(t, e, everythingOf(bad)), readAll(t, e, everythingOf(good)); a != rows || b != 20_000 {
		t.Errorf("%d and %d rows are there, want %d and 20000", a, b, rows)
	}
	harness.Await(t, "the log tells of the recovery", func() bool {
		return strings.Contains(said.String(), "Writes are accepted again") && strings.Contains(said.String(), "succeed again")
	})
	e.Close()
}

// lines is a log that can be read while it is written.
type lines struct {
	mu sync.Mutex
	b  strings.Builder
}

func (l *lines) Write(b []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(b)
}

func (l *lines) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}

// TestDiskFull fills the volume. Writes must be refused with a clear error before it is full, no acknowledged write may
// be lost, and writes must be accepted again when there is space.
func TestDiskFull(t *testing.T) {
	harness.Tier2(t)
	table := blobTable("a")
	fs := vfs.NewMem()
	fs.SetCapacity(32 << 20) // a twentieth of it has room for the memtables and a log segment, as on real disks
	opts := Options{FS: fs, MemtableSpace: 1 << 20, SegmentSize: 256 << 10, Sync: SyncBatch}
	e, _ := mustOpen(t, "/d", opts, table)
	r := rand.New(rand.NewPCG(1, 1))
	write := func(i int) error {
		value := make([]byte, 1000)
		for j := range value {
			value[j] = byte(r.Uint32())
		}
		m := put(table, int32Value(i), [][]byte{}, row.Cell{Column: 2, Value: value, Timestamp: 1, Local: row.NoLocal})
		c, err := e.Apply([]request.Mutation{m})
		if err == nil {
			err = c.Wait()
		}
		return err
	}
	written := 0
	var refused error
	for refused == nil {
		if refused = write(written); refused == nil {
			written++
		}
	}
	if !errors.Is(refused, errDiskFull) {
		t.Fatalf("refused after %d writes: %v", written, refused)
	}
	if written < 12000 {
		t.Errorf("refused after %d writes", written)
	}
	if n := readAll(t, e, everythingOf(table)); n != written {
		t.Errorf("%d rows of %d", n, written)
	}
	fs.SetCapacity(64 << 20)
	harness.Await(t, "a write is taken", func() bool { return write(1_000_000) == nil })
	e.Close()
	e, _ = mustOpen(t, "/d", opts, table)
	if n := readAll(t, e, everythingOf(table)); n != written+1 {
		t.Errorf("after a restart %d rows of %d", n, written+1)
	}
	e.Close()
}

// TestDiskFullOfMemtables fills a volume whose free reserve is small compared to the memtables. The log and the flushes
// must not block each other: every acknowledged write must reach the disk, survive a kill, and writes must be accepted
// again when there is space.
func TestDiskFullOfMemtables(t *testing.T) {
	harness.Tier2(t)
	const capacity = 24 << 20
	for _, mode := range []SyncMode{SyncPeriodic, SyncBatch} {
		table, fs := blobTable("a"), vfs.NewMem()
		fs.SetCapacity(capacity)
		opts := Options{FS: fs, MemtableSpace: 64 << 20, LogSpace: 64 << 20, SegmentSize: 256 << 10, Sync: mode}
		e, _ := mustOpen(t, "/d", opts, table)
		r := rand.New(rand.NewPCG(1, 2))
		var mu sync.Mutex
		next, acknowledged := 0, map[int]bool{}
		write := func() error {
			mu.Lock()
			i := next
			next++
			value := make([]byte, 3000)
			for j := range value {
				value[j] = byte(r.Uint32())
			}
			mu.Unlock()
			c, err := e.Apply([]request.Mutation{put(table, int32Value(i), [][]byte{}, row.Cell{Column: 2, Value: value, Timestamp: 1, Local: row.NoLocal})})
			if err == nil {
				err = c.Wait()
			}
			if e.FlushLog(); err == nil {
				mu.Lock()
				acknowledged[i] = true
				mu.Unlock()
			}
			return err
		}
		// fill writes until every writer was refused many times, while flushes free space from time to time.
		fill := func() {
			var writers sync.WaitGroup
			for range 4 {
				writers.Go(func() {
					for refused := 0; refused < 100; {
						if err := write(); errors.Is(err, errDiskFull) {
							refused++
							time.Sleep(5 * time.Millisecond)
						} else if err != nil {
							t.Errorf("mode %d: %v", mode, err)
							return
						}
					}
				})
			}
			writers.Wait()
		}
		check := func(what string, e *Engine) {
			t.Helper()
			it, err := e.Read(context.Background(), everythingOf(table))
			if err != nil {
				t.Fatal(err)
			}
			defer it.Close()
			found := map[int]bool{}
			for it.NextPartition() {
				found[int(types.Int32(it.Key()))] = true
			}
			for i := range acknowledged {
				if !found[i] {
					t.Fatalf("mode %d, %s: write %d was acknowledged and is not there; %d of %d are", mode, what, i, len(found), len(acknowledged))
				}
			}
			if it.Err() != nil {
				t.Error(it.Err())
			}
		}
		fill()
		harness.Await(t, "the memtables are empty", func() bool { // the memtables get flushed without help
			v := e.tables.Get(table.ID).Current()
			return v.Mem.Clean() && len(v.Frozen) == 0
		})
		if n := len(acknowledged); n < capacity/3000/3 {
			t.Errorf("mode %d: only %d writes were accepted", mode, n)
		}
		killed := fs.KillClone()
		killed.SetCapacity(capacity)
		again := opts
		again.FS = killed
		k, _ := mustOpen(t, "/d", again, table)
		check("after a kill", k)
		k.Close()
		fs.SetCapacity(2 * capacity)
		harness.Await(t, "a write is taken", func() bool { return write() == nil })
		fill()
		check("with more room", e)
		e.Close()
		e, _ = mustOpen(t, "/d", opts, table)
		check("after a restart", e)
		e.Close()
	}
}

// TestIndexAfterRestart checks that a start builds missing index entries for SSTables in the background.
func TestIndexAfterRestart(t *testing.T) {
	table := kvTable("a")
	x := indexOn(table, "v", schema.TargetSimple)
	table = withIndexes(table, x)
	opts := Options{FS: vfs.NewMem(), Sync: SyncBatch}
	e, _ := mustOpen(t, "/d", opts, table)
	for i := range 50 {
		mustApply(t, e, kv(table, i, 1, i%5, 1))
	}
	mustFlush(t, e)
	mustApply(t, e, kv(table, 3, 1, 4, 2), kv(table, 99, 1, 3, 2))
	e.Close()
	e, _ = mustOpen(t, "/d", opts, table)
	check := func(v, want int) {
		t.Helper()
		r := everythingOf(table)
		r.Index, r.Term = x, int32Value(v)
		if n := readAll(t, e, r); n != want {
			t.Errorf("%d rows have %d, want %d", n, v, want)
		}
	}
	check(4, 11) // must hold before and after the index is built
	harness.Await(t, "the index is built", func() bool { return e.IndexBuilt(table.ID, x.Name) })
	for v, want := range []int{10, 10, 10, 10, 11} {
		check(v, want)
	}
	mustFlush(t, e)
	for v := range 5 {
		r := everythingOf(table)
		r.Index, r.Term = x, int32Value(v)
		readAll(t, e, r)
	}
	page, err := e.tables.Get(table.ID).Current().Index(x.Name).Page(nil, int32Value(3), index.Entry{}, true, 100)
	if len(page) != 10 || err != nil {
		t.Errorf("the index has %d entries of a value that 10 rows have, %v", len(page), err)
	}
	e.Close()
}

// TestReadsDuringFlushes reads and writes while memtables are flushed. No read may miss a row that was written before.
func TestReadsDuringFlushes(t *testing.T) {
	table := kvTable("a")
	e, _ := mustOpen(t, "/d", Options{FS: vfs.NewMem()}, table)
	var done atomic.Bool
	var written atomic.Int64
	var wg sync.WaitGroup
	wg.Go(func() {
		for i := 0; !done.Load(); i++ {
			mustApply(t, e, kv(table, i%17, i, i, int64(i)))
			written.Store(int64(i + 1))
		}
	})
	wg.Go(func() {
		for !done.Load() {
			if err := e.Flush(context.Background()); err != nil {
				t.Error(err)
			}
		}
	})
	for begun := time.Now(); time.Since(begun) < 500*time.Millisecond; {
		least := int(written.Load())
		if n := readAll(t, e, everythingOf(table)); n < least {
			t.Fatalf("%d rows of %d", n, least)
		}
		r := everythingOf(table)
		r.Keys, least = [][]byte{int32Value(3)}, int(written.Load())/17
		if n := readAll(t, e, r); n < least {
			t.Fatalf("%d rows of %d in a partition", n, least)
		}
	}
	done.Store(true)
	wg.Wait()
	e.Close()
	if s, _ := e.TableStats(table.ID); s.TotalDiskSpaceUsed != 0 {
		t.Errorf("%d bytes wait for their deletion", s.TotalDiskSpaceUsed)
	}
}
