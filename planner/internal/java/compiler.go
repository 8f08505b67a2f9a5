package java

import (
	"math/big"
	"slices"

	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

// maxSlots bounds the variables of a body.
const maxSlots = 4096

// compiler checks a body and makes its closures, in one pass. A fault is a panic with a *syntax.Error.
type compiler struct {
	p       *Program
	visible map[string]*variable
	scope   []string // the names in visible, oldest first
	texts   map[string]*str
	scratch *machine // computes constants

	// The flow at the point that is being compiled. Source: JLS 14.21 and 16.
	reachable bool
	assigned  varSet
	targets   []*target // of break and continue, outermost first
	thrown    []thrown  // checked exceptions since the innermost try began
	// weight counts expressions. A loop takes as many steps for each round as it has of them.
	weight int
}

type variable struct {
	t     *typ
	slot  int
	final bool
	// constant is set for a final variable with a constant initializer.
	constant *expr
	// caught marks the parameter of a catch. Throwing it again throws only rethrows.
	caught   bool
	rethrows []*class
}

type thrown struct {
	class *class
	at    syntax.Node
}

// varSet is an immutable set of slots.
type varSet struct{ bits *big.Int }

// everything is what counts as assigned at a point that is never reached.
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

// slot returns a new place for a value.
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

// leave ends the scope that began when c.scope had n names.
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

// throws notes that an exception may be thrown here.
func (c *compiler) throws(at syntax.Node, class *class) {
	if class != nil && !class.extends(cRuntimeException) && !class.extends(cError) {
		c.thrown = append(c.thrown, thrown{class, at})
	}
}
