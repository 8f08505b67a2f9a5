package offline

import (
	"github.com/helenusdb/helenus/storage/vfs"
)

// untouched lets a replay read a commit log without changing it. A replay deletes released segments, cuts off a torn end and syncs the
// result. This file system skips those operations, so the log may also lie on a disk that is mounted read-only.
type untouched struct{ vfs.FS }

// Remove implements vfs.FS.
func (untouched) Remove(string) error { return nil }

// SyncDir implements vfs.FS.
func (untouched) SyncDir(string) error { return nil }

// Open implements vfs.FS.
func (u untouched) Open(name string) (vfs.File, error) {
	f, err := u.FS.Open(name)
	if err != nil {
		return nil, err
	}
	return untouchedFile{f}, nil
}

// untouchedFile is a file of the file system "untouched".
type untouchedFile struct{ vfs.File }

// Truncate implements vfs.File.
func (untouchedFile) Truncate(int64) error { return nil }

// Sync implements vfs.File.
func (untouchedFile) Sync() error { return nil }

// WriteAt implements vfs.File.
func (untouchedFile) WriteAt(p []byte, _ int64) (int, error) { return len(p), nil }
