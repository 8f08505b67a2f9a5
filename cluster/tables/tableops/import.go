package tableops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"log/slog"
	"path"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/migration/foreign"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/requests/migrationbar"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/transfer"
)

// RestoreLog replays archived commit log segments (see storage.Engine.Restore). The node must not serve clients before RestoreLog has
// returned.
func (ops *Service) RestoreLog(ctx context.Context, goal archive.Point, segments iter.Seq2[string, error]) (archive.RestoreStats, error) {
	events := tableevents.Archived{Log: ops.opts.Events}
	end := ops.beginChange(ctx, ops.opts.Engine.Tables()...)
	stats, err := ops.opts.Engine.Restore(ctx, goal, events, segments)
	if err != nil { // some writes may have been applied, so the change stays unended
		return stats, err
	}
	if stats.Mutations > 0 {
		err = events.TakeOver(ctx)
		ops.followAll(logReplayed, ops.opts.Engine.Tables())
	}
	end()
	return stats, err
}

// NewestRole returns the greatest timestamp in this node's rows of roles.
func (ops *Service) NewestRole() int64 {
	return ops.opts.Engine.MaxTimestamp(schema.TableID(foreign.AuthKeyspace, "roles"))
}

const hiddenAdvice = "To get those values, import into a new table that has the same columns. To go without them, run nodetool import --skip-dropped"

// Import implements admin.Maintainer. An error in one directory does not stop the others.
func (ops *Service) Import(ctx context.Context, i operations.Import, t *schema.Table) (r operations.ImportResult, err error) {
	parcels := ops.SetParcelsAside()
	defer func() { r.Warning = strings.TrimSpace(parcels + "\n" + r.Warning) }()
	end, err := ops.opts.Bar.BeginImport(t.Keyspace)
	if err != nil {
		return r, err
	}
	defer end()
	release, err := ops.opts.Members.HoldStreams(t)
	if err != nil {
		return r, err
	}
	defer release()
	if i.Refresh {
		r.Imported, err = ops.opts.Engine.Transfers().Refresh(ctx, t.ID)
		if errors.Is(err, transfer.ErrHidden) {
			err = operations.Refused("Nothing was loaded, because %v. Move the files to another folder. %s", err, hiddenAdvice)
		}
		if errors.Is(err, folder.ErrOverwritten) {
			err = operations.Refused("Nothing was loaded, because %v. Restart the node, which then reads the copied files. "+
				"The overwritten rows are gone from this node: get them back with nodetool repair, or from a backup. "+
				"nodetool import takes files of any name", err)
		}
		if release(); err == nil && r.Imported > 0 {
			r.Warning, err = ops.follow(ctx, imported, t)
		} else if err == nil {
			r.Warning = ops.unusedNote(t)
		}
		return r, err
	}
	o := transfer.ImportOptions{KeepLevel: i.KeepLevel, KeepRepaired: i.KeepRepaired, NoVerify: i.NoVerify && !i.Extended, Values: i.Extended, Copy: i.Copy}
	o.RefuseHidden = !i.SkipDropped
	if !i.NoTokens {
		o.Foreign = ops.opts.MoverData.Foreign(t)
	}
	if i.Snapshot != "" {
		if i.Directories, err = ops.foldersToImport(t, i); err != nil {
			return r, err
		}
		o.Copy = true
	}
	for _, dir := range i.Directories {
		if info, err := ops.opts.FS.Stat(dir); err != nil || !info.Dir {
			return r, operations.Refused("Directory %s does not exist", dir)
		}
	}
	var notes []string
	for _, dir := range i.Directories {
		count := 0
		var left []string
		from, err := ops.opts.ImportSource(dir)
		if err == nil {
			left, err = foreign.LeftOutOf(ops.opts.FS, from)
		}
		if err == nil {
			notes = append(notes, left...)
			count, err = ops.opts.Engine.Transfers().ImportFolder(ctx, t.ID, from, o)
		}
		// The import was cancelled or the table was dropped, so the folder is not reported as failed.
		if err != nil && (ctx.Err() != nil || !ops.opts.Engine.Serves(t)) {
			return r, err
		}
		if errors.Is(err, transfer.ErrForeign) {
			err = fmt.Errorf("%w. helenus sstable load sends them to their replicas; with --no-tokens this node takes only its own", err)
		}
		if errors.Is(err, transfer.ErrHidden) {
			err = fmt.Errorf("%w. %s", err, hiddenAdvice)
		}
		r.Imported += count
		log := ops.opts.Log.With(slog.String("keyspace", t.Keyspace), slog.String("table", t.Name), slog.String("directory", dir))
		switch {
		case err != nil:
			log.Error("Import", slog.String("error", err.Error()))
			if r.Failed == nil {
				r.Failed = map[string]string{}
			}
			r.Failed[dir] = err.Error()
		case count == 0:
			log.Info("No new SSTables were found")
			notes = append(notes, "Nothing was imported from "+dir+", because it holds no new SSTables. The command does not look into subfolders.")
		default:
			log.Info("Imported", slog.Int("sstables", count))
		}
	}
	if release(); r.Imported > 0 {
		r.Warning, err = ops.follow(ctx, imported, t)
	}
	if err != nil && len(r.Failed) > 0 { // the caller would get only the error
		err = fmt.Errorf("the import has failed, perhaps after some of its rows, so repeat it. Besides, %w", err)
	}
	r.Warning = strings.TrimSpace(strings.Join(append(notes, r.Warning), "\n"))
	return r, err
}

