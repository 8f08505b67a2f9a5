package types

import (
	"cmp"
	"encoding/binary"
	"unicode/utf8"

	"github.com/helenusdb/helenus/cql"
)

// Validate checks that v is a valid value of t. The error is an InvalidRequest with Cassandra's text. Null (a nil v) is valid. Collections
// need not be sorted. Null elements are invalid at any depth, but null fields are valid. A large element count in v cannot make Validate
// allocate memory. A counter is checked as a bigint.
//
// Source: the serializers' validate methods, org.apache.cassandra.serializers; TupleType, UserType and VectorType.validate.
func (t *Type) Validate(v []byte) error { return t.validate(v, false) }

// ValidateStored checks a value that is about to be stored. Beyond Validate, it accepts two things that Cassandra stores too: an empty
// smallint, tinyint or duration, which JSON can give, and a null element of a list (see Normalize).
//
// Deviation: it refuses two things that drivers cannot decode: bytes after a duration, and an element of a vector that fails CheckItem.
func (t *Type) ValidateStored(v []byte) error { return t.validate(v, true) }

// validate implements ValidateStored if "stored" is true, and otherwise Validate.
func (t *Type) validate(v []byte, stored bool) error {
	if v == nil {
		return nil
	}
	if stored && len(v) == 0 && (t.Kind == Smallint || t.Kind == Tinyint || t.Kind == Duration) {
		return nil
	}
	switch t.Kind {
	case Blob, Varint:
		return nil
	case Custom:
		return t.validateCustom(v)
	case Ascii:
		return validateASCII(v)
	case Text:
		if !utf8Java(v) {
			return cql.Invalidf("String didn't validate.")
		}
		return nil
	case Boolean, Tinyint, Smallint, Int, Bigint, Counter, Float, Double, Timestamp, Date, Time:
		return t.validateLength(v)
	case Decimal:
		if len(v) > 0 && len(v) < 4 {
			return cql.Invalidf("Expected 0 or at least 4 bytes (%d)", len(v))
		}
		return nil
	case Inet:
		if len(v) != 0 && len(v) != 4 && len(v) != 16 {
			return cql.Invalidf("Expected 4 or 16 byte inetaddress; got %x", v)
		}
		return nil
	case UUID, Timeuuid:
		if len(v) != 0 && len(v) != 16 {
			return cql.Invalidf("UUID should be 16 or 0 bytes (%d)", len(v))
		}
		if t.Kind == Timeuuid && len(v) == 16 && v[6]&0xf0 != 0x10 {
			// Cassandra prints the first digit of the UUID instead of its version.
			return cql.Invalidf("Invalid version for TimeUUID type: 0x%x", v[0]>>4)
		}
		return nil
	case Duration:
		_, rest, err := cutDuration(v)
		if stored && len(rest) > 0 {
			return cql.Invalidf("Unexpected extraneous bytes after duration value")
		}
		return err
	case List, Set, Map:
		return t.validateCollection(v, stored && t.Kind == List, stored)
	case Tuple, UDT:
		return t.validateFields(v, stored)
	case Vector:
		return t.validateVector(v, stored)
	}
	if len(v) > 0 {
		return cql.Invalidf("EmptyType only accept empty values")
	}
	return nil
}

// ValidateCell checks the path and the value of a cell whose column has the type t, by the rules of ValidateStored.
func (t *Type) ValidateCell(path, value []byte) error {
	switch {
	case t.Kind == Counter: // the value is an increment or a list of shards
		return nil
	case !t.IsMultiCell():
		return t.ValidateStored(value)
	case t.Kind == List:
		return t.Elems[0].ValidateStored(value)
	case t.Kind == Set:
		return t.Elems[0].ValidateStored(path)
	case t.Kind == Map:
		return cmp.Or(t.Elems[0].ValidateStored(path), t.Elems[1].ValidateStored(value))
	case len(path) == 2 && int(binary.BigEndian.Uint16(path)) < len(t.Elems):
		return t.Elems[binary.BigEndian.Uint16(path)].ValidateStored(value)
	}
	return nil
}

// validateASCII returns an error for the first byte above 127. The error shows that byte as a signed number, as Java does.
func validateASCII(v []byte) error {
	for _, b := range v {
		if b >= 0x80 {
			return cql.Invalidf("Invalid byte for ascii: %d", int8(b))
		}
	}
	return nil
}

// utf8Java reports whether Cassandra's UTF8Serializer accepts v. Besides valid UTF-8, that class accepts surrogates, four-byte code points
// beyond 10ffff, and the bytes c0 80 for a zero byte. It accepts no other overlong encoding.
func utf8Java(v []byte) bool {
	if utf8.Valid(v) {
		return true
	}
	for len(v) > 0 {
		r, size := utf8.DecodeRune(v)
		if r == utf8.RuneError && size < 2 {
			if size = lenientLen(v); size == 0 {
				return false
			}
		}
		v = v[size:]
	}
	return true
}

