package main

import (
	"fmt"
	"strings"
)

// kind is the type of a column, an element or a field.
type kind struct {
	name   string // name of a native type, or list, set, map, tuple, vector or udt
	elems  []*kind
	fields []string // field names of a user type
	udt    string   // name of the user type
	size   int      // dimension of a vector
	frozen bool
}

// pools are the values of the native types, as CQL literals. They are few, so that conditions find rows. bound converts
// a literal to the judge's format for bound values.
var pools = map[string][]string{
	"ascii":     {"'a'", "'b'", "'ab'", "''"},
	"text":      {"'a'", "'b'", "'é'", "''", "'a b'"},
	"bigint":    {"0", "1", "2", "-1", "9223372036854775807"},
	"int":       {"0", "1", "2", "3", "-1", "2147483647"},
	"smallint":  {"0", "1", "2", "-1", "32767"},
	"tinyint":   {"0", "1", "2", "-1", "127"},
	"varint":    {"0", "1", "2", "-1", "123456789012345678901234567890"},
	"boolean":   {"true", "false"},
	"blob":      {"0x", "0x00", "0x01", "0xff00"},
	"date":      {"'1970-01-01'", "'2011-02-03'", "'2020-02-29'"},
	"decimal":   {"0", "1", "1.0", "-1.5", "2.50"},
	"double":    {"0", "1", "1.5", "-2.25"},
	"float":     {"0", "1", "1.5", "-2.25"},
	"duration":  {"1mo", "1d", "1h", "1mo2d3h"},
	"inet":      {"'127.0.0.1'", "'10.0.0.1'", "'::1'"},
	"time":      {"'00:00:00'", "'12:30:00'", "'23:59:59.999999999'"},
	"timestamp": {"0", "1296705906789", "'2020-02-29 00:00:00Z'"},
	"timeuuid":  {"50554d6e-29bb-11e5-b345-feff819cdc9f", "d2177dd0-eaa2-11de-a572-001b779c76e3"},
	"uuid":      {"12345678-1234-5678-1234-567812345678", "50554d6e-29bb-11e5-b345-feff819cdc9f"},
}

// boundForms maps literals to the judge's format for bound values, for types where that differs from CQL.
var boundForms = map[string]string{
	"1mo": "1/0/0", "1d": "0/1/0", "1h": "0/0/3600000000000", "1mo2d3h": "1/2/10800000000000",
	"'00:00:00'": "0", "'12:30:00'": "45000000000000", "'23:59:59.999999999'": "86399999999999",
	"'2020-02-29 00:00:00Z'": "1582934400000",
}

// String returns the type in CQL.
func (k *kind) String() string {
	s := k.name
	switch k.name {
	case "list", "set", "map", "tuple":
		parts := make([]string, len(k.elems))
		for i, e := range k.elems {
			parts[i] = e.String()
		}
		s += "<" + strings.Join(parts, ", ") + ">"
	case "vector":
		s = fmt.Sprintf("vector<%s, %d>", k.elems[0], k.size)
	case "udt":
		s = k.udt
	}
	if k.frozen {
		return "frozen<" + s + ">"
	}
	return s
}

// thawed returns the type as a function's argument has it.
func (k *kind) thawed() *kind {
	c := *k
	c.frozen = false
	return &c
}

// plain returns the type as bound values name it, with user types as tuples.
func (k *kind) plain() string {
	parts := make([]string, len(k.elems))
	for i, e := range k.elems {
		parts[i] = e.plain()
	}
	switch k.name {
	case "udt":
		return "tuple<" + strings.Join(parts, ", ") + ">"
	case "vector":
		return fmt.Sprintf("vector<%s, %d>", parts[0], k.size)
	}
	if len(parts) == 0 {
		return k.name
	}
	return k.name + "<" + strings.Join(parts, ", ") + ">"
}

// value is one value of a type: as a CQL literal, and as it appears in a `-- values` line of the judge.
type value struct{ literal, bound string }

// value returns a random value of a type.
func (g *generator) value(k *kind) value {
	pool := pools[k.name]
	if pool != nil {
		v := pool[g.Intn(len(pool))]
		b, ok := boundForms[v]
		if !ok {
			b = v
		}
		return value{v, b}
	}
	n := len(k.elems)
	opening, closing := "(", ")"
	switch k.name {
	case "list", "set", "map":
		n, opening, closing = g.Intn(3), "[", "]"
		if k.name != "list" {
			opening, closing = "{", "}"
		}
	case "vector":
		n, opening, closing = k.size, "[", "]"
	}
	var literals, bounds []string
	for i := range n {
		e := g.value(k.elems[i%len(k.elems)])
		switch k.name {
		case "map":
			v := g.value(k.elems[1])
			e = value{e.literal + ": " + v.literal, e.bound + ": " + v.bound}
		case "udt":
			if g.Intn(6) == 0 {
				e = value{"null", "null"}
			}
			e.literal = k.fields[i] + ": " + e.literal
		}
		literals, bounds = append(literals, e.literal), append(bounds, e.bound)
	}
	if (k.name == "set" || k.name == "map") && len(literals) > 1 {
		literals, bounds = literals[:1], bounds[:1] // a client must send elements sorted and without duplicates, and the judge does neither
	}
	v := value{opening + strings.Join(literals, ", ") + closing, opening + strings.Join(bounds, ", ") + closing}
	if k.name == "udt" {
		v.literal = "{" + strings.Join(literals, ", ") + "}"
	}
	return v
}

// native returns a random type without elements.
func (g *generator) native(ordered bool) *kind {
	names := []string{"int", "int", "int", "text", "text", "bigint", "ascii", "blob", "boolean", "date", "decimal", "double", "float", "inet",
		"smallint", "time", "timestamp", "timeuuid", "tinyint", "uuid", "varint", "duration"}
	if ordered {
		names = names[:len(names)-1]
	}
	return &kind{name: g.pick(names...)}
}

// compound returns a random collection, tuple, vector or user type.
func (g *generator) compound(depth int) *kind {
	element := func(ordered bool) *kind {
		if depth == 0 || g.Intn(4) > 0 {
			return g.native(ordered)
		}
		k := g.compound(depth - 1)
		k.frozen = k.name != "tuple" && k.name != "vector"
		return k
	}
	switch name := g.pick("list", "list", "set", "set", "map", "map", "map", "tuple", "vector", "udt", "udt"); name {
	case "list":
		return &kind{name: name, elems: []*kind{element(false)}}
	case "set":
		return &kind{name: name, elems: []*kind{element(true)}}
	case "map":
		return &kind{name: name, elems: []*kind{element(true), element(false)}}
	case "tuple":
		return &kind{name: name, elems: []*kind{element(false), element(false)}}
	case "vector":
		return &kind{name: name, elems: []*kind{{name: g.pick("float", "float", "int", "text")}}, size: 1 + g.Intn(3)}
	}
	u := *g.types[g.Intn(len(g.types))]
	return &u
}
