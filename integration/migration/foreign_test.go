package migration

import (
	"slices"
	"strings"
	"testing"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestForeignWrites writes at the origin to rows that were compared. The writer is an ignored client, so the list of
// clients misses it as surely as one that stays for a moment.
func TestForeignWrites(t *testing.T) {
	harness.Tier3(t)
	origin, to := newOrigin(t), newRing(t, 2)
	there, here := connect(t, origin.Ring, observing), connect(t, to)
	run(t, there, "DROP KEYSPACE IF EXISTS counted", "DROP KEYSPACE IF EXISTS stays", keyspace("counted", 2), keyspace("stays", 1),
		"CREATE TABLE counted.t (k int PRIMARY KEY, v int, l list<int>)", "CREATE TABLE counted.u (k int PRIMARY KEY)",
		"CREATE TABLE counted.n (k int PRIMARY KEY, n counter)", "CREATE TABLE stays.t (k int PRIMARY KEY)", "INSERT INTO counted.t (k, v) VALUES (1, 1)")
	mirror := []string{"mirror", origin.Host(0), "--accept-inexact", "--keyspace", "counted", "--ignore-client", observer}
	for _, step := range [][]string{mirror, {"copy"}, {"verify"}} {
		migrate(t, to, step...)
	}
	caught := func(step, why string, foreign func()) {
		t.Helper()
		ownWrites(t, here)
		foreign()
		awaitRefusal(t, to, why, step)
		migrate(t, to, "verify")
	}
	writing := func(text string) func() { return func() { run(t, there, text) } }
	equal := func(when string) {
		t.Helper()
		awaitStatus(t, to, `"open_keys":[1-9]`, false)
		expectEqual(t, when, there, here, "SELECT * FROM counted.t", "SELECT * FROM counted.u", "SELECT * FROM counted.n")
	}
	caught("switch", "other writes to counted.t", writing("UPDATE counted.t SET v = 2, l = l + [2] WHERE k = 1"))
	caught("switch", "other writes to counted.n", writing("UPDATE counted.n SET n = n + 2 WHERE k = 1"))
	caught("switch", "truncated", func() {
		run(t, here, "INSERT INTO counted.u (k) VALUES (1)")
		run(t, there, "TRUNCATE counted.u", "TRUNCATE counted.n")
	})
	caught("switch", "conditional write", writing("UPDATE counted.t SET v = 3 WHERE k = 1 IF v = 2"))
	caught("switch", "restarted", func() { origin.crash(t, 2, func() {}) })

	// Our own writes, those to other keyspaces, and reads call for no comparison.
	ownWrites(t, here)
	run(t, there, "INSERT INTO stays.t (k) VALUES (1)", "TRUNCATE stays.t", "SELECT * FROM counted.t")
	migrate(t, to, "switch")
	equal("after the switch")

	// A foreign change of a list comes over by the way back. The origin cannot tell our conditional writes from those of others.
	run(t, there, "UPDATE counted.t SET l = l + [4] WHERE k = 1")
	disputed(t, to, "finish")
	insist(t, to, "back", "--keep", "origin")
	migrate(t, to, "verify")
	run(t, here, "UPDATE counted.t SET v = 4 WHERE k = 1 IF v = 3")
	refused(t, to, "give --ignore-conditional", "switch")
	migrate(t, to, "switch", "--ignore-conditional")
	migrate(t, to, "finish")
	equal("at the end")
	var list []int
	if must(t, here.Query("SELECT l FROM counted.t WHERE k = 1").Scan(&list)); !slices.Equal(list, []int{2, 4}) {
		t.Errorf("the list is %v, want [2 4]", list)
	}
}

// ownWrites sends writes of each shape that the origin counts differently. Some fail.
func ownWrites(t *testing.T, s *gocql.Session) {
	t.Helper()
	for _, text := range []string{
		"UPDATE counted.t SET v = 7 WHERE k IN (7, 8, 9)", "UPDATE counted.t SET l = l - [1] WHERE k = 7", "UPDATE counted.n SET n = n + 1 WHERE k = 7",
		"BEGIN BATCH INSERT INTO counted.t (k) VALUES (7); INSERT INTO counted.t (k) VALUES (8); INSERT INTO counted.u (k) VALUES (7) APPLY BATCH",
	} {
		harness.AwaitSuccess(t, s.Query(text).Exec)
		if err := s.Query(text).Consistency(gocql.Three).Exec(); err == nil {
			t.Fatalf("two replicas were enough for THREE: %s", text)
		}
	}
	expectError(t, s, "list", "UPDATE counted.t SET l[9] = 1 WHERE k = 7")
	must(t, s.Query("UPDATE counted.t SET v = ? WHERE k = 7", gocql.UnsetValue).Exec())
}

// TestUncountedSwitch checks that the operator's word is taken, and that the switch says what it has not checked.
func TestUncountedSwitch(t *testing.T) {
	t.Parallel()
	from, to := newRing(t, 1), newRing(t, 1)
	there := connect(t, from)
	run(t, there, keyspace("shop", 1), "CREATE TABLE shop.t (k int PRIMARY KEY)")
	for _, step := range [][]string{{"mirror", from.Host(0), "--accept-inexact", "--ignore-client", "all"}, {"copy"}, {"verify"}} {
		migrate(t, to, step...)
	}
	run(t, there, "INSERT INTO shop.t (k) VALUES (1)")
	if out := migrate(t, to, "switch"); !strings.Contains(out, "Not checked: whether other clients have written") {
		t.Errorf("the switch says:\n%s", out)
	}
}
