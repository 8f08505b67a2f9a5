package sai

import (
	"fmt"
	"hash/crc32"
	"slices"
	"sync/atomic"

	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// pageBytes is the size of a page: the unit that is read, checked and cached.
	pageBytes = 4 << 10
	// maxRun is the maximum number of pages in one disk read.
	maxRun = 64
	// The cache holds vectors and graphs in sheets, which are runs of sheetPages pages. A search looks up thousands of scattered items.
	// With fewer and larger cache entries, fewer of these lookups miss the processor's cache.
	sheetPages = 8
	sheetBytes = sheetPages * pageBytes
	// These are the keys under which a file's data is cached. The n-th page has the key n. The n-th sheet (a run of sheetPages pages) has
	// the key firstSheet+n. The n-th page of checksums has the key -1-n.
	firstSheet = 1 << 60
	// Checksums are read in pages too, with sumsPerPage in each. A blob holds at most sumsPerBlob checksums, so that a writer need not
	// keep many in memory.
	sumsPerPage, sumsPerBlob = pageBytes / 4, 16 * sumsPerPage
)

// pageSums says where the checksums of a file's pages are stored. The checksums need no checksum of their own, because a damaged one makes
// the check of its page fail.
type pageSums struct {
	// Length is the number of bytes that the pages cover. It leaves out the last blob of checksums, and the directory.
	Length int64
	// Seed is the initial value for the CRC-32C of each page. Each file gets a random seed, so that a page of another index file cannot
	// pass as a page of this one.
	Seed  uint32
	Blobs []blob
}

// pages is a file that is read through the node's cache. It is safe for concurrent use. The file is not memory-mapped, because a goroutine
// that waits in a page fault keeps its processor, and a few cold searches would then stop all requests.
type pages struct {
	in    *vfs.Handle
	name  string
	cache *cache.Cache
	// id identifies the file in the cache.
	id    uint64
	waits *sstable.DiskWaits
	// hot is nil until a search has missed a full cache, which is reported to the function "missed".
	hot    atomic.Pointer[hotBlobs]
	missed func(offset int64)
	budget *sstable.Budget
	pageSums
	// taken holds the checksums of all pages, for a file that stores no page checksums itself. The checksums were computed when the whole
	// file was verified.
	taken []uint32
}

// stretch is a run of bytes from an index file, together with the file offset at which the run begins. The checksums of these bytes have
// been verified.
type stretch struct {
	base int64
	b    []byte
}

// This method returns the bytes from the given file offset to the end of the stretch. It returns nil if the offset lies outside the
// stretch.
func (s *stretch) from(at int64) []byte {
	if i := uint64(at - s.base); i < uint64(len(s.b)) {
		return s.b[i:]
	}
	return nil
}

// use is the access pattern of a window. It decides which pages the window puts into the cache.
type use uint8

const (
	// searching is the access pattern for searches. It caches the pages that are needed, because a search comes back to them. A page that
	// was only read ahead is cached only if the cache would admit it.
	searching use = iota
	// scanning is the access pattern for vectors and graphs. It reads and caches a whole sheet (a run of sheetPages pages) if the cache
	// would admit the sheet, and otherwise reads single pages.
	scanning
	// sampling is the access pattern for scattered items. It caches pages as the "scanning" pattern does, but does not read ahead.
	sampling
	// building is the access pattern for index builds. It bypasses the cache, and its reads do not count as disk waits of requests.
	building
)

// window reads a file at any position. It remembers the last page, and reads ahead after consecutive pages were missing from the cache.
// The bytes that it returns are valid until its next call. A window is for one goroutine.
type window struct {
	*pages
	use use
	// The field "last" is the data that was accessed most recently: a cached page, or the pages of the last disk read. The field "joined"
	// is a copy of bytes that cross a page boundary.
	last, joined stretch
	run          []byte
	// The field "next" is the number of the page that follows the last disk read. The field "ahead" is the number of pages that this read
	// covered.
	next, ahead int64
	// sums has the checksums of the pages from firstSum on.
	sums     []uint32
	firstSum int64
}

