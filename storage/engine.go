// Package storage is the storage engine of one node: the commit log that makes writes durable, memtables, SSTables,
// secondary indexes, and reads that merge them. Start with Engine.
//
// Source: org.apache.cassandra.db.ColumnFamilyStore, Keyspace, commitlog.CommitLog.
package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/internal/throttle"
	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/arrivals"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/counterid"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/index/legacy/pruning"
	"github.com/helenusdb/helenus/storage/index/sai/build"
	"github.com/helenusdb/helenus/storage/internal/background"
	"github.com/helenusdb/helenus/storage/internal/cache"
	"github.com/helenusdb/helenus/storage/internal/intent"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/reading"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/sampler"
	"github.com/helenusdb/helenus/storage/savedcache"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/transfer"
	"github.com/helenusdb/helenus/storage/undo"
)

// Errors of the engine.
var (
	// ErrCorrupt is wrapped, with file and offset, by errors about damage on disk that a crash cannot explain.
	ErrCorrupt = commitlog.ErrCorrupt
	// ErrNotReplayed is returned by methods that need the log to be replayed first.
	ErrNotReplayed = errors.New("the engine has not replayed its log yet")
	// ErrClosed is returned by calls that Close interrupted.
	ErrClosed = commitlog.ErrClosed
	// ErrUnknownTable is returned for a table that is not in the schema of the engine.
	ErrUnknownTable = table.ErrUnknownTable
)

// Commit lets the caller of a write wait until the write is durable.
type Commit = commitlog.Commit

// Engine stores the tables of one node. All methods are safe for concurrent use, except Replay and Close.
type Engine struct {
	opts       Options
	dir        string // "" for an in-memory engine
	bg         *background.Group
	root       *folder.Root
	manifest   *manifest.Manifest // nil for an in-memory engine
	runs       manifest.RunJournal
	ttls       manifest.TTLs
	history    *manifest.History // nil for an in-memory engine
	tables     *table.Set
	indexer    *build.Indexer
	pruner     *pruning.Pruner
	reader     *reading.Reader
	transfers  *transfer.Service
	snapshots  *snapshot.Keeper
	saver      *savedcache.Saver
	archiver   *archive.Archiver // nil without Options.Archive, and before Replay
	undo       *undo.Keeper      // nil without an undo window
	throttle   writeThrottle
	postponed  postponedWrites
	samplers   sampler.Set
	views      viewHost
	viewWrites viewWrites
	limits     maintenance

	logDir  string             // folder of the commit log
	lock    io.Closer          // lock on the folder; nil for an in-memory engine
	log     *commitlog.Log     // nil for an in-memory engine
	cache   *cache.Cache       // nil for an in-memory engine
	waits   *sstable.DiskWaits // nil for an in-memory engine
	budget  *sstable.Budget    // nil for an in-memory engine
	columns sstable.ColumnCounts
	rows    *table.RowCache // nil for none
	changes *cdc.Log        // nil without change data capture
	notices *notice.Log
	// compactions is nil for an in-memory engine. Code that calls the compaction manager may hold the lock Engine.change, but no other
	// lock of the engine.
	compactions *compaction.Manager
	arrivals    *arrivals.Tracker
	counterIDs  *counterid.Keeper
	// copiedIn lists the tables into whose folders Replay has found SSTables copied. It is empty after the restore of a whole node.
	copiedIn []*schema.Table

	ready       atomic.Bool   // Replay has finished
	taking      atomic.Bool   // writes are accepted: from the end of Replay until Drain
	viewed      atomic.Bool   // some table is a materialized view
	replayed    atomic.Uint64 // the last replayed sequence number during Replay, else 0
	exchanges   atomic.Uint64 // counts the changes of the live SSTables
	columnIndex atomic.Int64  // column_index_size, in bytes
	router      atomic.Pointer[ViewRouter]
	hooks       atomic.Pointer[Hooks]
	pool        sync.Pool     // *scratch
	wakeCleaner chan struct{} // capacity 1

	locks [1024]longlock.Disk // partition locks, by hash (LockPartition)
	// This mutex serialises SetSchema and Truncate, and guards the fields below. It is taken before the locks of table.Set.
	change longlock.Disk
	// This field records the latest schema. During Replay it holds the schema of the node's previous run, or nil if that is unknown.
	before *manifest.Run
	// This is the generation number for the next schema.
	generation uint64
	// This set holds the tables that have data on this node but are missing from the schema. Such tables have no store.
	waiting map[schema.UUID]bool
	// dropped lists the dropped tables and indexes that still have an entry in the manifest.
	dropped []schema.UUID
	listed  table.Definitions // the tables of the last SetSchema
}

