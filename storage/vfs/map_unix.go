//go:build unix

package vfs

import "golang.org/x/sys/unix"

const canMap = true

func mapFile(f osFile, size int) ([]byte, func(), error) {
	data, err := unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ, unix.MAP_SHARED)
	return data, func() { _ = unix.Munmap(data) }, err
}

func watchFile(f osFile) func() bool {
	fd := int(f.Fd())
	var was unix.Stat_t
	failed := unix.Fstat(fd, &was)
	return func() bool {
		var now unix.Stat_t
		return failed != nil || unix.Fstat(fd, &now) != nil || now.Size != was.Size || now.Mtim != was.Mtim
	}
}
