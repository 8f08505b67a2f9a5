package planner

import (
	"strconv"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
)

// assignable says how well the expression e fits the type that recv expects, without preparing e. Like Cassandra, it detects only two
// errors at this point. One is an unknown type in a type hint. The other is a list literal where neither a list nor a vector is expected.
// Source: org.apache.cassandra.cql3.Term.Raw.testAssignment.
func (s *scope) assignable(e ast.Expr, recv Spec) (types.Assignability, error) {
	switch e := e.(type) {
	case *ast.Literal:
		return literalMatch(e, recv.Type), nil
	case *ast.Marker:
		return types.WeaklyAssignable, nil
	case *ast.TypeHint:
		t, err := s.resolveType(e.Type)
		if err != nil {
			return types.NotAssignable, err
		}
		return hintMatch(t, recv.Type), nil
	case *ast.Call, *ast.Cast, *ast.Binary, *ast.Negate:
		return s.callMatch(e, recv), nil
	case *ast.List:
		switch recv.Type.Kind {
		case types.Vector:
			if len(e.Items) != recv.Type.Dim {
				return types.NotAssignable, nil
			}
		case types.List:
		default:
			return types.NotAssignable, unexpectedReceiver(recv.Type)
		}
		return weakestMatch(e.Items, valueOf(recv), s.assignable)
	case *ast.Set:
		if len(e.Items) == 0 && (recv.Type.Kind == types.Map || recv.Type.Kind == types.Set) {
			return types.WeaklyAssignable, nil
		}
		if recv.Type.Kind != types.Set {
			return types.NotAssignable, nil
		}
		return weakestMatch(e.Items, valueOf(recv), s.assignable)
	case *ast.Map:
		if recv.Type.Kind != types.Map {
			return types.NotAssignable, nil
		}
		k, err := weakestMatch(e.Keys, keyOf(recv), s.assignable)
		if err != nil || k == types.NotAssignable {
			return k, err
		}
		v, err := weakestMatch(e.Values, valueOf(recv), s.assignable)
		return min(k, v), err
	case *ast.Tuple:
		if len(e.Items) == 1 && !isTuple(recv.Type) {
			return s.assignable(e.Items[0], recv)
		}
		return weakUnless(s.checkTuple(e, recv))
	case *ast.UDT:
		return weakUnless(s.checkUDT(e, recv))
	}
	return types.NotAssignable, nil
}

// weakUnless converts the result of checking a literal to an Assignability. The literal is weakly assignable if err is nil, and otherwise
// not assignable.
func weakUnless(err error) (types.Assignability, error) {
	if err != nil {
		return types.NotAssignable, nil
	}
	return types.WeaklyAssignable, nil
}

// weakestMatch says how well all items fit the expected type in recv. The result is the weakest match of any item, or a weak match if
// there are no items.
func weakestMatch[T any](items []T, recv Spec, match func(T, Spec) (types.Assignability, error)) (types.Assignability, error) {
	if len(items) == 0 {
		return types.WeaklyAssignable, nil
	}
	all := types.ExactMatch
	for _, e := range items {
		m, err := match(e, recv)
		if err != nil || m == types.NotAssignable {
			return types.NotAssignable, err
		}
		all = min(all, m)
	}
	return all, nil
}

func unexpectedReceiver(t *types.Type) error {
	return cql.Invalidf("Unexpected receiver type '%s'; only list and vector are expected", t)
}

// hintMatch says how well a value with the type hint t fits the expected type recv. Source: TypeCast.testAssignment.
func hintMatch(t, recv *types.Type) types.Assignability {
	switch {
	case recv.Equal(t):
		return types.ExactMatch
	case recv.IsValueCompatibleWith(t):
		return types.WeaklyAssignable
	}
	return types.NotAssignable
}

// literalMatch says how well a constant fits t. The match is exact if t is the constant's default type.
func literalMatch(e *ast.Literal, t *types.Type) types.Assignability {
	switch {
	case !literalFits(e, t):
		return types.NotAssignable
	// The type float is never an exact match, because no constant has float as its default type.
	case e.Kind != ast.NullLiteral && t.Kind != types.Float && t.Kind == preferredType(e).Kind:
		return types.ExactMatch
	}
	return types.WeaklyAssignable
}

// literalFits reports whether t accepts a constant of that kind.
func literalFits(e *ast.Literal, t *types.Type) bool {
	return t.AcceptsConstant(types.ConstKind(e.Kind)) != types.NotAssignable
}

// preferredType returns the default type of a constant, which is the type that it has without any context. That type matters for choosing
// between overloaded functions. Source: org.apache.cassandra.cql3.Constants.Type.getPreferedTypeFor.
func preferredType(e *ast.Literal) *types.Type {
	switch e.Kind {
	case ast.StringLiteral:
		if _, err := types.TAscii.FromString(e.Text); err == nil {
			return types.TAscii
		}
		return types.TText
	case ast.IntegerLiteral:
		for _, t := range []*types.Type{types.TInt, types.TBigint} {
			if _, err := t.FromString(e.Text); err == nil {
				return t
			}
		}
		return types.TVarint
	case ast.UUIDLiteral:
		if len(e.Text) > 14 && e.Text[14] == '1' { // the UUID's version
			return types.TTimeuuid
		}
		return types.TUUID
	case ast.FloatLiteral:
		if exactDouble(e.Text) {
			return types.TDouble
		}
		return types.TDecimal
	case ast.BooleanLiteral:
		return types.TBoolean
	case ast.DurationLiteral:
		return types.TDuration
	case ast.HexLiteral:
		return types.TTinyint // as in Cassandra, although blob would be right
	}
	return types.TEmpty
}

// exactDouble reports whether a decimal number stays the same when it is converted to a double and printed again.
func exactDouble(text string) bool {
	want, ok := types.ParseDecimal(text)
	f, err := strconv.ParseFloat(text, 64)
	if !ok || err != nil {
		return true // NaN and Infinity
	}
	got, ok := types.ParseDecimal(strconv.FormatFloat(f, 'e', -1, 64))
	return ok && types.TDecimal.Compare(types.AppendDecimal(nil, want), types.AppendDecimal(nil, got)) == 0
}
