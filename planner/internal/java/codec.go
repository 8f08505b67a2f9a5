package java

import (
	"math"
	"net/netip"
	"slices"
	"unicode"

	"github.com/helenusdb/helenus/cql/types"
)

// This file converts between CQL's values and Java's. Source: org.apache.cassandra.cql3.functions.types.TypeCodec.

var (
	_              = declare(driver + "exceptions.DriverException : RuntimeException")
	cInvalidType   = declare(driver + "exceptions.InvalidTypeException : DriverException")
	cCodecNotFound = declare(driver + "exceptions.CodecNotFoundException : DriverException")
)

// primitiveKinds maps a CQL type to the Java primitive type that represents it, if there is one.
var primitiveKinds = [types.Empty + 1]kind{
	types.Boolean: kBoolean, types.Tinyint: kByte, types.Smallint: kShort, types.Int: kInt, types.Bigint: kLong, types.Counter: kLong,
	types.Time: kLong, types.Float: kFloat, types.Double: kDouble,
}

// javaClass returns the class of the values of a CQL type.
func javaClass(t *types.Type) *class {
	switch t.Kind {
	case types.Ascii, types.Text:
		return cString
	case types.Varint:
		return cBigInteger
	case types.Decimal:
		return cBigDecimal
	case types.Timestamp:
		return cDate
	case types.Date:
		return cDay
	case types.Duration:
		return cDuration
	case types.UUID, types.Timeuuid:
		return cUUID
	case types.Inet:
		return cInet
	case types.List, types.Vector:
		return cList
	case types.Set:
		return cSet
	case types.Map:
		return cMap
	case types.Tuple:
		return cTuple
	case types.UDT:
		return cUDT
	case types.Blob, types.Custom, types.Empty:
		return cByteBuffer
	}
	return boxClasses[primitiveKinds[t.Kind]]
}

// rawTimeuuid replaces the type timeuuid in a function's signature. Cassandra 5.0 passes a plain timeuuid as a ByteBuffer, but a timeuuid
// inside another type as a UUID.
var rawTimeuuid = &types.Type{Kind: types.Custom, Class: "org.apache.cassandra.db.marshal.LegacyTimeUUIDType"}

func passedAs(t *types.Type) *types.Type {
	if t.Kind == types.Timeuuid {
		return rawTimeuuid
	}
	return t
}

func javaType(t *types.Type) *typ {
	c := javaClass(t)
	args := make([]*typ, len(c.params))
	for i := range args {
		args[i] = javaType(t.Elems[i])
	}
	return c.of(args...)
}

func isNull(t *types.Type, v []byte) bool {
	return v == nil || len(v) == 0 && (t.EmptyIsNull() || t == rawTimeuuid)
}

// readPrimitive decodes the big-endian bytes b as a primitive of kind k. b must have the size of that kind.
func readPrimitive(k kind, b []byte) (n int64) {
	for _, x := range b {
		n = n<<8 | int64(x)
	}
	switch k {
	case kBoolean:
		return boolean(n != 0).n
	case kFloat:
		return bitsOf(float64(math.Float32frombits(uint32(n))))
	}
	return narrow(k, n)
}

func appendPrimitive(dst []byte, k kind, n int64) []byte {
	n = canonicalBits(k, n)
	for shift := max(sizes[k], 8) - 8; shift >= 0; shift -= 8 {
		dst = append(dst, byte(n>>shift))
	}
	return dst
}

func invalidValue(t *types.Type) { throw(cInvalidType, "Invalid value for CQL type "+t.Kind.String()) }

func (m *machine) decodePrimitive(t *types.Type, v []byte) int64 {
	k := primitiveKinds[t.Kind]
	if len(v) != max(sizes[k]/8, 1) && len(v) > 0 {
		invalidValue(t)
	}
	return readPrimitive(k, v)
}

// decode converts the encoded CQL value v of type t to a Java object.
func (m *machine) decode(t *types.Type, v []byte) object {
	c := javaClass(t)
	switch {
	case isNull(t, v) || len(v) == 0 && c != cString && c != cByteBuffer && t.Elems == nil:
		return nil
	case c.primitive != kVoid:
		return m.box(c.primitive, m.decodePrimitive(t, v))
	// Return the shared constant "" for an empty text. Cassandra does so too, and user functions rely on it when they test for an empty
	// text with ==.
	case c == cString && len(v) == 0:
		return emptyText
	case c == cString:
		return m.text(string(v)).o
	case c == cByteBuffer:
		return m.newBuffer(v)
	case c == cTuple || c == cUDT:
		return m.decodeRecord(t, v)
	case t.Elems != nil:
		return m.decodeCollection(t, v)
	case t.Validate(v) != nil:
		invalidValue(t)
	}
	m.alloc(objectBytes)
	switch c {
	case cBigInteger:
		m.fitBits(8 * len(v))
		return &bigInteger{types.ParseVarintBytes(v)}
	case cBigDecimal:
		m.fitBits(8 * len(v))
		d, _ := types.ParseDecimalBytes(v)
		return &decimal{d}
	case cDate:
		return &date{types.Int64(v)}
	case cDay:
		return &day{types.Days(v)}
	case cUUID:
		return m.newUUID(v)
	case cInet:
		a, _ := netip.AddrFromSlice(v)
		return &inet{a.Unmap()}
	}
	d, _ := types.ParseDurationBytes(v)
	return &duration{d}
}

