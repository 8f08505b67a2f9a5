package vector

import (
	"math"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/internal/prefetch"
)

// Graph is a hierarchical navigable small world graph (HNSW, by Malkov and Yashunin) over a Set. Every 16th vector of a level is also on
// the next higher level. So a vector's levels follow from its position and need not be stored, and vector 0 is the entry point.
//
// If the Set has a Source, the arrays are read from that Source, and the fields Codes, Links and Twins are nil. A Graph whose Set has no
// Source is safe for concurrent use.
type Graph struct {
	Set *Set
	// Quantizer and Codes are nil if the graph compares the vectors themselves.
	Quantizer *Quantizer
	Codes     []int8
	// Links holds the neighbor lists of all vectors, level by level. Each list has room for Degree neighbors. If a vector has fewer, the
	// constant "none" marks the end of its list.
	Links []uint32
	// Twins holds chains of vectors that look equal to the graph. Twins[i] is the next vector in the chain of vector i, or 0 at the
	// chain's end. Only the first vector of a chain has links in the graph.
	Twins []uint32
	// Width is the beam width (the number of candidates kept) with which a search finds nearly all of the ten nearest vectors. The more
	// evenly the vectors fill their space, the larger it is.
	Width int
	// Reach is the distance within which nine in ten of the set's vectors have their ten nearest neighbors. Width was measured for such
	// vectors, and is too small for a query that lies further out. If Reach is 0, no search is widened.
	Reach float32
	// Sketch, unless nil, is called before a query is compared with all codes. It returns their Sketch, or nil.
	Sketch func() *Sketch
}

const (
	// Degree is the maximum number of neighbors that a vector has on one level.
	Degree    = 32
	levelBits = 4
	none      = math.MaxUint32
)

// levelStarts returns the index of each level's first neighbor list in Links, followed by the total number of lists.
func levelStarts(n int) []int {
	starts := []int{0, n}
	for n > 1<<levelBits {
		n = (n-1)>>levelBits + 1
		starts = append(starts, starts[len(starts)-1]+n)
	}
	return starts
}

// point is a vector in the form in which the graph compares it. If the vector has a quantized code, the code is compared.
type point struct {
	floats []float32
	code   []int8
}

// near is a vector that a graph search has reached, with its distance.
type near struct {
	at       uint32
	distance float32
	expanded bool
}

// walker holds the memory of one search.
type walker struct {
	*Graph
	starts   []int
	codeSize int
	source   Source // nil if the arrays are in memory
	// The field "asked" is a reused buffer for the positions that are passed to the Source. The field "measured" is a reused buffer for
	// the result of walker.distances.
	asked    [1]uint32
	measured [Batch]float32
	// beam holds the nearest vectors so far, in order.
	beam    []near
	seen    []uint64 // a bit for each vector
	visited []uint32
	lifted  []float32
	code    []int8
}

var walkers = sync.Pool{New: func() any { return new(walker) }}

// size returns the number of vectors.
func (g *Graph) size() int {
	if g.Set.Source != nil {
		return g.Set.Len()
	}
	return len(g.Twins)
}

func (g *Graph) walker() *walker {
	w, n := walkers.Get().(*walker), g.size()
	w.Graph, w.starts, w.codeSize, w.source = g, levelStarts(n), g.Set.CodeSize(), g.Set.Source
	if len(w.seen) <= n/64 {
		w.seen = make([]uint64, n/64+1)
	}
	return w
}

func (w *walker) release() {
	w.Graph, w.source = nil, nil
	walkers.Put(w)
}

func (w *walker) links(level int, at uint32) []uint32 {
	list := w.starts[level] + int(at>>(levelBits*level))
	if w.source != nil {
		return as[uint32](w.item(LinkArray, uint32(list)))
	}
	return w.Links[list*Degree:][:Degree]
}

// twinOf returns the next vector in a chain of vectors that look equal to the graph (see Graph.Twins), or 0 at the end of the chain.
func (w *walker) twinOf(at uint32) uint32 {
	switch {
	case w.source == nil:
		return w.Twins[at]
	case w.source.Has(TwinArray):
		return as[uint32](w.item(TwinArray, at))[0]
	}
	return 0
}

func (w *walker) item(a Array, at uint32) []byte {
	w.asked[0] = at
	return w.source.Items(a, w.asked[:])[0]
}

func (w *walker) codeOf(at uint32) []int8 { return w.Codes[int(at)*w.codeSize:][:w.codeSize] }

