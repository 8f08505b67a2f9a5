package node

import (
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/antientropy/refill/refillpart"
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/feed"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/tables/tableops"
	"github.com/helenusdb/helenus/cluster/tables/truncation"
	"github.com/helenusdb/helenus/cluster/tables/viewbuild"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/event"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/row"
)

// clocksDiffer is how far a coordinator's clock may be ahead of a replica's clock. A replica leaves old tombstones out of its answers. As
// long as the clocks are within this limit, the replica uses the coordinator's time to decide which tombstones are old. All replicas then
// leave out the same tombstones, so their digests are equal.
const clocksDiffer = 2 * time.Second

// openEngine opens the node's data in four phases. First it opens the storage engine and replays the commit log. Then it creates the
// replica and the coordinator. Next it applies the metadata changes that have arrived meanwhile. Finally it starts the background work.
func (n *Node) openEngine(snapshot *schema.Snapshot) error {
	var last *manifest.Run
	if n.opts.Dir != "" {
		last, _ = manifest.LastRun(n.opts.FS, n.opts.Dir) // storage.Open reports the error
	}
	stats, err := n.openStorage(snapshot, last)
	if err != nil {
		return err
	}
	if err := n.connect(); err != nil {
		return errors.Join(err, n.engine.Close())
	}
	if err := n.install(last); err != nil {
		return err
	}
	if (last != nil || stats.Tables > 0) && !n.clock.KeepsMarks() {
		err = n.Refills.TakeOver()
	}
	if err != nil { // a full disk must not stop the start: the marks then hold in memory, and the next start tries again
		n.opts.Log.Warn("Cannot record what an earlier version may have purged", slog.Any("reason", err))
	} else {
		n.clock.SetKeepsMarks()
	}
	n.Tables.FoundChanged(changedTables(n.engine, &n.opts, last, &stats))
	return n.startWork(&stats)
}

// changedTables returns the tables whose rows may have been replaced or lost since the node's previous run.
func changedTables(e *storage.Engine, o *Options, last *manifest.Run, stats *storage.Stats) []*schema.Table {
	replaces := last == nil && o.peers().Replace.IsValid()
	if replaces || o.Storage.Restored || o.Rewind != nil || stats.LogLost || len(stats.Replaced)+len(stats.Overwritten) > 0 {
		return e.Tables()
	}
	return stats.Taken
}

// openStorage opens the storage engine and replays its commit log. The parameter "last" describes the node's previous run, or is nil.
func (n *Node) openStorage(snapshot *schema.Snapshot, last *manifest.Run) (stats storage.Stats, err error) {
	o := n.opts.Storage
	o.Scheduler, o.RewrittenBlock = n.scheduler, n.opts.Encryption.RewrittenBlock
	o.Partitioner, o.FS, o.Folder, o.HostID, o.Log = n.opts.Partitioner, n.opts.FS, n.folder, &n.self.ID, n.opts.Log
	o.Compaction.PurgeLimit, o.Compaction.Bootstrapping = n.retention.PurgeLimit, n.view.Joining
	o.Compaction.Now, o.Compaction.Latest = n.clock.Earliest, n.clock.Latest
	o.Compaction.Horizon = func() time.Time { return n.clock.Trusted().Add(clocksDiffer) }
	o.Generation, o.Tuning, o.Essential = n.view.Metadata().Generation, n.settings, localdata.EventsID
	o.Compaction.ExpiryLimit = func(t *schema.Table) int64 {
		return min(feed.ExpiryLimit(n.view.Metadata(), n.self.ID, t), n.clock.Removable().Unix())
	}
	o.Undo.Window, o.Undo.Now, o.Undo.Expiry = n.settings.AtStart().Duration(tuning.UndoWindow), n.clock.Wall, n.clock.Removable
	o.Undo.Shares = tableops.UndoShares(n.view, n.gaps, n.self, n.opts.Partitioner)
	o.Feeds.Feeds, o.Feeds.Epoch = feed.Queues(n.view.Metadata(), n.self), n.view.Metadata().Epoch
	if n.folder != nil {
		if err := n.markExternalFolders(); err != nil {
			return stats, err
		}
		if err := n.disks.list(n.folder); err != nil {
			return stats, err
		}
	}
	if err := n.watchLosses(&o); err != nil {
		return stats, err
	}
	if n.engine, err = storage.Open(n.opts.Dir, o); err != nil {
		return stats, err
	}
	n.events = &tableevents.Log{
		Engine: n.engine, Table: snapshot.Table("system", "local"), Partitioner: n.opts.Partitioner, Clock: n.clock, ByTime: n.opts.purgesByTime(),
		AllowsAddenda: func() bool { return n.view.Metadata().IsWide() },
		Exists:        func(id schema.UUID) bool { return n.Schema().ByID.Has(id) },
	}
	n.store = localdata.New(localdata.Options{Cluster: n.view, Meta: n.meta, Clock: n.clock, Engine: n.engine})
	n.viewRecords = viewbuild.NewRecords(viewbuild.RecordsOptions{
		Cluster: n.view, Clock: n.clock, Engine: n.engine, Log: n.opts.Log, Partitioner: n.opts.Partitioner,
	})
	n.retention.SavePinsIn(n.events)
	n.engine.SetHooks(n.engineHooks())
	if stats, err = n.replay(last); err == nil {
		// A full disk must not stop the start. The record matters only if the node is killed before it has called FoundChanged.
		_, _ = n.events.BeginChange(n.life, changedTables(n.engine, &n.opts, last, &stats)...)
		err = n.disks.rememberStandIns()
	}
	if err == nil && (o.Restored || len(stats.Replaced)+len(stats.Overwritten) > 0) {
		err = n.retention.NoteRestored(n.events, n.engine.Tables())
	}
	if err == nil && (o.Restored || len(stats.Overwritten) > 0) {
		err = n.gaps.Spare()
	}
	if err == nil && n.opts.Rewind != nil {
		err = n.opts.Rewind.Rewind(n.engine, tableevents.Archived{Log: n.events})
	}
	if err != nil {
		return stats, errors.Join(err, n.engine.Close())
	}
	if n.gaps.Outdated() { // the notices of an older copy lack the writes that the node has taken since
		if err := n.engine.Notices().OrderAll(notice.Lost); err != nil {
			return stats, errors.Join(err, n.engine.Close())
		}
	}
	n.logReplay(&stats)
	if stats.Records > 0 {
		n.opts.Log.Info("Replayed the commit log", slog.Int("segments", stats.Segments), slog.Int("mutations", stats.Mutations),
			slog.Int("flushed", stats.Truncated), slog.Int("unknown_table", stats.Unknown), slog.Int("torn_bytes", stats.TornBytes),
			slog.Int64("took_ms", time.Since(n.life.Started()).Milliseconds()))
	}
	return stats, nil
}

