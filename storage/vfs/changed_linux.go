package vfs

import (
	"io/fs"
	"syscall"
	"time"
)

// changeTime returns when a file's inode was last changed.
func changeTime(info fs.FileInfo) time.Time {
	if st, ok := info.Sys().(*syscall.Stat_t); ok {
		return time.Unix(st.Ctim.Unix())
	}
	return time.Time{}
}
