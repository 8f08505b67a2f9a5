package commitlog

import (
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/storage/vfs"
)

// Record is a commit log record that a replay passes to its callback. Body is valid until the callback returns. With ReplayInto it stays
// valid for longer, until the segment's buffer is reused.
type Record struct {
	Sequence uint64
	Body     []byte
	// Segment and Offset say where the record is.
	Segment string
	Offset  int
}

// BodyOffset returns the offset of the body in its segment.
func (r *Record) BodyOffset() int { return r.Offset + recordHeader }

// Stats reports the results of a replay.
type Stats struct {
	Segments, Records int
	// TornBytes is the number of bytes cut off after the last valid record, without trailing zeros.
	TornBytes int
}

// ReplayInto calls fn with every record, oldest first, and prepares the log to append after the last record. It cuts off an incomplete
// record at the end. The error wraps ErrCorrupt for damage that a crash cannot explain. An error from fn ends the replay.
//
// The callback "buffer" supplies the memory into which each segment is read. The bodies of a segment's records stay valid until that
// callback returns the same memory again.
func (l *Log) ReplayInto(buffer func(size int) []byte, fn func(Record) error) (Stats, error) {
	var stats Stats
	ids, err := l.segments()
	if err != nil {
		return stats, err
	}
	if l.sealed, err = l.lastSealed(ids); err != nil {
		return stats, err
	}
	if ids, err = l.dropUnused(ids); err != nil {
		return stats, err
	}
	if ids, err = l.dropReleased(ids); err != nil {
		return stats, err
	}
	r := replayer{log: l, fn: fn, buffer: buffer, stats: &stats}
	for i, id := range ids {
		there, err := r.segment(id)
		if err != nil {
			return stats, err
		}
		if !there {
			if err := l.drop(ids[i:]); err != nil {
				return stats, err
			}
			break
		}
	}
	if n := len(ids); n > 0 {
		l.segment = ids[n-1]
		if err := l.fs.SyncDir(l.dir); err != nil {
			return stats, err
		}
	}
	if r.next <= l.opts.MinSequence && l.opts.MinSequence > 0 && (stats.Segments > 0 || l.opts.MinSequence > l.opts.Released) {
		return stats, fmt.Errorf("the log ends before record %d, which was synced: %w. %s", l.opts.MinSequence, ErrCorrupt, l.advice())
	}
	l.seq = max(r.next, l.opts.MinSequence+1)
	return stats, nil
}

// advice returns instructions for the operator on how to start a node whose commit log does not match its other files.
func (l *Log) advice() string {
	return "If the log is damaged, or it or the data were put back from a copy, move all files out of " + l.dir + ": that gives up the writes which were not flushed"
}

// First returns the sequence number of the oldest record, or 0 if that number is not known. The result "found" is false if the log has no
// file at all. Call First before ReplayInto.
func (l *Log) First() (seq uint64, found bool, err error) {
	ids, err := l.segments()
	if err != nil || len(ids) == 0 {
		return 0, false, err
	}
	seq, _, err = l.header(ids[0])
	return seq, true, err
}

// CheckBeginning returns an error if records are missing before the oldest segment. ReplayInto would return the same error, but
// CheckBeginning changes nothing.
func (l *Log) CheckBeginning() error {
	ids, err := l.segments()
	if err != nil || len(ids) == 0 {
		return err
	}
	first, ok, err := l.header(ids[0])
	if ok && first > l.opts.Released+1 {
		return l.misplaced(segmentName(ids[0]), first, l.opts.Released+1)
	}
	return err
}

func (l *Log) misplaced(segment string, first, expected uint64) error {
	return fmt.Errorf("segment %s begins with record %d, expected %d: %w. %s", segment, first, expected, ErrCorrupt, l.advice())
}

// Forgo declares that the records up to seq may be missing, as if Options.Released were seq. Call it before ReplayInto.
func (l *Log) Forgo(seq uint64) {
	l.opts.Released, l.opts.MinSequence = seq, max(l.opts.MinSequence, seq)
}

// NumberFrom makes a log that has no files count its segments from a time, in seconds. Call it before ReplayInto.
func (l *Log) NumberFrom(now time.Time) { l.segment = uint64(now.Unix()) << nameBits }

