package types

import (
	"encoding/binary"
	"math"
	"strings"

	"github.com/helenusdb/helenus/cql"
)

// This method returns the component types if t is a CompositeType, and nil for any other type.
func (t *Type) components() (all []*Type) {
	list, ok := strings.CutPrefix(t.Class, marshalPackage+"CompositeType(")
	if !ok {
		return nil
	}
	tuple, err := ParseJavaName(marshalPackage + "TupleType(" + list)
	if err != nil {
		return nil
	}
	return tuple.Elems
}

// compositeFromString parses values that are separated by colons, such as abc:123. If the last part is "!" or "_", the result is a range
// bound, and the other parts form a prefix. With "!" the bound sorts after all values that have this prefix, and with "_" it sorts before
// them. Source: org.apache.cassandra.db.marshal.AbstractCompositeType.fromString.
func compositeFromString(components []*Type, s string) ([]byte, error) {
	out := []byte{}
	for i, rest, more := 0, s, s != ""; more; i++ {
		end := 0
		for end < len(rest) && (rest[end] != ':' || end > 0 && rest[end-1] == '\\') {
			end++
		}
		part := rest[:end]
		rest, more = strings.CutPrefix(rest[end:], ":")
		switch bound := part == "!" || part == "_"; {
		case bound && i > 0:
			out[len(out)-1] = map[string]byte{"!": 1, "_": 0xff}[part]
			return out, nil
		case bound || i == len(components):
			return nil, cql.Invalidf("cannot parse '%s' as a composite of 1 to %d values", s, len(components))
		}
		v, err := components[i].FromString(strings.TrimSuffix(strings.ReplaceAll(part, `\:`, ":"), "!"))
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
