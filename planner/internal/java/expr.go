package java

import (
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

// expr is a compiled expression.
type expr struct {
	t    *typ
	eval code
	// constant is true for a constant expression. The expression's result is then stored in expr.value. Source: JLS 15.28.
	constant bool
	value    value
	// loose is true if the type arguments of t were inferred. Inferred type arguments may be widened to fit the target of an assignment.
	loose bool
	// ifTrue and ifFalse are the variables that are definitely assigned after a condition has yielded true or false. They are unset for
	// expressions that are not conditions.
	ifTrue, ifFalse varSet
}

func constant(t *typ, v value) *expr {
	return &expr{t: t, eval: func(*machine) value { return v }, constant: true, value: v}
}

// maxConstant is the maximum length of a String constant in a Java class file.
const maxConstant = 65535

// fold evaluates e at compile time if all its operands are constants. It returns e unchanged if the evaluation fails.
func (c *compiler) fold(e *expr, operands ...*expr) *expr {
	length := 0
	for _, x := range operands {
		if s, ok := x.value.o.(*str); ok {
			length += len(s.u)
		}
		if !x.constant || length > maxConstant {
			return e
		}
	}
	var v value
	if !e.t.kind.isPrimitive() && e.t != tString || c.rehearse(func(m *machine) { v = e.eval(m) }) != nil {
		return e
	}
	if s, ok := v.o.(*str); ok {
		v.o = c.intern(s)
	}
	return constant(e.t, v)
}

// rehearse runs f at compile time. It returns the value with which f panicked, or nil.
func (c *compiler) rehearse(f func(m *machine)) (failure any) {
	defer func() { failure = recover() }()
	f(c.scratch)
	return nil
}

// intern returns one shared object for all equal String constants, because Java's == is true for such constants.
func (c *compiler) intern(s *str) *str {
	key := make([]byte, 0, 2*len(s.u))
	for _, u := range s.u {
		key = append(key, byte(u), byte(u>>8))
	}
	if len(key) == 0 {
		return emptyText
	}
	if c.texts[string(key)] == nil {
		c.texts[string(key)] = s
	}
	return c.texts[string(key)]
}

// value compiles an expression that must have a value.
func (c *compiler) value(n syntax.Node) *expr {
	e := c.expr(n)
	if e.t.kind == kVoid {
		failAt(n, "Type mismatch: cannot convert from void to a value")
	}
	return e
}

// initializer compiles a value for a variable of type t.
func (c *compiler) initializer(n syntax.Node, t *typ) *expr {
	if items, ok := n.(*syntax.Items); ok {
		return c.arrayItems(items, t)
	}
	return c.assign(n, c.expr(n), t)
}

// condition compiles a boolean expression, and sets its ifTrue and ifFalse.
func (c *compiler) condition(n syntax.Node) *expr { return c.branches(c.initializer(n, tBoolean)) }

func (c *compiler) branches(x *expr) *expr {
	e := *x
	switch {
	case e.constant && e.value.n != 0:
		e.ifTrue, e.ifFalse = c.assigned, everything
	case e.constant:
		e.ifTrue, e.ifFalse = everything, c.assigned
	case e.ifTrue.bits == nil:
		e.ifTrue, e.ifFalse = c.assigned, c.assigned
	}
	return &e
}

func (c *compiler) expr(n syntax.Node) *expr {
	c.weight++
	switch n := n.(type) {
	case *syntax.Literal:
		return c.literal(n, false)
	case *syntax.Name:
		return c.name(n)
	case *syntax.Field:
		return c.field(n)
	case *syntax.Call:
		return c.call(n)
	case *syntax.New:
		return c.creation(n)
	case *syntax.NewArray:
		return c.newArray(n)
	case *syntax.Index:
		p := c.place(n)
		return &expr{t: p.t, eval: func(m *machine) value {
			a, i := p.array(m), p.index(m)
			return as[*array](a.o).at(i.n)
		}}
	case *syntax.Unary:
		return c.unary(n)
	case *syntax.Step:
		return c.step(n)
	case *syntax.Binary:
		if n.Op == "&&" || n.Op == "||" {
			return c.logical(n)
		}
		l := c.value(n.L)
		return c.binary(n, n.Op, l, c.value(n.R))
	case *syntax.Assign:
		return c.assignment(n)
	case *syntax.Choice:
		return c.choice(n)
	case *syntax.Cast:
		return c.cast(n, c.value(n.Of), c.typeOf(n.Type))
	case *syntax.InstanceOf:
		return c.instanceOf(n)
	case *syntax.Class:
		t := c.typeOf(n.Type)
		v := value{o: &classObject{t}}
		return &expr{t: cClass.of(t.boxed()), eval: func(*machine) value { return v }}
	}
	failAt(n, "Array constants can only be used in initializers")
	return nil
}

// This method compiles a literal. The parameter "negated" is true if a minus sign precedes the literal. That matters for the lowest int
// and the lowest long, whose digits are out of range without the minus.
func (c *compiler) literal(n *syntax.Literal, negated bool) *expr {
	text := strings.ReplaceAll(strings.ToLower(n.Text), "_", "")
	switch n.Kind {
	case syntax.String:
		return constant(tString, value{o: c.intern(&str{n.Units})})
	case syntax.Character:
		return constant(primitives[kChar], value{n: int64(n.Units[0])})
	case syntax.Integer:
		k, size := kInt, 32
		if digits, long := strings.CutSuffix(text, "l"); long {
			k, size, text = kLong, 64, digits
		}
		u, err := strconv.ParseUint(text, 0, size)
		if top := uint64(1) << (size - 1); err != nil || text[0] != '0' && (u > top || u == top && !negated) {
			failAt(n, "The literal %s of type %s is out of range ", n.Text, primitives[k])
		}
		return constant(primitives[k], value{n: narrow(k, int64(u))})
	case syntax.Floating:
		k, size, exponent := kDouble, 64, "e"
		if strings.HasSuffix(text, "f") {
			k, size = kFloat, 32
		}
		if strings.HasPrefix(text, "0x") {
			exponent = "p"
		}
		f, _ := strconv.ParseFloat(strings.TrimRight(text, "fd"), size)
		if digits, _, _ := strings.Cut(strings.TrimRight(text, "fd"), exponent); math.IsInf(f, 0) || f == 0 && strings.Trim(digits, "0x.") != "" {
			failAt(n, "The literal %s of type %s is out of range ", n.Text, primitives[k])
		}
		return constant(primitives[k], float(f))
	}
	if text == "null" {
		return &expr{t: tNull, eval: func(*machine) value { return value{} }}
	}
	return constant(tBoolean, boolean(text == "true"))
}

func (c *compiler) name(n *syntax.Name) *expr {
	v := c.visible[n.Name]
	switch {
	case v == nil && n.Name == "udfContext":
		return &expr{t: cContext.raw, eval: func(m *machine) value { return value{o: udfContext{}} }}
	case v == nil:
		failAt(n, "%s cannot be resolved to a variable", n.Name)
	case !c.assigned.has(v.slot):
		failAt(n, "The local variable %s may not have been initialized", n.Name)
	case v.constant != nil:
		return v.constant
	}
	return slotExpr(v.t, v.slot)
}

func slotExpr(t *typ, slot int) *expr {
	return &expr{t: t, eval: func(m *machine) value { return m.slots[slot] }}
}

// qualifier compiles the code before a dot. It returns either the class that the code names, or an expression.
func (c *compiler) qualifier(n syntax.Node) (*class, *expr) {
	name, root := "", n
	for f, ok := root.(*syntax.Field); ok; f, ok = root.(*syntax.Field) {
		name, root = "."+f.Name+name, f.Of
	}
	first, ok := root.(*syntax.Name)
	if !ok || c.visible[first.Name] != nil || first.Name == "udfContext" {
		return nil, c.value(n)
	}
	name = first.Name + name
	if class := named[name]; class != nil {
		return class, nil
	}
	for i, r := range name {
		if r == '.' && named[name[:i]] != nil {
			return nil, c.value(n)
		}
	}
	missingAt(n, "%s cannot be resolved", name)
	return nil, nil
}

func (c *compiler) field(n *syntax.Field) *expr {
	class, of := c.qualifier(n.Of)
	if of != nil && of.t.kind == kArray && n.Name == "length" {
		return &expr{t: tInt, eval: func(m *machine) value { return integer(as[*array](of.eval(m).o).len()) }}
	}
	if _, simple := n.Of.(*syntax.Name); of != nil && simple {
		class = of.t.class
	}
	if class != nil {
		for super := range class.ancestors {
			if e := super.fields[n.Name]; e != nil {
				return e
			}
		}
	}
	missingAt(n, "%s cannot be resolved or is not a field", n.Name)
	return nil
}

func (c *compiler) instanceOf(n *syntax.InstanceOf) *expr {
	of, t := c.value(n.Of), c.typeOf(n.Type)
	if !of.t.isReference() || !t.isReference() || !castable(of.t, t) {
		failAt(n, "Incompatible conditional operand types %s and %s", of.t, t)
	}
	if !t.reifiable() {
		failAt(n, "Cannot perform instanceof check against parameterized type %s", t)
	}
	t = t.erased()
	return &expr{t: tBoolean, eval: func(m *machine) value { return boolean(isInstance(of.eval(m).o, t)) }}
}

// reifiable reports whether t is fully known at run time, so that type erasure loses nothing of it.
func (t *typ) reifiable() bool {
	if slices.ContainsFunc(t.args, func(a *typ) bool { return a.kind != kWildcard || a.elem != tObject }) {
		return false
	}
	return t.kind != kArray || t.elem.reifiable()
}

// choice compiles a ? b : c. Source: JLS 15.25.
func (c *compiler) choice(n *syntax.Choice) *expr {
	cond := c.condition(n.If)
	c.assigned = cond.ifTrue
	a := c.value(n.Then)
	afterA, first := c.assigned, c.branches(a)
	c.assigned = cond.ifFalse
	b := c.value(n.Else)
	second := c.branches(b)
	c.assigned = c.assigned.and(afterA)
	t := choiceType(a, b)
	test, then, otherwise := cond.eval, c.convert(a, t).eval, c.convert(b, t).eval
	e := &expr{t: t, loose: (a.loose || a.t == tNull) && (b.loose || b.t == tNull), eval: func(m *machine) value {
		if test(m).n != 0 {
			return then(m)
		}
		return otherwise(m)
	}}
	if t == tBoolean {
		e.ifTrue, e.ifFalse = first.ifTrue.and(second.ifTrue), first.ifFalse.and(second.ifFalse)
	}
	return c.fold(e, cond, a, b)
}

func choiceType(a, b *expr) *typ {
	x, y := a.t.unboxed(), b.t.unboxed()
	switch {
	case a.t == b.t:
		return a.t
	case x == y && x != kVoid:
		return primitives[x]
	case !x.isNumeric() || !y.isNumeric():
		return commonType(a.t.boxed(), b.t.boxed())
	case max(x, y) == kShort:
		return primitives[kShort]
	case b.t == tInt && b.fits(x):
		return primitives[x]
	case a.t == tInt && a.fits(y):
		return primitives[y]
	}
	return primitives[max(x, y, kInt)]
}
