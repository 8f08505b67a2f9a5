package storage

import (
	"bytes"
	"context"
	"fmt"
	"sort"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/rowcache"
	"github.com/helenusdb/helenus/storage/sampler"
	"github.com/helenusdb/helenus/storage/sstable"
)

// readMerged reads from several memtables or SSTables. The caller holds the read state.
func (e *Engine) readMerged(ctx context.Context, r *request.Read, st *store, v *readState) row.Iterator {
	switch {
	case r.Keys != nil:
		return merge.RowsIn(ctx, r.Scratch, v.layout, e.lookups(r, st, v))
	case r.Reversed:
		return merge.Rows(ctx, v.layout, &lookedUp{heads: e.ranges(r, v), by: e.lookups(r, st, v)})
	}
	it := merge.Rows(ctx, v.layout, e.ranges(r, v))
	if r.Slices != nil {
		it = &sliced{Iterator: it, read: r}
	}
	if a := r.After; a != nil && a.Clustering != nil {
		// If the read continues in the middle of a partition, look up the rest of it instead of scanning over the rows
		// that were already returned.
		rest := *r
		rest.Keys = [][]byte{a.Key}
		return &following{Iterator: merge.Rows(ctx, v.layout, e.lookups(&rest, st, v)), next: it}
	}
	return it
}

// following concatenates two iterators.
type following struct {
	row.Iterator
	next row.Iterator
}

// NextPartition implements row.Iterator.
func (f *following) NextPartition() bool {
	if f.Iterator.NextPartition() {
		return true
	}
	if f.next == nil || f.Iterator.Err() != nil {
		return false
	}
	f.Iterator.Close()
	f.Iterator, f.next = f.next, nil
	return f.Iterator.NextPartition()
}

// Close implements row.Iterator.
func (f *following) Close() {
	f.Iterator.Close()
	if f.next != nil {
		f.next.Close()
	}
}

// sliced drops the rows outside of a read's slices.
type sliced struct {
	row.Iterator
	read *request.Read
}

// NextRow implements row.Iterator.
func (s *sliced) NextRow() *row.Row {
	for r := s.Iterator.NextRow(); r != nil; r = s.Iterator.NextRow() {
		t, list := s.read.Table, s.read.Slices
		i := sort.Search(len(list), func(i int) bool { return !list[i].AfterEnd(t, r.Clustering) })
		if i < len(list) && !list[i].BeforeStart(t, r.Clustering) {
			return r
		}
	}
	return nil
}

// ranges returns the partitions of a read's range after the one where it continues. It may include rows outside of the
// slices.
func (e *Engine) ranges(r *request.Read, v *readState) row.Source {
	rg := r.Range
	if a := r.After; a != nil {
		rg.Start = request.KeyBound{Token: e.opts.Partitioner.Token(a.Key), Key: a.Key, Inclusive: r.Reversed && a.Clustering != nil}
	}
	on := sstable.Range{Start: sstable.KeyBound(rg.Start), End: sstable.KeyBound(rg.End)}
	rows := r.Slices
	if r.Reversed {
		rows = []row.Slice{} // looked up later, see lookedUp
	}
	// If only some rows per partition are needed, seek to the next partition instead of scanning the rest.
	parts := rows != nil || r.Distinct || r.PartitionLimit > 0
	list := make([]row.Source, 0, 1+len(v.frozen)+len(v.tables))
	meter := &row.Meter{Tab: r.Memory.Tab()}
	if !v.mem.empty() {
		list = append(list, v.mem.SourceIn(rg, rows, meter))
	}
	for _, m := range v.frozen {
		list = append(list, m.SourceIn(rg, rows, meter))
	}
	for i := range v.tables {
		t := &v.tables[i]
		switch {
		case t.err != nil:
			list = append(list, failed{t.err})
		case !t.reader.InRange(on) || !t.projection.Covers(r.Slices) && !t.reader.HasStatics() && !t.reader.HasPartitionDeletions():
		case parts:
			list = append(list, sstable.Metered(t.projection.ScanParts(on, rows), meter))
		default:
			list = append(list, sstable.Metered(t.projection.Scan(on), meter))
		}
	}
	for i := 0; r.BypassCache && i < len(list); i++ {
		sstable.Sparing(list[i])
	}
	if len(list) > 1 {
		meter.Copies = row.MergeCopies
	}
	return metered{merge.Sources(v.layout, list), meter}
}

// metered is a source that gives its memory back when it is closed.
type metered struct {
	row.Source
	meter *row.Meter
}

// Close implements row.Source.
func (m metered) Close() {
	m.Source.Close()
	m.meter.Tab.Close()
}

// failed is a source that only returns an error.
type failed struct{ err error }

// Next implements row.Source.
func (failed) Next() *row.Partition { return nil }

// Err implements row.Source.
func (f failed) Err() error { return f.err }

// Close implements row.Source.
func (failed) Close() {}

