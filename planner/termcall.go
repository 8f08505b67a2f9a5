package planner

import (
	"encoding/binary"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/parser/ast"
	"github.com/helenusdb/helenus/planner/function"
)

// callTerm is a function call. Operators and CAST are calls too.
type callTerm struct {
	f    *function.Function
	args []Term
}

func (t *callTerm) Type() *types.Type { return t.f.Return }

func (t *callTerm) Eval(env *Env) ([]byte, bool, error) {
	values := make([][]byte, len(t.args))
	for i, a := range t.args {
		v, unset, err := a.Eval(env)
		if err != nil {
			return nil, false, err
		}
		if unset {
			return nil, false, cql.Invalidf("Invalid unset value for argument in call to function %s", t.f.Name)
		}
		values[i] = v
	}
	v, err := env.call(t.f, values)
	// A user function may return sets and maps in any order, so its result must be normalized.
	if err == nil && t.f.User != nil {
		if err = env.chargeParts(t.f.Return, v); err == nil {
			v, err = t.f.Return.Normalize(v)
		}
	}
	return v, false, err
}

// This type describes a function call. It holds the function's keyspace and name, and the arguments. If the statement spells the call as
// an operator, the field "operator" holds that operator.
type called struct {
	ks, name string
	args     []ast.Expr
	operator string
}

// callOf describes a call, operation or cast.
func (s *scope) callOf(e ast.Expr) (called, error) {
	switch e := e.(type) {
	case *ast.Binary:
		return called{"system", function.OperatorName(e.Op), []ast.Expr{e.L, e.R}, string(e.Op)}, nil
	case *ast.Negate:
		return called{"system", function.Negation, []ast.Expr{e.Of}, ""}, nil
	case *ast.Cast:
		t, err := s.resolveType(e.Type)
		if err != nil {
			return called{}, err
		}
		return called{"system", function.CastName(t), []ast.Expr{e.Of}, ""}, nil
	case *ast.Call:
		c := called{e.Func.Keyspace, e.Func.Name, e.Args, ""}
		if e.Star {
			c.name = "countrows"
		}
		return c, nil
	}
	return called{}, cql.Serverf("%T is not a call", e)
}

// fullName returns the function's name as written.
func (c *called) fullName() string {
	if c.ks == "" {
		return c.name
	}
	return c.ks + "." + c.name
}

// resolution is the cached result of choosing the function for a call: the function, or an error.
type resolution struct {
	f   *function.Function
	err error
}

// resolutionKey identifies a call and the type that its context expects for the result. That type may be nil.
type resolutionKey struct {
	e    ast.Expr
	recv *types.Type
}

// resolve returns the function that the call e refers to. recv is the type that the context expects for the result, or nil if that is
// unknown. If no function has the name, resolve returns nil without an error.
//
// The results are cached, because deeply nested calls would otherwise take exponential time. The error messages leave out the call's
// arguments. Printing them is slow, and most callers only test whether a type fits and drop the error.
func (s *scope) resolve(e ast.Expr, recv *types.Type) (*function.Function, error) {
	key := resolutionKey{e, recv}
	if r, ok := s.resolved[key]; ok {
		return r.f, r.err
	}
	var r resolution
	r.f, r.err = s.resolveCall(e, recv, func(ast.Expr) string { return "" })
	if s.resolved == nil {
		s.resolved = make(map[resolutionKey]resolution)
	}
	s.resolved[key] = r
	return r.f, r.err
}

// resolveCall finds the function for a call. Unlike the method resolve, it uses no cache. The callback "text" prints an argument for an
// error message.
func (s *scope) resolveCall(e ast.Expr, recv *types.Type, text func(ast.Expr) string) (*function.Function, error) {
	c, err := s.callOf(e)
	if err != nil {
		return nil, err
	}
	var refused error
	args := make([]function.Arg, len(c.args))
	for i, a := range c.args {
		args[i] = s.termArg(a, i, text, &refused)
	}
	if c.name == "token" && (c.ks == "" || c.ks == "system") {
		return s.tokenFunction(args)
	}
	f, err := s.resolveFunction(c.ks, c.name, args, recv)
	if refused != nil {
		return nil, refused
	}
	return f, err
}

