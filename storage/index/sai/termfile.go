package sai

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"sort"

	"github.com/RoaringBitmap/roaring/v2"

	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/row"
)

// In an index file, each part of a term index has these blobs:
//
//	terms   the sorted terms, in blocks of blockTerms. A term begins with two lengths of half a byte each: the number of bytes that it
//	        shares with the previous term in the block, and the number of its other bytes. A length of 15 means that a byte with the
//	        real length follows. Then come the other bytes, and the ids of the term's rows.
//	blocks  the offset of each block, and the number of entries before it. A last pair gives both numbers for the end of the terms.
//
// Only versions up to 0.5.0 have written the blob of blocks. A search uses it only if the part has no search tree (guide).
//
// A term's row ids are relative to the first row of the part. They begin with a uvarint n. If n is even, the term has a single row, whose
// id is n/2. If n is odd, the term has n/2 rows. The size of their ids in bytes follows, and then the ids, either as uvarints of
// differences or as a Roaring bitmap.
const (
	blockTerms = 32
	// listedRows is the largest number of row ids that is stored as a list. More ids are stored as a bitmap.
	listedRows = 256
	// maxHead is an upper bound on the encoded size of a term, without the ids of its rows.
	maxHead = index.MaxTerm + 32
	// batchRows is the number of rows whose prints (32-bit hashes of primary keys) are fetched at once.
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

// held returns the memory that flush would free. It doubles the size of the data, to allow for growing slices and for the output.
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
	var ids []uint32
	longest := 0
	for _, e := range w.entries {
		longest = max(longest, len(w.term(e)))
	}
	guide := newGuideWriter(longest)
	for rest, n := w.entries, 0; len(rest) > 0; n++ {
		term := w.term(rest[0])
		for ids = ids[:0]; len(rest) > 0 && bytes.Equal(w.term(rest[0]), term); rest = rest[1:] {
			ids = append(ids, rest[0].id-p.First)
		}
		if n%blockTerms == 0 {
			last = nil
		}
		guide.add(term, len(out), p.Count)
		ids = slices.Compact(ids)
		out, last = appendRows(appendSuffix(out, last, term), ids), term
		p.Count += len(ids)
	}
	p.Blobs = []blob{w.blob(out)}
	p.Guide = guide.finish(w.writer)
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
		// ToBytes cannot fail, because it writes to memory.
		b, _ = set.ToBytes()
	} else {
		last := uint32(0)
		for _, id := range ids {
			b, last = binary.AppendUvarint(b, uint64(id-last)), id
		}
	}
	return append(binary.AppendUvarint(binary.AppendUvarint(dst, 2*uint64(len(ids))+1), uint64(len(b))), b...)
}

// termReader reads the terms of one file, and is positioned at one term of one part. Use it only within File.guard.
type termReader struct {
	*part
	// The window "terms" reads the current part's dictionary of terms. The window "leads" reads the structure that locates a term in that
	// dictionary. That structure is the part's search tree (guide), or else the part's list of blocks.
	terms, leads window
	// The field "at" is the file offset of the next term. The field "end" is the file offset at which the part's terms end.
	at, end int64
	buf     [index.MaxTerm]byte
	n       int // bytes of the term
	// The field "before" counts the index entries that precede the current term. The field "count" counts the entries of the current term
	// itself.
	before, count int
	// ids locates the current term's row ids in the file. If the term has just one row, that row's id is stored in termReader.only
	// instead.
	ids  blob
	only uint32
}

// open points the reader at a part, and returns it. It keeps its buffers.
func (r *termReader) open(f *File, p *part) *termReader {
	if r.terms.pages != &f.pages {
		r.terms.open(&f.pages, searching)
		r.leads.open(&f.pages, searching)
	}
	r.part, r.end = p, p.Blobs[0][0]+p.Blobs[0][1]
	return r
}

func (r *termReader) term() []byte { return r.buf[:r.n] }

