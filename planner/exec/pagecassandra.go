package exec

import (
	"encoding/binary"
	"math"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
)

// Applications hand paging states out as cursors, and a proxy may send one to two clusters. So a state must outlast a move from or to
// Cassandra, whose form is this since protocol v4:
//
//	uvint    length of the partition key, and the key; 0 if the statement specifies a single partition
//	uvint    length of the last row's clustering, and the clustering; 0 without one. For each 32 values it has a uvint with two bits for
//	         each value (1 empty, 2 null), and then the other values, each with a uvint length
//	uvint    remaining rows (or groups) of LIMIT
//	uvint    remaining rows (or groups) of PER PARTITION LIMIT in this partition; 0 if the partition is complete
//
// In protocol v3 the two lengths and the last number have two bytes, the other number has four, and the clustering is the name of a cell as
// Cassandra 2 had it. Source: org.apache.cassandra.service.pager.PagingState.

// PagingPeers knows the other nodes, to any of which a client may send its paging state.
type PagingPeers interface {
	// TakeCassandraPages reports whether all of them are known to accept Cassandra's form, which earlier versions refuse.
	TakeCassandraPages() bool
}

// Without a limit, Cassandra counts down from math.MaxInt32, and ends the result at 0. Here a count above mostCounted means no limit.
const mostCounted = 1 << 30

// encode returns the state in Cassandra's form, unless own is set or that form cannot say the same.
func (p *page) encode(own bool) []byte {
	if own || max(p.remaining, p.inPartition) > mostCounted {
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
		mark = append(types.AppendUnsignedVint(mark, header), values...)
	}
	count := func(n int) uint64 {
		if n < 0 {
			return math.MaxInt32
		}
		return uint64(n)
	}
	b := types.AppendUnsignedVint(appendCounted(appendCounted(nil, p.key), mark), count(p.remaining))
	if p.clustering == nil {
		return append(b, 0)
	}
	return types.AppendUnsignedVint(b, count(p.inPartition))
}

func appendCounted(dst, v []byte) []byte {
	return append(types.AppendUnsignedVint(dst, uint64(len(v))), v...)
}

// pageReader takes a state of Cassandra apart. After a read beyond its end, ok is false.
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

// number reads a number that has width bytes in protocol v3.
func (r *pageReader) number(width uint64) uint64 {
	if r.v3 {
		var b [8]byte
		copy(b[8-width:], r.take(width))
		return binary.BigEndian.Uint64(b[:])
	}
	n, tail, ok := types.UnsignedVint(r.rest)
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
		case bits >= 2: // only a compact table has such rows, and their nulls come last
			r.ok = r.ok && i > 0
			continue
		case bits == 1:
			values[i] = []byte{}
		case r.v3 && t.Compact != 0 && len(t.Clustering) == 1: // the name of the cell is the value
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

// decodeCassandraPage is decodePage for Cassandra's forms. Like Cassandra, it takes both in each version of the protocol.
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
		if v3 && inPartition >= math.MaxInt16 { // a count without a limit has lost its upper bits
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
