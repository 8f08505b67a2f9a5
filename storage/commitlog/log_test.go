package commitlog

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/vfs"
)

const dir = "/log"

func newMem(t testing.TB) *vfs.Mem {
	m := vfs.NewMem()
	if err := m.MkdirAll(dir); err != nil {
		t.Fatal(err)
	}
	return m
}

// open replays the log in fs. It returns the log, not yet started, and the bodies of its records.
func open(t testing.TB, fs vfs.FS, opts Options) (*Log, []string, Stats) {
	t.Helper()
	l, got, stats, err := tryOpen(fs, opts)
	if err != nil {
		t.Fatal(err)
	}
	return l, got, stats
}

func tryOpen(fs vfs.FS, opts Options) (*Log, []string, Stats, error) {
	l := Open(fs, dir, opts)
	var got []string
	stats, err := l.Replay(func(r Record) error {
		if r.Sequence != uint64(len(got)+1) {
			return fmt.Errorf("record %d has sequence %d", len(got), r.Sequence)
		}
		got = append(got, string(r.Body))
		return nil
	})
	return l, got, stats, err
}

// TestLog checks in each mode that acknowledged records survive restarts, over several segments.
func TestLog(t *testing.T) {
	for name, opts := range map[string]Options{
		"periodic": {SegmentSize: 4096}, "batch": {SegmentSize: 4096, Mode: Batch},
		"group": {SegmentSize: 4096, Mode: Group, Window: time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			fs := newMem(t)
			var want []string
			for range 3 {
				l, got, stats := open(t, fs, opts)
				if fmt.Sprint(got) != fmt.Sprint(want) || stats.TornBytes != 0 {
					t.Fatalf("found %d records, want %d; %+v", len(got), len(want), stats)
				}
				l.Start()
				for i := range 100 {
					body := fmt.Sprintf("record %d of %d %s", i, len(want), bytes.Repeat([]byte{'x'}, i))
					if _, _, err := l.Append([]byte(body)); err != nil {
						t.Fatal(err)
					}
					want = append(want, body)
				}
				if err := l.Sync(); err != nil {
					t.Fatal(err)
				}
				if err := l.Close(); err != nil {
					t.Fatal(err)
				}
				if _, _, err := l.Append(nil); !errors.Is(err, ErrClosed) {
					t.Errorf("append to a closed log: %v", err)
				}
			}
		})
	}
}

// TestAppendAsSyncBegins appends a record that one sync still writes, although its writer already waits for the next sync.
func TestAppendAsSyncBegins(t *testing.T) {
	for _, mode := range []Mode{Batch, Group} {
		l, _, _, err := tryOpen(newMem(t), Options{SegmentSize: 2048, Mode: mode, Window: time.Microsecond})
		if err != nil {
			t.Fatal(err)
		}
		l.Start()
		l.writing.Lock()
		_, first, failed := l.Append([]byte("first"))
		first.Then(func(error) {})
		harness.Await(t, "the sync begins", func() bool {
			l.mu.Lock()
			defer l.mu.Unlock()
			return l.point != first.point
		})
		_, second, err := l.Append([]byte("second"))
		second.Then(func(error) {})
		l.writing.Unlock()
		harness.Await(t, "the second record is acknowledged", second.Done)
		if err := errors.Join(failed, err, second.Wait(), l.Close()); err != nil {
			t.Error(err)
		}
	}
}

// pause waits for a random time below most, or until the writers are done.
func pause(r *rand.Rand, most time.Duration, writers *sync.WaitGroup) {
	if r.IntN(2) == 0 {
		time.Sleep(time.Duration(r.Int64N(int64(most))))
	} else {
		writers.Wait()
	}
}

