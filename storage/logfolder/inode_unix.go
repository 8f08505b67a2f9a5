//go:build unix

package logfolder

import (
	"os"
	"syscall"
)

// inode returns the number of a folder in its file system, or 0.
func inode(dir string) uint64 {
	if info, err := os.Stat(dir); err == nil {
		if s, ok := info.Sys().(*syscall.Stat_t); ok {
			return s.Ino
		}
	}
	return 0
}
