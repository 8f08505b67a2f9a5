package admin

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
)

// Reporter has the methods behind the admin operations that describe the node and its tables.
type Reporter interface {
	operations.Schemer
	Info() (Info, error)
	// TableStats returns the statistics of a table. It also accepts the index tables that IndexTables returns.
	TableStats(t *schema.Table) (operations.TableStats, error)
	// SnapshotSpace returns the space that each table's snapshots use, keyed by keyspace and table name. Callers copy the values into
	// TableStats.SpaceSnapshots. The method reads all snapshots, so a report should call it only once.
	SnapshotSpace() (map[[2]string]int64, error)
	IndexTables(t *schema.Table) []*schema.Table
	TableHistograms(t *schema.Table) (TableHistograms, error)
}

// These are the admin operations (verbs) that call the methods of the interface Reporter.
var (
	VersionVerb         = query("version", harmless, version)
	InfoVerb            = query("info", harmless, info)
	TableStatsVerb      = query("tablestats", harmless, tableStats)
	TableHistogramsVerb = query("tablehistograms", harmless, tableHistograms)
)

// Version is the answer to nodetool version.
type Version struct {
	Release string `json:"release_version"`
}

func version(context.Context, Reporter, Nothing) (Version, error) {
	return Version{cql.ReleaseVersion}, nil
}

func info(_ context.Context, n Reporter, _ Nothing) (Info, error) { return n.Info() }

// StatsArguments are the arguments of tablestats. Each name is a keyspace, or a table in the form keyspace.table. Ignore inverts the
// selection, so that all other tables are reported.
type StatsArguments struct {
	Names  []string `json:"names,omitempty"`
	Ignore bool     `json:"ignore,omitempty"`
}

// AllTableStats is the answer to tablestats, sorted by keyspace and table.
type AllTableStats struct {
	Tables []operations.TableStats `json:"tables"`
}

func tableStats(ctx context.Context, n Reporter, a StatsArguments) (AllTableStats, error) {
	s := n.Schema()
	selected, err := a.Selector(s)
	if err != nil {
		return AllTableStats{}, err
	}
	all, err := (&operations.Names{}).Find(s, operations.Argument)
	if err != nil {
		return AllTableStats{}, err
	}
	snapshots, err := n.SnapshotSpace()
	if err != nil {
		return AllTableStats{}, err
	}
	out := AllTableStats{Tables: []operations.TableStats{}}
	for _, t := range all {
		if !selected(t) {
			continue
		}
		if err := ctx.Err(); err != nil {
			return AllTableStats{}, err
		}
		for _, x := range append(n.IndexTables(t), t) {
			st, err := n.TableStats(x)
			if errors.Is(err, ErrDropped) {
				continue
			}
			if err != nil {
				return AllTableStats{}, err
			}
			st.Index, st.SpaceSnapshots = x != t, snapshots[[2]string{x.Keyspace, x.Name}]
			out.Tables = append(out.Tables, st)
		}
	}
	return out, nil
}

// named returns the set of tables that a.Names lists. The name of a keyspace stands for all its tables.
func (a *StatsArguments) named(s *schema.Snapshot) (map[*schema.Table]bool, error) {
	out := map[*schema.Table]bool{}
	for _, name := range a.Names {
		ksName, table, one := strings.Cut(name, ".")
		ks := s.Keyspaces.At(ksName)
		switch {
		case ks == nil:
			return nil, operations.Argument("Unknown keyspace: %s", ksName)
		case !one:
			for _, t := range operations.StoredTables(ks) {
				out[t] = true
			}
		case ks.Tables.At(table) == nil:
			return nil, operations.Argument("Unknown tables: [%s] in keyspace: %s", table, ksName)
		default:
			out[ks.Tables.At(table)] = true
		}
	}
	return out, nil
}

// HistogramsArguments are the arguments of tablehistograms. They name one table. If they are empty, all tables are reported.
type HistogramsArguments struct {
	Keyspace string `json:"keyspace,omitempty"`
	Table    string `json:"table,omitempty"`
}

// AllHistograms is the answer to tablehistograms.
type AllHistograms struct {
	Tables []TableHistograms `json:"tables"`
}

func tableHistograms(_ context.Context, n Reporter, a HistogramsArguments) (AllHistograms, error) {
	s := n.Schema()
	var tables []*schema.Table
	if a.Keyspace == "" && a.Table == "" {
		for _, name := range slices.Sorted(s.Keyspaces.Keys()) {
			tables = append(tables, operations.StoredTables(s.Keyspaces.At(name))...)
		}
	} else {
		ks := s.Keyspaces.At(a.Keyspace)
		if ks == nil || ks.Tables.At(a.Table) == nil {
			return AllHistograms{}, operations.Argument("Unknown table %s.%s", a.Keyspace, a.Table)
		}
		tables = append(tables, ks.Tables.At(a.Table))
	}
	out := AllHistograms{Tables: []TableHistograms{}}
	for _, t := range tables {
		h, err := n.TableHistograms(t)
		if err != nil {
			return AllHistograms{}, err
		}
		out.Tables = append(out.Tables, h)
	}
	return out, nil
}

// ErrDropped is returned by Reporter.TableStats for a table that was dropped meanwhile.
var ErrDropped = errors.New("the table was dropped")

// Info is the answer to nodetool info.
type Info struct {
	ID               string           `json:"id"`
	GossipActive     bool             `json:"gossip_active"`
	NativeActive     bool             `json:"native_transport_active"`
	Load             int64            `json:"load"`              // bytes on disk
	UncompressedLoad int64            `json:"uncompressed_load"` // bytes
	Generation       int64            `json:"generation_no"`     // the node's start time, in seconds since 1970
	Uptime           int64            `json:"uptime"`            // seconds
	HeapUsed         int64            `json:"heap_memory_used"`  // bytes
	HeapMax          int64            `json:"heap_memory_max"`   // bytes
	OffHeap          int64            `json:"off_heap_memory_used"`
	DataCenter       string           `json:"data_center"`
	Rack             string           `json:"rack"`
	Exceptions       int64            `json:"exceptions"`
	KeyCache         operations.Cache `json:"key_cache"`
	RowCache         operations.Cache `json:"row_cache"`
	CounterCache     operations.Cache `json:"counter_cache"`
	ChunkCache       operations.Cache `json:"chunk_cache"` // pages of tables on disk
	PercentRepaired  float64          `json:"percent_repaired"`
	Tokens           []string         `json:"tokens"`
}

// TableHistograms is one table in the answer to tablehistograms. Latencies are in microseconds. Nil means unknown.
type TableHistograms struct {
	Keyspace      string                  `json:"keyspace"`
	Table         string                  `json:"table"`
	ReadLatency   *operations.Percentiles `json:"read_latency"`
	WriteLatency  *operations.Percentiles `json:"write_latency"`
	SSTables      *operations.Percentiles `json:"sstables"`
	PartitionSize *operations.Percentiles `json:"partition_size"`
	CellCount     *operations.Percentiles `json:"cell_count"`
}