// RefreshAtStart loads the SSTables that were copied into a table's folder while the node was stopped. It is used for tables that have
// materialized views, and rebuilds those views.
func (ops *Service) RefreshAtStart(t *schema.Table) {
	log := ops.opts.Log.With(slog.String("table", t.Keyspace+"."+t.Name))
	count, err := ops.opts.Engine.Transfers().FinishAdoption(ops.opts.Life, t.ID)
	if err == nil {
		log.Info("Loaded SSTables that were copied into a table's folder", slog.Int("sstables", count))
		_, err = ops.follow(ops.opts.Life, copiedIn, t)
	}
	if err != nil {
		log.Error("Cannot load the SSTables that were copied into a table's folder", slog.Any("reason", err))
	}
}

// dropForeign removes those imported rows of table t for which this node is not a replica. The node would miss the deletions of such rows.
// If the node later gained their token range, the deleted rows would come back. If it has removed rows, the result "advice" tells the
// operator how to bring them to their replicas.
func (ops *Service) dropForeign(ctx context.Context, t *schema.Table) (advice string, err error) {
	brought := ops.opts.Events.Records().Millis(tableevents.Imported, t.ID)
	if brought <= ops.opts.Events.Records().Millis(tableevents.ImportSorted, t.ID) ||
		!ops.opts.Cluster.HasPeers() || len(ops.opts.Cluster.InRing().Tokens) == 0 {
		return "", nil
	}
	ranges, found := ops.opts.MoverData.Foreign(t), false
	err = ops.opts.Store.EachLive(t, func(f *table.File) {
		share, err := f.Reader().Share(ranges)
		found = found || share > 0 || err != nil
	})
	if found {
		// The snapshot ignores auto_snapshot and never expires, because nobody has asked for this removal, and the import has moved its files.
		var tag string
		if tag, err = ops.opts.Store.KeepSnapshot(ctx, "imported-", "-"+t.Name, 0, t); err == nil {
			advice = "The imported SSTables have rows of which this node is no replica. It removes them, and keeps them in a snapshot. " +
				"To send them to their replicas, run: helenus sstable load --nodes HOST " + strings.Join(ops.snapshotFolders(path.Join(folder.Dir(ops.opts.Dir, t), folder.SnapshotsDir, tag)), " ")
			ops.opts.Log.Warn(advice, slog.String("table", t.Keyspace+"."+t.Name), slog.String("snapshot", tag))
			err = ops.opts.MoverData.Clean(ctx, []*schema.Table{t}, 0)
		}
	}
	if err != nil {
		return advice, err
	}
	return advice, ops.opts.Events.Note(tableevents.ImportSorted, brought, t.ID)
}

