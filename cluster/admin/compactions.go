package admin

import (
	"context"

	"github.com/helenusdb/helenus/cql/schema"
)

// Compactor has the methods behind the admin operations for compaction.
type Compactor interface {
	Indexed
	Compact(ctx context.Context, c Compact, tables []*schema.Table) error
	// Rewrite rewrites the SSTables of the tables, for upgradesstables or garbagecollect.
	Rewrite(ctx context.Context, r Rewrite, tables []*schema.Table) error
	CompactionStats() (CompactionStats, error)
	CompactionHistory() ([]Compaction, error)
	SetAutoCompaction(on bool, tables []*schema.Table) error
	// StopCompactions stops the compaction with the given id, or all compactions of the given kind. A kind is a name from Cassandra's
	// OperationType. The warning says why nothing could be stopped.
	StopCompactions(kind, id string) (warning string, err error)
	// AutoCompaction reports whether a table is compacted in the background.
	AutoCompaction(t *schema.Table) (bool, error)
	// CompactionThresholds returns min_threshold and max_threshold of a table.
	CompactionThresholds(t *schema.Table) (low, high int, err error)
	// Cleanup removes the data of token ranges that the node no longer owns. The warning names the rows that stay because they are owed.
	Cleanup(ctx context.Context, a CleanupArguments, tables []*schema.Table) (warning string, err error)
	// ForceCompact compacts the SSTables that hold the given partition keys, ignoring gc_grace_seconds.
	ForceCompact(ctx context.Context, t *schema.Table, keys []string) error
	// EstimateCompression compresses samples of a table's SSTables in memory, and changes nothing.
	EstimateCompression(ctx context.Context, t *schema.Table) (CompressionEstimate, error)
}

// These are the admin operations (verbs) that call the methods of the interface Compactor.
var (
	CompactVerb                = command("compact", detached|undrained, compact)
	UpgradeSSTablesVerb        = command("upgradesstables", detached|undrained, rewrite("upgradesstables"))
	GarbageCollectVerb         = command("garbagecollect", detached|undrained, rewrite("garbagecollect"))
	CompactionStatsVerb        = query("compactionstats", harmless, compactionStats)
	CompactionHistoryVerb      = query("compactionhistory", harmless, compactionHistory)
	EnableAutoCompactionVerb   = command("enableautocompaction", 0, autoCompaction(true)).offered("Enable autocompaction for the given keyspace and table")
	DisableAutoCompactionVerb  = command("disableautocompaction", 0, autoCompaction(false)).offered("Disable autocompaction for the given keyspace and table")
	StatusAutoCompactionVerb   = query("statusautocompaction", harmless, autoCompactions)
	StopVerb                   = warningCommand("stop", 0, stopCompactions)
	GetCompactionThresholdVerb = query("getcompactionthreshold", harmless, compactionThresholds)
	CleanupVerb                = warningCommand("cleanup", detached|undrained, cleanup).offered("Triggers the immediate cleanup of keys no longer belonging to a node. By default, clean all keyspaces")
	ForceCompactVerb           = command("forcecompact", detached|undrained, forceCompact)
	RecompressSSTablesVerb     = command("recompress_sstables", detached|undrained, rewrite("recompress_sstables"))
	EstimateCompressionVerb    = query("estimatecompression", lasting|undrained, estimateCompression)
)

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

// CompressionEstimator returns the work of estimatecompression as a function, for the web console.
func CompressionEstimator(node Parts) func(context.Context, TableArguments) (CompressionEstimate, error) {
	return func(ctx context.Context, a TableArguments) (CompressionEstimate, error) {
		return estimateCompression(ctx, mustPart[Compactor](node), a)
	}
}

func estimateCompression(ctx context.Context, n Compactor, a TableArguments) (CompressionEstimate, error) {
	t, err := a.storedTable(n)
	if err != nil {
		return CompressionEstimate{}, err
	}
	return n.EstimateCompression(ctx, t)
}

// StopArguments are the arguments of nodetool stop.
type StopArguments struct {
	Kind string `json:"compaction_type,omitempty"`
	ID   string `json:"id,omitempty"`
}

func stopCompactions(_ context.Context, n Compactor, a StopArguments) (warning string, err error) {
	return n.StopCompactions(a.Kind, a.ID)
}

// AutoCompaction says whether a table is compacted in the background.
type AutoCompaction struct {
	Keyspace string `json:"keyspace"`
	Table    string `json:"table"`
	Running  bool   `json:"running"`
}

// AutoCompactions is the answer to statusautocompaction.
type AutoCompactions struct {
	Tables []AutoCompaction `json:"tables"`
}

