package storage

import (
	"math"
	"slices"
	"time"

	"github.com/helenusdb/helenus/internal/invariant"
	"github.com/helenusdb/helenus/internal/wake"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/table"
)

// kick wakes the maintenance loop, and the cleaner goroutine that deletes unneeded log segments and SSTables.
func (e *Engine) kick() {
	wake.Up(e.throttle.wake)
	wake.Up(e.wakeCleaner)
}

// relieved is called when a memtable has been freed. It wakes the cleaner goroutine, which deletes unneeded log segments and SSTables.
// It wakes the maintenance loop only if writes are being throttled.
func (e *Engine) relieved() {
	if wake.Up(e.wakeCleaner); e.throttle.pressure.Load() != nil {
		wake.Up(e.throttle.wake)
	}
}

// runCleaner runs the cleaner, the goroutine that deletes commit log segments and SSTables that are no longer needed.
func (e *Engine) runCleaner() {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		err := e.releaseLog()
		e.bg.Report(err, "release of the commit log")
		if err == nil {
			err = e.manifest.Sync() // the code that made the edit has already reported the failure
		}
		var due <-chan time.Time
		if !e.tables.DeleteObsolete() || err != nil {
			timer.Reset(time.Second)
			due = timer.C
		}
		select {
		case <-e.wakeCleaner:
		case <-due:
		case <-e.bg.Done():
			e.tables.DeleteObsolete() // deletes files that readers were still using earlier
			return
		}
	}
}

// releaseLog releases the part of the log whose records are all in SSTables.
func (e *Engine) releaseLog() error {
	limit := uint64(math.MaxUint64)
	if e.archiver != nil {
		limit = e.archiver.UpTo()
	}
	if _, some := e.log.Releasable(limit); !some {
		return nil
	}
	seq, ok := e.log.Releasable(min(limit, e.tables.FlushedUpTo(e.tables.Busy)))
	if !ok {
		return nil
	}
	if invariant.Enabled {
		all := func() []*table.Store { return slices.Collect(e.tables.All().Values()) }
		invariant.Check(seq <= e.tables.FlushedUpTo(all), "the commit log is released up to record %d, which is in no SSTable", seq)
	}
	if e.changes != nil {
		if err := e.changes.Checkpoint(seq); err != nil {
			return err
		}
	}
	// A failure costs the change feeds a scan after the next crash. It must not stop writes.
	e.bg.Report(e.notices.Save(seq), "checkpoint of the change feeds")
	if err := e.manifest.Commit(manifest.Edit(nil).Released(seq)); err != nil {
		return err
	}
	return e.log.Release(seq)
}
