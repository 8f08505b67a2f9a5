package java

import (
	"slices"
	"strings"
)

var (
	cCollections = declare("final java.util.Collections")
	cArrays      = declare("final java.util.Arrays")
)

func defineCollectionHelpers() {
	c := cCollections
	c.def("static List<T> emptyList(); static List<T> singletonList(T)", func(m *machine, a args) value {
		v := m.fixedList(unchanging, a.objects())
		v.o.(*list).singleton = true
		return v
	})
	c.def("static Set<T> emptySet(); static Set<T> singleton(T)", func(m *machine, a args) value { return m.fixedSet(unchanging, a.objects()) })
	c.def("static Map<K,V> emptyMap(); static Map<K,V> singletonMap(K, V)", func(m *machine, a args) value { return m.fixedMap(unchanging, a.objects()) })
	c.def("static List<T> nCopies(int, T)", func(m *machine, a args) value {
		checkCapacity(a)
		m.alloc(a.int(0) * refBytes)
		return m.fixedList(unchanging, slices.Repeat([]object{a[1].o}, a.int(0)))
	})
	c.def("static List<T> unmodifiableList(List<? extends T>)", func(m *machine, a args) value {
		v := as[*list](a[0].o).view(m)
		v.whole, v.access = true, readOnly
		return ref(v)
	})
	c.def("static Set<T> unmodifiableSet(Set<? extends T>)", func(m *machine, a args) value {
		of := as[*tableView](a[0].o)
		v := of.view(m, of.shows)
		v.access = readOnly
		return ref(v)
	})
	c.def("static Map<K,V> unmodifiableMap(Map<? extends K,? extends V>)", func(m *machine, a args) value {
		m.alloc(objectBytes)
		return ref(&mapping{cMap, as[*mapping](a[0].o).t, readOnly})
	})
	c.def("static boolean addAll(Collection<? super T>, T...)", func(m *machine, a args) value { return boolean(m.addAll(a.collection(0), a.array(1).refs)) })
	c.def("static void reverse(List<?>)", func(m *machine, a args) value {
		if l := as[*list](a[0].o); l.size() > 1 {
			m.step(l.size())
			slices.Reverse(l.settable())
		}
		return value{}
	})
	c.def("static void swap(List<?>, int, int)", func(_ *machine, a args) value {
		l := as[*list](a[0].o)
		i, j := l.position(a.int(1), 0), l.position(a.int(2), 0)
		all := l.settable()
		all[i], all[j] = all[j], all[i]
		return value{}
	})
	for name, sign := range map[string]int{"max": 1, "min": -1} {
		c.def("static T "+name+"(Collection<? extends T>); static T "+name+"(Collection<? extends T>, Comparator<? super T>)", func(m *machine, a args) value {
			it := a.collection(0).iterate()
			best := it.next(m)
			for it.hasNext() {
				if o := it.next(m); a.comparator(1).order(m, o, best)*sign > 0 {
					best = o
				}
			}
			return ref(best)
		})
	}
	c.def("static int frequency(Collection<?>, Object)", func(m *machine, a args) (count value) {
		for it := a.collection(0).iterate(); it.hasNext(); {
			count.n += boolean(m.equal(a[1].o, it.next(m))).n
		}
		return count
	})
	c.def("static boolean disjoint(Collection<?>, Collection<?>)", func(m *machine, a args) value {
		other := a.collection(1)
		return boolean(!slices.ContainsFunc(m.snapshot(a.collection(0)), func(o object) bool { return other.contains(m, o) }))
	})
	c.def("static int binarySearch(List<T>, T)", func(m *machine, a args) value {
		all := as[*list](a[0].o).elements()
		return binarySearch(len(all), func(i int) int { return m.compare(all[i], a[1].o) })
	})
}

// binarySearch probes the same positions as Java's binary search, so that it finds the same element among equal ones.
func binarySearch(n int, compare func(i int) int) value {
	low, high := 0, n-1
	for low <= high {
		switch middle := (low + high) / 2; min(max(compare(middle), -1), 1) {
		case -1:
			low = middle + 1
		case 1:
			high = middle - 1
		default:
			return integer(middle)
		}
	}
	return integer(-low - 1)
}

func defineArrays() {
	cArrays.def("static List<T> asList(T...)", func(m *machine, a args) value { return m.fixedList(fixedSize, a.array(0).refs) })
	cArrays.def("static void sort(T[], Comparator<? super T>)", func(m *machine, a args) value { m.sort(a.array(0).refs, a.comparator(1)); return value{} })
	for k := kBoolean; k <= kDouble; k++ {
		defineArraysOf(primitives[k].name, k)
	}
	defineArraysOf("T", kClass)
}

func defineArraysOf(name string, k kind) {
	def := func(signatures string, run builtin) { cArrays.def(strings.ReplaceAll(signatures, "$", name), run) }
	compare := func(m *machine, a, b value) int {
		if m.step(2); k == kClass {
			return m.compare(a.o, b.o)
		}
		return comparePrimitives(k, a.n, b.n)
	}
	def("static String toString($[])", func(m *machine, a args) value {
		if a[0].o == nil {
			return m.text("null")
		}
		return m.finish(m.joinAll(units{'['}, units{',', ' '}, units{']'}, a[0].o))
	})
	def("static boolean equals($[], $[])", func(m *machine, a args) value {
		return boolean(a[0].o == a[1].o || a[0].o != nil && a[1].o != nil && slices.EqualFunc(a.array(0).objects(m), a.array(1).objects(m), m.equal))
	})
	def("static int hashCode($[])", func(m *machine, a args) value {
		if a[0].o == nil {
			return value{}
		}
		return integer(int(m.hashAll(a.array(0).objects(m))))
	})
	def("static void fill($[], $)", func(m *machine, a args) value {
		for i := range int64(a.array(0).len()) {
			m.step(1)
			a.array(0).store(i, a[1])
		}
		return value{}
	})
	def("static $[] copyOf($[], int)", func(m *machine, a args) value { return ref(a.array(0).copyRange(m, 0, a.int(1))) })
	def("static $[] copyOfRange($[], int, int)", func(m *machine, a args) value {
		if a.int(1) > a.int(2) {
			throwf(cIllegalArgument, "%d > %d", a.int(1), a.int(2))
		}
		checkIndex(cArrayIndex, a.int(1), a.array(0).len()+1)
		return ref(a.array(0).copyRange(m, a.int(1), a.int(2)))
	})
	if k == kBoolean {
		return
	}
	def("static void sort($[])", func(m *machine, a args) value {
		x := a.array(0)
		m.sort(x.refs, nil)
		slices.SortFunc(x.numbers, func(a, b int64) int { return compare(m, value{n: a}, value{n: b}) })
		slices.SortFunc(x.bytes, func(a, b byte) int { m.step(1); return int(int8(a)) - int(int8(b)) })
		return value{}
	})
	def("static int binarySearch($[], $)", func(m *machine, a args) value {
		return binarySearch(a.array(0).len(), func(i int) int { return compare(m, a.array(0).get(i), a[1]) })
	})
}
