package function

import (
	"strings"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// factory creates functions whose types depend on the arguments. Source: FunctionFactory, FunctionParameter.
type factory struct {
	params []param
	// optional is the number of optional parameters at the end.
	optional int
	// This callback returns the function for the given argument types, which have already been validated. The parameter "receiver" is the
	// type that the context expects for the result, and may be nil.
	make func(name string, args []*types.Type, receiver *types.Type) (*Function, error)
}

// param describes a parameter of a factory.
type param struct {
	// name is the parameter as printed in the signature, such as "any" or "numeric_set_or_list".
	name string
	// This field describes the required argument for error messages, such as "a map argument".
	want string
	// This field is the parameter's type, or nil if the type depends on the argument.
	fixed *types.Type
	// fallback is the type to use if the argument has no type of its own. If fallback is nil, such an argument is an error.
	fallback *types.Type
	// sameAs is the index of another parameter, or -1. If this parameter's argument has no known type, it gets the type of that other
	// parameter. If the flag "always" is set, it gets that type in every case.
	sameAs int
	always bool
	// vectorOf, if set, makes a literal such as [a, b] count as a vector for this parameter. It is then the vector's element type. If
	// vectorOf is nil, the literal counts as a list.
	vectorOf *types.Type
	// accepts reports whether a type is allowed; nil allows all.
	accepts func(t *types.Type) bool
}

// anyParam returns a parameter that accepts any type.
func anyParam() param { return param{name: "any", sameAs: -1} }

// fixedParam returns a parameter of type t.
func fixedParam(name string, t *types.Type) param {
	accepts := func(from *types.Type) bool { return t.AssignableFrom(from) != types.NotAssignable }
	return param{name: name, want: "an argument of type " + t.String(), fixed: t, sameAs: -1, accepts: accepts}
}

// signature returns the factory as printed in messages, such as system.mask_hash(any, [text]).
func (f *factory) signature(name string) string {
	return "system." + types.QuoteIdent(name) + "(" + strings.Join(sliceutil.Map(f.params, func(p param) string { return p.name }), ", ") + ")"
}

// create determines the argument types and creates the function.
func (f *factory) create(name string, args []Arg, receiver *types.Type) (*Function, error) {
	if len(args) > len(f.params) || len(args) < len(f.params)-f.optional {
		return nil, cql.Invalidf("Invalid number of arguments for function %s", f.signature(name))
	}
	found := make([]*types.Type, len(args))
	for i, a := range args {
		found[i] = a.Type
		if elem := f.params[i].vectorOf; elem != nil && a.List {
			var err error
			if found[i], err = vectorLiteral(elem, a.Items, receiver); err != nil {
				return nil, err
			}
		}
		if found[i] == nil {
			found[i] = f.params[i].fallback
		}
		if found[i] == nil {
			found[i] = f.params[i].fixed
		}
	}
	for i, a := range args {
		p := f.params[i]
		if p.sameAs >= 0 && (p.always || found[i] == nil) {
			found[i] = found[p.sameAs]
		}
		if found[i] == nil {
			return nil, cql.Invalidf("Cannot infer type of argument %s in call to function %s: use type casts to disambiguate",
				a.Text(), f.signature(name))
		}
		if p.accepts != nil && !p.accepts(found[i]) {
			return nil, cql.Invalidf("Function system.%s requires %s, but found argument %s of type %s",
				types.QuoteIdent(name), p.want, a.Text(), found[i])
		}
		if p.fixed != nil {
			found[i] = p.fixed
		}
	}
	return f.make(name, found, receiver)
}

// vectorLiteral returns the type of a vector literal with n items, as an argument of a function. The parameter "receiver" is the type that
// the context expects for the function's result, or nil. Cassandra wrongly gives that type to the vector, and then refuses the call.
// vectorLiteral does the same. Source: FunctionParameter.vector.
func vectorLiteral(elem *types.Type, n int, receiver *types.Type) (*types.Type, error) {
	switch {
	case receiver != nil:
		return receiver, nil
	case n == 0:
		return nil, cql.Invalidf("vectors may only have positive dimensions; given 0")
	}
	return types.VectorOf(elem, n), nil
}
