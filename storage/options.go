package storage

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path"
	"time"

	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/reading"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/savedcache"
	"github.com/helenusdb/helenus/storage/undo"
	"github.com/helenusdb/helenus/storage/vfs"
)

// SyncMode says when a write is acknowledged (commitlog_sync).
type SyncMode = commitlog.Mode

// These are the values of commitlog_sync.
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
	// ClaimLog, unless nil, is called between the replay and the first write. It returns the name for the new segments.
	ClaimLog    func() (string, error)
	Sync        SyncMode
	SyncPeriod  time.Duration // commitlog_sync_period
	GroupWindow time.Duration // commitlog_sync_group_window
	SegmentSize int           // commitlog_segment_size, in bytes
	// ShortSegment, unless 0, makes segments end at this many bytes, for a volume that has no room for whole ones. SegmentSize still
	// limits the size of a write, and a write that exceeds ShortSegment gets a segment to itself.
	ShortSegment int
	// InStep makes the commit log prepare new segments during appends, instead of in a background goroutine. Simulations need that to be
	// deterministic.
	InStep bool
	// Random, unless nil, replaces the generator of counter ids, so that a simulation can be repeated.
	Random func() uint64
	// MaxMutation is max_mutation_size in bytes. 0 means half a log segment, which is also the maximum.
	MaxMutation int
	// MemtableSpace limits the total size of all memtables in bytes. It is the sum of memtable_heap_space and memtable_offheap_space.
	// CleanupThreshold (memtable_cleanup_threshold) is a fraction of that space, and 0 means a half. When the active memtables exceed this
	// fraction, the largest one is flushed.
	//
	// Deviation: Cassandra's default is 1 / (flush writers + 1). Here one flush writer writes all memtables of a table, so one half can
	// fill while the other is flushed, which leaves fewer SSTables to compact.
	MemtableSpace    int64
	CleanupThreshold float64
	FlushWriters     int // memtable_flush_writers; 0 is 2
	// LogSpace is commitlog_total_space. 0 means the smallest of three sizes: 8 GiB, a quarter of the volume, and the memtable space. For
	// this purpose the memtable space counts as at least 1 GiB. The limit is needed because a start replays the whole log, and tables with
	// few writes would otherwise keep the log from shrinking.
	LogSpace        int64
	ColumnIndexSize int // column_index_size, in bytes
	// Tuning holds the settings that package tuning declares; nil means their defaults.
	Tuning *tuning.Store
	// CacheSize limits the cache of SSTable pages and key positions, in bytes. It is file_cache_size plus key_cache_size. 0 selects a
	// default, and a negative value disables the cache.
	CacheSize int64
	// SSTableMemory limits the bytes that open SSTables keep in memory: filters, summaries, offsets and statistics. This memory is taken
	// out of CacheSize, as far as the cache can spare it. 0 means a default.
	SSTableMemory int64
	// FileCache is how many bytes the system's file cache can hold beside the node, or 0 if that is unknown.
	FileCache int64
	// Handles limits how many SSTable files are open at once; nil means vfs.ProcessHandles.
	Handles *vfs.Handles
	// RowCacheSize limits the bytes of the row cache (row_cache_size); 0 disables it.
	RowCacheSize int64
	SavedCaches  savedcache.Options
	// Tombstones limits how many tombstones a read may scan.
	Tombstones reading.TombstoneLimits
	// Memory is the pool that accounts for the reads which this node serves for other nodes. Nil means no limit.
	Memory *ram.Pool
	// Guardrails checks the partitions of new SSTables; nil checks nothing.
	Guardrails *guardrail.Rails
	// Archive, unless nil, copies a commit log segment to the archive. It receives the segment's path and file name, and only one
	// goroutine calls it. The log keeps the segment until Archive returns nil. Archive must return soon after its context is cancelled.
	Archive func(ctx context.Context, path, name string) error
	// RestoreDespiteGaps lets Engine.Restore go on although writes are missing between two archived segments.
	RestoreDespiteGaps bool
	// RestoredFrom is the position of the snapshot from which this start has restored the whole node, or nil if that is unknown.
	RestoredFrom *archive.Position
	// CDC configures change data capture; nil turns it off. If CDC.Dir is "", the changes go to cdc_raw in the engine's folder.
	CDC   *cdc.Options
	Feeds FeedOptions
	Undo  undo.Options
	// Essential is the id of a small table that accepts writes even on a full disk, because freeing space requires writing to it. It does
	// not wait for memory either. If the commit log has no room, its writes become durable with Sync, a flush, or the next logged write.
	Essential schema.UUID
	// DiskLost makes the engine, at startup, give up the SSTables whose files are missing.
	DiskLost bool
	// DiskSwapped says that a disk was mounted over a data directory, or taken off it. Unknown SSTables then do not prove a restore.
	DiskSwapped bool
	// Restored says that an operator has put a snapshot of the whole node in place. It implies DiskLost.
	Restored bool
	// Generation identifies the generation of the metadata log that supplied the schema for Replay.
	Generation uint64
	// LogLost, unless nil, is called by Replay when the commit log was emptied although it may have held writes. The next start cannot
	// detect the loss any more, so LogLost must record the loss durably. An error ends the replay.
	LogLost func() error
	// Damaged is called when a read first finds a live SSTable damaged. LogFailed is called when the commit log fails for good. Both may
	// be nil, and must not block.
	Damaged, LogFailed func(error)
	// RewrittenBlock is commitlog.Padding.Block. It must be set if FS can encrypt.
	RewrittenBlock func() int
	// Folder holds the format version of the engine's folder. If it is nil, the engine opens the folder and reads the version itself.
	Folder *format.Folder
	// Compatibility chooses the version of new SSTables.
	Compatibility format.Mode
	// OlderStart is described at folder.Root.
	OlderStart time.Time
	// HostID is written into SSTable statistics; nil leaves it out.
	HostID *schema.UUID
	// Log receives errors of background work; nil discards them.
	Log        *slog.Logger
	Compaction CompactionOptions
	// Scheduler, unless nil, makes compactions and the reads of repairs give way to clients.
	Scheduler *fair.Scheduler

	tiny   bool // see withTinyBudget
	scaled scaledDisk
	// manualUndo leaves it to a test to take, save and trim the marks of the undo window.
	manualUndo bool
	// maxDerived, unless 0, replaces the constant of that name in tests.
	maxDerived int
}

