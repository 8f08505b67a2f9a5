package cluster

import (
	"context"
	"errors"
	"log/slog"
	"slices"

	"github.com/helenusdb/helenus/cluster/internal/tableevents"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/invariant"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/manifest"
)

// dropsBetween returns the tables that a state has lost, also those that it has made again since. old may be nil.
func dropsBetween(old, next *metadata.State) (list []tableevents.Drop) {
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

// remadeSince returns the tables that were created WITH the ID of a table that the node had at an epoch of the schema. A
// node that skips the changes in between must drop the earlier table first, because the two may have nothing else in common.
func remadeSince(s *metadata.State, epoch uint64, had func(schema.UUID) bool) (ids []schema.UUID) {
	if s.Schema.Epoch <= epoch+1 { // a drop and a creation are two changes
		return nil
	}
	for id, made := range s.Reused {
		if made > epoch && had(id) && s.Schema.ByID.Has(id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// without returns a schema that lacks some tables and their views. With the epoch that the node had before, a start after a
// crash finds the same tables remade, and finishes their drops.
func without(s *schema.Snapshot, tables []schema.UUID, epoch uint64) *schema.Snapshot {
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

// noteDrops remembers drops. A single node keeps no write for later, so it need not.
func (tr *truncator) noteDrops(list []tableevents.Drop) {
	if len(list) == 0 || !tr.HasPeers() {
		return
	}
	for _, d := range list {
		if err := tr.events.NoteDrop(d, tr.events.Mark()); err != nil {
			tr.opts.Log.Warn("Cannot record the drop of a table", slog.Any("reason", err))
		}
	}
	_ = tr.engine.Sync()      // before the engine records the new epoch, after which no start repeats the drop
	tr.background.Go(func() { // the record must outlive the commit log, as the drop does
		defer tr.disks.lendReserve()()
		_ = tr.engine.Flush(tr.life, tr.events.Table.ID) // the engine repeats it
	})
}

// noteGone notes the drops again whose tables have left the schema. Requests could still store Paxos state until then.
func (tr *truncator) noteGone(list []tableevents.Drop) {
	list = slices.DeleteFunc(slices.Clone(list), func(d tableevents.Drop) bool { return tr.Schema().ByID.Has(d.Table) })
	if len(list) > 0 {
		tr.replica.AwaitReplays()
		tr.noteDrops(list)
	}
}

// catchUpDrops carries out the drops that the metadata log has brought before the engine was open.
// last is the previous run, or nil.
func (tr *truncator) catchUpDrops(drops []tableevents.Drop, last *manifest.Run) (err error) {
	s := tr.metadata()
	if last == nil {
		return nil
	}
	for id, made := range s.Reused { // the last run may have ended after the log took a snapshot, and before the engine saw it
		if last.Had(id) && tr.HasPeers() && s.Generation == last.Generation && tr.events.Records().Drop(id).Epoch < last.Epoch {
			drops = append(drops, tableevents.Drop{Table: id, Epoch: made - 1, Generation: s.Generation, Exact: false})
		}
	}
	for _, d := range drops {
		if d.Generation > last.Generation || d.Generation == last.Generation && d.Epoch > last.Epoch {
			tr.noteDrops([]tableevents.Drop{d})
		}
		if d.Generation > last.Generation { // else the engine has started without the earlier table
			err = errors.Join(err, unlessDropped(tr.engine.Truncate(d.Table, nil)))
		}
	}
	var unrecorded []tableevents.Drop // the metadata log has them, and the commit log has failed or lost its end
	for _, id := range last.Dropped(s.Generation, tr.Schema()) {
		if tr.events.Records().Drop(id).Epoch < last.Epoch {
			unrecorded = append(unrecorded, tableevents.Drop{Table: id, Epoch: s.Schema.Epoch, Generation: s.Generation})
		}
	}
	tr.noteDrops(unrecorded)
	return err
}

// emptiedOn implements replica.Options.TruncatedOn.
func (tr *truncator) emptiedOn(ctx context.Context, x *ring.Node) (func(schema.UUID) int64, error) {
	theirs, err := tr.events.Fetch(ctx, tr.coord, x)
	return theirs.EmptiedAt, err
}

// remade implements replica.Options.Remade.
func (tr *truncator) remade(table schema.UUID, epoch uint64) bool {
	s := tr.metadata()
	return s.Reused[table] != 0 && epoch < s.Epoch
}
