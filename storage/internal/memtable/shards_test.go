package memtable

import (
	"runtime"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
)

// TestShardsFollowSize checks that only a large table gets the shards of a large machine.
func TestShardsFollowSize(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(96))
	for bytes, want := range map[int64]int{0: 16, 1 << 20: 16, 32 << 20: 128, 1 << 30: 1024} {
		if got := len(NewFor(new(schema.Table), bytes).shards); got != want {
			t.Errorf("a table of %d bytes has %d shards, not %d", bytes, got, want)
		}
	}
}
