package attached

import (
	"cmp"
	"math"
	"slices"
	"sort"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/internal/index"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vector"
)

const (
	// maxHits is the maximum number of hits that a vector search takes from one memtable or file. If the search needs more, nearly all
	// hits are for overwritten vectors, and a scan is cheaper.
	maxHits = 1 << 15
	// tieRows limits how many extra rows a vector search reads because their scores tie with the last row of the result. Two scores count
	// as tied if their relative difference is within tieMargin. The statement later orders these rows by Cassandra's own arithmetic.
	tieRows, tieMargin = 32, 2e-6
	// A restriction that matches less than 1/siftShare of the rows is applied before the vectors are compared.
	siftShare = 12
)

// hit is a row that a vector index has found. Its score comes from the indexed vector, which a later write may have replaced. It
// may also be just an upper bound (see vector.Graph.Estimate).
type hit struct {
	index.Entry
	score float32
}

// ranking yields the vectors of one memtable, or of one part of an index file, starting with the vector most similar to the query.
type ranking struct {
	// This function returns up to "limit" vectors that are most similar to the query. The result "all" is true if there are no other
	// vectors.
	best  func(limit int) (hits []vector.Hit, all bool)
	entry func(at uint32) index.Entry
	file  *File // nil for a memtable

	limit int
	hits  []vector.Hit
	all   bool
}

// vectorIndex returns the vector index that serves the read's Nearest clause. It returns nil unless every memtable and SSTable of the
// search has that index.
func (s *Search) vectorIndex() *Index {
	def := s.read.Table.AttachedOn(s.read.Nearest.Column, schema.TargetSimple)
	if def == nil || s.err != nil || !s.usable || s.read.After != nil {
		return nil
	}
	x := match(s.sources.Indexes, def)
	if x == nil || !s.sources.Have(x) || len(s.read.Nearest.Query) != 4*def.Column.Type.Dim {
		return nil
	}
	return x
}

// Nearest returns the rows with the most similar vectors, in token order. An overwritten vector stays in its index, so Nearest scores each
// row again by the row's current vector. For that purpose the callback "read" returns a row's live data, or nil if the row does not match
// the query. The result ok is false if the caller has to compare all rows instead.
func (s *Search) Nearest(read func(index.Entry) (*row.Row, error)) (found []index.Entry, ok bool, err error) {
	x, wanted := s.vectorIndex(), s.read.Nearest.Limit
	if x == nil || wanted == 0 {
		return nil, false, nil
	}
	l := &leaders{vectorKind: vectorKind{x}, wanted: wanted, query: vector.AppendFloats(nil, s.read.Nearest.Query)}
	s.use(x)
	s.siftFirst()
	s.vectors = vectorReaders.Get().(*vectorReader)
	defer s.vectors.release()
	rankings, seen := s.rankings(l.vectorKind, l.query), map[[2]string]bool{}
	for {
		h, more := s.nextHit(rankings, wanted)
		if s.err != nil || !more && slices.ContainsFunc(rankings, func(r *ranking) bool { return !r.all }) {
			return nil, false, s.err
		}
		if !more || l.areSafeFrom(h.score) {
			return l.entries(), true, nil
		}
		key := [2]string{string(h.Key), string(h.Clustering)}
		if seen[key] {
			continue
		}
		seen[key] = true
		s.read.Notes.Candidates(1)
		r, err := read(h.Entry)
		if err = cmp.Or(err, s.paid.Take(2*(len(h.Key)+len(h.Clustering))+128)); err != nil {
			return nil, false, err
		}
		if r != nil {
			l.offer(h.Entry, r)
		}
	}
}

// leaders holds the rows that a vector search has found most similar so far, with the best row first. Each row is scored by its current
// vector.
type leaders struct {
	vectorKind
	wanted         int
	query, current []float32
	list           []hit
	ties           int
}

func (l *leaders) offer(e index.Entry, r *row.Row) {
	v := l.vectorOf(r)
	if v == nil || slices.ContainsFunc(l.list, func(h hit) bool { return sameRow(l.table, h.Entry, e) }) {
		return
	}
	l.current = vector.AppendFloats(l.current[:0], v)
	if score := l.newSet().Metric.Score(l.query, l.current); !math.IsNaN(float64(score)) {
		l.list = slices.Insert(l.list, sort.Search(len(l.list), func(i int) bool { return l.list[i].score < score }), hit{e, score})
		l.list = l.list[:min(len(l.list), l.wanted+tieRows)]
	}
}

// beats reports whether the best rows so far rule out a hit with the given score. That is so if the search already has enough rows, and
// each of them scores higher by more than tieMargin.
func (l *leaders) beats(score float32) bool {
	if len(l.list) < l.wanted {
		return false
	}
	last := l.list[l.wanted-1].score
	return score < last-tieMargin*float32(math.Abs(float64(last)))
}

// areSafeFrom reports whether the vector search can stop at a hit with the given score. It can stop if the score is too low to displace
// any of the best rows so far. It can also stop once more than tieRows tied hits have been read.
func (l *leaders) areSafeFrom(score float32) bool {
	if len(l.list) >= l.wanted && score <= l.list[l.wanted-1].score {
		l.ties++
	}
	return l.beats(score) || l.ties > tieRows && score <= l.list[l.wanted-1].score
}

// entries returns the best rows in token order. It may return more rows than the query asks for, because it includes the rows that tie
// with the last requested one.
func (l *leaders) entries() (list []index.Entry) {
	for _, h := range l.list {
		if !l.beats(h.score) {
			list = append(list, h.Entry)
		}
	}
	slices.SortFunc(list, func(a, b index.Entry) int { return index.Compare(l.table, a, b) })
	return list
}

