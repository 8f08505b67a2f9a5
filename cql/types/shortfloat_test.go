package types

import (
	"math"
	"math/rand/v2"
	"strconv"
	"testing"
)

func checkShortFloat(t *testing.T, s string) bool {
	got, ok := parseShortFloat(s)
	if want, err := strconv.ParseFloat(s, 32); ok && (err != nil || math.Float32bits(got) != math.Float32bits(float32(want))) {
		t.Fatalf("%q: %v, want %v, %v", s, got, want, err)
	}
	return ok
}

// TestShortFloat compares with strconv, above all next to the middle between two floats.
func TestShortFloat(t *testing.T) {
	rnd := rand.New(rand.NewPCG(1, 2))
	taken := 0
	for range 100_000 {
		f := float32(rnd.NormFloat64() * math.Pow10(rnd.IntN(14)-6))
		middle := (float64(f) + float64(math.Nextafter32(f, 0))) / 2
		for _, x := range []float64{float64(f), middle} {
			if checkShortFloat(t, strconv.FormatFloat(x, 'f', rnd.IntN(23), 64)) {
				taken++
			}
		}
	}
	if taken < 100_000 {
		t.Errorf("only %d numbers were parsed", taken)
	}
}

func FuzzShortFloat(f *testing.F) {
	for _, s := range []string{"", "-", ".", "-0", "1.", "1..2", "--1", "1e5", "16777217", "9999999999999999999", "0.0000000000000000000001"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) { checkShortFloat(t, s) })
}