// TestCrash cuts the power at random moments while several writers append. Every acknowledged record must be there, in
// each writer's order, and no others.
func TestCrash(t *testing.T) {
	for seed := range harness.Seeds(t, 1) {
		r := rand.New(rand.NewPCG(seed, 0))
		for round := range 60 {
			mode := []Mode{Batch, Group, Periodic}[round%3]
			fs := newMem(t)
			opts := Options{SegmentSize: 2048, Mode: mode, Window: 50 * time.Microsecond}
			var mu sync.Mutex
			appended, acked := map[string]bool{}, map[string]bool{}
			for range 2 { // a crash followed by another crash
				l, got, _, err := tryOpen(fs, opts)
				if err != nil {
					t.Fatalf("round %d: %v", round, err)
				}
				there := map[string]bool{}
				for _, b := range got {
					if there[b] = true; !appended[b] {
						t.Fatalf("round %d: %q was never appended", round, b)
					}
				}
				for b := range acked {
					if !there[b] {
						t.Fatalf("round %d: %q was acknowledged and is gone", round, b)
					}
				}
				l.Start()
				var wg sync.WaitGroup
				for w := range 4 {
					n, size := 1+r.IntN(40), r.IntN(300)
					wg.Go(func() {
						for i := range n {
							body := fmt.Sprintf("%d/%d/%d/%s", len(got), w, i, bytes.Repeat([]byte{'y'}, size))
							mu.Lock()
							appended[body] = true
							mu.Unlock()
							_, c, err := l.Append([]byte(body))
							if err != nil {
								t.Error(err)
								return
							}
							if mode == Periodic {
								if i%10 != 9 {
									continue
								}
								err = l.Sync()
							} else {
								err = c.Wait()
							}
							if err != nil {
								t.Error(err)
								return
							}
							mu.Lock()
							acked[body] = true
							mu.Unlock()
						}
					})
				}
				pause(r, 1500*time.Microsecond, &wg)
				// Records acknowledged before the clone is taken must be in it.
				mu.Lock()
				before := map[string]bool{}
				for b := range acked {
					before[b] = true
				}
				mu.Unlock()
				clone := fs.CrashClone(r)
				wg.Wait()
				l.Close()
				fs, acked = clone, before
			}
		}
	}
}

// TestKilled kills the process at random moments while several writers append and flush, over many segments. Every
// flushed record must be there, in its place. Then the power fails too while the log continues: what remains must be a
// prefix of the log with every synced record.
func TestKilled(t *testing.T) {
	harness.Tier2(t)
	for seed := range uint64(200) {
		r := rand.New(rand.NewPCG(seed, 0))
		fs := newMem(t)
		opts := Options{SegmentSize: 512 + r.IntN(2048)}
		var before []string // records found when the log was opened
		for range 3 {
			l, got, _ := open(t, fs, opts)
			if len(got) < len(before) || fmt.Sprint(got[:len(before)]) != fmt.Sprint(before) {
				t.Fatalf("seed %d: %d records, want at least %d:\n%q\n%q", seed, len(got), len(before), got, before)
			}
			l.Start()
			var mu sync.Mutex
			flushed, synced := uint64(len(got)), uint64(len(got))
			var wg sync.WaitGroup
			for w := range 3 {
				n, size, syncs := 1+r.IntN(40), r.IntN(200), r.IntN(3) == 0
				wg.Go(func() {
					for i := range n {
						seq, _, err := l.Append(fmt.Appendf(nil, "%d/%d/%d/%s", len(got), w, i, bytes.Repeat([]byte{'y'}, size)))
						if err != nil {
							t.Error(err)
						}
						l.Flush()
						mu.Lock()
						flushed = max(flushed, seq)
						mu.Unlock()
						if syncs && i%9 == 8 {
							if err := l.Sync(); err != nil {
								t.Error(err)
							}
							mu.Lock()
							synced = max(synced, seq)
							mu.Unlock()
						}
					}
				})
			}
			pause(r, 300*time.Microsecond, &wg)
			mu.Lock()
			atLeast, durable := flushed, synced
			mu.Unlock()
			killed := fs.KillClone()
			_, all, _ := open(t, killed.KillClone(), opts)
			if uint64(len(all)) < atLeast {
				t.Fatalf("seed %d: killed: %d records, %d were flushed", seed, len(all), atLeast)
			}
			_, left, _ := open(t, killed.CrashClone(r), opts)
			if uint64(len(left)) < durable || fmt.Sprint(left) != fmt.Sprint(all[:len(left)]) {
				t.Fatalf("seed %d: without power: %d records, %d were synced", seed, len(left), durable)
			}
			wg.Wait()
			if err := l.Close(); err != nil {
				t.Fatal(err)
			}
			fs, before = killed, all
		}
	}
}

