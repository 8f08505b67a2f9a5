// Package table holds the memtables and the live SSTables of tables, and the locks and reference counts that guard them.
// A Store is one table, a State is its content at one moment, and a Set is all tables of an engine. Each change of the
// SSTables is made first in the manifest and then in the State.
//
// Source: org.apache.cassandra.db.ColumnFamilyStore, db.lifecycle.Tracker.
package table

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/persistent"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/internal/background"
	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Errors about tables and SSTables that have gone.
var (
	ErrUnknownTable = errors.New("the storage engine does not know the table")
	ErrTruncated    = errors.New("the table was truncated meanwhile")
	ErrNotLive      = errors.New("the SSTable is not live")
)

// Options configure a Set. An engine that keeps its data only in memory needs just Root, TTLs, Partitioner and Events.
type Options struct {
	Root        *folder.Root
	TTLs        *manifest.TTLs
	Partitioner token.Partitioner
	Cache       *cache.Cache
	Waits       *sstable.DiskWaits
	Budget      *sstable.Budget // bounds the memory of SSTables; nil has no limit
	// Handles bounds the open file descriptors of SSTables; nil has no limit.
	Handles         *vfs.Handles
	Rows            *RowCache // nil for none
	Guardrails      *guardrail.Rails
	FlushWriters    int
	ColumnIndexSize func() int64
	// Sequence returns the number of the last log record. It is called while nobody writes. SyncLog makes the records
	// of all memtables durable.
	Sequence func() uint64
	SyncLog  func() error
	// Read reads the hidden table of an index.
	Read func(context.Context, *request.Read, *Store) row.Iterator
	Events
}

// Events holds the callbacks through which a Set reports changes to the engine. Only the callback Damaged may be nil. A callback must not
// change the Set.
type Events struct {
	// Opened is called for a new SSTable before it becomes live. The flag graphs says that the SSTable replaces one that has a graph for
	// vector search.
	Opened func(f *File, graphs bool)
	// Flushed is called with the SSTable that has replaced a memtable.
	Flushed func(*File)
	// Changed is called each time a store's set of live SSTables has changed.
	Changed func(*Store)
	// Freed is called when memtables have been freed. Due is called when a flush has failed, or when files wait for DeleteObsolete.
	Freed, Due func()
	// Damaged is called when a read first finds an SSTable damaged.
	Damaged func(error)
}

// Set is the tables of one engine. It is safe for concurrent use, but the caller runs only one change of the schema
// or truncation at a time.
//
// Lock order: Store.adopting, the caller's lock for such changes, Store.publishing, gate, Store.mu.
type Set struct {
	opts     Options
	root     *folder.Root
	manifest *manifest.Manifest // nil in memory
	bg       *background.Group

	stores   atomic.Pointer[Stores]
	indexed  atomic.Pointer[Stores] // the stores of tables by the ids of their indexes
	tick     atomic.Int64           // orders additions and removals of index entries
	busy     busyStores
	flushes  flushQueue
	obsolete obsoleteFiles
	// gate keeps writes apart from the operations that must not overlap a write: changing the set of tables or indexes, truncating, and
	// freezing a memtable. These operations lock the gate exclusively. Each write holds a shared lock from its append to the commit log
	// until it is in the memtable. While it holds the lock, a write waits for the disk only if the log's buffer is full.
	gate sync.RWMutex
}

// NewSet returns a set without tables.
func NewSet(o Options) *Set {
	ts := &Set{opts: o, root: o.Root, manifest: o.Root.Manifest, bg: o.Root.Background}
	ts.obsolete = obsoleteFiles{root: o.Root, manifest: ts.manifest, bg: ts.bg, wake: o.Due}
	ts.flushes = flushQueue{bg: ts.bg, writers: o.FlushWriters, flushOldest: ts.flushOldest, idle: sync.Cond{L: &ts.flushes.mu}}
	ts.stores.Store(&Stores{})
	ts.indexed.Store(&Stores{})
	return ts
}

// All returns the stores of the current schema, without the hidden tables of indexes.
func (ts *Set) All() *Stores { return ts.stores.Load() }

// Get returns the store of a table, or nil.
func (ts *Set) Get(id schema.UUID) *Store { return ts.stores.Load().At(id) }

// BeginWrite begins a write. Until EndWrite, the tables, their indexes and their active memtables are not replaced. Several writes can run
// at once.
func (ts *Set) BeginWrite() { ts.gate.RLock() }

// EndWrite ends the write that BeginWrite has begun.
func (ts *Set) EndWrite() { ts.gate.RUnlock() }

// AsWrite calls the given function between BeginWrite and EndWrite.
func (ts *Set) AsWrite(add func()) {
	ts.gate.RLock()
	defer ts.gate.RUnlock()
	add()
}

// GetOrIndex returns the store of a table or of the hidden table of an index, or nil.
func (ts *Set) GetOrIndex(id schema.UUID) *Store {
	if st := ts.Get(id); st != nil {
		return st
	}
	if st := ts.indexed.Load().At(id); st != nil {
		for _, s := range st.Current().IndexStores() {
			if s.ID == id {
				return s
			}
		}
	}
	return nil
}

// Definitions holds tables by their ids.
type Definitions = persistent.Map[schema.UUID, *schema.Table]

// Stores holds stores by the ids of their tables.
type Stores = persistent.Map[schema.UUID, *Store]

// Stop waits for the running flushes to end, and prevents new ones.
func (ts *Set) Stop() {
	q := &ts.flushes
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.closed = true; q.running > 0; {
		q.idle.Wait()
	}
}

// Close closes the SSTables that have no readers.
func (ts *Set) Close() {
	for st := range ts.All().Values() {
		for _, s := range append(st.Current().IndexStores(), st) {
			s.swap(func(v *State) { v.SSTables = nil })
		}
	}
}