// Open opens an engine's folder and creates any missing parts. If dir is "", the engine keeps everything in memory. The caller must call
// Replay next.
func Open(dir string, opts Options) (*Engine, error) {
	opts = opts.withDefaults()
	if err := opts.validate(); err != nil {
		return nil, err
	}
	if dir != "" {
		// Clean the folder's name, so that it matches the cleaned names that path.Join derives from it.
		dir = path.Clean(dir)
	}
	e := &Engine{opts: opts, dir: dir, bg: background.New(opts.Log), wakeCleaner: make(chan struct{}, 1)}
	e.root = &folder.Root{FS: opts.FS, Dir: dir, HostID: opts.HostID, Restored: opts.Restored, DiskSwapped: opts.DiskSwapped,
		OlderStart: opts.OlderStart, Mode: opts.Compatibility, Partitioner: opts.Partitioner, Background: e.bg}
	e.throttle = writeThrottle{bg: e.bg, pacer: pacer{origin: time.Now()}, space: opts.MemtableSpace, wake: make(chan struct{}, 1)}
	e.hooks.Store(&Hooks{})
	e.columnIndex.Store(int64(e.opts.ColumnIndexSize))
	e.opts.Tuning.Watch(tuning.ColumnIndexSize, func(kib int) {
		if e.columnIndex.Store(int64(kib) << 10); e.compactions != nil {
			e.compactions.SetColumnIndexSize(kib << 10)
		}
	})
	e.pool.New = func() any { return new(scratch) }
	var err error
	if dir != "" {
		err = e.open(dir)
	}
	if e.assemble(); err != nil {
		return nil, errors.Join(fmt.Errorf("open %s: %w", dir, err), e.Close())
	}
	e.assembleUndo()
	return e, nil
}

// assemble builds the parts of the engine, in the order in which they depend on each other.
func (e *Engine) assemble() {
	o := &e.opts
	e.tables = table.NewSet(table.Options{
		Root: e.root, TTLs: &e.ttls, Partitioner: o.Partitioner, Cache: e.cache, Waits: e.waits, Rows: e.rows, Guardrails: o.Guardrails,
		Budget: e.budget, Handles: o.Handles,
		FlushWriters: o.FlushWriters, ColumnIndexSize: e.columnIndex.Load, Sequence: e.sequence, SyncLog: e.syncLog,
		Read: func(ctx context.Context, r *request.Read, st *table.Store) row.Iterator {
			return e.reader.ReadStore(ctx, r, st)
		},
		Events: table.Events{
			Opened: func(f *table.File, graphs bool) { e.indexer.Prepare(f, graphs) },
			Changed: func(st *table.Store) {
				e.exchanges.Add(1)
				e.compactions.Notify(st.ID)
				e.indexer.Check(st)
			},
			Adopting: e.adopting, Flushed: e.flushedHook, Freed: e.relieved, Due: e.kick, Damaged: o.Damaged,
		},
	})
	e.limits = maintenance{opts: o, dir: e.dir, logDir: e.logDir, bg: e.bg, tables: e.tables, log: e.log, cache: e.cache, throttle: &e.throttle,
		disk: diskGuard{compactions: e.compactions, log: o.Log, brake: brake{pacer: pacer{origin: time.Now()}}}}
	e.notices = newNotices(e)
	e.arrivals = arrivals.New(e.tables, o.Partitioner, e.compactions)
	e.counterIDs = counterid.Open(counterid.Options{FS: o.FS, Dir: e.dir, LogDir: e.logDir, Partitioner: o.Partitioner, Log: o.Log, Random: o.Random})
	e.indexer = build.New(e.tables, e.bg, build.Options{Partitioner: o.Partitioner, MemtableSpace: o.MemtableSpace, Ready: e.ready.Load})
	e.pruner = &pruning.Pruner{
		Tables: e.tables, Compactions: e.compactions, MemtableSpace: o.MemtableSpace, Now: o.now,
		Fill: func(ctx context.Context, id schema.UUID, name string, step func(int) error) error {
			return e.fillIndexBy(ctx, id, name, true, step)
		},
	}
	e.reader = reading.New(e.tables, e.indexer, &e.samplers, reading.Options{
		Partitioner: o.Partitioner, Tombstones: o.Tombstones, Guardrails: o.Guardrails, Log: o.Log, Memory: o.Memory,
		PurgeLimit: o.Compaction.PurgeLimit, Horizon: o.Compaction.Horizon, Scheduler: o.Scheduler, Cold: e.waits.Cold,
	})
	e.transfers = transfer.New(e.root, e.tables, transfer.Host{
		Apply: e.Apply, SyncLog: e.syncLog, Flush: e.Flush, Bringing: e.bringing, UnlessTruncated: e.unlessTruncated, Steady: e.steady, Room: e.room,
		RebuildIndexes: e.rebuildIndexes, Partitioner: o.Partitioner, ColumnIndexSize: o.ColumnIndexSize, Columns: &e.columns,
	})
	e.views = viewHost{tables: e.tables, reader: e.reader, opts: o, hooks: &e.hooks, route: e.route}
	e.viewWrites = viewWrites{viewHost: &e.views, engine: e, bg: e.bg, intents: &intent.Log{FS: o.FS, Dir: e.dir, Truncated: e.truncated}}
	links := throttle.New(int64(o.Tuning.Get(tuning.SnapshotLinks)))
	o.Tuning.Watch(tuning.SnapshotLinks, func(rate int) { links.SetRate(int64(rate)) })
	e.snapshots = &snapshot.Keeper{Root: e.root, Tables: e.tables, Partitioner: o.Partitioner, Links: links, Flush: e.Flush}
	e.saver = &savedcache.Saver{Options: o.SavedCaches, Root: e.root, Tables: e.tables, Reader: e.reader, Tuning: o.Tuning, Keys: e.cache, Rows: e.rows}
}

