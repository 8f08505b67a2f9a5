//go:build !linux

package vfs

// Mount implements FS. Only Linux names its mounts.
func (OS) Mount(string) string { return "" }
