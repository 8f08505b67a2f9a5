package exec

import (
	"encoding/binary"

	"github.com/helenusdb/helenus/cql/schema"
)

// Times of version 1 UUIDs, in units of 100 ns since 1582.
const (
	unixEpoch = 0x01b21dd213814000
	// referenceTime is 2010-01-01. The times in the paths of prepended list elements are mirrored at it. Source:
	// org.apache.cassandra.cql3.Lists.PrecisionTime.
	referenceTime = 1262304000000*10000 + unixEpoch
)

// listPath returns the path of a new list element: after all earlier ones, or before them. A conditional write takes it
// from its ballot, so that the list has the order of Paxos whatever the nodes' clocks say. Source:
// org.apache.cassandra.cql3.statements.CQL3CasRequest.CASUpdateParameters.
func (st *writeState) listPath(front bool) (id schema.UUID) {
	if !st.conditional {
		if id = st.w.TimeUUID(); front {
			setTime(&id, 2*referenceTime-timeOf(&id))
		}
		return id
	}
	st.elements++
	t, place := uint64(st.timestamp*10+unixEpoch), st.elements
	if front {
		t, place = 2*referenceTime-t, ^place
	}
	setTime(&id, t)
	const signs, low = 0x8080808080808080, 1<<56 - 1 // the bytes compare as signed, and the first one holds the variant
	binary.BigEndian.PutUint64(id[8:], place&low^signs)
	return id
}

func timeOf(id *schema.UUID) uint64 {
	return uint64(binary.BigEndian.Uint32(id[:])) | uint64(binary.BigEndian.Uint16(id[4:]))<<32 | uint64(binary.BigEndian.Uint16(id[6:])&0x0fff)<<48
}

func setTime(id *schema.UUID, t uint64) {
	binary.BigEndian.PutUint32(id[:], uint32(t))
	binary.BigEndian.PutUint16(id[4:], uint16(t>>32))
	binary.BigEndian.PutUint16(id[6:], uint16(t>>48)&0x0fff|0x1000)
}
