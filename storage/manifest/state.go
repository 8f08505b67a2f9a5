package manifest

import (
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// state is the content of a manifest.
type state struct {
	tables map[schema.UUID]*Entry
	// These fields are sequence numbers of the commit log. The log is known to be durable up to "reached". The records up to "released"
	// may already have been deleted.
	reached, released uint64
	// This is the truncation with the highest sequence number, among all tables.
	truncation Truncation
}

// Truncation identifies a truncation of a table. It has discarded the table's commit log records up to the sequence number Seq.
type Truncation struct {
	Table schema.UUID
	Seq   uint64
}

// Entry is the manifest's entry for one table of the schema.
type Entry struct {
	Live map[sstable.Descriptor]Written
	// Dead lists the SSTables that are no longer live but may still have files. The value is the modification time of the SSTable's data
	// file in Unix nanoseconds, or 0 if none was recorded.
	Dead map[sstable.Descriptor]int64
	// Begun lists the SSTables that are being written or set aside. They are not live.
	Begun map[sstable.Descriptor]Mark
	// Flushed and Truncated are sequence numbers: replay skips records up to the greater one.
	Flushed, Truncated uint64
	// generation is the highest generation number given to an SSTable.
	generation uint64
	// Built is used only for the hidden table that stores an index. It is true if the index has all its entries.
	Built bool
}

// Lists reports whether the entry knows an SSTable, whether or not that SSTable is live.
func (t *Entry) Lists(d sstable.Descriptor) bool {
	_, live := t.Live[d]
	_, dead := t.Dead[d]
	_, begun := t.Begun[d]
	return live || dead || begun
}

// table returns the entry of a table and creates it if necessary.
func (s *state) table(id schema.UUID) *Entry {
	t := s.tables[id]
	if t == nil {
		t = &Entry{
			Live: map[sstable.Descriptor]Written{}, Dead: map[sstable.Descriptor]int64{}, Begun: map[sstable.Descriptor]Mark{},
		}
		s.tables[id] = t
	}
	return t
}

// apply applies an edit. Its error wraps ErrCorrupt.
func (s *state) apply(e Edit) error {
	r := row.Reader{B: e}
	for len(r.B) > 0 {
		kind := r.Byte()
		if kind == opReached || kind == opReleased {
			seq := uint64(r.Int64())
			s.reached = max(s.reached, seq)
			if kind == opReleased {
				s.released = max(s.released, seq)
			}
			continue
		}
		if len(r.B) < 16 {
			return commitlog.ErrCorrupt
		}
		id := schema.UUID(r.B[:16])
		r.B = r.B[16:]
		if kind == opDropped {
			delete(s.tables, id)
			continue
		}
		if err := s.table(id).apply(kind, &r); err != nil {
			return err
		}
		if t := s.table(id); kind == opTruncated || kind == opFlushed {
			s.reached = max(s.reached, t.Flushed, t.Truncated)
			if kind == opTruncated && t.Truncated >= s.truncation.Seq {
				s.truncation = Truncation{id, t.Truncated}
			}
		}
	}
	if r.Bad {
		return commitlog.ErrCorrupt
	}
	return nil
}

// apply applies one operation, whose kind and table were already read.
func (t *Entry) apply(kind byte, r *row.Reader) error {
	switch kind {
	case opTruncated:
		t.Truncated = max(t.Truncated, uint64(r.Int64()))
	case opFlushed:
		t.Flushed = max(t.Flushed, uint64(r.Int64()))
	case opGeneration:
		t.generation = max(t.generation, uint64(r.Int64()))
	case opBuilt:
		t.Built = r.Byte() != 0
	case opAdd, opRemove, opForget, opBegun:
		d, _, err := sstable.ParseFile(string(r.Bytes()) + "-" + sstable.CompData)
		if err != nil {
			return fmt.Errorf("%w: %w", err, commitlog.ErrCorrupt)
		}
		t.generation = max(t.generation, GenerationOf(d))
		if kind == opBegun {
			t.Begun[d] = Mark(t.Dead[d])
			delete(t.Dead, d)
			break
		}
		delete(t.Begun, d)
		if kind != opAdd {
			if t.Dead[d] = 0; t.Live[d].Level == retiring {
				t.Dead[d] = t.Live[d].RepairedAt
			}
			if delete(t.Live, d); kind == opForget {
				delete(t.Dead, d)
			}
			break
		}
		if len(r.B) < 12 {
			return commitlog.ErrCorrupt
		}
		level := int32(binary.LittleEndian.Uint32(r.B))
		r.B = r.B[4:]
		delete(t.Dead, d)
		w := Written{d, int(level), r.Int64(), t.Live[d].Digest}
		if level == digesting {
			w.Digest = w.RepairedAt
		}
		t.Live[d] = w
	default:
		return fmt.Errorf("operation %d: %w", kind, commitlog.ErrCorrupt)
	}
	if r.Bad {
		return commitlog.ErrCorrupt
	}
	return nil
}

// GenerationOf returns the generation number of an SSTable, 0 if it is named by a time UUID.
func GenerationOf(d sstable.Descriptor) uint64 {
	n, err := strconv.ParseUint(d.ID, 10, 63)
	if err != nil {
		return 0
	}
	return n
}

// encode returns the state as an edit of an empty manifest.
func (s *state) encode() Edit {
	var e Edit
	if s.reached > 0 {
		e = e.Reached(s.reached)
	}
	if s.released > 0 {
		e = e.Released(s.released)
	}
	ids := slices.SortedFunc(maps.Keys(s.tables), func(a, b schema.UUID) int { return slices.Compare(a[:], b[:]) })
	for _, id := range ids {
		t := s.tables[id]
		if t.Truncated > 0 {
			e = e.Truncated(id, t.Truncated)
		}
		if t.Flushed > 0 {
			e = e.Flushed(id, t.Flushed)
		}
		if t.generation > 0 {
			e = e.Generation(id, t.generation)
		}
		if t.Built {
			e = e.Built(id, true)
		}
		for _, w := range t.Live {
			e = e.Add(id, w)
		}
		for d, modified := range t.Dead {
			e = e.Retire(id, d, modified)
		}
		for d, mark := range t.Begun {
			e = e.Begun(id, d, mark)
		}
	}
	return e
}
