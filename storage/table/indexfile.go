package table

import (
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"path"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/storage/attached"
	"github.com/helenusdb/helenus/storage/sstable"
)

// fileIndexes is the index file of an SSTable. The manifest does not know it and nothing syncs it: its checksum tells
// whether it is whole.
type fileIndexes struct {
	once    sync.Once  // opens the file that was there
	writing sync.Mutex // held while the file is replaced
	file    atomic.Pointer[attached.File]
	size    atomic.Int64
}

// set replaces the open file, which is unmapped as soon as no search holds it. x may be nil.
func (i *fileIndexes) set(x *attached.File) { i.file.Swap(x).Release() }

func (f *File) indexName() string { return path.Join(f.dir, f.Descriptor().File(sstable.CompAttached)) }

// Indexes returns the index file, or nil. Its bytes may be read only within UpdateIndexes.
func (f *File) Indexes() *attached.File {
	f.indexes.once.Do(func() {
		if f.indexes.size.Load() > 0 {
			f.reopenIndexes()
		}
	})
	return f.indexes.file.Load()
}

// HoldIndexes returns the index file for a search, which releases it; nil if there is none.
func (f *File) HoldIndexes() *attached.File {
	for {
		if x := f.Indexes(); x == nil || x.Hold() { // else it was just replaced
			return x
		}
	}
}

// reopenIndexes checks the file on disk, and reports whether it is sound.
func (f *File) reopenIndexes() bool {
	err := f.openIndexes()
	if err != nil {
		f.indexes.set(nil)
		f.store.set.bg.Log.Warn("The index file of an SSTable is built again", slog.Any("reason", err))
	}
	return err == nil
}

func (f *File) openIndexes() error {
	of, err := f.reader.Identity()
	if err != nil {
		return err
	}
	x, err := attached.Open(f.fs, f.indexName(), of, f.store.set.opts.Partitioner)
	if err == nil {
		f.indexes.set(x)
		f.indexes.size.Store(x.Size())
	}
	return err
}

// ReplaceIndexes writes a new index file and renames it, so snapshots and running searches keep the former one. Call it within
// UpdateIndexes.
func (f *File) ReplaceIndexes(write func(io.Writer) error) error {
	name := f.indexName() + ".tmp"
	out, err := f.fs.Create(name)
	if err != nil {
		return err
	}
	if err = errors.Join(write(io.NewOffsetWriter(out, 0)), out.Close()); err == nil {
		err = f.fs.Rename(name, f.indexName())
	}
	if err != nil {
		_ = f.fs.Remove(name) // else it goes with the SSTable
		return err
	}
	return f.openIndexes()
}

// RemoveIndexes deletes the index file. Call it within UpdateIndexes.
func (f *File) RemoveIndexes() error {
	if f.indexes.size.Load() == 0 {
		return nil
	}
	if err := f.fs.Remove(f.indexName()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	f.indexes.set(nil)
	f.indexes.size.Store(0)
	return nil
}

// hasGraphs reports whether one of some live SSTables has a graph.
func hasGraphs(st *Store, names []string) bool {
	return slices.ContainsFunc(st.Current().SSTables, func(t SSTable) bool {
		linked, _ := t.indexes.file.Load().Graphs()
		return linked > 0 && slices.Contains(names, t.Descriptor().String())
	})
}

// HasIndexes reports whether the SSTable has an index file.
func (f *File) HasIndexes() bool { return f.indexes.size.Load() > 0 }

// UpdateIndexes runs update, which may replace or remove the index file. One update runs at a time.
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
	return f.Indexes() == nil || f.reopenIndexes()
}
