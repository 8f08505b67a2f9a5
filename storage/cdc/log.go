// Package cdc keeps the changes of tables with cdc = true for consumers. A change is one commit log record, encoded as a line of JSON. Its
// position is the record's sequence number.
//
// Changes are written in the background, after the commit log has them on disk. The commit log keeps a record until a checkpoint of this
// package covers it, so the next start can restore any changes that a crash has lost. A consumer sees each position once, and never sees a
// change that a crash could take back.
//
// A segment is named changes-<position before its first change>.log. Each line has three parts: the crc32 of the rest of the line in 8 hex
// digits, the position in 16 hex digits, and the JSON.
package cdc

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options configure a Log.
type Options struct {
	Dir string
	// Space limits the total size of all changes in bytes (cdc_total_space). 0 means 4 GiB or an eighth of the volume, whichever is less.
	Space int64
	// Overwrite drops the oldest changes at the limit, instead of refusing writes (cdc_block_writes: false).
	Overwrite bool
}

// ErrFull is returned by Admit when the log of changes has reached its size limit.
var ErrFull = errors.New("cdc_total_space is used up: a consumer has to release the changes that it has read")

const (
	checkpointName = "checkpoint.journal"
	defaultSpace   = 4 << 30
	maxSegment     = 8 << 20
	// maxPending limits the bytes of changes that are not on disk yet. Beyond it, writers wait.
	maxPending = 4 << 20
	// decidedReserve is extra space beyond Options.Space, in bytes. Only writes that the cluster has already decided on may use it. The
	// reserve is far larger than the writes that are under way when the log becomes full.
	decidedReserve = 256 << 20
)

// Log is the log of changes. Call Open, then Add for each replayed record for which Lacks is true, then Start. After that it is safe for
// concurrent use.
type Log struct {
	fs      vfs.FS
	opts    Options
	syncLog func() error

	adding  sync.Mutex // keeps pending in the order of positions
	pending []change
	// The counter "used" is the total size of all changes in bytes. The counter "unwritten" is the part of that size that is not on disk
	// yet.
	used, unwritten atomic.Int64

	writing sync.Mutex // guards the files, taken and covered; taken before the other locks
	// taken holds the changes that Flush has removed from l.pending but has not written yet.
	taken []change
	// All commit log records up to this position have been captured.
	covered uint64

	// mu guards the fields below. To modify them, a goroutine must hold the mutex l.writing as well.
	mu       sync.Mutex
	segments []segment // oldest first; not empty after Start
	last     uint64
	grown    chan struct{} // closed when last changes
}

type change struct {
	position uint64
	body     []byte
}

type segment struct {
	after uint64
	size  int64
}

const segmentName = "changes-%020d.log"

func (l *Log) path(s segment) string { return path.Join(l.opts.Dir, fmt.Sprintf(segmentName, s.after)) }

// Open opens or creates a log. syncLog makes the commit log durable.
func Open(fsys vfs.FS, o Options, syncLog func() error) (*Log, error) {
	if err := errors.Join(fsys.MkdirAll(o.Dir), fsys.SyncDir(path.Dir(o.Dir))); err != nil {
		return nil, err
	}
	if o.Space == 0 {
		o.Space = defaultSpace
		if _, total, err := fsys.Space(o.Dir); err == nil {
			o.Space = min(o.Space, total/8)
		}
	}
	l := &Log{fs: fsys, opts: o, syncLog: syncLog, grown: make(chan struct{})}
	names, err := fsys.List(o.Dir)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		var s segment
		if _, err := fmt.Sscanf(name, segmentName, &s.after); err != nil || name != path.Base(l.path(s)) {
			continue
		}
		info, err := fsys.Stat(l.path(s))
		if err != nil {
			return nil, err
		}
		l.segments = append(l.segments, segment{s.after, info.Size})
		l.used.Add(info.Size)
	}
	if len(l.segments) == 0 {
		return l, nil
	}
	return l, l.recover()
}

