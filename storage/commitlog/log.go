package commitlog

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/internal/wake"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Mode says when an append is acknowledged. Source: Config.CommitLogSync.
type Mode uint8

// These are the modes of commitlog_sync. The mode Periodic acknowledges an append at once. The mode Batch acknowledges an append after a
// sync that began later than the append. The mode Group acknowledges as Batch does, but leaves at least Options.Window between the starts of
// two syncs. In every mode, a record that nobody waits for is synced within Options.Period.
const (
	Periodic Mode = iota
	Batch
	Group
)

// Fixed limits and delays.
const (
	// DefaultSegmentSize is the default of commitlog_segment_size.
	DefaultSegmentSize = 32 << 20
	// Defaults of commitlog_sync_period and commitlog_sync_group_window.
	DefaultPeriod = 10 * time.Second
	DefaultWindow = time.Second
	// writeDelay is the longest time that a record stays in the buffer if nobody calls Flush.
	writeDelay = 100 * time.Millisecond
	// The buffer is written as soon as it holds writeBytes bytes. Appends wait while it holds maxBuffered bytes.
	writeBytes  = 256 << 10
	maxBuffered = 16 << 20
	// fillStep is the largest step, in bytes, in which a segment is filled with zeros ahead of the records.
	fillStep = 1 << 20
	// keepBuffer is the largest buffer that is reused.
	keepBuffer = 4 << 20
	// maxLargeRecord is the size limit for a record of AppendLarge, in bytes. A limit is needed because positions in a segment are 32-bit
	// numbers.
	maxLargeRecord = 1 << 30
)

// Errors of Append.
var (
	ErrTooLarge   = errors.New("record is larger than a segment")
	ErrNotStarted = errors.New("commit log is not started")
	ErrClosed     = errors.New("commit log is closed")
)

// Options configure a Log. Zero values mean Cassandra's defaults.
type Options struct {
	SegmentSize int // bytes
	Mode        Mode
	Period      time.Duration // longest time for which a record stays unsynced
	Window      time.Duration // minimum time between syncs in Group mode
	// MinSequence is the sequence number of a record that is known to be synced, or 0. If the log ends before that record, it has lost
	// records.
	MinSequence uint64
	// Released is the last sequence number passed to Release. Records up to that number may be missing.
	Released uint64
	// InStep makes simulations deterministic. Each appending goroutine then prepares new segments itself, and Commit.Then waits for its sync.
	InStep bool
	// Notify, unless nil, is called by the appending goroutine after every NotifyBytes bytes.
	Notify      func()
	NotifyBytes int
	// Failed, unless nil, is called once when the log fails for good. It must not call the log.
	Failed func(error)
	// Padding keeps the appends during a sync out of the blocks that the sync writes.
	Padding Padding
}

func (o Options) withDefaults() Options {
	o.SegmentSize = cmp.Or(o.SegmentSize, DefaultSegmentSize)
	o.Period = cmp.Or(o.Period, DefaultPeriod)
	o.Window = cmp.Or(o.Window, DefaultWindow)
	return o
}

