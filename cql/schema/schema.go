// Package schema holds the schema as immutable data. A Snapshot contains all keyspaces, tables, columns, user types,
// functions and indexes; each change creates a new one. A reader keeps a pointer to one snapshot for the duration of a statement.
// Source: org.apache.cassandra.schema.
package schema

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/immutable"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// UUID is a UUID as 16 bytes, as in the protocol.
type UUID [16]byte

// ColumnID permanently identifies a column within its table, also after renames and restarts. A column that is dropped
// and added again keeps its id, so that its drop time can hide older cells. Mutations and memtables refer to columns by
// id. Ids start at 1; 0 means no column.
type ColumnID uint32

// ColumnKind is the kind of a column, in the order of SELECT *.
type ColumnKind uint8

// The kinds. Source: org.apache.cassandra.schema.ColumnMetadata.Kind.
const (
	PartitionKey ColumnKind = iota
	Clustering
	Static
	Regular
)

var columnKindNames = [...]string{"partition_key", "clustering", "static", "regular"}

// String returns the kind as shown in system_schema.columns.
func (k ColumnKind) String() string { return columnKindNames[k] }

// Column is a column of a table. It is immutable.
type Column struct {
	Keyspace, Table string
	Name            string
	ID              ColumnID
	Kind            ColumnKind
	// Position is the index, from 0, within the partition key or the clustering columns. For other columns it is -1.
	Position int
	Type     *types.Type
	// Desc says that a clustering column is stored in descending order.
	Desc bool
	// DroppedAt matters for a column that was dropped and then added again. It is the time of the latest drop, in microseconds, and cells
	// with timestamps up to that time are hidden. It is math.MinInt64 if the column was never dropped.
	DroppedAt int64
	// Mask is nil unless the column is masked. Checks are its constraints.
	Mask   *Mask
	Checks []Check
}

// IsPrimaryKey reports whether c is a partition key or clustering column.
func (c *Column) IsPrimaryKey() bool { return c.Kind <= Clustering }

// Compare orders two values of a clustering column in stored order, which is reversed for Desc. Null, which only
// compact tables can store, always comes first.
func (c *Column) Compare(a, b []byte) int {
	if c.Desc && a != nil && b != nil {
		return c.Type.Compare(b, a)
	}
	return c.Type.Compare(a, b)
}

// DroppedColumn describes a dropped column. Source: org.apache.cassandra.schema.DroppedColumn.
type DroppedColumn struct {
	Column *Column
	// The field At is the time of the drop, in microseconds. Cells with timestamps up to that time are gone for good.
	At int64
}

// IndexTarget is the part of a column that is indexed. Source: org.apache.cassandra.cql3.statements.schema.IndexTarget.
type IndexTarget uint8

// The targets. TargetSimple is a simple column; the others are for collections.
const (
	TargetSimple IndexTarget = iota
	TargetValues
	TargetKeys
	TargetEntries
	TargetFull
)

// Index is a secondary index. It is immutable.
type Index struct {
	Name string
	// Kind is COMPOSITES, KEYS or CUSTOM, as in system_schema.indexes.
	Kind string
	// Options holds "target" in Cassandra's format and, for a custom index, "class_name" and the given options.
	Options map[string]string
	Column  *Column
	Target  IndexTarget
	// Attached is set for a storage-attached index, and SASI is set for a SASI index.
	Attached *Attached
	SASI     *SASI
	// Analysis says how texts are turned into index terms. It is nil if texts are indexed unchanged.
	Analysis *Analysis
	// ofQueries, unless nil, replaces Analysis for the text of a search.
	ofQueries *Analysis
	// early is set if the definition was stored before chainFormat, when each index_analyzer meant STANDARD.
	early bool
}

// SameEntries reports whether two classic indexes of the same table have the same entries. If so, one index can use the other's stored
// entries.
func (x *Index) SameEntries(other *Index) bool {
	return x.Name == other.Name && x.Kind == other.Kind && x.Target == other.Target && x.Column.ID == other.Column.ID
}

// Table is a table, possibly virtual. It is immutable; each change creates a new one.
type Table struct {
	Keyspace, Name string
	ID             UUID
	// PartitionKey and Clustering are in key order, Static and Regular in the order of SELECT *.
	PartitionKey, Clustering, Static, Regular []*Column
	// ByName and ByID contain the columns of all four kinds.
	ByName map[string]*Column
	ByID   map[ColumnID]*Column
	// Dropped holds the columns that were dropped and not added again, by name.
	Dropped map[string]DroppedColumn
	// Readded holds, by name, the columns that were dropped and later added again. Each entry describes the column as it was when it was
	// dropped.
	Readded map[string]DroppedColumn
	// NextColumn is the id for the next new column.
	NextColumn ColumnID
	Options    Options
	Indexes    []*Index // sorted by name
	// View is set for a materialized view. Views lists the views of a table, ordered by name.
	View  *View
	Views []*Table
	// Counter says that the table was created with counters, so all columns outside of the primary key are counters. It
	// remains true after the last of them is dropped.
	Counter bool
	// Virtual says that the node generates the table's rows when they are read.
	Virtual bool
	Compact Compact
	// Notes holds the comments and security labels of the columns. The key 0 holds the table's own security label. The table's comment is
	// in Options.
	Notes map[ColumnID]Note
}