func (r *termReader) next() bool {
	r.before, r.count = r.before+r.count, 0
	if r.at >= r.end {
		return false
	}
	in := row.Reader{B: r.terms.bytes(r.at, int(min(maxHead, r.end-r.at)))}
	had, head := len(in.B), in.Byte()
	shared, own := int(head>>4), int(head&15)
	if shared == 15 {
		shared = int(in.Byte())
	}
	if own == 15 {
		own = int(in.Byte())
	}
	r.n = shared + copy(r.buf[shared:], in.B[:own])
	in.B = in.B[own:]
	size := int64(0)
	if v := in.Uvarint(); v%2 == 0 {
		r.count, r.only = 1, uint32(v/2)
	} else {
		r.count, size = int(v/2), int64(in.Uvarint())
	}
	r.ids = blob{r.at + int64(had-len(in.B)), size}
	r.at = r.ids[0] + size
	return true
}

// begin moves the reader to the term at an offset in the index part. Terms are prefix-compressed, so r.buf must already hold that term,
// unless the term is the first of its block.
func (r *termReader) begin(offset, before uint32) bool {
	r.at, r.before, r.count = r.Blobs[0][0]+int64(offset), int(before), 0
	return r.next()
}

// seek moves to the first term that is at or after the given term, and reports whether there is one.
func (r *termReader) seek(low []byte) (ok bool) {
	if g := r.Guide; g != nil {
		term, offset, before := g.find(&r.leads, low)
		copy(r.buf[:], term)
		r.terms.expect(r.Blobs[0][0]+int64(offset), guideShare*g.Width+maxHead)
		ok = r.begin(offset, before)
	} else {
		blocks := r.Blobs[1]
		block := func(i int) bool {
			return r.begin(r.leads.uint32(blocks, uint32(2*i)), r.leads.uint32(blocks, uint32(2*i+1)))
		}
		above := sort.Search(int(blocks[1]/8)-1, func(i int) bool { return block(i) && bytes.Compare(r.term(), low) > 0 })
		ok = block(max(above-1, 0))
	}
	for ok && bytes.Compare(r.term(), low) < 0 {
		ok = r.next()
	}
	return ok
}

// entries returns the number of index entries whose terms lie in the given ranges.
func (r *termReader) entries(spans []span) (sum int) {
	for _, in := range spans {
		if r.Guide.excludes(in) || !r.seek(in.low) || in.endsBefore(r.term()) {
			continue
		}
		switch low := r.before; {
		case in.isPoint():
			sum += r.count
		case in.high == nil || r.Guide.excludes(span{low: in.high}):
			sum += r.Count - low
		default:
			r.seek(in.high)
			sum += r.before - low
		}
	}
	return sum
}

// This method yields the ids of the rows that have a term in the given ranges. It passes single ids to the callback "one", and bitmaps of
// ids to the callback "many". The ids come in no order, and may be repeated.
func (r *termReader) each(spans []span, one func(id uint32), many func(*roaring.Bitmap)) {
	for _, in := range spans {
		for ok := !r.Guide.excludes(in) && r.seek(in.low); ok && !in.endsBefore(r.term()); ok = !in.isPoint() && r.next() {
			if r.Texts != nil {
				list := new(postings)
				list.openStored(r.terms.pages, r.list())
				list.each(one)
				continue
			}
			if r.count == 1 {
				one(r.only)
				continue
			}
			b := r.terms.bytes(r.ids[0], int(r.ids[1]))[:r.ids[1]]
			if r.count <= listedRows {
				id, ids := uint32(0), row.Reader{B: b}
				for range r.count {
					id += uint32(ids.Uvarint())
					one(id)
				}
				continue
			}
			set := roaring.New()
			if err := set.UnmarshalBinary(b); err != nil {
				// File.guard turns this panic into an error.
				panic(err)
			}
			many(set)
		}
	}
}

