package simulator

import (
	"iter"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// Seeds yields the seeds of a simulated test, as harness.Seeds does. The third tier runs the given count, and the other tiers a few.
func Seeds(t testing.TB, count int) iter.Seq[uint64] {
	return harness.Seeds(t, harness.ByTier(1, 3, count))
}
