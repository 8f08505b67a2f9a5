package statements

import (
	"math/rand/v2"
	"testing"
)

func TestHotPartition(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	for name, c := range map[string]struct {
		key func(call int) int
		hot bool
	}{
		"60 partitions in order": {func(call int) int { return call / 500 }, false},
		"random partitions":      {func(int) int { return random.IntN(60) }, false},
		"one partition of most":  {func(int) int { return max(random.IntN(100), 70) }, true},
	} {
		for _, perSecond := range []int{200, 100_000} {
			var s keySamples
			var r Row
			for call := 0; call < 30_000; call += SampleRate {
				s.add(uint32(c.key(call)), int64(1000*call/perSecond), &r.Figures)
			}
			if r.hotPartition() != nil != c.hot {
				t.Errorf("%s at %d calls a second: %d of %d", name, perSecond, r.SamePairs, r.Pairs)
			}
		}
	}
}
