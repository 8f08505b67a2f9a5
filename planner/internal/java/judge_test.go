package java

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/types"
)

var (
	cassandra = flag.String("cassandra", "", "address of a Cassandra with user functions, to judge new random bodies")
	bodies    = flag.Int("bodies", 5000, "how many bodies it judges")
	seed      = flag.Uint64("seed", 1, "of the bodies")
	keep      = flag.Int("record", 0, "how many answers of each kind to keep in "+recording)
)

const (
	recording   = "testdata/judged.txt"
	refused     = "refused"
	miscompiled = "miscompiled"
)

// parameters are those of each random body, with the three rows that it is called on. w chooses among the bodies that
// share a function in Cassandra, where creating one is slow.
var parameters = [][5]string{
	{"w", "int", "0", "0", "0"},
	{"i", "int", "2", "-2147483648", "1000"},
	{"l", "bigint", "3", "-1234567890123", "9223372036854775807"},
	{"d", "double", "1.5", "-1234.5678", "1e21"},
	{"f", "float", "0.25", "-3.3", "1e-10"},
	{"z", "boolean", "true", "false", "true"},
	{"nul", "int", "1", "null", "-1"},
	{"s", "text", `"a,b c"`, `"42"`, `""`},
	{"li", "list<int>", "[3, 1, 2]", "[1000, -5, 1000, 17, 0]", "[]"},
	{"ls", "set<text>", `["a", "abc"]`, `["12", "x", "yy", "zzz"]`, `["b"]`},
	{"mp", "map<text, int>", `{"a": 1, "abc": 2}`, `{"12": 500, "one": 1, "three": 3, "two": 2}`, "{}"},
	{"tu", "tuple<int, text, double, list<int>>", `[1, "a'b", 2.5, [1, 2]]`, "[null, null, null, null]", `[-7, "", 0, []]`},
	{"dec", "decimal", "12.345", "-0.50", "0"},
	{"vi", "varint", "6", "-123456789012345678901234567890", "0"},
	{"ts", "timestamp", "1600000000123", "-8640000001", "1615689000000"},
	{"u", "uuid", `"50554d6e-29bb-11e5-b345-feff819cdc9f"`, `"f47ac10b-58cc-4372-a567-0e02b2c3d479"`, `"00000000-0000-4000-8000-000000000001"`},
	{"b", "blob", `"0x0102030405060708ff"`, `"0x80"`, `"0x"`},
	{"dt", "date", `"2020-01-02"`, `"1969-12-31"`, `"2400-02-29"`},
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

var judged, rows = func() (s Signature, rows [3][][]byte) {
	s = Signature{Returns: types.TText, CalledOnNull: true}
	for _, p := range parameters {
		t := must(types.Parse(p[1], nil))
		s.Names, s.Args = append(s.Names, p[0]), append(s.Args, t)
		for i := range rows {
			var v []byte
			if decoded := must(types.DecodeJSON(p[2+i])); decoded != nil {
				v = must(t.FromJSON(decoded))
			}
			rows[i] = append(rows[i], v)
		}
	}
	return s, rows
}()

var exceptionClass = regexp.MustCompile(`(?:[a-z0-9]+\.)+[A-Z]\w+`)

// outcome is a result, or the class of an exception.
func outcome(v []byte, err error) string {
	if err != nil {
		return "throws " + exceptionClass.FindString(err.Error())
	}
	return string(v)
}

func outcomes(body string) []string {
	p, err := Compile(judged, body)
	if err != nil {
		return []string{refused}
	}
	var all []string
	for _, row := range rows {
		all = append(all, outcome(p.Call(&Host{}, row)))
	}
	return all
}

var (
	inexact    = regexp.MustCompile(`Math\.(a?sin|a?cos|a?tan|hypot|pow|exp|log|cbrt)`)
	longNumber = regexp.MustCompile(`\d\.\d{12,}`)
)

// compare reports whether the outcomes differ only in the last digits of what Java too defines only approximately.
func compare(t *testing.T, body string, want []string) (nearly bool) {
	t.Helper()
	rounded := func(s string) string {
		return longNumber.ReplaceAllStringFunc(s, func(n string) string { return n[:13] })
	}
	got := outcomes(body)
	if slices.Equal(got, want) {
		return false
	}
	if inexact.MatchString(body) && slices.EqualFunc(got, want, func(a, b string) bool { return rounded(a) == rounded(b) }) {
		return true
	}
	_, err := Compile(judged, body)
	t.Errorf("%s\n got %q %v\nwant %q", body, got, err, want)
	return false
}

// TestJudged compares with what Cassandra 5.0.6 made of random bodies. With -cassandra it asks one about new bodies.
func TestJudged(t *testing.T) {
	if *cassandra != "" {
		askCassandra(t)
		return
	}
	lines := strings.Split(strings.TrimSpace(string(must(os.ReadFile(recording)))), "\n")
	for _, line := range lines {
		fields := strings.Split(line, "\t")
		for i, f := range fields[1:] {
			fields[i+1] = must(strconv.Unquote(f))
		}
		compare(t, fields[0], fields[1:])
	}
	if len(lines) < 500 {
		t.Errorf("%d bodies are recorded", len(lines))
	}
}

// judge is a connection to a Cassandra.
type judge struct {
	*client.Conn
	t *testing.T
}

func (j judge) do(format string, args ...any) {
	if _, err := j.Query(fmt.Sprintf(format, args...)); err != nil {
		j.t.Fatal(err)
	}
}

// create returns the reason why Cassandra refuses a body. Without replace it only compiles it.
func (j judge) create(body string, replace bool) error {
	var list []string
	for _, p := range parameters {
		list = append(list, p[0]+" "+p[1])
	}
	how := map[bool]string{true: "OR REPLACE FUNCTION", false: "FUNCTION IF NOT EXISTS"}[replace]
	_, err := j.Query(fmt.Sprintf("CREATE %s o_bodies.f(%s) CALLED ON NULL INPUT RETURNS text LANGUAGE java AS '%s'", how, strings.Join(list, ", "),
		strings.ReplaceAll(body, "'", "''")))
	if e, ok := errors.AsType[*cql.Error](err); err != nil && (!ok || e.Code != cql.CodeInvalid) {
		j.t.Fatal(err)
	}
	return err
}

var warning = regexp.MustCompile(`deprecated|no effect|not used|Dead code|Type safety|Unlikely|identical|Null pointer|Redundant`)

// run returns the outcomes of some bodies.
func (j judge) run(all []string) (answers [][]string) {
	packed := "switch (w) {\n"
	for i, body := range all {
		packed += fmt.Sprintf("case %d: { %s }\n", i, body)
	}
	if err := j.create(packed+"} return null;", true); err != nil {
		line := regexp.MustCompile(`Line (\d+): .*`)
		for _, found := range line.FindAllStringSubmatch(err.Error(), -1) { // warnings are among them
			if i := must(strconv.Atoi(found[1])) - 2; !warning.MatchString(found[0]) && j.create(all[i], false) != nil {
				j.t.Log(found[0])
				return slices.Insert(j.run(slices.Delete(slices.Clone(all), i, i+1)), i, []string{refused})
			}
		}
		if len(all) == 1 { // Cassandra's compiler has written invalid byte code
			j.t.Logf("%.120v", err)
			return [][]string{{miscompiled}}
		}
		return append(j.run(all[:len(all)/2]), j.run(all[len(all)/2:])...)
	}
	for i := range all {
		var list []string
		for row := range rows {
			res, err := j.Query(fmt.Sprintf("SELECT f(%d, %s) FROM o_bodies.t WHERE w = %d", i, strings.Join(judged.Names[1:], ", "), row))
			if err != nil {
				res.Rows = [][][]byte{{nil}}
			}
			list = append(list, outcome(res.Rows[0][0], err))
		}
		answers = append(answers, list)
	}
	return answers
}

func askCassandra(t *testing.T) {
	j := judge{must(client.Dial(t.Context(), *cassandra, client.Options{})), t}
	defer j.Close()
	var columns []string
	for i, name := range judged.Names {
		columns = append(columns, name+" "+judged.Args[i].Freeze().String())
	}
	j.do("CREATE KEYSPACE IF NOT EXISTS o_bodies WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
	j.do("CREATE TABLE IF NOT EXISTS o_bodies.t (%s, PRIMARY KEY (w))", strings.Join(columns, ", "))
	for row := range rows {
		var fields []string
		for _, p := range parameters[1:] {
			fields = append(fields, fmt.Sprintf("%q: %s", p[0], p[2+row]))
		}
		j.do(`INSERT INTO o_bodies.t JSON $$ {"w": %d, %s} $$`, row, strings.Join(fields, ", "))
	}
	g := newGenerator(*seed)
	var kept []string
	nearly := 0
	note := func(n int, body string, answer []string) {
		if compare(t, body, answer) {
			nearly++
		}
		if n < *keep {
			for _, a := range answer {
				body += "\t" + strconv.Quote(a)
			}
			kept = append(kept, body)
		}
	}
	ran, illTyped := 0, 0
	for ran < *bodies {
		var pack []string
		for len(pack) < 40 {
			if body := g.body(nil); len(body) < 1500 {
				pack = append(pack, body)
			}
		}
		for i, answer := range j.run(pack) {
			switch answer[0] {
			case miscompiled:
			case refused:
				compare(t, pack[i], answer)
				illTyped++
			default:
				note(ran, pack[i], answer)
				ran++
			}
		}
	}
	faulty := 0
	for faulty < *bodies/5 {
		if body := g.faultyBody(); len(body) < 700 {
			if j.create(body, false) == nil {
				t.Errorf("Cassandra takes %s", body)
			}
			note(faulty, body, []string{refused})
			faulty++
		}
	}
	t.Logf("%d bodies ran, of which %d differ in last digits; %d were ill-typed by chance, %d had a fault", ran, nearly, illTyped, faulty)
	if *keep > 0 {
		if err := os.WriteFile(recording, []byte(strings.Join(kept, "\n")+"\n"), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}
