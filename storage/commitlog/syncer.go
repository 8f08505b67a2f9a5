package commitlog

import (
	"errors"
	"math"
	"slices"
	"time"

	"github.com/helenusdb/helenus/internal/pulse"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/vfs"
)

// zeros is written to unused parts of a segment.
var zeros [64 << 10]byte

// run is the syncer. It syncs as soon as somebody waits for that, and otherwise one period after the first unsynced record appeared. Records
// that are appended during a sync wait for the next one. It writes buffered records within writeDelay unless somebody has flushed them, and
// earlier if there are many. Without work it sleeps until it is woken.
func (l *Log) run() {
	defer l.finish()
	lag := time.AfterFunc(time.Hour, l.setLate)
	lag.Stop()
	defer lag.Stop()
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	// seen is the value that the log's next sequence number had in the previous iteration.
	seen := l.taken
	// The time "unsynced" says since when records have been waiting for a sync. The time "writeAt" says when buffered records must be
	// written.
	var unsynced, writeAt time.Time
	// The last sync began at the time "last", and had the duration "took".
	var last time.Time
	var took time.Duration
	for {
		now := time.Now()
		l.mu.Lock()
		size, asked, wanted, closing, next := l.buffered, l.asked, l.wanted, l.closing, l.seq
		// Go idle only if no record has arrived lately. Once this goroutine is idle, the next append must wake it, and under load that would
		// happen after every Flush or sync. While records keep coming, the timer wakes the goroutine often enough.
		quiet := size == 0 && next == seen && now.Sub(last) >= writeDelay
		l.idle, seen = quiet && !asked && !closing, next
		l.mu.Unlock()
		if quiet {
			writeAt = time.Time{}
		} else if size == 0 || writeAt.IsZero() {
			writeAt = now.Add(pulse.Until(now, writeDelay))
		}
		if next > l.taken && unsynced.IsZero() {
			if unsynced = now; l.opts.Mode == Periodic {
				lag.Reset(l.opts.Period + l.opts.Period/2)
			}
		}
		if wanted && !asked {
			l.gather(last, took)
			now = time.Now()
		}
		syncNow := asked || wanted || closing || !unsynced.IsZero() && now.Sub(unsynced) >= l.opts.Period
		if syncNow || size >= writeBytes || (size > 0 && !now.Before(writeAt)) {
			if l.write(syncNow) != nil || closing && l.drained() {
				return
			}
			writeAt = time.Time{}
			if syncNow {
				lag.Stop()
				l.clearLate()
				unsynced = time.Time{}
				last, took = now, time.Since(now)
			}
			continue
		}
		wait := time.Duration(math.MaxInt64)
		if !writeAt.IsZero() {
			wait = writeAt.Sub(now)
		}
		if !unsynced.IsZero() {
			wait = min(wait, unsynced.Add(l.opts.Period).Sub(now))
		}
		timer.Reset(wait)
		select {
		case <-timer.C:
		case <-l.kick:
		}
	}
}

// setLate is called in periodic mode when a sync is overdue. It makes appends wait until the next sync ends. It also requests a sync: if
// the overdue one has just finished, the appends would otherwise wait for a whole period.
func (l *Log) setLate() {
	l.mu.Lock()
	l.late = l.err == nil
	l.asked = true
	l.mu.Unlock()
	l.wake()
}

func (l *Log) clearLate() {
	l.mu.Lock()
	l.late = false
	l.mu.Unlock()
}

// drained reports whether everything is written.
func (l *Log) drained() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buffered == 0 && !l.asked
}

