package sai

import (
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/index/vector"
	"github.com/helenusdb/helenus/storage/row"
)

const (
	// maxHits is the maximum number of hits that a ranked search takes from one memtable or file. If the search needs more, nearly all
	// hits are for overwritten values, and a scan is cheaper.
	maxHits = 1 << 15
	// tieRows limits how many extra rows a vector search reads because their scores tie with the last row of the result. Two scores count
	// as tied if their relative difference is within tieMargin. The statement later orders these rows by Cassandra's own arithmetic.
	tieRows, tieMargin = 32, 2e-6
	// A restriction that matches less than 1/siftShare of the rows is applied before the rows are scored.
	siftShare = 12
	// mostDue is the number of hits that a search takes at most before it reads their rows.
	mostDue = 16
)

// hit is a row that an index has ranked. Its score comes from the indexed value, which a later write may have replaced. It may also be just
// an upper bound (see vector.Graph.Estimate).
type hit struct {
	index.Entry
	score float32
}

// compareHits puts the higher score first, and orders equal scores by token and clustering.
func compareHits(t *schema.Table, a, b hit) int {
	if a.score != b.score {
		return cmp.Compare(b.score, a.score)
	}
	return index.Compare(t, a.Entry, b.Entry)
}

// ranking yields the hits of one memtable, or of a piece of an index file, the best first.
type ranking struct {
	// This function returns the best hits, up to "limit". The result "all" is true if there are no others.
	best  func(limit int) (hits []vector.Hit, all bool)
	entry func(at uint32) index.Entry
	file  *File // nil for a memtable

	limit int
	hits  []vector.Hit
	all   bool
	// floor, unless 0, says that the last search has left out the hits with this score or less.
	floor float32
	// first is the row of hits[0]. Its key is nil until it has been looked up.
	first index.Entry
}

// Rows gives a ranked search access to the table's rows.
type Rows struct {
	// Read returns a row's live data, or nil if the row does not meet the restrictions of the read.
	Read func(index.Entry) (*row.Row, error)
	// Announce is told of the rows that will be read next.
	Announce func([]index.Entry)
}

// rankingIndex returns the index that serves the read's Nearest clause. It returns nil unless every memtable and SSTable has that index.
func (s *Search) rankingIndex() *Index {
	def := s.read.Table.AttachedOn(s.read.Nearest.Column, schema.TargetSimple)
	if def == nil || s.err != nil {
		return nil
	}
	if x := match(s.sources.Indexes, def); x != nil && s.sources.Have(x) {
		return x
	}
	return nil
}

// Nearest offers the best rows of the read's ranking to the Leaders. For a ranking by words, call CountWords first. The result ok is false if
// the caller has to offer all matching rows instead.
func (s *Search) Nearest(l *Leaders, rows Rows) (ok bool, err error) {
	x := s.rankingIndex()
	if x == nil || !s.usable || s.read.After != nil {
		return false, nil
	}
	if k, ofVectors := x.kind.(vectorKind); ofVectors {
		s.use(x)
		s.siftFirst()
		return s.bestVectors(k, l, rows)
	}
	if s.words == nil || s.read.Narrow() || s.readsFew() && s.words.areShort(s.partitionRows()) {
		return false, nil
	}
	s.use(x)
	switch p := s.driver; {
	case p == nil || p.weight() > 4*l.wanted:
		s.siftFirst()
	case p.sifts() && !s.words.areShort(p.weight()):
		s.sift(p, s.rows())
	default: // reading so few rows costs less than reading the lists of the words
		return false, nil
	}
	return s.words.bestTexts(l, rows)
}