// TestTornTail cuts the last segment at every byte, and damages every byte of its last record. The log must open with
// all earlier records.
func TestTornTail(t *testing.T) {
	fs := newMem(t)
	opts := Options{SegmentSize: 1 << 16, Mode: Batch}
	l, _, _ := open(t, fs, opts)
	l.Start()
	var ends []int
	for i := range 20 {
		_, c, err := l.Append(bytes.Repeat([]byte{byte('a' + i)}, 10+i*3))
		if err != nil || c.Wait() != nil {
			t.Fatal(err)
		}
		ends = append(ends, l.pos)
	}
	l.Close()
	name := path.Join(dir, segmentName(1))
	whole := read(t, fs, name)
	if len(whole) != ends[19] {
		t.Fatalf("a closed segment has %d bytes, want %d", len(whole), ends[19])
	}
	count := func(size int) int {
		n := 0
		for n < len(ends) && size >= endOfBody(ends, n) {
			n++
		}
		return n
	}
	for size := range len(whole) {
		c := newMem(t)
		write(t, c, name, whole[:size])
		l, got, _, err := tryOpen(c, opts)
		if err != nil || len(got) != count(size) {
			t.Fatalf("cut at %d: %d records, want %d, %v", size, len(got), count(size), err)
		}
		// New records must be there after another restart.
		l.Start()
		if _, w, err := l.Append([]byte("more")); err != nil || w.Wait() != nil {
			t.Fatal(err)
		}
		l.Close()
		if _, again, _, err := tryOpen(c, opts); err != nil || len(again) != len(got)+1 {
			t.Fatalf("cut at %d, after one more: %d records, want %d, %v", size, len(again), len(got)+1, err)
		}
	}
	for at := ends[18]; at < endOfBody(ends, 19); at++ {
		c := newMem(t)
		bad := bytes.Clone(whole)
		bad[at] ^= 0x40
		write(t, c, name, append(bad, make([]byte, 4096)...))
		if _, got, _, err := tryOpen(c, opts); err != nil || len(got) != 19 {
			t.Fatalf("damaged at %d: %d records, want 19, %v", at, len(got), err)
		}
	}
}

// endOfBody returns the end of the body of record i in TestTornTail.
func endOfBody(ends []int, i int) int {
	start := segmentHeader
	if i > 0 {
		start = ends[i-1]
	}
	return start + recordHeader + 10 + i*3
}

// TestDamage checks that damage which a crash cannot explain stops the start with file and offset: in the middle of the
// last segment, anywhere in an earlier one, a missing segment, or a log that ends too early.
func TestDamage(t *testing.T) {
	fs := newMem(t)
	opts := Options{SegmentSize: 4096, Mode: Batch}
	l, _, _ := open(t, fs, opts)
	l.Start()
	for i := range 40 {
		if _, c, err := l.Append(bytes.Repeat([]byte{byte(i)}, 200)); err != nil || c.Wait() != nil {
			t.Fatal(err)
		}
	}
	l.Close()
	clone := func() *vfs.Mem { return fs.CrashClone(rand.New(rand.NewPCG(1, 1))) }
	flip := func(m *vfs.Mem, id uint64, at int) {
		name := path.Join(dir, segmentName(id))
		b := read(t, m, name)
		b[at] ^= 1
		write(t, m, name, b)
	}
	for name, harm := range map[string]func(m *vfs.Mem){
		"middle of the last":    func(m *vfs.Mem) { flip(m, 3, 48+100) },
		"header of the last":    func(m *vfs.Mem) { flip(m, 3, 20) },
		"header of the first":   func(m *vfs.Mem) { flip(m, 1, 0) },
		"last record of second": func(m *vfs.Mem) { flip(m, 2, len(read(t, m, path.Join(dir, segmentName(2))))-3) },
		"length of a record":    func(m *vfs.Mem) { flip(m, 2, 48+3) },
		"missing segment":       func(m *vfs.Mem) { m.Remove(path.Join(dir, segmentName(2))) },
	} {
		m := clone()
		harm(m)
		if _, _, _, err := tryOpen(m, opts); !errors.Is(err, ErrCorrupt) {
			t.Errorf("%s: %v", name, err)
		} else {
			t.Logf("%s: %v", name, err)
		}
	}
	early := opts
	early.MinSequence = 41
	if _, _, _, err := tryOpen(clone(), early); !errors.Is(err, ErrCorrupt) {
		t.Errorf("a log that ends early: %v", err)
	}
}

