package memtable

import (
	"bytes"
	"encoding/binary"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/internal/slab"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// maxChain is the number of versions of a row that are kept before they are merged.
const maxChain = 4

// shard holds the partitions of a token range.
//
// Its arena holds three kinds of records: long partition keys, partition deletions, and versions of rows. A deletion is a timestamp and a
// local time of 8 bytes each. Deletions are updated in place, while the other records are immutable.
type shard struct {
	mu    sync.RWMutex // guards the rest
	arena slab.Arena
	pool  slab.Pool
	// index is a tree of the partition numbers, ordered by token and key. The field Mark of each entry holds the address of the root
	// of the partition's rows, so that a lookup can load the partition and that root at the same time. It serves only for that prefetch.
	index slab.Tree
	parts [][]partition // in blocks of blockParts
	count uint32        // number of partitions
	// garbage is the size of row versions that were merged into others, in bytes.
	garbage int64
	// ranges holds the range tombstones of the partitions that have any.
	ranges []*row.Ranges
	// heads[i] belongs to the same partition as ranges[i]. It is the clustering prefix below which all rows are deleted.
	heads []uint64
	// rangeBytes is an upper estimate of the memory of ranges.
	rangeBytes int64
	// stats covers everything that was ever written to the shard.
	stats      row.Stats
	ages       ages
	operations int64 // number of changes written
	// folder merges row versions. Only writers use it.
	folder folder
	values [][]byte
	buf    []byte
}

func (s *shard) bytes() int64 {
	return s.arena.Bytes() + s.pool.Bytes() + int64(len(s.parts))*blockParts*partitionSize + s.rangeBytes
}

// This method returns the address of a row's newest version, and the view that is needed to decode the row. The address is 0 if the row
// does not exist.
func (s *shard) row(l *row.Layout, tok token.Token, key []byte, static bool, clustering [][]byte) (slab.Ref, view) {
	p := s.find(tok, key)
	if p == nil {
		return 0, view{}
	}
	ref := p.static
	if !static {
		pos, found := s.pool.Seek(&p.rows, prefixOf(l, clustering), func(ref uint32) int { return s.compareRow(l, ref, clustering) })
		if !found {
			return 0, view{}
		}
		ref = slab.Ref(s.pool.Entry(pos).Ref)
	}
	return ref, s.view(p, s.arena.Chunks())
}

func prefixOf(l *row.Layout, clustering [][]byte) uint64 {
	if len(clustering) == 0 {
		return 0
	}
	return clusteringPrefix(l.Table, clustering[0])
}

// compareRow compares the stored row at the address ref with a complete clustering. The caller has already found that their clustering
// prefixes are equal.
func (s *shard) compareRow(l *row.Layout, ref uint32, clustering [][]byte) int {
	if prefixDecides(l.Table, clustering) {
		return 0
	}
	r := row.Reader{B: versionData(s.arena.At(slab.Ref(ref)))}
	return r.CompareEncoded(l.Table, clustering)
}

// apply writes a mutation.
func (s *shard) apply(l *row.Layout, m *request.Mutation) error {
	s.arena.PrefetchFree(versionHeader + len(m.Data))
	p, indexed := s.partition(m.Token, m.Key)
	// This variable is an upper bound for the timestamps that the partition had before the current change.
	earlier := p.latest
	newest := m.Stats.MinTimestamp > earlier
	p.latest = max(p.latest, m.Stats.MaxTimestamp)
	s.stats.Add(&m.Stats)
	if m.Stats.MinTimestamp < s.ages.others {
		s.ages.lower(m.Token, m.Stats.MinTimestamp)
	}
	var passed uint64 // the greatest prefix of the mutation's rows so far
	c := m.Changes()
	for first := true; c.Next(); first = false {
		s.operations++
		switch {
		case c.Row:
			body := row.Reader{B: c.Encoded}
			s.values = body.Values(s.values[:0], len(l.Table.Clustering))
			prefix := prefixOf(l, s.values)
			// The mutation may write the same row twice, and the second version may then be the older one. A row is surely not such a
			// repeat if its prefix is above the prefixes of all earlier rows in the mutation.
			s.putRow(l, p, prefix, c.Encoded, body, newest && (first || prefix > passed))
			// The values would keep the whole mutation in memory, and after a replay the whole segment of the log. A call of clear would
			// cost each write 50 instructions.
			for v := s.values; len(v) > 0; v = v[1:] {
				v[0] = nil
			}
			passed = max(passed, prefix)
		case c.Static:
			ref, length := s.putVersion(l, p, p.static, uint32(p.statics), c.Encoded, true)
			p.static, p.statics = ref, uint8(length)
		case c.Range:
			rt := row.RangeTombstone{Slice: c.Slice, Deletion: c.Deletion}
			s.putRange(l, p, rt)
			s.advanceHead(l, p, &rt, rt.Timestamp > earlier)
		default:
			if s.putDeletion(p, c.Deletion); c.Deletion.Timestamp > earlier && !l.Counter {
				s.dropRows(p)
			}
		}
		earlier = p.latest
	}
	indexed.Mark = p.rows.Root()
	if s.garbage > collectMin && s.garbage > s.arena.Bytes()/2 {
		s.collect(l)
	}
	return c.Err()
}

// putRow writes an encoded row, whose clustering is in s.values. The parameter "newest" is true if the row is newer than all of its stored
// versions.
func (s *shard) putRow(l *row.Layout, p *partition, prefix uint64, encoded []byte, body row.Reader, newest bool) {
	if prefix < s.head(p) {
		s.heads[p.ranges-1] = prefix
	}
	values := s.values
	e, found := s.pool.Insert(&p.rows, prefix, func(ref uint32) int { return s.compareRow(l, ref, values) })
	if !found {
		e.Ref = 0
	} else if newest && s.replaces(l, e, encoded, body, values) {
		s.garbage += int64(e.Mark) * int64(versionHeader+len(encoded)) // an estimate, to avoid reading the old versions
		e.Ref, e.Mark = 0, 0
	}
	ref, length := s.putVersion(l, p, slab.Ref(e.Ref), e.Mark, encoded, false)
	e.Ref, e.Mark = uint32(ref), length
}

// This method reports whether a newer version of a row makes all older versions obsolete, so that they need not be merged. That requires
// the new version to have every column that was ever written to the shard. It also requires that the shard has never had a deletion,
// because a deletion must be kept to hide data in SSTables. The reader "body" is positioned just after the new version's clustering.
func (s *shard) replaces(l *row.Layout, versions *slab.Entry, encoded []byte, body row.Reader, clustering [][]byte) bool {
	if !l.Plain || s.stats.MinLocal != row.NoLocal || !body.HasAll(s.stats.Columns) {
		return false
	}
	// Two clusterings can compare as equal and still differ in their bytes, and a row must keep the bytes that were written first. So
	// replace the row only if the bytes are known to be the same.
	if prefixDecides(l.Table, clustering) {
		return true
	}
	old := s.arena.At(slab.Ref(versions.Ref))
	return versionPrev(old) == 0 && bytes.HasPrefix(versionData(old), encoded[:len(encoded)-len(body.B)])
}

// putDeletion writes a partition deletion.
func (s *shard) putDeletion(p *partition, d row.Deletion) {
	if p.del != 0 {
		if !d.Supersedes(readDeletion(s.arena.Chunks(), p.del)) {
			return
		}
	} else {
		p.del, _ = s.arena.Alloc(16)
	}
	b := s.arena.At(p.del)
	binary.LittleEndian.PutUint64(b, uint64(d.Timestamp))
	binary.LittleEndian.PutUint64(b[8:], uint64(d.Local))
}

// dropRows removes all rows of a partition from the partition's tree. It is called when they are all deleted, so that reads need not skip
// over them.
func (s *shard) dropRows(p *partition) {
	for pos := s.pool.First(&p.rows); pos.Valid(); pos = s.pool.Next(pos) {
		s.garbage += int64(versionHeader + len(versionData(s.arena.At(slab.Ref(s.pool.Entry(pos).Ref)))))
	}
	s.pool.Clear(&p.rows)
}

func readDeletion(v slab.Chunks, ref slab.Ref) row.Deletion {
	if ref == 0 {
		return row.Live
	}
	b := v.At(ref)
	return row.Deletion{Timestamp: int64(binary.LittleEndian.Uint64(b)), Local: int64(binary.LittleEndian.Uint64(b[8:]))}
}

// putRange writes a range deletion. It copies the bounds.
func (s *shard) putRange(l *row.Layout, p *partition, rt row.RangeTombstone) {
	const entryBytes = 192 // a tombstone may split another one
	values := slices.Concat(rt.Start.Values, rt.End.Values)
	all := bytes.Join(values, nil)
	s.rangeBytes += int64(entryBytes + 32*len(values) + len(all))
	for i, v := range values {
		if len(v) > 0 {
			values[i], all = all[:len(v):len(v)], all[len(v):]
		} else {
			values[i] = bytes.Clone(v)
		}
	}
	n := len(rt.Start.Values)
	rt.Start.Values, rt.End.Values = values[:n:n], values[n:]
	if p.ranges == 0 {
		s.ranges, s.heads = append(s.ranges, nil), append(s.heads, 0)
		p.ranges = uint32(len(s.ranges))
	}
	at := &s.ranges[p.ranges-1]
	*at = (*at).Add(l.Table, rt)
}
