package vector

import (
	"math"
	"math/rand/v2"
	"slices"
)

// Sketch speeds up the comparison of a query with all codes of a graph, which waits for memory most of the time. It holds a short code for
// each vector: the projection of its code on the axes along which the codes differ most. A projection brings no two codes further apart.
// So a vector whose short code is far from the query's is far itself, and skipping it changes no result. A Sketch is immutable.
type Sketch struct {
	// axes are orthogonal, and have the length 1 or 0.
	axes [][]float32
	// scale makes the projections fit into a byte.
	scale float32
	short []int8
}

const (
	// A short code has at most mostAxes bytes, and a quarter of those of a code. Codes above mostSketched bytes take too long to project.
	mostAxes, mostSketched = 128, 2048
	// A Sketch pays if it leaves at most one in leftShare of the vectors to compare. A search allows for earlyLeft more, because it leaves
	// many until it has found some near vectors.
	leftShare, earlyLeft = 5, 2048
)

// axisCount returns the size of the short codes for codes of the given size, or 0 if they get none.
func axisCount(codeSize int) int {
	if codeSize > mostSketched {
		return 0
	}
	return min(codeSize/4&^(codeLanes-1), mostAxes)
}

// SketchBytes returns the memory that a Sketch takes for so many codes. It returns 0 if codes of that size get none.
func SketchBytes(count, codeSize int) int { return axisCount(codeSize) * (count + 4*codeSize) }

// NewSketch returns the Sketch of some codes, for which SketchBytes must be positive. It returns nil if the codes spread so evenly in all
// directions that a Sketch would not pay.
func NewSketch(stored []byte, codeSize int) *Sketch {
	codes, count, size := as[int8](stored), len(stored)/codeSize, axisCount(codeSize)
	codeOf := func(at int) []int8 { return codes[at*codeSize:][:codeSize] }
	sample := make([][]float32, min(count, max(trainingSize/codeSize, 4*size)))
	for i := range sample {
		sample[i] = floatsOf(nil, codeOf(int(int64(i)*int64(count)/int64(len(sample)))))
	}
	axes, deviation := mainAxes(sample, size)
	if deviation == 0 {
		return nil
	}
	s := &Sketch{axes: axes, scale: maxCode / (3 * deviation), short: make([]int8, count*size)}
	var floats []float32
	for at := range count {
		floats = floatsOf(floats[:0], codeOf(at))
		s.project(s.short[at*size:], floats)
	}
	const probes = 8
	left := 0
	for i := range probes {
		query, top := codeOf(int(int64(i)*int64(count)/probes)), Top{Limit: reranked(10)}
		next := s.sift(query, 0, uint32(count), &top, func(list []uint32) {
			for _, at := range list {
				top.Offer(at, -float32(best.Codes(query, codeOf(int(at)))))
			}
			left += len(list)
		})
		left += count - int(next)
	}
	if left/probes > count/leftShare {
		return nil
	}
	return s
}

func floatsOf(dst []float32, code []int8) []float32 {
	dst = slices.Grow(dst, len(code))
	for _, x := range code {
		dst = append(dst, float32(x))
	}
	return dst
}

// mainAxes approximates the principal axes of a sample by subspace iteration. It also returns the standard deviation along the main one.
func mainAxes(sample [][]float32, count int) (axes [][]float32, deviation float32) {
	const rounds = 4
	columns := make([][]float32, len(sample[0]))
	for i := range columns {
		columns[i] = make([]float32, len(sample))
		for j, v := range sample {
			columns[i][j] = v[i]
		}
	}
	random, along := rand.New(rand.NewPCG(1, 1)), make([]float32, len(sample))
	for range count {
		axis := make([]float32, len(columns))
		for i := range axis {
			axis[i] = float32(random.NormFloat64())
		}
		axes = append(axes, axis)
	}
	for round := range rounds {
		for n, axis := range axes {
			for j, v := range sample {
				along[j] = best.Dot(axis, v)
			}
			if round == rounds-1 {
				deviation = max(deviation, lengthOf(along)/float32(math.Sqrt(float64(len(along)))))
			}
			for i, column := range columns {
				axis[i] = best.Dot(column, along)
			}
			// The second call removes what rounding has left over.
			orthonormalize(axis, axes[:n])
			orthonormalize(axis, axes[:n])
		}
	}
	return axes, deviation
}

func lengthOf(v []float32) float32 { return float32(math.Sqrt(float64(best.Dot(v, v)))) }

// orthonormalize makes v orthogonal to the other axes, and gives it the length 1. If little but rounding errors would remain, it clears v.
func orthonormalize(v []float32, others [][]float32) {
	before := lengthOf(v)
	for _, other := range others {
		share := best.Dot(v, other)
		for i, x := range other {
			v[i] -= share * x
		}
	}
	length := lengthOf(v)
	if length <= before/1000 {
		clear(v)
		return
	}
	for i := range v {
		v[i] /= length
	}
}

// project writes the short code for a code that is given as floats.
func (s *Sketch) project(dst []int8, code []float32) {
	for i, axis := range s.axes {
		dst[i] = rounded(max(-maxCode, min(best.Dot(axis, code)*s.scale, maxCode)))
	}
}

// limitFor returns the squared distance of two short codes from which their codes have at least the given squared distance.
func (s *Sketch) limitFor(squared float32) uint32 {
	// Rounding two short codes adds at most 1 to the difference of each element. The factor covers the errors of floats.
	d := 1.001*float64(s.scale)*math.Sqrt(float64(squared)) + 1.001*math.Sqrt(float64(len(s.axes)))
	return uint32(min(math.Ceil(d*d), math.MaxUint32))
}

// sift calls "offer" with those positions in [first, end) whose codes may get into a Top, in order and at most Batch at a time. The scores
// of the Top are negated squared distances from the query. If too few vectors are ruled out, sift gives up. It returns the position up to
// which it has come.
func (s *Sketch) sift(query []int8, first, end uint32, top *Top, offer func(at []uint32)) uint32 {
	size := len(s.axes)
	short, batch := make([]int8, size), make([]uint32, 0, Batch)
	s.project(short, floatsOf(nil, query))
	at := first
	for left := uint32(0); at < end && left < earlyLeft+(at-first)/leftShare; left += Batch {
		limit := uint32(math.MaxUint32)
		if top.cut {
			limit = s.limitFor(-top.floor)
		}
		for batch = batch[:0]; at < end && len(batch) < Batch; at++ {
			// Far may stop early. The vector at which it has stopped is then compared in vain.
			at += uint32(best.Far(short, s.short[int(at)*size:int(end)*size], limit))
			if at == end {
				break
			}
			batch = append(batch, at)
		}
		offer(batch)
	}
	return at
}