// This method writes the buffered records. If the parameter "sync" is true, it also syncs the log. After an error the log has stopped.
func (l *Log) write(sync bool) error {
	l.mu.Lock()
	before, point := l.taken, l.point
	if sync {
		if l.padLocked() {
			before++ // no writer waits for that record
		}
		l.taken, l.syncing, l.asked, l.wanted = l.seq, l.pos, false, false
		l.begun, l.point = point, l.newSyncPoint()
	}
	l.mu.Unlock()

	err := l.writeWhenRoom()
	if err == nil && sync {
		err = l.sync()
	}
	if err != nil {
		err = l.fail(err)
		if point.end(err); sync {
			l.point.end(err)
		}
		return err
	}
	if sync {
		l.crowd = l.LastSequence() + 1 - before
		point.end(nil)
	}
	return nil
}

// fullDelay is the time between attempts to write to a full disk.
const fullDelay = 20 * time.Millisecond

// writeWhenRoom writes the buffered records and retries while the disk is full. A partial write is repeated at the same
// offset. It gives up when the log closes.
func (l *Log) writeWhenRoom() error {
	for {
		l.writing.Lock()
		err := l.writeLocked()
		l.writing.Unlock()
		l.mu.Lock()
		again := l.full && !l.closing
		l.mu.Unlock()
		if err == nil || !again {
			return err
		}
		<-time.After(fullDelay)
	}
}

// Full reports whether the disk has no space for the next segment or for accepted records.
func (l *Log) Full() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	// With InStep only an append tries again to prepare a segment. A caller that refused writes for the last failure would never see it end.
	return l.full || vfs.IsFull(l.lack) && !l.opts.InStep
}