// Log is the commit log. Call Open, ReplayInto and Start, in this order; then any number of goroutines can call Append. One
// goroutine, the syncer, writes and syncs records; callers of Flush also write. Another goroutine prepares segments.
type Log struct {
	fs   vfs.FS
	dir  string
	opts Options
	// onRelease is nil, or the callback of OnRelease.
	onRelease func(name string, first, last uint64)

	mu   sync.Mutex // guards the rest
	room sync.Cond  // signalled when buffered decreases or err is set
	// The field "segment" is the id of the segment that takes the next record, and "first" is the first sequence number in that segment.
	// seq is the next record's own sequence number.
	segment, first, seq uint64
	// pos is the offset of the next record in its segment.
	pos int
	// open is true if the current segment accepts records. Otherwise the next record starts a new segment.
	open bool
	// This flag is true if the current segment accepts no more records although it has room.
	cut bool
	// This list holds the earlier segments, oldest first.
	closed []segmentInfo
	// This is the id of the newest segment whose header is on disk.
	durable uint64
	// unnoticed counts the bytes since the last call of Notify.
	unnoticed int
	// synced is the offset up to which the current segment is on disk, and syncing the one up to which it will be after the running sync.
	synced, syncing int
	// padded is the sequence number of the last record of padding, or 0.
	padded uint64
	sums   summer
	// This list holds the records that wait to be written, in order.
	parts []part
	// This is the total size of the records in l.parts, in bytes.
	buffered int
	// These are old buffers that are kept for reuse.
	spare [][]byte
	// enough is the value of seq at which an append wakes a syncer that waits for more writers.
	enough uint64
	// "point" is the next sync, and "begun" is the one before it, or nil. Only the syncer changes them.
	point, begun *syncPoint
	asked        bool // a sync was requested, and must not be delayed
	wanted       bool // a Commit waits for the next sync
	idle         bool // the goroutine that syncs is asleep and must be woken
	late         bool // periodic mode: the last sync is overdue, so appends wait
	full         bool // the disk is too full to write accepted records, so their writers wait
	// This is the id of the newest segment whose disk space is allocated.
	prepared uint64
	// This list holds the segments that have their disk space but no records yet.
	ready []file
	// This error says why the next segment could not be allocated. It is nil if the allocation has not failed.
	lack    error
	started bool
	closing bool
	err     error // the reason why appends fail

	releasing longlock.Disk // held by Release; taken before mu
	kick      chan struct{} // capacity 1: wakes the syncer
	rolled    chan struct{} // capacity 1: wakes the goroutine that prepares segments
	done      sync.WaitGroup

	// The field "last" is the sequence number of the last record that was appended. The field "written" is the sequence number of the last
	// record that was passed to the operating system.
	last, written atomic.Uint64
	flushers      flushers

	writing longlock.Disk // held while writing records; guards the fields below; taken before mu
	file    file          // the segment being written
	ended   []file        // earlier segments that are not synced yet, oldest first
	past    []part        // a list whose records were written; its memory is reused

	// The following fields belong to the goroutine that syncs the log. The field "taken" is the sequence number of the first record that
	// belongs to the next sync, and changes only under mu. The field "crowd" estimates the number of concurrent writers. The estimate is the number of records
	// that the last sync made durable, plus the number that arrived during that sync.
	taken, crowd uint64
	// This is the id of the newest sealed segment. A seal is a mark in a segment's header which says that all earlier segments are on
	// disk.
	sealed uint64
	// identity is the field "log" of the segments' headers. It does not change after the replay.
	identity uint32
	// name ends the ids of new segments, unless it is 0. It does not change after Start.
	name uint64
}

// part is a run of consecutive records in one segment.
type part struct {
	segment, first uint64
	pos            int
	buf            []byte
}

// file is a segment that is being written.
type file struct {
	vfs.File
	segment uint64
	end     int // end of the records
	// filled is the offset up to which the space after the records is filled with zeros.
	filled int
	// lastSync is the end of the records at the last sync, and smallSyncs counts the syncs since the last large one.
	lastSync, smallSyncs int
}

// Open returns the log in dir, which must exist. It reads and writes nothing before ReplayInto.
func Open(fs vfs.FS, dir string, opts Options) *Log {
	l := &Log{fs: fs, dir: dir, opts: opts.withDefaults(), kick: make(chan struct{}, 1), rolled: make(chan struct{}, 1)}
	l.point = l.newSyncPoint()
	l.identity = rand.Uint32() | 1
	l.room.L, l.flushers.ended.L = &l.mu, &l.flushers.mu
	return l
}

// MaxRecord is the size in bytes of the largest record, which fills a segment.
func (l *Log) MaxRecord() int { return MaxRecordIn(l.opts.SegmentSize) }

// MaxRecordIn returns the size of the record that fills a segment of the given size. Both sizes are in bytes.
func MaxRecordIn(segmentSize int) int { return segmentSize - segmentHeader - recordHeader - alignment }

