//go:build unix

package cputime

import (
	"time"

	"golang.org/x/sys/unix"
)

// Used returns the processor time of this process so far.
func Used() time.Duration {
	var u unix.Rusage
	_ = unix.Getrusage(unix.RUSAGE_SELF, &u) // it only fails for wrong arguments
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
