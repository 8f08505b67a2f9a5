package build

import (
	"errors"
	"log/slog"

	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/storage/index/sai"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// update makes the index file of an SSTable fit the table's indexes.
func (ix *Indexer) update(f *table.File, how updating) error {
	return f.UpdateIndexes(func() error { return ix.updateLocked(f, how) })
}

func (ix *Indexer) updateLocked(f *table.File, how updating) error {
	v := f.Store().Current()
	if len(v.Attached) == 0 {
		return f.RemoveIndexes()
	}
	space := ix.opts.MemtableSpace
	b := &sai.Build{
		Table: v.Layout.Table, Indexes: v.Attached, Old: f.Indexes(),
		Memory: int(min(max(space/16, 64<<10), 64<<20)), GraphMemory: int(min(max(space/2, 1<<20), 1<<30)),
	}
	if how.anew || b.Old.Damage() != nil {
		ix.forsake(b)
	}
	if !b.Old.HasOnly(b.Indexes) || b.Old.Outdated() {
		if err := ix.writeIndexes(f, b, how); err != nil {
			return err
		}
	}
	b.Old = f.Indexes()
	_, waiting := b.Old.Graphs()
	if waiting == 0 || !how.graphs {
		return nil
	}
	job := ix.begin(f, int64(waiting), "vectors", how)
	defer job.end()
	if err := job.awaitTurn(); err != nil {
		return err
	}
	defer func() { <-ix.graphing }()
	b.Step = job.step
	return f.ReplaceIndexes(b.WriteGraphs)
}

// forsake makes a build start from scratch, instead of copying indexes from the SSTable's previous index file.
func (ix *Indexer) forsake(b *sai.Build) {
	if err := b.Old.Damage(); err != nil {
		ix.bg.Log.WarnContext(event.Strikes(event.Indexes, err), "The index file of an SSTable is built again", slog.Any("reason", err))
	}
	b.Old = nil
}

func (ix *Indexer) writeIndexes(f *table.File, b *sai.Build, how updating) (err error) {
	projection, err := f.Reader().Project(b.Table)
	if err != nil {
		return err
	}
	if b.Of, err = f.Reader().Identity(); err != nil {
		return err
	}
	job := ix.begin(f, max(f.Reader().Statistics().Stats.Rows, 1), "rows", how)
	defer job.end()
	b.Rows, b.Step = func() row.Source { return projection.Stream(sstable.All()) }, job.step
	if err = f.ReplaceIndexes(b.Write); b.Old != nil && (errors.Is(err, sai.ErrRenumbered) || errors.Is(err, sai.ErrUnusable)) {
		ix.forsake(b)
		err = f.ReplaceIndexes(b.Write)
	}
	return err
}
