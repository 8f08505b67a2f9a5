package exec

import (
	"cmp"

	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/storage/request"
)

// guardTimestamp checks a statement's timestamp against the guardrails, unless the node has chosen it. The parameter "given" says that the
// request's default timestamp comes from the client.
func (st *writeState) guardTimestamp(p *planner.ModificationPlan, given bool) error {
	env := st.env
	if env.Guard == nil || p.Timestamp == nil && !given {
		return nil
	}
	ts, err := timestampOf(p.Timestamp, env, st.timestamp)
	if err != nil {
		return err
	}
	return cmp.Or(env.Guard.Limit(guardrail.MaxTimestamp, ts, p.Table.Name), env.Guard.Limit(guardrail.MinTimestamp, ts, p.Table.Name))
}

// listReads names the list operations that read before they write.
var listReads = map[planner.OpKind]string{
	planner.OpSetIndex: "Setting of list items by index", planner.OpDiscardList: "Removal of list items",
	planner.OpDeleteIndex: "Removal of list items by index",
}

// guardListRead applies the guardrail for list operations that read before they write. Other operations always pass.
func guardListRead(g *guardrail.Guard, o *planner.Operation) error {
	if what := listReads[o.Kind]; what != "" {
		return g.UseAs(guardrail.ListRead, what+" requiring read before write")
	}
	return nil
}

// guardCollection checks the number and the size of the items that an operation writes.
func guardCollection(g *guardrail.Guard, o *planner.Operation, v []byte) error {
	t := o.Column.Type
	writes := o.Kind == planner.OpSet || o.Kind == planner.OpOverwrite || o.Kind == planner.OpAppend || o.Kind == planner.OpAdd
	if !writes || !t.IsCollection() || len(v) == 0 {
		return nil
	}
	count, rest, err := types.Elements(v)
	if err != nil {
		return err
	}
	const lengthBytes, listPathBytes = 4, 16
	n := int64(count)
	size := int64(len(rest)) + n*(guardrail.CellBytes-lengthBytes)
	switch {
	case !t.IsMultiCell():
		size = int64(len(v)) + guardrail.CellBytes
	case t.Kind == types.List:
		size += n * listPathBytes
	case t.Kind == types.Map:
		size -= n * lengthBytes
	}
	if err := g.Limit(guardrail.CollectionItems, n, o.Column.Name); err != nil {
		return err
	}
	return g.Limit(guardrail.CollectionSize, size, o.Column.Name)
}

// guardCell checks the sizes of a cell's value, path and indexed term against the guardrails. v is nil for a deletion.
func guardCell(g *guardrail.Guard, t *schema.Table, c *schema.Column, path, v []byte) error {
	for _, part := range [...][]byte{v, path} {
		if err := g.Limit(guardrail.ValueSize, int64(len(part)), c.Name); err != nil {
			return err
		}
	}
	for _, x := range t.Indexes {
		if x.Column == c && x.Attached != nil && v != nil {
			if err := guardTerm(g, x, indexedSize(x, path, v)); err != nil {
				return err
			}
		}
	}
	return nil
}

// guardKeyTerms applies the guardrails for the size of indexed terms to the primary key columns that have a storage-attached index.
func guardKeyTerms(g *guardrail.Guard, t *schema.Table, key []byte, clustering [][]byte) error {
	for _, x := range t.Indexes {
		if x.Attached == nil || !x.Column.IsPrimaryKey() {
			continue
		}
		var v []byte
		if x.Column.Kind == schema.PartitionKey {
			v = request.KeyComponent(t, key, x.Column.Position)
		} else {
			v = clustering[x.Column.Position]
		}
		if err := guardTerm(g, x, len(v)); err != nil {
			return err
		}
	}
	return nil
}

func guardTerm(g *guardrail.Guard, x *schema.Index, size int) error {
	rule := guardrail.StringTermSize
	switch t := x.Column.Type; {
	case t.Kind == types.Vector:
		rule = guardrail.VectorTermSize
	case len(t.Elems) > 0 && !t.IsMultiCell():
		rule = guardrail.FrozenTermSize
	}
	return g.Limit(rule, int64(size), x.Column.Name)
}
