package simring

import (
	"testing"

	"github.com/helenusdb/helenus/internal/testutil/simulator"
)

// Many runs a test for each seed. Every fifth seed runs twice and must give the same trace.
func Many(t *testing.T, n int, run func(t *testing.T, seed uint64) Tally) {
	var total Tally
	for seed := range simulator.Seeds(t, n) {
		got := run(t, seed)
		if seed%5 == 1 {
			if again := run(t, seed); again != got {
				t.Fatalf("seed %d: %+v, then %+v", seed, got, again)
			}
		}
		total.Writes, total.Reads, total.Failed = total.Writes+got.Writes, total.Reads+got.Reads, total.Failed+got.Failed
	}
	t.Logf("%d writes and %d reads succeeded, %d failed", total.Writes, total.Reads, total.Failed)
}

// Tally counts the outcomes of a run.
type Tally struct {
	Writes, Reads, Failed int
	Trace                 uint64
}