// lookups returns the partitions with a read's keys, in the order of the keys.
type lookups struct {
	engine *Engine
	read   *request.Read
	store  *store
	state  *readState
	next   int
	passed bool
	whole  bool // also return what tombstones hide from clients, for other replicas
	*finders
	meter row.Meter
	asked int64 // number of SSTables that had the partition
	err   error
}

// maxPooledRows bounds the memory for rows that pooled finders keep.
const maxPooledRows = 1 << 20

// finders holds the reusable buffers of lookups. The engine pools them.
type finders struct {
	parts []*row.Partition
	find  []*sstable.Finder // one for each SSTable of the read state
	kept  rowcache.Partition
	names merge.Names
}

// lookups returns a source over the keys of r, starting after r.After.
func (e *Engine) lookups(r *request.Read, st *store, v *readState) *lookups {
	s := row.New[lookups](r.Scratch)
	*s = lookups{engine: e, read: r, store: st, state: v, passed: r.After == nil, finders: e.finders.Get().(*finders)}
	s.meter.Tab = r.Memory.Tab()
	return s
}

// Next implements row.Source.
func (s *lookups) Next() *row.Partition {
	for s.finders != nil && s.err == nil && s.next < len(s.read.Keys) {
		key := s.read.Keys[s.next]
		s.next++
		slices := s.read.Slices
		if !s.passed {
			after := s.read.After
			if !bytes.Equal(key, after.Key) {
				continue
			}
			s.passed = true
			if after.Clustering == nil {
				continue
			}
			slices = s.behind(after.Clustering)
		}
		if p := s.lookup(s.engine.opts.Partitioner.Token(key), key, slices); p != nil {
			return p
		}
	}
	return nil
}

// behind returns the parts of the read's slices that follow a row in reading order.
func (s *lookups) behind(clustering [][]byte) []row.Slice {
	if len(clustering) == 0 {
		return []row.Slice{} // a table without clustering columns has only this row
	}
	t := s.read.Table
	list := s.read.Slices
	if list == nil {
		list = []row.Slice{row.All}
	}
	out := make([]row.Slice, 0, len(list))
	at := row.Bound{Values: clustering}
	for _, sl := range list {
		if s.read.Reversed {
			if row.CompareCuts(t, row.StartCut(sl.Start), row.EndCut(at)) >= 0 {
				continue
			}
			if row.CompareCuts(t, row.EndCut(sl.End), row.EndCut(at)) > 0 {
				sl.End = at
			}
		} else {
			if row.CompareCuts(t, row.EndCut(sl.End), row.StartCut(at)) <= 0 {
				continue
			}
			if row.CompareCuts(t, row.StartCut(sl.Start), row.StartCut(at)) < 0 {
				sl.Start = at
			}
		}
		out = append(out, sl)
	}
	return out
}

// lookup returns the given slices of a partition, or nil if there is nothing.
func (s *lookups) lookup(tok token.Token, key []byte, slices []row.Slice) *row.Partition {
	s.asked = 0
	p := s.merged(tok, key, slices)
	s.store.metrics.tablesPerRead.Add(s.asked)
	if x := &s.engine.samplers; x.Active() && !s.store.ofIndex {
		x.Add(sampler.SSTables, s.state.layout.Table, key, s.asked)
	}
	return p
}

// merged implements lookup without the metrics.
func (s *lookups) merged(tok token.Token, key []byte, slices []row.Slice) *row.Partition {
	v, expected := s.state, sstable.Expectation{Key: key}
	for i := range v.tables {
		expected.In(v.tables[i].reader)
	}
	if p, ok := s.cached(tok, key, slices); ok {
		return s.withMemory(p, tok, key, slices)
	} else if s.err != nil {
		return nil
	}
	// Names copies all rows but the last, which only pays if it can spare a source.
	if !s.whole && len(v.tables) > 0 && (len(slices) < 2 || len(v.tables) > 1) && (len(slices) > 0 || slices == nil && len(v.layout.Table.Clustering) == 0) {
		if s.names.Reset(v.layout, slices, s.read.Columns, s.read.Now) {
			return s.lookupNames(&s.names, tok, key)
		}
	}
	s.parts = s.parts[:0]
	deleted := row.NoTimestamp // timestamp of the newest partition deletion
	for i := range 1 + len(v.frozen) {
		if m := v.flushable(i); !m.empty() {
			deleted = s.add(m.LookupIn(s.read, &s.meter, tok, key, slices, s.read.Reversed), deleted)
		}
	}
	for i := range v.tables {
		t := &v.tables[i]
		// All further SSTables are older still, so the deletion covers all their data.
		if t.MaxTimestamp() < deleted {
			break
		}
		rows := slices
		if t.err == nil && !t.projection.Covers(slices) {
			if !t.reader.HasStatics() && !t.reader.HasPartitionDeletions() {
				continue
			}
			rows = []row.Slice{}
		}
		p := s.lookupTable(i, key, rows, s.read.Reversed)
		if s.err != nil {
			return nil
		}
		deleted = s.add(p, deleted)
	}
	if s.meter.Copies = 0; len(s.parts) > 1 || s.read.Reversed || s.whole {
		s.meter.Copies = min(len(s.parts), row.MergeCopies)
	}
	return merge.PartitionsIn(s.read.Scratch, v.layout, s.parts, s.read.Reversed)
}