// recover cuts off the torn end of the last segment.
func (l *Log) recover() error {
	journal, records, err := commitlog.OpenJournal(l.fs, path.Join(l.opts.Dir, checkpointName))
	if errors.Is(err, commitlog.ErrCorrupt) {
		return fmt.Errorf("%w: %w. Remove its folder to give up all changes", ErrDamaged, err)
	}
	if err != nil {
		return err
	}
	_ = journal.Close() // only read
	var promised uint64
	if len(records) == 1 && len(records[0]) == 16 {
		l.covered, promised = binary.LittleEndian.Uint64(records[0]), binary.LittleEndian.Uint64(records[0][8:])
	}
	s := &l.segments[len(l.segments)-1]
	l.last = s.after
	end, err := l.scan(*s, 0, func(position uint64, _ []byte) error {
		l.last = position
		return nil
	})
	if err != nil && !errors.Is(err, ErrDamaged) {
		return err
	}
	if l.last < promised {
		return fmt.Errorf("%w: %s ends at position %d, not %d. Remove its folder to give up all changes", ErrDamaged, l.path(*s), l.last, promised)
	}
	l.used.Add(end - s.size)
	s.size, l.covered = end, max(l.covered, l.last)
	return errors.Join(l.write(*s, nil), l.fs.SyncDir(l.opts.Dir))
}

// Lacks reports whether a replayed commit log record is missing here and has to be added. It is always false for a new log, which begins
// after the replay.
func (l *Log) Lacks(position uint64) bool { return len(l.segments) > 0 && position > l.covered }

// Covered returns the position up to which no record is missing. Call it before Start.
func (l *Log) Covered() uint64 { return l.covered }

// Start ends the replay. end is the last position of the commit log.
func (l *Log) Start(end uint64) error {
	if l.covered > end {
		return fmt.Errorf("%s is at position %d, but the commit log ends at %d: it belongs to other data. Remove its folder to give up all changes", l.opts.Dir, l.covered, end)
	}
	if len(l.segments) > 0 {
		if err := l.Flush(); !vfs.IsFull(err) { // a full disk must not stop a start, and a later Flush writes the changes
			return err
		}
		return nil
	}
	l.last = end
	if err := l.Checkpoint(end); err != nil {
		return err
	}
	return l.roll()
}

// Admit returns an error if no change may be added now. It waits if too many changes have not been written to the disk yet.
func (l *Log) Admit() error { return l.admit(l.opts.Space) }

// AdmitDecided returns an error if the log cannot take a write that the cluster has already decided on. Unlike Admit, it lets the log
// exceed Options.Space by decidedReserve.
func (l *Log) AdmitDecided() error { return l.admit(l.opts.Space + decidedReserve) }

func (l *Log) admit(space int64) error {
	if l.unwritten.Load() > maxPending {
		if err := l.Flush(); err != nil {
			return err
		}
	}
	if !l.opts.Overwrite && l.used.Load() >= space {
		return ErrFull
	}
	return nil
}

// Add queues the changes in "body", which come from Encode. The callback "place" must append the corresponding record to the commit log,
// and return that record's position.
func (l *Log) Add(body []byte, place func() (uint64, error)) error {
	l.adding.Lock()
	defer l.adding.Unlock()
	position, err := place()
	if err == nil {
		l.pending = append(l.pending, change{position, body})
		l.used.Add(int64(len(body)) + frameSize)
		l.unwritten.Add(int64(len(body)) + frameSize)
	}
	return err
}

// Flush makes the added changes durable and shows them to consumers. After an error it can be called again.
func (l *Log) Flush() error {
	l.writing.Lock()
	defer l.writing.Unlock()
	l.adding.Lock()
	l.taken, l.pending = append(l.taken, l.pending...), nil
	l.adding.Unlock()
	if len(l.taken) == 0 {
		return nil
	}
	err := l.syncLog()
	for err == nil && len(l.taken) > 0 {
		err = l.writeSome()
	}
	for err == nil && l.opts.Overwrite && len(l.segments) > 1 && l.used.Load()-l.unwritten.Load() > l.opts.Space {
		err = l.dropOldest()
	}
	return err
}

