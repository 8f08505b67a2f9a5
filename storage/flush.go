package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/attached"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// freeze replaces the memtables of the stores, and of their indexes, by new ones. Old memtables that are not empty are
// queued for flushing and returned. Dropped stores are skipped.
func (e *Engine) freeze(stores ...*store) []*flushable {
	fresh := map[*store]*flushable{}
	for _, st := range stores {
		v := st.state.Load()
		if _, dirty := v.active(); dirty {
			for _, s := range append(v.entryStores(), st) {
				fresh[s] = newFlushable(s.table.Load())
			}
		}
	}
	var out []*flushable
	e.gate.Lock()
	seq := e.sequence()
	for _, st := range stores {
		v := st.state.Load()
		if _, dirty := v.active(); !dirty || fresh[st] == nil {
			continue
		}
		// Freeze the index memtables first: a flush may begin as soon as the read state shows the memtable as frozen.
		var ofIndexes []indexFlushable
		for _, s := range v.entryStores() {
			if s.state.Load().mem.clean() {
				continue
			}
			next := fresh[s]
			if next == nil { // the index was created just now
				next = newFlushable(s.table.Load())
			}
			ofIndexes = append(ofIndexes, indexFlushable{s, s.freezeLocked(next, seq)})
		}
		v.mem.ofIndexes = ofIndexes
		m := st.freezeLocked(fresh[st], seq)
		out = append(out, m)
	}
	e.gate.Unlock()
	for _, st := range stores {
		e.flushes.enqueue(st)
	}
	return out
}

// freezeLocked gives the store a new memtable and returns the old one. The caller holds the gate exclusively.
func (st *store) freezeLocked(next *flushable, seq uint64) *flushable {
	m := st.state.Load().mem
	m.upTo, m.done = seq, make(chan struct{})
	m.attempt.Store(&attempt{failed: make(chan struct{})})
	st.swap(func(v *readState) {
		// The table may have been altered since next was made.
		if t := st.table.Load(); next.Layout().Table != t {
			next.redefine(t, attached.Of(t))
		}
		v.frozen = append(slices.Clip(v.frozen), m)
		v.mem = next
	})
	return m
}

// sequence returns the last sequence number; all records up to it are in memtables. The caller holds the gate
// exclusively, or nobody writes.
func (e *Engine) sequence() uint64 {
	if seq := e.replayed.Load(); seq != 0 {
		return seq
	}
	return e.log.LastSequence()
}

// flushOldest flushes a store's oldest frozen memtable and records success or failure. Only one goroutine does so at a
// time.
func (e *Engine) flushOldest(st *store) error {
	v := st.state.Load()
	if len(v.frozen) == 0 {
		return nil
	}
	m := v.frozen[0]
	begun := time.Now()
	err := e.flush(st, m)
	if err == nil {
		st.metrics.flushed(begun)
		e.flushes.clearFailure(st)
		e.relieved()
		return nil
	}
	err = fmt.Errorf("flush of %s.%s: %w", v.layout.Table.Keyspace, v.layout.Table.Name, err)
	e.flushes.recordFailure(st, err)
	a := m.attempt.Swap(&attempt{failed: make(chan struct{})})
	a.err = err
	close(a.failed)
	e.kick()
	return err
}

// flush writes a frozen memtable and its index memtables to SSTables and makes them live, first in the manifest, then
// in the read states. Only then may the log be released.
func (e *Engine) flush(st *store, m *flushable) error {
	st.publishing.Lock()
	files, written := m.files, m.written
	st.publishing.Unlock()
	if !written {
		// The manifest is about to say that the log is not needed for these records. Sync the log first, so that none
		// of them can be lost.
		err := errors.Join(e.syncLog(), e.ttls.save(st))
		if err == nil {
			files, err = e.writeMemories(st, m)
		}
		if err != nil {
			return err
		}
	}
	st.publishing.Lock()
	defer st.publishing.Unlock()
	if !slices.Contains(st.state.Load().frozen, m) {
		// The table was truncated or dropped during the write, which voids the new files.
		if !written {
			e.obsolete.addAll(files)
		}
		return nil
	}
	m.files, m.written = files, true
	for _, x := range m.ofIndexes {
		x.store.publishing.Lock()
		defer x.store.publishing.Unlock()
	}
	ed := edit(nil).flushed(st.id, m.upTo)
	for _, f := range files {
		if f != nil && !f.store.gone.Load() {
			ed = ed.add(f.store.id, f.Descriptor(), liveTable{})
		}
	}
	if err := e.manifest.commit(ed); err != nil {
		return err
	}
	m.files = nil
	for i, x := range m.ofIndexes {
		if f := files[i+1]; x.store.gone.Load() {
			e.obsolete.addAll([]*File{f})
		} else {
			e.publish(x.store, x.flushable, f)
		}
	}
	e.publish(st, m, files[0])
	e.checkLive(st)
	return nil
}

// publish replaces a frozen memtable by its SSTable, nil if it was empty.
func (e *Engine) publish(st *store, m *flushable, f *File) {
	st.swap(func(v *readState) {
		v.frozen = v.without(m)
		if f != nil {
			v.tables = withTables(append(slices.Clone(v.tables), tableOf(f, v.layout.Table)))
		}
	})
	close(m.done)
	if f != nil {
		e.flushedHook(st, f)
		f.unref()
		e.compactions.Notify(st.id)
		e.indexer.check(st)
	}
}

