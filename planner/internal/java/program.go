// Package java runs user functions that are written in Java. Compile checks a function's body as Java's compiler does, and turns it into
// Go closures. The body can reach only its arguments and the Java library that this package implements. All its work and all its
// allocations count against limits. docs/functions.md lists the supported subset of Java. Main types: Program, Fold and Host.
//
// Source: The Java Language Specification, org.apache.cassandra.cql3.functions.JavaBasedUDFunction.
package java

import (
	"errors"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

// Signature is everything that the Java code of a user function can know about the function's declaration.
type Signature struct {
	Keyspace string
	Names    []string
	Args     []*types.Type
	Returns  *types.Type
	// CalledOnNull is true for CALLED ON NULL INPUT. Numbers and booleans are then passed as boxed objects. Otherwise they are passed as
	// primitives, and a null argument makes the result null.
	CalledOnNull bool
	// Types holds the user types of the keyspace by name.
	Types map[string]*types.Type
}

// Program is a compiled user function. It is immutable and safe for concurrent use.
type Program struct {
	Signature
	params []*typ
	result *typ
	slots  int
	// weight is the cost, in interpreter steps, of the function's statements outside of loops.
	weight int
	body   action
}

// Host gives a call of a user function the limits of the request that makes the call. The zero value sets no time limit. A Host is not
// safe for concurrent use.
type Host struct {
	// Memory is the account to which the request's memory is charged, or nil.
	Memory *ram.Tab
	// Limit is how long a call may run, not counting the time in which it yields to other work. The call's total time, including those
	// pauses, is limited to twice this duration.
	Limit time.Duration
	// Pause, if not nil, is called every few hundred microseconds during a long call, with the time that the call has run so far. If Pause
	// returns an error, the call is aborted.
	Pause func(ran time.Duration) error

	// steps is the work done since the last pause. It carries over from one call to the next, so that a series of short calls pauses too.
	steps int
}

// Exception is a Java exception or error that a user function did not catch. Text is what Java prints for it.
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

// Call runs the function on encoded arguments, which must be valid. The error is an *Exception, ErrTimeout, or an error from h.Memory or
// h.Pause. Sets and maps in the result are in Java's iteration order.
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

// This method reports whether the user function must run for these arguments. A function declared with RETURNS NULL ON NULL INPUT does not
// run if an argument is null. The value args[0] goes to the function's parameter with the index "first".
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

// Fold computes a user-defined aggregate. As in Cassandra, its state stays a Java object between rows. A Fold is not safe for concurrent
// use. Source: org.apache.cassandra.cql3.functions.UDAggregate.
type Fold struct {
	m       machine
	step    *Program
	initial []byte
	state   object
	begun   bool
}

// NewFold starts an aggregation with a state function and the encoded first state.
func NewFold(step *Program, initial []byte) *Fold { return &Fold{step: step, initial: initial} }

// This method prepares a call of p with the aggregate's state as the first argument. It returns false if the state is null and p was
// declared with RETURNS NULL ON NULL INPUT.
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

// Result ends the aggregation, releases its memory and returns its value. final is the aggregate's final function, or nil.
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
