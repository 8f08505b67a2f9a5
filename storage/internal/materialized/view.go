// Package materialized computes the changes of a materialized view that follow from a change in its base table. Main
// type: View. It has no side effects.
//
// The result only depends on the base row and its timestamps. So view changes can be applied in any order and more than
// once, and replicas with equal base rows get equal views. Source: org.apache.cassandra.db.view.ViewUpdateGenerator.
package materialized

import (
	"bytes"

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
	cells []bool
	token func(key []byte) token.Token
}

// New returns the View for a view table and its base table. The callback "token" computes the token of a partition key.
func New(base, table *schema.Table, token func(key []byte) token.Token) *View {
	v := &View{base: base, table: table, cells: make([]bool, base.NextColumn), token: token}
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
	for _, term := range table.View.Where {
		for _, f := range term.Filters {
			v.filters = append(v.filters, request.Filter{Column: base.ByID[f.Column], Op: request.Op(f.Op), Value: f.Value, Values: f.Values})
		}
	}
	return v
}

// Change holds a base row as it is before and after a write. Each version is merged from all sources, and has no deleted data. A version
// is nil if the row does not exist at that point.
type Change struct {
	Key           []byte
	Before, After *row.Row
	// Deleted is the newest deletion that covers the row after the write. It may be a row, partition or range deletion.
	Deleted row.Deletion
	// Now is the current time in Unix seconds, and decides which data has expired. A row is removed from the view by writing an expired
	// row marker, and Local is the local deletion time for such markers.
	Now, Local int64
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
		return request.KeyComponent(v.base, key, of.Position)
	case schema.Clustering:
		return r.Clustering[of.Position]
	}
	return e.value
}

// Append appends the view's changes. The mutations share no memory with c.
func (v *View) Append(dst []request.Mutation, b *request.Builder, c *Change) []request.Mutation {
	of := c.After
	if of == nil {
		of = c.Before
	}
	if of == nil || !v.matches(c.Key, of) {
		return dst
	}
	was, is := v.entry(c.Before, c.Now), v.entry(c.After, c.Now)
	was.there = was.there && v.keyLength(c.Key, c.Before, was) <= MaxKey
	is.there = is.there && v.keyLength(c.Key, c.After, is) <= MaxKey
	if was.there && (!is.there || !bytes.Equal(was.value, is.value)) {
		dst = append(dst, v.remove(b, c, was))
	}
	switch {
	case !is.there:
	case was.there && bytes.Equal(was.value, is.value):
		dst = append(dst, v.put(b, c, is, c.Before))
	default:
		dst = append(dst, v.put(b, c, is, nil))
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
	value []byte    // value of that cell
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
		return entry{true, c, c.Value}
	}
	return entry{}
}

// begin starts a mutation of the view in the builder, and opens the view row that corresponds to the base row r.
func (v *View) begin(b *request.Builder, c *Change, r *row.Row, e entry) {
	parts := make([][]byte, len(v.table.PartitionKey))
	for i, column := range v.table.PartitionKey {
		parts[i] = v.keyValue(column, c.Key, r, e)
	}
	key := request.JoinKey(parts)
	var clustering [][]byte
	for _, column := range v.table.Clustering {
		clustering = append(clustering, v.keyValue(column, c.Key, r, e))
	}
	b.Reset(v.table, key, v.token(key))
	b.Row(clustering)
	if !c.Deleted.IsLive() {
		b.DeleteRow(c.Deleted)
	}
}

// This method writes the view row for the new base row. The parameter "older" is the previous version of the base row. Cells that are
// unchanged since that version are left out.
func (v *View) put(b *request.Builder, c *Change, e entry, older *row.Row) request.Mutation {
	v.begin(b, c, c.After, e)
	b.Liveness(v.marker(c.After, e, c.Now))
	v.differences(b, older, c.After)
	return b.Mutation()
}

// This method removes the view row of the old base row. If a deletion in the base table is new enough, that deletion is applied to the
// view row too. Otherwise the method writes an expired row marker. A deletion would go too far: it would still hide the row's older cells
// if the row returned to the view later.
func (v *View) remove(b *request.Builder, c *Change, e entry) request.Mutation {
	v.begin(b, c, c.Before, e)
	if at := v.removedAt(c, e); at > c.Deleted.Timestamp {
		b.Liveness(row.Liveness{Timestamp: at, TTL: row.ExpiredTTL, Expiry: c.Local})
	}
	if c.After != nil {
		v.differences(b, c.Before, c.After)
	}
	return b.Mutation()
}

// This method writes those cells of the row r that the view stores. It skips a cell that is identical in "older", the previous version of
// the row. That version may be nil.
func (v *View) differences(b *request.Builder, older, r *row.Row) {
	for _, d := range r.Complex {
		if v.has(d.Column) {
			b.DeleteComplex(d.Column, d.Deletion)
		}
	}
	for i := range r.Cells {
		if x := &r.Cells[i]; v.has(x.Column) && (older == nil || !holds(older, x)) {
			b.Cell(*x)
		}
	}
}

// has reports whether the view stores the cells of a column.
func (v *View) has(id schema.ColumnID) bool { return int(id) < len(v.cells) && v.cells[id] }

// holds reports whether the row r has a cell that is identical to c.
func holds(r *row.Row, c *row.Cell) bool {
	for i := range r.Cells {
		x := &r.Cells[i]
		if x.Column == c.Column && bytes.Equal(x.Path, c.Path) {
			return x.Timestamp == c.Timestamp && x.TTL == c.TTL && x.Local == c.Local && bytes.Equal(x.Value, c.Value)
		}
	}
	return false
}

// This method returns the row marker of the view row. If the view's primary key has a column that the base table's primary key lacks, the
// marker lives as long as that column's value. Otherwise the view row gets the marker of the base row. In that case, live cells of base
// columns that the view does not select also keep the view row alive.
func (v *View) marker(r *row.Row, e entry, now int64) row.Liveness {
	if v.extra != nil {
		return livenessOf(e.cell)
	}
	if v.table.View.All {
		return r.Liveness
	}
	out := r.Liveness
	at, lasts := out.Timestamp, out.IsLive(now) && out.TTL == 0
	var longest *row.Cell
	for i := range r.Cells {
		c := &r.Cells[i]
		if v.has(c.Column) || !c.IsLive(now) {
			continue
		}
		at = max(at, c.Timestamp)
		if c.TTL == 0 {
			lasts = true
		} else if longest == nil || c.Local > longest.Local {
			longest = c
		}
	}
	switch {
	case lasts:
		return row.Liveness{Timestamp: at, Expiry: row.NoLocal}
	case longest != nil && (!out.IsLive(now) || longest.Local > out.Expiry):
		return row.Liveness{Timestamp: at, TTL: longest.TTL, Expiry: longest.Local}
	}
	return out
}

// livenessOf returns a row marker that lives as long as a cell.
func livenessOf(c *row.Cell) row.Liveness {
	return row.Liveness{Timestamp: c.Timestamp, TTL: c.TTL, Expiry: c.Local}
}

// removedAt returns the timestamp for the expired row marker that removes a view row. It is the greatest timestamp that View.marker may
// have used for this row.
func (v *View) removedAt(c *Change, e entry) int64 {
	if v.extra != nil {
		return max(e.cell.Timestamp, c.Deleted.Timestamp)
	}
	at := max(c.Before.Liveness.Timestamp, c.Deleted.Timestamp)
	if v.table.View.All {
		return at
	}
	for i := range c.Before.Cells {
		if x := &c.Before.Cells[i]; !v.has(x.Column) {
			at = max(at, x.Timestamp)
		}
	}
	return at
}
