// Package manifest keeps what a storage engine remembers on disk besides its commit log and its SSTables: the Manifest
// of live SSTables, the last Run, the longest TTLs, and the History of compactions.
package manifest

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Name is the name of the manifest in the engine's folder.
const Name = "manifest.journal"

// Manifest records which SSTables are live, and up to which commit log record each table is flushed or truncated. Its file is a journal of
// edits, and a crash keeps or loses each edit as a whole. If a write of the file fails, the edit is still in effect in memory, and the
// next edit or Sync rewrites the whole file.
//
// Source: it corresponds to org.apache.cassandra.db.lifecycle.LogTransaction and the commit log intervals.
type Manifest struct {
	fs     vfs.FS
	name   string
	folder *format.Folder
	// This mutex is held while the file is written. Take it before mu.
	writing longlock.Disk
	journal *commitlog.Journal // nil after a failure
	content int64              // bytes of the state when it was last encoded
	mu      sync.Mutex
	state   state
	// These changes are already in effect in memory, and will be written to the file with the next edit.
	later Edit
}

// Open opens the manifest called name, or creates it.
func Open(fs vfs.FS, name string, folder *format.Folder) (*Manifest, error) {
	j, records, err := commitlog.OpenJournal(fs, name)
	if err != nil {
		return nil, err
	}
	m := &Manifest{fs: fs, name: name, folder: folder, journal: j, state: state{tables: map[schema.UUID]*Entry{}}}
	for i, r := range records {
		if err := m.state.apply(r); err != nil {
			return nil, errors.Join(fmt.Errorf("manifest %s, edit %d: %w", name, i, err), j.Close())
		}
	}
	// Restore the folder's format version from the journal, because an operator may have deleted the file that names it. From V7 on, the
	// version decides whether a compaction keeps expiry times after 2038.
	if v := j.Version(); v >= format.V7 {
		if err := folder.StepUp(v); err != nil {
			return nil, errors.Join(err, j.Close())
		}
	}
	if err := folder.Join(j); err != nil {
		return nil, errors.Join(err, j.Close())
	}
	return m, nil
}

