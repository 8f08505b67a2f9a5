package coordinator

import (
	"bytes"
	"context"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// readMatching reads the rows that match filters or an index. With several replicas, a row may match on one and be
// overwritten or deleted on another. So every row that any replica finds is read again from all, merged, and filtered
// again.
//
// Source: org.apache.cassandra.service.reads.ReplicaFilteringProtection.
func (c *Coordinator) readMatching(ctx context.Context, p *ring.Placement, rd *request.Read, cl cql.Consistency) (row.Iterator, error) {
	terms := rd.Filter
	if rd.Index != nil {
		term, ok := request.IndexFilter(rd.Index, rd.Term)
		if !ok {
			rd = &request.Read{Table: rd.Table, Keys: [][]byte{}, Now: rd.Now} // no row can have such a value
		}
		terms = append([]request.Filter{term}, terms...)
	}
	layout := row.NewLayout(rd.Table)
	if p.BlockFor(cl, c.self.DC) == 1 {
		found := c.newScan(ctx, p, rd, cl)
		found.start = c.startMatches
		return row.LiveFilter(merge.Rows(ctx, layout, found), rd.Table, rd.Now), nil
	}
	loose, ofRows := candidates(rd)
	var resumed []byte
	if a := rd.After; !ofRows && a != nil && a.Clustering != nil && (rd.Keys == nil || slices.ContainsFunc(rd.Keys, func(k []byte) bool { return bytes.Equal(k, a.Key) })) {
		// The replica whose static row matches may have no rows left in the partition, and would not find it again.
		resumed, loose.After = a.Key, &request.Position{Key: a.Key}
	}
	found := c.newScan(ctx, p, loose, cl)
	found.start = c.startMatches
	again := *rd
	if again.Columns != nil { // the filtered columns must be read too
		again.Columns = slices.Clone(again.Columns)
		for i := range terms {
			again.Columns = append(again.Columns, terms[i].Column.ID)
		}
		slices.Sort(again.Columns)
	}
	v := &verified{found: found, rd: &again, ofRows: ofRows, resumed: resumed}
	return request.Matching(row.LiveFilter(request.Resuming(merge.Rows(ctx, layout, v), rd), rd.Table, rd.Now), rd, terms), nil
}

// candidates loosens rd so that at least one replica finds every row that matches after merging. It keeps the
// restrictions on the key and only those on one other column, because the newest values of two columns may be on different replicas.
// ofRows says that this restriction selects rows rather than partitions.
func candidates(rd *request.Read) (loose *request.Read, ofRows bool) {
	out := *rd
	out.Filter = nil
	var one *request.Filter
	for i := range rd.Filter {
		f := &rd.Filter[i]
		switch {
		case f.Column.IsPrimaryKey():
			out.Filter = append(out.Filter, *f)
			ofRows = ofRows || !f.OfPartition()
		case one == nil || merit(rd.Table, f) > merit(rd.Table, one):
			one = f
		}
	}
	static := rd.Index != nil && rd.Index.Column.Kind == schema.Static || rd.Index == nil && one != nil && one.Column.Kind == schema.Static
	if static && rd.Nearest == nil { // the replica with the newest static row may lack the rows
		out.Filter, ofRows = slices.DeleteFunc(out.Filter, func(f request.Filter) bool { return !f.OfPartition() }), false
	}
	if rd.Index != nil {
		return &out, ofRows || !rd.Index.Column.IsPrimaryKey() && !ofPartition(rd.Index)
	}
	if one == nil {
		return &out, ofRows
	}
	for i := range rd.Filter { // the newest value of one cell meets all its restrictions on one replica
		if f := &rd.Filter[i]; f == one || f.Column == one.Column && !f.Column.Type.IsMultiCell() {
			out.Filter = append(out.Filter, *f)
		}
	}
	return &out, ofRows || !one.OfPartition()
}

// merit is higher for a filter that is likely to leave fewer candidates at less cost.
func merit(t *schema.Table, f *request.Filter) (n int) {
	for _, good := range [...]bool{f.IndexOf(t) != nil, !f.OfPartition(), f.Op < request.OpLT || f.Op > request.OpNEQ} {
		if n *= 2; good {
			n++
		}
	}
	return n
}

func ofPartition(x *schema.Index) bool { return (&request.Filter{Column: x.Column}).OfPartition() }

// startMatches asks as many replicas as the level needs for the rows that they find, and merges what they send.
func (c *Coordinator) startMatches(ctx context.Context, p *ring.Placement, rd *request.Read, replicas []*ring.Node, cl cql.Consistency, done func(*answer.Answer, error)) {
	nodes := c.candidates(replicas, cl)
	m := &matches{c: c, ctx: ctx, epoch: p.Epoch, rd: rd, acks: newAcks(p, cl, c.self.DC, nodes), done: done}
	need := m.acks.Need
	if len(m.acks.quotas) > 1 {
		nodes = ofEach(nodes, m.acks.quotas)
	}
	if need > len(nodes) {
		done(nil, cql.UnavailableError(cl, "", need, len(nodes)))
		return
	}
	m.spare = nodes[need:]
	m.left = need
	for _, n := range slices.Backward(nodes[:need]) {
		m.ask(n)
	}
}

// matches gathers what replicas find.
type matches struct {
	c     *Coordinator
	ctx   context.Context
	epoch uint64
	rd    *request.Read
	done  func(*answer.Answer, error)

	mu      sync.Mutex // guards the rest
	acks    *Acks
	spare   []*ring.Node // replacements for silent replicas
	left    int
	answers []*answer.Answer
	err     error
}

func (m *matches) ask(n *ring.Node) {
	m.c.ask(m.ctx, m.epoch, n, m.rd, AskMatches, func(reply []byte, err error) {
		var a *answer.Answer
		if err == nil {
			a, err = answer.Decode(reply, m.rd.Table)
		}
		m.mu.Lock()
		var again *ring.Node
		switch {
		case err == nil:
			m.answers = append(m.answers, a)
			m.acks.Ack(n)
		case isSilent(err):
			if isEarly(err) && len(m.spare) > 0 {
				again, m.spare = m.spare[0], m.spare[1:]
				m.left++
			}
			if IsLacking(err) {
				m.acks.Fail(n, failure(n, err))
			}
		default:
			m.err = answerOf(err)
			m.acks.Fail(n, failure(n, err))
		}
		m.left--
		last := m.left == 0
		m.mu.Unlock()
		if again != nil {
			m.ask(again)
		}
		if last {
			m.end()
		}
	})
}

func (m *matches) end() {
	switch {
	case m.err != nil:
		m.done(nil, m.err)
	case m.acks.Status() == Met:
		m.done(answer.Merge(row.NewLayout(m.rd.Table), m.answers, m.rd.Reversed))
	case m.acks.Status() == Failed:
		m.done(nil, m.acks.ReadFailure(len(m.answers) > 0))
	default:
		m.done(nil, m.acks.ReadTimeout(len(m.answers) > 0))
	}
}

// verified reads each candidate row again at the full consistency level.
type verified struct {
	found  *scan
	rd     *request.Read
	ofRows bool // rows were found, not whole partitions
	// resumed is the key of the partition in whose middle the read goes on, until that has been read.
	resumed []byte
	part    row.Partition
	rows    verifiedRows
	err     error
}

// verifyRows is how many rows are read again at once.
const verifyRows = 256

// Next implements row.Source.
func (v *verified) Next() *row.Partition {
	for v.err == nil {
		var p *row.Partition
		if v.resumed != nil {
			p, v.resumed = &row.Partition{Key: v.resumed}, nil
		} else if p = v.found.Next(); p == nil {
			return nil
		}
		one := *v.rd
		one.Keys, one.Filter, one.Index, one.Term, one.After = [][]byte{p.Key}, nil, nil, nil, nil
		one.RowLimit, one.PartitionLimit = 0, 0
		v.rows = verifiedRows{v: v, read: &one, found: p.Rows}
		if a := v.rd.After; !v.ofRows && a != nil && a.Clustering != nil && string(a.Key) == string(p.Key) {
			one.After = a
		}
		if first := v.rows.more(); first != nil {
			v.part = *first
			v.rows.rows = first.Rows
			v.part.Rows = &v.rows
			return &v.part
		}
	}
	return nil
}

// Err implements row.Source.
func (v *verified) Err() error {
	if v.err != nil {
		return v.err
	}
	return v.found.Err()
}

// Close implements row.Source.
func (v *verified) Close() {}

// verifiedRows gives the rows of one partition.
type verifiedRows struct {
	v     *verified
	read  *request.Read // of the partition
	found row.Unfiltereds
	rows  row.Unfiltereds
	ended bool
}

// more reads the next candidate rows that still exist, or the whole partition. It returns nil at the end.
func (r *verifiedRows) more() *row.Partition {
	s := r.v.found
	for !r.ended && r.v.err == nil {
		one := *r.read
		if r.ended = !r.v.ofRows; r.v.ofRows {
			if one.Slices = r.next(); len(one.Slices) == 0 || r.v.err != nil {
				return nil
			}
			r.ended = len(one.Slices) < verifyRows
		}
		again := &scan{c: s.c, ctx: s.ctx, p: s.p, rd: &one, cl: s.cl, width: 1, start: s.c.startBlock, units: []unit{{rd: &one}}}
		if p := again.Next(); p != nil {
			return p
		}
		r.v.err = again.Err()
	}
	return nil
}

// next returns the next candidate rows as slices, in stored order.
func (r *verifiedRows) next() []row.Slice {
	out := make([]row.Slice, 0, 8)
	for len(out) < verifyRows {
		u := r.found.Next()
		if u == nil {
			r.v.err = r.found.Err()
			break
		}
		if u.Row != nil {
			b := row.Bound{Values: u.Row.Clustering, Inclusive: true}
			out = append(out, row.Slice{Start: b, End: b})
		}
	}
	if r.read.Reversed {
		slices.Reverse(out)
	}
	return out
}

// Next implements row.Unfiltereds.
func (r *verifiedRows) Next() *row.Unfiltered {
	for r.rows != nil {
		if u := r.rows.Next(); u != nil {
			return u
		}
		if r.v.err = r.rows.Err(); r.v.err != nil {
			return nil
		}
		r.rows = nil
		if p := r.more(); p != nil {
			r.rows = p.Rows
		}
	}
	return nil
}

// Err implements row.Unfiltereds.
func (r *verifiedRows) Err() error { return r.v.err }