// best takes the best hit of all rankings, reads its row and scores the row's present value, until no hit can beat the rows so far. That
// misses no row, because a row's present value has a hit in one of the rankings. Each ranking is first asked for "least" hits.
func (s *Search) best(l *Leaders, rankings []*ranking, least int, rows Rows) (ok bool, err error) {
	l.ties = 0
	seen, due := map[[2]string]bool{}, make([]index.Entry, 0, min(l.wanted, mostDue))
	for ended := false; !ended; due = due[:0] {
		// As many rows as the list still lacks must be read anyway, so the disk can fetch them together.
		for !ended && len(due) < min(max(l.wanted-len(l.list), 1), mostDue) {
			h, more := s.nextHit(rankings, least)
			if s.err != nil || !more && slices.ContainsFunc(rankings, func(r *ranking) bool { return !r.all }) {
				return false, s.err
			}
			key := [2]string{string(h.Key), string(h.Clustering)}
			if ended = !more || l.areSafeFrom(h); !ended && !seen[key] {
				seen[key], due = true, append(due, h.Entry)
			}
		}
		if err := s.offerRows(l, due, rows); err != nil {
			return false, err
		}
	}
	return true, nil
}

// offerRows reads the rows of some hits, and offers the matching ones to the Leaders.
func (s *Search) offerRows(l *Leaders, due []index.Entry, rows Rows) error {
	rows.Announce(due)
	for _, e := range due {
		s.read.Notes.Candidates(1)
		r, err := rows.Read(e)
		if err = cmp.Or(err, s.paid.Take(2*(len(e.Key)+len(e.Clustering))+128)); err != nil {
			return err
		}
		if r != nil {
			l.Offer(e, r)
		}
	}
	return nil
}

// siftFirst turns the query's restrictions into Bloom filters if few rows satisfy the restrictions, so that fewer rows are scored.
// Otherwise the restrictions are tested only on the rows that are read.
func (s *Search) siftFirst() {
	if s.driver == nil || !s.driver.sifts() || s.read.Keys != nil || s.expected() > float64(s.rows()/siftShare+pageSize) {
		return
	}
	for _, p := range append([]*probe{s.driver}, s.others...) {
		s.sift(p, s.rows())
	}
}

// admits reports whether the row with a stored position lies in the read's range, and passes the Bloom filters.
func (s *Search) admits(position []byte) bool {
	if !s.sieves.pass(storedPrint(position)) {
		return false
	}
	p := stored(position)
	return !s.span.Before(p.Token, p.Key) && !s.span.Behind(p.Token, p.Key)
}

// nextHit returns the best remaining hit of all rankings. The result "more" is false when no hit is left, or when a ranking has reached
// maxHits.
func (s *Search) nextHit(rankings []*ranking, least int) (h hit, more bool) {
	var first *ranking
	for _, r := range rankings {
		if len(r.hits) == 0 && !r.all && r.floor == 0 {
			if r.limit >= maxHits {
				return h, false
			}
			// Search again with a higher limit. The new list repeats the earlier hits, which the caller skips. The list must still be read
			// from the start, because the wider search may have found better hits.
			r.limit = max(4*r.limit, least)
			s.guardIn(r.file, func() { r.hits, r.all = r.best(r.limit) })
		}
		if len(r.hits) > 0 && (first == nil || r.hits[0].Score > first.hits[0].Score ||
			r.hits[0].Score == first.hits[0].Score && compareHits(s.read.Table, s.firstHit(r), s.firstHit(first)) < 0) {
			first = r
		}
	}
	reached := false
	for _, r := range rankings {
		if r.floor > 0 && (first == nil || first.hits[0].Score <= r.floor) {
			r.hits, r.first, r.floor, reached = nil, index.Entry{}, 0, true
		}
	}
	if reached { // a hit that was left out may be the best one
		return s.nextHit(rankings, least)
	}
	if first == nil {
		return h, false
	}
	h = s.firstHit(first)
	first.hits, first.first = first.hits[1:], index.Entry{}
	return h, true
}

func (s *Search) firstHit(r *ranking) hit {
	if r.first.Key == nil {
		s.guardIn(r.file, func() { r.first = detach(r.entry(r.hits[0].At)) })
	}
	return hit{r.first, r.hits[0].Score}
}

func (s *Search) guardIn(f *File, work func()) {
	if f == nil {
		work()
	} else {
		s.guard(f, work)
	}
}