// open points the window at a file. It keeps its buffers.
func (w *window) open(p *pages, u use) {
	*w = window{pages: p, use: u, run: w.run[:0], joined: stretch{b: w.joined.b[:0]}}
}

// bytes returns at least n bytes, starting at the given file offset. It panics if the bytes are damaged, so call it only within
// File.guard.
func (w *window) bytes(at int64, n int) []byte {
	if b := w.last.from(at); len(b) >= n {
		return b
	}
	return must(w.read(at, n, at+int64(n)))
}

// expect loads n bytes at a position with one read from the disk. Call it before accessing these bytes in random order.
func (w *window) expect(at int64, n int) { must(w.read(at, 1, at+int64(n))) }

// uint32 returns the i-th number of a blob.
func (w *window) uint32(of blob, i uint32) uint32 {
	return numbers[uint32](w.bytes(of[0]+4*int64(i), 4))[0]
}

func must(b []byte, err error) []byte {
	if err != nil {
		panic(err)
	}
	return b
}

// read returns at least n bytes, starting at the file offset "at". If the bytes are not cached, it reads from the disk, up to the offset
// "until". If "until" is 0, the disk is never read, and the result is nil for bytes that are not cached.
func (w *window) read(at int64, n int, until int64) ([]byte, error) {
	if at < 0 || n < 0 || int64(n) > w.Length-at {
		return nil, fmt.Errorf("%d bytes at %d lie outside of the file", n, at)
	}
	b := w.joined.from(at)
	if len(b) >= n {
		return b, nil
	}
	var err error
	if b == nil {
		if b, err = w.piece(at, until); b == nil || len(b) >= n {
			return b, err
		}
	}
	for w.joined = (stretch{at, append(slices.Grow(w.joined.b[:0], n), b...)}); len(w.joined.b) < n; {
		if b, err = w.piece(at+int64(len(w.joined.b)), until); b == nil {
			return nil, err
		}
		w.joined.b = append(w.joined.b, b[:min(len(b), n-len(w.joined.b))]...)
	}
	return w.joined.b, nil
}

// piece returns the bytes from a position to the end of its page, or of a run of pages.
func (w *window) piece(at, until int64) ([]byte, error) {
	if b := w.last.from(at); b != nil {
		return b, nil
	}
	if kept := w.keptAt(at); kept != nil {
		w.last = *kept
		return w.last.from(at), nil
	}
	page := at / pageBytes
	switch w.use {
	case searching:
		if b := w.cache.Page(w.id, page); b != nil {
			w.last = stretch{page * pageBytes, b}
			return w.last.from(at), nil
		}
	case scanning, sampling:
		b, err := w.sheet(at/sheetBytes, until > 0)
		if err != nil {
			return nil, err
		}
		if b != nil {
			w.last = stretch{at / sheetBytes * sheetBytes, b}
			return w.last.from(at), nil
		}
	}
	if until == 0 {
		return nil, nil
	}
	if w.budget != nil && w.use != building && !w.cache.Wants(w.id, page, sheetBytes) {
		w.missed(at)
	}
	if err := w.load(page, (min(until, w.Length)-1)/pageBytes-page+1); err != nil {
		return nil, err
	}
	return w.last.from(at), nil
}

// sheet returns the n-th sheet (a run of sheetPages pages) from the cache, or nil. If mayRead is set, it reads a missing sheet from the
// disk, provided that the cache would admit it.
func (w *window) sheet(n int64, mayRead bool) ([]byte, error) {
	if b := w.cache.Page(w.id, firstSheet+n); b != nil || !mayRead || !w.cache.Wants(w.id, firstSheet+n, sheetBytes) {
		return b, nil
	}
	b := alignedBytes(int(min(sheetBytes, w.Length-n*sheetBytes)))
	if err := w.readPages(b, n*sheetPages); err != nil {
		return nil, err
	}
	w.cache.PutPage(w.id, firstSheet+n, b)
	return b, nil
}

