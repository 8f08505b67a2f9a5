package undo

import "time"

// longestDelay is how long a file system may take to show the space of a deleted file as free. Btrfs commits every 30 seconds.
const longestDelay = 40 * time.Second

// lateSpace is the space of deleted history that a volume does not show as free yet. Without it, each measurement would cost another chapter.
type lateSpace struct {
	bytes int64
	since time.Time
	// free and kept are the free space and the size of the history at the last measurement.
	free, kept int64
}

// update takes a measurement of the volume, and returns how many bytes will soon be free besides.
func (l *lateSpace) update(now time.Time, free, total, kept int64) int64 {
	deleted, gained := max(l.kept-kept, 0), max(free-l.free, 0)
	if l.bytes == 0 {
		l.since = now
	}
	l.bytes, l.free, l.kept = max(l.bytes+deleted-gained, 0), free, kept
	// A file that a snapshot shares never frees its space. A volume that is about to be full cannot wait to find that out.
	if now.Sub(l.since).Abs() > longestDelay || free < total/freePart/2 {
		l.bytes = 0
	}
	return l.bytes
}
