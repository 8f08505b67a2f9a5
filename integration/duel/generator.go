package main

import (
	"fmt"
	"math/rand"
	"strings"
)

// now is the time, in seconds, from which TTLs are counted. It lies in the future, because compaction would otherwise
// remove expired data.
const now = 1_900_000_000

// generator writes one script. binds collects the values for the bind markers of the statement being written.
type generator struct {
	*rand.Rand
	out      strings.Builder
	keyspace string
	types    []*kind
	tables   []*table
	clock    int // default timestamp of the last write, in microseconds
	mood     [5]int
	wrong    int // percentage of the statements after the schema that are broken in one place
	// overloads holds the types that have user functions. It is nil in a script without extras.
	overloads map[string]bool

	prepared bool
	binds    []string
}

// column is a column of a table. desc applies only to clustering columns.
type column struct {
	name   string
	kind   *kind
	static bool
	desc   bool
}

// table is one table. A conditional table is also written by conditional statements, whose timestamps the server
// chooses.
type table struct {
	name        string
	partition   []*column
	clustering  []*column
	others      []*column
	counter     bool
	compact     bool
	conditional bool
	attached    bool // most of its indexes are storage-attached (SAI)
}

// recipe says what a script holds: size statements about three tables, of which wrong percent are broken in one place.
type recipe struct {
	size, wrong int
	extras      bool
}

// extra is true once in n times in a script with extras. Other scripts draw no number for it.
func (g *generator) extra(n int) bool { return g.overloads != nil && g.chance(n) }

