//go:build outside

package ring

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	osexec "os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
)

// cassandras are nodes of a real Cassandra, which end with the test.
type cassandras struct {
	*start.Ring // only for the addresses
	t           *testing.T
}

func (c cassandras) run(i int, args ...string) string {
	c.t.Helper()
	cmd := osexec.Command(filepath.Join(start.Root(), "integration", "oracle", "cassandra"), args...)
	cmd.Env = append(os.Environ(), "JUDGE_HOST="+c.Host(i), "JUDGE_SEED="+c.Host(0), "JUDGE_HEAP=512M", "JUDGE_YAML=hinted_handoff_enabled: false\n"+
		"storage_compatibility_mode: NONE\nmaterialized_views_enabled: true\nauthenticator: PasswordAuthenticator\nauthorizer: CassandraAuthorizer\n"+
		"write_request_timeout: 20s\nread_request_timeout: 20s\ncounter_write_request_timeout: 20s\nrange_request_timeout: 20s")
	var errs strings.Builder
	cmd.Stderr = &errs
	out, err := cmd.Output()
	if err != nil {
		c.t.Fatalf("Cassandra %s, %v: %v\n%s%s", c.Host(i), args, err, out, errs.String())
	}
	return strings.TrimSpace(string(out))
}

func (c cassandras) start(i int) {
	c.run(i, "clean")
	c.t.Cleanup(func() { c.run(i, "clean") })
	c.run(i, "start")
}

func (c cassandras) nodetool(i int, args ...string) string {
	c.t.Helper()
	return c.run(i, append([]string{"java", "org.apache.cassandra.tools.NodeTool", "-p", c.run(i, "jmx")}, args...)...)
}

// retire takes the snapshot "move" of a node, drains it and stops it.
func (c cassandras) retire(i int) {
	c.nodetool(i, "snapshot", "-t", "move")
	c.nodetool(i, "drain")
	c.run(i, "stop")
}

func (c cassandras) session() *gocql.Session {
	c.t.Helper()
	config := gocql.NewCluster(c.Host(0))
	config.Timeout, config.ConnectTimeout, config.HostFilter = 30*time.Second, 30*time.Second, gocql.WhiteListHostFilter(c.Host(0))
	config.Authenticator = gocql.PasswordAuthenticator{Username: "cassandra", Password: "cassandra"}
	for began := time.Now(); ; time.Sleep(time.Second) {
		s, err := config.CreateSession()
		if err == nil {
			c.t.Cleanup(func() { start.CloseSession(s) })
			return s
		}
		if time.Since(began) > 2*time.Minute {
			c.t.Fatal(err)
		}
	}
}

// fill leaves four stopped nodes with two replicas. The first three hold rows of ranges that they gave to the fourth, and
// which were deleted and purged there. The fourth has missed writes, deletions and changes of the schema.
func (c cassandras) fill() answers {
	t := c.t
	for i := range 3 {
		c.start(i)
	}
	s := c.session()
	exec(t, s, "ALTER KEYSPACE system_auth WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 3}")
	c.nodetool(0, "repair", "--full", "system_auth")
	queries := fillShopOf(t, 3, s, func(i int) { c.nodetool(i, "flush", "shop") })
	exec(t, s, "CREATE TABLE shop.purged (k int PRIMARY KEY) WITH gc_grace_seconds = 0", "CREATE TABLE shop.late (k int PRIMARY KEY, v int)",
		"INSERT INTO shop.late (k, v) VALUES (1, 1) USING TTL 630720000", "UPDATE shop.late SET v = 2 WHERE k = 1", "INSERT INTO shop.late (k, v) VALUES (2, 2)")
	for k := range 100 {
		exec(t, s, fmt.Sprintf("INSERT INTO shop.purged (k) VALUES (%d)", k))
	}
	c.start(3)
	for strings.Count(c.nodetool(0, "status"), "\nUN ") < 4 {
		time.Sleep(time.Second)
	}
	for k := range 90 {
		exec(t, s, fmt.Sprintf("DELETE FROM shop.purged WHERE k = %d", k))
	}
	for i := range 4 {
		c.nodetool(i, "flush", "shop")
		c.nodetool(i, "compact", "shop", "purged")
	}
	c.retire(3)
	for !strings.Contains(c.nodetool(0, "status"), "\nDN ") {
		time.Sleep(time.Second)
	}
	exec(t, s, "ALTER TABLE shop.t ADD added int", "CREATE TABLE shop.unseen (k int PRIMARY KEY)")
	for k := range 40 {
		for _, text := range []string{"DELETE FROM shop.t WHERE k = %d AND c = 1", "UPDATE shop.t SET v = 3, added = 1 WHERE k = %d AND c = 2",
			"UPDATE shop.hits SET n = n + 1000 WHERE k = %d", "INSERT INTO shop.unseen (k) VALUES (%d)"} {
			must(t, s.Query(fmt.Sprintf(text, k)).Consistency(gocql.One).Exec())
		}
	}
	for i := range 3 { // a replica may apply a write after it was acknowledged
		c.nodetool(i, "flush", "shop")
	}
	queries = append(queries, "SELECT * FROM shop.purged", "SELECT * FROM shop.unseen", "SELECT * FROM shop.late")
	a := answers{queries, contents(t, s, queries...)}
	start.CloseSession(s)
	for i := range 3 {
		c.retire(i)
	}
	return a
}

