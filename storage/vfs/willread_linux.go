package vfs

import "golang.org/x/sys/unix"

// WillRead implements File.
func (f osFile) WillRead(off, n int64) {
	if n > 0 { // to the kernel, 0 means the rest of the file
		_ = unix.Fadvise(int(f.Fd()), off, n, unix.FADV_WILLNEED)
	}
}
