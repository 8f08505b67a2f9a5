package storage

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/attached"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Indexer keeps the structures of package attached in step with the schema and the SSTables. Nothing waits for it: a read
// that misses a structure tests all rows.
type Indexer struct {
	*environment
	stores *atomic.Pointer[storeMap]
	ready  *atomic.Bool
	// graphing holds a value while a graph is built. One at a time bounds the memory.
	graphing chan struct{}

	mu      sync.Mutex // guards the rest
	due     map[*store]bool
	wake    chan struct{} // nil unless the goroutine runs
	running []*indexJob
}

const (
	// bloatCheck is the number of writes to a table in memory after which its indexes are checked for overwritten values.
	bloatCheck = 4096
)

// prepare indexes an SSTable before it becomes live. Its graphs are left for later, unless searches would lose those of
// the SSTables that it replaces.
func (ix *Indexer) prepare(f *File, graphs bool) {
	if err := ix.update(f, updating{graphs: graphs}); !errors.Is(err, errObsolete) {
		ix.report(err, "build of an index")
	}
}

// check has a table looked at in the background.
func (ix *Indexer) check(st *store) {
	v := st.state.Load()
	if !ix.ready.Load() || len(v.attached) == 0 && !slices.ContainsFunc(v.tables, func(t table) bool { return t.indexes.size.Load() > 0 }) {
		return
	}
	ix.mu.Lock()
	defer ix.mu.Unlock()
	if ix.wake == nil && !ix.stopped() {
		ix.due, ix.wake = map[*store]bool{}, make(chan struct{}, 1)
		ix.kept.Go(ix.run)
	}
	select {
	case ix.wake <- struct{}{}:
	default:
	}
	if ix.due != nil {
		ix.due[st] = true
	}
}

// run works until the engine closes.
func (ix *Indexer) run() {
	var retry <-chan time.Time
	for pause := retryDelay; ; {
		select {
		case <-ix.wake:
		case <-retry:
		case <-ix.stop:
			return
		}
		ix.mu.Lock()
		due := slices.Collect(maps.Keys(ix.due))
		clear(ix.due)
		ix.mu.Unlock()
		var failed []*store
		for _, graphs := range []bool{false, true} { // first what keeps reads from testing all rows
			due = slices.DeleteFunc(due, func(st *store) bool {
				err := ix.catchUp(st, updating{graphs: graphs})
				if ix.report(err, "build of an index"); err != nil {
					failed = append(failed, st)
				}
				return err != nil
			})
		}
		if retry = nil; len(failed) == 0 {
			pause = retryDelay
			continue
		}
		retry, pause = time.After(pause), min(2*pause, maxRetryDelay)
		ix.mu.Lock()
		for _, st := range failed {
			ix.due[st] = true
		}
		ix.mu.Unlock()
	}
}

// catchUp builds what the memtables and SSTables of a table lack.
func (ix *Indexer) catchUp(st *store, how updating) (err error) {
	v := st.state.Load()
	open := request.KeyBound{Open: true}
	for i := range 1 + len(v.frozen) {
		m := v.flushable(i)
		for _, x := range v.attached {
			// Without files no flush ever ends the entries of overwritten values.
			if !m.attached.Has(x) || ix.dir == "" && m.attached.Bloated(x) {
				err = errors.Join(err, m.attached.Fill(x, func() row.Source { return m.Source(request.KeyRange{Start: open, End: open}) }))
			}
		}
	}
	return errors.Join(err, eachFile(st, func(f *File) error {
		if err := ix.update(f, how); !errors.Is(err, errObsolete) {
			return err
		}
		return nil
	}))
}

// eachFile calls work for each SSTable that is live now and at its turn. It holds one at a time, so the others can go.
func eachFile(st *store, work func(*File) error) (err error) {
	for _, f := range st.state.Load().files() {
		v := st.acquire()
		live := slices.ContainsFunc(v.tables, func(t table) bool { return t.File == f })
		if live {
			f.refs.Add(1)
		}
		if v.release(); live {
			err = errors.Join(err, work(f))
			f.unref()
		}
	}
	return err
}

// rebuild writes all index files of a table anew. Searches use the former ones meanwhile.
func (ix *Indexer) rebuild(ctx context.Context, st *store) error {
	return ix.catchUp(st, updating{graphs: true, anew: true, stop: ctx.Err})
}

// Await returns when all indexes of a table are complete, graphs too.
func (ix *Indexer) Await(ctx context.Context, table schema.UUID) error {
	st := ix.stores.Load().At(table)
	if st == nil {
		return ErrUnknownTable
	}
	return ix.catchUp(st, updating{graphs: true, stop: ctx.Err})
}

