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
	"log/slog"
	"math"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/ram"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage/cache"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/sampler"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Errors of the engine.
var (
	// ErrCorrupt is wrapped, with file and offset, by errors about damage on disk that a crash cannot explain.
	ErrCorrupt = commitlog.ErrCorrupt
	// ErrNotReplayed is returned by methods that need the log to be replayed first.
	ErrNotReplayed = errors.New("the engine has not replayed its log yet")
	// ErrClosed is returned by calls that Close interrupted.
	ErrClosed = commitlog.ErrClosed
	// ErrUnknownTable is returned for a table that is not in the engine's schema.
	ErrUnknownTable = errors.New("the storage engine does not know the table")
)

// SyncMode says when a write is acknowledged (commitlog_sync).
type SyncMode = commitlog.Mode

// The sync modes.
const (
	SyncPeriodic = commitlog.Periodic
	SyncBatch    = commitlog.Batch
	SyncGroup    = commitlog.Group
)

// Options configure an Engine. Zero values mean Cassandra's defaults.
type Options struct {
	// Partitioner computes the tokens of partition keys; nil means Murmur3.
	Partitioner token.Partitioner
	// FS is the file system; nil means the operating system's.
	FS vfs.FS
	// CommitLogDir is the folder of the commit log; "" means commitlog within the engine's folder.
	CommitLogDir string
	Sync         SyncMode
	SyncPeriod   time.Duration // commitlog_sync_period
	GroupWindow  time.Duration // commitlog_sync_group_window
	SegmentSize  int           // commitlog_segment_size, in bytes
	// InStep makes the log work only within calls to it, without goroutines of its own, as simulations need.
	InStep bool
	// MaxMutation is max_mutation_size in bytes. 0 means half a log segment, which is also the maximum.
	MaxMutation int
	// SkipCorrupt makes Replay skip damaged parts of the log and lose what they held.
	SkipCorrupt bool
	// MemtableSpace limits the bytes of all memtables: the sum of memtable_heap_space and memtable_offheap_space. The
	// largest memtable is flushed when the active ones exceed the fraction CleanupThreshold of it
	// (memtable_cleanup_threshold); 0 means a half.
	//
	// Deviation: Cassandra's default is 1 / (flush writers + 1). Here one flush writer writes all memtables of a table,
	// so one half can fill while the other is flushed, which leaves fewer SSTables to compact.
	MemtableSpace    int64
	CleanupThreshold float64
	FlushWriters     int // memtable_flush_writers; 0 is 2
	// LogSpace is commitlog_total_space. 0 means the least of 8 GiB, a quarter of the volume, and the memtable space
	// (but at least 1 GiB). A start replays the whole log, and without a limit tables with few writes would keep it
	// long.
	LogSpace        int64
	ColumnIndexSize int // column_index_size, in bytes
	// Tuning holds the settings that can change while the engine runs; nil means their defaults.
	Tuning *tuning.Store
	// CacheSize limits the bytes of cached SSTable pages and key positions: file_cache_size plus key_cache_size. 0
	// means a default, a negative value no cache.
	CacheSize int64
	// RowCacheSize limits the bytes of the row cache (row_cache_size); 0 disables it.
	RowCacheSize int64
	SavedCaches  SavedCaches
	// Tombstones limits how many tombstones a read may scan.
	Tombstones TombstoneLimits
	// Memory is what the reads of other nodes are charged to; nil has no limit.
	Memory *ram.Pool
	// Guardrails checks the partitions of new SSTables; nil checks nothing.
	Guardrails *guardrail.Rails
	// Archive, unless nil, copies a log segment, given by its path and file name. One goroutine calls it, and the
	// segment stays until it returns nil. It must return soon after its context is cancelled.
	Archive func(ctx context.Context, path, name string) error
	// CDC configures change data capture; nil turns it off. Its folder "" means cdc_raw within the engine's folder.
	CDC *cdc.Options
	// Essential is a small table that takes writes on a full disk too, because making room needs them. If the log has no
	// room, they are durable only after Sync or a flush.
	Essential schema.UUID
	// DiskLost makes the start give up the SSTables whose files are missing.
	DiskLost bool
	// Restored says that an operator has put a snapshot of the whole node in place. It implies DiskLost.
	Restored bool
	// Generation is that of the metadata log which gives the schema to Replay.
	Generation uint64
	// LogLost, unless nil, is called by Replay when the commit log was emptied although it may have held writes. The
	// next start no longer knows, so it has to make that fact durable. An error ends the replay.
	LogLost func() error
	// Damaged is told when a read first finds a live SSTable damaged, and LogFailed when the commit log fails for good.
	// They may be nil, and must not block.
	Damaged, LogFailed func(error)
	// Folder is the format version of the engine's folder; if nil, the engine opens it itself.
	Folder *format.Folder
	// HostID is written into SSTable statistics; nil leaves it out.
	HostID *schema.UUID
	// Log receives errors of background work; nil discards them.
	Log        *slog.Logger
	Compaction CompactionOptions
}

