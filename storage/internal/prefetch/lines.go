//go:build amd64 || arm64

package prefetch

import "unsafe"

// lines asks for n cache lines from p on, at least one. It cannot fault.
//
//go:noescape
func lines(p unsafe.Pointer, n int)
