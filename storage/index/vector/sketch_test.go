package vector

import (
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// mixed draws vectors that are a random mixture of so many fixed directions, plus some noise.
func mixed(random *rand.Rand, dim, directions int, noise float64) func([]float32) {
	mix := make([]float32, directions*dim)
	for i := range mix {
		mix[i] = float32(random.NormFloat64())
	}
	return func(v []float32) {
		for i := range v {
			v[i] = float32(noise * random.NormFloat64())
		}
		for direction := range slices.Chunk(mix, dim) {
			weight := float32(random.NormFloat64())
			for i, x := range direction {
				v[i] += weight * x
			}
		}
	}
}

// sketched returns a graph without links, and its Sketch.
func sketched(s *Set) (*Graph, *Sketch) {
	z, size := train(s), s.CodeSize()
	g, lifted := &Graph{Set: s, Quantizer: z, Codes: make([]int8, s.Len()*size), Twins: make([]uint32, s.Len()), Width: s.Len()}, make([]float32, size)
	for i := range s.Len() {
		z.lift(lifted, s.At(uint32(i)), s.Metric, false)
		z.encode(g.Codes[i*size:][:size], lifted)
	}
	return g, NewSketch(sliceutil.Map(g.Codes, func(x int8) byte { return byte(x) }), size)
}

// TestSketchChangesNoResult also asks for ranges, and for points that are far from all vectors, for which a Sketch gives up.
func TestSketchChangesNoResult(t *testing.T) {
	random := harness.Rand(7)
	for _, c := range []struct {
		name            string
		metric          Metric
		dim, directions int
		noise           float64
		pays            bool
	}{
		{"a few directions", Cosine, 128, 8, 0.5, true},
		{"longer codes", Euclidean, 300, 6, 0.5, true},
		{"a plane", Euclidean, 128, 2, 0, true},
		{"a line, with many ties", Euclidean, 128, 1, 0, true},
		{"noise", Cosine, 128, 0, 1, false},
		{"equal vectors", Euclidean, 128, 0, 0, false},
	} {
		const count = 6000
		draw := mixed(random, c.dim, c.directions, c.noise)
		g, sketch := sketched(setOf(c.metric, c.dim, count, draw))
		if (sketch != nil) != c.pays {
			t.Errorf("%s: there is a sketch: %v", c.name, sketch != nil)
		}
		for i := 0; i < 60 && sketch != nil; i++ {
			query, first, end := make([]float32, c.dim), uint32(0), uint32(count)
			draw(query)
			if i%3 == 1 {
				first = random.Uint32N(count)
				end = first + random.Uint32N(count-first+1)
			} else if i%3 == 2 {
				mixed(random, c.dim, 0, 1)(query)
			}
			want := Top{Limit: 1 + random.IntN(40)}
			got := want
			g.Sketch = nil
			g.Estimate(query, first, end, nil, &want)
			g.Sketch = func() *Sketch { return sketch }
			g.Estimate(query, first, end, nil, &got)
			if !slices.Equal(got.Hits(), want.Hits()) {
				t.Fatalf("%s: the hits in [%d, %d) are %v, want %v", c.name, first, end, got.Hits(), want.Hits())
			}
		}
	}
}

// BenchmarkEstimate compares a query with the codes of four parts, which together exceed the processor's nearer caches.
func BenchmarkEstimate(b *testing.B) {
	const dim, count = 128, 31_000
	draw, graphs, sketches := mixed(harness.Rand(1), dim, 16, 1), make([]*Graph, 4), make([]*Sketch, 4)
	for i := range graphs {
		graphs[i], sketches[i] = sketched(setOf(Cosine, dim, count, draw))
	}
	queries := setOf(Cosine, dim, 100, draw)
	for _, name := range []string{"codes", "sketch"} {
		b.Run(name, func(b *testing.B) {
			for n := 0; b.Loop(); n++ {
				for i, g := range graphs {
					g.Sketch = nil
					if name == "sketch" {
						g.Sketch = func() *Sketch { return sketches[i] }
					}
					g.Estimate(queries.At(uint32(n%queries.Len())), 0, count, nil, &Top{Limit: 24})
				}
			}
		})
	}
}