// script returns the script for a seed.
func script(keyspace string, seed uint64, r recipe) string {
	g := &generator{Rand: rand.New(rand.NewSource(int64(seed))), keyspace: keyspace}
	g.mood = moods[g.Intn(len(moods))]
	fmt.Fprintf(&g.out, "--- Written by duel from seed %d.\n", seed)
	g.say("CREATE KEYSPACE " + keyspace + " WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
	g.say("USE " + keyspace)
	if r.extras {
		g.overloads = map[string]bool{}
		g.createReaders()
	}
	for i := range 2 {
		u := &kind{name: "udt", udt: fmt.Sprintf("u%d", i)}
		var fields []string
		for j := range 1 + g.Intn(3) {
			k := g.native(false)
			if i > 0 && g.Intn(3) == 0 {
				k = g.compound(0)
				k.frozen = k.name != "tuple" && k.name != "vector"
			}
			u.elems, u.fields = append(u.elems, k), append(u.fields, fmt.Sprintf("f%d", j))
			fields = append(fields, u.fields[j]+" "+k.String())
		}
		g.say("CREATE TYPE " + u.udt + " (" + strings.Join(fields, ", ") + ")")
		g.types = append(g.types, u)
	}
	for i := range 3 {
		g.create(i)
	}
	for range r.size / 5 {
		g.statement(func() { g.insert(g.table(), true) })
	}
	g.wrong = r.wrong
	for range r.size {
		g.statement(func() { g.any() })
	}
	return g.out.String()
}

// moods are the percentages of SELECT, INSERT, UPDATE, DELETE and BATCH; the rest is DDL. Each script uses one of them.
var moods = [][5]int{{62, 8, 12, 9, 3}, {62, 8, 12, 9, 3}, {30, 14, 26, 14, 12}, {25, 10, 20, 20, 24}, {40, 10, 10, 5, 2}}

// any writes a statement of any kind.
func (g *generator) any() {
	t := g.table()
	n := g.Intn(100)
	for i, write := range []func(*table){g.selection, func(t *table) { g.insert(t, false) }, g.update, g.remove, g.batch} {
		if n -= g.mood[i]; n < 0 {
			write(t)
			return
		}
	}
	g.alter(t)
}

func (g *generator) table() *table { return g.tables[g.Intn(len(g.tables))] }

func (g *generator) pick(words ...string) string { return words[g.Intn(len(words))] }

// chance is true once in n times, on average.
func (g *generator) chance(n int) bool { return g.Intn(n) == 0 }

// say writes a statement without directives.
func (g *generator) say(text string) {
	if g.wrong > 0 && g.Intn(100) < g.wrong {
		g.out.WriteString("-- raw\n" + g.broken(text) + "\n-- end\n")
		return
	}
	g.out.WriteString(text + ";\n")
}

// statement writes the statement that f writes, in a quarter of the cases as a prepared one. f must write its
// directives first, and then call say once.
func (g *generator) statement(f func()) {
	g.prepared, g.binds = g.chance(4), nil
	before := g.out.String()
	g.out.Reset()
	f()
	text := g.out.String()
	g.out.Reset()
	g.out.WriteString(before)
	if len(g.binds) > 0 {
		fmt.Fprintf(&g.out, "-- prepare\n-- values %s\n", strings.Join(g.binds, ", "))
	}
	g.out.WriteString(text)
	g.prepared = false
}

// directive writes a directive of the judge, which applies to the next statement.
func (g *generator) directive(format string, a ...any) { fmt.Fprintf(&g.out, "-- "+format+"\n", a...) }

// stamp gives a write its own timestamp, and the fixed time from which TTLs are counted.
func (g *generator) stamp(t *table) {
	if !t.conditional {
		g.clock++
		g.directive("timestamp %d", g.clock)
		g.directive("now %d", now)
	}
}

// create writes CREATE TABLE, and sometimes indexes on the table.
func (g *generator) create(i int) {
	t := &table{name: fmt.Sprintf("t%d", i), counter: i == 2 && g.chance(3), conditional: g.chance(2), attached: g.chance(2)}
	key := func(prefix string, j int) *column {
		k := g.native(true)
		if g.chance(8) {
			// Cassandra takes an empty map in a descending column for a set, and fails.
			for k = g.compound(0); k.name == "map"; k = g.compound(0) {
			}
			k.frozen = k.name != "tuple" && k.name != "vector"
		}
		return &column{name: fmt.Sprintf("%s%d", prefix, j), kind: k}
	}
	for j := range 1 + g.Intn(4)/3 {
		t.partition = append(t.partition, key("p", j))
	}
	for j := range g.Intn(4) {
		c := key("c", j)
		c.desc = g.chance(3)
		t.clustering = append(t.clustering, c)
	}
	for j := range 2 + g.Intn(6) {
		c := &column{name: fmt.Sprintf("v%d", j), kind: g.native(false), static: len(t.clustering) > 0 && g.chance(4)}
		switch {
		case t.counter:
			c.kind = &kind{name: "counter"}
		case g.chance(2):
			c.kind = g.compound(1)
			c.kind.frozen = c.kind.name != "tuple" && c.kind.name != "vector" && g.chance(3)
		}
		t.others = append(t.others, c)
	}
	if g.extra(2) {
		g.makeCompact(t)
	}
	g.tables = append(g.tables, t)
	g.say(t.create())
	if g.extra(1) {
		g.createFunctions(t)
		g.maskSome(t)
	}
	for range g.Intn(4) {
		g.index(t)
	}
}

// create returns the CREATE TABLE statement.
func (t *table) create() string {
	var parts []string
	var order []string
	for _, c := range t.columns() {
		s := c.name + " " + c.kind.String()
		if c.static {
			s += " static"
		}
		parts = append(parts, s)
	}
	for _, c := range t.clustering {
		if c.desc {
			order = append(order, c.name+" DESC")
		} else {
			order = append(order, c.name+" ASC")
		}
	}
	key := "(" + names(t.partition) + ")"
	if len(t.clustering) > 0 {
		key += ", " + names(t.clustering)
	}
	s := "CREATE TABLE " + t.name + " (" + strings.Join(parts, ", ") + ", PRIMARY KEY (" + key + "))"
	var with []string
	if t.compact {
		with = append(with, "COMPACT STORAGE")
	}
	if len(order) > 0 {
		with = append(with, "CLUSTERING ORDER BY ("+strings.Join(order, ", ")+")")
	}
	if len(with) > 0 {
		s += " WITH " + strings.Join(with, " AND ")
	}
	return s
}

// columns returns all columns, keys first.
func (t *table) columns() []*column {
	var out []*column
	return append(append(append(out, t.partition...), t.clustering...), t.others...)
}

func names(list []*column) string {
	out := make([]string, len(list))
	for i, c := range list {
		out[i] = c.name
	}
	return strings.Join(out, ", ")
}

// column returns a random column.
func (g *generator) column(t *table) *column {
	all := t.columns()
	return all[g.Intn(len(all))]
}
