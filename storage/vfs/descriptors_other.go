//go:build !unix

package vfs

// descriptorLimit returns the number of files that the process should have open at most. Windows allows millions, but
// each takes memory of the kernel.
func descriptorLimit() int { return 1 << 16 }