// dropUnused deletes the empty files before the newest sealed segment, and returns the ids of the others. Such a file was prepared and never
// used, and has come back with a copy of the log. If it once had records, the next segment shows the gap.
func (l *Log) dropUnused(ids []uint64) (kept []uint64, err error) {
	for _, id := range ids {
		name := path.Join(l.dir, segmentName(id))
		if info, err := l.fs.Stat(name); err != nil || info.Size > 0 || id >= l.sealed {
			kept = append(kept, id)
		} else if err := l.fs.Remove(name); err != nil {
			return nil, err
		}
	}
	return kept, nil
}

// dropReleased deletes the segments whose records are all released, and returns the ids of the other segments. A released segment can
// reappear after a crash.
func (l *Log) dropReleased(ids []uint64) ([]uint64, error) {
	for len(ids) > 1 {
		first, ok, err := l.header(ids[1])
		if err != nil || !ok || first > l.opts.Released+1 {
			return ids, err
		}
		own, ok, _ := l.header(ids[0]) // a released segment need not be readable
		if !ok {
			own = first
		}
		if err := l.removeReleased(ids[0], own, first-1); err != nil {
			return ids, err
		}
		ids = ids[1:]
	}
	return ids, nil
}

// segments returns the ids of all segments, in order.
func (l *Log) segments() ([]uint64, error) {
	names, err := l.fs.List(l.dir)
	if err != nil {
		return nil, err
	}
	var ids []uint64
	for _, n := range names {
		if id, ok := parseSegmentName(n); ok {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids, nil
}

// lastSealed returns the id of the newest sealed segment, or 0. A seal is a mark in a segment's header which says that all earlier
// segments are on disk.
func (l *Log) lastSealed(ids []uint64) (uint64, error) {
	for _, id := range slices.Backward(ids) {
		b, err := l.begin(id)
		if err != nil {
			return 0, err
		}
		if err := checkSegment(b, path.Join(l.dir, segmentName(id))); err != nil {
			return 0, err
		}
		if len(b) == segmentHeader && string(b[sealPosition:]) == string(appendSeal(nil, id)) {
			return id, nil
		}
	}
	return 0, nil
}

// drop deletes segments, newest first, so that a crash leaves no gap. It does not sync the folder.
func (l *Log) drop(ids []uint64) error {
	for _, id := range slices.Backward(ids) {
		if err := l.fs.Remove(path.Join(l.dir, segmentName(id))); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// header returns the first sequence number of a segment; ok is false if it has no valid header.
func (l *Log) header(id uint64) (first uint64, ok bool, err error) {
	b, err := l.begin(id)
	if err != nil {
		return 0, false, err
	}
	first, ok = parseSegmentHeader(b, id)
	return first, ok, nil
}

// begin returns the bytes of a segment's header. It returns fewer bytes if the file is shorter than a header.
func (l *Log) begin(id uint64) ([]byte, error) {
	f, err := l.fs.Open(path.Join(l.dir, segmentName(id)))
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // only read, so nothing can be lost
	b := make([]byte, segmentHeader)
	n, err := f.ReadAt(b, 0)
	switch {
	case errors.Is(err, io.EOF):
		err = nil
	case errors.Is(err, vfs.ErrDamaged):
		err = fmt.Errorf("segment %s has lost the header of its encryption, or is not encrypted: %w. %s", segmentName(id), ErrCorrupt, l.advice())
	}
	return b[:n], err
}

// replayer is the state of one replay.
type replayer struct {
	log *Log
	fn  func(Record) error
	// buffer returns memory for a whole segment.
	buffer func(size int) []byte
	stats  *Stats
	sums   summer
	next   uint64 // expected sequence number; 0 before the first segment
}

// segment replays one segment. It returns false if this segment and all later ones must be deleted. That happens after a power failure, if
// the beginning of this segment or the end of the previous one never reached the disk.
func (r *replayer) segment(id uint64) (there bool, err error) {
	name := segmentName(id)
	f, err := r.log.fs.Open(path.Join(r.log.dir, name))
	if err != nil {
		return false, err
	}
	// The error of Close does not matter, because any truncation of the file is synced below.
	defer func() { _ = f.Close() }()
	b, err := r.read(f)
	if err != nil {
		return false, fmt.Errorf("read segment %s: %w", name, err)
	}
	first, ok := parseSegmentHeader(b, id)
	if !ok {
		if r.synced(b, id, segmentHeader) {
			return true, r.damaged(name, 0)
		}
		r.stats.TornBytes += significant(b)
		return false, nil
	}
	// Released segments may be missing, also in the middle, because deletions can reach the disk in any order.
	if expected := max(r.next, 1); first < expected || first > max(expected, r.log.opts.Released+1) {
		if first > expected && id > r.log.sealed && r.stats.Segments > 0 {
			r.stats.TornBytes += significant(b)
			return false, nil
		}
		return false, r.log.misplaced(name, first, expected)
	}
	r.log.closed = append(r.log.closed, segmentInfo{id, first, int64(len(b))})
	r.log.durable = id
	r.log.identity = cmp.Or(binary.LittleEndian.Uint32(b[logPosition:]), r.log.identity)
	r.stats.Segments++
	r.next = first
	// The segment is known to be on the disk up to the offset "safe".
	pos, safe := segmentHeader, 0
	for pos < len(b) {
		rec, ok := r.sums.parse(b, id, pos)
		if !ok || rec.seq != r.next {
			break
		}
		if err := r.fn(Record{rec.seq, rec.body, name, pos}); err != nil {
			return false, err
		}
		r.stats.Records++
		r.next++
		pos += rec.size()
		if rec.synced > segmentHeader { // the first records name the end of the header, although that is synced only with them
			safe = max(safe, int(rec.synced))
		}
		if rec.seq <= r.log.opts.MinSequence {
			safe = pos
		}
	}
	// The copy of a segment may still have the zeros that a later start has cut off. If they were records, the next segment shows the gap.
	if pos < len(b) && significant(b[pos:]) > 0 && r.synced(b, id, pos) {
		return true, r.damaged(name, pos)
	}
	// After a failed sync, Linux keeps the pages in its cache and calls them clean. No later sync writes them, unless they are written
	// again. A full copy-on-write file system may refuse that, which must not keep the node from serving reads.
	if end := min(pos, len(b)); id >= r.log.sealed && safe < end {
		if _, err := f.WriteAt(b[safe:end], int64(safe)); err != nil && !vfs.IsFull(err) {
			return false, err
		}
	}
	switch {
	case pos < len(b):
		r.stats.TornBytes += significant(b[pos:])
		if err := f.Truncate(int64(pos)); err != nil {
			return false, err
		}
		return true, f.Sync()
	case id >= r.log.sealed: // a killed process may not have synced it, and the padding of its last record may be missing
		return true, f.Sync()
	}
	return true, nil
}

// This method reports whether a segment is known to have been synced beyond the offset pos. It is called when there is no valid record at
// that offset, so true means that the segment is damaged.
func (r *replayer) synced(b []byte, id uint64, pos int) bool {
	if id < r.log.sealed {
		return true
	}
	rec, at := r.find(b, id, pos, r.next)
	return at >= 0 && int(rec.synced) > pos
}

// find searches the rest of a segment for valid records, starting at the offset pos. Each record stores how far the segment had been
// synced when the record was made. find returns the record with the highest such value, and that record's position. The position is -1 if
// there is no valid record.
func (r *replayer) find(b []byte, id uint64, pos int, next uint64) (best record, at int) {
	at = -1
	for ; pos+recordHeader <= len(b); pos += alignment {
		rec, ok := r.sums.parse(b, id, pos)
		if ok && rec.seq >= next && (at < 0 || rec.synced > best.synced) {
			best, at = rec, pos
		}
	}
	return best, at
}

// damaged returns the error for damage at pos in a segment.
func (r *replayer) damaged(name string, pos int) error {
	return fmt.Errorf("segment %s, offset %d: %w. %s", name, pos, ErrCorrupt, r.log.advice())
}

// significant returns the length of b without trailing zeros.
func significant(b []byte) int {
	n := len(b)
	for n > 0 && b[n-1] == 0 {
		n--
	}
	return n
}

// read reads all of f.
func (r *replayer) read(f vfs.File) ([]byte, error) {
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	b := r.buffer(int(size))
	n, err := f.ReadAt(b, 0)
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return b[:n], err
}
