package commitlog

import (
	"errors"
	"io/fs"
	"path"
	"slices"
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
	l.segment = l.idAfter(l.segment)
	l.open, l.cut = true, false
	l.first, l.pos, l.synced, l.syncing = l.seq, segmentHeader, segmentHeader, segmentHeader
}

// Roll durably begins a segment without records, so that all records can be released. Its header keeps the next sequence number.
func (l *Log) Roll() error {
	if err := l.beginEmpty(); err != nil {
		return err
	}
	return l.Sync()
}

func (l *Log) beginEmpty() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open && l.pos == segmentHeader {
		return nil
	}
	l.cut = true
	if err := l.awaitRoomLocked(0); err != nil {
		return err
	}
	l.partLocked()
	// The folder of a drained node must not change any more, so the next segment is prepared now.
	for l.prepared <= l.segment && l.lack == nil && l.refusedLocked() == nil {
		l.room.Wait()
	}
	return nil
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
	gone, lasts := slices.Clone(l.closed[:n]), make([]uint64, n)
	for i := range lasts {
		lasts[i] = l.lastLocked(i)
	}
	l.mu.Unlock()
	if n == 0 {
		return nil
	}
	for i, s := range gone {
		if err := l.removeReleased(s.id, s.first, lasts[i]); err != nil && !errors.Is(err, fs.ErrNotExist) {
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

// OnRelease sets a callback that gets each released segment before it is deleted, with the numbers of its first and last record. The
// callback may get a segment twice. Call OnRelease before ReplayInto.
func (l *Log) OnRelease(f func(name string, first, last uint64)) { l.onRelease = f }

func (l *Log) removeReleased(id, first, last uint64) error {
	name := path.Join(l.dir, segmentName(id))
	if l.onRelease != nil {
		l.onRelease(name, first, last)
	}
	return l.fs.Remove(name)
}

// Oldest returns the number of the oldest record that is not released. In an empty log, it is that of the next record.
func (l *Log) Oldest() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case len(l.closed) > 0:
		return l.closed[0].first
	case l.open:
		return l.first
	}
	return l.seq
}

// SegmentOf returns the path of the segment that has a record. It returns false if the record is released.
func (l *Log) SegmentOf(seq uint64) (name string, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open && l.first <= seq {
		return path.Join(l.dir, segmentName(l.segment)), true
	}
	for _, s := range slices.Backward(l.closed) {
		if s.first <= seq {
			return path.Join(l.dir, segmentName(s.id)), true
		}
	}
	return "", false
}
