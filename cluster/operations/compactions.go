package operations

// CompressionEstimate is the answer to estimatecompression. Its sizes are those of a table's Data.db files on one node, in bytes.
type CompressionEstimate struct {
	Uncompressed int64 `json:"uncompressed"`
	Stored       int64 `json:"stored"`
	// Other is the size of the files beside the data, such as indexes and filters. No compressor changes it.
	Other int64 `json:"other"`
	// Class is the compressor that the table has now, or "" if it has none.
	Class string `json:"class"`
	// Compressors is empty if the table has no data.
	Compressors []CompressorEstimate `json:"compressors"`
}

// CompressorEstimate says what one compressor would make of a table, with chunks of 16 KiB.
type CompressorEstimate struct {
	Class string `json:"class"`
	Bytes int64  `json:"bytes"`
	// DecodeMicros is the time in which one chunk is decompressed.
	DecodeMicros float64 `json:"decode_micros"`
}

// CleanupArguments are the arguments of cleanup.
type CleanupArguments struct {
	Names
	Jobs        int  `json:"jobs,omitempty" flag:"-j --jobs" help:"Number of sstables to work on simultanously, 0 to use all available compaction threads"`
	GiveUpOwed  bool `json:"give_up_owed,omitempty" flag:"--give-up-owed" help:"Also remove the rows that this node still owes to their owners. They may be the last copy"`
	DeliverOwed bool `json:"deliver_owed,omitempty" flag:"--deliver-owed" help:"Also deliver the owed rows that may have been deleted. Deleted rows may come back"`
}

// Compact describes a major compaction or a user-defined compaction.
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
	// Kind is upgradesstables, recompress_sstables or garbagecollect.
	Kind string `json:"kind"`
	Jobs int    `json:"jobs,omitempty"`
	// NoValidate, NoSnapshot and SkipCorrupted apply to scrub.
	NoValidate    bool `json:"no_validate,omitempty" noeffect:"nodetool scrub -n"`
	NoSnapshot    bool `json:"no_snapshot,omitempty"`
	SkipCorrupted bool `json:"skip_corrupted,omitempty"`
	// KeepDoubtful makes the refills that are waiting keep the rows that may have been deleted. It applies to scrub.
	KeepDoubtful bool `json:"keep_doubtful,omitempty"`
	// All makes upgradesstables also rewrite the SSTables that already have the current version. A nonzero MaxTimestamp limits the rewrite
	// to SSTables that were created before that time.
	All          bool  `json:"all,omitempty"`
	MaxTimestamp int64 `json:"max_timestamp,omitempty"`
	// Cells, if true, makes garbagecollect remove overwritten cells too.
	Cells bool `json:"cells,omitempty"`
	// Alone makes garbagecollect ignore the deletions in other SSTables.
	Alone bool `json:"alone,omitempty"`
}

// RewriteArguments are the arguments of scrub, upgradesstables and garbagecollect.
type RewriteArguments struct {
	Names
	Rewrite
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

// ActiveCompaction describes a running compaction. The fields Completed and Total measure its progress, and the field Unit names their
// unit.
type ActiveCompaction struct {
	ID        string `json:"id"`
	Kind      string `json:"compaction_type"`
	Keyspace  string `json:"keyspace"`
	Table     string `json:"table"`
	Completed int64  `json:"completed"`
	Total     int64  `json:"total"`
	Unit      string `json:"unit"`
	// SSTables is the number of SSTables that the compaction reads.
	SSTables int `json:"sstables"`
	// Directory is the folder to which the compaction writes.
	Directory string `json:"target_directory"`
}

// Compaction is a finished compaction.
type Compaction struct {
	ID       string `json:"id"`
	Keyspace string `json:"keyspace_name"`
	Table    string `json:"columnfamily_name"`
	At       int64  `json:"compacted_at"` // milliseconds since 1970
	In       int64  `json:"bytes_in"`
	Out      int64  `json:"bytes_out"`
	// Merged[n] is the number of rows that were merged from n SSTables.
	Merged     map[int]int64     `json:"rows_merged"`
	Properties map[string]string `json:"compaction_properties"`
}
