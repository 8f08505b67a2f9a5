package storage

import (
	"path"
	"sync"

	"github.com/helenusdb/helenus/cql/invariant"
)

// obsoleteFiles holds the SSTables that are no longer live and no longer used, until they are deleted.
type obsoleteFiles struct {
	*tableFolders
	wake func() // has deleteUnused called soon

	deleteMu sync.Mutex // held while files are removed, so that a caller of deleteUnused finds them gone
	mu       sync.Mutex // guards files
	files    []*File
}

// add gives up a file that is no longer live. It is deleted once nobody uses it and the manifest on disk no longer
// names it. The caller's reference passes to add.
func (o *obsoleteFiles) add(f *File) {
	drop := func(f *File) {
		o.mu.Lock()
		o.files = append(o.files, f)
		o.mu.Unlock()
		o.wake()
	}
	f.drop.Store(&drop)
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

// deleteUnused deletes the files that nobody uses, and reports whether none is left.
func (o *obsoleteFiles) deleteUnused() bool {
	o.deleteMu.Lock()
	defer o.deleteMu.Unlock()
	o.mu.Lock()
	files := o.files
	o.files = nil
	o.mu.Unlock()
	if len(files) == 0 {
		return true
	}
	err := o.manifest.sync()
	o.report(err, "manifest")
	var left []*File
	for _, f := range files {
		one := err
		if one == nil {
			invariant.Check(!o.manifest.isLive(f.store.id, f.Descriptor()) && f.refs.Load() == 0, "%s/%v is about to be deleted, but is live or read", f.dir, f.Descriptor())
			one = removeTable(o.opts.FS, f.dir, f.Descriptor())
			o.report(one, "removal")
		}
		if one != nil {
			left = append(left, f)
			continue
		}
		o.manifest.forget(f.store.id, f.Descriptor())
		if f.store.gone.Load() {
			removeEmpty(o.opts.FS, f.dir)
			if f.store.ofIndex {
				removeEmpty(o.opts.FS, path.Dir(f.dir))
			}
		}
	}
	if err == nil {
		o.report(o.manifest.commit(nil), "manifest") // from now on, files of the same names belong to a user
	}
	o.mu.Lock()
	o.files = append(o.files, left...)
	o.mu.Unlock()
	return len(left) == 0
}

// bytesIn returns the size of those in a folder.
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
