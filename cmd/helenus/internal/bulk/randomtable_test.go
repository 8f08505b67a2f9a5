package bulk

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// literals has awkward values of each native type.
var literals = map[string][]string{
	"ascii":     {"'a'", "' '", `'\"'`, "'null'"},
	"text":      {"''", "' a '", "'a,b;c'", `'"'`, "'x\r\ny\n'", `'C:\new\'`, "'é😀\ufffd'", "'it''s'", "'NULL'", "'[1]'", "'\t\x01'", "'v0'"},
	"tinyint":   {"-128", "127", "0"},
	"smallint":  {"-32768", "32767"},
	"int":       {"-2147483648", "2147483647", "7"},
	"bigint":    {"-9223372036854775808", "9223372036854775807", "9007199254740993"},
	"varint":    {"0", "-129", "123456789012345678901234567890123456789012345"},
	"decimal":   {"1.50", "-0.000000001", "1E+300", "1.234", "12345678901234567890.123456789012345678901"},
	"float":     {"0.1", "NaN", "-Infinity", "3.4028235E38", "1.4E-45", "7.038531E-26", "-0.0", "16777216"},
	"double":    {"0.30000000000000004", "NaN", "Infinity", "1.7976931348623157E308", "4.9E-324", "1E20", "1.234"},
	"boolean":   {"true", "false"},
	"blob":      {"0x", "0x00", "0xff0a2c22"},
	"uuid":      {"00000000-0000-0000-0000-000000000000", "f47ac10b-58cc-4372-a567-0e02b2c3d479"},
	"timeuuid":  {"a386b5f0-4ab6-11eb-8249-000000000000", "13814000-1dd2-11b2-8080-808080808080"},
	"timestamp": {"0", "-1", "1700000000123", "-62135596800001", "9223372036854775807", "253402300799999"},
	"date":      {"'1970-01-01'", "'0001-01-01'", "'2024-02-29'", "0", "4294967295"},
	"time":      {"'00:00:00'", "930", "'23:59:59.999999999'"},
	"inet":      {"'10.0.0.1'", "'::1'", "'2001:db8::ff00:42:8329'"},
	"duration":  {"0s", "1y2mo3d4h5ns", "-3d1us"},
}

// randomType is a CQL type with a source of its literals.
type randomType struct {
	name    string
	literal func() string
}

// generator makes random tables.
type generator struct {
	*bed
	*rand.Rand
	userTypes int
}

func (g *generator) native(name string) randomType {
	return randomType{name, func() string { return literals[name][g.IntN(len(literals[name]))] }}
}

// frozen returns a type for an element. An ordered type has no duration.
func (g *generator) frozen(depth int, ordered bool) randomType {
	if depth > 0 && g.IntN(2) == 0 {
		t := g.compound(g.IntN(compoundKinds), depth-1, ordered)
		if !strings.HasPrefix(t.name, "vector") {
			t.name = "frozen<" + t.name + ">"
		}
		return t
	}
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(literals)), func(name string) bool { return ordered && name == "duration" })
	return g.native(names[g.IntN(len(names))])
}

const compoundKinds = 6

func (g *generator) compound(kind, depth int, ordered bool) randomType {
	key, value := g.frozen(depth, true), g.frozen(depth, ordered)
	some := func(brackets string, one func() string) func() string {
		return func() string {
			return brackets[:1] + strings.Join(sliceutil.Map(make([]int, g.IntN(4)), func(int) string { return one() }), ", ") + brackets[1:]
		}
	}
	orNull := func(t randomType) string { return []string{"null", t.literal(), t.literal()}[g.IntN(3)] }
	switch kind {
	case 0:
		return randomType{"list<" + value.name + ">", some("[]", value.literal)}
	case 1:
		return randomType{"set<" + key.name + ">", some("{}", key.literal)}
	case 2:
		return randomType{"map<" + key.name + ", " + value.name + ">", some("{}", func() string { return key.literal() + " : " + value.literal() })}
	case 3:
		return randomType{"tuple<" + key.name + ", " + value.name + ">", func() string { return "(" + orNull(key) + ", " + orNull(value) + ")" }}
	case 4:
		e := g.native([]string{"float", "varint", "ascii"}[g.IntN(3)])
		return randomType{"vector<" + e.name + ", 2>", func() string { return "[" + e.literal() + ", " + e.literal() + "]" }}
	}
	g.userTypes++
	g.run(fmt.Sprintf(`CREATE TYPE k.u%d (z %s, "A b" %s)`, g.userTypes, key.name, value.name))
	return randomType{fmt.Sprint("u", g.userTypes), func() string { return "{z: " + orNull(key) + `, "A b": ` + orNull(value) + "}" }}
}

// table creates and fills k.source with columns of all types. It returns the table's definition, and the selectors of all times.
func (g *generator) table(rows int) (definition string, times []string) {
	columns := sliceutil.Map(slices.Sorted(maps.Keys(literals)), g.native)
	for kind := range 2 * compoundKinds {
		columns = append(columns, g.compound(kind%compoundKinds, 2, false))
	}
	key := g.frozen(1, true)
	definition = `(p int, "C" ` + key.name + ", s list<int> STATIC"
	for i, c := range columns {
		definition += fmt.Sprintf(", v%d %s", i, c.name)
		times = append(times, fmt.Sprintf("writetime(v%d), ttl(v%[1]d)", i))
	}
	definition += `, PRIMARY KEY (p, "C"))`
	g.run("CREATE TABLE k.source "+definition, "INSERT INTO k.source (p, s) VALUES (-1, [1, 1])", "INSERT INTO k.source (p, s) VALUES (0, [2, 1, 2])")
	g.run(`INSERT INTO k.source (p, "C") VALUES (-2, ` + key.literal() + ")")
	for n := range rows {
		where := fmt.Sprintf(`p = %d AND "C" = %s`, n/3, key.literal())
		for write := range 3 {
			assignments := []string{"v0 = 'a'"}
			for i, c := range columns {
				switch kind, _, _ := strings.Cut(c.name, "<"); {
				case i == 0 || g.IntN(2) == 0:
				case kind == "list" || kind == "set" || kind == "map":
					assignments = append(assignments, fmt.Sprintf("v%d = v%[1]d + %s", i, c.literal()))
				default:
					assignments = append(assignments, fmt.Sprintf("v%d = %s", i, c.literal()))
				}
			}
			g.run(fmt.Sprintf("UPDATE k.source USING TIMESTAMP %d AND TTL %d SET %s WHERE %s", 10*n+write+5, g.IntN(3)*199_999, strings.Join(assignments, ", "), where))
		}
	}
	return definition, append(times, "writetime(s)")
}