func (n *Node) engineHooks() storage.Hooks {
	hooks := tableops.EngineHooks(tableops.HooksOptions{
		Cluster: n.view, Engine: n.engine, Store: n.store, Gaps: n.gaps, Events: n.events, Settings: n.settings,
		Salvager: n.salvager, ViewRecords: n.viewRecords, Mounted: n.disks.mounted, Log: n.opts.Log,
	})
	hooks.Purging = func(t *schema.Table, timestamp int64) error {
		return refillpart.NotePurge(n.life, n.events, t, timestamp)
	}
	hooks.PurgeMark = func(t *schema.Table) int64 { return n.events.Records().PurgeMark(t.ID) }
	hooks.DoubtView = func(view *schema.Table) {
		if n.stage.reached(stageAssembled) { // before that, only a restore writes, and a check follows it anyway
			n.ViewChecks.Doubt(view.ID)
		}
	}
	hooks.Pin, hooks.Delayed = n.retention.Pin, n.retention.Delayed
	return hooks
}

// install creates the node's remaining parts, and applies the changes of the metadata that have come since the start.
func (n *Node) install(last *manifest.Run) (err error) {
	n.following.Lock()
	n.assembleParts()
	n.Feeds.Start()
	n.Refills.CloseRegained(n.view.Metadata())
	n.stage.enter(stageAssembled)
	err = n.loadSystemTables()
	n.following.Unlock()
	if err != nil {
		return err
	}
	n.Views.BuildViews(n.Schema())
	n.meta.Reapply() // catch up with changes made during the start
	n.following.Lock()
	err, n.earlyDrops = n.Truncator.CatchUpDrops(n.earlyDrops, last), nil
	n.following.Unlock()
	if err != nil {
		return err
	}
	n.following.Lock()
	n.stage.enter(stageLoaded)
	n.transactions.Follow(nil)
	n.following.Unlock()
	return nil
}

// startWork lets the node answer its peers, and starts its background work.
func (n *Node) startWork(stats *storage.Stats) error {
	n.Repairs.LowerRepairs()
	if n.peers != nil {
		n.serve()
		if !n.opts.Peers.NoSchedule {
			if err := n.Repairs.OpenSchedule(); err != nil {
				return err
			}
		}
	}
	n.engine.CompleteWrites()
	n.Hints.BindSettings()
	n.Settings.bind(n.Members.Data.Streams)
	for _, t := range stats.ToRefresh {
		n.Tables.RefreshAtStart(t)
	}
	if n.Refills.StartRefills(); n.peers != nil {
		n.life.Go(n.Members.SettleDebts)
		n.life.Go(n.ballots.RecoverPromises)
	}
	n.life.Go(n.Tables.FinishFollowUps)
	if n.opts.Dir != "" {
		n.clock.SetLeavesNoFiles()
		n.disks.reserve.Fill()
		n.life.Go(n.Tables.WatchSnapshots)
		n.life.Go(n.Tables.ExpireRestores)
		if !n.opts.NoViewSchedule {
			n.life.Go(n.ViewChecks.Run)
		}
		n.life.Go(func() { n.clock.Keep(n.life, n.opts.FS, n.opts.Dir, n.opts.Log) })
		n.life.Go(func() { n.disks.dropLostSSTables(n.life, n.engine) })
	}
	return nil
}

