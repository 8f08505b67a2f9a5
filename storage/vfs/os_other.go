//go:build !windows

package vfs

import (
	"errors"
	"os"
	"syscall"
)

// IsFull reports whether an error means that the disk or the user's quota is full.
func IsFull(err error) bool {
	return err != nil && (errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT))
}

// IsBroken reports whether an error means that the disk, its file system or the connection to the disk has failed.
func IsBroken(err error) bool {
	const damagedFileSystem = syscall.Errno(117) // EUCLEAN of Linux
	return isAny(err, syscall.EIO, syscall.EROFS, syscall.ENXIO, syscall.ENODEV, syscall.ESTALE, damagedFileSystem)
}

// isUnsupported reports whether an error means that the file system lacks an operation. For a hard link, Linux returns EPERM on FAT, and
// EMLINK on file systems where a file can have only one name.
func isUnsupported(err error) bool {
	return isAny(err, errors.ErrUnsupported, syscall.EPERM, syscall.EMLINK)
}

// CheckName returns an error if the system cannot give a file this name. Unix takes any name without a slash.
func CheckName(string) error { return nil }

// Native returns a name as the system takes it.
func Native(name string) string { return name }

func withoutDevicePrefix(name string) string { return name }

// openFile opens a file as os.OpenFile does, but does not try to register it with Go's poller, which takes four more system calls.
func openFile(name string, flag int) (*os.File, error) {
	for {
		fd, err := syscall.Open(name, flag|syscall.O_CLOEXEC, 0o600)
		if err == nil {
			return os.NewFile(uintptr(fd), name), nil
		}
		if !errors.Is(err, syscall.EINTR) {
			return nil, &os.PathError{Op: "open", Path: name, Err: err}
		}
	}
}

func rename(from, to string) error { return os.Rename(from, to) }

func syncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer func() { _ = d.Close() }()
	if err := d.Sync(); err != nil && !errors.Is(err, syscall.EINVAL) {
		return err
	}
	return nil
}
