package table

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/storage/index/sai"
	"github.com/helenusdb/helenus/storage/sstable"
)

// fileIndexes is the file with the storage-attached indexes of an SSTable. The manifest does not list this file, because it can be built
// again.
type fileIndexes struct {
	once    sync.Once  // opens the file that was there
	writing sync.Mutex // held while the file is replaced
	file    atomic.Pointer[sai.File]
	size    atomic.Int64
}

// set replaces the open index file with x, which may be nil. The old file is closed as soon as no search holds it.
func (i *fileIndexes) set(x *sai.File) {
	old := i.file.Swap(x)
	// If a search still uses the old index file, keep that file's descriptor open. The search holds no reference to the SSTable, so the
	// SSTable's files may be deleted at any time.
	if old.Shared() {
		old.Pin()
	}
	old.Release()
}

func (f *File) indexName() string { return path.Join(f.dir, f.Descriptor().File(sstable.CompAttached)) }

// Indexes returns the index file, or nil. Its bytes may be read only within UpdateIndexes.
func (f *File) Indexes() *sai.File {
	f.indexes.once.Do(func() {
		if f.indexes.size.Load() > 0 {
			f.forsakeIndexes(f.openIndexes())
		}
	})
	return f.indexes.file.Load()
}

// HoldIndexes returns the index file for a search, or nil if there is none. The caller must release the file.
func (f *File) HoldIndexes() *sai.File {
	for {
		// The call of Hold fails if the file was just replaced. The loop then takes the new file.
		if x := f.Indexes(); x == nil || x.Hold() {
			return x
		}
	}
}

// forsakeIndexes closes the index file if err is not nil, so that the file is built again.
func (f *File) forsakeIndexes(err error) {
	if err != nil {
		f.indexes.set(nil)
		f.store.set.bg.Log.WarnContext(event.Strikes(event.Indexes, err), "The index file of an SSTable is built again", slog.Any("reason", err))
	}
}

func (f *File) openIndexes() error {
	of, err := f.reader.Identity()
	if err != nil {
		return err
	}
	o := &f.store.set.opts
	x, err := sai.Open(f.fs, f.dir, f.Descriptor().File(sstable.CompAttached), sai.Options{
		Of: of, Partitioner: o.Partitioner, Budget: o.Budget, Cache: o.Cache, Waits: o.Waits, Handles: o.Handles,
	})
	if err == nil {
		f.indexes.set(x)
		f.indexes.size.Store(x.Size())
	}
	return err
}

// ReplaceIndexes writes a new index file under a temporary name and then renames it, so snapshots and running searches keep the previous
// file. Call it within UpdateIndexes.
func (f *File) ReplaceIndexes(write func(io.Writer) error) error {
	name := f.indexName() + ".tmp"
	out, err := f.fs.Create(name)
	if err != nil {
		return err
	}
	to := &transientWriter{to: io.NewOffsetWriter(out, 0), space: &f.store.set.transient}
	defer to.forget()
	// Sync the index file, because the node does not verify the whole file when it starts. If a power cut left the file half-written, only
	// a later search would notice.
	if err = write(to); err == nil {
		err = out.Sync()
	}
	if err = errors.Join(err, out.Close()); err == nil {
		f.indexes.file.Load().Pin()
		err = f.renameOverIndexes(name)
	}
	if err != nil {
		// If the removal fails, the file is deleted together with the SSTable.
		_ = f.fs.Remove(name)
		return err
	}
	return f.openIndexes()
}

// renameOverIndexes replaces the index file by renaming a new file over it. Windows refuses to replace an open file on a volume without
// POSIX renaming, such as exFAT or a shared folder. On such a volume, the old file is first moved aside. A crash between the two steps
// only makes the node build the indexes again.
func (f *File) renameOverIndexes(name string) error {
	err := f.fs.Rename(name, f.indexName())
	if !errors.Is(err, fs.ErrPermission) {
		return err
	}
	// The name is random, because a deleted file may keep its name until the last search has closed it.
	aside := f.indexName() + "." + rand.Text() + ".tmp"
	if f.fs.Rename(f.indexName(), aside) != nil {
		return err
	}
	// If the removal fails, the file is deleted together with the SSTable.
	_ = f.fs.Remove(aside)
	return f.fs.Rename(name, f.indexName())
}

// RemoveIndexes deletes the index file. Call it within UpdateIndexes.
func (f *File) RemoveIndexes() error {
	if f.indexes.size.Load() == 0 {
		return nil
	}
	f.indexes.file.Load().Pin()
	if err := f.fs.Remove(f.indexName()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f.indexes.set(nil)
	f.indexes.size.Store(0)
	return nil
}

// hasGraphs reports whether any of the named live SSTables has a graph for vector search.
func hasGraphs(st *Store, names []string) bool {
	return slices.ContainsFunc(st.Current().SSTables, func(t SSTable) bool {
		linked, _ := t.indexes.file.Load().Graphs()
		return linked > 0 && slices.Contains(names, t.Descriptor().String())
	})
}

// HasIndexes reports whether the SSTable has an index file.
func (f *File) HasIndexes() bool { return f.indexes.size.Load() > 0 }

// UpdateIndexes calls the given function, which may replace or remove the index file. Only one such call runs at a time.
func (f *File) UpdateIndexes(update func() error) error {
	f.indexes.writing.Lock()
	defer f.indexes.writing.Unlock()
	return update()
}

// VerifyIndexes checks the index file against its checksum. If it is damaged, VerifyIndexes closes it and returns false.
func (f *File) VerifyIndexes() bool {
	if !f.indexes.writing.TryLock() { // the file is being written anew
		return true
	}
	defer f.indexes.writing.Unlock()
	if f.Indexes() == nil {
		return true
	}
	in, err := f.fs.Open(f.indexName())
	if err == nil {
		if err = errors.Join(sai.Verify(in), in.Close()); err != nil {
			err = fmt.Errorf("%s: %w", f.indexName(), err)
		}
	}
	f.forsakeIndexes(err)
	return err == nil
}
