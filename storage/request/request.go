// Package request defines what a replica can be asked to do: mutations and reads. Mutations have one encoding, which
// the commit log, memtables and other nodes all use. Source: org.apache.cassandra.db.Mutation, ReadCommand, DataRange,
// filter.RowFilter.
package request

import (
	"bytes"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/cost"
	"github.com/helenusdb/helenus/internal/fair"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/row"
)

// Mutation is a change of one partition in one table.
type Mutation struct {
	Table *schema.Table
	Key   []byte
	Token token.Token
	// Data is the encoded change, created once by a Builder. Receivers must not modify it, and must copy what they
	// keep.
	Data []byte
	// Counter says that Data holds increments, which the leading replica turns into counter shards.
	Counter bool
	// Entering says that Data holds a whole row which enters a materialized view, and which may have left other cells there earlier.
	// Versions up to 0.4.0 ignore it.
	Entering bool
	// Late says that Data holds the update of a view's row, and that the view may have a tombstone which hides it. Versions up to 0.4.0
	// ignore it.
	Late bool
	// Stats describes Data.
	Stats row.Stats
	// Fault is nil unless the mutation was made from an invalid value.
	Fault *Fault
}

// Clone returns deep copies of the given mutations. A function that keeps mutations after it has returned must use such copies.
func Clone(ms []Mutation) []Mutation {
	out := slices.Clone(ms)
	for i := range out {
		out[i].Key, out[i].Data = bytes.Clone(ms[i].Key), bytes.Clone(ms[i].Data)
	}
	return out
}

// KeyRange is a range of partitions on the ring. A bound with a key refers to the partition with that key. A bound without a key refers to
// all partitions with the bound's token. In both cases, these partitions belong to the range only if the bound is inclusive. If a bound's
// field Open is set, the range has no limit on that side.
type KeyRange struct{ Start, End KeyBound }

// KeyBound is one end of a KeyRange.
type KeyBound struct {
	Open      bool
	Token     token.Token
	Key       []byte
	Inclusive bool
}

