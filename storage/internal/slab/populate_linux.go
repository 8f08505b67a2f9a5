package slab

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// populate asks for all pages of b in one call, which takes half the time of a fault for each. Older kernels refuse.
func populate(b []byte) {
	if skip := int(-uintptr(unsafe.Pointer(&b[0])) % uintptr(os.Getpagesize())); skip < len(b) {
		_ = unix.Madvise(b[skip:], unix.MADV_POPULATE_WRITE)
	}
}
