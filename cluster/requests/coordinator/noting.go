package coordinator

import (
	"context"
	"fmt"

	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/storage/answer"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Noting wraps a replica so that it emits trace events, with Cassandra's texts.
func Noting(r Replica, note func(activity string)) Replica { return &noting{r, note} }

type noting struct {
	Replica
	note func(activity string)
}

// Apply implements Replica.
func (n *noting) Apply(ms []request.Mutation) (unsynced.Sync, error) {
	n.note("Appending to commitlog")
	defer n.written(ms)
	return n.Replica.Apply(ms)
}

// ApplyDecided implements Replica.
func (n *noting) ApplyDecided(kind stuck.Kind, ms []request.Mutation) (unsynced.Sync, error) {
	n.note("Appending to commitlog")
	defer n.written(ms)
	return n.Replica.ApplyDecided(kind, ms)
}

// Agree implements Replica.
func (n *noting) Agree(t *schema.Table, key []byte, choose func() int64, decide func(ballot int64) ([]request.Mutation, error)) error {
	var ms []request.Mutation
	err := n.Replica.Agree(t, key, choose, func(ballot int64) (_ []request.Mutation, err error) {
		if ms, err = decide(ballot); len(ms) > 0 {
			n.note("Appending to commitlog")
		}
		return ms, err
	})
	n.written(ms)
	return err
}

func (n *noting) written(ms []request.Mutation) {
	for i := range ms {
		n.note(fmt.Sprintf("Adding to %s memtable", ms[i].Table.Name))
	}
}

// reading emits the trace event for a read.
func (n *noting) reading(rd *request.Read) {
	index := rd.Index
	for i := 0; i < len(rd.Filter) && index == nil; i++ {
		index = rd.Filter[i].IndexOf(rd.Table)
	}
	switch {
	case index != nil:
		n.note(fmt.Sprintf("Executing read on %s.%s using index %s", rd.Table.Keyspace, rd.Table.Name, index.Name))
	case rd.Keys != nil:
		n.note("Executing single-partition query on " + rd.Table.Name)
	default:
		n.note("Executing seq scan on " + rd.Table.Name)
	}
}

// Read implements Replica.
func (n *noting) Read(ctx context.Context, rd *request.Read) (row.Iterator, error) {
	n.reading(rd)
	it, err := n.Replica.Read(ctx, rd)
	if err != nil {
		return nil, err
	}
	return &counting{Iterator: it, n: n, now: rd.Now}, nil
}

// Answer implements Replica.
func (n *noting) Answer(ctx context.Context, dst []byte, rd *request.Read) ([]byte, error) {
	n.reading(rd)
	at := len(dst)
	dst, err := n.Replica.Answer(ctx, dst, rd)
	if err != nil {
		return dst, err
	}
	if a, err := answer.Decode(dst[at:], rd.Table); err == nil { // the caller reports decoding errors
		c := counting{n: n, now: rd.Now}
		for i := range a.Partitions {
			for _, u := range a.Partitions[i].Items {
				c.count(u.Row)
			}
		}
		c.tell()
	}
	return dst, nil
}

// This iterator counts the live rows and tombstones that it reads, for a trace event.
type counting struct {
	row.Iterator
	n                *noting
	now              int64
	live, tombstones int
	told             bool
}

// This method counts a row as live or as a tombstone, and counts the row's dead cells. A nil row stands for the marker of a range
// deletion.
func (c *counting) count(r *row.Row) {
	if r == nil {
		c.tombstones++
		return
	}
	if r.IsLive(c.now) {
		c.live++
	} else {
		c.tombstones++
	}
	for i := range r.Cells {
		if !r.Cells[i].IsLive(c.now) {
			c.tombstones++
		}
	}
}

func (c *counting) tell() {
	if !c.told {
		c.told = true
		c.n.note(fmt.Sprintf("Read %d live rows and %d tombstone cells", c.live, c.tombstones))
	}
}

// NextRow implements row.Iterator.
func (c *counting) NextRow() *row.Row {
	r := c.Iterator.NextRow()
	if r != nil {
		c.count(r)
	}
	return r
}

// Close implements row.Iterator.
func (c *counting) Close() {
	c.Iterator.Close()
	c.tell()
}
