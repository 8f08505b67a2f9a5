package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// ErrNotLive is wrapped by errors about an SSTable that is no longer live.
var ErrNotLive = errors.New("the SSTable is not live")

// Live holds the SSTables of one table at one moment. Their files stay until Release.
type Live struct {
	Table *schema.Table
	Files []*File
	v     *readState
}

// Live returns a table's live SSTables. The caller must call Release.
func (e *Engine) Live(table schema.UUID) (*Live, error) {
	st := e.storeOrIndex(table)
	if st == nil {
		return nil, ErrUnknownTable
	}
	v := st.acquire()
	return &Live{v.layout.Table, v.files(), v}, nil
}

// Release releases the SSTables. Call it once.
func (l *Live) Release() { l.v.release() }

// Tables returns the tables of the schema, in no order. It leaves out those whose files only wait for their table.
func (e *Engine) Tables() []*schema.Table {
	stores := *e.stores.Load()
	out := make([]*schema.Table, 0, stores.Len())
	for st := range stores.Values() {
		if !st.unlisted.Load() {
			out = append(out, st.table.Load())
		}
	}
	return out
}

// Holds reports whether a table has any data, including tombstones.
func (e *Engine) Holds(table schema.UUID) bool {
	st := e.store(table)
	return st != nil && !st.state.Load().empty()
}

// Dir returns the folder of a table's files, which may not exist yet; "" in memory.
func (e *Engine) Dir(table schema.UUID) (string, error) {
	st := e.storeOrIndex(table)
	if st == nil {
		return "", ErrUnknownTable
	}
	return st.dir, nil
}

// Written is a complete SSTable that is not live yet, with its manifest entry.
type Written struct {
	Descriptor sstable.Descriptor
	Level      int
	RepairedAt int64 // Unix milliseconds; 0 if not repaired
}

// Next reserves the name of a new SSTable in the folder Dir, which it creates.
func (e *Engine) Next(table schema.UUID) (sstable.Descriptor, error) {
	st := e.store(table)
	if st == nil {
		return sstable.Descriptor{}, ErrUnknownTable
	}
	if err := e.makeDir(st); err != nil {
		return sstable.Descriptor{}, err
	}
	return e.descriptor(st), nil
}

// Exchange removes some live SSTables, named as by Descriptor.String, and adds others, in one durable edit. If one to
// remove is not live (ErrNotLive), or after any other error, nothing has changed and the files to add still belong to
// the caller. Removed files are deleted when their last reader has finished.
func (e *Engine) Exchange(table schema.UUID, removed []string, added []Written) error {
	st := e.store(table)
	if st == nil {
		return ErrUnknownTable
	}
	return e.exchange(st, removed, added, nil)
}

// exchange implements Exchange. void lists tables in the folder that are not live: the same edit makes the engine
// delete their files.
func (e *Engine) exchange(st *store, removed []string, added []Written, void []sstable.Descriptor) error {
	files := make([]*File, 0, len(added))
	defer func() {
		for _, f := range files {
			f.unref()
		}
	}()
	for _, a := range added {
		f, err := e.openTable(st, a.Descriptor, liveTable{int32(a.Level), a.RepairedAt})
		if err != nil {
			return err
		}
		files = append(files, f)
		e.indexer.prepare(f, hasGraphs(st, removed))
	}
	if err := e.ttls.save(st); err != nil {
		return err
	}
	st.publishing.Lock()
	defer st.publishing.Unlock()
	if st.gone.Load() {
		return fmt.Errorf("%w: the table was dropped", ErrNotLive)
	}
	gone := map[*File]bool{}
	var ed edit
	live := st.state.Load().tables
	for _, id := range removed {
		i := slices.IndexFunc(live, func(t table) bool { return t.Descriptor().String() == id })
		if i < 0 {
			return fmt.Errorf("%s: %w", id, ErrNotLive)
		}
		gone[live[i].File] = true
		ed = ed.remove(st.id, live[i].Descriptor())
	}
	for _, d := range void {
		ed = ed.remove(st.id, d)
	}
	for i, f := range files {
		ed = ed.add(st.id, f.Descriptor(), liveTable{int32(added[i].Level), added[i].RepairedAt})
	}
	e.awaitManifest(e.manifest.commit(ed))
	var old []*File
	st.swap(func(v *readState) {
		var next []table
		for _, t := range v.tables {
			if gone[t.File] {
				t.refs.Add(1)
				old = append(old, t.File)
			} else {
				next = append(next, t)
			}
		}
		for _, f := range files {
			next = append(next, tableOf(f, v.layout.Table))
		}
		v.tables = withTables(next)
	})
	e.checkLive(st)
	e.tellLateExpiry(files, old)
	for _, f := range old {
		e.obsolete.add(f)
	}
	e.compactions.Notify(st.id)
	e.indexer.check(st)
	return nil
}

