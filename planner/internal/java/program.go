// Package java runs user functions that are written in Java. Compile checks a body as Java's compiler does and turns it
// into closures. A body can reach only its arguments and the library in this package, and every step and allocation is
// counted. docs/functions.md lists the subset. Main types: Program, Fold and Host.
//
// Source: The Java Language Specification, org.apache.cassandra.cql3.functions.JavaBasedUDFunction.
package java

import (
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql/ram"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

// Signature is all that a body sees of its function.
type Signature struct {
	Keyspace string
	Names    []string
	Args     []*types.Type
	Returns  *types.Type
	// CalledOnNull makes numbers and booleans boxes. Without it they are primitives, and a null argument gives null.
	CalledOnNull bool
	// Types holds the user types of the keyspace by name.
	Types map[string]*types.Type
}

// Program is a compiled body. It is immutable and safe for concurrent use.
type Program struct {
	Signature
	params []*typ
	result *typ
	slots  int
	weight int // the steps of its statements without loops
	body   action
}

// Host is what a call needs from its request. The zero value sets no limit on time. For one goroutine.
type Host struct {
	// Memory is the request's tab, or nil.
	Memory *ram.Tab
	// Limit is how long a call may run, without its pauses. With them it may take twice as long.
	Limit time.Duration
	// Pause, if set, is called every few hundred microseconds of a long call, with the time that it has run. Its error
	// ends the call.
	Pause func(ran time.Duration) error

	// steps counts the steps since the last pause, so that many short calls pause too.
	steps int
}

// Exception is an exception or error that a body did not catch, as Java prints it.
type Exception struct{ Text string }

func (e *Exception) Error() string { return e.Text }

// ErrTimeout is returned when a call exceeds Host.Limit.
var ErrTimeout = errors.New("the function ran too long")

// Compile checks and compiles a body. The error is a *syntax.Error.
func Compile(s Signature, body string) (p *Program, err error) {
	tree, err := syntax.Parse(strings.ReplaceAll(body, "com.datastax.driver.core.", driver))
	if err != nil {
		return nil, err
	}
	defer syntax.Recover(&err)
	loadLibrary()
	return newCompiler(s).program(tree), nil
}

var machines = sync.Pool{New: func() any { return new(machine) }}

// Call runs the function on valid encoded arguments. The error is an *Exception, ErrTimeout, or one of the host. Sets
// and maps in the result are in Java's order.
func (p *Program) Call(h *Host, args [][]byte) (result []byte, err error) {
	if !p.takes(args, 0) {
		return nil, nil
	}
	m := machines.Get().(*machine)
	defer machines.Put(m)
	defer m.release()
	m.begin(h, p)
	defer m.end(&err)
	m.load(args, 0)
	return m.encode(p.Returns, m.run()), nil
}

// takes reports whether p is called with these arguments, of which the first has the given position.
func (p *Program) takes(args [][]byte, first int) bool {
	if !p.CalledOnNull {
		for i, v := range args {
			if isNull(p.Args[first+i], v) {
				return false
			}
		}
	}
	return true
}

// Fold computes an aggregate. Its state stays a Java object between rows, as in Cassandra. For one goroutine.
// Source: org.apache.cassandra.cql3.functions.UDAggregate.
type Fold struct {
	m       machine
	step    *Program
	initial []byte
	state   object
	begun   bool
}

// NewFold starts an aggregation with a state function and the encoded first state.
func NewFold(step *Program, initial []byte) *Fold { return &Fold{step: step, initial: initial} }

// enter prepares a call of p, whose first argument is the state. It reports whether p takes that state.
func (f *Fold) enter(h *Host, p *Program) bool {
	f.m.begin(h, p)
	if !f.begun {
		f.state, f.begun = f.m.decode(f.step.Returns, f.initial), true
	}
	if f.state == nil && !p.CalledOnNull {
		return false
	}
	f.m.pass(0, f.state)
	f.m.tidy()
	return true
}

// Add passes a row to the state function. It returns the same errors as Call.
func (f *Fold) Add(h *Host, args [][]byte) (err error) {
	if !f.step.takes(args, 1) {
		return nil
	}
	defer f.m.end(&err)
	if f.enter(h, f.step) {
		f.m.load(args, 1)
		f.state = f.m.run()
	}
	return nil
}

// Result ends the aggregation and gives its memory back. final may be nil.
func (f *Fold) Result(h *Host, final *Program) (result []byte, err error) {
	defer f.m.release()
	defer f.m.end(&err)
	switch {
	case final == nil:
		f.enter(h, f.step)
		return f.m.encode(f.step.Returns, f.state), nil
	case f.enter(h, final):
		return f.m.encode(final.Returns, f.m.run()), nil
	}
	return nil, nil
}
