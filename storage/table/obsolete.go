package table

import (
	"maps"
	"path"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/internal/invariant"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/internal/background"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
)

// obsoleteFiles holds the SSTables that are no longer live and no longer used, until they are deleted.
type obsoleteFiles struct {
	root     *folder.Root
	manifest *manifest.Manifest
	bg       *background.Group
	wake     func() // asks for a call of DeleteObsolete

	deleteMu longlock.Disk // held while files are removed, so that a caller of DeleteObsolete finds them gone
	mu       sync.Mutex    // guards files
	files    []*File
}

// This method schedules the deletion of an SSTable that is no longer live. The files are deleted once nobody uses the SSTable and the
// manifest on disk no longer names it. The method takes over the caller's reference.
func (o *obsoleteFiles) add(f *File) {
	drop := func(f *File) {
		o.mu.Lock()
		o.files = append(o.files, f)
		o.mu.Unlock()
		o.wake()
	}
	f.drop.Store(&drop)
	f.store.set.transient.files.Store(f, nil)
	f.unref()
}

// addAll discards files that never became live.
func (o *obsoleteFiles) addAll(files []*File) {
	for _, f := range files {
		if f != nil {
			o.add(f)
		}
	}
}

// DeleteObsolete deletes the SSTables that are no longer live and that nobody uses, and reports whether none is left.
func (ts *Set) DeleteObsolete() bool {
	o := &ts.obsolete
	o.deleteMu.Lock()
	defer o.deleteMu.Unlock()
	o.mu.Lock()
	files := o.files
	o.files = nil
	o.mu.Unlock()
	if len(files) == 0 {
		return true
	}
	err := o.manifest.Sync()
	o.bg.Report(err, "manifest")
	var left []*File
	byFolder := map[string][]*File{}
	for _, f := range files {
		byFolder[f.dir] = append(byFolder[f.dir], f)
	}
	// Go through the folders in reverse order, so that the subfolder of an index comes before the folder of its table.
	for _, dir := range slices.Backward(slices.Sorted(maps.Keys(byFolder))) {
		if err != nil || o.deleteIn(dir, byFolder[dir]) != nil {
			left = append(left, byFolder[dir]...)
		}
	}
	if err == nil {
		o.bg.Report(o.manifest.Commit(nil), "manifest") // record the deletion, so that a start does not delete a user's new files of these names
	}
	o.mu.Lock()
	o.files = append(o.files, left...)
	o.mu.Unlock()
	return len(left) == 0
}

// deleteIn deletes some SSTables of one folder.
func (o *obsoleteFiles) deleteIn(dir string, files []*File) error {
	tables := make([]sstable.Descriptor, len(files))
	var kept []sstable.Descriptor
	for i, f := range files {
		if tables[i] = f.Descriptor(); f.kept.Load() {
			kept = append(kept, tables[i])
		}
		invariant.Check(!o.manifest.IsLive(f.store.ID, tables[i]) && f.refs.Load() == 0, "%s/%v is about to be deleted, but is live or read", dir, tables[i])
	}
	o.root.OfferToHistory(dir, tables)
	var err error
	if len(kept) > 0 {
		err = folder.KeepSSTables(o.root.FS, dir, kept...)
	}
	if err == nil {
		err = folder.RemoveSSTables(o.root.FS, dir, tables...)
	}
	if o.bg.Report(err, "removal"); err != nil {
		return err
	}
	for _, f := range files {
		o.manifest.Forget(f.store.ID, f.Descriptor())
		f.store.set.transient.files.Delete(f)
	}
	if st := files[len(files)-1].store; st.gone.Load() {
		if st.OfIndex {
			o.root.RemoveEmpty(dir)
			dir = path.Dir(dir)
		}
		// This does nothing if only an index was dropped, because its table still uses the folder.
		o.root.RemoveDropped(dir)
	}
	return nil
}

// bytesIn returns the size of the obsolete files in a folder.
func (o *obsoleteFiles) bytesIn(dir string) (size int64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, f := range o.files {
		if f.dir == dir {
			size += f.Size()
		}
	}
	return size
}
