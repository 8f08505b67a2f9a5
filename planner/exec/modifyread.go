package exec

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// readRows holds the rows of one partition that a statement has read before it writes. The rows are in stored order.
type readRows struct {
	static *row.Row
	rows   []*row.Row
}

// row returns the row with the given clustering, or nil if there is none.
func (f *readRows) row(t *schema.Table, clustering [][]byte) *row.Row {
	i, found := slices.BinarySearchFunc(f.rows, clustering, func(r *row.Row, at [][]byte) int { return row.CompareClustering(t, r.Clustering, at) })
	if !found {
		return nil
	}
	return f.rows[i]
}

// readBefore reads the stored values that the statement's operations depend on, and keeps them in st.params.before. Source:
// ModificationStatement.readRequiredLists.
func (st *writeState) readBefore(p *planner.ModificationPlan, keys [][]byte, t *target) error {
	if st.level == cql.Any {
		return cql.Invalidf("Write operation require a read but consistency %s is not supported on reads", st.level)
	}
	if len(keys) == 0 {
		return nil
	}
	rd := readFor(p, t, st.env)
	for _, k := range keys {
		rd.Keys = append(rd.Keys, bytes.Clone(k))
	}
	it, err := st.w.Read(st.ctx, rd, st.level)
	if err != nil {
		return err
	}
	defer it.Close()
	st.params.before = map[string]readRows{}
	for it.NextPartition() {
		if st.params.before[string(it.Key())], err = st.keep(it, noLimit); err != nil {
			return err
		}
	}
	return cmp.Or(rd.Memory.Err(), it.Err())
}

// readFor returns a read request for the columns that a statement's operations need. The caller must fill in the partition keys.
func readFor(p *planner.ModificationPlan, t *target, env *planner.Env) *request.Read {
	rd := &request.Read{Table: p.Table, Now: env.Now, Cost: env.Cost, Slices: rowSlices(p.Table, t.clusterings), Memory: env.Memory.Account()}
	for _, list := range [][]planner.Operation{p.Static, p.Regular} {
		for i := range list {
			if o := &list[i]; o.NeedsRead() {
				rd.Columns = append(rd.Columns, o.Column.ID)
			}
		}
	}
	slices.Sort(rd.Columns)
	rd.Columns = slices.Compact(rd.Columns)
	return rd
}

// rowSlices returns one slice for each of the given rows. For a table without clustering columns it returns nil, which selects all rows.
func rowSlices(t *schema.Table, clusterings [][][]byte) []row.Slice {
	if len(t.Clustering) == 0 {
		return nil
	}
	slices := make([]row.Slice, 0, len(clusterings))
	for _, c := range clusterings {
		b := row.Bound{Values: c, Inclusive: true}
		slices = append(slices, row.Slice{Start: b, End: b})
	}
	return slices
}

// This method copies the static row and the first rows of the iterator's current partition. It copies at most "limit" rows besides the
// static row.
func (st *writeState) keep(it row.Iterator, limit int) (kept readRows, err error) {
	if s := it.Static(); s != nil {
		if kept.static, err = st.clone(s); err != nil {
			return kept, err
		}
	}
	for r := it.NextRow(); r != nil; r = it.NextRow() {
		if r, err = st.clone(r); err != nil {
			return kept, err
		}
		if kept.rows = append(kept.rows, r); len(kept.rows) == limit {
			break
		}
	}
	return kept, nil
}

// clone returns a copy of a row, after charging the memory account for the copy.
func (st *writeState) clone(r *row.Row) (*row.Row, error) {
	if err := st.built.Take(r.Bytes()); err != nil {
		return nil, err
	}
	return r.Clone(), nil
}

// This method returns the current cells of an operation's column, including changes by earlier operations of the statement.
func (p *writeParams) stored(o *planner.Operation, key []byte, clustering [][]byte) []row.Cell {
	if r := p.storedRow(o, key, clustering); r != nil {
		return r.CellsOf(o.Column.ID)
	}
	return nil
}

// readsOwnList reports whether an operation reads a list that an earlier operation of the same statement has changed.
func readsOwnList(list []planner.Operation) bool {
	for i := range list {
		if o := &list[i]; o.NeedsRead() && o.Column.Type.Kind == types.List &&
			slices.ContainsFunc(list[:i], func(x planner.Operation) bool { return x.Column == o.Column }) {
			return true
		}
	}
	return false
}

