package ring

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// awaitLogin logs in at node i as the first superuser, as soon as that role is made and its replicas are up.
func awaitLogin(t *testing.T, r *start.Ring, i int) *gocql.Session {
	t.Helper()
	var s *gocql.Session
	harness.AwaitSuccess(t, func() (err error) {
		s, err = session(r, i, "cassandra", "cassandra")
		return err
	})
	return s
}

// spoilShop changes what fillShop has made.
func spoilShop(t *testing.T, s *gocql.Session) {
	exec(t, s, "DELETE FROM shop.t WHERE k = 9", "INSERT INTO shop.t (k, c, v) VALUES (1000, 1, 3)", "DROP TABLE shop.hits", "TRUNCATE shop.users",
		"ALTER TABLE shop.t ADD later int", "CREATE TABLE shop.later (k int PRIMARY KEY)", "INSERT INTO shop.later (k) VALUES (1)", "DROP ROLE clerk")
}

// hintLaterWrites ends two nodes. The keeper has hints for the other one then, which delete and add rows.
func hintLaterWrites(t *testing.T, r *start.Ring, keeper, absent int) {
	config := gocql.NewCluster(r.Host(keeper))
	config.HostFilter, config.Consistency = gocql.WhiteListHostFilter(r.Host(keeper)), gocql.Any
	config.Authenticator = gocql.PasswordAuthenticator{Username: "cassandra", Password: "cassandra"}
	s, err := config.CreateSession()
	must(t, err)
	defer start.CloseSession(s)
	must(t, r.Kill(absent))
	for k := range 8 {
		must(t, s.Query("DELETE FROM shop.t WHERE k = ?", k).Exec())
		must(t, s.Query("INSERT INTO shop.t (k, c, v) VALUES (?, 1, 3)", 2000+k).Exec())
	}
	harness.Await(t, "hints are kept", func() bool { return strings.Contains(nodetool(t, r, keeper, "listpendinghints"), "Host ID") })
	must(t, r.Nodes[keeper].Stop())
}

// expectContents waits until each node answers the queries with the wanted rows.
func expectContents(t *testing.T, r *start.Ring, when string, want, queries []string) {
	t.Helper()
	for i := range r.Nodes {
		s := awaitLogin(t, r, i)
		defer start.CloseSession(s)
		for began := time.Now(); ; time.Sleep(200 * time.Millisecond) {
			var got []string
			var err error
			for _, q := range queries {
				if err == nil {
					_, err = s.Query(q).Consistency(gocql.One).Iter().SliceMap()
				}
			}
			if err == nil {
				if got = contents(t, s, queries...); slices.Equal(got, want) {
					break
				}
			}
			if time.Since(began) > time.Minute {
				t.Fatalf("%s, node %d: %v; %d rows, want %d; unwanted: %q", when, i+1, err, len(got), len(want),
					slices.DeleteFunc(got, func(row string) bool { return slices.Contains(want, row) }))
			}
		}
	}
}

// saveSnapshot copies the SSTables of a new snapshot of node i, as backup tools do, and returns their folder.
func saveSnapshot(t *testing.T, r *start.Ring, i int, tag string) string {
	nodetool(t, r, i, "-Dcom.sun.jndi.rmiURLParsing=legacy", "snapshot", "-t", tag)
	saved := t.TempDir()
	folders, _ := filepath.Glob(filepath.Join(r.Dir(i), "data/*/*/snapshots", tag))
	for _, from := range folders {
		table, _ := filepath.Rel(filepath.Join(r.Dir(i), "data"), filepath.Dir(filepath.Dir(from)))
		to := filepath.Join(saved, table)
		must(t, os.CopyFS(to, os.DirFS(from)))
		must(t, os.Remove(to+"/manifest.json"))
		must(t, os.Remove(to+"/schema.cql"))
	}
	return saved
}

// putSnapshot replaces the folder of each saved table of a stopped node. With wipe it empties the disk first. It leaves the
// commit log, which tools do not find in the data folder.
func putSnapshot(t *testing.T, r *start.Ring, i int, saved string, wipe bool) {
	data := filepath.Join(r.Dir(i), "data")
	if wipe {
		must(t, os.RemoveAll(data))
	}
	folders, _ := filepath.Glob(saved + "/*/*")
	for _, from := range folders {
		to := data + from[len(saved):]
		must(t, os.RemoveAll(to))
		must(t, os.CopyFS(to, os.DirFS(from)))
	}
}

