package commitlog

import (
	"errors"
	"io/fs"
	"path"
)

// segmentInfo describes a closed segment: its first sequence number and its size on disk.
type segmentInfo struct {
	id, first uint64
	size      int64
}

// rollLocked starts the next segment.
func (l *Log) rollLocked() {
	if l.open {
		l.closed = append(l.closed, segmentInfo{l.segment, l.first, int64(l.pos)})
	}
	l.segment++
	l.open, l.cut = true, false
	l.first, l.pos, l.synced = l.seq, segmentHeader, segmentHeader
}

// lastLocked returns the last sequence number of the i-th closed segment.
func (l *Log) lastLocked(i int) uint64 {
	switch {
	case i+1 < len(l.closed):
		return l.closed[i+1].first - 1
	case l.open:
		return l.first - 1
	}
	return l.seq - 1
}

// Size returns the size of the log on disk, including records still to be written.
func (l *Log) Size() int64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.sizeLocked()
}

func (l *Log) sizeLocked() int64 {
	n := int64(0)
	if l.open {
		n = int64(l.pos)
	}
	for _, s := range l.closed {
		n += s.size
	}
	return n
}

// Excess says how much of the log must be released to shrink it to the given size in bytes. The result is the sequence number of the last
// record to release. It is 0 if the log is small enough, or consists only of the current segment.
func (l *Log) Excess(size int64) uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	over := l.sizeLocked() - size
	var seq uint64
	for i := 0; i < len(l.closed) && over > 0; i++ {
		over -= l.closed[i].size
		seq = l.lastLocked(i)
	}
	return seq
}

// Releasable finds the segments that a Release of seq would delete, and returns the last sequence number in them. It returns false if no
// segment would be deleted. Before calling Release, the caller must store the returned number durably, and it must pass that number as
// Options.Released at the next start.
func (l *Log) Releasable(seq uint64) (uint64, bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := l.releasableLocked(seq)
	if n == 0 {
		return 0, false
	}
	return l.lastLocked(n - 1), true
}

// releasableLocked counts the oldest segments whose records are all at or below seq. The newest segment with a header on disk is never
// counted, because it must stay to preserve the sequence number.
func (l *Log) releasableLocked(seq uint64) int {
	n := 0
	for n < len(l.closed) && l.closed[n].id < l.durable && l.lastLocked(n) <= seq {
		n++
	}
	return n
}

// Release deletes the segments whose records are all at or below seq. The caller must have made the content of these records durable
// elsewhere. After an error, Release can be called again.
func (l *Log) Release(seq uint64) error {
	l.releasing.Lock()
	defer l.releasing.Unlock()
	l.mu.Lock()
	n := l.releasableLocked(seq)
	ids := make([]uint64, n)
	for i := range ids {
		ids[i] = l.closed[i].id
	}
	l.mu.Unlock()
	if n == 0 {
		return nil
	}
	for i, id := range ids {
		if err := l.fs.Remove(path.Join(l.dir, segmentName(id))); err != nil && !errors.Is(err, fs.ErrNotExist) {
			l.forget(i)
			return err
		}
	}
	l.forget(n)
	return l.fs.SyncDir(l.dir)
}

// forget removes the n oldest segments from the list.
func (l *Log) forget(n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.closed = append([]segmentInfo(nil), l.closed[n:]...)
}
