package instance_test

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestRefusedBeforeDecision sends writes that every replica would refuse, as each kind of statement. Each is an InvalidRequest
// without any effect, and its partitions go on answering.
func TestRefusedBeforeDecision(t *testing.T) {
	const limits = "materialized_views_enabled: true\ncommitlog_segment_size: 1MiB\nbatch_size_fail_threshold: 9000KiB\n"
	aloneAndInRing(t, limits, func(s *testSite, c *client.Conn) {
		for _, mode := range []string{"off", "full"} {
			table := "ks." + mode + "_"
			s.Run(c, fmt.Sprintf("CREATE TABLE %s (k int PRIMARY KEY, n int, v text, w text, x text) WITH transactional_mode = '%s'", table, mode),
				fmt.Sprintf("CREATE MATERIALIZED VIEW %sv AS SELECT * FROM %[1]s WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k)", table),
				fmt.Sprintf("CREATE MATERIALIZED VIEW %sw AS SELECT * FROM %[1]s WHERE k IS NOT NULL AND w IS NOT NULL PRIMARY KEY (k, w)", table))
			for _, x := range []struct {
				column string
				length int
				text   string
			}{{"v", 70000, "Key length of 70000"}, {"w", 70000, "Key length of 70000"}, {"x", 600 << 10, "oversized mutation"}} {
				bad := fmt.Sprintf("UPDATE %s SET n = 1, %s = '%s' WHERE k = 1", table, x.column, strings.Repeat("a", x.length))
				both := "UPDATE " + table + " SET n = 1 WHERE k = 2; " + bad + ";"
				texts := []string{bad, bad + " IF n = null", "BEGIN BATCH " + both + " APPLY BATCH"}
				if mode == "full" {
					texts = append(texts, begun("LET r = (SELECT n FROM "+table+" WHERE k = 3); "+both))
				}
				for _, text := range texts {
					_, err := atQuorum(c, "%s", text)
					if e, ok := errors.AsType[*cql.Error](err); !ok || e.Code != cql.CodeInvalid || !strings.Contains(e.Message, x.text) {
						s.T.Fatalf("%.70s: %v", text, err)
					}
				}
			}
			for k := 1; k <= 3; k++ {
				if rows, err := pagesOf(c, cql.Serial, 10, fmt.Sprintf("SELECT n FROM %s WHERE k = %d", table, k)); err != nil || len(rows) > 0 {
					s.T.Errorf("the partition %d of %s answers %v, %v", k, table, rows, err)
				}
			}
		}
	})
}

// TestStuckWriteIsReported lowers internode_max_message_size below the size of a hint. The log, the metrics and nodetool checkup
// of its keeper must tell of it.
func TestStuckWriteIsReported(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		var keeper *config.Config
		s := startSite(t, 2, patient, eachNode(func(_ int, c *config.Config) { keeper = cmp.Or(keeper, c) }))
		c := s.Login("")
		s.Run(c, strings.Replace(createKeyspace, "1", "2", 1), createTable)
		check(t, s.Nodes[1].Kill())
		_, err := pagesOf(c, cql.One, 1, "INSERT INTO ks.t (k, v) VALUES (42, '"+strings.Repeat("a", 2<<20)+"')")
		check(t, err)
		harness.Await(t, "the hint on disk", func() bool { return strings.Contains(s.Tool(0, "listpendinghints"), s.Nodes[1].Host()) })
		check(t, s.Nodes[0].Kill())
		keeper.Internode.MaxMessageBytes = 1 << 20
		var started errgroup.Group
		for _, x := range s.Nodes {
			started.Go(func() error { return x.Start(t.Context()) })
		}
		check(t, started.Wait())

		const cause = "larger than internode_max_message_size"
		harness.Await(t, "the report", func() bool { return s.metric("helenus_stuck_writes") == 1 })
		matches(t, s.get("/metrics"), `^helenus_table_stuck_writes\{.*keyspace="ks",table="t",kind="hint".*\} 1`)
		matches(t, s.Logged(), `A decided write cannot be applied yet.*ks\.t.*42.*`+cause)
		out, _ := s.TryTool(0, "checkup")
		contains(t, strings.Join(strings.Fields(out), " "), "cannot complete a hint in ks.t, key 42: ", cause)
	})
}

// TestLevelsOfDrivers sends each kind of statement on a transactional table at the levels that drivers have as their defaults.
func TestLevelsOfDrivers(t *testing.T) {
	aloneAndInRing(t, "", func(s *testSite, c *client.Conn) {
		s.Run(c, createTable+withFullMode)
		const update, selects = "UPDATE ks.t SET v = 'a' WHERE k = 1", "SELECT v FROM ks.t WHERE k = 1"
		for _, level := range []cql.Consistency{cql.LocalOne, cql.LocalQuorum, cql.EachQuorum} {
			for _, text := range []string{update, update + " IF EXISTS", "BEGIN BATCH " + update + " APPLY BATCH", begun(selects + "; " + update + ";"), selects, "SELECT v FROM ks.t"} {
				p := wire.QueryParams{Consistency: level, SerialConsistency: cql.LocalSerial, Flags: wire.FlagSerial}
				if _, err := c.Do(wire.OpQuery, (&wire.Query{Text: []byte(text), QueryParams: p}).Append(nil, c.Version())); err != nil {
					s.T.Errorf("%s at %v: %v", text, level, err)
				}
			}
		}
	})
}

// TestTimeOfTransactionsInStatements names a time with each statement, as a driver can. The TTLs of its writes and the expiry of its
// reads must follow that time, and later statements without one must not.
func TestTimeOfTransactionsInStatements(t *testing.T) {
	aloneAndInRing(t, "", func(s *testSite, c *client.Conn) {
		s.Run(c, createTable+withFullMode+" AND default_time_to_live = 10000", "INSERT INTO ks.t (k, v) VALUES (1, 'a')")
		v5, err := s.Dial(0, client.Options{Version: cql.V5})
		check(s.T, err)
		later := func(seconds int64, text string) [][][]byte {
			p := wire.QueryParams{Consistency: cql.Quorum, Flags: wire.FlagNow, NowInSeconds: int32(time.Now().Unix() + seconds)}
			res, err := v5.Do(wire.OpQuery, (&wire.Query{Text: []byte(text), QueryParams: p}).Append(nil, v5.Version()))
			check(s.T, err)
			return res.Rows
		}
		const selects = "SELECT ttl(v) FROM ks.t WHERE k = 1"
		for _, text := range []string{selects, begun(selects + ";")} {
			if rows := later(5000, text); len(rows) != 1 || intOf(rows) > 5002 || len(later(20000, text)) > 0 {
				s.T.Errorf("%s does not follow the client's time: %v", text, rows)
			}
		}
		s.expectValues(c, "SELECT v FROM ks.t WHERE k = 1", "'a'")
	})
}
