//go:build !linux && !darwin && !freebsd && !windows

package vfs

import "os"

// unknownSpace is the size that Space reports on a system where the real disk space cannot be determined.
const unknownSpace = 1 << 50

// Space implements FS. On this system it always reports free space.
func (OS) Space(string) (free, total int64, err error) { return unknownSpace, unknownSpace, nil }

// removeDir removes an empty folder.
func removeDir(dir string) error { return os.Remove(dir) }
