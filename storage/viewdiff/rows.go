// Package viewdiff finds the rows in which a materialized view differs from its base table.
//
// The two are sorted differently, and their rows lie on different nodes. So each node hashes the rows of a Snapshot into a Sketch. The sum
// of all sketches reveals the hashes that only one side has, and a second scan finds their keys. Pair.Compare then judges each such row by
// what it is now.
//
// Two rows are equal if they have the same key, the same values with the same timestamps and expiries, and the same end of life. The
// timestamps of row markers do not count, because they depend on the order of past writes.
package viewdiff

import (
	"bytes"
	"encoding/binary"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/internal/materialized"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Key is the primary key of a view's row: the values of its partition key, followed by those of its clustering columns.
type Key [][]byte

// String returns a text that only equal keys have.
func (k Key) String() string { return string(appendKey(nil, k)) }

// Pair is a base table with one of its views. It is immutable.
type Pair struct {
	Base, View *schema.Table
	projection *materialized.View
}

// NewPair returns the Pair of a table and its view.
func NewPair(base, view *schema.Table, p token.Partitioner) *Pair {
	return &Pair{base, view, materialized.New(base, view, p)}
}

// each calls f with each view row that follows from the rows of t, which is the base table or the view. It closes the iterator. The time
// is in Unix seconds.
func (p *Pair) each(it row.Iterator, t *schema.Table, now int64, f func(*materialized.Shown) error) error {
	it = row.LiveFilter(it, t, now)
	defer it.Close()
	var shown materialized.Shown
	for it.NextPartition() {
		for r := it.NextRow(); r != nil; r = it.NextRow() {
			if t == p.View {
				shown.Key, shown.Marker, shown.Cells = shown.Key[:0], r.Liveness, r.Cells
				for i := range t.PartitionKey {
					shown.Key = append(shown.Key, request.KeyComponent(t, it.Key(), i))
				}
				shown.Key = append(shown.Key, r.Clustering...)
			} else if !p.projection.Show(&shown, it.Key(), r, now) {
				continue
			}
			if err := f(&shown); err != nil {
				return err
			}
		}
	}
	return it.Err()
}

// end returns the time at which a row disappears from the view, in Unix seconds.
func (p *Pair) end(r *materialized.Shown) (end int64) {
	if r.Marker.Timestamp != row.NoTimestamp {
		if end = r.Marker.Expiry; r.Marker.TTL == 0 {
			return row.NoLocal
		}
	}
	if !p.View.IsStrict() {
		for i := range r.Cells {
			end = max(end, r.Cells[i].Local)
		}
	}
	return end
}

// appendRow appends an encoding that only equal rows have.
func (p *Pair) appendRow(dst []byte, r *materialized.Shown) []byte {
	dst = appendNumber(appendKey(dst, r.Key), p.end(r))
	for i := range r.Cells {
		dst = appendCell(dst, &r.Cells[i])
	}
	return dst
}

func appendKey(dst []byte, key Key) []byte {
	for _, value := range key {
		dst = appendValue(dst, value)
	}
	return dst
}

func appendCell(dst []byte, c *row.Cell) []byte {
	dst = binary.AppendUvarint(dst, uint64(c.Column))
	return appendNumber(appendNumber(appendValue(appendValue(dst, c.Path), c.Value), c.Timestamp), c.Local)
}

func appendValue(dst, value []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(value))), value...)
}

func appendNumber(dst []byte, n int64) []byte {
	return binary.LittleEndian.AppendUint64(dst, uint64(n))
}

// Locate returns the read of the row that a view's key names in t, which is the base table or the view.
func (p *Pair) Locate(t *schema.Table, key Key, now int64) *request.Read {
	columns := slices.Concat(p.View.PartitionKey, p.View.Clustering)
	valuesOf := func(wanted []*schema.Column) (values [][]byte) {
		for _, w := range wanted {
			values = append(values, key[slices.IndexFunc(columns, func(c *schema.Column) bool { return c.ID == w.ID })])
		}
		return values
	}
	return &request.Read{
		Table: t, Keys: [][]byte{request.JoinKey(valuesOf(t.PartitionKey))}, Now: now, FixedNow: true,
		Slices: []row.Slice{materialized.SliceOf(&row.Row{Clustering: valuesOf(t.Clustering)})},
	}
}

// Difference is the set of the parts of a row that only the view or only the base table has. It is empty if the two agree.
type Difference map[string]bool

// Overlaps reports whether two comparisons of a row have found the same wrong part. A write that is still on its way to the view causes a
// difference too, but not the same one again after it has arrived.
func (d Difference) Overlaps(other Difference) bool {
	for part := range d {
		if other[part] {
			return true
		}
	}
	return false
}

// Compare reads one row from the view and then from the base table, and returns their difference at a time in Unix seconds.
func (p *Pair) Compare(key Key, now int64, read func(*request.Read) (row.Iterator, error)) (Difference, error) {
	var sides [2]side
	for i, t := range []*schema.Table{p.View, p.Base} {
		it, err := read(p.Locate(t, key, now))
		if err != nil {
			return nil, err
		}
		err = p.each(it, t, now, func(r *materialized.Shown) error {
			if slices.EqualFunc(r.Key, key, bytes.Equal) { // the base row may belong under another key
				sides[i] = p.sideOf(r)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	d := Difference{}
	sides[0].addExcess(d, "view", sides[1])
	sides[1].addExcess(d, "base", sides[0])
	return d, nil
}

// side describes a row as the view or the base table has it. The zero value stands for no row.
type side struct {
	cells map[string]bool
	// end is the result of Pair.end, and marked is the timestamp of the row marker.
	end, marked int64
}

func (p *Pair) sideOf(r *materialized.Shown) side {
	s := side{cells: map[string]bool{}, end: p.end(r), marked: r.Marker.Timestamp}
	for i := range r.Cells {
		s.cells[string(appendCell(nil, &r.Cells[i]))] = true
	}
	return s
}

// addExcess adds to d the parts of s that the other side lacks, each under the given name.
func (s side) addExcess(d Difference, name string, other side) {
	// A row can leave the view and return with the same cells, but not with the same marker. So the parts that may only reflect the
	// presence of the row are told apart by its marker.
	visit := name + string(appendNumber(nil, s.marked))
	if s.end > other.end && s.marked != row.NoTimestamp {
		d[visit] = true
	}
	if other.cells == nil {
		name = visit
	}
	for cell := range s.cells {
		if !other.cells[cell] {
			d[name+cell] = true
		}
	}
}
