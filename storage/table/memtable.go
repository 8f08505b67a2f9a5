package table

import (
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/index/sai"
	"github.com/helenusdb/helenus/storage/internal/memtable"
)

// Memtable wraps a memtable.Table with its storage-attached indexes, the range of commit log records that it holds, and the state of its
// flush.
type Memtable struct {
	*memtable.Table
	Attached sai.Memtable
	Born     time.Time
	// Filling is the time when the maintenance loop first saw data in the memtable, or last found it too small to flush.
	Filling time.Time
	first   atomic.Uint64
	// unlogged is set once the memtable has data without a commit log record. That happens, for example, in an engine that runs only in
	// memory.
	unlogged atomic.Bool
	// upTo is the commit log's sequence number at the moment when the memtable was frozen. Later memtables hold only records with higher
	// numbers.
	upTo uint64
	// The channel "done" is created when the memtable is frozen. It is closed when the memtable is on disk or its data have been
	// discarded.
	done chan struct{}
	// The field "attempt" is first set when the memtable is frozen. The channel attempt.failed is closed when an attempt to flush the
	// memtable fails.
	attempt atomic.Pointer[attempt]
	// ofIndexes holds the index memtables that were frozen at the same time. They are flushed together.
	ofIndexes []indexMemtable
	// The field "files" holds the SSTables that a flush has written from this memtable and its index memtables. An element is nil if its
	// memtable had nothing to write. The flag "written" is true while "files" is valid: from the moment the SSTables are written until the
	// manifest lists them. Store.publishing guards both fields.
	files   []*File
	written bool
}

// indexMemtable is a frozen memtable of an index.
type indexMemtable struct {
	store *Store
	*Memtable
}

// attempt is the outcome of an attempt to flush a memtable.
type attempt struct {
	failed chan struct{}
	err    error
}

// newMemtable returns an empty memtable. The parameter "expected" is the size in bytes that the memtable is likely to reach. Callers pass
// the size of the previous memtable, or 0.
func newMemtable(t *schema.Table, expected int64) *Memtable {
	m := &Memtable{Table: memtable.NewFor(t, expected), Born: time.Now()}
	m.Attached.Define(sai.Of(t), true)
	return m
}

// Bytes returns the memory that the memtable and its storage-attached indexes use, in bytes.
func (m *Memtable) Bytes() int64 { return m.Table.Bytes() + m.Attached.Bytes() }

// Size returns the total size in bytes of a frozen memtable and its index memtables.
func (m *Memtable) Size() int64 {
	n := m.Bytes()
	for _, x := range m.ofIndexes {
		n += x.Bytes()
	}
	return n
}

// redefine gives the memtable a new definition of its table. No write may run during the call.
func (m *Memtable) redefine(t *schema.Table, indexes []*sai.Index) {
	m.SetSchema(t)
	m.Attached.Define(indexes, m.Empty())
}

// This method records that the memtable holds data from the commit log record with the sequence number seq. If seq is 0, the data have no
// log record.
func (m *Memtable) wrote(seq uint64) {
	if seq == 0 && !m.unlogged.Load() {
		m.unlogged.Store(true)
	}
	for {
		first := m.first.Load()
		if first != 0 && first <= seq || m.first.CompareAndSwap(first, seq) {
			return
		}
	}
}

// Clean reports whether the memtable has nothing to flush.
func (m *Memtable) Clean() bool { return m.first.Load() == 0 }

// Empty reports whether the memtable has nothing to read.
func (m *Memtable) Empty() bool { return m.Clean() && !m.unlogged.Load() }

// First returns the lowest sequence number of a log record with data in the memtable, or 0.
func (m *Memtable) First() uint64 { return m.first.Load() }

// MarkUnlogged says that the memtable is about to get a write for which the log had no room.
func (m *Memtable) MarkUnlogged() { m.unlogged.Store(true) }

// Unlogged reports whether the memtable has data without a log record.
func (m *Memtable) Unlogged() bool { return m.unlogged.Load() }
