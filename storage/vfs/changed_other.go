//go:build !linux

package vfs

import (
	"io/fs"
	"time"
)

// changeTime returns the zero time, which says that the last change of a file's inode is unknown.
func changeTime(fs.FileInfo) time.Time { return time.Time{} }
