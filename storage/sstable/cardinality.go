package sstable

import (
	"encoding/binary"
	"math"
)

// estimateKeys returns the number of distinct keys estimated by the HyperLogLog++ in Statistics.db, or 0 if it is
// unreadable. Source: com.clearspring.analytics.stream.cardinality.HyperLogLogPlus.
//
// Deviation: estimates of the dense form are not corrected with the table of measured biases.
func estimateKeys(b []byte) int64 {
	n, sparse, _, ok := hllHead(b)
	if m := float64(uint64(1) << hllSP); ok && sparse {
		return int64(math.Round(m * math.Log(m/(m-float64(n)))))
	}
	h := hyperLogLog{registers: make([]byte, hllRegisters)}
	if !h.unite(b) {
		return 0
	}
	return h.estimate()
}

// hllHead decodes the header of a HyperLogLog++, and also returns the bytes that follow the header. For the sparse form, n is the number
// of entries. For the dense form, n is the size in bytes.
func hllHead(b []byte) (n uint64, sparse bool, rest []byte, ok bool) {
	if len(b) > 4 && int32(binary.BigEndian.Uint32(b)) < 0 { // negative version number
		b = b[4:]
	}
	var fields [4]uint64 // the two precisions, the form, and n
	for i := range fields {
		size := 0
		if fields[i], size = binary.Uvarint(b); size <= 0 {
			return 0, false, nil, false
		}
		b = b[size:]
	}
	return fields[3], fields[2] == 1, b, fields[0] == hllP && fields[1] == hllSP && fields[2] <= 1
}

// unite adds the keys of an encoded HyperLogLog++ to h, which must be in the dense form. It reports whether the encoding is readable.
func (h *hyperLogLog) unite(encoded []byte) bool {
	n, sparse, b, ok := hllHead(encoded)
	if !ok || !sparse && len(b) < 4*hllWords {
		return false
	}
	if !sparse {
		for i := range uint32(hllRegisters) {
			h.raise(i, binary.BigEndian.Uint32(b[i/hllPerWord*4:])>>(hllBits*(i%hllPerWord))&(1<<hllBits-1))
		}
		return true
	}
	entry := uint32(0)
	for range n {
		delta, size := binary.Uvarint(b)
		if size <= 0 {
			return false
		}
		entry, b = entry+uint32(delta), b[size:]
		h.raiseBy(entry)
	}
	return true
}

// linearUpTo is the number of keys up to which the estimate is derived from the number of empty registers (linear counting). For few keys,
// that is more accurate than the HyperLogLog formula.
const linearUpTo = 6500

// estimate returns the number of distinct keys according to the registers.
func (h *hyperLogLog) estimate() int64 {
	const m = hllRegisters
	sum, zeros := 0.0, 0
	for _, v := range h.registers {
		if v == 0 {
			zeros++
		}
		sum += math.Ldexp(1, -int(v))
	}
	if zeros > 0 {
		if n := m * math.Log(float64(m)/float64(zeros)); n <= linearUpTo {
			return int64(math.Round(n))
		}
	}
	alpha := 0.7213 / (1 + 1.079/m)
	return int64(math.Round(alpha * m * m / sum))
}

// DistinctKeys estimates the number of different partition keys in the given SSTables, to about one percent, by uniting their
// HyperLogLogs. If an SSTable's HyperLogLog cannot be read, all keys of that SSTable are counted as distinct. Source:
// org.apache.cassandra.io.sstable.format.SSTableReader.getApproximateKeyCount.
func DistinctKeys(readers []*Reader) int64 {
	union := hyperLogLog{registers: make([]byte, hllRegisters)}
	var most, sum, unknown int64
	for _, r := range readers {
		if keys := r.EstimatedKeys(); union.unite(r.cardinality()) {
			most, sum = max(most, keys), sum+keys
		} else {
			unknown += keys
		}
	}
	return min(max(union.estimate(), most), sum) + unknown
}

// cardinality returns the encoded HyperLogLog++ of the keys, or nil. An SSTable with a Budget does not keep it in memory.
func (r *Reader) cardinality() []byte {
	if r.budget == nil {
		return r.stats.Cardinality
	}
	name := r.desc.File(CompStatistics)
	b, err := readSmall(r.fs, r.dir, name, maxStatistics)
	if err != nil {
		return nil
	}
	s, err := parseStatistics(b, name, r.desc.Version)
	if err != nil {
		return nil
	}
	return s.Cardinality
}
