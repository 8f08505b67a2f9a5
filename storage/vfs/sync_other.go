//go:build !linux

package vfs

import "os"

// syncData makes a file's content durable.
func syncData(f *os.File) error { return f.Sync() }

// syncsCheaply returns false, because nothing tells on this system whether a file is really in an object store.
func syncsCheaply(*os.File) bool { return false }