// Verify checks the index files of a table against their checksums. Damaged ones are built again in the background.
// It ends early with ctx.
func (ix *Indexer) Verify(ctx context.Context, table schema.UUID) {
	if st := ix.stores.Load().At(table); st != nil {
		_ = eachFile(st, func(f *File) error {
			if ctx.Err() == nil && f.indexes.writing.TryLock() { // without the lock it is being written anew
				defer f.indexes.writing.Unlock()
				if ix.indexesOf(f) != nil && !ix.reopen(f) {
					ix.check(st)
				}
			}
			return nil
		})
	}
}

// IndexState describes an index that is not classic.
type IndexState struct {
	// Building says that a structure or a graph is missing.
	Building bool
	SSTables []SSTableIndex
}

// SSTableIndex describes the structure of an index beside one SSTable.
type SSTableIndex struct {
	File     *File // only for its names and tokens
	Segments []attached.Segment
	Shared   int64 // bytes that all indexes of the SSTable use
}

// State describes an index.
func (ix *Indexer) State(id schema.UUID, name string) (s IndexState) {
	st := ix.stores.Load().At(id)
	if st == nil {
		return s
	}
	v := st.acquire()
	defer v.release()
	x := attached.Find(v.attached, name)
	if x == nil {
		return s
	}
	sources := ix.sources(v, func(*table) bool { return true })
	defer sources.Release()
	s.Building = !sources.Have(x)
	for i, f := range sources.Files {
		if f.Has(x) {
			segments, shared := f.Segments(x)
			s.SSTables, s.Building = append(s.SSTables, SSTableIndex{v.tables[i].File, segments, shared}), s.Building || f.Waits(x)
		}
	}
	return s
}

// sources returns the indexes of a state's memtables, and of the SSTables that are wanted. The caller releases them.
func (ix *Indexer) sources(v *readState, wanted func(*table) bool) attached.Sources {
	s := attached.Sources{Indexes: v.attached, Partitioner: ix.opts.Partitioner}
	for i := range 1 + len(v.frozen) {
		s.Memtables = append(s.Memtables, &v.flushable(i).attached)
	}
	for i := range v.tables {
		if t := &v.tables[i]; wanted(t) {
			s.Files = append(s.Files, ix.hold(t.File))
		}
	}
	return s
}

// indexJob is the work on one file.
type indexJob struct {
	*Indexer
	file      *File
	how       updating
	info      compaction.Info
	completed atomic.Int64
	// truncations and indexes are the table's counts at the beginning.
	truncations int64
	indexes     int
}

func (ix *Indexer) begin(f *File, total int64, unit string, how updating) *indexJob {
	t, now := f.store.table.Load(), time.Now()
	j := &indexJob{Indexer: ix, file: f, how: how, truncations: f.store.truncations.Load(), info: compaction.Info{
		ID: compaction.NewID(now), Kind: compaction.IndexBuild, Keyspace: t.Keyspace, Table: t.Name, Total: total, Unit: unit, Started: now,
		Tables: []string{f.Descriptor().String()}, Directory: f.dir,
	}}
	j.indexes = max(len(f.store.state.Load().attached), 1)
	ix.mu.Lock()
	defer ix.mu.Unlock()
	ix.running = append(ix.running, j)
	return j
}

func (j *indexJob) end() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.running = slices.DeleteFunc(j.running, func(x *indexJob) bool { return x == j })
}

// step notes progress, and returns an error if the work should end.
func (j *indexJob) step(n int) error {
	j.completed.Add(int64(n))
	st := j.file.store
	switch {
	case j.stopped(), j.file.drop.Load() != nil, j.stores.Load().At(st.id) != st, st.truncations.Load() != j.truncations:
		return errObsolete
	case len(st.state.Load().attached) < j.indexes: // the drop has the table checked again
		return errObsolete
	case j.how.stop != nil:
		return j.how.stop()
	}
	return nil
}

// awaitTurn takes graphing.
func (j *indexJob) awaitTurn() error {
	for {
		select {
		case j.graphing <- struct{}{}:
			return nil
		case <-time.After(50 * time.Millisecond):
			if err := j.step(0); err != nil {
				return err
			}
		}
	}
}

// Running describes the builds, as compactions are described.
func (ix *Indexer) Running() (list []compaction.Info) {
	ix.mu.Lock()
	defer ix.mu.Unlock()
	for _, j := range ix.running {
		info := j.info
		info.Completed = min(j.completed.Load(), info.Total)
		list = append(list, info)
	}
	return list
}
