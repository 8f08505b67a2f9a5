//go:build unix

package vfs

import "syscall"

// descriptorLimit returns the number of files that the process may have open. The Go runtime has already raised the soft limit to the hard
// limit.
func descriptorLimit() int {
	const usual, most = 1024, 1 << 20
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &limit) != nil {
		return usual
	}
	return int(min(limit.Cur, most))
}
