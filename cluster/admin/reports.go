package admin

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
)

// Reporter has the methods behind the admin operations that describe the node and its tables.
type Reporter interface {
	Schemer
	Info() (Info, error)
	// TableStats returns the statistics of a table. It also accepts the index tables that IndexTables returns.
	TableStats(t *schema.Table) (TableStats, error)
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
	Tables []TableStats `json:"tables"`
}

func tableStats(ctx context.Context, n Reporter, a StatsArguments) (AllTableStats, error) {
	s := n.Schema()
	selected, err := a.Selector(s)
	if err != nil {
		return AllTableStats{}, err
	}
	all, err := (&Names{}).find(s, Argument)
	if err != nil {
		return AllTableStats{}, err
	}
	snapshots, err := n.SnapshotSpace()
	if err != nil {
		return AllTableStats{}, err
	}
	out := AllTableStats{Tables: []TableStats{}}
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
			return nil, Argument("Unknown keyspace: %s", ksName)
		case !one:
			for _, t := range stored(ks) {
				out[t] = true
			}
		case ks.Tables.At(table) == nil:
			return nil, Argument("Unknown tables: [%s] in keyspace: %s", table, ksName)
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
			tables = append(tables, stored(s.Keyspaces.At(name))...)
		}
	} else {
		ks := s.Keyspaces.At(a.Keyspace)
		if ks == nil || ks.Tables.At(a.Table) == nil {
			return AllHistograms{}, Argument("Unknown table %s.%s", a.Keyspace, a.Table)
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
	ID               string   `json:"id"`
	GossipActive     bool     `json:"gossip_active"`
	NativeActive     bool     `json:"native_transport_active"`
	Load             int64    `json:"load"`              // bytes on disk
	UncompressedLoad int64    `json:"uncompressed_load"` // bytes
	Generation       int64    `json:"generation_no"`     // the node's start time, in seconds since 1970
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
