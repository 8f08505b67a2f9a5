//go:build !linux

package instance

// isTmpfs returns false, because only Linux counts files against the memory of a container.
func isTmpfs(string) bool { return false }
