package sstable

import (
	"bytes"
	"encoding/binary"
	"sync/atomic"

	"github.com/helenusdb/helenus/internal/vint"
	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/row"
)

// bigIndex reads Index.db and Summary.db, the index of the big format. Source:
// org.apache.cassandra.io.sstable.format.big.
type bigIndex struct {
	r       *Reader
	pages   *paged
	name    string
	size    int64
	samples part[samples]
	// summaryFile is Summary.db, opened for reading in pages. It is nil until a search first finds that the samples are not in memory.
	summaryFile atomic.Pointer[paged]
	// summarySums holds the checksums that reads of Summary.db are checked against, or nil.
	summarySums *checksums
	// count is the number of samples in Summary.db. entriesEnd is the offset at which the samples end.
	count             int
	entriesEnd        int64
	firstKey, lastKey []byte
}

// indexStep is the number of bytes read at once when all of Index.db is read.
const indexStep = 64 << 10

func openBig(r *Reader) (partitionIndex, error) {
	x := &bigIndex{r: r}
	var err error
	if x.pages, err = r.openIndex(CompIndex); err != nil {
		return nil, err
	}
	x.name, x.size = x.pages.name, x.pages.length
	r.chunkMap.Plan(8*ceilDiv(r.data.length, r.mapStep()), x.size)
	if err := x.openSummary(); err != nil {
		x.close()
		return nil, err
	}
	return x, nil
}

func (x *bigIndex) close() {
	x.r.budget.withdraw(&x.samples)
	if p := x.summaryFile.Load(); p != nil {
		p.close()
	}
	x.pages.close()
}

func (x *bigIndex) memory() int64 {
	if s := x.samples.value.Load(); s != nil {
		return s.bytesInMemory()
	}
	return 0
}

func (x *bigIndex) ends() (first, last []byte) { return x.firstKey, x.lastKey }

// indexEntry is an entry of Index.db.
type indexEntry struct {
	key      []byte
	position int64
	// The fields "at" and "size" are the offset and the length of a wide partition's block index in Index.db. The length is 0 if the
	// partition has no block index.
	at, size int64
}

// read reads the entry at a position and returns the position of the next one. The key is valid until the window moves.
func (x *bigIndex) read(w *window, pos int64) (e indexEntry, next int64, err error) {
	for n := 1; n > 0; n = w.again() {
		c := w.at(pos, n)
		e.key = c.sbytes()
		e.position, e.size = int64(c.uvint()), int64(c.uvint())
		e.at = c.at()
	}
	if next = e.at; w.c.err != nil {
		return e, 0, w.c.err
	}
	if e.position < 0 || e.position >= x.r.data.length {
		return e, 0, corrupt(x.name, pos, "position %d is outside of the data", e.position)
	}
	if e.size < 0 || e.size > x.size-next {
		return e, 0, corrupt(x.name, pos, "a block index of %d bytes, but %d are left", e.size, x.size-next)
	}
	return e, next + e.size, nil
}

// defaultInterval is the default of min_index_interval.
const defaultInterval = 128

// sample creates a missing summary from Index.db.
func (x *bigIndex) sample() (*summary, error) {
	s := &summary{interval: defaultInterval, level: 128}
	w := &window{}
	w.stream(x.pages, indexStep)
	var starts []uint32
	n := 0
	for pos := int64(0); pos < x.size; n++ {
		e, next, err := x.read(w, pos)
		if err != nil {
			return nil, err
		}
		if n%s.interval == 0 {
			if int64(len(s.bytes)) > maxSummary {
				return nil, corrupt(x.name, pos, "the keys are too long for a summary")
			}
			starts = append(starts, uint32(len(s.bytes)))
			s.bytes = binary.LittleEndian.AppendUint64(append(s.bytes, e.key...), uint64(pos))
		}
		if n == 0 {
			s.first = append([]byte{}, e.key...)
		}
		s.last = append(s.last[:0], e.key...)
		pos = next
	}
	for _, o := range starts {
		s.offsets = binary.LittleEndian.AppendUint32(s.offsets, o+uint32(4*len(starts)))
	}
	return s, nil
}

