package memtable

import (
	"github.com/helenusdb/helenus/storage/internal/slab"
	"github.com/helenusdb/helenus/storage/row"
)

// view holds what a reader needs, besides a row's address, to decode the rows of a partition: the arena's memory and the partition's
// deletions. It stays valid after the shard's lock is released.
type view struct {
	chunks slab.Chunks
	del    row.Deletion
	ranges *row.Ranges
}

// view returns the data that a reader needs to decode the rows of the partition p. The partition's addresses must refer to the given
// chunks of the arena.
func (s *shard) view(p *partition, chunks slab.Chunks) view {
	v := view{chunks: chunks, del: readDeletion(chunks, p.del)}
	if p.ranges != 0 {
		v.ranges = s.ranges[p.ranges-1]
	}
	return v
}

// This method returns the newest deletion that covers a row. That is either the partition deletion or a range deletion.
func (v *view) cover(r *row.Row, static bool) row.Deletion {
	if static || v.ranges == nil {
		return v.del
	}
	return v.del.Max(v.ranges.Covering(r.Clustering))
}

// A chain is a sequence of versions of one row. It starts at the newest version, and stops just before the version whose address is in the
// field "end".
type chain struct {
	newest, end slab.Ref
	static      bool
}

// This method charges the read's memory account for the versions of a row, and then merges them. If the account refuses the charge, the
// method returns nil and the read ends.
func (it *Iterator) fold(f *folder, ref slab.Ref, static bool) *row.Row {
	if it.err == nil && it.meter != nil && !it.layout.Plain {
		it.err = it.pay(ref, static)
	}
	if it.err != nil {
		it.more, it.refs = false, it.refs[:0]
		return nil
	}
	return f.fold(it.layout, &it.view, chain{newest: ref, static: static}, it.read.Picker)
}

// This method charges the read's memory account for decoding the cells of a row. It leaves out the cells for which the read's Picker does
// the charging. The values of cells are not charged, because they stay in the memtable's arena.
func (it *Iterator) pay(ref slab.Ref, static bool) error {
	cells, copies := 0, 0
	for ref != 0 {
		b := it.chunks.At(ref)
		if r := (row.Reader{B: versionData(b)}); len(r.B) > row.SmallRow && (it.read.Picker == nil || versionLandmarks(b) == nil) {
			if !static {
				r.Values(nil, len(it.layout.Table.Clustering))
			}
			n, deletes := r.Peek()
			if cells += n; deletes {
				copies = max(copies, 1)
			}
		}
		if ref = versionPrev(b); ref != 0 {
			copies = row.MergeCopies
		}
	}
	return it.meter.RaiseCells(&it.meter.Memtables, cells, copies)
}

// A folder merges the versions of a row. The result of its method "fold" is valid until the next call, and shares the arena's memory.
type folder struct {
	row row.Row
	// This field holds two more rows, which are allocated when a row has several versions.
	more *[2]row.Row
}

// fold merges the given versions of a row and returns the result. Equal clustering values can differ in their bytes. The result takes its
// clustering from the oldest version, so that the row keeps the bytes that were written first. The picker may be nil.
func (f *folder) fold(l *row.Layout, v *view, c chain, picker *row.Picker) *row.Row {
	out := &f.row
	b := v.chunks.At(c.newest)
	decode(l, b, c.static, picker, out)
	ref := versionPrev(b)
	if ref == c.end {
		return out
	}
	if f.more == nil {
		f.more = new([2]row.Row)
	}
	cover := row.Live
	if l.Counter {
		cover = v.cover(out, c.static)
	}
	next, spare := &f.more[0], &f.more[1]
	for ; ref != c.end; ref = versionPrev(b) {
		b = v.chunks.At(ref)
		decode(l, b, c.static, picker, next)
		row.MergeUnder(spare, next, out, l, cover)
		// The merged row now shares the slice next.Clustering. Swap in another slice, so that decoding the following version does not
		// overwrite the shared one.
		next.Clustering, out.Clustering = out.Clustering, next.Clustering
		out, spare = spare, out
	}
	return out
}

func decode(l *row.Layout, version []byte, static bool, picker *row.Picker, out *row.Row) {
	r := row.Reader{B: versionData(version)}
	if !static {
		out.Clustering = r.Values(out.Clustering[:0], len(l.Table.Clustering))
	}
	if picker != nil && versionLandmarks(version) != nil {
		r.PickedBody(out, versionLandmarks(version), picker)
	} else {
		r.Body(out)
	}
}
