//go:build !unix

package logfolder

// inode returns 0, which stands for an unknown number.
func inode(string) uint64 { return 0 }
