package admin

import (
	"context"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
)

// Compactor has the methods behind the admin operations for compaction.
type Compactor interface {
	operations.Indexed
	Compact(ctx context.Context, c operations.Compact, tables []*schema.Table) error
	// Rewrite rewrites the SSTables of the tables, for upgradesstables or garbagecollect.
	Rewrite(ctx context.Context, r operations.Rewrite, tables []*schema.Table) error
	CompactionStats() (operations.CompactionStats, error)
	CompactionHistory() ([]operations.Compaction, error)
	SetAutoCompaction(on bool, tables []*schema.Table) error
	// StopCompactions stops the compaction with the given id, or all compactions of the given kind. A kind is a name from Cassandra's
	// OperationType. The warning says why nothing could be stopped.
	StopCompactions(kind, id string) (warning string, err error)
	// AutoCompaction reports whether a table is compacted in the background.
	AutoCompaction(t *schema.Table) (bool, error)
	// CompactionThresholds returns min_threshold and max_threshold of a table.
	CompactionThresholds(t *schema.Table) (low, high int, err error)
	// Cleanup removes the data of token ranges that the node no longer owns. The warning names the rows that stay because they are owed.
	Cleanup(ctx context.Context, a operations.CleanupArguments, tables []*schema.Table) (warning string, err error)
	// ForceCompact compacts the SSTables that hold the given partition keys, ignoring gc_grace_seconds.
	ForceCompact(ctx context.Context, t *schema.Table, keys []string) error
	// EstimateCompression compresses samples of a table's SSTables in memory, and changes nothing.
	EstimateCompression(ctx context.Context, t *schema.Table) (operations.CompressionEstimate, error)
}

// These are the admin operations (verbs) that call the methods of the interface Compactor.
var (
	CompactVerb                = command("compact", detached|undrained|heavy, compact)
	UpgradeSSTablesVerb        = command("upgradesstables", detached|undrained|heavy, rewrite("upgradesstables"))
	GarbageCollectVerb         = command("garbagecollect", detached|undrained|heavy, rewrite("garbagecollect"))
	CompactionStatsVerb        = query("compactionstats", harmless, compactionStats)
	CompactionHistoryVerb      = query("compactionhistory", harmless, compactionHistory)
	EnableAutoCompactionVerb   = command("enableautocompaction", relayed, autoCompaction(true)).offered("Enable autocompaction for the given keyspace and table")
	DisableAutoCompactionVerb  = command("disableautocompaction", relayed, autoCompaction(false)).offered("Disable autocompaction for the given keyspace and table")
	StatusAutoCompactionVerb   = query("statusautocompaction", harmless, autoCompactions)
	StopVerb                   = warningCommand("stop", relayed, stopCompactions)
	GetCompactionThresholdVerb = query("getcompactionthreshold", harmless, compactionThresholds)
	CleanupVerb                = warningCommand("cleanup", detached|undrained|heavy, cleanup).offered("Triggers the immediate cleanup of keys no longer belonging to a node. By default, clean all keyspaces")
	ForceCompactVerb           = command("forcecompact", detached|undrained|heavy, forceCompact)
	RecompressSSTablesVerb     = command("recompress_sstables", detached|undrained|heavy, rewrite("recompress_sstables"))
	EstimateCompressionVerb    = query("estimatecompression", lasting|undrained|relayedReport, estimateCompression)
)

// CompressionEstimator returns the work of estimatecompression as a function, for the web console.
func CompressionEstimator(node Parts) func(context.Context, TableArguments) (operations.CompressionEstimate, error) {
	return func(ctx context.Context, a TableArguments) (operations.CompressionEstimate, error) {
		return estimateCompression(ctx, mustPart[Compactor](node), a)
	}
}

func estimateCompression(ctx context.Context, n Compactor, a TableArguments) (operations.CompressionEstimate, error) {
	t, err := a.storedTable(n)
	if err != nil {
		return operations.CompressionEstimate{}, err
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

func autoCompactions(_ context.Context, n Compactor, a operations.Names) (AutoCompactions, error) {
	tables, err := a.Find(n.Schema(), operations.Argument)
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
	// Released versions answer a request that names no table. Such a request gets the thresholds that a table has by default.
	if a.Keyspace == "" && a.Table == "" {
		return Thresholds{Low: 4, High: 32}, nil
	}
	t, err := a.one(n.Schema())
	if err != nil {
		return Thresholds{}, err
	}
	low, high, err := n.CompactionThresholds(t)
	return Thresholds{low, high}, err
}

func cleanup(ctx context.Context, n Compactor, a operations.CleanupArguments) (warning string, err error) {
	tables, err := a.Find(n.Schema(), operations.Failed)
	switch {
	case err != nil:
		return "", err
	case a.GiveUpOwed && a.DeliverOwed:
		return "", operations.Argument("--give-up-owed and --deliver-owed exclude each other")
	case (a.GiveUpOwed || a.DeliverOwed) && len(a.Tables) > 0:
		return "", operations.Argument("Rows are owed by keyspace, so --give-up-owed and --deliver-owed take no tables")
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

// CompactArguments are the arguments of nodetool compact.
type CompactArguments struct {
	operations.Names
	operations.Compact
}

func compact(ctx context.Context, n Compactor, a CompactArguments) error {
	if a.UserDefined {
		if len(a.Files) == 0 {
			return operations.Argument("name the files of a user-defined compaction")
		}
		return n.Compact(ctx, a.Compact, nil)
	}
	if a.SplitOutput && (a.StartToken != "" || a.EndToken != "") {
		return operations.Argument("Invalid option combination: Can not use split-output here")
	}
	tables, err := a.WithIndexes(n)
	if a.StartToken != "" || a.EndToken != "" || a.Partition != "" { // tokens and keys do not apply to an index
		tables, err = a.Find(n.Schema(), operations.Refused)
	}
	if err != nil {
		return err
	}
	return n.Compact(ctx, a.Compact, tables)
}

func rewrite(kind string) func(context.Context, Compactor, operations.RewriteArguments) error {
	return func(ctx context.Context, n Compactor, a operations.RewriteArguments) error {
		tables, err := a.WithIndexes(n)
		if err != nil {
			return err
		}
		a.Kind = kind
		return n.Rewrite(ctx, a.Rewrite, tables)
	}
}

func compactionStats(_ context.Context, n Compactor, _ Nothing) (operations.CompactionStats, error) {
	return n.CompactionStats()
}

// CompactionHistory is the answer to compactionhistory.
type CompactionHistory struct {
	Compactions []operations.Compaction `json:"compactions"`
}

func compactionHistory(_ context.Context, n Compactor, _ Nothing) (CompactionHistory, error) {
	list, err := n.CompactionHistory()
	return CompactionHistory{list}, err
}

func autoCompaction(on bool) func(context.Context, Compactor, operations.Names) error {
	return func(_ context.Context, n Compactor, a operations.Names) error {
		tables, err := a.Find(n.Schema(), operations.Argument)
		if err != nil {
			return err
		}
		return n.SetAutoCompaction(on, tables)
	}
}
