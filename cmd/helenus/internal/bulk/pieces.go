package bulk

import (
	"bytes"
	"context"
	"encoding/binary"
	"iter"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/tableio"
	"github.com/helenusdb/helenus/cmd/helenus/internal/bulk/valuetext"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/stored"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Helenus shows how a row is stored. The commands then compare and write its pieces: the marker, each simple value, and each element or field.
// On other servers they take whole values, and guess the marker.

// These selectors return a stored.Row. The second one also answers for a row that is deleted.
const storedSelector, deletedSelector = "system.stored()", "system.stored_or_deleted()"

// showsPieces reports whether each node that answers shows the stored rows of the table. A node of an older version does not.
func (s *source) showsPieces(ctx context.Context) (bool, error) {
	noKeys := sliceutil.Map(s.columns[:s.partition.keys], func(c column) string { return tableio.Quoted(c.Name) + " IN ()" })
	query := "SELECT " + storedSelector + " FROM " + s.name + " WHERE " + strings.Join(noKeys, " AND ")
	for i := range s.load.Targets {
		link := s.load.link(i)
		_, err := link.Execute(ctx, query, nil, true)
		link.Close()
		if err != nil && !client.Transient(err) && ctx.Err() == nil {
			return false, nil
		}
		if err != nil {
			return false, err
		}
	}
	return true, nil
}

// piece is a marker, a simple value, an element of a collection or a field of a user type.
type piece struct {
	// path is as in stored.Piece. The value of a set's element is its path.
	path, value []byte
	// time is unknown in a piece from a change file. expiry is in Unix seconds, or 0 for never.
	time, expiry int64
}

// equals reports whether two pieces with the same path, of which each may be nil, have the same value and expiry.
func (p *piece) equals(other *piece) bool {
	if p == nil || other == nil {
		return p == other
	}
	return bytes.Equal(p.value, other.value) && p.expiry == other.expiry
}

// markerColumn stands for the marker, which is like a simple column with an empty value.
var markerColumn = &column{of: types.TBlob}

// split divides a value into its pieces, in the order of the value. A list needs the paths of its elements.
func (c *column) split(v version) (all []piece) {
	if v.value == nil {
		return nil
	}
	add := func(i int, path, value []byte) {
		p := piece{path: path, value: value, time: unknown}
		if len(v.expiry) > 0 {
			p.expiry = max(v.expiry[min(i, len(v.expiry)-1)], 0)
		}
		all = append(all, p)
	}
	if !c.multiCell {
		add(0, nil, v.value)
		return all
	}
	for i, part := range valuetext.Parts(c.of, v.value) {
		switch {
		case c.of.Kind == types.Set:
			add(i, part, part)
		case c.of.Kind == types.List:
			add(i, v.paths[i], part)
		case c.of.Kind == types.Map && i%2 == 0:
			add(i/2, part, nil)
		case c.of.Kind == types.Map:
			all[i/2].value = part
		case part != nil:
			add(i, binary.BigEndian.AppendUint16(nil, uint16(i)), part)
		}
	}
	return all
}

// join is the reverse of split.
func (c *column) join(all []piece) version {
	v := version{known: true}
	if len(all) == 0 {
		return v
	}
	if !c.multiCell {
		v.value, v.expiry = all[0].value, []int64{all[0].expiry}
		return v
	}
	if c.of.Kind == types.UDT {
		fields := make([][]byte, len(c.of.Elems))
		v.expiry = slices.Repeat([]int64{all[0].expiry}, len(fields))
		for _, p := range all {
			i := binary.BigEndian.Uint16(p.path)
			fields[i], v.expiry[i] = p.value, p.expiry
		}
		for _, field := range fields {
			v.value = types.AppendField(v.value, field)
		}
		return v
	}
	var parts [][]byte
	for _, p := range all {
		if c.of.Kind == types.Map {
			parts = append(parts, p.path)
		}
		if c.of.Kind == types.List {
			v.paths = append(v.paths, p.path)
		}
		parts, v.expiry = append(parts, p.value), append(v.expiry, p.expiry)
	}
	v.value = c.of.AppendCollection(nil, parts)
	return v
}

// piecesOf returns the pieces of a value that was read together with its stored row. The name is that of its column in that row.
func (c *column) piecesOf(value []byte, r stored.Row, name string) []piece {
	cells := r.Cells(name)
	all := c.split(version{value: value, paths: sliceutil.Map(cells, func(p stored.Piece) []byte { return p.Path })})
	for i := range all {
		all[i].time, all[i].expiry = cells[i].Time, cells[i].Expiry
	}
	return all
}

// markerOf returns the marker of a stored row as the pieces of markerColumn.
func markerOf(r stored.Row) []piece {
	m := r.Marker()
	if m == nil {
		return nil
	}
	return []piece{{value: []byte{}, time: m.Time, expiry: m.Expiry}}
}

// scopeOfPiece returns the scope of a marker or a cell. A column that was added during the run counts as one of the row.
func (t *table) scopeOfPiece(p stored.Piece) *scope {
	i := t.find(p.Column)
	if i < 0 {
		return &t.row
	}
	return t.columns[i].scope
}

// comparePaths orders the pieces of a column. Paths with different bytes can be equal, as the decimals 1.0 and 1.00 are.
func (c *column) comparePaths(a, b piece) int {
	switch {
	case !c.multiCell || c.of.Kind == types.UDT:
		return bytes.Compare(a.path, b.path)
	case c.of.Kind == types.List:
		return types.TTimeuuid.Compare(a.path, b.path)
	}
	return c.of.Elems[0].Compare(a.path, b.path)
}

// pairs yields the pieces of two values by their paths, in ascending order. A piece is nil if its value lacks the path.
func (c *column) pairs(first, second []piece) iter.Seq2[*piece, *piece] {
	return func(yield func(*piece, *piece) bool) {
		left := slices.SortedFunc(slices.Values(first), c.comparePaths)
		right := slices.SortedFunc(slices.Values(second), c.comparePaths)
		for len(left) > 0 || len(right) > 0 {
			order := len(right) - len(left) // this is right if either is empty
			if len(left) > 0 && len(right) > 0 {
				order = c.comparePaths(left[0], right[0])
			}
			var a, b *piece
			if order <= 0 {
				a, left = &left[0], left[1:]
			}
			if order >= 0 {
				b, right = &right[0], right[1:]
			}
			if !yield(a, b) {
				return
			}
		}
	}
}
