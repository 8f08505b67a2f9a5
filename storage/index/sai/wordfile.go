package sai

import (
	"encoding/binary"
	"maps"
	"math"
	"math/bits"
	"slices"

	"github.com/helenusdb/helenus/storage/request"
)

// In an index file, each part of an index of words has three or four blobs:
//
//	terms    the sorted terms, as in a term index. In place of its row ids, a term has the offset of its list, as a uvarint.
//	         A term that occurs once in one text has only that row's id.
//	lists    for each term, blocks of blockTexts texts. If there are several blocks, a head for each of them comes first.
//	lengths  the length of each row's text. All have the same size of 1, 2 or 4 bytes.
//	hashes   the hash of each row's text, in 8 bytes. Parts of short texts lack this blob, and so do those of earlier versions, which ignore it.
//
// A head has the last id of its block, the offset of the block in the list, and a peak, in 4 bytes each. A block has two bytes, which give
// the bits for a gap and for a count. The gaps between its ids follow, and then the counts, each less 1. All numbers are little-endian.
const (
	blockTexts = 128
	headBytes  = 12
	// overread is how many bytes may be loaded after the end of a block. The blob of lists ends with so many zeros.
	overread = 8
)

// peak describes the texts for which a word can score highest, whatever the statistics are. It holds the length of the shortest text that has
// the word once, twice, and more often, or 0 if there is none. Its last byte is the highest count. 255 stands for all greater numbers.
type peak [4]byte

func (p *peak) add(count, length uint32) {
	shortest := &p[min(count, 3)-1]
	if n := byte(min(length, math.MaxUint8)); *shortest == 0 || n < *shortest {
		*shortest = n
	}
	p[3] = max(p[3], byte(min(count, math.MaxUint8)))
}

// anyPeak covers all texts.
var anyPeak = peak{2: 1, 3: math.MaxUint8}

// bound returns the most points that the word adds to any of the texts.
func (p peak) bound(w request.Weight) (most request.Points) {
	counts := [...]uint32{1, 2, uint32(p[3])}
	if p[3] == math.MaxUint8 {
		counts[2] = math.MaxUint32
	}
	for i, count := range counts {
		if p[i] > 0 {
			most = max(most, w.Points(count, uint32(p[i])))
		}
	}
	return most
}

// block holds n decoded entries of a word's list.
type block struct {
	n   int
	ids [blockTexts]uint32
	// A search needs few of the counts. So those of a file stay packed, with "width" bits each. If "packed" is nil, they are in "counts".
	counts [blockTexts]uint32
	packed []byte
	width  uint
}

// readListed decodes the entries of a wordList that follow those in b, and returns the rest.
func (b *block) readListed(entries []byte) []byte {
	id, at, n := uint32(0), 0, 0
	if b.n > 0 {
		id = b.ids[b.n-1]
	}
	for ; n < blockTexts && at < len(entries); n++ {
		var step int
		count := 1
		if step, at = lengthAt(entries, at); step%2 == 1 {
			count, at = lengthAt(entries, at)
		}
		id += uint32(step / 2)
		b.ids[n], b.counts[n] = id, uint32(count)
	}
	b.n, b.packed = n, nil
	return entries[at:]
}

// appendPacked encodes the block. "from" is the id after the last one of the previous block, or 0.
func (b *block) appendPacked(dst []byte, from uint32) []byte {
	var gaps, counts [blockTexts]uint32
	for i, id := range b.ids[:b.n] {
		gaps[i], counts[i], from = id-from, b.counts[i]-1, id+1
	}
	gapBits, countBits := bits.Len32(slices.Max(gaps[:b.n])), bits.Len32(slices.Max(counts[:b.n]))
	return appendBits(appendBits(append(dst, byte(gapBits), byte(countBits)), gaps[:b.n], gapBits), counts[:b.n], countBits)
}

func appendBits(dst []byte, list []uint32, width int) []byte {
	pending, n := uint64(0), 0
	for _, v := range list {
		for pending, n = pending|uint64(v)<<n, n+width; n >= 8; pending, n = pending>>8, n-8 {
			dst = append(dst, byte(pending))
		}
	}
	if n > 0 {
		dst = append(dst, byte(pending))
	}
	return dst
}

// readPacked decodes the block of n entries at an offset of a file. The counts are valid until the window's next read.
func (b *block) readPacked(w *window, at int64, n int, from uint32) {
	widths := w.bytes(at, 2)
	width := uint(widths[0])
	b.n, b.width = n, uint(widths[1])
	gapBytes := (n*int(width) + 7) / 8
	in := w.bytes(at+2, gapBytes+(n*int(b.width)+7)/8+overread)
	b.packed = in[gapBytes:]
	addGaps(b.ids[:n], in, width, from-1)
}

// addGaps decodes the ids that follow the given one.
func addGaps(ids []uint32, in []byte, width uint, id uint32) {
	width &= 63
	mask, bit := uint32(uint64(1)<<width-1), uint(0)
	for ; width <= 14 && len(ids) >= 4; ids, bit = ids[4:], bit+4*width { // one load holds four gaps
		v := bitsAt(in, bit)
		id += uint32(v)&mask + 1
		ids[0], v = id, v>>width
		id += uint32(v)&mask + 1
		ids[1], v = id, v>>width
		id += uint32(v)&mask + 1
		ids[2], v = id, v>>width
		id += uint32(v)&mask + 1
		ids[3] = id
	}
	for i := range ids {
		id += uint32(bitsAt(in, bit))&mask + 1
		ids[i], bit = id, bit+width
	}
}

// bitsAt returns at least 57 bits from a position on.
func bitsAt(in []byte, bit uint) uint64 {
	return binary.LittleEndian.Uint64(in[bit/8:bit/8+8]) >> (bit % 8)
}

