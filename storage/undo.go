package storage

import (
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/undo"
)

// A copy from the undo window may use 1/copyPart of the memtable space, beside the memtables.
const copyPart = 4

// Undo returns the keeper of the undo window, or nil if the engine keeps no history.
func (e *Engine) Undo() *undo.Keeper { return e.undo }

// assembleUndo creates the keeper of the undo window. If the window has been turned off, it deletes the history instead.
func (e *Engine) assembleUndo() {
	o := &e.opts
	if e.log == nil || (o.Undo.Window == 0 && !undo.Exists(o.FS, e.logDir)) {
		return
	}
	if o.Undo.Expiry == nil {
		o.Undo.Expiry = o.now
	}
	k := undo.New(o.Undo, undo.Host{
		Root: e.root, Tables: e.tables, Log: e.log, LogDir: e.logDir, Partitioner: o.Partitioner, CopyMemory: o.MemtableSpace / copyPart,
		Spare: func() (int64, error) {
			s, err := e.limits.space(e.MemoryBytes())
			return s.Spare, err
		},
	})
	k.Open()
	if o.Undo.Window == 0 {
		e.bg.Report(k.Clear(), "removal of the undo window")
		return
	}
	e.undo, e.root.History, e.limits.undo = k, k, k
	e.log.OnRelease(k.KeepSegment)
}

// startUndo lets the undo window begin. The log must be replayed, and must have no new record yet.
func (e *Engine) startUndo(stats *Stats) error {
	if e.undo == nil {
		return nil
	}
	return e.undo.Start(e.opts.Restored || len(stats.Overwritten) > 0)
}

// revise counts a change of a table's rows that the commit log does not have.
func (e *Engine) revise(id schema.UUID) {
	if st := e.tables.Get(id); st != nil {
		st.Revise()
	}
}
