package vector

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

func setOf(m Metric, dim, n int, draw func(v []float32)) *Set {
	s, all := &Set{Metric: m, Dim: dim}, make([]float32, n*dim)
	for v := range slices.Chunk(all, dim) {
		draw(v)
	}
	s.Chunks = slices.Collect(slices.Chunk(all, s.PerChunk()*dim))
	return s
}

// TestRecall searches sets of the shapes that trouble graphs and codes, and compares with all scores.
// roughlyUnit gives a vector a length that is off by up to half a percent, and rarely by 5 %.
func roughlyUnit(v []float32, random *rand.Rand) {
	factor := (0.995 + 0.01*random.Float64() + 0.05*float64(random.IntN(500)/499)) / math.Sqrt(float64(plainDot(v, v)))
	for i := range v {
		v[i] *= float32(factor)
	}
}

// TestFarQueries searches among clusters for points that belong to none.
func TestFarQueries(t *testing.T) {
	random := rand.New(rand.NewPCG(5, 6))
	near := func(cluster uint64, v []float32) {
		center := rand.New(rand.NewPCG(cluster, 0))
		for i := range v {
			v[i] = float32(center.NormFloat64() + 0.7*random.NormFloat64())
		}
	}
	s := setOf(Cosine, 96, 6000, func(v []float32) { near(random.Uint64N(200), v) })
	g, err := Build(s, func(int) error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	recall := func() (found int) {
		for i := range uint64(100) {
			q, exact, walked := make([]float32, s.Dim), Top{Limit: 10}, Top{Limit: 10}
			near(1000+i, q)
			s.Scan(q, 0, uint32(s.Len()), nil, &exact)
			g.Search(q, g.Width, 0, none, &walked)
			found += len(slices.DeleteFunc(walked.Hits(), func(h Hit) bool { return h.Score < exact.Hits()[9].Score }))
		}
		return found
	}
	widened := recall()
	if g.Reach = 0; widened < 950 || recall() > 930 {
		t.Errorf("the searches find %d of 1,000 vectors, and about %d without a wider beam", widened, recall())
	}
}

func TestRecall(t *testing.T) {
	harness.Tier2(t)
	random := rand.New(rand.NewPCG(3, 4))
	noise := func(v []float32, size float64) {
		for i := range v {
			v[i] += float32(size * random.NormFloat64())
		}
	}
	around := func(centers int, spread float64) func([]float32) {
		return func(v []float32) {
			center := rand.New(rand.NewPCG(random.Uint64N(uint64(centers)), 0))
			for i := range v {
				v[i] = float32(center.NormFloat64())
			}
			noise(v, spread)
		}
	}
	for _, c := range []struct {
		name   string
		metric Metric
		dim    int
		coded  bool
		draw   func([]float32)
	}{
		{"clusters", Cosine, 48, true, around(40, 0.5)},
		{"a plane", Euclidean, 2, true, around(1, 1)},
		{"tight clusters", Euclidean, 8, false, around(20, 0.001)},
		{"copies", Cosine, 24, true, around(150, 0)},
		{"far from the origin", Euclidean, 16, true, func(v []float32) { noise(v, 1); v[0] += 1000 }},
		{"outliers", Euclidean, 16, true, func(v []float32) { noise(v, 1+1000*float64(random.IntN(20000)/19999)) }},
		{"nearly equal lengths", DotProduct, 64, true, func(v []float32) { around(40, 0.5)(v); roughlyUnit(v, random) }},
		{"many lengths", DotProduct, 16, true, func(v []float32) { noise(v, 1+random.Float64()) }},
	} {
		s := setOf(c.metric, c.dim, 3000, c.draw)
		done := 0
		g, err := Build(s, func(n int) error { done += n; return nil })
		if err != nil || done != s.Len() || (g.Codes != nil) != c.coded {
			t.Fatalf("%s: %d done, codes: %v, %v", c.name, done, g.Codes != nil, err)
		}
		const queries, limit = 50, 10
		found := map[string]int{}
		for range queries {
			q := make([]float32, c.dim)
			c.draw(q)
			exact, walked, sifted := Top{Limit: limit}, Top{Limit: limit}, Top{Limit: limit}
			g.Search(q, 100, 0, none, &walked)
			g.Sift(q, 0, uint32(s.Len()), nil, &sifted)
			s.Scan(q, 0, uint32(s.Len()), nil, &exact)
			tops := map[string]*Top{"Search": &walked, "Sift": &sifted}
			if estimated := (Top{Limit: 3 * limit}); g.Estimate(q, 0, uint32(s.Len()), nil, &estimated) {
				for _, h := range estimated.Hits() {
					if score := s.Metric.Score(q, s.At(h.At)); score > h.Score+1e-6 {
						t.Errorf("%s: the score %v exceeds its bound %v", c.name, score, h.Score)
					}
				}
			} else if c.name == "nearly equal lengths" {
				t.Fatalf("%s: the query has no code", c.name)
			}
			for how, top := range tops {
				found[how] += len(slices.DeleteFunc(top.Hits(), func(h Hit) bool { return h.Score < exact.Hits()[limit-1].Score }))
			}
		}
		for how, n := range found {
			if n < queries*limit*95/100 {
				t.Errorf("%s: %s finds %d of %d", c.name, how, n, queries*limit)
			}
		}
	}
}
