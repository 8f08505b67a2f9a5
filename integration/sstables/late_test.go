//go:build outside

package sstables

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/storage/sstable"
)

// TestLateExpiry moves rows that expire in 2045 from Cassandra into Helenus and back. Helenus writes the files again.
// Both need storage_compatibility_mode: NONE.
func TestLateExpiry(t *testing.T) {
	j := judge(t)
	const columns = " (k int, c int, s int STATIC, v text, m map<int, int>, PRIMARY KEY (k, c))"
	using := fmt.Sprintf(" USING TTL %d", time.Until(time.Date(2045, time.June, 1, 0, 0, 0, 0, time.UTC))/time.Second)
	list := []*Schema{
		{Keyspace: "late", Table: "alone", Create: "CREATE TABLE late.alone" + columns, Writes: []string{
			"INSERT INTO late.alone (k, c, v) VALUES (1, 1, 'a')" + using,
		}},
		{Keyspace: "late", Table: "mixed", Create: "CREATE TABLE late.mixed" + columns, Writes: []string{
			"INSERT INTO late.mixed (k, c, s, v, m) VALUES (1, 1, 1, 'a', {1: 1})" + using, "INSERT INTO late.mixed (k, c) VALUES (1, 2)",
			"DELETE FROM late.mixed WHERE k = 1 AND c > 5", "DELETE FROM late.mixed WHERE k = 2",
		}},
	}
	define(t, j.Runner, "late", list)
	defer must(t, j.Runner, "DROP KEYSPACE late")
	for _, s := range list {
		for _, text := range s.Writes {
			must(t, j.Runner, text)
		}
	}
	data := filepath.Join(t.TempDir(), "data")
	for _, ks := range []string{"late", "system_schema"} {
		if _, err := j.Tool("flush", ks); err != nil {
			t.Fatal(err)
		}
		copyTree(t, filepath.Join(j.data, ks), filepath.Join(data, ks))
	}
	helenus := func(args ...string) {
		cmd, err := start.Command(args...)
		if err != nil {
			t.Fatal(err)
		}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", args[0], err, out)
		}
	}
	dir := t.TempDir()
	helenus("import", "--data-dir", dir, "--skip-unsupported", data)
	imported, migrated := startNode(t, dir), startNode(t, t.TempDir())
	helenus("migrate", "--host", "127.0.0.1:"+migrated.admin, "--keyspace", "late", "--skip-unsupported", data)
	for _, n := range []*node{imported, migrated} {
		n.nodetool(t, "upgradesstables", "-a", "late")
		n.stop(t)
	}
	dump := func(dir string) string {
		found := tables(t, dir)
		if len(found) != 1 || found[0].Descriptor().Version != sstable.OA {
			t.Fatalf("%s should have one SSTable, of version oa", dir)
		}
		return regexp.MustCompile(`"position" : \d+`).ReplaceAllString(dumps(t, j, dir, found[0]), "")
	}
	for _, s := range list {
		theirs, err := j.Folder(s)
		if err != nil {
			t.Fatal(err)
		}
		s.Reads = []string{"SELECT k, c, s, v, m, writetime(v), ttl(v) / 100000000 FROM " + s.name()}
		before, want := dump(theirs), answers(t, j.Runner, s.Reads)
		if !strings.Contains(before, `"expires_at" : "2045-`) || strings.HasPrefix(want[0], "error") {
			t.Fatal(before, want)
		}
		for _, n := range []*node{imported, migrated} {
			back := copyFiles(t, n.folder(t, s))
			compare(t, "the dump", []string{s.Create}, []string{before}, []string{dump(back)})
			serve(t, j, s, back, want)
		}
	}
}
