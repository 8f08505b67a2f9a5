package types

// WithAllFields returns v with a null for each field that its user types lack, at any depth. A value lacks the fields that were added to a
// type after the value was written. It is equal to the result, but has other bytes. The value must be valid.
func (t *Type) WithAllFields(v []byte) []byte {
	if len(v) == 0 || t.FirstUserType() == nil {
		return v
	}
	var out []byte
	switch t.Kind {
	case Vector:
		for item, rest, ok := t.NextItem(v); ok; item, rest, ok = t.NextItem(rest) {
			out = t.AppendItem(out, t.Elems[0].WithAllFields(item))
		}
		return out
	case List, Set, Map:
		n, rest, _ := Elements(v)
		out, v = AppendCount(out, n), rest
	}
	count := 0
	for elem, rest, ok := cutValue(v); ok; elem, rest, ok = cutValue(rest) {
		out = AppendElement(out, t.Elems[count%len(t.Elems)].WithAllFields(elem))
		count++
	}
	for ; t.Kind == UDT && count < len(t.Elems); count++ {
		out = AppendElement(out, nil)
	}
	return out
}
