package simulator

import (
	"os"
	"strconv"
)

// Seeds returns the first random seed and the number of seeds that a test should run. By default, the first seed is 1 and the number is
// the given count. The environment variable SIMULATOR_SEED overrides the first seed, and SIMULATOR_SEEDS overrides the number. If only
// SIMULATOR_SEED is set, just that seed is run.
func Seeds(count uint64) (first, n uint64) {
	first = 1
	if v, err := strconv.ParseUint(os.Getenv("SIMULATOR_SEED"), 10, 64); err == nil {
		first, count = v, 1
	}
	if v, err := strconv.ParseUint(os.Getenv("SIMULATOR_SEEDS"), 10, 64); err == nil {
		count = v
	}
	return first, count
}
