//go:build unix

package vfs

import "golang.org/x/sys/unix"

const canMap = true

func mapFile(f osFile, size int) ([]byte, func(), error) {
	data, err := unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ, unix.MAP_SHARED)
	return data, func() { _ = unix.Munmap(data) }, err
}

// fileStamp changes when a file is written.
type fileStamp struct{ size, modified int64 }

func stat(fd int) (fileStamp, error) {
	var x unix.Stat_t
	err := unix.Fstat(fd, &x)
	return fileStamp{x.Size, x.Mtim.Nano()}, err
}

func watchFile(f osFile) func() bool {
	fd := int(f.Fd())
	was, failed := stat(fd)
	return func() bool {
		now, err := quickStat(fd)
		return failed != nil || err != nil || now != was
	}
}

// PagesRead counts how often this process has waited for a disk to read a mapped page.
func PagesRead() int64 {
	var u unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_SELF, &u) // it only fails for wrong arguments
	return int64(u.Majflt)                   //nolint:unconvert // it has 32 bits on some systems
}