// Start begins to accept records. Call ReplayInto before.
func (l *Log) Start() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.started, l.taken, l.sealed, l.prepared = true, l.seq, l.segment, l.segment
	l.done.Go(l.run)
	if l.opts.InStep {
		l.prepareLocked()
		return
	}
	l.done.Go(l.prepare)
}

// LastSequence returns the sequence number of the last record, or 0.
func (l *Log) LastSequence() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.seq - 1
}

// Append copies a record, given in pieces, into the log and returns its sequence number. After a failed write or sync all
// later appends fail, because the content of the disk is then unknown.
func (l *Log) Append(pieces ...[]byte) (uint64, Commit, error) {
	return l.appendUpTo(l.MaxRecord(), pieces)
}

// AppendLarge appends a record as Append does, but accepts records up to maxLargeRecord bytes. A record that is larger than a segment gets
// a larger segment to itself.
func (l *Log) AppendLarge(pieces ...[]byte) (uint64, Commit, error) {
	return l.appendUpTo(max(l.MaxRecord(), maxLargeRecord), pieces)
}

// appendUpTo appends a record, unless its size in bytes exceeds the given limit.
func (l *Log) appendUpTo(limit int, pieces [][]byte) (uint64, Commit, error) {
	length, sum := 0, uint32(0)
	for _, b := range pieces {
		length, sum = length+len(b), crc32.Update(sum, castagnoli, b)
	}
	if length > limit {
		return 0, Commit{}, ErrTooLarge
	}
	size := align(recordHeader + length)

	l.mu.Lock()
	if err := l.awaitRoomLocked(size); err != nil {
		l.mu.Unlock()
		return 0, Commit{}, err
	}
	seq, before := l.seq, l.buffered
	l.bufferLocked(pieces, length, sum)
	var c Commit
	if l.waitsLocked() {
		c.point = l.point
	}
	wake := l.idle || l.seq == l.enough || before < writeBytes && l.buffered >= writeBytes
	l.idle = false
	notify := false
	if l.opts.Notify != nil {
		if l.unnoticed += size; l.unnoticed >= l.opts.NotifyBytes {
			l.unnoticed, notify = 0, true
		}
	}
	l.mu.Unlock()
	if wake {
		l.wake()
	}
	if notify {
		l.opts.Notify()
	}
	return seq, c, nil
}

// bufferLocked adds a record to the buffer. The pieces have the given total length in bytes, and the given checksum.
func (l *Log) bufferLocked(pieces [][]byte, length int, sum uint32) {
	p, size := l.partLocked(), align(recordHeader+length)
	sum = l.sums.sum(sum, l.segment, uint32(l.pos), uint32(length), l.seq, uint32(l.synced))
	buf := p.buf
	buf = binary.LittleEndian.AppendUint32(buf, uint32(length))
	buf = binary.LittleEndian.AppendUint32(buf, sum)
	buf = binary.LittleEndian.AppendUint64(buf, l.seq)
	buf = binary.LittleEndian.AppendUint32(buf, uint32(l.synced))
	buf = append(buf, 0, 0, 0, 0)
	for _, b := range pieces {
		buf = append(buf, b...)
	}
	for len(buf)%alignment != 0 {
		buf = append(buf, 0)
	}
	p.buf = buf
	l.last.Store(l.seq)
	l.seq++
	l.pos += size
	l.buffered += size
}

// awaitRoomLocked waits until a record of the given size fits into a segment whose disk space is allocated. It returns an error if the
// record cannot get such a place.
func (l *Log) awaitRoomLocked(size int) error {
	// The syncer may be in a long sync. An append that waited for it would hold up the other requests of its connection.
	if l.buffered > maxBuffered && l.opts.Mode != Periodic {
		l.mu.Unlock()
		l.writeUpTo(l.last.Load())
		l.mu.Lock()
	}
	for {
		err := l.refusedLocked()
		next := !l.open || l.cut || l.pos+size > l.opts.SegmentSize
		missing := next && l.prepared <= l.segment
		switch {
		case err != nil:
			return err
		case missing && l.opts.InStep:
			if l.prepareLocked(); l.lack != nil {
				return l.lack
			}
		case missing && l.lack != nil:
			return l.lack
		case missing || l.buffered > maxBuffered:
			l.room.Wait()
		case next:
			if err := l.enlargeNextLocked(segmentHeader + size); err != nil {
				return err
			}
			l.rollLocked()
			if l.opts.InStep {
				l.prepareLocked()
				return nil
			}
			wake.Up(l.rolled)
			return nil
		default:
			return nil
		}
	}
}

