package table

import (
	"errors"
	"fmt"
	"math"
	"path"
	"strings"

	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Compactable adapts a store to compaction.Store.
type Compactable struct{ Store *Store }

// Schema implements compaction.Store.
func (s Compactable) Schema() *schema.Table { return s.Store.Schema() }

// Dir implements compaction.Store.
func (s Compactable) Dir() string { return s.Store.Dir }

// Next implements compaction.Store.
func (s Compactable) Next(needs sstable.Needs) (sstable.Descriptor, error) {
	return s.Store.NextName(needs)
}

// Finishing implements compaction.Store.
func (s Compactable) Finishing(d sstable.Descriptor, digest []byte) error {
	return s.Store.Finishing(d, digest)
}

// Forget implements compaction.Store.
func (s Compactable) Forget(d sstable.Descriptor) { s.Store.Abandon(d) }

// FlushBytes implements compaction.Store.
func (s Compactable) FlushBytes() int64 {
	n := s.Store.Metrics.flushes.Load()
	if n == 0 {
		return 0
	}
	return s.Store.Metrics.flushBytes.Load() / n
}

// Size implements compaction.Store.
func (s Compactable) Size() int64 {
	return sliceutil.Sum(s.Store.Current().SSTables, func(t SSTable) int64 { return t.Size() })
}

// Linked implements compaction.Store. A folder that cannot be listed counts as empty, because the result only spares useless work.
func (s Compactable) Linked() map[string]bool {
	fsys, dir, index := s.Store.set.root.FS, s.Store.Dir, ""
	if s.Store.OfIndex {
		dir, index = path.Split(dir)
	}
	tags, _ := fsys.List(path.Join(dir, folder.SnapshotsDir))
	linked := map[string]bool{}
	for _, sub := range sliceutil.Append([]string{folder.BackupsDir}, tags, func(tag string) string { return path.Join(folder.SnapshotsDir, tag) }) {
		names, _ := fsys.List(path.Join(dir, sub, index))
		for _, name := range names {
			if id, ok := strings.CutSuffix(name, "-"+sstable.CompData); ok {
				linked[id] = true
			}
		}
	}
	for _, f := range s.Store.Current().Files() {
		if d := f.Descriptor(); !linked[d.String()] && fsys.Shared(path.Join(s.Store.Dir, d.File(sstable.CompData))) {
			linked[d.String()] = true
		}
	}
	return linked
}

// Guard implements compaction.Guarded.
func (s Compactable) Guard() *guardrail.Guard { return s.Store.set.opts.Guardrails.SSTable() }

// Exchange implements compaction.Store.
func (s Compactable) Exchange(removed []string, added []compaction.Output) error {
	err := s.Store.set.Exchange(s.Store, removed, writtenBy(added), nil)
	if errors.Is(err, ErrNotLive) {
		return fmt.Errorf("%w: %w", compaction.ErrGone, err)
	}
	return err
}

// Reclaim implements compaction.Store.
func (s Compactable) Reclaim() { s.Store.set.DeleteObsolete() }

// Relabel implements compaction.Store.
func (s Compactable) Relabel(tables []compaction.Output) error {
	return s.Store.set.Relabel(s.Store, writtenBy(tables))
}

func writtenBy(tables []compaction.Output) []manifest.Written {
	return sliceutil.Map(tables, func(t compaction.Output) manifest.Written {
		return manifest.Written{Descriptor: t.Descriptor, Level: t.Level, RepairedAt: t.RepairedAt}
	})
}

// Acquire implements compaction.Store.
func (s Compactable) Acquire() compaction.Moment {
	v := s.Store.Acquire()
	m := &compactionMoment{st: s.Store, v: v, live: make([]compaction.Live, len(v.SSTables))}
	tables := make([]compaction.Table, len(v.SSTables))
	for i := range v.SSTables {
		t := &v.SSTables[i]
		tables[i] = *t.described()
		tables[i].Level, tables[i].RepairedAt, tables[i].Suspect = t.Level(), t.RepairedAt(), t.reader.Suspect()
		tables[i].Outdated, tables[i].AllFiles = t.Outdated(), t.Size()
		m.live[i] = compaction.Live{Table: &tables[i], Projection: t.Projection, Reader: t.reader, Err: t.Err}
		if t.Err != nil {
			m.live[i].Projection = nil
		}
	}
	return m
}

// This method returns the immutable properties of the SSTable that compaction needs.
func (f *File) described() *compaction.Table {
	if t := f.known.Load(); t != nil {
		return t
	}
	t := compaction.Describe(f.reader.Statistics())
	t.ID, t.Size = f.Descriptor().String(), f.reader.DataSize()
	t.First.Token, t.First.Bytes = f.reader.First()
	t.Last.Token, t.Last.Bytes = f.reader.Last()
	if info, err := f.fs.Stat(path.Join(f.dir, f.Descriptor().File(sstable.CompData))); err == nil {
		t.CreationMs = info.ModTime.UnixMilli()
	}
	f.known.Store(&t)
	return &t
}

// compactionMoment adapts a read state to compaction.Moment.
type compactionMoment struct {
	st   *Store
	v    *State
	live []compaction.Live
}

// Tables implements compaction.Moment.
func (m *compactionMoment) Tables() []compaction.Live { return m.live }

// MemtableMin implements compaction.Moment. It need not look at the commit log, because every record that is not in an SSTable yet is in a
// memtable.
func (m *compactionMoment) MemtableMin() int64 {
	least := m.v.Mem.MinTimestamp()
	for _, f := range m.v.Frozen {
		least = min(least, f.MinTimestamp())
	}
	return least
}

// MemtableBound implements compaction.Moment.
func (m *compactionMoment) MemtableBound(tok token.Token, key []byte) (least int64, ok bool) {
	least = math.MaxInt64
	if m.v.Mem.Contains(tok, key) {
		least, ok = m.v.Mem.MinTimestamp(), true
	}
	for _, f := range m.v.Frozen {
		if f.Contains(tok, key) {
			least, ok = min(least, f.MinTimestamp()), true
		}
	}
	return least, ok
}

// MemtableRows implements compaction.Moment.
func (m *compactionMoment) MemtableRows(tok token.Token, key []byte, slices []row.Slice) (out []*row.Partition) {
	for i := range 1 + len(m.v.Frozen) {
		out = append(out, m.v.Memtable(i).Lookup(tok, key, slices, false))
	}
	return out
}

// Current implements compaction.Moment.
func (m *compactionMoment) Current() bool { return m.st.Current() == m.v }

// Keep implements compaction.Moment.
func (m *compactionMoment) Keep(tables []compaction.Live) (release func()) {
	wanted := make(map[*sstable.Reader]bool, len(tables))
	for _, l := range tables {
		wanted[l.Reader] = true
	}
	part := State{SSTables: sliceutil.Filter(m.v.SSTables, func(t SSTable) bool { return wanted[t.reader] })}
	return part.Hold().Release
}

// Release implements compaction.Moment.
func (m *compactionMoment) Release() { m.v.Release() }
