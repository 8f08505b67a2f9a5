package java

import "fmt"

var (
	cThrowable        = declare("java.lang.Throwable")
	cError            = declare("java.lang.Error : Throwable")
	cException        = declare("java.lang.Exception : Throwable")
	cRuntimeException = declare("java.lang.RuntimeException : Exception")
	cArithmetic       = declare("java.lang.ArithmeticException : RuntimeException")
	cArrayStore       = declare("java.lang.ArrayStoreException : RuntimeException")
	cClassCast        = declare("java.lang.ClassCastException : RuntimeException")
	cIllegalArgument  = declare("java.lang.IllegalArgumentException : RuntimeException")
	cIllegalState     = declare("java.lang.IllegalStateException : RuntimeException")
	cIndex            = declare("java.lang.IndexOutOfBoundsException : RuntimeException")
	cArrayIndex       = declare("java.lang.ArrayIndexOutOfBoundsException : IndexOutOfBoundsException")
	cStringIndex      = declare("java.lang.StringIndexOutOfBoundsException : IndexOutOfBoundsException")
	cNegativeSize     = declare("java.lang.NegativeArraySizeException : RuntimeException")
	cNullPointer      = declare("java.lang.NullPointerException : RuntimeException")
	cNumberFormat     = declare("java.lang.NumberFormatException : IllegalArgumentException")
	cUnsupported      = declare("java.lang.UnsupportedOperationException : RuntimeException")
	cConcurrent       = declare("java.util.ConcurrentModificationException : RuntimeException")
	cNoSuchElement    = declare("java.util.NoSuchElementException : RuntimeException")
	cParse            = declare("java.text.ParseException : Exception")
)

// throwable is an exception.
type throwable struct {
	of      *class
	message object // a text or null
	cause   object
}

func throw(c *class, message string) {
	t := &throwable{of: c}
	if message != "" {
		t.message = &str{encodeUnits(message)}
	}
	panic(t)
}

func throwf(c *class, format string, args ...any) { throw(c, fmt.Sprintf(format, args...)) }

// checkIndex returns i if 0 <= i < length. Otherwise it throws an exception of class c.
func checkIndex(c *class, i, length int) int {
	if i < 0 || i >= length {
		throwf(c, "Index %d out of bounds for length %d", i, length)
	}
	return i
}

// checkRange throws unless 0 <= from <= to <= length.
func checkRange(c *class, from, to, length int) {
	if from < 0 || from > to || to > length {
		throwf(c, "begin %d, end %d, length %d", from, to, length)
	}
}

func (t *throwable) class() *class { return t.of }

func (t *throwable) held(visit func(object)) int {
	visit(t.message)
	visit(t.cause)
	return 0
}

func (t *throwable) text(m *machine) units {
	if t.message == nil {
		return ascii(t.of.name)
	}
	return m.concat(ascii(t.of.name+": "), t.message.(*str).u)
}

// maxMessage is how much of an exception's message reaches the client.
const maxMessage = 8 << 10

func (t *throwable) String() string {
	if s, ok := t.message.(*str); ok {
		return t.of.name + ": " + s.u[:min(len(s.u), maxMessage)].String()
	}
	return t.of.name
}

func defineThrowables() {
	cThrowable.def("String getMessage(); String getLocalizedMessage()", func(_ *machine, a args) value { return ref(a[0].o.(*throwable).message) })
	cThrowable.def("Throwable getCause()", func(_ *machine, a args) value { return ref(a[0].o.(*throwable).cause) })
	cThrowable.def("Class<?> getClass()", func(m *machine, a args) value { m.alloc(objectBytes); return ref(&classObject{a[0].o.class().raw}) })
	// printStackTrace does nothing, because a user function has no output stream.
	cThrowable.def("void printStackTrace()", func(*machine, args) value { return value{} })
	for _, c := range []*class{
		cThrowable, cError, cException, cRuntimeException, cIllegalArgument, cIllegalState, cUnsupported,
	} {
		c.def("new(String, Throwable)", func(m *machine, a args) value { return m.newThrowable(c, a[0].o, a[1].o) })
		c.def("new(Throwable)", func(m *machine, a args) value {
			if a[0].o == nil {
				return m.newThrowable(c, nil, nil)
			}
			return m.newThrowable(c, m.join(m.toText(a[0].o)).o, a[0].o)
		})
	}
	for _, c := range classes {
		if c.extends(cError) || c == cThrowable || c.extends(cException) && c != cParse && c.imported() && !c.extends(cIllegalFormat) {
			c.def("new()", func(m *machine, _ args) value { return m.newThrowable(c, nil, nil) })
			c.def("new(String)", func(m *machine, a args) value { return m.newThrowable(c, a[0].o, nil) })
		}
	}
}

func (m *machine) newThrowable(c *class, message, cause object) value {
	m.alloc(objectBytes)
	return ref(&throwable{c, message, cause})
}
