package java

import (
	"slices"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

// candidate is a method that a call may refer to, with the parameter and result types that the method has in that call.
type candidate struct {
	*method
	// params has one type for each argument of the call.
	params []*typ
	result *typ
	loose  bool
	// spread is true if the last arguments are passed as variable arguments, in an array.
	spread bool
	// rest is the element type of the array of variable arguments.
	rest *typ
}

func (c *compiler) values(list []syntax.Node) (args []*expr, types []*typ) {
	for _, n := range list {
		e := c.value(n)
		args, types = append(args, e), append(types, e.t)
	}
	return args, types
}

func (c *compiler) call(n *syntax.Call) *expr {
	if n.Of == nil {
		_, types := c.values(n.Args)
		failAt(n, "The method %s(%s) is undefined", n.Name, typeList(types, ", "))
	}
	class, of := c.qualifier(n.Of)
	args, types := c.values(n.Args)
	var receiver *typ
	switch {
	case class != nil:
		receiver = class.raw
	case of.t.kind == kArray && n.Name == "clone" && len(args) == 0:
		return &expr{t: of.t, eval: func(m *machine) value {
			a := as[*array](of.eval(m).o)
			return value{o: a.copyRange(m, 0, a.len())}
		}}
	case of.t.kind == kArray:
		receiver = tObject
	case of.t.kind == kClass:
		receiver = of.t.closed()
	default:
		failAt(n, "Cannot invoke %s(%s) on the primitive type %s", n.Name, typeList(types, ", "), of.t)
	}
	all := receiver.class.lookup(n.Name)
	if len(all) == 0 {
		missingAt(n, "The method %s(%s) is undefined for the type %s", n.Name, typeList(types, ", "), receiver)
	}
	given := sliceutil.Append(nil, n.TypeArgs, func(w *syntax.Type) *typ { return typeArgument(w, namedType) })
	f := choose(n, all, receiver, given, args)
	switch {
	case f == nil:
		missingAt(n, "The method %s(%s) in the type %s is not applicable for the arguments (%s)", n.Name, typeList(all[0].params, ", "), receiver,
			typeList(types, ", "))
	case of == nil && !f.static:
		failAt(n, "Cannot make a static reference to the non-static method %s(%s) from the type %s", n.Name, typeList(f.params, ", "), receiver)
	}
	return c.invocation(n, f, of, args)
}

func (c *compiler) creation(n *syntax.New) *expr {
	written := *n.Type
	written.Diamond = false
	t := c.typeOf(&written)
	args, types := c.values(n.Args)
	switch {
	case t.kind != kClass || t.class.isInterface || slices.ContainsFunc(t.args, func(a *typ) bool { return a.kind == kWildcard }):
		failAt(n, "Cannot instantiate the type %s", t)
	case n.Type.Diamond && t.class.params == nil:
		failAt(n, "The type %s is not generic; it cannot be parameterized with arguments <>", t)
	}
	receiver := t
	if n.Type.Diamond {
		receiver = nil
	}
	f := choose(n, t.class.lookup("new"), receiver, nil, args)
	if f == nil {
		missingAt(n, "The constructor %s(%s) is undefined", t, typeList(types, ", "))
	}
	return c.invocation(n, f, nil, args)
}

// This function returns the most specific method for the arguments, or nil. It first tries without boxing, then with boxing, and then with
// variable arguments. The parameter "receiver" is nil for a constructor whose type arguments must be inferred. Source: JLS 15.12.2.
func choose(at syntax.Node, all []*method, receiver *typ, typeArgs []*typ, args []*expr) *candidate {
	for phase := range 3 {
		var fitting []*candidate
		for _, f := range all {
			if x := instantiate(f, receiver, typeArgs, args, phase == 2); x != nil && x.takes(args, phase > 0) {
				fitting = append(fitting, x)
			}
		}
		for _, x := range fitting {
			if !slices.ContainsFunc(fitting, func(y *candidate) bool { return !x.asSpecificAs(y) }) {
				return x
			}
		}
		if fitting != nil {
			failAt(at, "The method %s(%s) is ambiguous for the type %s", fitting[0].name, typeList(fitting[0].params, ", "), fitting[0].owner.simple)
		}
	}
	return nil
}

func (x *candidate) takes(args []*expr, boxing bool) bool {
	return slices.EqualFunc(args, x.params, func(e *expr, t *typ) bool { return assignable(e, t, boxing) })
}

func (x *candidate) asSpecificAs(y *candidate) bool {
	return slices.EqualFunc(x.params, y.params, func(a, b *typ) bool { return assignable(&expr{t: a.erased()}, b.erased(), false) })
}

// instantiate fills in the type variables of the method f. The class's type variables come from the receiver's type, and the method's own
// type variables are inferred. It returns nil if the number of arguments does not fit.
func instantiate(f *method, receiver *typ, typeArgs []*typ, args []*expr, spread bool) *candidate {
	x := &candidate{method: f, params: slices.Clone(f.params), result: f.result, spread: spread}
	if fixed := len(f.params) - 1; spread && f.varargs && len(args) >= fixed {
		x.rest = f.params[fixed].elem
		x.params = append(x.params[:fixed], slices.Repeat([]*typ{x.rest}, len(args)-fixed)...)
	} else if spread || len(args) != len(f.params) {
		return nil
	}
	in := inference{bound: bindings{}, exact: map[string]bool{}}
	convert := func(t *typ) *typ { return t.substitute(in.bound) }
	if receiver != nil && (!f.static || f.name == "new") && f.owner.params != nil {
		view := receiver.as(f.owner)
		if in.bound = view.bindings(); view.args == nil {
			convert = (*typ).erased
		}
		for name := range in.bound {
			in.exact[name] = true
		}
	}
	for _, t := range append([]*typ{f.result}, f.params...) {
		typeArgs = in.bindNamed(t, typeArgs)
	}
	for i, e := range args {
		in.infer(x.params[i], e.t, false, e.loose)
	}
	for i, t := range x.params {
		x.params[i] = convert(t)
	}
	if x.rest != nil {
		x.rest = convert(x.rest).upper().erased()
	}
	x.result, x.loose = convert(f.result).upper(), len(in.exact) == 0 && f.static && (f.name != "new" || receiver == nil)
	return x
}

// inference finds the type arguments of a call from the call's arguments alone. Java also considers the type to which the result is
// assigned. Helenus does not, and makes up for that with two rules. An inferred type argument may be widened later (see expr.loose). A
// type argument that could not be inferred fits any type (see kOpen).
type inference struct {
	bound bindings
	// exact holds the type variables whose binding is final.
	exact map[string]bool
}

// bindNamed binds the free type variables in t to the call's explicit type arguments, in order. It returns the type arguments that are
// left over.
func (in *inference) bindNamed(t *typ, given []*typ) []*typ {
	if t.kind == kVariable && !in.exact[t.name] && len(given) > 0 {
		in.bound[t.name], in.exact[t.name] = given[0], true
		return given[1:]
	}
	if t.elem != nil {
		return in.bindNamed(t.elem, given)
	}
	for _, a := range t.args {
		given = in.bindNamed(a, given)
	}
	return given
}

// This method binds the type variables in the parameter type "param", so that it matches the argument type "arg". The flag "exact" is true
// if "arg" is itself a type argument, which must not be widened.
func (in *inference) infer(param, arg *typ, exact, loose bool) {
	switch {
	case arg.kind == kNull || arg.kind == kOpen:
	case param.kind == kVariable && in.exact[param.name]:
	case param.kind == kVariable && exact:
		in.bound[param.name], in.exact[param.name] = arg, true
	case param.kind == kVariable && in.bound[param.name] != nil:
		in.bound[param.name] = commonType(in.bound[param.name], arg.upper().boxed())
	case param.kind == kVariable:
		in.bound[param.name] = arg.upper().boxed()
	case param.kind == kWildcard && !param.super:
		in.infer(param.elem, arg.upper(), false, loose)
	case param.kind == kArray && arg.kind == kArray && arg.elem.isReference():
		in.infer(param.elem, arg.elem, false, loose)
	case param.args != nil:
		if view := arg.as(param.class); view != nil {
			for i, a := range view.args {
				in.infer(param.args[i], a, !loose, loose)
			}
		}
	}
}

// This method compiles a call of the Java method f. The parameter "of" is the expression for the receiver, or nil if the call names a
// class instead.
func (c *compiler) invocation(at syntax.Node, f *candidate, of *expr, given []*expr) *expr {
	c.throws(at, f.throws)
	c.vet(at, f, given)
	c.weight += 4
	var operands []code
	for i, e := range given {
		operands = append(operands, c.convert(e, f.params[i].upper()).eval)
	}
	if fixed := len(f.method.params) - 1; f.spread {
		operands = append(operands[:fixed:fixed], arrayCode(f.rest, operands[fixed:]))
	}
	skip, run, static := 0, f.run, f.static
	if of != nil {
		if operands = append([]code{of.eval}, operands...); static {
			skip = 1
		}
	}
	e := &expr{t: f.result.bounded(at), loose: f.loose, eval: func(m *machine) value {
		base := len(m.stack)
		for _, operand := range operands {
			v := operand(m)
			m.stack = append(m.stack, v)
		}
		if !static && m.stack[base].o == nil {
			throw(cNullPointer, "")
		}
		v := run(m, m.stack[base+skip:])
		m.stack = m.stack[:base]
		return v
	}}
	if r := f.method.result; r.kind == kVariable || r.kind == kArray {
		return checked(e)
	}
	return e
}

// vet reports a compile error if a call passes a constant pattern, such as a regular expression, that Helenus does not support. The call
// would otherwise fail each time it runs.
func (c *compiler) vet(at syntax.Node, f *candidate, args []*expr) {
	i := slices.Index(f.params, tString)
	if f.vet == nil || !args[i].constant {
		return
	}
	if what, ok := c.rehearse(func(m *machine) { f.vet(m, args[i].value.o.(*str)) }).(unsupported); ok {
		missingAt(at, "Helenus does not support %s", string(what))
	}
}
