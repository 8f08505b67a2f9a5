package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"path"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/internal/tableevents"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/pulse"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// SnapshotOptions say which snapshots and backups a node makes by itself.
type SnapshotOptions struct {
	// Auto stands for the setting auto_snapshot: the node takes a snapshot when a table is truncated or dropped.
	Auto bool
	// AutoTTL stands for the setting auto_snapshot_ttl: an automatic snapshot expires after this time. The value 0 means never.
	AutoTTL time.Duration
}

// engineHooks returns the callbacks that the engine runs when it adds or removes SSTables.
func (ops *tableOps) engineHooks(e *storage.Engine) storage.Hooks {
	o := ops.opts.Snapshots
	h := storage.Hooks{Bringing: func(t *schema.Table) { // mark the views as unbuilt first, so that they are rebuilt even after a crash
		for _, v := range t.Views {
			ops.views.voidView(e, v.ID)
		}
		if err := errors.Join(ops.gaps.Spare(t.ID), ops.events.Note(tableevents.Imported, ops.events.Mark(), t.ID)); err != nil {
			ops.opts.Log.Warn("Cannot record an import", slog.Any("reason", err))
		}
	}}
	h.Losing, h.Replicated = ops.refills.salvager.losing, ops.refills.salvager.replicated
	h.Mounted, h.HasPeers = ops.disks.mounted, ops.HasPeers
	h.Admit = func(t *schema.Table) error {
		if err := cmp.Or(refuseImport(ops.metadata(), t.Keyspace), ops.members.refuseWhileMoving(t)); err != nil {
			return err
		}
		return ops.gaps.Spare(t.ID)
	}
	h.Flushed = func(t *schema.Table, f *table.File) {
		if b := t.Options.IncrementalBackups; b != nil && !*b || ops.settings.Get(tuning.IncrementalBackups) == 0 {
			return
		}
		if err := e.Snapshots().Backup(f); err != nil {
			ops.opts.Log.Error("Incremental backup", slog.String("keyspace", t.Keyspace), slog.String("table", t.Name), slog.String("error", err.Error()))
		}
	}
	if o.Auto {
		allowed := func(t *schema.Table) bool { return t.Options.AllowAutoSnapshot == nil || *t.Options.AllowAutoSnapshot }
		h.FlushBeforeDiscard = func(t *schema.Table, _ bool) bool { return allowed(t) }
		h.Discard = func(t *schema.Table, files []*table.File, dropped bool) error {
			// Deviation: an empty table gets no snapshot.
			if !allowed(t) || len(files) == 0 {
				return nil
			}
			options := ops.snapshotOptions(o.AutoTTL)
			stamp := e.Snapshots().Stamp(options.Now)
			tag := fmt.Sprintf("truncated-%d-%s", stamp, t.Name)
			if dropped {
				tag = fmt.Sprintf("dropped-%d-%s", stamp, t.Name)
			}
			err := e.Snapshots().TakeFiles(context.Background(), tag, options, t, files)
			if !dropped && vfs.IsFull(err) {
				return fmt.Errorf("the automatic snapshot has no room: %w. To do without it: ALTER TABLE %s.%s WITH allow_auto_snapshot = false", err, t.Keyspace, t.Name)
			}
			return err
		}
		h.SaveDropped = func(name, dir string, sstables []sstable.Descriptor) error {
			options := ops.snapshotOptions(o.AutoTTL)
			return e.Snapshots().TakeUnopened(fmt.Sprintf("dropped-%d-%s", options.Now.UnixMilli(), name), options, dir, sstables)
		}
	}
	return h
}