// termArg describes e as the i-th argument of a call, for choosing between overloaded functions. If testing e against a parameter's type
// causes an error, the first such error is stored in *refused.
func (s *scope) termArg(e ast.Expr, i int, text func(ast.Expr) string, refused *error) function.Arg {
	arg := function.Arg{Text: func() string { return text(e) }, Type: s.compatibleType(e), Marker: isMarkerExpr(e)}
	if l, ok := e.(*ast.List); ok {
		arg.List, arg.Items = true, len(l.Items)
	}
	arg.Assignable = func(t *types.Type) types.Assignability {
		m, err := s.assignable(e, Spec{Name: "arg" + strconv.Itoa(i), Type: t})
		if err != nil && *refused == nil {
			*refused = err
		}
		return m
	}
	return arg
}

// isMarkerExpr reports whether e is a bind marker.
func isMarkerExpr(e ast.Expr) bool {
	_, ok := e.(*ast.Marker)
	return ok
}

// tokenFunction returns token() for the statement's table. Source: org.apache.cassandra.cql3.functions.TokenFct.
func (s *scope) tokenFunction(args []function.Arg) (*function.Function, error) {
	p := s.env.Partitioner
	f := &function.Function{Name: "token", Return: tokenType(p), Pure: true}
	if s.table != nil {
		for _, c := range s.table.PartitionKey {
			f.Args = append(f.Args, c.Type)
		}
	}
	if len(args) != len(f.Args) {
		return nil, cql.Invalidf("Invalid number of arguments in call to function system.token: %d required but %d provided",
			len(f.Args), len(args))
	}
	for i, a := range args {
		if a.Assignable(f.Args[i]) == types.NotAssignable {
			return nil, cql.Invalidf("Type error: %s cannot be passed as argument %d of function system.token of type %s",
				a.Text(), i, f.Args[i])
		}
	}
	f.Call = func(_ *function.Env, values [][]byte) ([]byte, error) {
		var key []byte
		for _, v := range values {
			if v == nil {
				return nil, nil
			}
			if len(values) == 1 {
				key = v
				break
			}
			if len(v) > maxKeyBytes {
				return nil, cql.Invalidf("Key length of %d is longer than maximum of %d", len(v), maxKeyBytes)
			}
			key = binary.BigEndian.AppendUint16(key, uint16(len(v)))
			key = append(append(key, v...), 0)
		}
		return p.Append(nil, p.Token(key)), nil
	}
	return f, nil
}

// compatibleType returns the type of e, or nil if that type depends on what e is assigned to. Source:
// AssignmentTestable.getCompatibleTypeIfKnown.
func (s *scope) compatibleType(e ast.Expr) *types.Type {
	switch e := e.(type) {
	case *ast.Literal:
		if e.Kind != ast.NullLiteral {
			return preferredType(e)
		}
	case *ast.TypeHint:
		if t, err := s.resolveType(e.Type); err == nil {
			return t
		}
	case *ast.Call, *ast.Cast, *ast.Binary, *ast.Negate:
		if f, err := s.resolve(e, nil); err == nil && f != nil {
			return f.Return
		}
	case *ast.Set:
		if t := s.commonType(e.Items); t != nil {
			return types.SetOf(t, true)
		}
	case *ast.Map:
		k, v := s.commonType(e.Keys), s.commonType(e.Values)
		if k != nil && v != nil {
			return types.MapOf(k, v, true)
		}
	case *ast.Tuple:
		elems := make([]*types.Type, len(e.Items))
		for i, item := range e.Items {
			if !isTyped(item) {
				return nil
			}
			if elems[i] = s.compatibleType(item); elems[i] == nil {
				return nil
			}
		}
		return types.TupleOf(elems...)
	}
	return nil
}

