package vector

import (
	"encoding/binary"
	"math"
	"math/bits"
	"slices"

	"github.com/helenusdb/helenus/storage/internal/prefetch"
)

// Metric is the name of one of Cassandra's similarity functions.
type Metric string

// These are the similarity functions.
const (
	Cosine     Metric = "cosine"
	DotProduct Metric = "dot_product"
	Euclidean  Metric = "euclidean"
)

// Score returns the similarity of two vectors. It equals Cassandra's result except for rounding. It is NaN if the similarity is undefined.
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

// Set is a list of vectors. The vectors are stored in chunks, so that none of them moves when the list grows.
type Set struct {
	Metric Metric
	Dim    int
	// Chunks hold PerChunk vectors each, except that the last may hold fewer.
	Chunks [][]float32
	// Source, unless nil, provides the vectors instead of Chunks. It also provides the arrays of the set's Graph. A set with a Source
	// cannot grow, and is not safe for concurrent use.
	Source Source
}

// shift returns the base-2 logarithm of the number of vectors in a chunk. A chunk then stays below 2 MiB, unless a single vector is
// larger.
func (s *Set) shift() int { return max(19-bits.Len(uint(s.Dim)), 0) }

// PerChunk returns the number of vectors in a full chunk.
func (s *Set) PerChunk() int { return 1 << s.shift() }

// Len returns the number of vectors.
func (s *Set) Len() int {
	if s.Source != nil {
		return s.Source.Len()
	}
	if len(s.Chunks) == 0 {
		return 0
	}
	return (len(s.Chunks)-1)<<s.shift() + len(s.Chunks[len(s.Chunks)-1])/s.Dim
}

// At returns a vector. With a Source it is valid until the next call.
func (s *Set) At(i uint32) []float32 {
	if s.Source != nil {
		return as[float32](s.Source.Run(VectorArray, i, i+1))
	}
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

// This method returns one or more consecutive vectors from the start of the range [first, end). It may return fewer vectors than the range
// has.
func (s *Set) run(first, end uint32) []float32 {
	if s.Source != nil {
		return as[float32](s.Source.Run(VectorArray, first, end))
	}
	chunk := s.Chunks[first>>s.shift()][int(first)%s.PerChunk()*s.Dim:]
	return chunk[:min(len(chunk)/s.Dim, int(end-first))*s.Dim]
}

// Scan scores each vector of a subset, and offers the vector to the given Top. It considers only the positions [first, end).
func (s *Set) Scan(query []float32, first, end uint32, of Subset, top *Top) {
	if of != nil {
		of(first, end, func(at []uint32) { s.score(query, at, top) })
		return
	}
	for at := first; at < end; {
		for v := s.run(at, end); len(v) > 0; v, at = v[s.Dim:], at+1 {
			top.Offer(at, s.Metric.Score(query, v[:s.Dim]))
		}
	}
}

// score scores the vectors at the listed positions, which may be scattered, and offers them to the given Top.
func (s *Set) score(query []float32, list []uint32, top *Top) {
	for at := range slices.Chunk(list, Batch) {
		if s.Source != nil {
			for i, b := range itemsOf(s.Source, VectorArray, at) {
				top.Offer(at[i], s.Metric.Score(query, as[float32](b)))
			}
			continue
		}
		for _, x := range at {
			prefetch.All(s.At(x)[:min(s.Dim, prefetchedBytes/4)])
		}
		for _, x := range at {
			top.Offer(x, s.Metric.Score(query, s.At(x)))
		}
	}
}

// Hit is a result of a search: the position of a vector in its Set, and the vector's score.
type Hit struct {
	At    uint32
	Score float32
}

// Top keeps the hits with the highest scores, up to the number in its field Limit. Among hits with equal scores, it keeps the earliest.
type Top struct {
	Limit int
	hits  []Hit
	// If t.cut is true, a hit is kept only if its score exceeds t.floor.
	floor float32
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
