package main

import (
	"fmt"
	"slices"
	"strings"
)

// target says what a write addresses in its partition.
type target int

const (
	firstRow target = iota
	secondRow
	missingRow
	bothRows    // by IN
	fromFirst   // a range that begins with the first row
	afterFirst  // a range that begins just after it
	aroundFirst // a range with two bounds
	prefix      // the rows that share the first clustering value with the first row
	partition   // or its static row
)

// kind is a kind of write. In its text, # stands for a drawn number. The seeded rows hold numbers below and above all that are drawn.
type kind struct {
	verb   string
	target target
	// columns lists the columns that the write needs. An INSERT names them.
	columns string
	// text holds the values of an INSERT, the assignments of an UPDATE, or what a DELETE names.
	text string
	ttl  int
}

const (
	insert     = "INSERT"
	insertJSON = "INSERT JSON"
	update     = "UPDATE"
	remove     = "DELETE"
)

// kinds lists the kinds of write. A shape of table takes those for which it has the columns and the targets.
var kinds = []kind{
	{insert, firstRow, "", "", 0},
	{insert, firstRow, "", "", 100},
	{insert, firstRow, "v", "#", 0},
	{insert, firstRow, "v", "#", 100},
	{insert, firstRow, "v", "null", 0},
	{insert, firstRow, "l e m u", "[#], {#}, {#: #}, {a: #}", 0},
	{insert, firstRow, "v s", "#, #", 0},
	{insert, missingRow, "v", "#", 0},
	{insert, partition, "s", "#", 100},
	{insertJSON, firstRow, "w", "", 0},
	{insertJSON, firstRow, "w", " DEFAULT UNSET", 0},

	{update, firstRow, "v", "v = #", 0},
	{update, firstRow, "v", "v = #", 100},
	{update, firstRow, "v", "v = #", 300},
	{update, firstRow, "v", "v = null", 0},
	{update, firstRow, "w", "w = #", 0},
	{update, bothRows, "v", "v = #", 0},
	{update, partition, "s", "s = #", 0},
	{update, partition, "sl", "sl = sl + [#]", 0},
	{update, partition, "sl", "sl[0] = #", 0},
	{update, firstRow, "l", "l = [#, 1]", 0},
	{update, firstRow, "l", "l = l + [#, 8]", 100},
	{update, firstRow, "l", "l = [#, 2] + l", 0},
	{update, firstRow, "l", "l[1] = #", 0},
	{update, firstRow, "l", "l = l - [1, #]", 0},
	{update, firstRow, "e", "e = {}", 0},
	{update, firstRow, "e", "e = e + {#}", 0},
	{update, firstRow, "e", "e = e - {1, #}", 0},
	{update, firstRow, "m", "m = {1: #}", 0},
	{update, firstRow, "m", "m[1] = #", 100},
	{update, firstRow, "m", "m = m + {1: #, #: 0}", 0},
	{update, firstRow, "u", "u = {b: #}", 0},
	{update, firstRow, "u", "u.a = #", 0},
	{update, firstRow, "n", "n = n + #", 0},
	{update, firstRow, "n", "n = n - #", 0},
	{update, bothRows, "n sn", "n = n + #, sn = sn + 1", 0},
	{update, partition, "sn", "sn = sn + #", 0},

	{remove, firstRow, "v", "v", 0},
	{remove, firstRow, "l m u", "l, m, u", 0},
	{remove, firstRow, "l", "l[0]", 0},
	{remove, firstRow, "m u", "m[1], u.a", 0},
	{remove, firstRow, "n", "n", 0},
	{remove, partition, "s", "s", 0},
	{remove, firstRow, "", "", 0},
	{remove, secondRow, "", "", 0},
	{remove, fromFirst, "", "", 0},
	{remove, afterFirst, "", "", 0},
	{remove, aroundFirst, "", "", 0},
	{remove, prefix, "", "", 0},
	{remove, partition, "", "", 0},
}

// readsList reports whether the write depends on the stored elements of a list.
func (k kind) readsList() bool {
	return strings.Contains(k.text, "l[") || strings.Contains(k.text, "l - ")
}

// write is a kind of write with its drawn number, on a shape of table.
type write struct {
	kind
	shape  *shape
	number int
}

// statement returns the CQL of the write. The timestamp is 0 if it has none of its own, and the condition may be empty.
func (w write) statement(timestamp int, condition string) string {
	var options []string
	if timestamp != 0 {
		options = append(options, fmt.Sprint("TIMESTAMP ", timestamp))
	}
	if w.ttl != 0 {
		options = append(options, fmt.Sprint("TTL ", w.ttl))
	}
	using := ""
	if options != nil {
		using = "USING " + strings.Join(options, " AND ")
	}
	where := w.shape.where(w.target)
	var words []string
	switch w.verb {
	case update:
		words = []string{"UPDATE t", using, "SET", w.text, "WHERE", where, condition}
	case remove:
		words = []string{"DELETE", w.text, "FROM t", using, "WHERE", where, condition}
	default:
		words = []string{"INSERT INTO t", w.inserted(where), condition, using}
	}
	return strings.ReplaceAll(strings.Join(strings.Fields(strings.Join(words, " ")), " "), "#", fmt.Sprint(w.number))
}

// inserted returns the columns and values of an INSERT into the row that the given equations select.
func (w write) inserted(where string) string {
	var names, values, members []string
	for equation := range strings.SplitSeq(where, " AND ") {
		name, value, _ := strings.Cut(equation, " = ")
		names, values = append(names, name), append(values, value)
		members = append(members, fmt.Sprintf("%q: %s", name, value))
	}
	if w.verb == insertJSON {
		return fmt.Sprintf("JSON '{%s, %q: #}'%s", strings.Join(members, ", "), w.columns, w.text)
	}
	if w.columns != "" {
		names, values = append(names, strings.Fields(w.columns)...), append(values, w.text)
	}
	return "(" + strings.Join(names, ", ") + ") VALUES (" + strings.Join(values, ", ") + ")"
}

// conditions returns the conditions that the write can have. The list is empty if it addresses several rows.
func (w write) conditions() []string {
	static := w.target == partition && len(w.shape.targets) > 1
	switch {
	case slices.Contains([]target{bothRows, fromFirst, afterFirst, aroundFirst, prefix}, w.target):
		return nil
	case w.verb == insert || w.verb == insertJSON:
		return []string{"IF NOT EXISTS"}
	case static && w.columns == "":
		return nil
	case static:
		return []string{"IF EXISTS", "IF s != 5", "IF s > 0"}
	}
	return []string{"IF EXISTS", "IF v != 5", "IF v > 0"}
}
