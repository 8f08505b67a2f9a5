package operations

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
	CompressionRatio    float64 `json:"sstable_compression_ratio"` // -1 if there is no ratio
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
	// LiveMean and LiveMax are the mean and the maximum number of live rows per read, over the last few minutes. LiveMean is -1 if there
	// were no reads.
	LiveMean float64 `json:"average_live_cells_per_slice_last_five_minutes"`
	LiveMax  int64   `json:"maximum_live_cells_per_slice_last_five_minutes"`
	// TombstoneMean and TombstoneMax are the mean and the maximum number of tombstones per read, over the last few minutes. TombstoneMean
	// is -1 if there were no reads.
	TombstoneMean float64 `json:"average_tombstones_per_slice_last_five_minutes"`
	TombstoneMax  int64   `json:"maximum_tombstones_per_slice_last_five_minutes"`

	// nodetool fills in these fields from the answer of LargestPartitionsVerb.
	Largest   TablePartitions `json:"-"`
	LargestAt int64           `json:"-"`
}

// Percentiles holds the percentiles 50, 75, 95, 98 and 99 of a distribution, followed by its minimum and its maximum.
type Percentiles [7]float64
