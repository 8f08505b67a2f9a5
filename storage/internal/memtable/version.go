package memtable

import (
	"encoding/binary"
	"slices"

	"github.com/helenusdb/helenus/storage/internal/slab"
	"github.com/helenusdb/helenus/storage/row"
)

// A row version has this layout in the arena: the address of the previous version (4 bytes), the size of the data (4 bytes), and the data.
// The data are the clustering, which a static row lacks, and the body. A large row also has landmarks, which are offsets of its cells (see
// row.AppendLandmarks). In that case the bit "landmarked" is set in the size, and the data are followed by the size of the landmarks (4
// bytes) and by the landmarks.
const (
	versionHeader = 8
	landmarked    = 1 << 31
)

// smallVersion is the size in bytes up to which a row version counts as small. When a row's versions are merged, a small version is never
// left out. A small version is also stored without an index of its cells (landmarks).
const smallVersion = 512

// putVersion writes a new version of a row, and links it to the previous version at the address prev, which is 0 for a new row. The
// parameter "length" counts the row's versions since its last merge, including the result of that merge. putVersion returns the address of
// the newest version and the updated count.
//
// It merges the versions only once the count reaches maxChain, because older versions are rarely in the processor's cache.
func (s *shard) putVersion(l *row.Layout, p *partition, prev slab.Ref, length uint32, encoded []byte, static bool) (slab.Ref, uint32) {
	ref := s.writeVersion(l, prev, encoded, static)
	if length < maxChain {
		return ref, length + 1
	}
	// Leave out of the merge any older version that is more than four times as large as all newer ones together. As a result, each byte of
	// a growing row is copied only a logarithmic number of times, and the row keeps a logarithmic number of versions.
	v, rest, size := s.view(p, s.arena.Chunks()), ref, 0
	for n := uint32(0); rest != 0; n++ {
		b := s.arena.At(rest)
		next := len(versionData(b))
		if n >= length && next > max(smallVersion, 4*size) && !s.outdates(l, &v, chain{ref, rest, static}) {
			break
		}
		rest, size = versionPrev(b), size+versionHeader+next
	}
	s.garbage += int64(size)
	return s.mergeVersions(l, v, chain{ref, rest, static}), 1
}

// This method guesses whether the row versions in c have deleted most of the next older version, which is at the address c.end. It tests
// only the middle cell of that older version. A mostly deleted version is worth merging, because readers would otherwise have to skip over
// it.
func (s *shard) outdates(l *row.Layout, v *view, c chain) bool {
	b := v.chunks.At(c.end)
	landmarks := versionLandmarks(b)
	if landmarks == nil {
		return false
	}
	r := row.Reader{B: versionData(b)}
	r.Values(nil, len(l.Table.Clustering))
	middle, newer := r.MiddleCell(landmarks), s.folder.fold(l, v, c, nil)
	return !l.Counter && (newer.Deletion.Deletes(middle.Timestamp) ||
		slices.ContainsFunc(newer.Complex, func(d row.ComplexDeletion) bool { return d.Column == middle.Column && d.Deletes(middle.Timestamp) }))
}

// mergeVersions merges a chain of versions of a row into one new version, and returns the address of that version.
func (s *shard) mergeVersions(l *row.Layout, v view, c chain) slab.Ref {
	merged := s.folder.fold(l, &v, c, nil)
	s.buf = s.buf[:0]
	if !c.static {
		s.buf = row.AppendValues(s.buf, merged.Clustering)
	}
	s.buf = row.AppendBody(s.buf, merged)
	ref := s.writeVersion(l, c.end, s.buf, c.static)
	// Drop large buffers, because no memory limit accounts for them.
	if cap(s.buf) > 64<<10 {
		s.folder, s.buf = folder{}, nil
	}
	return ref
}

func (s *shard) writeVersion(l *row.Layout, prev slab.Ref, encoded []byte, static bool) slab.Ref {
	size := uint32(len(encoded))
	var landmarks []byte
	if size > smallVersion && !l.Plain && !static {
		r := row.Reader{B: encoded}
		r.Values(nil, len(l.Table.Clustering))
		if landmarks = row.AppendLandmarks(make([]byte, 4), r.B); len(landmarks) > 8 {
			binary.LittleEndian.PutUint32(landmarks, uint32(len(landmarks)-4))
			size |= landmarked
		} else {
			landmarks = nil
		}
	}
	ref, b := s.arena.Alloc(versionHeader + len(encoded) + len(landmarks))
	binary.LittleEndian.PutUint32(b, uint32(prev))
	binary.LittleEndian.PutUint32(b[4:], size)
	copy(b[versionHeader:], encoded)
	copy(b[versionHeader+len(encoded):], landmarks)
	return ref
}

func versionPrev(b []byte) slab.Ref { return slab.Ref(binary.LittleEndian.Uint32(b)) }

// versionData returns the encoded clustering and body of a version.
func versionData(b []byte) []byte {
	n := versionHeader + int(binary.LittleEndian.Uint32(b[4:])&^landmarked)
	return b[versionHeader:n:n]
}

// versionLandmarks returns the cell offsets (landmarks) that are stored with a row version that has many cells, or nil.
func versionLandmarks(b []byte) []byte {
	if binary.LittleEndian.Uint32(b[4:])&landmarked == 0 {
		return nil
	}
	b = b[versionHeader+len(versionData(b)):]
	return b[4:][:binary.LittleEndian.Uint32(b)]
}
