package vfs

import (
	"unsafe"

	"golang.org/x/sys/unix"
)

// quickStat is fstat for a path that each request takes. An ordinary system call wakes the runtime's monitor thread, which
// costs an idle node a tenth of a search. This one never waits for a disk or a network, so the runtime need not know of it.
func quickStat(fd int) (fileStamp, error) {
	var x unix.Statx_t
	var noPath byte
	_, _, errno := unix.RawSyscall6(unix.SYS_STATX, uintptr(fd), uintptr(unsafe.Pointer(&noPath)),
		unix.AT_EMPTY_PATH|unix.AT_STATX_DONT_SYNC, unix.STATX_SIZE|unix.STATX_MTIME, uintptr(unsafe.Pointer(&x)), 0)
	if errno != 0 { // old kernels and some sandboxes have no statx
		return stat(fd)
	}
	return fileStamp{int64(x.Size), x.Mtime.Sec*1e9 + int64(x.Mtime.Nsec)}, nil
}
