package storage

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/internal/materialized"
	"github.com/helenusdb/helenus/storage/internal/memtable"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/reading"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// viewHost holds the parts of the engine that are needed to compute and write the updates of materialized views.
type viewHost struct {
	tables *table.Set
	reader *reading.Reader
	token  func([]byte) token.Token
	route  ViewRouter
	// apply writes view updates in a separate commit log record. It then runs the callbacks that the ViewRouter returned for those
	// updates.
	apply func(updates []request.Mutation, then []func()) error
}

// deriver computes view updates.
type deriver struct {
	viewHost

	now   int64
	local int64 // the local deletion time for tombstones
	// This list holds the table state that was read for each mutation. An entry is nil for a table without views.
	seen    []*table.State
	builder request.Builder
	changes []request.Mutation // view updates that the ViewRouter has not seen yet
	out     []request.Mutation
	bytes   int
	then    []func()
}

func (d *deriver) derive(ms []request.Mutation) error {
	for i := range ms {
		if d.seen[i] != nil {
			continue // handled with an earlier mutation of the same partition
		}
		st := d.tables.Serving(ms[i].Table)
		if st == nil {
			return unknownTable(ms[i].Table)
		}
		v := st.Acquire()
		if len(v.Layout.Table.Views) == 0 {
			v.Release()
			continue
		}
		same := []*request.Mutation{}
		for j := i; j < len(ms); j++ {
			if ms[j].Table.ID == st.ID && bytes.Equal(ms[j].Key, ms[i].Key) {
				d.seen[j] = v
				same = append(same, &ms[j])
			}
		}
		err := d.partition(st, v, same)
		v.Release()
		if err != nil {
			return err
		}
	}
	return nil
}

// This method computes the view updates for mutations that all change the same partition. st is the base table's store, and v is that
// store's state.
func (d *deriver) partition(st *table.Store, v *table.State, ms []*request.Mutation) error {
	t := v.Layout.Table
	over, wanted, err := touched(t, ms)
	if err != nil || len(wanted) == 0 {
		return err
	}
	written := memtable.New(t)
	for _, m := range ms {
		if err := written.Apply(m); err != nil {
			return err
		}
	}
	rd := request.Read{Table: t, Keys: [][]byte{ms[0].Key}, Slices: wanted, Now: d.now}
	stored := func() row.Source { return d.reader.Whole(&rd, st, v) }
	open := request.KeyBound{Open: true}
	ctx := context.Background()
	before := merge.Rows(ctx, v.Layout, stored())
	defer before.Close()
	after := merge.Rows(ctx, v.Layout, merge.Sources(v.Layout, []row.Source{written.SourceIn(request.KeyRange{Start: open, End: open}, wanted, nil), stored()}))
	defer after.Close()
	views := make([]*materialized.View, len(t.Views))
	for i, view := range t.Views {
		views[i] = materialized.New(t, view, d.token)
	}
	var was, is *row.Row
	if after.NextPartition() {
		over.partition = over.partition.Max(after.PartitionDeletion())
		is = after.NextRow()
	}
	if before.NextPartition() {
		was = before.NextRow()
	}
	for was != nil || is != nil {
		var order int // compares the next old row with the next new one
		switch {
		case is == nil:
			order = -1
		case was == nil:
			order = 1
		default:
			order = row.CompareClustering(t, was.Clustering, is.Clustering)
		}
		c := materialized.Change{Key: ms[0].Key, Now: d.now, Local: d.local}
		if order <= 0 {
			c.Before = was
		}
		if order >= 0 {
			c.After = is
		}
		d.row(views, c, over)
		if err := d.applyPending(ms[0].Token, maxDerived); err != nil {
			return err
		}
		if order <= 0 {
			was = before.NextRow()
		}
		if order >= 0 {
			is = after.NextRow()
		}
	}
	if err := errors.Join(before.Err(), after.Err()); err != nil {
		return err
	}
	return d.applyPending(ms[0].Token, 0)
}

// This method computes the view updates for a changed row, after finding the deletions that cover the row.
func (d *deriver) row(views []*materialized.View, c materialized.Change, over deletions) {
	c.Deleted = over.partition
	if c.After != nil {
		c.Deleted = c.Deleted.Max(c.After.Deletion)
	} else {
		c.Deleted = c.Deleted.Max(over.ranges.Covering(c.Before.Clustering))
	}
	n := len(d.changes)
	for _, v := range views {
		d.changes = v.Append(d.changes, &d.builder, &c)
	}
	for _, m := range d.changes[n:] {
		d.bytes += len(m.Key) + len(m.Data)
	}
}

// applyPending passes the collected view updates of a base partition to the ViewRouter. It does nothing unless the size of the updates, in
// bytes, exceeds the parameter "above". Normally the updates later share a commit log record with the write to the base table. If they are
// too large for that, applyPending writes them at once.
func (d *deriver) applyPending(base token.Token, above int) error {
	if d.bytes <= above || len(d.changes) == 0 {
		return nil
	}
	here, then := d.route(base, d.changes)
	if d.out = append(d.out, here...); then != nil {
		d.then = append(d.then, then)
	}
	if d.changes = nil; d.bytes < maxDerived {
		return nil
	}
	return d.write()
}

// write writes the updates collected so far.
func (d *deriver) write() error {
	err := d.apply(d.out, d.then)
	d.out, d.then, d.bytes = d.out[:0], nil, 0
	return err
}

// deletions holds the partition and range deletions in a set of mutations.
type deletions struct {
	partition row.Deletion
	ranges    *row.Ranges
}

// This function returns the deletions in the mutations, and the rows of the partition that the mutations may change. The rows are given
// either as one slice per row, in clustering order, or as one slice for the whole partition.
func touched(t *schema.Table, ms []*request.Mutation) (over deletions, wanted []row.Slice, err error) {
	over.partition = row.Live
	whole := false
	for _, m := range ms {
		c := m.Changes()
		for c.Next() {
			switch {
			case c.Static:
			case c.Row:
				r := row.Reader{B: c.Encoded}
				at := row.Bound{Values: r.Values(nil, len(t.Clustering)), Inclusive: true}
				wanted = append(wanted, row.Slice{Start: at, End: at})
			case c.Range:
				whole = true
				over.ranges = over.ranges.Add(t, row.RangeTombstone{Slice: c.Slice, Deletion: c.Deletion})
			default:
				whole = true
				over.partition = over.partition.Max(c.Deletion)
			}
		}
		if err := c.Err(); err != nil {
			return over, nil, err
		}
	}
	if whole || len(wanted) > 0 && len(t.Clustering) == 0 {
		return over, []row.Slice{row.All}, nil
	}
	compare := func(a, b row.Slice) int { return row.CompareClustering(t, a.Start.Values, b.Start.Values) }
	slices.SortFunc(wanted, compare)
	return over, slices.CompactFunc(wanted, func(a, b row.Slice) bool { return compare(a, b) == 0 }), nil
}

// maxDerived is the approximate limit, in bytes, for view updates that share a commit log record with the write to the base table. Any
// further updates are written first, in separate records. If the node stops between these records, the client has received no
// acknowledgement, and its retry of the write repairs the views.
const maxDerived = 1 << 20

// ViewRouter decides which nodes get the updates of materialized views. It receives the token of a base partition, and the view updates
// that follow from a write to that partition. It returns the updates to write on this node, in the same commit log record as the base
// write. It may also return a callback, which the engine runs once that record is as durable as commitlog_sync requires.
type ViewRouter func(base token.Token, changes []request.Mutation) (here []request.Mutation, then func())
