package coordinator

import (
	"cmp"
	"context"
	"hash/maphash"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// readRanked reads the best rows of each replica. The replicas apply all filters, because their best rows might otherwise all be dropped
// here. It sends the requests at once, so that the searches of a hybrid statement share one round trip. Above ONE, each row that the
// replicas did not all find with the same cells is read again.
func (c *Coordinator) readRanked(ctx context.Context, p *ring.Placement, asked *request.Read, cl cql.Consistency) (row.Iterator, error) {
	alone := p.AsksOne(cl, c.self.DC)
	if !alone { // only whole rows can be compared
		asked.Nearest.Brief = false
	}
	rd, err := asked.Clone() // requests to replicas and read repairs may outlive the iterator
	if err != nil {
		return nil, err
	}
	if rd.Words() != nil && len(rd.Keys) != 1 { // each replica ranks by its own statistics, which differ a little from those of the table
		rd.Nearest.Limit += max(rd.Nearest.Limit, 10)
	}
	// If two replicas find a row by different branches of an OR, the merged row may match neither. A brief has the cell of one replica.
	var retested []request.Filter
	if !alone || request.HasOr(rd.Filter) && !rd.Nearest.Brief {
		retested, rd.Columns = rd.Filter, rd.ColumnsWith(rd.Filter)
	}
	found := c.newSearch(ctx, p, rd, cl, nil)
	found.ask(false)
	matches := func(rows row.Source) row.Iterator {
		return request.Matching(row.LiveFilter(merge.Rows(ctx, c.layoutOf(rd.Table), rows), rd.Table, rd.Now), rd, retested)
	}
	if alone {
		return matches(found), nil
	}
	counter := &outdatedCounter{asked: asked.Nearest, unconfirmed: map[uint64]bool{}, seed: maphash.MakeSeed()}
	counter.Iterator = matches(&verified{found: found, rd: rd, ofRows: true, doubt: counter.doubt})
	return counter, nil
}

// outdatedCounter passes on the rows of a ranked search, and keeps request.Nearest.Outdated up to date. A row that is read again counts as
// outdated until it comes back with the value by which it was ranked.
type outdatedCounter struct {
	row.Iterator
	asked *request.Nearest
	// unconfirmed holds a hash of the primary key and the ranked value of each row that counts as outdated.
	unconfirmed map[uint64]bool
	seed        maphash.Seed
	buf         []byte
}

func (o *outdatedCounter) hash(key []byte, r *row.Row) uint64 {
	var value []byte
	if c := r.Cell(o.asked.Column.ID); c != nil {
		value = c.Value
	}
	o.buf = row.AppendValues(row.AppendValues(o.buf[:0], [][]byte{key, value}), r.Clustering)
	return maphash.Bytes(o.seed, o.buf)
}

// doubt notes a row that is about to be read again.
func (o *outdatedCounter) doubt(key []byte, r *row.Row) {
	if h := o.hash(key, r); !o.unconfirmed[h] {
		o.unconfirmed[h] = true
		o.asked.Outdated++
	}
}

// NextRow implements row.Iterator.
func (o *outdatedCounter) NextRow() *row.Row {
	r := o.Iterator.NextRow()
	if r == nil || len(o.unconfirmed) == 0 {
		return r
	}
	if h := o.hash(o.Key(), r); o.unconfirmed[h] {
		delete(o.unconfirmed, h)
		o.asked.Outdated--
	}
	return r
}

// replyMatches appends a replica's reply to AskMatches. For a ranking by words, the replica's statistics follow the rows.
func replyMatches(ctx context.Context, r Replica, dst []byte, rd *request.Read) ([]byte, error) {
	words := rd.Words()
	if words != nil { // the coordinator's own replica must not report to the statement
		rd, words = new(*rd), &request.Words{List: words.List, All: words.All}
		rd.Nearest = new(*rd.Nearest)
		rd.Nearest.Words = words
	}
	if rd.InShares {
		rd = new(*rd)
		rd.Pause = new(row.Pause)
	}
	it, err := r.Read(ctx, rd)
	if err != nil {
		return dst, err
	}
	if dst, err = answer.AppendRows(dst, rd, it); words != nil {
		dst = words.Statistics().Append(dst)
	}
	// An iterator that was refused memory may end without an error, so the memory account is checked too.
	return dst, cmp.Or(rd.Memory.Err(), err)
}

// takeStatistics cuts the statistics off the replies, and reports an estimate for the whole table. Each replica stands for the token ranges
// that it has answered, and replicas that have answered the same range share it.
func (g *gather) takeStatistics(words *request.Words, answered []*call) (err error) {
	end := endOf(g.p)
	size := func(x *ring.Span) float64 { // the tokens of ordered keys may be too close for a width
		return width(&request.KeyBound{Open: x.OpenStart, Token: x.Start}, &request.KeyBound{Open: x.OpenEnd, Token: x.End}, end) + 1e-9
	}
	held, whole := map[*ring.Node]float64{}, 0.0
	for _, x := range g.p.Spans() {
		whole += size(&x)
		for _, n := range x.Replicas {
			held[n] += size(&x)
		}
	}
	shares, asked := make([]float64, len(answered)), 0.0
	for j, x := range answered {
		for _, i := range x.pieces {
			if g.spans != nil {
				shares[j] += size(&g.spans[i]) / float64(g.pieces[i].good)
			}
		}
		asked += shares[j]
	}
	sum := words.NewStatistics()
	for j, x := range answered {
		weight := 1 / float64(g.need) // partitions are scored by the texts of their replicas
		if g.spans != nil {
			weight = shares[j] / held[x.to] * whole / asked
		}
		if x.reply, err = sum.Take(x.reply, weight); err != nil {
			return err
		}
	}
	words.Report(sum)
	return nil
}
