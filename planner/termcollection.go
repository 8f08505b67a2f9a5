package planner

import (
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
)

// valueOf returns the Spec for one element of a list, set or vector, or for one value of a map. recv describes the whole collection.
func valueOf(recv Spec) Spec {
	return recv.part("value("+recv.Name+")", recv.Type.Elems[len(recv.Type.Elems)-1])
}

// keyOf returns the Spec for one key of a map. recv describes the whole map.
func keyOf(recv Spec) Spec {
	return recv.part("key("+recv.Name+")", recv.Type.Elems[0])
}

// indexOf returns the Spec for an index into a list. recv describes the whole list.
func indexOf(recv Spec) Spec {
	return recv.part("idx("+recv.Name+")", types.TInt)
}

// collectionTerm is a list, set or map literal without bind markers. The field "items" holds the elements. For a map, keys and values
// alternate in it.
type collectionTerm struct {
	typ   *types.Type
	items []Term
}

func (t *collectionTerm) Type() *types.Type { return t.typ }

func (t *collectionTerm) Eval(env *Env) ([]byte, bool, error) {
	v, err := t.join(env)
	if err == nil && t.typ.Kind != types.List {
		v, err = t.typ.Normalize(v)
	}
	return v, false, err
}

// join evaluates the elements and encodes them as a collection, in the order in which the statement has them.
func (t *collectionTerm) join(env *Env) ([]byte, error) {
	elems := make([][]byte, len(t.items))
	for i, item := range t.items {
		v, _, err := item.Eval(env)
		if err != nil {
			return nil, err
		}
		if v == nil {
			return nil, cql.Invalidf("null is not supported inside collections")
		}
		elems[i] = v
	}
	if err := env.chargeJoined(elems, 2); err != nil {
		return nil, err
	}
	return t.typ.AppendCollection(nil, elems), nil
}

// collection prepares the elements of a collection literal. If all elements are constants, it rejects nulls now instead of at execution,
// as Cassandra does.
func (s *scope) collection(word string, recv Spec, items []ast.Expr, recvs ...Spec) (Term, error) {
	t := &collectionTerm{recv.Type, make([]Term, len(items))}
	constant := true
	for i, e := range items {
		if s.hasMarker(e) {
			return nil, cql.Invalidf("Invalid %s literal for %s: bind variables are not supported inside collection literals",
				word, recv.Name)
		}
		item, err := s.term(e, recvs[i%len(recvs)])
		if err != nil {
			return nil, err
		}
		t.items[i] = item
		constant = constant && isConstant(item)
	}
	if !constant {
		return t, nil
	}
	v, err := t.join(&Env{})
	if err == nil && recv.Type.Kind != types.List {
		err = recv.Type.Validate(v)
	}
	return t, err
}

// isConstant reports whether t has the same value in every execution of a statement. A literal counts as constant, although a cached plan
// may be reused with other literals.
func isConstant(t Term) bool {
	switch t := t.(type) {
	case *nullTerm, *literalTerm:
		return true
	case *collectionTerm:
		return !slices.ContainsFunc(t.items, func(t Term) bool { return !isConstant(t) })
	case *tupleTerm:
		return !slices.ContainsFunc(t.items, func(t Term) bool { return !isConstant(t) })
	case *vectorTerm:
		return !slices.ContainsFunc(t.items, func(t Term) bool { return !isConstant(t) })
	}
	return false
}

// hasMarker reports whether e contains a bind marker.
func (s *scope) hasMarker(e ast.Expr) bool {
	return holds(e, func(e ast.Expr) bool {
		_, ok := e.(*ast.Marker)
		return ok
	})
}

// holdsLiteral reports whether e contains a constant other than null.
func holdsLiteral(e ast.Expr) bool {
	return holds(e, func(e ast.Expr) bool {
		l, ok := e.(*ast.Literal)
		return ok && l.Kind != ast.NullLiteral
	})
}

// This function reports whether f is true for e, or for any expression within e.
func holds(e ast.Expr, f func(ast.Expr) bool) bool {
	if f(e) {
		return true
	}
	any := func(list ...ast.Expr) bool {
		return slices.ContainsFunc(list, func(e ast.Expr) bool { return holds(e, f) })
	}
	switch e := e.(type) {
	case *ast.TypeHint:
		return any(e.Of)
	case *ast.Cast:
		return any(e.Of)
	case *ast.Negate:
		return any(e.Of)
	case *ast.Binary:
		return any(e.L, e.R)
	case *ast.Call:
		return any(e.Args...)
	case *ast.List:
		return any(e.Items...)
	case *ast.Set:
		return any(e.Items...)
	case *ast.Tuple:
		return any(e.Items...)
	case *ast.Map:
		return any(e.Keys...) || any(e.Values...)
	case *ast.UDT:
		return any(e.Values...)
	}
	return false
}

