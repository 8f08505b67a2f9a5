package table

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/index/sai"
	"github.com/helenusdb/helenus/storage/internal/memtable"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Freeze replaces the memtables of the stores, and of their indexes, by new ones. It queues the old memtables
// that are not empty for flushing. Dropped stores are skipped.
func (ts *Set) Freeze(stores ...*Store) {
	fresh := map[*Store]*Memtable{}
	for _, st := range stores {
		v := st.Current()
		if _, dirty := v.Active(); dirty {
			for _, s := range append(v.IndexStores(), st) {
				fresh[s] = newMemtable(s.Schema(), s.Current().Mem.Table.Bytes())
			}
		}
	}
	ts.gate.Lock()
	seq := ts.opts.Sequence()
	for _, st := range stores {
		v := st.Current()
		if _, dirty := v.Active(); !dirty || fresh[st] == nil {
			continue
		}
		// Freeze the index memtables first. A flush may begin as soon as the base table's memtable shows as frozen, and the flush must
		// include them.
		var ofIndexes []indexMemtable
		for _, s := range v.IndexStores() {
			if s.Current().Mem.Clean() {
				continue
			}
			next := fresh[s]
			if next == nil { // the index was created just now
				next = newMemtable(s.Schema(), 0)
			}
			ofIndexes = append(ofIndexes, indexMemtable{s, s.freezeLocked(next, seq)})
		}
		v.Mem.ofIndexes = ofIndexes
		st.freezeLocked(fresh[st], seq)
	}
	ts.gate.Unlock()
	for _, st := range stores {
		ts.flushes.enqueue(st)
	}
}

// freezeLocked gives the store a new memtable and returns the old one. The caller must hold Set.gate exclusively, which blocks writes.
func (st *Store) freezeLocked(next *Memtable, seq uint64) *Memtable {
	m := st.Current().Mem
	m.upTo, m.done = seq, make(chan struct{})
	m.attempt.Store(&attempt{failed: make(chan struct{})})
	st.swap(func(v *State) {
		// The table may have been altered since the new memtable was created.
		if t := st.Schema(); next.Layout().Table != t {
			next.redefine(t, sai.Of(t))
		}
		v.Frozen = append(slices.Clip(v.Frozen), m)
		v.Mem = next
	})
	return m
}

// Flush flushes the memtables of the given stores. It returns when all of them are on disk, or when an attempt to flush one of them has
// failed.
func (ts *Set) Flush(ctx context.Context, stores []*Store) error {
	ts.Freeze(stores...)
	for _, st := range stores {
		ts.flushes.retryNow(st)
		// Also wait for memtables that were frozen earlier.
		for _, m := range st.Current().Frozen {
			if err := ts.await(m, ctx.Done()); err != nil {
				return errors.Join(err, ctx.Err())
			}
		}
	}
	return nil
}

// flushOldest flushes a store's oldest frozen memtable and records success or failure. Only one goroutine does so at a
// time.
func (ts *Set) flushOldest(st *Store) error {
	v := st.Current()
	if len(v.Frozen) == 0 {
		return nil
	}
	m := v.Frozen[0]
	err := ts.flush(st, m)
	if err == nil || st.gone.Load() && !slices.Contains(st.Current().Frozen, m) { // an error is expected after a DROP, which removes the folder
		st.Metrics.flushes.Add(1)
		ts.flushes.clearFailure(st)
		ts.opts.Freed()
		return nil
	}
	err = fmt.Errorf("flush of %s.%s: %w", v.Layout.Table.Keyspace, v.Layout.Table.Name, err)
	ts.flushes.recordFailure(st, err)
	a := m.attempt.Swap(&attempt{failed: make(chan struct{})})
	a.err = err
	close(a.failed)
	ts.opts.Due()
	return err
}

