package storage

import (
	"path"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
	"weak"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestCompactionKeepsOnlyItsInputs flushes a memtable and replaces an SSTable while a slow compaction of another runs.
// Both must be freed, although the compaction has looked at them for a purge.
func TestCompactionKeepsOnlyItsInputs(t *testing.T) {
	random := harness.Rand(1)
	synctest.Test(t, func(t *testing.T) {
		a, fs := kvTable("a"), vfs.NewMem()
		e, _ := mustOpen(t, "/d", Options{FS: fs, Compaction: CompactionOptions{Paused: true, Throughput: 4 << 10}}, a)
		defer e.Close()
		st := e.tables.Get(a.ID)
		first := 0
		for p := range 20_000 {
			m := kv(a, p, random.Int(), random.Int(), 10)
			if mustApply(t, e, m); m.Token.Less(kv(a, first, 0, 0, 0).Token) {
				first = p
			}
		}
		mustApply(t, e, gone(a, first, 20))
		mustFlush(t, e)
		mustApply(t, e, kv(a, 1, 1, 1, 5))
		mustFlush(t, e)
		mustApply(t, e, kv(a, 2, 1, 1, 30))
		large, small, memtable := st.Current().SSTables[0].Descriptor(), st.Current().SSTables[1].Descriptor(), weak.Make(st.Current().Mem)
		done := make(chan error, 1)
		go func() { done <- e.Compactions().UserDefined(t.Context(), a.ID, []string{large.String()}) }()
		time.Sleep(5 * time.Second)
		mustFlush(t, e)
		if err := e.Compactions().UserDefined(t.Context(), a.ID, []string{small.String()}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		runtime.GC()
		_, err := fs.Stat(path.Join(st.Dir, small.File(sstable.CompData)))
		if len(done) > 0 || err == nil || memtable.Value() != nil {
			t.Errorf("the compaction has ended: %v; the replaced SSTable stays: %v; the memtable stays: %v", len(done) > 0, err == nil, memtable.Value() != nil)
		}
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}
