package reading

import (
	"bytes"
	"context"
	"math"
	"sort"

	"github.com/helenusdb/helenus/storage/internal/interval"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// readMerged reads from several memtables or SSTables. The caller must hold a reference to the table state v.
func (rd *Reader) readMerged(ctx context.Context, r *request.Read, st *table.Store, v *table.State) row.Iterator {
	switch {
	case r.Watch != nil:
		return merge.Rows(ctx, v.Layout, r.Watch(rd.lookups(r, st, v)))
	case r.Keys != nil:
		return merge.RowsIn(ctx, r.Scratch, v.Layout, pausing(ctx, r, rd.lookups(r, st, v)))
	case r.Reversed:
		return merge.Rows(ctx, v.Layout, pausing(ctx, r, &lookedUp{heads: rd.ranges(r, v), by: rd.lookups(r, st, v)}))
	}
	it := merge.Rows(ctx, v.Layout, pausing(ctx, r, rd.ranges(r, v)))
	if r.Slices != nil {
		it = &sliced{Iterator: it, read: r}
	}
	if a := r.After; a != nil && a.Clustering != nil {
		// If the read continues in the middle of a partition, look up the rest of it instead of scanning over the rows
		// that were already returned.
		rest := *r
		rest.Keys = [][]byte{a.Key}
		return &following{Iterator: merge.Rows(ctx, v.Layout, pausing(ctx, r, rd.lookups(&rest, st, v))), next: it}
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

// This method returns the partitions in a read's token range. The result may include rows outside the read's slices.
//
// If the read continues an earlier page, the result normally begins after the partition in which that page ended. For a reversed read
// whose page ended in the middle of a partition, the result begins with that partition.
func (rd *Reader) ranges(r *request.Read, v *table.State) row.Source {
	rg := r.Range
	if a := r.After; a != nil {
		rg.Start = request.KeyBound{Token: rd.opts.Partitioner.Token(a.Key), Key: a.Key, Inclusive: r.Reversed && a.Clustering != nil}
	}
	rows := r.Slices
	if r.Reversed {
		rows = []row.Slice{} // looked up later, see lookedUp
	}
	scans := &sstableScans{read: r, tables: v.SSTables, left: v.Spans().From(table.SpanOf(rg)), rows: rows}
	scans.on = sstable.Range{Start: sstable.KeyBound(rg.Start), End: sstable.KeyBound(rg.End)}
	meter := &scans.meter
	meter.Tab, meter.Cost = r.Memory.Tab(), r.Cost
	list := make([]row.Source, 0, 1+len(v.Frozen)+min(len(v.SSTables), usualScans))
	if !v.Mem.Empty() {
		list = append(list, v.Mem.SourceIn(rg, rows, meter))
	}
	for _, m := range v.Frozen {
		list = append(list, m.SourceIn(rg, rows, meter))
	}
	if len(list) == 0 { // a single SSTable needs no merge
		if first := scans.Open(math.MaxUint64); first != nil {
			list = append(list, first)
		}
	}
	if len(list) > 1 || !scans.Done() {
		meter.Copies = row.MergeCopies
	}
	return metered{merge.Joining(v.Layout, list, scans), meter}
}

// usualScans is the number of SSTables for which a scan allocates room in advance. Few scans merge more.
const usualScans = 8

// sstableScans opens the scans of a read's SSTables when the merge reaches them. It implements merge.Waiting.
type sstableScans struct {
	read   *request.Read
	tables []table.SSTable
	left   interval.Cursor // positions in tables
	on     sstable.Range
	rows   []row.Slice
	meter  row.Meter
}

// Done implements merge.Waiting.
func (s *sstableScans) Done() bool { return s.left.Done() }

// Open implements merge.Waiting.
func (s *sstableScans) Open(upTo uint64) row.Source {
	r := s.read
	for i, ok := s.left.Next(upTo); ok; i, ok = s.left.Next(upTo) {
		var src row.Source
		switch t := &s.tables[i]; {
		case t.Err != nil:
			return failed{t.Err}
		case !t.Reader().InRange(s.on) || !t.Projection.Covers(r.Slices) && !t.Reader().HasStatics() && !t.Reader().HasPartitionDeletions():
			continue
		case s.rows != nil || r.Distinct || r.PartitionLimit > 0:
			// If only some rows per partition are needed, seek to the next partition instead of scanning the rest.
			src = t.Projection.ScanParts(s.on, s.rows)
		default:
			src = t.Projection.Scan(s.on)
		}
		if r.BypassCache {
			sstable.Sparing(src)
		}
		if r.BypassCache && r.ForRepair {
			sstable.ForUpkeep(src)
		}
		return sstable.Metered(src, &s.meter)
	}
	return nil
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

// lookedUp is a source that uses a scan only to find the partition keys, and then reads each partition by a lookup. Unlike a scan, a
// lookup can read rows in reverse order.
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
