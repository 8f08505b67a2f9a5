package vector

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// TestKernels compares each kernel that the processor has with the plain one, at every length and at odd addresses.
// Small whole numbers add up without rounding, so there the results must be equal.
func TestKernels(t *testing.T) {
	for _, k := range available() {
		t.Run(k.name, func(t *testing.T) {
			random := rand.New(rand.NewPCG(1, 2))
			for n := range 2049 {
				for _, whole := range []bool{true, false} {
					a, b := make([]float32, n+1)[1:], make([]float32, n+3)[3:]
					for i := range a {
						if a[i], b[i] = 2*random.Float32()-1, 2*random.Float32()-1; whole {
							a[i], b[i] = float32(random.IntN(41)-20), float32(random.IntN(41)-20)
						}
					}
					got, want := k.results(a, b), plain.results(a, b)
					for i := range got {
						if d := math.Abs(float64(got[i] - want[i])); d > 0 && whole || !(d <= 2e-6*float64(n)) {
							t.Fatalf("length %d: %v, want %v", n, got, want)
						}
					}
				}
				if n > 0 && n%codeLanes == 0 {
					a, b := make([]int8, n+1)[1:], make([]int8, n)
					for i := range a {
						a[i], b[i] = int8(random.Uint32()), int8(random.Uint32())
					}
					if got, want := k.Codes(a, b), plain.Codes(a, b); got != want {
						t.Fatalf("codes of length %d: %d, want %d", n, got, want)
					}
					each, unsigned := make([]float32, 2), func(v int8) byte { return byte(v) }
					if k.EachCode(each, a, [][]byte{sliceutil.Map(b, unsigned), sliceutil.Map(a, unsigned)}); each[0] != float32(plain.Codes(a, b)) || each[1] != 0 {
						t.Fatalf("a list of codes of length %d: %v", n, each)
					}
					list := slices.Concat(b, b, a, b)
					for limit, want := range map[uint32]int{0: 4, 1: 2, plain.Codes(a, b): 2, plain.Codes(a, b) + 1: 0} {
						if got := k.Far(a, list, limit); got != want || plain.Far(a, list, limit) != want {
							t.Fatalf("%d codes of length %d are %d away, want %d", got, n, limit, want)
						}
					}
				}
			}
		})
	}
}
