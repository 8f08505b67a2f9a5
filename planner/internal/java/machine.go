package java

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/ram"
)

const (
	// stepsPerPause is the number of interpreter steps between two checks of the time limit. A step is a unit of work of about 10 ns.
	stepsPerPause = 20_000
	// maxHeap limits the memory of a call or an aggregation, in bytes. The first freeHeap bytes are not charged to the request, because
	// the charge for the statement's plan already covers them.
	maxHeap, freeHeap = 64 << 20, 4 << 10
	// minGarbage is the minimum number of bytes that must be allocated before the live objects are measured again.
	minGarbage = 256 << 10
	// maxNesting bounds the recursion into objects, which may contain themselves.
	maxNesting = 2000
	// objectBytes is the size that is charged for an object without its content, and refBytes is the size of a reference.
	objectBytes, refBytes = 48, 16
)

// value is a Java value. The field o holds an object, and the field n holds a boolean or an integer. For both float and double, n holds
// the bits of a float64.
type value struct {
	n int64
	o object
}

// code is a closure that evaluates a Java expression. It throws a Java exception by panicking with a *throwable.
type code func(m *machine) value

// abort is the panic value that ends a call with an error. The Java code cannot catch it.
type abort struct{ err error }

// unsupported is the panic value of a library method whose argument, such as a pattern, is valid in Java but not supported by Helenus.
type unsupported string

// machine is the interpreter's state for one call of a user function, or for all calls of one aggregation.
type machine struct {
	host    *Host
	program *Program
	slots   []value // the variables
	stack   []value // the arguments of library methods
	result  value
	depth   int

	// steps is the work that may still be done before the next call of pause.
	steps         int
	began, resume time.Time
	ran           time.Duration

	// These three fields count memory in bytes. The field "live" is the size of the reachable objects at the last measurement. The field
	// "used" estimates the memory in use, as "live" plus all later allocations. The field "paid" is the amount that has been charged to
	// the request.
	used, live, paid int
	tab              ram.Tab
}

func (m *machine) begin(h *Host, p *Program) {
	m.host, m.program, m.steps, m.depth, m.began, m.ran = h, p, stepsPerPause-h.steps, 0, time.Time{}, 0
	m.slots = slices.Grow(m.slots[:0], p.slots)[:p.slots]
	clear(m.slots)
}

// release drops all Java objects and returns their memory to the request's budget.
func (m *machine) release() {
	if m.paid > 0 {
		m.tab.Close()
	}
	clear(m.slots)
	clear(m.stack[:cap(m.stack)])
	*m = machine{slots: m.slots[:0], stack: m.stack[:0]}
}

// This method decodes the encoded arguments into the Java function's parameters. The value args[0] goes to the parameter with the index
// "first".
func (m *machine) load(args [][]byte, first int) {
	for i, v := range args {
		t := m.program.Args[first+i]
		if k := m.program.params[first+i].kind; k.isPrimitive() {
			m.slots[first+i].n = m.decodePrimitive(t, v)
		} else {
			m.slots[first+i].o = m.decode(t, v)
		}
	}
}

// pass sets parameter i of the function to the object o, and unboxes o if the parameter is a primitive.
func (m *machine) pass(i int, o object) {
	if m.program.params[i].kind.isPrimitive() {
		m.slots[i].n = o.(*box).n
	} else {
		m.slots[i].o = o
	}
}

func (m *machine) run() object {
	m.step(m.program.weight)
	m.program.body(m)
	if k := m.program.result.kind; k.isPrimitive() {
		return m.box(k, m.result.n)
	}
	return m.result.o
}

// end finishes a call and turns a panic of the call into an error. It must be deferred.
func (m *machine) end(err *error) {
	m.host.steps = stepsPerPause - m.steps + 10
	switch r := recover().(type) {
	case nil:
	case *throwable:
		*err = &Exception{r.String()}
	case abort:
		*err = r.err
	case unsupported:
		*err = &Exception{"java.lang.UnsupportedOperationException: Helenus does not support " + string(r)}
	default:
		*err = fmt.Errorf("run a user function: %v", r)
	}
}

