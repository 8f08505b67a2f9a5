package storage

import (
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestBackgroundWorkGoesOn fails a compaction and the build of an index for a quarter of an hour. Both must be done ten
// seconds after that.
func TestBackgroundWorkGoesOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var failing atomic.Bool
		disk := vfs.NewMem()
		faulty := &vfs.Faulty{FS: disk, Hook: func(op vfs.Op, name string) error {
			if failing.Load() && op == vfs.OpCreate && strings.Contains(name, "-big-") {
				return syscall.ENOSPC
			}
			return nil
		}}
		merged, indexed := kvTable("merged"), kvTable("indexed")
		e, _ := mustOpen(t, "d", Options{FS: faulty}, merged, indexed)
		defer e.Close()
		e.Compactions().SetAuto(merged.ID, false)
		mustApply(t, e, kv(indexed, 1, 1, 1, 1))
		fillForCompaction(t, e, merged)
		mustFlush(t, e)
		sstables := func() int { return len(e.tables.Get(merged.ID).Current().SSTables) }
		before := sstables()

		failing.Store(true)
		e.Compactions().SetAuto(merged.ID, true)
		byValue := &schema.Index{Name: "v", Kind: "CUSTOM", Column: indexed.ByName["v"], Options: map[string]string{"class_name": "sai"}, Target: schema.TargetSimple}
		next := withIndexes(indexed, byValue)
		next.Finish()
		e.SetSchema(snapshotOf(merged, next))
		time.Sleep(15*time.Minute + time.Second)
		failing.Store(false)
		time.Sleep(10 * time.Second)
		if sstables() >= before {
			t.Errorf("the table still has %d SSTables", sstables())
		}
		f := e.tables.Get(indexed.ID).Current().SSTables[0]
		if _, err := disk.Stat(f.Dir() + "/" + f.Descriptor().File(sstable.CompAttached)); err != nil {
			t.Errorf("the index is not built: %v", err)
		}
	})
}

// TestStartWithUnwrittenChanges starts on a disk that has no room for the changes that the replay captures again.
func TestStartWithUnwrittenChanges(t *testing.T) {
	var full atomic.Bool
	table := kvTable("a")
	table.Options.CDC = new(true)
	o := Options{CDC: &cdc.Options{}, FS: &vfs.Faulty{FS: vfs.NewMem(), Hook: func(op vfs.Op, name string) error {
		if full.Load() && op == vfs.OpWrite && strings.Contains(name, "changes-") {
			return syscall.ENOSPC
		}
		return nil
	}}}
	e, _ := mustOpen(t, "/d", o, table)
	full.Store(true)
	mustApply(t, e, kv(table, 1, 1, 1, 1))
	errorsOf(t, e.Close())
	e, _ = mustOpen(t, "/d", o, table)
	defer e.Close()
	full.Store(false)
	harness.Await(t, "the write is captured", func() bool { return len(capturedKeys(t, e)) == 1 })
}