// rows returns the ids of the rows that have a term in the given ranges.
func (r *termReader) rows(spans []span) *roaring.Bitmap {
	var sets []*roaring.Bitmap
	var few []uint32
	// dense is a plain bitset. The ids are first collected in a slice. They move to the bitset once sorting the slice would take longer
	// than clearing and scanning the bitset.
	var dense []uint64
	r.each(spans, func(id uint32) {
		if dense == nil && len(few) < int(r.End-r.First)>>9 {
			few = append(few, id)
			return
		}
		if dense == nil {
			dense = make([]uint64, (r.End-r.First)/64+1)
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

// fileCursor yields the rows that one index lookup finds in the index file of an SSTable.
type fileCursor struct {
	rows   rowMap
	search *Search
	spans  []span
	// parts holds the parts of the index that the cursor has not begun to read.
	parts []part
	// The slice "batch" holds the next row ids of the current index part, and the iterator "ids" yields the row ids after those. All these
	// ids are relative to c.base, the part's first row id. The ids that remain to be returned lie in [c.at, c.end).
	ids   roaring.IntPeekable
	batch []uint32
	buf   [batchRows]uint32
	// prints holds the primary key hashes of the rows in buf. The hashes are valid only if the flag fileCursor.sifted is set.
	prints [batchRows]uint32
	sifted bool
	// filled is the number of valid row ids in buf.
	filled int
	// paid is the memory that was charged for the buffers of the cursor's row map.
	paid          int
	base, at, end uint32
}

func (c *fileCursor) next() (p position, ok bool) {
	c.search.guard(c.rows.file, func() { p, ok = c.advance() })
	c.search.charge(&c.paid, c.rows.memory())
	return p, ok
}

func (c *fileCursor) refill() bool {
	for c.batch = c.buf[:0]; c.ids != nil && c.ids.HasNext() && len(c.batch) < batchRows; {
		c.batch = append(c.batch, c.ids.Next())
	}
	c.filled, c.sifted = len(c.batch), false
	return len(c.batch) > 0
}

// passes reports whether the i-th row of buf passes the Bloom filters (sieves) of the search's other restrictions.
func (c *fileCursor) passes(i int) bool {
	if len(c.search.sieves) == 0 {
		return true
	}
	if !c.sifted {
		c.rows.gather(c.base, c.buf[:c.filled], c.prints[:])
		c.sifted = true
	}
	return c.search.sieves.pass(c.prints[i])
}

func (c *fileCursor) advance() (p position, ok bool) {
	for {
		for len(c.batch) > 0 || c.refill() {
			id := c.base + c.batch[0]
			if c.batch = c.batch[1:]; id >= c.end {
				return p, false
			}
			if c.at = id + 1; c.passes(c.filled - len(c.batch) - 1) {
				return position{Entry: detach(c.rows.entry(id))}, true
			}
		}
		for len(c.parts) > 0 && c.parts[0].End <= c.at {
			c.parts = c.parts[1:]
		}
		if len(c.parts) == 0 || c.parts[0].First >= c.end {
			return p, false
		}
		if x := &c.parts[0]; x.mayHave(c.spans) {
			c.ids, c.base = c.search.terms.open(c.rows.file, x).rows(c.spans).Iterator(), x.First
			c.ids.AdvanceIfNeeded(max(c.at, c.base) - c.base)
		}
		c.parts = c.parts[1:]
	}
}

// mayHave reports whether an index part may have a term in the given ranges, judging by the part's first and last term.
func (p *part) mayHave(spans []span) bool {
	return slices.ContainsFunc(spans, func(in span) bool { return !p.Guide.excludes(in) })
}

// addPrints adds rows to the given Bloom filter, by the hashes of their primary keys. It adds the rows that the lookup p finds in the file
// f. Index parts that lie outside the row ids [first, end) are skipped.
func (r *termReader) addPrints(f *File, p *probe, first, end uint32, into *sieve) {
	rows, parts := f.rowMap(), f.termParts(p.index)
	var ids, prints [batchRows]uint32
	for i := range parts {
		x := &parts[i]
		if x.End <= first || x.First >= end || !x.mayHave(p.spans) {
			continue
		}
		all := r.open(f, x).rows(p.spans).ManyIterator()
		for n := all.NextMany(ids[:]); n > 0; n = all.NextMany(ids[:]) {
			rows.gather(x.First, ids[:n], prints[:])
			for _, found := range prints[:n] {
				into.add(found)
			}
		}
	}
}
