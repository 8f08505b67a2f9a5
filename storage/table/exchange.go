package table

import (
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/internal/invariant"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Exchange removes some live SSTables and adds others, in one durable edit of the manifest. The SSTables to remove are identified by the
// names that Descriptor.String returns. Their files are deleted when their last reader has finished. The parameter "void" lists SSTables
// that are in the table's folder but are not live. The same edit marks their files for deletion.
//
// Exchange returns ErrNotLive if an SSTable to remove is not live. After any error nothing has changed, and the files to add still belong
// to the caller.
//
// If nothing is removed, the added SSTables come from elsewhere, such as an import or a stream. The edit then also marks the classic
// indexes as not built, and the call must be made within Store.Adopt.
func (ts *Set) Exchange(st *Store, removed []string, added []manifest.Written, void []sstable.Descriptor) error {
	files := make([]*File, 0, len(added))
	defer func() {
		for _, f := range files {
			ts.transient.files.Delete(f)
			f.unref()
		}
	}()
	var enlisted manifest.Edit
	graphs := hasGraphs(st, removed)
	for _, a := range added {
		f, err := ts.openTable(st, a)
		if err != nil {
			return err
		}
		files, enlisted = append(files, f), st.Enlist(enlisted, a)
		ts.transient.files.Store(f, nil)
		ts.opts.Opened(f, graphs)
	}
	if len(removed) > 0 && len(files) > 0 {
		ts.inherit(st, removed, files)
	}
	if err := ts.saveTTL(st); err != nil {
		return err
	}
	adopted := len(removed) == 0 && len(added) > 0
	if adopted && ts.opts.Adopting != nil {
		done, err := ts.opts.Adopting(st, sliceutil.Map(files, func(f *File) *compaction.Table {
			t := *f.described()
			t.RepairedAt = f.RepairedAt()
			return &t
		}))
		if err != nil {
			return err
		}
		defer done()
	}
	st.publishing.Lock()
	defer st.publishing.Unlock()
	if st.gone.Load() {
		return fmt.Errorf("%w: the table was dropped", ErrNotLive)
	}
	gone := map[*File]bool{}
	var ed manifest.Edit
	live := st.Current().named(removed)
	for _, id := range removed {
		f := live[id]
		if f == nil {
			return fmt.Errorf("%s: %w", id, ErrNotLive)
		}
		gone[f] = true
		ed = st.Retire(ed, f.Descriptor())
	}
	for _, d := range void {
		ed = ed.Remove(st.ID, d)
	}
	ed = append(ed, enlisted...)
	if adopted {
		for _, s := range st.Current().IndexStores() {
			ed = ed.Built(s.ID, false)
		}
	}
	ts.root.Commit(ed)
	if adopted { // wait for reads that are removing stale index entries, because the new rows may need those entries
		ts.gate.Lock()
	}
	var old []*File
	st.swap(func(v *State) {
		var next []SSTable
		for _, t := range v.SSTables {
			if gone[t.File] {
				t.refs.Add(1)
				old = append(old, t.File)
			} else {
				next = append(next, t)
			}
		}
		next = sliceutil.Append(next, files, func(f *File) SSTable { return sstableOf(f, v.Layout.Table) })
		v.SSTables = sorted(next)
	})
	if adopted {
		st.Revise()
		ts.gate.Unlock()
	}
	ts.checkLive(st)
	for _, f := range old {
		ts.obsolete.add(f)
	}
	if adopted {
		for _, f := range files {
			ts.opts.Flushed(f)
		}
	}
	ts.opts.Changed(st)
	return nil
}

// inherit lets the cache keep the hot rows of the SSTables that are about to be replaced.
func (ts *Set) inherit(st *Store, removed []string, added []*File) {
	var olds Held
	for _, f := range st.Current().named(removed) {
		if f != nil && f.Hold() {
			olds = append(olds, f)
		}
	}
	defer olds.Release()
	slices.SortFunc(olds, func(a, b *File) int { return strings.Compare(a.name, b.name) }) // so that a seed repeats its run
	sstable.Inherit(sliceutil.Map(olds, (*File).Reader), sliceutil.Map(added, (*File).Reader), ts.bg.Stopped)
}

// This method looks up live SSTables by the names that Descriptor.String returns. The resulting map has an entry for each given name. The
// entry is nil if no live SSTable has that name.
func (v *State) named(names []string) map[string]*File {
	found := make(map[string]*File, len(names))
	for _, name := range names {
		found[name] = nil
	}
	for i := range v.SSTables {
		f := v.SSTables[i].File
		if _, wanted := found[f.name]; wanted {
			found[f.name] = f
		}
	}
	return found
}

// Relabel changes the level and repair time of live SSTables without touching their files.
func (ts *Set) Relabel(st *Store, tables []manifest.Written) error {
	st.publishing.Lock()
	defer st.publishing.Unlock()
	live := st.Current().named(sliceutil.Map(tables, func(w manifest.Written) string { return w.Descriptor.String() }))
	var ed manifest.Edit
	files := make([]*File, len(tables))
	for i, w := range tables {
		if files[i] = live[w.Descriptor.String()]; files[i] == nil {
			return fmt.Errorf("%s: %w", w.Descriptor, ErrNotLive)
		}
		ed = ed.Add(st.ID, w)
	}
	ts.root.Commit(ed)
	for i, f := range files {
		f.level.Store(int64(tables[i].Level))
		f.repairedAt.Store(tables[i].RepairedAt)
	}
	return nil
}

// checkLive asserts that the manifest lists every SSTable that the store reads, so that the next start would find them all. It does
// nothing unless invariants are enabled in the build. The caller holds st.publishing.
func (ts *Set) checkLive(st *Store) {
	if !invariant.Enabled {
		return
	}
	for _, t := range st.Current().SSTables {
		invariant.Check(ts.manifest.IsLive(st.ID, t.Descriptor()), "%s/%v is read, but the manifest lacks it", st.Dir, t.Descriptor())
	}
}

// Prepare calls Events.Opened for an SSTable before it is passed to Exchange, so that Exchange has less to do. Prepare ignores errors,
// because Exchange reports them.
func (ts *Set) Prepare(st *Store, w manifest.Written) {
	if f, err := ts.openTable(st, manifest.Written{Descriptor: w.Descriptor}); err == nil {
		ts.opts.Opened(f, false)
		f.unref()
	}
}