// Options holds the table's properties, including defaults. Its maps are immutable. Source:
// org.apache.cassandra.schema.TableParams.
type Options struct {
	Comment               string
	BloomFilterFPChance   float64
	Caching               map[string]string
	CDC                   *bool // nil if not given
	Compaction            map[string]string
	Compression           map[string]string
	Memtable              string // "" if not given
	CRCCheckChance        float64
	DefaultTTL            int32 // seconds
	Extensions            map[string][]byte
	GCGraceSeconds        int32
	MaxIndexInterval      int32
	MinIndexInterval      int32
	MemtableFlushPeriodMs int32
	SpeculativeRetry      string
	AdditionalWritePolicy string
	ReadRepair            string // BLOCKING or NONE
	AllowAutoSnapshot     *bool  // nil if not given
	IncrementalBackups    *bool  // nil if not given
	Transactions          Transactions
}

// AllColumns returns the columns in the order of SELECT *: partition key, clustering, static, regular. The caller owns
// the slice.
func (t *Table) AllColumns() []*Column {
	all := make([]*Column, 0, len(t.ByName))
	all = append(all, t.PartitionKey...)
	all = append(all, t.Clustering...)
	all = append(all, t.Static...)
	return append(all, t.Regular...)
}

// HasStatics reports whether t has static columns.
func (t *Table) HasStatics() bool { return len(t.Static) > 0 }

// Index returns the index that has the given name, or nil.
func (t *Table) Index(name string) *Index {
	return sliceutil.Find(t.Indexes, func(x *Index) bool { return x.Name == name })
}

// UserType is a user-defined type. Its Kind is UDT, and it is not frozen.
type UserType = types.Type

// Keyspace is a keyspace. It is immutable.
type Keyspace struct {
	Name          string
	DurableWrites bool
	// Replication is the map as shown in system_schema: the full name of the class, then the strategy's options.
	Replication map[string]string
	Tables      immutable.Map[string, *Table]
	Types       map[string]*UserType
	// Functions holds the user functions and aggregates, sorted by name and types of arguments.
	Functions []*Function
	// Notes holds the notes on the keyspace, its types and their fields.
	Notes map[Subject]Note
	// Virtual says that all tables of the keyspace are virtual.
	Virtual bool

	// Apply sets these two fields. The field "sorted" caches the tables in the order of their names, and is replaced when Tables changes.
	// The field "rest" is only a marker: it gets a new pointer whenever anything other than the tables changes. To detect such a change,
	// compare that pointer in two versions of the keyspace.
	sorted *lazy[[]*Table]
	rest   *byte
}

// Snapshot is the complete schema at one epoch. It is immutable.
type Snapshot struct {
	// Epoch is the number of changes so far. Version is derived from the content alone, so nodes with equal schemas
	// have equal versions.
	Epoch   uint64
	Version UUID
	// Keyspaces contains all keyspaces, including system and virtual ones.
	Keyspaces immutable.Map[string, *Keyspace]
	// ByID maps table ids to tables.
	ByID immutable.Map[UUID, *Table]

	byTrait   immutable.Map[trait, tableSet]
	digest    digest
	described atomic.Pointer[described]
	printed   sync.Map // from a *Table to its CREATE TABLE, once DESCRIBE TABLE has asked for it
}

// Table returns a table, or nil if the keyspace or table does not exist.
func (s *Snapshot) Table(ks, name string) *Table {
	if k := s.Keyspaces.At(ks); k != nil {
		return k.Tables.At(name)
	}
	return nil
}

// KeyspaceNames returns all names, sorted.
func (s *Snapshot) KeyspaceNames() []string { return slices.Sorted(s.Keyspaces.Keys()) }

// SortedTables returns k's tables and views, ordered by name. The slice is shared.
func (k *Keyspace) SortedTables() []*Table {
	return k.sorted.get(func() []*Table { return sortedTables(k.Tables.Values()) })
}

// TableNames returns the names of k's tables, sorted.
func (k *Keyspace) TableNames() []string { return slices.Sorted(k.Tables.Keys()) }

// TypeNames returns the names of k's user types, sorted.
func (k *Keyspace) TypeNames() []string { return sortedKeys(k.Types) }

func sortedKeys[V any](m map[string]V) []string {
	names := slices.AppendSeq(make([]string, 0, len(m)), maps.Keys(m))
	slices.Sort(names)
	return names
}
