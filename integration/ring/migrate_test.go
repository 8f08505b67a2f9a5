package ring

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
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

// fourNodes has the data directories 1 to 4 that TestMigrateLive made with MIGRATE_RECORD=1, and rows.json.
const fourNodes = "testdata/cassandra-four-nodes.tar.gz"

// answers is what Cassandra has answered.
type answers struct{ Queries, Rows []string }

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
			c.t.Cleanup(s.Close)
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
	s.Close()
	for i := range 3 {
		c.retire(i)
	}
	return a
}

// target starts three nodes that can take all that fill has made.
func target(t *testing.T) *start.Ring {
	t.Setenv("HELENUS_MATERIALIZED_VIEWS_ENABLED", "true")
	t.Setenv("HELENUS_AUTHENTICATOR", "PasswordAuthenticator")
	t.Setenv("HELENUS_AUTHORIZER", "CassandraAuthorizer")
	return ringOfSize(t, 3)
}

const allEqual = `All \d+ rows are equal`

// TestMigrateLive moves a real Cassandra of four nodes into three nodes, from its folders and from its snapshots. Then it
// moves two tables back.
func TestMigrateLive(t *testing.T) {
	if os.Getenv("MIGRATE_LIVE") == "" {
		t.Skip("make migrate runs this; TestMigrate has recorded folders")
	}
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

// unpackFourNodes returns the data directories and the answers in fourNodes.
func unpackFourNodes(t *testing.T) (dirs []string, a answers) {
	dir := t.TempDir()
	f, err := os.Open(fourNodes)
	must(t, err)
	defer f.Close()
	z, err := gzip.NewReader(f)
	must(t, err)
	for r := tar.NewReader(z); ; {
		h, err := r.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		must(t, err)
		b, err := io.ReadAll(r)
		if name := filepath.Join(dir, h.Name); h.Typeflag == tar.TypeDir {
			must(t, os.MkdirAll(name, 0o755))
		} else {
			must(t, errors.Join(err, os.WriteFile(name, b, 0o644)))
		}
	}
	b, err := os.ReadFile(dir + "/rows.json")
	must(t, errors.Join(err, json.Unmarshal(b, &a)))
	return []string{dir + "/1", dir + "/2", dir + "/3", dir + "/4"}, a
}

// TestMigrate moves the recorded folders into three nodes, after an attempt that fails half-way.
func TestMigrate(t *testing.T) {
	dirs, want := unpackFourNodes(t)
	r := target(t)
	migrate := func(code int, pattern string, args ...string) {
		t.Helper()
		helenus(t, code, pattern, append([]string{"migrate", "--roles", "--host", r.Admin(0)}, args...)...)
	}
	for _, dir := range dirs { // a table from before Cassandra 2.1 has no id in the name of its folder
		must(t, os.Rename(glob(dir + "/shop/users-*")[0], dir+"/shop/users"))
	}
	migrate(1, "name each node once", dirs[0], dirs[1], dirs[0])
	migrate(1, "has no snapshot move", "--snapshot", "move", dirs[0])
	files, _ := filepath.Glob(dirs[2] + "/shop/users/*-Data.db")
	good, err := os.ReadFile(files[0])
	must(t, err)
	bad := slices.Clone(good)
	bad[len(bad)/2]++
	must(t, os.WriteFile(files[0], bad, 0o644))
	migrate(1, "(?s)shop.users.*The same command continues", dirs...)
	must(t, os.WriteFile(files[0], good, 0o644))
	migrate(0, `(?s)[1-9]\d* were there already.*shop.purged: 10 partitions.*`+allEqual+`.*Warning: some data of shop.late expire after 2038`, dirs...)
	expectContents(t, r, "migrated", want.Rows, want.Queries)
	migrate(1, "(?s)has data.*--compare-only", dirs...)
	migrate(0, allEqual, append(dirs, "--compare-only")...)

	// The stale node alone has other rows, and the others lack a replica.
	migrate(1, `(?s)do not cover the ring: those of 127.0.14.1, 127.0.14.2, 127.0.14.3 are missing.*shop has no replica for.*differs`, "--compare-only", dirs[3])
	migrate(0, `(?s)those of 127.0.14.4 are missing.*shop lacks a replica for`, "--compare-only", "--keyspace", "shop", dirs[0], dirs[1], dirs[2])
	s := awaitLogin(t, r, 0)
	defer s.Close()
	exec(t, s, "UPDATE shop.late SET v = 3 WHERE k = 2")
	migrate(1, `differs from the folders:\nshop.late on node .*\nshop.late on node .*\nIf`, append(dirs, "--compare-only")...)
}

// TestImportOfOneNode checks what helenus import says of a node that had peers, and of expiry times that it cannot write.
func TestImportOfOneNode(t *testing.T) {
	dirs, _ := unpackFourNodes(t)
	late := slices.IndexFunc(dirs, func(dir string) bool {
		out, _ := tool(append([]string{"sstable", "dump"}, glob(dir+"/shop/late-*")...)...)
		return strings.Contains(out, "expires_at")
	})
	data := t.TempDir()
	helenus(t, 0, `(?s)expire after 2038-01-19.*one of 4 nodes.*helenus migrate`, "import", "--data-dir", data, dirs[late])
	helenus(t, 0, `now expire on that day`, "sstable", "scrub", "--data-dir", data, "shop", "late")
	helenus(t, 0, `"expires_at" : "2038-01-19T03:14:06Z"`, append([]string{"sstable", "dump"}, glob(data+"/shop/late-*")...)...)

	r := ringOfSize(t, 1)
	s := connect(t, r)
	defer s.Close()
	exec(t, s, "CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", "CREATE TABLE shop.late (k int PRIMARY KEY, v int)")
	nodetool(t, r, 0, "import", "--copy-data", "shop", "late", glob(dirs[late] + "/shop/late-*")[0])
	nodetool(t, r, 0, "upgradesstables", "shop", "late")
	helenus(t, 0, `"expires_at" : "2038-01-19T03:14:06Z"`, append([]string{"sstable", "dump"}, glob(r.Dir(0)+"/data/shop/late-*")...)...)
	if must(t, r.Kill(0)); !strings.Contains(r.Nodes[0].Log(), "now expire on that day") {
		t.Errorf("the node does not say that it has changed expiry times:\n%s", r.Nodes[0].Log())
	}
}

func glob(pattern string) []string {
	names, _ := filepath.Glob(pattern)
	return names
}