// listLiteral prepares [a, b]. The literal is a list or a vector, depending on which type recv expects.
func (s *scope) listLiteral(e *ast.List, recv Spec) (Term, error) {
	switch recv.Type.Kind {
	case types.Vector:
		return s.vectorLiteral(e, recv)
	case types.List:
	default:
		return nil, unexpectedReceiver(recv.Type)
	}
	if err := s.checkItems("list", "value", recv, e.Items, valueOf(recv)); err != nil {
		return nil, err
	}
	return s.collection("list", recv, e.Items, valueOf(recv))
}

// checkItems returns an error about the first item with a wrong type.
func (s *scope) checkItems(word, part string, recv Spec, items []ast.Expr, spec Spec) error {
	for _, item := range items {
		if l, ok := item.(*ast.Literal); ok && literalFits(l, spec.Type) {
			// It is enough that the literal fits. Finding out how well it fits would be expensive.
			continue
		}
		m, err := s.assignable(item, spec)
		if err != nil {
			return err
		}
		if m == types.NotAssignable {
			return cql.Invalidf("Invalid %s literal for %s: %s %s is not of type %s",
				word, recv.Name, part, termText(item), spec.Type)
		}
	}
	return nil
}

// setLiteral prepares a set literal, such as {a, b}. The empty literal {} can also be a map.
func (s *scope) setLiteral(e *ast.Set, recv Spec) (Term, error) {
	if recv.Type.Kind == types.Map && len(e.Items) == 0 {
		return &collectionTerm{typ: recv.Type}, nil
	}
	if recv.Type.Kind != types.Set {
		return nil, cql.Invalidf("Invalid set literal for %s of type %s", recv.Name, recv.Type)
	}
	if err := s.checkItems("set", "value", recv, e.Items, valueOf(recv)); err != nil {
		return nil, err
	}
	return s.collection("set", recv, e.Items, valueOf(recv))
}

// mapLiteral prepares {k: v}.
func (s *scope) mapLiteral(e *ast.Map, recv Spec) (Term, error) {
	if recv.Type.Kind != types.Map {
		return nil, cql.Invalidf("Invalid map literal for %s of type %s", recv.Name, recv.Type)
	}
	items := make([]ast.Expr, 0, 2*len(e.Keys))
	key, value := keyOf(recv), valueOf(recv)
	for i, k := range e.Keys {
		if err := s.checkItems("map", "key", recv, e.Keys[i:i+1], key); err != nil {
			return nil, err
		}
		if err := s.checkItems("map", "value", recv, e.Values[i:i+1], value); err != nil {
			return nil, err
		}
		items = append(items, k, e.Values[i])
	}
	return s.collection("map", recv, items, key, value)
}

// vectorTerm is a literal vector. Its items can contain bind markers.
type vectorTerm struct {
	typ   *types.Type
	items []Term
}

func (t *vectorTerm) Type() *types.Type { return t.typ }

func (t *vectorTerm) Eval(env *Env) ([]byte, bool, error) {
	// size is the length in bytes of the longest fixed-size number.
	const size = 8
	if err := env.Memory.Take(size * len(t.items)); err != nil {
		return nil, false, err
	}
	v := make([]byte, 0, size*len(t.items))
	for _, item := range t.items {
		if l, ok := item.(*literalTerm); ok {
			if v, ok = l.appendNumber(v, env); ok {
				continue
			}
		}
		b, _, err := item.Eval(env)
		if err != nil {
			return nil, false, err
		}
		if err := t.typ.CheckItem(b); err != nil {
			return nil, false, err
		}
		if err := env.Memory.Take(2 * len(b)); err != nil {
			return nil, false, err
		}
		v = t.typ.AppendItem(v, b)
	}
	return v, false, nil
}

func (s *scope) vectorLiteral(e *ast.List, recv Spec) (Term, error) {
	if len(e.Items) != recv.Type.Dim {
		return nil, cql.Invalidf("Invalid vector literal for %s of type %s; expected %d elements, but given %d",
			recv.Name, recv.Type, recv.Type.Dim, len(e.Items))
	}
	value := valueOf(recv)
	if err := s.checkItems("vector", "value", recv, e.Items, value); err != nil {
		return nil, err
	}
	t := &vectorTerm{recv.Type, make([]Term, len(e.Items))}
	for i, item := range e.Items {
		var err error
		if t.items[i], err = s.term(item, value); err != nil {
			return nil, err
		}
	}
	if isConstant(t) {
		if _, _, err := t.Eval(&Env{}); err != nil {
			return nil, err
		}
	}
	return t, nil
}
