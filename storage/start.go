package storage

import (
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/index/legacy"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/transfer"
)

// Stats reports the results of a replay.
type Stats struct {
	Segments, Records, Mutations int
	// Unknown counts the mutations of tables that are not in the schema. Truncated counts the mutations that were skipped because they
	// precede a truncation or a flush.
	Unknown, Truncated int
	// TornBytes is the length of the incomplete record cut off from the last segment.
	TornBytes int
	// Tables counts the live SSTables.
	Tables int
	folder.Findings
	transfer.Adoption
	// Waiting lists the folders and journals that hold data of unknown tables. Such a table is missing from the schema, although no DROP
	// is known for it.
	Waiting []string
	// LogLost is true if the commit log was emptied although it may have held writes.
	LogLost bool
}

// Replay starts the engine with the schema s, which it passes to SetSchema. It opens the SSTables, and replays the commit log records that
// were not flushed. If an SSTable is missing, or the log has damage that a crash cannot explain, the error wraps ErrCorrupt and gives the
// file name and offset. Missing index entries are rebuilt in the background.
func (e *Engine) Replay(s *schema.Snapshot) (Stats, error) {
	e.SetSchema(s)
	loadNotices(e)
	var stats Stats
	if e.log != nil {
		emptied, err := e.openLog(&stats)
		if err != nil {
			return stats, err
		}
		if err := checkManifestEnd(e, emptied); err != nil {
			return stats, err
		}
		e.snapshots.FinishInterrupted()
		err = e.openTables(s, emptied, &stats)
		if e.opts.Restored || e.opts.DiskLost || len(stats.Replaced)+len(stats.Overwritten) > 0 {
			e.counterIDs.ForgetAll() // also after an error, because the next start may not notice the loss again
		}
		if err != nil {
			return stats, err
		}
		if err := e.replayLog(s, &stats); err != nil {
			return stats, err
		}
		if err := claimLog(e); err != nil {
			return stats, err
		}
		e.counterIDs.Start(e.log.LastSequence(), func(id schema.UUID) bool { return e.tables.Get(id) != nil })
		e.bg.Report(e.runs.NoteTruncation(e.manifest), "record of the last truncation")
		e.noteSchema(s, nil)
		if err := e.startUndo(&stats); err != nil {
			return stats, err
		}
		e.log.Start()
		e.replayed.Store(0)
		_, released := e.manifest.Log()
		e.notices.Start(released, e.log.LastSequence())
		if e.opts.Restored {
			e.bg.Report(e.notices.OrderAll(notice.Restored), "checkpoint of the change feeds")
		} else if stats.LogLost || e.opts.DiskLost || len(stats.Replaced)+len(stats.Overwritten) > 0 {
			e.bg.Report(e.notices.OrderAll(notice.Lost), "checkpoint of the change feeds")
		}
		if e.changes != nil {
			if err := e.changes.Start(e.log.LastSequence()); err != nil {
				return stats, err
			}
			e.bg.Go(e.publishChanges)
		}
		if e.opts.Archive != nil {
			e.archiver = archive.New(e.log, e.bg, archive.Options{FS: e.opts.FS, Dir: e.logDir, Folder: e.opts.Folder, Copy: e.opts.Archive, Archived: e.kick})
			e.bg.Go(e.archiver.Run)
		}
		e.bg.Go(e.limits.runMaintenance)
		if !e.opts.InStep {
			e.bg.Go(func() { noteLogEnd(e) })
			e.bg.Go(func() { saveNotices(e) })
		}
		e.bg.Go(e.runCleaner)
		e.bg.Go(e.saver.Run)
		e.buildIndexes()
	}
	e.ready.Store(true)
	e.taking.Store(true)
	if e.compactions != nil {
		e.startCompactions()
	}
	if e.log == nil {
		if !e.opts.InStep {
			e.bg.Go(func() { shrinkTables(e) })
		}
		return stats, nil
	}
	if err := e.transfers.Adopt(&stats.Adoption, e.hooks.Load().admit); err != nil {
		return stats, err
	}
	if !e.opts.Restored {
		e.copiedIn = slices.Concat(stats.Taken, stats.ToRefresh)
	}
	for st := range e.tables.All().Values() {
		e.indexer.Check(st)
	}
	err := e.findWaitingWrites(&stats)
	if err == nil && e.undo != nil && !e.opts.manualUndo {
		e.undo.Run()
	}
	return stats, err
}

// claimLog gives the new segments the name of this start.
func claimLog(e *Engine) error {
	if e.opts.ClaimLog == nil {
		return nil
	}
	start, err := e.opts.ClaimLog()
	e.log.SetName(start)
	return err
}

func (e *Engine) replayLog(s *schema.Snapshot, stats *Stats) error {
	r := newReplay(e, s)
	defer r.strays.close()
	ls, err := e.log.ReplayInto(r.buffer, r.record)
	if done := r.finish(); err == nil {
		err = done
	}
	if err == nil {
		err = r.strays.finish()
	}
	stats.Segments, stats.Records, stats.TornBytes = ls.Segments, ls.Records, ls.TornBytes
	if ls.TornBytes > 0 {
		e.counterIDs.ForgetAll()
		e.opts.Log.WarnContext(event.Strikes(event.CommitLog, nil), "The commit log ends in bytes that cannot be read, and all writes from there on are lost here. "+
			"Their number is unknown. A crash takes only writes that were not synced, but a bad block also takes synced ones")
	}
	stats.Unknown, stats.Truncated, stats.Mutations = r.unknown, r.truncated, int(r.mutations.Load())
	return err
}

