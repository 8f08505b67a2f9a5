package vfs

import (
	"math"
	"os"
	"unsafe"

	"golang.org/x/sys/unix"
)

// These are FS_IOC_FIEMAP and FIEMAP_EXTENT_SHARED. Source: linux/fiemap.h.
const fiemapRequest, extentShared = 0xc020660b, 0x2000

// fiemap is the kernel's struct fiemap with room for one extent.
type fiemap struct {
	_, length            uint64
	_, mapped, wanted, _ uint32
	_                    [5]uint64
	extentFlags          uint32
	_                    [3]uint32
}

// Shared implements FS. It asks about the file's first extent. Btrfs and XFS know the answer, and ZFS does not.
func (OS) Shared(name string) bool {
	f, err := os.Open(name)
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // nothing was written
	m := fiemap{length: math.MaxInt64, wanted: 1}
	_, _, failed := unix.Syscall(unix.SYS_IOCTL, f.Fd(), fiemapRequest, uintptr(unsafe.Pointer(&m)))
	return failed == 0 && m.mapped == 1 && m.extentFlags&extentShared != 0
}
