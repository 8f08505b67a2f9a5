package exec

import (
	"cmp"
	"encoding/binary"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// operations adds the cells of a row to b. In a table with clustering columns, a nil clustering means the static row.
func (p *writeParams) operations(list []planner.Operation, b *request.Builder, key []byte, clustering [][]byte) error {
	values := p.st.env.Memory
	if p.pending = nil; len(list) > 1 && readsOwnList(list) {
		if err := p.beginPending(&list[0], key, clustering); err != nil {
			return err
		}
	}
	for i := range list {
		mark := values.Mark()
		if err := p.operation(&list[i], b, key, clustering); err != nil {
			return err
		}
		// Release the memory of the evaluated value. If rows were read before the write, the memory is kept, because those rows may now
		// refer to the value.
		if len(p.before) == 0 && p.pending == nil {
			values.Rewind(mark)
		}
	}
	return p.refused
}

// cell adds a cell to b, or a cell tombstone if v is nil. If the cell breaks a limit or a constraint, the error is stored in p.refused.
func (p *writeParams) cell(o *planner.Operation, b *request.Builder, path, v []byte) {
	if len(path)+len(v) >= maxIndexed-entryBytes && p.refused == nil {
		p.refused = checkIndexes(p.table, o.Column, path, v)
	}
	if p.constraints != nil && p.refused == nil {
		p.refused = p.constraints.Test(o.Column, v, p.st.env)
	}
	if g := p.st.env.Guard; g != nil && p.refused == nil {
		p.refused = guardCell(g, p.table, o.Column, path, v)
	}
	if err := p.st.built.Take(cellBytes + byteCopies*(len(path)+len(v))); err != nil {
		p.refused = cmp.Or(p.refused, err)
		return
	}
	c := row.Cell{Column: o.Column.ID, Path: path, Value: v, Timestamp: p.timestamp, Local: row.NoLocal}
	switch {
	case v == nil:
		c.Local = p.deletedAt()
	case p.ttl > 0:
		c.TTL, c.Local = p.ttl, p.expiry()
	}
	if b.Lend(c); p.pending != nil && o.Column.Type.Kind == types.List && o.Column.Type.IsMultiCell() {
		p.notePending(o, c)
	}
}

// noValue is the value of a set's cell. It is empty, because a set stores each element in the cell's path.
var noValue = []byte{}

// operation adds the cells of an operation. Source: Operation.execute of Constants, Lists, Sets, Maps, UserTypes.
func (p *writeParams) operation(o *planner.Operation, b *request.Builder, key []byte, clustering [][]byte) error {
	g := p.st.env.Guard
	if g.On(guardrail.ListRead) {
		if err := guardListRead(g, o); err != nil {
			return err
		}
	}
	switch o.Kind {
	case planner.OpDelete:
		if o.Column.Type.IsMultiCell() {
			b.DeleteComplex(o.Column.ID, p.deletion())
		} else {
			p.cell(o, b, nil, nil)
		}
		return nil
	case planner.OpSetIndex, planner.OpDeleteIndex:
		return p.index(o, b, key, clustering)
	case planner.OpSetKey, planner.OpDeleteKey:
		return p.entry(o, b)
	case planner.OpDeleteField:
		p.cell(o, b, p.fieldPath(o.Field), nil)
		return nil
	case planner.OpOverwrite:
		if fields := planner.Fields(o.Value); fields != nil {
			return p.fields(o, fields, b)
		}
	}
	v, unset, err := o.Value.Eval(p.st.env)
	if unset && p.constraints.Requires(o.Column) {
		return cql.Invalidf("Column '%s' has to be specified as part of this query.", o.Column.Name)
	}
	if err != nil || unset {
		return err
	}
	if g.On(guardrail.CollectionItems) || g.On(guardrail.CollectionSize) {
		if err := guardCollection(g, o, v); err != nil {
			return err
		}
	}
	switch o.Kind {
	case planner.OpSet:
		p.cell(o, b, nil, v)
	case planner.OpSetField:
		p.cell(o, b, p.fieldPath(o.Field), v)
	case planner.OpOverwrite:
		b.DeleteComplex(o.Column.ID, p.overwrite())
		return p.add(o, v, b)
	case planner.OpAppend, planner.OpAdd:
		return p.add(o, v, b)
	case planner.OpPrepend:
		return p.prepend(o, v, b)
	case planner.OpDiscard:
		return eachElement(v, func(e []byte) error {
			p.cell(o, b, e, nil)
			return nil
		})
	case planner.OpDiscardList:
		return p.discard(o, v, b, key, clustering)
	case planner.OpIncrement, planner.OpDecrement:
		return p.count(o, v, b)
	case planner.OpCompute:
		return p.compute(o, v, b, key, clustering)
	}
	return nil
}

// fieldPath returns the path of a field in a user type.
func (p *writeParams) fieldPath(field int) []byte {
	binary.BigEndian.PutUint16(p.st.fields[:], uint16(field))
	return p.st.fields[:]
}

// fields overwrites the value of a user type column with the given fields. Unset fields get no cell.
func (p *writeParams) fields(o *planner.Operation, fields []planner.Term, b *request.Builder) error {
	b.DeleteComplex(o.Column.ID, p.overwrite())
	for i, f := range fields {
		v, unset, err := f.Eval(p.st.env)
		if err != nil {
			return err
		}
		if v != nil && !unset {
			p.cell(o, b, p.fieldPath(i), v)
		}
	}
	return nil
}

// add adds a cell for each element, entry or field in v. The value v may be nil.
func (p *writeParams) add(o *planner.Operation, v []byte, b *request.Builder) error {
	if v == nil {
		return nil
	}
	switch o.Column.Type.Kind {
	case types.UDT:
		for i := 0; ; i++ {
			field, tail, more, err := types.NextField(v)
			if err != nil || !more {
				return err
			}
			if field != nil {
				p.cell(o, b, p.fieldPath(i), field)
			}
			v = tail
		}
	case types.Map:
		n, rest, err := types.Elements(v)
		for ; err == nil && n > 0; n-- {
			var key, value []byte
			if key, rest, err = types.NextElement(rest); err == nil {
				value, rest, err = types.NextElement(rest)
			}
			if err == nil {
				p.cell(o, b, key, value)
			}
		}
		return err
	case types.Set:
		return eachElement(v, func(e []byte) error {
			p.cell(o, b, e, noValue)
			return nil
		})
	}
	return eachElement(v, func(e []byte) error {
		if e == nil {
			return errNullElement
		}
		id := p.st.listPath(false)
		p.cell(o, b, id[:], e)
		return nil
	})
}

// errNullElement is the error for a null element in a bound list. Cassandra fails with a NullPointerException in that case.
var errNullElement = cql.Invalidf("null is not supported inside collections")

// eachElement calls f with each element of the list or set v. If v is nil, it does nothing.
func eachElement(v []byte, f func(e []byte) error) error {
	if v == nil {
		return nil
	}
	n, rest, err := types.Elements(v)
	for ; err == nil && n > 0; n-- {
		var e []byte
		if e, rest, err = types.NextElement(rest); err == nil {
			err = f(e)
		}
	}
	return err
}

// prepend adds the elements of v to the front of a list. Each new path sorts before all earlier paths, so the elements are added in
// reverse to keep their order.
func (p *writeParams) prepend(o *planner.Operation, v []byte, b *request.Builder) error {
	var elems [][]byte
	err := eachElement(v, func(e []byte) error {
		if e == nil {
			return errNullElement
		}
		elems = append(elems, e)
		return nil
	})
	if err != nil {
		return err
	}
	for _, elem := range slices.Backward(elems) {
		id := p.st.listPath(true)
		p.cell(o, b, id[:], elem)
	}
	return nil
}

// entry sets or deletes an entry of a map or an element of a list, or deletes an element of a set.
func (p *writeParams) entry(o *planner.Operation, b *request.Builder) error {
	k, unset, err := o.Key.Eval(p.st.env)
	isMap := o.Column.Type.Kind == types.Map
	switch {
	case err != nil:
		return err
	case o.Column.Type.Kind == types.List && len(k) == 0:
		return cql.Invalidf("The path of a list element must not be null, unset or empty")
	case unset && isMap:
		return cql.Invalidf("Invalid unset map key")
	case unset:
		return nil
	case k == nil && isMap:
		return cql.Invalidf("Invalid null map key")
	case k == nil:
		return cql.Invalidf("Invalid null set element")
	case o.Kind == planner.OpDeleteKey:
		p.cell(o, b, k, nil)
		return nil
	}
	v, unset, err := o.Value.Eval(p.st.env)
	if err == nil && !unset {
		p.cell(o, b, k, v)
	}
	return err
}

// count adds to a counter.
func (p *writeParams) count(o *planner.Operation, v []byte, b *request.Builder) error {
	if len(v) == 0 {
		return cql.Invalidf("Invalid null value for counter increment")
	}
	n := types.Int64(v)
	if o.Kind == planner.OpDecrement {
		if n == row.NoTimestamp {
			return cql.Invalidf("The negation of %d overflows supported counter precision (signed 8 bytes integer)", n)
		}
		n = -n
	}
	b.CounterDelta(o.Column.ID, n, p.timestamp)
	return nil
}
