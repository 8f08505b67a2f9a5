package types

import (
	"encoding/binary"
	"maps"
	"slices"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/internal/vint"
)

// errCollection is returned for a collection whose bytes end too early. Validate has its own error, which names the
// type.
var errCollection = &cql.Error{Code: cql.CodeInvalid, Message: "Not enough bytes to read a collection"}

// errTuple is returned for a tuple or UDT whose bytes end within a field.
var errTuple = &cql.Error{Code: cql.CodeInvalid, Message: "Not enough bytes to read a tuple"}

// Elements starts to decode a serialized list, set or map. It returns the number of elements (entries for a map), which is never negative,
// and the remaining bytes. The caller passes those bytes to NextElement, once per element or twice per map entry. The number is not
// checked against the length of v, so do not use it to allocate memory in advance.
func Elements(v []byte) (n int, rest []byte, err error) {
	if len(v) < 4 {
		return 0, nil, errCollection
	}
	n = int(int32(binary.BigEndian.Uint32(v)))
	return max(n, 0), v[4:], nil
}

// NextElement splits the next element off the given bytes of a collection, and returns that element and the remaining bytes. The element
// is nil for null, and empty but not nil for an empty value. It shares memory with the input.
func NextElement(rest []byte) (elem, tail []byte, err error) {
	elem, tail, ok := cutValue(rest)
	if !ok {
		return nil, nil, errCollection
	}
	return elem, tail, nil
}

// NextField splits the next field off the serialized tuple or UDT v, and returns that field and the remaining bytes. The result "more" is
// false if v has no field left. A value may have fewer fields than its type.
func NextField(v []byte) (field, tail []byte, more bool, err error) {
	if len(v) == 0 {
		return nil, nil, false, nil
	}
	field, tail, ok := cutValue(v)
	if !ok {
		return nil, nil, false, errTuple
	}
	return field, tail, true, nil
}

// cutValue reads a 4-byte length and then a value of that length. A negative length means null.
func cutValue(v []byte) (value, tail []byte, ok bool) {
	if len(v) < 4 {
		return nil, nil, false
	}
	n := int(int32(binary.BigEndian.Uint32(v)))
	v = v[4:]
	if n < 0 {
		return nil, v, true
	}
	if n > len(v) {
		return nil, nil, false
	}
	return v[:n:n], v[n:], true
}

// AppendCount appends the number of elements (entries for a map) with which a collection starts.
func AppendCount(dst []byte, n int) []byte { return binary.BigEndian.AppendUint32(dst, uint32(n)) }

// AppendElement appends an element, key or value of a collection; nil is null.
func AppendElement(dst, elem []byte) []byte {
	if elem == nil {
		return append(dst, 0xff, 0xff, 0xff, 0xff)
	}
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(elem)))
	return append(dst, elem...)
}

// AppendTexts appends a list<text>, or a set<text> when the texts are sorted.
func AppendTexts(dst []byte, texts []string) []byte {
	dst = AppendCount(dst, len(texts))
	for _, s := range texts {
		dst = AppendElement(dst, []byte(s))
	}
	return dst
}

// AppendTextMap appends a map<text, text>.
func AppendTextMap(dst []byte, m map[string]string) []byte {
	dst = AppendCount(dst, len(m))
	for _, k := range slices.Sorted(maps.Keys(m)) {
		dst = AppendElement(AppendElement(dst, []byte(k)), []byte(m[k]))
	}
	return dst
}

// AllElements returns the elements of a collection, which share v's memory. Pass a width of 1 for a list or a set. Pass 2 for a map, whose
// keys and values then alternate in the result. If v is malformed, AllElements returns an error along with the elements that it has
// decoded so far.
func AllElements(v []byte, width int) ([][]byte, error) {
	n, rest, err := Elements(v)
	elems := make([][]byte, 0, min(n, len(rest)/4/width)*width)
	for i := 0; i/width < n && err == nil; i++ {
		var e []byte
		if e, rest, err = NextElement(rest); err == nil {
			elems = append(elems, e)
		}
	}
	return elems, err
}

// Texts returns the entries of a list<text> or set<text>. For a null value it returns no entries.
func Texts(v []byte) (texts []string, err error) {
	if v == nil {
		return nil, nil
	}
	elems, err := AllElements(v, 1)
	if err != nil {
		return nil, err
	}
	return sliceutil.Append(nil, elems, func(e []byte) string { return string(e) }), nil
}

// TextMap returns the entries of a map<text, text>. If v is malformed, TextMap returns an error along with the entries that it has decoded
// so far.
func TextMap(v []byte) (map[string]string, error) {
	elems, err := AllElements(v, 2)
	m := map[string]string{}
	for i := 0; i+1 < len(elems); i += 2 {
		m[string(elems[i])] = string(elems[i+1])
	}
	return m, err
}

// AppendField appends a field of a tuple or UDT; nil is null.
func AppendField(dst, field []byte) []byte { return AppendElement(dst, field) }

// AppendCollection appends a list, set or map with the given elements. For a map, keys and values alternate in elems.
func (t *Type) AppendCollection(dst []byte, elems [][]byte) []byte {
	n := len(elems)
	if t.Kind == Map {
		n /= 2
	}
	dst = AppendCount(dst, n)
	for _, e := range elems {
		dst = AppendElement(dst, e)
	}
	return dst
}

// NextItem returns the first element of a vector and the remaining bytes. An element of a fixed-length type has no length prefix. Any
// other element is preceded by its length as an unsigned vint. The result ok is false if v ends too early.
func (t *Type) NextItem(v []byte) (elem, tail []byte, ok bool) {
	if n, fixed := t.Elems[0].FixedLen(); fixed {
		if n > len(v) {
			return nil, nil, false
		}
		return v[:n:n], v[n:], true
	}
	n, tail, ok := vint.Read(v)
	if !ok || n > uint64(len(tail)) {
		return nil, nil, false
	}
	return tail[:n:n], tail[n:], true
}

// ErrNullItem is the error for an element of a vector that is null, or that is empty and so has no value.
var ErrNullItem = cql.Invalidf("null is not supported inside vectors")

// CheckItem returns ErrNullItem if elem cannot be an element of the vector type t. Only strings and blobs may be empty there. Source:
// org.apache.cassandra.cql3.Vectors.DelayedValue.bind.
func (t *Type) CheckItem(elem []byte) error {
	of := t.Elems[0]
	mayBeEmpty := of.IsString() || of.Kind == Blob || of.Kind == Custom
	if elem == nil || (len(elem) == 0 && !mayBeEmpty) {
		return ErrNullItem
	}
	return nil
}

// AppendItem appends one element to a vector. t is the type of the vector. The element must pass CheckItem.
func (t *Type) AppendItem(dst, elem []byte) []byte {
	if _, fixed := t.Elems[0].FixedLen(); !fixed {
		dst = vint.Append(dst, uint64(len(elem)))
	}
	return append(dst, elem...)
}