// Read is a read of rows from one table.
type Read struct {
	Table *schema.Table
	// Keys lists the partitions to read, in the desired order and without duplicates; nil means that Range is used.
	Keys  [][]byte
	Range KeyRange
	// Within, if set, restricts the read to these subranges of Range. They must be disjoint and in order, and the field After must be nil.
	// The storage engine accepts Within only for a search by an index: see Searches.
	Within []KeyRange
	// MaxBytes is the size at which an answer may end; 0 means the usual size.
	MaxBytes int
	// Slices selects the rows to read. The slices must be disjoint and in stored order. Nil selects all rows. An empty list selects only
	// the static row.
	Slices   []row.Slice
	Reversed bool
	// Columns lists the requested regular and static columns in ascending order; nil means all.
	Columns []schema.ColumnID
	// Spans, if set, says that the reader looks only at these cells of the regular columns. AppendRead does not encode this field.
	Spans []row.Span
	// Picker is set only by the storage engine, while it serves a read that has Spans.
	Picker *row.Picker
	// Filter drops the rows and partitions that do not match every term.
	Filter []Filter
	// Nearest, if set, lets a replica leave out all rows but the best of a ranking.
	Nearest *Nearest
	// Index, if set, is the classic secondary index that finds the rows. Other kinds of index are not named here, because a replica
	// chooses them itself, based on the field Filter.
	Index *schema.Index
	// Term is the value to look up in Index. For an index on a map's entries, it is the entry's key and value, encoded by IndexTerm.
	Term []byte
	// After, if set, is the position at which the previous page ended. The read continues after that position.
	After *Position
	// Now is the time, in Unix seconds, that decides which data have expired. A read that runs as a transaction uses the transaction's
	// time instead, unless FixedNow says that the client has chosen the time. AppendRead does not encode FixedNow.
	Now      int64
	FixedNow bool
	// RowLimit is the total number of live rows after which the reader will stop. PartitionLimit is the corresponding number for each
	// partition. 0 means no limit. Both are only hints for replicas, because the reader counts the rows itself.
	RowLimit, PartitionLimit int
	// Notes receives messages for the client from the replica on the coordinator's own node.
	Notes Notebook
	// Distinct says that only keys and static rows are needed, so one row per partition is enough.
	Distinct bool
	// AtOnce makes a coordinator ask the replicas before the first row is wanted, so that several reads share a round trip. AppendRead does
	// not encode this field.
	AtOnce bool
	// BypassCache says that what is read from disk must not push other data out of the caches.
	BypassCache bool
	// AllTombstones lifts the limits on tombstones. A replica of an earlier version ignores it.
	AllTombstones bool
	// InShares lets a replica end its answer after a share of tombstones, at a position that need not be a row. Quiet keeps the replica from
	// warning of tombstones, because the reader does or an earlier answer has. A replica of an earlier version ignores both.
	InShares, Quiet bool
	// Pause, unless nil, lets the read stop among tombstones. AppendRead does not encode it, and Clone does not copy it.
	Pause *row.Pause
	// Watch, unless nil, wraps the stored data of a read by Keys, which include the range deletions that a row.Iterator does not show.
	// AppendRead does not encode it, and Clone does not copy it.
	Watch func(row.Source) row.Source
	// RefuseAbove, if positive, is the size of an answer above which a replica sends an error instead. Unlike MaxBytes, it also holds for an
	// answer of a single row. Only change feeds set it, because a version without feeds cannot decode such a read.
	RefuseAbove int
	// ForRepair lifts the limits on tombstones. The field Only restricts the answer to repaired or to unrepaired data. AppendRead encodes
	// neither field.
	ForRepair bool
	Only      RepairState
	// Since, if positive, is the lowest timestamp that the reader needs. The replica may skip SSTables that have only older data. It may
	// still return some older data, which the reader must drop (see answer.Answer.Since). AppendRead does not encode this field.
	Since int64
	// AsIs makes a replica answer even if it has lost rows in the token range. Normally the replica would refuse such a read. AppendRead
	// does not encode this field.
	AsIs bool
	// Scratch, unless nil, provides reusable memory for the read's iterators. AppendRead does not encode it, and Clone does not copy it.
	Scratch *row.Scratch
	// Memory is the account that is charged for the rows which the read holds. AppendRead does not encode this field.
	Memory ram.Account
	// Task, unless nil, paces the read, and tells its replicas for whom they work. AppendRead does not encode this field.
	Task *fair.Task
	// IfLong, unless nil, is the error that the storage engine returns at once, unless a storage-attached index finds few rows for the read.
	// AppendRead does not encode it, and Clone does not copy it.
	IfLong error
	// Cost, unless nil, learns what the replicas have read. AppendRead does not encode this field.
	Cost cost.Sink
	// Tally is set if the read is one piece of a scan that is split for several cores. The read adds its rows and tombstones to the counts
	// in Tally, and leaves the warning about tombstones to Split.End.
	Tally *Tally
}

// Nearest asks for the best rows of a ranking: those whose vectors are most similar to Query, or whose texts match Words best. Limit is the
// number of rows wanted. The rows are returned in the usual order, not by rank, and the result may have additional rows. The read's keys
// must be in the order of their tokens.
type Nearest struct {
	Column *schema.Column
	Query  []byte
	Limit  int
	// Words is nil in a vector search.
	Words *Words
	// Brief asks for rows that have only a cell of Column, whose value is replaced by a brief: what it takes to score the row. For a vector,
	// that is its similarity as a float. For a text, see AppendBrief. A reader that can only return whole rows clears this field.
	Brief bool
	// Outdated is set by a reader that compares several replicas, and is complete when its last row has been read. It counts the rows that
	// a replica has ranked among its best, although another replica has their deletion or a newer value. Each may have displaced a better row.
	Outdated int
}