// isTyped reports whether e has an explicit type. A constant never has one. Source: AssignmentTestable.getExactTypeIfKnown.
func isTyped(e ast.Expr) bool {
	switch e.(type) {
	case *ast.TypeHint, *ast.Call, *ast.Cast, *ast.Binary, *ast.Negate, *ast.Tuple:
		return true
	}
	return false
}

// commonType returns the first item's type if all other items can have that type too. Otherwise it returns nil.
func (s *scope) commonType(items []ast.Expr) *types.Type {
	var common *types.Type
	for _, item := range items {
		t := s.compatibleType(item)
		switch {
		case t == nil:
			return nil
		case common == nil || t.IsValueCompatibleWith(common):
			common = t
		case !common.IsValueCompatibleWith(t):
			return nil
		}
	}
	return common
}

// call prepares a call. Source: org.apache.cassandra.cql3.functions.FunctionCall.Raw.prepare.
func (s *scope) call(e ast.Expr, recv Spec) (Term, error) {
	c, err := s.callOf(e)
	if err != nil {
		return nil, err
	}
	f, err := s.resolve(e, recv.Type)
	if err != nil {
		_, err = s.resolveCall(e, recv.Type, termText)
		return nil, err
	}
	switch {
	case f == nil:
		return nil, cql.Invalidf("Unknown function %s called", c.fullName())
	case f.IsAggregate():
		return nil, cql.Invalidf("Aggregation function are not supported in the where clause")
	case returnMatch(f, recv.Type) == types.NotAssignable && c.operator != "":
		return nil, cql.Invalidf("Type error: cannot assign result of operation %s (type %s) to %s (type %s)",
			c.operator, f.Return, recv.Name, recv.Type)
	case returnMatch(f, recv.Type) == types.NotAssignable:
		return nil, cql.Invalidf("Type error: cannot assign result of function %s (type %s) to %s (type %s)",
			f.PlainName(), f.Return, recv.Name, recv.Type)
	}
	s.calls(f)
	t := &callTerm{f, make([]Term, len(c.args))}
	for i, a := range c.args {
		if holdsLiteral(a) {
			// The plan cannot be reused with other literals, because the choice of the overloaded function may depend on how large a
			// number is.
			s.shapeSafe = false
		}
		spec := recv.part("arg"+strconv.Itoa(i)+"("+strings.ToLower(f.PlainName())+")", f.Args[i])
		if t.args[i], err = s.term(a, spec); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// returnMatch says how well the result of f fits the expected type recv. If recv is frozen, it does not matter whether the result is
// frozen. Source: AbstractFunction.testAssignment.
func returnMatch(f *function.Function, recv *types.Type) types.Assignability {
	t := f.Return
	if !recv.IsMultiCell() {
		t = t.Freeze()
	}
	return hintMatch(t, recv)
}

// callMatch says how well the result of a call fits recv. An invalid call is a weak match, and is rejected later with
// its own error. Source: FunctionCall.Raw.testAssignment.
func (s *scope) callMatch(e ast.Expr, recv Spec) types.Assignability {
	f, err := s.resolve(e, recv.Type)
	switch {
	case err != nil || f == nil || f.User == nil && (f.Name == "from_json" || f.Name == "fromjson"):
		return types.WeaklyAssignable
	case recv.Type.Equal(f.Return):
		return types.ExactMatch
	case recv.Type.IsValueCompatibleWith(f.Return):
		return types.WeaklyAssignable
	}
	return types.NotAssignable
}

// operator returns the function of + or - for two values of type t.
func operator(op byte, t *types.Type) (func(a, b []byte) ([]byte, error), error) {
	f, err := function.Resolve("system", function.OperatorName(op), []function.Arg{typedArg(t), typedArg(t)}, t)
	if err != nil || f == nil {
		return nil, err
	}
	return func(a, b []byte) ([]byte, error) { return f.Call(nil, [][]byte{a, b}) }, nil
}