// Defaults of Options.
const (
	defaultMemtableSpace    = 512 << 20
	defaultFlushWriters     = 2
	defaultCleanupThreshold = 0.5
	defaultLogSpace         = 8 << 30
	leastLogSpace           = 1 << 30
	defaultCacheSize        = 64 << 20
)

func (o Options) withDefaults() Options {
	if o.Partitioner == nil {
		o.Partitioner = token.Murmur3{}
	}
	if o.FS == nil {
		o.FS = vfs.OS{}
	}
	if o.SegmentSize == 0 {
		o.SegmentSize = commitlog.DefaultSegmentSize
	}
	if o.MaxMutation == 0 {
		o.MaxMutation = o.SegmentSize / 2
	}
	if o.MemtableSpace == 0 {
		o.MemtableSpace = defaultMemtableSpace
	}
	if o.FlushWriters == 0 {
		o.FlushWriters = defaultFlushWriters
	}
	if o.CleanupThreshold == 0 {
		o.CleanupThreshold = defaultCleanupThreshold
	}
	if o.CacheSize == 0 {
		o.CacheSize = defaultCacheSize
	}
	if o.Tuning == nil {
		o.Tuning = tuning.NewStore(nil)
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	return o
}

// minSegment and maxSegment limit commitlog_segment_size, in bytes: positions in a segment are 32-bit numbers.
const (
	minSegment = 4 << 10
	maxSegment = 2<<30 - 1
)

func (o Options) validate() error {
	if o.SegmentSize < minSegment || o.SegmentSize > maxSegment {
		return fmt.Errorf("commit log segments have %d bytes, but must have between %d and %d", o.SegmentSize, minSegment, maxSegment)
	}
	if o.MaxMutation < 0 || o.MaxMutation > o.SegmentSize/2 {
		return fmt.Errorf("the maximum mutation size is %d bytes, but must be at most half a commit log segment, %d", o.MaxMutation, o.SegmentSize/2)
	}
	if o.MemtableSpace < 0 || o.LogSpace < 0 || o.FlushWriters < 1 || o.CleanupThreshold <= 0 || o.CleanupThreshold > 1 {
		return fmt.Errorf("memtables of %d bytes, flushed at %v of them by %d writers, log of %d bytes: must be positive, at most all",
			o.MemtableSpace, o.CleanupThreshold, o.FlushWriters, o.LogSpace)
	}
	return nil
}

// Commit tells when a write is durable.
type Commit = commitlog.Commit

// Engine stores the tables of one node. All methods are safe for concurrent use, except Replay and Close.
type Engine struct {
	*environment
	*tableFolders
	*snapshotter
	throttle writeThrottle
	flushes  flushQueue
	obsolete obsoleteFiles
	busy     busyStores
	indexer  Indexer
	saver    cacheSaver
	archiver archiver
	ttls     ttlFile
	history  history
	samplers sampler.Set

	logDir  string             // folder of the commit log
	lock    io.Closer          // lock on the folder; nil in memory
	log     *commitlog.Log     // nil in memory
	cache   *cache.Cache       // nil in memory
	waits   *sstable.DiskWaits // nil in memory
	rows    *rowCache          // nil for none
	changes *cdc.Log           // nil without change data capture
	// compactions is nil in memory. The only engine lock that may be held while calling it is change.
	compactions *compaction.Manager

	ready       atomic.Bool   // Replay has finished
	taking      atomic.Bool   // writes are accepted: from the end of Replay until Drain
	viewed      atomic.Bool   // some table is a materialized view
	replayed    atomic.Uint64 // the last replayed sequence number during Replay, else 0
	tick        atomic.Int64  // orders additions and removals of index entries
	columnIndex atomic.Int64  // column_index_size, in bytes
	router      atomic.Pointer[ViewRouter]
	hooks       atomic.Pointer[Hooks]
	stores      atomic.Pointer[storeMap]
	indexed     atomic.Pointer[storeMap] // the stores of tables by the ids of their indexes
	pool        sync.Pool                // *scratch
	finders     sync.Pool                // *finders
	wakeCleaner chan struct{}            // capacity 1
	idle        idle                     // belongs to the maintenance loop

	locks [1024]sync.Mutex // partition locks, by hash (LockPartition)
	// bases are the partition locks of writes to tables with materialized views. They are separate from locks, which
	// the caller may already hold.
	bases [256]sync.Mutex
	// gate is held shared by each write from its log append until it is in the memtable, and exclusively by operations
	// that must not overlap a write: changing the set of tables or indexes, truncating, freezing a memtable. A write
	// that holds it waits for the disk only if the log's buffer is full.
	gate sync.RWMutex
	// change serialises SetSchema and Truncate, and guards the rest. Lock order: change, gate.
	change sync.Mutex
	// before has the latest schema, which during Replay is that of the previous run; nil if that is not known.
	// generation is that of the next one. waiting holds the tables that have data here and no store.
	before     *Run
	generation uint64
	waiting    map[schema.UUID]bool
	listed     tableMap // the tables of the last SetSchema
}

// Open opens an engine's folder and creates what is missing. With dir "" everything stays in memory. The caller must
// call Replay next.
func Open(dir string, opts Options) (*Engine, error) {
	env := &environment{opts: opts.withDefaults(), dir: dir, stop: make(chan struct{})}
	folders := &tableFolders{environment: env}
	e := &Engine{environment: env, tableFolders: folders, snapshotter: &snapshotter{tableFolders: folders}, wakeCleaner: make(chan struct{}, 1)}
	e.throttle = writeThrottle{environment: env, wake: make(chan struct{}, 1)}
	e.obsolete = obsoleteFiles{tableFolders: folders, wake: e.kick}
	e.flushes = flushQueue{environment: env, flushOldest: e.flushOldest, idle: sync.Cond{L: &e.flushes.mu}}
	e.indexer = Indexer{environment: env, stores: &e.stores, ready: &e.ready, graphing: make(chan struct{}, 1)}
	e.hooks.Store(&Hooks{})
	e.links = compaction.NewLimiter(int64(e.opts.Tuning.Get(tuning.SnapshotLinks)))
	e.opts.Tuning.Watch(tuning.SnapshotLinks, func(rate int) { e.links.SetRate(int64(rate)) })
	e.columnIndex.Store(int64(e.opts.ColumnIndexSize))
	e.opts.Tuning.Watch(tuning.ColumnIndexSize, func(kib int) {
		if e.columnIndex.Store(int64(kib) << 10); e.compactions != nil {
			e.compactions.SetColumnIndexSize(kib << 10)
		}
	})
	if err := e.opts.validate(); err != nil {
		return nil, err
	}
	e.stores.Store(&storeMap{})
	e.indexed.Store(&storeMap{})
	e.pool.New = func() any { return new(scratch) }
	e.finders.New = func() any { return new(finders) }
	if dir == "" {
		return e, nil
	}
	if err := e.open(dir); err != nil {
		return nil, errors.Join(fmt.Errorf("open %s: %w", dir, err), e.Close())
	}
	return e, nil
}

// The maintenance loop checks after each notifyPart-th of the memtable space was written, and at least every maxNotify bytes.
const (
	notifyPart = 64
	maxNotify  = 1 << 20
)

func (e *Engine) open(dir string) error {
	fs, logDir := e.opts.FS, e.opts.CommitLogDir
	if logDir == "" {
		logDir = path.Join(dir, "commitlog")
	}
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
	name := path.Join(dir, manifestName)
	if info, err := fs.Stat(name); err == nil {
		e.ended = info.ModTime
	}
	if e.manifest, err = openManifest(fs, name, e.opts.Folder); errors.Is(err, ErrCorrupt) {
		return fmt.Errorf("%w. %s", err, manifestAdvice(e))
	} else if err != nil {
		return err
	}
	e.runs = runJournal{fs: fs, name: path.Join(dir, RunName)}
	e.generation, e.waiting = e.opts.Generation, map[schema.UUID]bool{}
	if e.before, err = LastRun(fs, dir); err != nil {
		return err
	}
	if err := e.ttls.open(fs, dir); err != nil {
		return err
	}
	e.cache, e.waits = cache.New(e.opts.CacheSize), sstable.NewDiskWaits()
	if e.opts.RowCacheSize > 0 {
		e.rows = &rowCache{Cache: cache.NewPages(e.opts.RowCacheSize)}
	}
	e.saver = cacheSaver{e.environment, e.cache, e.rows, &e.stores, e.readStore}
	notify := min(e.opts.MemtableSpace/notifyPart, maxNotify)
	if _, total, err := fs.Space(dir); err == nil {
		notify = min(notify, total/minFreePart/8) // the disk's reserve must hold what is written between two checks
	}
	notify = max(notify, 4<<10)
	e.log = commitlog.Open(fs, logDir, commitlog.Options{
		SegmentSize: e.opts.SegmentSize, Mode: e.opts.Sync, Period: e.opts.SyncPeriod, Window: e.opts.GroupWindow,
		MinSequence: e.manifest.state.reached, Released: e.manifest.state.released, SkipCorrupt: e.opts.SkipCorrupt, InStep: e.opts.InStep,
		Notify: func() { e.throttle.wrote(notify) }, NotifyBytes: int(notify), Failed: e.opts.LogFailed,
	})
	if e.opts.LogSpace == 0 {
		e.opts.LogSpace = min(defaultLogSpace, max(e.opts.MemtableSpace, leastLogSpace))
		if _, total, err := fs.Space(logDir); err == nil {
			e.opts.LogSpace = min(e.opts.LogSpace, total/4)
		}
	}
	e.opts.LogSpace = max(e.opts.LogSpace, int64(e.opts.SegmentSize))
	return e.openChanges()
}

// FlushLog returns when everything applied so far would survive a kill of the process. Call it before telling anyone
// about a write. It costs almost nothing if there is nothing new.
func (e *Engine) FlushLog() error {
	if e.log == nil {
		return nil
	}
	return e.log.Flush()
}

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

// MemoryBytes returns the bytes that memtables and indexes hold.
func (e *Engine) MemoryBytes() int64 {
	var n int64
	for st := range e.stores.Load().Values() {
		v := st.state.Load()
		n += v.mem.Bytes()
		for _, m := range v.frozen {
			n += m.Bytes()
		}
		for _, x := range v.indexes {
			n += x.Bytes()
		}
	}
	return n
}

// Close syncs the log and closes the engine. Memtables are not flushed: the log has their data. No other call may be
// running or follow.
func (e *Engine) Close() error {
	close(e.stop)
	if e.compactions != nil {
		e.compactions.Close()
	}
	e.flushes.close()
	e.kept.Wait()
	if e.manifest != nil {
		e.obsolete.deleteUnused()
	}
	var errs []error
	if e.log != nil {
		errs = append(errs, e.log.Close())
		if !e.dirty() {
			e.report(e.runs.noteFlushed(), "record of the end of the run")
		}
		e.runs.close()
	}
	if e.manifest != nil {
		errs = append(errs, e.manifest.close())
	}
	for st := range e.stores.Load().Values() {
		for _, s := range append(st.state.Load().entryStores(), st) {
			s.close()
		}
	}
	e.history.close()
	if e.lock != nil {
		errs = append(errs, e.lock.Close())
	}
	return errors.Join(errs...)
}

// close closes the store's files that have no readers.
func (st *store) close() {
	st.swap(func(v *readState) { v.tables = nil })
}

// Indexer returns the builder of the indexes that are not classic.
func (e *Engine) Indexer() *Indexer { return &e.indexer }

// Tuning returns the settings that can change while the engine runs.
func (e *Engine) Tuning() *tuning.Store { return e.opts.Tuning }
