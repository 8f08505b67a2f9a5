package compaction

import (
	"context"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Scrub rewrites every SSTable, including damaged ones, and returns what was lost (nodetool scrub). It drops a whole partition if its
// rows are damaged or out of order. It puts a partition that is out of order into its place, provided that the SSTable has checksums. It
// purges nothing. The parameter "jobs" is the number of concurrent tasks; 0 uses all task slots.
func (m *Manager) Scrub(ctx context.Context, table schema.UUID, jobs int) ([]Damage, error) {
	return m.scrub(ctx, table, jobs, false)
}

// Salvage scrubs only the SSTables that are known to be damaged, one at a time.
func (m *Manager) Salvage(ctx context.Context, table schema.UUID) ([]Damage, error) {
	return m.scrub(ctx, table, 1, true)
}

// Lossless reports whether Salvage would keep all rows of a table. That is the case, for example, if only the index of an SSTable is
// damaged.
func (m *Manager) Lossless(ctx context.Context, table schema.UUID) (bool, error) {
	found, err := m.examine(ctx, table, func(l Live, _ bool) bool { return m.isDamagedLocked(table, l) })
	return err == nil && len(found) == 0, err
}

// Examine returns what Scrub would lose, and rewrites nothing.
func (m *Manager) Examine(ctx context.Context, table schema.UUID) ([]Damage, error) {
	return m.examine(ctx, table, func(Live, bool) bool { return true })
}

// ExamineDeletions is like Examine, but reads only the SSTables whose loss could bring deleted rows back.
func (m *Manager) ExamineDeletions(ctx context.Context, table schema.UUID) ([]Damage, error) {
	return m.examine(ctx, table, func(_ Live, hides bool) bool { return hides })
}

// examine reads the SSTables that the callback selects. The callback also gets the result of MayHideRows, and runs under the manager's mutex.
func (m *Manager) examine(ctx context.Context, table schema.UUID, selected func(l Live, hides bool) bool) (found []Damage, err error) {
	m.mu.Lock()
	st := m.stores[table]
	if st == nil {
		m.mu.Unlock()
		return nil, nil
	}
	moment := st.Acquire()
	defer moment.Release()
	var all []*sstable.Stats
	for _, l := range moment.Tables() {
		if l.Reader != nil {
			all = append(all, &l.Reader.Statistics().Stats)
		}
	}
	hides := func(l Live) bool { return MayHideRows(&l.Reader.Statistics().Stats, all) }
	list := sliceutil.Filter(moment.Tables(), func(l Live) bool { return l.Projection != nil && selected(l, hides(l)) })
	m.mu.Unlock()
	for _, l := range list {
		f, err := m.probe(ctx, row.NewLayout(l.Projection.Table()), l)
		if err != nil {
			return nil, err
		}
		if f.Lost > 0 {
			found = append(found, Damage{ID: l.ID, Lost: f.Lost, Ranges: f.Ranges, Revives: hides(l)})
		}
	}
	return found, nil
}

// MayHideRows reports whether an SSTable has deletions or TTLs, and another one of its table has data that are no newer. The list has the
// statistics of all SSTables, and may include the pointer "own".
func MayHideRows(own *sstable.Stats, all []*sstable.Stats) bool {
	return own.MinLocal != row.NoLocal && slices.ContainsFunc(all, func(other *sstable.Stats) bool {
		return other != own && other.MinTimestamp <= own.MaxTimestamp
	})
}

// MarkDamaged records that an SSTable is damaged. The SSTable is identified by the result of its Descriptor.String.
func (m *Manager) MarkDamaged(table schema.UUID, id string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.damaged[table] == nil {
		m.damaged[table] = map[string]bool{}
	}
	m.damaged[table][id] = true
}

// Damaged returns the tables and indexes that have an SSTable which is known to be damaged.
func (m *Manager) Damaged() (out []*schema.Table) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for id, st := range m.stores {
		moment := st.Acquire()
		if slices.ContainsFunc(moment.Tables(), func(l Live) bool { return m.isDamagedLocked(id, l) }) {
			out = append(out, st.Schema())
		}
		moment.Release()
	}
	return out
}

// DamagedSSTables returns the sorted ids of the live SSTables that are known to be damaged, by their table or index.
func (m *Manager) DamagedSSTables() map[schema.UUID][]string {
	m.mu.Lock()
	defer m.mu.Unlock()
	all := map[schema.UUID][]string{}
	for id, st := range m.stores {
		moment := st.Acquire()
		for _, l := range moment.Tables() {
			if m.isDamagedLocked(id, l) {
				all[id] = append(all[id], l.ID)
			}
		}
		moment.Release()
		slices.Sort(all[id])
	}
	return all
}

