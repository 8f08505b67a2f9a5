package sstable

import (
	"bytes"
	"encoding/binary"
	"sync"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/internal/prefetch"
)

// samples is an index summary in memory, together with the lookup structures that make searches in it fast.
type samples struct {
	summary
	// prefixes holds the token prefix of each sampled key if the partitioner is Murmur3, whose tokens consist of the prefix alone. For
	// other partitioners it is nil.
	prefixes []uint64
	guide    guide
}

// sampleOverhead is the most memory, in bytes, that one sample takes in the lookup structures, which are the list of token prefixes and
// the guide.
const sampleOverhead = 10

// summaryHead is the number of bytes in Summary.db before the offsets of the samples.
const summaryHead = 24

// openSummary finds the first and the last key, and loads the summary if there is room. If Summary.db is missing or
// damaged, it samples Index.db.
func (x *bigIndex) openSummary() error {
	r := x.r
	var err error
	if x.summarySums = r.sums; r.sums.of(CompSummary).size > 0 && r.budget != nil {
		err = x.openChecked(r.sums.of(CompSummary).size)
	} else {
		err = x.openWhole()
	}
	if !isDamage(err) {
		return err
	}
	s, err := x.resample(err)
	if err == nil {
		x.describe(&s.summary)
	}
	return err
}

// openWhole opens the index summary of an SSTable that may lack checksums for Summary.db. Such a file can be checked only by reading all
// of it. openWhole also computes checksums, against which later reads of the file are verified.
func (x *bigIndex) openWhole() error {
	r, name := x.r, x.r.desc.File(CompSummary)
	b, err := readSmall(r.fs, r.dir, name, maxSummary)
	if err != nil {
		return err
	}
	s, err := x.parseSamples(b)
	if err != nil {
		return err
	}
	if x.describe(&s.summary); r.budget != nil {
		x.summarySums = r.checksumsOf(CompSummary, b)
	}
	r.budget.declare(&x.samples.partState, s.bytesInMemory())
	x.samples.offer(r, s)
	return nil
}

// openChecked opens a summary whose file has checksums. If the summary is not loaded into memory now, it reads only the two ends of the
// file.
func (x *bigIndex) openChecked(size int64) error {
	r := x.r
	r.budget.declare(&x.samples.partState, size+(r.EstimatedKeys()/defaultInterval+1)*sampleOverhead)
	if !r.onDemand && r.budget.reserve(&x.samples.partState) {
		s, err := x.samples.load(r.budget, x.readSamples)
		if err == nil {
			x.describe(&s.summary)
		}
		return err
	}
	name := r.desc.File(CompSummary)
	f, err := r.fs.Open(r.path(name))
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // only read
	w := (&paged{f: f, name: name, length: size, step: indexPage}).window()
	c := w.at(0, summaryHead)
	c.i32() // the interval
	x.count, x.entriesEnd = int(c.i32()), summaryHead+c.i64()
	if c.err == nil && (x.count < 0 || x.entriesEnd > size || summaryHead+4*int64(x.count) > x.entriesEnd) {
		return corrupt(name, 4, "%d entries up to %d in a file of %d bytes", x.count, x.entriesEnd, size)
	}
	if w.again(); c.err != nil {
		return c.err
	}
	for n := 1; n > 0; n = w.again() {
		c := w.at(x.entriesEnd, n)
		x.firstKey, x.lastKey = bytes.Clone(c.take(c.count32(1))), bytes.Clone(c.take(c.count32(1)))
	}
	return w.c.err
}

// describe copies from a summary the facts that always stay in memory: its size, and the first and last key.
func (x *bigIndex) describe(s *summary) {
	x.count, x.entriesEnd = s.len(), int64(summaryHead+len(s.offsets)+len(s.bytes))
	x.firstKey, x.lastKey = bytes.Clone(s.first), bytes.Clone(s.last)
}

func (s *samples) bytesInMemory() int64 {
	return int64(len(s.offsets) + len(s.bytes) + 8*len(s.prefixes) + 4*len(s.guide.starts))
}

// readSamples reads all of Summary.db.
func (x *bigIndex) readSamples() (*samples, error) {
	r := x.r
	b, err := readSmall(checkedFS{r.place.FS, x.summarySums}, r.dir, r.desc.File(CompSummary), maxSummary)
	if err = x.checkedOr(err); err != nil {
		return nil, err
	}
	return x.parseSamples(b)
}

