// Package values tests that no value can stop a node. It draws types, and writes empty, null, short and long values to each level of their
// nesting, in each way that a statement offers, and by helenus load. Whatever the node accepts must survive a flush, a compaction, a kill
// and an import, and a feed and real drivers must be able to read it.
package values

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// native is a type without parts, with one good value in three forms.
type native struct {
	name, literal, json, hex string
	// fixed says that the elements of a vector have no length in front.
	fixed bool
}

const timeUUID = "50554d6e-29bb-11e5-b345-feff819cdc9f"

var natives = []native{
	{"ascii", "'a'", `"a"`, "61", false},
	{"bigint", "7", "7", "0000000000000007", true},
	{"blob", "0x07", `"0x07"`, "07", false},
	{"boolean", "true", "true", "01", true},
	{"date", "'1970-01-02'", `"1970-01-02"`, "80000001", false},
	{"decimal", "25.6", "25.6", "000000010100", false},
	{"double", "1.5", "1.5", "3ff8000000000000", true},
	{"duration", "1d", `"1d"`, "000200", false},
	{"float", "1.5", "1.5", "3fc00000", true},
	{"inet", "'127.0.0.1'", `"127.0.0.1"`, "7f000001", false},
	{"int", "7", "7", "00000007", true},
	{"smallint", "7", "7", "0007", false},
	{"text", "'é'", `"é"`, "c3a9", false},
	{"time", "'00:00:01'", `"00:00:01"`, "000000003b9aca00", false},
	{"timestamp", "1000", `"1970-01-01 00:00:01Z"`, "00000000000003e8", true},
	{"timeuuid", timeUUID, `"` + timeUUID + `"`, strings.ReplaceAll(timeUUID, "-", ""), true},
	{"tinyint", "7", "7", "07", false},
	{"uuid", timeUUID, `"` + timeUUID + `"`, strings.ReplaceAll(timeUUID, "-", ""), true},
	{"varint", "256", "256", "0100", false},
	{"'LexicalUUIDType'", timeUUID, `"` + timeUUID + `"`, strings.ReplaceAll(timeUUID, "-", ""), false},
	{"'CompositeType(Int32Type,UTF8Type)'", "'7:a'", `"0x0004000000070000016100"`, "0004000000070000016100", false},
}

// The kinds of compound types.
const (
	list   = "list"
	set    = "set"
	dict   = "map"
	tuple  = "tuple"
	udt    = "udt"
	vector = "vector"
)

var compounds = []string{list, set, dict, tuple, udt, vector}

// dimension is the length of each vector.
const dimension = 2

// cqlType is a native type if its kind is "". Otherwise it has parts.
type cqlType struct {
	native
	kind  string
	parts []*cqlType
}

// schemaDrawer draws types, and collects the statements that create the user types among them.
type schemaDrawer struct {
	chance  *rand.Rand
	creates []string
}

// around returns a compound type that has the given part. Its other part, if it needs one, is drawn.
func (d *schemaDrawer) around(kind string, part *cqlType) *cqlType {
	t := &cqlType{kind: kind, parts: []*cqlType{part}}
	if kind == dict || kind == tuple || kind == udt {
		other := &cqlType{native: natives[d.chance.IntN(len(natives))]}
		t.parts = slices.Insert(t.parts, d.chance.IntN(2), other)
	}
	if (kind == set || kind == dict) && t.parts[0].has("duration") {
		return d.around(tuple, part) // durations have no order
	}
	if kind == udt {
		t.name = fmt.Sprint("u", len(d.creates))
		d.creates = append(d.creates, fmt.Sprintf("CREATE TYPE %s (f0 %s, f1 %s)", t.name, t.parts[0].frozen(), t.parts[1].frozen()))
	}
	return t
}

// has reports whether the name of the type, or of a native type within it, contains the given text.
func (t *cqlType) has(text string) bool {
	return strings.Contains(t.name, text) || slices.ContainsFunc(t.parts, func(p *cqlType) bool { return p.has(text) })
}

// String returns the type as a regular column has it.
func (t *cqlType) String() string {
	var parts []string
	for _, p := range t.parts {
		parts = append(parts, p.frozen())
	}
	switch t.kind {
	case "", udt:
		return t.name
	case vector:
		return fmt.Sprintf("vector<%s, %d>", parts[0], dimension)
	}
	return t.kind + "<" + strings.Join(parts, ", ") + ">"
}

// frozen returns the type as a key or another type has it.
func (t *cqlType) frozen() string {
	if t.kind == "" || t.kind == vector {
		return t.String()
	}
	return "frozen<" + t.String() + ">"
}

// hasFixedLength reports whether the type has no length in front as the element of a vector.
func (t *cqlType) hasFixedLength() bool {
	return t.fixed || (t.kind == vector && t.parts[0].hasFixedLength())
}
