package sai

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/index/vector"
	"github.com/helenusdb/helenus/storage/request"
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
	judge   *textJudge
	// bar is a number of points that enough texts of one memtable or file exceed. The others need not look for weaker texts at first.
	bar request.Points
}

type wordPart struct {
	*part
	lists []storedList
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
		if !words.Reported() {
			having := v.having()
			count(v.totals, func(i int) int { return having[i] })
		}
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

// areShort reports whether analyzing so many texts costs less than a search of the index.
func (q *wordQuery) areShort(texts int) bool {
	s := q.read.Words().Statistics()
	return float64(texts)*s.Length <= pageSize*longText*s.Texts
}

// bestTexts implements Search.Nearest for words.
func (q *wordQuery) bestTexts(l *Leaders, rows Rows) (ok bool, err error) {
	q.judge = l.judge.(*textJudge)
	defer func() { q.judge.known = nil }() // its memory is charged to this search
	if err := q.paid.Take(listBytes * len(q.judge.Weights)); err != nil {
		return false, err
	}
	q.wordSearch = newWordSearch(q.judge.Weights, q.read.Words().All)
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

// bestOf returns a function for r.best. The callback "search" must pass texts to the function that it gets. "before" orders texts with
// equal scores, and is nil if they come in that order.
func (q *wordQuery) bestOf(r *ranking, before func(a, b uint32) int, search func(offer func(scored))) func(int) ([]vector.Hit, bool) {
	searched := false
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
		bar := q.bar
		if searched {
			bar = 0
		}
		q.floor, searched = bar, true
		search(func(x scored) {
			if top = append(top, x); len(top) < cap(top) {
				return
			}
			trim()
			if q.floor = top[limit-1].points; before != nil { // a later text may win a tie
				q.floor = below(q.floor)
			}
		})
		if trim(); len(top) == limit {
			q.bar = max(q.bar, below(top[limit-1].points))
		} else {
			r.floor = bar.Score()
		}
		return sliceutil.Map(top, func(x scored) vector.Hit { return vector.Hit{At: x.id, Score: x.points.Score()} }), len(top) < limit && bar == 0
	}
}

// below returns slightly fewer points, whose score is lower even after rounding.
func below(points request.Points) request.Points { return points - points>>22 - 1 }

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

// learn tells the judge the briefs of the hits among the ids [first, end), so that it need not analyze their texts. The callback "open" is
// that of run, and q.lengths must be set. Both callbacks count the ids from "first".
func (q *wordQuery) learn(hits []vector.Hit, first, end uint32, open func(p *postings, i int), hash func(id uint32) uint64) {
	var ids []uint32
	for _, h := range hits {
		if h.At >= first && h.At < end {
			ids = append(ids, h.At-first)
		}
	}
	shortened := slices.ContainsFunc(q.read.Words().List, func(word []byte) bool { return len(word) >= index.MaxTerm }) // its list may have other words
	if q.err = cmp.Or(q.err, q.paid.Take(len(ids)*(64+len(q.lists)))); q.err != nil || len(ids) == 0 || shortened {
		return
	}
	if slices.Sort(ids); q.judge.known == nil {
		q.judge.known = make(map[uint64][]byte, len(ids))
	}
	for i := range q.lists {
		open(&q.lists[i], i)
	}
	counts := make([]uint32, len(q.lists))
	for _, id := range ids {
		clear(counts)
		for i := range q.lists {
			if p := &q.lists[i]; p.seek(id) == id {
				counts[i] = p.count(p.i)
			}
		}
		if length := q.lengths.get(id); length > 0 { // else the text's words are not in the index
			q.judge.known[hash(id)] = request.AppendBrief(nil, length, counts)
		}
	}
}

func (q *wordQuery) rankView(v *wordView) *ranking {
	entry := func(id uint32) index.Entry { return stored(v.chunks.At(v.positions[id])).Entry }
	before := func(a, b uint32) int { return index.Compare(q.read.Table, entry(a), entry(b)) }
	open, end := func(p *postings, i int) { p.openListed(v.lists[i]) }, uint32(len(v.positions))
	r := &ranking{entry: entry, all: end == 0}
	best := q.bestOf(r, before, func(offer func(scored)) {
		q.lengths = lengthReader{inMemory: v.lengths}
		q.take = func(id uint32, points request.Points) {
			if q.admits(v.chunks.At(v.positions[id])) {
				offer(scored{id, points})
			}
		}
		q.run(0, end, open)
	})
	r.best = func(limit int) ([]vector.Hit, bool) {
		hits, all := best(limit)
		if v.totals.areLong() {
			q.learn(hits, 0, end, open, func(id uint32) uint64 { return v.hashes[id] })
		}
		return hits, all
	}
	return r
}

func (q *wordQuery) rankFile(f *File, parts []wordPart, window [2]uint32) *ranking {
	rows := f.rowMap()
	parts = sliceutil.Filter(parts, func(x wordPart) bool { return x.End > window[0] && x.First < window[1] })
	enter := func(x wordPart) (open func(p *postings, i int)) {
		q.lengths = lengthReader{window: f.window(sampling), of: x.Blobs[2], size: x.Blobs[2][1] / int64(x.End-x.First)}
		return func(p *postings, i int) { p.openStored(&f.pages, x.lists[i]) }
	}
	r := &ranking{file: f, entry: rows.entry, all: window[0] == window[1]}
	best := q.bestOf(r, nil, func(offer func(scored)) {
		for _, x := range parts {
			q.take = func(id uint32, points request.Points) {
				if id += x.First; len(q.sieves) == 0 || q.sieves.pass(rows.printsFrom(id, id+1)[0]) {
					offer(scored{id, points})
				}
			}
			q.run(max(window[0], x.First)-x.First, min(window[1], x.End)-x.First, enter(x))
		}
	})
	r.best = func(limit int) ([]vector.Hit, bool) {
		hits, all := best(limit)
		for _, x := range parts {
			if hashes := f.window(sampling); len(x.Blobs) > 3 {
				q.learn(hits, x.First, x.End, enter(x), func(id uint32) uint64 { return binary.NativeEndian.Uint64(hashes.bytes(x.Blobs[3][0]+8*int64(id), 8)) })
			}
		}
		return hits, all
	}
	return r
}
