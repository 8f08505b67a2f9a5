package bulk

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"slices"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cql/types"
)

// rowOrder is the order in which a scan returns the rows of both tables of a Diff. It sorts places, which are a key followed by its token.
type rowOrder struct {
	*table
	token      *types.Type
	descending []bool
}

// planOrder returns the order that both tables share, or nil.
func (r *comparing) planOrder(ctx context.Context) (*rowOrder, error) {
	from, to := r.from.scanned, r.to.scanned
	if from.row.keys != to.row.keys || from.partition.keys != to.partition.keys || len(r.from.queries) != len(r.to.queries) ||
		from.session.Server.Partitioner != to.session.Server.Partitioner {
		return nil, nil
	}
	for i, d := range r.from.derived[:to.row.keys] {
		// The order of a Thrift class depends on the age of its table, which CQL does not tell.
		if d.from != i || to.columns[i].of.HasThriftClass() {
			return nil, nil
		}
	}
	ours, unread := from.descending(ctx)
	theirs, err := to.descending(ctx)
	if err = cmp.Or(unread, err); err != nil || !slices.Equal(ours, theirs) {
		return nil, err
	}
	return &rowOrder{to.table, to.specs[len(to.specs)-1].Type, ours}, nil
}

func (o *rowOrder) compare(a, b [][]byte) int {
	order := o.token.Compare(a[o.row.keys], b[o.row.keys])
	for i := 0; i < o.row.keys && order == 0; i++ {
		switch {
		case i < o.partition.keys:
			order = bytes.Compare(a[i], b[i])
		case a[i] == nil || b[i] == nil: // a partition with only static values
			order = cmp.Compare(rankOfNull(a[i]), rankOfNull(b[i]))
		case o.descending[i] && len(a[i]) > 0 && len(b[i]) > 0: // an empty value is first in both orders
			order = o.columns[i].of.Compare(b[i], a[i])
		default:
			order = o.columns[i].of.Compare(a[i], b[i])
		}
	}
	return order
}

func rankOfNull(v []byte) int {
	if v == nil {
		return 0
	}
	return 1
}

// cursor reads the rows of one side in a token range.
type cursor struct {
	*selection
	out    *unloadJob
	reader *tableio.Reader
	page   [][][]byte
	ended  bool
	// current is nil after the last row, and place is its place.
	current, place [][]byte
}

func (j *diffJob) newCursor(s *side, reader *tableio.Reader, query int) *cursor {
	reader.Query, reader.State = s.queries[query], nil
	return &cursor{selection: s.scanned, out: j.out, reader: reader}
}

// advance moves to the next row that meets the filter.
func (c *cursor) advance(ctx context.Context) error {
	for c.current = nil; c.current == nil && (len(c.page) > 0 || !c.ended); {
		if len(c.page) == 0 {
			res, release, err := c.reader.Next(ctx)
			if err != nil {
				return err
			}
			release() // the other side may need a turn for a large row too
			if err := cmp.Or(c.out.checkColumns(res, c.specs), c.out.limit.Wait(ctx, int64(len(res.Rows)))); err != nil {
				return err
			}
			c.page, c.ended = res.Rows, c.reader.State == nil
			continue
		}
		if row := c.page[0]; c.passes(row) {
			c.current, c.place = row, append(append(c.place[:0], row[:c.row.keys]...), row[len(row)-1])
		}
		c.page = c.page[1:]
	}
	return nil
}

// merge compares a token range of both tables. The state is the place of the last row that was compared.
func (j *diffJob) merge(ctx context.Context, query int, state []byte) error {
	var compared [][]byte
	if state != nil {
		if err := json.Unmarshal(state, &compared); err != nil {
			return err
		}
	}
	old, now := j.newCursor(&j.from, &j.out.reader, query), j.newCursor(&j.to, &j.other, query)
	err := cmp.Or(old.advance(ctx), now.advance(ctx))
	j.lines = nil
	for count := 1; err == nil && (old.current != nil || now.current != nil); count++ {
		next := j.order.first(old, now)
		place, key := next[0].place, next[0].current[:j.order.row.keys]
		isNew := compared == nil || j.order.compare(place, compared) > 0
		if isNew && (len(next) == 1 || !j.agree(old.current, now.current)) {
			err = j.confirm(ctx, key, key)
		}
		if err == nil && isNew && (count%pageRows == 0 || len(j.lines) >= lookupsAtOnce) {
			state, _ = json.Marshal(place) // it has only bytes
			err = j.emit(ctx, query, position{State: state})
		}
		for _, c := range next {
			err = cmp.Or(err, c.advance(ctx))
		}
	}
	if err != nil {
		return err
	}
	return j.emit(ctx, query, position{Done: true})
}

// emit passes the lines on to the file.
func (j *diffJob) emit(ctx context.Context, query int, reached position) error {
	if err := j.checkLines(ctx); err != nil {
		return err
	}
	lines := j.lines
	j.lines = nil
	return j.out.emit(query, lines, 0, reached)
}

// first returns the cursor whose row comes first, or both if their rows have the same key.
func (o *rowOrder) first(a, b *cursor) []*cursor {
	order := -1
	if a.current == nil {
		order = 1
	} else if b.current != nil {
		order = o.compare(a.place, b.place)
	}
	switch {
	case order < 0:
		return []*cursor{a}
	case order > 0:
		return []*cursor{b}
	}
	return []*cursor{a, b}
}
