// Package materialized computes the changes of a materialized view that follow from a change in its base table. Main
// type: View. It has no side effects.
//
// The result only depends on the base row and its timestamps. So view changes can be applied in any order and more than
// once, and replicas with equal base rows get equal views. The exception is the marker of a view that leaves out columns and
// adds none to the key (see View.superseding). Source: org.apache.cassandra.db.view.ViewUpdateGenerator.
package materialized

import (
	"bytes"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// View computes the changes of one view. It is immutable.
type View struct {
	base, table *schema.Table
	filters     []request.Filter
	// This is the column of the view's primary key that is not in the base table's primary key, or nil.
	extra *schema.Column
	// This slice says, by column id, whether the view stores the column's cells.
	cells       []bool
	partitioner token.Partitioner
}

// New returns the View for a view table and its base table.
func New(base, table *schema.Table, p token.Partitioner) *View {
	v := &View{base: base, table: table, filters: filtersOf(base, table.View), cells: make([]bool, base.NextColumn), partitioner: p}
	for _, c := range table.Regular {
		v.cells[c.ID] = true
	}
	for _, list := range [...][]*schema.Column{table.PartitionKey, table.Clustering} {
		for _, c := range list {
			if b := base.ByID[c.ID]; !b.IsPrimaryKey() {
				v.extra = b
			}
		}
	}
	return v
}

// Change holds a base row as it is before and after a write. Each version is merged from all sources, has no deleted data, and may be
// empty. Before is nil if a view is being built.
type Change struct {
	Key           []byte
	Layout        *row.Layout // of the base table
	Before, After *row.Row
	// Deleted is the newest deletion that covers the row after the write. It may be a row, partition or range deletion.
	Deleted row.Deletion
	// Now is the current time in Unix seconds, and decides which data has expired. A row is removed from the view by writing an expired
	// row marker, and Local is the local deletion time for such markers.
	Now, Local int64
	// Purged is the highest timestamp of the tombstones that the base table has purged, or row.NoTimestamp.
	Purged int64
	// Tied is set by View.Append if it has had to give a marker the timestamp of the one that the view may have, which can then win.
	Tied bool
}

// MaxKey is the maximum length of a partition key and of a clustering value, which SSTables store with 16-bit lengths. Source:
// org.apache.cassandra.utils.FBUtilities.MAX_UNSIGNED_SHORT.
const MaxKey = 1<<16 - 1

// CheckKey returns an error if a base row belongs in the view, but its key in the view would be too long. Append leaves such a row out.
func (v *View) CheckKey(key []byte, r *row.Row, now int64) error {
	if e := v.entry(r, now); e.there && v.matches(key, r) {
		if n := v.keyLength(key, r, e); n > MaxKey {
			return cql.Invalidf("Key length of %d is longer than maximum of %d", n, MaxKey)
		}
	}
	return nil
}

// keyLength returns the length of a view row's partition key, or of its longest clustering value if that is longer.
func (v *View) keyLength(key []byte, r *row.Row, e entry) (n int) {
	const componentBytes = 3 // a composite key has a length before each part, and a zero after it
	for _, column := range v.table.PartitionKey {
		if n += len(v.keyValue(column, key, r, e)); len(v.table.PartitionKey) > 1 {
			n += componentBytes
		}
	}
	for _, column := range v.table.Clustering {
		n = max(n, len(v.keyValue(column, key, r, e)))
	}
	return n
}

// keyValue returns the value of one column of the view's primary key. It takes the value from the base row r, or from the given partition
// key of that row.
func (v *View) keyValue(column *schema.Column, key []byte, r *row.Row, e entry) []byte {
	switch of := v.base.ByID[column.ID]; of.Kind {
	case schema.PartitionKey:
		return v.table.InKey(of, request.KeyComponent(v.base, key, of.Position))
	case schema.Clustering:
		return v.table.InKey(of, r.Clustering[of.Position])
	}
	return e.value
}

// Append appends the view's changes, of which there are none if the view's row stays the same. The mutations share no memory with c.
func (v *View) Append(dst []request.Mutation, b *request.Builder, c *Change) []request.Mutation {
	c.Tied = false
	if !v.matches(c.Key, c.After) {
		return dst
	}
	was, is := v.entry(c.Before, c.Now), v.entry(c.After, c.Now)
	was.there = was.there && v.keyLength(c.Key, c.Before, was) <= MaxKey
	is.there = is.there && v.keyLength(c.Key, c.After, is) <= MaxKey
	if was.there && is.there && bytes.Equal(was.value, is.value) {
		return v.update(dst, b, c, was, is)
	}
	if was.there {
		dst = append(dst, v.remove(b, c, was))
	}
	if is.there {
		dst = append(dst, v.insert(b, c, is))
	}
	return dst
}

// This method reports whether a base row satisfies the view's WHERE clause, which only refers to primary key columns. In a compact table,
// such columns can be null.
func (v *View) matches(key []byte, r *row.Row) bool {
	if n := len(r.Clustering); n > 1 && r.Clustering[n-1] == nil {
		return false
	}
	for i := range v.filters {
		if !v.filters[i].Match(v.base, key, nil, r) {
			return false
		}
	}
	return true
}

// entry describes the view row of a base row.
type entry struct {
	there bool
	cell  *row.Cell // the cell of the view's additional key column (View.extra)
	value []byte    // value of that cell, as the view's key holds it
}

// entry returns the view row that a base row has, if any.
func (v *View) entry(r *row.Row, now int64) entry {
	if r == nil {
		return entry{}
	}
	if v.extra == nil {
		return entry{there: r.IsLive(now)}
	}
	if c := r.Cell(v.extra.ID); c != nil && c.IsLive(now) {
		return entry{true, c, v.table.InKey(v.extra, c.Value)}
	}
	return entry{}
}

// begin starts a mutation of the view in the builder, and opens the view row that corresponds to the base row r.
func (v *View) begin(b *request.Builder, c *Change, r *row.Row, e entry) {
	parts := make([][]byte, 0, 4)
	for _, column := range v.table.PartitionKey {
		parts = append(parts, v.keyValue(column, c.Key, r, e))
	}
	key := request.JoinKey(parts)
	clustering := make([][]byte, 0, 4)
	for _, column := range v.table.Clustering {
		clustering = append(clustering, v.keyValue(column, c.Key, r, e))
	}
	b.Reset(v.table, key, v.partitioner.Token(key))
	b.Row(clustering)
	if !c.Deleted.IsLive() {
		b.DeleteRow(c.Deleted)
	}
}

// insert writes the whole view row of a base row that enters the view.
func (v *View) insert(b *request.Builder, c *Change, e entry) request.Mutation {
	v.begin(b, c, c.After, e)
	b.Liveness(v.nextMarker(c, e))
	v.differences(b, c, &row.Row{}, true)
	m := b.Mutation()
	simple := 0
	for i := range c.After.Cells {
		if x := &c.After.Cells[i]; x.Path == nil && v.has(x.Column) {
			simple++
		}
	}
	// A row with a cell for each column overwrites whatever it has left in the view.
	m.Entering = v.extra != nil && simple < len(v.table.Regular)
	m.Late = isLate(c, true)
	return m
}

// update appends the change of a row that stays in the view, unless the view shows nothing of that change.
func (v *View) update(dst []request.Mutation, b *request.Builder, c *Change, was, is entry) []request.Mutation {
	v.begin(b, c, c.After, is)
	changed := v.differences(b, c, c.Before, true)
	if !changed && v.stored(c.Before) == v.stored(c.After) && v.marker(c.Before, was, c.Now) == v.marker(c.After, is, c.Now) {
		return dst
	}
	b.Liveness(v.nextMarker(c, is))
	m := b.Mutation()
	m.Late = isLate(c, false)
	return append(dst, m)
}

// remove removes the view row of the old base row. If a deletion in the base table is new enough, that deletion is applied to the view row
// too. Otherwise remove writes an expired row marker. A deletion would go too far: it would still hide the row's older cells if the row
// returned to the view later.
func (v *View) remove(b *request.Builder, c *Change, e entry) request.Mutation {
	v.begin(b, c, c.Before, e)
	b.Liveness(v.lastMarker(c, e))
	v.differences(b, c, c.Before, false)
	return b.Mutation()
}

// differences writes the cells and collection deletions of the new base row that the view stores and that the row "older" lacks. It leaves
// out live cells unless "live" is set. It reports whether it has written anything.
func (v *View) differences(b *request.Builder, c *Change, older *row.Row, live bool) (written bool) {
	for _, d := range c.After.Complex {
		if v.has(d.Column) && !slices.Contains(older.Complex, d) {
			b.DeleteComplex(d.Column, d.Deletion)
			written = true
		}
	}
	old := cellFinder{c.Layout, older.Cells}
	for i := range c.After.Cells {
		if x := &c.After.Cells[i]; v.has(x.Column) && (live || !x.IsLive(c.Now)) && !identical(old.find(x), x) {
			b.Lend(*x)
			written = true
		}
	}
	return written
}

// identical reports whether two cells with the same column and path are the same. The first may be nil.
func identical(a, b *row.Cell) bool {
	return a != nil && a.Timestamp == b.Timestamp && a.TTL == b.TTL && a.Local == b.Local && bytes.Equal(a.Value, b.Value)
}

// stored counts the cells of a base row that the view stores.
func (v *View) stored(r *row.Row) (n int) {
	for i := range r.Cells {
		if v.has(r.Cells[i].Column) {
			n++
		}
	}
	return n
}

// has reports whether the view stores the cells of a column.
func (v *View) has(id schema.ColumnID) bool { return int(id) < len(v.cells) && v.cells[id] }
