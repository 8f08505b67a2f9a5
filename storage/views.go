package storage

import (
	"cmp"
	"context"
	"errors"
	"log/slog"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/internal/materialized"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
)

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

// applyWithViews implements Apply for mutations of tables with materialized views. It locks their partitions, so that
// no other such write intervenes between reading the old rows and writing. Source:
// org.apache.cassandra.db.Keyspace.applyInternal, db.view.TableViews.
func (e *Engine) applyWithViews(ms []request.Mutation, kind writeKind) (Commit, error) {
	// View updates may be written ahead of the base rows, so check the write before deriving any update.
	if kind == newWrite {
		if err := e.Check(ms); err != nil {
			return Commit{}, err
		}
	} else if err := e.checkViewKeys(ms); err != nil {
		e.opts.Log.Warn(leftOutOfView, slog.String("table", ms[0].Table.Keyspace+"."+ms[0].Table.Name), slog.Any("reason", err))
	}
	commit, then, err := e.viewWrites.apply(ms)
	// Wait for the commit before sending updates to other nodes. Otherwise a power cut could undo the base write while a remote view keeps
	// its update.
	if err == nil && len(then) > 0 && commit.Wait() == nil {
		for _, f := range then {
			f()
		}
	}
	return commit, err
}

const leftOutOfView = "A row is left out of a materialized view, because a value is too long for the view's key"

// checkViewKeys returns an error if the mutations write a row whose key in a materialized view would be too long.
func (e *Engine) checkViewKeys(ms []request.Mutation) error {
	for i := range ms {
		m := &ms[i]
		// A view's key is built from bytes of the mutation, plus a few bytes for each column. So a mutation this small cannot produce a
		// key that is too long.
		if len(m.Key)+len(m.Data) < materialized.MaxKey/2 {
			continue
		}
		st := e.tables.Get(m.Table.ID)
		if st == nil {
			continue
		}
		base, now := st.Schema(), e.opts.now().Unix()
		for _, t := range base.Views {
			var r row.Row
			var tooLong error
			view := materialized.New(base, t, e.opts.Partitioner)
			err := m.EachRow(&r, func(clustering []byte) {
				if clustering != nil && tooLong == nil {
					tooLong = view.CheckKey(m.Key, &r, now)
				}
			})
			if err := cmp.Or(err, tooLong); err != nil {
				return err
			}
		}
	}
	return nil
}

// steady implements transfer.Host.Steady.
func (e *Engine) steady(st *table.Store, f func() error) error {
	e.change.Lock()
	defer e.change.Unlock()
	if !e.taking.Load() {
		return e.notTaking()
	}
	if len(st.Schema().Views) > 0 {
		defer e.viewWrites.lockAll()()
	}
	announced, err := e.notices.Announce(st.ID, notice.Missed)
	defer announced()
	if err != nil {
		return err
	}
	return f()
}

// BuildView fills a new view from the existing rows of its base table and returns when it is complete. Concurrent
// writes are safe: view updates have the same result in any order.
func (e *Engine) BuildView(ctx context.Context, view schema.UUID) error {
	for {
		if err := e.buildView(ctx, view); !errors.Is(err, table.ErrTruncated) {
			return err
		}
	}
}

func (e *Engine) buildView(ctx context.Context, view schema.UUID) error {
	into := e.tables.Get(view)
	if into == nil || into.Schema().View == nil {
		return ErrUnknownTable
	}
	st := e.tables.Get(into.Schema().View.Base)
	if st == nil {
		return ErrUnknownTable
	}
	e.change.Lock()
	truncations := st.Truncations()
	e.change.Unlock()
	layout := st.Current().Layout
	base := layout.Table
	views := []*materialized.View{materialized.New(base, into.Schema(), e.opts.Partitioner)}
	now := e.opts.now().Unix()
	it := e.reader.Walk(ctx, st, now)
	defer it.Close()
	d := deriver{viewHost: &e.views, now: now}
	d.views = views
	d.step = func(updates []request.Mutation, then []func()) error { // a truncation may have deleted the rows since they were read
		return e.unlessTruncated(st, truncations, func() error { return e.viewWrites.applyDerived(updates, then, nil) })
	}
	for warned := false; it.NextPartition(); {
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			if !warned {
				if err := views[0].CheckKey(it.Key(), r, now); err != nil {
					warned = true
					e.opts.Log.Warn(leftOutOfView, slog.String("table", base.Keyspace+"."+base.Name), slog.Any("reason", err))
				}
			}
			c := materialized.Change{Key: it.Key(), Layout: layout, After: r, Deleted: r.Deletion.Max(it.PartitionDeletion())}
			if err := d.row(it.Token(), c); err != nil {
				return err
			}
		}
		d.routePending(it.Token())
	}
	if err := it.Err(); err != nil {
		return err
	}
	return d.write()
}

// CompleteWrites begins to repeat the writes that the end of the previous run has interrupted. Call it after Replay and SetViewRouter.
func (e *Engine) CompleteWrites() {
	for _, w := range e.viewWrites.intents.Interrupted() {
		e.viewWrites.completeLater(w)
	}
}

// refusal returns the reason for which the engine refuses new writes, or nil.
func (e *Engine) refusal() error {
	if !e.taking.Load() {
		return e.notTaking()
	}
	if p := e.throttle.pressure.Load(); p != nil {
		return p.refuse
	}
	return nil
}

// truncated implements intent.Log.Truncated.
func (e *Engine) truncated(t *schema.Table) (uint64, bool) {
	st := e.tables.Serving(t)
	switch {
	case st == nil:
		return 0, false
	case e.manifest == nil:
		return uint64(st.Truncations()), true
	}
	return e.manifest.Entry(t.ID).Truncated, true
}
