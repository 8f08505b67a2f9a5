package cputime

import (
	"time"

	"golang.org/x/sys/windows"
)

// Used returns the processor time of this process so far.
func Used() time.Duration {
	var created, ended, kernel, user windows.Filetime
	// The call cannot fail, because a process may always ask for its own times.
	_ = windows.GetProcessTimes(windows.CurrentProcess(), &created, &ended, &kernel, &user)
	length := func(t windows.Filetime) time.Duration {
		return time.Duration(int64(t.HighDateTime)<<32|int64(t.LowDateTime)) * 100
	}
	return length(kernel) + length(user)
}
