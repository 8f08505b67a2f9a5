package sampler

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
)

// TestAgainstExactCounts samples far more keys than fit.
func TestAgainstExactCounts(t *testing.T) {
	var set Set
	table, other := &schema.Table{}, &schema.Table{}
	x := set.Start(64, func(t *schema.Table) bool { return t == table })
	random := rand.New(rand.NewPCG(1, 2))
	keys, counts, sizes := rand.NewZipf(random, 1.2, 1, 1e5), map[string]int64{}, map[string]int64{}
	for range 50000 {
		key, size := strconv.FormatUint(keys.Uint64(), 10), random.Int64N(1e9)
		counts[key], sizes[key] = counts[key]+1, max(sizes[key], size)
		set.Add(Reads, table, []byte(key), 1)
		set.Add(Reads, other, []byte("other"), 1)
		set.Add(WriteSize, table, []byte(key), size)
	}
	if set.Stop(x); set.Active() || len(x.Top(Reads, 100)) != 64 {
		t.Fatal("the session goes on, or has not kept to its capacity")
	}
	for i, s := range x.Top(Reads, 64) {
		if n := counts[s.Key]; n > s.Value || n < s.Value-s.Error || i < 3 && s.Key != strconv.Itoa(i) {
			t.Errorf("place %d: %+v, exactly %d", i, s, n)
		}
	}
	largest := slices.Sorted(maps.Values(sizes))
	for i, s := range x.Top(WriteSize, 64) {
		if s.Value != largest[len(largest)-1-i] || s.Value != sizes[s.Key] {
			t.Errorf("place %d: %+v", i, s)
		}
	}
}
