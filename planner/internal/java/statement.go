package java

import (
	"slices"

	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

// flow says how a statement ended: normally, by return, or by a break or continue. The values from firstJump on identify the enclosing
// statement that a break or continue refers to. Each such statement gets two values, one for break and one for continue.
type flow int

const (
	normally flow = iota
	returned
	firstJump
)

// action runs a statement.
type action func(m *machine) flow

func nothing(*machine) flow { return normally }

// target is a statement that break or continue can refer to: a loop, a switch or a labeled statement.
type target struct {
	labels            []string
	loop, labeledOnly bool
	exit, again       jump
}

// jump describes all break statements, or all continue statements, that refer to one enclosing statement.
type jump struct {
	flow  flow
	taken bool
	// assigned holds the variables that are definitely assigned before every one of these jumps.
	assigned varSet
}

func (c *compiler) enter(labels []string, loop bool) *target {
	f := firstJump + flow(2*len(c.targets))
	t := &target{labels: labels, loop: loop, exit: jump{f, false, everything}, again: jump{f + 1, false, everything}}
	c.targets = append(c.targets, t)
	return t
}

// exit finishes compiling the innermost loop, switch or labeled statement. The break statements that leave it jump to the point that is
// being compiled.
func (c *compiler) exit() {
	c.join(c.targets[len(c.targets)-1].exit)
	c.targets = c.targets[:len(c.targets)-1]
}

// join updates the flow analysis for the jumps j, which arrive at the point that is being compiled.
func (c *compiler) join(j jump) {
	c.reachable, c.assigned = c.reachable || j.taken, c.assigned.and(j.assigned)
}

// stop marks the following code as unreachable, after a statement that never completes normally.
func (c *compiler) stop() { c.reachable, c.assigned = false, everything }

func (c *compiler) statement(s syntax.Node, labels ...string) action {
	if !c.reachable {
		failAt(s, "Unreachable code")
	}
	c.weight++
	switch s := s.(type) {
	case *syntax.Block:
		defer c.leave(len(c.scope))
		return c.sequence(s.List)
	case *syntax.Local:
		return c.local(s)
	case *syntax.If:
		return c.ifStatement(s)
	case *syntax.Loop:
		return c.loop(s, labels)
	case *syntax.ForEach:
		return c.forEach(s, labels)
	case *syntax.Switch:
		return c.switchStatement(s)
	case *syntax.Labeled:
		return c.labeled(s, labels)
	case *syntax.Jump:
		return c.jump(s)
	case *syntax.Return:
		if s.Value == nil {
			failAt(s, "This method must return a result of type %s", c.p.result)
		}
		v := c.initializer(s.Value, c.p.result).eval
		c.stop()
		return func(m *machine) flow { m.result = v(m); return returned }
	case *syntax.Throw:
		return c.throw(s)
	case *syntax.Try:
		return c.try(s)
	}
	e := c.expr(s).eval
	return func(m *machine) flow { e(m); return normally }
}

func (c *compiler) sequence(list []syntax.Node) action {
	actions := sliceutil.Map(list, func(s syntax.Node) action { return c.statement(s) })
	if len(actions) == 1 {
		return actions[0]
	}
	return func(m *machine) flow { return m.runAll(actions) }
}

func (m *machine) runAll(actions []action) flow {
	for _, a := range actions {
		if f := a(m); f != normally {
			return f
		}
	}
	return normally
}

func (c *compiler) local(s *syntax.Local) action {
	var v *variable
	var e *expr
	if s.Type.Name == "var" {
		if _, items := s.Init.(*syntax.Items); s.Init == nil || items || s.Type.Dims > 0 {
			failAt(s, "Cannot use 'var' on variable without initializer")
		}
		if e = c.value(s.Init); e.t == tNull {
			failAt(s, "Cannot infer type for local variable initialized to 'null'")
		}
		v = c.declare(s, s.Name, e.t.closed())
	} else if v = c.declare(s, s.Name, c.typeOf(s.Type)); s.Init != nil {
		e = c.initializer(s.Init, v.t)
	}
	if v.final = s.Final; e == nil {
		return nothing
	}
	if v.final && e.constant {
		v.constant = e
	}
	c.assigned = c.assigned.with(v.slot)
	slot, eval := v.slot, e.eval
	return func(m *machine) flow { m.slots[slot] = eval(m); return normally }
}

// This method returns t with Object in place of each type argument that inference has left undetermined.
func (t *typ) closed() *typ {
	if t.args == nil {
		return t
	}
	args := slices.Clone(t.args)
	for i, a := range args {
		if args[i] = a.closed(); a == tOpen {
			args[i] = tObject
		}
	}
	return t.class.of(args...)
}

func (c *compiler) ifStatement(s *syntax.If) action {
	cond := c.condition(s.If)
	c.assigned = cond.ifTrue
	then, otherwise := c.statement(s.Then), action(nothing)
	after := jump{taken: c.reachable, assigned: c.assigned}
	if c.reachable, c.assigned = true, cond.ifFalse; s.Else != nil {
		otherwise = c.statement(s.Else)
	}
	c.join(after)
	test := cond.eval
	return func(m *machine) flow {
		if test(m).n != 0 {
			return then(m)
		}
		return otherwise(m)
	}
}

func (c *compiler) loop(s *syntax.Loop, labels []string) action {
	defer c.leave(len(c.scope))
	init, while := c.sequence(s.Init), s.While
	if while == nil {
		while = &syntax.Literal{At: s.At, Kind: syntax.Word, Text: "true"}
	}
	t, before := c.enter(labels, true), c.weight
	var cond *expr
	if !s.Do {
		cond = c.condition(while)
		c.reachable, c.assigned = !cond.constant || cond.value.n != 0, cond.ifTrue
	}
	body := c.statement(s.Body)
	c.join(t.again)
	tested := c.reachable || !s.Do
	c.reachable = true
	update := c.sequence(s.Update)
	if s.Do {
		cond = c.condition(while)
	}
	c.reachable, c.assigned = tested && (!cond.constant || cond.value.n == 0), cond.ifFalse
	c.exit()
	test, untested, weight := cond.eval, s.Do, c.weight-before
	return func(m *machine) flow {
		init(m)
		for more := untested || test(m).n != 0; more; more = test(m).n != 0 {
			if f, over := t.round(m, body, weight); over {
				return f
			}
			update(m)
		}
		return normally
	}
}

// This method runs one iteration of a loop. The result "over" is true if the loop ends, and f then says how the loop statement ends.
func (t *target) round(m *machine, body action, weight int) (f flow, over bool) {
	m.step(weight)
	m.tidy()
	f = body(m)
	return t.after(f), f != normally && f != t.again.flow
}

// This method returns how the statement t ends if its body ended with f. A break that refers to t makes t end normally.
func (t *target) after(f flow) flow {
	if f == t.exit.flow {
		return normally
	}
	return f
}

func (c *compiler) forEach(s *syntax.ForEach, labels []string) action {
	defer c.leave(len(c.scope))
	in, elem := c.value(s.In), tObject
	switch of := in.t.as(cIterable); {
	case in.t.kind == kArray:
		elem = in.t.elem
	case of == nil:
		failAt(s.In, "Can only iterate over an array or an instance of java.lang.Iterable")
	case of.args != nil:
		elem = of.args[0].upper()
	}
	declared := elem
	if s.Var.Type.Name != "var" {
		declared = c.typeOf(s.Var.Type)
	}
	v, source := c.declare(s, s.Var.Name, declared), c.slot(s)
	slot := v.slot
	item := &expr{t: elem, eval: func(m *machine) value { return m.slots[slot] }}
	if !assignable(item, declared, true) {
		failAt(s, "Type mismatch: cannot convert from element type %s to %s", elem, declared)
	}
	converted := c.convert(checked(item), declared).eval
	t, before, assigned := c.enter(labels, true), c.weight, c.assigned
	v.final, c.assigned = s.Var.Final, assigned.with(slot)
	body := c.statement(s.Body)
	c.reachable, c.assigned = true, assigned
	c.exit()
	weight := c.weight - before + 2
	return func(m *machine) flow {
		// The array or collection is kept in a slot, so that the measurement of live memory finds it.
		m.slots[source] = in.eval(m)
		next := m.elements(m.slots[source].o)
		for x, ok := next(); ok; x, ok = next() {
			m.slots[slot] = x
			m.slots[slot] = converted(m)
			if f, over := t.round(m, body, weight); over {
				return f
			}
		}
		return normally
	}
}

// elements returns the elements of an array or a collection one by one.
func (m *machine) elements(o object) func() (value, bool) {
	if a, ok := o.(*array); ok {
		i := -1
		return func() (value, bool) {
			if i++; i == a.len() {
				return value{}, false
			}
			return a.get(i), true
		}
	}
	it := as[collection](o).iterate()
	return func() (value, bool) {
		if !it.hasNext() {
			return value{}, false
		}
		return value{o: it.next(m)}, true
	}
}

func (c *compiler) switchStatement(s *syntax.Switch) action {
	defer c.leave(len(c.scope))
	on := c.value(s.On)
	k := on.t.unboxed()
	if !k.isIntegral() || k == kLong {
		// This also refuses a switch on a String. That is valid Java, but Cassandra refuses it too.
		failAt(s.On, "Cannot switch on a value of type %s. Only convertible int values are permitted", on.t)
	}
	selector, t, assigned := c.convert(on, tInt).eval, c.enter(nil, false), c.assigned
	var actions []action
	starts, otherwise := map[int64]int{}, -1
	for _, x := range s.List {
		label, ok := x.(*syntax.Case)
		if !ok {
			actions = append(actions, c.statement(x))
			continue
		}
		if c.join(jump{taken: true, assigned: assigned}); label.Value == nil {
			if otherwise >= 0 {
				failAt(label, "The default case is already defined")
			}
			otherwise = len(actions)
			continue
		}
		e := c.value(label.Value)
		if c.assign(label, e, on.t); !e.constant {
			failAt(label, "case expressions must be constant expressions")
		}
		if _, again := starts[e.value.n]; again {
			failAt(label, "Duplicate case")
		}
		starts[e.value.n] = len(actions)
	}
	if otherwise < 0 {
		otherwise = len(actions)
		c.join(jump{taken: true, assigned: assigned})
	}
	c.exit()
	return func(m *machine) flow {
		start, ok := starts[selector(m).n]
		if !ok {
			start = otherwise
		}
		return t.after(m.runAll(actions[start:]))
	}
}

func (c *compiler) labeled(s *syntax.Labeled, labels []string) action {
	if slices.ContainsFunc(c.targets, func(t *target) bool { return slices.Contains(t.labels, s.Label) }) {
		failAt(s, "Duplicate label %s", s.Label)
	}
	t := c.enter([]string{s.Label}, false)
	t.labeledOnly = true
	body := c.statement(s.Body, append(labels, s.Label)...)
	c.exit()
	return func(m *machine) flow { return t.after(body(m)) }
}

func (c *compiler) jump(s *syntax.Jump) action {
	for _, t := range slices.Backward(c.targets) {
		if s.Continue && !t.loop || s.Label == "" && t.labeledOnly || s.Label != "" && !slices.Contains(t.labels, s.Label) {
			continue
		}
		j := &t.exit
		if s.Continue {
			j = &t.again
		}
		j.taken, j.assigned = true, j.assigned.and(c.assigned)
		c.stop()
		f := j.flow
		return func(*machine) flow { return f }
	}
	switch {
	case s.Label != "":
		failAt(s, "The label %s is missing", s.Label)
	case s.Continue:
		failAt(s, "continue cannot be used outside of a loop")
	}
	failAt(s, "break cannot be used outside of a loop or a switch")
	return nil
}
