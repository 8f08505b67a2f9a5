package storage

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/materialized"
	"github.com/helenusdb/helenus/storage/memtable"
	"github.com/helenusdb/helenus/storage/merge"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// ViewRouter decides where updates of materialized views go. changes are the updates that follow from a change in the
// base partition with token base. It returns the updates to write on this node, in the same record as the base change,
// and a function, possibly nil, to call when that write is as durable as commitlog_sync asks.
type ViewRouter func(base token.Token, changes []request.Mutation) (here []request.Mutation, then func())

// SetViewRouter replaces the router. Without one, all view updates are written on this node.
func (e *Engine) SetViewRouter(r ViewRouter) { e.router.Store(&r) }

// HasViews reports whether there is any materialized view. Writes may then have to read first.
func (e *Engine) HasViews() bool { return e.viewed.Load() }

// route calls the router, if there is one.
func (e *Engine) route(base token.Token, changes []request.Mutation) ([]request.Mutation, func()) {
	if r := e.router.Load(); r != nil && len(changes) > 0 {
		return (*r)(base, changes)
	}
	return changes, nil
}

// maxDerived is roughly the size, in bytes, of the view updates that one record holds besides the base change. Updates
// beyond it are written in earlier records. If the node stops in between, the base change was not acknowledged, and
// repeating it repairs the views.
const maxDerived = 1 << 20

// applyWithViews implements Apply for mutations of tables with materialized views. It locks their partitions, so that
// no other such write intervenes between reading the old rows and writing. Source:
// org.apache.cassandra.db.Keyspace.applyInternal, db.view.TableViews.
func (e *Engine) applyWithViews(ms []request.Mutation) (Commit, error) {
	var (
		d      deriver
		commit Commit
		err    error
	)
	func() {
		defer e.lockBases(ms)()
		// It goes again if the table was truncated, or a view created or dropped. It may also have been a flush, which is harmless.
		for again := true; again; {
			d = deriver{engine: e, now: e.now().Unix(), local: e.latest().Unix(), seen: make([]*readState, len(ms))}
			if err = d.derive(ms); err != nil {
				return
			}
			commit, again, err = e.apply(append(slices.Clip(ms), d.out...), viewCheck{seen: d.seen})
		}
	}()
	// A power cut may take the write back until its sync, and a view on another node would keep its part.
	if err == nil && len(d.then) > 0 && commit.Wait() == nil {
		for _, f := range d.then {
			f()
		}
	}
	return commit, err
}

// lockBases locks the base partitions that have views.
func (e *Engine) lockBases(ms []request.Mutation) (unlock func()) {
	stripes := make([]int, 0, 4)
	for i := range ms {
		if st := e.store(ms[i].Table.ID); st != nil && len(st.table.Load().Views) > 0 {
			stripes = append(stripes, e.stripe(ms[i].Table, ms[i].Key)%len(e.bases))
		}
	}
	return lockInOrder(e.bases[:], stripes)
}

// deriver computes view updates.
type deriver struct {
	engine  *Engine
	now     int64
	local   int64        // the time of tombstones
	seen    []*readState // read state of each mutation's table; nil for a table without views
	builder request.Builder
	changes []request.Mutation // not routed yet
	out     []request.Mutation
	bytes   int
	then    []func()
	// base is set for a build, which reads an older state of that store. It has had so many truncations then.
	base        *store
	truncations int64
}

func (d *deriver) derive(ms []request.Mutation) error {
	for i := range ms {
		if d.seen[i] != nil {
			continue // handled with an earlier mutation of the same partition
		}
		st := d.engine.store(ms[i].Table.ID)
		if st == nil {
			return unknownTable(ms[i].Table)
		}
		v := st.acquire()
		if len(v.layout.Table.Views) == 0 {
			v.release()
			continue
		}
		same := []*request.Mutation{}
		for j := i; j < len(ms); j++ {
			if ms[j].Table.ID == st.id && bytes.Equal(ms[j].Key, ms[i].Key) {
				d.seen[j] = v
				same = append(same, &ms[j])
			}
		}
		err := d.partition(st, v, same)
		v.release()
		if err != nil {
			return err
		}
	}
	return nil
}