// writeMemories writes a memtable and its index memtables to disk.
func (e *Engine) writeMemories(st *store, m *flushable) ([]*File, error) {
	files := make([]*File, 1+len(m.ofIndexes))
	var err error
	files[0], err = e.writeMemory(st, m)
	for i, x := range m.ofIndexes {
		if err == nil && !x.store.gone.Load() {
			files[i+1], err = e.writeMemory(x.store, x.flushable)
		}
	}
	if err != nil {
		e.obsolete.addAll(files)
		return nil, err
	}
	return files, nil
}

// syncLog syncs the log up to the newest record that is in a memtable.
func (e *Engine) syncLog() error {
	if e.replayed.Load() != 0 {
		return nil // replay reads only synced records
	}
	return e.log.Sync()
}

// writeMemory writes a memtable to an SSTable. It returns nil if nothing in it needs to be kept.
func (e *Engine) writeMemory(st *store, m *flushable) (*File, error) {
	t := m.Layout().Table
	if err := e.makeDir(st); err != nil {
		return nil, err
	}
	d := e.descriptor(st)
	stats := m.Stats()
	w, err := sstable.NewWriter(e.opts.FS, st.dir, d, sstable.WriterOptions{
		// Leave out columns that were never written, as Cassandra does. Otherwise every row would have to list the
		// columns it has.
		Static: stats.Columns.Of(t.Static), Regular: stats.Columns.Of(t.Regular),
		Table: t, Partitioner: e.opts.Partitioner.Class(), HostID: e.opts.HostID,
		ExpectedKeys: int64(m.Partitions()), Compression: sstable.FastCompression, ColumnIndexSize: int(e.columnIndex.Load()),
		Encoding: encodingOf(stats), Guard: e.opts.Guardrails.SSTable(),
	})
	if err != nil {
		return nil, err
	}
	abort := func(err error) (*File, error) {
		one := w.Abort()
		if one == nil {
			e.abandon(st, d)
		}
		return nil, errors.Join(err, one)
	}
	open := request.KeyBound{Open: true}
	src := m.Source(request.KeyRange{Start: open, End: open})
	defer src.Close()
	for p := src.Next(); p != nil; p = src.Next() {
		if err := w.Append(p); err != nil {
			return abort(err)
		}
		if e.stopped() {
			return abort(ErrClosed)
		}
	}
	if err := src.Err(); err != nil {
		return abort(err)
	}
	if w.Keys() == 0 {
		return abort(nil)
	}
	if err := w.Finish(); err != nil {
		return abort(err)
	}
	f, err := e.openTable(st, d, liveTable{})
	if err == nil {
		e.indexer.prepare(f, false)
	}
	return f, err
}

// encodingOf returns the minimums that the file stores times relative to.
func encodingOf(s row.Stats) sstable.EncodingStats {
	out := sstable.DefaultEncodingStats
	if s.MinTimestamp != row.NoStats.MinTimestamp {
		out.MinTimestamp = s.MinTimestamp
	}
	if s.MinLocal != row.NoLocal {
		out.MinLocal = s.MinLocal
	}
	if s.MinTTL != row.NoStats.MinTTL {
		out.MinTTL = s.MinTTL
	}
	return out
}

// Flush flushes the given tables, or all if none are given. It returns when they are on disk or the first attempt for
// one has failed; the engine then retries by itself. ErrUnknownTable means that all but the unknown tables are flushed.
func (e *Engine) Flush(ctx context.Context, tables ...schema.UUID) error {
	if e.log == nil {
		return nil
	}
	if !e.ready.Load() {
		return ErrNotReplayed
	}
	var stores []*store
	if len(tables) == 0 {
		for st := range e.stores.Load().Values() {
			stores = append(stores, st)
		}
	}
	for _, id := range tables {
		if st := e.store(id); st != nil {
			stores = append(stores, st)
		}
	}
	if err := e.flushStores(ctx, stores); err != nil || len(stores) >= len(tables) {
		return err
	}
	return ErrUnknownTable // the others are flushed
}

// flushStores flushes stores and waits for them.
func (e *Engine) flushStores(ctx context.Context, stores []*store) error {
	e.freeze(stores...)
	for _, st := range stores {
		e.flushes.retryNow(st)
		// Also wait for memtables that were frozen earlier.
		for _, m := range st.state.Load().frozen {
			if err := e.await(m, ctx.Done()); err != nil {
				return errors.Join(err, ctx.Err())
			}
		}
	}
	return nil
}

// errStopped is returned by await if the caller stops waiting.
var errStopped = errors.New("the flush has not ended yet")

// await returns when a frozen memtable is on disk or void, when an attempt to write it has failed, or when stop is
// closed.
func (e *Engine) await(m *flushable, stop <-chan struct{}) error {
	a := m.attempt.Load()
	select {
	case <-m.done:
		return nil
	case <-a.failed:
		return a.err
	case <-stop:
		return errStopped
	case <-e.stop:
		return ErrClosed
	}
}
