package sai

import (
	"cmp"
	"math/bits"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/request"
)

// stride is the number of ids that a wordSearch scores together.
const stride = 4096

// listBytes is the memory that a wordSearch allocates for each word when it begins.
const listBytes = 16 * blockTexts

// wordSearch finds the texts with the highest scores in a memtable or a file, by the algorithm MaxScore (Turtle and Flood). For each stride of
// ids, it picks the weakest words, which even together cannot lift a text among the best so far. It reads only the lists of the other words,
// and looks their texts up in the weak words' lists. So it skips most blocks of common words.
type wordSearch struct {
	// lists has an element for each word, and "sorted" has the same ones in the order of their bounds.
	lists   []postings
	sorted  []*postings
	lengths lengthReader
	all     bool
	// take gets each text that has more points than "floor". It raises the floor once it has enough texts.
	take  func(id uint32, points request.Points)
	floor request.Points

	// sums holds the points of the stride's texts, and "touched" has a bit for each sum that is not 0. Both are clear between strides.
	sums    [stride]request.Points
	touched [stride / 64]uint64
	found   [stride]scored
}

type scored struct {
	id     uint32
	points request.Points
}

// wordSearches keeps the buffers for the next search.
var wordSearches = sync.Pool{New: func() any { return new(wordSearch) }}

func newWordSearch(weights []request.Weight, all bool) *wordSearch {
	w := wordSearches.Get().(*wordSearch)
	w.lists, w.sorted, w.all = slices.Grow(w.lists[:0], len(weights))[:len(weights)], w.sorted[:0], all
	for i := range w.lists {
		w.lists[i].weight, w.sorted = weights[i], append(w.sorted, &w.lists[i])
	}
	return w
}

func (w *wordSearch) release() {
	if clear(w.lists); len(w.lists) > schema.MaxSearchTerms { // the pool's memory is charged to nobody
		w.lists, w.sorted = nil, nil
	}
	if w.lengths, w.take = (lengthReader{}), nil; w.touched == [stride / 64]uint64{} { // else a damaged file has interrupted a stride
		wordSearches.Put(w)
	}
}

// memory returns the size of the buffers in bytes, without listBytes.
func (w *wordSearch) memory() int {
	return 24*stride + cap(w.lengths.run) + sliceutil.Sum(w.sorted, func(p *postings) int { return cap(p.heads.run) + cap(p.data.run) })
}

// score passes the good texts among the ids [from, to) to w.take, in order. The range is at most a stride long.
func (w *wordSearch) score(from, to uint32) {
	var total request.Points
	for _, p := range w.sorted {
		if p.look(from, to); w.all && p.bound == 0 {
			return
		}
		total += p.bound
	}
	if total <= w.floor {
		return
	}
	weak, rest := w.split()
	for _, p := range w.sorted[weak:] {
		w.add(p, from, to, w.floor-(total-p.bound))
	}
	if w.touched == [stride / 64]uint64{} {
		return
	}
	found := w.collect(from, w.floor-rest)
	for _, p := range slices.Backward(w.sorted[:weak]) {
		if rest -= p.bound; p.bound > 0 {
			found = w.lookUp(p, found, w.floor-rest)
		}
	}
	for _, x := range found {
		if x.points > w.floor {
			w.take(x.id, x.points)
		}
	}
}

// split sorts the words, and returns how many of them are weak, and the sum of their bounds. If a text needs all words, only the list of the
// strongest word has to be read.
func (w *wordSearch) split() (weak int, sum request.Points) {
	slices.SortFunc(w.sorted, func(a, b *postings) int { return cmp.Compare(a.bound, b.bound) })
	for ; weak < len(w.sorted)-1 && (w.all || sum+w.sorted[weak].bound <= w.floor); weak++ {
		sum += w.sorted[weak].bound
	}
	return weak, sum
}

// add adds a word's points to the sums. It skips the blocks and texts that cannot give more than "needed", because such a text cannot reach
// the floor, whichever other words it has.
func (w *wordSearch) add(p *postings, from, to uint32, needed request.Points) {
	for ; ; p.nextBlock() {
		if p.most > needed && p.seek(from) < to {
			i, repeated := p.i, p.once <= needed
			for ; i < p.n && p.ids[i] < to; i++ {
				count := p.count(i)
				if repeated && count == 1 {
					continue
				}
				if points, at := p.weight.Points(count, w.lengths.get(p.ids[i])), (p.ids[i]-from)%stride; points > needed {
					w.touched[at/64] |= 1 << (at % 64)
					w.sums[at] += points
				}
			}
			p.i = min(i, p.n-1)
		}
		if p.last >= to-1 {
			return
		}
	}
}

// collect returns the texts whose sums exceed "needed", and clears all sums.
func (w *wordSearch) collect(from uint32, needed request.Points) []scored {
	n := 0
	for i, word := range &w.touched {
		for ; word != 0; word &= word - 1 {
			at := uint32(64*i+bits.TrailingZeros64(word)) % stride
			points := w.sums[at]
			if w.found[n], w.sums[at] = (scored{from + at, points}), 0; points > needed {
				n++
			}
		}
	}
	clear(w.touched[:])
	return w.found[:n]
}

// lookUp adds a word's points to the texts that have it, and returns those texts that then exceed "needed".
func (w *wordSearch) lookUp(p *postings, found []scored, needed request.Points) []scored {
	n := 0
	for _, x := range found {
		if p.skipTo(x.id); x.points+p.most <= needed {
			continue
		}
		if p.seek(x.id) == x.id {
			x.points += p.weight.Points(p.count(p.i), w.lengths.get(x.id))
		} else if w.all {
			continue
		}
		if found[n] = x; x.points > needed {
			n++
		}
	}
	return found[:n]
}
