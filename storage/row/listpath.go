package row

import (
	"encoding/binary"

	"github.com/helenusdb/helenus/cql/schema"
)

// These constants are times of version 1 UUIDs, which count units of 100 ns since 1582.
const (
	unixEpoch = 0x01b21dd213814000
	// referenceTime is 2010-01-01. It serves as a mirror for the cell paths of prepended list elements. If a prepend happens n units after
	// referenceTime, its path gets the time n units before referenceTime. So later prepends sort first. Source:
	// org.apache.cassandra.cql3.Lists.PrecisionTime.
	referenceTime = 1262304000000*10000 + unixEpoch
)

// NewElement describes an element that a write adds to a list.
type NewElement struct {
	// Micros is the time of the write. Appended elements sort in the order of their times, and prepended ones in the reverse order.
	Micros int64
	// Front is true if the element is prepended.
	Front bool
	// Author tells apart the nodes that may use the same time. Only its lower 30 bits count.
	Author uint32
	// Number orders the elements of one write, in the same direction as Micros.
	Number uint32
}

// Path returns the element's cell path, which is a version 1 UUID.
func (e NewElement) Path() (id schema.UUID) {
	t, number := uint64(e.Micros*10+unixEpoch), e.Number
	if e.Front {
		t, number = 2*referenceTime-t, ^number
	}
	const version, variant, authorBits = 0x1000, 1 << 31, 1<<30 - 1
	binary.BigEndian.PutUint32(id[:], uint32(t))
	binary.BigEndian.PutUint16(id[4:], uint16(t>>32))
	binary.BigEndian.PutUint16(id[6:], uint16(t>>48)&0x0fff|version)
	binary.BigEndian.PutUint32(id[8:], e.Author&authorBits|variant)
	// The last bytes of a UUID are compared as signed numbers, so their sign bits are flipped.
	const signs = 0x80808080
	binary.BigEndian.PutUint32(id[12:], number^signs)
	return id
}

// AddedAt returns the time at which a list element was added, in microseconds, and whether it was prepended. It takes the element's path.
func AddedAt(path []byte) (micros int64, front bool) {
	if len(path) != len(schema.UUID{}) {
		return NoTimestamp, false
	}
	t := int64(binary.BigEndian.Uint32(path)) | int64(binary.BigEndian.Uint16(path[4:]))<<32 | int64(binary.BigEndian.Uint16(path[6:])&0x0fff)<<48
	if front = t < referenceTime; front {
		t = 2*referenceTime - t
	}
	return (t - unixEpoch) / 10, front
}
