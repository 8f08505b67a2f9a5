package attached

import (
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/internal/index"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/vector"
)

// wordQuery is a ranking by words, after its terms have been looked up in all memtables and files.
type wordQuery struct {
	*Search
	*wordSearch
	// terms has a span for each word, and then one for the empty term (see maxDifferent). The lists of views and parts have the same order.
	terms []span
	views []*wordView
	// parts has an element for each file.
	parts [][]wordPart
	// step lets other requests run, and fails when the read's time is over.
	step    func() error
	charged int
}

type wordPart struct {
	*part
	lists []storedList
}

// TextLeaders returns the empty result of a read that ranks by words. The statistics must have been reported.
func TextLeaders(def *schema.Index, r *request.Read) *Leaders {
	k, scorer := wordKind{&Index{Def: def}}, r.Words().Scorer(def.Analysis)
	return &Leaders{table: r.Table, wanted: r.Nearest.Limit, weights: scorer.Weights, score: func(x *row.Row) (float32, bool) {
		score := scorer.Score(k.textOf(x))
		return score, score > 0
	}}
}

// CountWords reports the statistics for the read's words. They cover all sources, because only then can scores from different sources be
// compared. It returns false if a source has no usable index.
func (s *Search) CountWords(step func() error) bool {
	x, words := s.rankingIndex(), s.read.Words()
	if x == nil {
		return false
	}
	q, sum := &wordQuery{Search: s, step: step}, words.NewStatistics()
	q.terms = append(sliceutil.Map(words.List, func(word []byte) span { return only([]byte(termOfWord(string(word)))) }), only(nil))
	count := func(t textTotals, having func(word int) int) {
		sum.Texts, sum.Length = sum.Texts+float64(t.Count), sum.Length+float64(t.Length)
		for i := range sum.Having {
			sum.Having[i] += float64(having(i))
		}
		s.err = cmp.Or(s.err, s.paid.Take(48*len(q.terms)), step())
	}
	for _, m := range s.sources.Memtables {
		f := m.of(x)
		if f == nil {
			return false
		}
		v := f.memory.(*wordMemory).view(q.terms)
		q.views = append(q.views, v)
		count(v.totals, func(i int) int { return int(v.lists[i].count) })
	}
	q.parts = make([][]wordPart, len(s.sources.Files))
	for i, f := range s.sources.Files {
		s.guard(f, func() {
			for j, parts := 0, f.Indexes[x.signature]; j < len(parts) && s.err == nil; j++ {
				p := wordPart{&parts[j], sliceutil.Map(q.terms, s.terms.open(f, &parts[j]).listOf)}
				q.parts[i] = append(q.parts[i], p)
				count(*p.Texts, func(i int) int { return p.lists[i].count })
			}
		})
	}
	if s.err == nil {
		s.words = q
		words.Report(sum)
	}
	return s.err == nil
}

// bestTexts implements Search.Nearest for words.
func (q *wordQuery) bestTexts(x *Index, rows Rows) (found []index.Entry, ok bool, err error) {
	l := TextLeaders(x.Def, q.read)
	q.wordSearch = newWordSearch(l.weights, q.read.Words().All)
	defer q.release()
	list := sliceutil.Map(q.views, q.rankView)
	for i, f := range q.sources.Files {
		list = append(list, q.rankFile(f, q.parts[i], q.windows[i]))
	}
	// The scores of the index are exact, so the hits beyond the wanted ones only replace overwritten texts.
	return q.best(l, list, l.wanted+l.wanted/4+2, rows)
}

// unknownPoints puts a text first whose words are not in the index.
const unknownPoints = 1 << 62

// bestOf returns a function for ranking.best. The callback "search" must pass texts to the function that it gets. "before" orders texts with
// equal scores, and is nil if they come in that order.
func (q *wordQuery) bestOf(before func(a, b uint32) int, search func(offer func(scored))) func(int) ([]vector.Hit, bool) {
	return func(limit int) ([]vector.Hit, bool) {
		if q.err = cmp.Or(q.err, q.paid.Take(32*limit)); q.err != nil {
			return nil, false
		}
		top := make([]scored, 0, limit+limit/4+1)
		trim := func() {
			slices.SortFunc(top, func(a, b scored) int {
				if c := cmp.Compare(b.points.Score(), a.points.Score()); c != 0 || before == nil {
					return cmp.Or(c, cmp.Compare(a.id, b.id))
				}
				return before(a.id, b.id)
			})
			top = top[:min(len(top), limit)]
		}
		q.floor = 0
		search(func(x scored) {
			if top = append(top, x); len(top) < cap(top) {
				return
			}
			trim()
			if q.floor = top[limit-1].points; before != nil { // a later text may win a tie, even with a few points less
				q.floor -= q.floor>>22 + 1
			}
		})
		trim()
		return sliceutil.Map(top, func(x scored) vector.Hit { return vector.Hit{At: x.id, Score: x.points.Score()} }), len(top) < limit
	}
}

// run searches the ids [from, end). The callback "open" points a postings at the list of the i-th term.
func (q *wordQuery) run(from, end uint32, open func(p *postings, i int)) {
	open(&q.lists[0], len(q.lists))
	for id := q.lists[0].seek(from); id < end; id = q.lists[0].seek(id + 1) {
		q.take(id, unknownPoints)
	}
	for i := range q.lists {
		open(&q.lists[i], i)
	}
	for ; from < end && q.err == nil; from += stride {
		q.score(from, min(from+stride, end))
		q.charge(&q.charged, q.memory())
		q.err = cmp.Or(q.err, q.step())
	}
	blocks := sliceutil.Sum(q.sorted, func(p *postings) int { return blocksFor(p.total) })
	q.read.Notes.Blocks(blocks, sliceutil.Sum(q.sorted, func(p *postings) int { return p.read }))
}

func (q *wordQuery) rankView(v *wordView) *ranking {
	entry := func(id uint32) index.Entry { return stored(v.chunks.At(v.positions[id])).Entry }
	before := func(a, b uint32) int { return index.Compare(q.read.Table, entry(a), entry(b)) }
	return &ranking{entry: entry, all: len(v.positions) == 0, best: q.bestOf(before, func(offer func(scored)) {
		q.lengths = lengthReader{inMemory: v.lengths}
		q.take = func(id uint32, points request.Points) {
			if q.admits(v.chunks.At(v.positions[id])) {
				offer(scored{id, points})
			}
		}
		q.run(0, uint32(len(v.positions)), func(p *postings, i int) { p.openListed(v.lists[i]) })
	})}
}

func (q *wordQuery) rankFile(f *File, parts []wordPart, window [2]uint32) *ranking {
	rows := f.rowMap()
	return &ranking{file: f, entry: rows.entry, all: window[0] == window[1], best: q.bestOf(nil, func(offer func(scored)) {
		for _, x := range parts {
			if x.End <= window[0] || x.First >= window[1] {
				continue
			}
			q.lengths = lengthReader{window: f.window(sampling), of: x.Blobs[2], size: x.Blobs[2][1] / int64(x.End-x.First)}
			q.take = func(id uint32, points request.Points) {
				if id += x.First; len(q.sieves) == 0 || q.sieves.pass(rows.printsFrom(id, id+1)[0]) {
					offer(scored{id, points})
				}
			}
			q.run(max(window[0], x.First)-x.First, min(window[1], x.End)-x.First, func(p *postings, i int) { p.openStored(&f.pages, x.lists[i]) })
		}
	})}
}
