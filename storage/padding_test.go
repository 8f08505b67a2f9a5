package storage

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/crypt"
	"github.com/helenusdb/helenus/storage/vfs"
)

// TestPaddingIsNoWrite checks that the padding of an encrypted log keeps neither the log nor its archive busy.
func TestPaddingIsNoWrite(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		var archived atomic.Int64
		table, disk := kvTable("a"), crypt.New(vfs.NewMem(), testKeys()[0])
		e, _ := mustOpen(t, "/d", Options{FS: disk, Sync: SyncBatch, RewrittenBlock: disk.RewrittenBlock, Archive: func(context.Context, string, string) error {
			archived.Add(1)
			return nil
		}}, table)
		mustApply(t, e, kv(table, 1, 1, 1, 1))
		time.Sleep(time.Hour)
		end := e.log.LastSequence()
		time.Sleep(time.Hour)
		if e.log.LastSequence() != end || end == e.log.LastAppended() || archived.Load() != 1 {
			t.Errorf("the idle log goes from the record %d to %d, and %d segments are archived", end, e.log.LastSequence(), archived.Load())
		}
		errorsOf(t, e.Close())
	})
}
