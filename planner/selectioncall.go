package planner

import (
	"cmp"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/planner/function"
)

// callSelectable is a function call, by name or as an operator. Source: Selectable.WithFunction.
type callSelectable struct {
	s    *scope
	fn   *function.Function
	args []selectable
	// op is the operator that the call stands for, or 0 for an ordinary function. It is also set if the statement calls an operator's
	// function by name, as in _add(a, b). A minus with one argument is a negation.
	op byte
	// star says that the call is count(*).
	star bool
}

func (x *callSelectable) exactType() *types.Type         { return x.fn.Return }
func (x *callSelectable) columns(f func(*schema.Column)) { columnsOf(f, x.args) }
func (x *callSelectable) assignable(recv Spec) (types.Assignability, error) {
	return typeMatch(x.fn.Return, recv)
}

func (x *callSelectable) name() string {
	switch {
	case x.star:
		return "count"
	case x.op != 0 && len(x.args) == 1:
		return string(x.op) + x.args[0].name()
	case x.op != 0:
		return string(x.appendOperation(nil))
	}
	if t, ok := strings.CutPrefix(x.fn.Name, "cast_as_"); ok && x.fn.User == nil {
		return "cast(" + namesOf(x.args) + " as " + t + ")"
	}
	return x.fn.PlainName() + "(" + namesOf(x.args) + ")"
}

// appendOperation appends the name of a binary operation. A chain of operations shares one buffer.
func (x *callSelectable) appendOperation(dst []byte) []byte {
	if left, ok := x.args[0].(*callSelectable); ok && left.op != 0 && len(left.args) == 2 {
		dst = left.appendOperation(dst)
	} else {
		dst = append(dst, x.args[0].name()...)
	}
	return append(append(dst, ' ', x.op, ' '), x.args[1].name()...)
}

func (x *callSelectable) build(b *selectionBuilder, _ *types.Type) (Selector, error) {
	before := len(b.aggregates)
	x.s.calls(x.fn)
	args, err := buildAll(b, x.args, x.fn.Args...)
	if err != nil {
		return nil, err
	}
	if !x.fn.IsAggregate() {
		call := &callSelector{x.fn, args}
		if x.fn.Check != nil {
			b.checked = append(b.checked, call)
		}
		return call, nil
	}
	if len(b.aggregates) > before {
		return nil, cql.Invalidf("aggregate functions cannot be used as arguments of aggregate functions")
	}
	for i, arg := range args {
		if t, ok := arg.(*termSelector); ok {
			args[i] = argumentSelector{t, x.fn}
		}
	}
	b.aggregates = append(b.aggregates, &Aggregate{Args: args, New: x.fn.New, User: x.fn.User})
	return &aggregateSelector{before, x.fn.Return}, nil
}

// callSelectable resolves a call by name.
func (s *scope) callSelectable(e *ast.Call) (selectable, error) {
	ks, name := e.Func.Keyspace, e.Func.Name
	if _, ok := timeFunctions[name]; ok && ks == "" && len(e.Args) == 1 {
		return s.timeSelectable(name, e.Args[0])
	}
	if _, ok := storedFunctions[name]; ok && ks == "system" && len(e.Args) == 0 && !e.Star {
		return &storedSelectable{s.table, name}, nil
	}
	if countsRows(e) {
		fn, err := s.resolveSelection(ks, "count_rows", nil)
		return &callSelectable{s: s, fn: fn, star: true}, err
	}
	args, err := s.selectableList(e.Args)
	if err != nil {
		return nil, err
	}
	if ks == "" && name == "bm25" && s.ranksWords {
		return s.scoreSelectable(e, args)
	}
	if ks == "" || ks == "system" {
		switch name {
		case "token":
			return s.tokenSelectable(args)
		case "from_json", "fromjson":
			return nil, cql.Invalidf("from_json() cannot be used in the selection clause of a SELECT statement")
		}
	}
	fn, err := s.resolveSelection(ks, name, args)
	if err != nil && ks == "" && (name == "bm25" || name == "ann" || name == "rrf") && s.env.Dialect == cql.Dialect6 {
		return s.scoreSelectable(e, args)
	}
	x := &callSelectable{s: s, fn: fn, args: args}
	if err == nil && fn.User == nil {
		x.op = operatorOf(name)
	}
	return x, err
}

// resolveSelection returns the function for a call in a selection.
func (s *scope) resolveSelection(ks, name string, args []selectable) (*function.Function, error) {
	var refused error
	list := sliceutil.Map(args, func(x selectable) function.Arg { return s.functionArg(x, &refused) })
	for _, a := range list {
		if a.Type != nil && a.Type.Kind == types.Vector {
			listsBecomeVectors(args, list, a.Type.Elems[0])
		}
	}
	fn, err := s.resolveFunction(ks, name, list, nil)
	if refused != nil {
		return nil, refused
	}
	if fn == nil && err == nil {
		if ks != "" {
			name = ks + "." + name
		}
		return nil, cql.Invalidf("Unknown function '%s'", name)
	}
	return fn, err
}

