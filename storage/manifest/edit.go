package manifest

import (
	"encoding/binary"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Written names a complete SSTable, with the level and the repair time that the manifest keeps for it.
type Written struct {
	Descriptor sstable.Descriptor
	Level      int
	RepairedAt int64 // Unix milliseconds; 0 if not repaired
	// Digest identifies the content of the SSTable's data file. The value 0 leaves any recorded digest of a live SSTable unchanged.
	Digest int64
}

// These are the operations of a manifest edit. Each is encoded as one byte for its kind, followed by its fields. Integers of fixed size
// are little-endian. A descriptor is encoded as text, after its length as a uvarint.
const (
	opTruncated  byte = iota + 1 // table id (16 bytes), commit log sequence number (8 bytes)
	opFlushed                    // table id, commit log sequence number (8 bytes)
	opAdd                        // table id, descriptor, level (4 bytes), repair time (8 bytes); also updates a live SSTable
	opRemove                     // table id, descriptor of an SSTable that is no longer live
	opForget                     // table id, descriptor of an SSTable whose files are deleted
	opGeneration                 // table id, generation number (8 bytes)
	opDropped                    // id of a table whose entry is removed
	opReached                    // commit log sequence number (8 bytes)
	opReleased                   // commit log sequence number (8 bytes)
	opBuilt                      // id of an index's table, then 1 if the index has all its entries, else 0
	opBegun                      // table id, descriptor of an SSTable whose writing has begun
)

// Edit is an atomic change of the manifest. Each method appends one operation.
type Edit []byte

// Truncated records that a table was truncated at the commit log sequence number seq. A replay skips the table's log records up to that
// number.
func (e Edit) Truncated(table schema.UUID, seq uint64) Edit {
	return binary.LittleEndian.AppendUint64(append(append(e, opTruncated), table[:]...), seq)
}

// Flushed records that a table's writes up to the commit log sequence number seq are in SSTables.
func (e Edit) Flushed(table schema.UUID, seq uint64) Edit {
	return binary.LittleEndian.AppendUint64(append(append(e, opFlushed), table[:]...), seq)
}

// These special values of the level mark an opAdd operation that adds no SSTable. Such an operation only carries a number for the
// operation that follows it. The number is stored in the field for the repair time. A new kind of operation would be cleaner, but older
// versions could not read it.
const (
	retiring  = -1 // carries the data file's modification time for an opRemove
	digesting = -2 // carries the digest for an opAdd
)

// Add makes an SSTable live, or gives a live one a new level and repair time.
func (e Edit) Add(table schema.UUID, w Written) Edit {
	if w.Digest != 0 {
		e = e.Add(table, Written{Descriptor: w.Descriptor, Level: digesting, RepairedAt: w.Digest})
	}
	e = AppendText(append(append(e, opAdd), table[:]...), w.Descriptor.String())
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint32(e, uint32(w.Level)), uint64(w.RepairedAt))
}

// Remove says that an SSTable is no longer live.
func (e Edit) Remove(table schema.UUID, d sstable.Descriptor) Edit {
	return AppendText(append(append(e, opRemove), table[:]...), d.String())
}

// Retire says that an SSTable is no longer live, as Remove does. It also records the modification time of the data file, in Unix
// nanoseconds.
func (e Edit) Retire(table schema.UUID, d sstable.Descriptor, modified int64) Edit {
	return e.Add(table, Written{Descriptor: d, Level: retiring, RepairedAt: modified}).Remove(table, d)
}

// Mark says what the node knows of an SSTable that it has begun to write or to set aside. A value above Unfinished is the digest of a
// finished SSTable, as in Written.Digest. A negative value says that the SSTable is being set aside, and is the negated number of the
// folder that takes it.
type Mark int64

const (
	// Unmarked is the mark that versions up to 0.3.0 have left. They did not record when an SSTable was finished.
	Unmarked Mark = iota
	// Unfinished says that the node has not written the SSTable's TOC.txt.
	Unfinished
)

// Begun says that the node is at work on the files of an SSTable that is not live. Older versions must be able to read the edit, so the
// mark travels in the place of a retired SSTable's modification time. Those versions delete the SSTable in either case.
func (e Edit) Begun(table schema.UUID, d sstable.Descriptor, mark Mark) Edit {
	return AppendText(append(append(e.Retire(table, d, int64(mark)), opBegun), table[:]...), d.String())
}

// Forget says that the files of an SSTable are deleted.
func (e Edit) Forget(table schema.UUID, d sstable.Descriptor) Edit {
	return AppendText(append(append(e, opForget), table[:]...), d.String())
}

// Generation reserves the generation numbers up to n.
func (e Edit) Generation(table schema.UUID, n uint64) Edit {
	return binary.LittleEndian.AppendUint64(append(append(e, opGeneration), table[:]...), n)
}

// Built records whether a secondary index is complete. The parameter "table" is the id of the hidden table that stores the index.
func (e Edit) Built(table schema.UUID, built bool) Edit {
	e = append(append(e, opBuilt), table[:]...)
	if built {
		return append(e, 1)
	}
	return append(e, 0)
}

func (e Edit) dropped(table schema.UUID) Edit { return append(append(e, opDropped), table[:]...) }

// Reached says that the commit log is durable up to seq.
func (e Edit) Reached(seq uint64) Edit {
	return binary.LittleEndian.AppendUint64(append(e, opReached), seq)
}

// Released says that the commit log may be deleted up to seq.
func (e Edit) Released(seq uint64) Edit {
	return binary.LittleEndian.AppendUint64(append(e, opReleased), seq)
}

// AppendText appends a text and, before it, its length as a uvarint.
func AppendText(dst []byte, s string) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(s))), s...)
}
