package feed

import (
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cluster/feed/envelope"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// changed is the job for all notices of a partition. It reads the deleted ranges first, and then the rows.
type changed struct {
	table  *schema.Table
	key    []byte
	token  ring.Token
	ranges []deletedRange
	// after is the last row that has been read of the first range, or nil.
	after  [][]byte
	rows   [][][]byte
	static bool
}

// deletedRange is a slice that has been deleted. If the rows that it has hidden are listed, each of them has its own notice. The slice is
// then read only to bring the deletion to the other replicas, which list the rows that they have.
type deletedRange struct {
	row.Slice
	listed bool
}

// name identifies a notice, or without a part a partition.
type name struct {
	table     schema.UUID
	key, part string
	kind      notice.Kind
}

// changedPartitions joins the notices of all nodes, and the rows whose TTLs have ended, by partition.
func (x *round) changedPartitions() ([]job, error) {
	var all []*changed
	partitions, seen := map[name]*changed{}, map[name]bool{}
	// After two moves, all replicas that have had a hidden row may have left without ever getting its deletion.
	trustsLists := x.state.LastMove <= x.feed.Settled+1
	add := func(t *schema.Table, n *notice.Notice) error {
		partition := name{table: t.ID, key: string(n.Key)}
		part := name{t.ID, partition.key, string(n.Part), n.Kind}
		if seen[part] {
			return nil
		}
		c := partitions[partition]
		if seen[part] = true; c == nil {
			c = &changed{table: t, key: n.Key, token: x.opts.Token(n.Key)}
			partitions[partition], all = c, append(all, c)
		}
		r := row.Reader{B: n.Part}
		switch n.Kind {
		case notice.Static:
			c.static = len(t.Static) > 0
		case notice.Row:
			if c.rows = append(c.rows, r.Values(nil, len(t.Clustering))); len(c.rows[len(c.rows)-1]) != len(t.Clustering) {
				r.Fail()
			}
		default:
			c.addRange(deletedRange{r.Slice(len(t.Clustering)), n.Kind == notice.Range && trustsLists})
		}
		if r.Bad {
			return row.ErrEncoding
		}
		return nil
	}
	for _, n := range x.expiries.take(x.began.Unix(), x.pace.share(mostDue)) {
		if err := add(x.table(n.table), &notice.Notice{Kind: n.kind, Key: []byte(n.key), Part: []byte(n.part)}); err != nil {
			return nil, err
		}
	}
	tables := sliceutil.Map(x.feed.Noticed(), x.table)
	for _, n := range x.nodes {
		err := notice.Each(x.answers[n.ID].notices, func(n *notice.Notice) error {
			if n.Table >= len(tables) || tables[n.Table] == nil { // the table was dropped from the feed, or will begin with a scan
				return nil
			}
			return add(tables[n.Table], n)
		})
		if err != nil {
			return nil, err
		}
	}
	return sliceutil.Map(all, func(c *changed) job {
		slices.SortFunc(c.rows, c.compare)
		c.rows = slices.CompactFunc(c.rows, func(a, b [][]byte) bool { return c.compare(a, b) == 0 })
		c.ranges = slices.DeleteFunc(c.ranges, func(r deletedRange) bool { return r.IsEmpty(c.table) })
		return c
	}), nil
}

// addRange adds a deleted range. A client that trims a log deletes ever wider ranges, of which only the widest must be read.
func (c *changed) addRange(r deletedRange) {
	covers := func(a, b deletedRange) bool {
		return a.listed == b.listed && row.CompareCuts(c.table, row.StartCut(a.Start), row.StartCut(b.Start)) <= 0 &&
			row.CompareCuts(c.table, row.EndCut(a.End), row.EndCut(b.End)) >= 0
	}
	if last := len(c.ranges) - 1; last >= 0 && covers(r, c.ranges[last]) {
		c.ranges[last] = r
	} else if last < 0 || !covers(c.ranges[last], r) {
		c.ranges = append(c.ranges, r)
	}
}

func (c *changed) where() string {
	if len(c.ranges) > 0 || len(c.rows) == 0 {
		return fmt.Sprintf("a row of the partition %s", envelope.KeyText(c.table, c.key, nil))
	}
	return fmt.Sprintf("the row %s", envelope.KeyText(c.table, c.key, c.rows[0]))
}

func (c *changed) compare(a, b [][]byte) int { return row.CompareClustering(c.table, a, b) }

// rowsPerRead is how many changed rows one read asks for.
const rowsPerRead = 256

func (c *changed) next(x *round) (*request.Read, ring.Token) {
	if len(c.ranges)+len(c.rows) == 0 && !c.static {
		return nil, c.token
	}
	rd := &request.Read{Table: c.table, Keys: [][]byte{c.key}}
	switch {
	case len(c.ranges) > 0:
		if rd.Slices = []row.Slice{c.ranges[0].Slice}; c.after != nil {
			rd.Slices[0].Start = row.Bound{Values: c.after}
		}
	case len(c.table.Clustering) > 0:
		rd.Slices = sliceutil.Append([]row.Slice{}, c.rows[:min(len(c.rows), rowsPerRead)], func(clustering [][]byte) row.Slice {
			at := row.Bound{Values: clustering, Inclusive: true}
			return row.Slice{Start: at, End: at}
		})
		if x.budget.single {
			rd.Slices = rd.Slices[:min(len(rd.Slices), 1)]
		}
	}
	return rd, c.token
}

var errNoProgress = errors.New("the replicas have answered with a part of a partition that has no row")

func (c *changed) take(x *round, rd *request.Read, a *answer.Answer) error {
	p := &answer.Partition{Key: c.key, Token: c.token, Deletion: row.Live, Whole: true}
	if len(a.Partitions) > 0 {
		p = &a.Partitions[0]
	}
	static, live, err := x.liveRows(rd, p)
	if err != nil {
		return err
	}
	if !p.Whole && p.Last() == nil {
		return errNoProgress
	}
	change := envelope.Change{Op: envelope.Updated, Table: c.table, Key: c.key}
	if len(c.ranges) > 0 {
		c.takeRange(x, change, p, live)
		return nil
	}
	times := newWriteTimes(c.table, p)
	if c.static {
		c.static = false
		x.emitRow(envelope.Change{Op: envelope.Updated, Table: c.table, Key: c.key, Static: true, Written: times.ofStatic()}, nil, static)
	}
	for asked := 0; asked < max(len(rd.Slices), 1) && len(c.rows) > 0 && (p.Whole || c.compare(c.rows[0], p.Last()) <= 0); asked++ {
		var r *row.Row
		if len(live) > 0 && c.compare(live[0].Clustering, c.rows[0]) == 0 {
			r, live = live[0], live[1:]
		}
		change.Written = times.of(c.rows[0])
		x.emitRow(change, c.rows[0], r)
		c.rows = c.rows[1:]
	}
	return nil
}

// takeRange handles a page of the first deleted range.
func (c *changed) takeRange(x *round, change envelope.Change, p *answer.Partition, live []*row.Row) {
	r, times := c.ranges[0], newWriteTimes(c.table, p)
	if !r.listed && c.after == nil {
		x.doubtUnlisted(c.table)
		x.emit(envelope.Change{Op: envelope.Range, Table: c.table, Key: c.key, Slice: r.Slice})
	}
	for i := 0; !r.listed && i < len(live); i++ {
		change.Written = times.of(live[i].Clustering)
		x.emitRow(change, nil, live[i])
	}
	c.after = p.Last()
	if rest := (row.Slice{Start: row.Bound{Values: c.after}, End: r.End}); p.Whole || rest.IsEmpty(c.table) {
		c.ranges, c.after = c.ranges[1:], nil
	}
}
