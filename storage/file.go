package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// File is a live SSTable: all files with one descriptor. It stays usable until the Live that returned it is released.
type File struct {
	fs      vfs.FS
	store   *store
	dir     string
	reader  *sstable.Reader
	size    int64 // without the index file
	indexes fileIndexes
	opened  time.Time
	// level and repairedAt are stored in the manifest, so changing them does not touch the files.
	level, repairedAt atomic.Int64
	// refs counts the read states that use the file.
	refs atomic.Int64
	// drop is called when the file is no longer live and no longer used.
	drop atomic.Pointer[func(*File)]
	// known caches what compaction needs to know about the table.
	known atomic.Pointer[compaction.Table]
	// filterFalse and filterTrue count the Bloom filter's false and true positives.
	filterFalse, filterTrue atomic.Int64
}

// openTable opens an SSTable with one reference.
func (e *Engine) openTable(st *store, d sstable.Descriptor, l liveTable) (*File, error) {
	fsys, dir := e.opts.FS, st.dir
	r, err := sstable.Open(fsys, dir, d, sstable.OpenOptions{Cache: e.cache, Waits: e.waits, Table: st.table.Load(), Damaged: e.opts.Damaged})
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w: %w", err, ErrCorrupt)
	}
	if err != nil {
		return nil, fmt.Errorf("table %s: %w", path.Join(dir, d.String()), err)
	}
	if err := r.Spoilt(); err != nil {
		e.opts.Log.Warn("An SSTable is read without a damaged optional component", slog.String("dir", dir), slog.Any("error", err))
	}
	f := &File{fs: fsys, store: st, dir: dir, reader: r, opened: time.Now()}
	if f.size, err = r.Size(); err != nil {
		r.Close()
		return nil, err
	}
	if info, err := fsys.Stat(f.indexName()); err == nil {
		f.size -= info.Size
		f.indexes.size.Store(info.Size)
	}
	f.level.Store(int64(l.level))
	f.repairedAt.Store(l.repairedAt)
	f.refs.Store(1)
	st.ttl.noteFile(f)
	return f, nil
}

// Reader returns the open table.
func (f *File) Reader() *sstable.Reader { return f.reader }

// Dir returns the folder that the files are in.
func (f *File) Dir() string { return f.dir }

// Descriptor returns the common part of the file names.
func (f *File) Descriptor() sstable.Descriptor { return f.reader.Descriptor() }

// Size returns the total bytes of all components.
func (f *File) Size() int64 { return f.size + f.indexes.size.Load() }

// Level returns the table's level in leveled compaction.
func (f *File) Level() int { return int(f.level.Load()) }

// RepairedAt returns the time of the last repair in Unix milliseconds, or 0.
func (f *File) RepairedAt() int64 { return f.repairedAt.Load() }

// MaxTimestamp returns the greatest timestamp in the table.
func (f *File) MaxTimestamp() int64 { return f.reader.Statistics().Stats.MaxTimestamp }

// unref drops a reference.
func (f *File) unref() {
	if f.refs.Add(-1) != 0 {
		return
	}
	f.reader.Close()
	f.indexes.set(nil)
	if drop := f.drop.Load(); drop != nil {
		(*drop)(f)
	}
}

// removeTable deletes all components of some SSTables of a folder, which it lists once. TOC.txt goes first, so that a crash
// in between leaves a table that is visibly incomplete.
func removeTable(fsys vfs.FS, dir string, tables ...sstable.Descriptor) error {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	wanted := make(map[sstable.Descriptor]bool, len(tables))
	for _, d := range tables {
		wanted[d] = true
	}
	var errs []error
	for _, toc := range []bool{true, false} {
		for _, n := range names {
			of, c, err := sstable.ParseFile(n)
			if err != nil || !wanted[of] || toc != (c == sstable.CompTOC) {
				continue
			}
			if err := fsys.Remove(path.Join(dir, n)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				errs = append(errs, err)
			}
		}
	}
	return errors.Join(append(errs, fsys.SyncDir(dir))...)
}

// tableDir returns the folder of a table's files within root. Source: org.apache.cassandra.db.Directories.
func tableDir(root string, t *schema.Table) string {
	return path.Join(root, t.Keyspace, fmt.Sprintf("%s-%x", t.Name, t.ID[:]))
}
