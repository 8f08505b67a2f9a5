package commitlog

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/helenusdb/helenus/storage/vfs"
)

// maxForeignHeader limits the header of a segment of Cassandra's commit log, in bytes.
const maxForeignHeader = 14 + 1<<16 + 12

// EmptyForeign reports whether a segment of Cassandra's commit log has no writes. Such a segment has no sync sections after its header, or
// only empty ones, as on a drained node. EmptyForeign supports Cassandra 3.0 and later, whose headers have parameters. Source:
// org.apache.cassandra.db.commitlog.CommitLogDescriptor, CommitLogSegment.writeSyncMarker.
func EmptyForeign(fsys vfs.FS, name string) (bool, error) {
	f, err := fsys.Open(name)
	if err != nil {
		return false, err
	}
	defer func() { _ = f.Close() }() // only read, so nothing can be lost
	size, err := f.Size()
	if err != nil || size == 0 {
		return size == 0, err
	}
	b := make([]byte, min(size, maxForeignHeader))
	if n, err := f.ReadAt(b, 0); n < len(b) {
		return false, err
	}
	// The header consists of the version (4 bytes), the segment id (8), the length of the parameters (2), the parameters, and a checksum
	// (4).
	if len(b) < 14 {
		return false, nil
	}
	parameters := int(binary.BigEndian.Uint16(b[12:]))
	if len(b) < 14+parameters+4 {
		return false, nil
	}
	var head []byte
	head = append(head, b[:4]...)
	head = append(head, b[8:12]...)
	head = append(head, b[4:8]...)
	head = binary.BigEndian.AppendUint32(head, uint32(parameters))
	head = append(head, b[14:14+parameters]...)
	if crc32.ChecksumIEEE(head) != binary.BigEndian.Uint32(b[14+parameters:]) {
		return false, fmt.Errorf("%s is not a known commit log segment: the checksum of its header is wrong", name)
	}
	// Each section begins with a marker that holds the section's end offset (4 bytes) and a checksum (4 bytes). The section's writes
	// follow. An end offset of 0 means that there are no more sections.
	const marker = 8
	for at := int64(14 + parameters + 4); at+marker <= size; at += marker {
		var m [marker]byte
		if n, err := f.ReadAt(m[:], at); n < marker {
			return false, err
		}
		if end := int64(binary.BigEndian.Uint32(m[:])); end == 0 {
			return true, nil
		} else if end != at+marker {
			return false, nil
		}
	}
	return true, nil
}
