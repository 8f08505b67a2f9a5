package slab

import (
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// populate makes the kernel map all pages of b in one call, which takes half the time of a page fault for each. Older kernels refuse the
// call, which does no harm.
func populate(b []byte) {
	if skip := int(-uintptr(unsafe.Pointer(&b[0])) % uintptr(os.Getpagesize())); skip < len(b) {
		_ = unix.Madvise(b[skip:], unix.MADV_POPULATE_WRITE)
	}
}
