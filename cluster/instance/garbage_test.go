package instance

import "testing"

// TestGarbagePercent looks at how large a heap becomes.
func TestGarbagePercent(t *testing.T) {
	for _, x := range []struct{ live, most uint64 }{
		{0, 0}, {20 << 20, 40 << 20}, {256 << 20, 512 << 20}, {512 << 20, 768 << 20}, {1 << 30, 1280 << 20}, {8 << 30, 10 << 30},
	} {
		if got := x.live + x.live*uint64(garbagePercent(x.live))/100; got != x.most {
			t.Errorf("%d MiB live: %d with garbage, want %d", x.live>>20, got>>20, x.most>>20)
		}
	}
}
