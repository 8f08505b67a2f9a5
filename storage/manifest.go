package storage

import (
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

const manifestName = "manifest.journal"

// manifest records what must be durable besides the log and the SSTables: which SSTables are live, and up to which log
// record each table is flushed or truncated. It is a journal of edits; after a crash each edit holds in full or not at
// all. If writing the file fails, memory is ahead of it, and the next edit or settle rewrites the whole file.
//
// Source: it corresponds to org.apache.cassandra.db.lifecycle.LogTransaction and the commit log intervals.
type manifest struct {
	fs     vfs.FS
	name   string
	folder *format.Folder
	// writing is held while the file is written. Take it before mu.
	writing sync.Mutex
	journal *commitlog.Journal // nil after a failure
	content int64              // bytes of the state when it was last encoded
	mu      sync.Mutex
	state   manifestState
	later   edit // in effect in memory; written with the next edit
}

// manifestState is the content of a manifest.
type manifestState struct {
	tables map[schema.UUID]*tableState
	// reached is a sequence number that the log is known to have reached. Records up to released may already be
	// deleted.
	reached, released uint64
	// truncation is the one with the highest sequence number.
	truncation truncation
}

// truncation names the edit that has voided a table's log records up to a sequence number.
type truncation struct {
	table schema.UUID
	seq   uint64
}

// tableState is the manifest's entry for one table of the schema.
type tableState struct {
	live map[sstable.Descriptor]liveTable
	// dead lists SSTables that are no longer live but may still have files; begun those that never became live.
	dead, begun map[sstable.Descriptor]bool
	// flushed and truncated are sequence numbers: replay skips records up to the greater one.
	flushed, truncated uint64
	// generation is the highest generation number given to an SSTable.
	generation uint64
	// built, for the hidden table of an index, says that it has all entries.
	built bool
}

// liveTable is the manifest's entry for a live SSTable.
type liveTable struct {
	level      int32
	repairedAt int64 // Unix milliseconds; 0 if not repaired
}

// The operations of an edit, each a kind byte and its fields. Integers of fixed size are little-endian; a descriptor is
// text with a uvarint length.
const (
	opTruncated  byte = iota + 1 // table, 16 bytes; sequence, 8
	opFlushed                    // table; sequence, 8
	opAdd                        // table; descriptor; level, 4 bytes; repairedAt, 8. If the SSTable is live already, these replace its values.
	opRemove                     // table; descriptor: no longer live
	opForget                     // table; descriptor: its files are deleted
	opGeneration                 // table; number, 8
	opDropped                    // table: forget its entry
	opReached                    // sequence, 8
	opReleased                   // sequence, 8
	opBuilt                      // table of an index; 1 if it has all entries, else 0
	opBegun                      // table; descriptor: a write has begun
)

// edit is an atomic change of the manifest.
type edit []byte

func (e edit) truncated(table schema.UUID, seq uint64) edit {
	return binary.LittleEndian.AppendUint64(append(append(e, opTruncated), table[:]...), seq)
}

func (e edit) flushed(table schema.UUID, seq uint64) edit {
	return binary.LittleEndian.AppendUint64(append(append(e, opFlushed), table[:]...), seq)
}

func (e edit) add(table schema.UUID, d sstable.Descriptor, t liveTable) edit {
	e = appendText(append(append(e, opAdd), table[:]...), d.String())
	return binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint32(e, uint32(t.level)), uint64(t.repairedAt))
}

func (e edit) remove(table schema.UUID, d sstable.Descriptor) edit {
	return appendText(append(append(e, opRemove), table[:]...), d.String())
}

func (e edit) begun(table schema.UUID, d sstable.Descriptor) edit {
	return appendText(append(append(e, opBegun), table[:]...), d.String())
}

func (e edit) forget(table schema.UUID, d sstable.Descriptor) edit {
	return appendText(append(append(e, opForget), table[:]...), d.String())
}

func (e edit) generation(table schema.UUID, n uint64) edit {
	return binary.LittleEndian.AppendUint64(append(append(e, opGeneration), table[:]...), n)
}

func (e edit) built(table schema.UUID, built bool) edit {
	e = append(append(e, opBuilt), table[:]...)
	if built {
		return append(e, 1)
	}
	return append(e, 0)
}

func (e edit) dropped(table schema.UUID) edit { return append(append(e, opDropped), table[:]...) }

