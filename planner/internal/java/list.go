package java

import "slices"

var (
	cList       = declare("interface java.util.List<E> : Collection<E>")
	cQueue      = declare("interface java.util.Queue<E> : Collection<E>")
	cDeque      = declare("interface java.util.Deque<E> : Queue<E>")
	cArrayList  = declare("java.util.ArrayList<E> : List<E>")
	cLinkedList = declare("java.util.LinkedList<E> : List<E>; Deque<E>")
)

// access says what may be done to a collection.
type access uint8

const (
	writable access = iota
	// A fixedSize collection lets its elements be replaced, but not added or removed.
	fixedSize
	// A collection with this access cannot be modified, but throws only for a call that would really change it. For example, removing a
	// key that the map does not have succeeds.
	unchanging
	readOnly
)

// list is a Java List. A view of another list, such as a sublist, has that list as its parent and holds no items itself.
type list struct {
	of     *class
	access access
	items  []object
	// This field counts how often the list's size has changed, like Java's modCount. In a sublist, it is the count of the underlying list
	// at the time when the sublist last checked that count.
	changes int
	// singleton is true for Collections.singletonList. Java lets that list be sorted, while sorting any other non-empty unmodifiable list
	// throws an exception.
	singleton bool

	parent *list
	// These two fields locate a sublist: "offset" is its start index in the parent list, and n is its length.
	offset, n int
	whole     bool // the view shows all of its parent
	// depth is the length of the chain of parents.
	depth int
}

// maxViews limits how deeply views of lists, such as sublists, can be nested.
const maxViews = 64

func (m *machine) newList(c *class, items []object) *list {
	m.alloc(2 * objectBytes)
	return &list{of: c, items: items}
}

// fixedList returns a list whose size cannot change.
func (m *machine) fixedList(a access, items []object) value {
	l := m.newList(cList, items)
	l.access = a
	return ref(l)
}

func (l *list) view(m *machine) *list {
	if l.depth == maxViews {
		panic(abort{errStack})
	}
	v := m.newList(cList, nil)
	v.access, v.parent, v.changes, v.depth = l.access, l, l.root().changes, l.depth+1
	return v
}

func (l *list) root() *list {
	for l.parent != nil {
		l = l.parent
	}
	return l
}

func (l *list) elements() []object {
	switch {
	case l.parent == nil:
		return l.items
	case l.whole:
		return l.parent.elements()
	case l.changes != l.root().changes:
		throw(cConcurrent, "")
	}
	return l.parent.elements()[l.offset : l.offset+l.n]
}

// settable returns the list's elements so that the caller can replace them. It throws if the list is unmodifiable.
func (l *list) settable() []object {
	if l.access >= unchanging {
		throw(cUnsupported, "")
	}
	return l.elements()
}

// splice replaces the elements in the range [from, to) with the given elements.
func (l *list) splice(m *machine, from, to int, by ...object) {
	l.checkWritable()
	if m.step(1 + (len(by)+l.size()-to)/8); l.parent == nil {
		l.items = slices.Replace(grow(m, l.items, len(by), refBytes), from, to, by...)
		l.changes++
		return
	}
	l.parent.splice(m, l.offset+from, l.offset+to, by...)
	l.n, l.changes = l.n+len(by)-(to-from), l.parent.changes
}

func (l *list) checkWritable() {
	if l.access != writable {
		throw(cUnsupported, "")
	}
}

func (l *list) class() *class                      { return l.of }
func (l *list) size() int                          { return len(l.elements()) }
func (l *list) text(m *machine) units              { return m.collectionText(l) }
func (l *list) hash(m *machine) int32              { return m.hashAll(l.elements()) }
func (l *list) contains(m *machine, o object) bool { return l.index(m, o) >= 0 }
func (l *list) remove(m *machine, o object) bool   { return m.removeFirst(l, o) }
func (l *list) add(m *machine, o object) bool      { l.splice(m, l.size(), l.size(), o); return true }

func (l *list) index(m *machine, o object) int {
	return slices.IndexFunc(l.elements(), func(x object) bool { return m.equal(o, x) })
}

func (l *list) equals(m *machine, o object) bool {
	other, ok := o.(*list)
	return ok && slices.EqualFunc(l.elements(), other.elements(), m.equal)
}

func (l *list) held(visit func(object)) int {
	if l.parent != nil {
		visit(l.parent)
	}
	for _, o := range l.items {
		visit(o)
	}
	return objectBytes + refBytes*cap(l.items)
}

func (l *list) iterate() *iterator {
	root := l.root()
	i, removable, changes := 0, false, root.changes
	check := func() {
		if changes != root.changes {
			throw(cConcurrent, "")
		}
	}
	return &iterator{
		of:      l,
		hasNext: func() bool { return i < l.size() || i > l.size() && l.of != cLinkedList },
		next: func(m *machine) object {
			m.step(2)
			if check(); i >= l.size() {
				throw(cNoSuchElement, "")
			}
			i, removable = i+1, true
			return l.elements()[i-1]
		},
		remove: func(m *machine) {
			if l.checkWritable(); !removable {
				throw(cIllegalState, "")
			}
			check()
			l.splice(m, i-1, i)
			i, removable, changes = i-1, false, root.changes
		},
	}
}

// This method returns the index i, or throws if i is out of range. The parameter "beyond" is 1 to also allow the position after the last
// element, and otherwise 0.
func (l *list) position(i, beyond int) int {
	if l.root().access == fixedSize && l.parent == nil {
		return checkIndex(cArrayIndex, i, l.size()+beyond)
	}
	return checkIndex(cIndex, i, l.size()+beyond)
}