// Relabel changes the level and repair time of live SSTables without touching their files.
func (e *Engine) Relabel(table schema.UUID, tables ...Written) error {
	st := e.store(table)
	if st == nil {
		return ErrUnknownTable
	}
	return e.relabel(st, tables)
}

func (e *Engine) relabel(st *store, tables []Written) error {
	st.publishing.Lock()
	defer st.publishing.Unlock()
	live := st.state.Load().tables
	var ed edit
	files := make([]*File, len(tables))
	for i, w := range tables {
		at := slices.IndexFunc(live, func(t table) bool { return t.Descriptor() == w.Descriptor })
		if at < 0 {
			return fmt.Errorf("%s: %w", w.Descriptor, ErrNotLive)
		}
		files[i] = live[at].File
		ed = ed.add(st.id, w.Descriptor, liveTable{int32(w.Level), w.RepairedAt})
	}
	e.awaitManifest(e.manifest.commit(ed))
	for i, f := range files {
		f.level.Store(int64(tables[i].Level))
		f.repairedAt.Store(tables[i].RepairedAt)
	}
	return nil
}

// Import makes SSTables from another folder of the volume live under new names, by hard links. The caller has verified
// them. Index entries are added before it returns. Source: nodetool import.
func (e *Engine) Import(ctx context.Context, table schema.UUID, from string, tables []Written) error {
	st := e.store(table)
	if st == nil {
		return ErrUnknownTable
	}
	return e.importTables(ctx, st, from, tables, nil)
}

// importTables implements Import; for void see exchange.
func (e *Engine) importTables(ctx context.Context, st *store, from string, tables []Written, void []sstable.Descriptor) error {
	if err := e.makeDir(st); err != nil {
		return err
	}
	var added []Written
	for _, w := range tables {
		to := w
		to.Descriptor = e.reserve(st, w.Descriptor)
		added = append(added, to)
		if err := e.linkTable(st.dir, from, w.Descriptor, to.Descriptor); err != nil {
			return errors.Join(err, e.removeUnused(st, added))
		}
	}
	return e.makeLive(ctx, st, added, func() error { return e.exchange(st, nil, added, void) })
}

// makeLive calls publish, which makes SSTables in the store's folder live, and adds their rows to the indexes. If they do
// not become live, it removes them.
func (e *Engine) makeLive(ctx context.Context, st *store, added []Written, publish func() error) error {
	// These readers stay usable if a compaction replaces the SSTables before they are indexed.
	var readers []*sstable.Reader
	for _, w := range added {
		r, err := sstable.Open(e.opts.FS, st.dir, w.Descriptor, sstable.OpenOptions{Table: st.table.Load()})
		if err != nil {
			return errors.Join(err, e.removeUnused(st, added))
		}
		defer r.Close()
		readers = append(readers, r)
	}
	st.adopting.Lock()
	defer st.adopting.Unlock()
	// If the engine stops before the new index entries are on disk, the next start must build them again.
	indexes := slices.DeleteFunc(slices.Clone(st.state.Load().indexes), func(x *index.Index) bool { return !x.Built() })
	err := e.noteBuilt(indexes, false)
	if err == nil {
		err = publish()
	}
	if err != nil {
		return errors.Join(err, e.removeUnused(st, added))
	}
	if err := e.indexTables(ctx, st, readers); err != nil {
		return err
	}
	if len(indexes) == 0 && len(st.state.Load().indexes) > 0 { // a running build may have missed these SSTables
		return e.flushStores(ctx, []*store{st})
	}
	return e.keepBuilt(ctx, st, indexes)
}

// indexTables adds the rows of live SSTables to the indexes.
func (e *Engine) indexTables(ctx context.Context, st *store, readers []*sstable.Reader) error {
	v := st.acquire()
	defer v.release()
	if len(v.indexes) == 0 {
		return nil
	}
	for _, r := range readers {
		projection, err := r.Project(v.layout.Table)
		if err != nil {
			return err
		}
		src := projection.Stream(sstable.All())
		for p := src.Next(); p != nil && ctx.Err() == nil; p = src.Next() {
			e.addIndexed(func() {
				for _, x := range v.indexes {
					x.AddPartition(p.Token, p.Key)
					if p.Static != nil {
						x.AddRow(p.Token, p.Key, true, nil, p.Static)
					}
				}
			})
			var encoded []byte
			for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
				if u.Row == nil {
					continue
				}
				encoded = row.AppendValues(encoded[:0], u.Row.Clustering)
				e.addIndexed(func() {
					for _, x := range v.indexes {
						x.AddRow(p.Token, p.Key, false, encoded, u.Row)
					}
				})
			}
			if err := p.Rows.Err(); err != nil {
				src.Close()
				return err
			}
		}
		src.Close()
		if err := errors.Join(src.Err(), ctx.Err()); err != nil {
			return err
		}
	}
	return nil
}