// checkedOr takes the error of a read of Summary.db, and normally returns it unchanged. If the read has succeeded but the file's checksums
// are lost, checkedOr returns a new error, because the read was not verified.
func (x *bigIndex) checkedOr(err error) error {
	if s := x.summarySums; err == nil && s != nil && s.lost.Load() {
		return corrupt(x.r.desc.File(CompSummary), 0, "its checksums are lost")
	}
	return err
}

func (x *bigIndex) parseSamples(b []byte) (*samples, error) {
	s, err := parseSummary(b, x.r.desc.File(CompSummary))
	if err != nil {
		return nil, err
	}
	return x.sorted(s)
}

// This method checks that the tokens and positions of the samples ascend, and prepares the samples for searches.
func (x *bigIndex) sorted(from *summary) (*samples, error) {
	s := &samples{summary: *from}
	if x.r.murmur {
		s.prefixes = make([]uint64, s.len())
	}
	last := int64(-1)
	for i := range s.len() {
		key, pos := s.entry(i)
		ordered := pos > last
		if x.r.murmur {
			s.prefixes[i] = x.r.order.token(key).Prefix
			ordered = ordered && (i == 0 || s.prefixes[i-1] <= s.prefixes[i])
		}
		if last = pos; !ordered || pos >= x.size {
			return nil, corrupt(x.r.desc.File(CompSummary), 0, "entry %d for position %d of %d bytes of %s is out of order", i, pos, x.size,
				x.name)
		}
	}
	s.guide = newGuide(s.prefixes)
	return s, nil
}

// resample rebuilds the summary from Index.db, and keeps it until the SSTable is closed. The given error says what is wrong with
// Summary.db.
func (x *bigIndex) resample(damage error) (*samples, error) {
	x.r.rebuilding.Lock()
	defer x.r.rebuilding.Unlock()
	if s := x.samples.value.Load(); s != nil {
		return s, nil
	}
	// First check that the files have not been replaced by another SSTable of the same name. After such a replacement, the summary would
	// seem damaged although it is not.
	if x.r.opened {
		if err := x.r.Unchanged(); err != nil {
			return nil, err
		}
	}
	taken, err := x.sample()
	if err == nil && (x.r.opened || !isMissing(damage)) {
		x.r.spoil(damage)
	}
	if err != nil {
		return nil, err
	}
	s, err := x.sorted(taken)
	if err == nil {
		x.samples.pin(x.r, s, s.bytesInMemory())
	}
	return s, err
}

// allSamples returns the whole summary, for a caller that reads the whole SSTable. If the summary has to be read from the disk, it is not
// kept in memory afterwards.
func (x *bigIndex) allSamples() (*samples, error) {
	if s := x.samples.value.Load(); s != nil {
		return s, nil
	}
	s, err := x.readSamples()
	if isDamage(err) {
		return x.resample(err)
	}
	return s, err
}

// stretch is the part of Index.db between two neighbouring samples of the summary. The stretch for a key that comes before all samples is
// empty.
type stretch struct {
	first    []byte // the key of the sample at pos
	pos, end int64
}

// stretchOf returns the part of Index.db that may contain the key k. That part begins at the last sample that is not after k. The
// parameter "room" is a buffer for that sample's key. If "sparing" is true, nothing is added to the cache.
func (x *bigIndex) stretchOf(k *sought, room *[]byte, sparing bool) (stretch, error) {
	s := x.samples.value.Load()
	if s != nil {
		x.samples.touch(x.r.budget)
	} else if s = x.samples.missed(x.r, x.readSamples); s == nil {
		found, err := x.searchFile(k, room, sparing)
		if err = x.checkedOr(err); !isDamage(err) {
			return found, err
		}
		if s, err = x.resample(err); err != nil {
			return stretch{}, err
		}
	}
	i := x.floor(s, k)
	if i < 0 {
		return stretch{}, nil
	}
	found := stretch{end: x.size}
	if found.first, found.pos = s.entry(i); i+1 < s.len() {
		_, found.end = s.entry(i + 1)
	}
	return found, nil
}

// This method reports whether the partition with the given token and key comes after k, which is a key or the position before a token.
func (r *Reader) follows(tok token.Token, key []byte, k *sought) bool {
	if k.beforeKeys {
		return tok.Compare(k.tok) >= 0
	}
	return r.order.compare(tok, key, k.tok, k.key) > 0
}

// nearSamples is the largest number of samples that a search prefetches all at once, because they fill only a few cache lines.
const nearSamples = 32