// beginPending sets p.pending to a copy of the stored row. It must be a copy, because the other statements of a batch must not see the
// changes of this statement. Source: UpdateParameters.getPrefetchedRow.
func (p *writeParams) beginPending(o *planner.Operation, key []byte, clustering [][]byte) (err error) {
	p.pending, err = p.st.clone(cmp.Or(p.storedRow(o, key, clustering), &row.Row{}))
	return err
}

// notePending applies a new cell of a list to the pending row.
func (p *writeParams) notePending(o *planner.Operation, c row.Cell) {
	cells := p.pending.Cells
	at, _ := slices.BinarySearchFunc(cells, c.Column, func(x row.Cell, id schema.ColumnID) int { return cmp.Compare(x.Column, id) })
	own := p.pending.CellsOf(c.Column)
	if o.Kind == planner.OpAppend || o.Kind == planner.OpPrepend {
		if c.Path = bytes.Clone(c.Path); o.Kind == planner.OpAppend {
			at += len(own)
		}
		p.pending.Cells = slices.Insert(cells, at, c)
	} else if i := slices.IndexFunc(own, func(x row.Cell) bool { return bytes.Equal(x.Path, c.Path) }); i >= 0 {
		own[i].Value = c.Value
	}
}

// storedRow returns the current state of the row that an operation changes, or nil if the row does not exist.
func (p *writeParams) storedRow(o *planner.Operation, key []byte, clustering [][]byte) *row.Row {
	if p.pending != nil {
		// Drop the list elements that earlier operations have deleted.
		if o.Column.Type.Kind == types.List {
			p.pending.Cells = slices.DeleteFunc(p.pending.Cells, func(c row.Cell) bool { return c.Column == o.Column.ID && c.Value == nil })
		}
		return p.pending
	}
	before := p.before[string(key)]
	if o.Column.Kind == schema.Static {
		return before.static
	}
	return before.row(p.table, clustering)
}

// index sets or deletes a list element at a position.
func (p *writeParams) index(o *planner.Operation, b *request.Builder, key []byte, clustering [][]byte) error {
	k, unset, err := o.Key.Eval(p.st.env)
	var v []byte
	var valueUnset bool
	if err == nil && o.Value != nil {
		v, valueUnset, err = o.Value.Eval(p.st.env)
	}
	remove := o.Kind == planner.OpDeleteIndex
	switch {
	case err != nil:
		return err
	case unset && remove:
		return nil
	case unset:
		return cql.Invalidf("Invalid unset value for list index")
	case len(k) == 0:
		return cql.Invalidf("Invalid null value for list index")
	}
	cells := p.stored(o, key, clustering)
	i := int(types.Int32(k))
	switch {
	case len(cells) == 0 && remove:
		return cql.Invalidf("Attempted to delete an element from a list which is null")
	case len(cells) == 0:
		return cql.Invalidf("Attempted to set an element on a list which is null")
	case i < 0 || i >= len(cells):
		return cql.Invalidf("List index %d out of bound, list has size %d", i, len(cells))
	case valueUnset:
		return nil
	}
	p.cell(o, b, cells[i].Path, v)
	return nil
}

// discard deletes each element of the stored list that equals an element of v.
func (p *writeParams) discard(o *planner.Operation, v []byte, b *request.Builder, key []byte, clustering [][]byte) error {
	unwanted, of := map[string]bool{}, o.Column.Type.Elems[0]
	if err := eachElement(v, func(e []byte) error {
		unwanted[string(of.WithAllFields(e))] = true
		return p.st.built.Take(len(e) + 32)
	}); err != nil {
		return err
	}
	for _, c := range p.stored(o, key, clustering) {
		if unwanted[string(of.WithAllFields(c.Value))] {
			p.cell(o, b, c.Path, nil)
		}
	}
	return nil
}

// compute adds v to the number or text that the column holds. It does nothing if the column is null. Later operations of the statement see
// the new value.
func (p *writeParams) compute(o *planner.Operation, v []byte, b *request.Builder, key []byte, clustering [][]byte) error {
	switch {
	case v == nil && p.st.transaction:
		return nil
	case v == nil:
		return cql.Invalidf("Invalid null value for column %s", o.Column.Name)
	}
	cells := p.stored(o, key, clustering)
	if len(cells) == 0 || cells[0].Value == nil {
		return nil
	}
	sum, err := o.Add(cells[0].Value, v)
	if err != nil {
		return err
	}
	if cells[0].Value = sum; p.st.mirrored {
		p.st.noteSum(o.Column, sum)
	}
	p.cell(o, b, nil, sum)
	return nil
}
