// Package table holds the memtables and the live SSTables of tables, and the locks and reference counts that guard them. A Store holds the
// data of one table. A State is a table's content at one moment. A Set holds all tables of an engine. Each change of the SSTables is made
// first in the manifest and then in the State.
//
// Source: org.apache.cassandra.db.ColumnFamilyStore, db.lifecycle.Tracker.
package table

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/immutable"
	"github.com/helenusdb/helenus/internal/percore"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/internal/background"
	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// These errors say that a table or SSTable is unknown, or has been removed meanwhile.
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
	// Sequence returns the sequence number of the last commit log record. It is called only while no write is in progress. SyncLog makes
	// the log records of all memtables durable.
	Sequence func() uint64
	SyncLog  func() error
	// Read reads the hidden table of an index.
	Read func(context.Context, *request.Read, *Store) row.Iterator
	Events
}

// Events holds the callbacks through which a Set reports changes to the engine. Only Damaged and Adopting may be nil. A callback must not
// change the Set.
type Events struct {
	// Opened is called for a new SSTable before it becomes live. The parameter "graphs" is true if the SSTable replaces one that has a
	// graph for vector search.
	Opened func(f *File, graphs bool)
	// Adopting is called before imported or streamed SSTables become live, and the returned function is called afterwards.
	Adopting func(*Store, []*compaction.Table) (done func(), err error)
	// Flushed is called with each SSTable that has brought new data: one that has replaced a memtable, or that was imported or streamed.
	Flushed func(*File)
	// Changed is called each time a store's set of live SSTables has changed.
	Changed func(*Store)
	// The callback Freed is called when memtables have been freed. The callback Due is called when a flush has failed, or when files are
	// waiting for DeleteObsolete.
	Freed, Due func()
	// Damaged is called when a read first finds an SSTable damaged.
	Damaged func(error)
}

// Set holds the tables of one engine. It is safe for concurrent use, but the caller must run only one schema change or truncation at a
// time.
//
// Locks are taken in this order: Store.adopting, the caller's lock for schema changes and truncations, Store.publishing, Set.gate,
// Store.mu.
type Set struct {
	opts     Options
	root     *folder.Root
	manifest *manifest.Manifest // nil in memory
	bg       *background.Group

	stores   atomic.Pointer[Stores]
	indexed  atomic.Pointer[Stores] // the stores of tables by the ids of their indexes
	tick     atomic.Int64           // orders additions and removals of index entries
	revision atomic.Uint64
	busy     busyStores
	flushes  flushQueue
	obsolete obsoleteFiles
	// transient has the files that TransientBytes counts.
	transient transientSpace
	// gate is the lock that keeps writes from overlapping with three operations: changing the set of tables or indexes, truncating, and
	// freezing a memtable. These operations lock the gate exclusively. Each write takes a shared lock before it appends to the commit log,
	// and keeps the lock until its data are in the memtable. While a write holds the lock, it waits for the disk only if the log's buffer
	// is full.
	gate percore.RWMutex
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

// Write represents a write in progress. Until Write.End is called, the tables, their indexes and their active memtables are not replaced.
type Write struct{ gate *sync.RWMutex }

// BeginWrite begins a write. Several writes can run at once.
func (ts *Set) BeginWrite() Write { return Write{ts.gate.RLock()} }

// End ends the write.
func (w Write) End() { w.gate.RUnlock() }

// AwaitWrites returns when all writes that have begun so far have ended.
func (ts *Set) AwaitWrites() {
	ts.gate.Lock()
	defer ts.gate.Unlock()
}

// AsWrite calls the given function between BeginWrite and Write.End.
func (ts *Set) AsWrite(add func()) {
	defer ts.BeginWrite().End()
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
type Definitions = immutable.Map[schema.UUID, *schema.Table]

// Stores holds stores by the ids of their tables.
type Stores = immutable.Map[schema.UUID, *Store]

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
