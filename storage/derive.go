package storage

import (
	"bytes"
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/internal/materialized"
	"github.com/helenusdb/helenus/storage/reading"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

// viewHost holds the parts of the engine that are needed to compute the updates of materialized views.
type viewHost struct {
	tables   *table.Set
	reader   *reading.Reader
	opts     *Options
	hooks    *atomic.Pointer[Hooks]
	route    ViewRouter
	derivers sync.Pool
}

// basis describes a table as it was when the view updates of a write were derived. Flushes and compactions do not change it.
type basis struct {
	store *table.Store
	table *schema.Table
	// truncations counts the truncations of the table and of its views.
	truncations int64
}

func basisOf(stores *table.Stores, st *table.Store) basis {
	b := basis{store: st, truncations: st.Truncations(), table: st.Current().Layout.Table}
	for _, t := range b.table.Views {
		if view := stores.At(t.ID); view != nil {
			b.truncations += view.Truncations()
		}
	}
	return b
}

// deriver computes view updates.
type deriver struct {
	*viewHost
	// step writes view updates in a commit log record of their own. It then runs the callbacks that the ViewRouter returned for them.
	step func(updates []request.Mutation, then []func()) error
	// locked says that no other write can change the base rows until their updates are written.
	locked bool

	now   int64
	local int64 // the local deletion time for tombstones
	// bases has an entry for each table that the write changes.
	bases []basis
	deriverBuffers
	changes []request.Mutation // view updates that the ViewRouter has not seen yet
	out     []request.Mutation
	bytes   int // the size of changes and out
	derived int // the size of all updates so far
	then    []func()
}

// deriverBuffers holds what a pooled deriver keeps from one write to the next.
type deriverBuffers struct {
	written materialized.Write
	builder request.Builder
	change  materialized.Change
	// views holds the views of the table viewsOf.
	views   []*materialized.View
	viewsOf *schema.Table
}

// newDeriver returns a deriver from the pool. The caller may release it.
func (h *viewHost) newDeriver() *deriver {
	d, pooled := h.derivers.Get().(*deriver)
	if !pooled {
		d = new(deriver)
	}
	d.viewHost, d.now, d.local = h, h.opts.now().Unix(), h.opts.latest().Unix()
	return d
}

// release returns the deriver to the pool, unless its buffers are large. The pool must not keep memtables alive.
func (d *deriver) release() {
	const mostBytes = 16 << 10
	if h := d.viewHost; d.derived <= mostBytes && d.written.Clear() {
		d.change = materialized.Change{}
		*d = deriver{deriverBuffers: d.deriverBuffers}
		h.derivers.Put(d)
	}
}

// partitionRead holds the memory for the read of one partition.
type partitionRead struct {
	read    request.Read
	key     [1][]byte
	scratch row.Scratch
}

var partitionReads = sync.Pool{New: func() any { return new(partitionRead) }}

// withStored calls f with a source of all that a table stores in some slices of a partition.
func (h *viewHost) withStored(st *table.Store, v *table.State, key []byte, wanted []row.Slice, f func(*row.Scratch, row.Source)) {
	r := partitionReads.Get().(*partitionRead)
	r.key[0] = key
	r.read = request.Read{Table: v.Layout.Table, Keys: r.key[:], Slices: wanted, Scratch: &r.scratch}
	src := h.reader.Whole(&r.read, st, v)
	f(&r.scratch, src)
	src.Close()
	r.scratch.Reset()
	r.read, r.key[0] = request.Read{}, nil
	partitionReads.Put(r)
}

// derive computes the view updates of a write. Those that are not passed to deriver.step are left in deriver.out.
func (d *deriver) derive(ms []request.Mutation) error {
	if len(ms) > 1 {
		ms = slices.Clone(ms)
		slices.SortFunc(ms, func(a, b request.Mutation) int {
			return cmp.Or(bytes.Compare(a.Table.ID[:], b.Table.ID[:]), bytes.Compare(a.Key, b.Key))
		})
	}
	var base basis
	for len(ms) > 0 {
		if base.store == nil || base.store.ID != ms[0].Table.ID {
			st := d.tables.Serving(ms[0].Table)
			if st == nil {
				return unknownTable(ms[0].Table)
			}
			base = basisOf(d.tables.All(), st)
			if d.bases = append(d.bases, base); d.viewsOf != base.table {
				d.viewsOf = base.table
				d.views = sliceutil.Map(base.table.Views, func(t *schema.Table) *materialized.View { return materialized.New(base.table, t, d.opts.Partitioner) })
			}
		}
		n := 1
		for n < len(ms) && ms[n].Table.ID == base.store.ID && bytes.Equal(ms[n].Key, ms[0].Key) {
			n++
		}
		if len(d.views) > 0 {
			if err := d.partition(base.store, ms[:n]); err != nil {
				return err
			}
		}
		ms = ms[n:]
	}
	return nil
}

// partition computes the view updates for mutations that all change the same partition of a base table.
func (d *deriver) partition(st *table.Store, ms []request.Mutation) error {
	v := st.Acquire()
	defer v.Release()
	d.written.Reset(v.Layout)
	for i := range ms {
		if err := d.written.Add(&ms[i]); err != nil {
			return err
		}
	}
	wanted := d.written.Slices()
	if len(wanted) == 0 {
		return nil
	}
	key, tok := ms[0].Key, ms[0].Token
	purged := d.purgeMark(v.Layout.Table)
	var err error
	d.withStored(st, v, key, wanted, func(_ *row.Scratch, src row.Source) {
		stored := src.Next()
		if err = src.Err(); err != nil {
			return
		}
		err = d.written.Compare(stored, func(before, after *row.Row) error {
			return d.row(tok, materialized.Change{Key: key, Layout: v.Layout, Before: before, After: after, Deleted: after.Deletion, Purged: purged})
		})
	})
	if err != nil {
		return err
	}
	d.routePending(tok)
	return nil
}

// purgeMark calls the PurgeMark hook.
func (h *viewHost) purgeMark(base *schema.Table) int64 {
	if mark := h.hooks.Load().PurgeMark; mark != nil {
		return mark(base)
	}
	return row.NoTimestamp
}

// row computes the view updates for a row of the base partition with the given token. It writes the updates once they are too large to
// share a commit log record with the write to the base table.
func (d *deriver) row(base token.Token, c materialized.Change) error {
	c.Now, c.Local = d.now, d.local
	d.change = c
	for _, v := range d.views {
		n := len(d.changes)
		d.changes = v.Append(d.changes, &d.builder, &d.change)
		for _, m := range d.changes[n:] {
			if d.change.Tied {
				d.doubt(m.Table)
			}
			d.bytes += len(m.Key) + len(m.Data)
			d.derived += len(m.Key) + len(m.Data)
		}
		if d.bytes >= cmp.Or(d.opts.maxDerived, maxDerived) {
			d.routePending(base)
			if err := d.write(); err != nil {
				return err
			}
		}
	}
	return nil
}

// routePending passes the collected view updates of a base partition to the ViewRouter.
func (d *deriver) routePending(base token.Token) {
	here, then := d.route(base, d.changes)
	d.out, d.changes = append(d.out, d.withLeftovers(here, d.locked)...), nil
	if then != nil {
		d.then = append(d.then, then)
	}
}

// write writes the routed updates.
func (d *deriver) write() error {
	err := d.step(d.out, d.then)
	d.out, d.then, d.bytes = nil, nil, 0
	return err
}

// maxDerived is the approximate limit, in bytes, for the view updates in one commit log record.
const maxDerived = 1 << 20

// ViewRouter decides which nodes get the updates of materialized views. It receives the token of a base partition, and the view updates
// that follow from a write to that partition. It returns the updates to write on this node, in the same commit log record as the base
// write. It may also return a callback, which the engine runs once that record is as durable as commitlog_sync requires.
type ViewRouter func(base token.Token, changes []request.Mutation) (here []request.Mutation, then func())
