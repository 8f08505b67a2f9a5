//go:build linux || darwin || freebsd

package vfs

import (
	"os"

	"golang.org/x/sys/unix"
)

// Space implements FS.
func (OS) Space(dir string) (free, total int64, err error) {
	var st unix.Statfs_t
	if err := unix.Statfs(dir, &st); err != nil {
		return 0, 0, &os.PathError{Op: "statfs", Path: dir, Err: err}
	}
	if TestBuild && os.Getenv("TEST_HELENUS_ROOMY_DISK") != "" { // the project's tests must not depend on how full the machine's disk is
		return memVolume / 2, memVolume, nil
	}
	// The reported number of free inodes is not reliable. A file system that creates inodes on demand, such as Btrfs, reports no inodes at
	// all. Some shared folders report a made-up total, of which none are free. So only an attempt to create a file shows whether inodes
	// have really run out.
	if st.Files > 0 && st.Ffree <= 0 && lacksInodes(dir) {
		st.Bavail = 0
	}
	return max(int64(st.Bavail), 0) * blockSize(&st), int64(st.Blocks) * blockSize(&st), nil
}

// lacksInodes reports whether the file system refuses a new file in a folder as full.
func lacksInodes(dir string) bool {
	f, err := os.CreateTemp(dir, probeName)
	if err == nil {
		// A file that is left behind is harmless: see IsClutter.
		_, _ = f.Close(), os.Remove(f.Name())
	}
	return IsFull(err)
}

// removeDir removes an empty folder. Unlike os.Remove it does not remove files.
func removeDir(dir string) error {
	if err := unix.Rmdir(dir); err != nil {
		return &os.PathError{Op: "rmdir", Path: dir, Err: err}
	}
	return nil
}
