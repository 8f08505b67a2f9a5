package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cmd/helenus/internal/cli"
	"github.com/helenusdb/helenus/internal/harness"
)

// randomChange returns a statement for the table of TestLoad.
func randomChange(random *rand.Rand, at int) string {
	const key = " WHERE k = # AND a = # AND b = # AND c = #"
	forms := []string{
		"INSERT INTO % (k, a, b, c, v, m, u) VALUES (#, #, #, #, #, {#: #}, {x: #}) @", "INSERT INTO % (k, a, b, c) VALUES (#, #, #, #) @ AND TTL 90000",
		"UPDATE % @ SET l = l + [#, #], e = e + {#}, m[#] = #, u.y = #" + key, "UPDATE % @ AND TTL 90000 SET v = #, l = [#] + l" + key,
		"UPDATE % @ SET l = [#], e = e - {#}, u.x = null" + key, "UPDATE % @ SET s = # WHERE k = #", "DELETE v, m[#] FROM % @" + key, "DELETE FROM % @" + key,
	}
	if random.IntN(12) == 0 {
		forms = []string{"a = # AND b = #", "a = # AND b > # AND b <= #", "a >= # AND a < #", "(a, b) > (#, #) AND (a, b, c) <= (#, #, #)", "a = # AND (b, c) < (#, #)"}
		for i := range forms {
			forms[i] = "DELETE FROM % @ WHERE k = # AND " + forms[i]
		}
	}
	text := strings.Replace(forms[random.IntN(len(forms))], "@", fmt.Sprint("USING TIMESTAMP ", at), 1)
	for strings.Contains(text, "#") {
		text = strings.Replace(text, "#", fmt.Sprint(random.IntN(4)), 1)
	}
	return text
}

// TestLoad loads a random history twice into a second table. Older writes then show whether the tombstones are equal too.
// LOAD_INTO names another server for that table, such as a Cassandra with an empty keyspace ks.
func TestLoad(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	o := operate(t, t.TempDir())
	o.query("CREATE TYPE ks.u (x int, y int)")
	address := cmp.Or(os.Getenv("LOAD_INTO"), o.addr)
	into := dialRaw(t, address)
	into.query("CREATE TYPE IF NOT EXISTS ks.u (x int, y int)")
	both := func(text string) {
		o.query(strings.Replace(text, "%", "ks.t", 1))
		into.query(strings.Replace(text, "%", "ks.copy", 1))
	}
	both("CREATE TABLE % (k int, a int, b int, c int, s int static, v int, l list<int>, e set<int>, m map<int, int>, u u, PRIMARY KEY (k, a, b, c)) " +
		"WITH CLUSTERING ORDER BY (a ASC, b DESC, c ASC)")
	into.query("ALTER TABLE ks.copy WITH default_time_to_live = 500")
	o.query("DELETE FROM ks.t USING TIMESTAMP 900 WHERE k = 0")
	o.query("BEGIN BATCH USING TIMESTAMP 5000 DELETE FROM ks.t WHERE k = 4 AND a < 2; DELETE FROM ks.t WHERE k = 4 AND a >= 2; UPDATE ks.t SET s = 1 WHERE k = 4 APPLY BATCH")
	random := rand.New(rand.NewPCG(1, 2))
	for i := range 900 {
		if o.query(strings.Replace(randomChange(random, 10+2*i), "%", "ks.t", 1)); i%300 == 299 {
			o.tool("flush ks")
		}
	}
	args := []string{"sstable", "load", "-d", address, o.files("")[0], "--target-table"}
	for _, at := range []int{1, 700, 1400} {
		succeed(t, append(args, "copy")...)
		for i := range 5 * 64 {
			both(fmt.Sprintf("UPDATE %% USING TIMESTAMP %d AND TTL 0 SET v = 9, e = e + {1}, m[1] = 9, u.x = 9 WHERE k = %d AND a = %d AND b = %d AND c = %d", at, i/64, i/16%4, i/4%4, i%4))
		}
		const query = "SELECT k, a, b, c, s, v, l, e, m, u, writetime(v), writetime(l), writetime(m), ttl(v) / 50000 FROM ks."
		if got, want := into.rows(query+"copy"), o.rows(query+"t"); len(want) < 100 || !slices.Equal(got, want) {
			t.Fatalf("%d rows, want %d; wrong are %.300q", len(got), len(want), slices.DeleteFunc(got, func(r string) bool { return slices.Contains(want, r) }))
		}
	}
	into.query("CREATE TABLE ks.narrow (k int, a int, b int, c int, PRIMARY KEY (k, a, b, c))")
	into.query("CREATE TABLE ks.floats (k float PRIMARY KEY)")
	for table, want := range map[string]string{"narrow": "--skip-missing-columns", "floats": "column k is partition_key float", "nope": "no table ks.nope"} {
		fails(t, want, append(args, table)...)
	}
	succeed(t, append(args, "narrow", "--skip-missing-columns")...)
}

// TestLoadRefusesRangeOfThriftClass checks that a deletion is loaded only if it covers the same rows in each order of a composite.
func TestLoadRefusesRangeOfThriftClass(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	o := operate(t, t.TempDir())
	for _, table := range []string{"t", "copy"} {
		o.query("CREATE TABLE ks." + table + " (k int, c 'CompositeType(Int32Type)', d int, PRIMARY KEY (k, c, d))")
	}
	o.query("DELETE FROM ks.t WHERE k = 1 AND c = '1' AND d > 0")
	o.tool("flush ks")
	args := []string{"sstable", "load", "-d", o.addr, o.files("")[0], "--target-table", "copy"}
	succeed(t, args...)
	o.query("DELETE FROM ks.t WHERE k = 2 AND c > '1'")
	o.tool("flush ks")
	fails(t, "range deletion", args...)
}