// TestRestoreOfWholeNodes restores all nodes from snapshots between which the schema has changed. Then it restores one
// node while the others run.
func TestRestoreOfWholeNodes(t *testing.T) {
	harness.Tier3(t)
	r := ringWith(t, 3, shopSettings)
	s := awaitLogin(t, r, 0)
	queries := append(fillShop(t, r, s), "SELECT * FROM shop.between")
	saved := []string{saveSnapshot(t, r, 0, "s"), saveSnapshot(t, r, 1, "s")}
	exec(t, s, "CREATE TABLE shop.between (k int PRIMARY KEY)") // only a minority has saved it
	saved = append(saved, saveSnapshot(t, r, 2, "s"))
	want := contents(t, s, queries...)
	spoilShop(t, s)
	start.CloseSession(s)
	hintLaterWrites(t, r, 1, 0)
	must(t, r.Kill(2))
	var wg sync.WaitGroup
	for i := range r.Nodes {
		putSnapshot(t, r, i, saved[i], i == 0)
		wg.Go(func() {
			if err := r.Restart(i); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
	harness.Await(t, "the hints are gone", func() bool { return !strings.Contains(nodetool(t, r, 1, "listpendinghints"), "Host ID") })
	expectContents(t, r, "all nodes", want, queries)

	s = awaitLogin(t, r, 0)
	exec(t, s, "ALTER TABLE shop.between ADD v int", "INSERT INTO shop.between (k, v) VALUES (1, 1)", "INSERT INTO shop.between (k, v) VALUES (2, 2)",
		"DELETE FROM shop.t WHERE k = 8", "UPDATE shop.hits SET n = n + 3 WHERE k = 2")
	want = contents(t, s, queries...)
	start.CloseSession(s)
	must(t, r.Kill(1))
	putSnapshot(t, r, 1, saved[1], true)
	must(t, r.Restart(1))
	expectContents(t, r, "one node", want, queries)
}

// TestMemberLosesFiles gives a member an older metadata log, and later an emptied commit log after a kill. No row may be
// missing: neither of a table that only this node has, nor of one that it shares. With the older log, the node cannot tell whether its
// other files are old too. So the operator must first accept the rows that only this node has.
func TestMemberLosesFiles(t *testing.T) {
	sideBySide(t)
	r := ringWith(t, 3, []string{noRepairs})
	log := r.Dir(2) + "/data/metadata.log"
	old, err := os.ReadFile(log)
	must(t, err)
	s := connect(t, r)
	defer start.CloseSession(s)
	fill := func(keyspace string, copies int) {
		exec(t, s, fmt.Sprintf("CREATE KEYSPACE %s WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", keyspace, copies),
			"CREATE TABLE "+keyspace+".t (k int PRIMARY KEY)")
		for k := range 60 {
			must(t, persist(s.Query("INSERT INTO "+keyspace+".t (k) VALUES (?)", k).Consistency(gocql.All).Exec))
			if k == 29 {
				nodetool(t, r, 2, "flush")
			}
		}
		must(t, r.Kill(2))
	}
	check := func(keyspace string) {
		config := gocql.NewCluster(r.Host(2))
		config.HostFilter, config.Consistency = gocql.WhiteListHostFilter(r.Host(2)), gocql.One
		own, err := config.CreateSession()
		must(t, err)
		defer start.CloseSession(own)
		var count int
		if must(t, persist(func() error { return own.Query("SELECT count(*) FROM " + keyspace + ".t").Scan(&count) })); count != 60 {
			t.Fatalf("%s has %d rows, want 60", keyspace, count)
		}
	}
	fill("one", 1)
	must(t, os.WriteFile(log, old, 0o600))
	must(t, r.Restart(2))
	harness.AwaitSuccess(t, func() error {
		if status := nodetool(t, r, 2, "status"); !strings.Contains(status, "nodetool scrub one,") {
			return fmt.Errorf("the node does not ask for a scrub:\n%s", status)
		}
		return nil
	})
	nodetool(t, r, 2, "scrub", "one")
	check("one")
	fill("three", 3)
	must(t, os.RemoveAll(r.Dir(2)+"/data/commitlog"))
	must(t, os.WriteFile(r.Dir(2)+"/data/commitlog.lost", nil, 0o600))
	must(t, r.Restart(2))
	check("three")
}