// pointOf returns the vector at a position of the set in the form that the graph compares: its quantized code, or its floats if the graph
// has no codes.
func (w *walker) pointOf(at uint32) point {
	if w.Codes != nil {
		return point{code: w.codeOf(at)}
	}
	return point{floats: w.Set.At(at)}
}

// query converts a query vector into the form that the graph compares, which is normally a quantized code. The floats are used instead if
// the query lies far from all vectors of the set. They are also used if the metric is DotProduct and the set's vectors differ widely in
// length.
func (w *walker) query(v []float32) point {
	if z := w.Quantizer; z != nil && z.codesQueries(w.Set.Metric) {
		w.lifted, w.code = slices.Grow(w.lifted[:0], w.codeSize)[:w.codeSize], slices.Grow(w.code[:0], w.codeSize)[:w.codeSize]
		if z.lift(w.lifted, v, w.Set.Metric, true); z.encode(w.code, w.lifted) {
			return point{code: w.code}
		}
	}
	return point{floats: v}
}

// distances returns the distance from p to each of the listed vectors, of which there may be at most Batch. The result is valid until the
// next call.
func (w *walker) distances(p *point, at []uint32) []float32 {
	out := w.measured[:len(at)]
	switch {
	case w.source == nil:
		for i := 0; i < len(at) && p.code != nil; i++ {
			prefetch.All(w.codeOf(at[i]))
		}
		for i, x := range at {
			out[i] = w.distance(p, x)
		}
	case p.code != nil:
		best.EachCode(out, p.code, w.source.Items(CodeArray, at))
	default:
		for i, b := range itemsOf(w.source, VectorArray, at) {
			out[i] = w.between(p.floats, as[float32](b))
		}
	}
	return out
}

// distance returns how far a vector in memory is from p.
func (w *walker) distance(p *point, at uint32) float32 {
	if p.code != nil {
		return float32(best.Codes(p.code, w.codeOf(at)))
	}
	return w.between(p.floats, w.Set.At(at))
}

// This method returns the distance between two vectors that are given as floats, not as quantized codes.
func (w *walker) between(a, b []float32) (d float32) {
	if w.Set.Metric == Euclidean {
		d = best.Distance(a, b)
	} else {
		d = 1 - w.Set.Metric.Score(a, b)
	}
	if math.IsNaN(float64(d)) {
		return math.MaxFloat32
	}
	return d
}

// enter begins a search. It starts the beam (the list of the nearest vectors so far) at the graph's entry point, and walks toward p on
// each level above the given level.
func (w *walker) enter(p *point, level int) {
	w.asked[0] = 0
	w.beam = append(w.beam[:0], near{distance: w.distances(p, w.asked[:])[0]})
	for l := len(w.starts) - 2; l > level; l-- {
		w.walk(p, l, 2)
	}
}

// This method searches one level of the graph, starting from the vectors in the beam. The beam lists the vectors nearest to p that were
// found so far, and holds at most "width" of them. The search ends when no link from the beam leads to a nearer vector.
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
		reached := w.visitAll(w.links(level, from.at))
		for j, d := range w.distances(p, reached) {
			if len(w.beam) >= width && d >= w.beam[width-1].distance {
				continue
			}
			if i = min(i, w.admit(near{at: reached[j], distance: d}, width)); w.source == nil {
				prefetch.All(w.links(level, reached[j]))
			}
		}
	}
	for _, at := range w.visited {
		w.seen[at/64] = 0
	}
	w.visited = w.visited[:0]
}

// visit adds a vector to w.visited, unless this walk has already seen the vector.
func (w *walker) visit(at uint32) {
	if word, bit := &w.seen[at/64], uint64(1)<<(at%64); *word&bit == 0 {
		*word |= bit
		w.visited = append(w.visited, at)
	}
}

// visitAll visits the vectors of a neighbor list, and returns those that are new. The processor could not predict which ones are, so the
// loop has no branch for that.
func (w *walker) visitAll(links []uint32) []uint32 {
	first, seen, n := len(w.visited), w.seen, 0
	w.visited = slices.Grow(w.visited, Degree)
	fresh := (*[Degree]uint32)(w.visited[first : first+Degree])
	for _, at := range links {
		if at == none {
			break
		}
		word := seen[at/64]
		seen[at/64], fresh[n&(Degree-1)] = word|1<<(at%64), at
		n += int(^word >> (at % 64) & 1)
	}
	w.visited = w.visited[:first+n]
	return fresh[:n]
}

// This method inserts x into the beam, which is the sorted list of the nearest vectors so far, and returns the index of x there. If the
// beam already holds "width" vectors, the farthest one is dropped.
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