func autoCompactions(_ context.Context, n Compactor, a Names) (AutoCompactions, error) {
	tables, err := a.find(n.Schema(), Argument)
	if err != nil {
		return AutoCompactions{}, err
	}
	for _, t := range tables {
		tables = append(tables, n.IndexTables(t)...)
	}
	out := AutoCompactions{Tables: []AutoCompaction{}}
	for _, t := range tables {
		on, err := n.AutoCompaction(t)
		if err != nil {
			return AutoCompactions{}, err
		}
		out.Tables = append(out.Tables, AutoCompaction{t.Keyspace, t.Name, on})
	}
	return out, nil
}

// Thresholds is the answer to getcompactionthreshold.
type Thresholds struct {
	Low  int `json:"min_threshold"`
	High int `json:"max_threshold"`
}

func compactionThresholds(_ context.Context, n Compactor, a TableArguments) (Thresholds, error) {
	t, err := a.one(n.Schema())
	if err != nil {
		return Thresholds{}, err
	}
	low, high, err := n.CompactionThresholds(t)
	return Thresholds{low, high}, err
}

// CleanupArguments are the arguments of cleanup.
type CleanupArguments struct {
	Names
	Jobs        int  `json:"jobs,omitempty" flag:"-j --jobs" help:"Number of sstables to work on simultanously, 0 to use all available compaction threads"`
	GiveUpOwed  bool `json:"give_up_owed,omitempty" flag:"--give-up-owed" help:"Also remove the rows that this node still owes to their owners. They may be the last copy"`
	DeliverOwed bool `json:"deliver_owed,omitempty" flag:"--deliver-owed" help:"Also deliver the owed rows that may have been deleted. Deleted rows may come back"`
}

func cleanup(ctx context.Context, n Compactor, a CleanupArguments) (warning string, err error) {
	tables, err := a.find(n.Schema(), Failed)
	switch {
	case err != nil:
		return "", err
	case a.GiveUpOwed && a.DeliverOwed:
		return "", Argument("--give-up-owed and --deliver-owed exclude each other")
	case (a.GiveUpOwed || a.DeliverOwed) && len(a.Tables) > 0:
		return "", Argument("Rows are owed by keyspace, so --give-up-owed and --deliver-owed take no tables")
	}
	return n.Cleanup(ctx, a, tables)
}

// ForceCompactArguments are the arguments of forcecompact.
type ForceCompactArguments struct {
	TableArguments
	Keys []string `json:"keys"`
}

func forceCompact(ctx context.Context, n Compactor, a ForceCompactArguments) error {
	t, err := a.one(n.Schema())
	if err != nil {
		return err
	}
	return n.ForceCompact(ctx, t, a.Keys)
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

// CompactArguments are the arguments of nodetool compact.
type CompactArguments struct {
	Names
	Compact
}

func compact(ctx context.Context, n Compactor, a CompactArguments) error {
	if a.UserDefined {
		if len(a.Files) == 0 {
			return Argument("name the files of a user-defined compaction")
		}
		return n.Compact(ctx, a.Compact, nil)
	}
	if a.SplitOutput && (a.StartToken != "" || a.EndToken != "") {
		return Argument("Invalid option combination: Can not use split-output here")
	}
	tables, err := a.withIndexes(n)
	if a.StartToken != "" || a.EndToken != "" || a.Partition != "" { // tokens and keys do not apply to an index
		tables, err = a.find(n.Schema(), Refused)
	}
	if err != nil {
		return err
	}
	return n.Compact(ctx, a.Compact, tables)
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

func rewrite(kind string) func(context.Context, Compactor, RewriteArguments) error {
	return func(ctx context.Context, n Compactor, a RewriteArguments) error {
		tables, err := a.withIndexes(n)
		if err != nil {
			return err
		}
		a.Kind = kind
		return n.Rewrite(ctx, a.Rewrite, tables)
	}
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

func compactionStats(_ context.Context, n Compactor, _ Nothing) (CompactionStats, error) {
	return n.CompactionStats()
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

// CompactionHistory is the answer to compactionhistory.
type CompactionHistory struct {
	Compactions []Compaction `json:"compactions"`
}

func compactionHistory(_ context.Context, n Compactor, _ Nothing) (CompactionHistory, error) {
	list, err := n.CompactionHistory()
	return CompactionHistory{list}, err
}

func autoCompaction(on bool) func(context.Context, Compactor, Names) error {
	return func(_ context.Context, n Compactor, a Names) error {
		tables, err := a.find(n.Schema(), Argument)
		if err != nil {
			return err
		}
		return n.SetAutoCompaction(on, tables)
	}
}
