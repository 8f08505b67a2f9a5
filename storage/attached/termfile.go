package attached

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"sort"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/helenusdb/helenus/storage/row"
)

// A part of termKind has two blobs:
//
//	terms   in order, in blocks. Each has the bytes that it shares with the one before it in the block and the number of its
//	        other bytes, as a half byte each, where 15 means that a byte with the number follows; these bytes; and its rows
//	blocks  for each block its offset and the number of entries before it, and the same for the end
//
// The ids of rows count from the part's first. They begin with a uvarint. If that is even, its half is the only id. Otherwise
// its half is the number of ids, and they follow with their size: as uvarints of differences, or as a Roaring bitmap.
const (
	blockTerms = 32
	// listedRows is the most ids that are no bitmap.
	listedRows = 256
	// maxHead is more than the bytes of a term before the ids of its rows. checkAhead more are checked with them.
	maxHead, checkAhead = maxTerm + 32, 256
	// batchRows is the number of prints that are asked for at once.
	batchRows = 32
)

type termWriter struct {
	termKind
	*writer
	parts   []part
	arena   []byte // terms with their lengths
	entries []termEntry
}

type termEntry struct {
	prefix uint64
	at, id uint32
}

func (k termKind) newWriter(w *writer) partWriter { return &termWriter{termKind: k, writer: w} }

// held counts twice, for slices that grow and for the output.
func (w *termWriter) held() int { return 2 * (len(w.arena) + 16*len(w.entries)) }

func (w *termWriter) add(id uint32, r *written) {
	w.each(r, func(term []byte) {
		if w.held() > 2*w.Memory { // one row can have millions of terms
			w.flush()
		}
		w.entries = append(w.entries, termEntry{prefixOf(term), uint32(len(w.arena)), id})
		w.arena = append(append(w.arena, byte(len(term))), term...)
	})
}

func (w *termWriter) term(e termEntry) []byte { return w.arena[e.at+1:][:w.arena[e.at]] }

func (w *termWriter) flush() {
	if len(w.entries) == 0 {
		return
	}
	p := part{First: w.entries[0].id, End: w.entries[len(w.entries)-1].id + 1}
	slices.SortFunc(w.entries, func(a, b termEntry) int {
		if a.prefix != b.prefix {
			return cmp.Compare(a.prefix, b.prefix)
		}
		return cmp.Or(bytes.Compare(w.term(a), w.term(b)), cmp.Compare(a.id, b.id))
	})
	var out, last []byte
	var blocks, ids []uint32
	for rest, n := w.entries, 0; len(rest) > 0; n++ {
		term := w.term(rest[0])
		for ids = ids[:0]; len(rest) > 0 && bytes.Equal(w.term(rest[0]), term); rest = rest[1:] {
			ids = append(ids, rest[0].id-p.First)
		}
		if n%blockTerms == 0 {
			blocks, last = append(blocks, uint32(len(out)), uint32(p.Count)), nil
		}
		ids = slices.Compact(ids)
		out, last = appendRows(appendSuffix(out, last, term), ids), term
		p.Count += len(ids)
	}
	p.Blobs = []blob{w.blob(out), w.blob(bytesOf(append(blocks, uint32(len(out)), uint32(p.Count))))}
	w.parts, w.arena, w.entries = append(w.parts, p), nil, nil
}

func (w *termWriter) finish() []part {
	w.flush()
	return w.parts
}

func appendSuffix(dst, last, term []byte) []byte {
	shared := 0
	for shared < min(len(last), len(term)) && last[shared] == term[shared] {
		shared++
	}
	dst = append(dst, byte(min(shared, 15)<<4|min(len(term)-shared, 15)))
	for _, n := range [...]int{shared, len(term) - shared} {
		if n >= 15 {
			dst = append(dst, byte(n))
		}
	}
	return append(dst, term[shared:]...)
}