// flush writes a frozen memtable and its index memtables to SSTables. It makes the SSTables live, first in the manifest and then in each
// store's State. Only then may the commit log be released.
func (ts *Set) flush(st *Store, m *Memtable) error {
	st.publishing.Lock()
	files, written := m.files, m.written
	st.publishing.Unlock()
	if !written {
		// The manifest is about to record that this memtable's commit log records are flushed. Sync the log first. Otherwise a crash could
		// lose records whose sequence numbers the manifest already counts as flushed.
		err := errors.Join(ts.opts.SyncLog(), ts.saveTTL(st))
		if err == nil {
			files, err = ts.writeMemories(st, m)
		}
		if err != nil {
			return err
		}
	}
	st.publishing.Lock()
	defer st.publishing.Unlock()
	if !slices.Contains(st.Current().Frozen, m) {
		// The table was truncated or dropped during the write, which voids the new files.
		if !written {
			ts.obsolete.addAll(files)
		}
		return nil
	}
	m.files, m.written = files, true
	for _, x := range m.ofIndexes {
		x.store.publishing.Lock()
		defer x.store.publishing.Unlock()
	}
	ed := manifest.Edit(nil).Flushed(st.ID, m.upTo)
	for _, f := range files {
		if f != nil && !f.store.gone.Load() {
			ed = f.store.Enlist(ed, manifest.Written{Descriptor: f.Descriptor()})
		}
	}
	if err := ts.manifest.Commit(ed); err != nil {
		return err
	}
	m.files = nil
	for i, x := range m.ofIndexes {
		if f := files[i+1]; x.store.gone.Load() {
			ts.obsolete.addAll([]*File{f})
		} else {
			ts.publish(x.store, x.Memtable, f)
		}
	}
	ts.publish(st, m, files[0])
	ts.checkLive(st)
	return nil
}

// publish replaces a frozen memtable by the SSTable f in the store's state. If the memtable had nothing to write, f is nil.
func (ts *Set) publish(st *Store, m *Memtable, f *File) {
	st.swap(func(v *State) {
		v.Frozen = v.without(m)
		if f != nil {
			v.SSTables = sorted(append(slices.Clone(v.SSTables), sstableOf(f, v.Layout.Table)))
		}
	})
	close(m.done)
	if f != nil {
		st.Metrics.flushBytes.Add(f.size)
		ts.opts.Flushed(f)
		f.unref()
		ts.opts.Changed(st)
	}
}

// writeMemories writes a memtable and its index memtables to disk.
func (ts *Set) writeMemories(st *Store, m *Memtable) ([]*File, error) {
	files := make([]*File, 1+len(m.ofIndexes))
	var err error
	files[0], err = ts.writeMemory(st, m)
	for i, x := range m.ofIndexes {
		if err == nil && !x.store.gone.Load() {
			if files[i+1], err = ts.writeMemory(x.store, x.Memtable); x.store.gone.Load() { // an error is expected after a DROP, which removes the folder
				err = nil
			}
		}
	}
	if err != nil {
		ts.obsolete.addAll(files)
		return nil, err
	}
	return files, nil
}

// writeMemory writes a memtable to an SSTable. It returns nil if nothing in it needs to be kept.
func (ts *Set) writeMemory(st *Store, m *Memtable) (*File, error) {
	f, err := ts.writeRows(st, m.Table)
	if !errors.Is(err, sstable.ErrMisfit) {
		return f, err
	}
	rest, err := ts.withoutMisfits(st, m.Table)
	if err != nil {
		return nil, err
	}
	return ts.writeRows(st, rest)
}

// withoutMisfits returns a copy of a memtable that lacks the values which no SSTable can hold. It sets the bytes of those values aside.
func (ts *Set) withoutMisfits(st *Store, m *memtable.Table) (*memtable.Table, error) {
	rest := memtable.NewFor(m.Layout().Table, m.Bytes())
	copier := request.Copier{Table: m.Layout().Table, Write: func(copied request.Mutation) error {
		if err := copied.DropMisfits(); err != nil {
			return err
		}
		if st.OfIndex { // the flush of the index's table has kept the row
			return rest.Apply(&copied)
		}
		return errors.Join(ts.root.SetMutationAside(&copied), rest.Apply(&copied))
	}}
	open := request.KeyBound{Open: true}
	src := m.Source(request.KeyRange{Start: open, End: open})
	defer src.Close()
	for p := src.Next(); p != nil; p = src.Next() {
		if err := copier.Copy(p); err != nil {
			return nil, err
		}
	}
	return rest, src.Err()
}

