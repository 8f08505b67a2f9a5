// Package immutable provides an immutable Map. An edit returns a new map, which shares all unchanged parts with the old map. So the cost
// of an edit, or of comparing two versions, depends on the size of the change and not on the size of the map.
//
// The package imports no other package of Helenus. Source: P. Bagwell, "Ideal Hash Trees", with small lists as leaves.
package immutable

import (
	"hash/maphash"
	"iter"
	"slices"
	"sort"
)

// Map is an immutable hash map. The zero Map is empty. As with Go's maps, the order of its keys is not defined.
type Map[K, V comparable] struct {
	root *node[K, V]
	len  int
}

// node is a branch if it has children, else a leaf. nil is an empty leaf.
type node[K, V comparable] struct {
	children *[fan]*node[K, V]
	entries  []entry[K, V]
}

type entry[K, V comparable] struct {
	hash  uint64
	key   K
	value V
}

const (
	// Each branch uses the next levelBits bits of the hash to choose one of its children. The constant fan is the number of children.
	levelBits = 5
	fan       = 1 << levelBits
	// maxLeaf is the number of entries above which a leaf is split into a branch. A leaf is not split once all bits of the hash are used
	// up.
	maxLeaf = 8
)

// seed is the same for all maps, so that Diff can compare any two.
var seed = maphash.MakeSeed()

// Of returns a Map with the content of a Go map. It allocates far less than a call of With for each key.
func Of[K, V comparable](content map[K]V) Map[K, V] {
	entries := make([]entry[K, V], 0, len(content))
	for key, value := range content {
		entries = append(entries, entry[K, V]{maphash.Comparable(seed, key), key, value})
	}
	return Map[K, V]{build(entries, 0), len(entries)}
}

// build returns a node with some entries, which it reorders.
func build[K, V comparable](entries []entry[K, V], shift int) *node[K, V] {
	switch {
	case len(entries) == 0:
		return nil
	case len(entries) <= maxLeaf || shift >= 64:
		return &node[K, V]{entries: slices.Clone(entries)}
	}
	child := func(e entry[K, V]) int { return int(e.hash >> shift % fan) }
	slices.SortFunc(entries, func(a, b entry[K, V]) int { return child(a) - child(b) })
	var children [fan]*node[K, V]
	for i := range children {
		end := sort.Search(len(entries), func(j int) bool { return child(entries[j]) > i })
		children[i], entries = build(entries[:end], shift+levelBits), entries[end:]
	}
	return &node[K, V]{children: &children}
}

// Len returns the number of keys.
func (m Map[K, V]) Len() int { return m.len }

// At returns the value of a key, or the zero value.
func (m Map[K, V]) At(key K) (value V) {
	if e := m.root.find(maphash.Comparable(seed, key), 0, key); e != nil {
		return e.value
	}
	return value
}

// Has reports whether m has a key.
func (m Map[K, V]) Has(key K) bool { return m.root.find(maphash.Comparable(seed, key), 0, key) != nil }

// With returns a copy of m in which the key has the given value.
func (m Map[K, V]) With(key K, value V) Map[K, V] {
	e := entry[K, V]{maphash.Comparable(seed, key), key, value}
	if m.root.find(e.hash, 0, key) == nil {
		m.len++
	}
	m.root = m.root.with(e, 0)
	return m
}

// Without returns a copy of m that lacks the given key.
func (m Map[K, V]) Without(key K) Map[K, V] {
	if e := m.root.find(maphash.Comparable(seed, key), 0, key); e != nil {
		return Map[K, V]{m.root.without(e, 0), m.len - 1}
	}
	return m
}

// All yields the keys with their values.
func (m Map[K, V]) All() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) { m.root.each(func(e *entry[K, V]) bool { return yield(e.key, e.value) }) }
}

// Keys yields the keys.
func (m Map[K, V]) Keys() iter.Seq[K] {
	return func(yield func(K) bool) { m.root.each(func(e *entry[K, V]) bool { return yield(e.key) }) }
}

