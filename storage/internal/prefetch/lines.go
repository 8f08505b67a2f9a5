//go:build amd64 || arm64

package prefetch

import "unsafe"

// lines prefetches n cache lines, starting at the address p. n must be at least 1. An invalid address causes no fault.
//
//go:noescape
func lines(p unsafe.Pointer, n int)
