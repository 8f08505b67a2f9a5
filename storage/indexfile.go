package storage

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
	"github.com/helenusdb/helenus/storage/row"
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

// indexesOf returns the index file of an SSTable, or nil. Only the holder of the lock writing may read its bytes.
func (ix *Indexer) indexesOf(f *File) *attached.File {
	f.indexes.once.Do(func() {
		if f.indexes.size.Load() > 0 {
			ix.reopen(f)
		}
	})
	return f.indexes.file.Load()
}

// hold is indexesOf for a search, which releases the file.
func (ix *Indexer) hold(f *File) *attached.File {
	for {
		if x := ix.indexesOf(f); x == nil || x.Hold() { // else it was just replaced
			return x
		}
	}
}

// reopen checks the file on disk, and reports whether it is sound.
func (ix *Indexer) reopen(f *File) bool {
	err := ix.open(f)
	if err != nil {
		f.indexes.set(nil)
		ix.opts.Log.Warn("The index file of an SSTable is built again", slog.Any("reason", err))
	}
	return err == nil
}

func (ix *Indexer) open(f *File) error {
	of, err := f.reader.Identity()
	if err != nil {
		return err
	}
	x, err := attached.Open(f.fs, f.indexName(), of, ix.opts.Partitioner)
	if err == nil {
		f.indexes.set(x)
		f.indexes.size.Store(x.Size())
	}
	return err
}

// What a call of update does beyond making the file fit the table's indexes.
type updating struct {
	graphs bool // also build the graphs
	anew   bool // keep nothing of the file
	// stop, unless nil, ends the work with its error.
	stop func() error
}

// errObsolete ends the work on a file that nobody will read.
var errObsolete = errors.New("the index file is no longer needed")

// update makes the index file of an SSTable fit the table's indexes.
func (ix *Indexer) update(f *File, how updating) error {
	f.indexes.writing.Lock()
	defer f.indexes.writing.Unlock()
	v := f.store.state.Load()
	if len(v.attached) == 0 {
		return f.removeIndexes()
	}
	space := ix.opts.MemtableSpace
	b := &attached.Build{
		Table: v.layout.Table, Indexes: v.attached, Old: ix.indexesOf(f),
		Memory: int(min(max(space/16, 64<<10), 64<<20)), GraphMemory: int(min(max(space/2, 1<<20), 1<<30)),
	}
	if how.anew || b.Old.Damage() != nil {
		ix.forsake(b)
	}
	if !b.Old.HasOnly(b.Indexes) {
		if err := ix.writeIndexes(f, b, how); err != nil {
			return err
		}
	}
	b.Old = f.indexes.file.Load()
	_, waiting := b.Old.Graphs()
	if waiting == 0 || !how.graphs {
		return nil
	}
	job := ix.begin(f, int64(waiting), "vectors", how)
	defer job.end()
	if err := job.awaitTurn(); err != nil {
		return err
	}
	defer func() { <-ix.graphing }()
	b.Step = job.step
	return ix.replace(f, b.WriteGraphs)
}

// forsake makes a build do without the former file.
func (ix *Indexer) forsake(b *attached.Build) {
	if err := b.Old.Damage(); err != nil {
		ix.opts.Log.Warn("The index file of an SSTable is built again", slog.Any("reason", err))
	}
	b.Old = nil
}

func (ix *Indexer) writeIndexes(f *File, b *attached.Build, how updating) (err error) {
	projection, err := f.reader.Project(b.Table)
	if err != nil {
		return err
	}
	if b.Of, err = f.reader.Identity(); err != nil {
		return err
	}
	job := ix.begin(f, max(f.reader.Statistics().Stats.Rows, 1), "rows", how)
	defer job.end()
	b.Rows, b.Step = func() row.Source { return projection.Stream(sstable.All()) }, job.step
	if err = ix.replace(f, b.Write); b.Old != nil && (errors.Is(err, attached.ErrRenumbered) || errors.Is(err, attached.ErrUnusable)) {
		ix.forsake(b)
		err = ix.replace(f, b.Write)
	}
	return err
}

// replace writes a new file and renames it, so snapshots and running searches keep the former one.
func (ix *Indexer) replace(f *File, write func(io.Writer) error) error {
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
	return ix.open(f)
}

func (f *File) removeIndexes() error {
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
func hasGraphs(st *store, names []string) bool {
	return slices.ContainsFunc(st.state.Load().tables, func(t table) bool {
		linked, _ := t.indexes.file.Load().Graphs()
		return linked > 0 && slices.Contains(names, t.Descriptor().String())
	})
}