// withMemory merges the part of a partition that is in SSTables with the part in memtables.
func (s *lookups) withMemory(onDisk *row.Partition, tok token.Token, key []byte, slices []row.Slice) *row.Partition {
	s.parts = s.parts[:0]
	for i := range 1 + len(s.state.frozen) {
		if m := s.state.flushable(i); !m.empty() {
			s.add(m.LookupIn(s.read, &s.meter, tok, key, slices, s.read.Reversed), row.NoTimestamp)
		}
	}
	s.add(onDisk, row.NoTimestamp)
	return merge.PartitionsIn(s.read.Scratch, s.state.layout, s.parts, s.read.Reversed)
}

// lookupNames looks up single rows. It stops at the first SSTable after which the rows are complete.
func (s *lookups) lookupNames(n *merge.Names, tok token.Token, key []byte) *row.Partition {
	v := s.state
	s.meter.Copies = row.MergeCopies
	for i := range 1 + len(v.frozen) {
		if m := v.flushable(i); !m.empty() && s.err == nil {
			s.err = n.Add(m.LookupIn(s.read, &s.meter, tok, key, n.Slices(), false))
		}
	}
	for i := range v.tables {
		if s.err != nil {
			return nil
		}
		if !n.Reduce(v.tables[i].MaxTimestamp()) {
			break
		}
		if p := s.lookupTable(i, key, n.Slices(), false); s.err == nil {
			s.err = s.wrap(n.Add(p))
		}
	}
	if s.err != nil {
		return nil
	}
	return n.Partition(s.read.Reversed)
}

// lookupTable returns the given slices of a partition from the i-th SSTable. It stores an error in s.err.
func (s *lookups) lookupTable(i int, key []byte, slices []row.Slice, reversed bool) *row.Partition {
	t := &s.state.tables[i]
	if t.err != nil {
		s.err = s.wrap(t.err)
		return nil
	}
	for len(s.find) <= i {
		s.find = append(s.find, new(sstable.Finder))
	}
	s.find[i].Meter(&s.meter)
	s.find[i].Pick(s.read.Picker)
	s.find[i].Spare(s.read.BypassCache)
	p, err := s.find[i].Lookup(t.projection, key, slices, reversed)
	if err != nil {
		s.err = s.wrap(err)
		return nil
	}
	switch {
	case p != nil:
		s.asked++
		t.filterTrue.Add(1)
	case !s.find[i].Excluded():
		t.filterFalse.Add(1)
	}
	return p
}

// wrap adds the table's name to an error.
func (s *lookups) wrap(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s.%s: %w", s.state.layout.Table.Keyspace, s.state.layout.Table.Name, err)
}

// flushable returns the i-th memtable, newest first.
func (v *readState) flushable(i int) *flushable {
	if i == 0 {
		return v.mem
	}
	return v.frozen[len(v.frozen)-i]
}

// add adds a source's part of the partition and returns the newest partition deletion so far.
func (s *lookups) add(p *row.Partition, deleted int64) int64 {
	if p == nil {
		return deleted
	}
	s.parts = append(s.parts, p)
	return max(deleted, p.Deletion.Timestamp)
}

// Err implements row.Source.
func (s *lookups) Err() error { return s.err }

// Close implements row.Source.
func (s *lookups) Close() {
	if f := s.finders; f != nil {
		s.finders = nil
		clear(f.parts)
		f.parts = f.parts[:0]
		for _, x := range f.find {
			x.Meter(nil)
			x.Pick(nil)
		}
		if s.meter.Tab.Mark() <= maxPooledRows {
			s.engine.finders.Put(f)
		}
		s.meter.Tab.Close()
	}
}

// lookedUp replaces each partition of heads by a lookup, which can read backwards.
type lookedUp struct {
	heads row.Source
	by    *lookups
}

// Next implements row.Source.
func (l *lookedUp) Next() *row.Partition {
	for h := l.heads.Next(); h != nil; h = l.heads.Next() {
		slices := l.by.read.Slices
		if a := l.by.read.After; a != nil && a.Clustering != nil && bytes.Equal(a.Key, h.Key) {
			slices = l.by.behind(a.Clustering)
		}
		if p := l.by.lookup(h.Token, h.Key, slices); p != nil || l.by.err != nil {
			return p
		}
	}
	return nil
}

// Err implements row.Source.
func (l *lookedUp) Err() error {
	if l.by.err != nil {
		return l.by.err
	}
	return l.heads.Err()
}

// Close implements row.Source.
func (l *lookedUp) Close() {
	l.heads.Close()
	l.by.Close()
}