// refusedLocked returns the reason why records are refused, or nil.
func (l *Log) refusedLocked() error {
	switch {
	case l.err != nil:
		return l.err
	case l.closing:
		return ErrClosed
	case !l.started:
		return ErrNotStarted
	}
	return nil
}

// partLocked returns the buffer to which the next record is appended. Each buffer holds consecutive records of one segment.
func (l *Log) partLocked() *part {
	if n := len(l.parts); n > 0 && l.parts[n-1].segment == l.segment {
		return &l.parts[n-1]
	}
	p := part{segment: l.segment, first: l.first, pos: l.pos}
	if n := len(l.spare); n > 0 {
		p.buf, l.spare = l.spare[n-1][:0], l.spare[:n-1]
	}
	l.parts = append(l.parts, p)
	return &l.parts[len(l.parts)-1]
}

// wake wakes the syncer, or makes it skip its next sleep.
func (l *Log) wake() { wake.Up(l.kick) }

// Flush passes all records appended so far to the operating system, so that they survive if the process is killed. Call it before telling
// anyone about a record. If there is nothing new, it costs only an atomic read. In the mode Periodic it returns an error if
// records may be lost, and then nobody must be told about them. In the other modes their Commits report that, so a node can go on serving reads.
func (l *Log) Flush() error {
	last := l.last.Load()
	if l.written.Load() >= last {
		return nil
	}
	if l.flushers.lead(&l.written, last) {
		l.writeUpTo(last)
		l.flushers.end()
	}
	if l.written.Load() >= last {
		return nil
	}
	if err := l.Sync(); l.opts.Mode == Periodic {
		return err
	}
	return nil
}

// Flushed reports whether Flush has nothing to do. It never waits.
func (l *Log) Flushed() bool {
	last := l.last.Load()
	return l.written.Load() >= last
}

// writeUpTo writes the buffered records, unless the record with the given sequence number is written already.
func (l *Log) writeUpTo(last uint64) {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.written.Load() < last && !l.Failed() {
		_ = l.writeLocked() // the syncer retries
	}
}

// Failed reports whether a write or a sync has failed, after which the log takes no record any more.
func (l *Log) Failed() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.err != nil
}

// Sync makes all records appended so far durable.
func (l *Log) Sync() error {
	l.mu.Lock()
	if err := l.refusedLocked(); err != nil {
		l.mu.Unlock()
		return err
	}
	l.asked = true
	c := Commit{l.point}
	l.mu.Unlock()
	l.wake()
	return c.Wait()
}

// Close syncs and closes the log. It returns the first error that the log ever had.
func (l *Log) Close() error {
	l.mu.Lock()
	if !l.started {
		l.mu.Unlock()
		return nil
	}
	l.closing = true
	l.room.Broadcast()
	l.mu.Unlock()
	l.wake()
	wake.Up(l.rolled)
	l.done.Wait()
	if l.opts.InStep {
		l.dropReady()
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if errors.Is(l.err, ErrClosed) {
		return nil
	}
	return l.err
}

// fail stops the log for good and returns the error for all later appends.
func (l *Log) fail(err error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.err == nil {
		l.err = fmt.Errorf("commit log: %w", err)
		if l.opts.Failed != nil && !errors.Is(err, ErrClosed) {
			l.opts.Failed(l.err)
		}
	}
	l.late = false
	l.room.Broadcast()
	wake.Up(l.rolled)
	return l.err
}
