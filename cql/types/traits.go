package types

import "slices"

// FixedLen returns the length of every non-empty value of t; ok is false if lengths vary. It follows
// AbstractType.valueLengthIfFixed, which decides whether vector elements have a length prefix. Therefore tinyint,
// smallint, date and time count as variable, although their length is fixed.
func (t *Type) FixedLen() (n int, ok bool) {
	switch t.Kind {
	case Boolean:
		return 1, true
	case Int, Float:
		return 4, true
	case Bigint, Double, Timestamp:
		return 8, true
	case UUID, Timeuuid:
		return 16, true
	case Empty:
		return 0, true
	case Vector:
		n, ok = t.Elems[0].FixedLen()
		return n * t.Dim, ok
	}
	return 0, false
}

// StoredLen is like FixedLen, but for the values in an SSTable. It also knows the length of LexicalUUIDType.
func (t *Type) StoredLen() (n int, ok bool) {
	if t.Class == lexicalUUID {
		return 16, true
	}
	return t.FixedLen()
}

// AllowsEmpty reports whether t has an empty value, of length zero. Source: AbstractType.allowsEmpty.
func (t *Type) AllowsEmpty() bool {
	switch t.Kind {
	case Tinyint, Smallint, Date, Time, Duration, List, Set, Map, Vector, Empty:
		return false
	}
	return true
}

// EmptyIsNull reports whether an empty value of type t counts as null in text, casts and functions. Such a value is valid but has no
// meaning, as with an empty int. An empty string, by contrast, is a normal value. Source: AbstractType.isEmptyValueMeaningless.
func (t *Type) EmptyIsNull() bool {
	switch t.Kind {
	case Boolean, Int, Bigint, Counter, Varint, Decimal, Float, Double, Timestamp, Inet, UUID, Timeuuid:
		return true
	}
	return false
}

// IsNumeric reports whether t is a number, including counters.
func (t *Type) IsNumeric() bool { return t.IsInteger() || t.IsFloating() || t.Kind == Decimal }

// IsInteger reports whether t is an integer, including counters.
func (t *Type) IsInteger() bool {
	switch t.Kind {
	case Tinyint, Smallint, Int, Bigint, Counter, Varint:
		return true
	}
	return false
}

// IsFloating reports whether t is float or double.
func (t *Type) IsFloating() bool { return t.Kind == Float || t.Kind == Double }

// IsString reports whether t is text or ascii.
func (t *Type) IsString() bool { return t.Kind == Text || t.Kind == Ascii }

// ReferencesDuration reports whether t is or contains a duration. Values of such a type cannot be ordered. Sets and map keys are not
// searched, because they cannot contain durations. As in Cassandra, vectors are not searched either. Source:
// AbstractType.referencesDuration.
func (t *Type) ReferencesDuration() bool {
	switch t.Kind {
	case Duration:
		return true
	case Set, Vector:
		return false
	case Map:
		return t.Elems[1].ReferencesDuration()
	}
	return slices.ContainsFunc(t.Elems, (*Type).ReferencesDuration)
}

// ReferencesUserType reports whether t is or contains the user type ks.name.
func (t *Type) ReferencesUserType(ks, name string) bool {
	return t.Kind == UDT && t.Keyspace == ks && t.Name == name ||
		slices.ContainsFunc(t.Elems, func(e *Type) bool { return e.ReferencesUserType(ks, name) })
}
