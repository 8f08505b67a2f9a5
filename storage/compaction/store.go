package compaction

import (
	"errors"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// ErrGone is wrapped in the error of a task whose input is no longer live, because the store was truncated or dropped.
var ErrGone = errors.New("an SSTable of the compaction is no longer live")

// Live is a live SSTable of a store.
type Live struct {
	*Table
	// Projection reads the SSTable with the columns of the store's schema. If the SSTable cannot be read that way, Projection is nil and
	// Err says why.
	Projection *sstable.Projection
	Reader     *sstable.Reader
	Err        error
}

// Moment is the immutable state of a store at one moment: its live SSTables and its memtables, including those being
// flushed. Every acknowledged write is in one of them. It is safe for concurrent use until it is released.
type Moment interface {
	// Tables returns the live SSTables. The caller must not change them.
	Tables() []Live
	// MemtableMin returns the lowest timestamp in all memtables, or math.MaxInt64 if they are empty. MemtableBound returns the lowest
	// timestamp in the memtables that contain the given partition, and false if none contains it. Both methods must also account for data
	// that only a replay of the commit log would restore.
	MemtableMin() int64
	MemtableBound(tok token.Token, key []byte) (min int64, ok bool)
	// MemtableRows returns some slices of a partition as each memtable has them. An entry is nil if its memtable lacks the partition.
	MemtableRows(tok token.Token, key []byte, slices []row.Slice) []*row.Partition
	// Current reports whether the set of SSTables and memtables is still the same.
	Current() bool
	// Keep keeps some of the SSTables readable after Release, until the returned function is called. It keeps no memtable and no other
	// SSTable alive.
	Keep(tables []Live) (release func())
	Release()
}

// Output is an SSTable written by a task.
type Output struct {
	Descriptor sstable.Descriptor
	Level      int
	RepairedAt int64 // Unix milliseconds; 0 if unrepaired
}

// Store is the compaction manager's interface to one table of the schema. Its methods are safe for concurrent use.
type Store interface {
	// Schema returns the current definition.
	Schema() *schema.Table
	// Acquire returns the store's current state. The caller must release it.
	Acquire() Moment
	// Dir is the folder of the store's SSTables. Next returns an unused name for a new one.
	Dir() string
	Next(sstable.Needs) (sstable.Descriptor, error)
	// Finishing is the sstable.WriterOptions.Finishing of the store's new SSTables.
	Finishing(d sstable.Descriptor, digest []byte) error
	// Forget releases an SSTable name that the method Next has returned. The name must have no files, and must never get any.
	Forget(d sstable.Descriptor)
	// Exchange removes SSTables by id and adds new ones, in one durable edit. The files of the new SSTables must be complete. Exchange
	// fails if an SSTable to remove is not live. After any error nothing has changed, and the new files still belong to the caller.
	Exchange(removed []string, added []Output) error
	// Reclaim deletes the files of the SSTables that Exchange has removed, unless they are still being read.
	Reclaim()
	// Relabel changes the level and repair time of live SSTables without touching their data.
	Relabel(tables []Output) error
	// Size returns the size of the live SSTables with all their files, in bytes. It does no I/O.
	Size() int64
	// Linked returns the ids of the SSTables that a snapshot or an incremental backup also has, including a snapshot of the file
	// system. It lists their folders.
	Linked() map[string]bool
	// FlushBytes returns the average size of flushed SSTables on disk, or 0.
	FlushBytes() int64
}
