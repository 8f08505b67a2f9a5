package logfolder

import (
	"time"

	"golang.org/x/sys/unix"
)

// birth returns when a file was created, or the zero time if its file system does not record that. No copy keeps this time.
func birth(name string) time.Time {
	var s unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, name, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_BTIME, &s) != nil || s.Mask&unix.STATX_BTIME == 0 {
		return time.Time{}
	}
	return time.Unix(s.Btime.Sec, int64(s.Btime.Nsec))
}
