package storage

import (
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/storage/disks"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestDisksPowerCuts flushes, compacts and takes snapshots on three directories, and cuts the power before random syncs.
func TestDisksPowerCuts(t *testing.T) {
	dirs := []string{"/d", "/e", "/f"}
	mem, random, table := vfs.NewMem(), rand.New(rand.NewPCG(3, 4)), kvTable("a")
	for _, dir := range dirs {
		mem.MkdirAll(dir)
	}
	mem.SyncDir("/")
	var mu sync.Mutex
	cuts, flushed := map[*vfs.Mem]int{}, 0
	set := disks.New(&vfs.Faulty{FS: mem, Hook: func(op vfs.Op, _ string) error {
		mu.Lock()
		defer mu.Unlock()
		if (op == vfs.OpSync || op == vfs.OpSyncDir) && random.IntN(3) == 0 {
			cuts[mem.CrashClone(random)] = flushed
		}
		return nil
	}}, dirs...)
	e, _ := mustOpen(t, "/d", Options{FS: set, SegmentSize: minSegment}, table)
	for k := range 12 {
		mustApply(t, e, kv(table, k, 1, 1, 1))
		if mustFlush(t, e); k == 2 {
			e.Snapshots().Take(t.Context(), "s", snapshot.Options{Now: time.Now()}, table.ID)
		}
		mu.Lock()
		flushed++
		mu.Unlock()
	}
	e.Close()
	snapshot := folder.Dir("/d", table) + "/snapshots/s"
	for _, dir := range set.Places(snapshot) {
		if found, err := sstable.List(mem, dir); len(found) != 1 {
			t.Errorf("%s has %v: %v", dir, found, err)
		}
	}
	for fs, want := range cuts {
		e, stats := mustOpen(t, "/d", Options{FS: disks.New(fs, dirs...), SegmentSize: minSegment}, table)
		if got := readAll(t, e, everythingOf(table)); got < want || len(stats.Replaced)+len(stats.Left)+len(stats.Taken) > 0 {
			t.Fatalf("%d of %d rows, %+v", got, want, stats)
		}
		if n, err := e.Transfers().ImportFolder(t.Context(), table.ID, snapshot, transfer.ImportOptions{}); want > 2 && (n != 3 || err != nil) {
			t.Fatalf("the snapshot has %d SSTables: %v", n, err)
		}
		e.Close()
	}
	t.Logf("%d cuts", len(cuts))
}
