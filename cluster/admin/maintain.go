package admin

import (
	"context"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
)

// Maintainer has the methods behind the admin operations for maintenance, such as flush, drain, verify and import.
type Maintainer interface {
	operations.Indexed
	Flush(ctx context.Context, tables []*schema.Table) error
	Drain(ctx context.Context) error
	VerifyTables(ctx context.Context, v operations.Verify, tables []*schema.Table) error
	Import(ctx context.Context, i operations.Import, t *schema.Table) (operations.ImportResult, error)
	// InvalidateCache empties the key or the row cache.
	InvalidateCache(kind operations.CacheKind) error
	SetCompactionThresholds(t *schema.Table, low, high int) error
	RebuildIndex(ctx context.Context, t *schema.Table, name string) error
	// DataPaths returns the folders of a table, or of an index's table.
	DataPaths(t *schema.Table) []string
	// KeySample samples the partitions on disk, and returns their tokens. It covers only partitions whose primary replica is this node.
	KeySample() []string
	// ViewBuildStatus returns STARTED, SUCCESS or UNKNOWN for each node, by its address.
	ViewBuildStatus(ctx context.Context, keyspace, view string) (map[string]string, error)
	ReplayBatches() error
}

// These are the admin operations (verbs) that call the methods of the interface Maintainer.
var (
	FlushVerb                  = command("flush", detached|relayed, flush).offered("Flush one or more tables")
	DrainVerb                  = command("drain", detached, drain).offered("Drain the node (stop accepting writes and flush all tables)")
	VerifyVerb                 = command("verify", lasting|heavy, verify)
	InvalidateKeyCacheVerb     = command("invalidatekeycache", relayed, invalidate(operations.KeyCache)).offered("Invalidate the key cache")
	InvalidateRowCacheVerb     = command("invalidaterowcache", relayed, invalidate(operations.RowCache)).offered("Invalidate the row cache")
	SetCompactionThresholdVerb = command("setcompactionthreshold", relayed, setThresholds)
	RebuildIndexVerb           = command("rebuild_index", detached|undrained|heavy, rebuildIndex)
	CheckTablesVerb            = query("checktables", relayedReport, checkTables)
	DataPathsVerb              = query("datapaths", harmless, dataPaths)
	RangeKeySampleVerb         = query("rangekeysample", relayedReport, keySample)
	ViewBuildStatusVerb        = query("viewbuildstatus", harmless, viewBuildStatus)
	ReplayBatchLogVerb         = command("replaybatchlog", undrained|relayed, replayBatches).offered("Replay the logged batches whose coordinators have not finished them")
	ImportVerb                 = query("import", logged|detached|undrained|relayed, importTables)
)

// ThresholdArguments are the arguments of setcompactionthreshold.
type ThresholdArguments struct {
	TableArguments
	Thresholds
}

func setThresholds(_ context.Context, n Maintainer, a ThresholdArguments) error {
	t, err := a.storedTable(n)
	switch {
	case err != nil:
		return err
	case a.Low > a.High:
		return operations.Argument("Min threshold cannot be greater than max.")
	case a.High == 0:
		return operations.Refused("Disabling compaction by setting min_compaction_threshold or max_compaction_threshold to 0 is deprecated, " +
			"set the compaction strategy option 'enabled' to 'false' instead or use the nodetool command 'disableautocompaction'.")
	case a.Low < 2:
		return operations.Argument("Min threshold must be at least 2")
	}
	return n.SetCompactionThresholds(t, a.Low, a.High)
}

// IndexArguments are the arguments of rebuild_index. An index may be named as table.index.
type IndexArguments struct {
	TableArguments
	Indexes []string `json:"indexes"`
}

func rebuildIndex(ctx context.Context, n Maintainer, a IndexArguments) error {
	t, err := a.storedTable(n)
	for i := 0; i < len(a.Indexes) && err == nil; i++ {
		name := strings.TrimPrefix(a.Indexes[i], t.Name+".")
		if t.Index(name) == nil {
			return operations.Argument("%s.%s has no index %s", t.Keyspace, t.Name, name)
		}
		err = n.RebuildIndex(ctx, t, name)
	}
	return err
}

