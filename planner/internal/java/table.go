package java

import (
	"math/bits"
	"slices"
)

// order is the order in which a table is iterated.
type order uint8

const (
	hashOrder order = iota
	insertionOrder
	keyOrder
)

// entry is a Map.Entry.
type entry struct {
	key, value object
	code       uint32 // the key's hash, with its high bits folded into the low ones
	// next is the following entry in the same bucket.
	next         *entry
	older, newer *entry
	readOnly     bool
}

// entryBytes is the size of an entry with its share of the buckets.
const entryBytes = 112

// table holds the entries of a Java map or set. User functions can observe the iteration order of a HashMap, so the buckets grow and are
// ordered as in Java. Source: java.util.HashMap, without the trees that replace long chains.
type table struct {
	order   order
	size    int
	changes int

	buckets        []*entry
	first          int // the number of buckets to begin with; 0 for the default
	oldest, newest *entry

	// sorted holds the entries of a TreeMap or TreeSet, which has no buckets.
	sorted []*entry
	by     *comparator
}

func (*table) class() *class { return cObject }

func (t *table) held(visit func(object)) int {
	for e := t.oldest; e != nil; e = e.newer {
		visit(e.key)
		visit(e.value)
	}
	if t.by != nil {
		visit(t.by)
	}
	return 2*objectBytes + entryBytes*t.size + 8*len(t.buckets)
}

// bucketsFor returns the smallest power of two that is at least n, but at most 2^30.
func bucketsFor(n int) int { return 1 << bits.Len(uint(max(min(n, 1<<30), 1)-1)) }

func (t *table) search(m *machine, key object) (int, bool) {
	as[comparer](key)
	return slices.BinarySearchFunc(t.sorted, key, func(e *entry, key object) int { return -t.by.order(m, key, e.key) })
}

func (m *machine) spread(key object) uint32 {
	h := uint32(m.hashOf(key))
	return h ^ h>>16
}

// This method searches for a key in its bucket. The result "at" is the address of the pointer to the key's entry. If the key is absent,
// "at" is the address of the nil pointer that ends the bucket. The result "before" is the number of entries that the search skipped.
func (t *table) link(m *machine, key object, code uint32) (at **entry, before int) {
	for at = &t.buckets[int(code)&(len(t.buckets)-1)]; *at != nil; at, before = &(*at).next, before+1 {
		if m.step(1); (*at).code == code && m.equal(key, (*at).key) {
			break
		}
	}
	return at, before
}

func (t *table) find(m *machine, key object) *entry {
	if t.order == keyOrder {
		if i, ok := t.search(m, key); ok {
			return t.sorted[i]
		}
	} else if t.size > 0 {
		at, _ := t.link(m, key, m.spread(key))
		return *at
	}
	return nil
}

// put returns the entry of key. If the key is absent, it adds an entry first.
func (t *table) put(m *machine, key object) (e *entry, added bool) {
	if t.order == keyOrder {
		i, ok := t.search(m, key)
		if ok {
			return t.sorted[i], false
		}
		m.step((t.size - i) / 16)
		t.sorted = slices.Insert(t.sorted, i, t.newEntry(m, key))
		return t.newest, true
	}
	if t.buckets == nil {
		t.resize(m)
	}
	code := m.spread(key)
	at, before := t.link(m, key, code)
	if *at != nil {
		return *at, false
	}
	*at = t.newEntry(m, key)
	if t.newest.code = code; before >= 8 && len(t.buckets) < 64 {
		t.resize(m)
	}
	if t.size > len(t.buckets)*3/4 {
		t.resize(m)
	}
	return t.newest, true
}

func (t *table) newEntry(m *machine, key object) *entry {
	m.alloc(entryBytes)
	e := &entry{key: key, older: t.newest}
	if t.newest == nil {
		t.oldest = e
	} else {
		t.newest.newer = e
	}
	t.newest, t.size, t.changes = e, t.size+1, t.changes+1
	return e
}

func (t *table) resize(m *machine) {
	n := 2 * len(t.buckets)
	if n == 0 {
		if n = t.first; n == 0 {
			n = 16
		}
	}
	m.alloc(8 * (n - len(t.buckets)))
	m.step(t.size)
	t.buckets = make([]*entry, n)
	for e := t.newest; e != nil; e = e.older {
		at := &t.buckets[int(e.code)&(n-1)]
		e.next, *at = *at, e
	}
}

// expect makes room for the entries of another map, as putAll does.
func (t *table) expect(m *machine, n int) {
	if t.buckets == nil && n > 0 {
		t.first = max(t.first, bucketsFor(n*4/3+1))
	}
	for t.buckets != nil && n > len(t.buckets)*3/4 {
		t.resize(m)
	}
}

func (t *table) remove(m *machine, e *entry) {
	if t.order == keyOrder {
		i := t.indexOf(m, e)
		m.step((t.size - i) / 16)
		t.sorted = slices.Delete(t.sorted, i, i+1)
	} else {
		at := &t.buckets[int(e.code)&(len(t.buckets)-1)]
		for ; *at != e; at = &(*at).next {
			m.step(1)
		}
		*at = e.next
	}
	before, after := &t.oldest, &t.newest
	if e.older != nil {
		before = &e.older.newer
	}
	if e.newer != nil {
		after = &e.newer.older
	}
	*before, *after, t.size, t.changes = e.newer, e.older, t.size-1, t.changes+1
	e.older, e.newer, e.next = nil, nil, nil
}

// indexOf returns the index of e in t.sorted. It finds e even if the key object was modified after the insertion.
func (t *table) indexOf(m *machine, e *entry) int {
	if i, ok := t.search(m, e.key); ok && t.sorted[i] == e {
		return i
	}
	m.step(t.size)
	return slices.Index(t.sorted, e)
}

// This method returns the entry that follows e in iteration order, or the first entry if e is nil. The parameter "passed" is the number of
// entries up to and including e.
func (t *table) after(m *machine, e *entry, passed int) *entry {
	switch {
	case t.order == keyOrder:
		return t.sorted[passed]
	case t.order == insertionOrder && e == nil:
		return t.oldest
	case t.order == insertionOrder:
		return e.newer
	case e != nil && e.next != nil:
		return e.next
	}
	i := 0
	if e != nil {
		i = int(e.code)&(len(t.buckets)-1) + 1
	}
	for ; t.buckets[i] == nil; i++ {
		m.step(1)
	}
	return t.buckets[i]
}

// This method returns an iterator over the entries, in Java's iteration order. The table must not change during the iteration.
func (t *table) all(m *machine) func(yield func(*entry) bool) {
	return func(yield func(*entry) bool) {
		var e *entry
		for i := range t.size {
			if e = t.after(m, e, i); !yield(e) {
				return
			}
			m.step(2)
		}
	}
}

func (*entry) class() *class           { return cEntry }
func (e *entry) hash(m *machine) int32 { return m.hashOf(e.key) ^ m.hashOf(e.value) }
func (e *entry) text(m *machine) units {
	return m.concat(m.toText(e.key), units{'='}, m.toText(e.value))
}

func (e *entry) equals(m *machine, o object) bool {
	other, ok := o.(*entry)
	return ok && m.equal(e.key, other.key) && m.equal(e.value, other.value)
}

// This method implements the interface "holder". It also visits the neighboring entries, because one entry keeps all entries of its table
// alive.
func (e *entry) held(visit func(object)) int {
	visit(e.key)
	visit(e.value)
	for _, x := range []*entry{e.older, e.newer} {
		if x != nil {
			visit(x)
		}
	}
	return entryBytes - objectBytes
}
