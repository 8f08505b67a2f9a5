package types

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
)

// dateClass is the predecessor of TimestampType, and sorts by its bytes. It keeps that order only within a composite. Cassandra's schema
// stores a column of this class as a timestamp.
const dateClass = "DateType"

// isThrift reports whether t is a LexicalUUIDType, a CompositeType or a DynamicCompositeType.
func (t *Type) isThrift() bool {
	class, _, _ := strings.Cut(strings.TrimPrefix(t.Class, marshalPackage), "(")
	return class == "LexicalUUIDType" || class == "CompositeType" || class == "DynamicCompositeType"
}

// HasThriftClass reports whether t is or contains a class that can have OwnOrder.
func (t *Type) HasThriftClass() bool {
	return t.isThrift() || slices.ContainsFunc(t.Elems, (*Type).HasThriftClass)
}

// HasOwnOrder reports whether t is or contains a type with OwnOrder.
func (t *Type) HasOwnOrder() bool {
	return t.OwnOrder || slices.ContainsFunc(t.Elems, (*Type).HasOwnOrder)
}

// compareCustom orders two values of a class without a CQL name. Neither is empty.
func (t *Type) compareCustom(a, b []byte) int {
	switch {
	case !t.OwnOrder:
		return bytes.Compare(a, b)
	case t.parts != nil:
		return t.parts.compare(a, b)
	case len(a) != 16 || len(b) != 16:
		return compareMalformed(a, b, 16)
	}
	// Both halves of a LexicalUUIDType are signed.
	return cmp.Or(compareSigned(a[:8], b[:8]), compareSigned(a[8:], b[8:]))
}

// compare orders two composites component by component. A prefix comes first. A value that ends in invalid bytes comes after those that
// have a valid component there. Source: AbstractCompositeType.compareCustom.
func (c *composite) compare(a, b []byte) int {
	for i := 0; len(a) > 0 && len(b) > 0; i++ {
		typeA, valueA, restA := c.cutComponent(a, i)
		typeB, valueB, restB := c.cutComponent(b, i)
		switch {
		case typeA == nil && typeB == nil:
			return bytes.Compare(a, b)
		case typeA == nil:
			return 1
		case typeB == nil:
			return -1
		}
		if d := typeA.compareType(typeB); d != 0 {
			return d
		}
		// The byte after a value is signed. It places the bound of a range before or after all values with its prefix.
		if d := cmp.Or(typeA.compare(valueA, valueB), cmp.Compare(int8(restA[0]), int8(restB[0]))); d != 0 {
			return d
		}
		a, b = restA[1:], restB[1:]
	}
	return cmp.Compare(len(a), len(b))
}

// cutComponent returns component i, which is at the front of v, and the bytes after its value. The type is nil if the bytes are invalid.
func (c *composite) cutComponent(v []byte, i int) (of *component, value, rest []byte) {
	of, rest = c.cutType(v, i)
	value, rest, ok := cutShort(rest)
	if !ok || len(rest) == 0 {
		return nil, nil, nil
	}
	return of, value, rest
}

// compareType orders the types of two components of dynamic composites, by the names of their classes. The result is 0 only if both types
// sort their values alike. Source: DynamicCompositeType.getComparator.
func (c *component) compareType(other *component) int {
	if c == other {
		return 0
	}
	outer := func(c *component) string {
		if c.reversed {
			return "ReversedType"
		}
		return c.class
	}
	if d := cmp.Or(strings.Compare(outer(c), outer(other)), strings.Compare(c.class, other.class)); d != 0 || c.Equal(other.Type) {
		return d
	}
	return strings.Compare(c.JavaName(), other.JavaName())
}

// compare orders two values of the component.
func (c *component) compare(a, b []byte) int {
	if c.reversed {
		a, b = b, a
	}
	if c.class == dateClass {
		return bytes.Compare(a, b)
	}
	return c.Compare(a, b)
}
