package simring

import (
	"math"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/testutil/simulator"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Content is what a row holds: nothing when it was deleted or is expired.
type Content struct {
	Value   int
	Expires int64 // the second at which the row expires; 0 for never
}

// Change is the effect of a write on one row.
type Change struct {
	Content
	acked time.Duration // math.MaxInt64 unless the write was acknowledged
}

// at returns what the row holds at a time in seconds.
func (c *Change) at(now int64) Content {
	if c.Expires != 0 && c.Expires <= now {
		return Content{}
	}
	return c.Content
}

// Partition is a partition of rows and what was done to them, in the order of the timestamps.
type Partition struct {
	Key    []byte
	Micros int64 // the last timestamp
	Rows   [RowsEach][]*Change
}

// These are the number of rows in each partition, and the number of partitions.
const (
	RowsEach      = 30
	PartitionsAll = 6
)

// Change inserts a row, or deletes one, some, or all of a partition.
func (n *Node) Change(p *Partition, cl cql.Consistency, got *Tally) {
	w := n.Ring.World
	random, now := w.Rand(), w.Now()
	p.Micros = max(p.Micros+1, now.UnixMicro())
	at := p.Micros
	gone := row.Deletion{Timestamp: at, Local: now.Unix()}
	var b request.Builder
	b.Reset(n.Ring.Table, p.Key, token.Murmur3{}.Token(p.Key))
	first := random.IntN(RowsEach)
	last := first
	c := Change{acked: math.MaxInt64}
	switch kind := random.IntN(20); {
	case kind == 0:
		b.DeletePartition(gone)
		first, last = 0, RowsEach-1
	case kind < 3:
		last = min(first+random.IntN(8), RowsEach-1)
		b.DeleteRange(row.Slice{
			Start: row.Bound{Values: [][]byte{IntBytes(first)}, Inclusive: true}, End: row.Bound{Values: [][]byte{IntBytes(last)}, Inclusive: true},
		}, gone)
	case kind < 6:
		b.Row([][]byte{IntBytes(first)})
		b.DeleteRow(gone)
	default:
		c.Value = 1 + random.IntN(3) // so that the same is often written again
		cell := row.Cell{Column: 3, Value: IntBytes(c.Value), Timestamp: at, Local: row.NoLocal}
		if kind < 12 {
			cell.TTL = int32(1 + random.IntN(5))
			cell.Local = now.Unix() + int64(cell.TTL)
			c.Expires = cell.Local
		}
		b.Row([][]byte{IntBytes(first)})
		b.Cell(cell)
	}
	for i := first; i <= last; i++ {
		p.Rows[i] = append(p.Rows[i], &c)
	}
	n.Coord.StartWrite(n.Ring.Placement, []request.Mutation{b.Mutation()}, cl, cql.WriteSimple, func(err error) {
		w.Note("change %x %d-%d to %d, expires %d: %v", p.Key, first, last, c.Value, c.Expires, err)
		if err != nil {
			got.Failed++
			return
		}
		got.Writes++
		c.acked = w.Now().Sub(simulator.Start)
	})
}

// Possible reports whether may accepts a state of the row that the read could have seen: that after the last
// acknowledged change before the read, or after a later change.
func Possible(changes []*Change, may func(Content) bool, began time.Duration, from, to int64) bool {
	for _, c := range slices.Backward(changes) {
		if may(c.at(from)) || may(c.at(to)) {
			return true
		}
		if c.acked < began {
			return false
		}
	}
	return may(Content{})
}
