package storage

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/viewdiff"
)

// This file has what a node needs to compare a materialized view with its base table, and to replace the data of a view that differs.

// viewStores returns the stores of a view and of its base table.
func (e *Engine) viewStores(id schema.UUID) (base, view *table.Store, err error) {
	if view = e.tables.Get(id); view != nil && view.Schema().View != nil {
		base = e.tables.Get(view.Schema().View.Base)
	}
	if base == nil {
		return nil, nil, ErrUnknownTable
	}
	return base, view, nil
}

// SnapshotView flushes a view together with its base table, and keeps their SSTables until the snapshot is released. The snapshot of an
// in-memory engine also shows later writes. The time is in Unix seconds.
func (e *Engine) SnapshotView(ctx context.Context, id schema.UUID, ranges token.Ranges, now int64) (*viewdiff.Snapshot, error) {
	base, view, err := e.viewStores(id)
	if err == nil {
		err = e.Flush(ctx, base.ID, id)
	}
	if err != nil {
		return nil, err
	}
	acquire := (*table.Store).AcquireFlushed
	if !e.HasFiles() {
		acquire = (*table.Store).Acquire
	}
	ofBase, ofView := acquire(base), acquire(view)
	return &viewdiff.Snapshot{
		Pair: viewdiff.NewPair(ofBase.Layout.Table, ofView.Layout.Table, e.opts.Partitioner), Ranges: ranges, Now: now, Pace: e.opts.Scheduler.Background(),
		Read: func(ctx context.Context, r *request.Read) row.Iterator {
			if r.Table.ID == id {
				return e.reader.ReadState(ctx, r, view, ofView)
			}
			return e.reader.ReadState(ctx, r, base, ofBase)
		},
		Release: func() {
			ofBase.Release()
			ofView.Release()
		},
	}, nil
}

// AwaitViewWrites waits for the running writes to tables with views. It reports whether no interrupted write is left, which may have
// changed a view and not yet its base table.
func (e *Engine) AwaitViewWrites() (complete bool) {
	for i := range e.viewWrites.bases {
		lockInOrder(e.viewWrites.bases[:], []int{i})()
	}
	return len(e.viewWrites.intents.Interrupted()) == 0
}

var errViewInMemory = errors.New("a node without files cannot rebuild a view in place: drop the view and create it again")

// ReplaceView discards all that a view has now, once the callback has written its rows again. Until then, reads see both the old and the
// new data, and no compaction mixes them. So wrong data vanish whatever their timestamps, and no right row is ever missing. After an error
// or a crash, the old data are still there.
//
// The callback's context ends if another operation needs the view's SSTables. The callback must not build the view before the writes that
// were running at its start have ended (see AwaitViewWrites), because their updates may be among the old data.
func (e *Engine) ReplaceView(ctx context.Context, id schema.UUID, fill func(context.Context) error) error {
	_, st, err := e.viewStores(id)
	if err != nil {
		return err
	}
	if !e.HasFiles() {
		return errViewInMemory
	}
	if err := e.Flush(ctx, id); err != nil {
		return err
	}
	// Supersede would begin again after it has given way, and would then count the new rows among the old ones.
	once, stop := context.WithCancel(ctx)
	defer stop()
	var failed error
	begun := false
	err = e.compactions.Supersede(once, id, func(ctx context.Context, job *compaction.Refill) error {
		if begun {
			return compaction.ErrStopped
		}
		begun = true
		if failed = e.refillView(ctx, st, job, fill); failed == nil {
			return nil
		}
		stop()
		return fmt.Errorf("%w: %w", compaction.ErrStopped, failed)
	})
	if failed != nil {
		return failed
	}
	return err
}

// refillView does the work of ReplaceView while the view's old SSTables are claimed.
func (e *Engine) refillView(ctx context.Context, st *table.Store, job *compaction.Refill, fill func(context.Context) error) error {
	old := st.AcquireFlushed()
	defer old.Release()
	if err := job.Need(sliceutil.Sum(old.Files(), (*table.File).Size)); err != nil {
		return err
	}
	if err := fill(ctx); err != nil {
		return err
	}
	if err := e.Flush(ctx, st.ID); err != nil {
		return err
	}
	if rebuilt := e.hooks.Load().Rebuilt; rebuilt != nil {
		live := st.Acquire()
		defer live.Release()
		oldFiles := old.Files()
		return rebuilt(st.Schema(), sliceutil.Filter(live.Files(), func(f *table.File) bool { return slices.Contains(oldFiles, f) }))
	}
	return nil
}
