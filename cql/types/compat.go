package types

import (
	"fmt"
	"slices"
	"strings"
)

// IsValueCompatibleWith reports whether every value of type prev is also a value of type t, with the same meaning. The two types may sort
// their values differently. If the result is true, a term of type prev can be assigned to t. Source: AbstractType.isValueCompatibleWith.
func (t *Type) IsValueCompatibleWith(prev *Type) bool {
	if t.Equal(prev) {
		return true
	}
	switch t.Kind {
	case Blob:
		return true
	case Text:
		return prev.Kind == Ascii
	case Bigint:
		return prev.Kind == Timestamp
	case Varint:
		return prev.Kind == Int || prev.Kind == Bigint || prev.Kind == Timestamp
	case Timestamp, Time:
		return prev.Kind == Bigint
	case Date:
		return prev.Kind == Int
	case UUID:
		return prev.Kind == Timeuuid
	case List, Set, Map:
		return t.collectionCompatible(prev, (*Type).IsValueCompatibleWith)
	case Tuple:
		return (prev.Kind == Tuple || prev.Kind == UDT) && fieldsCompatible(t.Elems, prev.Elems, (*Type).IsValueCompatibleWith)
	case UDT:
		return prev.Kind == UDT && t.Keyspace == prev.Keyspace && t.Frozen == prev.Frozen &&
			fieldsCompatible(t.Elems, prev.Elems, (*Type).IsCompatibleWith)
	case Vector:
		return t.IsCompatibleWith(prev)
	}
	return false
}

// IsCompatibleWith reports whether t can replace prev, with the same values and the same order. Source:
// AbstractType.isCompatibleWith.
func (t *Type) IsCompatibleWith(prev *Type) bool {
	switch t.Kind {
	case Text:
		return t.Equal(prev) || prev.Kind == Ascii
	case Blob:
		return t.Equal(prev) || prev.IsString()
	case List, Set, Map:
		return t.Equal(prev) || t.collectionCompatible(prev, (*Type).IsCompatibleWith)
	case Tuple, UDT:
		return (prev.Kind == Tuple || prev.Kind == UDT) && fieldsCompatible(t.Elems, prev.Elems, (*Type).IsCompatibleWith)
	case Vector:
		// Deviation: Cassandra wants equal types. But ALTER TYPE changes a vector of user types, whose stored values must still fit it.
		if prev.Kind == Vector && t.Dim == prev.Dim && prev.FirstUserType() != nil {
			return t.Elems[0].IsCompatibleWith(prev.Elems[0])
		}
	}
	return t.Equal(prev)
}

// collectionCompatible reports whether the collection type t can replace prev. Set elements and map keys must be compatible and also sort
// in the same order. In a frozen collection, the callback "values" checks the type of the list elements or map values. In a non-frozen
// collection, IsSerializationCompatibleWith checks that type.
func (t *Type) collectionCompatible(prev *Type, values func(t, prev *Type) bool) bool {
	if t.Kind != prev.Kind || t.Frozen != prev.Frozen {
		return false
	}
	if !t.Frozen {
		values = (*Type).IsSerializationCompatibleWith
	}
	switch t.Kind {
	case Set:
		return t.Elems[0].IsCompatibleWith(prev.Elems[0])
	case Map:
		return t.Elems[0].IsCompatibleWith(prev.Elems[0]) && values(t.Elems[1], prev.Elems[1])
	}
	return values(t.Elems[0], prev.Elems[0])
}

// fieldsCompatible compares fields pairwise. t may have more fields than prev.
func fieldsCompatible(t, prev []*Type, rule func(t, prev *Type) bool) bool {
	if len(prev) > len(t) {
		return false
	}
	for i, p := range prev {
		if !rule(t[i], p) {
			return false
		}
	}
	return true
}

// IsSerializationCompatibleWith reports whether data that were written with type prev can be read with type t. If so, a dropped column of
// type prev can be added again with type t. Source: AbstractType.isSerializationCompatibleWith.
func (t *Type) IsSerializationCompatibleWith(prev *Type) bool {
	lenT, fixedT := t.FixedLen()
	lenPrev, fixedPrev := prev.FixedLen()
	if !t.IsValueCompatibleWith(prev) || lenT != lenPrev || fixedT != fixedPrev || t.IsMultiCell() != prev.IsMultiCell() {
		return false
	}
	if t.IsCollection() {
		return t.collectionCompatible(prev, (*Type).IsSerializationCompatibleWith)
	}
	return true
}

// AssignableFrom says how well a value of the given type fits a column or parameter of type t. A frozen value can be assigned to a
// non-frozen type, but not vice versa. Source: AbstractType.testAssignment.
func (t *Type) AssignableFrom(from *Type) Assignability {
	if from.Frozen && !t.Frozen {
		t = t.Freeze()
	}
	if t.Equal(from) {
		return ExactMatch
	}
	if t.IsValueCompatibleWith(from) {
		return WeaklyAssignable
	}
	return NotAssignable
}

// CheckFields returns an error unless each user type in t begins with the fields of the user type at the same place in the source, in the
// same order. It compares only the names of the fields. A value has its fields by position, so it would otherwise change its meaning.
func (t *Type) CheckFields(source *Type) error { return t.checkFields(source, false) }

// CheckStoredFields is CheckFields for the type that a file was written with. If both user types have the same name and keyspace, a field
// that t lacks is taken to have been renamed since.
func (t *Type) CheckStoredFields(source *Type) error { return t.checkFields(source, true) }

func (t *Type) checkFields(source *Type, mayBeOlder bool) error {
	if t.Kind == UDT && source.Kind == UDT {
		mayBeRenamed := mayBeOlder && t.Keyspace == source.Keyspace && t.Name == source.Name
		for i, name := range source.Fields {
			at := slices.Index(t.Fields, name)
			renamed := mayBeRenamed && at < 0 && i < len(t.Fields)
			if at != i && !renamed {
				return fmt.Errorf("the values have the fields (%s), but the type %s.%s has (%s)", strings.Join(source.Fields, ", "),
					t.Keyspace, t.Name, strings.Join(t.Fields, ", "))
			}
		}
	}
	for i := range min(len(t.Elems), len(source.Elems)) {
		if err := t.Elems[i].checkFields(source.Elems[i], mayBeOlder); err != nil {
			return err
		}
	}
	return nil
}

// FirstUserType returns t if it is a user type, or else the first user type that it contains, or nil.
func (t *Type) FirstUserType() *Type {
	if t.Kind == UDT {
		return t
	}
	for _, e := range t.Elems {
		if u := e.FirstUserType(); u != nil {
			return u
		}
	}
	return nil
}
