package types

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