// The maintenance loop runs a check each time 1/notifyPart of the memtable space has been written, and at least every maxNotify bytes.
const (
	notifyPart = 64
	maxNotify  = 1 << 20
)

func (e *Engine) open(dir string) error {
	fs, logDir := e.opts.FS, e.opts.LogDir(dir)
	e.logDir = logDir
	e.throttle.left.Store(math.MaxInt64)
	for _, d := range []string{dir, logDir} {
		if err := fs.MkdirAll(d); err != nil {
			return err
		}
	}
	var err error
	if e.lock, err = fs.Lock(path.Join(dir, "engine.lock")); err != nil {
		return err
	}
	e.compactions = e.newCompactions()
	if e.opts.Folder == nil {
		if e.opts.Folder, err = format.Open(fs, dir); err != nil {
			return err
		}
	}
	if err = e.root.Open(e.opts.Folder); errors.Is(err, ErrCorrupt) {
		return fmt.Errorf("%w. %s", err, manifestAdvice(e))
	} else if err != nil {
		return err
	}
	e.manifest, e.runs = e.root.Manifest, manifest.RunJournal{FS: fs, Dir: dir}
	e.generation, e.waiting = e.opts.Generation, map[schema.UUID]bool{}
	if e.before, err = manifest.LastRun(fs, dir); err != nil {
		return err
	}
	if err := e.ttls.Open(fs, dir); err != nil {
		return err
	}
	e.cache, e.waits = cache.New(e.opts.CacheSize), sstable.NewDiskWaits()
	e.budget = sstable.NewBudget(sstable.BudgetOptions{
		Limit: e.opts.SSTableMemory, Cache: e.cache, FileCache: e.opts.FileCache, Log: e.opts.Log, Restless: e.opts.tiny,
	})
	if e.opts.RowCacheSize > 0 {
		e.rows = &table.RowCache{Cache: cache.NewPages(e.opts.RowCacheSize)}
	}
	notify := min(e.opts.MemtableSpace/notifyPart, maxNotify)
	if _, total, err := fs.Space(dir); err == nil {
		notify = min(notify, total/minFreePart/8) // the disk's reserve must hold what is written between two checks
	}
	notify = max(notify, 4<<10)
	reached, released := e.manifest.Log()
	e.log = commitlog.Open(fs, logDir, commitlog.Options{
		SegmentSize: e.opts.usualSegment(), Mode: e.opts.Sync, Period: e.opts.SyncPeriod, Window: e.opts.GroupWindow,
		MinSequence: reached, Released: released, InStep: e.opts.InStep,
		Notify: func() { e.throttle.wrote(notify) }, NotifyBytes: int(notify), Failed: e.opts.LogFailed,
		Padding: commitlog.Padding{Block: e.opts.RewrittenBlock, Body: notice.Padding, Least: notice.LeastPadding},
	})
	if e.opts.LogSpace == 0 {
		e.opts.LogSpace = min(defaultLogSpace, max(e.opts.MemtableSpace, leastLogSpace))
		if _, total, err := fs.Space(logDir); err == nil {
			e.opts.LogSpace = min(e.opts.LogSpace, total/4)
		}
	}
	e.opts.LogSpace = max(e.opts.LogSpace, int64(e.opts.usualSegment()))
	return e.openChanges()
}

