//go:build !linux

package vfs

// WillRead implements File. It does nothing on this system.
func (osFile) WillRead(int64, int64) {}
