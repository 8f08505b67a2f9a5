//go:build !linux

package vfs

// Shared implements FS. Only Linux tells which blocks are shared.
func (OS) Shared(string) bool { return false }