// openTables opens the live SSTables of all stores, and deletes the files of SSTables that are no longer live. No reads or writes run
// during the call. The parameter "emptied" is true if the operator has emptied the commit log.
func (e *Engine) openTables(s *schema.Snapshot, emptied bool, stats *Stats) error {
	if err := e.voidReplacedIndexes(); err != nil {
		return err
	}
	known, opening := map[schema.UUID]bool{}, e.tables.NewOpening()
	for st := range e.tables.All().Values() {
		for _, s := range append(st.Current().IndexStores(), st) {
			known[s.ID] = true
			cleared, err := e.noteCleared(s, emptied)
			if err == nil {
				err = opening.Add(s, e.opts.DiskLost || e.opts.Restored || cleared, &stats.Findings)
			}
			if err != nil {
				return err
			}
		}
	}
	if err := opening.Finish(e.unopenable); err != nil {
		return err
	}
	for st := range e.tables.All().Values() {
		stats.Tables += len(st.Current().SSTables)
		if err := e.recallIndexes(st, st.Current().IndexStores()); err != nil {
			return err
		}
	}
	e.tables.RecoverTTLs()
	if err := e.root.SkipGenerations(known, e.opts.latest()); err != nil {
		return err
	}
	waits := func(id schema.UUID, dir string) { e.waiting[id], stats.Waiting = true, append(stats.Waiting, dir) }
	dropped := func(id schema.UUID) bool { return e.isDropped(id, s) }
	if err := e.root.SortOutUnknown(known, dropped, e.hooks.Load().SaveDropped, waits, &stats.Findings); err != nil {
		return err
	}
	return e.manifest.Commit(nil) // from now on, files with the names of removed SSTables belong to the operator
}

// voidReplacedIndexes marks a table's classic (not storage-attached) indexes as not built if an operator has replaced some of the table's
// SSTables. A file counts as replaced if it is newer than the manifest's last edit. So at startup, this function must run before any other
// edit of the manifest. If another edit came first and the node then crashed, the next start would miss the replacement.
func (e *Engine) voidReplacedIndexes() error {
	var void []*legacy.Index
	for st := range e.tables.All().Values() {
		if list := st.Current().Indexes; len(list) > 0 && st.HasReplacedFiles() {
			void = append(void, list...)
		}
	}
	return e.tables.NoteBuilt(void, false)
}

// recallIndexes restores the build state of a table's indexes at startup. If an index is incomplete, it marks the table's indexes as not
// built. It also deletes the files of dropped indexes, and those that no index lists.
func (e *Engine) recallIndexes(st *table.Store, list []*table.Store) error {
	v := st.Current()
	whole := true
	var dirs []string
	for _, s := range list {
		dirs = append(dirs, s.Dir)
		whole = whole && (len(v.SSTables) == 0 || e.manifest.Entry(s.ID).Built)
	}
	if !whole {
		st.BeginRebuild()
	} else if err := e.tables.NoteBuilt(v.Indexes, true); err != nil {
		return err
	}
	if st.Tidy {
		return nil
	}
	e.bg.Report(folder.RemoveUnlisted(sliceutil.Map(list, func(s *table.Store) *folder.Folder { return s.Folder })), "removal")
	return folder.RemoveIndexes(e.opts.FS, st.Dir, dirs)
}

// noteCleared reports whether the operator has emptied a table's folder as well as the commit log, as the command "ccm clear" does. If so,
// it reports the lost rows to Hooks.Losing, because the other replicas may still have them.
func (e *Engine) noteCleared(st *table.Store, emptied bool) (bool, error) {
	if !emptied || len(e.manifest.Entry(st.ID).Live) == 0 || e.opts.Restored {
		return false, nil
	}
	found, err := sstable.List(e.opts.FS, st.Dir)
	if cleared := err == nil && len(found) == 0; !cleared {
		return false, nil
	}
	return true, e.losing(st, Loss{Ranges: wholeRing})
}

// Instructions for restores and upgrades often tell the operator to empty the commit log. After a drain, emptying the log loses nothing.
// Otherwise the writes that were not flushed are gone, and the engine reports the loss.

// openLog prepares the commit log to continue its numbering after an operator has emptied the log, or has restored the data without the
// log. It reports whether a log that once had records is now empty.
func (e *Engine) openLog(stats *Stats) (emptied bool, err error) {
	first, found, err := e.log.First()
	if err != nil {
		return false, err
	}
	gone, _ := e.manifest.Log()
	switch {
	case found && e.opts.Restored && gone == 0 && first > 1: // the manifest was lost with its disk, but the commit log survived
		gone = first - 1
	case found:
		return false, nil
	default:
		emptied = gone > 0 || e.before != nil && !e.before.Flushed
		stats.LogLost = emptied && !e.opts.Restored && (e.before == nil || !e.before.Flushed)
		if stats.LogLost {
			e.counterIDs.ForgetAll()
		}
		if stats.LogLost && e.opts.LogLost != nil {
			if err := e.opts.LogLost(); err != nil {
				return false, err
			}
		}
		if e.before != nil { // the manifest may have been deleted too
			gone = max(gone, e.before.Truncation.Seq)
		}
		// Change data capture uses the commit log's sequence numbers as its positions, so these numbers must not go back.
		if e.changes != nil {
			gone = max(gone, e.changes.Covered())
		}
		if emptied || e.opts.Restored || e.opts.Archive != nil { // new segment ids must differ from old ones in an archive
			e.log.NumberFrom(e.opts.latest())
		}
	}
	if gone == 0 {
		return emptied, nil
	}
	e.log.Forgo(gone)
	return emptied, e.manifest.Commit(manifest.Edit(nil).Released(gone))
}