// isDamagedLocked reports whether an SSTable is known to be damaged. An SSTable does not count as damaged if it is unreadable merely
// because it does not fit the schema.
func (m *Manager) isDamagedLocked(table schema.UUID, l Live) bool {
	return l.Projection != nil && (m.damaged[table][l.ID] || l.Reader.Suspect())
}

func (m *Manager) scrub(ctx context.Context, table schema.UUID, jobs int, onlyDamaged bool) ([]Damage, error) {
	var tasks []*Task
	err := m.operate(ctx, table, true, jobs, func(v *Inventory, s *Strategies) []*Task {
		sorted := sliceutil.Filter(v.Tables, func(t *Table) bool { return !v.Running[t.ID] && (t.Suspect || !onlyDamaged) })
		slices.SortFunc(sorted, bySize)
		tasks = s.Singles(v, sorted, Scrub)
		for _, t := range tasks {
			t.NoPurge = true
		}
		return tasks
	})
	var out []Damage
	for _, t := range tasks {
		if t.lost.Lost > 0 {
			out = append(out, t.lost)
		}
	}
	return out, err
}

// probe runs FindDamage within the limit of the throughput.
func (m *Manager) probe(ctx context.Context, l *row.Layout, t Live) (*Findings, error) {
	read, ratio := int64(0), float64(t.Reader.DataSize())/float64(max(t.Reader.DataLength(), 1))
	return FindDamage(l, t.Projection, func(position int64) error {
		before := read
		read = int64(float64(position) * ratio)
		return m.limit.Wait(ctx, read-before)
	})
}

// Findings is the result of the first pass of a scrub over one SSTable.
type Findings struct {
	// Lost counts the damaged partitions, and Ranges contains them. Each range reaches from the intact partition before the damage to the
	// intact partition after it. The zero token stands for either end of the ring.
	Lost   int
	Ranges []token.Range

	table *sstable.Projection
	// skip holds the positions of the partitions that are damaged or out of order. The list "misplaced" has the intact ones among them.
	skip      map[int64]bool
	misplaced []sstable.Place
}

// Sources returns sources whose merge has all intact partitions in their order. The caller must close them.
func (f *Findings) Sources() []row.Source {
	return append([]row.Source{f.table.Salvage(f.skip)}, f.table.Reorder(f.misplaced)...)
}

// FindDamage is the first pass of a scrub. After each partition, it calls "progress" with the current position in the uncompressed data. If
// "progress" returns an error, FindDamage stops and returns that error.
func FindDamage(l *row.Layout, table *sstable.Projection, progress func(int64) error) (*Findings, error) {
	f := &Findings{table: table, skip: map[int64]bool{}}
	src := table.Salvage(nil)
	defer src.Close()
	var order merge.CheckedRows
	damaged := map[int64]bool{}
	// The variable "last" is the token of the latest intact partition, and "sound" is the closest lower token of an intact partition. A
	// lost range must begin at "sound", because a damaged partition may have the same token as the latest intact one.
	var sound, last token.Token
	// The variable "seen" counts the damaged partitions that precede the latest intact partition.
	seen := 0
	for p := src.Next(); p != nil; p = src.Next() {
		at, tok := src.Start(), p.Token
		place, misplaced := src.Misplaced()
		order.Reset(l, p.Rows, false)
		for order.Next() != nil {
		}
		if order.Err() != nil {
			damaged[at] = true
		} else if misplaced {
			f.skip[at], f.misplaced = true, append(f.misplaced, place)
		} else {
			if count := len(damaged) + len(src.Damaged()); count > seen {
				f.Ranges, seen = append(f.Ranges, token.Range{Start: sound, End: tok}), count
			}
			if last != tok {
				sound, last = last, tok
			}
		}
		if err := progress(src.Position()); err != nil {
			return nil, err
		}
	}
	if err := src.Err(); err != nil {
		return nil, err
	}
	if len(damaged)+len(src.Damaged()) > seen {
		f.Ranges = append(f.Ranges, token.Range{Start: sound})
	}
	maps.Copy(damaged, src.Damaged())
	maps.Copy(f.skip, damaged)
	// In an SSTable that is out of order, the neighbors of a damaged partition say nothing about its token.
	if f.Lost = len(damaged); f.Lost > 0 && len(f.misplaced) > 0 {
		f.Ranges = []token.Range{{}}
	}
	return f, nil
}
