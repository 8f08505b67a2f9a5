package instance_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
)

func replicated(copies string) string { return strings.Replace(createKeyspace, "1", copies, 1) }

func (s *testSite) runAt(c *client.Conn, level cql.Consistency, text string) client.Result {
	s.T.Helper()
	res, err := queryAt(c, level, text)
	if err != nil {
		s.T.Fatalf("%s: %v", text, err)
	}
	return res
}

// TestWhileTombstonesWait has no repair, as when a replica is down.
func TestWhileTombstonesWait(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 2, "auto_repair: false\ntombstone_failure_threshold: 20\ntombstone_warn_threshold: 10")
		c := s.Login("")
		const windows = "compaction = {'class': 'TimeWindowCompactionStrategy', 'expired_sstable_check_frequency_seconds': 0}"
		s.Run(c, replicated("2"), "CREATE TABLE ks.q (p int, c int, part int, m map<int, int>, PRIMARY KEY (p, c, part)) WITH gc_grace_seconds = 1",
			"CREATE TABLE ks.series (p int, c int, v text, PRIMARY KEY (p, c)) WITH gc_grace_seconds = 1 AND default_time_to_live = 1 AND "+windows,
			"CREATE TABLE ks.plain (k int PRIMARY KEY, v text) WITH gc_grace_seconds = 1")
		for i := range 30 {
			s.runAt(c, cql.All, fmt.Sprintf("DELETE FROM ks.q WHERE p = 0 AND c = %d", i))
			s.runAt(c, cql.All, fmt.Sprintf("DELETE m FROM ks.q WHERE p = 0 AND c = %d AND part = 0", 100+i))
			s.runAt(c, cql.All, fmt.Sprintf("INSERT INTO ks.series (p, c, v) VALUES (0, %d, 'x')", i))
			if i%15 == 14 {
				s.Tool(0, "flush ks series")
			}
		}
		s.runAt(c, cql.All, "INSERT INTO ks.q (p, c, part) VALUES (0, 1000, 0)")
		s.runAt(c, cql.All, "INSERT INTO ks.plain (k, v) VALUES (0, 'x') USING TTL 1") // it may hide a value without TTL
		harness.Await(t, "the head of the queue", func() bool {
			res, err := queryAt(c, cql.All, "SELECT * FROM ks.q WHERE p = 0 LIMIT 1")
			return err == nil && len(res.Rows) == 1
		})
		harness.Await(t, "the expired SSTables to go", func() bool {
			s.Tool(0, "enableautocompaction ks series")
			return strings.Contains(s.Tool(0, "tablestats ks.series"), "SSTable count: 0")
		})
		s.Tool(0, "flush ks")
		s.Tool(0, "compact ks")
		contains(t, s.Tool(0, "tablestats ks.q"), "SSTable count: 1")
		contains(t, s.Tool(0, "tablestats ks.plain"), "SSTable count: 1")
	})
}

func TestScheduleByGrace(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 2, "num_tokens: 1")
		s.Run(s.Login(""), replicated("2"), createTable, "CREATE TABLE ks.short (k int PRIMARY KEY) WITH gc_grace_seconds = 4")
		harness.Await(t, "a repair of the table with the short time", func() bool {
			return len(s.Run(s.Login(""), "SELECT * FROM system_distributed.repair_history WHERE keyspace_name = 'ks' AND columnfamily_name = 'short'").Rows) > 2
		})
		if rows := s.Run(s.Login(""), "SELECT * FROM system_distributed.repair_history WHERE keyspace_name = 'ks' AND columnfamily_name = 't'").Rows; len(rows) > 0 {
			t.Errorf("the other table was repaired %d times", len(rows))
		}
		matches(t, s.Tool(0, "autorepairstatus"), `ks +\| 1 +\| 2s `, `ks +\| 1 +\| 120h0m0s `)
	})
}

