package instance_test

import (
	"fmt"
	"io"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// get returns the status and the body of a page of the first node's admin endpoint.
func (s *testSite) get(path string) string {
	s.T.Helper()
	resp, err := harness.HTTP(s.T).Get(fmt.Sprintf("http://%s:%d%s", s.Nodes[0].Host(), s.Nodes[0].AdminPort(), path))
	check(s.T, err)
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	check(s.T, err)
	return fmt.Sprintf("%d %s", resp.StatusCode, body)
}

func matches(t *testing.T, text string, patterns ...string) {
	t.Helper()
	for _, p := range patterns {
		if !regexp.MustCompile("(?m)" + p).MatchString(text) {
			t.Errorf("%s does not match:\n%.3000s", p, text)
		}
	}
}

// view returns the rows of a table of system_views as JSON.
func (s *testSite) view(from string) string {
	s.T.Helper()
	return fmt.Sprintf("%s", s.Run(s.Login(""), "SELECT JSON * FROM system_views."+from).Rows)
}

func TestMetrics(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, `cluster_name: 'a "b" \c'`)
		c := s.Login("")
		s.Run(c, createKeyspace, createTable, "CREATE INDEX i ON ks.t (v) USING 'sai'")
		for i := range 100 {
			s.Run(c, fmt.Sprintf("INSERT INTO ks.t (k, v) VALUES (%d, null)", i), "SELECT * FROM ks.t WHERE k = 0")
		}
		s.get("/metrics")
		s.Tool(0, "snapshot -t mine ks")
		matches(t, s.get("/metrics"), `^helenus_ready\{cassandra_cluster="a \\"b\\" \\\\c",.*\} 1$`,
			`^cassandra_table_operation_latency_seconds_count\{.*table="t".*"write"\} 100$`, `^cassandra_table_live_sstables\{.*table="t".* 1$`,
			`^cassandra_table_tombstones_scanned\{.*table="t".*"0.99"\} 1$`, `^cassandra_table_partition_size_maximum_bytes\{.*table="t".* \d\d$`,
			`^cassandra_client_native_connections.* 1$`)
		matches(t, s.get("/metrics?names=jmx"), `^cassandra_keyspace_readlatency_seconds_count\{.*"ks"\} 100$`)
		matches(t, s.get("/metrics?names=other"), "^400")
		matches(t, s.get("/debug/pprof/goroutine?debug=1"), "^200 goroutine profile")
		matches(t, s.get("/debug/pprof/mutex?debug=1&seconds=1"), "^200 --- mutex")
		matches(t, s.get("/debug/pprof/mutex?seconds=0"), "^400")

		const table = " WHERE keyspace_name = 'ks' AND table_name = 't'"
		contains(t, s.view("disk_usage"+table), `"mebibytes": 1`)
		contains(t, s.view("tombstones_per_read"+table), `"count": 100, "max": 1.0`)
		contains(t, s.view("snapshots"), `"name": "mine"`, `"expires_at": null`)
		contains(t, s.view("sai_column_indexes"), `"analyzer": "NoOpAnalyzer", "column_name": "v", "is_building": false, "is_queryable": true, "is_string": true`)
		contains(t, s.view("queries"), "QUERY SELECT JSON * FROM system_views.queries")

		s.Run(c, "DROP TABLE ks.t")
		if strings.Contains(s.get("/metrics"), `keyspace="ks"`) {
			t.Error("a dropped table has series")
		}
		matches(t, s.get("/ready"), "^200")
		s.Tool(0, "disablebinary -f")
		matches(t, s.get("/ready")+s.get("/health"), "^503 the native transport is not running\n200")
	})
}

func TestMetricsOfFailures(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		spareport.NeedAddresses(t)
		s := startSite(t, 2, "tombstone_warn_threshold: 1")
		c := s.Login("")
		s.Run(c, createKeyspace, createTable)
		write := func() (failed int) {
			for i := range 40 {
				if _, err := c.Query(fmt.Sprintf("INSERT INTO ks.t (k, v) VALUES (%d, null)", i)); err != nil {
					failed++
				}
			}
			return failed
		}
		write()
		s.Run(c, "SELECT * FROM ks.t")
		contains(t, s.view("system_logs"), `"level": "WARN", "logger": "org.apache.cassandra.db", "message": "Read `)
		contains(t, s.Tool(1, "getseeds"), "Current list of seed node IPs, excluding the current node's IP: /127.0.0.1:")
		s.Tool(1, "disablegossip")
		harness.Await(t, "the node to be down", func() bool { return strings.Contains(s.Tool(0, "status"), "DN") })
		failed := max(write(), 1)
		matches(t, s.get("/metrics"), fmt.Sprintf(`^cassandra_client_request_unavailable_exceptions_total.*"write"\} %d$`, failed),
			`^cassandra_endpoint_active.*endpoint="127.0.0.2".* 0$`)
	})
}

// TestTopPartitions samples a node that coordinates its own reads, and one that answers another node.
func TestTopPartitions(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		for nodes := 1; nodes <= 2; nodes++ {
			s := startSite(t, nodes, "")
			c := s.Login("")
			const key = "a = 1 AND b = 'x\ny'"
			s.Run(c, strings.Replace(createKeyspace, "1", fmt.Sprint(nodes), 1), "CREATE TABLE ks.t (a int, b text, c int, v int, PRIMARY KEY ((a, b), c))",
				"UPDATE ks.t SET v = 1 WHERE c IN (1, 2, 3) AND "+key, "DELETE FROM ks.t WHERE c = 4 AND "+key)
			var wg sync.WaitGroup
			wg.Go(func() {
				for err := error(nil); err == nil; {
					c.Query("UPDATE ks.t SET v = 1 WHERE c = 1 AND " + key)
					_, err = queryAt(c, cql.All, "SELECT * FROM ks.t WHERE "+key)
				}
			})
			var out string
			harness.Await(t, "samples", func() bool {
				s.Tool(nodes-1, "flush ks")
				out = s.Tool(nodes-1, "toppartitions ks t 100")
				return strings.Count(out, "Nothing recorded") == 1
			})
			matches(t, out, `reads by partition:\n   Table Partition Count \+/-\n   ks.t  "1:x\\ny"  \d+ +0  \n\n`, `Rows\n.*"  3 `, `Tombstones\n.*"  1 `, `SELECT \* FROM ks.t`)
			s.Tool(0, "profileload ks t 20 -i 40")
			contains(t, s.Tool(0, "profileload -l"), "ks ")
			harness.Await(t, "the log", func() bool { return strings.Contains(s.Logged(), "sampler=WRITES table=ks.t") })
			if s.Tool(0, "profileload -t"); s.Tool(0, "profileload -l") != "KEYSPACE TABLE\n" {
				t.Error("the schedule goes on")
			}
			c.Close()
			wg.Wait()
		}
	})
}
