package exec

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

// listPath returns the cell path of a new list element. The path sorts after all existing paths, or before them if "front" is true. A
// conditional write derives the path from its Paxos ballot. The list then follows the order of the Paxos rounds, even if the nodes' clocks
// differ. Source: org.apache.cassandra.cql3.statements.CQL3CasRequest.CASUpdateParameters.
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
	// Store the element's position in the UUID's last eight bytes. Each of these bytes is compared as a signed number, so flip its sign
	// bit. The byte id[8] holds the UUID's variant, so the position uses only the other seven.
	const signs, low = 0x8080808080808080, 1<<56 - 1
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