// scaledDisk lets a test have a crowded disk with few data. Its fields replace those of the same names in compaction.Options.
type scaledDisk struct {
	leastStripe int64
	space       func() (compaction.Space, error)
}

// Defaults of Options.
const (
	defaultMemtableSpace    = 512 << 20
	defaultCleanupThreshold = 0.5
	defaultLogSpace         = 8 << 30
	leastLogSpace           = 1 << 30
	defaultCacheSize        = 64 << 20
	defaultSSTableMemory    = 1 << 30
)

// DefaultFlushWriters is the default of memtable_flush_writers.
const DefaultFlushWriters = 2

func (o Options) withDefaults() Options {
	if o.Partitioner == nil {
		o.Partitioner = token.Murmur3{}
	}
	if o.FS == nil {
		o.FS = vfs.OS{}
	}
	o.SegmentSize = cmp.Or(o.SegmentSize, commitlog.DefaultSegmentSize)
	if o.MaxMutation == 0 {
		o.MaxMutation = o.SegmentSize / 2
	}
	o.MemtableSpace = cmp.Or(o.MemtableSpace, defaultMemtableSpace)
	o.FlushWriters = cmp.Or(o.FlushWriters, DefaultFlushWriters)
	o.CleanupThreshold = cmp.Or(o.CleanupThreshold, defaultCleanupThreshold)
	o.CacheSize = cmp.Or(o.CacheSize, defaultCacheSize)
	if vfs.TestBuild && os.Getenv(TinyBudgetVariable) == "1" {
		o = o.withTinyBudget()
	}
	o.SSTableMemory = cmp.Or(o.SSTableMemory, defaultSSTableMemory)
	if o.Handles == nil {
		o.Handles = vfs.ProcessHandles()
	}
	if o.Tuning == nil {
		o.Tuning = tuning.NewStore(nil)
	}
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	return o
}

// usualSegment returns the disk space that the commit log allocates for a segment, in bytes.
func (o *Options) usualSegment() int {
	return min(cmp.Or(o.ShortSegment, o.SegmentSize), o.SegmentSize)
}

// LogDir returns the folder of the commit log, given the engine's folder.
func (o *Options) LogDir(dir string) string {
	return cmp.Or(o.CommitLogDir, path.Join(dir, "commitlog"))
}