func (e edit) reached(seq uint64) edit {
	return binary.LittleEndian.AppendUint64(append(e, opReached), seq)
}

func (e edit) released(seq uint64) edit {
	return binary.LittleEndian.AppendUint64(append(e, opReleased), seq)
}

func appendText(dst []byte, s string) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(s))), s...)
}

// openManifest opens the manifest called name, or creates it.
func openManifest(fs vfs.FS, name string, folder *format.Folder) (*manifest, error) {
	j, records, err := commitlog.OpenJournal(fs, name)
	if err != nil {
		return nil, err
	}
	m := &manifest{fs: fs, name: name, folder: folder, journal: j, state: manifestState{tables: map[schema.UUID]*tableState{}}}
	for i, r := range records {
		if err := m.state.apply(r); err != nil {
			return nil, errors.Join(fmt.Errorf("manifest %s, edit %d: %w", name, i, err), j.Close())
		}
	}
	if err := folder.Join(j); err != nil {
		return nil, errors.Join(err, j.Close())
	}
	return m, nil
}

// table returns the entry of a table and creates it if necessary.
func (s *manifestState) table(id schema.UUID) *tableState {
	t := s.tables[id]
	if t == nil {
		t = &tableState{
			live: map[sstable.Descriptor]liveTable{}, dead: map[sstable.Descriptor]bool{}, begun: map[sstable.Descriptor]bool{},
		}
		s.tables[id] = t
	}
	return t
}

// apply applies an edit. Its error wraps ErrCorrupt.
func (s *manifestState) apply(e edit) error {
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
			return ErrCorrupt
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
			s.reached = max(s.reached, t.flushed, t.truncated)
			if kind == opTruncated && t.truncated >= s.truncation.seq {
				s.truncation = truncation{id, t.truncated}
			}
		}
	}
	if r.Bad {
		return ErrCorrupt
	}
	return nil
}

// apply applies one operation, whose kind and table were already read.
func (t *tableState) apply(kind byte, r *row.Reader) error {
	switch kind {
	case opTruncated:
		t.truncated = max(t.truncated, uint64(r.Int64()))
	case opFlushed:
		t.flushed = max(t.flushed, uint64(r.Int64()))
	case opGeneration:
		t.generation = max(t.generation, uint64(r.Int64()))
	case opBuilt:
		t.built = r.Byte() != 0
	case opAdd, opRemove, opForget, opBegun:
		d, _, err := sstable.ParseFile(string(r.Bytes()) + "-" + sstable.CompData)
		if err != nil {
			return fmt.Errorf("%w: %w", err, ErrCorrupt)
		}
		t.generation = max(t.generation, generationOf(d))
		if kind == opBegun {
			t.begun[d] = true
			break
		}
		delete(t.begun, d)
		if kind != opAdd {
			delete(t.live, d)
			if t.dead[d] = true; kind == opForget {
				delete(t.dead, d)
			}
			break
		}
		if len(r.B) < 12 {
			return ErrCorrupt
		}
		level := int32(binary.LittleEndian.Uint32(r.B))
		r.B = r.B[4:]
		delete(t.dead, d)
		t.live[d] = liveTable{level, r.Int64()}
	default:
		return fmt.Errorf("operation %d: %w", kind, ErrCorrupt)
	}
	if r.Bad {
		return ErrCorrupt
	}
	return nil
}

// generationOf returns the generation number of an SSTable, 0 if it is named by a time UUID.
func generationOf(d sstable.Descriptor) uint64 {
	n, err := strconv.ParseUint(d.ID, 10, 63)
	if err != nil {
		return 0
	}
	return n
}

// encode returns the state as an edit of an empty manifest.
func (s *manifestState) encode() edit {
	var e edit
	if s.reached > 0 {
		e = e.reached(s.reached)
	}
	if s.released > 0 {
		e = e.released(s.released)
	}
	ids := slices.SortedFunc(maps.Keys(s.tables), func(a, b schema.UUID) int { return slices.Compare(a[:], b[:]) })
	for _, id := range ids {
		t := s.tables[id]
		if t.truncated > 0 {
			e = e.truncated(id, t.truncated)
		}
		if t.flushed > 0 {
			e = e.flushed(id, t.flushed)
		}
		if t.generation > 0 {
			e = e.generation(id, t.generation)
		}
		if t.built {
			e = e.built(id, true)
		}
		for d, l := range t.live {
			e = e.add(id, d, l)
		}
		for d := range t.dead {
			e = e.remove(id, d)
		}
		for d := range t.begun {
			e = e.begun(id, d)
		}
	}
	return e
}

