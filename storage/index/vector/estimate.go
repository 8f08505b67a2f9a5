package vector

import "math"

// readBytes is how many bytes of codes in memory are compared in the time that one read of a quick disk takes.
const readBytes = 512 << 10

// Estimate is the search for a graph whose codes are in memory while its links and vectors are on a disk. It adds the best vectors at the
// positions [first, end) to the given Top, and reads no vector. So each score is only an upper bound, and the caller must score the hits
// that it needs. Estimate returns false, and adds nothing, if the query has no code.
func (g *Graph) Estimate(query []float32, first, end uint32, of Subset, top *Top) bool {
	w := g.walker()
	defer w.release()
	p, rough, count := w.query(query), Top{Limit: top.Limit}, int(end-first)
	if p.code == nil {
		return false
	}
	// A walk reads about one list of links for each vector of its beam.
	if width := g.WidthFor(top.Limit, count); of == nil && width > 0 && width*(readBytes/w.codeSize) < count {
		w.search(&p, width)
		w.eachFound(first, end, top.Limit, func(at uint32, distance float32) { rough.Offer(at, -distance) })
	}
	if len(rough.Hits()) < top.Limit {
		rough = Top{Limit: top.Limit}
		w.sift(&p, first, end, of, &rough)
	}
	length := math.Sqrt(float64(best.Dot(query, query)))
	for _, h := range rough.Hits() {
		top.Offer(h.At, g.bound(float64(-h.Score), length))
	}
	return true
}

// roundingMargin is five standard deviations of the error that rounding two codes adds to their distance.
const roundingMargin = 2

// bound converts the squared distance of two codes into a score that the true one hardly ever exceeds. "length" is the length of the query.
func (g *Graph) bound(squared, length float64) float32 {
	// Rounding also adds 1/6 per element to the squared distance on average. Clipping can only make the distance smaller.
	// The elements of the padding are all rounded in the same direction, so their errors add up.
	squared -= 2 * math.Sqrt(codeLanes) * g.Quantizer.padding(g.Set.Metric)
	d := max(math.Sqrt(max(squared-float64(g.Set.CodeSize())/3, 0))-roundingMargin, 0) / float64(g.Quantizer.Scale)
	switch longest := float64(g.Quantizer.Longest); g.Set.Metric {
	case Euclidean:
		return float32(1 / (1 + d*d))
	case DotProduct:
		return float32((1 + length*(longest-d*d/2/max(longest, math.SmallestNonzeroFloat32))) / 2)
	}
	return float32(1 - d*d/4)
}