// Snapshot implements admin.Snapshotter.
func (ops *tableOps) Snapshot(ctx context.Context, tag string, skipFlush bool, ttl time.Duration, tables []*schema.Table) error {
	o := ops.snapshotOptions(ttl)
	o.SkipFlush, o.Parcel = skipFlush, ops.snapshotParcel
	// The system tables that carry the node's metadata are snapshotted last. The schema in the snapshot then has every column that occurs
	// in the snapshot's rows.
	tables = slices.Clone(tables)
	for _, carrier := range []*schema.Table{nodeCarrier(ops.Schema()), schemaCarrier(ops.Schema())} {
		if i := slices.IndexFunc(tables, func(t *schema.Table) bool { return t.ID == carrier.ID }); i >= 0 {
			tables = append(slices.Delete(tables, i, i+1), carrier)
		}
	}
	err := ops.engine.Snapshots().Take(ctx, tag, o, ids(tables)...)
	if errors.Is(err, snapshot.ErrExists) {
		return admin.Refused("%v", err)
	}
	// A table that is being dropped is missing from the snapshot. Wait until the table is missing from the schema too. Otherwise a backup
	// would conclude that the table was lost.
	if slices.ContainsFunc(tables, func(t *schema.Table) bool { return !ops.engine.Serves(t) }) {
		ops.SchemaAfterChange()
	}
	return err
}

// ListSnapshots implements admin.Snapshotter.
func (ops *tableOps) ListSnapshots() ([]admin.Snapshot, error) {
	all, err := ops.engine.Snapshots().List()
	out := make([]admin.Snapshot, 0, len(all))
	for i := range all {
		out = append(out, ops.adminSnapshot(&all[i]))
	}
	return out, err
}

// adminSnapshot converts a snapshot to its admin form.
func (ops *tableOps) adminSnapshot(s *snapshot.Snapshot) admin.Snapshot {
	out := admin.Snapshot{Tag: s.Tag, Keyspace: s.Keyspace, Table: s.Table, True: s.Freed, Tables: s.TablesFreed, Size: s.Size, Held: s.Held}
	if !s.Created.IsZero() {
		out.Created = s.Created.UnixMilli()
	}
	if !s.Expires.IsZero() {
		out.Expires = s.Expires.UnixMilli()
	}
	return out
}

// ClearSnapshots implements admin.Snapshotter.
func (ops *tableOps) ClearSnapshots(f func(*admin.Snapshot) bool) error {
	held := map[string]bool{}
	return ops.engine.Snapshots().Clear(func(s *snapshot.Snapshot) bool {
		shown := ops.adminSnapshot(s)
		picked := f(&shown)
		if picked && s.Held && !held[s.Tag] {
			held[s.Tag] = true
			ops.opts.Log.Info("A snapshot is not cleared, because a backup is copying it", slog.String("snapshot", s.Tag))
		}
		return picked
	})
}

// expireEvery is the interval between checks for expired snapshots. Source: cassandra.snapshot.expiration_period, 60 s.
const expireEvery = time.Minute

// expireSnapshots removes expired snapshots until the node ends.
func (ops *tableOps) expireSnapshots() {
	expired := func(s *snapshot.Snapshot) bool {
		return !s.Expires.IsZero() && ops.clock.Earliest().After(s.Expires)
	}
	for pulse.Sleep(ops.life, expireEvery) == nil {
		if err := ops.engine.Snapshots().Clear(expired); err != nil {
			ops.opts.Log.Error("Removal of expired snapshots", slog.String("error", err.Error()))
		}
	}
}

// snapshotParcel returns the metadata that a snapshot of the given table must carry besides its rows. Only two system tables carry
// metadata (see the functions nodeCarrier and schemaCarrier). For all other tables the result is nil.
func (ops *tableOps) snapshotParcel(t *schema.Table) ([]byte, error) {
	switch s := ops.meta.State(); t.ID {
	case nodeCarrier(s.Schema).ID:
		return metadata.Save(ops.opts.FS, path.Join(ops.opts.Dir, metadataName), ops.folder, ops.self.ID, s)
	case schemaCarrier(s.Schema).ID:
		x := savedSchema{Epoch: s.Schema.Epoch}
		x.Changes = sliceutil.Append(x.Changes, s.Schema.Changes(), func(c schema.Change) []byte { return schema.AppendChange(nil, c) })
		return json.Marshal(&x)
	}
	return nil, nil
}
