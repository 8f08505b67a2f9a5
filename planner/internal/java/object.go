package java

import (
	"fmt"
	"strings"
)

// object is a Java object, and nil is Java's null. Comparing two objects with Go's == gives the same result as Java's ==.
type object interface{ class() *class }

// An object implements these interfaces to override the methods of Object, or to be Comparable.
type (
	printer interface{ text(m *machine) units }
	equaler interface {
		equals(m *machine, other object) bool
		hash(m *machine) int32
	}
	comparer interface {
		compare(m *machine, other object) int
	}
)

var (
	cObject     = declare("java.lang.Object")
	cClass      = declare("final java.lang.Class<T>")
	cComparable = declare("interface java.lang.Comparable<T>")
	cObjects    = declare("final java.util.Objects")
)

// args are the arguments of a library method.
type args []value

func (a args) int(i int) int       { return int(a[i].n) }
func (a args) float(i int) float64 { return floatOf(a[i].n) }
func (a args) units(i int) units   { return as[sequence](a[i].o).units() }
func (a args) array(i int) *array  { return as[*array](a[i].o) }

// This method returns argument i as an int, or the given default if the call has no such argument.
func (a args) or(i, otherwise int) int {
	if i < len(a) {
		return a.int(i)
	}
	return otherwise
}

func integer(n int) value   { return value{n: int64(n)} }
func float(f float64) value { return value{n: bitsOf(f)} }
func ref(o object) value    { return value{o: o} }

func boolean(b bool) value {
	if b {
		return value{n: 1}
	}
	return value{}
}

// This function converts the Java object o to the Go type T, which implements the expected Java class. If o is null or has another class,
// it throws the exception that Java would throw.
func as[T any](o object) T {
	x, ok := o.(T)
	if !ok {
		wrongObject(o)
	}
	return x
}

func wrongObject(o object) {
	if o == nil {
		throw(cNullPointer, "")
	}
	throwf(cClassCast, "class %s cannot be cast to the class that is needed here", o.class().name)
}

func badCast(o object, to *typ) {
	name := to.String()
	if to.kind == kClass {
		name = to.class.name
	}
	throwf(cClassCast, "class %s cannot be cast to class %s", o.class().name, name)
}

// isInstance implements Java's instanceof. t must have no type arguments.
func isInstance(o object, t *typ) bool {
	if o == nil {
		return false
	}
	if t.kind == kClass {
		c := o.class()
		return c == t.class || c.extends(t.class)
	}
	a, ok := o.(*array)
	return ok && subtype(a.t, t, false)
}

// toText implements Java's String.valueOf for an object.
func (m *machine) toText(o object) units {
	switch x := o.(type) {
	case nil:
		return ascii("null")
	case *str:
		return x.u
	case printer:
		m.nest()
		defer m.unnest()
		return x.text(m)
	}
	return ascii(o.class().name + "@0")
}

// textOf implements Java's String.valueOf for a primitive or an object.
func (m *machine) textOf(k kind, v value) units {
	if k.isPrimitive() {
		return primitiveText(k, v.n)
	}
	return m.toText(v.o)
}

// equal implements Java's Objects.equals.
func (m *machine) equal(a, b object) bool {
	x, ok := a.(equaler)
	if m.step(1); a == b || !ok || b == nil {
		return a == b
	}
	m.nest()
	defer m.unnest()
	return x.equals(m, b)
}

// hashOf implements Java's Objects.hashCode. It returns 0 for every object whose class does not override hashCode.
func (m *machine) hashOf(o object) int32 {
	x, ok := o.(equaler)
	if m.step(1); !ok {
		return 0
	}
	m.nest()
	defer m.unnest()
	return x.hash(m)
}

// hashAll implements Java's List.hashCode.
func (m *machine) hashAll(all []object) int32 {
	h := int32(1)
	for _, o := range all {
		h = 31*h + m.hashOf(o)
	}
	return h
}

func (m *machine) compare(a, b object) int {
	m.step(4)
	return as[comparer](a).compare(m, b)
}

// hashLong implements Java's Long.hashCode.
func hashLong(n int64) int32 { return int32(n ^ n>>32) }

// classObject is the value of a class literal.
type classObject struct{ t *typ }

func (*classObject) class() *class { return cClass }

func (c *classObject) name() string {
	if c.t.kind == kClass {
		return c.t.class.name
	}
	return c.t.name
}

// This type is the result of new Object(). It takes one byte, so that every instance has its own address.
type plain struct{ _ byte }

func (*plain) class() *class { return cObject }

// enum is a constant of an enum.
type enum struct {
	of      *class
	name    string
	ordinal int
}

func (e *enum) class() *class       { return e.of }
func (e *enum) text(*machine) units { return ascii(e.name) }

// enumerate adds the constants of an enum.
func (c *class) enumerate(names string) {
	for i, name := range strings.Fields(names) {
		c.constant(name, c.raw, ref(&enum{c, name, i}))
	}
}

func defineObject() {
	toString := func(m *machine, a args) value {
		if s, ok := a[0].o.(*str); ok {
			return ref(s)
		}
		return m.join(m.toText(a[0].o))
	}
	equals := func(m *machine, a args) value { return boolean(m.equal(a[0].o, a[1].o)) }
	hashCode := func(m *machine, a args) value { return integer(int(m.hashOf(a[0].o))) }
	cObject.def("new()", func(m *machine, _ args) value { m.alloc(objectBytes); return ref(&plain{}) })
	cObject.def("String toString()", toString)
	cObject.def("boolean equals(Object)", equals)
	cObject.def("int hashCode()", hashCode)
	cClass.def("String getName()", func(m *machine, a args) value { return m.text(a[0].o.(*classObject).name()) })
	cClass.def("String getSimpleName()", func(m *machine, a args) value { return m.text(a[0].o.(*classObject).t.String()) })
	cComparable.def("int compareTo(T)", func(m *machine, a args) value { return integer(m.compare(a[0].o, a[1].o)) })
	cString.def("static String valueOf(Object)", toString)
	cObjects.def("static String toString(Object); static String toString(Object, String)", func(m *machine, a args) value {
		if a[0].o == nil && len(a) > 1 {
			return a[1]
		}
		return toString(m, a)
	})
	cObjects.def("static boolean equals(Object, Object)", equals)
	cObjects.def("static int hashCode(Object)", hashCode)
	cObjects.def("static int hash(Object...)", func(m *machine, a args) value {
		if a[0].o == nil {
			return value{}
		}
		return integer(int(m.hashAll(a.array(0).refs)))
	})
	cObjects.def("static boolean isNull(Object)", func(_ *machine, a args) value { return boolean(a[0].o == nil) })
	cObjects.def("static boolean nonNull(Object)", func(_ *machine, a args) value { return boolean(a[0].o != nil) })
	cObjects.def("static T requireNonNull(T)", func(_ *machine, a args) value { return ref(as[object](a[0].o)) })
}

// sprintf formats like fmt.Sprintf, and returns the result as a new Java String.
func (m *machine) sprintf(format string, args ...any) value {
	return m.text(fmt.Sprintf(format, args...))
}
