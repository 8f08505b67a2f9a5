package main

import (
	"fmt"
	"strings"
)

// insert writes an INSERT. With good set the statement is valid, and only its columns and values are random.
func (g *generator) insert(t *table, good bool) {
	if t.counter {
		g.update(t)
		return
	}
	g.stamp(t)
	g.say(g.insertText(t, good))
}

func (g *generator) insertText(t *table, good bool) string {
	var columns []*column
	for _, c := range t.columns() {
		key := c.name[0] != 'v'
		if t.compact && len(t.clustering) > 1 && c == t.clustering[len(t.clustering)-1] && g.chance(4) {
			continue
		}
		if key && (good || !g.chance(40)) || !key && g.chance(2) {
			columns = append(columns, c)
		}
	}
	if len(columns) == 0 {
		columns = t.partition
	}
	if good {
		parts := make([]string, len(columns))
		for i, c := range columns {
			parts[i] = g.value(c.kind).literal
		}
		return "INSERT INTO " + t.name + " (" + names(columns) + ") VALUES (" + strings.Join(parts, ", ") + ")"
	}
	s := "INSERT INTO " + t.name + " (" + names(columns) + ") VALUES " + g.tuple(columns)
	if t.conditional && g.chance(3) {
		s += " IF NOT EXISTS"
	}
	return s + g.using(t, "TTL")
}

// using writes a USING clause with a TTL and sometimes a timestamp. It leaves out tables whose timestamps the server
// chooses.
func (g *generator) using(t *table, words ...string) string {
	if t.conditional || t.counter || !g.chance(4) {
		return ""
	}
	if g.chance(4) {
		words = append(words, "TIMESTAMP")
	}
	parts := make([]string, len(words))
	for i, w := range words {
		n := g.pick("100", "100000", "0")
		if w == "TIMESTAMP" {
			n = fmt.Sprint(g.clock - g.Intn(20))
		}
		if g.chance(20) {
			n = g.pick("-1", "null", "630720001")
		}
		parts[i] = w + " " + g.marker(n, "null")
	}
	return " USING " + strings.Join(parts, " AND ")
}

// update writes an UPDATE.
func (g *generator) update(t *table) {
	g.stamp(t)
	g.say(g.updateText(t))
}

func (g *generator) updateText(t *table) string {
	using := g.using(t, "TTL")
	static := g.chance(6)
	var sets []string
	for range 1 + g.Intn(2) {
		c := t.others[g.Intn(len(t.others))]
		if c.static != static && g.chance(2) {
			c = t.others[g.Intn(len(t.others))]
		}
		sets = append(sets, g.set(c))
	}
	return "UPDATE " + t.name + using + " SET " + strings.Join(sets, ", ") + g.keys(t, static) + g.ifs(t)
}

// set writes one assignment.
func (g *generator) set(c *column) string {
	k := c.kind
	switch {
	case k.name == "counter":
		return c.name + " = " + c.name + g.pick(" + ", " - ") + g.term(&kind{name: "bigint"})
	case g.chance(3):
		return c.name + " = " + g.term(k)
	case k.name == "list" && g.chance(2):
		return c.name + "[" + g.pick("0", "1", "-1") + "] = " + g.term(k.elems[0])
	case k.name == "list" && g.chance(3):
		return c.name + " = " + g.term(k) + " + " + c.name
	case k.name == "map" && g.chance(2):
		return c.name + "[" + g.term(k.elems[0]) + "] = " + g.term(k.elems[1])
	case k.name == "map" && g.chance(3):
		return c.name + " = " + c.name + " - " + g.term(&kind{name: "set", elems: k.elems[:1]})
	case k.name == "udt" && g.chance(2):
		i := g.Intn(len(k.fields))
		return c.name + "." + k.fields[i] + " = " + g.term(k.elems[i])
	case len(k.elems) > 0 && g.chance(3):
		return c.name + g.pick(" += ", " -= ") + g.term(k)
	case len(k.elems) > 0 || g.chance(20):
		return c.name + " = " + c.name + g.pick(" + ", " - ") + g.term(k)
	}
	return c.name + " = " + g.term(k)
}

// keys restricts the primary key. For a static column that is usually only the partition key.
func (g *generator) keys(t *table, static bool) string {
	var parts []string
	for _, c := range t.partition {
		if !g.chance(40) {
			parts = append(parts, g.equal(c))
		}
	}
	for _, c := range t.clustering {
		if !static && !g.chance(20) {
			parts = append(parts, g.equal(c))
		}
	}
	if g.chance(25) {
		parts = append(parts, g.condition(t))
	}
	if len(parts) == 0 {
		return ""
	}
	return " WHERE " + strings.Join(parts, " AND ")
}

// ifs writes the conditions of a conditional statement.
func (g *generator) ifs(t *table) string {
	if !t.conditional || !g.chance(2) {
		return ""
	}
	if g.chance(4) {
		return " IF EXISTS"
	}
	var parts []string
	for range 1 + g.Intn(2) {
		c := t.others[g.Intn(len(t.others))]
		k, op := c.kind, g.pick(" = ", " = ", " != ", " > ", " <= ")
		switch {
		case g.chance(5):
			parts = append(parts, c.name+" IN ("+g.several(k, g.Intn(3))+")")
		case g.chance(5):
			parts = append(parts, c.name+op+"null")
		case k.name == "list" && g.chance(2):
			parts = append(parts, c.name+"["+g.pick("0", "1")+"]"+op+g.term(k.elems[0]))
		case k.name == "map" && g.chance(2):
			parts = append(parts, c.name+"["+g.term(k.elems[0])+"]"+op+g.term(k.elems[1]))
		case k.name == "udt" && g.chance(2):
			parts = append(parts, c.name+"."+k.fields[0]+op+g.term(k.elems[0]))
		case len(k.elems) > 0 && g.chance(6):
			parts = append(parts, c.name+g.pick(" CONTAINS ", " CONTAINS KEY ")+g.term(k.elems[0]))
		default:
			parts = append(parts, c.name+op+g.term(k))
		}
	}
	return " IF " + strings.Join(parts, " AND ")
}

// remove writes a DELETE.
func (g *generator) remove(t *table) {
	g.stamp(t)
	g.say(g.removeText(t))
}

func (g *generator) removeText(t *table) string {
	s := "DELETE "
	static := false
	if g.chance(2) {
		c := t.others[g.Intn(len(t.others))]
		static = c.static
		s += g.pick(c.name, g.part(t, c)) + " "
	}
	s += "FROM " + t.name
	if !t.conditional && g.chance(8) {
		s += fmt.Sprintf(" USING TIMESTAMP %d", g.clock-g.Intn(30))
	}
	if g.chance(3) {
		return s + g.where(t, 2)
	}
	return s + g.keys(t, static) + g.ifs(t)
}

// batch writes a BATCH of statements about one or more tables.
func (g *generator) batch(t *table) {
	kind := g.pick("BATCH", "UNLOGGED BATCH")
	if t.counter && !g.chance(6) {
		kind = "COUNTER BATCH"
	}
	s := []string{"BEGIN " + kind}
	g.stamp(t)
	for range 1 + g.Intn(3) {
		switch {
		case g.chance(4):
			s = append(s, g.removeText(t)+";")
		case t.counter || g.chance(2):
			s = append(s, g.updateText(t)+";")
		default:
			s = append(s, g.insertText(t, false)+";")
		}
		if g.chance(6) {
			if u := g.table(); u.conditional == t.conditional {
				t = u
			}
		}
	}
	g.say(strings.Join(s, " ") + " APPLY BATCH")
}
