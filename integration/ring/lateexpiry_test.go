package ring

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

const (
	modeVariable = "HELENUS_STORAGE_COMPATIBILITY_MODE"
	twentyYears  = " USING TTL 630720000"
	lateKeyspace = "CREATE KEYSPACE late WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}"
	lateTable    = "CREATE TABLE late.t (k int PRIMARY KEY, v int)"
)

// restartInMode kills node i and starts it with another storage_compatibility_mode, which later nodes get too.
func restartInMode(t *testing.T, r *start.Ring, i int, mode string) {
	t.Helper()
	r.Env = append(r.Env, modeVariable+"="+mode)
	must(t, r.Kill(i))
	must(t, r.Restart(i))
}

// runThrough runs statements at consistency ONE with node i as their coordinator.
func runThrough(r *start.Ring, i int, statements ...string) error {
	c := gocql.NewCluster(r.Host(i))
	c.HostFilter, c.Consistency = gocql.WhiteListHostFilter(r.Host(i)), gocql.One
	c.Timeout, c.ConnectTimeout = 30*time.Second, 30*time.Second
	s, err := c.CreateSession()
	if err != nil {
		return err
	}
	defer start.CloseSession(s)
	for _, text := range statements {
		if err := s.Query(text).Exec(); err != nil {
			return fmt.Errorf("%s: %w", text, err)
		}
	}
	return nil
}

// awaitLimit waits until node i takes a TTL of twenty years, or refuses it.
func awaitLimit(t *testing.T, r *start.Ring, i int, takes bool) {
	t.Helper()
	harness.AwaitSuccess(t, func() error {
		err := runThrough(r, i, "UPDATE late.t"+twentyYears+" SET v = null WHERE k = -1")
		if takes && err == nil || !takes && err != nil && strings.Contains(err.Error(), "expiration date of 2038") {
			return nil
		}
		return fmt.Errorf("node %d should take a late expiry: %v, and answers %v", i, takes, err)
	})
}

// storedExpiries has node i write a table again, and returns the expiry times in its SSTables.
func storedExpiries(t *testing.T, r *start.Ring, i int, table string) []string {
	t.Helper()
	nodetool(t, r, i, "flush", "late")
	nodetool(t, r, i, "compact", "late", table)
	nodetool(t, r, i, "snapshot", "-t", "look", "late")
	defer nodetool(t, r, i, "clearsnapshot", "-t", "look")
	return dumpedExpiries(r.Dir(i) + "/data/late/" + table + "-*/snapshots/look")
}

// dumpedExpiries returns the sorted expiry times of the SSTables in some folders.
func dumpedExpiries(folders string) []string {
	out, _ := tool(append([]string{"sstable", "dump"}, glob(folders)...)...)
	return slices.Sorted(slices.Values(regexp.MustCompile(`"expires_at" : "[^"]*"`).FindAllString(out, -1)))
}

func expectUncut(t *testing.T, expiries []string, count int) {
	t.Helper()
	if len(expiries) != count || strings.Contains(expiries[0], "2038-") {
		t.Fatalf("want %d expiry times after 2038, got %q", count, expiries)
	}
}

func hasFormat6(t *testing.T, r *start.Ring, i int) bool {
	t.Helper()
	b, err := os.ReadFile(r.Dir(i) + "/data/helenus.format")
	must(t, err)
	return strings.HasPrefix(string(b), "helenus format 7")
}

// TestModesInRing takes a ring from the default mode to NONE node by node, and adds a node in the default mode.
func TestModesInRing(t *testing.T) {
	harness.Tier3(t)
	r := ringWith(t, 2, []string{withViews, streamsRows, "HELENUS_HINTS_FLUSH_PERIOD=100ms"})
	must(t, runThrough(r, 0, lateKeyspace, lateTable,
		"CREATE MATERIALIZED VIEW late.byv AS SELECT * FROM late.t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k)"))
	restartInMode(t, r, 0, "NONE")
	if awaitLimit(t, r, 0, false); !hasFormat6(t, r, 0) || hasFormat6(t, r, 1) {
		t.Fatal("only the node that has asked for it should have format 7")
	}
	restartInMode(t, r, 1, "UPGRADING")
	awaitLimit(t, r, 0, true)
	awaitLimit(t, r, 1, true)
	insert := func(k int) string { return fmt.Sprintf("INSERT INTO late.t (k, v) VALUES (%d, 1)", k) }
	harness.AwaitSuccess(t, func() error {
		return runThrough(r, 1, insert(1)+" IF NOT EXISTS"+twentyYears, "BEGIN BATCH "+insert(2)+twentyYears+"; "+insert(3)+twentyYears+"; APPLY BATCH")
	})

	// Node 1 gets a row as a hint. Then a node in the default mode gets all by streams.
	must(t, r.Nodes[1].Stop())
	must(t, runThrough(r, 0, insert(4)+twentyYears))
	must(t, r.Restart(1))
	want := storedExpiries(t, r, 0, "t")
	expectUncut(t, want, 4)
	same := func(i int) {
		t.Helper()
		for _, table := range []string{"t", "byv"} {
			harness.AwaitSuccess(t, func() error {
				if got := storedExpiries(t, r, i, table); !slices.Equal(got, want) {
					return fmt.Errorf("node %d, %s: %q, want %q", i, table, got, want)
				}
				return nil
			})
		}
	}
	same(1)
	must(t, r.Add(modeVariable+"=CASSANDRA_4"))
	same(2)
	awaitLimit(t, r, 2, false)
	awaitLimit(t, r, 1, false)
	must(t, runThrough(r, 0, insert(5)+twentyYears))
	harness.AwaitSuccess(t, func() error {
		if want = storedExpiries(t, r, 0, "t"); len(want) != 5 {
			return fmt.Errorf("node 0 has %q", want)
		}
		return nil
	})
	expectUncut(t, want, 5)
	same(2)
}

