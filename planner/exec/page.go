package exec

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/vint"
	"github.com/helenusdb/helenus/storage/request"
)

// pageVersion is the first byte of a paging state in Helenus's own form.
//
// A paging state is opaque to clients, but it works as a position in the table. Some applications pass a state from one
// statement to another, and the second statement continues after that position with its own restrictions, columns and order.
// A node issues states in Cassandra's form (see pagecassandra.go) where it can. Otherwise it uses this form:
//
//	byte     version
//	8 bytes  digest of everything after it, big-endian
//	uvint    remaining rows (or groups) of LIMIT, plus one; 0 without a LIMIT
//	uvint    remaining rows (or groups) of PER PARTITION LIMIT in this partition, plus one; 0 without one
//	uvint    length of the partition key, and the key; 0 if the statement specifies a single partition
//	byte     0 if the partition is complete, 1 if a clustering follows, 2 if one follows that ends with nulls;
//	         pageShort and pageBare may be added
//	         then a uvint length and the value for each clustering column before the nulls
//
// The digest detects damaged states. It is not for security: every page applies the statement's restrictions, so a
// manipulated state cannot return other rows. Source: org.apache.cassandra.service.pager.PagingState.
const pageVersion = 2

// These flags stand for page.short and page.bare. Cassandra's form cannot express them.
const (
	pageShort = 4
	pageBare  = 8
)

// maxPagingState is the maximum length of a paging state: a key and a clustering of 64 KiB each, with some overhead.
const maxPagingState = 1 << 18

// page is a decoded paging state.
type page struct {
	key        []byte
	clustering [][]byte // nil if the partition is complete
	// This flag is true if no row of the partition has been returned yet. Only Cassandra issues such a state, for a statement that lists
	// several partition keys.
	unread bool
	// These fields count the rows that may still be returned. The field "remaining" is the count for LIMIT, and inPartition is the count
	// for PER PARTITION LIMIT in this partition. Each is -1 if the statement has no such limit.
	remaining, inPartition int
	// The flag "short" says that the page has ended among tombstones, although its statement's LIMIT fits into one page. Such a statement
	// ignores every other paging state. The flag "bare" is request.Position.Bare.
	short, bare bool
}

// errPagingState returns the error for an invalid paging state.
func errPagingState() error { return cql.Protocolf("Invalid value for the paging state") }

// append appends the paging state to dst in Helenus's own form, which is described at pageVersion.
func (p *page) append(dst []byte) []byte {
	start := len(dst)
	dst = append(dst, pageVersion, 0, 0, 0, 0, 0, 0, 0, 0)
	dst = vint.Append(dst, uint64(p.remaining+1))
	dst = vint.Append(dst, uint64(p.inPartition+1))
	dst = vint.Append(dst, uint64(len(p.key)))
	dst = append(dst, p.key...)
	form := len(dst)
	if p.clustering == nil {
		dst = append(dst, 0)
	} else {
		values := p.clustering
		if dst = append(dst, 1); len(values) > 0 && values[len(values)-1] == nil {
			dst[len(dst)-1], values = 2, values[:slices.IndexFunc(values, func(v []byte) bool { return v == nil })]
		}
		for _, v := range values {
			dst = vint.Append(dst, uint64(len(v)))
			dst = append(dst, v...)
		}
	}
	if p.short {
		dst[form] |= pageShort
	}
	if p.bare {
		dst[form] |= pageBare
	}
	h, _ := token.Hash128(dst[start+9:], 0)
	binary.BigEndian.PutUint64(dst[start+1:], uint64(h))
	return dst
}

// isOwnForm reports whether a paging state has Helenus's own form rather than Cassandra's. A state in Cassandra's form may begin with the
// same byte, so the digest must match as well.
func isOwnForm(b []byte) bool {
	if len(b) < 9 || b[0] != pageVersion {
		return false
	}
	h, _ := token.Hash128(b[9:], 0)
	return uint64(h) == binary.BigEndian.Uint64(b[1:])
}

// decodePage decodes a paging state, in Helenus's or Cassandra's form, for a statement on table t. The state may come from a statement on
// another table. The result shares memory with b.
func decodePage(b []byte, t *schema.Table) (*page, error) {
	if len(b) > maxPagingState {
		return nil, errPagingState()
	}
	if !isOwnForm(b) {
		return decodeCassandraPage(b, t)
	}
	body, ok := b[9:], true
	number := func(limit uint64) int {
		n, tail, good := vint.Read(body)
		if ok = ok && good && n <= limit; !ok {
			return 0
		}
		body = tail
		return int(n)
	}
	take := func() []byte {
		n := number(uint64(len(body)))
		if ok = ok && n <= len(body); !ok {
			return nil
		}
		v := body[:n:n]
		body = body[n:]
		return v
	}
	p := &page{remaining: number(1<<31) - 1, inPartition: number(1<<31) - 1}
	p.key = take()
	if !ok || len(body) == 0 || body[0]&^(pageShort|pageBare) > 2 {
		return nil, errPagingState()
	}
	p.short, p.bare = body[0]&pageShort != 0, body[0]&pageBare != 0
	if len(t.Clustering) == 0 {
		return p, nil // t has no clustering columns, so the partition has no rows after the position
	}
	form := body[0] &^ (pageShort | pageBare)
	if body = body[1:]; form > 0 {
		p.clustering = make([][]byte, len(t.Clustering))
		for i, c := range t.Clustering {
			if form == 2 && i > 0 && len(body) == 0 {
				break
			}
			if p.clustering[i] = take(); !ok || c.Type.Validate(p.clustering[i]) != nil {
				return nil, errPagingState()
			}
		}
	}
	if !ok || len(body) != 0 {
		return nil, errPagingState()
	}
	return p, nil
}

// resume restricts rd to the data after the position p. It returns false if no data can be left. If rd reads a single partition, resume
// ignores the partition key of p and uses only its clustering. Source: SinglePartitionPager, MultiPartitionPager,
// PartitionRangeQueryPager.
func (p *page) resume(rd *request.Read, partitioner token.Partitioner) (some bool, err error) {
	switch {
	case rd.Keys == nil:
		if len(p.key) == 0 && rd.Table.View == nil { // only a view can have the empty key
			return false, errPagingState() // Deviation: Cassandra fails with a NullPointerException.
		}
		t := partitioner.Token(p.key)
		if start := rd.Range.Start; !start.Open && (t.Less(start.Token) || !start.Inclusive && !start.Token.Less(t)) {
			return true, nil // Deviation: Cassandra also returns rows before the range.
		}
		if end := rd.Range.End; !end.Open && (end.Token.Less(t) || !end.Inclusive && !t.Less(end.Token)) {
			return false, nil // Deviation: Cassandra returns rows after the range.
		}
	case len(rd.Keys) == 1:
		if p.clustering == nil {
			return p.unread, nil
		}
		p.key = rd.Keys[0]
	default:
		i := slices.IndexFunc(rd.Keys, func(key []byte) bool { return bytes.Equal(key, p.key) })
		if i < 0 {
			return false, nil
		}
		if p.clustering == nil {
			if !p.unread {
				i++
			}
			rd.Keys = rd.Keys[i:]
			return len(rd.Keys) > 0, nil
		}
		rd.Keys = rd.Keys[i:]
	}
	rd.After = &request.Position{Key: p.key, Clustering: p.clustering, Bare: p.bare}
	return true, nil
}
