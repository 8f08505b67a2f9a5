package admin

import (
	"context"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
)

// Node has the methods that verbs call. They are safe for concurrent use. A missing feature returns an Unsupported
// error.
type Node interface {
	// Schema returns the current schema.
	Schema() *schema.Snapshot
	Info() (Info, error)
	Ringer
	Meter
	Archiver
	Capturer
	Maintainer
	Sampler
	Switches
	HintKeeper
	Mover
	Repairer

	Flush(ctx context.Context, tables []*schema.Table) error
	Drain(ctx context.Context) error

	// TableStats also accepts the index tables that IndexTables returns.
	TableStats(t *schema.Table) (TableStats, error)
	IndexTables(t *schema.Table) []*schema.Table
	TableHistograms(t *schema.Table) (TableHistograms, error)

	Compact(ctx context.Context, c Compact, tables []*schema.Table) error
	// Rewrite scrubs, upgrades or collects garbage of tables.
	Rewrite(ctx context.Context, r Rewrite, tables []*schema.Table) error
	VerifyTables(ctx context.Context, v Verify, tables []*schema.Table) error
	CompactionStats() (CompactionStats, error)
	CompactionHistory() ([]Compaction, error)
	// CompactionThroughput returns the limit in MiB a second; 0 for none.
	CompactionThroughput() (float64, error)
	SetCompactionThroughput(mib int) error
	SetAutoCompaction(on bool, tables []*schema.Table) error
	Compactor
	// InvalidateCache empties the key or the row cache.
	InvalidateCache(kind CacheKind) error

	// Snapshot makes a snapshot of tables under a tag; ttl is 0 for one that stays.
	Snapshot(ctx context.Context, tag string, skipFlush bool, ttl time.Duration, tables []*schema.Table) error
	// ListSnapshots lists all snapshots, including those of dropped tables.
	ListSnapshots() ([]Snapshot, error)
	// ClearSnapshots removes the snapshots that f picks.
	ClearSnapshots(f func(*Snapshot) bool) error
	Import(ctx context.Context, i Import, t *schema.Table) (ImportResult, error)
}

// CacheKind is one of the caches.
type CacheKind string

// The caches that can be emptied.
const (
	KeyCache CacheKind = "key"
	RowCache CacheKind = "row"
)

// Info is the answer to info.
type Info struct {
	ID               string   `json:"id"`
	GossipActive     bool     `json:"gossip_active"`
	NativeActive     bool     `json:"native_transport_active"`
	Load             int64    `json:"load"`              // bytes on disk
	UncompressedLoad int64    `json:"uncompressed_load"` // bytes
	Generation       int64    `json:"generation_no"`     // seconds since 1970 when it was started
	Uptime           int64    `json:"uptime"`            // seconds
	HeapUsed         int64    `json:"heap_memory_used"`  // bytes
	HeapMax          int64    `json:"heap_memory_max"`   // bytes
	OffHeap          int64    `json:"off_heap_memory_used"`
	DataCenter       string   `json:"data_center"`
	Rack             string   `json:"rack"`
	Exceptions       int64    `json:"exceptions"`
	KeyCache         Cache    `json:"key_cache"`
	RowCache         Cache    `json:"row_cache"`
	CounterCache     Cache    `json:"counter_cache"`
	ChunkCache       Cache    `json:"chunk_cache"` // pages of tables on disk
	PercentRepaired  float64  `json:"percent_repaired"`
	Tokens           []string `json:"tokens"`
}

// Cache describes a cache. Sizes are in bytes.
type Cache struct {
	Entries    int64 `json:"entries"`
	Size       int64 `json:"size"`
	Capacity   int64 `json:"capacity"`
	Hits       int64 `json:"hits"`
	Requests   int64 `json:"requests"`
	SavePeriod int   `json:"save_period"` // seconds
}

