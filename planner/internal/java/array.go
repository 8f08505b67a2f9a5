package java

import (
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/planner/internal/java/syntax"
)

// array is a Java array. The type of its elements decides which of the three slices holds them.
type array struct {
	// t is the array's type, without type arguments.
	t       *typ
	bytes   []byte
	numbers []int64
	refs    []object
}

var tBytes = arrayOf(primitives[kByte])

func (m *machine) newArray(t *typ, n int) *array {
	if n < 0 {
		throwf(cNegativeSize, "%d", n)
	}
	a := &array{t: t}
	switch m.alloc(2 * objectBytes); {
	case t.elem.kind == kByte:
		m.alloc(n)
		a.bytes = make([]byte, n)
	case t.elem.kind.isPrimitive():
		m.alloc(ram.Times(n, 8))
		a.numbers = make([]int64, n)
	default:
		m.alloc(ram.Times(n, refBytes))
		a.refs = make([]object, n)
	}
	return a
}

func (m *machine) byteArray(b []byte) value {
	a := m.newArray(tBytes, len(b))
	copy(a.bytes, b)
	return value{o: a}
}

func (*array) class() *class { return cObject }
func (a *array) len() int    { return len(a.bytes) + len(a.numbers) + len(a.refs) }

func (a *array) held(visit func(object)) int {
	for _, o := range a.refs {
		visit(o)
	}
	return objectBytes + len(a.bytes) + 8*len(a.numbers) + refBytes*len(a.refs)
}

func (a *array) get(i int) value {
	switch {
	case a.numbers != nil:
		return value{n: a.numbers[i]}
	case a.bytes != nil:
		return value{n: int64(int8(a.bytes[i]))}
	}
	return value{o: a.refs[i]}
}

// This method returns element i. Unlike the method "get", it throws a Java exception if i is out of range.
func (a *array) at(i int64) value { return a.get(checkIndex(cArrayIndex, int(i), a.len())) }

func (a *array) store(at int64, v value) {
	switch i := checkIndex(cArrayIndex, int(at), a.len()); {
	case a.numbers != nil:
		a.numbers[i] = v.n
	case a.bytes != nil:
		a.bytes[i] = byte(v.n)
	case v.o != nil && !isInstance(v.o, a.t.elem):
		throw(cArrayStore, v.o.class().name)
	default:
		a.refs[i] = v.o
	}
}

// copyRange returns a new array with the elements a[from:to]. Positions beyond the end of a get the zero value.
func (a *array) copyRange(m *machine, from, to int) *array {
	b := m.newArray(a.t, to-from)
	for i := from; i < min(to, a.len()); i++ {
		b.store(int64(i-from), a.get(i))
	}
	return b
}

// objects returns the elements, boxed if they are primitives.
func (a *array) objects(m *machine) []object {
	if a.refs != nil {
		return a.refs
	}
	all := m.newArray(tObjects, a.len()).refs
	for i := range all {
		all[i] = m.box(a.t.elem.kind, a.get(i).n)
	}
	return all
}

var tObjects = arrayOf(tObject)

func arrayCode(elem *typ, items []code) code {
	t := arrayOf(elem.erased())
	return func(m *machine) value {
		a := m.newArray(t, len(items))
		for i, item := range items {
			a.store(int64(i), item(m))
		}
		return value{o: a}
	}
}

func (c *compiler) arrayItems(n *syntax.Items, t *typ) *expr {
	if t.kind != kArray {
		failAt(n, "Type mismatch: cannot convert from an array to %s", t)
	}
	if !t.reifiable() {
		failAt(n, "Cannot create a generic array of %s", t.elem)
	}
	items := sliceutil.Map(n.List, func(item syntax.Node) code { return c.initializer(item, t.elem).eval })
	return &expr{t: t, eval: arrayCode(t.elem, items)}
}

func (c *compiler) newArray(n *syntax.NewArray) *expr {
	t := c.typeOf(n.Type)
	if n.Items != nil {
		return c.arrayItems(n.Items, t)
	}
	if !t.reifiable() {
		failAt(n, "Cannot create a generic array of %s", t.elem)
	}
	sizes, erased := make([]code, len(n.Sizes)), t.erased()
	for i, size := range n.Sizes {
		sizes[i] = c.initializer(size, tInt).eval
	}
	return &expr{t: t, eval: func(m *machine) value {
		lengths := sliceutil.Map(sizes, func(size code) int { return int(size(m).n) })
		for _, n := range lengths {
			if n < 0 {
				throwf(cNegativeSize, "%d", n)
			}
		}
		return value{o: m.newArrays(erased, lengths)}
	}}
}

func (m *machine) newArrays(t *typ, lengths []int) *array {
	a := m.newArray(t, lengths[0])
	if len(lengths) > 1 {
		for i := range a.refs {
			a.refs[i] = m.newArrays(t.elem, lengths[1:])
		}
	}
	return a
}