// TestFailure checks that after any failed write or sync no append is acknowledged, including those already waiting,
// and that earlier acknowledged records survive. A segment that cannot be created is retried, because this leaves no
// doubt about written data.
func TestFailure(t *testing.T) {
	boom := errors.New("boom")
	for n := 1; ; n++ {
		mem := newMem(t)
		var mu sync.Mutex
		count, reached, failed := 0, false, false
		fs := &vfs.Faulty{FS: mem, Hook: func(op vfs.Op, name string) error {
			mu.Lock()
			defer mu.Unlock()
			if op == vfs.OpList || op == vfs.OpOpen {
				return nil
			}
			if count++; count == n {
				reached, failed = true, op != vfs.OpCreate && op != vfs.OpReserve
				return boom
			}
			return nil
		}}
		opts := Options{SegmentSize: 1024, Mode: Batch}
		l, _, _ := open(t, fs, opts)
		l.Start()
		var acked []string
		for i := range 20 {
			body := fmt.Sprintf("%d %s", i, bytes.Repeat([]byte{'z'}, 100))
			_, c, err := l.Append([]byte(body))
			if err == nil {
				err = c.Wait()
			}
			if err == nil {
				if mu.Lock(); failed {
					t.Errorf("failure %d: %d is acknowledged after it", n, i)
				}
				mu.Unlock()
				acked = append(acked, body)
			} else if !errors.Is(err, boom) {
				t.Errorf("failure %d: %v", n, err)
			}
		}
		l.Close()
		if !reached {
			if n < 20 {
				t.Errorf("only %d operations", n)
			}
			return
		}
		_, got, _ := open(t, mem, opts)
		if len(got) < len(acked) || fmt.Sprint(got[:len(acked)]) != fmt.Sprint(acked) {
			t.Errorf("failure %d: %d acknowledged, %d found", n, len(acked), len(got))
		}
	}
}

// TestPeriodic checks the timing of the periodic mode: written after 100 ms without a Flush, synced after the period,
// and appends wait when a sync is overdue.
func TestPeriodic(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mem := newMem(t)
		var mu sync.Mutex
		var writes, syncs []time.Duration
		begin := time.Now()
		var hang time.Duration
		fs := &vfs.Faulty{FS: mem, Hook: func(op vfs.Op, name string) error {
			mu.Lock()
			switch op {
			case vfs.OpWrite:
				writes = append(writes, time.Since(begin))
			case vfs.OpSync:
				syncs = append(syncs, time.Since(begin))
				d := hang
				mu.Unlock()
				time.Sleep(d)
				return nil
			}
			mu.Unlock()
			return nil
		}}
		l, _, _ := open(t, fs, Options{Period: time.Second})
		l.Start()
		appendOne := func() Commit {
			_, c, err := l.Append([]byte("x"))
			if err != nil {
				t.Fatal(err)
			}
			return c
		}
		if c := appendOne(); !c.Done() {
			t.Error("a periodic append is not done at once")
		}
		time.Sleep(3 * time.Second)
		synctest.Wait()
		mu.Lock()
		if len(writes) == 0 || writes[0] != writeDelay || len(syncs) != 1 || syncs[0] != time.Second {
			t.Errorf("writes at %v, syncs at %v", writes, syncs)
		}
		hang = 10 * time.Second
		mu.Unlock()
		appendOne() // its sync begins at 4 s and hangs until 14 s
		time.Sleep(1400 * time.Millisecond)
		if c := appendOne(); !c.Done() {
			t.Error("an append waits before the sync is late")
		}
		time.Sleep(500 * time.Millisecond)
		c := appendOne()
		if c.Done() {
			t.Error("an append does not wait although the sync is late")
		}
		if err := c.Wait(); err != nil {
			t.Error(err)
		}
		time.Sleep(time.Minute)
		if c := appendOne(); !c.Done() {
			t.Error("an append waits after the late sync was done")
		}
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
}

