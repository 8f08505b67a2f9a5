package storage

import (
	"cmp"
	"sync/atomic"

	"github.com/helenusdb/helenus/storage/compaction"
)

// Tuning holds the options that can change while the engine runs.
type Tuning struct {
	// KeysToSave and RowsToSave limit the saved caches; 0 means all.
	KeysToSave, RowsToSave atomic.Int64
	// ColumnIndexKiB is -1 for the default. SnapshotLinks is per second; 0 means no limit.
	ColumnIndexKiB, SnapshotLinks Knob

	columnIndex atomic.Int64 // bytes
	links       *compaction.Limiter
}

// Knob is an option whose change has to be passed on.
type Knob struct {
	load  func() int64
	store func(int64)
}

// Load returns the value.
func (k Knob) Load() int64 { return k.load() }

// Store sets the value.
func (k Knob) Store(v int64) { k.store(v) }

// Tuning returns the engine's.
func (e *Engine) Tuning() *Tuning { return &e.tuning }

func (e *Engine) setTuning() {
	t := &e.tuning
	t.KeysToSave.Store(int64(e.opts.SavedCaches.Keys))
	t.RowsToSave.Store(int64(e.opts.SavedCaches.Rows))
	t.links = compaction.NewLimiter(int64(max(e.opts.SnapshotLinks, 0)))
	t.SnapshotLinks = Knob{t.links.Rate, t.links.SetRate}
	t.columnIndex.Store(int64(e.opts.ColumnIndexSize))
	t.ColumnIndexKiB.load = func() int64 { return cmp.Or(t.columnIndex.Load(), -1) >> 10 }
	t.ColumnIndexKiB.store = func(kib int64) {
		if t.columnIndex.Store(kib << 10); e.compactions != nil {
			e.compactions.SetColumnIndexSize(int(kib << 10))
		}
	}
}