func appendRows(dst []byte, ids []uint32) []byte {
	if len(ids) == 1 {
		return binary.AppendUvarint(dst, 2*uint64(ids[0]))
	}
	var few [64]byte
	b := few[:0]
	if len(ids) > listedRows {
		set := roaring.BitmapOf(ids...)
		set.RunOptimize()
		b, _ = set.ToBytes() // it writes to memory
	} else {
		last := uint32(0)
		for _, id := range ids {
			b, last = binary.AppendUvarint(b, uint64(id-last)), id
		}
	}
	return append(binary.AppendUvarint(binary.AppendUvarint(dst, 2*uint64(len(ids))+1), uint64(len(b))), b...)
}

// termPart reads a part, under the guard of its file.
type termPart struct {
	*part
	file   *checked
	terms  []byte
	blocks []uint32
}

func (f *File) termPart(p *part) termPart {
	return termPart{p, &f.checked, f.bytes(p.Blobs[0]), numbers[uint32](f, p.Blobs[1])}
}

// termReader is at one term of a part.
type termReader struct {
	in   row.Reader
	file *checked
	// recheck is the length of in.B at which the next term may reach beyond the bytes that were checked.
	recheck int
	buf     [maxTerm]byte
	n       int // bytes of the term
	// before is the number of entries before the term, and count its own.
	before, count int
	// rows holds the ids, unless there is only one.
	rows []byte
	only uint32
}

func (r *termReader) term() []byte { return r.buf[:r.n] }

func (r *termReader) next() bool {
	r.before, r.count = r.before+r.count, 0
	if len(r.in.B) == 0 {
		return false
	}
	if left := len(r.in.B); left <= r.recheck {
		need(r.file, r.in.B[:min(left, maxHead+checkAhead)])
		r.recheck = left - checkAhead
	}
	head := r.in.Byte()
	shared, own := int(head>>4), int(head&15)
	if shared == 15 {
		shared = int(r.in.Byte())
	}
	if own == 15 {
		own = int(r.in.Byte())
	}
	r.n = shared + copy(r.buf[shared:], r.in.B[:own])
	r.in.B = r.in.B[own:]
	if v := r.in.Uvarint(); v%2 == 0 {
		r.count, r.only = 1, uint32(v/2)
	} else {
		r.count, r.rows = int(v/2), r.in.Bytes()
	}
	return true
}

// seek puts r at the first term that is not below low, and reports whether there is one.
func (p termPart) seek(r *termReader, low []byte) bool {
	begin := func(block int) bool {
		start := need(p.file, p.blocks[2*block:][:2])
		r.in.B, r.before, r.count = p.terms[start[0]:], int(start[1]), 0
		r.file, r.recheck = p.file, len(r.in.B)
		return r.next()
	}
	above := sort.Search(len(p.blocks)/2-1, func(i int) bool { return begin(i) && bytes.Compare(r.term(), low) > 0 })
	ok := begin(max(above-1, 0))
	for ok && bytes.Compare(r.term(), low) < 0 {
		ok = r.next()
	}
	return ok
}

// count returns the entries in spans.
func (p termPart) count(spans []span) (sum int) {
	var r termReader
	for _, in := range spans {
		p.seek(&r, in.low)
		low, high := r.before, p.Count
		if in.high != nil {
			p.seek(&r, in.high)
			high = r.before
		}
		sum += max(high-low, 0)
	}
	return sum
}

// each yields the rows of the terms in spans, in no order and perhaps repeated: single ids, and bitmaps.
func (p termPart) each(spans []span, one func(id uint32), many func(*roaring.Bitmap)) {
	var r termReader
	for _, in := range spans {
		for ok := p.seek(&r, in.low); ok && !in.endsBefore(r.term()); ok = r.next() {
			switch {
			case r.count == 1:
				one(r.only)
			case r.count <= listedRows:
				id, ids := uint32(0), row.Reader{B: need(p.file, r.rows)}
				for range r.count {
					id += uint32(ids.Uvarint())
					one(id)
				}
			default:
				set := roaring.New()
				if err := set.UnmarshalBinary(need(p.file, r.rows)); err != nil {
					panic(err) // for the guard
				}
				many(set)
			}
		}
	}
}