// find implements partitionIndex. While it searches the entries between two samples of the summary, it compares keys only for equality.
// The order of the keys is checked by Reader.Verify.
func (x *bigIndex) find(f *Finder, k *sought) (cache.Entry, bool, error) {
	s, err := x.stretchOf(k, &f.path, f.iw.sparing)
	if err != nil || s.pos == s.end {
		return cache.Entry{}, false, err
	}
	first, pos, end := s.first, s.pos, s.end
	w := &f.iw
	w.open(x.pages, 1)
	if err := w.prefetch(pos, min(end-pos, indexPage)); err != nil {
		return cache.Entry{}, false, err
	}
	// The tables of classic indexes are not ordered by tokens, so they get no chunk map.
	if r := x.r; r.budget != nil && (!w.lasts() && !w.sparing || r.budget.opts.Restless) && r.order.partitioner != nil && r.chunkMap.part.value.Load() == nil {
		r.chunkMap.Missed(r.budget, r, x.buildMap)
	}
	for sample := true; pos < end; sample = false {
		if !sample {
			if pos = passEntries(w, pos, end, k.key); pos >= end {
				break
			}
		}
		e, next, err := x.read(w, pos)
		if err != nil {
			return cache.Entry{}, false, err
		}
		if sample && !bytes.Equal(e.key, first) {
			return cache.Entry{}, false, corrupt(x.name, pos, "%s has a different key here", x.r.desc.File(CompSummary))
		}
		if bytes.Equal(e.key, k.key) {
			found := entryOf(e.position)
			if e.size > 0 {
				found.Index, found.Size = e.at, e.size
			}
			return found, true, nil
		}
		pos = next
	}
	if pos != end {
		return cache.Entry{}, false, corrupt(x.name, pos, "%s has an entry at %d", x.r.desc.File(CompSummary), end)
	}
	return cache.Entry{}, false, nil
}

// passEntries skips Index.db entries without decoding them, and returns the position at which it stopped. It stops at the entry with the
// given key, at the given end offset, or at an entry that is not completely in the window.
func passEntries(w *window, pos, end int64, key []byte) int64 {
	i := pos - w.base
	if i < 0 || i > int64(len(w.buf)) || len(key) == 0 {
		return pos
	}
	last := key[len(key)-1] // compare the last byte first, because keys often begin alike
	for b := w.buf[i:]; pos < end && len(b) >= 2; {
		n := 2 + int(binary.BigEndian.Uint16(b))
		if len(b) < n+10 || b[n-1] == last && bytes.Equal(b[2:n], key) {
			break
		}
		n += vint.Size(b[n])
		if b[n] == 0 {
			n++
		} else if size, at := vint.At(b, n); holds(b, at, size) {
			n = at + int(size)
		} else {
			break
		}
		b, pos = b[n:], pos+int64(n)
	}
	return pos
}

// blocks implements partitionIndex.
func (x *bigIndex) blocks(f *Finder, v *Projection, e *cache.Entry) (blockIndex, error) {
	if e.Index == notIndexed {
		return nil, nil
	}
	if err := f.blocks.open(x, v, &f.iw, e); err != nil {
		return nil, err
	}
	return &f.blocks, nil
}

// promoted is the block index of a partition, read from Index.db block by block.
type promoted struct {
	x       *bigIndex
	v       *Projection
	w       *window
	head    int64 // length of the partition's key, deletion and static row
	del     row.Deletion
	n       int
	blocks  int64 // position of the blocks in Index.db
	offsets int64 // position of the blocks' offsets
	last    int   // the block decoded in block; -1 for none
	block   indexBlock
	// These fields cache the last search. The field "sought" is the position that was searched for, and "found" is the resulting block.
	// Before the first search, found.end is 0.
	found  block
	sought row.Cut
}

// indexBlock is the index entry of one block in a partition.
type indexBlock struct {
	first, last   Bound
	offset, width int64
	open          row.Deletion // range deletion that is open at the end of the block
}

