package vector

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"
	"unsafe"
)

// Metric is a similarity function of Cassandra, by its name.
type Metric string

// The metrics.
const (
	Cosine     Metric = "cosine"
	DotProduct Metric = "dot_product"
	Euclidean  Metric = "euclidean"
)

// Score returns the similarity of two vectors, as Cassandra's function does but for rounding. It is NaN if there is none.
func (m Metric) Score(a, b []float32) float32 {
	switch m {
	case Euclidean:
		return 1 / (1 + best.Distance(a, b))
	case DotProduct:
		return (1 + best.Dot(a, b)) / 2
	}
	dot, aa, bb := best.Cosine(a, b)
	return (1 + float32(float64(dot)/math.Sqrt(float64(aa)*float64(bb)))) / 2
}

// AppendFloats decodes a CQL vector of floats.
func AppendFloats(dst []float32, v []byte) []float32 {
	for dst = slices.Grow(dst, len(v)/4); len(v) >= 4; v = v[4:] {
		dst = append(dst, math.Float32frombits(binary.BigEndian.Uint32(v)))
	}
	return dst
}

// Set is a list of vectors. They lie in chunks, so that none moves when the list grows.
type Set struct {
	Metric Metric
	Dim    int
	// Chunks hold PerChunk vectors each, but for the last.
	Chunks [][]float32
	// Check, unless nil, is called with the memory of the set and its Graph before a search reads it. It panics if that is
	// damaged.
	Check func(p unsafe.Pointer, size uintptr)
}

// checked passes a list that is not empty to the Check of a set, and returns it.
func checked[T any](s *Set, list []T) []T {
	if s.Check != nil {
		s.Check(unsafe.Pointer(&list[0]), uintptr(len(list))*unsafe.Sizeof(list[0]))
	}
	return list
}

// shift is the logarithm of PerChunk. A chunk has less than 2 MiB, unless one vector has more.
func (s *Set) shift() int { return max(19-bits.Len(uint(s.Dim)), 0) }

// PerChunk returns the number of vectors in a full chunk.
func (s *Set) PerChunk() int { return 1 << s.shift() }

// Len returns the number of vectors.
func (s *Set) Len() int {
	if len(s.Chunks) == 0 {
		return 0
	}
	return (len(s.Chunks)-1)<<s.shift() + len(s.Chunks[len(s.Chunks)-1])/s.Dim
}

// At returns a vector.
func (s *Set) At(i uint32) []float32 {
	shift := s.shift()
	return s.Chunks[i>>shift][int(i&(1<<shift-1))*s.Dim:][:s.Dim]
}

// Append adds a CQL vector of Dim floats.
func (s *Set) Append(v []byte) {
	if s.Len()%s.PerChunk() == 0 {
		s.Chunks = append(s.Chunks, nil)
		if len(s.Chunks) > 1 {
			s.Chunks[len(s.Chunks)-1] = make([]float32, 0, s.PerChunk()*s.Dim)
		}
	}
	last := &s.Chunks[len(s.Chunks)-1]
	*last = AppendFloats(*last, v)
}

// checkedRun is the most vectors that Scan checks at once. They stay in the processor's cache.
const checkedRun = 32

// Scan offers top the vectors from first to before end that pass; nil passes all.
func (s *Set) Scan(query []float32, first, end uint32, pass func(uint32) bool, top *Top) {
	step := uint32(min(checkedRun, s.PerChunk())) // a power of two
	for at := first; at < end; {
		run := uint32(1) // vectors that are checked at once
		if pass == nil {
			run = min(end-at, step-at&(step-1))
		} else if !pass(at) {
			at++
			continue
		}
		for v := checked(s, s.At(at)[:int(run)*s.Dim]); len(v) > 0; v, at = v[s.Dim:], at+1 {
			top.Offer(at, s.Metric.Score(query, v[:s.Dim]))
		}
	}
}

// Hit is a vector, by its place in a Set, and its score.
type Hit struct {
	At    uint32
	Score float32
}

// Top keeps the Limit hits with the highest scores. Of equal ones it keeps those that came first.
type Top struct {
	Limit int
	hits  []Hit
	floor float32 // with cut: a score that is no longer enough
	cut   bool
}

// Offer adds a hit, unless its score is NaN.
func (t *Top) Offer(at uint32, score float32) {
	if score > t.floor || !t.cut && !math.IsNaN(float64(score)) {
		if t.hits = append(t.hits, Hit{at, score}); len(t.hits) >= 2*t.Limit {
			t.Hits()
		}
	}
}

// Hits returns the hits, the best first.
func (t *Top) Hits() []Hit {
	slices.SortFunc(t.hits, func(a, b Hit) int {
		switch {
		case a.Score > b.Score, a.Score == b.Score && a.At < b.At:
			return -1
		case a == b:
			return 0
		}
		return 1
	})
	if len(t.hits) >= t.Limit {
		t.hits = t.hits[:t.Limit]
		t.floor, t.cut = t.hits[t.Limit-1].Score, true
	}
	return t.hits
}