// This function returns how many candidates a search must score again in order to return "limit" results. The candidates are chosen by
// their quantized codes, and are then scored by their full vectors.
func reranked(limit int) int { return limit + limit/2 + 8 }

// walkCost estimates the cost of a graph search. A search with the beam width w takes about as long as Sift needs to compare walkCost*w
// vectors.
const walkCost = 100

// WidthFor returns the beam width for a search that wants "limit" results from a range of "count" consecutive vectors. It returns 0 if
// Sift would be faster than Search.
func (g *Graph) WidthFor(limit, count int) int {
	width := max(g.Width*(limit+24)/48, g.Width, 2*limit) * (g.size() / max(count, 1))
	if width >= count/walkCost {
		return 0
	}
	return width
}

// Search searches the graph with a beam of the given width. It adds the best vectors that it finds to the given Top. Only vectors at the
// positions [first, end) count as results.
func (g *Graph) Search(query []float32, width int, first, end uint32, top *Top) {
	w := g.walker()
	p := w.query(query)
	if p.code == nil && g.Quantizer != nil {
		width *= 3 // the links were not made for such a point
	}
	w.search(&p, width)
	found := make([]uint32, 0, reranked(top.Limit))
	w.eachFound(first, end, cap(found), func(at uint32, _ float32) { found = append(found, at) })
	g.Set.score(query, found, top)
	w.release()
}

// farWidth is the factor by which the beam grows for a query beyond Graph.Reach. Many vectors lie at nearly the same distance from such a
// query, as stored texts do from a question on another subject.
const farWidth = 4

// search fills the beam with the vectors nearest to a query.
func (w *walker) search(p *point, width int) {
	w.enter(p, 0)
	w.walk(p, 0, width)
	reach := w.Reach
	if z := w.Quantizer; z != nil {
		reach += float32(z.padding(w.Set.Metric) * z.padding(w.Set.Metric))
	}
	sameUnit := p.code != nil || w.Quantizer == nil
	if w.Reach > 0 && sameUnit && w.beam[min(10, len(w.beam))-1].distance > reach {
		w.walk(p, 0, farWidth*width)
	}
}

// eachFound calls f with up to "most" of the nearest vectors that a walk has found at the positions [first, end).
func (w *walker) eachFound(first, end uint32, most int, f func(at uint32, distance float32)) {
	for _, x := range w.beam {
		for at := x.at; most > 0; {
			if at >= first && at < end {
				f(at, x.distance)
				most--
			}
			if at = w.twinOf(at); at == 0 {
				break
			}
		}
	}
}

// Sift finds the best vectors of a subset without using the graph's links, and adds them to the given Top. It considers only the positions
// [first, end). It first compares the vectors' quantized codes, because that touches less memory.
func (g *Graph) Sift(query []float32, first, end uint32, of Subset, top *Top) {
	w := g.walker()
	p, rough := w.query(query), Top{Limit: 2 * reranked(top.Limit)}
	if of != nil || p.code != nil {
		w.sift(&p, first, end, of, &rough)
	} else {
		g.Set.Scan(query, first, end, nil, top)
	}
	g.Set.score(query, sliceutil.Map(rough.Hits(), func(h Hit) uint32 { return h.At }), top)
	w.release()
}

// sift offers each vector of a subset to a Top, with its negated distance from p as the score. Without a subset, p must have a code.
func (w *walker) sift(p *point, first, end uint32, of Subset, top *Top) {
	offer := func(at []uint32) {
		for i, d := range w.distances(p, at) {
			top.Offer(at[i], -d)
		}
	}
	if of != nil {
		of(first, end, offer)
		return
	}
	if w.Sketch != nil {
		if s := w.Sketch(); s != nil {
			first = s.sift(p.code, first, end, top, offer)
		}
	}
	for at := first; at < end; {
		for codes := w.codesFrom(at, end); len(codes) > 0; codes, at = codes[w.codeSize:], at+1 {
			if top.cut {
				far := best.Far(p.code, codes, uint32(min(-float64(top.floor), math.MaxUint32)))
				if codes, at = codes[far*w.codeSize:], at+uint32(far); len(codes) == 0 {
					break
				}
			}
			top.Offer(at, -float32(best.Codes(p.code, codes)))
		}
	}
}

// codesFrom returns the quantized codes of one or more consecutive vectors from the start of the range [first, end). It may return fewer
// codes than the range has.
func (w *walker) codesFrom(first, end uint32) []int8 {
	if w.source != nil {
		return as[int8](w.source.Run(CodeArray, first, end))
	}
	return w.Codes[int(first)*w.codeSize : int(end)*w.codeSize]
}
