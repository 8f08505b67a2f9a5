package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestTakersAccountForFiles gives load, import and refresh a sound SSTable beside one that they cannot take.
func TestTakersAccountForFiles(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	o := operate(t, t.TempDir())
	o.query("CREATE TABLE ks.t (k int PRIMARY KEY)")
	o.query("INSERT INTO ks.t (k) VALUES (1)")
	o.tool("snapshot -t s ks")
	snapshot := o.files("snapshots/s")[0]
	load := []string{"sstable", "load", "-d", o.addr, snapshot}
	imports := []string{"nodetool", "-p", o.port, "import", "--copy-data", "ks", "t", snapshot}
	expect := func(args []string, fails bool, says string) {
		t.Helper()
		if code, out, errs := call(t, args...); (code != 0) != fails || !strings.Contains(out+errs, says) {
			t.Errorf("%q: exit %d, %s%s", args, code, out, errs)
		}
	}
	put := func(dir, name, text string) string {
		name = filepath.Join(dir, name)
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return name
	}
	for _, name := range []string{"ks-t-ka-7-Data.db", "ks-t-tmp-jb-7-Data.db", "copy of nb-1-big-Data.db"} {
		for dir, calls := range map[string][][]string{
			snapshot:                             {load, imports},
			filepath.Dir(filepath.Dir(snapshot)): {{"nodetool", "-p", o.port, "refresh", "ks", "t"}},
		} {
			file := put(dir, name, "rows")
			for _, args := range calls {
				expect(args, true, name+" has no name of Cassandra 3.0")
			}
			os.Remove(file)
		}
	}
	put(snapshot, "._nb-1-big-Data.db", "macOS has put this here")
	put(snapshot, "nb-188-big-Data.db", "half of a flush")
	put(snapshot, "nb_txn_flush_0fcc0d80-e8e2-11f1-946a-6bd2e6c0886e.log",
		"ADD:[/tmp/cassandra-oracle/n1/data/system/table_estimates-176c39cdb93d33a5a2188eb06a56f66e/nb-188-big-,0,8][2284389317]\n")
	expect(load, false, "nb-188-big is left out: a transaction log")
	expect(imports, false, "nb-188-big is left out: a transaction log")
}
