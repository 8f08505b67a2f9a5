package cluster

import (
	"context"
	"iter"
	"log/slog"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage"
)

// RestoreLog restores archived segments of a commit log, as storage.Engine.Restore does. No client is let in before it returns.
func (n *Node) RestoreLog(ctx context.Context, until int64, segments iter.Seq2[string, error]) (storage.RestoreStats, error) {
	return n.engine.Restore(ctx, until, segments)
}

// Import implements admin.Node. An error in one directory does not stop the others.
func (n *Node) Import(ctx context.Context, i admin.Import, t *schema.Table) (admin.ImportResult, error) {
	var r admin.ImportResult
	if i.Refresh {
		var err error
		if r.Imported, err = n.engine.Refresh(ctx, t.ID); err == nil && r.Imported > 0 {
			err = n.refillViews(ctx, t)
		}
		return r, err
	}
	o := storage.ImportOptions{KeepLevel: i.KeepLevel, KeepRepaired: i.KeepRepaired, NoVerify: i.NoVerify && !i.Extended, Copy: i.Copy}
	for _, dir := range i.Directories {
		if info, err := n.opts.FS.Stat(dir); err != nil || !info.Dir {
			return r, admin.Refused("Directory %s does not exist", dir)
		}
	}
	for _, dir := range i.Directories {
		count, err := n.engine.ImportFolder(ctx, t.ID, n.disks.Logical(dir), o)
		r.Imported += count
		log := n.opts.Log.With(slog.String("keyspace", t.Keyspace), slog.String("table", t.Name), slog.String("directory", dir))
		switch {
		case err != nil:
			log.Error("Import", slog.String("error", err.Error()))
			if r.Failed == nil {
				r.Failed = map[string]string{}
			}
			r.Failed[dir] = err.Error()
		case count == 0:
			log.Info("No new SSTables were found")
		default:
			log.Info("Imported", slog.Int("sstables", count))
		}
	}
	if r.Imported == 0 {
		return r, nil
	}
	return r, n.refillViews(ctx, t)
}

// refillViews rebuilds a table's materialized views after an import, whose rows bypass the write path.
func (n *Node) refillViews(ctx context.Context, t *schema.Table) error {
	for _, v := range t.Views {
		if err := n.engine.BuildView(ctx, v.ID); err != nil {
			return err
		}
		n.noteView(v.ID, true)
	}
	return nil
}