// partition computes the view updates for mutations of one partition of st, which is in state v.
func (d *deriver) partition(st *store, v *readState, ms []*request.Mutation) error {
	e, t := d.engine, v.layout.Table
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
	stored := func() row.Source {
		by := e.lookups(&rd, st, v)
		by.whole = true
		return by
	}
	open := request.KeyBound{Open: true}
	ctx := context.Background()
	before := merge.Rows(ctx, v.layout, stored())
	defer before.Close()
	after := merge.Rows(ctx, v.layout, merge.Sources(v.layout, []row.Source{written.SourceIn(request.KeyRange{Start: open, End: open}, wanted, nil), stored()}))
	defer after.Close()
	views := make([]*materialized.View, len(t.Views))
	for i, view := range t.Views {
		views[i] = materialized.New(t, view, e.opts.Partitioner.Token)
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
		if err := d.row(views, c, over); err != nil {
			return err
		}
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

// row computes the view updates for a changed row, after finding the deletions that cover it.
func (d *deriver) row(views []*materialized.View, c materialized.Change, over deletions) error {
	c.Deleted = over.partition
	if c.After != nil {
		c.Deleted = c.Deleted.Max(c.After.Deletion)
	} else {
		c.Deleted = c.Deleted.Max(over.ranges.Covering(c.Before.Clustering))
	}
	n := len(d.changes)
	for _, v := range views {
		var err error
		if d.changes, err = v.Append(d.changes, &d.builder, &c); err != nil {
			return err
		}
	}
	for _, m := range d.changes[n:] {
		d.bytes += len(m.Key) + len(m.Data)
	}
	return nil
}

// applyPending routes the collected updates of a base partition if they exceed above bytes, and writes them if they are too
// large for one record.
func (d *deriver) applyPending(base token.Token, above int) error {
	if d.bytes <= above || len(d.changes) == 0 {
		return nil
	}
	here, then := d.engine.route(base, d.changes)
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
	if d.base != nil {
		d.engine.change.Lock()
		defer d.engine.change.Unlock()
		if d.base.truncations.Load() != d.truncations {
			return ErrTruncated
		}
	}
	_, _, err := d.engine.apply(d.out, viewCheck{})
	for _, f := range d.then {
		f()
	}
	d.out, d.then, d.bytes = d.out[:0], nil, 0
	return err
}

// deletions holds the partition and range deletions in a set of mutations.
type deletions struct {
	partition row.Deletion
	ranges    *row.Ranges
}

// touched returns which rows of a partition the mutations may change: single rows in order, or the whole partition.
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

// BuildView fills a new view from the existing rows of its base table and returns when it is complete. Concurrent
// writes are safe: view updates have the same result in any order.
func (e *Engine) BuildView(ctx context.Context, view schema.UUID) error {
	for {
		if err := e.buildView(ctx, view); !errors.Is(err, ErrTruncated) {
			return err
		}
	}
}

func (e *Engine) buildView(ctx context.Context, view schema.UUID) error {
	into := e.store(view)
	if into == nil || into.table.Load().View == nil {
		return ErrUnknownTable
	}
	st := e.store(into.table.Load().View.Base)
	if st == nil {
		return ErrUnknownTable
	}
	e.change.Lock()
	v, truncations := st.acquire(), st.truncations.Load()
	e.change.Unlock()
	defer v.release()
	base := st.table.Load()
	views := []*materialized.View{materialized.New(base, into.table.Load(), e.opts.Partitioner.Token)}
	open := request.KeyBound{Open: true}
	rd := request.Read{Table: base, Range: request.KeyRange{Start: open, End: open}, Now: e.now().Unix()}
	it := e.readFrom(ctx, &rd, st, v)
	defer it.Close()
	d := deriver{engine: e, now: rd.Now, base: st, truncations: truncations}
	for it.NextPartition() {
		over := deletions{partition: it.PartitionDeletion()}
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			if err := d.row(views, materialized.Change{Key: it.Key(), After: r, Now: rd.Now}, over); err != nil {
				return err
			}
			if err := d.applyPending(it.Token(), maxDerived); err != nil {
				return err
			}
		}
		if err := d.applyPending(it.Token(), 0); err != nil {
			return err
		}
	}
	if err := it.Err(); err != nil {
		return err
	}
	return d.write()
}
