package oracle

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
)

// TestJudge runs all scripts against a new Helenus (or the server at HELENUS_ADDR) and compares the answers with
// Cassandra's recorded ones. Reads fail for tombstones here, so that their errors are compared too.
func TestJudge(t *testing.T) { judgeWith(t, "", "tombstone_failure_policy: fail") }

// TestViews does the same with the scripts about materialized views, which a setting must enable.
func TestViews(t *testing.T) { judgeWith(t, "views", "materialized_views_enabled: true") }

// TestUserFunctions does the same with the scripts about user functions, which a setting must enable.
func TestUserFunctions(t *testing.T) {
	judgeWith(t, "userfunctions", "user_defined_functions_enabled: true")
}

// TestAccess does the same with the scripts about roles and permissions, for which clients log in.
func TestAccess(t *testing.T) { judgeWith(t, "auth", accessSettings...) }

// TestCompact does the same with the scripts about compact tables.
func TestCompact(t *testing.T) {
	judgeWith(t, "compact", "drop_compact_storage_enabled: true", "materialized_views_enabled: true")
}

// TestSASI does the same with the scripts about SASI indexes.
func TestSASI(t *testing.T) { judgeWith(t, "sasi", "sasi_indexes_enabled: true") }

// TestMasks does the same with the scripts about masked columns.
func TestMasks(t *testing.T) {
	judgeWith(t, "masks", append([]string{"dynamic_data_masking_enabled: true", "user_defined_functions_enabled: true"}, accessSettings...)...)
}

// TestDialect6 does the same with the answers of Cassandra 6.0-alpha2.
func TestDialect6(t *testing.T) {
	judgeWith(t, "dialect6", "cql_dialect: 6.0", "materialized_views_enabled: true", "user_defined_functions_enabled: true")
}

// judgeWith judges a folder of scripts with settings as cassandra.yaml has them.
func judgeWith(t *testing.T, folder string, settings ...string) {
	var env []string
	for _, s := range settings {
		name, value, _ := strings.Cut(s, ": ")
		env = append(env, "HELENUS_"+strings.ToUpper(name)+"="+value)
	}
	judgeFolder(t, filepath.Join("scripts", folder), os.Getenv("HELENUS_ADDR"), env...)
}

// accessSettings are the settings of cassandra.yaml used to record the scripts about roles and permissions (run.sh).
// Permissions are not cached, so that each statement sees the effect of the one before it.
var accessSettings = []string{
	"authenticator: PasswordAuthenticator", "authorizer: CassandraAuthorizer", "roles_validity: 0ms", "permissions_validity: 0ms",
	"credentials_validity: 0ms", "materialized_views_enabled: true",
}

// scriptsPerNode is the number of scripts above which a folder gets another node. Scripts spend most of their time waiting, for the disk
// or because Cassandra needed a pause at that place, so the nodes run side by side.
const scriptsPerNode = 5

// judgeFolder judges the scripts of a folder on the server at an address. If the address is empty, it starts nodes with the variables in
// env. Then the rows that each script leaves must also survive a flush, a compaction and a restart, and the nodes must log no error.
func judgeFolder(t *testing.T, folder, address string, env ...string) {
	deviations, err := LoadDeviations("deviations.md")
	if err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(folder, "*.cql"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no scripts: %v", err)
	}
	if address != "" {
		for _, file := range files {
			t.Run(scriptName(file), func(t *testing.T) { judgeFile(t, NewRunner(address).Run, file, deviations) })
		}
		return
	}

	t.Parallel()
	shares := slices.Collect(slices.Chunk(files, scriptsPerNode))
	var keepers []*keeper
	for range shares {
		keepers = append(keepers, startKeeper(t, env))
	}
	var ran atomic.Int64
	var nodes sync.WaitGroup
	for i, node := range keepers {
		nodes.Go(func() {
			for _, file := range shares[i] {
				t.Run(scriptName(file), func(t *testing.T) {
					ran.Add(1)
					judgeFile(t, func(s *Script) ([]Answer, error) { return node.play(t, s) }, file, deviations)
				})
			}
		})
	}
	nodes.Wait()
	for _, node := range keepers {
		node.judgeStored(t)
	}
	if t.Failed() || int(ran.Load()) < len(files) {
		return
	}
	for _, v := range deviations {
		// A row is checked with the first folder that has scripts of its name.
		own, _ := filepath.Glob(filepath.Join(folder, v.Scripts+".cql"))
		plain, _ := filepath.Glob(filepath.Join("scripts", v.Scripts+".cql"))
		if !v.Used() && own != nil && (folder == "scripts" || plain == nil) {
			t.Errorf("integration/oracle/deviations.md:%d: nothing differs like this any more: %s", v.Line, v.Statement)
		}
	}
}

func scriptName(file string) string { return strings.TrimSuffix(filepath.Base(file), ".cql") }

// judgeFile compares the answers that "run" gives to a script with the recorded ones.
func judgeFile(t *testing.T, run func(*Script) ([]Answer, error), file string, deviations []*Deviation) {
	script, err := LoadScript(file)
	if err != nil {
		t.Fatal(err)
	}
	want, err := LoadAnswers(strings.TrimSuffix(file, ".cql") + ".answers")
	if err != nil {
		t.Fatal(err)
	}
	got, err := run(script)
	if err != nil {
		t.Error(err)
	}
	diffs, err := Compare(script.Name, want, got, deviations)
	if err != nil {
		t.Error(err)
	}
	for _, d := range diffs {
		if d.Deviation == nil {
			t.Error(d.String())
		}
	}
}

