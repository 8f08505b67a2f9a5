package java

import "slices"

var (
	cIterable   = declare("interface java.lang.Iterable<E>")
	cIterator   = declare("interface java.util.Iterator<E>")
	cCollection = declare("interface java.util.Collection<E> : Iterable<E>")
	cComparator = declare("interface java.util.Comparator<T>")
)

// collection is a list, a set, or a view of a map.
type collection interface {
	object
	size() int
	iterate() *iterator
	contains(m *machine, o object) bool
	add(m *machine, o object) bool
	remove(m *machine, o object) bool
	// checkWritable throws if elements can be neither added nor removed.
	checkWritable()
}

// iterator is a Java Iterator. It throws if its collection is changed other than through the iterator.
type iterator struct {
	of      collection
	hasNext func() bool
	next    func(m *machine) object
	remove  func(m *machine)
}

func (*iterator) class() *class { return cIterator }

func (it *iterator) held(visit func(object)) int {
	visit(it.of)
	return 4 * objectBytes
}

// comparator is one of the few Comparators that a user function can obtain without writing a class or a lambda. A nil comparator means the
// natural order.
type comparator struct {
	reversed bool
	// This function selects the key or the value of a map entry for the comparison. If the function is nil, the objects themselves are
	// compared.
	part  func(e *entry) object
	inner *comparator
}

func (*comparator) class() *class { return cComparator }

func (c *comparator) held(visit func(object)) int {
	if c.inner != nil {
		visit(c.inner)
	}
	return 0
}

func (c *comparator) order(m *machine, a, b object) int {
	for ; c != nil; c = c.inner {
		if m.step(1); c.reversed {
			a, b = b, a
		}
		if c.part != nil {
			a, b = c.part(as[*entry](a)), c.part(as[*entry](b))
		}
	}
	return m.compare(a, b)
}

// comparator returns argument i as a Comparator, or nil if that argument is missing or null.
func (a args) comparator(i int) (c *comparator) {
	if i < len(a) {
		c, _ = a[i].o.(*comparator)
	}
	return c
}

func (m *machine) sort(all []object, c *comparator) {
	slices.SortStableFunc(all, func(a, b object) int { return c.order(m, a, b) })
}

func (a args) collection(i int) collection { return as[collection](a[i].o) }

// snapshot returns the elements of a collection in a new slice.
func (m *machine) snapshot(c collection) []object {
	all := grow(m, []object(nil), c.size(), refBytes)
	for it := c.iterate(); it.hasNext(); {
		all = append(all, it.next(m))
	}
	return all
}

func (m *machine) addAll(c collection, all []object) (changed bool) {
	for _, o := range all {
		changed = c.add(m, o) || changed
	}
	return changed
}

func (m *machine) containsAll(c, all collection) bool {
	return !slices.ContainsFunc(m.snapshot(all), func(o object) bool { return !c.contains(m, o) })
}

// removeIf removes the elements for which the given predicate returns true.
func (m *machine) removeIf(c collection, drop func(object) bool) (changed bool) {
	for it := c.iterate(); it.hasNext(); {
		if drop(it.next(m)) {
			it.remove(m)
			changed = true
		}
	}
	return changed
}

// removeFirst searches c from its start and removes the first element that equals o. It reports whether it found one.
func (m *machine) removeFirst(c collection, o object) bool {
	for it := c.iterate(); it.hasNext(); {
		if m.equal(o, it.next(m)) {
			it.remove(m)
			return true
		}
	}
	return false
}

func (m *machine) collectionText(c collection) units {
	return m.joinAll(units{'['}, units{',', ' '}, units{']'}, c)
}

func defineCollections() {
	cIterable.def("Iterator<E> iterator()", func(m *machine, a args) value { m.alloc(5 * objectBytes); return ref(a.collection(0).iterate()) })
	cIterator.def("boolean hasNext()", func(_ *machine, a args) value { return boolean(a[0].o.(*iterator).hasNext()) })
	cIterator.def("E next()", func(m *machine, a args) value { return ref(a[0].o.(*iterator).next(m)) })
	cIterator.def("void remove()", func(m *machine, a args) value { a[0].o.(*iterator).remove(m); return value{} })

	c := cCollection
	c.def("Object[] toArray(); T[] toArray(T[])", func(m *machine, a args) value {
		all, into := m.snapshot(a.collection(0)), &array{t: tObjects}
		if len(a) > 1 {
			into = a.array(1)
		}
		if into.len() < len(all) || len(a) == 1 {
			into = m.newArray(into.t, len(all))
		} else if into.len() > len(all) {
			into.refs[len(all)] = nil
		}
		for i, o := range all {
			into.store(int64(i), ref(o))
		}
		return ref(into)
	})
	c.def("int size()", func(_ *machine, a args) value { return integer(a.collection(0).size()) })
	c.def("boolean isEmpty()", func(_ *machine, a args) value { return boolean(a.collection(0).size() == 0) })
	c.def("boolean contains(Object)", func(m *machine, a args) value { return boolean(a.collection(0).contains(m, a[1].o)) })
	c.def("boolean add(E)", func(m *machine, a args) value { return boolean(a.collection(0).add(m, a[1].o)) })
	c.def("boolean remove(Object)", func(m *machine, a args) value { return boolean(a.collection(0).remove(m, a[1].o)) })
	c.def("boolean addAll(Collection<? extends E>)", func(m *machine, a args) value {
		return boolean(m.addAll(a.collection(0), m.snapshot(a.collection(1))))
	})
	c.def("boolean containsAll(Collection<?>)", func(m *machine, a args) value { return boolean(m.containsAll(a.collection(0), a.collection(1))) })
	for name, listed := range map[string]bool{"removeAll": true, "retainAll": false} {
		c.def("boolean "+name+"(Collection<?>)", func(m *machine, a args) value {
			other := a.collection(1)
			if other == a[0].o {
				other = m.newList(cArrayList, m.snapshot(other))
			}
			return boolean(m.removeIf(a.collection(0), func(o object) bool { return other.contains(m, o) == listed }))
		})
	}
	c.def("void clear()", func(m *machine, a args) value {
		if l, ok := a[0].o.(*list); ok {
			l.splice(m, 0, l.size())
		} else {
			m.removeIf(a.collection(0), func(object) bool { return true })
		}
		return value{}
	})
	defineComparators()
}

func defineComparators() {
	of := func(c comparator) builtin {
		return func(m *machine, a args) value {
			made := c
			made.inner = a.comparator(0)
			m.alloc(objectBytes)
			return ref(&made)
		}
	}
	cComparator.def("static Comparator<T> naturalOrder()", of(comparator{}))
	cComparator.def("static Comparator<T> reverseOrder(); Comparator<T> reversed()", of(comparator{reversed: true}))
	cCollections.def("static Comparator<T> reverseOrder(); static Comparator<T> reverseOrder(Comparator<T>)", of(comparator{reversed: true}))
	cEntry.def("static Comparator<Map.Entry<K,V>> comparingByKey(); static Comparator<Map.Entry<K,V>> comparingByKey(Comparator<? super K>)",
		of(comparator{part: func(e *entry) object { return e.key }}))
	cEntry.def("static Comparator<Map.Entry<K,V>> comparingByValue(); static Comparator<Map.Entry<K,V>> comparingByValue(Comparator<? super V>)",
		of(comparator{part: func(e *entry) object { return e.value }}))
}
