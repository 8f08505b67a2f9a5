package logfolder

import (
	"time"

	"golang.org/x/sys/unix"
)

func timesOf(name string) (t fileTimes) {
	var s unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, name, unix.AT_SYMLINK_NOFOLLOW, unix.STATX_BTIME|unix.STATX_MTIME|unix.STATX_CTIME, &s) != nil {
		return t
	}
	convert := func(at unix.StatxTimestamp) time.Time { return time.Unix(at.Sec, int64(at.Nsec)) }
	t.written, t.changed = convert(s.Mtime), convert(s.Ctime)
	if s.Mask&unix.STATX_BTIME != 0 {
		t.born = convert(s.Btime)
	}
	return t
}