// floor returns the last sample that is not after the key, or -1.
func (x *bigIndex) floor(s *samples, k *sought) int {
	i, j := 0, s.len()
	if s.prefixes != nil {
		i, j = s.guide.around(k.tok.Prefix)
		if j-i <= nearSamples {
			prefetch.All(s.prefixes[i:j])
			prefetch.All(s.offsets[4*i : 4*j])
		}
	}
	for i < j {
		m := int(uint(i+j) / 2)
		behind := false
		if s.prefixes != nil && s.prefixes[m] != k.tok.Prefix {
			behind = s.prefixes[m] > k.tok.Prefix
		} else {
			sample, _ := s.entry(m)
			behind = x.r.follows(x.r.order.token(sample), sample, k)
		}
		if behind {
			j = m
		} else {
			i = m + 1
		}
	}
	return i - 1
}

// summaryWindows reads the two halves of Summary.db: the offsets of the samples, and the samples.
type summaryWindows struct{ offsets, entries window }

var summaryWindowPool = sync.Pool{New: func() any { return new(summaryWindows) }}

// guesses is the number of steps in which a search of Summary.db uses interpolation. Hashes are spread evenly, so the first guess nearly
// always hits the right page. If the keys have gaps and these steps do not suffice, the search continues as a binary search.
const guesses = 8

// searchFile implements stretchOf for a summary that is not in memory. It reads pages of Summary.db through the cache.
func (x *bigIndex) searchFile(k *sought, room *[]byte, sparing bool) (stretch, error) {
	pages, err := x.summaryPages()
	if err != nil {
		return stretch{}, err
	}
	w := summaryWindowPool.Get().(*summaryWindows)
	defer summaryWindowPool.Put(w)
	w.offsets.open(pages, 1)
	w.entries.open(pages, 1)
	w.offsets.sparing, w.entries.sparing = sparing, sparing
	found := stretch{pos: -1, end: x.size}
	// The variables low and high bound the token prefixes of the samples from i to j.
	low, high := x.r.firstToken.Prefix, x.r.lastToken.Prefix
	for i, j, step := 0, x.count, 0; i < j; step++ {
		m := int(uint(i+j) / 2)
		if at := k.tok.Prefix; x.r.murmur && step < guesses && low < high {
			m = min(i+int(float64(min(max(at, low), high)-low)/float64(high-low)*float64(j-i)), j-1)
		}
		key, pos, err := x.entryInFile(w, m)
		if err != nil {
			return stretch{}, err
		}
		if pos <= found.pos || pos >= found.end {
			return stretch{}, corrupt(pages.name, 0, "entry %d for position %d of %d bytes of %s is out of order", m, pos, x.size, x.name)
		}
		if tok := x.r.order.token(key); x.r.follows(tok, key, k) {
			j, high, found.end = m, tok.Prefix, pos
		} else {
			*room = append((*room)[:0], key...)
			i, low, found.first, found.pos = m+1, tok.Prefix, *room, pos
		}
	}
	if found.pos < 0 {
		return stretch{}, nil
	}
	return found, nil
}

// entryInFile reads the i-th sample from Summary.db: a key and its position in Index.db. The key is valid until w is used again.
func (x *bigIndex) entryInFile(w *summaryWindows, i int) (key []byte, pos int64, err error) {
	at := summaryHead + 4*int64(i)
	b, err := w.offsets.bytes(at, 8) // 8 bytes exist even at the last offset, because the samples follow
	if err != nil {
		return nil, 0, err
	}
	start, end := int64(0), x.entriesEnd
	if len(b) >= 8 {
		if start = summaryHead + int64(binary.LittleEndian.Uint32(b)); i+1 < x.count {
			end = summaryHead + int64(binary.LittleEndian.Uint32(b[4:]))
		}
	}
	size := int(end - start)
	if start > 0 && size >= 8 && end <= x.entriesEnd {
		if b, err = w.entries.bytes(start, size); err != nil {
			return nil, 0, err
		}
		if len(b) >= size {
			return b[:size-8], int64(binary.LittleEndian.Uint64(b[size-8:])), nil
		}
	}
	return nil, 0, corrupt(w.offsets.p.name, at, "entry %d cannot be at %d to %d", i, start, end)
}

// summaryPages returns Summary.db for reading in pages. It opens the file at the first call.
func (x *bigIndex) summaryPages() (*paged, error) {
	if p := x.summaryFile.Load(); p != nil {
		return p, nil
	}
	p, err := x.r.openPages(CompSummary, x.summarySums)
	if err != nil {
		return nil, err
	}
	if !x.summaryFile.CompareAndSwap(nil, p) {
		p.close()
	}
	return x.summaryFile.Load(), nil
}
