package table

import (
	"context"
	"errors"
	"io/fs"
	"math"
	"path"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/index/sai"
	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Store holds the data of one table. The hidden table of an index also has a Store, which is flushed, truncated and dropped together with
// the Store of the base table.
type Store struct {
	*folder.Folder
	Metrics Metrics

	set   *Set
	table atomic.Pointer[schema.Table]
	state atomic.Pointer[State]
	mu    sync.Mutex // held while state is replaced
	// The lock "publishing" is held while the store's set of SSTables changes. The change is made first in the manifest, and then in the
	// store's State.
	publishing longlock.Disk
	gone       atomic.Bool // the table was dropped
	release    func()      // called to allow the removal of the table's folder
	unlisted   atomic.Bool // the schema lacks the table, but no DROP is known
	// The flag "busy" says that the store is on the Set's list of stores that the maintenance loop has to check.
	busy atomic.Bool
	// queued says that the store is in the flush queue. Guarded by the queue's lock.
	queued bool
	// flushFailure is set while flushes fail.
	flushFailure atomic.Pointer[flushFailure]
	flushRetry   atomic.Pointer[time.Timer] // starts the next attempt
	ttl          ttlRecord
	rows         *RowCache // nil for none
	truncations  atomic.Int64
	revision     atomic.Uint64
	lastRecord   atomic.Uint64
	// The lock "adopting" is held while imported or streamed SSTables become live and are indexed. It must be taken before all other
	// locks. Set.KeepBuilt takes it as a shared lock.
	adopting sync.RWMutex
}

// NewStore returns an empty store for a table. Replace puts it into the set.
func (ts *Set) NewStore(t *schema.Table) *Store {
	dir := ""
	if ts.root.Dir != "" {
		dir = folder.Dir(ts.root.Dir, t)
	}
	st := ts.newStoreAt(t, dir, false)
	st.rows = ts.opts.Rows
	st.ttl.note(ts.opts.TTLs.Of(t.ID), false)
	v := st.Current()
	v.Indexes = ts.newIndexes(t, dir, nil)
	v.SetBuilt()
	return st
}

// newStoreAt returns an empty store without indexes.
func (ts *Set) newStoreAt(t *schema.Table, dir string, ofIndex bool) *Store {
	st := &Store{Folder: ts.root.Folder(t.ID, dir, ofIndex), set: ts, release: ts.root.Use(dir)}
	st.table.Store(t)
	st.state.Store(newState(t))
	return st
}

// markGone records that the table or index was dropped. A later table or index may reuse its id and its folder.
func (st *Store) markGone() {
	st.gone.Store(true)
	st.release()
}

// Gone reports whether the table or index was dropped.
func (st *Store) Gone() bool { return st.gone.Load() }

// Schema returns the table's current definition.
func (st *Store) Schema() *schema.Table { return st.table.Load() }

// Current returns the current state. To read its SSTables, use Acquire.
func (st *Store) Current() *State { return st.state.Load() }

// RowCache returns the row cache, or nil if the table has none.
func (st *Store) RowCache() *RowCache { return st.rows }

// Truncations counts how often the table was emptied since the start.
func (st *Store) Truncations() int64 { return st.truncations.Load() }

// Listed reports whether the current schema contains the table. If the schema lacks a table, its store is kept until the table is known to
// be dropped.
func (st *Store) Listed() bool { return !st.unlisted.Load() }

// SetListed sets the result of Listed.
func (st *Store) SetListed(listed bool) { st.unlisted.Store(!listed) }

// Adopt calls f, which must make imported or streamed SSTables live and index their rows. Only one such call runs at a time. When the
// SSTables are added, the manifest marks the classic indexes as not built. If f succeeds, Adopt removes that mark from the indexes that
// are complete.
func (st *Store) Adopt(ctx context.Context, f func() error) error {
	st.adopting.Lock()
	defer st.adopting.Unlock()
	if err := f(); err != nil {
		return err
	}
	return st.set.keepBuilt(ctx, st, true)
}

// WriteBuffers holds the memory that Apply reuses from call to call.
type WriteBuffers struct {
	Row      row.Row
	attached sai.Scratch
}

// Apply writes a mutation to the memtable and the indexes. seq is the sequence number of its log record.
// Call it between BeginWrite and Write.End, or while no memtable can be frozen.
func (st *Store) Apply(m *request.Mutation, seq uint64, sc *WriteBuffers) error {
	d := st.Current()
	d.Mem.wrote(seq)
	st.NoteBusy()
	st.ttl.note(m.Stats.MaxTTL, m.Stats.MinTTL != row.NoStats.MinTTL)
	if err := d.apply(m, sc); err != nil || d.successor == nil {
		return err
	}
	return d.successor.apply(m, sc)
}

// apply writes a mutation to the active memtable and the indexes.
func (v *State) apply(m *request.Mutation, sc *WriteBuffers) error {
	if err := v.Mem.Apply(m); err != nil {
		return err
	}
	if err := v.Mem.Attached.Add(m, &sc.attached); err != nil || len(v.Indexes) == 0 {
		return err
	}
	// Index entries are added after the rows. Otherwise a reader could find an entry before its row, and remove it as
	// stale.
	for _, x := range v.Indexes {
		x.AddPartition(m.Token, m.Key)
	}
	return m.EachRow(&sc.Row, func(clustering []byte) {
		for _, x := range v.Indexes {
			x.AddRow(m.Token, m.Key, clustering == nil, clustering, &sc.Row)
		}
	})
}

// Acquire returns the store's current State, and takes a reference to it. The caller must release the State.
func (st *Store) Acquire() *State {
	for {
		v := st.Current()
		if len(v.SSTables) == 0 {
			return v
		}
		for n := v.live.refs.Load(); n > 0; n = v.live.refs.Load() {
			if v.live.refs.CompareAndSwap(n, n+1) {
				return v
			}
		}
	}
}

// swap replaces the store's State by a copy that the given function has modified. st.mu serializes such replacements. If the change must
// not overlap a write, the caller must hold Set.gate.
func (st *Store) swap(change func(*State)) {
	st.mu.Lock()
	old := st.Current()
	next := new(*old)
	change(next)
	same := len(next.SSTables) == len(old.SSTables) && (len(next.SSTables) == 0 || &next.SSTables[0] == &old.SSTables[0])
	st.assignCacheIDs(old, next, same)
	if !same {
		next.live = nil
	}
	if !same && len(next.SSTables) > 0 {
		next.live = newLiveSet(next.SSTables)
		next.live.refs.Store(1)
		for i := range next.SSTables {
			next.SSTables[i].refs.Add(1)
		}
	}
	st.state.Store(next)
	st.mu.Unlock()
	if !same {
		old.Release()
	}
}

// assignCacheIDs sets the row cache fields of a new State that is about to replace the old one. It assigns a new RowCacheID if the table
// definition has changed, and a new SetID if the SSTables have changed.
func (st *Store) assignCacheIDs(old, next *State, sameSSTables bool) {
	if st.rows == nil {
		return
	}
	if next.RowCacheID == 0 || next.Layout != old.Layout {
		next.RowCacheID, next.CachedRows = st.rows.NewFile(), cachedRows(next.Layout.Table)
	}
	if !sameSSTables {
		next.SetID = st.rows.NewFile()
	}
}

// RowCache caches partitions, each merged from all SSTables that contain it. It is nil if row_cache_size is 0.
type RowCache struct {
	*cache.Cache
	Requests, Hits atomic.Int64
}

// cachedRows returns the number of rows per partition that the row cache keeps (rows_per_partition).
func cachedRows(t *schema.Table) int {
	switch v := t.Options.Caching["rows_per_partition"]; v {
	case "", "NONE":
		return 0
	case "ALL":
		return math.MaxInt
	default:
		n, _ := strconv.Atoi(v) // checked when the table was created
		return n
	}
}

// EachFile calls the given function for each SSTable that is live now. It skips an SSTable that is no longer live when its turn comes. It
// holds a reference to only one SSTable at a time, so that compactions can delete the others.
func (st *Store) EachFile(work func(*File) error) (err error) {
	for _, f := range st.Current().Files() {
		if !f.Obsolete() && f.Hold() {
			err = errors.Join(err, work(f))
			f.Release()
		}
	}
	return err
}

// Missing returns the names of the live SSTables whose data file is gone.
func (st *Store) Missing() (names []string) {
	v := st.Acquire()
	defer v.Release()
	for _, f := range v.Files() {
		if _, err := f.fs.Stat(path.Join(f.dir, f.Descriptor().File(sstable.CompData))); errors.Is(err, fs.ErrNotExist) {
			names = append(names, f.Descriptor().String())
		}
	}
	return names
}

// CheckFiles returns the names of the live SSTables that lack a necessary file, and marks those SSTables as damaged.
func (st *Store) CheckFiles() (incomplete []string, err error) {
	v := st.Acquire()
	defer v.Release()
	if len(v.SSTables) == 0 {
		return nil, nil
	}
	names, err := st.set.root.FS.List(st.Dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, f := range v.Files() {
		if f.reader.CheckPresent(names) != nil {
			incomplete = append(incomplete, f.name)
		}
	}
	return incomplete, nil
}