// lenientLen checks whether v begins with a byte sequence that is invalid UTF-8, but that Cassandra accepts. It returns the length of that
// sequence, or 0 if there is none.
func lenientLen(v []byte) int {
	size := 0
	switch b := v[0]; {
	case b == 0xc0:
		if len(v) > 1 && v[1] == 0x80 {
			return 2
		}
		return 0
	case b == 0xed:
		size = 3
	case b >= 0xf1 && b <= 0xf7:
		size = 4
	default:
		return 0
	}
	if len(v) < size {
		return 0
	}
	for _, b := range v[1:size] {
		if b < 0x80 || b > 0xbf {
			return 0
		}
	}
	return size
}

// validateLength checks types with values of fixed length, some of which also allow an empty value.
func (t *Type) validateLength(v []byte) error {
	want, text := 8, ""
	switch t.Kind {
	case Boolean:
		want, text = 1, "Expected 1 or 0 byte value (%d)"
	case Tinyint:
		want, text = 1, "Expected 1 byte for a tinyint (%d)"
	case Smallint:
		want, text = 2, "Expected 2 bytes for a smallint (%d)"
	case Int:
		want, text = 4, "Expected 4 or 0 byte int (%d)"
	case Bigint, Counter:
		text = "Expected 8 or 0 byte long (%d)"
	case Float:
		want, text = 4, "Expected 4 or 0 byte value for a float (%d)"
	case Double:
		text = "Expected 8 or 0 byte value for a double (%d)"
	case Timestamp:
		text = "Expected 8 or 0 byte long for date (%d)"
	case Date:
		want, text = 4, "Expected 4 byte long for date (%d)"
	case Time:
		text = "Expected 8 byte long for time (%d)"
	}
	if len(v) == want || len(v) == 0 && t.AllowsEmpty() {
		return nil
	}
	return cql.Invalidf(text, len(v))
}

// validateCollection checks a list, set or map. Null elements are allowed only if the parameter "nulls" is true.
func (t *Type) validateCollection(v []byte, nulls, stored bool) error {
	n, rest, err := Elements(v)
	if err != nil {
		return t.errShort()
	}
	if v[0] >= 0x80 {
		return cql.Invalidf("The data cannot be deserialized as a %s", t.Kind)
	}
	for i := range n * len(t.Elems) {
		elem, tail, ok := cutValue(rest)
		if !ok {
			return t.errShort()
		}
		if elem == nil && !nulls {
			return cql.Invalidf("Null value read when not allowed")
		}
		if err := t.Elems[i%len(t.Elems)].validate(elem, stored); err != nil {
			return err
		}
		rest = tail
	}
	if len(rest) > 0 {
		return cql.Invalidf("Unexpected extraneous bytes after %s value", t.Kind)
	}
	return nil
}

// errShort returns the error for a collection that ends too early.
func (t *Type) errShort() error { return cql.Invalidf("Not enough bytes to read a %s", t.Kind) }

// validateFields checks a tuple or UDT. The value may lack fields at the end, but it must not have more fields than the type.
func (t *Type) validateFields(v []byte, stored bool) error {
	for i, e := range t.Elems {
		if len(v) == 0 {
			return nil
		}
		field, tail, ok := cutValue(v)
		if !ok {
			size := "size of "
			if len(v) >= 4 {
				size = ""
			}
			if t.Kind == UDT {
				return cql.Invalidf("Not enough bytes to read %s%dth field %s", size, i, t.Fields[i])
			}
			return cql.Invalidf("Not enough bytes to read %s%dth component", size, i)
		}
		if err := e.validate(field, stored); err != nil {
			if t.Kind == UDT {
				return cql.Invalidf("Failure validating the %dth field %s; %s", i, t.Fields[i], err.Error())
			}
			return err
		}
		v = tail
	}
	if len(v) > 0 {
		name := "tuple"
		if t.Kind == UDT {
			name = "UDT"
		}
		return cql.Invalidf("Invalid remaining data after end of %s value", name)
	}
	return nil
}

// validateVector checks that a vector has exactly as many elements as its type requires, and that each element is valid.
func (t *Type) validateVector(v []byte, stored bool) error {
	if len(v) == 0 {
		return cql.Invalidf("Invalid empty vector value")
	}
	if size, _ := t.FixedLen(); t.Elems[0].IsFloating() && len(v) == size {
		return nil // any bytes are a number
	}
	for range t.Dim {
		elem, tail, ok := t.NextItem(v)
		if !ok {
			return cql.Invalidf("Not enough bytes to read a %s", t)
		}
		if err := t.CheckItem(elem); err != nil && stored {
			return err
		}
		if err := t.Elems[0].validate(elem, stored); err != nil {
			return err
		}
		v = tail
	}
	if len(v) > 0 {
		return cql.Invalidf("Unexpected %d extraneous bytes after %s value", len(v), t)
	}
	return nil
}
