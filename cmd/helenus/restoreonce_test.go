package main

import (
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestScheduledBackups does what the chart's jobs do: it keeps two backups, restores once, and recovers from the
// newest backup after the restored cluster has written to the same store.
func TestScheduledBackups(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	store := t.TempDir()
	run := func(o *operated, verb string, flags ...string) string {
		t.Helper()
		return succeed(t, append([]string{verb, store, "--host", "127.0.0.1:" + o.port}, flags...)...)
	}
	first := operate(t, t.TempDir())
	first.query("CREATE TABLE ks.t (k int PRIMARY KEY)")
	first.query("INSERT INTO ks.t (k) VALUES (1)")
	for _, name := range []string{"monday", "tuesday", "wednesday"} {
		run(first, "backup", "--name", name, "--keep", "2")
	}
	if list := succeed(t, "backup", "list", store); strings.Contains(list, "monday") || strings.Count(list, " complete") != 2 {
		t.Errorf("the store has:\n%s", list)
	}
	mustMatch(t, run(first, "restore", "--once"), "Nothing was changed")

	second := operate(t, t.TempDir())
	mustMatch(t, run(second, "restore", "--once"), "wednesday is restored")
	second.query("TRUNCATE ks.t")
	second.query("INSERT INTO ks.t (k) VALUES (2)")
	mustMatch(t, run(second, "restore", "--once"), "Nothing was changed")
	run(second, "backup", "--name", "thursday", "--keep", "1")
	succeed(t, "backup", "verify", store, "--name", "tuesday") // of another cluster, so it stays

	third := operate(t, t.TempDir())
	mustMatch(t, run(third, "restore", "--once"), "thursday is restored")
	if rows, want := third.rows("SELECT k FROM ks.t"), second.rows("SELECT k FROM ks.t"); len(rows) != 1 || rows[0] != want[0] {
		t.Errorf("the rows are %q", rows)
	}
	run(first, "backup", "--name", "friday") // the first cluster goes on beside its copy
	fails(t, "several clusters", "backup", "verify", store)
}
