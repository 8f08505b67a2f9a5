package vector

import (
	"math"
	"slices"
)

// Quantizer compresses a vector into a code with one byte for each element. For every metric, more similar vectors get codes with a
// smaller Euclidean distance. The Quantizer's fields are stored together with the codes.
type Quantizer struct {
	// To quantize a vector, the Quantizer subtracts Center from it and multiplies the result by Scale. Center has one element for each
	// byte of a code.
	Center []float32
	Scale  float32
	// Longest is the length of the longest vector in the set. It is used only for the metric DotProduct.
	Longest float32
}

const (
	maxCode = 127
	// maxCoded is the largest dimension for which the distance between two codes fits into 32 bits.
	maxCoded = 1 << 16
	// trainingSize is the largest number of vector elements that are sampled to derive a Quantizer.
	trainingSize = 1 << 18
)

// CodeSize returns the size in bytes of one vector's quantized code.
func (s *Set) CodeSize() int {
	n := (s.Dim + codeLanes - 1) &^ (codeLanes - 1)
	if s.Metric == DotProduct {
		n += codeLanes
	}
	return n
}

// lift transforms v and writes the result to dst. The Euclidean distance between transformed vectors ranks them in the same order as the
// metric ranks the originals. For Cosine, lift scales all vectors to the same length. For DotProduct, it pads a stored vector with extra
// elements until the vector's norm is z.Longest, and scales a query to that norm.
func (z *Quantizer) lift(dst, v []float32, m Metric, query bool) {
	clear(dst[copy(dst, v):])
	length, factor := float32(math.Sqrt(float64(best.Dot(v, v)))), float32(1)
	switch {
	case m == Cosine:
		factor = 1 / length
	case m == DotProduct && query:
		factor = z.Longest / length
	case m == DotProduct:
		rest := float32(math.Sqrt(float64(max(z.Longest*z.Longest-length*length, 0) / codeLanes)))
		for i := len(dst) - codeLanes; i < len(dst); i++ {
			dst[i] = rest
		}
	}
	for i, x := range dst {
		if dst[i] = x * factor; !isFinite(dst[i]) {
			dst[i] = 0
		}
	}
}

// padding returns the mean length of the elements that lift adds to a stored vector, in the unit of the codes. A query has no such elements,
// so it lies that much further from the vectors than they lie from each other.
func (z *Quantizer) padding(m Metric) float64 {
	if m != DotProduct {
		return 0
	}
	return float64(z.Center[len(z.Center)-1]*z.Scale) * math.Sqrt(codeLanes)
}

// maxPadding is the largest padding, as a share of Quantizer.Longest, with which queries get codes. It lets the longest vector be a quarter
// longer than the usual one. A model that computes with 16 bits stays far below that.
const maxPadding = 0.6

// codesQueries reports whether the code of a query can rank the stored vectors. The query's missing padding must not be clipped.
func (z *Quantizer) codesQueries(m Metric) bool {
	return z.padding(m) <= min(maxPadding*float64(z.Longest*z.Scale), maxCode*math.Sqrt(codeLanes))
}

func isFinite(x float32) bool { return math.Abs(float64(x)) <= math.MaxFloat32 }

// encode writes the quantized code for a vector that Quantizer.lift has transformed. It reports whether the code approximates the vector
// well. For an outlier it does not.
func (z *Quantizer) encode(dst []int8, lifted []float32) bool {
	var lost, kept float32
	for i, x := range lifted {
		x = (x - z.Center[i]) * z.Scale
		c := max(-maxCode, min(x, maxCode))
		dst[i] = rounded(c)
		lost, kept = lost+(x-c)*(x-c), kept+c*c
	}
	return lost <= kept/50
}

// rounded rounds a number between -maxCode and maxCode.
func rounded(x float32) int8 { return int8(int32(x+maxCode+0.5) - maxCode) }

// train derives a Quantizer from a sample of a set's vectors. It chooses a scale at which the few largest elements are clipped. A scale
// that covered those elements too would make all codes coarse.
func train(s *Set) *Quantizer {
	n, size := s.Len(), s.CodeSize()
	z := &Quantizer{Center: make([]float32, size), Scale: 1}
	for i := 0; i < n && s.Metric == DotProduct; i++ {
		v := s.At(uint32(i))
		if length := float32(math.Sqrt(float64(best.Dot(v, v)))); isFinite(length) {
			z.Longest = max(z.Longest, length)
		}
	}
	count := min(n, max(trainingSize/size, 16))
	sample := make([]float32, count*size)
	for i := range count {
		v := sample[i*size:][:size]
		z.lift(v, s.At(uint32(int64(i)*int64(n)/int64(count))), s.Metric, false)
		for j, x := range v {
			z.Center[j] += x / float32(count)
		}
	}
	for i, x := range sample {
		sample[i] = float32(math.Abs(float64(x - z.Center[i%size])))
	}
	slices.Sort(sample)
	if edge := sample[len(sample)-1-count*s.Dim/10000]; isFinite(maxCode / edge) {
		z.Scale = maxCode / edge
	}
	return z
}

// This function returns a Quantizer and the quantized codes of a set's vectors. It returns nil if the codes are too coarse to distinguish
// neighbors, as happens with few dimensions or tight clusters.
func quantize(s *Set) (*Quantizer, []int8) {
	n, size := s.Len(), s.CodeSize()
	if size > maxCoded {
		return nil, nil
	}
	z, codes, lifted := train(s), make([]int8, n*size), make([]float32, size)
	for i := range n {
		z.lift(lifted, s.At(uint32(i)), s.Metric, false)
		z.encode(codes[i*size:][:size], lifted)
	}
	// Rounding adds a squared error of 1/12 per element on average. The codes are usable only if the distance to the tenth neighbor is far
	// above that error.
	const probes, margin = 16, 4
	coarse := 0
	for p := range probes {
		at := int(int64(p) * int64(n) / probes)
		near, v := Top{Limit: 10}, slices.Clone(s.At(uint32(at)))
		for i := range n {
			if d := best.Codes(codes[at*size:][:size], codes[i*size:]); d > 0 || !slices.Equal(v, s.At(uint32(i))) {
				near.Offer(uint32(i), -float32(d))
			}
		}
		if hits := near.Hits(); len(hits) > 0 && -hits[len(hits)-1].Score < float32(margin*s.Dim) {
			coarse++
		}
	}
	if coarse > probes/8 {
		return nil, nil
	}
	return z, codes
}
