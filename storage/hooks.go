package storage

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Hooks are called by the engine when its files change. A nil hook is skipped. A hook must not call engine methods that
// take locks, and must not block for long: start a goroutine for slow work.
type Hooks struct {
	// Flushed is called when a memtable has become a live SSTable, and for each imported or streamed SSTable. The file is valid during the call.
	Flushed func(table *schema.Table, f *table.File)
	// Discard is called before a truncation or drop discards a table's data. The files exist until the call returns. If FlushBeforeDiscard
	// returned true, the memtables have been flushed first. If Discard returns an error, a truncation fails, and a drop goes ahead but
	// keeps the files.
	Discard func(table *schema.Table, files []*table.File, dropped bool) error
	// Rebuilt is called before ReplaceView discards a view's old SSTables. If it returns an error, they stay.
	Rebuilt func(view *schema.Table, old []*table.File) error
	// SaveDropped is called by Replay before it deletes the files of a dropped table, if the Discard hook was never called for that table.
	SaveDropped folder.Saver
	// Bringing is called before SSTables from an import or a restore are added to a table. The engine syncs the commit log after the hook
	// returns, so the hook's own writes are durable before the SSTables are added.
	Bringing func(*schema.Table)
	// Pin is called before tombstones arrive that may be older than the table's last repair, and the returned function is called once they
	// are readable. The tombstones from the time "from" on, in Unix seconds, must then stay until a later repair. The time 0 also says that
	// an incremental repair would overlook the new data. The hook may write, and its writes become durable no later than the tombstones.
	Pin func(table *schema.Table, from int64) (arrived func(), err error)
	// Purging is called before a compaction publishes a result that lacks purged tombstones or expired cells, with the highest of their
	// write timestamps. It is also called before SSTables arrive whose tombstones are so old that their other copies may be purged. The
	// hook may write. If it fails, nothing is purged.
	Purging func(table *schema.Table, timestamp int64) error
	// PurgeMark returns the highest timestamp that Purging has got for a table, also in earlier runs, or row.NoTimestamp. Each write to a
	// table with views calls it.
	PurgeMark func(table *schema.Table) int64
	// DoubtView is called before the engine writes an update after which a materialized view may differ from its base table.
	DoubtView func(view *schema.Table)
	// Delayed reports whether a decided write, such as a hint, needs a call of Pin with the given time.
	Delayed func(table *schema.Table, from int64) bool
	// Admit returns an error if a table must not import data at the node's start. That data is what an operator has put in place
	// beforehand: SSTables in the table's folder, or archived commit log segments.
	Admit func(table *schema.Table) error
	// Losing is called before the engine gives up an SSTable and so loses its rows. If Losing returns an error, the SSTable stays.
	Losing func(table *schema.Table, l Loss) error
	// Replicated reports whether other nodes have all rows of a table. If they do, the node may start without a damaged SSTable of that
	// table.
	Replicated func(table *schema.Table) bool
	// HasPeers reports whether the cluster has other nodes.
	HasPeers func() bool
	// Mounted reports whether all data directories are in their places. If one is not, its missing files may come back.
	Mounted func() bool
	// FlushBeforeDiscard reports whether to flush a table before Discard.
	FlushBeforeDiscard func(table *schema.Table, dropped bool) bool
}

// admit calls the Admit hook.
func (h *Hooks) admit(t *schema.Table) error {
	if h.Admit == nil {
		return nil
	}
	return h.Admit(t)
}

// SetHooks replaces the hooks.
func (e *Engine) SetHooks(h Hooks) { e.hooks.Store(&h) }

// flushedHook calls the Flushed hook.
func (e *Engine) flushedHook(f *table.File) {
	if h := e.hooks.Load().Flushed; h != nil && !f.Store().OfIndex {
		h(f.Store().Schema(), f)
	}
}

// purging calls the Purging hook, except for the hidden table of an index.
func (e *Engine) purging(t *schema.Table, timestamp int64) error {
	if h := e.hooks.Load().Purging; h != nil && e.tables.Get(t.ID) != nil {
		return h(t, timestamp)
	}
	return nil
}

// discardTimeout is the longest time that the engine waits for a table's flush before it calls the Discard hook.
const discardTimeout = time.Minute

// beforeDiscard calls the hooks FlushBeforeDiscard and Discard for tables that are about to be truncated or dropped. If a flush fails
// because the disk is full, the error is only logged, because discarding data is how an operator frees space.
func (e *Engine) beforeDiscard(list []*table.Store, dropped bool) (failed error) {
	h := e.hooks.Load()
	if e.log == nil || h.Discard == nil {
		return nil
	}
	report := func(err error, doing string, t *schema.Table) { e.bg.Report(err, doing+" of "+t.Keyspace+"."+t.Name) }
	flushed := slices.DeleteFunc(slices.Clone(list), func(st *table.Store) bool {
		return h.FlushBeforeDiscard == nil || !h.FlushBeforeDiscard(st.Schema(), dropped)
	})
	// Freeze all memtables first, so that they are flushed in parallel.
	e.tables.Freeze(flushed...)
	for _, st := range flushed {
		ctx, cancel := context.WithTimeout(context.Background(), discardTimeout)
		err := e.tables.Flush(ctx, []*table.Store{st})
		// The failed flush may have begun before the caller released reserved disk space for it, so try once more.
		if vfs.IsFull(err) {
			err = e.tables.Flush(ctx, []*table.Store{st})
		}
		if report(err, "flush for the snapshot", st.Schema()); !vfs.IsFull(err) {
			failed = errors.Join(failed, err)
		}
		cancel()
	}
	for _, st := range list {
		v := st.Acquire()
		err := h.Discard(st.Schema(), v.Files(), dropped)
		if err != nil && dropped {
			e.root.WarnKept(st.Dir, err)
			for _, f := range v.Files() {
				f.Keep()
			}
		} else {
			report(err, "snapshot", st.Schema())
		}
		v.Release()
		failed = errors.Join(failed, err)
	}
	return failed
}

// This method calls the Bringing hook, and then makes the hook's writes as durable as the SSTables that follow.
func (e *Engine) bringing(t *schema.Table) error {
	if h := e.hooks.Load().Bringing; h != nil {
		h(t)
		return e.syncLog()
	}
	return nil
}