// A file below rewriteSize bytes is not rewritten; a larger one is when it exceeds rewriteFactor times the size that
// its content had at the start or at the last rewrite.
const (
	rewriteSize   = 64 << 10
	rewriteFactor = 4
)

// commit makes an edit and returns when it is durable. After an error the edit is in effect in memory, and the next
// successful commit or settle makes it durable. Until then, a crash may keep or lose it.
func (m *manifest) commit(e edit) error {
	m.writing.Lock()
	defer m.writing.Unlock()
	m.mu.Lock()
	err := m.state.apply(e)
	e = append(m.later, e...)
	m.later = nil
	m.mu.Unlock()
	if err != nil || len(e) == 0 && m.journal != nil {
		return err
	}
	if m.journal != nil && !m.bloated() && m.journal.Append(e) == nil {
		return nil
	}
	return m.replace()
}

// bloated reports whether the file is due to be rewritten. The caller holds writing.
func (m *manifest) bloated() bool {
	over := func() bool { return m.journal.Size() > max(rewriteSize, rewriteFactor*m.content) }
	if m.content == 0 && over() {
		m.encode()
	}
	return over()
}

// encode returns the whole state. The caller holds writing.
func (m *manifest) encode() edit {
	m.mu.Lock()
	defer m.mu.Unlock()
	full := m.state.encode()
	m.content = int64(len(full))
	return full
}

// sync makes durable the edits whose commit failed.
func (m *manifest) sync() error {
	m.writing.Lock()
	defer m.writing.Unlock()
	if m.journal != nil {
		return nil
	}
	return m.replace()
}

// replace rewrites the file.
func (m *manifest) replace() error {
	full := m.encode()
	if m.journal != nil {
		m.folder.Leave(m.journal)
		_ = m.journal.Close() // full has its content
		m.journal = nil
	}
	j, err := commitlog.ReplaceJournal(m.fs, m.name, m.folder.Version(), [][]byte{full})
	if err != nil {
		return err
	}
	m.journal = j
	return m.folder.Join(j)
}

// visit calls f with the entry of a table; f must not keep it.
func (m *manifest) visit(id schema.UUID, f func(*tableState)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f(m.state.table(id))
}

// forget records that an SSTable which is no longer live, or never was, has no files any more. This becomes durable
// with the next commit, which may be an empty one. Until then, the next start would delete files that a user has put
// there under the same name.
func (m *manifest) forget(id schema.UUID, d sstable.Descriptor) {
	m.mu.Lock()
	defer m.mu.Unlock()
	t := m.state.table(id)
	delete(t.dead, d)
	delete(t.begun, d)
	m.later = m.later.forget(id, d)
}

// next returns a new generation number.
func (m *manifest) next(id schema.UUID) uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	t := m.state.table(id)
	t.generation++
	return t.generation
}

// atLeast reserves all generation numbers up to n.
func (m *manifest) atLeast(id schema.UUID, n uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	t := m.state.table(id)
	t.generation = max(t.generation, n)
}

func (m *manifest) close() error {
	m.writing.Lock()
	defer m.writing.Unlock()
	if m.journal == nil {
		return nil
	}
	return m.journal.Close()
}

// isLive reports whether the manifest names an SSTable as part of a table.
func (m *manifest) isLive(table schema.UUID, d sstable.Descriptor) (live bool) {
	m.visit(table, func(t *tableState) { _, live = t.live[d] })
	return live
}

// lastTruncation returns the last truncation. durable is false while the file is behind the memory.
func (m *manifest) lastTruncation() (t truncation, durable bool) {
	m.writing.Lock()
	defer m.writing.Unlock()
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state.truncation, m.journal != nil
}

// lacks reports whether a truncation is missing. A dropped table's entry goes when its log records are released.
func (m *manifest) lacks(t truncation) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	entry := m.state.tables[t.table]
	return m.state.released < t.seq && (entry == nil || entry.truncated < t.seq)
}

// hasReached reports whether the log is known to be durable up to a sequence number.
func (m *manifest) hasReached(seq uint64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return seq <= m.state.reached
}
