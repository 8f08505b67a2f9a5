package exec

import (
	"encoding/binary"
	"math"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/vint"
)

// Applications hand out paging states as cursors, and a proxy may send the same state to two clusters. A state must therefore stay valid
// across a migration from or to Cassandra. Since protocol v4, Cassandra's paging state has this form:
//
//	uvint    length of the partition key, and the key; 0 if the statement specifies a single partition
//	uvint    length of the last row's clustering, and the clustering; 0 without one. For each 32 values it has a uvint with two bits for
//	         each value (1 empty, 2 null), and then the other values, each with a uvint length
//	uvint    remaining rows (or groups) of LIMIT
//	uvint    remaining rows (or groups) of PER PARTITION LIMIT in this partition; 0 if the partition is complete
//
// In protocol v3 the numbers have fixed widths. The count for LIMIT takes four bytes, and the other three numbers take two bytes each. The
// clustering is then a cell name in the format of Cassandra 2. Source: org.apache.cassandra.service.pager.PagingState.

// mostCounted is the largest row count in a paging state of Cassandra's form that stands for a real limit. A higher count means that the
// statement has no limit. For such a statement, Cassandra counts the remaining rows down from math.MaxInt32, and ends the result at 0.
const mostCounted = 1 << 30

// This method returns the paging state in Cassandra's form. It uses Helenus's own form instead if the parameter "own" is true, or if
// Cassandra's form cannot express the state.
func (p *page) encode(own bool) []byte {
	if own || p.short || p.bare || max(p.remaining, p.inPartition) > mostCounted {
		return p.append(nil)
	}
	var mark []byte
	for rest := p.clustering; len(rest) > 0; rest = rest[min(32, len(rest)):] {
		var header uint64
		var values []byte
		for i, v := range rest[:min(32, len(rest))] {
			switch {
			case v == nil:
				header |= 2 << (2 * i)
			case len(v) == 0:
				header |= 1 << (2 * i)
			default:
				values = appendCounted(values, v)
			}
		}
		mark = append(vint.Append(mark, header), values...)
	}
	count := func(n int) uint64 {
		if n < 0 {
			return math.MaxInt32
		}
		return uint64(n)
	}
	b := vint.Append(appendCounted(appendCounted(nil, p.key), mark), count(p.remaining))
	if p.clustering == nil {
		return append(b, 0)
	}
	return vint.Append(b, count(p.inPartition))
}

func appendCounted(dst, v []byte) []byte {
	return append(vint.Append(dst, uint64(len(v))), v...)
}

// pageReader parses a paging state in Cassandra's form. Its flag "ok" becomes false if the state is too short or invalid. Its flag "v3"
// selects the form that protocol v3 uses.
type pageReader struct {
	rest []byte
	ok   bool
	v3   bool
}

func (r *pageReader) take(n uint64) []byte {
	if r.ok = r.ok && n <= uint64(len(r.rest)); !r.ok {
		return nil
	}
	v := r.rest[:n:n]
	r.rest = r.rest[n:]
	return v
}

// number reads an unsigned number. In protocol v3 the number has the given width in bytes. In later versions it has a variable length.
func (r *pageReader) number(width uint64) uint64 {
	if r.v3 {
		var b [8]byte
		copy(b[8-width:], r.take(width))
		return binary.BigEndian.Uint64(b[:])
	}
	n, tail, ok := vint.Read(r.rest)
	if r.ok = r.ok && ok; !r.ok {
		return 0
	}
	r.rest = tail
	return n
}

func (r *pageReader) value() []byte { return r.take(r.number(2)) }

// clustering reads the values for the clustering columns of t, and validates them.
func (r *pageReader) clustering(t *schema.Table) [][]byte {
	values := make([][]byte, len(t.Clustering))
	var header uint64
	for i, c := range t.Clustering {
		if i%32 == 0 && !r.v3 {
			header = r.number(0)
		}
		switch bits := header >> (2 * (i % 32)) & 3; {
		// The value is null. Only a compact table has null clustering values, and they come after all other values.
		case bits >= 2:
			r.ok = r.ok && i > 0
			continue
		case bits == 1:
			values[i] = []byte{}
		// In a compact table with one clustering column, the whole cell name is the clustering value.
		case r.v3 && t.Compact != 0 && len(t.Clustering) == 1:
			values[i] = r.take(uint64(len(r.rest)))
		case r.v3:
			values[i] = r.value()
			r.take(1)
		default:
			values[i] = r.value()
		}
		r.ok = r.ok && (i == 0 || values[i-1] != nil) && c.Type.Validate(values[i]) == nil
	}
	r.ok = r.ok && (r.v3 || len(r.rest) == 0)
	return values
}

// decodeCassandraPage decodes a paging state in Cassandra's form. Like Cassandra, it accepts the forms of both protocol v3 and v4,
// whichever version the client speaks.
func decodeCassandraPage(b []byte, t *schema.Table) (*page, error) {
	for _, v3 := range []bool{false, true} {
		r := pageReader{rest: b, ok: true, v3: v3}
		key, mark, remaining, inPartition := r.value(), r.value(), r.number(4), r.number(2)
		if !r.ok || len(r.rest) > 0 || max(remaining, inPartition) > math.MaxInt32 {
			continue
		}
		p := &page{key: key, remaining: -1, inPartition: -1, unread: len(mark) == 0 && inPartition > 0}
		if remaining <= mostCounted {
			p.remaining = int(remaining)
		}
		// Protocol v3 has only two bytes for this count. So the huge count that means "no limit" arrives without its upper bits.
		if v3 && inPartition >= math.MaxInt16 {
			inPartition = math.MaxInt32
		}
		if len(mark) == 0 || inPartition == 0 || len(t.Clustering) == 0 {
			return p, nil
		}
		if inPartition <= mostCounted {
			p.inPartition = int(inPartition)
		}
		r = pageReader{rest: mark, ok: true, v3: v3}
		if p.clustering = r.clustering(t); r.ok {
			return p, nil
		}
	}
	return nil, errPagingState()
}
