package vfs

import (
	"os"

	"golang.org/x/sys/unix"
)

// syncData makes a file's content durable with fdatasync.
func syncData(f *os.File) error {
	for {
		err := unix.Fdatasync(int(f.Fd()))
		if err == nil {
			return nil
		}
		if err != unix.EINTR {
			return &os.PathError{Op: "fdatasync", Path: f.Name(), Err: err}
		}
	}
}

// syncsCheaply reports whether a sync writes only what has changed, and lets the writing go on. That is not so where FUSE stands for an
// object store: some such file systems upload the whole file at each sync, and others end the upload at the first.
func syncsCheaply(f *os.File) bool {
	var volume unix.Statfs_t
	return unix.Fstatfs(int(f.Fd()), &volume) == nil && volume.Type != unix.FUSE_SUPER_MAGIC
}
