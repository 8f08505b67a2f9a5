package sai

import (
	"cmp"
	"container/heap"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/index/legacy"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// ErrDropped is returned by a search whose index was dropped while the search was running.
var ErrDropped = errors.New("the index was dropped")

// Sources holds the indexes of a table at one moment.
type Sources struct {
	Indexes     []*Index
	Partitioner token.Partitioner
	Memtables   []*Memtable
	// Files holds the index file of each SSTable that the read touches, or nil for an SSTable without one. The files are held open until
	// Release.
	Files []*File
	// Classic holds the classic indexes, which can serve the branches of an OR.
	Classic []*legacy.Index
	// Unflushed is set for a read of one partition, and counts its rows in the memtables.
	Unflushed int
}

// Release drops the references to the index files.
func (s *Sources) Release() {
	for _, f := range s.Files {
		f.Release()
	}
}

// Have reports whether every memtable and every SSTable in s has the index x.
func (s *Sources) Have(x *Index) bool {
	return !slices.ContainsFunc(s.Memtables, func(m *Memtable) bool { return !m.Has(x) }) &&
		!slices.ContainsFunc(s.Files, func(f *File) bool { return !f.Has(x) })
}

// haveTerms is Have for a lookup of terms, which can also use the files of an earlier version.
func (s *Sources) haveTerms(x *Index) bool {
	return sliceutil.All(s.Memtables, func(m *Memtable) bool { return m.Has(x) }) &&
		sliceutil.All(s.Files, func(f *File) bool { return f.Has(x) || f.Has(&Index{signature: x.former}) })
}

const (
	// pageSize is the largest number of candidates that one call of Search.Page returns.
	pageSize = 128
	// scanCost is the cost of testing one row in a scan, and candidateCost is the cost of reading one candidate. The unit is the cost of
	// reading one index entry.
	scanCost, candidateCost = 10, 200
)

// Search finds the candidate rows for a read, in order. The index lookup with the fewest entries yields the candidates. Each other lookup
// can become a Bloom filter that rejects candidates. The search builds such a filter once it has spent as much on reading candidates as
// the filter would cost. A Search is for one goroutine.
type Search struct {
	sources Sources
	read    *request.Read
	span    request.KeyRange
	start   index.Entry
	// windows holds, for each index file, the range of row ids that the read covers.
	windows [][2]uint32
	usable  bool
	// driver is the index lookup that yields the candidates, or nil if no lookup is worth its cost. The remaining lookups are in
	// Search.others, sorted by their number of entries.
	driver *probe
	others []*probe
	sieves sieves
	used   []*Index
	paid   ram.Tab

	cursors cursors
	last    index.Entry
	yielded int
	err     error
	// These are the readers for the term indexes and the vector indexes in index files. They are reused from one index part to the next.
	// The vector reader is nil until it is needed.
	terms   termReader
	vectors *vectorReader
	// vectorBytes is the memory that the read has been charged for the buffers of the vector reader.
	vectorBytes int
	// words is set once CountWords has succeeded.
	words *wordQuery
}

// NewSearch plans the index search for a read of a range or of one partition. The search takes over the references to index files that the
// given Sources holds. The caller must call Close.
func NewSearch(sources Sources, r *request.Read) *Search {
	s := row.New[Search](r.Scratch)
	s.sources, s.read, s.span, s.paid = sources, r, r.Range, r.Memory.Tab()
	if r.Keys != nil {
		b := request.KeyBound{Token: sources.Partitioner.Token(r.Keys[0]), Key: r.Keys[0], Inclusive: true}
		s.span = request.KeyRange{Start: b, End: b}
	}
	if b := s.span.Start; !b.Open {
		s.start = index.Entry{Token: b.Token, Key: b.Key}
	}
	if a := r.After; a != nil {
		s.start = index.Entry{Token: sources.Partitioner.Token(a.Key), Key: a.Key}
	}
	if slices.Contains(sources.Files, nil) {
		return s
	}
	s.findWindows()
	if s.readsFew() && r.Words() == nil { // a ranking by words also weighs the length of the texts
		return s
	}
	s.usable = true
	if probes := s.probesOf(r.Filter, false); len(probes) > 0 && s.err == nil {
		s.driver = probes[0]
		s.others = slices.DeleteFunc(probes[1:], func(p *probe) bool { return !p.sifts() || s.driver.index.ofPartition() })
	}
	return s
}

func (p *probe) weight() int {
	if p.index.ofPartition() && len(p.index.table.Clustering) > 0 {
		return p.count * 16
	}
	return p.count
}

// Close gives the search's memory back, and releases its files.
func (s *Search) Close() {
	s.paid.Close()
	s.sources.Release()
	s.sources.Files = nil
}

func (s *Search) guard(f *File, work func()) {
	if err := f.guard(work); s.err == nil {
		s.err = err
	}
}

// This method charges the growth of a buffer to the read's memory account. The parameter "size" is the buffer's new size, and *paid is the
// size that was charged so far.
func (s *Search) charge(paid *int, size int) {
	if size > *paid {
		s.err, *paid = cmp.Or(s.err, s.paid.Take(size-*paid)), size
	}
}

func (s *Search) findWindows() {
	s.windows = make([][2]uint32, len(s.sources.Files))
	for i, f := range s.sources.Files {
		s.guard(f, func() {
			rows, w := f.rowMap(), &s.windows[i]
			if w[1] = f.rowCount(); !s.span.Start.Open || s.read.After != nil {
				prefix := s.start.Token.Prefix
				if !s.span.Start.Open {
					prefix = max(prefix, s.span.Start.Token.Prefix)
				}
				w[0] = rows.search(prefix, func(e index.Entry) bool {
					return !s.span.Before(e.Token, e.Key) && index.Compare(s.read.Table, e, s.start) >= 0
				})
			}
			if !s.span.End.Open {
				w[1] = max(w[0], rows.search(s.span.End.Token.Prefix, func(e index.Entry) bool { return s.span.Behind(e.Token, e.Key) }))
			}
		})
	}
}

// partitionRows returns the most rows that a read of one partition can find.
func (s *Search) partitionRows() int {
	return s.sources.Unflushed + sliceutil.Sum(s.windows, func(w [2]uint32) int { return int(w[1] - w[0]) })
}

// readsFew reports whether the read has one partition, which is so small that reading it is faster than searching an index.
func (s *Search) readsFew() bool {
	return s.read.Keys != nil && (s.partitionRows() < pageSize || s.read.Narrow())
}

// count estimates how many index entries the lookup p finds in the memtables, and in those parts of the index files that the read covers.
func (s *Search) count(p *probe) {
	p.count += sliceutil.Sum(s.sources.Memtables, func(m *Memtable) int { return s.termMemory(m, p).count(p.spans) })
	for i, f := range s.sources.Files {
		parts, w := f.termParts(p.index), s.windows[i]
		s.guard(f, func() {
			for j := range parts {
				if x := &parts[j]; x.End > w[0] && x.First < w[1] {
					p.count += s.terms.open(f, x).entries(p.spans)
				}
			}
		})
	}
}

// termMemory returns a memtable's index for a probe. If the index has just been dropped, it fails the search and returns an empty index.
func (s *Search) termMemory(m *Memtable, p *probe) dictionary {
	if f := m.of(p.index); f != nil {
		return f.memory.(dictionary)
	}
	s.err = ErrDropped
	return &termMemory{termKind: termKind{p.index}}
}

// rows estimates how many rows the searched memtables and index parts have in total. It looks at the index of s.driver, the lookup that
// yields the candidates.
func (s *Search) rows() (n int) {
	for _, m := range s.sources.Memtables {
		entries, _ := s.termMemory(m, s.driver).size()
		n += entries
	}
	for i, f := range s.sources.Files {
		for _, x := range f.termParts(s.driver.index) {
			if w := s.windows[i]; x.End > w[0] && x.First < w[1] {
				n += int(x.End - x.First)
			}
		}
	}
	return n
}

// Worthwhile reports whether reading the candidates is likely to cost less than testing all rows.
func (s *Search) Worthwhile() bool {
	switch p, r := s.driver, s.read; {
	case p == nil || r.Reversed || s.readsFew():
		return false
	case p.hasClassic():
		return r.Keys == nil
	case r.Keys != nil && !p.spansOneTerm():
		return !p.index.ofPartition() && p.count < scanCost*s.partitionRows()
	case p.count <= 8*pageSize:
		return true
	case r.RowLimit > 0 && r.RowLimit <= 8*pageSize:
		// A scan with a small limit would end soon, unless all matches lie close together. So use the index only if it is clearly better.
		return p.spansOneTerm() && len(s.others) == 0 || p.count < s.rows()/2
	default:
		return s.expected() < float64(s.rows())*scanCost/candidateCost
	}
}

// FindsAtMost reports whether one lookup yields the candidates, and they are no more than so many single rows.
func (s *Search) FindsAtMost(rows int) bool {
	p := s.driver
	return p != nil && p.union == nil && len(s.others) == 0 && p.count <= rows && p.weight() == p.count
}

// expected estimates the number of candidates, on the assumption that the restricted columns are independent.
func (s *Search) expected() float64 {
	n, rows := float64(s.driver.count), float64(max(s.rows(), 1))
	for _, p := range s.others {
		n *= min(float64(p.count)/rows, 1)
	}
	return n
}

// spansOneTerm reports whether each lookup of a probe is for one term. A lookup of a word also has the empty term.
func (p *probe) spansOneTerm() bool {
	if p.union != nil {
		return sliceutil.All(p.union, (*probe).spansOneTerm)
	}
	return len(p.spans) == 1 && p.spans[0].isPoint() || p.index.Def.Ranks()
}

// OfPartition reports whether the candidates are partitions.
func (s *Search) OfPartition() bool { return s.driver.index.ofPartition() }

// Used returns the indexes that the search has used so far, in the order of their first use.
func (s *Search) Used() []*Index { return s.used }

func (s *Search) use(x *Index) {
	if Find(s.used, x.Def.Name) == nil {
		s.used = append(s.used, x)
	}
}

// sift builds a Bloom filter of the rows that the lookup p finds, and adds the filter to the search. The parameter "tested" is the number
// of rows that will be tested against the filter. A higher number needs a larger filter to keep false positives rare.
func (s *Search) sift(p *probe, tested int) {
	into := newSieve(max(p.count, tested/64))
	if s.err = cmp.Or(s.err, s.paid.Take(8*len(into.words))); s.err != nil {
		return
	}
	for _, p := range p.lookups() {
		for _, m := range s.sources.Memtables {
			s.termMemory(m, p).prints(p.spans, into)
		}
		for i, f := range s.sources.Files {
			s.guard(f, func() { s.terms.addPrints(f, p, s.windows[i][0], s.windows[i][1], into) })
		}
		s.use(p.index)
	}
	s.sieves = append(s.sieves, into)
}

func (s *Search) lastShard() int {
	if s.span.End.Open {
		return 1<<shardBits - 1
	}
	return shardOf(index.Entry{Token: s.span.End.Token})
}

// open creates a cursor over the candidates of each memtable and each index file.
func (s *Search) open() {
	p, t := s.driver, s.read.Table
	s.cursors = cursors{table: t, list: make([]head, 0, len(s.sources.Memtables)+len(s.sources.Files))}
	a := s.read.After
	if a != nil && a.Clustering != nil && !s.OfPartition() {
		s.start.Clustering = row.AppendValues(nil, a.Clustering)
		s.last = s.start
		s.findWindows()
	}
	for _, p := range p.lookups() {
		s.addCursors(p)
	}
	heap.Init(&s.cursors)
}

// cursorBytes is the memory of a cursor, without what it reads.
const cursorBytes = 2 << 10

func (s *Search) addCursors(p *probe) {
	if c := p.classic; c != nil {
		if s.start.Clustering != nil {
			c.load(s.start, true)
		}
		s.cursors.add(c)
		return
	}
	if s.driver.union != nil { // an OR may have many branches
		s.err = cmp.Or(s.err, s.paid.Take(cursorBytes*(len(s.sources.Memtables)+len(s.sources.Files))+min(2*p.count, 128<<10)))
	}
	if s.err != nil {
		return
	}
	for _, m := range s.sources.Memtables {
		s.cursors.add(s.termMemory(m, p).cursor(s, p.spans))
	}
	for i, f := range s.sources.Files {
		s.cursors.add(&fileCursor{rows: f.rowMap(), search: s, spans: p.spans, parts: f.termParts(p.index), at: s.windows[i][0], end: s.windows[i][1]})
	}
}

// Page appends the next candidates to dst. It appends nothing once all candidates have been returned. Call it only if Worthwhile is true.
// Some candidates may lie just outside of the read's range.
func (s *Search) Page(dst []index.Entry) ([]index.Entry, error) {
	size := pageSize
	if limit := s.read.RowLimit; limit > 0 {
		size = min(size, max(limit+1, s.yielded))
	}
	for _, p := range s.driver.lookups() {
		s.use(p.index)
	}
	for len(s.others) > 0 && s.others[0].count <= candidateCost*min(s.driver.count, s.yielded+size) {
		s.sift(s.others[0], s.driver.count)
		s.others = s.others[1:]
	}
	if s.cursors.table == nil {
		s.open()
	}
	for n := 0; n < size && len(s.cursors.list) > 0 && s.err == nil; s.cursors.advance() {
		e := s.cursors.list[0].at.Entry
		if s.OfPartition() {
			e.Clustering = nil
		}
		if s.span.Behind(e.Token, e.Key) {
			s.cursors.list = nil
			break
		}
		if s.last.Key == nil || !sameRow(s.read.Table, e, s.last) {
			dst, s.last = append(dst, e), e
			n, s.yielded = n+1, s.yielded+1
		}
	}
	return dst, s.err
}