// open reads the head of a partition's block index. p keeps using the window w afterwards, so the caller must not use w for anything else.
func (p *promoted) open(x *bigIndex, v *Projection, w *window, e *cache.Entry) error {
	*p = promoted{x: x, v: v, w: w, last: -1, block: p.block}
	w.open(x.pages, 1)
	for n := 1; n > 0; n = w.again() {
		c := w.at(e.Index, n)
		p.head = int64(c.uvint())
		p.del = readDeletion(c, x.r.desc.Version)
		p.n = int(min(c.uvint(), 1<<31-1))
		p.blocks = c.at()
	}
	if w.c.err != nil {
		return w.c.err
	}
	end := e.Index + e.Size
	p.offsets = end - 4*int64(p.n)
	// Reject a count of blocks that cannot fit. Each block takes at least nine bytes: five for its entry and four for its offset.
	if p.n <= 0 || int64(p.n)*9 > end-p.blocks || p.head <= 0 || p.head > x.r.data.length-e.Position {
		return corrupt(x.name, e.Index, "%d blocks in %d bytes", p.n, e.Size)
	}
	return nil
}

// The widths of blocks are stored relative to widthBase.
const widthBase = 64 << 10

// read decodes a block, which is valid until the next call.
func (p *promoted) read(i int) (*indexBlock, error) {
	if p.last == i {
		return &p.block, nil
	}
	var off uint32
	for n := 4; n > 0; n = p.w.again() {
		off = p.w.at(p.offsets+4*int64(i), n).u32()
	}
	if p.w.c.err != nil {
		return nil, p.w.c.err
	}
	at := p.blocks + int64(off)
	if at >= p.offsets {
		return nil, corrupt(p.x.name, p.offsets+4*int64(i), "block %d cannot be at %d", i, off)
	}
	b, end := &p.block, int64(0)
	p.last = -1
	for n := 1; n > 0; n = p.w.again() {
		c := p.w.at(at, n)
		b.first, b.last = parseBound(c, b.first.Values[:0], p.v.values), parseBound(c, b.last.Values[:0], p.v.values)
		b.offset, b.width = int64(c.uvint()), c.svint()+widthBase
		switch open := c.u8(); open {
		case 0:
			b.open = row.Live
		case 1:
			b.open = readDeletion(c, p.x.r.desc.Version)
		default:
			c.fail("%d does not say whether a deletion is open", open)
		}
		end = c.at()
	}
	if p.w.c.err != nil {
		return nil, p.w.c.err
	}
	if end > p.offsets || b.offset < p.head || b.width <= 0 || b.offset > p.x.r.data.length || b.width > p.x.r.data.length-b.offset {
		return nil, corrupt(p.x.name, at, "block %d cannot be at %d of its partition with %d bytes", i, b.offset, b.width)
	}
	if !p.w.lasts() {
		cloneValues(b.first.Values)
		cloneValues(b.last.Values)
	}
	p.last = i
	return b, nil
}

// cloneValues replaces the values by copies.
func cloneValues(values [][]byte) {
	for i, v := range values {
		if v != nil {
			values[i] = append([]byte{}, v...)
		}
	}
}

// at returns the i-th block.
func (p *promoted) at(i int) (block, error) {
	k := block{number: i, first: i == 0, last: i == p.n-1, open: row.Live}
	if i > 0 {
		b, err := p.read(i - 1)
		if err != nil {
			return k, err
		}
		k.open = b.open
	}
	b, err := p.read(i)
	if err != nil {
		return k, err
	}
	k.start, k.end = b.offset, b.offset+b.width
	return k, nil
}

func (p *promoted) floor(cut row.Cut) (block, error) {
	i, j := 0, p.n
	// Continue from the result of the last search if possible, because the slices of a read ascend, and often lie close together.
	onward := p.found.end > 0 && p.v.compare(p.sought.Values, side(p.sought), cut.Values, side(cut)) <= 0
	if onward {
		i = p.found.number + 1
	}
	for try := 0; i < j; try++ {
		m := int(uint(i+j) / 2)
		if onward && try < 2 {
			m = i
		}
		b, err := p.read(m)
		if err != nil {
			return block{}, err
		}
		if p.v.compare(b.first.Values, b.first.Kind.side(), cut.Values, side(cut)) > 0 {
			j = m
		} else {
			i = m + 1
		}
	}
	var err error
	if p.sought = cut; !onward || i-1 != p.found.number {
		p.found, err = p.at(max(i-1, 0))
	}
	return p.found, err
}

func (p *promoted) before(b *block) (block, error) { return p.at(max(b.number-1, 0)) }