// TestMigrateLive moves a real Cassandra of four nodes into three nodes, from its folders and from its snapshots. Then it
// moves two tables back.
func TestMigrateLive(t *testing.T) {
	c := cassandras{start.Addresses("127.0.14", 4), t}
	want := c.fill()
	var dirs []string
	for i := range c.Nodes {
		dirs = append(dirs, c.run(i, "data"))
	}
	if os.Getenv("MIGRATE_RECORD") != "" {
		packFourNodes(t, dirs, want)
	}
	var r *start.Ring
	for _, flags := range [][]string{{"--snapshot", "move"}, nil} {
		r = target(t)
		out, err := tool(slices.Concat([]string{"migrate", "--roles", "--host", r.Admin(0)}, flags, dirs)...)
		if t.Logf("helenus migrate %v:\n%s", flags, out); err != nil {
			t.Fatal(err)
		}
		expectContents(t, r, fmt.Sprint(flags), want.Rows, want.Queries)
		t.Logf("each node gives the %d rows that Cassandra gave", len(want.Rows))
	}

	back := cassandras{start.Addresses("127.0.13", 1), t}
	back.start(0)
	s := back.session()
	exec(t, s, "CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", "CREATE TYPE shop.place (city text, zip int)")
	for _, table := range []string{"hits", "t"} {
		var folders []string
		for i := range r.Nodes {
			nodetool(t, r, i, "snapshot", "-t", "back-"+table, "--table", table, "shop")
			found, _ := filepath.Glob(r.Dir(i) + "/data/shop/" + table + "-*/snapshots/back-" + table)
			folders = append(folders, found...)
		}
		text, err := os.ReadFile(folders[0] + "/schema.cql")
		must(t, err)
		for statement := range strings.SplitSeq(strings.TrimSuffix(strings.TrimSpace(string(text)), ";"), ";") {
			exec(t, s, statement)
		}
		back.nodetool(0, append([]string{"import", "--copy-data", "shop", table}, folders...)...)
	}
	queries := []string{"SELECT JSON * FROM shop.t", "SELECT * FROM shop.hits"}
	rows := slices.DeleteFunc(want.Rows, func(row string) bool { return !slices.Contains(queries, row[:strings.Index(row, ": ")]) })
	if got := contents(t, s, queries...); !slices.Equal(got, rows) {
		t.Errorf("back in Cassandra: %d rows, want %d", len(got), len(rows))
	}
}

// packFourNodes writes fourNodes, without what a migration does not read.
func packFourNodes(t *testing.T, dirs []string, a answers) {
	dir := t.TempDir()
	b, err := json.Marshal(a)
	must(t, errors.Join(err, os.WriteFile(dir+"/rows.json", b, 0o644)))
	for i, data := range dirs {
		for _, pattern := range []string{"system/local-*", "system/peers_v2-*", "system_schema/*", "system_auth/*", "shop/*"} {
			folders, _ := filepath.Glob(filepath.Join(data, pattern))
			for _, from := range folders {
				to := filepath.Join(dir, fmt.Sprint(i+1), from[len(data):])
				must(t, errors.Join(os.CopyFS(to, os.DirFS(from)), os.RemoveAll(to+"/snapshots")))
			}
		}
	}
	if out, err := osexec.Command("tar", "-czf", fourNodes, "--sort=name", "--owner=0", "--group=0", "-C", dir, ".").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
}