// rows returns the ids of the terms in spans.
func (p termPart) rows(spans []span) *roaring.Bitmap {
	var sets []*roaring.Bitmap
	var few []uint32
	var dense []uint64 // once sorting would take longer than clearing and reading it
	p.each(spans, func(id uint32) {
		if dense == nil && len(few) < int(p.End-p.First)>>9 {
			few = append(few, id)
			return
		}
		if dense == nil {
			dense = make([]uint64, (p.End-p.First)/64+1)
		}
		dense[id/64] |= 1 << (id % 64)
	}, func(set *roaring.Bitmap) {
		if sets = append(sets, set); len(sets) == 64 {
			sets = append(sets[:0], roaring.FastOr(sets...))
		}
	})
	if slices.Sort(few); len(few) > 0 {
		sets = append(sets, roaring.BitmapOf(few...))
	}
	if dense != nil {
		sets = append(sets, roaring.FromDense(dense, false))
	}
	if len(sets) == 1 {
		return sets[0]
	}
	return roaring.FastOr(sets...)
}

// fileCursor yields the positions of an SSTable that a probe finds.
type fileCursor struct {
	rowMap
	search *Search
	spans  []span
	parts  []part // those that were not begun
	// batch and then ids have the rest of the current part, from its first id, base. at and end bound the ids that are left.
	ids           roaring.IntPeekable
	batch         []uint32
	buf           [batchRows]uint32
	base, at, end uint32
}

func (c *fileCursor) next() (p position, ok bool) {
	c.search.guard(c.File, func() { p, ok = c.advance() })
	return p, ok
}

func (c *fileCursor) refill() bool {
	for c.batch = c.buf[:0]; c.ids != nil && c.ids.HasNext() && len(c.batch) < batchRows; {
		c.batch = append(c.batch, c.ids.Next())
	}
	c.expect(c.base, c.batch)
	return len(c.batch) > 0
}

func (c *fileCursor) advance() (p position, ok bool) {
	for {
		for len(c.batch) > 0 || c.refill() {
			id := c.base + c.batch[0]
			if c.batch = c.batch[1:]; id >= c.end {
				return p, false
			}
			if c.at = id + 1; len(c.search.sieves) == 0 || c.search.sieves.pass(c.print(id)) {
				return position{detach(c.entry(id)), c.print(id)}, true
			}
		}
		for len(c.parts) > 0 && c.parts[0].End <= c.at {
			c.parts = c.parts[1:]
		}
		if len(c.parts) == 0 || c.parts[0].First >= c.end {
			return p, false
		}
		c.ids, c.base, c.parts = c.termPart(&c.parts[0]).rows(c.spans).Iterator(), c.parts[0].First, c.parts[1:]
		c.ids.AdvanceIfNeeded(max(c.at, c.base) - c.base)
	}
}

// prints adds the prints of the rows that a probe finds among some ids.
func (f *File) prints(p *probe, first, end uint32, into *sieve) {
	rows, parts := rowMap{File: f}, f.Indexes[p.index.signature]
	for i := range parts {
		x := &parts[i]
		if x.End <= first || x.First >= end {
			continue
		}
		f.termPart(x).each(p.spans, func(id uint32) { into.add(rows.print(x.First + id)) }, func(set *roaring.Bitmap) {
			var ids [batchRows]uint32
			all := set.ManyIterator()
			for n := all.NextMany(ids[:]); n > 0; n = all.NextMany(ids[:]) {
				rows.expect(x.First, ids[:n])
				for _, id := range ids[:n] {
					into.add(rows.print(x.First + id))
				}
			}
		})
	}
}
