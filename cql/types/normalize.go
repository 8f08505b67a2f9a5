package types

import (
	"bytes"
	"cmp"
	"slices"
)

// Normalize validates v and returns it in the form in which it is stored. In that form, sets and maps are sorted and have no duplicates.
// That includes nested sets and maps, wherever Cassandra sorts them. If a map has several equal keys, the first key and the last value are
// kept. If v is already in stored form, it is returned unchanged.
//
// Unlike Validate, Normalize accepts null elements if v itself is a list, as Cassandra does for frozen lists. It also converts the empty
// elements of that list to null, if an empty value has no meaning for the element type.
//
// Source: Lists, Sets and Maps.Value.fromSerialized.
func (t *Type) Normalize(v []byte) ([]byte, error) {
	if v == nil {
		return nil, nil
	}
	if t.Kind != List {
		if err := t.Validate(v); err != nil {
			return nil, err
		}
		if t.IsCollection() {
			v = t.canonical(v)
		}
		return v, nil
	}
	if err := t.validateCollection(v, true, false); err != nil {
		return nil, err
	}
	return t.canonical(t.emptyToNull(v)), nil
}

// emptyToNull replaces the empty elements of a valid list by null. It does so only if an empty value has no meaning for the element type.
func (t *Type) emptyToNull(v []byte) []byte {
	if !t.Elems[0].EmptyIsNull() {
		return v
	}
	n, rest, _ := Elements(v)
	changed := false
	for r := rest; len(r) > 0 && !changed; {
		elem, tail, _ := cutValue(r)
		changed = elem != nil && len(elem) == 0
		r = tail
	}
	if !changed {
		return v
	}
	out := AppendCount(make([]byte, 0, len(v)), n)
	for len(rest) > 0 {
		elem, tail, _ := cutValue(rest)
		if len(elem) == 0 {
			elem = nil
		}
		out = AppendElement(out, elem)
		rest = tail
	}
	return out
}

// This method reports whether normalizing can change the bytes of an element of type t.
func (t *Type) rewrites() bool {
	switch t.Kind {
	case Set, Map, Boolean, Varint, Decimal, Inet, Duration:
		return true
	case List, Vector:
		return t.Elems[0].rewrites()
	}
	return false
}

// This method returns the valid value v in canonical form, which is what Cassandra gets by decoding v and encoding it again. Sets and maps
// are sorted, numbers have no padding, and IPv4 addresses take four bytes. If nothing changes, the result is v itself. Tuples and UDTs
// stay unchanged, because Cassandra does not decode their content.
func (t *Type) canonical(v []byte) []byte {
	if len(v) == 0 || !t.rewrites() {
		return v
	}
	switch t.Kind {
	case Boolean:
		if v[0] > 1 {
			return []byte{1}
		}
	case Varint:
		return trimSign(v)
	case Decimal:
		if digits := trimSign(v[4:]); len(v) > 4 && len(digits) < len(v)-4 {
			return append(v[:4:4], digits...)
		}
	case Inet:
		if len(v) == 16 && bytes.Equal(v[:12], mappedPrefix[:]) {
			return v[12:]
		}
	case Duration:
		d, _ := ParseDurationBytes(v)
		return AppendDuration(nil, d)
	case Vector:
		return t.canonicalItems(v)
	case List, Set, Map:
		return t.canonicalElements(v)
	}
	return v
}

// mappedPrefix is the prefix of an IPv4-mapped IPv6 address.
var mappedPrefix = [12]byte{10: 0xff, 11: 0xff}

// canonicalElements converts the elements of a list, set or map to their canonical form. It also sorts a set or a map.
func (t *Type) canonicalElements(v []byte) []byte {
	_, rest, _ := Elements(v)
	width := len(t.Elems)
	var elems [][]byte
	changed, ordered := false, true
	for i := 0; len(rest) > 0; i++ {
		elem, tail, _ := cutValue(rest)
		c := t.Elems[i%width].canonical(elem)
		changed = changed || !bytes.Equal(c, elem)
		if t.Kind != List && i >= width && i%width == 0 {
			ordered = ordered && t.Elems[0].Compare(elems[i-width], c) < 0
		}
		elems, rest = append(elems, c), tail
	}
	if !changed && ordered {
		return v
	}
	if !ordered {
		elems = sortEntries(t.Elems[0], elems, width)
	}
	return t.AppendCollection(make([]byte, 0, len(v)), elems)
}

// sortEntries sorts the elements of a set or the entries of a map. Pass a width of 1 for a set. Pass 2 for a map, whose keys and values
// then alternate in elems. If several keys are equal, the first key and the last value are kept.
func sortEntries(key *Type, elems [][]byte, width int) [][]byte {
	starts := make([]int, len(elems)/width)
	for i := range starts {
		starts[i] = i * width
	}
	slices.SortFunc(starts, func(a, b int) int { return cmp.Or(key.Compare(elems[a], elems[b]), a-b) })
	out := make([][]byte, 0, len(elems))
	for _, at := range starts {
		e := elems[at : at+width]
		if n := len(out) - width; n >= 0 && key.Compare(out[n], e[0]) == 0 {
			if width > 1 {
				out[n+1] = e[1]
			}
			continue
		}
		out = append(out, e...)
	}
	return out
}

// canonicalItems converts the elements of a vector.
func (t *Type) canonicalItems(v []byte) []byte {
	var out []byte
	for rest := v; len(rest) > 0; {
		item, tail, ok := t.NextItem(rest)
		if !ok {
			break
		}
		out = t.AppendItem(out, t.Elems[0].canonical(item))
		rest = tail
	}
	if bytes.Equal(out, v) {
		return v
	}
	return out
}
