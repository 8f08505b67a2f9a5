package memtable

import (
	"encoding/binary"
	"math"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
)

// clusteringPrefix returns a number derived from the first clustering value, to speed up comparisons. If two clusterings have different
// prefixes, the clustering with the smaller prefix comes first. Equal prefixes say nothing about the order.
func clusteringPrefix(t *schema.Table, first []byte) uint64 {
	if len(t.Clustering) == 0 {
		return 0
	}
	c := t.Clustering[0]
	p := valuePrefix(c.Type.Kind, first)
	if c.Desc {
		return ^p
	}
	return p
}

// prefixDecides reports whether the result of clusteringPrefix identifies this complete clustering uniquely. If it does, a search can
// compare prefixes alone and need not read any row.
func prefixDecides(t *schema.Table, clustering [][]byte) bool {
	if len(t.Clustering) == 0 {
		return true
	}
	if len(t.Clustering) > 1 || len(clustering) == 0 {
		return false
	}
	switch t.Clustering[0].Type.Kind {
	case types.Int, types.Bigint, types.Timestamp:
		// The lowest number has the same prefix as the empty value, so that prefix does not identify a clustering.
		return valuePrefix(t.Clustering[0].Type.Kind, clustering[0]) != 0
	}
	return false
}

// signBit converts a signed number into an unsigned one with the same order.
const signBit = 1 << 63

// valuePrefix returns the leading bits of a value as a number that sorts as the value does in ascending order. It returns 0 for types
// whose order does not follow from some leading bits.
func valuePrefix(k types.Kind, v []byte) uint64 {
	if len(v) == 0 {
		return 0
	}
	switch k {
	case types.Ascii, types.Text, types.Blob, types.Inet, types.Date, types.Time:
		return leading(v)
	case types.Tinyint, types.Smallint, types.Int, types.Bigint, types.Timestamp:
		return leading(v) ^ signBit
	case types.Boolean:
		return uint64(min(v[0], 1))
	case types.Float:
		if len(v) == 4 {
			return floatPrefix(float64(math.Float32frombits(binary.BigEndian.Uint32(v))))
		}
	case types.Double:
		if len(v) == 8 {
			return floatPrefix(math.Float64frombits(binary.BigEndian.Uint64(v)))
		}
	case types.Timeuuid:
		if len(v) == 16 {
			return timePrefix(binary.BigEndian.Uint64(v))
		}
	case types.UUID:
		if len(v) == 16 {
			high := binary.BigEndian.Uint64(v)
			version := high >> 12 & 0xf
			if version == 1 {
				high = timePrefix(high)
			}
			return version<<60 | high>>4
		}
	}
	return 0
}

// leading returns the first eight bytes of v, padded with zeros.
func leading(v []byte) uint64 {
	if len(v) >= 8 {
		return binary.BigEndian.Uint64(v)
	}
	var b [8]byte
	copy(b[:], v)
	return binary.BigEndian.Uint64(b[:])
}

// floatPrefix orders floats like Java: -0.0 before 0.0, NaN last.
func floatPrefix(f float64) uint64 {
	b := math.Float64bits(f)
	switch {
	case f != f:
		return math.MaxUint64
	case b&signBit != 0:
		return ^b
	}
	return b | signBit
}

// timePrefix returns the version and timestamp from the high half of a version 1 UUID, most significant bits first.
func timePrefix(high uint64) uint64 { return high<<48 | high<<16&0xffff00000000 | high>>32 }