// TableStats is one table in the answer to tablestats. Sizes are in bytes. Latencies are in milliseconds, or -1 if
// unknown.
type TableStats struct {
	Keyspace string `json:"keyspace"`
	Table    string `json:"table"`
	// Index is true for the table of an index, whose name is then table.index.
	Index               bool    `json:"index,omitempty"`
	SSTables            int64   `json:"sstable_count"`
	OldSSTables         int64   `json:"old_sstable_count"`
	MaxSSTable          int64   `json:"max_sstable_size"`
	SSTablesPerLevel    []int64 `json:"sstables_in_each_level,omitempty"`
	SpaceLive           int64   `json:"space_used_live"`
	SpaceTotal          int64   `json:"space_used_total"`
	SpaceSnapshots      int64   `json:"space_used_by_snapshots_total"`
	OffHeap             int64   `json:"off_heap_memory_used_total"`
	CompressionRatio    float64 `json:"sstable_compression_ratio"` // -1 for none
	Partitions          int64   `json:"number_of_partitions_estimate"`
	MemtableCells       int64   `json:"memtable_cell_count"`
	MemtableSize        int64   `json:"memtable_data_size"`
	MemtableOffHeap     int64   `json:"memtable_off_heap_memory_used"`
	MemtableSwitches    int64   `json:"memtable_switch_count"`
	SpeculativeRetries  int64   `json:"speculative_retries"`
	Reads               int64   `json:"local_read_count"`
	ReadLatency         float64 `json:"local_read_latency_ms"`
	Writes              int64   `json:"local_write_count"`
	WriteLatency        float64 `json:"local_write_latency_ms"`
	PendingFlushes      int64   `json:"pending_flushes"`
	PercentRepaired     float64 `json:"percent_repaired"`
	BytesRepaired       int64   `json:"bytes_repaired"`
	BytesUnrepaired     int64   `json:"bytes_unrepaired"`
	BytesPendingRepair  int64   `json:"bytes_pending_repair"`
	FilterFalse         int64   `json:"bloom_filter_false_positives"`
	FilterFalseRatio    float64 `json:"bloom_filter_false_ratio"`
	FilterSpace         int64   `json:"bloom_filter_space_used"`
	FilterOffHeap       int64   `json:"bloom_filter_off_heap_memory_used"`
	SummaryOffHeap      int64   `json:"index_summary_off_heap_memory_used"`
	CompressionOffHeap  int64   `json:"compression_metadata_off_heap_memory_used"`
	PartitionMin        int64   `json:"compacted_partition_minimum_bytes"`
	PartitionMax        int64   `json:"compacted_partition_maximum_bytes"`
	PartitionMean       int64   `json:"compacted_partition_mean_bytes"`
	DroppableTombstones float64 `json:"droppable_tombstone_ratio"`
	// The mean and maximum numbers of rows and tombstones per read in the last minutes. The mean is -1 without reads.
	LiveMean      float64 `json:"average_live_cells_per_slice_last_five_minutes"`
	LiveMax       int64   `json:"maximum_live_cells_per_slice_last_five_minutes"`
	TombstoneMean float64 `json:"average_tombstones_per_slice_last_five_minutes"`
	TombstoneMax  int64   `json:"maximum_tombstones_per_slice_last_five_minutes"`
}

// Percentiles are the values at 50, 75, 95, 98 and 99 percent of a distribution, and the least and the greatest.
type Percentiles [7]float64

// TableHistograms is one table in the answer to tablehistograms. Latencies are in microseconds. Nil means unknown.
type TableHistograms struct {
	Keyspace      string       `json:"keyspace"`
	Table         string       `json:"table"`
	ReadLatency   *Percentiles `json:"read_latency"`
	WriteLatency  *Percentiles `json:"write_latency"`
	SSTables      *Percentiles `json:"sstables"`
	PartitionSize *Percentiles `json:"partition_size"`
	CellCount     *Percentiles `json:"cell_count"`
}

// Compact is a major or a user-defined compaction.
type Compact struct {
	SplitOutput bool     `json:"split_output,omitempty"`
	UserDefined bool     `json:"user_defined,omitempty"`
	Files       []string `json:"files,omitempty"`
	StartToken  string   `json:"start_token,omitempty"`
	EndToken    string   `json:"end_token,omitempty"`
	Partition   string   `json:"partition,omitempty"`
}

// Rewrite says how to rewrite SSTables.
type Rewrite struct {
	// Kind is scrub, upgradesstables or garbagecollect.
	Kind string `json:"kind"`
	Jobs int    `json:"jobs,omitempty"`
	// NoValidate, NoSnapshot and SkipCorrupted apply to scrub.
	NoValidate    bool `json:"no_validate,omitempty"`
	NoSnapshot    bool `json:"no_snapshot,omitempty"`
	SkipCorrupted bool `json:"skip_corrupted,omitempty"`
	// All makes upgradesstables rewrite SSTables of the current version too. A nonzero MaxTimestamp limits it to older
	// SSTables.
	All          bool  `json:"all,omitempty"`
	MaxTimestamp int64 `json:"max_timestamp,omitempty"`
	// Cells makes garbagecollect remove overwritten cells too.
	Cells bool `json:"cells,omitempty"`
}

