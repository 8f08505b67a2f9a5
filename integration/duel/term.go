package main

import (
	"fmt"
	"strings"
)

// term writes a value where one of type k is expected. It usually has that type, and is a literal or a bind marker.
func (g *generator) term(k *kind) string {
	switch {
	case g.chance(150):
		k = g.native(false)
	case g.chance(150):
		k = g.compound(1)
	case g.chance(100):
		return g.marker("null", "null")
	case bodies[k.name] != "" && g.overloads[k.name] && g.extra(10):
		return g.pick("same", "mix") + "((" + k.name + ")" + g.value(k).literal + ")"
	case g.chance(80):
		return g.expression(k)
	}
	v := g.value(k)
	if k.name == "counter" {
		v = value{"1", "1"}
	}
	if g.chance(40) {
		return "(" + k.String() + ")" + v.literal
	}
	return g.marker(v.literal, k.plain()+":"+v.bound)
}

// marker writes the literal or, in a prepared statement, a bind marker for the bound form.
func (g *generator) marker(literal, bound string) string {
	if !g.prepared || g.chance(3) {
		return literal
	}
	if g.chance(50) {
		bound = g.pick("unset", "null", "0x", "0x00", "0x0000000000")
	}
	g.binds = append(g.binds, bound)
	return "?"
}

// expression writes a function call, a cast or arithmetic.
func (g *generator) expression(k *kind) string {
	a, b := g.value(k).literal, g.value(g.native(false)).literal
	switch g.Intn(6) {
	case 0:
		return a + g.pick(" + ", " - ", " * ", " / ", " % ") + b
	case 1:
		return a + g.pick(" + ", " - ", " * ", " / ", " % ") + a
	case 2:
		return "-" + a
	case 3:
		return "CAST(" + a + " AS " + g.native(false).name + ")"
	case 4:
		return g.function(k) + "(" + a + ")"
	}
	return "(" + g.native(false).name + ")" + b
}

// functions lists functions with one argument by the type of the argument; those under "" accept any type.
var functions = map[string][]string{
	"": {
		"to_json", "mask_default", "mask_null", "min", "max", "count", "tojson", "token", "sum", "avg", "abs", "writetime", "dateOf", "cast_as_text",
	},
	"text":      {"text_as_blob", "textAsBlob", "mask_hash"},
	"blob":      {"blob_as_text", "blob_as_int", "blobAsBigint", "blob_as_uuid", "blob_as_timestamp"},
	"date":      {"to_timestamp", "to_unix_timestamp", "toUnixTimestamp"},
	"timestamp": {"to_date", "to_unix_timestamp", "min_timeuuid", "maxTimeuuid", "todate"},
	"timeuuid":  {"to_date", "to_timestamp", "to_unix_timestamp", "toDate"},
	"list":      {"collection_count", "collection_min", "collection_max", "collection_sum", "collection_avg"},
	"set":       {"collection_count", "collection_min", "collection_max", "collection_sum", "collection_avg"},
	"map":       {"collection_count", "map_keys", "map_values"},
}

// function returns the name of a function that usually fits the type.
func (g *generator) function(k *kind) string {
	switch k.name {
	case "int", "bigint", "smallint", "tinyint", "varint", "decimal", "float", "double", "counter":
		return g.pick("abs", "exp", "log", "log10", "round", "sum", "avg", "min", "max", "count", k.name+"_as_blob")
	}
	if list := functions[k.name]; list != nil && !g.chance(4) {
		return g.pick(list...)
	}
	return g.pick(functions[""]...)
}

// isNumber reports whether the type supports arithmetic.
func (k *kind) isNumber() bool {
	switch k.name {
	case "int", "bigint", "smallint", "tinyint", "varint", "decimal", "float", "double", "counter":
		return true
	}
	return false
}

// selector writes one item of a SELECT clause.
func (g *generator) selector(t *table, depth int) string {
	c := g.column(t)
	operator := g.pick(" + ", " - ", " * ", " / ", " % ")
	switch n := g.Intn(24); {
	case g.extra(4) && g.overloads[c.kind.thawed().String()]:
		return g.userFunction(c.kind) + "(" + c.name + ")"
	case n < 10 || depth > 1:
		return c.name
	case n < 13:
		f := g.pick("count", "min", "max")
		if c.kind.isNumber() {
			f = g.pick("sum", "avg")
		}
		return f + "(" + c.name + ")"
	case n < 15:
		c = t.others[g.Intn(len(t.others))]
		if t.conditional {
			return "count(*)"
		}
		return g.pick("writetime", "ttl", "maxwritetime") + "(" + g.pick(c.name, g.part(t, c)) + ")"
	case n < 16:
		to := "text"
		if c.kind.isNumber() {
			to = g.pick("int", "bigint", "double", "varint", "decimal", "text", "tinyint")
		}
		return "CAST(" + c.name + " AS " + to + ")"
	case n < 18:
		return g.function(c.kind) + "(" + c.name + ")"
	case n < 20:
		for range 9 {
			if !c.kind.isNumber() {
				c = g.column(t)
			}
		}
		return c.name + operator + g.pick(g.selector(t, 2), g.value(c.kind).literal)
	case n < 23:
		return g.part(t, c)
	}
	k := c.kind
	return "(" + k.String() + ")" + g.marker(g.value(k).literal, "null")
}

// part writes a column or, if its type has any, an element, slice or field of it.
func (g *generator) part(t *table, c *column) string {
	for range 4 {
		if len(c.kind.elems) > 0 {
			break
		}
		c = g.column(t)
	}
	k := c.kind
	switch k.name {
	case "list":
		if g.chance(6) {
			return c.name + "[" + g.term(&kind{name: "int"}) + "]"
		}
	case "set", "map":
		if g.chance(3) {
			return c.name + "[" + g.pick("", g.value(k.elems[0]).literal) + ".." + g.pick("", g.value(k.elems[0]).literal) + "]"
		}
		return c.name + "[" + g.term(k.elems[0]) + "]"
	case "udt":
		return c.name + "." + k.fields[g.Intn(len(k.fields))]
	}
	return c.name
}

// several writes n values of a type, separated by commas.
func (g *generator) several(k *kind, n int) string {
	parts := make([]string, n)
	for i := range parts {
		parts[i] = g.term(k)
	}
	return strings.Join(parts, ", ")
}

// tuple writes one value for each column, in parentheses.
func (g *generator) tuple(list []*column) string {
	parts := make([]string, len(list))
	for i, c := range list {
		parts[i] = g.term(c.kind)
	}
	return fmt.Sprintf("(%s)", strings.Join(parts, ", "))
}
