package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestImportAccountsForFiles gives the import folders as years of upgrades leave them. It must take each SSTable, say why
// not, or fail.
func TestImportAccountsForFiles(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	move := func(from, to string) {
		if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(from, to); err != nil {
			t.Fatal(err)
		}
	}
	each := func(table string, to func(name string) string) {
		files, _ := filepath.Glob(table + "/nb-*")
		for _, f := range files {
			move(f, to(filepath.Base(f)))
		}
	}
	for name, c := range map[string]struct {
		change func(table string)
		fails  bool
		says   string
	}{
		"no id": {func(table string) { move(table, filepath.Dir(table)+"/t") }, false, "app.t: 1 sstables"},
		"names before 2.2": {func(table string) {
			each(table, func(name string) string { return table + "/app-t-ka-" + strings.Replace(name[3:], "big-", "", 1) })
		}, true, "upgradesstables"},
		"staging": {func(table string) {
			each(table, func(name string) string { return table + "/staging/" + name })
		}, true, "is not in the folder of a table"},
		"another id": {func(table string) { move(table, table[:len(table)-4]+"0000") }, false, "the schema has no table for the folder app/t-"},
		"snapshot": {func(table string) {
			each(table, func(name string) string { return table + "/snapshots/x/" + name })
		}, false, "they are in snapshots"},
		"tablets": {func(table string) {
			move(table, filepath.Dir(filepath.Dir(table))+"/system/tablets-"+strings.Repeat("0", 32))
		}, true, "ScyllaDB with tablets"},
	} {
		source := t.TempDir()
		unpack(t, east, source)
		tables, _ := filepath.Glob(source + "/data/app/t-*")
		c.change(tables[0])
		code, out, errs := call(t, "import", "--no-roles", "--data-dir", t.TempDir(), source+"/data")
		if (code != 0) != c.fails || !strings.Contains(out+errs, c.says) {
			t.Errorf("%s: exit %d, %s%s", name, code, out, errs)
		}
	}
}