// writeLocked writes the buffered records to their segments. Records that it could not write go back into the buffer. The caller holds the
// lock l.writing.
func (l *Log) writeLocked() error {
	l.mu.Lock()
	parts, last := l.parts, l.seq-1
	l.parts, l.past, l.buffered = l.past[:0], parts, 0
	l.room.Broadcast()
	l.mu.Unlock()

	done := 0
	var err error
	for done < len(parts) && err == nil {
		if err = l.writePart(&parts[done]); err == nil {
			done++
		}
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.full = vfs.IsFull(err)
	for i := range parts[:done] {
		if len(l.spare) < 2 && cap(parts[i].buf) <= keepBuffer {
			l.spare = append(l.spare, parts[i].buf)
		}
	}
	if err == nil {
		clear(parts)
		l.written.Store(last)
		return nil
	}
	for i := range parts[done:] {
		l.buffered += len(parts[done+i].buf)
	}
	l.parts = slices.Concat(parts[done:], l.parts)
	l.asked = true // appends now wait for a sync
	return err
}

// writePart writes records to their segment, and starts the segment if they are its first.
func (l *Log) writePart(p *part) error {
	if l.file.File == nil || l.file.segment != p.segment {
		f, err := l.beginSegment(p)
		if err != nil {
			return err
		}
		if l.file.File != nil {
			l.ended = append(l.ended, l.file)
			if l.opts.Mode == Periodic {
				// Request a sync, so that the finished segment can be released soon.
				l.ask()
			}
		}
		l.file = f
	}
	end := p.pos + len(p.buf)
	if l.opts.Mode != Periodic && end-l.file.lastSync < smallSync || l.file.syncsOften(end) {
		if err := l.fill(end); err != nil {
			return err
		}
	}
	if _, err := l.file.WriteAt(p.buf, int64(p.pos)); err != nil {
		return err
	}
	l.file.end = end
	return nil
}

// ask requests a sync that nobody waits for.
func (l *Log) ask() {
	l.mu.Lock()
	l.asked = true
	l.mu.Unlock()
	l.wake()
}

// beginSegment takes the prepared segment of p and writes its header.
func (l *Log) beginSegment(p *part) (file, error) {
	l.mu.Lock()
	f := l.ready[0] // segments are started in the order in which they were prepared
	l.mu.Unlock()
	header := appendSegmentHeader(nil, l.identity, p.segment, p.first, time.Now().UnixMicro())
	if _, err := f.WriteAt(header, 0); err != nil {
		return file{}, err
	}
	l.mu.Lock()
	l.ready = l.ready[1:]
	l.mu.Unlock()
	f.end, f.filled = segmentHeader, segmentHeader
	return f, nil
}

// sync syncs all written segments, oldest first.
func (l *Log) sync() error {
	l.writing.Lock()
	ended, f := l.ended, l.file
	l.ended = nil
	l.file.noteSync()
	l.writing.Unlock()
	if f.File == nil {
		return nil
	}
	if f.segment > l.sealed {
		if err := l.syncDir(); err != nil {
			return errors.Join(err, closeAll(ended))
		}
	}
	for i := range ended {
		if err := l.end(&ended[i]); err != nil {
			return errors.Join(err, closeAll(ended[i+1:]))
		}
	}
	if err := l.seal(&f); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.durable = f.segment
	if f.segment == l.segment {
		l.synced = l.syncing
	}
	return nil
}

// syncDir syncs the log's folder. A lack of descriptors is no failure of the disk, so it retries until one is free or the log closes.
func (l *Log) syncDir() error {
	for {
		err := l.fs.SyncDir(l.dir)
		l.mu.Lock()
		closing := l.closing
		l.mu.Unlock()
		if closing || !vfs.LacksDescriptor(err) {
			return err
		}
		<-time.After(fullDelay)
	}
}

// seal marks in a segment's header that all earlier segments are on disk, unless the segment already has that mark. The caller must have
// synced the earlier segments.
func (l *Log) seal(f *file) error {
	if f.segment <= l.sealed {
		return nil
	}
	if _, err := f.WriteAt(appendSeal(nil, f.segment), sealPosition); err != nil {
		return err
	}
	l.sealed = f.segment
	return nil
}

// This method cuts a finished segment to its length, and then syncs and closes the segment's file.
func (l *Log) end(f *file) error {
	err := l.seal(f)
	if err == nil {
		err = f.Truncate(int64(f.end))
	}
	if err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// closeAll closes the segments of a failed log.
func closeAll(files []file) error {
	return errors.Join(sliceutil.Map(files, file.Close)...)
}

// A sync of a file that has grown must also write the file's metadata. Zeros ahead of the records avoid that, but double the written bytes.
// So a segment gets them only while a sync has less than smallSync bytes to write, and in periodic mode only after denseSyncs such syncs.
const denseSyncs, smallSync = 32, 64 << 10

func (f *file) noteSync() {
	if f.smallSyncs++; f.end-f.lastSync >= smallSync {
		f.smallSyncs = 0
	}
	f.lastSync = f.end
}

// syncsOften reports whether zeros pay off for a write that ends at the given offset.
func (f *file) syncsOften(end int) bool {
	return f.smallSyncs >= denseSyncs && end-f.lastSync < smallSync
}

// fill writes zeros into the current segment, at least up to the given offset. It extends the zeros in growing steps.
func (l *Log) fill(end int) error {
	if end <= l.file.filled {
		return nil
	}
	step := min(max(l.file.filled, len(zeros)), fillStep)
	to := min(end+step, l.opts.SegmentSize)
	for at := max(l.file.filled, l.file.end); at < to; {
		n := min(len(zeros), to-at)
		if _, err := l.file.WriteAt(zeros[:n], int64(at)); err != nil {
			return err
		}
		at += n
	}
	l.file.filled = max(to, end)
	return nil
}

// finish closes the last segment and wakes everyone who still waits.
func (l *Log) finish() {
	l.mu.Lock()
	failed := l.err
	l.mu.Unlock()
	l.writing.Lock()
	f, ended := l.file, l.ended
	l.file, l.ended = file{}, nil
	l.writing.Unlock()
	if failed != nil {
		if f.File != nil {
			ended = append(ended, f)
		}
		l.mu.Lock()
		ended = append(ended, l.ready...)
		l.ready = nil
		l.mu.Unlock()
		_ = closeAll(ended) // the log has failed before
		return
	}
	var err error
	if f.File != nil {
		err = l.end(&f)
	}
	if err == nil {
		err = ErrClosed
	}
	l.point.end(l.fail(err))
}