// load reads consecutive pages and verifies their checksums. The parameter "first" is the number of the first page, and "needed" is the
// count of pages. load also reads ahead if the window is moving through the file in order.
func (w *window) load(first, needed int64) error {
	inOrder := w.ahead > 0 && first == w.next && w.use != sampling
	if w.ahead *= 2; !inOrder {
		w.ahead = 1
	}
	w.ahead = min(max(w.ahead, needed), maxRun)
	base := first * pageBytes
	size := int(min(w.ahead*pageBytes, w.Length-base))
	w.next, w.last, w.run = first+w.ahead, stretch{}, slices.Grow(w.run[:0], size)[:size]
	if err := w.readPages(w.run, first); err != nil {
		return err
	}
	if w.last = (stretch{base, w.run}); w.cache != nil {
		w.offerRun()
	}
	return nil
}

// offerRun puts the pages that were just read into the cache, if the window's access pattern allows it.
func (w *window) offerRun() {
	unit, first := int64(pageBytes), int64(0)
	switch w.use {
	case searching:
	case scanning:
		unit, first = sheetBytes, firstSheet
	default:
		return
	}
	end := w.last.base + int64(len(w.run))
	for n := (w.last.base + unit - 1) / unit; n*unit < end && min((n+1)*unit, w.Length) <= end; n++ {
		if w.use == searching && w.ahead <= 2 || w.cache.Wants(w.id, first+n, unit) {
			b := alignedBytes(int(min(unit, end-n*unit)))
			copy(b, w.last.from(n*unit))
			w.cache.PutPage(w.id, first+n, b)
		}
	}
}

// alignedBytes allocates n bytes at an address that is aligned for every numeric type.
func alignedBytes(n int) []byte { return make([]byte, n, (n+15)&^15) }

// readPages fills p with consecutive pages, starting at the given page number, and verifies their checksums.
func (w *window) readPages(p []byte, page int64) error {
	if err := w.readAt(p, page*pageBytes); err != nil {
		return err
	}
	for b := range slices.Chunk(p, pageBytes) {
		sum, err := w.sumOf(page)
		if err != nil {
			return err
		}
		if crc32.Update(w.Seed, castagnoli, b) != sum {
			return fmt.Errorf("the page at %d does not match its checksum", page*pageBytes)
		}
		page++
	}
	return nil
}

func (w *window) readAt(p []byte, at int64) error {
	waits := w.waits
	if w.use == building {
		waits = nil
	}
	return waits.ReadAt(w.in, w.name, p, at)
}

// sumOf returns the checksum of a page.
func (w *window) sumOf(page int64) (uint32, error) {
	if w.taken != nil {
		return w.taken[page], nil
	}
	if i := uint64(page - w.firstSum); i < uint64(len(w.sums)) {
		return w.sums[i], nil
	}
	c, key := w.cache, -1-page/sumsPerPage
	if w.use == building {
		c = nil
	}
	first, b := page-page%sumsPerPage, c.Page(w.id, key)
	if b == nil {
		of, skip := w.Blobs[page/sumsPerBlob], 4*(first%sumsPerBlob)
		b = make([]byte, min(pageBytes, of[1]-skip))
		if err := w.readAt(b, of[0]+skip); err != nil {
			return 0, err
		}
		c.PutPage(w.id, key, b)
	}
	w.sums, w.firstSum = numbers[uint32](b), first
	return w.sums[page-first], nil
}

// summer computes a checksum for each page of a file. It must be given the file's bytes in order, from the beginning.
type summer struct {
	seed uint32
	// sums holds the checksums of the complete pages. For the page in progress, summer.open is the running checksum, and summer.filled is
	// the number of bytes so far.
	sums   []uint32
	open   uint32
	filled int
}

func (s *summer) add(b []byte) {
	for len(b) > 0 {
		if s.filled == 0 {
			s.open = s.seed
		}
		n := min(len(b), pageBytes-s.filled)
		s.open, s.filled, b = crc32.Update(s.open, castagnoli, b[:n]), s.filled+n, b[n:]
		if s.filled == pageBytes {
			s.endPage()
		}
	}
}

// endPage finishes the checksum of the page in progress, if there is one. Only the last page of a file may be shorter than a full page.
func (s *summer) endPage() {
	if s.filled > 0 {
		s.sums, s.filled = append(s.sums, s.open), 0
	}
}