// listsBecomeVectors converts list literals to vectors if another argument is a vector.
func listsBecomeVectors(args []selectable, list []function.Arg, elem *types.Type) {
	for i, x := range args {
		if l, ok := x.(*listSelectable); ok && len(l.items) > 0 {
			list[i].Type = types.VectorOf(elem, len(l.items))
		}
	}
}

// functionArg describes x as an argument, for choosing between overloaded functions. If testing x against a parameter's type causes an
// error, the first such error is stored in *refused.
func (s *scope) functionArg(x selectable, refused *error) function.Arg {
	list, isList := x.(*listSelectable)
	items := 0
	if isList {
		items = len(list.items)
	}
	return function.Arg{
		Text: x.name, Type: compatibleType(x), Marker: isMarker(x), List: isList, Items: items,
		Assignable: func(t *types.Type) types.Assignability {
			m, err := x.assignable(s.named("", t))
			if err != nil && *refused == nil {
				_, *refused = x.assignable(s.named(x.name(), t)) // printing the name is slow, so the test is repeated with the name only after an error
			}
			return m
		},
	}
}

// compatibleType returns the type that x has when its context expects no particular type, or nil if that is unknown. Source:
// AssignmentTestable.getCompatibleTypeIfKnown.
func compatibleType(x selectable) *types.Type {
	switch x := x.(type) {
	case *termSelectable:
		if l, ok := x.e.(*ast.Literal); ok && l.Kind != ast.NullLiteral {
			return preferredType(l)
		}
		return nil
	case *tupleSelectable:
		if len(x.items) == 1 {
			return compatibleType(x.items[0])
		}
		elems := make([]*types.Type, len(x.items))
		for i, item := range x.items {
			if elems[i] = compatibleType(item); elems[i] == nil {
				return nil
			}
			elems[i] = elems[i].Freeze()
		}
		return types.TupleOf(elems...)
	case *listSelectable:
		for _, item := range x.items {
			if t := compatibleType(item); t != nil {
				return types.ListOf(t.Freeze(), false)
			}
		}
	case *setSelectable:
		for _, item := range x.items {
			if t := compatibleType(item); t != nil {
				return types.SetOf(t.Freeze(), false)
			}
		}
	}
	return x.exactType()
}

// isMarker reports whether x is a bind marker, possibly in parentheses.
func isMarker(x selectable) bool {
	switch x := x.(type) {
	case *termSelectable:
		_, ok := x.e.(*ast.Marker)
		return ok
	case *tupleSelectable:
		return len(x.items) == 1 && isMarker(x.items[0])
	}
	return false
}

// countsRows reports whether a call counts rows. That is the case for count(*), and for count with a constant argument.
func countsRows(e *ast.Call) bool {
	if e.Star {
		return true
	}
	if e.Func.Name != "count" || len(e.Args) != 1 {
		return false
	}
	l, ok := e.Args[0].(*ast.Literal)
	return ok && l.Kind != ast.NullLiteral
}

// operatorByFunction maps function names to their operators. Source: org.apache.cassandra.cql3.functions.OperationFcts.
var operatorByFunction = map[string]byte{"_add": '+', "_substract": '-', "_multiply": '*', "_divide": '/', "_modulo": '%', "_negate": '-'}

// operatorOf returns the operator implemented by a function, or 0.
func operatorOf(name string) byte { return operatorByFunction[name] }

// operatorSelectable resolves an operation. With a single operand it is a negation.
func (s *scope) operatorSelectable(op byte, operands ...ast.Expr) (selectable, error) {
	args, err := s.selectableList(operands)
	if err != nil {
		return nil, err
	}
	name := function.Negation
	if len(args) == 2 {
		name = function.OperatorName(op)
	}
	fn, err := s.resolveSelection("system", name, args)
	return &callSelectable{s: s, fn: fn, args: args, op: op}, err
}

// castSelectable is a selector of the form CAST(x AS type). A cast to the value's own type has no effect. Source: Selectable.WithCast.
type castSelectable struct {
	s   *scope
	of  selectable
	typ *types.Type
}

func (s *scope) castSelectable(e *ast.Cast) (selectable, error) {
	of, err := s.selectable(e.Of)
	if err != nil {
		return nil, err
	}
	t, err := s.resolveType(e.Type)
	return &castSelectable{s, of, t}, err
}

