package main

import (
	"fmt"
	"strings"
)

// selection writes a SELECT.
func (g *generator) selection(t *table) {
	if !t.conditional {
		g.directive("now %d", now)
	}
	if g.chance(4) {
		g.directive("page %d", 1+g.Intn(5))
	}
	if g.extra(2) {
		g.directive("as %s", g.pick(readers...))
	}
	s := "SELECT "
	if g.chance(12) {
		s += "JSON "
	}
	distinct := g.chance(15)
	switch {
	case distinct:
		s += "DISTINCT " + names(t.partition)
		if g.chance(3) {
			s += ", " + g.column(t).name
		}
	case g.chance(3):
		s += "*"
	default:
		parts := make([]string, 1+g.Intn(4))
		for i := range parts {
			parts[i] = g.selector(t, 0)
			if g.chance(15) {
				parts[i] += fmt.Sprintf(" AS a%d", i)
			}
		}
		s += strings.Join(parts, ", ")
	}
	s += " FROM " + t.name
	s += g.where(t, g.Intn(10))
	if len(t.clustering) > 0 && g.chance(12) {
		s += " GROUP BY " + names(t.columns()[:1+g.Intn(len(t.partition)+len(t.clustering))])
	}
	near := ""
	for _, c := range t.others {
		if c.kind.name == "vector" && g.chance(10) {
			near = " ORDER BY " + c.name + " ANN OF " + g.term(c.kind)
		}
	}
	if near != "" {
		s += near
		g.directive("unordered")
		g.directive("mask warnings")
	} else if len(t.clustering) > 0 && g.chance(7) {
		s += " ORDER BY " + g.order(t)
	}
	if g.chance(12) {
		s += " PER PARTITION LIMIT " + g.limit()
	}
	if near != "" && !g.chance(10) {
		s += " LIMIT 1000" // returns all rows: the order of two equally near vectors is undefined
	} else if g.chance(7) {
		s += " LIMIT " + g.limit()
	}
	if strings.Contains(s, " WHERE ") && g.chance(2) || g.chance(20) {
		s += " ALLOW FILTERING"
	}
	g.say(s)
}

func (g *generator) limit() string {
	n := g.pick("1", "1", "2", "3", "5", "10")
	if g.chance(25) {
		n = g.pick("0", "-1", "null", "'a'")
	}
	return g.marker(n, "int:"+g.pick("1", "2", "0", "-1"))
}

// order writes ORDER BY. The clustering columns are usually all in their own order or all reversed.
func (g *generator) order(t *table) string {
	turned := g.chance(2)
	var parts []string
	for _, c := range t.clustering[:1+g.Intn(len(t.clustering))] {
		way := " ASC"
		if c.desc != turned {
			way = " DESC"
		}
		if g.chance(20) {
			way = ""
		}
		parts = append(parts, c.name+way)
	}
	if g.chance(15) {
		parts = append(parts, g.column(t).name)
	}
	return strings.Join(parts, ", ")
}

// where writes a WHERE clause in one of several forms, or none.
func (g *generator) where(t *table, form int) string {
	var parts []string
	switch {
	case form == 0:
		return ""
	case form == 1:
		op := g.pick(" > ", " >= ", " < ", " <= ", " = ")
		parts = append(parts, "token("+names(t.partition)+")"+op+g.pick("token"+g.tuple(t.partition), "0", "-9223372036854775808"))
		if g.chance(3) {
			parts = append(parts, "token("+names(t.partition)+")"+g.pick(" > ", " <= ")+"0")
		}
	case form < 8:
		for _, c := range t.partition {
			if !g.chance(20) {
				parts = append(parts, g.equal(c))
			}
		}
	}
	if form > 1 {
		parts = append(parts, g.slices(t)...)
	}
	for g.chance(4) {
		parts = append(parts, g.condition(t))
	}
	if len(parts) == 0 {
		return ""
	}
	if g.chance(15) {
		g.Shuffle(len(parts), func(i, j int) { parts[i], parts[j] = parts[j], parts[i] })
	}
	return " WHERE " + strings.Join(parts, " AND ")
}

// equal writes a restriction with = or IN.
func (g *generator) equal(c *column) string {
	if g.chance(4) {
		return c.name + " IN (" + g.several(c.kind, g.Intn(12)%4) + ")"
	}
	return c.name + " = " + g.term(c.kind)
}

// slices restricts a prefix of the clustering columns: some by equality, and perhaps one or several more by a range.
func (g *generator) slices(t *table) []string {
	var parts []string
	if len(t.clustering) == 0 {
		return nil
	}
	n := g.Intn(len(t.clustering) + 1)
	for _, c := range t.clustering[:n] {
		parts = append(parts, g.equal(c))
	}
	rest := t.clustering[n:]
	if len(rest) == 0 || g.chance(3) {
		return parts
	}
	slice := func() string { return g.pick(" > ", " >= ", " < ", " <= ") }
	switch g.Intn(5) {
	case 0, 1:
		parts = append(parts, rest[0].name+slice()+g.term(rest[0].kind))
		if g.chance(3) {
			parts = append(parts, rest[0].name+slice()+g.term(rest[0].kind))
		}
	case 2:
		several := rest[:1+g.Intn(len(rest))]
		parts = append(parts, "("+names(several)+")"+slice()+g.tuple(several))
		if g.chance(3) {
			several = rest[:1+g.Intn(len(rest))]
			parts = append(parts, "("+names(several)+")"+slice()+g.tuple(several))
		}
	case 3:
		several := rest[:1+g.Intn(len(rest))]
		parts = append(parts, "("+names(several)+") = "+g.tuple(several))
	case 4:
		several := rest[:1+g.Intn(len(rest))]
		parts = append(parts, "("+names(several)+") IN ("+g.tuple(several)+", "+g.tuple(several)+")")
	}
	return parts
}

// condition restricts any column with any operator.
func (g *generator) condition(t *table) string {
	c := g.column(t)
	switch k := c.kind; k.name {
	case "list", "set":
		if g.chance(2) {
			return c.name + " CONTAINS " + g.term(k.elems[0])
		}
	case "map":
		switch g.Intn(4) {
		case 0:
			return c.name + " CONTAINS " + g.term(k.elems[1])
		case 1:
			return c.name + " CONTAINS KEY " + g.term(k.elems[0])
		case 2:
			return c.name + "[" + g.term(k.elems[0]) + "]" + g.pick(" = ", " = ", " > ") + g.term(k.elems[1])
		}
	}
	switch g.Intn(20) {
	case 0:
		return c.name + " IS NOT NULL"
	case 1:
		return c.name + " LIKE " + g.term(&kind{name: "text"})
	case 2:
		return c.name + " != " + g.term(c.kind)
	case 3:
		return c.name + g.pick(" CONTAINS ", " CONTAINS KEY ") + g.term(c.kind)
	case 4, 5:
		return c.name + " IN (" + g.several(c.kind, g.Intn(3)) + ")"
	}
	return c.name + g.pick(" = ", " = ", " = ", " > ", " <= ") + g.term(c.kind)
}
