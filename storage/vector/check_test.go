package vector

import (
	"math/rand/v2"
	"slices"
	"testing"
	"unsafe"
)

// TestCheck searches a copy of a graph that is all zeros. Check puts the true bytes there, so the results differ if a
// search reads anything that it has not passed to Check.
func TestCheck(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	draw := func(v []float32) {
		for i := range v {
			v[i] = float32(random.NormFloat64())
		}
	}
	for _, dim := range []int{4, 96} {
		const n = 600
		set := setOf(Euclidean, dim, n, draw)
		copy(set.At(7), set.At(3))
		sound, err := Build(set, func(int) error { return nil })
		if err != nil {
			t.Fatal(err)
		}
		query := slices.Clone(set.At(3))
		odd := func(at uint32) bool { return at%2 == 1 }
		for name, search := range map[string]func(*Graph, *Top){
			"walk":      func(g *Graph, top *Top) { g.Search(query, 40, 0, n, top) },
			"sift":      func(g *Graph, top *Top) { g.Sift(query, 3, n, nil, top) },
			"sift some": func(g *Graph, top *Top) { g.Sift(query, 0, n, odd, top) },
			"scan":      func(g *Graph, top *Top) { g.Set.Scan(query, 3, n, nil, top) },
			"scan some": func(g *Graph, top *Top) { g.Set.Scan(query, 0, n, odd, top) },
		} {
			var z zeroed
			g := &Graph{Set: &Set{Metric: set.Metric, Dim: dim, Chunks: [][]float32{hide(&z, set.Chunks[0])}, Check: z.reveal}}
			g.Codes, g.Links, g.Twins = hide(&z, sound.Codes), hide(&z, sound.Links), hide(&z, sound.Twins)
			if q := sound.Quantizer; q != nil {
				g.Quantizer = &Quantizer{Center: hide(&z, q.Center), Scale: q.Scale, Longest: q.Longest}
			}
			got, want := Top{Limit: 10}, Top{Limit: 10}
			search(g, &got)
			if search(sound, &want); !slices.Equal(got.Hits(), want.Hits()) {
				t.Errorf("%s of %d dimensions gives %v, not %v", name, dim, got.Hits(), want.Hits())
			}
		}
	}
}

// zeroed holds pairs of a blank slice and its true bytes.
type zeroed [][2][]byte

func hide[T any](z *zeroed, list []T) []T {
	if list == nil {
		return nil
	}
	blank, size := make([]T, len(list)), uintptr(len(list))*unsafe.Sizeof(list[0])
	*z = append(*z, [2][]byte{unsafe.Slice((*byte)(unsafe.Pointer(&blank[0])), size), unsafe.Slice((*byte)(unsafe.Pointer(&list[0])), size)})
	return blank
}

func (z *zeroed) reveal(p unsafe.Pointer, size uintptr) {
	for _, pair := range *z {
		if at := uintptr(p) - uintptr(unsafe.Pointer(&pair[0][0])); at < uintptr(len(pair[0])) {
			copy(pair[0][at:at+size], pair[1][at:])
		}
	}
}
