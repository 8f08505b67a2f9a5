package values

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// statement is one step of a script for package oracle, without the closing semicolon.
type statement struct {
	text string
	// way names how a write gives its value. It is "" for other statements.
	way string
	// needed says that the node must accept the statement. It may refuse any other one, as a fault of the client.
	needed bool
}

// plan holds the statements of one seed.
type plan struct {
	// setup creates the tables, and writes a good value to each. The statements in "flawed" come afterwards.
	setup, flawed []statement
	// reads has one query for each table and view.
	reads []string
	// tables lists the tables without their views.
	tables []*table
}

// table is a table of a plan.
type table struct {
	name string
	// lines has the flawed rows as JSON, for helenus load.
	lines []string
}

// place is where a table has its column v, whose type is drawn. The format gives the columns of the table.
type place struct {
	format string
	isKey  bool
}

var places = []place{
	{"id int, c int, v %s, PRIMARY KEY (id, c)", false},
	{"id int, c int, v %s STATIC, PRIMARY KEY (id, c)", false},
	{"id int, c int, v %s, PRIMARY KEY (id, c, v)", true},
	{"id int, c int, v %s, PRIMARY KEY ((id, v), c)", true},
}

// ways lists how a statement can give a value.
var ways = []string{"literal", "bound", "marker", "json", "from_json", "function", "cast", "user function", "condition", "batch", "transaction"}

// drawPlan draws two tables for each native type: one with that type or a compound of it, and one with more deeply nested types. In any
// seven consecutive seeds, the first has the native type once by itself, and once in each kind of compound.
func drawPlan(seed uint64) *plan {
	d := &schemaDrawer{chance: rand.New(rand.NewPCG(seed, 0))}
	var types []*cqlType
	for i, n := range natives {
		shallow, deep := &cqlType{native: n}, &cqlType{native: n}
		if kind := (seed + uint64(i)) % uint64(len(compounds)+1); kind > 0 {
			shallow = d.around(compounds[kind-1], shallow)
		}
		for range 2 + d.chance.IntN(2) {
			deep = d.around(compounds[d.chance.IntN(len(compounds))], deep)
		}
		types = append(types, shallow, deep)
	}
	p := &plan{}
	for _, text := range d.creates {
		p.setup = append(p.setup, statement{text: text, needed: true})
	}
	for i, t := range types {
		p.addTable(d.chance, &table{name: fmt.Sprint("t", i)}, t)
	}
	return p
}

// addTable adds a table with a column of the type t, with an index, a view and a function where the type allows them, and the writes to it.
func (p *plan) addTable(chance *rand.Rand, added *table, t *cqlType) {
	table := added.name
	p.tables = append(p.tables, added)
	at := places[chance.IntN(len(places))]
	if t.has("duration") {
		at = places[0]
	}
	column := t.frozen()
	if !at.isKey && chance.IntN(2) == 0 {
		column = t.String()
	}
	create := fmt.Sprintf("CREATE TABLE %s (%s)", table, fmt.Sprintf(at.format, column))
	if chance.IntN(4) == 0 {
		create += " WITH transactional_mode = 'full'"
	}
	p.setup = append(p.setup, statement{text: create, needed: true})
	p.reads = append(p.reads, "SELECT * FROM "+keyspace+"."+table)
	if at == places[0] && column == t.frozen() && !t.has("duration") {
		key := []string{"v, id, c", "id, v, c"}[chance.IntN(2)]
		p.setup = append(p.setup, statement{needed: true, text: fmt.Sprintf(
			"CREATE MATERIALIZED VIEW %[1]s_view AS SELECT * FROM %[1]s WHERE id IS NOT NULL AND c IS NOT NULL AND v IS NOT NULL PRIMARY KEY (%s)", table, key)})
		p.reads = append(p.reads, "SELECT * FROM "+keyspace+"."+table+"_view")
	}
	target := "v"
	if strings.HasPrefix(column, "frozen<") && slices.Contains([]string{list, set, dict}, t.kind) {
		target = "FULL(v)"
	}
	p.setup = append(p.setup,
		statement{text: fmt.Sprintf("CREATE INDEX ON %s (%s)%s", table, target, []string{"", " USING 'sai'"}[chance.IntN(2)])},
		statement{text: fmt.Sprintf("CREATE FUNCTION same_%s (x %s) CALLED ON NULL INPUT RETURNS %[2]s LANGUAGE java AS 'return x;'", table, t)})

	v := goodValue(t)
	for _, way := range ways {
		s := write(table, len(p.setup), way, v, v)
		s.needed = way == "bound" || way == "literal"
		p.setup = append(p.setup, s)
	}
	for _, part := range v.all() {
		for part.flaw = empty; part.flaw <= long; part.flaw++ {
			for _, way := range ways {
				p.flawed = append(p.flawed, write(table, len(p.setup)+len(p.flawed)+1<<20, way, v, part))
			}
			added.lines = append(added.lines, fmt.Sprintf(`{"id": %d, "c": 1, "v": %s}`, len(added.lines), v.json()))
		}
		part.flaw = good
	}
}

// write returns a statement that writes v to a row of its own. The value "part" is v itself, or the part of v that has the flaw.
func write(table string, id int, way string, v, part *value) statement {
	insert := func(term string) string {
		return fmt.Sprintf("INSERT INTO %s (id, c, v) VALUES (%d, 0, %s)", table, id, term)
	}
	fromBlob := func(odd *value) string {
		if odd.of.kind != "" || odd.of.has("'") || odd.of.name == "blob" {
			return ""
		}
		return fmt.Sprintf("blob_as_%s(%s)", odd.of.name, odd.bound())
	}
	text := ""
	switch way {
	case "literal":
		text = insert(v.literal(func(*value) string { return "" }))
	case "bound":
		text = "-- prepare\n-- values " + v.bound() + "\n" + insert("?")
	case "marker":
		text = insert(v.literal(func(*value) string { return "?" }))
		if strings.Contains(text, "?") {
			text = "-- prepare\n-- values " + part.bound() + "\n" + text
		}
	case "json":
		text = fmt.Sprintf(`INSERT INTO %s JSON '{"id": %d, "c": 0, "v": %s}'`, table, id, v.json())
	case "from_json":
		text = insert("from_json('" + v.json() + "')")
	case "function":
		text = insert(v.literal(fromBlob))
	case "cast":
		text = insert(v.literal(func(odd *value) string {
			if fromBlob(odd) == "" {
				return ""
			}
			return fmt.Sprintf("CAST(blob_as_int(%s) AS %s)", odd.bound(), odd.of.name)
		}))
	case "user function":
		text = insert(fmt.Sprintf("same_%s(%s)", table, v.literal(fromBlob)))
	case "condition":
		text = insert("from_json('"+v.json()+"')") + " IF NOT EXISTS"
	case "batch":
		text = fmt.Sprintf("BEGIN BATCH %s; DELETE FROM spare WHERE id = %d; APPLY BATCH", insert(v.literal(fromBlob)), id)
	case "transaction":
		text = fmt.Sprintf("BEGIN TRANSACTION %s; COMMIT TRANSACTION", insert(v.literal(fromBlob)))
	}
	return statement{text: text, way: way}
}

// keyspace holds the tables of a plan.
const keyspace = "drawn"