// FlushLog returns once all writes applied so far would survive a kill of the process. Call it before acknowledging a write. It costs
// almost nothing if there are no new writes.
func (e *Engine) FlushLog() error {
	if e.log == nil {
		return nil
	}
	return e.log.Flush()
}

// LogFlushed reports whether FlushLog has nothing to do. It never waits.
func (e *Engine) LogFlushed() bool { return e.log == nil || e.log.Flushed() }

// Tail returns a Commit for all writes applied so far. A caller that waits for it knows that the rows which it has read are as durable as an
// acknowledged write.
func (e *Engine) Tail() Commit {
	if e.log == nil {
		return Commit{}
	}
	return e.log.Tail()
}

// SyncsWrites reports whether a write is acknowledged only after a sync.
func (e *Engine) SyncsWrites() bool { return e.dir != "" && e.opts.Sync != SyncPeriodic }

// Sync makes everything applied so far durable.
func (e *Engine) Sync() error {
	if e.log == nil {
		return nil
	}
	if err := e.flushUnlogged(); err != nil {
		return err
	}
	return e.log.Sync()
}

// MemoryBytes returns the memory that memtables and indexes use, in bytes.
func (e *Engine) MemoryBytes() int64 {
	var n int64
	for st := range e.tables.All().Values() {
		v := st.Current()
		n += v.MemtableBytes()
		for _, x := range v.Indexes {
			n += x.Bytes()
		}
	}
	return n
}

// Close syncs the log and closes the engine. Memtables are not flushed: the log has their data. No other call may be
// running or follow.
func (e *Engine) Close() error {
	e.bg.Stop()
	if e.compactions != nil {
		e.compactions.Close()
	}
	e.tables.Stop()
	e.bg.Wait()
	if e.undo != nil && e.ready.Load() {
		e.undo.Close()
	}
	if e.manifest != nil {
		if e.taking.Load() {
			e.bg.Report(e.notices.Checkpoint(), "checkpoint of the change feeds")
		}
		e.tables.DeleteObsolete()
		e.bg.Report(e.arrivals.Save(e.opts.FS, e.dir), "record of the changes since the last repair")
	}
	var errs []error
	if e.log != nil {
		if err := e.log.Close(); err != nil { // a failed log may lose records even without a power cut
			errs = append(errs, err)
			e.counterIDs.ForgetAll()
		}
		e.counterIDs.Stop(e.log.LastSequence())
		if !e.dirty() {
			e.bg.Report(e.runs.NoteFlushed(), "record of the end of the run")
		}
		e.runs.Close()
	}
	if e.manifest != nil {
		errs = append(errs, e.manifest.Close())
	}
	e.tables.Close()
	if e.history != nil {
		e.history.Close()
	}
	if e.lock != nil {
		errs = append(errs, e.lock.Close())
	}
	return errors.Join(errs...)
}

// Indexer returns the builder of storage-attached and SASI indexes.
func (e *Engine) Indexer() *build.Indexer { return e.indexer }

// HasFiles reports whether the engine keeps SSTables. An engine that keeps its data only in memory can neither send nor receive SSTables.
func (e *Engine) HasFiles() bool { return e.dir != "" }

// Transfers returns the service that imports, sends and receives SSTables.
func (e *Engine) Transfers() *transfer.Service { return e.transfers }

// Snapshots returns the keeper of the engine's snapshots and incremental backups.
func (e *Engine) Snapshots() *snapshot.Keeper { return e.snapshots }
