package java

import (
	"slices"

	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

func checkThrowable(at syntax.Node, t *typ) {
	if !subtype(t, cThrowable.raw, false) {
		failAt(at, "No exception of type %s can be thrown; an exception type must be a subclass of Throwable", t)
	}
}

func (c *compiler) throw(s *syntax.Throw) action {
	e := c.value(s.Value)
	checkThrowable(s, e.t)
	possible := []*class{e.t.class}
	if name, ok := s.Value.(*syntax.Name); ok && c.visible[name.Name].caught {
		possible = c.visible[name.Name].rethrows
	}
	for _, class := range possible {
		c.throws(s, class)
	}
	c.stop()
	return func(m *machine) flow { panic(as[*throwable](e.eval(m).o)) }
}

// handler is a compiled catch clause.
type handler struct {
	classes []*class
	slot    int
	body    action
}

func (h *handler) catches(c *class) bool { return slices.ContainsFunc(h.classes, c.extends) }

func (c *compiler) try(s *syntax.Try) action {
	outer, assigned := c.thrown, c.assigned
	c.thrown = nil
	body := c.statement(s.Body)
	inside := c.thrown
	c.thrown = nil
	var handlers []*handler
	caught := func(class *class) bool {
		return slices.ContainsFunc(handlers, func(h *handler) bool { return h.catches(class) })
	}
	for _, clause := range s.Catches {
		after := jump{taken: c.reachable, assigned: c.assigned}
		c.reachable, c.assigned = true, assigned
		handlers = append(handlers, c.catch(clause, inside, caught))
		c.join(after)
	}
	escaping := slices.Concat(outer, slices.DeleteFunc(inside, func(x thrown) bool { return caught(x.class) }), c.thrown)
	run := func(m *machine) flow {
		f, x := m.attempt(body)
		if x == nil {
			return f
		}
		for _, h := range handlers {
			if h.catches(x.of) {
				m.slots[h.slot] = value{o: x}
				return h.body(m)
			}
		}
		panic(x)
	}
	if c.thrown = escaping; s.Finally == nil {
		return run
	}
	reachable, after := c.reachable, c.assigned
	c.reachable, c.assigned, c.thrown = true, assigned, nil
	finally, kept := c.statement(s.Finally), c.slot(s)
	if !c.reachable {
		escaping = outer
	}
	c.reachable, c.assigned, c.thrown = c.reachable && reachable, c.assigned.or(after), append(escaping, c.thrown...)
	return func(m *machine) flow {
		f, x := m.attempt(run)
		if m.slots[kept] = m.result; x != nil {
			m.slots[kept].o = x
		}
		if own := finally(m); own != normally {
			return own
		}
		if x != nil {
			panic(x)
		}
		m.result = m.slots[kept]
		return f
	}
}

// This method compiles a catch clause. The parameter "inside" lists the checked exceptions that the try block can throw. The callback
// "caught" reports whether an earlier clause already catches a given class.
func (c *compiler) catch(clause syntax.Catch, inside []thrown, caught func(*class) bool) *handler {
	defer c.leave(len(c.scope))
	h, common := &handler{}, tNull
	var rethrows []*class
	for _, w := range clause.Types {
		t := c.typeOf(w)
		checkThrowable(w, t)
		possible := t.class.extends(cRuntimeException) || t.class.extends(cError) || cException.extends(t.class)
		for _, x := range inside {
			if possible = possible || t.class.extends(x.class) || x.class.extends(t.class); x.class.extends(t.class) && !caught(x.class) {
				rethrows = append(rethrows, x.class)
			}
		}
		switch {
		case h.catches(t.class) || slices.ContainsFunc(h.classes, func(x *class) bool { return x.extends(t.class) }):
			failAt(w, "The exception %s is already caught by an alternative", t)
		case caught(t.class):
			failAt(w, "Unreachable catch block for %s. It is already handled by an earlier catch block", t)
		case !possible:
			failAt(w, "Unreachable catch block for %s. This exception is never thrown from the try statement body", t)
		}
		h.classes, common = append(h.classes, t.class), commonType(common, t)
	}
	v := c.declare(clause.Body, clause.Name, common)
	v.final, v.caught, v.rethrows, c.assigned = len(h.classes) > 1, true, rethrows, c.assigned.with(v.slot)
	h.slot, h.body = v.slot, c.statement(clause.Body)
	return h
}

// attempt runs a statement. If the statement throws a Java exception, attempt returns that exception.
func (m *machine) attempt(a action) (f flow, x *throwable) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case *throwable:
			x, m.stack = r, m.stack[:0]
			// An exception is charged extra steps, because a Go panic is slow.
			m.steps -= 200
			m.used += 2 * objectBytes
		default:
			panic(r)
		}
	}()
	return a(m), nil
}
