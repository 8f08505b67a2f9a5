package origin

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/row"
)

// Unstamped is the timestamp of a cell or row whose real one the origin cannot tell. Every later write wins over it.
const Unstamped = 1

// CounterHost is the id of the shard that holds the origin's total of a counter.
var CounterHost = schema.UUID{6: 0x10, 8: 0x80, 15: 1}

// shape is what has been learned about a table of the origin.
type shape struct {
	// unstamped holds the columns for which the origin has no WRITETIME and TTL.
	unstamped map[schema.ColumnID]bool
	// pageRows is the number of rows that fill a page.
	pageRows atomic.Int64
}

func (c *Cluster) shapeOf(ctx context.Context, t *schema.Table) (*shape, error) {
	if s, ok := c.tables.Load(t.ID); ok {
		return s.(*shape), nil
	}
	s := &shape{unstamped: map[schema.ColumnID]bool{}}
	s.pageRows.Store(firstPageRows)
	for _, col := range slices.Concat(t.Static, t.Regular) {
		if c.Major >= 5 || !col.Type.IsMultiCell() && !col.Type.IsCollection() {
			continue
		}
		// Only the later patches of older versions know the times of frozen collections.
		_, err := c.session().StatementMetadata(ctx, "SELECT writetime("+nameOf(col)+") FROM "+tableName(t), "")
		if _, refused := errors.AsType[*gocql.RequestErrInvalid](err); refused || col.Type.IsMultiCell() {
			s.unstamped[col.ID] = true
		} else if err != nil {
			return nil, err
		}
	}
	c.tables.Store(t.ID, s)
	return s, nil
}

// UnstampedColumns returns the columns whose cells come with the timestamp Unstamped and without their TTL.
func (c *Cluster) UnstampedColumns(ctx context.Context, t *schema.Table) (map[schema.ColumnID]bool, error) {
	s, err := c.shapeOf(ctx, t)
	if err != nil {
		return nil, err
	}
	return s.unstamped, nil
}

// FirstPlace is the time in the id of a copied list's first element: 2010, between all prepended and appended ones.
const FirstPlace = 1262304000 * 10_000_000

// ListID returns the id of a list element. place is its types.TimeuuidTicks, and salt tells it from an earlier element at that place.
func ListID(place int64, salt uint64) []byte {
	id := types.TimeuuidAt(place, salt>>2|1<<63)
	return id[:]
}

var errTimes = errors.New("the timestamps do not fit the value")

// stamp gives a cell the results of WRITETIME and TTL, which may be nil.
func stamp(c row.Cell, at, ttl []byte, now int64) row.Cell {
	if c.Timestamp, c.Local = Unstamped, row.NoLocal; len(at) == 8 {
		c.Timestamp = types.Int64(at)
	}
	if len(ttl) == 4 && types.Int32(ttl) > 0 {
		c.TTL = types.Int32(ttl)
		c.Local = now + int64(c.TTL)
	}
	return c
}

// appendCells appends the cells of a column's value. For a collection or user type, at and ttl are lists.
func appendCells(dst []row.Cell, col *schema.Column, v, at, ttl []byte, now int64) ([]row.Cell, error) {
	switch {
	case v == nil:
		return dst, nil
	case col.Type.Kind == types.Counter && len(v) == 8:
		v = row.AppendCounter(nil, CounterHost, now, types.Int64(v))
	}
	if !col.Type.IsMultiCell() {
		return append(dst, stamp(row.Cell{Column: col.ID, Value: v}, at, ttl, now)), nil
	}
	first := len(dst)
	dst, err := appendParts(dst, col, v)
	times, ttls := at[min(4, len(at)):], ttl[min(4, len(ttl)):] // after the counts they are like fields, which may be null
	for i := first; i < len(dst) && err == nil; i++ {
		var time, left []byte
		for more := at != nil; more && time == nil; { // a field without a value has no time
			time, times, more, _ = types.NextField(times)
			left, ttls, _, _ = types.NextField(ttls)
		}
		if at != nil && time == nil {
			return nil, errTimes
		}
		dst[i] = stamp(dst[i], time, left, now)
	}
	return dst, err
}

// appendParts appends a cell for each element or field.
func appendParts(dst []row.Cell, col *schema.Column, v []byte) ([]row.Cell, error) {
	t := col.Type
	for i := 0; t.Kind == types.UDT; i++ {
		field, tail, more, err := types.NextField(v)
		if err != nil || !more || i == len(t.Fields) {
			return dst, err
		}
		if v = tail; field != nil {
			dst = append(dst, row.Cell{Column: col.ID, Path: []byte{byte(i >> 8), byte(i)}, Value: field})
		}
	}
	elements, err := types.AllElements(v, len(t.Elems))
	for i := 0; err == nil && i < len(elements); i += len(t.Elems) {
		c := row.Cell{Column: col.ID, Path: elements[i], Value: []byte{}}
		switch t.Kind {
		case types.List: // a second copy of the row must give the same ids
			c.Path, c.Value = ListID(FirstPlace+int64(i), 0), elements[i]
		case types.Map:
			c.Value = elements[i+1]
		}
		dst = append(dst, c)
	}
	return dst, err
}

// GuessMarker returns the marker for a row, which CQL does not show. It lasts as long as the most lasting cell, and a row without
// cells gets the table's TTL. Its timestamp is Unstamped at most, so that the real marker of a mirrored INSERT replaces it.
func GuessMarker(t *schema.Table, cells []row.Cell, now int64) row.Liveness {
	if t.Counter {
		return row.NoLiveness
	}
	if len(cells) == 0 {
		cells = []row.Cell{stamp(row.Cell{}, nil, types.AppendInt32(nil, t.Options.DefaultTTL), now)}
	}
	l := row.Liveness{Timestamp: Unstamped}
	for i := range cells {
		c := &cells[i]
		if l.Timestamp = min(l.Timestamp, c.Timestamp); c.Local > l.Expiry {
			l.TTL, l.Expiry = c.TTL, c.Local
		}
	}
	return l
}
