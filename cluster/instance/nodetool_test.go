package instance_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestRecordedVerbs repeats a session with the nodetool of Cassandra 5.0.6, and expects the same output and exit codes.
func TestRecordedVerbs(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		text, err := os.ReadFile("testdata/nodetool.txt")
		check(t, err)
		s := startSite(t, 1, "materialized_views_enabled: true")
		c := s.Login("")
		s.Run(c, createKeyspace, "CREATE TABLE ks.t (k int, c int, v int, w text, PRIMARY KEY (k, c))", "CREATE TABLE ks.u (k int PRIMARY KEY, v int)",
			"CREATE INDEX ON ks.t (v)", "CREATE INDEX ON ks.t (w) USING 'sai'", "INSERT INTO ks.t (k, c, v, w) VALUES (1, 1, 1, 'a')",
			"CREATE MATERIALIZED VIEW ks.mv AS SELECT * FROM ks.u WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k)")
		matches(t, s.Tool(0, "clientstats --all"), `^/127.0.0.1:\d+ false undefined undefined 4       anonymous          \d+ `, "^anonymous 1          $")
		matches(t, s.Tool(0, "clientstats --by-protocol"), `^4/v4             /127.0.0.1 \w{3} \d\d, \d{4} [\d:]{8}$`)
		c.Close()
		harness.Await(t, "the view and the client's end", func() bool {
			_, code := s.TryTool(0, "viewbuildstatus ks.mv")
			return code == 0 && strings.Contains(s.Tool(0, "clientstats"), ": 0")
		})
		for _, step := range strings.Split(string(text), "$ ")[1:] {
			command, want, _ := strings.Cut(step, "\n")
			got, code := s.TryTool(0, command)
			if code != 0 {
				got += fmt.Sprintf("exit %d\n", code)
			}
			if got != want {
				t.Errorf("nodetool %s:\n%s\nCassandra:\n%s", command, got, want)
			}
		}
		contains(t, s.Tool(0, "rangekeysample"), "RangeKeySample: \n", "\t-4069959284402364209\n")
		contains(t, s.Tool(0, "statusautocompaction -a ks"), "ks       t.t_v_idx running")
		matches(t, s.Tool(0, "datapaths ks"), `^\tTable: t.t_v_idx\n\tPaths:\n\t\t.*t-\w{32}..t_v_idx$`)
		matches(t, s.Tool(0, "gcstats"), `^ +Interval \(ms\) Max GC .*\n( +\d+){6} +-1$`)
		contains(t, s.Tool(0, "tablestats -s writes -t 1 ks"), "(showing top 1 by writes)\n----------------\n\tTable: ks.t\n\tSSTable count: 1\n")
		contains(t, s.view("settings WHERE name = 'column_index_size'"), "8KiB")

		s.Tool(0, "setdefaultrf 2")
		res := s.Run(s.Login(""), "CREATE KEYSPACE two WITH replication = {'class': 'SimpleStrategy'}", "DESCRIBE KEYSPACE two")
		contains(t, fmt.Sprintf("%s", res.Rows), "'replication_factor': '2'")
		s.Tool(0, "disableoldprotocolversions")
		_, err = s.Dial(0, client.Options{})
		contains(t, err, "Rejecting Protocol Version")
	})
}
