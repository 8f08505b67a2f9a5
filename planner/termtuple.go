package planner

import (
	"slices"
	"strconv"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
)

// isTuple reports whether a tuple literal can have type t. User types are tuples too.
func isTuple(t *types.Type) bool { return t.Kind == types.Tuple || t.Kind == types.UDT }

// componentOf returns the Spec for component i of a tuple. recv describes the whole tuple.
func componentOf(recv Spec, i int) Spec {
	return recv.part(recv.Name+"["+strconv.Itoa(i)+"]", recv.Type.Elems[i])
}

// fieldOf returns the Spec for field i of a user type. recv describes the whole value.
func fieldOf(recv Spec, i int) Spec {
	return recv.part(recv.Name+"."+recv.Type.Fields[i], recv.Type.Elems[i])
}

// tupleTerm is a literal tuple or user type, with one item per component. A tuple can have fewer items than its type.
type tupleTerm struct {
	typ   *types.Type
	items []Term
}

func (t *tupleTerm) Type() *types.Type { return t.typ }

func (t *tupleTerm) Eval(env *Env) ([]byte, bool, error) {
	var v []byte
	for i, item := range t.items {
		b, unset, err := item.Eval(env)
		if err != nil {
			return nil, false, err
		}
		if unset {
			return nil, false, t.unset(i)
		}
		if err := env.Memory.Take(2 * len(b)); err != nil {
			return nil, false, err
		}
		v = types.AppendField(v, b)
	}
	return v, false, nil
}

// This method returns the error for component i being unset. A component must not be unset, because a tuple is always written as a whole.
func (t *tupleTerm) unset(i int) error {
	if t.typ.Kind == types.Tuple {
		return cql.Invalidf("Invalid unset value for tuple field number %d", i)
	}
	return cql.Invalidf("Invalid unset value for field '%s' of user defined type %s", t.typ.Fields[i], t.typ.Name)
}

// Fields returns the terms of the fields in a literal user type, or nil for other terms. In a non-frozen column, some
// fields can be unset.
func Fields(t Term) []Term {
	if u, ok := t.(*tupleTerm); ok && u.typ.Kind == types.UDT {
		return u.items
	}
	return nil
}

// tupleLiteral prepares a tuple literal, such as (a, b). A single item in parentheses can also be a plain expression.
func (s *scope) tupleLiteral(e *ast.Tuple, recv Spec) (Term, error) {
	if len(e.Items) == 1 && !isTuple(recv.Type) {
		return s.term(e.Items[0], recv)
	}
	if err := s.checkTuple(e, recv); err != nil {
		return nil, err
	}
	t := &tupleTerm{recv.Type, make([]Term, len(e.Items))}
	for i, item := range e.Items {
		var err error
		if t.items[i], err = s.term(item, componentOf(recv, i)); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// checkTuple returns an error if a tuple literal does not fit the expected type in recv. Source: Tuples.validateTupleAssignableTo.
func (s *scope) checkTuple(e *ast.Tuple, recv Spec) error {
	if !isTuple(recv.Type) {
		return cql.Invalidf("Invalid tuple type literal for %s of type %s", recv.Name, recv.Type)
	}
	for i, item := range e.Items {
		if i >= len(recv.Type.Elems) {
			return cql.Invalidf("Invalid tuple literal for %s: too many elements. Type %s expects %d but got %d",
				recv.Name, recv.Type, len(recv.Type.Elems), len(e.Items))
		}
		spec := componentOf(recv, i)
		m, err := s.assignable(item, spec)
		if err != nil {
			return err
		}
		if m == types.NotAssignable {
			return cql.Invalidf("Invalid tuple literal for %s: component %d is not of type %s", recv.Name, i, spec.Type)
		}
	}
	return nil
}

// udtLiteral prepares {field: v}. Missing fields are null. If a field occurs twice, the last value counts.
func (s *scope) udtLiteral(e *ast.UDT, recv Spec) (Term, error) {
	if err := s.checkUDT(e, recv); err != nil {
		return nil, err
	}
	t := &tupleTerm{recv.Type, make([]Term, len(recv.Type.Fields))}
	for i, f := range recv.Type.Fields {
		v := fieldValue(e, f)
		if v == nil {
			t.items[i] = &nullTerm{recv.Type.Elems[i]}
			continue
		}
		var err error
		if t.items[i], err = s.term(v, fieldOf(recv, i)); err != nil {
			return nil, err
		}
	}
	for _, f := range e.Fields {
		if slices.Index(recv.Type.Fields, f) < 0 {
			return nil, cql.Invalidf("Unknown field '%s' in value of user defined type %s", f, recv.Type.Name)
		}
	}
	return t, nil
}

// checkUDT returns an error if a user type literal does not fit the expected type in recv. It ignores unknown fields. Source:
// UserTypes.Literal.validateAssignableTo.
func (s *scope) checkUDT(e *ast.UDT, recv Spec) error {
	if recv.Type.Kind != types.UDT {
		return cql.Invalidf("Invalid user type literal for %s of type %s", recv.Name, recv.Type)
	}
	for i, f := range recv.Type.Fields {
		v := fieldValue(e, f)
		if v == nil {
			continue
		}
		spec := fieldOf(recv, i)
		m, err := s.assignable(v, spec)
		if err != nil {
			return err
		}
		if m == types.NotAssignable {
			return cql.Invalidf("Invalid user type literal for %s: field %s is not of type %s", recv.Name, f, spec.Type)
		}
	}
	return nil
}

// fieldValue returns the value of field f in e, the last one if there are several, or nil.
func fieldValue(e *ast.UDT, f string) ast.Expr {
	for i, v := range slices.Backward(e.Fields) {
		if v == f {
			return e.Values[i]
		}
	}
	return nil
}
