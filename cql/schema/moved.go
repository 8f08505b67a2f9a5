package schema

import (
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Moved returns a copy of t with another name and id, for the same stored rows. So unlike CREATE TABLE LIKE, it keeps the dropped columns.
// The copy uses the types and masking functions of its new keyspace, and has no views. The caller may change it until it is shared.
func (t *Table) Moved(keyspace, name string, id UUID) (*Table, error) {
	move := func(c *Column) *Column {
		n := *c
		n.Keyspace, n.Table, n.Type = keyspace, name, MovedType(c.Type, keyspace)
		if m := c.Mask; m != nil {
			if n.Mask = NewMask(m.Keyspace, m.Name, movedTypes(m.Types, keyspace), m.Values); m.Keyspace == t.Keyspace {
				n.Mask.Keyspace = keyspace
			}
			n.Mask.Secret = m.Secret
		}
		return &n
	}
	n := t.clone()
	n.Keyspace, n.Name, n.ID, n.Views = keyspace, name, id, nil
	n.edit(move)
	for _, dropped := range []map[string]DroppedColumn{n.Dropped, n.Readded} {
		for column, d := range dropped {
			dropped[column] = DroppedColumn{Column: move(d.Column), At: d.At}
		}
	}
	n.Finish()
	return n, checkTableName(keyspace, name)
}

// Moved returns a copy of f that belongs to another keyspace, and uses the types of that keyspace.
func (f *Function) Moved(keyspace string) *Function {
	n := *f
	n.Keyspace, n.Args, n.Returns, n.compiled = keyspace, movedTypes(f.Args, keyspace), MovedType(f.Returns, keyspace), nil
	if f.Aggregate != nil {
		n.Aggregate = new(*f.Aggregate)
		n.Aggregate.StateType = MovedType(f.Aggregate.StateType, keyspace)
	}
	return &n
}

// MovedType returns a copy of t in which all user types belong to the given keyspace.
func MovedType(t *types.Type, keyspace string) *types.Type {
	if len(t.Elems) == 0 {
		return t
	}
	n := *t
	if n.Elems = movedTypes(t.Elems, keyspace); t.Kind == types.UDT {
		n.Keyspace = keyspace
	}
	return &n
}

func movedTypes(list []*types.Type, keyspace string) []*types.Type {
	return sliceutil.Append(nil, list, func(t *types.Type) *types.Type { return MovedType(t, keyspace) })
}
