package sstable

import (
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/internal/prefetch"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vfs"
)

// paged reads a file in pages that the cache can hold: the chunks of Data.db, or pieces of equal size of other files.
// It is safe for concurrent use.
type paged struct {
	f      vfs.File
	name   string
	length int64
	step   int64
	data   *dataFile    // nil for files other than Data.db
	cache  *cache.Cache // nil if pages are not cached
	id     uint64
	waits  *DiskWaits
	budget *Budget // nil for files other than Data.db
	// The flag "read" is true if the cache may hold pages of the file. While the flag is false, closing the file need not call
	// Cache.Forget, which walks the whole cache.
	read atomic.Bool
}

// indexPage is the page size of index files.
const indexPage = 4 << 10

// rawBuffers pools buffers for reading and decompressing.
var rawBuffers = sync.Pool{New: func() any { return new(rawReader) }}

// mostRun limits the bytes of one read of consecutive chunks.
const mostRun = 1 << 20

// load reads the i-th page into dst. If the following chunks will be needed too, the same disk read fetches them for the next calls.
func (w *window) load(dst []byte, i int64) ([]byte, error) {
	p := w.p
	if !p.read.Load() {
		p.read.Store(true)
	}
	if p.data == nil {
		w.meter.CountDiskRead()
		dst = grow(dst[:0], int(min(p.step, p.length-i*p.step)))
		return dst, p.waits.read(p.f, p.name, dst, i*p.step)
	}
	if w.run == nil {
		w.run = rawBuffers.Get().(*rawReader)
		w.run.reset(p.data, 0)
		if w.run.waits, w.run.meter = p.waits, w.meter; w.upkeep {
			w.run.f, w.run.waits = p.data.bulk, nil // its waits say nothing about those of clients
		}
	}
	if w.slicer != nil && (i*p.step >= w.expected || i < w.behind/p.step) {
		if w.behind, w.expected = w.slicer.expected(); w.slicer.reversed {
			w.readBehind(i)
		}
	}
	last := (min(max(w.until, w.expected), p.length, i*p.step+mostRun) - 1) / p.step
	if w.run.ahead = 0; last > i {
		w.run.ahead = p.data.storedBytes(int(i), int(last), &w.chunks)
	}
	dst, err := p.data.appendChunk(dst[:0], int(i), w.run, &w.chunks, w.chance >= 1 || rand.Float64() < w.chance)
	if last <= i && w.behind == 0 {
		w.endRun()
	}
	return dst, err
}

// readBehind fetches the chunks that a reversed read expects, if the i-th one is among them. After an error, each chunk is read alone, so
// that only the damage of a needed chunk is reported.
func (w *window) readBehind(i int64) {
	p := w.p
	first, last := w.behind/p.step, (min(w.expected, p.length)-1)/p.step
	if i <= first || i > last {
		return
	}
	at, err := p.data.storedAt(int(first), &w.chunks)
	if w.run.ahead, w.run.buf = p.data.storedBytes(int(first), int(last), &w.chunks), w.run.buf[:0]; err == nil {
		_, _ = w.run.bytes(at, 0)
	}
}

// endRun returns the buffer of stored chunks to its pool. A large buffer is dropped, because every small read could come to hold one.
func (w *window) endRun() {
	if w.run.f, w.run.meter = nil, nil; cap(w.run.buf) <= scanAhead {
		rawBuffers.Put(w.run)
	}
	w.run = nil
}

// heldPage is a page that a window holds.
type heldPage struct {
	b      []byte // empty if there is none
	number int64
}

// This method returns the i-th page, which must not be changed. The result "mine" is true if the page lies in the window's own buffer,
// which the window will reuse.
func (w *window) page(i int64) (b []byte, mine bool, err error) {
	p, own := w.p, &w.passing[i&1]
	if len(own.b) > 0 && own.number == i {
		return own.b, true, nil
	}
	if w.before.number == i && w.before.b != nil {
		w.before, w.latest = w.latest, w.before
	}
	if w.latest.number == i && w.latest.b != nil {
		return w.latest.b, false, nil
	}
	if b := p.cache.Page(p.id, i); b != nil {
		w.before, w.latest = w.latest, heldPage{b, i}
		return b, false, nil
	}
	if w.chunks.sparing = w.sparing; !w.sparing && (p.cache.Wants(p.id, i, p.step) || p.cache.MissedAgain(p.id, i)) {
		if b, err = w.load(nil, i); err == nil {
			p.cache.PutPage(p.id, i, b)
			w.before, w.latest = w.latest, heldPage{b, i}
		}
		return b, false, err
	}
	p.budget.noteStrain()
	own.number = i
	if own.b, err = w.load(own.b, i); err != nil {
		own.b, w.buf = nil, nil
	}
	return own.b, true, err
}

