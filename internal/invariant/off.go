//go:build !invariants

package invariant

// Enabled says that the program was built with the tag invariants.
const Enabled = false