// siftFirst turns the query's restrictions into Bloom filters if few rows satisfy the restrictions, so that fewer vectors are compared.
// Otherwise the restrictions are tested only on the rows that are read.
func (s *Search) siftFirst() {
	if s.driver == nil || s.driver.index.ofPartition() || s.read.Keys != nil || s.expected() > float64(s.rows()/siftShare+pageSize) {
		return
	}
	for _, p := range append([]*probe{s.driver}, s.others...) {
		s.sift(p, s.rows())
	}
}

// firstLimit returns how many hits a search for the given number of rows first takes from each ranking.
func firstLimit(wanted int) int { return 2*wanted + 4 }

// nextHit returns the best remaining hit of all rankings. The result "more" is false when no hit is left, or when a ranking has reached
// maxHits.
func (s *Search) nextHit(rankings []*ranking, wanted int) (h hit, more bool) {
	var first *ranking
	for _, r := range rankings {
		if len(r.hits) == 0 && !r.all {
			if r.limit >= maxHits {
				return h, false
			}
			// Search again with a higher limit. The new list repeats the earlier hits, which the caller skips. The list must still be read
			// from the start, because the wider search may have found better hits.
			r.limit = max(4*r.limit, firstLimit(wanted))
			s.guardIn(r.file, func() { r.hits, r.all = r.best(r.limit) })
		}
		if len(r.hits) > 0 && (first == nil || r.hits[0].Score > first.hits[0].Score) {
			first = r
		}
	}
	if first == nil {
		return h, false
	}
	s.guardIn(first.file, func() { h = hit{detach(first.entry(first.hits[0].At)), first.hits[0].Score} })
	first.hits = first.hits[1:]
	return h, true
}

func (s *Search) guardIn(f *File, work func()) {
	if f == nil {
		work()
	} else {
		s.guard(f, work)
	}
}

func (s *Search) rankings(k vectorKind, query []float32) (list []*ranking) {
	for _, m := range s.sources.Memtables {
		if f := m.of(k.Index); f != nil {
			list = append(list, s.rankMemory(f.memory.(*vectorMemory), query))
		} else {
			s.err = ErrDropped
		}
	}
	for i, f := range s.sources.Files {
		parts := f.Indexes[k.signature]
		for j := range parts {
			if w, p := s.windows[i], &parts[j]; p.End > w[0] && p.First < w[1] {
				list = append(list, s.rankPart(f, p, w, query))
			}
		}
	}
	return list
}

func (s *Search) rankMemory(m *vectorMemory, query []float32) *ranking {
	set, positions, chunks := m.view()
	entry := func(at uint32) index.Entry { return stored(chunks.At(positions[at])).Entry }
	var subset vector.Subset
	if !s.span.Start.Open || !s.span.End.Open || len(s.sieves) > 0 {
		subset = vector.Where(func(at uint32) bool {
			b := chunks.At(positions[at])
			if !s.sieves.pass(storedPrint(b)) {
				return false
			}
			p := stored(b)
			return !s.span.Before(p.Token, p.Key) && !s.span.Behind(p.Token, p.Key)
		})
	}
	return &ranking{entry: entry, best: func(limit int) ([]vector.Hit, bool) {
		top := vector.Top{Limit: limit}
		set.Scan(query, 0, uint32(len(positions)), subset, &top)
		return top.Hits(), len(top.Hits()) < limit
	}}
}

func (s *Search) rankPart(f *File, p *part, window [2]uint32, query []float32) *ranking {
	rows, ids := f.rowMap(), f.window(searching)
	entry := func(at uint32) index.Entry { return rows.entry(p.idOf(&ids, at)) }
	return &ranking{file: f, entry: entry, best: func(limit int) ([]vector.Hit, bool) {
		r := s.vectors
		r.open(f, p, searching)
		hits, all := s.bestOfPart(r, r.firstFrom(window[0]), r.firstFrom(window[1]), query, limit)
		if r.loaded {
			s.charge(&s.vectorBytes, r.memory())
		}
		return hits, all
	}}
}

// bestOfPart returns the most similar vectors among the positions [first, end) of an index part. The result "all" is true if no other
// vector qualifies. If most vectors satisfy the query's restrictions, bestOfPart searches the graph. Otherwise it compares the qualifying
// vectors one by one.
func (s *Search) bestOfPart(r *vectorReader, first, end uint32, query []float32, limit int) (hits []vector.Hit, all bool) {
	var subset vector.Subset
	g, top, left := r.graph(), vector.Top{Limit: limit}, int(end-first)
	if len(s.sieves) > 0 {
		subset, left = r.sifted(s.sieves), min(left, int(s.expected()))
	}
	// Codes are kept in memory only if the cache is too small for the part. Each hit's row is read and scored anyway, so the vectors need not
	// be read too. If the first hits do not settle the search, the codes may be too coarse, and the next round uses the vectors.
	if r.codes != nil && limit == firstLimit(s.read.Nearest.Limit) && g.Estimate(query, first, end, subset, &top) {
		return top.Hits(), len(top.Hits()) < limit
	}
	if subset == nil && g != nil && g.WidthFor(limit, left) > 0 && !isFew(left, r.set.Dim) {
		g.Search(query, g.WidthFor(limit, left), first, end, &top)
		if hits := top.Hits(); len(hits) >= limit/2 {
			return hits, false
		}
		top = vector.Top{Limit: limit}
	}
	if g != nil && g.Quantizer != nil && !isFew(left, r.set.Dim) && limit < left/8 {
		g.Sift(query, first, end, subset, &top)
	} else {
		r.set.Scan(query, first, end, subset, &top)
	}
	return top.Hits(), len(top.Hits()) < limit
}
