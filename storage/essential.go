package storage

import (
	"context"
	"path"
	"slices"
	"sync/atomic"

	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// postponedWrites holds the writes to the table Options.Essential for which the commit log had no room. They enter the log before any
// later write, because a crash must not leave that write without the records that describe it.
type postponedWrites struct {
	// waiting is set while there are records, so that other writes usually take no lock.
	waiting atomic.Bool

	mu      longlock.Disk // guards the rest
	store   *table.Store
	records [][]byte
}

// add must be called before the write is applied to the store, and between BeginWrite and Write.End.
func (p *postponedWrites) add(st *table.Store, ms []request.Mutation) {
	p.mu.Lock()
	defer p.mu.Unlock()
	st.Current().Mem.MarkUnlogged()
	p.store, p.records = st, append(p.records, request.EncodeMutations(nil, ms))
	p.waiting.Store(true)
}

// appendBehind appends a record to the log, after the postponed writes.
func (p *postponedWrites) appendBehind(log *commitlog.Log, pieces ...[]byte) (uint64, Commit, error) {
	if p.waiting.Load() {
		if err := p.catchUp(log); err != nil {
			return 0, Commit{}, err
		}
	}
	return log.AppendLarge(pieces...)
}

// catchUp appends the postponed writes to the log, unless a flush has made them durable.
func (p *postponedWrites) catchUp(log *commitlog.Log) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	for ; len(p.records) > 0 && hasUnlogged(p.store); p.records = p.records[1:] {
		if _, _, err := log.AppendLarge(p.records[0]); err != nil {
			return err
		}
	}
	p.records = nil
	p.waiting.Store(false)
	return nil
}

// hasUnlogged reports whether the memtables of a store have got writes for which the commit log had no room.
func hasUnlogged(st *table.Store) bool {
	v := st.Current()
	return v.Mem.Unlogged() || slices.ContainsFunc(v.Frozen, (*table.Memtable).Unlogged)
}

// flushUnlogged flushes the table Options.Essential if it has writes for which the commit log had no room.
func (e *Engine) flushUnlogged() error {
	if st := e.tables.Get(e.opts.Essential); st != nil && hasUnlogged(st) {
		return e.FlushEssential(context.Background())
	}
	return nil
}

// FlushEssential flushes the table Options.Essential, so that its records outlive a loss of the commit log as the rows of SSTables do.
func (e *Engine) FlushEssential(ctx context.Context) error {
	if e.tables.Get(e.opts.Essential) == nil {
		return nil
	}
	return e.Flush(ctx, e.opts.Essential)
}

// noteLostEssential tells Hooks.Losing if a lost data directory had SSTables of the table Options.Essential. Call it before the start gives
// those SSTables up.
func (e *Engine) noteLostEssential() error {
	st := e.tables.Get(e.opts.Essential)
	if st == nil || !e.opts.DiskLost || e.opts.Restored {
		return nil
	}
	for d := range e.manifest.Entry(st.ID).Live {
		if _, err := e.opts.FS.Stat(path.Join(st.Dir, d.File(sstable.CompData))); err != nil {
			return e.losing(st, Loss{Ranges: wholeRing, DiskLost: true})
		}
	}
	return nil
}
