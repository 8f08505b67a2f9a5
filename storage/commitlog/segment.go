// Package commitlog makes writes durable before they are acknowledged. Log is a commit log: segments of opaque records,
// appended by many goroutines, synced by one, and replayed at a start. Journal is a small log that syncs every append.
//
// # Segment
//
// The files are named commitlog-<id, 16 hex digits>.log, with ascending ids, and are at most SegmentSize long, unless
// they hold a single record of AppendLarge. In a log with a name (see Log.SetName), the first 8 digits count the segments, and the last 8
// name the start of the node that has written the segment. Integers are little-endian.
//
//	header, 48 bytes: magic "HELENUSL" | uint32 format.Version | uint32 log | uint64 id | uint64 sequence number of the first record |
//	  int64 creation, Unix microseconds | uint32 crc32c of the 40 bytes before | uint32 seal, or 0
//	records, each aligned to 8 bytes: uint32 length of body | uint32 crc | uint64 sequence number | uint32 synced | uint32 0 | body
//
// A record's crc is a crc32c. It covers the body, and then the segment id (uint64), the record's offset (uint32), and the
// header fields for length, sequence number, "synced" and the zero word. So a record is valid only at its own place in its
// own segment. Sequence numbers increase by one across all segments. The field "synced" is the offset up to which the segment
// was known to be on disk when the record was made. While a segment is written, the space after the last record is filled
// with zeros, so that a sync does not have to change metadata. A finished segment is cut to its length.
//
// The field "log" is a random number that all segments of a log share, so that a restore can tell nodes apart. Older versions write 0.
//
// The log's own segments have version 1. A copy for an archive may have a later one: see CopyWithVersion.
//
// The next segment exists before it takes records, as an empty file with allocated disk space.
//
// # What a crash can leave
//
// A segment is sealed when all earlier segments are on disk; before that, none of its records counts as synced. The
// seal is the crc32c of its id, made odd. An invalid or missing record is damage if a later segment is sealed, or if a
// later valid record in the same segment says that this place was synced. Otherwise it was not durable yet: the log
// ends there, and later segments are deleted. Source: org.apache.cassandra.db.commitlog solves the same task
// differently.
package commitlog

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/storage/format"
)

// ErrCorrupt is wrapped, with file and offset, by errors about damage that a crash cannot explain.
var ErrCorrupt = errors.New("corrupt")

const (
	segmentMagic   = "HELENUSL"
	segmentVersion = format.V1
	segmentHeader  = 48
	recordHeader   = 24
	alignment      = 8
	logPosition    = 12
	sealPosition   = 44
)

// All checksums here use the Castagnoli polynomial.
var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func align(n int) int { return (n + alignment - 1) &^ (alignment - 1) }

func segmentName(id uint64) string { return fmt.Sprintf("commitlog-%016x.log", id) }

// IsSegment reports whether a file of this name is a segment.
func IsSegment(name string) bool {
	_, ok := parseSegmentName(name)
	return ok
}

// parseSegmentName returns the segment id in a file name.
func parseSegmentName(name string) (id uint64, ok bool) {
	hex, ok := strings.CutPrefix(name, "commitlog-")
	if !ok {
		return 0, false
	}
	if hex, ok = strings.CutSuffix(hex, ".log"); !ok || len(hex) != 16 {
		return 0, false
	}
	id, err := strconv.ParseUint(hex, 16, 64)
	return id, err == nil
}

func appendSegmentHeader(dst []byte, log uint32, id, firstSeq uint64, created int64) []byte {
	start := len(dst)
	dst = append(dst, segmentMagic...)
	dst = binary.LittleEndian.AppendUint32(dst, uint32(segmentVersion))
	dst = binary.LittleEndian.AppendUint32(dst, log)
	dst = binary.LittleEndian.AppendUint64(dst, id)
	dst = binary.LittleEndian.AppendUint64(dst, firstSeq)
	dst = binary.LittleEndian.AppendUint64(dst, uint64(created))
	dst = binary.LittleEndian.AppendUint32(dst, crc32.Checksum(dst[start:], castagnoli))
	return append(dst, 0, 0, 0, 0)
}

