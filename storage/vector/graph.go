package vector

import (
	"math"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/storage/prefetch"
)

// Graph is a hierarchy of small worlds (HNSW, by Malkov and Yashunin) over a Set. Every 16th vector of a level is also on
// the next, so no table of levels is needed, and vector 0 is the entrance. A Graph holds no pointers, so its slices can
// lie in a file. It is safe for concurrent use.
type Graph struct {
	Set *Set
	// Quantizer and Codes are nil if the graph compares the vectors themselves.
	Quantizer *Quantizer
	Codes     []int8
	// Links has Degree neighbors for each vector, level by level. none ends a shorter list.
	Links []uint32
	// Twins chains the vectors that the graph cannot tell apart. Only the first of them has links. 0 ends a chain.
	Twins []uint32
	// Width is the beam with which a search finds nearly all of the ten nearest vectors. It grows with how evenly they
	// fill their space.
	Width int
}

const (
	// Degree is the most neighbors of a vector on one level.
	Degree    = 32
	levelBits = 4
	none      = math.MaxUint32
)

// levelStarts returns where each level begins in Links, in lists, and where the last one ends.
func levelStarts(n int) []int {
	starts := []int{0, n}
	for n > 1<<levelBits {
		n = (n-1)>>levelBits + 1
		starts = append(starts, starts[len(starts)-1]+n)
	}
	return starts
}

// point is a vector as the graph compares it: by its code if it has one.
type point struct {
	floats []float32
	code   []int8
}

// near is a vector that a walk has reached.
type near struct {
	at       uint32
	distance float32
	expanded bool
}

// walker holds the memory of one search.
type walker struct {
	*Graph
	starts []int
	size   int // of a code
	// beam holds the nearest vectors so far, in order.
	beam    []near
	seen    []uint64 // a bit for each vector
	visited []uint32
	lifted  []float32
	code    []int8
}

var walkers = sync.Pool{New: func() any { return new(walker) }}

func (g *Graph) walker() *walker {
	w, n := walkers.Get().(*walker), len(g.Twins)
	w.Graph, w.starts, w.size = g, levelStarts(n), g.Set.CodeSize()
	if len(w.seen) <= n/64 {
		w.seen = make([]uint64, n/64+1)
	}
	return w
}

func (w *walker) release() {
	w.Graph = nil
	walkers.Put(w)
}

func (w *walker) links(level int, at uint32) []uint32 {
	return w.Links[(w.starts[level]+int(at>>(levelBits*level)))*Degree:][:Degree]
}

func (w *walker) codeOf(at uint32) []int8 { return w.Codes[int(at)*w.size:][:w.size] }

// pointOf returns a vector of the set.
func (w *walker) pointOf(at uint32) point {
	if w.Codes != nil {
		return point{code: w.codeOf(at)}
	}
	return point{floats: w.Set.At(at)}
}

// query returns a vector from outside. It gets no code if it is far from all, as it also is where the lift has made up
// for many lengths.
func (w *walker) query(v []float32) point {
	if w.Quantizer != nil {
		checked(w.Set, w.Quantizer.Center)
	}
	if z := w.Quantizer; z != nil && (w.Set.Metric != DotProduct || z.Center[w.size-1]*z.Scale < 4) {
		w.lifted, w.code = slices.Grow(w.lifted[:0], w.size)[:w.size], slices.Grow(w.code[:0], w.size)[:w.size]
		if z.lift(w.lifted, v, w.Set.Metric, true); z.encode(w.code, w.lifted) {
			return point{code: w.code}
		}
	}
	return point{floats: v}
}

// check passes to Set.Check what distance reads of a vector.
func (w *walker) check(p *point, at uint32) {
	if p.code != nil {
		checked(w.Set, w.codeOf(at))
	} else {
		checked(w.Set, w.Set.At(at))
	}
}

func (w *walker) distance(p *point, at uint32) float32 {
	var d float32
	switch {
	case p.code != nil:
		return float32(best.Codes(p.code, w.codeOf(at)))
	case w.Set.Metric == Euclidean:
		d = best.Distance(p.floats, w.Set.At(at))
	default:
		d = 1 - w.Set.Metric.Score(p.floats, w.Set.At(at))
	}
	if math.IsNaN(float64(d)) {
		return math.MaxFloat32
	}
	return d
}

// enter puts the entrance into the beam, and moves it toward p on the levels above one.
func (w *walker) enter(p *point, level int) {
	w.check(p, 0)
	w.beam = append(w.beam[:0], near{distance: w.distance(p, 0)})
	for l := len(w.starts) - 2; l > level; l-- {
		w.walk(p, l, 2)
	}
}