// snapshotFolders returns the absolute paths of the folders in which a snapshot of a table has SSTables, one for each data directory.
func (ops *Service) snapshotFolders(snapshotDir string) (dirs []string) {
	fsys := ops.opts.Disks.FS
	for _, dir := range ops.opts.Disks.Places(snapshotDir) {
		if found, _ := sstable.List(fsys, dir); len(found) > 0 { // a data directory without files of the table lacks the folder
			full, _ := fsys.Abs(dir) // the relative path is of use too
			dirs = append(dirs, cmp.Or(full, dir))
		}
	}
	return dirs
}

// ImportForeign imports the schema and the SSTables that foreign.Read has found. Tables keep their ids. It resumes an
// interrupted import of the same tables.
func (ops *Service) ImportForeign(ctx context.Context, f *foreign.Data, o foreign.Options) error {
	var tables []*schema.Table
	var changes []schema.Change
	before := ops.opts.Cluster.Schema()
	for _, c := range f.Changes {
		put, ok := c.(*schema.PutTable)
		if !ok {
			changes = append(changes, c)
			continue
		}
		t := put.Table
		if err := migrationbar.RefuseImport(ops.opts.Cluster.Metadata(), t.Keyspace); err != nil {
			return err
		}
		tables = append(tables, t)
		switch old := before.ByID.At(t.ID); {
		case old != nil && (old.Keyspace != t.Keyspace || old.Name != t.Name):
			return fmt.Errorf("table id %s of %s.%s is already used by %s.%s", t.ID.String(), t.Keyspace, t.Name, old.Keyspace, old.Name)
		case old == nil && before.Table(t.Keyspace, t.Name) != nil:
			return fmt.Errorf("another table %s.%s is here already: import into a new folder (--data-dir), or drop that table first", t.Keyspace, t.Name)
		case old == nil:
			changes = append(changes, c)
		}
	}
	for _, c := range changes {
		if _, err := ops.opts.Schemas.ApplySchema(ctx, func(s *schema.Snapshot, _ *schema.Env) (schema.Result, error) {
			switch c := c.(type) {
			case *schema.PutKeyspace:
				if s.Keyspaces.At(c.Name) != nil {
					return schema.Result{NoOp: true}, nil
				}
			case *schema.PutFunction:
				if f := c.Function; s.Keyspaces.At(f.Keyspace).Function(f.Name, f.Args) != nil {
					return schema.Result{NoOp: true}, nil
				}
			case *schema.PutType:
				if k := s.Keyspaces.At(c.Type.Keyspace); k != nil && k.Types[c.Type.Name] != nil {
					return schema.Result{NoOp: true}, nil
				}
			}
			return schema.Result{Change: c}, nil
		}); err != nil {
			return err
		}
	}
	if o.Roles {
		for _, folder := range f.Tables {
			if t := before.ByID.At(folder.ID); t != nil && t.Keyspace == foreign.AuthKeyspace && !slices.Contains(tables, t) {
				tables = append(tables, t)
			}
		}
	}
	for _, t := range tables {
		count := 0
		o.Import.Again = before.ByID.At(t.ID) != nil
		for _, folder := range f.Tables {
			if folder.ID != t.ID {
				continue
			}
			got, err := ops.importOnce(ctx, t, folder.Dir, o.Import)
			if err != nil {
				return fmt.Errorf("table %s.%s: %w", t.Keyspace, t.Name, err)
			}
			count += got
		}
		if o.Progress != nil {
			o.Progress(t, count)
		}
	}
	return nil
}

// importOnce imports the SSTables in one of Cassandra's table folders, unless the same SSTables were imported into the table before. The
// files of the earlier import may have been compacted away by now. A second import would bring back rows that have since been truncated or
// purged.
func (ops *Service) importOnce(ctx context.Context, t *schema.Table, dir string, o transfer.ImportOptions) (int, error) {
	id, err := folder.Identify(ops.opts.FS, dir, t.ID)
	if err != nil {
		return 0, err
	}
	if known := ops.opts.Events.Records(); o.Again && known.Millis(tableevents.ForeignTaken, id) > known.Millis(tableevents.Dropped, t.ID) {
		return 0, nil
	}
	count, err := ops.opts.Engine.Transfers().ImportFolder(ctx, t.ID, dir, o)
	if err != nil || id == (schema.UUID{}) {
		return count, err
	}
	return count, errors.Join(ops.opts.Events.Note(tableevents.ForeignTaken, ops.opts.Events.Mark(), id), ops.opts.Engine.Sync())
}