// TestTooLarge checks that a record can fill a segment, but not exceed it.
func TestTooLarge(t *testing.T) {
	fs := newMem(t)
	l, _, _ := open(t, fs, Options{SegmentSize: 4096})
	l.Start()
	if _, _, err := l.Append(make([]byte, l.MaxRecord()+1)); !errors.Is(err, ErrTooLarge) {
		t.Errorf("a record over a segment: %v", err)
	}
	for range 3 {
		if _, _, err := l.Append(make([]byte, l.MaxRecord())); err != nil {
			t.Errorf("a record that fills a segment: %v", err)
		}
	}
	l.Close()
	if _, got, stats := open(t, fs, Options{SegmentSize: 4096}); len(got) != 3 || stats.Segments != 3 {
		t.Errorf("found %d records in %d segments", len(got), stats.Segments)
	}
}

func read(t testing.TB, fs vfs.FS, name string) []byte {
	t.Helper()
	f, err := fs.Open(name)
	if err != nil {
		t.Fatal(err)
	}
	size, _ := f.Size()
	b := make([]byte, size)
	f.ReadAt(b, 0)
	return b
}

func write(t testing.TB, fs vfs.FS, name string, b []byte) {
	t.Helper()
	f, err := fs.Create(name)
	if err != nil {
		t.Fatal(err)
	}
	f.WriteAt(b, 0)
	f.Sync()
}

// FuzzReplay replays arbitrary bytes as the last segment. The log must open or return an error, and not panic.
func FuzzReplay(f *testing.F) {
	fs := newMem(f)
	l, _, _ := open(f, fs, Options{Mode: Batch})
	l.Start()
	for i := range 5 {
		l.Append(bytes.Repeat([]byte{1}, i*9))
	}
	l.Close()
	whole := read(f, fs, path.Join(dir, segmentName(1)))
	f.Add(whole)
	f.Add(whole[:100])
	f.Add([]byte(segmentMagic))
	f.Fuzz(func(t *testing.T, b []byte) {
		m := newMem(t)
		write(t, m, path.Join(dir, segmentName(1)), b)
		if _, _, _, err := tryOpen(m, Options{}); err == nil {
			if _, _, _, err := tryOpen(m, Options{}); err != nil {
				t.Errorf("opened once, then %v", err)
			}
		}
	})
}

// TestBatchGathers has writers that append again as soon as they are acknowledged. One sync per round must serve them
// all. If the first writer started a sync for itself, there would be two.
func TestBatchGathers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var syncs atomic.Int64
		fs := &vfs.Faulty{FS: newMem(t), Hook: func(op vfs.Op, name string) error {
			if op == vfs.OpSync {
				syncs.Add(1)
				time.Sleep(time.Millisecond)
			}
			return nil
		}}
		l, _, _ := open(t, fs, Options{Mode: Batch})
		l.Start()
		const writers, rounds = 16, 100
		var done sync.WaitGroup
		for range writers {
			done.Go(func() {
				for range rounds {
					if _, c, err := l.Append([]byte("x")); err != nil || c.Wait() != nil {
						t.Error(err)
					}
				}
			})
		}
		done.Wait()
		if n := syncs.Load(); n > rounds*3/2 {
			t.Errorf("%d syncs for %d rounds", n, rounds)
		}
		if err := l.Close(); err != nil {
			t.Error(err)
		}
	})
}

