package tableops

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/pulse"
	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/snapshot"
)

// Snapshot implements admin.Snapshotter.
func (ops *Service) Snapshot(ctx context.Context, tag string, skipFlush bool, ttl time.Duration, tables []*schema.Table) error {
	o := ops.opts.Store.SnapshotOptions(ttl)
	var position *archive.Position
	o.SkipFlush, o.Parcel = skipFlush, func(t *schema.Table) ([]byte, error) { return ops.opts.Parcel(t, position) }
	if carrier := localdata.NodeCarrier(ops.opts.Cluster.Schema()).ID; !skipFlush && slices.Contains(localdata.IDs(tables), carrier) {
		position = ops.opts.Engine.Position(localdata.IDs(tables))
	}
	// The system tables that carry the node's metadata are snapshotted last. The schema in the snapshot then has every column that occurs
	// in the snapshot's rows.
	tables = slices.Clone(tables)
	for _, carrier := range []*schema.Table{localdata.NodeCarrier(ops.opts.Cluster.Schema()), localdata.SchemaCarrier(ops.opts.Cluster.Schema())} {
		if i := slices.IndexFunc(tables, func(t *schema.Table) bool { return t.ID == carrier.ID }); i >= 0 {
			tables = append(slices.Delete(tables, i, i+1), carrier)
		}
	}
	err := ops.opts.Engine.Snapshots().Take(ctx, tag, o, localdata.IDs(tables)...)
	if errors.Is(err, snapshot.ErrExists) {
		return operations.Refused("%v", err)
	}
	// A table that is being dropped is missing from the snapshot. Wait until the table is missing from the schema too. Otherwise a backup
	// would conclude that the table was lost.
	if slices.ContainsFunc(tables, func(t *schema.Table) bool { return !ops.opts.Engine.Serves(t) }) {
		ops.opts.SchemaAfterChange()
	}
	return err
}

// ListSnapshots implements admin.Snapshotter.
func (ops *Service) ListSnapshots() ([]operations.Snapshot, error) {
	all, err := ops.opts.Engine.Snapshots().List()
	out := make([]operations.Snapshot, 0, len(all))
	for i := range all {
		out = append(out, ops.adminSnapshot(&all[i]))
	}
	return out, err
}

// adminSnapshot converts a snapshot to its admin form.
func (ops *Service) adminSnapshot(s *snapshot.Snapshot) operations.Snapshot {
	out := operations.Snapshot{Tag: s.Tag, Keyspace: s.Keyspace, Table: s.Table, True: s.Freed, Tables: s.TablesFreed, Size: s.Size, Held: s.Held}
	if !s.Created.IsZero() {
		out.Created = s.Created.UnixMilli()
	}
	if !s.Expires.IsZero() {
		out.Expires = s.Expires.UnixMilli()
	}
	return out
}

// ClearSnapshots implements admin.Snapshotter.
func (ops *Service) ClearSnapshots(f func(*operations.Snapshot) bool) error {
	held := map[string]bool{}
	return ops.opts.Engine.Snapshots().Clear(func(s *snapshot.Snapshot) bool {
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

// WatchSnapshots removes expired snapshots until the node ends. It also sets aside the parcels that have lain in the node's folder for a
// whole interval, because no restart has followed their arrival.
func (ops *Service) WatchSnapshots() {
	expired := func(s *snapshot.Snapshot) bool {
		return !s.Expires.IsZero() && ops.opts.Clock.Removable().After(s.Expires)
	}
	for hadParcels := false; pulse.Sleep(ops.opts.Life, expireEvery) == nil; hadParcels = ops.hasParcels() {
		if hadParcels {
			ops.SetParcelsAside()
		}
		if err := ops.opts.Engine.Snapshots().Clear(expired); err != nil {
			ops.opts.Log.Error("Removal of expired snapshots", slog.String("error", err.Error()))
		}
	}
}