func (x *castSelectable) exactType() *types.Type         { return x.typ }
func (x *castSelectable) columns(f func(*schema.Column)) { x.of.columns(f) }
func (x *castSelectable) assignable(recv Spec) (types.Assignability, error) {
	return typeMatch(x.typ, recv)
}

func (x *castSelectable) name() string {
	// As in Cassandra, a cast to the value's own type does not appear in the name of the result column. A descending clustering column is
	// an exception, because Cassandra gives it a reversed type, which differs from the cast's type.
	c, isColumn := x.of.(*columnSelectable)
	if t := x.of.exactType(); t != nil && t.Equal(x.typ) && (!isColumn || !c.column.Desc) {
		return x.of.name()
	}
	return "cast(" + x.of.name() + " as " + x.typ.String() + ")"
}

func (x *castSelectable) build(b *selectionBuilder, _ *types.Type) (Selector, error) {
	of, err := x.of.build(b, nil)
	if err != nil || of.Type().Equal(x.typ) {
		return of, err
	}
	var refused error
	fn, err := function.Resolve("system", function.CastName(x.typ), []function.Arg{x.s.functionArg(x.of, &refused)}, nil)
	if err = cmp.Or(refused, err); err != nil {
		return nil, err
	}
	if fn == nil {
		name := x.of.name()
		if len(b.fetch) > 0 {
			name = b.fetch[0].Column.Name // Cassandra always uses the name of the first column that is read
		}
		return nil, cql.Invalidf("%s cannot be cast to %s", name, x.typ)
	}
	return &callSelector{fn, []Selector{of}}, nil
}

// tokenSelectable resolves a call of token() in a selection. Source: org.apache.cassandra.cql3.functions.TokenFct.
func (s *scope) tokenSelectable(args []selectable) (selectable, error) {
	pk := s.table.PartitionKey
	if len(args) != len(pk) {
		return nil, cql.Invalidf("Invalid number of arguments in call to function system.token: %d required but %d provided",
			len(pk), len(args))
	}
	fn := &function.Function{Name: "token", Return: tokenType(s.env.Partitioner), Pure: true}
	for i, c := range pk {
		m, err := args[i].assignable(specOf(c))
		if err != nil {
			return nil, err
		}
		if m == types.NotAssignable {
			return nil, cql.Invalidf("Type error: %s cannot be passed as argument %d of function system.token of type %s",
				args[i].name(), i, c.Type)
		}
		fn.Args = append(fn.Args, c.Type)
	}
	p := s.env.Partitioner
	fn.Call = func(_ *function.Env, values [][]byte) ([]byte, error) {
		if slices.ContainsFunc(values, func(v []byte) bool { return v == nil }) {
			return nil, nil
		}
		key := values[0]
		if len(values) > 1 {
			var err error
			if key, err = compositeKey(values); err != nil {
				return nil, err
			}
		}
		return p.Append(nil, p.Token(key)), nil
	}
	return &callSelectable{s: s, fn: fn, args: args}, nil
}

// argumentSelector is a term as the argument of a function. It may not be unset.
type argumentSelector struct {
	*termSelector
	fn *function.Function
}

func (x argumentSelector) Eval(_ *Input, env *Env) ([]byte, error) {
	v, unset, err := x.term.Eval(env)
	if unset {
		return nil, cql.Invalidf("Invalid unset value for argument in call to function %s", x.fn.Name)
	}
	return v, err
}

// callSelector calls a scalar function, whose arguments are the values of other selectors.
type callSelector struct {
	fn   *function.Function
	args []Selector
}

func (x *callSelector) Type() *types.Type { return x.fn.Return }

func (x *callSelector) Eval(in *Input, env *Env) ([]byte, error) {
	var few [4][]byte
	args := few[:0]
	for _, a := range x.args {
		if t, ok := a.(*termSelector); ok {
			v, err := argumentSelector{t, x.fn}.Eval(in, env)
			if err != nil {
				return nil, err
			}
			args = append(args, v)
			continue
		}
		v, err := a.Eval(in, env)
		if err != nil {
			return nil, err
		}
		args = append(args, v)
	}
	return env.call(x.fn, args)
}

// check lets the function validate the arguments that do not depend on a row.
func (x *callSelector) check(env *Env) error {
	args := make([][]byte, len(x.args))
	for i, a := range x.args {
		if t, ok := a.(*termSelector); ok {
			var err error
			if args[i], _, err = t.term.Eval(env); err != nil {
				return err
			}
		}
	}
	return x.fn.Check(args)
}

// aggregateSelector is the result of an aggregate.
type aggregateSelector struct {
	index int
	typ   *types.Type
}

func (x *aggregateSelector) Type() *types.Type { return x.typ }
func (x *aggregateSelector) Eval(in *Input, _ *Env) ([]byte, error) {
	return in.Aggregates[x.index], nil
}
