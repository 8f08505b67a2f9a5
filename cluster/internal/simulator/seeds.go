package simulator

import (
	"os"
	"strconv"
)

// Seeds returns the first seed and the number of seeds for a test: by default 1 and count. SIMULATOR_SEED overrides the
// first and SIMULATOR_SEEDS the number. SIMULATOR_SEED alone runs just that seed.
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
