package sai

import (
	"bytes"
	"encoding/binary"
	"hash/crc32"
	"sort"

	"github.com/helenusdb/helenus/storage/index"
)

// A row id is the number of a row in its SSTable, so row ids have the same order as the results of a query. The row map of an index file
// maps row ids to primary keys. Each part of the row map has three blobs:
//
//	entries  the primary key of each row, in blocks of blockRows rows. The partition key comes first, after its length + 1. A single 0
//	         stands for the partition key of the previous row in the block. The clustering follows, after its length.
//	offsets  the offset at which each block of entries begins
//	prints   a 32-bit hash of each row's primary key
const (
	blockRows = 16
	// rowPartBytes is the size in bytes at which the writer ends one part of the row map and begins the next.
	rowPartBytes = 1 << 20
	// sampleRows is the sampling interval of tokenSamples, in rows.
	sampleRows = 16 * blockRows
)

// tokenSamples lets a search find the rows of a token in a few reads. Blob holds the token prefix of the part's first row, and of every
// sampleRows-th row after it. First is the first of these prefixes.
type tokenSamples struct {
	First uint64
	Blob  blob
}

type rowWriter struct {
	*writer
	count           uint32
	sum             uint32
	parts           []part
	entries, key    []byte
	offsets, prints []uint32
	tokens          []uint64
}

func (w *rowWriter) add(p *position) {
	begins := len(w.prints)%blockRows == 0
	if begins && len(w.entries)+4*len(w.prints) >= rowPartBytes {
		w.flush()
	}
	if len(w.prints)%sampleRows == 0 {
		w.tokens = append(w.tokens, p.Token.Prefix)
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
		tokens := &tokenSamples{w.tokens[0], w.blob(bytesOf(w.tokens))}
		w.parts = append(w.parts, part{First: w.count - uint32(n), End: w.count, Count: n, Blobs: blobs, Tokens: tokens})
		w.sum = crc32.Update(w.sum, castagnoli, bytesOf(w.prints))
	}
	w.entries, w.offsets, w.prints, w.tokens = w.entries[:0], w.offsets[:0], w.prints[:0], w.tokens[:0]
}

// rowMap reads the row map of a file, which maps row ids to primary keys. Use it only within File.guard. It remembers the last part.
type rowMap struct {
	file                     *File
	part                     *part
	entries, offsets, prints window
}

func (f *File) rowMap() rowMap {
	w := f.window(searching)
	return rowMap{file: f, entries: w, offsets: w, prints: w}
}

// memory returns the total size of the buffers in bytes. Only reads from the disk make the buffers grow.
func (m *rowMap) memory() int { return cap(m.entries.run) + cap(m.offsets.run) + cap(m.prints.run) }

func (f *File) rowCount() uint32 {
	if len(f.Rows) == 0 {
		return 0
	}
	return f.Rows[len(f.Rows)-1].End
}

// seek selects the part of the row map that contains the row id, and returns the row's position within that part.
func (m *rowMap) seek(id uint32) uint32 {
	if m.part == nil || id < m.part.First || id >= m.part.End {
		parts := m.file.Rows
		m.part = &parts[sort.Search(len(parts), func(i int) bool { return parts[i].End > id })]
	}
	return id - m.part.First
}

// printsFrom returns the 32-bit hashes of the primary keys of consecutive rows, starting with the given row. It returns at least one hash.
// If it has to read from the disk, the read covers the hashes of the rows in [id, end).
func (m *rowMap) printsFrom(id, end uint32) []uint32 {
	i := m.seek(id)
	at, left := m.part.Blobs[2][0]+4*int64(i), m.part.End-id
	prints := numbers[uint32](must(m.prints.read(at, 4, at+4*int64(min(left, end-id)))))
	return prints[:min(uint32(len(prints)), left)]
}

// gather sets out[i] to the primary key hash (print) of the row base+ids[i]. The ids must be in order. The inner loop does nothing but
// load from memory, so that the processor's cache misses overlap.
func (m *rowMap) gather(base uint32, ids, out []uint32) {
	for i := 0; i < len(ids); {
		first := ids[i]
		for prints := m.printsFrom(base+first, base+first+1); i < len(ids) && ids[i]-first < uint32(len(prints)); i++ {
			out[i] = prints[ids[i]-first]
		}
	}
}

// entry returns a row's position, which is valid until the next call.
func (m *rowMap) entry(id uint32) (e index.Entry) {
	i := m.seek(id)
	entries, offsets := m.part.Blobs[0], m.part.Blobs[1]
	from, to := int64(m.offsets.uint32(offsets, i/blockRows)), entries[1]
	if next := i/blockRows + 1; 4*int64(next) < offsets[1] {
		to = int64(m.offsets.uint32(offsets, next))
	}
	b, at, key, keyEnd, n := m.entries.bytes(entries[0]+from, int(to-from)), 0, 0, 0, 0
	for range i%blockRows + 1 {
		if n, at = lengthAt(b, at); n > 0 {
			key, at, keyEnd = at, at+n-1, at+n-1
		}
		n, at = lengthAt(b, at)
		at += n
	}
	e.Key, e.Clustering = b[key:keyEnd:keyEnd], b[at-n:at:at]
	if e.Token = m.file.partitioner.Token(e.Key); len(e.Clustering) == 0 {
		e.Clustering = nil
	}
	return e
}

// lengthAt decodes the uvarint at b[i], and returns it with the offset after it. Unlike binary.Uvarint, it is small enough to be inlined.
func lengthAt(b []byte, i int) (n, next int) {
	for shift := 0; ; shift += 7 {
		if n, i = n|int(b[i]&0x7f)<<(shift&31), i+1; b[i-1] < 0x80 {
			return n, i
		}
	}
}

// samplesAround finds the rows among which a token must lie. Every few rows, the index has a sample of the row's token. The callback
// "above" reports whether a sample lies above the wanted token. The results are the row ids of the last sample that does not, and of the
// next sample.
func (m *rowMap) samplesAround(above func(prefix uint64) bool) (before, after uint32) {
	parts := m.file.Rows
	n := sort.Search(len(parts), func(i int) bool { return above(parts[i].Tokens.First) })
	if n == 0 {
		return 0, 0
	}
	p := &parts[n-1]
	b := p.Tokens.Blob
	samples := numbers[uint64](m.prints.bytes(b[0], int(b[1]))[:b[1]])
	before = p.First + uint32(sort.Search(len(samples), func(i int) bool { return above(samples[i]) })-1)*sampleRows
	return before, before + min(sampleRows, p.End-before)
}

// search returns the first row id for which the predicate "reached" is true. Once true, the predicate must stay true for all later rows.
// The given token prefix narrows the search. The predicate must be false for rows with a lower prefix, and true for rows with a higher
// one.
func (m *rowMap) search(prefix uint64, reached func(index.Entry) bool) uint32 {
	low, high := uint32(0), m.file.rowCount()
	if high > 0 && m.file.Rows[0].Tokens != nil {
		low, _ = m.samplesAround(func(p uint64) bool { return p >= prefix })
		_, high = m.samplesAround(func(p uint64) bool { return p > prefix })
	}
	for low < high {
		if mid := low + (high-low)/2; reached(m.entry(mid)) {
			high = mid
		} else {
			low = mid + 1
		}
	}
	return low
}
