package answer

import (
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/row"
)

// Summary is the checksum and the size of a partition of an answer. Key and Last share the answer's memory.
type Summary struct {
	Key   []byte
	Token token.Token
	Whole bool
	// Last is the clustering of the last row, whether that row is counted or not. It is valid until the next call of Summer.Next.
	Last [][]byte
	// Empty says that nothing was counted.
	Empty bool
	// Sum is the sum of the partition's Element hashes.
	Sum uint64
	// Items counts the rows and markers. Cells and Bytes count the cells, and the bytes of clusterings, paths and values, of the rows and
	// the static row.
	Items, Cells, Bytes int64
}

func (s *Summary) measure(r *row.Row) {
	s.Cells += int64(len(r.Cells))
	s.Bytes += int64(r.ValueBytes())
}

// Summer sums up the partitions of an encoded answer. It hashes the rows in their encoded form, and allocates no memory for them. It can
// be reused for further answers.
type Summer struct {
	in         decoder
	clustering int
	since      int64
	more       bool
	left       int

	// These buffers are reused.
	row     row.Row
	markers []row.Unfiltered
	names   namer
}

// Open begins to read an answer for table t. If "since" is positive, only the data that Answer.Since would keep are counted.
func (s *Summer) Open(b []byte, t *schema.Table, since int64) {
	s.in, s.clustering, s.since = decoder{}, len(t.Clustering), since
	s.more, s.left = s.in.begin(b, nil)
}

// More returns what Answer.More would hold.
func (s *Summer) More() bool { return s.more }

// Ended reports whether no partition is left.
func (s *Summer) Ended() bool { return s.left == 0 || s.in.Bad }

// Err returns row.ErrEncoding for a malformed answer.
func (s *Summer) Err() error { return s.in.err() }

// Next sums up the next partition in dst. If "itemsOnly" is true, it leaves out the partition's deletion and static row.
func (s *Summer) Next(dst *Summary, itemsOnly bool) {
	// The partition p gets everything except the rows.
	p := Partition{Items: s.markers[:0]}
	p.decodeHead(&s.in)
	if itemsOnly {
		p.Deletion, p.Static = row.Live, nil
	}
	*dst = Summary{Key: p.Key, Token: p.Token, Whole: p.Whole}
	for p.decodeToRow(&s.in, s.clustering) {
		s.addRow(dst, &p)
	}
	s.markers = p.Items
	if s.since > 0 {
		p = p.Since(s.since)
	}
	if !p.Empty() {
		head, _ := s.names.head(&p)
		dst.Sum += uint64(head)
		dst.Items += int64(len(p.Items))
	}
	if p.Static != nil {
		dst.measure(p.Static)
	}
	dst.Empty = p.Empty() && dst.Items == 0
	s.left--
}

// addRow reads a row of the partition p, and adds it to dst.
func (s *Summer) addRow(dst *Summary, p *Partition) {
	r, encoded := &s.row, s.in.B
	r.Clustering = s.in.clustering(r.Clustering[:0], s.clustering)
	s.in.Body(r)
	if s.in.Bad {
		return
	}
	dst.Last = r.Clustering
	if s.since <= 0 {
		dst.Sum += uint64(s.names.encodedRow(p, encoded[:len(encoded)-len(s.in.B)]))
	} else {
		r = rowSince(r, s.since)
		if r == nil {
			return
		}
		dst.Sum += uint64(s.names.row(p, r))
	}
	dst.Items++
	dst.measure(r)
}
