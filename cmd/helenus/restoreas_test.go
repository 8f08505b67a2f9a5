package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

func TestRestoreBesideTheOriginal(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	o, store := operate(t, t.TempDir()), t.TempDir()
	restore := func(flags string) []string {
		return append([]string{"restore", store, "--host", "127.0.0.1:" + o.port}, strings.Fields(flags)...)
	}
	for _, statement := range []string{
		"CREATE TYPE ks.u (a int)", "CREATE TABLE ks.t (k int PRIMARY KEY, u frozen<u>, v int, w int, gone int)", "CREATE TABLE ks.other (k int PRIMARY KEY)",
		"CREATE INDEX ON ks.t (v)", "CREATE INDEX by_w ON ks.t (w) USING 'sai'", "INSERT INTO ks.other (k) VALUES (1)",
		"INSERT INTO ks.t (k, u, v, w, gone) VALUES (1, {a: 2}, 3, 4, 5)", "ALTER TABLE ks.t DROP gone",
	} {
		o.query(statement)
	}
	saved := o.rows("SELECT * FROM ks.t")
	succeed(t, "backup", store, "--host", "127.0.0.1:"+o.port)
	o.query("UPDATE ks.t SET v = 0 WHERE k = 1")
	o.query("ALTER TYPE ks.u ADD b int")
	spoiled := o.rows("SELECT * FROM ks.t")
	succeed(t, restore("--keyspace ks --as whole")...)

	others, _ := filepath.Glob(store + "/sstables/ks/other-*")
	must(t, os.RemoveAll(others[0])) // a single table must not need these
	succeed(t, restore("--table ks.t --as ks.monday")...)
	succeed(t, restore("--table ks.t --as elsewhere.t")...)
	for flags, says := range map[string]string{
		"--table ks.t": "has data", "--table ks.t --as ks.monday": "has data", "--table ks.t --as ks.other": "has no column", "--table ks.x --as ks.y": "only other, t",
		"--table ks.t --as system_auth.x": "system keyspace", "--table ks.t --as monday": "KEYSPACE.TABLE", "--as x": "one table or one keyspace",
	} {
		if code, _, errs := call(t, restore(flags)...); code == 0 || !strings.Contains(errs, says) {
			t.Errorf("%s: exit code %d, %s", flags, code, errs)
		}
	}
	if !slices.Equal(o.rows("SELECT * FROM ks.t"), spoiled) || len(o.rows("SELECT * FROM whole.other")) != 1 {
		t.Error("the original has changed, or the keyspace lacks rows")
	}
	o.query("DROP TABLE ks.t")
	succeed(t, restore("--table ks.t")...)
	for _, table := range []string{"ks.t", "ks.monday", "elsewhere.t", "whole.t"} {
		for _, where := range []string{" WHERE v = 3", " WHERE w = 4"} {
			if got := o.rows("SELECT * FROM " + table + where); !slices.Equal(got, saved) {
				t.Errorf("%s%s has %q", table, where, got)
			}
		}
	}
}

// TestRestoreAfterTypeHasGrown restores a keyspace into one table that exists and one that does not. A renamed field is refused.
func TestRestoreAfterTypeHasGrown(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	o, store := operate(t, t.TempDir()), t.TempDir()
	o.query("CREATE TYPE ks.part (a int)")
	o.query("CREATE TYPE ks.around (p frozen<part>)")
	for _, table := range []string{"ks.kept", "ks.dropped"} {
		o.query("CREATE TABLE " + table + " (k int PRIMARY KEY, v around)")
		o.query("INSERT INTO " + table + " (k, v) VALUES (1, {p: {a: 2}})")
	}
	want := o.rows("SELECT v.p.a FROM ks.kept")
	succeed(t, "backup", store, "--host", "127.0.0.1:"+o.port)
	for _, statement := range []string{
		"TRUNCATE ks.kept", "DROP TABLE ks.dropped", "CREATE TYPE ks.later (x int)", "ALTER TYPE ks.part ADD b frozen<later>", "ALTER TYPE ks.part RENAME a TO z",
	} {
		o.query(statement)
	}
	restore := []string{"restore", store, "--keyspace", "ks", "--host", "127.0.0.1:" + o.port}
	if code, _, errs := call(t, restore...); code == 0 || !strings.Contains(errs, "differs from the one in the backup") {
		t.Errorf("exit code %d, %s", code, errs)
	}
	o.query("ALTER TYPE ks.part RENAME z TO a")
	succeed(t, restore...)
	for _, table := range []string{"ks.kept", "ks.dropped"} {
		o.query("UPDATE " + table + " SET v = {p: {b: {x: 3}}} WHERE k = 2")
		if got := o.rows("SELECT v.p.a FROM " + table + " WHERE k = 1"); !slices.Equal(got, want) {
			t.Errorf("%s has %q", table, got)
		}
	}
}

// TestRestoreRefusesGrownKey checks that no way of restoring leaves rows that their partition key cannot reach, or an empty table.
func TestRestoreRefusesGrownKey(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	o, store := operate(t, t.TempDir()), t.TempDir()
	o.query("CREATE TYPE ks.p (a int)")
	o.query("CREATE TABLE ks.t (k frozen<p> PRIMARY KEY)")
	o.query("INSERT INTO ks.t (k) VALUES ({a: 1})")
	succeed(t, "backup", store, "--host", "127.0.0.1:"+o.port)
	o.query("DROP TABLE ks.t")
	o.query("ALTER TYPE ks.p ADD b int")
	restore := func(flags string) []string {
		return append([]string{"restore", store, "--host", "127.0.0.1:" + o.port}, strings.Fields(flags)...)
	}
	for _, flags := range []string{"--keyspace ks", "--table ks.t", "--table ks.t --as ks.again"} {
		if code, _, errs := call(t, restore(flags)...); code == 0 || !strings.Contains(errs, "could not be found") {
			t.Errorf("%s: exit code %d, %s", flags, code, errs)
		}
	}
	if tables := o.rows("SELECT table_name FROM system_schema.tables WHERE keyspace_name = 'ks'"); len(tables) > 0 {
		t.Errorf("the refusals have left the tables %q", tables)
	}
	succeed(t, restore("--table ks.t --as fresh.t")...)
	if len(o.rows("SELECT * FROM fresh.t WHERE k = {a: 1}")) != 1 {
		t.Error("the row is not found in a new keyspace")
	}
}
