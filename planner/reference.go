package planner

import (
	"encoding/hex"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
)

// Source identifies a column of the row that a LET has read. Its Let field is the index of that LET in the transaction. If Column is nil,
// the source is the row itself, which can only be tested for null.
type Source struct {
	Let    int
	Column *schema.Column
}

// Reference is a value that a transaction has read, or a field or an element of it.
type Reference struct {
	Source
	// Masks holds the column masks of the table that the LET reads. It may be nil.
	Masks *Masks
	// index is the position of the value in Env.Referenced.
	index  int
	access Access
	key    Term
	field  int
	spec   Spec
}

// reference resolves the names of a reference.
func (s *scope) reference(e *ast.Reference) (*Reference, error) {
	t := s.transaction
	n, ok := t.lets[e.Row]
	if !ok {
		return nil, cql.Invalidf("Cannot resolve reference to tuple '%s'.", e.Row)
	}
	let := t.Lets[n]
	r := &Reference{Source: Source{Let: n}, Masks: let.Masks, spec: Spec{Type: types.TBlob}}
	if e.Column != "" {
		if r.Column = let.Table.Visible(e.Column); r.Column == nil {
			return nil, cql.Invalidf("Column '%s' does not exist in tuple '%s'.", e.Column, e.Row)
		}
		if !slices.ContainsFunc(let.Body.(*SelectPlan).Fetch, func(f Fetch) bool { return f.Column == r.Column }) {
			return nil, cql.Invalidf("%s references a column not included in the select", termText(e))
		}
		if err := s.part(r, e); err != nil {
			return nil, err
		}
	}
	if r.index, ok = t.sources[r.Source]; !ok {
		r.index, t.sources[r.Source], t.Sources = len(t.Sources), len(t.Sources), append(t.Sources, r.Source)
	}
	return r, nil
}

// part resolves the field or the element of a reference to a column.
func (s *scope) part(r *Reference, e *ast.Reference) (err error) {
	c := r.Column
	r.spec = specOf(c)
	switch {
	case e.Field != "" && c.Type.Kind != types.UDT:
		return cql.Invalidf("Invalid field access syntax for non-UDT column %s", c.Name)
	case e.Field != "":
		if r.field = slices.Index(c.Type.Fields, e.Field); r.field < 0 {
			return noField(c, e.Field)
		}
		r.access, r.spec = FieldOf, fieldOf(r.spec, r.field)
	case e.Key != nil && !c.Type.IsCollection():
		return cql.Invalidf("Invalid element access syntax for non-collection column %s", c.Name)
	case e.Key != nil:
		key := map[types.Kind]func(Spec) Spec{types.List: indexOf, types.Set: valueOf, types.Map: keyOf}[c.Type.Kind]
		r.key, err = s.term(e.Key, key(r.spec))
		r.access, r.spec = ElementOf, valueOf(r.spec)
	}
	return err
}

func (r *Reference) ofSet() bool { return r.access == ElementOf && r.Column.Type.Kind == types.Set }

// resultName returns the name of the result column for a reference in a transaction's SELECT. As in Cassandra, the name shows a field by
// its number and a constant key by its bytes, both in hexadecimal.
func (s *scope) resultName(e *ast.Reference, r *Reference) (string, error) {
	name := e.Row + "." + e.Column
	if r.access == FieldOf {
		return fmt.Sprintf("%s.0x%04x", name, r.field), nil
	}
	if r.access == WholeColumn {
		return name, nil
	}
	if _, marker := e.Key.(*ast.Marker); !marker {
		s.shapeSafe = false
	}
	if key, constant := r.key.(*literalTerm); constant {
		return name + "[0x" + hex.EncodeToString(key.value) + "]", nil
	}
	return name + "[" + termText(e.Key) + "]", nil
}

// Stored returns the value without any mask, or nil.
func (r *Reference) Stored(env *Env) ([]byte, error) { return r.partOf(env.Referenced[r.index], env) }

// Shown returns the value as the client may see it, with any mask applied. The caller must first set env.Unmask according to the client's
// permission on the reference's table.
func (r *Reference) Shown(env *Env) ([]byte, error) {
	v, err := r.Masks.Apply(r.Column, env.Referenced[r.index], env)
	if err != nil {
		return nil, err
	}
	return r.partOf(v, env)
}

func (r *Reference) partOf(v []byte, env *Env) ([]byte, error) {
	switch r.access {
	case FieldOf:
		return FieldAt(v, r.field), nil
	case ElementOf:
		key, err := SelectionKey(r.key, env, "element", r.Column.Name)
		if err != nil {
			return nil, err
		}
		return ElementAt(r.Column.Type, v, key)
	}
	return v, nil
}

// ElementAt looks up the given key in the collection v. For a list, the key is an index. For a map, the result is the key's value, and for
// a set, it is the element that equals the key. The result is nil if nothing is found.
func ElementAt(t *types.Type, v, key []byte) ([]byte, error) {
	if len(v) == 0 {
		return nil, nil
	}
	n, rest, err := types.Elements(v)
	for i := 0; err == nil && i < n; i++ {
		var k []byte
		k, rest, err = types.NextElement(rest)
		e := k
		if t.Kind == types.Map && err == nil {
			e, rest, err = types.NextElement(rest)
		}
		if list := t.Kind == types.List; list && len(key) == 4 && i == int(types.Int32(key)) || !list && t.Elems[0].Compare(k, key) == 0 {
			return e, err
		}
	}
	return nil, err
}

// copiedTerm is a value that a transaction writes, taken from a row that one of its LETs has read.
type copiedTerm struct {
	of  *Reference
	typ *types.Type
	// converts is true if the value that was read has a different type from the column or parameter that it is assigned to. The elements
	// of a collection may then have to be sorted again.
	converts bool
}

func (s *scope) referenceTerm(e *ast.Reference, recv Spec) (Term, error) {
	r, err := s.reference(e)
	switch {
	case err != nil:
		return nil, err
	case r.Column == nil:
		return nil, cql.Invalidf("substitution references must reference a column (%s)", e.Row)
	}
	match := recv.Type.AssignableFrom(r.spec.Type)
	if match == types.NotAssignable {
		return nil, cql.Invalidf(`Invalid reference type %s (%s) for "%s" of type %s`, r.spec.Type.JavaName(), r.spec.Name, recv.Name, recv.Type)
	}
	if m := r.Masks; m.covers(r.Column) && !slices.Contains(m.Copied, r.Column.Name) {
		m.Copied = append(m.Copied, r.Column.Name)
	}
	return &copiedTerm{r, recv.Type, match != types.ExactMatch}, nil
}

func (t *copiedTerm) Type() *types.Type { return t.typ }

func (t *copiedTerm) Eval(env *Env) ([]byte, bool, error) {
	v, err := t.of.Stored(env)
	if err != nil || v == nil || !t.converts {
		return v, false, err
	}
	if err := env.chargeParts(t.typ, v); err != nil {
		return nil, false, err
	}
	v, err = t.typ.Normalize(v)
	return v, false, err
}