// replay replays the engine's commit log with the node's schema. The parameter "last" describes the node's previous run, or is nil.
func (n *Node) replay(last *manifest.Run) (storage.Stats, error) {
	s := n.view.Metadata()
	if last == nil || last.Generation != s.Generation {
		return n.engine.Replay(s.Schema)
	}
	first := s.Schema
	if remade := truncation.RemadeSince(s, last.Epoch, last.Had); len(remade) > 0 {
		first = truncation.Without(first, remade, last.Epoch)
	}
	stats, err := n.engine.Replay(first)
	if err == nil {
		n.viewRecords.VoidReused(s, last.Epoch, func(schema.UUID) {}) // no build runs yet
	}
	if err == nil && first != s.Schema {
		n.engine.SetSchema(s.Schema)
	}
	return stats, err
}

// watchLosses sets three callbacks of the engine. o.Damaged handles a damaged SSTable, o.LogLost handles a lost commit log, and
// o.Compaction.Obsolete lets compactions drop expired Paxos state. If a data directory was lost, watchLosses also marks all data as
// possibly incomplete.
func (n *Node) watchLosses(o *storage.Options) error {
	if o.Damaged == nil { // if the callback is set, disk_failure_policy stops the node
		o.Damaged = n.salvager.Damaged
	}
	o.LogLost = func() error { return n.gaps.LoseAll(refill.LostLog, n.lastRan) }
	o.Compaction.Obsolete = func(t *schema.Table) func([]byte, *row.Row) bool {
		if t.ID != localdata.PaxosID || !n.stage.reached(stageAssembled) {
			return nil
		}
		return n.replica.Obsolete
	}
	if o.DiskLost {
		return n.gaps.LoseAll(refill.LostDisk, n.lastRan)
	}
	return nil
}

// loadSystemTables reads the system tables in which the node stores its own state. It skips data that are damaged.
func (n *Node) loadSystemTables() error {
	// The timestamps in these tables come from the node's own counter, so the counter must be advanced past them. The clock's state file
	// is not enough: snapshots do not include it, and it may be lost.
	n.clock.Pass(max(n.engine.MaxTimestamp(localdata.PaxosID), n.engine.MaxTimestamp(schema.TableID("system", "batches"))))
	load := func() error { return errors.Join(n.Views.LoadViews(), n.Repairs.Load()) }
	for err := load(); err != nil; err = load() {
		if !slices.ContainsFunc(n.engine.Damaged(), func(t *schema.Table) bool { return t.Keyspace == "system" }) {
			return err
		}
		if failed := n.salvager.Salvage(n.life, n.engine); failed != nil {
			return errors.Join(err, failed)
		}
	}
	return nil
}

// logReplay logs the unexpected files that the engine found in table folders.
func (n *Node) logReplay(stats *storage.Stats) {
	log := n.opts.Log
	if stats.Removed > 0 {
		log.Info("Removed SSTables that were obsolete or unfinished when the node stopped", slog.Int("sstables", stats.Removed))
	}
	if len(stats.Doubtful) > 0 {
		log.Warn("Obsolete SSTables are set aside, because they may be copies from a snapshot. If you have copied them in, load them with "+
			"nodetool import. Otherwise delete them",
			slog.Any("sstables", stats.Doubtful))
	}
	if stats.LogLost {
		log.WarnContext(event.Strikes(event.CommitLog, nil), "The commit log was emptied although the node was not drained: the writes that it had not flushed are lost here")
	}
	for _, name := range stats.Waiting {
		log.Warn("Data of a table that the schema lacks are kept until the schema has it. If it was dropped, delete them", slog.String("path", name))
	}
	for _, gone := range slices.Concat(stats.Replaced, stats.Overwritten) {
		log.Warn("An SSTable was removed or replaced while the node was stopped", slog.String("files", gone))
	}
	for _, t := range slices.CompactFunc(slices.Clone(stats.Taken), func(a, b *schema.Table) bool { return a.ID == b.ID }) {
		count := sliceutil.Count(stats.Taken, func(x *schema.Table) bool { return x.ID == t.ID })
		log.Info("Loaded SSTables that were copied into a table's folder", slog.String("table", t.Keyspace+"."+t.Name), slog.Int("sstables", count))
	}
	for _, err := range stats.Left {
		log.Error("Cannot load an SSTable that was copied into a table's folder", slog.String("error", err.Error()))
	}
}
