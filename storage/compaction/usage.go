package compaction

import (
	"context"
	"maps"
	"math"
	"path"
	"slices"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
)

// Usage describes the disk space of the SSTables of all tables and indexes, in bytes.
type Usage struct {
	// Tables is the size of the SSTables. Freeable estimates the part of it that is overwritten, deleted or expired. Sampled is false if
	// there was no time for that estimate.
	Tables, Freeable int64
	Sampled          bool
	// Largest is the largest SSTable, and Room is the space that a compaction of its table may use. Oversized is true if the SSTable
	// neither fits into that room nor is as small as a crowded disk needs it.
	Largest   LargeFile
	Room      int64
	Oversized bool
}

// LargeFile names the Data.db of an SSTable and its table. Bytes is the size of all the SSTable's files.
type LargeFile struct {
	Path, Table string
	Bytes       int64
}

const (
	// Freeable is estimated from up to usageSamples partitions, and from up to sampleRows rows of each.
	usageSamples, sampleRows = 128, 16
	// leastSamples is the number of samples that an estimate needs.
	leastSamples = 16
)

// Usage measures the SSTables. It reads samples of them until ctx ends.
func (m *Manager) Usage(ctx context.Context) (u Usage) {
	m.measureDisk()
	m.mu.Lock()
	stores, crowding := slices.Collect(maps.Values(m.stores)), m.disk.crowding
	m.mu.Unlock()
	slices.SortFunc(stores, func(a, b *member) int { return slices.Compare(a.Schema().ID[:], b.Schema().ID[:]) })
	type placed struct {
		store Store
		table *Table
		end   int64 // the size of this SSTable and of all before it
	}
	var all []placed
	var largest Store
	for _, st := range stores {
		for _, t := range tablesOf(st) {
			u.Tables += t.onDisk()
			if all = append(all, placed{st, t, u.Tables}); t.onDisk() > u.Largest.Bytes {
				def := st.Schema()
				largest, u.Largest = st, LargeFile{path.Join(st.Dir(), t.ID+"-"+sstable.CompData), def.Keyspace + "." + def.Name, t.onDisk()}
			}
		}
	}
	if u.Sampled = largest == nil; u.Sampled {
		return u
	}
	if room, err := m.room(largest); err == nil {
		u.Room = room + m.disk.unfinished.Load()
		u.Oversized = crowding.Stage > Roomy && crowding.large(u.Largest.Bytes) && u.Largest.Bytes > u.Room
	}
	samples, dead := 0, 0.0
	for i := 1; i <= usageSamples && ctx.Err() == nil; i++ {
		// The multiples of the golden ratio are spread evenly, however few of them there is time for.
		_, fraction := math.Modf(float64(i) * math.Phi)
		at := int64(fraction * float64(u.Tables))
		n, _ := slices.BinarySearchFunc(all, at, func(p placed, at int64) int { return int(min(max(p.end-at, -1), 1)) })
		p := all[n]
		if share, ok := m.sample(p.store, p.table, float64(p.end-at)/float64(max(p.table.onDisk(), 1))); ok {
			samples, dead = samples+1, dead+share
		}
	}
	if u.Sampled = samples >= leastSamples; u.Sampled {
		u.Freeable = int64(dead / float64(samples) * float64(u.Tables))
	}
	return u
}

// sample returns which share of one partition of an SSTable nodetool garbagecollect would remove. The partition lies at the given fraction
// of the SSTable's tokens. The result "ok" is false if the SSTable is gone or cannot be read.
func (m *Manager) sample(s Store, t *Table, fraction float64) (share float64, ok bool) {
	moment := s.Acquire()
	defer moment.Release()
	inputs := []*Table{t}
	live, err := find(moment, inputs)
	if err != nil || live[0].Suspect {
		return 0, false
	}
	first, width := t.First.Token.Prefix, t.Last.Token.Prefix-t.First.Token.Prefix
	from := token.Token{Prefix: first + min(uint64(float64(width/2)*fraction), width/2)*2}
	head := &partitionHead{Source: live[0].Projection.StreamAhead(sstable.Range{
		Start: sstable.KeyBound{Token: from, Inclusive: true}, End: sstable.KeyBound{Open: true},
	}, minAhead)}
	defer head.Close()
	bounds, others := newPurgeBounds(s, inputs), newPurgeBounds(s, inputs)
	defer bounds.close()
	defer others.close()
	table := live[0].Projection.Table()
	src := merge.Purge(newGarbage(row.NewLayout(table), head, others, true), m.purger(&Task{}, table, inputs, bounds))
	kept := 0
	if p := src.Next(); p != nil {
		kept = weightOf(p)
		for u := p.Rows.Next(); u != nil; u = p.Rows.Next() {
			kept += rowWeight(u.Row)
		}
		err = p.Rows.Err()
	}
	if err != nil || src.Err() != nil {
		return 0, false
	}
	return max(float64(head.weight-kept), 0) / float64(max(head.weight, 1)), true
}

// itemBytes is about what an SSTable needs for a row, a cell or a deletion beside its values.
const itemBytes = 8

// weightOf estimates the stored size of a partition without its rows.
func weightOf(p *row.Partition) int {
	if p.Deletion.IsLive() {
		return rowWeight(p.Static)
	}
	return itemBytes + rowWeight(p.Static)
}

// rowWeight estimates the stored size of a row, which may be nil.
func rowWeight(r *row.Row) int {
	if r == nil {
		return 0
	}
	return itemBytes + sliceutil.Sum(r.Cells, func(c row.Cell) int { return itemBytes + len(c.Path) + len(c.Value) })
}

// partitionHead yields the first rows of the first partition of a source, without range deletions, and weighs what it yields.
type partitionHead struct {
	row.Source
	part   row.Partition
	rows   row.Unfiltereds // nil until the partition has been read
	read   int
	weight int
}

// Next implements row.Source.
func (h *partitionHead) Next() *row.Partition {
	if h.rows != nil {
		return nil
	}
	p := h.Source.Next()
	if p == nil {
		return nil
	}
	h.part, h.rows, h.weight = *p, p.Rows, weightOf(p)
	h.part.Rows = headRows{h}
	return &h.part
}

// headRows iterates over the rows of a partitionHead.
type headRows struct{ head *partitionHead }

// Next implements row.Unfiltereds.
func (r headRows) Next() *row.Unfiltered {
	for h := r.head; h.read < sampleRows; {
		h.read++
		u := h.rows.Next()
		if u == nil {
			h.read = sampleRows
		} else if u.Row != nil {
			h.weight += rowWeight(u.Row)
			return u
		}
	}
	return nil
}

// Err implements row.Unfiltereds.
func (r headRows) Err() error { return r.head.rows.Err() }