// TestSnapshotInByteOrderIsImported drops a table that sorts a composite by its bytes, and imports its snapshot as the refusal advises.
func TestSnapshotInByteOrderIsImported(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	o := operate(t, t.TempDir())
	create := func(table, class string) {
		o.query("CREATE TABLE ks." + table + " (k int, c '" + class + "', PRIMARY KEY (k, c))")
	}
	create("t", "ByteOrder(CompositeType(Int32Type))")
	for _, c := range []string{"'-1'", "'1'", "'2'"} {
		o.query("INSERT INTO ks.t (k, c) VALUES (1, " + c + ")")
	}
	o.query("DELETE FROM ks.t WHERE k = 1 AND c > '2'")
	want := o.rows("SELECT * FROM ks.t")
	o.tool("snapshot -t saved ks")
	o.query("DROP TABLE ks.t")
	saved := o.files("snapshots/saved")[0]

	create("plain", "CompositeType(Int32Type)")
	if code, out, errs := call(t, "nodetool", "-p", o.port, "import", "--copy-data", "ks", "plain", saved); code == 0 || !strings.Contains(out+errs, "ByteOrder(") {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
	create("again", "ByteOrder(CompositeType(Int32Type))")
	o.tool("import --copy-data ks again " + saved)
	if got := o.rows("SELECT * FROM ks.again"); len(want) != 2 || !slices.Equal(got, want) {
		t.Errorf("the rows are %q, and were %q", got, want)
	}
}

// TestLoadNodeFolder loads a killed node whose rows are only in its commit log, which lies outside its data folder.
func TestLoadNodeFolder(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	const create = "CREATE TABLE ks.t (k int PRIMARY KEY)"
	from, to := newMachine(t), operate(t, t.TempDir())
	from.up("CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", create, "INSERT INTO ks.t (k) VALUES (1)")
	to.query(create)
	args := []string{"sstable", "load", "--nodes", to.addr, from.data}
	fails(t, "is running", args...)
	from.servedNode.cmd.Process.Kill()
	from.servedNode.cmd.Wait()
	must(t, os.Rename(from.path("log"), from.path("moved")))
	fails(t, "not complete", args...)
	succeed(t, append(args, from.path("moved"))...)
	if rows := to.rows("SELECT k FROM ks.t"); len(rows) != 1 {
		t.Errorf("the cluster has %d rows", len(rows))
	}
	must(t, os.Rename(from.path("moved"), from.path("log")))
	if out := succeed(t, args...); !strings.Contains(out, "1 rows") {
		t.Errorf("the log is not found in its own place:\n%s", out)
	}
}

func TestLoadOfDifferingCounterIsPartial(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	const create = "CREATE TABLE ks.c (k int PRIMARY KEY, n counter)"
	from, to := newMachine(t), operate(t, t.TempDir())
	from.up("CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", create, "UPDATE ks.c SET n = n + 1 WHERE k = 1")
	from.servedNode.cmd.Process.Kill()
	from.servedNode.cmd.Wait()
	to.query(create)
	to.query("UPDATE ks.c SET n = n + 5 WHERE k = 1")
	args := []string{"sstable", "load", "--nodes", to.addr, "--only", "ks.c", from.data}
	if code := run(args); code != cli.ExitPartial {
		t.Errorf("the exit code is %d", code)
	}
	succeed(t, append(args, "--force")...)
	succeed(t, args...)
}

// TestLoadGolden loads SSTables of Cassandra twice, and compares the rows with what its driver read.
func TestLoadGolden(t *testing.T) {
	harness.Tier2(t)
	dir, schemaOnly, data := dataDirectory(t, "da"), dataDirectory(t, "da"), filepath.Join(t.TempDir(), "data")
	os.RemoveAll(filepath.Join(schemaOnly, "golden"))
	imported := succeed(t, "import", "--data-dir", data, "--skip-unsupported", schemaOnly)
	t.Setenv("HELENUS_EXPIRATION_DATE_OVERFLOW_POLICY", "CAP") // one row expires in 2046
	o := operate(t, data)
	cases, _ := filepath.Glob(filepath.Join(goldenLive, "*", "rows.json"))
	tables, rows := 0, 0
	for _, name := range cases {
		var g goldenRows
		if b, _ := os.ReadFile(name); json.Unmarshal(b, &g) != nil || g.Table == "" || !strings.Contains(imported, g.Table+": ") {
			continue
		}
		folders, _ := filepath.Glob(filepath.Join(dir, strings.Replace(g.Table, ".", "/", 1)+"-*"))
		for range 2 {
			if code := run(append([]string{"sstable", "load", "--skip-missing-columns", "--connections=4", "-d", o.addr}, folders...)); code != 0 {
				t.Errorf("%s: exit code %d", g.Table, code)
			}
		}
		tables, rows = tables+1, rows+compareRows(t, o.rawClient, "da", &g)
	}
	if t.Logf("%d tables, %d rows", tables, rows); tables < goldenTables {
		t.Error("too few tables")
	}
}