// writeSome writes the changes that fit into the last segment, or begins the next one.
func (l *Log) writeSome() error {
	s := &l.segments[len(l.segments)-1]
	var lines []byte
	n := 0
	for ; n < len(l.taken) && s.size+int64(len(lines)) <= min(l.opts.Space/8, maxSegment); n++ {
		lines = appendLine(lines, l.taken[n])
	}
	if n == 0 {
		return l.roll()
	}
	if err := l.write(*s, lines); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	close(l.grown)
	s.size, l.last, l.grown = s.size+int64(len(lines)), l.taken[n-1].position, make(chan struct{})
	l.taken = slices.Delete(l.taken, 0, n)
	l.unwritten.Add(-int64(len(lines)))
	return nil
}

// write appends lines to a segment and syncs it. It overwrites or cuts off any bytes after the segment's recorded size, such as those of a
// failed write.
func (l *Log) write(s segment, lines []byte) error {
	f, err := l.fs.Open(l.path(s))
	if err != nil {
		return err
	}
	if len(lines) > 0 {
		_, err = f.WriteAt(lines, s.size)
	}
	return errors.Join(err, f.Truncate(s.size+int64(len(lines))), f.Sync(), f.Close())
}

func (l *Log) roll() error {
	s := segment{after: l.last}
	f, err := l.fs.Create(l.path(s))
	if err != nil {
		return err
	}
	if err := errors.Join(f.Sync(), f.Close(), l.fs.SyncDir(l.opts.Dir)); err != nil {
		return errors.Join(err, l.fs.Remove(l.path(s)))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.segments = append(l.segments, s)
	return nil
}

func (l *Log) dropOldest() error {
	s := l.segments[0]
	if err := l.fs.Remove(l.path(s)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	l.mu.Lock()
	l.segments = l.segments[1:]
	l.mu.Unlock()
	l.used.Add(-s.size)
	return l.fs.SyncDir(l.opts.Dir)
}

// Checkpoint durably records that this log has all changes up to the given position. No later replay needs the commit log records up to
// that position, so the commit log may delete them.
func (l *Log) Checkpoint(position uint64) error {
	if err := errors.Join(l.syncLog(), l.Flush()); err != nil {
		return err
	}
	l.writing.Lock()
	defer l.writing.Unlock()
	l.covered = max(l.covered, position)
	record := binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(nil, l.covered), l.last)
	journal, err := commitlog.ReplaceJournal(l.fs, path.Join(l.opts.Dir, checkpointName), format.V1, [][]byte{record})
	if err != nil {
		return err
	}
	return journal.Close()
}

// Release deletes the segments whose changes are all at or before the given position.
func (l *Log) Release(position uint64) (err error) {
	l.writing.Lock()
	defer l.writing.Unlock()
	if position > l.last {
		return fmt.Errorf("%w: the last one is %d", ErrAhead, l.last)
	}
	if s := l.segments[len(l.segments)-1]; position == l.last && s.size > 0 {
		if err = l.write(s, nil); err == nil { // first cut off any partial line that a failed write has left
			err = l.roll()
		}
	}
	for err == nil && len(l.segments) > 1 && l.segments[1].after <= position {
		err = l.dropOldest()
	}
	return err
}

// Status describes the log of changes. The log holds the changes with positions in the range (Released, Last]. Used is the log's size and
// Space is the log's size limit, both in bytes.
type Status struct {
	Released, Last uint64
	Used, Space    int64
}

// Status returns the log's current positions and sizes.
func (l *Log) Status() Status {
	l.mu.Lock()
	defer l.mu.Unlock()
	return Status{l.segments[0].after, l.last, l.used.Load(), l.opts.Space}
}
