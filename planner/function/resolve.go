package function

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Arg describes an argument of a call whose value is not known yet.
type Arg struct {
	// Text prints the argument for error messages. It is a function because printing every operand of a long chain of
	// operations would take quadratic time.
	Text func() string
	// Type is the argument's own type. A column or a call has one, and a constant gets one from its text. Type is nil for a bind marker,
	// for null, and for any argument whose type depends on the parameter that it is passed to. Source:
	// AssignmentTestable.getCompatibleTypeIfKnown.
	Type *types.Type
	// Marker is true if the whole argument is a bind marker. It is false for an argument that only contains one, such as [?].
	Marker bool
	// List says that the argument is written as [a, b], which can be a list or a vector. Items is the number of
	// elements.
	List  bool
	Items int
	// Assignable says how well the argument fits a parameter of type t. Source: AssignmentTestable.testAssignment.
	Assignable func(t *types.Type) types.Assignability
}

// operators maps function names to operators.
var operators = map[string]string{"_add": "+", "_substract": "-", "_multiply": "*", "_divide": "/", "_modulo": "%"}

// OperatorName returns the name of the function for the operator op, one of + - * / %.
func OperatorName(op byte) string {
	for name, sign := range operators {
		if sign[0] == op {
			return name
		}
	}
	return ""
}

// Negation is the name of the function for the unary minus.
const Negation = "_negate"

// CastName returns the name of the function for CAST to t. If there is no such function, no type can be cast to t.
func CastName(t *types.Type) string { return "cast_as_" + t.Kind.String() }

// Resolve returns the function that a call refers to. ks is the keyspace that the call names, or "". For operators and casts, ks is
// "system", which gives them their own error messages. The function's name must be in lower case unless it was quoted. The parameter
// "receiver" is the type that the context expects for the result, or nil. The parameter "users" lists the user-defined functions with that
// name, which are considered before the native ones.
//
// If the name is unknown, the result is nil without an error. Any other problem is an InvalidRequest with Cassandra's text.
//
// Source: org.apache.cassandra.cql3.functions.FunctionResolver.
func Resolve(ks, name string, args []Arg, receiver *types.Type, users ...*Function) (*Function, error) {
	var candidates []*Function
	if ks == "" || ks == "system" {
		candidates = natives()[name]
		if f := factories[name]; f != nil {
			created, err := f.create(name, args, receiver)
			if err != nil {
				return nil, err
			}
			candidates = []*Function{created}
		}
	}
	if users != nil {
		candidates = slices.Concat(users, candidates)
	}
	switch len(candidates) {
	case 0:
		return nil, nil
	case 1:
		return candidates[0], checkArgs(candidates[0], args)
	}
	return bestMatch(ks, name, candidates, args, receiver)
}

// checkArgs checks that the arguments fit f. It is used if no other function has the name that the call uses.
func checkArgs(f *Function, args []Arg) error {
	if len(args) != len(f.Args) {
		return cql.Invalidf("Invalid number of arguments in call to function %s: %d required but %d provided",
			f.FullName(), len(f.Args), len(args))
	}
	for i, a := range args {
		if a.Assignable(f.Args[i]) == types.NotAssignable {
			return cql.Invalidf("Type error: %s cannot be passed as argument %d of function %s of type %s",
				a.Text(), i, f.FullName(), f.Args[i])
		}
	}
	return nil
}

// match says how well args fit f.
func match(f *Function, args []Arg) types.Assignability {
	if len(args) != len(f.Args) {
		return types.NotAssignable
	}
	all := types.ExactMatch
	for i, a := range args {
		if all = min(all, a.Assignable(f.Args[i])); all == types.NotAssignable {
			return all // ignore the other arguments, even if they have errors
		}
	}
	return all
}

// bestMatch returns the exact match, or else the only function that fits.
func bestMatch(ks, name string, candidates []*Function, args []Arg, receiver *types.Type) (*Function, error) {
	var fitting []*Function
	for _, f := range candidates {
		if receiver != nil && receiver.AssignableFrom(f.Return) == types.NotAssignable {
			continue
		}
		switch match(f, args) {
		case types.ExactMatch:
			return f, nil
		case types.WeaklyAssignable:
			fitting = append(fitting, f)
		}
	}
	full := name
	if ks != "" {
		full = ks + "." + name
	}
	sign := ""
	if ks == "system" && len(args) == 2 {
		sign = operators[name]
	}
	switch {
	case len(fitting) == 1:
		return fitting[0], nil
	case len(fitting) == 0 && sign != "":
		return nil, cql.Invalidf("the '%s' operation is not supported between %s and %s", sign, args[0].Text(), args[1].Text())
	case len(fitting) == 0:
		return nil, cql.Invalidf("Invalid call to function %s, none of its type signatures match (known type signatures: %s)",
			full, signatures(candidates))
	case sign != "":
		if f := ofReceiver(fitting, args, receiver); f != nil {
			return f, nil
		}
		return nil, cql.Invalidf("Ambiguous '%s' operation with args %s and %s: use type hint to disambiguate, example '(int) ?'",
			sign, args[0].Text(), args[1].Text())
	case ks == "system" && name == Negation:
		return nil, cql.Invalidf("Ambiguous negation: use type casts to disambiguate")
	}
	return nil, cql.Invalidf("Ambiguous call to function %s (can be matched by following signatures: %s): "+
		"use type casts to disambiguate", full, signatures(fitting))
}

// ofReceiver chooses among several overloads of an operator that all fit, as happens if both operands are constants. The parameter
// "receiver" is the type that the context expects for the result. ofReceiver returns the overload that takes two operands of this type. It
// returns nil if there is no such overload, or if an operand is a bind marker.
func ofReceiver(fitting []*Function, args []Arg, receiver *types.Type) *Function {
	if receiver == nil || args[0].Marker || args[1].Marker {
		return nil
	}
	return sliceutil.Find(fitting, func(f *Function) bool { return f.Args[0].Equal(receiver) && f.Args[1].Equal(receiver) })
}

// signatures joins the signatures of functions for an error message. It does not imitate Cassandra's order, because that order changes
// with each start of Cassandra.
func signatures(functions []*Function) string {
	return strings.Join(sliceutil.Map(functions, (*Function).String), ", ")
}
