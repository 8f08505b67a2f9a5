package memtable

import (
	"github.com/helenusdb/helenus/storage/internal/slab"
	"github.com/helenusdb/helenus/storage/row"
)

// collectMin is the minimum amount of garbage, in bytes, that makes a shard compact its arena.
const collectMin = 1 << 20

// rowsAhead is the number of a partition's rows that are prefetched ahead of the row that is being copied.
const rowsAhead = 4

// collect copies the shard's live data to a new arena, and merges the versions of each row. Readers that have old addresses keep using the
// old arena, which Go's garbage collector frees when they are done. Requests for the shard wait during the copy. To be quick, collect
// keeps the trees and copies the partitions in the order in which they lie in memory.
func (s *shard) collect(l *row.Layout) {
	old := s.arena.Chunks()
	s.arena, s.garbage = slab.Arena{}, 0
	numbers := make([]uint32, 0, maxParts)
	for n := range s.count {
		if numbers = append(numbers, n); len(numbers) < maxParts && n+1 < s.count {
			continue
		}
		s.touchLocked(old, numbers)
		for _, n := range numbers {
			s.movePartition(l, old, s.part(n))
		}
		numbers = numbers[:0]
	}
}

func (s *shard) movePartition(l *row.Layout, old slab.Chunks, p *partition) {
	v := s.view(p, old)
	if p.longKey != 0 {
		tok, key := p.key(old)
		s.putKey(p, tok, key)
	}
	if p.static != 0 {
		p.static, p.statics = s.moveVersion(l, v, p.static, true), 1
	}
	if p.del != 0 {
		p.del = 0
		s.putDeletion(p, v.del)
	}
	ahead, lead := s.pool.First(&p.rows), 0
	for pos := ahead; pos.Valid(); pos, lead = s.pool.Next(pos), lead-1 {
		for ; lead < rowsAhead && ahead.Valid(); ahead, lead = s.pool.Next(ahead), lead+1 {
			old.Prefetch(slab.Ref(s.pool.Entry(ahead).Ref))
		}
		e := s.pool.Entry(pos)
		e.Ref, e.Mark = uint32(s.moveVersion(l, v, slab.Ref(e.Ref), false)), 1
	}
	s.pool.Refresh(&p.rows)
}

// moveVersion moves a row from the old arena to the shard's new arena, and returns the row's new address. If the row has several versions,
// they are merged into one.
func (s *shard) moveVersion(l *row.Layout, old view, ref slab.Ref, static bool) slab.Ref {
	b := old.chunks.At(ref)
	if versionPrev(b) != 0 {
		return s.mergeVersions(l, old, chain{newest: ref, static: static})
	}
	size := versionHeader + len(versionData(b))
	if landmarks := versionLandmarks(b); landmarks != nil {
		size += 4 + len(landmarks)
	}
	if ref = s.arena.Adopt(old.chunks, ref, size); ref == 0 {
		var to []byte
		ref, to = s.arena.Alloc(size)
		copy(to, b[:size])
	}
	return ref
}
