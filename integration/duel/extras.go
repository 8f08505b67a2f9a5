package main

import (
	"fmt"
	"maps"
	"slices"
)

// The extras are user functions, compact tables and masks. Scripts with them need the settings of TestMasks and
// drop_compact_storage_enabled.

// readers are the roles that see masks. The second may restrict masked columns.
var readers = []string{"duel_plain", "duel_tests"}

// bodies holds a function from each type to itself. Its argument is x, which is never null.
var bodies = map[string]string{
	"int": "return x * 31 + 7;", "bigint": "return x << 3 ^ x;", "smallint": "return (short) (x * 3);", "tinyint": "return (byte) (x + 1);",
	"text": "return x.toUpperCase() + x.length();", "ascii": "return x + x;", "boolean": "return !x;", "double": "return x / 3;",
	"float": "return x * x;", "varint": "return x.negate().shiftLeft(1);", "decimal": "return x.multiply(x);",
}

// createReaders writes the roles.
func (g *generator) createReaders() {
	for _, r := range readers {
		g.say(fmt.Sprintf("CREATE ROLE IF NOT EXISTS %s WITH LOGIN = true AND PASSWORD = '%[1]s'", r))
		g.say("GRANT SELECT ON KEYSPACE " + g.keyspace + " TO " + r)
		g.say("GRANT EXECUTE ON ALL FUNCTIONS IN KEYSPACE " + g.keyspace + " TO " + r)
	}
	g.say("GRANT SELECT_MASKED ON KEYSPACE " + g.keyspace + " TO " + readers[1])
}

// userFunction returns the name of a function or aggregate of the keyspace that takes a type.
func (g *generator) userFunction(k *kind) string {
	if bodies[k.name] != "" {
		return g.pick("mix", "mix", "same", "shown", "last")
	}
	return g.pick("same", "same", "missing", "last")
}

// createFunctions writes the overloads for the types of a table that have none yet. Cassandra compiles each, which is slow, so
// only some columns get them.
func (g *generator) createFunctions(t *table) {
	wanted := map[string]*kind{}
	for _, c := range t.columns() {
		if k := c.kind.thawed(); len(wanted) < 2 && !g.overloads[k.String()] && k.name != "counter" && g.chance(2) {
			wanted[k.String()] = k
		}
	}
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		g.overloads[name] = true
		create := func(f, args, onNull, returns, body string) {
			g.say(fmt.Sprintf("CREATE FUNCTION %s (%s) %s ON NULL INPUT RETURNS %s LANGUAGE java AS '%s'", f, args, onNull, returns, body))
		}
		create("same", "x "+name, g.pick("CALLED", "RETURNS NULL"), name, "return x;")
		if body := bodies[wanted[name].name]; body != "" {
			create("mix", "x "+name, "RETURNS NULL", name, body)
			create("shown", "x "+name, "CALLED", "text", `return "<" + x + ">";`)
		} else {
			create("missing", "x "+name, "CALLED", "boolean", "return x == null;")
		}
		create("later", "s "+name+", x "+name, "CALLED", name, "return x == null ? s : x;")
		g.say(fmt.Sprintf("CREATE AGGREGATE last (%s) SFUNC later STYPE %[1]s", name))
	}
}

// mask returns a mask that usually fits a type.
func (g *generator) mask(k *kind) string {
	switch {
	case (k.name == "text" || k.name == "ascii") && g.chance(2):
		return g.pick("mask_inner(1, 0)", "mask_outer(1, null, '#')", "mask_inner(null, 1)")
	case bodies[k.name] != "" && g.overloads[k.name] && g.chance(2):
		return "mix()"
	case len(k.elems) == 0 && k.name != "counter" && g.chance(2):
		return "mask_replace(" + g.value(k).literal + ")"
	}
	return g.pick("DEFAULT", "DEFAULT", "mask_null()")
}

// makeCompact turns t into a table that can have COMPACT STORAGE.
func (g *generator) makeCompact(t *table) {
	t.compact = true
	if len(t.clustering) > 0 {
		t.others = t.others[:1]
	}
	for _, c := range t.others {
		c.static, c.kind.frozen = false, slices.Contains([]string{"list", "set", "map", "udt"}, c.kind.name)
	}
	if t.counter { // Cassandra cannot count in a row that lacks a clustering value
		t.clustering = t.clustering[:min(1, len(t.clustering))]
	}
}

// maskSome gives masks to some columns of a new table.
func (g *generator) maskSome(t *table) {
	for _, c := range t.columns() {
		if g.chance(4) {
			g.say("ALTER TABLE " + t.name + " ALTER " + c.name + " MASKED WITH " + g.mask(c.kind))
		}
	}
}

// alterExtras writes DDL about the extras.
func (g *generator) alterExtras(t *table, c *column) {
	switch alter := "ALTER TABLE " + t.name; {
	case t.compact && g.chance(3):
		g.say(alter + " DROP COMPACT STORAGE")
	case g.chance(3):
		g.say(alter + " ALTER " + c.name + " DROP MASKED")
	case g.chance(4) && !c.kind.frozen:
		g.say("DROP " + g.pick("FUNCTION same", "FUNCTION mix", "AGGREGATE last") + " (" + c.kind.String() + ")")
	default:
		g.say(alter + " ALTER " + c.name + " MASKED WITH " + g.mask(c.kind))
	}
}