// TestRecordings checks, without a server, that each script has a complete recording, and that reading and writing a
// recording does not change it.
func TestRecordings(t *testing.T) {
	files, err := filepath.Glob(filepath.Join("scripts", "*.cql"))
	if err != nil {
		t.Fatal(err)
	}
	statements := 0
	for _, file := range files {
		script, err := LoadScript(file)
		if err != nil {
			t.Fatal(err)
		}
		answers, err := LoadAnswers(strings.TrimSuffix(file, ".cql") + ".answers")
		if err != nil {
			t.Fatal(err)
		}
		if len(answers) != len(script.Steps) {
			t.Errorf("%s: %d statements, %d answers", file, len(script.Steps), len(answers))
			continue
		}
		for i, a := range answers {
			if a.Title != script.Steps[i].Title() {
				t.Errorf("%s:%d: recorded for %q", file, script.Steps[i].Line, a.Title)
			}
		}
		statements += len(answers)
		if again := ParseAnswers(FormatAnswers(answers)); len(again) != len(answers) {
			t.Errorf("%s: %d answers become %d when written", file, len(answers), len(again))
		}
	}
	if statements < 1000 {
		t.Errorf("%d statements; the judge is to have a thousand", statements)
	}
}

func TestParseScript(t *testing.T) {
	script, err := ParseScript("x", `--- a comment
-- page 3
-- values int:1, name='a;b', null
SELECT *
FROM t;
BEGIN BATCH
  INSERT INTO t (k) VALUES (1);
APPLY BATCH;
-- raw
SELECT 1;;
-- end
-- batch unlogged
-- values int:1
INSERT INTO t (k) VALUES (?);
-- end
-- execute p
`)
	if err != nil {
		t.Fatal(err)
	}
	titles := []string{"SELECT * FROM t", "BEGIN BATCH INSERT INTO t (k) VALUES (1); APPLY BATCH", "SELECT 1;;",
		"BATCH(1) INSERT INTO t (k) VALUES (?)", "EXECUTE p"}
	if len(script.Steps) != len(titles) {
		t.Fatalf("%d steps", len(script.Steps))
	}
	for i, want := range titles {
		if got := script.Steps[i].Title(); got != want {
			t.Errorf("step %d is %q, not %q", i, got, want)
		}
	}
	if s := script.Steps[0]; s.Page != 3 || len(s.Values) != 3 || s.Values[1].name != "name" || s.Line != 4 {
		t.Errorf("the directives of %+v", s)
	}
}

func TestParseScriptRefuses(t *testing.T) {
	for _, text := range []string{"-- nope\n", "SELECT 1", "-- raw\nx\n", "-- end\n", "-- page x\nSELECT 1;", "-- batch odd\n"} {
		if _, err := ParseScript("x", text); err == nil {
			t.Errorf("%q is taken", text)
		}
	}
}

func TestSame(t *testing.T) {
	for _, c := range []struct {
		want, got string
		same      bool
	}{
		{"void", "void", true},
		{"error 0x2000 line 1:5 no viable alternative", "error 0x2000 line 1:5 unexpected token", true},
		{"error 0x2000 line 1:5 no viable alternative", "error 0x2000 line 1:6 no viable alternative", false},
		{"error 0x2000 Unknown property 'a'", "error 0x2000 Unknown property 'b'", false},
		{"error 0x2200 line 1:5 a", "error 0x2200 line 1:5 b", false},
	} {
		if got := same([]string{c.want}, []string{c.got}); got != c.same {
			t.Errorf("%q and %q: %v", c.want, c.got, got)
		}
	}
}

func TestValuesRoundTrip(t *testing.T) {
	for _, c := range []struct{ typ, literal, text string }{
		{"int", "-5", "-5"}, {"text", "'it''s'", `"it's"`}, {"varint", "-129", "-129"}, {"varint", "128", "128"},
		{"decimal", "-1.50", "-150E-2"}, {"boolean", "true", "true"}, {"inet", "::1", "::1"},
		{"list<int>", "[1, 2]", "[1, 2]"}, {"map<text, int>", "{'a': 1}", `{"a": 1}`}, {"tuple<int, text>", "(1, 'a')", `(1, "a")`},
		{"vector<float, 2>", "[1.5, 2]", "[1.5, 2]"}, {"vector<text, 2>", "['a', 'bc']", `["a", "bc"]`},
		{"duration", "-1/-2/-300", "-1mo-2d-300ns"}, {"timestamp", "1970-01-01T00:00:01.000Z", "1970-01-01T00:00:01.000Z"},
		{"date", "1969-12-31", "1969-12-31"}, {"double", "1e300", "1e+300"}, {"list<list<int>>", "[[1], []]", "[[1], []]"},
	} {
		typ, err := parseCQLType(c.typ)
		if err != nil {
			t.Fatal(err)
		}
		b, err := encodeLiteral(typ, c.literal)
		if err != nil {
			t.Errorf("%s %s: %v", c.typ, c.literal, err)
			continue
		}
		if got := printValue(typ, b); got != c.text {
			t.Errorf("%s %s is printed %s, not %s", c.typ, c.literal, got, c.text)
		}
	}
}

func TestSortSignatures(t *testing.T) {
	const in = "error 0x2200 x (known type signatures: s.g : (int, text) -> int, s.f : (map<int, int>) -> int)"
	const want = "error 0x2200 x (known type signatures: s.f : (map<int, int>) -> int, s.g : (int, text) -> int)"
	if got := SortSignatures(in); got != want {
		t.Errorf("%s", got)
	}
	if got := SortSignatures("error 0x2200 other"); got != "error 0x2200 other" {
		t.Errorf("%s", got)
	}
}
