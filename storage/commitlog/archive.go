package commitlog

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"path"

	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Segment is a closed segment: it takes no more records and is completely on disk.
type Segment struct {
	ID uint64
	// Path is the file's path; the file stays until the segment is released. Last is the sequence number of its last
	// record.
	Path string
	Last uint64
	// Empty says that the segment has no records.
	Empty bool
}

// Closed returns the closed segments whose ids are greater than the given id, oldest first.
func (l *Log) Closed(after uint64) []Segment {
	l.mu.Lock()
	defer l.mu.Unlock()
	var out []Segment
	for i, s := range l.closed {
		if s.id > after && s.id < l.durable {
			out = append(out, Segment{s.id, path.Join(l.dir, segmentName(s.id)), l.lastLocked(i), l.lastLocked(i) < s.first})
		}
	}
	return out
}

// Newest returns the id of the newest segment that was begun. All later ones get higher ids.
func (l *Log) Newest() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.segment
}

// Identity returns the number by which the segments of this log differ from those of other logs. Call it after the replay.
func (l *Log) Identity() uint32 { return l.identity }

// Cut makes the next record begin a new segment. The current one is closed when that record is synced.
func (l *Log) Cut() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cut = true
}

// ArchivedSegment describes a file that ReadSegment has read.
type ArchivedSegment struct {
	ID      uint64
	Created int64 // Unix microseconds
	// Log is the same for all segments of one commit log. It is 0 if an older version has written the segment.
	Log uint32
	// First is the sequence number of the first record.
	First   uint64
	Records int
	// Torn is the number of bytes after the last valid record, not counting trailing zeros. It is 0 for a segment that was closed.
	Torn int
}

// ReadSegment calls f with each record of a segment file, which may have any name and come from any log. The error
// wraps ErrCorrupt if the file has no valid segment header. An error of f ends the call. It holds only a part of the file in memory.
func ReadSegment(fsys vfs.FS, name string, f func(Record) error) (ArchivedSegment, error) {
	var s ArchivedSegment
	file, err := fsys.Open(name)
	if err != nil {
		return s, err
	}
	defer func() { _ = file.Close() }() // only read, so nothing can be lost
	size, err := file.Size()
	if err != nil {
		return s, err
	}
	if size < segmentHeader || size > maxArchived {
		return s, fmt.Errorf("%s: a file of %d bytes cannot be a commit log segment: %w", name, size, ErrCorrupt)
	}
	w := window{file: file, size: int(size)}
	b, err := w.from(0, segmentHeader)
	if err != nil {
		return s, fmt.Errorf("read %s: %w", name, err)
	}
	if err := checkSegment(b, name); err != nil {
		return s, err
	}
	s.ID, s.Created = binary.LittleEndian.Uint64(b[16:]), int64(binary.LittleEndian.Uint64(b[32:]))
	next, ok := parseSegmentHeader(b, s.ID)
	if !ok {
		return s, fmt.Errorf("%s does not have the header of a commit log segment: %w", name, ErrCorrupt)
	}
	s.First, s.Log = next, binary.LittleEndian.Uint32(b[logPosition:])
	var sums summer
	pos := segmentHeader
	for ; pos < w.size; next++ {
		if b, err = w.record(pos, next); err != nil {
			return s, fmt.Errorf("read %s: %w", name, err)
		}
		r, ok := sums.parseFirst(b, s.ID, pos)
		if !ok || r.seq != next {
			break
		}
		if err := f(Record{r.seq, r.body, name, pos}); err != nil {
			return s, err
		}
		s.Records++
		pos += r.size()
	}
	if s.Torn, err = w.significantFrom(pos); err != nil {
		return s, fmt.Errorf("read %s: %w", name, err)
	}
	return s, nil
}

// CopyWithVersion copies a closed segment, and gives the copy a format version. Programs that do not know the version
// refuse the copy. The copy is synced, but its folder is not.
func CopyWithVersion(fsys vfs.FS, from, to string, v format.Version) error {
	b, err := vfs.ReadFile(fsys, from, maxArchived)
	if err != nil {
		return err
	}
	if len(b) >= segmentHeader { // a damaged header stays damaged, and a restore reports it
		if _, ok := parseSegmentHeader(b, binary.LittleEndian.Uint64(b[16:])); ok {
			binary.LittleEndian.PutUint32(b[8:], uint32(v))
			binary.LittleEndian.PutUint32(b[40:], crc32.Checksum(b[:40], castagnoli))
		}
	}
	return vfs.WriteFile(fsys, to, b)
}

// maxArchived limits the size of files that ReadSegment accepts, in bytes: positions in a segment are 32-bit numbers.
const maxArchived = 2 << 30
