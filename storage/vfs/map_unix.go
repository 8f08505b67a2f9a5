//go:build unix

package vfs

import "golang.org/x/sys/unix"

const canMap = true

func mapFile(f osFile, size int) ([]byte, func(), error) {
	data, err := unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ, unix.MAP_SHARED)
	return data, func() { _ = unix.Munmap(data) }, err
}
