package storage

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// lostDir is the file system's own folder if the volume is mounted at the engine's folder. The first release also moved
// unrecognised SSTables there.
const lostDir = "lost+found"

// openTables opens the live SSTables of all stores and deletes the files of dead ones. There are no concurrent reads or
// writes. emptied says that the operator has emptied the commit log.
func (e *Engine) openTables(s *schema.Snapshot, emptied bool, stats *Stats) error {
	known := map[schema.UUID]bool{}
	for st := range e.stores.Load().Values() {
		list := st.state.Load().entryStores()
		for _, s := range append(list, st) {
			known[s.id] = true
			cleared, err := e.noteCleared(s, emptied)
			if err == nil {
				err = e.openStore(s, e.opts.DiskLost || e.opts.Restored || cleared, stats)
			}
			if err != nil {
				return err
			}
			for _, t := range s.state.Load().tables {
				if s.ofIndex {
					e.tick.Store(max(e.tick.Load(), t.MaxTimestamp()))
				}
			}
		}
		if err := e.recallIndexes(st, list); err != nil {
			return err
		}
	}
	e.ttls.recover(e.stores.Load().Values(), e.opts.Log)
	if err := e.skipGenerations(known); err != nil {
		return err
	}
	if err := e.sortOutUnknown(s, known, stats); err != nil {
		return err
	}
	return e.manifest.commit(nil) // from now on, files with the names of removed SSTables belong to the operator
}

// recallIndexes marks the indexes that lack entries as not built, and deletes the files of dropped indexes.
func (e *Engine) recallIndexes(st *store, list []*store) error {
	v := st.state.Load()
	whole := !st.touched
	if len(v.tables) > 0 {
		for _, s := range list {
			e.manifest.visit(s.id, func(t *tableState) { whole = whole && t.built })
		}
	}
	if !whole {
		st.swap(func(v *readState) { v.indexes, v.rebuilding = unbuilt(v.indexes, st.table.Load()), true })
	} else if err := e.noteBuilt(v.indexes, true); err != nil {
		return err
	}
	if st.tidy {
		return nil
	}
	return removeIndexes(e.opts.FS, st.dir, list)
}

// removeIndexes deletes the index files in a table's folder, except those of the given stores.
func removeIndexes(fsys vfs.FS, dir string, keep []*store) error {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, n := range names {
		if n[0] == '.' && isDir(fsys, path.Join(dir, n)) && !slices.ContainsFunc(keep, func(s *store) bool { return path.Base(s.dir) == n }) {
			err = errors.Join(err, removeTables(fsys, path.Join(dir, n)))
		}
	}
	return err
}

func isDir(fsys vfs.FS, name string) bool {
	info, err := fsys.Stat(name)
	return err == nil && info.Dir
}

// openStore opens the live SSTables of a store. With meant it gives up those that are missing.
func (e *Engine) openStore(st *store, meant bool, stats *Stats) error {
	var live map[sstable.Descriptor]liveTable
	e.manifest.visit(st.id, func(t *tableState) {
		live = make(map[sstable.Descriptor]liveTable, len(t.live))
		maps.Copy(live, t.live)
	})
	here, err := e.sweep(st, stats)
	if err == nil {
		err = e.dropReplaced(st, live, here, meant, stats)
	}
	if err != nil || len(live) == 0 {
		return err
	}
	st.made.Store(true)
	st.touched = e.isTouched(st, live)
	var tables []table
	for d, l := range live {
		var f *File
		if f, err = e.openTable(st, d, l); err != nil {
			if err = e.unopenable(st, d, err); err == nil {
				continue
			}
			break
		}
		tables = append(tables, tableOf(f, st.table.Load()))
	}
	if err == nil {
		st.swap(func(v *readState) { v.tables = withTables(tables) })
	}
	for i := range tables {
		tables[i].unref()
	}
	if !st.ofIndex {
		stats.Tables += len(tables)
	}
	return err
}