func TestImportOfForeignRows(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		dir := t.TempDir()
		s := startSite(t, 2, "auto_snapshot_ttl: 1m", func(o *localring.Options) { o.Dir = dir })
		c := s.Login("")
		s.Run(c, createKeyspace, createTable)
		for k := range 100 {
			s.Run(c, fmt.Sprintf("INSERT INTO ks.t (k, v) VALUES (%d, 'x')", k))
		}
		s.Tool(1, "snapshot -t s ks")
		s.Run(c, "TRUNCATE ks.t")
		folders, _ := filepath.Glob(dir + "/*/ks/t-*/snapshots/s")
		for _, flags := range []string{"", "-v", "-e"} {
			out, code := s.TryTool(0, fmt.Sprintf("import -p %s ks t %s", flags, folders[0]))
			if code == 0 || !strings.Contains(out, "of which this node is no replica") {
				t.Errorf("import %s: exit %d, %s", flags, code, out)
			}
		}
		_, advised, _ := strings.Cut(s.Tool(0, "import -p -t ks t "+folders[0]), "helenus sstable load --nodes HOST ")
		time.Sleep(3 * time.Minute)
		if kept, _ := filepath.Glob(strings.TrimSpace(advised) + "/*-Data.db"); len(kept) == 0 {
			t.Errorf("the advised folder %q has no SSTables", advised)
		}
		s.Tool(0, "import -p -q ks t "+folders[0])
		contains(t, s.Tool(0, "tablestats ks.t"), "SSTable count: 0")
		contains(t, s.Tool(0, "listsnapshots"), "imported-")
		s.Tool(1, "import -p ks t "+folders[0])
		if rows := len(s.Run(c, "SELECT * FROM ks.t").Rows); rows == 0 || rows == 100 {
			t.Errorf("%d rows", rows)
		}

		check(t, s.Nodes[0].Kill())
		own, _ := filepath.Glob(dir + "/*/ks/t-*")
		files, _ := filepath.Glob(folders[0] + "/nb-*")
		for _, f := range files {
			check(t, os.Link(f, filepath.Join(own[0], "nb-90"+strings.TrimPrefix(filepath.Base(f), "nb-"))))
		}
		check(t, s.Nodes[0].Start(t.Context()))
		contains(t, s.Logged(), "Loaded SSTables that were copied")
		harness.Await(t, "the start to remove the rows", func() bool { return strings.Contains(s.Tool(0, "tablestats ks.t"), "SSTable count: 0") })
	})
}

// TestImportOfHiddenColumn imports snapshots from before and after a column was dropped and added again.
func TestImportOfHiddenColumn(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		dir := t.TempDir()
		s := startSite(t, 1, "", func(o *localring.Options) { o.Dir = dir })
		c := s.Login("")
		step := func(statements ...string) {
			time.Sleep(time.Second)
			s.Run(c, statements...)
			time.Sleep(time.Second)
		}
		snapshot := func(tag string) string {
			s.Tool(0, "snapshot -t "+tag+" ks")
			folders, _ := filepath.Glob(dir + "/*/ks/t-*/snapshots/" + tag)
			return folders[0]
		}
		step(createKeyspace, createTable, "INSERT INTO ks.t (k, v) VALUES (1, 'old')")
		before := snapshot("before")
		step("ALTER TABLE ks.t DROP v", "ALTER TABLE ks.t ADD v text")
		unchanged := snapshot("unchanged")
		step("INSERT INTO ks.t (k) VALUES (2)")
		written := snapshot("written")
		check(t, os.Remove(written+"/schema.cql"))
		step("TRUNCATE ks.t")

		refused := func(command string) {
			t.Helper()
			out, code := s.TryTool(0, command)
			if contains(t, out, "the column v was dropped", "--skip-dropped"); code == 0 || len(s.Run(c, "SELECT * FROM ks.t").Rows) > 0 {
				t.Errorf("%s: exit %d, %s", command, code, out)
			}
		}
		refused("import -p ks t " + before)
		files, _ := filepath.Glob(before + "/nb-*")
		for _, f := range files {
			check(t, os.Link(f, filepath.Join(before, "../..", "nb-90"+strings.TrimPrefix(filepath.Base(f), "nb-"))))
		}
		refused("refresh ks t")
		for _, arguments := range []string{"--skip-dropped ks t " + before, "ks t " + unchanged, "ks t " + written} {
			s.Tool(0, "import -p "+arguments)
		}
	})
}

func TestLoginInSecondDataCenter(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 2, withLogins+"authorizer: CassandraAuthorizer", eachNode(func(number int, c *config.Config) {
			if number == 2 {
				c.DC = "dc2"
			}
		}))
		everywhere := func(role string) (c *client.Conn) {
			t.Helper()
			for i := range s.Nodes {
				var err error
				c, err = s.Dial(i, client.Options{User: role, Password: role})
				check(t, err)
			}
			return c
		}
		contains(t, s.Tool(0, "status"), "dc2")
		c := everywhere("cassandra")
		for i, replication := range []string{"", "'SimpleStrategy', 'replication_factor': 2", "'NetworkTopologyStrategy', 'datacenter1': 1",
			"'NetworkTopologyStrategy', 'datacenter1': 1, 'dc2': 1"} {
			if replication != "" {
				s.Run(c, "ALTER KEYSPACE system_auth WITH replication = {'class': "+replication+"}")
			}
			role := fmt.Sprint("role", i)
			s.Run(c, strings.ReplaceAll(createAlice, "alice", role))
			everywhere(role)
			s.Tool(0, "cleanup system_auth") // it waits for the move
		}
	})
}

