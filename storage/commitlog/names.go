package commitlog

import (
	"errors"
	"fmt"
	"io"
	"strconv"

	"github.com/helenusdb/helenus/storage/vfs"
)

// nameBits is the number of low bits of a segment's id that name a start.
const nameBits = 32

// FileName returns the name of the file of a segment.
func FileName(id uint64) string { return segmentName(id) }

// StartName returns the name of a start that has drawn a number.
func StartName(number uint32) string { return fmt.Sprintf("%08x", number) }

// StartOf returns the name of the start that has written a segment, given the name of its file.
func StartOf(segment string) string {
	id, _ := parseSegmentName(segment) // no start has the name that any other file gives
	return StartName(uint32(id))
}

// SetName gives the new segments the name of a start. With "", their ids only count. Call it before Start.
func (l *Log) SetName(start string) {
	name, _ := strconv.ParseUint(start, 16, nameBits) // "" gives 0
	l.name = name
}

// idAfter returns the id of the segment that follows another.
func (l *Log) idAfter(id uint64) uint64 {
	if l.name == 0 {
		return id + 1
	}
	return (id>>nameBits+1)<<nameBits | l.name
}

// HasRecords reports whether a segment's file has anything after its header. A file that cannot be read may have.
func HasRecords(fsys vfs.FS, name string) bool {
	f, err := fsys.Open(name)
	if err != nil {
		return true
	}
	defer func() { _ = f.Close() }() // only read, so nothing can be lost
	b := make([]byte, segmentHeader+recordHeader)
	n, err := f.ReadAt(b, 0)
	return (err != nil && !errors.Is(err, io.EOF)) || significant(b[:n]) > segmentHeader
}
