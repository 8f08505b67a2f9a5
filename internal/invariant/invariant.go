// Package invariant ends the process when a condition that must always hold is violated. It is meant for violations that would lose data
// if the node went on. Bad input and failing disks are ordinary errors, not violated invariants.
//
// A check that costs more than the code around it runs only if Enabled is true. The tests, including the "bad week" of injected faults,
// run with these checks on.
package invariant

import "fmt"

// Check panics if the condition is false. Passing the format's arguments allocates memory, so a hot path should test the condition itself
// before it calls Check.
func Check(holds bool, format string, args ...any) {
	if !holds {
		panic("invariant violated: " + fmt.Sprintf(format, args...))
	}
}
