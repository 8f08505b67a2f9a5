package commitlog

import (
	"errors"
	"fmt"
	"path"
	"time"

	"github.com/helenusdb/helenus/storage/vfs"
)

// Clients can read an accepted record from the memtables before the record is written to the log. So the log must not accept a record that
// may not fit on the disk. A segment therefore accepts records only once disk space for its full size is allocated. While one segment
// fills, the next one is prepared. A prepared segment's file stays empty until it is used, and a replay deletes such empty files.

// prepare keeps one segment ready after the current one, until the log closes or fails.
func (l *Log) prepare() {
	for {
		l.mu.Lock()
		over := l.closing || l.err != nil
		id, need := l.idAfter(l.prepared), l.prepared <= l.segment
		l.mu.Unlock()
		if over {
			l.dropReady()
			return
		}
		if !need {
			<-l.rolled
			continue
		}
		f, err := l.newSegment(id)
		l.mu.Lock()
		if l.lack = err; err == nil {
			l.prepared, l.ready = id, append(l.ready, file{File: f, segment: id})
		}
		l.room.Broadcast()
		l.mu.Unlock()
		if err != nil {
			select {
			case <-l.rolled:
			case <-time.After(fullDelay):
			}
		}
	}
}

// prepareLocked prepares the next segment.
func (l *Log) prepareLocked() {
	id := l.idAfter(l.prepared)
	f, err := l.newSegment(id)
	if l.lack = err; err == nil {
		l.prepared = id
		l.ready = append(l.ready, file{File: f, segment: l.prepared})
	}
}

// newSegment creates an empty file with disk space for a whole segment.
func (l *Log) newSegment(id uint64) (vfs.File, error) {
	name := path.Join(l.dir, segmentName(id))
	f, err := l.fs.Create(name)
	if err == nil {
		if err = f.Reserve(int64(l.opts.SegmentSize)); err != nil {
			err = errors.Join(err, f.Close(), l.fs.Remove(name))
		}
	}
	if err != nil {
		return nil, fmt.Errorf("commit log: a new segment: %w", err)
	}
	return f, nil
}

// enlargeNextLocked allocates more disk space for the next segment, if that segment must hold a record larger than SegmentSize. The
// parameter "size" is the length that the segment needs.
func (l *Log) enlargeNextLocked(size int) error {
	if size <= l.opts.SegmentSize {
		return nil
	}
	return l.ready[len(l.ready)-1].Reserve(int64(size))
}

// dropReady deletes the unused prepared segments.
func (l *Log) dropReady() {
	l.mu.Lock()
	var used, spare []file
	for _, f := range l.ready {
		if f.segment <= l.segment {
			used = append(used, f)
		} else {
			spare = append(spare, f)
		}
	}
	l.ready = used
	l.mu.Unlock()
	for _, f := range spare {
		_ = f.Close() // the file is empty, and the next start would delete it too
		_ = l.fs.Remove(path.Join(l.dir, segmentName(f.segment)))
	}
}