// rawReader reads the compressed content of Data.db with read-ahead. The bytes that it returns are valid until the next read.
type rawReader struct {
	f     vfs.File
	name  string
	size  int64
	ahead int64
	waits *DiskWaits // nil if reads are not timed
	meter *row.Meter // nil if reads are not counted
	buf   []byte
	base  int64
}

func (r *rawReader) reset(df *dataFile, ahead int64) {
	r.f, r.name, r.size, r.ahead, r.buf = df.f, df.name, df.size, ahead, r.buf[:0]
	if ahead >= leastBulkAhead {
		r.f = df.bulk
	}
}

// bytes returns n bytes from a position.
func (r *rawReader) bytes(off int64, n int) ([]byte, error) {
	if i := off - r.base; len(r.buf) == 0 || i < 0 || i+int64(n) > int64(len(r.buf)) {
		r.meter.CountDiskRead()
		want := max(int64(n), min(r.ahead, r.size-off))
		r.buf, r.base = grow(r.buf[:0], int(want)), off
		if err := r.waits.read(r.f, r.name, r.buf, off); err != nil {
			r.buf = r.buf[:0]
			return nil, err
		}
	}
	return r.buf[off-r.base:][:n], nil
}

// window gives access to a moving part of a file. If there is a cache, the window returns slices of cached pages, and copies only data
// that crosses a page boundary. Without a cache, it reads ahead into its own memory. It is not safe for concurrent use.
type window struct {
	p       *paged
	moving  bool // bypass the cache
	sparing bool // read from the cache, but add nothing to it
	upkeep  bool // leave the system's file cache as it is
	// chance is the probability that the checksum of a page is verified when the page is loaded.
	chance float64
	ahead  int64 // read-ahead without the cache, in bytes
	buf    []byte
	base   int64 // position of buf[0]
	mine   bool  // buf belongs to the window and changes when it moves
	own    []byte
	// This field holds the pages that the cache did not admit. There are two, because some data cross from one page to the next.
	passing [2]heldPage
	// These fields hold the last two pages that came from the cache. Two are kept because a search in an index often goes back and forth
	// between two pages.
	latest, before heldPage
	raw            rawReader
	// expected is the position up to which the reader expects to need the data, and until is the end of the current request. run
	// holds the stored chunks that were read ahead for those. slicer, unless it is nil, renews the expectation.
	expected, until int64
	// behind is the position down to which a reversed read expects to need the data, or 0.
	behind int64
	run    *rawReader
	slicer *slicer
	// chunks is the most recently used block of the chunks' offsets or checksums.
	chunks numberBlock
	c      cursor // the cursor returned by at
	start  int    // where the cursor began in its bytes
	// meter may be nil.
	meter *row.Meter
}

// scanAhead is the read-ahead for scans of whole SSTables, in bytes.
const scanAhead = 256 << 10

// open starts to read a file, with the cache if there is one.
func (w *window) open(p *paged, chance float64) {
	w.p, w.moving, w.chance, w.ahead = p, p.cache == nil, chance, 0
	w.buf, w.base, w.mine, w.raw.f = nil, 0, false, nil
	if w.expected, w.behind, w.slicer = 0, 0, nil; w.run != nil {
		w.endRun()
	}
	w.latest.b, w.before.b, w.chunks.of, w.chunks.b = nil, nil, nil, nil
	for i := range w.passing {
		w.passing[i].b = w.passing[i].b[:0]
	}
	w.c = cursor{file: p.name, data: p.data != nil, quiet: true}
}

// stream starts to read a file without the cache, with read-ahead.
func (w *window) stream(p *paged, ahead int64) {
	w.open(p, 1)
	w.moving, w.ahead = true, ahead
}

func (p *paged) window() *window {
	w := &window{}
	w.open(p, 1)
	return w
}

// lasts reports whether returned slices remain valid when the window moves.
func (w *window) lasts() bool { return !w.mine }

// bytes returns at least n bytes starting at pos, or all remaining bytes if the file ends sooner. The call invalidates earlier results,
// unless the method window.lasts returned true for them.
func (w *window) bytes(pos int64, n int) ([]byte, error) {
	if i := pos - w.base; i >= 0 && i < int64(len(w.buf)) {
		if b := w.buf[i:]; len(b) >= n || pos+int64(len(b)) == w.p.length {
			return b, nil
		}
	}
	if pos < 0 || pos > w.p.length {
		return nil, &CorruptError{File: w.p.name, Offset: pos, Data: w.p.data != nil, Reason: "position outside of the file"}
	}
	if pos == w.p.length {
		return nil, nil
	}
	end := w.p.length
	if int64(n) < w.p.length-pos {
		end = pos + int64(max(n, 1))
	}
	if w.moving {
		return w.move(pos, end)
	}
	w.until = end
	i := pos / w.p.step
	b, mine, err := w.page(i)
	if err != nil {
		return nil, err
	}
	w.buf, w.base, w.mine = b, i*w.p.step, mine
	if w.base+int64(len(b)) >= end {
		return b[pos-w.base:], nil
	}
	w.own = append(slices.Grow(w.own[:0], int(end-pos)), b[pos-w.base:]...)
	for i++; pos+int64(len(w.own)) < end; i++ {
		if b, _, err = w.page(i); err != nil {
			w.buf = nil
			return nil, err
		}
		// Copy only the requested bytes. The next call can then return the data after them directly from the cached page.
		w.own = append(w.own, b[:min(int64(len(b)), end-pos-int64(len(w.own)))]...)
	}
	w.buf, w.base, w.mine = w.own, pos, true
	return w.own, nil
}

