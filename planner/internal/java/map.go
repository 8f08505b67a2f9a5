package java

import (
	"slices"
	"strings"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

var (
	cMap           = declare("interface java.util.Map<K,V>")
	cEntry         = declare("interface java.util.Map.Entry<K,V>")
	cSortedMap     = declare("interface java.util.SortedMap<K,V> : Map<K,V>")
	cHashMap       = declare("java.util.HashMap<K,V> : Map<K,V>")
	cLinkedHashMap = declare("java.util.LinkedHashMap<K,V> : HashMap<K,V>")
	cTreeMap       = declare("java.util.TreeMap<K,V> : SortedMap<K,V>")
	cSet           = declare("interface java.util.Set<E> : Collection<E>")
	cSortedSet     = declare("interface java.util.SortedSet<E> : Set<E>")
	cHashSet       = declare("java.util.HashSet<E> : Set<E>")
	cLinkedHashSet = declare("java.util.LinkedHashSet<E> : HashSet<E>")
	cTreeSet       = declare("java.util.TreeSet<E> : SortedSet<E>")
)

// mapping is a Map.
type mapping struct {
	of     *class
	t      *table
	access access
}

// tableView is a Set, or the keys, values or entries of a map.
type tableView struct {
	mapping
	shows part
}

type part uint8

const (
	// ownKeys marks a standalone Set, such as a HashSet. Unlike the key set of a map, it allows adding elements.
	ownKeys part = iota
	mapKeys
	mapValues
	mapEntries
)

func (m *machine) newTable(c *class) *table {
	m.alloc(4 * objectBytes)
	switch c {
	case cHashMap, cHashSet:
		return &table{order: hashOrder}
	case cTreeMap, cTreeSet:
		return &table{order: keyOrder}
	}
	return &table{order: insertionOrder}
}

func (m *machine) newMap(c *class) *mapping   { return &mapping{of: c, t: m.newTable(c)} }
func (m *machine) newSet(c *class) *tableView { return &tableView{mapping: *m.newMap(c)} }

func (x *mapping) class() *class               { return x.of }
func (x *mapping) size() int                   { return x.t.size }
func (x *mapping) held(visit func(object)) int { visit(x.t); return 0 }

func (x *mapping) checkWritable() {
	if x.access != writable {
		throw(cUnsupported, "")
	}
}

// checkChange throws unless the map allows a change of the entry e. e is nil if the operation would change no entry.
func (x *mapping) checkChange(e *entry) {
	if e != nil || x.access != unchanging {
		x.checkWritable()
	}
}

func (x *mapping) view(m *machine, shows part) *tableView {
	m.alloc(objectBytes)
	if shows == mapValues {
		return &tableView{mapping{cCollection, x.t, x.access}, shows}
	}
	return &tableView{mapping{cSet, x.t, x.access}, shows}
}

func (x *mapping) text(m *machine) units {
	return m.joinAll(units{'{'}, units{',', ' '}, units{'}'}, x.view(m, mapEntries))
}

func (x *mapping) hash(m *machine) int32 { return x.view(m, mapEntries).hash(m) }

func (x *mapping) equals(m *machine, o object) bool {
	other, ok := o.(*mapping)
	return ok && x.view(m, mapEntries).equals(m, other.view(m, mapEntries))
}

func (x *mapping) put(m *machine, key, v object) (old object) {
	x.checkWritable()
	e, _ := x.t.put(m, key)
	old, e.value = e.value, v
	return old
}

func (x *mapping) putAll(m *machine, from *mapping) {
	x.checkChange(nil)
	x.t.expect(m, from.size())
	for e := range from.t.all(m) {
		x.put(m, e.key, e.value)
	}
}

func (v *tableView) text(m *machine) units { return m.collectionText(v) }

func (v *tableView) hash(m *machine) (h int32) {
	for it := v.iterate(); it.hasNext() && v.shows != mapValues; {
		h += m.hashOf(it.next(m))
	}
	return h
}

func (v *tableView) equals(m *machine, o object) bool {
	other, ok := o.(*tableView)
	return ok && v.shows != mapValues && other.shows != mapValues && v.size() == other.size() && m.containsAll(v, other)
}

func (v *tableView) add(m *machine, o object) bool {
	if v.checkWritable(); v.shows != ownKeys {
		throw(cUnsupported, "")
	}
	_, added := v.t.put(m, o)
	return added
}

// find returns the first entry whose key, value or key-value pair equals o, depending on which of these the view shows. It returns nil if
// there is none.
func (v *tableView) find(m *machine, o object) *entry {
	switch v.shows {
	case mapValues:
		for e := range v.t.all(m) {
			if m.equal(o, e.value) {
				return e
			}
		}
	case mapEntries:
		if wanted, ok := o.(*entry); ok {
			if e := v.t.find(m, wanted.key); e != nil && m.equal(e.value, wanted.value) {
				return e
			}
		}
	default:
		return v.t.find(m, o)
	}
	return nil
}

func (v *tableView) contains(m *machine, o object) bool { return v.find(m, o) != nil }

func (v *tableView) remove(m *machine, o object) bool {
	e := v.find(m, o)
	if v.checkChange(e); e != nil {
		v.t.remove(m, e)
	}
	return e != nil
}

func (v *tableView) iterate() *iterator {
	t := v.t
	// The variable "last" is the entry that the iterator returned most recently. If that entry is removed, "ahead" remembers its
	// successor.
	var last, ahead *entry
	passed, left, changes := 0, t.size, t.changes
	check := func() {
		if changes != t.changes {
			throw(cConcurrent, "")
		}
	}
	return &iterator{
		of:      v,
		hasNext: func() bool { return left > 0 },
		next: func(m *machine) object {
			m.step(2)
			if check(); left == 0 {
				throw(cNoSuchElement, "")
			}
			if ahead == nil {
				ahead = t.after(m, last, passed)
			}
			last, ahead, passed, left = ahead, nil, passed+1, left-1
			return v.show(m, last)
		},
		remove: func(m *machine) {
			if v.checkWritable(); last == nil {
				throw(cIllegalState, "")
			}
			if check(); left > 0 {
				ahead = t.after(m, last, passed)
			}
			t.remove(m, last)
			last, passed, changes = nil, passed-1, t.changes
		},
	}
}

func (v *tableView) show(m *machine, e *entry) object {
	switch {
	case v.shows == mapValues:
		return e.value
	case v.shows != mapEntries:
		return e.key
	case v.access != writable:
		return m.frozenEntry(e.key, e.value)
	}
	return e
}

func (m *machine) frozenEntry(key, v object) *entry {
	m.alloc(entryBytes)
	return &entry{key: key, value: v, readOnly: true}
}

func defineMaps() {
	for c, set := range map[*class]*class{cHashMap: cHashSet, cLinkedHashMap: cLinkedHashSet, cTreeMap: cTreeSet} {
		defineConstructors(c, set)
	}
	def := func(signatures string, run func(m *machine, x *mapping, a args) value) {
		cMap.def(signatures, func(m *machine, a args) value { return run(m, a[0].o.(*mapping), a) })
	}
	def("int size()", func(_ *machine, x *mapping, _ args) value { return integer(x.size()) })
	def("boolean isEmpty()", func(_ *machine, x *mapping, _ args) value { return boolean(x.size() == 0) })
	def("boolean containsKey(Object)", func(m *machine, x *mapping, a args) value { return boolean(x.t.find(m, a[1].o) != nil) })
	def("boolean containsValue(Object)", func(m *machine, x *mapping, a args) value { return boolean(x.view(m, mapValues).contains(m, a[1].o)) })
	def("V get(Object); V getOrDefault(Object, V)", func(m *machine, x *mapping, a args) value {
		if e := x.t.find(m, a[1].o); e != nil {
			return ref(e.value)
		}
		if len(a) > 2 {
			return a[2]
		}
		return value{}
	})
	def("V put(K, V)", func(m *machine, x *mapping, a args) value { return ref(x.put(m, a[1].o, a[2].o)) })
	def("V putIfAbsent(K, V)", func(m *machine, x *mapping, a args) value {
		if e := x.t.find(m, a[1].o); e != nil && e.value != nil && x.access == writable {
			return ref(e.value)
		}
		return ref(x.put(m, a[1].o, a[2].o))
	})
	def("V replace(K, V)", func(m *machine, x *mapping, a args) value {
		if x.checkWritable(); x.t.find(m, a[1].o) == nil {
			return value{}
		}
		return ref(x.put(m, a[1].o, a[2].o))
	})
	def("V remove(Object)", func(m *machine, x *mapping, a args) value {
		e := x.t.find(m, a[1].o)
		if x.checkChange(e); e == nil {
			return value{}
		}
		x.t.remove(m, e)
		return ref(e.value)
	})
	def("void putAll(Map<? extends K,? extends V>)", func(m *machine, x *mapping, a args) value { x.putAll(m, as[*mapping](a[1].o)); return value{} })
	def("void clear()", func(m *machine, x *mapping, _ args) value {
		return boolean(m.removeIf(x.view(m, mapKeys), func(object) bool { return true }))
	})
	for signature, shows := range map[string]part{"Set<K> keySet()": mapKeys, "Collection<V> values()": mapValues, "Set<Map.Entry<K,V>> entrySet()": mapEntries} {
		def(signature, func(m *machine, x *mapping, _ args) value { return ref(x.view(m, shows)) })
	}
	cEntry.def("K getKey()", func(_ *machine, a args) value { return ref(a[0].o.(*entry).key) })
	cEntry.def("V getValue()", func(_ *machine, a args) value { return ref(a[0].o.(*entry).value) })
	cEntry.def("V setValue(V)", func(_ *machine, a args) value {
		e := a[0].o.(*entry)
		old := e.value
		if e.readOnly {
			throw(cUnsupported, "")
		}
		e.value = a[1].o
		return ref(old)
	})
	defineLiterals()
	defineNavigation()
}

func defineConstructors(c, set *class) {
	empty := "new(); new(int)"
	if c == cTreeMap {
		empty = "new(); new(Comparator<? super K>)"
	}
	prepare := func(x *mapping, a args) {
		if checkCapacity(a); c == cTreeMap {
			x.t.by = a.comparator(0)
		} else if len(a) > 0 {
			x.t.first = bucketsFor(a.int(0))
		}
	}
	c.def(empty, func(m *machine, a args) value { x := m.newMap(c); prepare(x, a); return ref(x) })
	set.def(strings.Replace(empty, "K", "E", 1), func(m *machine, a args) value { x := m.newSet(set); prepare(&x.mapping, a); return ref(x) })
	c.def("new(Map<? extends K,? extends V>)", func(m *machine, a args) value {
		x := m.newMap(c)
		x.putAll(m, as[*mapping](a[0].o))
		return ref(x)
	})
	set.def("new(Collection<? extends E>)", func(m *machine, a args) value {
		x := m.newSet(set)
		x.t.first = bucketsFor(max(a.collection(0).size()*4/3+1, 16))
		m.addAll(x, m.snapshot(a.collection(0)))
		return ref(x)
	})
	if c == cTreeMap { // a copy of a sorted collection keeps its order
		c.def("new(SortedMap<K,? extends V>)", func(m *machine, a args) value {
			x, from := m.newMap(c), as[*mapping](a[0].o)
			x.t.by = from.t.by
			x.putAll(m, from)
			return ref(x)
		})
		set.def("new(SortedSet<E>)", func(m *machine, a args) value {
			x, from := m.newSet(set), as[*tableView](a[0].o)
			x.t.by = from.t.by
			m.addAll(x, m.snapshot(from))
			return ref(x)
		})
	}
}

// fixedMap returns an unmodifiable map. pairs holds keys and values alternately.
func (m *machine) fixedMap(a access, pairs []object) value {
	x := m.newMap(cMap)
	for pair := range slices.Chunk(pairs, 2) {
		x.put(m, pair[0], pair[1])
	}
	if x.access = a; 2*x.size() < len(pairs) {
		throw(cIllegalArgument, "duplicate key")
	}
	return ref(x)
}

func (m *machine) fixedSet(a access, all []object) value {
	x := m.newSet(cSet)
	m.addAll(x, all)
	if x.access = a; x.size() < len(all) {
		throw(cIllegalArgument, "duplicate element")
	}
	return ref(x)
}

func (a args) objects() []object {
	return sliceutil.Map(a, func(v value) object { return v.o })
}

func defineLiterals() {
	for n := range 6 {
		cMap.def("static Map<K,V> of("+strings.TrimSuffix(strings.Repeat("K, V, ", n), ", ")+")", func(m *machine, a args) value {
			return m.fixedMap(readOnly, m.noNulls(a.objects()))
		})
	}
	cMap.def("static Map.Entry<K,V> entry(K, V)", func(m *machine, a args) value { return ref(m.frozenEntry(as[object](a[0].o), as[object](a[1].o))) })
	cSet.def("static Set<T> of(T...)", func(m *machine, a args) value { return m.fixedSet(readOnly, m.noNulls(a.array(0).refs)) })
}

func defineNavigation() {
	tableOf := func(a args) *table {
		if v, ok := a[0].o.(*tableView); ok {
			return v.t
		}
		return a[0].o.(*mapping).t
	}
	// def adds three related methods, such as TreeSet.floor, TreeMap.floorKey and TreeMap.floorEntry. The callback "at" returns the index
	// of the entry that these methods look for.
	def := func(name, params string, at func(m *machine, t *table, a args) int) {
		find := func(m *machine, a args) *entry {
			t := tableOf(a)
			if i := at(m, t, a); i >= 0 && i < t.size {
				return t.sorted[i]
			}
			return nil
		}
		key := func(m *machine, a args) value {
			if e := find(m, a); e != nil {
				return ref(e.key)
			}
			if params == "" {
				throw(cNoSuchElement, "")
			}
			return value{}
		}
		set, sorted := cTreeSet, cTreeMap
		if params == "" {
			set, sorted = cSortedSet, cSortedMap
		}
		set.def("E "+name+"("+strings.Replace(params, "K", "E", 1)+")", key)
		sorted.def("K "+name+"Key("+params+")", key)
		cTreeMap.def("Map.Entry<K,V> "+name+"Entry("+params+")", func(m *machine, a args) value {
			if e := find(m, a); e != nil {
				return ref(m.frozenEntry(e.key, e.value))
			}
			return value{}
		})
	}
	def("first", "", func(*machine, *table, args) int { return 0 })
	def("last", "", func(_ *machine, t *table, _ args) int { return t.size - 1 })
	// Each method finds its entry by adding an offset to the position that a search for the key returns. It adds offsets[0] if the key is
	// absent, and offsets[1] if the key is present.
	for name, offsets := range map[string][2]int{"lower": {-1, -1}, "floor": {-1, 0}, "ceiling": {0, 0}, "higher": {0, 1}} {
		def(name, "K", func(m *machine, t *table, a args) int {
			if t.size == 0 {
				return -1
			}
			i, found := t.search(m, a[1].o)
			return i + offsets[boolean(found).n]
		})
	}
	for name, last := range map[string]int{"First": 0, "Last": 1} {
		poll := func(m *machine, a args) (e *entry) {
			if t := tableOf(a); t.size > 0 {
				e = t.sorted[last*(t.size-1)]
				t.remove(m, e)
			}
			return e
		}
		cTreeSet.def("E poll"+name+"()", func(m *machine, a args) value {
			if e := poll(m, a); e != nil {
				return ref(e.key)
			}
			return value{}
		})
		cTreeMap.def("Map.Entry<K,V> poll"+name+"Entry()", func(m *machine, a args) value {
			if e := poll(m, a); e != nil {
				return ref(m.frozenEntry(e.key, e.value))
			}
			return value{}
		})
	}
}
