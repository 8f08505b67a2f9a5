package storage

import (
	"context"
	"slices"
	"sync/atomic"

	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/request"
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
		return e.Flush(context.Background(), st.ID)
	}
	return nil
}
