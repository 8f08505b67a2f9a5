package exec

import (
	"bytes"
	"encoding/binary"
	"sort"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// fetch fills s.in.Values from a row. If r is nil, it uses only the partition's key and static row. The values share the memory of the
// row, or are appended to s.scratch.
func (s *selecting) fetch(key []byte, static, r *row.Row) error {
	s.scratch = s.scratch[:0]
	s.fetched.Rewind(0)
	for i := range s.plan.Fetch {
		f := &s.plan.Fetch[i]
		c := f.Column
		var v []byte
		switch c.Kind {
		case schema.PartitionKey:
			if f.What == planner.FetchValue {
				v = request.KeyComponent(s.table, key, c.Position)
				break
			}
			var err error
			if v, err = s.pieces(f.What, static, r); err != nil {
				return err
			}
		case schema.Clustering:
			if r != nil && c.Position < len(r.Clustering) {
				v = r.Clustering[c.Position]
			}
		default:
			of := r
			if c.Kind == schema.Static {
				of = static
			}
			if of == nil {
				break
			}
			var err error
			if v, err = s.column(f, of); err != nil {
				return err
			}
		}
		s.in.Values[i] = v
	}
	return nil
}

// column returns the value, the writetime or the TTL that f asks for. The column of f must not be part of the primary key.
func (s *selecting) column(f *planner.Fetch, of *row.Row) ([]byte, error) {
	c := f.Column
	if c.Type.IsMultiCell() {
		cells := of.CellsOf(c.ID)
		if err := s.makeRoom(f, cells); err != nil {
			return nil, err
		}
		if f.What == planner.FetchValue {
			return s.multiCell(c.Type, cells), nil
		}
		return s.times(f, cells)
	}
	cell := of.Cell(c.ID)
	if cell == nil || !cell.IsLive(s.env.Now) {
		return nil, nil
	}
	if f.What == planner.FetchValue {
		if c.Type.Kind == types.Counter {
			return s.built(binary.BigEndian.AppendUint64(s.scratch, uint64(row.CounterTotal(cell.Value)))), nil
		}
		return cell.Value, nil
	}
	return s.frozenTimes(f, cell)
}

// makeRoom ensures that s.scratch has room for the value that is about to be built from a column's cells. It charges the memory account
// for that value. If s.scratch is too small, a new buffer replaces it. The old content is not copied, and the row's earlier values stay
// valid in the old buffer.
func (s *selecting) makeRoom(f *planner.Fetch, cells []row.Cell) error {
	n := 8 + 12*len(f.Column.Type.Fields)
	switch {
	case f.What == planner.FetchValue:
		for i := range cells {
			n += 8 + len(cells[i].Path) + len(cells[i].Value)
		}
	case f.Part == planner.PartAll || f.Part == planner.PartSlice:
		n += 12 * len(cells)
	}
	err := s.fetched.Take(n)
	if err == nil && cap(s.scratch)-len(s.scratch) < n {
		s.scratch = make([]byte, 0, max(n, min(2*s.fetched.Mark(), 64<<10)))
	}
	return err
}

// This method returns the value that the caller has just appended to s.scratch. The parameter "grown" is the result of that append, and
// becomes the new s.scratch.
func (s *selecting) built(grown []byte) []byte {
	v := grown[len(s.scratch):len(grown):len(grown)]
	s.scratch = grown
	return v
}

// multiCell serializes a collection or user type from its cells. Without cells it is null. Source:
// CollectionType.serializeForNativeProtocol, UserType.serializeForNativeProtocol.
func (s *selecting) multiCell(t *types.Type, cells []row.Cell) []byte {
	now := s.env.Now
	n := 0
	for i := range cells {
		if cells[i].IsLive(now) {
			n++
		}
	}
	if n == 0 {
		return nil
	}
	if t.Kind == types.UDT {
		return s.built(appendFields(s.scratch, t, cells, now))
	}
	dst := types.AppendCount(s.scratch, n)
	for i := range cells {
		c := &cells[i]
		if !c.IsLive(now) {
			continue
		}
		switch t.Kind {
		case types.List:
			dst = types.AppendElement(dst, c.Value)
		case types.Set:
			dst = types.AppendElement(dst, c.Path)
		default:
			dst = types.AppendElement(types.AppendElement(dst, c.Path), c.Value)
		}
	}
	return s.built(dst)
}

// appendFields appends the fields of a user type, null for missing cells.
func appendFields(dst []byte, t *types.Type, cells []row.Cell, now int64) []byte {
	for i := range t.Fields {
		var v []byte
		if c := fieldCell(cells, i); c != nil && c.IsLive(now) {
			v = c.Value
		}
		dst = types.AppendField(dst, v)
	}
	return dst
}

// fieldCell returns the cell of field i, or nil.
func fieldCell(cells []row.Cell, i int) *row.Cell {
	path := [2]byte{byte(i >> 8), byte(i)}
	if j, found := sort.Find(len(cells), func(j int) int { return bytes.Compare(path[:], cells[j].Path) }); found {
		return &cells[j]
	}
	return nil
}

// appendTime appends the writetime or TTL of a cell; ok is false if it has none.
func (s *selecting) appendTime(dst []byte, what planner.What, c *row.Cell) (out []byte, ok bool) {
	if c == nil || !c.IsLive(s.env.Now) {
		return dst, false
	}
	if what == planner.FetchTTL {
		if c.TTL == 0 {
			return dst, false
		}
		return binary.BigEndian.AppendUint32(dst, uint32(c.Local-s.env.Now)), true
	}
	return binary.BigEndian.AppendUint64(dst, uint64(c.Timestamp)), true
}

// This method returns the writetime or TTL of a single cell, or nil if the cell has none.
func (s *selecting) single(what planner.What, c *row.Cell) []byte {
	dst, ok := s.appendTime(s.scratch, what, c)
	if !ok {
		return nil
	}
	return s.built(dst)
}

// This method returns the writetimes or TTLs of a multi-cell column, or of a part of that column. Source: Selectable.WritetimeOrTTL,
// ColumnTimestamps.
func (s *selecting) times(f *planner.Fetch, cells []row.Cell) ([]byte, error) {
	t := f.Column.Type
	switch f.Part {
	case planner.PartField:
		return s.single(f.What, fieldCell(cells, f.Field)), nil
	case planner.PartElement:
		key, err := planner.SelectionKey(f.Key, s.env, "element", f.Column.Name)
		if err != nil {
			return nil, err
		}
		for i := range cells {
			if t.Elems[0].Compare(cells[i].Path, key) == 0 {
				return s.single(f.What, &cells[i]), nil
			}
		}
		return nil, nil
	}
	in, err := s.sliced(f, t)
	if err != nil {
		return nil, err
	}
	if f.What == planner.FetchMaxWritetime {
		var latest *row.Cell
		for i := range cells {
			c := &cells[i]
			if in(c.Path) && c.IsLive(s.env.Now) && (latest == nil || c.Timestamp > latest.Timestamp) {
				latest = c
			}
		}
		return s.single(f.What, latest), nil
	}
	return s.timeList(f.What, t, cells, in), nil
}

// This method returns a predicate on cell paths. The predicate is true for the paths within the collection slice that f selects. If f
// selects no slice, all paths match.
func (s *selecting) sliced(f *planner.Fetch, t *types.Type) (func(path []byte) bool, error) {
	if f.Part != planner.PartSlice {
		return func([]byte) bool { return true }, nil
	}
	from, err := planner.SliceEnd(f.From, s.env, f.Column.Name)
	if err != nil {
		return nil, err
	}
	to, err := planner.SliceEnd(f.To, s.env, f.Column.Name)
	return func(path []byte) bool {
		return (from == nil || t.Elems[0].Compare(path, from) >= 0) && (to == nil || t.Elems[0].Compare(path, to) <= 0)
	}, err
}

// timeList returns a list with the writetimes or TTLs of cells. For a user type it has one element per field, null if
// the field is missing.
func (s *selecting) timeList(what planner.What, t *types.Type, cells []row.Cell, in func([]byte) bool) []byte {
	dst := types.AppendCount(s.scratch, 0)
	n, live := 0, 0
	add := func(c *row.Cell) {
		n++
		at := len(dst)
		dst = append(dst, 0xff, 0xff, 0xff, 0xff)
		out, ok := s.appendTime(dst, what, c)
		if dst = out; ok {
			binary.BigEndian.PutUint32(dst[at:], uint32(len(dst)-at-4))
		}
		if c != nil && c.IsLive(s.env.Now) {
			live++
		}
	}
	if t.Kind == types.UDT {
		for i := range t.Fields {
			add(fieldCell(cells, i))
		}
	} else {
		for i := range cells {
			if cells[i].IsLive(s.env.Now) && in(cells[i].Path) {
				add(&cells[i])
			}
		}
	}
	if live == 0 {
		return nil
	}
	binary.BigEndian.PutUint32(dst[len(s.scratch):], uint32(n))
	return s.built(dst)
}

// frozenTimes returns the writetime or TTL of a single-cell column, or of a part of such a column. The result is null if the selected
// element is missing, the slice is empty, or the field is null.
func (s *selecting) frozenTimes(f *planner.Fetch, cell *row.Cell) ([]byte, error) {
	there := true
	var err error
	switch f.Part {
	case planner.PartField:
		there = planner.FieldAt(cell.Value, f.Field) != nil
	case planner.PartElement:
		var key []byte
		if key, err = planner.SelectionKey(f.Key, s.env, "element", f.Column.Name); err == nil {
			there, err = anyElement(f.Column.Type, cell.Value, func(k []byte) bool { return f.Column.Type.Elems[0].Compare(k, key) == 0 })
		}
	case planner.PartSlice:
		var in func([]byte) bool
		if in, err = s.sliced(f, f.Column.Type); err == nil {
			there, err = anyElement(f.Column.Type, cell.Value, in)
		}
	}
	if err != nil || !there {
		return nil, err
	}
	return s.single(f.What, cell), nil
}

// anyElement reports whether f is true for an element of a frozen set, or for a key of a frozen map.
func anyElement(t *types.Type, value []byte, f func([]byte) bool) (bool, error) {
	n, rest, err := types.Elements(value)
	for ; n > 0 && err == nil; n-- {
		var k []byte
		if k, rest, err = types.NextElement(rest); err == nil && f(k) {
			return true, nil
		}
		if err == nil && t.Kind == types.Map {
			_, rest, err = types.NextElement(rest)
		}
	}
	return false, err
}