// walk follows the links of a level from the vectors in the beam, until none leads to one of the width nearest to p.
func (w *walker) walk(p *point, level, width int) {
	for i := range w.beam {
		w.beam[i].expanded = false
		w.visit(w.beam[i].at)
	}
	for i := 0; i < len(w.beam); {
		from := &w.beam[i]
		if i++; from.expanded {
			continue
		}
		from.expanded = true
		first := len(w.visited)
		for _, at := range checked(w.Set, w.links(level, from.at)) {
			if at == none {
				break
			}
			if w.visit(at) && p.code != nil {
				prefetch.All(w.codeOf(at))
			}
		}
		if w.Set.Check != nil { // while the codes are on their way from memory
			for _, at := range w.visited[first:] {
				w.check(p, at)
			}
		}
		for _, at := range w.visited[first:] {
			if d := w.distance(p, at); len(w.beam) < width || d < w.beam[width-1].distance {
				i = min(i, w.admit(near{at: at, distance: d}, width))
				prefetch.All(w.links(level, at))
			}
		}
	}
	for _, at := range w.visited {
		w.seen[at/64] = 0
	}
	w.visited = w.visited[:0]
}

// visit reports whether a vector is new to this walk.
func (w *walker) visit(at uint32) bool {
	word, bit := &w.seen[at/64], uint64(1)<<(at%64)
	if *word&bit != 0 {
		return false
	}
	*word |= bit
	w.visited = append(w.visited, at)
	return true
}

// admit puts x into the beam and returns its place.
func (w *walker) admit(x near, width int) int {
	low, high := 0, len(w.beam)
	for low < high {
		if mid := (low + high) / 2; w.beam[mid].distance <= x.distance {
			low = mid + 1
		} else {
			high = mid
		}
	}
	if len(w.beam) < width {
		w.beam = append(w.beam, x)
	}
	copy(w.beam[low+1:], w.beam[low:])
	w.beam[low] = x
	return low
}

// reranked returns how many of the nearest codes are scored by their vectors, to find the limit best.
func reranked(limit int) int { return limit + limit/2 + 8 }

// walkCost is the cost of a walk for each place in its beam, in vectors that Sift compares.
const walkCost = 100

// WidthFor returns the beam for the limit best vectors among a run of count. It is 0 if Sift is faster.
func (g *Graph) WidthFor(limit, count int) int {
	width := max(g.Width*(limit+24)/48, g.Width, 2*limit) * (len(g.Twins) / max(count, 1))
	if width >= count/walkCost {
		return 0
	}
	return width
}

// Search offers top the best of the vectors from first to before end that a walk with a beam of width finds.
func (g *Graph) Search(query []float32, width int, first, end uint32, top *Top) {
	w := g.walker()
	p := w.query(query)
	if p.code == nil && g.Codes != nil {
		width *= 3 // the links were not made for such a point
	}
	w.enter(&p, 0)
	w.walk(&p, 0, width)
	found := make([]uint32, 0, reranked(top.Limit))
	for _, x := range w.beam {
		for at := x.at; len(found) < cap(found); {
			if at >= first && at < end {
				found = append(found, at)
				prefetch.All(g.Set.At(at))
			}
			if at = checked(g.Set, g.Twins[at:at+1])[0]; at == 0 {
				break
			}
		}
	}
	for _, at := range found {
		top.Offer(at, g.Set.Metric.Score(query, checked(g.Set, g.Set.At(at))))
	}
	w.release()
}

// Sift offers top the best of the vectors from first to before end that pass; nil passes all. It compares their codes
// first, which touches less memory.
func (g *Graph) Sift(query []float32, first, end uint32, pass func(uint32) bool, top *Top) {
	w := g.walker()
	p, rough := w.query(query), Top{Limit: 2 * reranked(top.Limit)}
	atOnce := pass == nil && p.code != nil && first < end
	if atOnce {
		checked(g.Set, g.Codes[int(first)*w.size:int(end)*w.size])
	}
	for at := first; at < end; at++ {
		if pass == nil || pass(at) {
			if !atOnce {
				w.check(&p, at)
			}
			rough.Offer(at, -w.distance(&p, at))
		}
	}
	for _, x := range rough.Hits() {
		top.Offer(x.At, g.Set.Metric.Score(query, checked(g.Set, g.Set.At(x.At))))
	}
	w.release()
}