// RepairState selects data by whether a repair has marked them as present on all replicas.
type RepairState uint8

// These values select all data, only unrepaired data, or only repaired data. Data in memtables count as unrepaired.
const (
	AllData RepairState = iota
	Unrepaired
	Repaired
)

// Narrow reports whether a read is sure to scan little data. That is so if it selects one row in each of a list of partitions, and the
// table has no multi-cell columns.
func (r *Read) Narrow() bool {
	return r.ByName() && !slices.ContainsFunc(r.Table.Regular, isMultiCell) && !slices.ContainsFunc(r.Table.Static, isMultiCell)
}

// ByName reports whether a read selects one row in each of a list of partitions.
func (r *Read) ByName() bool {
	n := len(r.Table.Clustering)
	return r.Keys != nil && (n == 0 || len(r.Slices) == 1 && len(r.Slices[0].Start.Values) == n &&
		slices.EqualFunc(r.Slices[0].Start.Values, r.Slices[0].End.Values, bytes.Equal))
}

// Searches reports whether an index may serve a read.
func (r *Read) Searches() bool { return r.Nearest != nil || r.Indexed() }

// WantsStatic reports whether a read requests static columns.
func (r *Read) WantsStatic() bool {
	return r.Columns == nil || slices.ContainsFunc(r.Table.Static, func(c *schema.Column) bool { return row.Requested(r.Columns, c.ID) })
}

func isMultiCell(c *schema.Column) bool { return c.Type.IsMultiCell() }

// Position says how far a paged read has come. Key names a partition, and Clustering names the last row of that partition that has been
// returned. If Clustering is nil, the whole partition has been returned.
type Position struct {
	Key        []byte
	Clustering [][]byte
	// Bare says that the earlier pages have passed only tombstones of the partition, so that its static row is still to be returned.
	// AppendRead does not encode this field.
	Bare bool
}

// Op is the operator of a Filter.
type Op uint8

// The operators that a replica can evaluate.
const (
	OpEQ Op = iota
	OpLT
	OpLE
	OpGT
	OpGE
	OpNEQ
	OpIN          // compares with Values
	OpContains    // an element of a list or set, or a value of a map
	OpContainsKey // a key of a map
	OpMapEntry    // the map has Value at key Key
	OpTerm        // Value is a term into which a storage-attached index has split the text
	// The operators from here on belong to the CQL dialect of Cassandra 6.0. Older versions refuse a read that uses one of them.
	OpNotIN
	OpNotContains
	OpNotContainsKey
	OpNotMapEntry // the map has another value than Value at key Key
	OpLike        // Value is a pattern, with % at its ends
	OpAnalyzed    // see Analyzed
	OpOr          // see Filter.Either
)

// Filter is one term of a row filter. It can test a column of any kind, and compares values in the order of the column's type. A missing
// value never matches. Source: org.apache.cassandra.db.filter.RowFilter.Expression.
type Filter struct {
	Column *schema.Column
	Op     Op
	Key    []byte
	Value  []byte
	Values [][]byte
	// Either holds the branches of an OR, which matches if all filters of some branch do. An OR has no Column.
	Either [][]Filter
	sorted bool // Values are in order, and none is nil
}

// Between returns the KeyRange for a token range that does not wrap around. A range that starts at the lowest token includes that token,
// because the empty partition key has that token.
func Between(r token.Range) KeyRange {
	return KeyRange{Start: KeyBound{Token: r.Start, Open: r.Start == token.Token{}}, End: KeyBound{Token: r.End, Inclusive: true}}
}

// ColumnsWith returns the read's columns together with the columns that the given filters test. It returns nil if the read asks for all
// columns.
func (r *Read) ColumnsWith(filters []Filter) []schema.ColumnID {
	if r.Columns == nil {
		return nil
	}
	all := sliceutil.Append(slices.Clone(r.Columns), Leaves(filters), func(f Filter) schema.ColumnID { return f.Column.ID })
	slices.Sort(all)
	return all
}
