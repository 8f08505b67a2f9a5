package sstable

import (
	"encoding/binary"
	"hash/crc32"
	"math"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/vint"
	"github.com/helenusdb/helenus/storage/row"
)

// appendUTF appends a 16-bit length and a string. Java's writeUTF writes the same bytes, except for the few characters that Java encodes
// differently from UTF-8.
func appendUTF(dst []byte, s string) []byte {
	return append(binary.BigEndian.AppendUint16(dst, uint16(len(s))), s...)
}

// appendVBytes appends a variable-length integer and a string.
func appendVBytes(dst []byte, s string) []byte { return append(vint.Append(dst, uint64(len(s))), s...) }

// storedLocal converts a local deletion time to the form in which the format version v stores it. A time beyond that version's range is
// capped at the greatest possible value.
func storedLocal(second int64, v Version) uint32 {
	switch {
	case v == OA && second == row.NoLocal:
		return math.MaxUint32
	case v == OA:
		return uint32(max(min(second, row.LastLateExpiry), 0))
	case second == row.NoLocal:
		return math.MaxInt32
	}
	return uint32(max(min(second, row.LastExpiry), math.MinInt32))
}

// appendStatistics appends the content of Statistics.db for version nb or oa.
func appendStatistics(dst []byte, s *Statistics, v Version) []byte {
	parts := make([][]byte, statComponents)
	parts[statValidation] = appendUint64(appendUTF(nil, s.Partitioner), math.Float64bits(s.FilterChance))
	parts[statCompaction] = append(binary.BigEndian.AppendUint32(nil, uint32(len(s.Cardinality))), s.Cardinality...)
	parts[statStats] = s.Stats.appendTo(nil, v)
	parts[statHeader] = s.Header.appendTo(nil)
	start := len(dst)
	dst = binary.BigEndian.AppendUint32(dst, statComponents)
	sum := crc32.ChecksumIEEE(dst[start:])
	dst = binary.BigEndian.AppendUint32(dst, sum)
	table := len(dst)
	at := table - start + 8*statComponents + 4
	for kind, p := range parts {
		dst = binary.BigEndian.AppendUint32(dst, uint32(kind))
		dst = binary.BigEndian.AppendUint32(dst, uint32(at))
		at += len(p) + 4
	}
	dst = binary.BigEndian.AppendUint32(dst, crc32.Update(sum, crc32.IEEETable, dst[table:]))
	for _, p := range parts {
		dst = append(dst, p...)
		dst = binary.BigEndian.AppendUint32(dst, crc32.ChecksumIEEE(p))
	}
	return dst
}

func appendUint64(dst []byte, v uint64) []byte { return binary.BigEndian.AppendUint64(dst, v) }

func appendBuckets(dst []byte, buckets []Bucket) []byte {
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(buckets)))
	for _, b := range buckets {
		dst = appendUint64(appendUint64(dst, uint64(b.Offset)), uint64(b.Count))
	}
	return dst
}

func (p LogPosition) appendTo(dst []byte) []byte {
	return binary.BigEndian.AppendUint32(appendUint64(dst, uint64(p.Segment)), uint32(p.Offset))
}

// appendTo appends the component STATS.
func (s *Stats) appendTo(dst []byte, v Version) []byte {
	u32 := binary.BigEndian.AppendUint32
	dst = appendBuckets(appendBuckets(dst, s.PartitionSizes), s.PartitionCells)
	dst = s.LogUpper.appendTo(dst)
	dst = appendUint64(appendUint64(dst, uint64(s.MinTimestamp)), uint64(s.MaxTimestamp))
	dst = u32(u32(dst, storedLocal(s.MinLocal, v)), storedLocal(s.MaxLocal, v))
	dst = u32(u32(dst, uint32(s.MinTTL)), uint32(s.MaxTTL))
	dst = appendUint64(dst, math.Float64bits(s.CompressionRatio))
	dst = u32(u32(dst, uint32(len(s.DropTimes))), uint32(len(s.DropTimes)))
	for _, d := range s.DropTimes {
		if v.modern() {
			dst = u32(appendUint64(dst, uint64(int64(d.Second))), uint32(min(d.Count, math.MaxInt32)))
		} else {
			dst = appendUint64(appendUint64(dst, math.Float64bits(d.Second)), uint64(d.Count))
		}
	}
	dst = appendUint64(u32(dst, uint32(s.Level)), uint64(s.RepairedAt))
	if v.modern() {
		dst = append(dst, s.Covered.encoded...)
	} else {
		dst = appendPrefix(appendPrefix(dst, s.MinClustering), s.MaxClustering)
	}
	dst = types.AppendBool(dst, s.LegacyCounters)
	dst = appendUint64(appendUint64(dst, uint64(s.Columns)), uint64(s.Rows))
	dst = s.LogLower.appendTo(dst)
	dst = u32(dst, uint32(len(s.LogIntervals)))
	for _, i := range s.LogIntervals {
		dst = i[1].appendTo(i[0].appendTo(dst))
	}
	dst = types.AppendBool(appendID(dst, s.PendingRepair), s.Transient)
	if dst = appendID(dst, s.HostID); !v.modern() {
		return dst
	}
	dst = types.AppendBool(dst, s.PartitionDeletions)
	dst = appendVBytes(appendVBytes(dst, string(s.FirstKey)), string(s.LastKey))
	return appendUint64(dst, math.Float64bits(s.TokenCoverage))
}

// encode sets c.encoded from the other fields.
func (c *Covered) encode(e *encoder) (err error) {
	dst := vint.Append(nil, uint64(len(c.Types)))
	for _, t := range c.Types {
		dst = appendVBytes(dst, t)
	}
	for _, b := range []Bound{c.Start, c.End} {
		dst = binary.BigEndian.AppendUint16(append(dst, byte(b.Kind)), uint16(len(b.Values)))
		if dst, err = e.clustering(dst, b.Values); err != nil {
			return err
		}
	}
	c.encoded = dst
	return nil
}

func appendID(dst []byte, id *schema.UUID) []byte {
	if id == nil {
		return append(dst, 0)
	}
	return append(append(dst, 1), id[:]...)
}

// appendPrefix appends the values of a clustering prefix up to the first null, which the format cannot express. An empty value in
// its place would sort elsewhere. Source: StatsMetadata.StatsMetadataSerializer.
func appendPrefix(dst []byte, values [][]byte) []byte {
	if i := slices.IndexFunc(values, func(v []byte) bool { return v == nil }); i >= 0 {
		values = values[:i]
	}
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(values)))
	for _, v := range values {
		dst = append(binary.BigEndian.AppendUint16(dst, uint16(len(v))), v...)
	}
	return dst
}

// appendTo appends the component HEADER.
func (h *Header) appendTo(dst []byte) []byte {
	dst = vint.Append(dst, uint64(h.MinTimestamp-epochMicros))
	dst = vint.Append(dst, uint64(int64(int32(storedLocal(h.MinLocal, NB)-epochSeconds))))
	dst = vint.Append(dst, uint64(h.MinTTL))
	dst = appendVBytes(dst, h.KeyType)
	dst = vint.Append(dst, uint64(len(h.ClusteringTypes)))
	for _, t := range h.ClusteringTypes {
		dst = appendVBytes(dst, t)
	}
	for _, columns := range [][]HeaderColumn{h.Static, h.Regular} {
		dst = vint.Append(dst, uint64(len(columns)))
		for i := range columns {
			dst = appendVBytes(appendVBytes(dst, columns[i].Name), columns[i].Type)
		}
	}
	return dst
}