// step accounts for n units of work, each about 10 ns long. It calls pause after every stepsPerPause units.
func (m *machine) step(n int) {
	if m.steps -= n; m.steps < 0 {
		m.pause()
	}
}

// pause yields to other goroutines, and aborts a call that has run too long. The time limit is checked only here, so most calls never read
// the clock.
func (m *machine) pause() {
	m.steps = stepsPerPause
	now := time.Now()
	if m.began.IsZero() {
		m.began, m.resume = now, now
	}
	m.ran += now.Sub(m.resume)
	if limit := m.host.Limit; limit > 0 && (m.ran > limit || now.Sub(m.began) > 2*limit) {
		panic(abort{ErrTimeout})
	}
	if m.host.Pause != nil {
		if err := m.host.Pause(m.ran); err != nil {
			// The request has ended, for example because it timed out. If the function call has also exceeded its own time limit, report
			// ErrTimeout instead of the request's error.
			if limit := m.host.Limit; limit > 0 && time.Since(m.began) > limit {
				err = ErrTimeout
			}
			panic(abort{err})
		}
	}
	runtime.Gosched()
	m.resume = time.Now()
}

// nest counts a level of recursion. The caller defers unnest.
func (m *machine) nest() {
	if m.depth++; m.depth > maxNesting {
		panic(abort{errStack})
	}
	m.step(2)
}

func (m *machine) unnest() { m.depth-- }

var (
	errHeap  = &Exception{"java.lang.OutOfMemoryError: Java heap space"}
	errStack = &Exception{"java.lang.StackOverflowError"}
)

// alloc charges n bytes to the memory of the running user function. It must be called before those bytes are allocated.
func (m *machine) alloc(n int) {
	if m.used += n; m.used > m.paid+freeHeap {
		m.pay()
	}
	m.step(1 + n/32)
}

func (m *machine) pay() {
	if m.used > maxHeap {
		panic(abort{errHeap})
	}
	if m.paid == 0 && m.host.Memory != nil {
		m.tab = m.host.Memory.Account().Tab()
	}
	m.paid = min(m.used+m.used/8, maxHeap)
	if err := m.tab.Fit(m.paid); err != nil {
		if e, ok := errors.AsType[*cql.Error](err); ok && e.Code == cql.CodeInvalid {
			// The charge exceeds the whole memory pool, so a retry cannot succeed. Report that the function has run out of memory.
			err = errHeap
		}
		panic(abort{err})
	}
}

// tidy measures the live objects again if much has been allocated, so that garbage no longer counts against the memory limit. Call it only
// between statements, when all live objects are reachable from the variables.
func (m *machine) tidy() {
	if m.used > m.live+m.live/2+minGarbage {
		m.measure()
	}
}

// holder is an object whose size varies.
type holder interface {
	// This method calls the callback "visit" for each object that the holder refers to, and returns the holder's own size in bytes.
	held(visit func(object)) int
}

func (m *machine) measure() {
	live, seen := 0, map[holder]struct{}{}
	var waiting []holder
	visit := func(o object) {
		m.step(2)
		h, ok := o.(holder)
		if s, is := o.(*str); is && len(s.u) < objectBytes {
			live, ok = live+2*len(s.u), false
		}
		if ok {
			if _, again := seen[h]; again {
				return
			}
			seen[h], waiting = struct{}{}, append(waiting, h)
		}
		if b, is := o.(*box); o != nil && (!is || !b.shared()) {
			live += objectBytes
		}
	}
	for _, v := range m.slots {
		visit(v.o)
	}
	for len(waiting) > 0 {
		h := waiting[len(waiting)-1]
		waiting = waiting[:len(waiting)-1]
		live += h.held(visit)
	}
	// Keep the old estimate if it is lower. The new measurement can be too high, because it counts a small object once for each reference
	// to it.
	m.used = min(m.used, live)
	m.live = m.used
}
