package attached

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"sort"
	"unsafe"

	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/prefetch"
	"github.com/helenusdb/helenus/storage/row"
)

// A row id is the number of a row in its SSTable, so ids have the order of results. A part of the row map has three blobs:
//
//	entries  for each row: the key's length + 1 and the key, or 0 for the key before it in the block; the clustering with its length
//	offsets  where each block of entries begins
//	prints   one for each row
const (
	blockRows = 16
	// rowPartBytes is the size at which a part ends.
	rowPartBytes = 1 << 20
)

type rowWriter struct {
	*writer
	count           uint32
	sum             uint32
	parts           []part
	entries, key    []byte
	offsets, prints []uint32
}

func (w *rowWriter) add(p *position) {
	begins := len(w.prints)%blockRows == 0
	if begins && len(w.entries)+4*len(w.prints) >= rowPartBytes {
		w.flush()
	}
	if begins {
		w.offsets = append(w.offsets, uint32(len(w.entries)))
	}
	if begins || !bytes.Equal(p.Key, w.key) {
		w.entries = append(binary.AppendUvarint(w.entries, uint64(len(p.Key)+1)), p.Key...)
		w.key = append(w.key[:0], p.Key...)
	} else {
		w.entries = append(w.entries, 0)
	}
	w.entries = append(binary.AppendUvarint(w.entries, uint64(len(p.Clustering))), p.Clustering...)
	w.prints = append(w.prints, p.print)
	w.count++
}

func (w *rowWriter) flush() {
	if n := len(w.prints); n > 0 {
		blobs := []blob{w.blob(w.entries), w.blob(bytesOf(w.offsets)), w.blob(bytesOf(w.prints))}
		w.parts = append(w.parts, part{First: w.count - uint32(n), End: w.count, Count: n, Blobs: blobs})
		w.sum = crc32.Update(w.sum, castagnoli, bytesOf(w.prints))
	}
	w.entries, w.offsets, w.prints = w.entries[:0], w.offsets[:0], w.prints[:0]
}

// rowMap reads the row map of a file, under its guard. It remembers the last part.
type rowMap struct {
	*File
	// whole has seek check all prints of a part. That is cheaper for a reader of most rows.
	whole           bool
	first           uint32
	entries         []byte
	offsets, prints []uint32
}

func (f *File) rowCount() uint32 {
	if len(f.Rows) == 0 {
		return 0
	}
	return f.Rows[len(f.Rows)-1].End
}

// seek returns the place of a row in its part.
func (m *rowMap) seek(id uint32) uint32 {
	if id-m.first >= uint32(len(m.prints)) {
		p := &m.Rows[sort.Search(len(m.Rows), func(i int) bool { return m.Rows[i].End > id })]
		m.first, m.entries, m.offsets, m.prints = p.First, m.bytes(p.Blobs[0]), numbers[uint32](m.File, p.Blobs[1]), numbers[uint32](m.File, p.Blobs[2])
		if m.whole {
			need(&m.checked, m.prints)
		}
	}
	return id - m.first
}

func (m *rowMap) print(id uint32) uint32 {
	i := m.seek(id)
	m.needBytes(unsafe.Pointer(&m.prints[i]), 4)
	return m.prints[i]
}

// expect asks for the prints of some rows at once. One after the other, each would wait for memory.
func (m *rowMap) expect(base uint32, ids []uint32) {
	for _, id := range ids {
		i := m.seek(base + id)
		prefetch.At(&m.prints[i])
	}
}

// entry returns a row's position, which shares the file's memory.
func (m *rowMap) entry(id uint32) (e index.Entry) {
	i := m.seek(id)
	bounds, block := m.offsets[i/blockRows:], m.entries
	if bounds = need(&m.checked, bounds[:min(len(bounds), 2)]); len(bounds) == 2 {
		block = block[:bounds[1]]
	}
	r := row.Reader{B: need(&m.checked, block[bounds[0]:])}
	for range i%blockRows + 1 {
		if n := r.Uvarint(); n > 0 {
			e.Key, r.B = r.B[:n-1], r.B[n-1:]
		}
		e.Clustering = r.Bytes()
	}
	if e.Token = m.partitioner.Token(e.Key); len(e.Clustering) == 0 {
		e.Clustering = nil
	}
	return e
}

// search returns the first id for which reached is true. It is true for all later ones.
func (m *rowMap) search(reached func(index.Entry) bool) uint32 {
	low, high := uint32(0), m.rowCount()
	for low < high {
		if mid := low + (high-low)/2; reached(m.entry(mid)) {
			high = mid
		} else {
			low = mid + 1
		}
	}
	return low
}