// TestVerbsBesideDrops runs verbs on all tables while tables come and go.
func TestVerbsBesideDrops(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 2, "auto_snapshot: false")
		c := s.Login("")
		s.Run(c, replicated("2"))
		var stop atomic.Bool
		var wg sync.WaitGroup
		defer wg.Wait()
		defer stop.Store(true)
		var drops atomic.Int64
		wg.Go(func() {
			for i := 0; !stop.Load(); i++ {
				for _, text := range []string{"CREATE TABLE ks.t%d (k int PRIMARY KEY)", "INSERT INTO ks.t%d (k) VALUES (1)"} {
					_, _ = c.Query(fmt.Sprintf(text, i))
				}
				if _, err := c.Query(fmt.Sprintf("DROP TABLE ks.t%d", i-2)); err == nil {
					drops.Add(1)
				}
			}
		})
		for i := 0; i < 5 || drops.Load() < 100; i++ {
			for _, verb := range []string{"flush", "compact", "verify -f", "upgradesstables -a", "garbagecollect", "scrub -ns", "cleanup", "tablestats", "status", "repair -full ks",
				fmt.Sprint("snapshot -t s", i), "clearsnapshot --all"} {
				s.Tool(0, verb)
			}
		}
	})
}

// spoil overwrites the middle of the files that match a pattern.
func spoil(t *testing.T, pattern string) {
	t.Helper()
	files, _ := filepath.Glob(pattern)
	if len(files) == 0 {
		t.Fatal("no file is " + pattern)
	}
	for _, name := range files {
		b, err := os.ReadFile(name)
		check(t, err)
		copy(b[len(b)/2:], "\xff\xfe\xfd\xfc\xfb\xfa\xf9\xf8")
		check(t, os.WriteFile(name, b, 0o600))
	}
}

// TestDamageOfAllKinds damages a node's counters, an index, and the tables that the node keeps for itself.
func TestDamageOfAllKinds(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		dir := t.TempDir()
		s := startSite(t, 3, "", func(o *localring.Options) { o.Dir = dir })
		c := s.Login("")
		s.Run(c, replicated("3"), createTable, "CREATE INDEX v ON ks.t (v)", "CREATE TABLE ks.c (k int PRIMARY KEY, n counter)", "TRUNCATE ks.t")
		const keys = 50
		add := func() {
			for k := range keys {
				s.runAt(c, cql.Quorum, fmt.Sprintf("UPDATE ks.c SET n = n + 1 WHERE k = %d", k))
			}
		}
		add()
		for k := range keys {
			s.runAt(c, cql.All, fmt.Sprintf("INSERT INTO ks.t (k, v) VALUES (%d, 'x') IF NOT EXISTS", k))
		}
		s.Tool(0, "flush")
		check(t, s.Nodes[0].Kill())
		for _, folder := range []string{"ks/c-*", "ks/t-*/.v", "system/local-*", "system/paxos-*"} {
			spoil(t, dir+"/1/"+folder+"/*-Data.db")
		}
		check(t, s.Nodes[0].Start(t.Context()))
		c = s.Login("")
		harness.Await(t, "the counters", func() bool {
			_, err := queryAt(c, cql.One, "SELECT * FROM ks.c")
			return err == nil
		})
		add()
		if rows := s.runAt(c, cql.Quorum, "SELECT * FROM ks.c WHERE n = 2 ALLOW FILTERING").Rows; len(rows) != keys {
			t.Errorf("%d counters are right", len(rows))
		}
		harness.Await(t, "the index", func() bool {
			res, err := queryAt(c, cql.One, "SELECT * FROM ks.t WHERE v = 'x'")
			if err == nil && len(res.Rows) != keys {
				t.Fatalf("the index finds %d rows", len(res.Rows))
			}
			return err == nil
		})
		for k := range keys {
			s.runAt(c, cql.Quorum, fmt.Sprintf("UPDATE ks.t SET v = 'y' WHERE k = %d IF v = 'x'", k))
		}
		harness.Await(t, "all files to be sound", func() bool {
			_, code := s.TryTool(0, "verify -f")
			return code == 0 && !strings.Contains(s.Tool(0, "status"), "lost rows")
		})
	})
}