func (o *Options) changesDir(dir string) string {
	if o.CDC != nil && o.CDC.Dir != "" {
		return o.CDC.Dir
	}
	return path.Join(dir, "cdc_raw")
}

// WorkDirs returns the folders of the commit log, the captured changes, the notices of feeds and the saved caches, given the engine's folder.
func (o *Options) WorkDirs(dir string) []string {
	return []string{o.LogDir(dir), o.changesDir(dir), path.Join(dir, notice.DirName), o.SavedCaches.DirIn(dir)}
}

// TinyBudgetVariable is an environment variable for tests. If it is set to 1, SSTables get almost no memory and descriptors. Only a
// program with the build tag "invariants" or "faults" reads it.
const TinyBudgetVariable = "HELENUS_TINY_BUDGET"

// These are the sizes that withTinyBudget sets for tests. An eighth of tinySSTableMemory is left for filters, summaries, offsets and
// checksums.
const (
	tinyCache         = 256 << 10
	tinySSTableMemory = 12 << 10
	tinyOpenFiles     = 4
)

// withTinyBudget returns options with very little memory and very few file descriptors. Under them, even the small SSTables of tests
// constantly have their Bloom filters, summaries, cached pages and descriptors evicted.
func (o Options) withTinyBudget() Options {
	o.CacheSize, o.SSTableMemory, o.Handles, o.tiny = min(o.CacheSize, tinyCache), tinySSTableMemory, vfs.NewHandles(tinyOpenFiles), true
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

// CompactionOptions configure compaction. Zero values mean Cassandra's defaults.
type CompactionOptions struct {
	// Throughput limits how many bytes compaction reads per second (compaction_throughput). 0 means 64 MiB, and a negative value means no
	// limit.
	Throughput int64
	// Concurrent is the number of compactions at a time (concurrent_compactors). 0 means one per processor, but at
	// least 2 and at most 8.
	Concurrent int
	// RowMemory limits the bytes of the rows that all compactions together hold from their inputs; 0 means no limit.
	RowMemory int64
	// Paused disables background compaction until it is enabled for a table (autocompaction_on_startup_enabled: false).
	Paused bool
	// NoStripes keeps compaction from adapting to a crowded disk (compaction_stripes: false).
	NoStripes bool
	// Bootstrapping reports whether the node is still receiving the data of its token ranges; nil means never.
	Bootstrapping func() bool
	// PurgeLimit can keep tombstones for longer than gc_grace_seconds.
	PurgeLimit compaction.PurgeLimit
	// ExpiryLimit, unless nil, returns a time in Unix seconds. Compactions leave a table's data alone that have expired after that time.
	ExpiryLimit func(*schema.Table) int64
	// AllowAggressive lets tables use the option unsafe_aggressive_sstable_expiration.
	AllowAggressive bool
	// Obsolete, unless nil, returns a predicate for the rows of a table that compactions should drop. It returns nil if the table has no
	// such rows.
	Obsolete func(t *schema.Table) func(key []byte, r *row.Row) bool
	// Now is the clock that decides when tombstones can be purged and when data expires; nil means the system clock.
	Now func() time.Time
	// Latest is the clock for the deletion times of new tombstones. The engine also uses it to derive numbers that must never repeat.
	// Latest may be ahead of CompactionOptions.Now, and defaults to that clock.
	Latest func() time.Time
	// Horizon, unless nil, limits which tombstones are left out of the answers to other nodes. Whether a tombstone is old enough is
	// normally decided against the read's own time. If Horizon returns an earlier time, that time is used instead.
	Horizon func() time.Time
}

// This method returns the current time from the clock that decides whether data has expired.
func (o *Options) now() time.Time {
	if f := o.Compaction.Now; f != nil {
		return f()
	}
	return time.Now()
}

// This method returns the current time from the clock CompactionOptions.Latest. The engine uses that time for new tombstones, and for
// numbers that must not repeat.
func (o *Options) latest() time.Time {
	if f := o.Compaction.Latest; f != nil {
		return f()
	}
	return o.now()
}

// isEssential reports whether a write goes to the table Options.Essential alone.
func (o *Options) isEssential(ms []request.Mutation) bool {
	return len(ms) == 1 && ms[0].Table.ID == o.Essential
}