// checkTables only checks that the named tables exist. It handles the nodetool commands that Helenus accepts for compatibility, but that
// have no work to do in Helenus.
func checkTables(_ context.Context, n Maintainer, a operations.Names) (Nothing, error) {
	_, err := a.Find(n.Schema(), operations.Refused)
	return Nothing{}, err
}

// DataPaths is the answer to datapaths: folders by keyspace and table.
type DataPaths map[string]map[string][]string

func dataPaths(_ context.Context, n Maintainer, a StatsArguments) (DataPaths, error) {
	all, err := (&operations.Names{}).Find(n.Schema(), operations.Argument)
	out := DataPaths{}
	for _, base := range all {
		for _, t := range append(n.IndexTables(base), base) {
			if len(a.Names) > 0 && !slices.Contains(a.Names, t.Keyspace) && !slices.Contains(a.Names, t.Keyspace+"."+t.Name) {
				continue
			}
			if out[t.Keyspace] == nil {
				out[t.Keyspace] = map[string][]string{}
			}
			out[t.Keyspace][t.Name] = n.DataPaths(t)
		}
	}
	return out, err
}

// KeySample is the answer to rangekeysample.
type KeySample struct {
	Tokens []string `json:"tokens"`
}

func keySample(_ context.Context, n Maintainer, _ Nothing) (KeySample, error) {
	return KeySample{n.KeySample()}, nil
}

func viewBuildStatus(ctx context.Context, n Maintainer, a TableArguments) (map[string]string, error) {
	return n.ViewBuildStatus(ctx, a.Keyspace, a.Table)
}

func replayBatches(_ context.Context, n Maintainer, _ Nothing) error { return n.ReplayBatches() }

func flush(ctx context.Context, n Maintainer, a operations.Names) error {
	tables, err := a.Find(n.Schema(), operations.Refused)
	if err != nil {
		return err
	}
	return n.Flush(ctx, tables)
}

func drain(ctx context.Context, n Maintainer, _ Nothing) error { return n.Drain(ctx) }

// VerifyArguments are the arguments of nodetool verify.
type VerifyArguments struct {
	operations.Names
	operations.Verify
}

func verify(ctx context.Context, n Maintainer, a VerifyArguments) error {
	tables, err := a.WithIndexes(n)
	if err != nil {
		return err
	}
	return n.VerifyTables(ctx, a.Verify, tables)
}

func invalidate(kind operations.CacheKind) func(context.Context, Maintainer, Nothing) error {
	return func(_ context.Context, n Maintainer, _ Nothing) error { return n.InvalidateCache(kind) }
}

// ImportArguments are the arguments of nodetool import.
type ImportArguments struct {
	Keyspace string `json:"keyspace"`
	Table    string `json:"table"`
	operations.Import
}

// Selected returns the table on which the command works.
func (a ImportArguments) Selected() operations.Names {
	return operations.Names{Keyspace: a.Keyspace, Tables: []string{a.Table}}
}

func importTables(ctx context.Context, n Maintainer, a ImportArguments) (operations.ImportResult, error) {
	var t *schema.Table
	if ks := n.Schema().Keyspaces.At(a.Keyspace); ks != nil {
		t = ks.Tables.At(a.Table)
	}
	if t == nil || t.Virtual {
		return operations.ImportResult{}, operations.Argument(operations.UnknownTable, a.Keyspace, a.Table)
	}
	if a.Snapshot != "" && (len(a.Directories) > 0 || a.Refresh) {
		return operations.ImportResult{}, operations.Argument("import takes either a snapshot or directories")
	}
	if len(a.Directories) == 0 && a.Snapshot == "" && !a.Refresh {
		return operations.ImportResult{}, operations.Argument("import requires keyspace, table name and directories")
	}
	return n.Import(ctx, a.Import, t)
}
