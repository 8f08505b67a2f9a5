package tableops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/requests/migrationbar"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// rebuiltKept is how long the snapshot of a rebuilt view's old data is kept without auto_snapshot_ttl. It must expire, because no operator
// has asked for the rebuild.
const rebuiltKept = 10 * 24 * time.Hour

// EngineHooks returns the callbacks that the engine runs when it adds or removes SSTables.
func EngineHooks(opts HooksOptions) storage.Hooks {
	needs.All(opts)
	e, fixed := opts.Engine, opts.Settings.AtStart()
	h := storage.Hooks{Bringing: func(t *schema.Table) { // mark the views as unbuilt first, so that they are rebuilt even after a crash
		for _, v := range t.Views {
			opts.ViewRecords.VoidView(v.ID)
		}
		if err := errors.Join(opts.Gaps.Spare(t.ID), opts.Events.Note(tableevents.Imported, opts.Events.Mark(), t.ID)); err != nil {
			opts.Log.Warn("Cannot record an import", slog.Any("reason", err))
		}
	}}
	h.Losing, h.Replicated = opts.Salvager.Losing, opts.Salvager.Replicated
	h.Mounted, h.HasPeers = opts.Mounted, opts.Cluster.HasPeers
	h.Admit = func(t *schema.Table) error {
		if err := cmp.Or(migrationbar.RefuseImport(opts.Cluster.Metadata(), t.Keyspace), opts.Cluster.RefuseWhileMoving(t)); err != nil {
			return err
		}
		return opts.Gaps.Spare(t.ID)
	}
	h.Flushed = func(t *schema.Table, f *table.File) {
		if b := t.Options.IncrementalBackups; b != nil && !*b || opts.Settings.Get(tuning.IncrementalBackups) == 0 {
			return
		}
		if err := e.Snapshots().Backup(f); err != nil {
			opts.Log.Error("Incremental backup", slog.String("keyspace", t.Keyspace), slog.String("table", t.Name), slog.String("error", err.Error()))
		}
	}
	if ttl := fixed.Duration(tuning.AutoSnapshotTTL); fixed.On(tuning.AutoSnapshot) {
		allowed := func(t *schema.Table) bool { return t.Options.AllowAutoSnapshot == nil || *t.Options.AllowAutoSnapshot }
		h.FlushBeforeDiscard = func(t *schema.Table, _ bool) bool { return allowed(t) }
		h.Discard = func(t *schema.Table, files []*table.File, dropped bool) error {
			// Deviation: an empty table gets no snapshot.
			if !allowed(t) || len(files) == 0 {
				return nil
			}
			options := opts.Store.SnapshotOptions(ttl)
			kind := "truncated"
			if dropped {
				kind = "dropped"
			}
			tag := e.Snapshots().AutomaticTag(kind, t, options.Now)
			err := e.Snapshots().TakeFiles(context.Background(), tag, options, t, files)
			if !dropped && vfs.IsFull(err) {
				return fmt.Errorf("the automatic snapshot has no room: %w. To do without it: ALTER TABLE %s.%s WITH allow_auto_snapshot = false", err, t.Keyspace, t.Name)
			}
			return err
		}
		h.Rebuilt = func(view *schema.Table, old []*table.File) error {
			if !allowed(view) || len(old) == 0 {
				return nil
			}
			options := opts.Store.SnapshotOptions(cmp.Or(ttl, rebuiltKept))
			tag := e.Snapshots().AutomaticTag("rebuilt", view, options.Now)
			return e.Snapshots().TakeFiles(context.Background(), tag, options, view, old)
		}
		h.SaveDropped = func(name, dir string, sstables []sstable.Descriptor) error {
			options := opts.Store.SnapshotOptions(ttl)
			return e.Snapshots().TakeUnopened(fmt.Sprintf("dropped-%d-%s", options.Now.UnixMilli(), name), options, dir, sstables)
		}
	}
	return h
}
