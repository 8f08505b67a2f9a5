package function

import (
	"errors"
	"fmt"
	"sync"
	"time"
	"weak"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner/internal/java"
	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

// UserSettings holds the settings user_defined_functions_enabled, _warn_timeout and _fail_timeout. A timeout of zero means no limit.
type UserSettings struct {
	Enabled              bool
	WarnAfter, FailAfter time.Duration
}

// Request is the request in which user functions are called.
type Request interface {
	// Pause is called regularly during a long function call, and may let other work run first. The parameter "ran" is the time that the
	// function call has taken so far. If Pause returns an error, the function call is aborted.
	Pause(ran time.Duration) error
	// Resume says that a call which has paused is over.
	Resume()
	Warn(text string)
}

// Calls runs the user functions of one request. It is not safe for concurrent use.
type Calls struct {
	settings UserSettings
	request  Request
	host     java.Host
	current  *schema.Function
	paused   bool
	warned   map[*schema.Function]bool
	programs map[*User]*java.Program
}

// NewCalls begins the calls of a request.
func NewCalls(s UserSettings, r Request, memory *ram.Tab) *Calls {
	c := &Calls{settings: s, request: r, warned: map[*schema.Function]bool{}, programs: map[*User]*java.Program{}}
	c.host = java.Host{Memory: memory, Limit: s.FailAfter, Pause: c.pause}
	return c
}

func (c *Calls) pause(ran time.Duration) error {
	if after := c.settings.WarnAfter; after > 0 && ran > after && !c.warned[c.current] {
		c.warned[c.current] = true
		c.request.Warn(ranLonger(c.current, after))
	}
	c.paused = true
	return c.request.Pause(ran)
}

func ranLonger(f *schema.Function, than time.Duration) string {
	return fmt.Sprintf("User defined function %s ran longer than %dms", f.Declaration(), than.Milliseconds())
}

// begin prepares a call of f, and returns its program.
func (c *Calls) begin(f *User) (*java.Program, error) {
	if c == nil || !c.settings.Enabled {
		return nil, schema.ErrFunctionsDisabled
	}
	c.current = f.Function
	if p := c.programs[f]; p != nil {
		return p, nil
	}
	if err := c.host.Memory.Take(compiledBytes * len(f.Body)); err != nil {
		return nil, err
	}
	if len(f.Body) > longBody {
		if err := c.end(c.pause(0)); err != nil {
			return nil, err
		}
	}
	p, err := f.compiled()
	if err != nil {
		return nil, cql.Invalidf("Function '%s' exists but hasn't been loaded successfully for the following reason: %v. Please see the server log for details",
			f.Declaration(), err)
	}
	c.programs[f] = p
	return p, nil
}

// end finishes a call of a user function, and converts the call's error to an error for the client.
func (c *Calls) end(err error) error {
	if c.paused {
		c.paused = false
		c.request.Resume()
	}
	if err == nil {
		return nil
	}
	f := c.current
	if errors.Is(err, java.ErrTimeout) {
		err = &java.Exception{Text: "java.util.concurrent.TimeoutException: " + ranLonger(f, c.settings.FailAfter)}
	}
	if x, ok := errors.AsType[*java.Exception](err); ok {
		return cql.FunctionError(f.Keyspace, f.Name, f.ArgTypes(), x.Text)
	}
	return err
}

// User is a user function or aggregate that is ready to run.
type User struct {
	*schema.Function
	// State and Final are the functions of an aggregate. Final may be nil.
	State, Final *User
	compile      func() (*java.Program, error)

	mu sync.Mutex // guards program, and lets one request compile at a time
	// This field is the compiled body, which takes about 40 bytes for each byte of source. Because of that size, the body is held through
	// a weak pointer. The body stays in memory only while requests use it, and its size is charged to the memory accounts of those
	// requests.
	program weak.Pointer[java.Program]
}

// compiledBytes is how many bytes of memory a compiled program takes for each byte of its source.
const compiledBytes = 40

// Compiling a body of more than longBody bytes counts as a long call.
const longBody = 2 << 10

// compiled returns the program of a scalar function.
func (f *User) compiled() (p *java.Program, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if p = f.program.Value(); p == nil {
		p, err = f.compile()
		f.program = weak.Make(p)
	}
	return p, err
}

// compile compiles the body of a function. It returns an error for the client if the body is invalid, or uses more than the supported
// subset of Java.
func compile(k *schema.Keyspace, f *schema.Function) (*java.Program, error) {
	p, err := java.Compile(java.Signature{
		Keyspace: k.Name, Names: f.ArgNames, Args: f.Args, Returns: f.Returns, CalledOnNull: f.CalledOnNull, Types: k.Types,
	}, f.Body)
	switch e, ok := errors.AsType[*syntax.Error](err); {
	case !ok:
		return p, err
	case e.Unsupported:
		return nil, cql.Invalidf("Java source compilation failed:\n%v\nHelenus runs a subset of Java, which docs/functions.md lists.\n", e)
	}
	return nil, cql.Invalidf("Java source compilation failed:\n%v\n", err)
}

// CheckBody returns the error for a scalar function whose body cannot be compiled.
func CheckBody(k *schema.Keyspace, f *schema.Function) error {
	_, err := compile(k, f)
	return err
}

// Users returns the user-defined functions and aggregates with the given name in the keyspace k, which may be nil.
func Users(k *schema.Keyspace, name string) (all []*Function) {
	return sliceutil.Append(nil, k.Overloads(name), func(f *schema.Function) *Function {
		return &Function{Name: f.Name, Args: f.Args, Return: f.Returns, User: load(k, f)}
	})
}

func load(k *schema.Keyspace, f *schema.Function) *User {
	switch {
	case f == nil:
		return nil
	case f.Aggregate != nil:
		state, final := k.Parts(f)
		return &User{Function: f, State: load(k, state), Final: load(k, final)}
	}
	return f.Compiled(func() any {
		// Keep only the user types. A reference to k itself would keep all its tables in memory.
		types := &schema.Keyspace{Name: k.Name, Types: k.Types}
		return &User{Function: f, compile: func() (*java.Program, error) { return compile(types, f) }}
	}).(*User)
}

// Call computes a scalar user function, and charges the result to the request's memory. Sets and maps in the result are in Java's
// iteration order, and are not sorted yet.
func (c *Calls) Call(f *User, args [][]byte) ([]byte, error) {
	p, err := c.begin(f)
	if err != nil {
		return nil, err
	}
	return c.result(p.Call(&c.host, args))
}

func (c *Calls) result(v []byte, err error) ([]byte, error) {
	if err = c.end(err); err != nil {
		return nil, err
	}
	return v, c.host.Memory.Take(cap(v))
}

// Aggregate starts an aggregation.
func (c *Calls) Aggregate(f *User) Accumulator {
	return &userAccumulator{calls: c, f: f}
}

type userAccumulator struct {
	calls *Calls
	f     *User
	fold  *java.Fold // nil before the first call
}

// begin prepares a call of the state function.
func (a *userAccumulator) begin() error {
	p, err := a.calls.begin(a.f.State)
	if err == nil && a.fold == nil {
		a.fold = java.NewFold(p, a.f.Aggregate.Initial)
	}
	return err
}

// Add implements Accumulator.
func (a *userAccumulator) Add(args [][]byte) error {
	if err := a.begin(); err != nil {
		return err
	}
	return a.calls.end(a.fold.Add(&a.calls.host, args))
}

// Result implements Accumulator.
func (a *userAccumulator) Result() ([]byte, error) {
	var final *java.Program
	err := a.begin()
	if err == nil && a.f.Final != nil {
		final, err = a.calls.begin(a.f.Final)
	}
	if err != nil {
		return nil, err
	}
	return a.calls.result(a.fold.Result(&a.calls.host, final))
}
