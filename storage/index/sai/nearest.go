package sai

import (
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/index/vector"
)

// bestVectors implements Search.Nearest for vectors.
func (s *Search) bestVectors(k vectorKind, l *Leaders, rows Rows) (ok bool, err error) {
	s.vectors = vectorReaders.Get().(*vectorReader)
	defer s.vectors.release()
	return s.best(l, s.rankings(k, l.judge.(*vectorJudge).query), firstLimit(l.wanted), rows)
}

// firstLimit returns how many hits a search for the given number of vectors first takes from each ranking.
func firstLimit(wanted int) int { return 2*wanted + 4 }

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
		subset = vector.Where(func(at uint32) bool { return s.admits(chunks.At(positions[at])) })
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
	options := s.read.Table.AttachedOn(s.read.Nearest.Column, schema.TargetSimple).Options
	g, top, left := r.graph(options["optimize_for"]), vector.Top{Limit: limit}, int(end-first)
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
