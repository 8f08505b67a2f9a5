package main

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// allowAllSchema turns on the kinds of schema that need a setting.
func allowAllSchema(t *testing.T) {
	t.Setenv("HELENUS_USER_DEFINED_FUNCTIONS_ENABLED", "true")
	t.Setenv("HELENUS_DYNAMIC_DATA_MASKING_ENABLED", "true")
	t.Setenv("HELENUS_CQL_DIALECT", "6.0")
	t.Setenv("HELENUS_SASI_INDEXES_ENABLED", "true")
}

// TestSchemaKindsMove takes functions, compact tables, masks, constraints and comments through a compaction, a backup and
// sstable load.
func TestSchemaKindsMove(t *testing.T) {
	harness.Tier2(t)
	allowAllSchema(t)
	from := operate(t, t.TempDir())
	for text := range strings.Lines(`CREATE FUNCTION ks.hide (s text, n int) CALLED ON NULL INPUT RETURNS text LANGUAGE java AS 'return s.substring(n);'
		CREATE AGGREGATE ks.cut (int) SFUNC hide STYPE text INITCOND '0123456789'
		CREATE TABLE ks.dense (k int, a int, b text, v int, PRIMARY KEY (k, a, b)) WITH COMPACT STORAGE AND CLUSTERING ORDER BY (a ASC, b DESC)
		CREATE TABLE ks.keys (k int, a int, PRIMARY KEY (k, a)) WITH COMPACT STORAGE
		CREATE TABLE ks.plain (k int PRIMARY KEY, v int) WITH COMPACT STORAGE
		CREATE TABLE ks.guarded (k int PRIMARY KEY, v text MASKED WITH ks.hide(1), n int CHECK n > 0)
		COMMENT ON KEYSPACE ks IS 'all kinds'
		SECURITY LABEL ON COLUMN ks.guarded.v IS 'secret'
		INSERT INTO ks.guarded (k, v, n) VALUES (1, 'clear', 2)`) {
		from.query(text)
	}
	for i := range 12 {
		from.query(fmt.Sprintf("INSERT INTO ks.dense (k, a, v) VALUES (%d, %d, 1)", i%2, i))
		from.query(fmt.Sprintf("INSERT INTO ks.dense (k, a, b, v) VALUES (%d, %d, '%s', 2)", i%2, i, "x"[:i/6]))
		from.query(fmt.Sprintf("INSERT INTO ks.keys (k, a) VALUES (0, %d)", i))
		if from.query(fmt.Sprintf("INSERT INTO ks.plain (k, v) VALUES (%d, 3)", i)); i%4 == 0 {
			from.tool("flush ks")
		}
	}
	tables := []string{"dense", "keys", "plain", "guarded"}
	content := func(o *operated) (rows []string) {
		for _, name := range tables {
			rows = append(rows, o.rows("SELECT * FROM ks."+name)...)
		}
		return slices.Concat(rows, o.rows("SELECT cut(n) FROM ks.guarded"), o.rows("DESCRIBE KEYSPACE ks"))
	}
	want := content(from)
	same := func(when string, o *operated) {
		t.Helper()
		if got := content(o); len(want) < 24+12+12 || !slices.Equal(got, want) {
			t.Errorf("%s:\n got %q\nwant %q", when, got, want)
		}
	}
	from.tool("flush ks")
	from.tool("compact ks")
	same("after a compaction", from)

	to, store := operate(t, t.TempDir()), t.TempDir()
	succeed(t, "backup", store, "--host", "127.0.0.1:"+from.port)
	succeed(t, "restore", store, "--host", "127.0.0.1:"+to.port)
	same("after a restore", to)

	for _, name := range tables {
		to.query("TRUNCATE ks." + name)
		folders, _ := filepath.Glob(filepath.Join(from.data, "ks", name+"-*"))
		succeed(t, append([]string{"sstable", "load", "-d", to.addr}, folders...)...)
	}
	same("after sstable load", to)
}