func (m *machine) decodeCollection(t *types.Type, v []byte) object {
	var all []object
	if t.Kind != types.Vector && len(v) >= 4 {
		v = v[4:]
	}
	for len(v) > 0 {
		elem, rest, err := types.NextElement(v)
		ok := err == nil
		if t.Kind == types.Vector {
			elem, rest, ok = t.NextItem(v)
		}
		if !ok || len(rest) == len(v) {
			invalidValue(t)
		}
		all, v = append(grow(m, all, 1, refBytes), m.decode(t.Elems[len(all)%len(t.Elems)], elem)), rest
	}
	switch t.Kind {
	case types.Set:
		s := m.newSet(cLinkedHashSet)
		m.addAll(s, all)
		return s
	case types.Map:
		x := m.newMap(cLinkedHashMap)
		for i := 1; i < len(all); i += 2 {
			x.put(m, all[i-1], all[i])
		}
		return x
	}
	return m.newList(cArrayList, all)
}

// encode converts a Java object to an encoded CQL value of type t. It checks the object at run time, because Java's generics do not
// guarantee that the object has that type.
func (m *machine) encode(t *types.Type, o object) []byte {
	if o == nil {
		return nil
	}
	v := m.appendValue([]byte{}, t, o)
	if t == rawTimeuuid {
		t = types.TTimeuuid
	}
	if t.Kind != types.Text && t.Elems == nil && t.Validate(v) != nil {
		invalidValue(t)
	}
	return v
}

func (m *machine) appendValue(dst []byte, t *types.Type, o object) []byte {
	if !isInstance(o, javaClass(t).raw) {
		invalidValue(t)
	}
	add := func(b []byte) []byte { return append(grow(m, dst, len(b), 1), b...) }
	switch x := o.(type) {
	case *box:
		return appendPrimitive(grow(m, dst, 8, 1), x.kind, x.n)
	case *str:
		if m.step(len(x.u) / 2); t.Kind == types.Ascii && slices.ContainsFunc(x.u, func(u uint16) bool { return u > unicode.MaxASCII }) {
			throwf(cInvalidType, "%s is not a valid ASCII String", x.u)
		}
		return x.u.appendUTF8(grow(m, dst, len(x.u), 1))
	case *buffer:
		return add(x.remaining())
	case *bigInteger:
		return add(types.AppendVarint(nil, x.Int))
	case *decimal:
		return add(types.AppendDecimal(nil, x.BigDecimal))
	case *date:
		return add(types.AppendInt64(nil, x.millis))
	case *day:
		return add(types.AppendDate(nil, x.days))
	case *uuid:
		if t.Kind == types.Timeuuid && x.high>>12&15 != 1 {
			throwf(cInvalidType, "%s is not a Type 1 (time-based) UUID", x.text(m))
		}
		return add(x.bytes())
	case *inet:
		return add(x.AsSlice())
	case *duration:
		return add(types.AppendDuration(nil, x.DurationValue))
	case *record:
		return x.appendFields(m, dst, t)
	}
	return m.appendCollection(dst, t, o)
}

func (m *machine) appendCollection(dst []byte, t *types.Type, o object) []byte {
	var all []object
	if x, ok := o.(*mapping); ok {
		all = grow(m, all, 2*x.size(), refBytes)
		for e := range x.t.all(m) {
			all = append(all, e.key, e.value)
		}
	} else {
		all = m.snapshot(as[collection](o))
	}
	if t.Kind != types.Vector {
		dst = types.AppendCount(dst, len(all)/len(t.Elems))
	} else if len(all) != t.Dim {
		throwf(cInvalidType, "Required %d elements, but saw %d", t.Dim, len(all))
	}
	for i, elem := range all {
		if elem == nil {
			throw(cNullPointer, map[bool]string{true: "Map keys and values", false: "Collection elements"}[t.Kind == types.Map]+" cannot be null")
		}
		of := t.Elems[i%len(t.Elems)]
		if !isInstance(elem, javaClass(of).raw) {
			throwf(cInvalidType, "Invalid type for %s element, expecting %s but got class %s", t, javaClass(of).name, elem.class().name)
		}
		v := m.encode(of, elem)
		if dst = grow(m, dst, len(v)+8, 1); t.Kind == types.Vector {
			dst = t.AppendItem(dst, v)
		} else {
			dst = types.AppendElement(dst, v)
		}
	}
	return dst
}
