package paxos

import "encoding/binary"

// gregorian is the number of 100 ns steps from 1582-10-15, where the time of UUIDs begins, to 1970-01-01.
const gregorian = 0x01b21dd213814000

// UUID converts a ballot to the timeuuid that the table system.paxos stores.
func (b Ballot) UUID() []byte {
	t := uint64(b.Time*10 + gregorian)
	u := binary.BigEndian.AppendUint32(nil, uint32(t))
	u = binary.BigEndian.AppendUint16(u, uint16(t>>32))
	u = binary.BigEndian.AppendUint16(u, uint16(t>>48)&0x0fff|0x1000)
	return append(u, b.Node[:]...)
}

// BallotOf converts a timeuuid of the table system.paxos to a ballot. A value of another length gives the zero ballot.
func BallotOf(u []byte) (b Ballot) {
	if len(u) != 16 {
		return b
	}
	t := uint64(binary.BigEndian.Uint16(u[6:])&0x0fff)<<48 | uint64(binary.BigEndian.Uint16(u[4:]))<<32 | uint64(binary.BigEndian.Uint32(u))
	b.Time = (int64(t) - gregorian) / 10
	copy(b.Node[:], u[8:])
	return b
}