// count returns how often the i-th text has the word.
func (b *block) count(i int) uint32 {
	if b.packed == nil {
		return b.counts[i]
	}
	return uint32(bitsAt(b.packed, uint(i)*b.width)&(1<<(b.width&63)-1)) + 1
}

type wordWriter struct {
	wordKind
	*writer
	parts []part
	words wordTable
	// first is the row id of the table's first text.
	first uint32
}

func (k wordKind) newWriter(w *writer) partWriter { return &wordWriter{wordKind: k, writer: w} }

// held allows for the output, which is smaller than the table.
func (w *wordWriter) held() int { return 2 * w.words.memory() }

// maxTextless is the most rows without a text that lie between two texts of a part. Each costs a length.
const maxTextless = 1 << 16

func (w *wordWriter) add(id uint32, r *written) {
	b := w.bagOf(r.row)
	defer b.release()
	if len(b.counts) == 0 {
		return
	}
	if id-w.first-uint32(len(w.words.lengths)) > maxTextless {
		w.flush()
	}
	if w.words.lists == nil {
		w.first = id
	}
	w.words.add(id-w.first, b)
}

func (w *wordWriter) flush() {
	t := &w.words
	if t.lists == nil {
		return
	}
	p := part{First: w.first, End: w.first + uint32(len(t.lengths)), Texts: new(t.totals)}
	words := slices.Sorted(maps.Keys(t.lists))
	guide := newGuideWriter(len(slices.MaxFunc(words, func(a, b string) int { return len(a) - len(b) })))
	var terms, lists, last, place []byte
	for _, word := range words {
		l, term, at := t.lists[word], []byte(word), len(lists)
		guide.add(term, len(terms), p.Count)
		terms, last, p.Count = appendSuffix(terms, last, term), term, p.Count+int(l.count)
		if l.count == 1 && l.peak[3] == 1 {
			terms = binary.AppendUvarint(terms, 2*uint64(l.last))
			continue
		}
		lists = l.appendBlocks(lists, t.lengths)
		place = binary.AppendUvarint(place[:0], uint64(at))
		terms = append(append(binary.AppendUvarint(terms, 2*uint64(l.count)+1), byte(len(place))), place...)
	}
	width := max(8, 1<<bits.Len(uint(bits.Len32(slices.Max(t.lengths)|1)-1)))
	p.Blobs = []blob{w.blob(terms), w.blob(append(lists, make([]byte, overread)...)), w.blob(appendBits(nil, t.lengths, width))}
	if t.totals.areLong() {
		p.Blobs = append(p.Blobs, w.blob(bytesOf(t.hashes)))
	}
	p.Guide = guide.finish(w.writer)
	w.parts, w.words = append(w.parts, p), wordTable{}
}

func (w *wordWriter) finish() []part {
	w.flush()
	return w.parts
}

func blocksFor(texts int) int { return (texts + blockTexts - 1) / blockTexts }

// appendBlocks appends the list in the form that it has in a file.
func (l *wordList) appendBlocks(dst []byte, lengths []uint32) []byte {
	var b block
	start, blocks := len(dst), blocksFor(int(l.count))
	if blocks == 1 {
		b.readListed(l.entries)
		return b.appendPacked(dst, 0)
	}
	dst = append(dst, make([]byte, blocks*headBytes)...)
	entries, from := l.entries, uint32(0)
	for i := range blocks {
		entries = b.readListed(entries)
		head := dst[start+i*headBytes:]
		binary.LittleEndian.PutUint32(head, b.ids[b.n-1])
		binary.LittleEndian.PutUint32(head[4:], uint32(len(dst)-start))
		for j, id := range b.ids[:b.n] {
			(*peak)(head[8:]).add(b.counts[j], lengths[id])
		}
		dst, from = b.appendPacked(dst, from), b.ids[b.n-1]+1
	}
	return dst
}

// storedList locates the list of a word in a file. If the offset "at" is 0, the list has no other text than "only".
type storedList struct {
	count int
	at    int64
	only  uint32
}

// list returns the list of the current term of an index of words.
func (r *termReader) list() storedList {
	if r.ids[1] == 0 {
		return storedList{count: 1, only: r.only}
	}
	at, _ := lengthAt(r.terms.bytes(r.ids[0], int(r.ids[1])), 0)
	return storedList{count: r.count, at: r.Blobs[1][0] + int64(at)}
}

// listOf returns the list of the one term in a span. It may be empty.
func (r *termReader) listOf(term span) storedList {
	if r.Guide.excludes(term) || !r.seek(term.low) || term.endsBefore(r.term()) {
		return storedList{}
	}
	return r.list()
}

// lengthReader reads the lengths of texts from a memtable, or from a part of a file.
type lengthReader struct {
	inMemory []uint32
	window
	of blob
	// size is the size of a length in the file. If it is 1, "short" holds the lengths from the id "first" on that were read last.
	size  int64
	short []byte
	first uint32
}

func (r *lengthReader) get(id uint32) uint32 {
	if i := int(id - r.first); uint(i) < uint(len(r.short)) {
		return uint32(r.short[i])
	}
	return r.fetch(id)
}

func (r *lengthReader) fetch(id uint32) uint32 {
	if r.inMemory != nil {
		return r.inMemory[id]
	}
	switch b := r.bytes(r.of[0]+int64(id)*r.size, int(r.size)); r.size {
	case 1:
		r.short, r.first = b, id
		return uint32(b[0])
	case 2:
		return uint32(binary.LittleEndian.Uint16(b))
	default:
		return binary.LittleEndian.Uint32(b)
	}
}
