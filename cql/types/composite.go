package types

import (
	"encoding/binary"
	"math"
	"strings"

	"github.com/helenusdb/helenus/cql"
)

// lexicalUUID is the class of UUIDs from the days of Thrift.
const lexicalUUID = marshalPackage + "LexicalUUIDType"

// composite describes a CompositeType or a DynamicCompositeType. A value is a list of components. Each has its length in two bytes, its
// bytes, and one byte that is 0 unless the value is the bound of a range. In a dynamic composite, each component begins with its type.
// Source: org.apache.cassandra.db.marshal.AbstractCompositeType.
type composite struct {
	// components holds the components of a CompositeType.
	components []*component
	// aliases holds the components that a DynamicCompositeType names by one letter. It is nil for a CompositeType.
	aliases map[byte]*component
}

// component is the type of one value in a composite.
type component struct {
	*Type
	// class is the name of the type's class, without package and parameters.
	class    string
	reversed bool
}

// aliasBit marks the two bytes that give the type of a dynamic component as an alias. Without it, they are the length of a class name.
const aliasBit = 0x8000

// composite returns the description of t if it is a composite type, and otherwise nil.
func (t *Type) composite() *composite {
	if t.OwnOrder || !t.isThrift() {
		return t.parts
	}
	parsed, err := ParseJavaName(t.Class)
	if err != nil {
		return nil
	}
	return parsed.parts
}

// fromString parses values that are separated by colons, such as abc:123. In a dynamic composite, each has its type in front, as in
// s@abc:i@123. If the last part is "!" or "_", the result is a range bound, and the other parts form a prefix. With "!" the bound sorts
// after all values that have this prefix, and with "_" it sorts before them.
func (c *composite) fromString(s string) ([]byte, error) {
	out := []byte{}
	for i, rest, more := 0, s, s != ""; more; i++ {
		end := 0
		for end < len(rest) && (rest[end] != ':' || end > 0 && rest[end-1] == '\\') {
			end++
		}
		part := rest[:end]
		rest, more = strings.CutPrefix(rest[end:], ":")
		var of *component
		switch bound := part == "!" || part == "_"; {
		case bound && i > 0:
			out[len(out)-1] = map[string]byte{"!": 1, "_": 0xff}[part]
			return out, nil
		case c.aliases != nil:
			var name string
			name, part, _ = strings.Cut(part, "@")
			out, of = c.appendType(out, name)
			if of == nil {
				return nil, cql.Invalidf("cannot parse '%s' as a dynamic composite: '%s' is neither an alias nor a type", s, name)
			}
		case bound || i == len(c.components):
			return nil, cql.Invalidf("cannot parse '%s' as a composite of 1 to %d values", s, len(c.components))
		default:
			of = c.components[i]
		}
		v, err := of.FromString(strings.TrimSuffix(strings.ReplaceAll(part, `\:`, ":"), "!"))
		if err != nil {
			return nil, err
		}
		if len(v) > math.MaxUint16 {
			return nil, cql.Invalidf("A value in a composite has %d bytes, more than %d", len(v), math.MaxUint16)
		}
		out = append(append(binary.BigEndian.AppendUint16(out, uint16(len(v))), v...), 0)
	}
	return out, nil
}

// appendType appends the type of a dynamic component, given an alias or a class name. It returns a nil type for any other name.
func (c *composite) appendType(dst []byte, name string) ([]byte, *component) {
	if len(name) == 1 {
		return binary.BigEndian.AppendUint16(dst, aliasBit|uint16(name[0])), c.aliases[name[0]]
	}
	if len(name) >= aliasBit {
		return dst, nil
	}
	return append(binary.BigEndian.AppendUint16(dst, uint16(len(name))), name...), componentClass(name)
}

// componentClass returns the type that a value names for one of its components, or nil. A value may not name a composite, because it could
// then nest types as deeply as it is long.
func componentClass(name string) *component {
	if strings.Contains(name, "CompositeType") {
		return nil
	}
	p := &nameParser{s: name}
	c, err := p.javaComponent(0)
	p.skip()
	if err != nil || p.i < len(name) {
		return nil
	}
	return c
}

// cutType returns the type of component i, which is at the front of v, and the bytes after that type. The type is nil if there is none.
func (c *composite) cutType(v []byte, i int) (*component, []byte) {
	switch {
	case c.aliases == nil && i < len(c.components):
		return c.components[i], v
	case c.aliases == nil || len(v) < 2:
		return nil, nil
	case binary.BigEndian.Uint16(v)&aliasBit != 0:
		return c.aliases[v[1]], v[2:]
	}
	name, rest, _ := cutShort(v)
	return componentClass(string(name)), rest
}

// cutShort reads a length of two bytes, and then a value of that length.
func cutShort(v []byte) (value, rest []byte, ok bool) {
	if len(v) < 2 {
		return nil, nil, false
	}
	end := 2 + int(binary.BigEndian.Uint16(v))
	if end > len(v) {
		return nil, nil, false
	}
	return v[2:end], v[end:], true
}

// validateCustom checks a value of a class without a CQL name. Any bytes are valid for a class that it does not know.
func (t *Type) validateCustom(v []byte) error {
	if t.Class == lexicalUUID {
		return TUUID.Validate(v)
	}
	c := t.composite()
	if c == nil {
		return nil
	}
	for i := 0; len(v) > 0; i++ {
		of, rest := c.cutType(v, i)
		if of == nil {
			return cql.Invalidf("Cannot find comparator for component %d", i)
		}
		value, rest, ok := cutShort(rest)
		if !ok || len(rest) == 0 {
			return cql.Invalidf("Not enough bytes to read value of component %d", i)
		}
		if err := of.Validate(value); err != nil {
			return err
		}
		if rest[0] != 0 && len(rest) > 1 {
			return cql.Invalidf("Invalid bytes remaining after an end-of-component at component%d", i)
		}
		v = rest[1:]
	}
	return nil
}
