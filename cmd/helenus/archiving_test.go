package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// TestPointInTime truncates a table, then restores it to a point in time from archived commit log segments.
func TestPointInTime(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	dir := t.TempDir()
	write := func(name, text string) {
		t.Helper()
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	backup := filepath.Join(dir, "backup")
	if err := os.Mkdir(backup, 0o700); err != nil {
		t.Fatal(err)
	}
	write("cassandra.yaml", "commitlog_segment_size: 1MiB\nmax_mutation_size: 512KiB\nauto_snapshot: false\ndata_file_directories: ["+dir+"/data]\n")
	archive := "# segments go here\narchive_command=/bin/cp %path " + backup + "/%name\n"
	write("commitlog_archiving.properties", archive)
	run := func() (*servedNode, *rawClient) {
		t.Helper()
		n := start(t, command(t, "start", "--config", filepath.Join(dir, "cassandra.yaml"), "--port", "0", "--admin-port", "0"))
		return n, dialRaw(t, n.addr)
	}
	n, r := run()
	r.query("CREATE KEYSPACE b WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}")
	r.query("CREATE TABLE b.t (k int PRIMARY KEY, v text)")
	value := strings.Repeat("v", 100_000)
	begun := time.Date(2024, 5, 6, 7, 8, 0, 0, time.UTC)
	for i := range 30 {
		r.query(fmt.Sprintf("INSERT INTO b.t (k, v) VALUES (%d, '%s') USING TIMESTAMP %d", i, value, begun.Add(time.Duration(i)*time.Second).UnixMicro()))
	}
	r.query("TRUNCATE b.t")
	n.stop(t)
	n, _ = run() // the last segment is complete when there is another one
	harness.Await(t, "two segments are archived", func() bool {
		kept, _ := os.ReadDir(backup)
		return len(kept) >= 2
	})
	n.stop(t)
	write("commitlog_archiving.properties", archive+"restore_command=/bin/cp -f %from %to\nrestore_directories="+backup+
		"\nrestore_point_in_time=2024:05:06 07:08:09\n")
	n, r = run()
	if got := r.rows("SELECT COUNT(*) FROM b.t"); len(got) != 1 || got[0] != fmt.Sprintf("%016x", 10) {
		t.Errorf("%v rows were restored, want 10\n%s", got, n.out.String())
	}
	n.stop(t)
	if left, _ := filepath.Glob(filepath.Join(dir, "data", "restoring")); len(left) > 0 {
		t.Errorf("%v is left", left)
	}
	// Restarts leave no gap in the archive, but a lost segment does.
	restoreAll := "restore_directories=" + backup + "\n"
	write("commitlog_archiving.properties", restoreAll+"restore_point_in_time=2099:01:01 00:00:00\n")
	n, _ = run()
	n.stop(t)
	segments, _ := filepath.Glob(filepath.Join(backup, "*"))
	if err := os.Remove(segments[1]); err != nil {
		t.Fatal(err)
	}
	write("commitlog_archiving.properties", restoreAll)
	if out, err := command(t, "start", "--config", filepath.Join(dir, "cassandra.yaml"), "--port", "0", "--admin-port", "0").CombinedOutput(); err == nil ||
		!strings.Contains(string(out), "lacks the writes before "+segments[2]) || !strings.Contains(string(out), "restore_point_in_time=2024:05:06 07:08:0") {
		t.Errorf("without a segment: %v: %s", err, out)
	}
	write("commitlog_archiving.properties", restoreAll+"restore_despite_gaps=true\n")
	n, _ = run()
	n.stop(t)
	write("commitlog_archiving.properties", "archive_comand=/bin/true\n")
	if out, err := command(t, "start", "--config", filepath.Join(dir, "cassandra.yaml")).CombinedOutput(); err == nil ||
		!strings.Contains(string(out), `commitlog_archiving.properties:1: unknown setting "archive_comand"`) {
		t.Errorf("%v: %s", err, out)
	}
}

// TestPointInTimeNeedsSchemaAndOlderSnapshot restores a snapshot of a whole node to times at which the archive has writes to a later column,
// and to a later table. It then follows the advice of the refusal.
func TestPointInTimeNeedsSchemaAndOlderSnapshot(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	dir := t.TempDir()
	data, saved, archive := filepath.Join(dir, "data"), filepath.Join(dir, "saved"), filepath.Join(dir, "archive")
	must(t, errors.Join(os.Mkdir(archive, 0o700), os.WriteFile(filepath.Join(dir, "cassandra.yaml"), nil, 0o600)))
	port := spareport.Number(t)
	node := func(properties string) *exec.Cmd {
		must(t, os.WriteFile(filepath.Join(dir, "commitlog_archiving.properties"), []byte(properties), 0o600))
		return command(t, "start", "--config", filepath.Join(dir, "cassandra.yaml"), "--data-dir", data, "--port", "0", "--admin-port", port)
	}
	now := func() string {
		return "restore_directories=" + archive + "\nrestore_point_in_time=" + time.Now().UTC().Format("2006:01:02 15:04:05.000000") + "\n"
	}
	archiving := "archive_command=/bin/cp %path " + archive + "/%name\n"
	n := start(t, node(archiving))
	r := dialRaw(t, n.addr)
	queries := func(statements ...string) {
		for _, text := range statements {
			r.query(text)
		}
	}
	queries("CREATE KEYSPACE b WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", "CREATE TABLE b.old (k int PRIMARY KEY)",
		"CREATE TABLE b.gone (k int PRIMARY KEY)", "INSERT INTO b.gone (k) VALUES (1)", "DROP TABLE b.gone")
	early := now()
	succeed(t, "nodetool", "-p", port, "snapshot", "-t", "night")
	snapshots, _ := filepath.Glob(data + "/*/*/snapshots/night")
	for _, from := range snapshots {
		must(t, os.CopyFS(saved+strings.TrimPrefix(filepath.Join(from, "../.."), data), os.DirFS(from)))
	}
	queries("CREATE TABLE b.brief (k int PRIMARY KEY)", "INSERT INTO b.brief (k) VALUES (1)", "DROP TABLE b.brief", "INSERT INTO b.old (k) VALUES (1)")
	time.Sleep(10 * time.Millisecond) // the record of a DROP has whole milliseconds
	unchanged := now()
	const id = "5a1c395e-b41f-11e5-9f22-ba0be0483c18"
	changes := []string{"ALTER TABLE b.old ADD v int", "CREATE TABLE b.new (k int, c int, PRIMARY KEY (k, c)) WITH ID = " + id}
	queries(changes[0], changes[1], "INSERT INTO b.old (k, v) VALUES (2, 2)", "INSERT INTO b.new (k, c) VALUES (3, 3)")
	changed := now()
	n.stop(t)
	firstRun, _ := filepath.Glob(archive + "/*")
	n = start(t, node(archiving))
	dialRaw(t, n.addr).query("INSERT INTO b.old (k) VALUES (4)")
	n.stop(t)

	putBack := func() { must(t, errors.Join(os.RemoveAll(data), os.CopyFS(data, os.DirFS(saved)))) }
	refuses := func(properties string, texts ...string) {
		t.Helper()
		for range 2 { // a supervisor starts the node again
			out, err := node(properties).CombinedOutput()
			if err == nil || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(string(out), text) }) {
				t.Fatalf("%v, want %q:\n%s", err, texts, out)
			}
		}
	}
	serves := func(properties, query string, want ...string) {
		t.Helper()
		n = start(t, node(properties))
		if got := dialRaw(t, n.addr).rows(query); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", query, got, want)
		}
		n.stop(t)
	}
	putBack()
	refuses(early, "after restore_point_in_time")
	serves(unchanged, "SELECT k FROM b.old", "00000001")

	putBack()
	serves(changed+"restore_despite_gaps=true\n", "SELECT k FROM b.old", "00000001", "00000002")
	serves(changed, "SELECT k FROM b.old", "00000001", "00000002") // the restore has ended, so the node starts as before

	putBack()
	refuses(changed, "a column of b.old", id, "restore_despite_gaps")
	n = start(t, node(""))
	r = dialRaw(t, n.addr)
	queries(changes...)
	n.stop(t)
	serves(changed, "SELECT c FROM b.new", "00000003")
	serves(changed, "SELECT v FROM b.old WHERE k = 2", "00000002")

	putBack()
	for _, name := range firstRun {
		must(t, os.Remove(name))
	}
	refuses(now(), "lacks the writes that follow the snapshot")
}
