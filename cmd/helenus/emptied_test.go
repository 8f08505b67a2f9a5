package main

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// machine is a node with a folder for each kind of file, as ccm and Cassandra's packages lay them out.
type machine struct {
	*operated
	root string
}

func newMachine(t *testing.T) *machine {
	m := &machine{operated: &operated{t: t, port: spareport.Number(t)}, root: t.TempDir()}
	m.data = m.path("data")
	must(t, os.WriteFile(m.path("cassandra.yaml"), fmt.Appendf(nil, "data_file_directories: [%[1]s/data]\ncommitlog_directory: %[1]s/log\n"+
		"hints_directory: %[1]s/hints\nsaved_caches_directory: %[1]s/caches\ncdc_enabled: true\ncdc_raw_directory: %[1]s/cdc\nauto_snapshot: false\n", m.root), 0o600))
	return m
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func (m *machine) path(name string) string { return filepath.Join(m.root, name) }

func (m *machine) args() []string {
	return []string{"start", "--config", m.path("cassandra.yaml"), "--port", "0", "--admin-port", m.port, "--internode-port", "0"}
}

// up starts the node and runs statements.
func (m *machine) up(statements ...string) {
	m.t.Helper()
	n := start(m.t, command(m.t, m.args()...))
	m.t.Cleanup(func() { n.cmd.Process.Kill(); n.cmd.Wait() })
	m.servedNode, m.rawClient = n, dialRaw(m.t, n.addr)
	m.run(statements...)
}

func (m *machine) run(statements ...string) {
	for _, s := range statements {
		m.query(s)
	}
}

// empty removes the content of the folders that match the patterns. Like "rm -rf DIR/*", it leaves hidden files.
func (m *machine) empty(patterns ...string) {
	for _, p := range patterns {
		names, _ := filepath.Glob(m.path(p + "/[^.]*"))
		for _, name := range names {
			must(m.t, os.RemoveAll(name))
		}
	}
}

// expect compares the rows of a query for one int.
func (m *machine) expect(when, query string, want ...int) {
	m.t.Helper()
	var rows []string
	for _, v := range want {
		rows = append(rows, fmt.Sprintf("%08x", v))
	}
	if got := m.rows(query); fmt.Sprint(got) != fmt.Sprint(rows) {
		m.t.Errorf("%s: %s gives %v, want %v", when, query, got, want)
	}
}

var firstRow = []string{
	"CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
	"CREATE TABLE ks.t (k int, c int, v int, PRIMARY KEY (k, c)) WITH cdc = true", "INSERT INTO ks.t (k, c, v) VALUES (1, 1, 1)",
}

// TestEmptiedFolders empties folders as guides to restores and ccm's clear do.
func TestEmptiedFolders(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	const query, lost = "SELECT c FROM ks.t", "commit log was emptied"
	m := newMachine(t)
	m.up(firstRow...)
	m.tool("drain")
	m.stop(t)
	m.empty("log")
	m.up("INSERT INTO ks.t (k, c) VALUES (1, 2)")
	m.expect("after a drain", query, 1, 2)
	must(t, m.cmd.Process.Kill())
	m.cmd.Wait()
	if out := m.out.String(); strings.Contains(out, lost) {
		t.Errorf("nothing was lost:\n%s", out)
	}

	m.empty("log")
	m.up()
	m.expect("after a kill", query, 1)
	if out := m.stop(t); !strings.Contains(out, lost) {
		t.Errorf("the loss is not told:\n%s", out)
	}

	m.empty("log", "data/ks/*")
	m.up("INSERT INTO ks.t (k, c) VALUES (1, 3)")
	m.expect("after ccm's clear of the data alone", query, 3)
	m.stop(t)

	m.empty("data")
	if code, _, errs := call(t, m.args()...); code == 0 || !strings.Contains(errs, "set these files aside too") {
		t.Errorf("a commit log without its data: exit code %d\n%s", code, errs)
	}
	m.empty("log")
	m.up(firstRow...)
	m.expect("after ccm's clear", query, 1)
	m.stop(t)
}

// TestClutter has files of git and of desktops in every folder, before the first start and later.
func TestClutter(t *testing.T) {
	harness.Tier2(t)
	m := newMachine(t)
	litter := func() {
		must(t, filepath.WalkDir(m.root, func(name string, d fs.DirEntry, err error) error {
			if err == nil && d.IsDir() {
				put(t, name, ".gitkeep", ".DS_Store", "._nb-1-big-Data.db")
			}
			return err
		}))
	}
	put(t, m.root, "data/", "log/", "hints/", "caches/", "cdc/")
	litter()
	m.up(append(firstRow, "CREATE INDEX ON ks.t (v)")...)
	m.tool("snapshot -t s")
	m.stop(t)
	litter()
	m.up()
	m.expect("with clutter", "SELECT c FROM ks.t WHERE v = 1", 1)
	m.tool("listsnapshots")
	m.tool("refresh ks t")
	m.tool("clearsnapshot --all")
	m.query("DROP KEYSPACE ks")
	if out := m.stop(t); strings.Contains(out, "ERROR") {
		t.Error(out)
	}
}

// TestOlderMetadata puts back a metadata log that lacks a table and a column. The node must change nothing until it is
// told to go on, and even then keep the table.
func TestOlderMetadata(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	m := newMachine(t)
	m.up(firstRow...)
	name := m.path("data/metadata.log")
	old, err := os.ReadFile(name)
	must(t, err)
	m.run("ALTER TABLE ks.t ADD w int", "UPDATE ks.t SET w = 5 WHERE k = 1 AND c = 1", "CREATE TABLE ks.u (k int PRIMARY KEY)", "INSERT INTO ks.u (k) VALUES (7)")
	m.stop(t)
	newest, err := os.ReadFile(name)
	must(t, err)
	must(t, os.WriteFile(name, old, 0o600))
	if code, _, errs := call(t, m.args()...); code == 0 || !strings.Contains(errs, "is older than the data") {
		t.Errorf("exit code %d\n%s", code, errs)
	}
	must(t, os.Remove(m.path("data/run.journal")))
	m.up()
	if out := m.stop(t); !strings.Contains(out, m.path("data/ks/u-")) {
		t.Errorf("the table that waits is not named:\n%s", out)
	}
	must(t, os.WriteFile(name, newest, 0o600))
	m.up()
	m.expect("with the newest metadata", "SELECT k FROM ks.u", 7)
	m.expect("with the newest metadata", "SELECT w FROM ks.t", 5)
	m.stop(t)
}
