package sstable

import (
	"bytes"
	"encoding/binary"

	"github.com/helenusdb/helenus/internal/vint"
)

// verdict is the outcome of a lookup by the chunk map.
type verdict uint8

const (
	// askIndex means that the map cannot tell, or that Index.db is the cheaper way.
	askIndex verdict = iota
	keyAbsent
	// keyFound means that Finder.p is open at the key's partition.
	keyFound
)

// wideAhead is how much of a partition with many rows is read at once, because the read may need only its first rows.
const wideAhead = 32 << 10

// findByMap looks for the key f.k in Data.db itself. "sliced" says that the read needs only some rows, or needs them in reverse.
func (f *Finder) findByMap(v *Projection, m *chunkMap, sliced bool) (verdict, error) {
	r, rank := v.r, m.rank(f.k.tok)
	i := m.first(rank)
	entry, base := m.entries[i], int64(i)*m.step
	endsStep := entry&rankMask == rank
	if next := i + 1; endsStep {
		ahead := int64(wideAhead)
		if len(v.values) == 0 && f.d.picker == nil {
			ahead = scanAhead
		}
		for ; next < len(m.entries) && m.entries[next]&rankMask == rank && int64(next-i)*m.step <= ahead; next++ {
			if m.entries[next]&hasStart != 0 || sliced && entry&hasWide != 0 { // many keys share the rank, or the partition is long
				return askIndex, nil
			}
		}
		f.w.expected = int64(next+1) * m.step
	}
	// A chunk in the cache is probably read often. Then it pays to get the block index into the key cache.
	if sliced && entry&hasWide != 0 && r.cache.Page(r.data.pages.id, base/r.data.chunk) != nil {
		return askIndex, nil
	}
	start := base + int64(entry%mostStep)
	size := int(min(base+m.step, r.data.length) - start)
	b, err := f.w.bytes(start, size)
	if err != nil {
		return askIndex, err
	}
	at, key := f.passPartitions(v, b[:size])
	if !endsStep && !bytes.Equal(key, f.k.key) {
		// The key is absent only if the walk has really come to the step's last partition.
		if key != nil && m.rank(r.order.token(key)) == entry&rankMask {
			return keyAbsent, nil
		}
		return askIndex, nil
	}
	if err := f.open(v, start+int64(at)); err != nil || !bytes.Equal(f.p.Key, f.k.key) {
		return askIndex, err
	}
	if v.keys && !f.w.sparing && f.w.lasts() && entry&hasWide == 0 {
		r.cache.PutKey(r.id, f.k.h1, f.k.h2, entryOf(f.p.start))
	}
	return keyFound, nil
}

// passPartitions skips through the partitions in b until it comes to the key f.k or to the last one. It returns the offset and the key
// of that partition. The key is nil if b ends within it.
func (f *Finder) passPartitions(v *Projection, b []byte) (at int, key []byte) {
	for wanted := f.k.key; ; {
		if at+2 > len(b) {
			return at, nil
		}
		head := at + 2 + int(binary.BigEndian.Uint16(b[at:]))
		if head > len(b) {
			return at, nil
		}
		// The last byte is compared first, because keys often begin alike.
		if key = b[at+2 : head]; len(key) == len(wanted) && (len(key) == 0 || b[head-1] == wanted[len(key)-1] && bytes.Equal(key, wanted)) {
			return at, key
		}
		next := f.passRows(v, b, head)
		if next >= len(b) {
			return at, key
		}
		at = next
	}
}

// passRows takes the offset that follows a partition's key, and returns the offset of the next partition. The result is at least len(b) if
// the partition does not end within b, or cannot be decoded.
func (f *Finder) passRows(v *Projection, b []byte, i int) int {
	switch {
	case !v.shortHeads || i >= len(b) || b[i] < shortLiveHead[0]:
		i += len(liveHead)
	case b[i] == signedDeletion:
		i += 1 + len(liveHead)
	default:
		i += len(shortLiveHead)
	}
	for i < len(b) {
		flags := b[i]
		if i++; flags&flagEnd != 0 {
			break
		}
		if flags&(flagMarker|flagExtended) != 0 || len(v.values) > 0 {
			i = f.passClustering(v, b, i, flags)
		}
		if i < len(b) && b[i] < 0x80 {
			i += 1 + int(b[i])
			continue
		}
		// A size of several bytes that vint.At refuses, because it is near the end of b, belongs to a row that ends after b.
		size, body := vint.At(b, i)
		if !holds(b, body, size) {
			return len(b)
		}
		i = body + int(size)
	}
	return i
}

// passClustering takes the offset that follows the flags of a row or marker, and returns the offset of its size, or len(b).
func (f *Finder) passClustering(v *Projection, b []byte, i int, flags byte) int {
	if flags&(flagMarker|flagExtended) == 0 && v.clusteringBytes > 0 && i < len(b) && b[i] == 0 {
		return i + v.clusteringBytes
	}
	c := &f.w.c
	c.b, c.i, c.err = b, i, nil
	switch d := &f.d; {
	case flags&flagMarker != 0:
		c.u8() // the kind of the marker
		d.clustering = readBoundValues(c, d.clustering[:0], v.values)
	case flags&flagExtended == 0 || c.u8()&flagStatic == 0:
		d.clustering = readValues(c, d.clustering[:0], len(v.values), v.values)
	}
	if c.err != nil {
		return len(b)
	}
	return c.i
}