// sweep deletes the dead and half-written SSTables in a store's folder. It returns the remaining ones, which are live
// or belong to the operator.
func (tf *tableFolders) sweep(st *store, stats *Stats) (map[sstable.Descriptor]bool, error) {
	names, err := tf.opts.FS.List(st.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	here, tidy := map[sstable.Descriptor]bool{}, true
	for _, n := range names {
		if d, _, err := sstable.ParseFile(n); err == nil {
			here[d] = true
			tf.manifest.atLeast(st.id, generationOf(d))
			tidy = tidy && tf.manifest.isLive(st.id, d)
		} else {
			tidy = tidy && (n == snapshotsDir || n == backupsDir)
		}
	}
	st.tidy = tidy
	void := map[sstable.Descriptor]bool{} // value: true if the SSTable was only begun
	// A restore has replaced the folder unless it has live SSTables, and all of them. Its files may have their old times.
	replaced := false
	tf.manifest.visit(st.id, func(t *tableState) {
		replaced = len(t.live) == 0
		for d := range t.live {
			replaced = replaced || !here[d]
		}
		for d := range t.dead {
			void[d] = false
		}
		maps.Copy(void, t.begun)
	})
	for d, begun := range void {
		if here[d] && (tf.opts.Restored && replaced && !begun && !st.ofIndex || tf.isBrought(st.dir, d, begun)) {
			tf.manifest.forget(st.id, d)
			continue
		}
		if here[d] {
			if err := removeTable(tf.opts.FS, st.dir, d); err != nil {
				return nil, err
			}
			stats.Removed++
		}
		tf.manifest.forget(st.id, d)
		delete(here, d)
	}
	return here, nil
}

// sortOutUnknown deletes the files of dropped tables and indexes. Other tables that s lacks wait for their schema.
func (e *Engine) sortOutUnknown(s *schema.Snapshot, known map[schema.UUID]bool, stats *Stats) error {
	unknown := map[schema.UUID]bool{} // value: true if it has files
	e.manifest.mu.Lock()
	for id, t := range e.manifest.state.tables {
		if !known[id] {
			unknown[id] = len(t.live)+len(t.dead)+len(t.begun) > 0
		}
	}
	e.manifest.mu.Unlock()
	if len(unknown) == 0 {
		return nil
	}
	fsys := e.opts.FS
	err := eachTableDir(fsys, e.dir, func(_, _ string, id schema.UUID, dir string) error {
		if !unknown[id] {
			return nil
		}
		if err := removeIndexes(fsys, dir, nil); err != nil {
			return err
		}
		if e.isDropped(id, s) {
			return removeTables(fsys, dir)
		}
		here, err := e.sweep(&store{id: id, dir: dir}, stats)
		if len(here) > 0 {
			e.waiting[id], stats.Waiting = true, append(stats.Waiting, dir)
		}
		return err
	})
	if err != nil {
		return err
	}
	var ed edit
	for id := range unknown {
		if !e.waiting[id] {
			e.manifest.visit(id, func(t *tableState) { ed = e.manifest.state.forgotten(ed, id, t) })
		}
	}
	return e.manifest.commit(ed)
}

// forgotten extends an edit by the end of a table or index that has no files any more.
func (s *manifestState) forgotten(ed edit, id schema.UUID, t *tableState) edit {
	// Keep the marks as long as the log has records of the table: a new table with the same id must not replay them.
	if max(t.flushed, t.truncated) <= s.released {
		return ed.dropped(id)
	}
	for d := range t.live {
		ed = ed.remove(id, d).forget(id, d)
	}
	for d := range t.dead {
		ed = ed.forget(id, d)
	}
	for d := range t.begun {
		ed = ed.forget(id, d)
	}
	return ed.built(id, false)
}

// removeTables deletes all SSTables in a folder, and the folder if it is then empty.
func removeTables(fsys vfs.FS, dir string) error {
	names, err := fsys.List(dir)
	if err != nil {
		return err
	}
	var tables []sstable.Descriptor
	for _, n := range names {
		if d, _, err := sstable.ParseFile(n); err == nil {
			tables = append(tables, d)
		}
	}
	if len(tables) > 0 {
		if err := removeTable(fsys, dir, tables...); err != nil {
			return err
		}
	}
	removeEmpty(fsys, dir)
	return nil
}

// removeEmpty deletes those of the folders that are empty.
func removeEmpty(fsys vfs.FS, dirs ...string) {
	var parents []string
	for _, dir := range dirs {
		if names, err := fsys.List(dir); err == nil && len(names) == 0 && fsys.RemoveDir(dir) == nil {
			parents = append(parents, path.Dir(dir))
		}
	}
	slices.Sort(parents)
	for _, dir := range slices.Compact(parents) {
		_ = fsys.SyncDir(dir) // if a crash restores an empty folder, that does no harm
	}
}

// keptFolders are the node's own, which a keyspace of that name shares.
var keptFolders = []string{"cdc_raw", "commitlog", "hints", "saved_caches"}

// removeDropped removes the folders of dropped tables, and then those of their keyspaces, if they are empty.
func removeDropped(fsys vfs.FS, dirs ...string) {
	removeEmpty(fsys, dirs...)
	var keyspaces []string
	for _, dir := range dirs {
		if parent := path.Dir(dir); !slices.Contains(keptFolders, path.Base(parent)) {
			keyspaces = append(keyspaces, parent)
		}
	}
	slices.Sort(keyspaces)
	for _, dir := range slices.Compact(keyspaces) {
		_ = fsys.RemoveDir(dir) // it fails unless the folder is empty
	}
}

// buildIndexes builds in the background the indexes that lack entries for the SSTables.
func (e *Engine) buildIndexes() {
	ctx, cancel := context.WithCancel(context.Background())
	e.kept.Go(func() {
		<-e.stop
		cancel()
	})
	e.kept.Go(func() {
		for id, st := range e.stores.Load().All() {
			if !st.state.Load().rebuilding {
				continue
			}
			var err error
			for _, x := range st.state.Load().indexes {
				if !x.Built() && err == nil {
					err = e.BuildIndex(ctx, id, x.Definition.Name)
					e.report(err, "build of index "+x.Definition.Name)
				}
			}
			if err == nil {
				st.swap(func(v *readState) { v.rebuilding = false })
			}
		}
	})
}