// writeRows makes one attempt for writeMemory.
func (ts *Set) writeRows(st *Store, m *memtable.Table) (*File, error) {
	t, stats := m.Layout().Table, m.Stats()
	d, err := st.NextName(sstable.NeedsOf(stats))
	if err != nil {
		return nil, err
	}
	w, err := sstable.NewWriter(ts.root.FS, st.Dir, d, sstable.WriterOptions{
		// Leave out columns that were never written, as Cassandra does. Otherwise every row would have to list the
		// columns it has.
		Static: stats.Columns.Of(t.Static), Regular: stats.Columns.Of(t.Regular),
		Table: t, Partitioner: ts.opts.Partitioner.Class(), HostID: ts.root.HostID,
		ExpectedKeys: int64(m.Partitions()), Compression: sstable.FastCompression, ColumnIndexSize: int(ts.opts.ColumnIndexSize()),
		Encoding: EncodingOf(stats), Guard: ts.opts.Guardrails.SSTable(), Finishing: st.Finishing,
	})
	if err != nil {
		return nil, err
	}
	abort := func(err error) (*File, error) {
		one := w.Abort()
		if one == nil {
			st.Abandon(d)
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
		if ts.bg.Stopped() {
			return abort(commitlog.ErrClosed)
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
	f, err := ts.openTable(st, manifest.Written{Descriptor: d})
	if err == nil {
		if ages := m.Ages(); len(ages.Backdated) > 0 {
			f.described().Flushed = &ages
		}
		ts.opts.Opened(f, false)
	}
	return f, err
}

// EncodingOf returns the minimum timestamp, deletion time and TTL in the given statistics. An SSTable stores its times as differences from
// these minimums.
func EncodingOf(s row.Stats) sstable.EncodingStats {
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

// errStopped is returned by await if the caller stops waiting.
var errStopped = errors.New("the flush has not ended yet")

// This method waits until a frozen memtable is on disk or has been discarded. It also returns when an attempt to flush the memtable fails,
// or when the channel "stop" is closed.
func (ts *Set) await(m *Memtable, stop <-chan struct{}) error {
	a := m.attempt.Load()
	select {
	case <-m.done:
		return nil
	case <-a.failed:
		return a.err
	case <-stop:
		return errStopped
	case <-ts.bg.Done():
		return commitlog.ErrClosed
	}
}

// FlushedUpTo returns the sequence number up to which a group of stores no longer needs the commit log. The callback "list" returns these
// stores, and is called while writes are blocked.
func (ts *Set) FlushedUpTo(list func() []*Store) uint64 {
	ts.gate.Lock()
	seq := ts.opts.Sequence()
	views := sliceutil.Append(nil, list(), (*Store).Current)
	// The memtables can be examined without the lock. A write that comes later has a sequence number above seq, so it cannot change the
	// result.
	ts.gate.Unlock()
	for _, v := range views {
		for _, m := range append(slices.Clip(v.Frozen), v.Mem) {
			if first := m.first.Load(); first != 0 && first <= seq {
				seq = first - 1
			}
		}
	}
	return seq
}

// AwaitOldest waits for the flush of the memtable that was frozen first, if there is one.
func (ts *Set) AwaitOldest() error {
	var oldest *Memtable
	for st := range ts.All().Values() {
		if v := st.Current(); len(v.Frozen) > 0 && (oldest == nil || v.Frozen[0].upTo < oldest.upTo) {
			oldest = v.Frozen[0]
		}
	}
	if oldest == nil {
		return nil
	}
	return ts.await(oldest, nil)
}