// Values yields the values.
func (m Map[K, V]) Values() iter.Seq[V] {
	return func(yield func(V) bool) { m.root.each(func(e *entry[K, V]) bool { return yield(e.value) }) }
}

// Diff compares m with an older map. For each key whose value differs, it yields the old and the new value. The zero value stands for a
// missing key. The parts that the two maps share are skipped.
func (m Map[K, V]) Diff(old Map[K, V]) iter.Seq2[V, V] {
	return func(yield func(was, is V) bool) { diff(old.root, m.root, 0, yield) }
}

func (n *node[K, V]) isBranch() bool { return n != nil && n.children != nil }

// find returns the entry of a key, or nil. shift is the number of bits of the hash that the nodes above n have used.
func (n *node[K, V]) find(hash uint64, shift int, key K) *entry[K, V] {
	for rest := hash >> shift; n != nil; rest >>= levelBits {
		if n.children != nil {
			n = n.children[rest%fan]
			continue
		}
		for i := range n.entries {
			if e := &n.entries[i]; e.hash == hash && e.key == key {
				return e
			}
		}
		break
	}
	return nil
}

func (n *node[K, V]) with(e entry[K, V], shift int) *node[K, V] {
	if n.isBranch() {
		children, i := *n.children, e.hash>>shift%fan
		children[i] = children[i].with(e, shift+levelBits)
		return &node[K, V]{children: &children}
	}
	entries := append(n.except(e.key, 1), e)
	if len(entries) <= maxLeaf || shift >= 64 {
		return &node[K, V]{entries: entries}
	}
	var children [fan]*node[K, V]
	for _, x := range entries {
		i := x.hash >> shift % fan
		children[i] = children[i].with(x, shift+levelBits)
	}
	return &node[K, V]{children: &children}
}

// This method returns a copy of n without the entry e, which n must contain.
func (n *node[K, V]) without(e *entry[K, V], shift int) *node[K, V] {
	if !n.isBranch() {
		if len(n.entries) == 1 {
			return nil
		}
		return &node[K, V]{entries: n.except(e.key, 0)}
	}
	children, i := *n.children, e.hash>>shift%fan
	if children[i] = children[i].without(e, shift+levelBits); children == [fan]*node[K, V]{} {
		return nil
	}
	return &node[K, V]{children: &children}
}

// This method returns a copy of a leaf's entries without the given key. The parameter "more" is the number of further entries for which
// the copy has spare capacity.
func (n *node[K, V]) except(key K, more int) []entry[K, V] {
	if n == nil {
		return nil
	}
	entries := append(make([]entry[K, V], 0, len(n.entries)+more), n.entries...)
	return slices.DeleteFunc(entries, func(e entry[K, V]) bool { return e.key == key })
}

// This method calls f for the entries below n, and reports whether f always returned true.
func (n *node[K, V]) each(f func(*entry[K, V]) bool) bool {
	if n == nil {
		return true
	}
	if n.children != nil {
		for _, c := range n.children {
			if c != nil && !c.each(f) {
				return false
			}
		}
	}
	for i := range n.entries {
		if !f(&n.entries[i]) {
			return false
		}
	}
	return true
}

func diff[K, V comparable](old, next *node[K, V], shift int, yield func(was, is V) bool) bool {
	if old == next {
		return true
	}
	if old.isBranch() && next.isBranch() {
		for i := range fan {
			if !diff(old.children[i], next.children[i], shift+levelBits, yield) {
				return false
			}
		}
		return true
	}
	var none V
	return old.each(func(was *entry[K, V]) bool {
		if is := next.find(was.hash, shift, was.key); is != nil {
			return is.value == was.value || yield(was.value, is.value)
		}
		return yield(was.value, none)
	}) && next.each(func(is *entry[K, V]) bool {
		return old.find(is.hash, shift, is.key) != nil || yield(none, is.value)
	})
}
