package main

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// drained holds the folders of a drained Cassandra 5.0.6. Of the system keyspaces only system_schema is kept, and the
// commit log segment is cut to 4 KiB. drained.json has the rows that Cassandra returned; HELENUS_JUDGE=HOST:PORT
// records them again.
const drained = "testdata/drained"

// drainedReads are of tables of all kinds: collections, user types, counters, statics, TTLs, each compression, vectors, indexes, a dropped column.
var drainedReads = []string{
	`SELECT * FROM nts.types`, `SELECT * FROM shop."Mixed"`, `SELECT * FROM shop.base`, `SELECT * FROM shop.by_name`, `SELECT * FROM shop.colls`, `SELECT * FROM shop.counts`,
	`SELECT * FROM shop.deflate`, `SELECT * FROM shop.dropped`, `SELECT * FROM shop.empty`, `SELECT * FROM shop.frozens`, `SELECT * FROM shop.idx`, `SELECT * FROM shop.lcs`,
	`SELECT * FROM shop.lz4`, `SELECT * FROM shop.plain`, `SELECT * FROM shop.raw`, `SELECT * FROM shop.sai`, `SELECT * FROM shop.snappy`, `SELECT * FROM shop.statics`,
	`SELECT * FROM shop.ttls`, `SELECT * FROM shop.udts`, `SELECT * FROM shop.vecs`, `SELECT * FROM shop.wide`, `SELECT * FROM shop.zstd`,
	`SELECT id FROM shop.idx WHERE town = 't3'`, `SELECT id FROM shop.idx WHERE tags CONTAINS 'x2'`, `SELECT id FROM shop.sai WHERE town = 't3'`,
	`SELECT k, writetime(v) FROM shop.plain`, `SELECT k, c, writetime(v) FROM shop.statics`,
}

// TestImportDrained imports a drained Cassandra by the command that README names, and compares every row. An import that has failed half-way goes on
// when it is called again.
func TestImportDrained(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	if judge := os.Getenv("HELENUS_JUDGE"); judge != "" {
		r, rows := dialRaw(t, judge), map[string][]string{}
		for _, q := range drainedReads {
			rows[q] = r.rows(q)
		}
		b, err := json.MarshalIndent(rows, "", " ")
		if err == nil {
			err = os.WriteFile(drained+".json", append(b, '\n'), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	b, err := os.ReadFile(drained + ".json")
	if err != nil {
		t.Fatal(err)
	}
	var want map[string][]string
	if err := json.Unmarshal(b, &want); err != nil {
		t.Fatal(err)
	}
	for _, extra := range []string{"", "--copy=false"} {
		node, data := t.TempDir(), filepath.Join(t.TempDir(), "new")
		unpack(t, drained+".tar.gz", node)
		args := []string{"import", "--data-dir", data, filepath.Join(node, "data")}
		if extra != "" {
			args = append(args, extra)
		}
		// One file is damaged at first.
		found, err := filepath.Glob(filepath.Join(node, "data", "shop", "lcs-*", "nb-1-big-Data.db"))
		if err != nil || len(found) != 1 {
			t.Fatal(found, err)
		}
		good, err := os.ReadFile(found[0])
		if err != nil {
			t.Fatal(err)
		}
		bad := slices.Clone(good)
		bad[len(bad)/2]++
		if err := os.WriteFile(found[0], bad, 0o600); err != nil {
			t.Fatal(err)
		}
		if code, out, errs := call(t, args...); code == 0 || !strings.Contains(errs, "shop.lcs") || !strings.Contains(errs, "the same command goes on") {
			t.Errorf("%s: a damaged table: exit %d, %s%s", extra, code, out, errs)
		}
		if err := os.WriteFile(found[0], good, 0o600); err != nil {
			t.Fatal(err)
		}
		before := tree(t, node)
		code, out, errs := call(t, args...)
		if after := tree(t, node); (after == before) != (extra == "") {
			t.Errorf("%s: Cassandra's folders were\n%s\nare\n%s", extra, before, after)
		}
		if code != 0 || !strings.Contains(out, "22 tables") {
			t.Fatalf("%s: exit %d, %s%s", extra, code, out, errs)
		}
		n := start(t, onFixedDate(command(t, "start", "--port", "0", "--admin-port", "0", "--data-dir", data)))
		r := dialRaw(t, n.addr)
		for _, q := range drainedReads {
			// The view is filled in the background.
			harness.AwaitSuccess(t, func() error {
				if got := r.rows(q); !slices.Equal(got, want[q]) {
					return fmt.Errorf("%s%s:\n got %q\nwant %q", q, extra, got, want[q])
				}
				return nil
			})
		}
		n.stop(t)
		sstables, err := filepath.Glob(filepath.Join(data, "shop", "plain-*", "*-Data.db"))
		if err != nil || len(sstables) != 1 {
			t.Errorf("%s: what was imported before the failure is there as %v", extra, sstables)
		}
	}
}

// TestImportAfterTruncate repeats an import after a node has run. Truncated rows must stay away, and a dropped table comes back.
func TestImportAfterTruncate(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	node, data := t.TempDir(), t.TempDir()
	unpack(t, drained+".tar.gz", node)
	args := []string{"import", "--data-dir", data, filepath.Join(node, "data")}
	succeed(t, args...)
	n := start(t, onFixedDate(command(t, "start", "--port", "0", "--admin-port", "0", "--data-dir", data)))
	r := dialRaw(t, n.addr)
	r.query("TRUNCATE shop.plain")
	r.query("DROP TABLE shop.lcs")
	n.stop(t)
	if out := succeed(t, args...); !strings.Contains(out, "shop.plain: 0 sstables") || !strings.Contains(out, "shop.lcs: 1 sstables") {
		t.Error(out)
	}
}

// TestImportTwice imports a leveled table with enough SSTables for a compaction. Later calls must take none of them again.
func TestImportTwice(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	node, data := t.TempDir(), t.TempDir()
	unpack(t, drained+".tar.gz", node)
	files, err := filepath.Glob(filepath.Join(node, "data", "shop", "lcs-*", "nb-1-big-*"))
	if err != nil || len(files) == 0 {
		t.Fatal(files, err)
	}
	for _, name := range files {
		for _, generation := range "23456" {
			if err := os.Link(name, strings.Replace(name, "nb-1-big-", "nb-"+string(generation)+"-big-", 1)); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, want := range []string{"shop.lcs: 6 sstables", "tables with 0 sstables", "tables with 0 sstables"} {
		if code, out, errs := call(t, "import", "--data-dir", data, filepath.Join(node, "data")); code != 0 || !strings.Contains(out, want) {
			t.Fatalf("exit %d, want %q in %s%s", code, want, out, errs)
		}
	}
}