// TestKeptWritesOfDroppedColumn keeps a column's values in hints and in Paxos state while it is dropped and added again.
func TestKeptWritesOfDroppedColumn(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 3, "hints_flush_period: 100ms")
		c := s.Login("")
		s.Run(c, replicated("3"), createTable)
		check(t, s.Nodes[2].Kill())
		s.runAt(c, cql.Quorum, "INSERT INTO ks.t (k, v) VALUES (1, 'old')")
		s.runAt(c, cql.Quorum, "INSERT INTO ks.t (k, v) VALUES (2, 'old') IF NOT EXISTS")
		s.Tool(0, "pausehandoff")
		check(t, s.Nodes[2].Start(t.Context()))
		s.Run(c, "ALTER TABLE ks.t DROP v", "ALTER TABLE ks.t ADD v text")
		last, err := s.Dial(2, client.Options{})
		check(t, err)
		s.runAt(last, cql.Serial, "SELECT * FROM ks.t WHERE k = 2")
		s.Tool(0, "resumehandoff")
		harness.Await(t, "the hints", func() bool { return len(s.runAt(last, cql.One, "SELECT * FROM ks.t").Rows) == 2 })
		if rows := s.runAt(last, cql.All, "SELECT * FROM ks.t WHERE v = 'old' ALLOW FILTERING").Rows; len(rows) > 0 {
			t.Errorf("%d values are back", len(rows))
		}
	})
}

// TestViewAfterImport imports snapshots that differ: of two replicas, and of two times. The view must show only the
// newest value.
func TestViewAfterImport(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		dir := t.TempDir()
		s := startSite(t, 2, "materialized_views_enabled: true\nauto_repair: false", func(o *localring.Options) { o.Dir = dir })
		c := s.Login("")
		s.Run(c, replicated("2"), "CREATE TABLE ks.t (k int, c int, v text, PRIMARY KEY (k, c))",
			"CREATE MATERIALIZED VIEW ks.by_v AS SELECT * FROM ks.t WHERE k IS NOT NULL AND c IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k, c)")
		const insert = "INSERT INTO ks.t (k, c, v) VALUES "
		writes := [][]string{
			{insert + "(1, 1, 'old')", insert + "(1, 2, 'gone')", insert + "(1, 0, 'gone')", insert + "(2, 0, 'gone')"},
			{insert + "(1, 1, 'new')", "DELETE FROM ks.t WHERE k = 1 AND c > 1", "DELETE FROM ks.t WHERE k = 1 AND c <= 0", "DELETE FROM ks.t WHERE k = 2"},
		}
		folders := map[string]string{}
		for node, v := range []string{"old", "new"} {
			for _, text := range writes[node] {
				s.runAt(c, cql.All, text)
			}
			s.Tool(node, "snapshot -t "+v+" ks")
			found, _ := filepath.Glob(dir + "/*/ks/t-*/snapshots/" + v)
			folders[v] = found[0]
		}
		type step struct {
			node     int
			snapshot string
		}
		for _, steps := range [][]step{{{0, "old"}, {1, "new"}}, {{1, "new"}, {0, "old"}}, {{0, "old"}, {1, "old"}, {0, "new"}, {1, "new"}}} {
			s.Run(c, "TRUNCATE ks.t")
			for _, x := range steps {
				s.Tool(x.node, "import -p ks t "+folders[x.snapshot])
			}
			if rows := s.runAt(c, cql.All, "SELECT v FROM ks.by_v").Rows; len(rows) != 1 || string(rows[0][0]) != "new" {
				t.Errorf("after %v the view has %q", steps, rows)
			}
		}

		// The repair fails, and the node that owes it restarts.
		s.Run(c, "TRUNCATE ks.t")
		s.Tool(1, "import -p ks t "+folders["new"])
		check(t, s.Nodes[1].Kill())
		if out := s.Tool(0, "import -p ks t "+folders["old"]); !strings.Contains(out, "may show outdated rows") {
			t.Errorf("the import says %q", out)
		}
		check(t, s.Nodes[0].Kill())
		check(t, s.Start(t.Context()))
		onlyNew := func() bool {
			rows := s.runAt(c, cql.All, "SELECT v FROM ks.by_v").Rows
			return len(rows) == 1 && string(rows[0][0]) == "new"
		}
		c = s.Login("")
		harness.Await(t, "the repair of the view", onlyNew)

		// The files are copied while the nodes are stopped.
		s.Run(c, "TRUNCATE ks.t")
		s.Tool(0, "import -p ks t "+folders["old"])
		check(t, s.Nodes[0].Kill())
		check(t, s.Nodes[1].Kill())
		files, _ := filepath.Glob(folders["new"] + "/nb-*")
		for _, name := range files {
			_, component, _ := strings.Cut(filepath.Base(name), "-big-")
			for _, snapshot := range folders {
				check(t, os.Link(name, filepath.Join(snapshot, "../../nb-9999-big-"+component)))
			}
		}
		check(t, s.Start(t.Context()))
		c = s.Login("")
		harness.Await(t, "the view after a start", onlyNew)
	})
}