func (l *list) removeAt(m *machine, i int) value {
	// Java checks first that the list is writable, except in a sublist, which checks the index first.
	if l.parent == nil || l.whole {
		l.checkWritable()
	}
	old := l.elements()[l.position(i, 0)]
	l.splice(m, i, i+1)
	return ref(old)
}

func (l *list) insert(m *machine, i int, all ...object) {
	l.checkWritable()
	l.splice(m, l.position(i, 1), i, all...)
}

// noNulls returns a copy of the given elements. It throws NullPointerException if one of them is null.
func (m *machine) noNulls(all []object) []object {
	if slices.Contains(all, nil) {
		throw(cNullPointer, "")
	}
	return append(grow(m, []object(nil), len(all), refBytes), all...)
}

func checkCapacity(a args) {
	if a.or(0, 0) < 0 {
		throwf(cIllegalArgument, "Illegal Capacity: %d", a.int(0))
	}
}

func defineLists() {
	def := func(signatures string, run func(m *machine, l *list, a args) value) {
		cList.def(signatures, func(m *machine, a args) value { return run(m, a[0].o.(*list), a) })
	}
	for c, empty := range map[*class]string{cArrayList: "new(); new(int)", cLinkedList: "new()"} {
		c.def(empty, func(m *machine, a args) value { checkCapacity(a); return ref(m.newList(c, nil)) })
		c.def("new(Collection<? extends E>)", func(m *machine, a args) value { return ref(m.newList(c, m.snapshot(a.collection(0)))) })
	}
	cList.def("static List<T> of(T...)", func(m *machine, a args) value { return m.fixedList(readOnly, m.noNulls(a.array(0).refs)) })
	def("E get(int)", func(_ *machine, l *list, a args) value { return ref(l.elements()[l.position(a.int(1), 0)]) })
	def("E set(int, E)", func(_ *machine, l *list, a args) value {
		at := &l.settable()[l.position(a.int(1), 0)]
		old := *at
		*at = a[2].o
		return ref(old)
	})
	def("void add(int, E)", func(m *machine, l *list, a args) value { l.insert(m, a.int(1), a[2].o); return value{} })
	def("boolean addAll(int, Collection<? extends E>)", func(m *machine, l *list, a args) value {
		if l.access == readOnly {
			l.checkWritable()
		}
		checkIndex(cIndex, a.int(1), l.size()+1)
		all := m.snapshot(a.collection(2))
		if len(all) > 0 {
			l.insert(m, a.int(1), all...)
		}
		return boolean(len(all) > 0)
	})
	def("E remove(int)", func(m *machine, l *list, a args) value { return l.removeAt(m, a.int(1)) })
	def("int indexOf(Object)", func(m *machine, l *list, a args) value { return integer(l.index(m, a[1].o)) })
	def("int lastIndexOf(Object)", func(m *machine, l *list, a args) value {
		i := l.size() - 1
		for i >= 0 && !m.equal(a[1].o, l.elements()[i]) {
			i--
		}
		return integer(i)
	})
	def("List<E> subList(int, int)", func(m *machine, l *list, a args) value {
		from, to := a.int(1), a.int(2)
		if from >= 0 && to <= l.size() && from > to {
			throwf(cIllegalArgument, "fromIndex(%d) > toIndex(%d)", from, to)
		}
		checkRange(cIndex, from, to, l.size())
		v := l.view(m)
		v.offset, v.n = from, to-from
		return ref(v)
	})
	sort := func(m *machine, a args) value {
		l := as[*list](a[0].o)
		if l.access != unchanging || l.size() > 0 && !l.singleton {
			m.sort(l.settable(), a.comparator(1))
		}
		// As in Java, sorting an ArrayList invalidates its iterators.
		if l.of == cArrayList {
			l.changes++
		}
		return value{}
	}
	cList.def("void sort(Comparator<? super E>)", sort)
	cCollections.def("static void sort(List<T>); static void sort(List<T>, Comparator<? super T>)", sort)
	defineDeque()
}

func defineDeque() {
	// This function returns a Java method that reads the first or the last element of a list.
	end := func(last, removes, throws bool) builtin {
		return func(m *machine, a args) value {
			l, i := a[0].o.(*list), 0
			if last {
				i = l.size() - 1
			}
			switch {
			case l.size() == 0 && throws:
				throw(cNoSuchElement, "")
			case l.size() == 0:
				return value{}
			case removes:
				return l.removeAt(m, i)
			}
			return ref(l.elements()[i])
		}
	}
	addLast := func(m *machine, a args) value { return boolean(a.collection(0).add(m, a[1].o)) }
	cQueue.def("boolean offer(E)", addLast)
	cQueue.def("E peek()", end(false, false, false))
	cQueue.def("E poll()", end(false, true, false))
	cQueue.def("E remove()", end(false, true, true))
	cDeque.def("void addLast(E)", addLast)
	cDeque.def("void addFirst(E); void push(E)", func(m *machine, a args) value { a[0].o.(*list).insert(m, 0, a[1].o); return value{} })
	cDeque.def("E pop()", end(false, true, true))
	for name, last := range map[string]bool{"First()": false, "Last()": true} {
		cDeque.def("E peek"+name, end(last, false, false))
		cDeque.def("E get"+name, end(last, false, true))
		cDeque.def("E poll"+name, end(last, true, false))
		cDeque.def("E remove"+name, end(last, true, true))
	}
}
