package types

import (
	"encoding/binary"
	"encoding/hex"

	"github.com/helenusdb/helenus/cql"
)

// gregorianOffset is the time between 1582-10-15, the epoch of UUID times, and 1970-01-01, in units of 100 ns.
const gregorianOffset = 0x01b21dd213814000

// ParseUUID parses 8-4-4-4-12 hexadecimal digits in any case.
func ParseUUID(s string) (u [16]byte, ok bool) {
	if len(s) != 36 || s[8] != '-' || s[13] != '-' || s[18] != '-' || s[23] != '-' {
		return u, false
	}
	_, err := hex.Decode(u[:], []byte(s[:8]+s[9:13]+s[14:18]+s[19:23]+s[24:]))
	return u, err == nil
}

// AppendUUIDText appends a UUID of 16 bytes as 8-4-4-4-12 lower-case hexadecimal digits.
func AppendUUIDText(dst, u []byte) []byte {
	for i, n := range [...]int{4, 2, 2, 2, 6} {
		if i > 0 {
			dst = append(dst, '-')
		}
		dst = hex.AppendEncode(dst, u[:n])
		u = u[n:]
	}
	return dst
}

// parseUUIDValue parses a value of type t, which is either uuid or timeuuid.
func (t *Type) parseUUIDValue(s string) ([]byte, error) {
	u, ok := ParseUUID(s)
	switch {
	case ok && t.Kind == Timeuuid && u[6]>>4 != 1:
		return nil, cql.Invalidf("TimeUUID supports only version 1 UUIDs")
	case ok:
		return u[:], nil
	case t.Kind == Timeuuid:
		return nil, cql.Invalidf("Unknown timeuuid representation: %s", s)
	}
	return nil, cql.Invalidf("Unable to make UUID from '%s'", s)
}

// NewUUID returns a version 4 UUID from 16 random bytes.
func NewUUID(random [16]byte) [16]byte {
	random[6] = random[6]&0x0f | 0x40
	random[8] = random[8]&0x3f | 0x80
	return random
}

// TimeuuidAt returns a version 1 UUID. ticks is its time in units of 100 ns since 1970-01-01, and low holds its last eight bytes.
func TimeuuidAt(ticks int64, low uint64) (u [16]byte) {
	t := uint64(ticks) + gregorianOffset
	binary.BigEndian.PutUint32(u[:], uint32(t))
	binary.BigEndian.PutUint16(u[4:], uint16(t>>32))
	binary.BigEndian.PutUint16(u[6:], uint16(t>>48)&0x0fff|0x1000)
	binary.BigEndian.PutUint64(u[8:], low)
	return u
}

// MinTimeuuid returns the lowest timeuuid for a time in Unix milliseconds. Its low bytes are 0x80. Source:
// org.apache.cassandra.utils.TimeUUID.minAtUnixMillis.
func MinTimeuuid(ms int64) [16]byte { return TimeuuidAt(ms*10000, 0x8080808080808080) }

// MaxTimeuuid returns the greatest timeuuid for a time in Unix milliseconds. Its low bytes are 0x7f.
func MaxTimeuuid(ms int64) [16]byte { return TimeuuidAt(ms*10000+9999, 0x7f7f7f7f7f7f7f7f) }

// NearestTimeuuidMillis limits a time in Unix milliseconds to the whole milliseconds that a timeuuid can hold, from 1582 to 5236.
func NearestTimeuuidMillis(ms int64) int64 {
	const first, last = -gregorianOffset / 10000, (1<<60-gregorianOffset)/10000 - 1
	return min(max(ms, first), last)
}

// TimeuuidTicks returns the time of a version 1 UUID of 16 bytes in units of 100 ns since 1970-01-01.
func TimeuuidTicks(u []byte) int64 {
	return int64(reorderTime(binary.BigEndian.Uint64(u))&(1<<60-1)) - gregorianOffset
}

// TimeuuidMillis returns the time of a version 1 UUID of 16 bytes, in Unix milliseconds. It rounds down. Deviation: Cassandra rounds
// toward 1970.
func TimeuuidMillis(u []byte) int64 {
	return (TimeuuidTicks(u)+gregorianOffset)/10000 - gregorianOffset/10000
}
