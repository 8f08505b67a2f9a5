package java

import "github.com/helenusdb/helenus/planner/internal/java/syntax"

// place is the left side of an assignment: a variable, or an element of an array.
type place struct {
	t            *typ
	variable     *variable
	name         *syntax.Name
	array, index code
}

func (c *compiler) place(n syntax.Node) place {
	switch n := n.(type) {
	case *syntax.Name:
		v := c.visible[n.Name]
		switch {
		case v == nil:
			failAt(n, "%s cannot be resolved to a variable", n.Name)
		case v.final && c.assigned.has(v.slot):
			failAt(n, "The final local variable %s cannot be assigned. It must be blank and not using a compound assignment", n.Name)
		}
		v.caught = false
		return place{t: v.t, variable: v, name: n}
	case *syntax.Index:
		of := c.value(n.Of)
		if of.t.kind != kArray {
			failAt(n, "The type of the expression must be an array type but it resolved to %s", of.t)
		}
		return place{t: of.t.elem, array: of.eval, index: c.initializer(n.Index, tInt).eval}
	case *syntax.Unary:
		if n.Op == "(" {
			return c.place(n.Of)
		}
	}
	failAt(n, "The left-hand side of an assignment must be a variable")
	return place{}
}

func (c *compiler) assignment(n *syntax.Assign) *expr {
	p := c.place(n.L)
	if n.Op != "" {
		return c.update(n, p, false, func(old *expr) *expr {
			r := c.value(n.R)
			e := c.binary(n, n.Op, old, r)
			if !assignable(e, p.t, true) && (!e.t.kind.isNumeric() || !p.t.kind.isNumeric()) {
				undefined(n, n.Op+"=", old, r)
			}
			return e
		})
	}
	eval := c.assign(n, c.expr(n.R), p.t).eval
	if v := p.variable; v != nil {
		slot := v.slot
		c.assigned = c.assigned.with(slot)
		return &expr{t: p.t, eval: func(m *machine) value {
			x := eval(m)
			m.slots[slot] = x
			return x
		}}
	}
	return &expr{t: p.t, eval: func(m *machine) value {
		a, i, x := p.array(m), p.index(m), eval(m)
		as[*array](a.o).store(i.n, x)
		return x
	}}
}

// step compiles ++ and --.
func (c *compiler) step(n *syntax.Step) *expr {
	p := c.place(n.Of)
	k := p.t.unboxed()
	if !k.isNumeric() {
		failAt(n, "Type mismatch: cannot convert from %s to int", p.t)
	}
	return c.update(n, p, n.Postfix, func(old *expr) *expr {
		return c.convert(c.binary(n, n.Op, old, constant(tInt, integer(1))), primitives[k])
	})
}

// update compiles an expression that replaces the value at p with f(old value). The expression yields the old value if postfix is set, and
// otherwise the new value.
func (c *compiler) update(at syntax.Node, p place, postfix bool, f func(old *expr) *expr) *expr {
	var old *expr
	var slot int
	if p.variable != nil {
		old, slot = c.name(p.name), p.variable.slot
	} else {
		slot = c.slot(at)
		old = slotExpr(p.t, slot)
	}
	next := c.convert(f(old), p.t).eval
	change := func(m *machine) value {
		before := m.slots[slot]
		after := next(m)
		if m.slots[slot] = after; postfix {
			return before
		}
		return after
	}
	if p.variable != nil {
		return &expr{t: p.t, eval: change}
	}
	return &expr{t: p.t, eval: func(m *machine) value {
		of, i := p.array(m), p.index(m)
		a := as[*array](of.o)
		m.slots[slot] = a.at(i.n)
		result := change(m)
		a.store(i.n, m.slots[slot])
		return result
	}}
}