// parseSegmentHeader returns the first sequence number of the segment with the given id. It returns false if b does not begin with that
// segment's header.
func parseSegmentHeader(b []byte, id uint64) (firstSeq uint64, ok bool) {
	if len(b) < segmentHeader || string(b[:8]) != segmentMagic {
		return 0, false
	}
	if v := format.Version(binary.LittleEndian.Uint32(b[8:])); v < segmentVersion || v > format.Newest ||
		binary.LittleEndian.Uint64(b[16:]) != id || binary.LittleEndian.Uint32(b[40:]) != crc32.Checksum(b[:40], castagnoli) {
		return 0, false
	}
	return binary.LittleEndian.Uint64(b[24:]), true
}

// checkSegment returns a format.NewerError if a newer program wrote the segment. Without this check the segment would
// count as torn and be deleted.
func checkSegment(b []byte, name string) error {
	if len(b) < segmentHeader || string(b[:8]) != segmentMagic || binary.LittleEndian.Uint32(b[40:]) != crc32.Checksum(b[:40], castagnoli) {
		return nil
	}
	return format.Check(name, format.Version(binary.LittleEndian.Uint32(b[8:])))
}

// appendSeal appends the seal of a segment. The seal is a mark in the segment's header which says that all earlier segments are on disk.
func appendSeal(dst []byte, id uint64) []byte {
	var b [8]byte
	binary.LittleEndian.PutUint64(b[:], id)
	return binary.LittleEndian.AppendUint32(dst, crc32.Checksum(b[:], castagnoli)|1)
}

// summer computes the checksum of a record from the checksum of its body and the fields of its header. Its buffer is a field, because a
// local buffer that is passed to crc32 would be allocated on the heap.
type summer struct{ b [32]byte }

// sum completes the checksum of a record. The parameter "body" is the checksum of the record's body.
func (s *summer) sum(body uint32, segment uint64, pos, length uint32, seq uint64, synced uint32) uint32 {
	b := s.b[:]
	binary.LittleEndian.PutUint64(b, segment)
	binary.LittleEndian.PutUint32(b[8:], pos)
	binary.LittleEndian.PutUint32(b[12:], length)
	binary.LittleEndian.PutUint64(b[16:], seq)
	binary.LittleEndian.PutUint32(b[24:], synced)
	return crc32.Update(body, castagnoli, b)
}

// record is a parsed record; body shares the segment's bytes.
type record struct {
	seq    uint64
	synced uint32
	body   []byte
}

// size returns the space that a record takes in its segment.
func (r *record) size() int { return align(recordHeader + len(r.body)) }

// parse returns the record at offset pos of a segment; ok is false if there is no valid one.
func (s *summer) parse(segment []byte, id uint64, pos int) (r record, ok bool) {
	return s.parseFirst(segment[min(pos, len(segment)):], id, pos)
}

// parseFirst is parse for the bytes of a segment from the offset pos on.
func (s *summer) parseFirst(h []byte, id uint64, pos int) (r record, ok bool) {
	if len(h) < recordHeader {
		return r, false
	}
	length, sum := binary.LittleEndian.Uint32(h), binary.LittleEndian.Uint32(h[4:])
	if uint64(length) > uint64(len(h)-recordHeader) || binary.LittleEndian.Uint32(h[20:]) != 0 {
		return r, false
	}
	r.seq, r.synced = binary.LittleEndian.Uint64(h[8:]), binary.LittleEndian.Uint32(h[16:])
	if r.seq == 0 {
		return r, false
	}
	r.body = h[recordHeader : recordHeader+int(length) : recordHeader+int(length)]
	return r, sum == s.sum(crc32.Checksum(r.body, castagnoli), id, uint32(pos), length, r.seq, r.synced)
}
