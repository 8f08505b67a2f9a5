package vfs

import (
	"io"
	"os"
)

// Pour writes n bytes from r to an empty file that this machine will not read soon, and syncs the file. It lets the file Trickle to the
// disk where that is harmless, so that a node on the same machine keeps its cache and its share of the disk.
func Pour(to *os.File, r io.Reader, n int64) error {
	var f File = &osFile{File: to}
	if syncsCheaply(to) {
		f = Trickle(f, true)
	}
	if _, err := io.CopyN(io.NewOffsetWriter(f, 0), r, n); err != nil {
		return err
	}
	return f.Sync()
}
