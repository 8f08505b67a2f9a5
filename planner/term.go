package planner

import (
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
)

// term prepares the expression e as a value for recv, the column or parameter that the value is assigned to. It checks the type, sets the
// type and name of bind markers, and resolves function calls. Errors have Cassandra's text. Source:
// org.apache.cassandra.cql3.Term.Raw.prepare.
func (s *scope) term(e ast.Expr, recv Spec) (Term, error) {
	switch e := e.(type) {
	case *ast.Literal:
		return s.literal(e, recv)
	case *ast.Marker:
		s.bind(e, recv)
		return &markerTerm{recv.Type, e.Index}, nil
	case *ast.TypeHint:
		return s.hint(e, recv)
	case *ast.Call, *ast.Cast, *ast.Binary, *ast.Negate:
		return s.call(e, recv)
	case *ast.List:
		return s.listLiteral(e, recv)
	case *ast.Set:
		return s.setLiteral(e, recv)
	case *ast.Map:
		return s.mapLiteral(e, recv)
	case *ast.Tuple:
		return s.tupleLiteral(e, recv)
	case *ast.UDT:
		return s.udtLiteral(e, recv)
	case *ast.Reference:
		return s.referenceTerm(e, recv)
	case *ast.Column:
		return nil, cql.Invalidf("Ambiguous name %s: a column cannot be a value here", e.Name)
	}
	return nil, cql.Invalidf("Invalid value for %s: %s", recv.Name, termText(e))
}

// columnTerm prepares e as a value of column c.
func (s *scope) columnTerm(e ast.Expr, c *schema.Column) (Term, error) { return s.term(e, specOf(c)) }

// markerTerm is a bind marker. Each value is validated and converted to its stored form by Normalize. Source:
// org.apache.cassandra.cql3.AbstractMarker.
type markerTerm struct {
	typ   *types.Type
	index int
}

func (t *markerTerm) Type() *types.Type { return t.typ }

func (t *markerTerm) Eval(env *Env) ([]byte, bool, error) {
	v := &env.Values[t.index]
	if v.Unset || v.Bytes == nil {
		return nil, v.Unset, nil
	}
	if err := env.chargeParts(t.typ, v.Bytes); err != nil {
		return nil, false, err
	}
	b, err := t.typ.Normalize(v.Bytes)
	return b, false, err
}

// nullTerm is NULL.
type nullTerm struct{ typ *types.Type }

func (t *nullTerm) Type() *types.Type               { return t.typ }
func (t *nullTerm) Eval(*Env) ([]byte, bool, error) { return nil, false, nil }

// literalTerm is a constant. It holds the constant's text in the statement that was planned, and the encoded value of that text. The plan
// may be reused for a statement that differs only in its literals. That statement's constant is then parsed at execution.
type literalTerm struct {
	typ   *types.Type
	kind  ast.LiteralKind
	slot  int
	text  string
	value []byte
}

func (t *literalTerm) Type() *types.Type { return t.typ }

func (t *literalTerm) Eval(env *Env) ([]byte, bool, error) {
	if t.slot < 0 || t.slot >= len(env.Literals) {
		return t.value, false, nil
	}
	text := env.Literals[t.slot]
	if text == t.text {
		return t.value, false, nil
	}
	if err := env.Memory.Take(len(text)); err != nil {
		return nil, false, err
	}
	v, err := t.typ.FromConstant(types.ConstKind(t.kind), text)
	return v, false, err
}

// appendNumber appends the value of a float or double literal directly to dst, so that the value needs no allocation of its own. ok is
// false if it cannot do that.
func (t *literalTerm) appendNumber(dst []byte, env *Env) (_ []byte, ok bool) {
	if t.kind == ast.HexLiteral || t.slot < 0 || t.slot >= len(env.Literals) {
		return dst, false
	}
	return t.typ.AppendParsedFloat(dst, env.Literals[t.slot])
}

// literal prepares a constant. Source: org.apache.cassandra.cql3.Constants.Literal.prepare.
func (s *scope) literal(e *ast.Literal, recv Spec) (Term, error) {
	if e.Kind == ast.NullLiteral {
		if recv.Type.Kind == types.Counter {
			return nil, cql.Invalidf("Invalid null value for counter increment/decrement")
		}
		return &nullTerm{recv.Type}, nil
	}
	if !literalFits(e, recv.Type) {
		return nil, cql.Invalidf("Invalid %s constant (%s) for \"%s\" of type %s",
			types.ConstKind(e.Kind), literalRaw(e), recv.Name, recv.Type)
	}
	v, err := recv.Type.FromConstant(types.ConstKind(e.Kind), e.Text)
	if err != nil {
		return nil, err
	}
	return &literalTerm{recv.Type, e.Kind, e.Slot, e.Text, v}, nil
}

// literalRaw returns a constant as printed within parentheses in error messages.
func literalRaw(e *ast.Literal) string {
	if e.Kind == ast.HexLiteral {
		return "0x" + e.Text
	}
	return e.Text
}

// hint prepares an expression with a type hint, such as (int)x. A type hint does not convert the value. Source:
// org.apache.cassandra.cql3.TypeCast.
func (s *scope) hint(e *ast.TypeHint, recv Spec) (Term, error) {
	t, err := s.resolveType(e.Type)
	if err != nil {
		return nil, err
	}
	casted := recv.part(s.hintText(e), t)
	m, err := s.assignable(e.Of, casted)
	if err != nil {
		return nil, err
	}
	if m == types.NotAssignable {
		return nil, cql.Invalidf("Cannot cast value %s to type %s", termText(e.Of), t)
	}
	if hintMatch(t, recv.Type) == types.NotAssignable {
		return nil, cql.Invalidf("Cannot assign value %s to %s of type %s", s.hintText(e), recv.Name, recv.Type)
	}
	return s.term(e.Of, recv)
}

// hintText returns a hint as printed in error messages after its type was resolved.
func (s *scope) hintText(e *ast.TypeHint) string {
	ks := s.keyspace
	if s.table != nil {
		ks = s.table.Keyspace
	}
	return "(" + typeTextIn(e.Type, ks, false) + ")" + termText(e.Of)
}