// Verify says how to check SSTables.
type Verify struct {
	Extended     bool `json:"extended,omitempty"`
	Quick        bool `json:"quick,omitempty"`
	CheckVersion bool `json:"check_version,omitempty"`
	CheckTokens  bool `json:"check_tokens,omitempty"`
	// MarkUnrepaired and FailurePolicy say what follows for a damaged SSTable.
	MarkUnrepaired bool `json:"mark_unrepaired,omitempty"`
	FailurePolicy  bool `json:"failure_policy,omitempty"`
}

// CompactionStats is the answer to compactionstats.
type CompactionStats struct {
	Compactors       int                `json:"concurrent_compactors"`
	Pending          map[string]int     `json:"pending_tasks"` // by keyspace.table
	Completed        int64              `json:"compactions_completed"`
	Compacted        int64              `json:"data_compacted"` // bytes
	Aborted          int64              `json:"compactions_aborted"`
	Reduced          int64              `json:"compactions_reduced"`
	Dropped          int64              `json:"sstables_dropped_from_compaction"`
	FifteenMinute    float64            `json:"fifteen_minute_rate"` // compactions a minute
	Mean             float64            `json:"mean_rate"`           // compactions an hour
	Throughput       float64            `json:"compaction_throughput_mib"`
	Active           []ActiveCompaction `json:"active_compactions"`
	RemainingSeconds int64              `json:"active_compaction_remaining_time"` // -1: not known
}

// ActiveCompaction is a running compaction; Completed and Total are in Unit.
type ActiveCompaction struct {
	ID        string `json:"id"`
	Kind      string `json:"compaction_type"`
	Keyspace  string `json:"keyspace"`
	Table     string `json:"table"`
	Completed int64  `json:"completed"`
	Total     int64  `json:"total"`
	Unit      string `json:"unit"`
	// SSTables is how many SSTables it reads, Directory where it writes.
	SSTables  int    `json:"sstables"`
	Directory string `json:"target_directory"`
}

// Compaction is a finished compaction.
type Compaction struct {
	ID         string            `json:"id"`
	Keyspace   string            `json:"keyspace_name"`
	Table      string            `json:"columnfamily_name"`
	At         int64             `json:"compacted_at"` // milliseconds since 1970
	In         int64             `json:"bytes_in"`
	Out        int64             `json:"bytes_out"`
	Merged     map[int]int64     `json:"rows_merged"` // rows by the number of tables that they were in
	Properties map[string]string `json:"compaction_properties"`
}

// Snapshot is the snapshot of one table under one tag; sizes are bytes, times milliseconds since 1970.
type Snapshot struct {
	Tag      string `json:"snapshot"`
	Keyspace string `json:"keyspace"`
	Table    string `json:"table"`
	// True is the space that deleting the snapshot would free.
	True int64 `json:"true_size"`
	// Tables is the part of True that SSTables use.
	Tables  int64 `json:"true_tables_size"`
	Size    int64 `json:"size_on_disk"`
	Created int64 `json:"creation_time"`
	Expires int64 `json:"expiration_time"` // 0: never
}

// Import describes an import of SSTable folders into a table.
type Import struct {
	Directories []string `json:"directories"`
	// KeepLevel and KeepRepaired preserve the SSTables' level and repair state.
	KeepLevel    bool `json:"keep_level,omitempty"`
	KeepRepaired bool `json:"keep_repaired,omitempty"`
	NoVerify     bool `json:"no_verify,omitempty"`
	NoTokens     bool `json:"no_tokens,omitempty"`
	Extended     bool `json:"extended_verify,omitempty"`
	Copy         bool `json:"copy_data,omitempty"`
	KeepCaches   bool `json:"no_invalidate_caches,omitempty"`
	// Refresh imports what was put into the table's own folder.
	Refresh bool `json:"refresh,omitempty"`
}

// ImportResult is the result of an import.
type ImportResult struct {
	Imported int `json:"imported"` // SSTables
	// Failed maps each directory that was not imported to the reason.
	Failed map[string]string `json:"failed,omitempty"`
}