// TestLateExpiryIsKept takes late expiry times back to the default mode, through the offline tools and through a backup.
func TestLateExpiryIsKept(t *testing.T) {
	sideBySide(t)
	r, store := ringWith(t, 1, []string{modeVariable + "=NONE"}), t.TempDir()
	data := r.Dir(0) + "/data"
	versions := func(table, want string) {
		t.Helper()
		harness.AwaitSuccess(t, func() error {
			all := glob(data + "/late/" + table + "-*/*-Data.db")
			if len(all) == 0 || len(all) != len(glob(data+"/late/"+table+"-*/"+want+"-*-Data.db")) {
				return fmt.Errorf("want only version %s: %q", want, all)
			}
			return nil
		})
	}
	must(t, runThrough(r, 0, lateKeyspace, "CREATE TABLE late.t (k int PRIMARY KEY, v int, w int, gone int)",
		"ALTER TABLE late.t DROP gone", // so a restore has to write the SSTables again
		"CREATE INDEX ON late.t (v)", "CREATE INDEX ON late.t (w) USING 'sai'",
		"CREATE TABLE late.plain (k int PRIMARY KEY)", "INSERT INTO late.plain (k) VALUES (1)",
		"CREATE TABLE late.signed (k int PRIMARY KEY)", "DELETE FROM late.signed USING TIMESTAMP -5 WHERE k = 1",
		"INSERT INTO late.t (k, v, w) VALUES (1, 1, 1)"+twentyYears, "INSERT INTO late.t (k) VALUES (2)",
		"DELETE FROM late.t USING TIMESTAMP -5 WHERE k = 3"))
	nodetool(t, r, 0, "flush")
	versions("plain", "oa")
	versions("signed", "nb")
	must(t, runThrough(r, 0, "INSERT INTO late.t (k, v, w) VALUES (4, 1, 1)"+twentyYears))

	must(t, os.Remove(data+"/helenus.format"))
	restartInMode(t, r, 0, "CASSANDRA_4")
	awaitLimit(t, r, 0, false)
	want := storedExpiries(t, r, 0, "t")
	expectUncut(t, want, 2)
	nodetool(t, r, 0, "upgradesstables", "late")
	versions("plain", "nb")
	versions("t", "oa")
	s := connect(t, r)
	for _, column := range []string{"v", "w"} {
		harness.AwaitSuccess(t, func() error {
			var count, ttl int
			err := s.Query("SELECT count(*), min(ttl(v)) FROM late.t WHERE "+column+" = 1").Consistency(gocql.One).Scan(&count, &ttl)
			if err != nil || count != 2 || ttl < 630_000_000 {
				return fmt.Errorf("by the index on %s: %d rows, TTL %d, %v", column, count, ttl, err)
			}
			return nil
		})
	}
	start.CloseSession(s)
	helenus(t, 0, "complete", "backup", store, "--host", r.Admin(0))
	must(t, r.Nodes[0].Stop())
	helenus(t, 0, "no partition lost", "sstable", "scrub", "--data-dir", data, "late", "t")
	expectUncut(t, dumpedExpiries(data+"/late/t-*"), 2)

	plain := ringOfSize(t, 1)
	helenus(t, 0, "is restored", "restore", store, "--host", plain.Admin(0))
	if hasFormat6(t, plain, 0) {
		t.Error("a restore has stepped up a folder that did not ask for it")
	}
	if got := storedExpiries(t, plain, 0, "t"); !slices.Equal(got, want) {
		t.Errorf("restored %q, want %q", got, want)
	}
}
