//go:build !unix

package volume

// mayWrite is needed only in the container images, which run on Linux.
func mayWrite(string) bool { return false }
