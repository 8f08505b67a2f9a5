package coordinator

import (
	"bytes"
	"slices"

	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// verified is the row.Source for the results of a search by filters or an index. If the replicas did not all find a row with the same
// cells, that row is read again, without filters and at the full consistency level. The other rows need no second read. If a cell is live
// on every replica, no replica can have a newer tombstone for it.
type verified struct {
	found *scan
	rd    *request.Read
	// ofRows is set if the candidates are single rows rather than whole partitions.
	ofRows bool
	// doubt, unless nil, is told each single row that is read again, as the search has found it.
	doubt func(key []byte, r *row.Row)
	// resumed is the key of the partition inside which this page begins. It is nil once that partition has been read.
	resumed []byte
	// early holds second reads that were sent in advance, by partition. A partition needs a second read if the replicas disagreed on it.
	early map[*answer.Partition]*scan
	part  row.Partition
	rows  verifiedRows
	err   error
}

const (
	// verifyRows is how many rows of a partition are read again at once.
	verifyRows = 256
	// verifyAhead is how many partitions are read again at once.
	verifyAhead = 64
)

// Next implements row.Source.
func (v *verified) Next() *row.Partition {
	for v.err == nil {
		v.rows.close()
		var first *row.Partition
		if key := v.resumed; key != nil {
			v.resumed, v.rows = nil, verifiedRows{v: v, key: key}
			first = v.rows.more()
		} else {
			if first = v.found.Next(); first == nil {
				return nil
			}
			v.rows = verifiedRows{v: v, key: first.Key, found: &v.found.rows}
			// A counter partition is also read again if it continues in a later block. The merge of the replicas' answers does not drop
			// deleted counters. To filter them out, the reader needs the partition's tombstone, which the second read supplies.
			if p := v.found.rows.p; p.Doubted || v.rd.Table.Counter && !p.Whole {
				first = v.again(p)
			}
		}
		if first != nil {
			v.part = *first
			v.part.Rows = &v.rows
			return &v.part
		}
	}
	return nil
}

// This method reads a partition a second time, because the replicas did not all return the same cells for it. It also sends the second
// reads for later partitions on which the replicas disagree.
func (v *verified) again(p *answer.Partition) *row.Partition {
	if len(v.early) == 0 && !v.found.narrow {
		v.early = map[*answer.Partition]*scan{}
		v.askEarly(p)
		for i, later := 0, v.found.block.Partitions; i < len(later) && len(v.early) < verifyAhead; i++ {
			v.askEarly(&later[i])
		}
	}
	s := v.early[p]
	if s == nil {
		return v.rows.more()
	}
	delete(v.early, p)
	v.rows.ended = true
	return v.rows.open(s)
}

// askEarly sends the second read of a partition ahead of time. It does so if the replicas disagreed on the partition, and a single read
// can cover all its candidate rows.
func (v *verified) askEarly(p *answer.Partition) {
	if !p.Doubted || isBlank(p) || v.ofRows && (!p.Whole || len(p.Items) > verifyRows || len(p.Items) == 0) {
		return
	}
	one := v.readOf(p.Key, nil)
	if v.ofRows {
		one.Slices = v.slicesOf(p.Key, p.Items)
	}
	v.early[p] = v.scanOf(one)
	v.early[p].ask(true)
}

// readOf returns the request for the second read of a partition. The request has no filters and no limits. If the search finds whole
// partitions rather than single rows, the read begins after the clustering key "last". If "last" is nil, the read begins where the page
// begins.
func (v *verified) readOf(key []byte, last [][]byte) *request.Read {
	one := *v.rd
	one.Keys, one.Filter, one.Index, one.Term, one.After = [][]byte{key}, nil, nil, nil, nil
	one.RowLimit, one.PartitionLimit, one.Nearest = 0, 0, nil
	switch a := v.rd.After; {
	case v.ofRows:
	case last != nil:
		one.After = &request.Position{Key: key, Clustering: last}
	case a != nil && a.Clustering != nil && bytes.Equal(a.Key, key):
		one.After = a
	}
	return &one
}

// slicesOf returns the slices with which some candidate rows of a partition are read again, in stored order.
func (v *verified) slicesOf(key []byte, rows []row.Unfiltered) []row.Slice {
	out := make([]row.Slice, 0, len(rows))
	for _, u := range rows {
		if u.Row == nil {
			continue
		}
		b := row.Bound{Values: u.Row.Clustering, Inclusive: true}
		out = append(out, row.Slice{Start: b, End: b})
		if v.doubt != nil {
			v.doubt(key, u.Row)
		}
	}
	if v.rd.Reversed {
		slices.Reverse(out)
	}
	return out
}

func (v *verified) scanOf(rd *request.Read) *scan {
	f := v.found
	s := f.c.newScan(f.ctx, f.p, rd, f.cl)
	if s.start = f.c.startDoubted; !v.ofRows { // the search has already passed the position of single rows
		s.pause = f.pause
	}
	return s
}

// Err implements row.Source.
func (v *verified) Err() error {
	if v.err != nil {
		return v.err
	}
	return v.found.Err()
}

// Close implements row.Source.
func (v *verified) Close() {
	v.rows.close()
	v.found.Close()
}

// verifiedRows iterates over the rows of one partition that a search has found. It reads again the rows on which the replicas did not
// agree.
type verifiedRows struct {
	v     *verified
	key   []byte
	found *scanRows // the rows that the search has found; nil if the page begins inside this partition
	// The field "again" is the most recent re-read of the partition.
	again *scan
	// rows holds the rows of the most recent re-read that have not been returned yet.
	rows  row.Unfiltereds
	ended bool // no candidate is left
}

// This method re-reads the next rows that the search has found, until one of them still exists. If the search finds whole partitions, it
// re-reads the rest of the partition instead. It returns nil at the end.
func (r *verifiedRows) more() *row.Partition {
	for !r.ended && r.v.err == nil {
		var last [][]byte
		if r.found != nil {
			last = r.found.last
		}
		one := r.v.readOf(r.key, last)
		if r.ended = !r.v.ofRows; r.v.ofRows {
			if one.Slices = r.v.slicesOf(r.key, r.next()); len(one.Slices) == 0 || r.v.err != nil {
				r.ended = true
				return nil
			}
		}
		if p := r.open(r.v.scanOf(one)); p != nil {
			return p
		}
	}
	return nil
}

// open makes the given re-read the source of the next rows. It returns the partition that this read has found, or nil if there is none.
func (r *verifiedRows) open(s *scan) *row.Partition {
	r.close()
	r.again = s
	p := s.Next()
	if r.v.err = s.Err(); p != nil {
		r.rows = p.Rows
	}
	return p
}

func (r *verifiedRows) close() {
	if r.again != nil {
		r.again.Close()
	}
	r.again, r.rows = nil, nil
}

// next returns the next candidate rows. They come from one block, because the search may pause before it fetches another.
func (r *verifiedRows) next() (rows []row.Unfiltered) {
	for len(rows) < verifyRows && (len(rows) == 0 || len(r.found.left) > 0 || r.found.whole) {
		u := r.found.Next()
		if u == nil {
			r.ended, r.v.err = true, r.found.Err()
			break
		}
		rows = append(rows, *u)
	}
	return rows
}

// Next implements row.Unfiltereds.
func (r *verifiedRows) Next() *row.Unfiltered {
	for r.v.err == nil {
		if r.rows != nil {
			if u := r.rows.Next(); u != nil {
				return u
			}
			r.v.err, r.rows = r.rows.Err(), nil
			continue
		}
		switch {
		case r.ended:
			return nil
		case !r.found.fill():
			r.ended, r.v.err = true, r.found.Err()
		case r.found.doubted:
			r.more()
		default:
			return r.found.Next()
		}
	}
	return nil
}

// Err implements row.Unfiltereds.
func (r *verifiedRows) Err() error { return r.v.err }
