package admin

import (
	"context"

	"github.com/helenusdb/helenus/cql/schema"
)

// Compactor has the methods for compaction verbs, other than Compact and Rewrite.
type Compactor interface {
	// StopCompactions stops the compaction with the given id, or all of a kind. Kinds are Cassandra's OperationType
	// names.
	StopCompactions(kind, id string) error
	// ConcurrentCompactors returns the limit on parallel compactions.
	ConcurrentCompactors() (int, error)
	SetConcurrentCompactors(n int) error
	// AutoCompaction reports whether a table is compacted in the background.
	AutoCompaction(t *schema.Table) (bool, error)
	// CompactionThresholds returns min_threshold and max_threshold of a table.
	CompactionThresholds(t *schema.Table) (low, high int, err error)
	// Cleanup drops what the node does not own.
	Cleanup(ctx context.Context, jobs int, tables []*schema.Table) error
	// ForceCompact compacts the SSTables that hold the given partition keys, ignoring gc_grace_seconds.
	ForceCompact(ctx context.Context, t *schema.Table, keys []string) error
}

// StopArguments are the arguments of stop.
type StopArguments struct {
	Kind string `json:"compaction_type,omitempty"`
	ID   string `json:"id,omitempty"`
}

func stopCompactions(_ context.Context, n Node, a StopArguments) (any, error) {
	return nil, n.StopCompactions(a.Kind, a.ID)
}

// Compactors is the limit on parallel compactions.
type Compactors struct {
	Count int `json:"concurrent_compactors"`
}

func getCompactors(_ context.Context, n Node, _ Nothing) (any, error) {
	count, err := n.ConcurrentCompactors()
	return Compactors{count}, err
}

func setCompactors(_ context.Context, n Node, a Compactors) (any, error) {
	if a.Count <= 0 {
		return nil, Argument("concurrent_compactors should be great than 0.")
	}
	return nil, n.SetConcurrentCompactors(a.Count)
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

func autoCompactions(_ context.Context, n Node, a Names) (any, error) {
	tables, err := a.find(n.Schema(), Argument)
	if err != nil {
		return nil, err
	}
	for _, t := range tables {
		tables = append(tables, n.IndexTables(t)...)
	}
	out := AutoCompactions{Tables: []AutoCompaction{}}
	for _, t := range tables {
		on, err := n.AutoCompaction(t)
		if err != nil {
			return nil, err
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

// TableArguments name one table.
type TableArguments struct {
	Keyspace string `json:"keyspace"`
	Table    string `json:"table"`
}

// one returns the table.
func (a *TableArguments) one(s *schema.Snapshot) (*schema.Table, error) {
	tables, err := (&Names{Keyspace: a.Keyspace, Tables: []string{a.Table}}).find(s, Failed)
	if err != nil {
		return nil, err
	}
	return tables[0], nil
}

func compactionThresholds(_ context.Context, n Node, a TableArguments) (any, error) {
	t, err := a.one(n.Schema())
	if err != nil {
		return nil, err
	}
	low, high, err := n.CompactionThresholds(t)
	return Thresholds{low, high}, err
}

// CleanupArguments are the arguments of cleanup.
type CleanupArguments struct {
	Names
	Jobs int `json:"jobs,omitempty"`
}

func cleanup(ctx context.Context, n Node, a CleanupArguments) (any, error) {
	tables, err := a.find(n.Schema(), Failed)
	if err != nil {
		return nil, err
	}
	return nil, n.Cleanup(ctx, a.Jobs, tables)
}

// ForceCompactArguments are the arguments of forcecompact.
type ForceCompactArguments struct {
	TableArguments
	Keys []string `json:"keys"`
}

func forceCompact(ctx context.Context, n Node, a ForceCompactArguments) (any, error) {
	t, err := a.one(n.Schema())
	if err != nil {
		return nil, err
	}
	return nil, n.ForceCompact(ctx, t, a.Keys)
}