func BenchmarkAppend(b *testing.B) {
	for _, mode := range []Mode{Periodic, Batch} {
		b.Run([]string{"periodic", "batch"}[mode], func(b *testing.B) {
			l := Open(vfs.OS{}, b.TempDir(), Options{Mode: mode})
			if _, err := l.Replay(nil); err != nil {
				b.Fatal(err)
			}
			l.Start()
			defer l.Close()
			body := make([]byte, 200)
			b.ReportAllocs()
			for b.Loop() {
				_, c, err := l.Append(body)
				if err != nil || c.Wait() != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

// BenchmarkFlush appends as many records as a client sends at once, and flushes them.
func BenchmarkFlush(b *testing.B) {
	l := Open(vfs.OS{}, b.TempDir(), Options{})
	if _, err := l.Replay(nil); err != nil {
		b.Fatal(err)
	}
	l.Start()
	defer l.Close()
	body := make([]byte, 200)
	b.ReportAllocs()
	for b.Loop() {
		for range 16 {
			if _, _, err := l.Append(body); err != nil {
				b.Fatal(err)
			}
		}
		l.Flush()
	}
}

func BenchmarkAppendBatchParallel(b *testing.B) {
	l := Open(vfs.OS{}, b.TempDir(), Options{Mode: Batch})
	if _, err := l.Replay(nil); err != nil {
		b.Fatal(err)
	}
	l.Start()
	defer l.Close()
	body := make([]byte, 200)
	b.SetParallelism(32)
	b.ReportAllocs()
	b.RunParallel(func(pb *testing.PB) {
		for pb.Next() {
			_, c, err := l.Append(body)
			if err != nil || c.Wait() != nil {
				b.Fatal(err)
			}
		}
	})
}

// TestFlushFailed checks that Flush returns an error, from then on, if a record could not be written, so that nobody is
// told about it.
func TestFlushFailed(t *testing.T) {
	boom := errors.New("boom")
	var broken atomic.Bool
	fs := &vfs.Faulty{FS: newMem(t), Hook: func(op vfs.Op, _ string) error {
		if broken.Load() && op == vfs.OpWrite {
			return boom
		}
		return nil
	}}
	l, _, _ := open(t, fs, Options{Mode: Periodic, Period: time.Hour})
	l.Start()
	if _, _, err := l.Append([]byte("kept")); err != nil || l.Flush() != nil {
		t.Fatal(err)
	}
	broken.Store(true)
	if err := l.Flush(); err != nil {
		t.Errorf("nothing is new: %v", err)
	}
	if _, _, err := l.Append([]byte("lost")); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := l.Flush(); !errors.Is(err, boom) {
			t.Errorf("Flush says %v", err)
		}
	}
	if err := l.Close(); !errors.Is(err, boom) {
		t.Errorf("Close says %v", err)
	}
}

// Replay is ReplayInto with one buffer for all segments.
func (l *Log) Replay(fn func(Record) error) (Stats, error) {
	var own []byte
	return l.ReplayInto(func(size int) []byte {
		own = slices.Grow(own[:0], size)
		return own[:size]
	}, fn)
}

func TestSurvivesLackOfDescriptors(t *testing.T) {
	var shortages atomic.Int32
	l, _, _ := open(t, &vfs.Faulty{FS: newMem(t), Hook: func(op vfs.Op, _ string) error {
		if op == vfs.OpSyncDir && shortages.Add(-1) >= 0 {
			return syscall.EMFILE
		}
		return nil
	}}, Options{SegmentSize: 1024, Mode: Batch})
	shortages.Store(2)
	l.Start()
	_, _, err := l.Append([]byte("record"))
	if err := errors.Join(err, l.Sync(), l.Close()); err != nil || shortages.Load() > 0 {
		t.Errorf("with %d shortages left: %v", shortages.Load(), err)
	}
}

// TestZerosForSmallSyncs checks that periodic mode writes zeros ahead only for small syncs, and never over records.
func TestZerosForSmallSyncs(t *testing.T) {
	fs, opts := newMem(t), Options{SegmentSize: 8 << 20}
	l, _, _ := open(t, fs, opts)
	l.Start()
	defer l.Close()
	var want []string
	for _, size := range []int{smallSync, 100, smallSync, 100} {
		for range denseSyncs + 1 {
			want = append(want, strings.Repeat("x", size))
			if _, _, err := l.Append([]byte(want[len(want)-1])); err != nil || l.Sync() != nil {
				t.Fatal("the log has failed: ", err)
			}
		}
		if filled := bytes.HasSuffix(read(t, fs, path.Join(dir, segmentName(1))), zeros[:1000]); filled != (size < smallSync) {
			t.Errorf("after syncs of %d bytes, the segment has zeros ahead: %v", size, filled)
		}
	}
	if _, got, stats := open(t, fs.CrashClone(rand.New(rand.NewPCG(1, 1))), opts); !slices.Equal(got, want) || stats.TornBytes != 0 {
		t.Errorf("found %d records, want %d; %+v", len(got), len(want), stats)
	}
}
