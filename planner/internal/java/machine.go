package java

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/ram"
)

const (
	// stepsPerPause is the number of steps between two looks at the clock. A step takes about 10 ns.
	stepsPerPause = 20_000
	// maxHeap bounds the memory of a call or an aggregation. The first freeHeap bytes are already charged with the plan.
	maxHeap, freeHeap = 64 << 20, 4 << 10
	// minGarbage is how much must have been allocated before the live objects are measured again.
	minGarbage = 256 << 10
	// maxNesting bounds the recursion into objects, which may contain themselves.
	maxNesting = 2000
	// The sizes of an object without its content, and of a reference to one.
	objectBytes, refBytes = 48, 16
)

// value is a Java value. An object is in o. A boolean or an integer is in n, and so are the bits of a float64 for both
// float and double.
type value struct {
	n int64
	o object
}

// code computes an expression. An exception is a panic with a *throwable.
type code func(m *machine) value

// abort is the panic that ends a call. A body cannot catch it.
type abort struct{ err error }

// unsupported is the panic of a library method for a pattern that is valid in Java, but outside of the subset.
type unsupported string

// machine is the state of one call, or of the calls of one aggregation.
type machine struct {
	host    *Host
	program *Program
	slots   []value // the variables
	stack   []value // the arguments of library methods
	result  value
	depth   int

	steps         int // left until the next pause
	began, resume time.Time
	ran           time.Duration

	// used is the size of the objects that were live when they were last measured, and of all that were made since.
	used, live, paid int
	tab              ram.Tab
}

func (m *machine) begin(h *Host, p *Program) {
	m.host, m.program, m.steps, m.depth, m.began, m.ran = h, p, stepsPerPause-h.steps, 0, time.Time{}, 0
	m.slots = slices.Grow(m.slots[:0], p.slots)[:p.slots]
	clear(m.slots)
}

// release forgets all objects and gives their memory back.
func (m *machine) release() {
	if m.paid > 0 {
		m.tab.Close()
	}
	clear(m.slots)
	clear(m.stack[:cap(m.stack)])
	*m = machine{slots: m.slots[:0], stack: m.stack[:0]}
}

// load decodes arguments, of which the first has the given position.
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

// pass sets an argument.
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

// end, if deferred, ends a call and turns its panics into errors.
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

// step counts work.
func (m *machine) step(n int) {
	if m.steps -= n; m.steps < 0 {
		m.pause()
	}
}

// pause lets other work go first, and ends a call that has run too long. So most calls never read the clock.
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
			if limit := m.host.Limit; limit > 0 && time.Since(m.began) > limit { // this call has used up the statement's time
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

// alloc counts bytes before they are allocated.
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
			err = errHeap // the request can never have that much
		}
		panic(abort{err})
	}
}

// tidy stops counting garbage. Call it between statements, when the variables lead to all live objects.
func (m *machine) tidy() {
	if m.used > m.live+m.live/2+minGarbage {
		m.measure()
	}
}

// holder is an object whose size varies.
type holder interface {
	// held visits the objects that it refers to, and returns its own size.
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
	m.used = min(m.used, live) // a small object is counted for each reference to it
	m.live = m.used
}
