package storage

import (
	"cmp"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/table"
)

// SetSchema gives the engine the tables and indexes of the schema s. New tables start empty. Dropped tables are freed and their files
// deleted. A new index on a table with data receives all later writes, and BuildIndex adds the existing rows. A table that is missing from
// s counts as dropped only if s is known to be newer than a schema that had the table.
func (e *Engine) SetSchema(s *schema.Snapshot) {
	e.change.Lock()
	defer e.change.Unlock()
	e.checkpointChanges(s)
	if e.undo != nil {
		e.undo.SetSchema(s)
	}
	next := *e.tables.All()
	changed := map[*table.Store]*schema.Table{}
	var fresh, arrived, dropped []*table.Store
	for was, t := range s.ByID.Diff(e.listed) {
		id := cmp.Or(t, was).ID
		st := next.At(id)
		switch {
		case t == nil || t.Virtual:
			if st != nil && e.isDropped(id, s) {
				next, dropped = next.Without(id), append(dropped, st)
			} else if st != nil {
				st.SetListed(false)
			}
			continue
		case st == nil && e.waiting[id]:
			st = e.tables.NewStore(t)
			e.bg.Report(e.openWaiting(st), "opening of "+t.Keyspace+"."+t.Name)
			next, arrived = next.With(id, st), append(arrived, st)
		case st == nil:
			st = e.tables.NewStore(t)
			next, fresh = next.With(id, st), append(fresh, st)
		case st.Schema() != t:
			changed[st] = t
		}
		st.SetListed(true)
	}
	if e.ready.Load() {
		e.noteSchema(s, dropped)
	}
	viewed := s.Views().Len() > 0
	// Do not clear the flag for materialized views before the stores have been replaced. Until then, writes must still update the views of
	// the old schema.
	e.viewed.Store(viewed || e.viewed.Load())
	indexes := e.tables.Replace(next, e.listed, s.ByID, changed)
	e.viewed.Store(viewed)
	e.listed = s.ByID
	for st := range changed {
		e.changeIndexes(indexes[st], st)
		e.indexer.Check(st)
	}
	e.adoptIndexes(fresh)
	for _, st := range fresh {
		// Create the table's folder now, because operators copy snapshots into it. A flush makes sure that the folder is durable.
		if st.Dir != "" {
			e.bg.Report(e.opts.FS.MkdirAll(st.Dir), "folder of a table")
		}
	}
	added := slices.Concat(fresh, arrived)
	e.compactSchema(added, dropped, changed)
	e.discard(dropped)
	e.admit(arrived)
	for _, st := range arrived {
		e.indexer.Check(st)
	}
	for _, st := range slices.AppendSeq(added, maps.Keys(changed)) {
		if st.FlushesByTime() {
			st.NoteBusy()
			e.kick()
		}
	}
}

// SetGeneration tells the engine which generation of the metadata log the schemas of later SetSchema calls come from. Epochs of different
// generations cannot be compared. So if the first schema of a new generation lacks a table, that table does not count as dropped.
func (e *Engine) SetGeneration(generation uint64) {
	e.change.Lock()
	defer e.change.Unlock()
	e.generation = generation
}

// isDropped reports whether a table that is missing from the schema s is known to have been dropped. Every caller except Replay must hold
// the lock e.change.
func (e *Engine) isDropped(table schema.UUID, s *schema.Snapshot) bool {
	return e.dir == "" || e.before.IsDropped(table, e.generation, s.Epoch)
}

// noteSchema durably records the epoch and the tables of the schema s in the file run.journal. It must be called before any write uses s.
// The record also names the tables that s drops, so that after a crash the next start finishes removing them. Every caller except Replay
// must hold the lock e.change.
func (e *Engine) noteSchema(s *schema.Snapshot, dropped []*table.Store) {
	if e.dir == "" {
		return
	}
	run := manifest.Run{Generation: e.generation, Epoch: s.Epoch}
	var since table.Definitions
	if e.ready.Load() {
		run.Tables, since = e.before.Tables, e.listed
	}
	for was, is := range s.ByID.Diff(since) {
		if is == nil || is.Virtual {
			run.Tables = run.Tables.Without(cmp.Or(was, is).ID)
		} else if was == nil || was.Virtual {
			run.Tables = run.Tables.With(is.ID, is.ID)
		}
	}
	e.before = new(run)
	for _, st := range dropped {
		run.Tables = run.Tables.With(st.ID, st.ID)
	}
	// If the commit log has failed, no write will use the new schema s, so s need not be recorded. Keep the old record, which lets the
	// next start recognise the tables that s drops.
	if e.log != nil && e.log.Failed() {
		return
	}
	e.bg.Report(e.runs.Begin(run), "record of the schema's epoch")
}