// Read reads the manifest called name without changing its file. A missing file counts as empty. The result must not be edited, and need
// not be closed.
func Read(fsys vfs.FS, name string) (*Manifest, error) {
	records, err := commitlog.ReadJournal(fsys, name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	m := &Manifest{state: state{tables: map[schema.UUID]*Entry{}}}
	for i, r := range records {
		if err := m.state.apply(r); err != nil {
			return nil, fmt.Errorf("manifest %s, edit %d: %w", name, i, err)
		}
	}
	return m, nil
}

// The manifest's file is rewritten when it exceeds both rewriteSize bytes and rewriteFactor times the size of its content. The content is
// measured once after the start and at each rewrite.
const (
	rewriteSize   = 64 << 10
	rewriteFactor = 4
)

// Commit makes an edit and returns when it is durable. After an error the edit is in effect in memory, and the next
// successful Commit or Sync makes it durable. Until then, a crash may keep or lose it.
func (m *Manifest) Commit(e Edit) error {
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

// This method reports whether the manifest's file has grown enough to be rewritten. The caller must hold the lock m.writing.
func (m *Manifest) bloated() bool {
	over := func() bool { return m.journal.Size() > max(rewriteSize, rewriteFactor*m.content) }
	if m.content == 0 && over() {
		m.encode()
	}
	return over()
}

// encode returns the manifest's whole state as one edit. The caller must hold the lock m.writing.
func (m *Manifest) encode() Edit {
	m.mu.Lock()
	defer m.mu.Unlock()
	full := m.state.encode()
	m.content = int64(len(full))
	return full
}

// Sync makes sure that all edits are durable, including those whose Commit has failed.
func (m *Manifest) Sync() error {
	m.writing.Lock()
	defer m.writing.Unlock()
	if m.journal != nil {
		return nil
	}
	return m.replace()
}

// replace rewrites the file.
func (m *Manifest) replace() error {
	full := m.encode()
	if m.journal != nil {
		m.folder.Leave(m.journal)
		// An error of Close does not matter, because the whole state is about to replace the journal's content.
		_ = m.journal.Close()
		m.journal = nil
	}
	j, err := commitlog.ReplaceJournal(m.fs, m.name, m.folder.Version(), [][]byte{full})
	if err != nil {
		return err
	}
	m.journal = j
	return m.folder.Join(j)
}

// Forget records that the files of a removed or unfinished SSTable have been deleted. The record becomes durable with the next commit,
// even an empty one. If the node crashes before that, the next start deletes files with the SSTable's name once more, even if a user has
// put new ones there.
func (m *Manifest) Forget(id schema.UUID, d sstable.Descriptor) {
	m.mu.Lock()
	defer m.mu.Unlock()
	t := m.state.table(id)
	delete(t.Dead, d)
	delete(t.Begun, d)
	m.later = m.later.Forget(id, d)
}

// NextGeneration returns a new generation number.
func (m *Manifest) NextGeneration(id schema.UUID) uint64 {
	m.mu.Lock()
	defer m.mu.Unlock()
	t := m.state.table(id)
	t.generation++
	return t.generation
}

// ReserveUpTo reserves all generation numbers up to n.
func (m *Manifest) ReserveUpTo(id schema.UUID, n uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	t := m.state.table(id)
	t.generation = max(t.generation, n)
}

// Close closes the file.
func (m *Manifest) Close() error {
	m.writing.Lock()
	defer m.writing.Unlock()
	if m.journal == nil {
		return nil
	}
	return m.journal.Close()
}

// IsLive reports whether the manifest names an SSTable as part of a table.
func (m *Manifest) IsLive(table schema.UUID, d sstable.Descriptor) (live bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, live = m.state.table(table).Live[d]
	return live
}

// lastTruncation returns the last truncation. The result "durable" is false while the manifest has edits that are not in its file yet.
func (m *Manifest) lastTruncation() (t Truncation, durable bool) {
	m.writing.Lock()
	defer m.writing.Unlock()
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state.truncation, m.journal != nil
}

// Lacks reports whether the manifest has lost its record of the truncation t. Once the commit log has been released up to the truncation,
// Lacks always returns false. From then on the manifest may remove the entry of a dropped table, so a missing record no longer proves a
// loss.
func (m *Manifest) Lacks(t Truncation) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	entry := m.state.tables[t.Table]
	return m.state.released < t.Seq && (entry == nil || entry.Truncated < t.Seq)
}

// Entry returns a copy of the entry of a table, and creates the entry if necessary.
func (m *Manifest) Entry(id schema.UUID) Entry {
	m.mu.Lock()
	defer m.mu.Unlock()
	t := *m.state.table(id)
	t.Live, t.Dead, t.Begun = maps.Clone(t.Live), maps.Clone(t.Dead), maps.Clone(t.Begun)
	return t
}

// Tables returns the ids of the tables that have an entry.
func (m *Manifest) Tables() []schema.UUID {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Keys(m.state.tables))
}

// Log returns two sequence numbers of the commit log. The log is known to be durable up to "reached". The records up to "released" may
// have been deleted.
func (m *Manifest) Log() (reached, released uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state.reached, m.state.released
}

// Forgotten extends an edit so that the manifest forgets a table or index that has no files any more.
func (m *Manifest) Forgotten(ed Edit, id schema.UUID) Edit {
	m.mu.Lock()
	defer m.mu.Unlock()
	t := m.state.table(id)
	// Keep the flushed and truncated sequence numbers while the commit log has records of the table. A new table with the same id must not
	// replay those records.
	if max(t.Flushed, t.Truncated) <= m.state.released {
		return ed.dropped(id)
	}
	for d := range t.Live {
		ed = ed.Remove(id, d).Forget(id, d)
	}
	for d := range t.Dead {
		ed = ed.Forget(id, d)
	}
	for d := range t.Begun {
		ed = ed.Forget(id, d)
	}
	return ed.Built(id, false)
}

// ForgetDropped removes the entry of a dropped table or index, and reports whether it did. The entry must stay while it has files, or
// while the commit log has records that a new table with the same id must skip. The change becomes durable with the next commit.
func (m *Manifest) ForgetDropped(id schema.UUID) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	if t := m.state.table(id); len(t.Live)+len(t.Dead)+len(t.Begun) > 0 || max(t.Flushed, t.Truncated) > m.state.released {
		return false
	}
	delete(m.state.tables, id)
	m.later = m.later.dropped(id)
	return true
}
