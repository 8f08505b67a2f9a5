package truncation

import (
	"errors"
	"log/slog"
	"slices"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/invariant"
	"github.com/helenusdb/helenus/storage/manifest"
)

// DropsBetween returns the tables that were dropped between two metadata states. It includes tables that were created again with the same
// id. The earlier state may be nil.
func DropsBetween(old, next *metadata.State) (list []tableevents.Drop) {
	if old == nil || old.Schema == next.Schema {
		return nil
	}
	for was, is := range next.Schema.ByID.Diff(old.Schema.ByID) {
		if was == nil {
			continue
		}
		if id := was.ID; is == nil {
			list = append(list, tableevents.Drop{Table: id, Epoch: next.Schema.Epoch, Generation: next.Generation, Exact: next.Schema.Epoch == old.Schema.Epoch+1})
		} else if made := next.Reused[id]; made > old.Schema.Epoch && made != old.Reused[id] {
			list = append(list, tableevents.Drop{Table: id, Epoch: made - 1, Generation: next.Generation, Exact: false})
		}
	}
	return list
}

// RemadeSince returns the tables that were dropped after the given schema epoch, and then created again with the same id. The callback
// "had" reports whether the node had a given table at that epoch.
//
// A node that has missed both changes must still drop the earlier table, because the two tables may have nothing in common but the id.
func RemadeSince(s *metadata.State, epoch uint64, had func(schema.UUID) bool) (ids []schema.UUID) {
	if s.Schema.Epoch <= epoch+1 { // dropping and recreating a table takes at least two epochs
		return nil
	}
	for id, made := range s.Reused {
		if made > epoch && had(id) && s.Schema.ByID.Has(id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// Without returns a copy of the schema s that lacks the given tables and their views. The node applies the copy in order to drop old
// tables whose ids have been reused.
//
// The copy gets the given epoch, which should be the node's previous epoch. After a crash, the next start then notices the reused ids
// again, and finishes dropping the old tables.
func Without(s *schema.Snapshot, tables []schema.UUID, epoch uint64) *schema.Snapshot {
	var changes []schema.Change
	removed := map[schema.UUID]bool{}
	for _, id := range tables {
		for _, t := range append(slices.Clone(s.ByID.At(id).Views), s.ByID.At(id)) {
			if !removed[t.ID] {
				removed[t.ID], changes = true, append(changes, &schema.RemoveTable{Keyspace: t.Keyspace, Name: t.Name})
			}
		}
	}
	less, err := schema.Restore(s, changes, epoch)
	invariant.Check(err == nil, "tables cannot be taken out of their schema: %v", err)
	return less
}

// NoteDrops records that tables were dropped, so that stored hints, batches and Paxos state cannot bring their rows back. A node without
// peers has no such delayed writes, so it records the drops only for the archive of its commit log.
func (tr *Truncator) NoteDrops(list []tableevents.Drop) {
	if len(list) == 0 || !tr.opts.Cluster.HasPeers() && !tr.opts.Engine.Archives() {
		return
	}
	for _, d := range list {
		if err := tr.opts.Events.NoteDrop(d, tr.opts.Events.Mark()); err != nil {
			tr.opts.Log.Warn("Cannot record the drop of a table", slog.Any("reason", err))
		}
	}
	// The record must be on disk before the engine stores the new schema epoch. Once that epoch is stored, a restart no longer repeats the
	// drop.
	_ = tr.opts.Engine.Sync()
	// The record is flushed, because it must survive a loss of the commit log, as the drop itself does.
	tr.opts.Life.Go(func() {
		defer tr.opts.LendReserve()()
		// The error is ignored, because the engine retries a failed flush.
		_ = tr.opts.Engine.Flush(tr.opts.Life, tr.opts.Events.Table.ID)
	})
}

// NoteGone records drops a second time, after their tables have left the published schema. Until that moment, requests could still store
// Paxos state for those tables.
func (tr *Truncator) NoteGone(list []tableevents.Drop) {
	list = slices.DeleteFunc(slices.Clone(list), func(d tableevents.Drop) bool { return tr.opts.Cluster.Schema().ByID.Has(d.Table) })
	if len(list) > 0 {
		tr.opts.Replica.AwaitReplays()
		tr.NoteDrops(list)
	}
}

// CatchUpDrops carries out the table drops that the metadata log has delivered before the engine was open. The parameter "last" describes
// the node's previous run, or is nil.
func (tr *Truncator) CatchUpDrops(drops []tableevents.Drop, last *manifest.Run) (err error) {
	s := tr.opts.Cluster.Metadata()
	if last == nil {
		return nil
	}
	// The previous run may have ended in the middle of a drop. The drop is then already part of the metadata log's snapshot, although the
	// storage engine has not carried it out.
	for id, made := range s.Reused {
		if last.Had(id) && tr.opts.Cluster.HasPeers() && s.Generation == last.Generation && tr.opts.Events.Records().Drop(id).Epoch < last.Epoch {
			drops = append(drops, tableevents.Drop{Table: id, Epoch: made - 1, Generation: s.Generation, Exact: false})
		}
	}
	for _, d := range drops {
		if d.Generation > last.Generation || d.Generation == last.Generation && d.Epoch > last.Epoch {
			tr.NoteDrops([]tableevents.Drop{d})
		}
		// The table needs a truncation only if the metadata log was started afresh since the last run, and so has a later generation. In
		// all other cases the engine has already started without the dropped table.
		if d.Generation > last.Generation {
			err = errors.Join(err, localdata.UnlessDropped(tr.opts.Engine.Truncate(d.Table, nil)))
		}
	}
	// Collect the drops that are in the metadata log, but missing from this node's own records. A record can be missing if the commit log
	// has failed, or if its last entries were lost.
	var unrecorded []tableevents.Drop
	for _, id := range last.Dropped(s.Generation, tr.opts.Cluster.Schema()) {
		if tr.opts.Events.Records().Drop(id).Epoch < last.Epoch {
			unrecorded = append(unrecorded, tableevents.Drop{Table: id, Epoch: s.Schema.Epoch, Generation: s.Generation})
		}
	}
	tr.NoteDrops(unrecorded)
	return err
}