// prefetch moves the window to pos, and prefetches up to n bytes from there into the processor's cache.
func (w *window) prefetch(pos, n int64) error {
	b, err := w.bytes(pos, 1)
	prefetch.All(b[:min(int64(len(b)), n)])
	return err
}

// move returns bytes that start at pos and reach at least to the given end offset.
func (w *window) move(pos, end int64) ([]byte, error) {
	w.mine = true
	if have := w.base + int64(len(w.buf)); pos < w.base || pos >= have {
		w.buf, w.base = w.own[:0], pos
		if w.p.data != nil {
			w.base = pos / w.p.step * w.p.step
		}
	} else if pos > w.base {
		w.buf = w.buf[:copy(w.buf, w.buf[pos-w.base:])]
		w.base = pos
	}
	for w.base+int64(len(w.buf)) < end {
		if err := w.more(end); err != nil {
			w.buf, w.own = nil, w.buf
			return nil, err
		}
	}
	w.own = w.buf
	return w.buf[pos-w.base:], nil
}

// trustedLength is how many bytes are allocated for a row before they have been read. A damaged file may state any length.
const trustedLength = 64 << 20

// makeRoom enlarges the buffer once for n more bytes. Growing it chunk by chunk would copy a large row once for each of its chunks.
func (w *window) makeRoom(n int64) {
	have := int64(len(w.buf))
	// The row may begin and end anywhere in a chunk, and the next row of this size should fit too.
	w.buf, w.own = append(make([]byte, 0, have+min(n, max(trustedLength, have))+2*w.p.step), w.buf...), nil
}

// more appends the next part of the file.
func (w *window) more(end int64) error {
	at := w.base + int64(len(w.buf))
	if df := w.p.data; df != nil {
		if w.raw.f == nil {
			w.raw.reset(df, w.ahead)
		}
		if end-at > w.p.step && int64(cap(w.buf)-len(w.buf)) < min(end-at, trustedLength/2) {
			w.makeRoom(end - at)
		}
		var err error
		w.chunks.sparing, w.raw.meter = w.sparing || w.ahead > 0, w.meter
		w.buf, err = df.appendChunk(w.buf, int(at/w.p.step), &w.raw, &w.chunks, w.chance >= 1 || rand.Float64() < w.chance)
		return err
	}
	w.meter.CountDiskRead()
	n := len(w.buf)
	w.buf = grow(w.buf, int(min(max(w.p.step, w.ahead, end-at), w.p.length-at)))
	if err := readFull(w.p.f, w.p.name, w.buf[n:], at); err != nil {
		w.buf = w.buf[:n]
		return err
	}
	return nil
}

// at returns a cursor that starts at pos. The cursor has at least n bytes, or all remaining bytes if the file ends sooner. Decode in a
// loop like the following, which repeats with more bytes if there were too few:
//
//	for n := 1; n > 0; n = w.again() {
//		c := w.at(pos, n)
//		...
//	}
//	if w.c.err != nil { ... }
func (w *window) at(pos int64, n int) *cursor {
	c := &w.c
	i := pos - w.base
	if have := int64(len(w.buf)) - i; i < 0 || have <= 0 || have < int64(n) && pos+have < w.p.length {
		_, err := w.bytes(pos, n)
		if err != nil || pos == w.p.length {
			c.b, c.i, c.base, c.err, w.start = nil, 0, pos, err, 0
			return c
		}
		i = pos - w.base
	}
	c.b, c.i, c.base, c.err, w.start = w.buf, int(i), w.base, nil, int(i)
	return c
}

// This method is called after decoding with the cursor from window.at. If the cursor had too few bytes, the method returns the number of
// bytes with which to repeat the decoding. Otherwise it returns 0, and any error of the cursor is final.
func (w *window) again() int {
	c := &w.c
	if c.err != errShort { //nolint:errorlint // it comes as it was made, and this is asked at every turn
		return 0
	}
	have := len(c.b) - w.start
	need := c.need - w.start
	if int64(need) > w.p.length-c.base-int64(w.start) || need <= have {
		c.err = c.tooShort()
		return 0
	}
	return max(need, min(2*have, have+1<<20))
}
