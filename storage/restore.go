package storage

import (
	"context"
	"iter"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/table"
)

// Restore applies the writes in archived commit log segments, up to the given point in time. See archive.Restore. If "events" is nil, the
// restore knows nothing of truncations and of earlier restores.
func (e *Engine) Restore(ctx context.Context, goal archive.Point, events archive.Events, segments iter.Seq2[string, error]) (archive.RestoreStats, error) {
	if e.dir == "" {
		return archive.RestoreStats{}, folder.ErrNoFiles
	}
	return archive.Restore(ctx, restoreTarget(ctx, e, events), goal, segments)
}

// Rewind repeats the truncations that lie between the engine's data and a point in time. See archive.Rewind.
func (e *Engine) Rewind(ctx context.Context, goal archive.Point, events archive.Events, segments iter.Seq2[string, error]) error {
	if e.dir == "" {
		return folder.ErrNoFiles
	}
	return archive.Rewind(ctx, restoreTarget(ctx, e, events), goal, segments)
}

// Archives reports whether the engine copies its commit log to an archive.
func (e *Engine) Archives() bool { return e.opts.Archive != nil }

func restoreTarget(ctx context.Context, e *Engine, events archive.Events) archive.Target {
	definition := func(id schema.UUID) *schema.Table {
		if st := e.tables.Get(id); st != nil {
			return st.Schema()
		}
		return nil
	}
	to := archive.Target{
		FS: e.opts.FS, Dir: e.dir, Log: e.opts.Log, Table: definition, Tables: e.Tables(), Apply: e.applyMakingRoom, Flush: e.Flush,
		Admit: e.hooks.Load().admit, AcceptGaps: e.opts.RestoreDespiteGaps,
		Events: events, Snapshot: e.opts.RestoredFrom, OwnLog: e.log.Identity(), Newest: e.MaxTimestamp,
		CopiedIn: func(id schema.UUID) bool { return hasTable(e.copiedIn, id) },
		Truncate: func(id schema.UUID) error { return e.Truncate(id, nil) },
	}
	if e.archiver != nil { // the restore would take a segment that is still being copied into the same archive for a damaged one
		e.archiver.CatchUp(ctx, true)
	}
	return to
}

// Position returns the position of a snapshot of the given tables, which the caller must flush after this call. It returns nil if the
// commit log cannot be synced, because a crash could then give the same sequence numbers to other writes.
func (e *Engine) Position(tables []schema.UUID) *archive.Position {
	if e.log == nil {
		return nil
	}
	p := &archive.Position{Log: e.log.Identity(), Time: time.Now().UnixMicro(), Newest: map[schema.UUID]int64{}}
	p.Sequence = e.tables.FlushedUpTo(func() []*table.Store { return nil }) // the last record that has reached the memtables
	for _, id := range tables {
		p.Newest[id] = e.MaxTimestamp(id)
	}
	if e.log.Sync() != nil {
		return nil
	}
	return p
}
