package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cmd/helenus/internal/startcmd"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// TestSpellingsOfDataFolder starts one node under many names of its folders. Each start flushes, and finds the rows of all before.
func TestSpellingsOfDataFolder(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	root := filepath.Join(t.TempDir(), "with blank")
	must(t, os.MkdirAll(filepath.Join(root, "sub"), 0o700))
	must(t, os.Symlink(root, filepath.Join(root, "link")))
	spellings := []string{"./data", "data/", "sub/../data", root + "//data/.", "link/data", "../with blank/data"}
	for i, dir := range spellings {
		port := spareport.Number(t)
		cmd := command(t, "start", "--port", "0", "--admin-port", port, "--data-dir", dir)
		cmd.Dir, cmd.Env = root, append(cmd.Env, "HELENUS_COMMITLOG_DIRECTORY="+spellings[(i+4)%len(spellings)]+"/log")
		n := start(t, cmd)
		t.Cleanup(func() { _ = cmd.Process.Kill() })
		c := dialRaw(t, n.addr)
		c.query("CREATE KEYSPACE IF NOT EXISTS ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
		c.query("CREATE TABLE IF NOT EXISTS ks.t (k int PRIMARY KEY)")
		c.query(fmt.Sprintf("INSERT INTO ks.t (k) VALUES (%d)", i))
		succeed(t, "nodetool", "-p", port, "flush")
		if rows := c.rows("SELECT * FROM ks.t"); len(rows) != i+1 {
			t.Fatalf("in %s: %q", dir, rows)
		}
		n.stop(t)
	}
}

// TestOwnFilesInOtherSpellings gives verbs the node's own folders by other names. An import must not delete live files.
func TestOwnFilesInOtherSpellings(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	data, link := t.TempDir(), filepath.Join(t.TempDir(), "link")
	must(t, os.Symlink(data, link))
	o := operate(t, data)
	o.query("CREATE TABLE ks.t (k int PRIMARY KEY)")
	o.query("CREATE TABLE ks.u (k int PRIMARY KEY)")
	o.query("INSERT INTO ks.t (k) VALUES (1)")
	o.tool("flush")
	file := strings.Replace(o.files("*-Data.db")[0], data, link, 1)
	direct := filepath.Join(t.TempDir(), "table")
	must(t, os.Symlink(o.files("")[0], direct))
	for _, dir := range []string{filepath.Dir(file), direct + "/"} {
		for table, want := range map[string]string{"t": "the table's own folder", "u": "live SSTables of ks.t"} {
			if code, out, errs := call(t, "nodetool", "-p", o.port, "import", "ks", table, dir); code == 0 || !strings.Contains(out+errs, want) {
				t.Errorf("import of %s into %s: exit code %d, %s%s", dir, table, code, out, errs)
			}
		}
	}
	o.tool("import --copy-data ks u " + direct)
	o.tool("compact --user-defined " + file)
	o.stop(t)
	o = operate(t, data)
	if a, b := o.rows("SELECT * FROM ks.t"), o.rows("SELECT * FROM ks.u"); len(a) != 1 || len(b) != 1 {
		t.Errorf("the tables have %q and %q", a, b)
	}
}

// TestOneFolderTwice refuses two data directories that are one.
func TestOneFolderTwice(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	root := t.TempDir()
	must(t, os.Symlink(root, filepath.Join(root, "link")))
	file := filepath.Join(root, "cassandra.yaml")
	must(t, os.WriteFile(file, fmt.Appendf(nil, "data_file_directories: [%q, %q]", root+"/data", root+"/link/data"), 0o600))
	fails(t, "the folders overlap", "start", "--port", "0", "--admin-port", "0", "--config", file)
}

// TestOutputForMonitors checks what scripts read from a node that has done nothing yet.
func TestOutputForMonitors(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	o := operate(t, t.TempDir())
	mustMatch(t, o.tool("status"), `UN +127\.0\.0\.1 +[0-9.]+ KiB`)
	mustMatch(t, o.tool("tpstats"), `(?s)\nMUTATION_REQ +0 .*\nREAD_REQ +0 `)
}

// TestStemmingWithoutLocale checks that a start names a SASI index which no longer stems.
func TestStemmingWithoutLocale(t *testing.T) {
	harness.Tier2(t)
	t.Setenv("HELENUS_SASI_INDEXES_ENABLED", "true")
	o := operate(t, t.TempDir())
	o.query("CREATE TABLE ks.t (k int PRIMARY KEY, a text, b text)")
	for column, more := range map[string]string{"a": "", "b": ", 'tokenization_locale': 'en'"} {
		o.query("CREATE CUSTOM INDEX of_" + column + " ON ks.t (" + column + ") USING 'org.apache.cassandra.index.sasi.SASIIndex' WITH OPTIONS = {" +
			"'analyzer_class': 'org.apache.cassandra.index.sasi.analyzer.StandardAnalyzer', 'tokenization_enable_stemming': 'true'" + more + "}")
	}
	o.stop(t)
	log := operate(t, o.data).stop(t)
	if mustMatch(t, log, "stemming without a locale.*of_a"); strings.Count(log, "stemming without a locale") != 1 {
		t.Error(log)
	}
}

// TestBitnamiProperties checks that a node reads the properties which Bitnami's image writes into cassandra-env.sh.
func TestBitnamiProperties(t *testing.T) {
	harness.Tier2(t)
	t.Setenv("CASSANDRA_CFG_ENV_JVM_OPTS", "$JVM_OPTS -Dcassandra.write_survey=true")
	fails(t, "write_survey=true is not supported", "cassandra", "-f", "--"+startcmd.EntryFlag)
}
