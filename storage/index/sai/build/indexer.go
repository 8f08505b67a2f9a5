// Package build builds the storage-attached indexes of memtables, and the index files beside SSTables.
package build

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/wake"
	"github.com/helenusdb/helenus/storage/internal/background"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// Indexer keeps the storage-attached indexes of memtables and SSTables up to date as the schema and the SSTables change. No request waits
// for the Indexer: a read tests all rows if an index that it needs is not built yet.
type Indexer struct {
	opts   Options
	tables *table.Set
	bg     *background.Group
	// This semaphore is held while the search graph of a vector index is built. Building only one graph at a time limits the memory use.
	graphing chan struct{}

	mu      sync.Mutex // guards the rest
	due     map[*table.Store]bool
	wake    chan struct{} // nil unless the goroutine runs
	running []*indexJob
}

// Options configure an Indexer.
type Options struct {
	Partitioner   token.Partitioner
	MemtableSpace int64 // in bytes; a build uses a fraction of it
	// Ready reports whether the engine has started. Until then, Indexer.Check does nothing.
	Ready func() bool
}

// New returns an indexer for a set of tables. Its goroutine starts with the first work.
func New(tables *table.Set, bg *background.Group, o Options) *Indexer {
	return &Indexer{opts: o, tables: tables, bg: bg, graphing: make(chan struct{}, 1)}
}

// Prepare builds the index file of an SSTable before the SSTable becomes live. If the parameter "graphs" is false, the search graphs of
// vector indexes are left for later.
func (ix *Indexer) Prepare(f *table.File, graphs bool) {
	if err := ix.update(f, updating{graphs: graphs}); !errors.Is(err, errObsolete) {
		ix.bg.Report(err, "build of an index")
	}
}

// Check makes the background goroutine build a table's missing indexes, and remove the table's dropped indexes.
func (ix *Indexer) Check(st *table.Store) {
	v := st.Current()
	if !ix.opts.Ready() || len(v.Attached) == 0 && !slices.ContainsFunc(v.SSTables, func(t table.SSTable) bool { return t.HasIndexes() }) {
		return
	}
	ix.mu.Lock()
	defer ix.mu.Unlock()
	if ix.wake == nil && !ix.bg.Stopped() {
		ix.due, ix.wake = map[*table.Store]bool{}, make(chan struct{}, 1)
		ix.bg.Go(ix.run)
	}
	wake.Up(ix.wake)
	if ix.due != nil {
		ix.due[st] = true
	}
}

// run works until the engine closes.
func (ix *Indexer) run() {
	var retry <-chan time.Time
	for pauses := background.Pauses(); ; {
		select {
		case <-ix.wake:
		case <-retry:
		case <-ix.bg.Done():
			return
		}
		ix.mu.Lock()
		due := slices.Collect(maps.Keys(ix.due))
		clear(ix.due)
		ix.mu.Unlock()
		var failed []*table.Store
		// First build the indexes without their vector search graphs. That is quick, and reads must test all rows until the indexes exist.
		for _, graphs := range []bool{false, true} {
			due = slices.DeleteFunc(due, func(st *table.Store) bool {
				err := ix.catchUp(st, updating{graphs: graphs})
				if ix.bg.Report(err, "build of an index"); err != nil {
					failed = append(failed, st)
				}
				return err != nil
			})
		}
		if retry = nil; len(failed) == 0 {
			pauses.Reset()
			continue
		}
		retry = time.After(pauses.Next())
		ix.mu.Lock()
		for _, st := range failed {
			ix.due[st] = true
		}
		ix.mu.Unlock()
	}
}

// catchUp builds the indexes that are missing from a table's memtables and SSTables.
func (ix *Indexer) catchUp(st *table.Store, how updating) (err error) {
	v := st.Current()
	open := request.KeyBound{Open: true}
	for i := range 1 + len(v.Frozen) {
		m := v.Memtable(i)
		for _, x := range v.Attached {
			// An engine that keeps its data only in memory never flushes, so index entries for overwritten values would pile up. Rebuild
			// the index when it has too many such entries.
			if !m.Attached.Has(x) || st.Dir == "" && m.Attached.Bloated(x) {
				err = errors.Join(err, m.Attached.Fill(x, func() row.Source { return m.Source(request.KeyRange{Start: open, End: open}) }))
			}
		}
	}
	return errors.Join(err, st.EachFile(func(f *table.File) error {
		if err := ix.update(f, how); !errors.Is(err, errObsolete) {
			return err
		}
		return nil
	}))
}

// Rebuild rewrites all index files of a table. Searches use the old files meanwhile.
func (ix *Indexer) Rebuild(ctx context.Context, st *table.Store) error {
	return ix.catchUp(st, updating{graphs: true, anew: true, stop: ctx.Err})
}

// Await returns when all indexes of a table are complete, including the search graphs of vector indexes.
func (ix *Indexer) Await(ctx context.Context, id schema.UUID) error {
	st := ix.tables.Get(id)
	if st == nil {
		return table.ErrUnknownTable
	}
	return ix.catchUp(st, updating{graphs: true, stop: ctx.Err})
}

// Verify checks the index files of a table against their checksums. Damaged files are built again in the background. It stops early if ctx
// is cancelled.
func (ix *Indexer) Verify(ctx context.Context, id schema.UUID) {
	if st := ix.tables.Get(id); st != nil {
		_ = st.EachFile(func(f *table.File) error {
			if ctx.Err() == nil && !f.VerifyIndexes() {
				ix.Check(st)
			}
			return nil
		})
	}
}
