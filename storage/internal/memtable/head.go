package memtable

import (
	"github.com/helenusdb/helenus/storage/internal/slab"
	"github.com/helenusdb/helenus/storage/row"
)

// When a table is used as a queue, clients delete the first rows of a partition again and again, and read the rows that follow. To keep
// such reads fast, a partition with range deletions records where readers can start. That position is called the head, and is a number as
// returned by clusteringPrefix. All rows with a lower prefix are completely deleted, and readers skip them. The last deleted row is not
// skipped, so that the deletion still counts as a tombstone.

// mostChecked limits the rows whose timestamps advanceHead checks for one deletion. The next deletion continues from there.
const mostChecked = 1024

// head returns the clustering prefix below which all rows of a partition are deleted, or 0.
func (s *shard) head(p *partition) uint64 {
	if p.ranges == 0 {
		return 0
	}
	return s.heads[p.ranges-1]
}

// seekPrefix returns the position of the first row whose prefix is not lower than the given one.
func (s *shard) seekPrefix(p *partition, prefix uint64) slab.Pos {
	pos, _ := s.pool.Seek(&p.rows, prefix, func(uint32) int { return 1 })
	return pos
}

// advanceHead lets readers skip the first rows of a partition if a new range deletion has deleted them completely. It does so by raising
// the partition's head, the clustering prefix at which readers start. The parameter "newest" is true if the deletion is newer than all
// data of the partition.
func (s *shard) advanceHead(l *row.Layout, p *partition, rt *row.RangeTombstone, newest bool) {
	first := s.pool.First(&p.rows)
	if l.Counter || !first.Valid() { // deleted counters are still needed
		return
	}
	r := row.Reader{B: versionData(s.arena.At(slab.Ref(s.pool.Entry(first).Ref)))}
	if row.StartCut(rt.Start).CompareEncodedRow(l.Table, &r) < 0 {
		return
	}
	head, end := &s.heads[p.ranges-1], ^uint64(0)
	if len(rt.End.Values) > 0 {
		end = prefixOf(l, rt.End.Values)
	}
	if newest {
		if last := s.pool.Prev(s.seekPrefix(p, end)); last.Valid() {
			*head = max(*head, s.pool.Entry(last).Prefix)
		}
		return
	}
	v, pos := s.view(p, s.arena.Chunks()), s.seekPrefix(p, *head)
	for n := 0; n < mostChecked && pos.Valid(); n, pos = n+1, s.pool.Next(pos) {
		e := s.pool.Entry(pos)
		if e.Prefix >= end || !s.hidden(l, &v, slab.Ref(e.Ref), rt.Deletion) {
			return
		}
		*head = e.Prefix
	}
}

// This method reports whether the given deletion deletes a row completely. For a large row it returns false, to avoid decoding the row.
func (s *shard) hidden(l *row.Layout, v *view, ref slab.Ref, d row.Deletion) bool {
	for at := ref; at != 0; at = versionPrev(v.chunks.At(at)) {
		if versionLandmarks(v.chunks.At(at)) != nil {
			return false
		}
	}
	x := s.folder.fold(l, v, chain{newest: ref}, nil)
	if x.Deletion.Supersedes(d) {
		return false
	}
	x.Shadow(d)
	x.Deletion = row.Live
	return x.IsEmpty()
}
