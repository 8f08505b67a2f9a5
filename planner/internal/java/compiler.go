package java

import (
	"math/big"
	"slices"

	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

// maxSlots limits the number of variables in a user function.
const maxSlots = 4096

// compiler type-checks the body of a user function and turns it into Go closures, in one pass. It reports a compile error by panicking
// with a *syntax.Error.
type compiler struct {
	p       *Program
	visible map[string]*variable
	// scope lists the names of the visible variables in the order of their declaration.
	scope []string
	texts map[string]*str
	// scratch evaluates constant expressions at compile time.
	scratch *machine

	// The flag "reachable" is true if execution can reach the point in the code that is being compiled. The field "assigned" holds the
	// variables that are definitely assigned at that point. Source: JLS 14.21 and 16.
	reachable bool
	assigned  varSet
	// targets holds the enclosing statements that a break or continue can refer to, outermost first.
	targets []*target
	// This field lists the checked exceptions that the code may throw, from the start of the innermost try block up to the current point.
	thrown []thrown
	// weight counts the compiled expressions. Each iteration of a loop is charged one interpreter step for each expression in the loop.
	weight int
}

type variable struct {
	t     *typ
	slot  int
	final bool
	// constant is set for a final variable with a constant initializer.
	constant *expr
	// This flag is true for the parameter of a catch clause. If the code rethrows that parameter, only the checked exceptions listed in
	// variable.rethrows can be thrown.
	caught   bool
	rethrows []*class
}

type thrown struct {
	class *class
	at    syntax.Node
}

// varSet is an immutable set of variables, each identified by the number of its slot.
type varSet struct{ bits *big.Int }

// This is the set of all variables. At an unreachable point, every variable counts as assigned.
var everything = varSet{big.NewInt(-1)}

func (s varSet) has(slot int) bool    { return s.bits.Bit(slot) == 1 }
func (s varSet) with(slot int) varSet { return varSet{new(big.Int).SetBit(s.bits, slot, 1)} }
func (s varSet) without(slot int) varSet {
	return varSet{new(big.Int).SetBit(s.bits, slot, 0)}
}
func (s varSet) and(t varSet) varSet { return varSet{new(big.Int).And(s.bits, t.bits)} }
func (s varSet) or(t varSet) varSet  { return varSet{new(big.Int).Or(s.bits, t.bits)} }

func newCompiler(s Signature) *compiler {
	s.Args, s.Returns = slices.Clone(s.Args), passedAs(s.Returns)
	for i, t := range s.Args {
		s.Args[i] = passedAs(t)
	}
	c := &compiler{
		p: &Program{Signature: s}, visible: map[string]*variable{}, texts: map[string]*str{}, scratch: new(machine),
		reachable: true, assigned: varSet{new(big.Int)},
	}
	c.scratch.begin(&Host{}, c.p)
	return c
}

func (c *compiler) program(body *syntax.Block) *Program {
	p := c.p
	declared := func(t *typ) *typ {
		if k := t.unboxed(); k != kVoid && !p.CalledOnNull {
			return primitives[k]
		}
		return t.bounded(body)
	}
	for i, name := range p.Names {
		if !syntax.IsIdentifier(name) {
			failAt(body, `Syntax error on token "%s", invalid VariableDeclaratorId`, name)
		}
		v := c.declare(body, name, declared(javaType(p.Args[i])))
		p.params, c.assigned = append(p.params, v.t), c.assigned.with(v.slot)
	}
	p.result = declared(javaType(p.Returns))
	p.body = c.statement(body)
	p.weight = c.weight
	if c.reachable {
		failAt(body, "This method must return a result of type %s", p.result)
	}
	for _, x := range c.thrown {
		failAt(x.at, "Unhandled exception type %s", x.class.simple)
	}
	return p
}

// slot reserves room for one more variable or temporary value, and returns its index in machine.slots.
func (c *compiler) slot(at syntax.Node) int {
	if c.p.slots++; c.p.slots > maxSlots {
		missingAt(at, "The body has more than %d variables", maxSlots)
	}
	return c.p.slots - 1
}

func (c *compiler) declare(at syntax.Node, name string, t *typ) *variable {
	if c.visible[name] != nil {
		failAt(at, "Duplicate local variable %s", name)
	}
	v := &variable{t: t, slot: c.slot(at)}
	c.visible[name], c.scope, c.assigned = v, append(c.scope, name), c.assigned.without(v.slot)
	return v
}

// leave ends a scope and hides its variables. n is the length that c.scope had when the scope began.
func (c *compiler) leave(n int) {
	for _, name := range c.scope[n:] {
		delete(c.visible, name)
	}
	c.scope = c.scope[:n]
}

func (c *compiler) typeOf(w *syntax.Type) *typ { return resolveType(w, namedType) }

func namedType(name string) *typ {
	if c := named[name]; c != nil {
		return c.raw
	}
	return nil
}

// This method records that the code being compiled may throw an exception of the given class. Unchecked exceptions are not recorded.
func (c *compiler) throws(at syntax.Node, class *class) {
	if class != nil && !class.extends(cRuntimeException) && !class.extends(cError) {
		c.thrown = append(c.thrown, thrown{class, at})
	}
}
