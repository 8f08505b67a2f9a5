package instance_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cmd/helenus/nodetool"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
)

// patient keeps a busy machine from failing transactions.
const patient = dialect6 + "cas_contention_timeout: 20s\nwrite_request_timeout: 20s\nread_request_timeout: 20s\n"

// aloneAndInRing runs a test on one node and on three, with a keyspace that all of them hold.
func aloneAndInRing(t *testing.T, settings string, test func(s *testSite, c *client.Conn)) {
	t.Parallel()
	for _, nodes := range []int{1, 3} {
		t.Run(fmt.Sprint(nodes), func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				s := startSite(t, nodes, patient+settings)
				c := s.Login("")
				s.Run(c, strings.Replace(createKeyspace, "1", fmt.Sprint(nodes), 1))
				test(s, c)
			})
		})
	}
}

func atQuorum(c *client.Conn, format string, args ...any) ([][][]byte, error) {
	return pagesOf(c, cql.Quorum, 5000, fmt.Sprintf(format, args...))
}

// TestModesAnswerAlike gives a table of each mode the same random writes, and compares random reads with random pages.
func TestModesAnswerAlike(t *testing.T) {
	harness.Tier2(t)
	aloneAndInRing(t, "", func(s *testSite, c *client.Conn) {
		modes, random := []string{"off", "mixed_reads", "full"}, rand.New(rand.NewPCG(1, 2))
		for _, mode := range modes {
			s.Run(c, fmt.Sprintf("CREATE TABLE ks.%s_ (k int, c int, s int static, v int, i int, l list<int>, PRIMARY KEY (k, c)) WITH transactional_mode = '%[1]s'", mode),
				fmt.Sprintf("CREATE INDEX ON ks.%s_ (i) USING 'sai'", mode))
		}
		oneOf := func(texts ...string) string {
			return regexp.MustCompile(`#\d`).ReplaceAllStringFunc(texts[random.IntN(len(texts))], func(most string) string { return fmt.Sprint(random.IntN(int(most[1] - '0'))) })
		}
		for range 600 {
			const insert = "INSERT INTO @ (k, c, v, i) VALUES (#4, #9, #3, #3)"
			text := oneOf(insert, insert, insert, insert, "UPDATE @ SET s = #9 WHERE k = #5", "UPDATE @ SET l = l + [#9] WHERE k IN (#4, #4) AND c = #9",
				"UPDATE @ SET l = [#9] + l WHERE k = #4 AND c = #9", "UPDATE @ SET l = l - [#9] WHERE k = #4 AND c = #9", "DELETE FROM @ WHERE k = #4 AND c = #9",
				"DELETE FROM @ WHERE k = #9 AND c > #9 AND c < #9", "UPDATE @ SET v = #3 WHERE k = #4 AND c = #9 IF v = #3", insert+" IF NOT EXISTS",
				"BEGIN BATCH UPDATE @ SET v = #3 WHERE k = #2 AND c = #9; DELETE i FROM @ WHERE k = 3 AND c = #9; APPLY BATCH")
			if random.IntN(3) > 0 {
				where := oneOf("k = #5", "k IN (#5, #5, #5)", "k IN (0, 1, 2, 3, 4)")
				text = oneOf("SELECT * FROM @ WHERE ", "SELECT count(*), max(v) FROM @ WHERE ") + where +
					oneOf("", "", " AND c > #9", " AND c IN (#9, #9, #9)", " AND v = #3", " AND s > #9", " AND i = #3", " GROUP BY k", " ORDER BY c DESC") +
					oneOf("", "", " PER PARTITION LIMIT 2") + oneOf("", " LIMIT 1", " LIMIT 7") + " ALLOW FILTERING"
				text = oneOf(text, text, text, text, text, "SELECT DISTINCT k, s FROM @ WHERE "+where, "SELECT s FROM @ WHERE "+where, "SELECT * FROM @")
			}
			var plain string
			size := []int32{1, 2, 5, 100}[random.IntN(4)]
			for _, mode := range modes {
				rows, err := pagesOf(c, cql.Quorum, size, strings.ReplaceAll(text, "@", "ks."+mode+"_"))
				if got := fmt.Sprint(rows, err != nil); mode == "off" {
					plain = got
				} else if got != plain {
					s.T.Fatalf("%s in pages of %d, with the mode %s:\n got %s, %v\nwant %s", text, size, mode, got, err, plain)
				}
			}
		}
	})
}

// underLoad runs f while two clients of each node repeat an operation. f can wait until each has done so again.
func (s *testSite) underLoad(operate func(c *client.Conn, number int) error, f func(progress func())) {
	var clients sync.WaitGroup
	var stop atomic.Bool
	done := make([]atomic.Int64, 2*len(s.Nodes))
	defer clients.Wait()
	defer stop.Store(true)
	for i := range done {
		c, err := s.Dial(i/2, client.Options{Version: cql.V4})
		check(s.T, err)
		clients.Go(func() {
			for ; !stop.Load(); done[i].Add(1) {
				if err := operate(c, i); err != nil {
					s.T.Errorf("client %d: %v", i, err)
					stop.Store(true)
				}
			}
		})
	}
	f(func() {
		for i := range done {
			before := done[i].Load()
			harness.Await(s.T, "the clients", func() bool { return stop.Load() || done[i].Load() > before+2 })
		}
	})
}

func intOf(rows [][][]byte) int { return int(types.Int32(rows[0][0])) }

// TestModeChangesUnderLoad goes through all modes while clients write plainly and with conditions. No client gets an error or
// loses a write, and no two win the same value.
func TestModeChangesUnderLoad(t *testing.T) {
	harness.Tier2(t)
	aloneAndInRing(t, "", func(s *testSite, c *client.Conn) {
		s.Run(c, "CREATE TABLE ks.t (k int PRIMARY KEY, v int)", "INSERT INTO ks.t (k, v) VALUES (-1, 0) IF NOT EXISTS")
		var winners sync.Map
		var last, seen [6]int
		s.underLoad(func(c *client.Conn, i int) error {
			last[i]++
			_, err := atQuorum(c, "UPDATE ks.t SET v = %d WHERE k = %d", last[i], i)
			rows, read := atQuorum(c, "SELECT v FROM ks.t WHERE k = %d", i)
			if err = errors.Join(err, read); err != nil || intOf(rows) != last[i] {
				return fmt.Errorf("wrote %d, and read %v: %w", last[i], rows, err)
			}
			rows, err = atQuorum(c, "UPDATE ks.t SET v = %d WHERE k = -1 IF v = %d", seen[i]+1, seen[i])
			switch e, _ := errors.AsType[*cql.Error](err); {
			case e != nil && e.Code == cql.CodeWriteTimeout: // plain conditional writes that compete may not know their result
			case err != nil:
				return err
			case rows[0][0][0] == 0:
				seen[i] = int(types.Int32(rows[0][1]))
			default:
				if other, twice := winners.LoadOrStore(seen[i], i); twice {
					return fmt.Errorf("client %d has raised %d too", other, seen[i])
				}
				seen[i]++
			}
			return nil
		}, func(progress func()) {
			for _, mode := range []string{"full", "mixed_reads", "off", "mixed_reads", "full", "off", "full"} {
				progress()
				s.Run(c, "ALTER TABLE ks.t WITH transactional_mode = '"+mode+"'")
				harness.Await(s.T, "the mode "+mode, func() bool {
					_, err := atQuorum(c, "%s", begun("UPDATE ks.t SET v = 1 WHERE k = -2;"))
					return (err == nil) == (mode != "off")
				})
			}
			progress()
		})
	})
}

// TestTransactionsBeatTimestamps overwrites rows and tombstones from before the mode, whose timestamps are years ahead.
func TestTransactionsBeatTimestamps(t *testing.T) {
	aloneAndInRing(t, "", func(s *testSite, c *client.Conn) {
		ahead := fmt.Sprint(" USING TIMESTAMP ", time.Now().AddDate(9, 0, 0).UnixMicro(), " ")
		s.Run(c, "CREATE TABLE ks.t (k int, c int, v int, PRIMARY KEY (k, c))", "UPDATE ks.t"+ahead+"SET v = 1 WHERE k = 1 AND c = 1",
			"DELETE FROM ks.t"+ahead+"WHERE k = 2", "DELETE FROM ks.t"+ahead+"WHERE k = 3 AND c > 0",
			"UPDATE ks.t USING TIMESTAMP 9223372036854775000 SET v = 1 WHERE k = 4 AND c = 1", "ALTER TABLE ks.t"+withFullMode)
		for k := 1; k <= 3; k++ {
			harness.Await(s.T, "the mode", func() bool {
				_, err := atQuorum(c, begun("UPDATE ks.t SET v = 7 WHERE k = %d AND c = 1;"), k)
				return err == nil
			})
		}
		s.expectValues(c, "SELECT v FROM ks.t WHERE k IN (1, 2, 3)", "7 7 7")
		s.refused(c, "UPDATE ks.t SET v = 7 WHERE k = 4 AND c = 1", cql.CodeInvalid, "after the year 5138")
	})
}

func (s *testSite) metric(name string) int {
	value, err := strconv.Atoi(regexp.MustCompile(`(?m)^` + name + `\{.*\} (\d+)`).FindStringSubmatch(s.get("/metrics"))[1])
	check(s.T, err)
	return value
}

// TestWhatFollowsTransactions checks indexes, views, the change stream, traces and metrics.
func TestWhatFollowsTransactions(t *testing.T) {
	aloneAndInRing(t, "cdc_enabled: true\nmaterialized_views_enabled: true\n", func(s *testSite, c *client.Conn) {
		s.Run(c, "CREATE TABLE ks.t (k int PRIMARY KEY, a int, b int)"+withFullMode+" AND cdc = true", "CREATE INDEX ON ks.t (a)", "CREATE INDEX ON ks.t (b) USING 'sai'",
			"CREATE MATERIALIZED VIEW ks.by_a AS SELECT * FROM ks.t WHERE a IS NOT NULL AND k IS NOT NULL PRIMARY KEY (a, k)",
			begun("INSERT INTO ks.t (k, a, b) VALUES (1, 1, 1); INSERT INTO ks.t (k, a, b) VALUES (2, 1, 1);"),
			begun("UPDATE ks.t SET a += 1, b += 2 WHERE k = 1; DELETE FROM ks.t WHERE k = 2;"),
			begun("LET x = (SELECT * FROM ks.t WHERE k = 1); IF x.a = 1 THEN UPDATE ks.t SET a = 9 WHERE k = 9; END IF"))
		for _, want := range [][2]string{{"t WHERE a = 1", ""}, {"t WHERE b = 1", ""}, {"t WHERE a = 2", "1"}, {"t WHERE b = 3", "1"}, {"t WHERE k = 1 AND b = 3", "1"}} {
			harness.Await(s.T, "the indexes", func() bool { _, err := c.Query("SELECT k FROM ks." + want[0]); return err == nil })
			s.expectValues(c, "SELECT k FROM ks."+want[0], want[1])
		}
		harness.Await(s.T, "the view", func() bool {
			rows, err := atQuorum(c, "SELECT a FROM ks.by_a")
			return err == nil && len(rows) == 1 && intOf(rows) == 2
		})
		harness.Await(s.T, "the change stream", func() bool { return strings.Count(s.get("/cdc/changes"), `"table":"t"`) >= 4 })
		if changes := s.get("/cdc/changes"); strings.Contains(changes, `"k":9`) || strings.Contains(changes, "paxos") {
			s.T.Error(changes)
		}
		s.Tool(0, "settraceprobability 1")
		s.Run(c, begun("UPDATE ks.t SET a += 1 WHERE k = 1;"))
		s.Tool(0, "settraceprobability 0")
		harness.Await(s.T, "the trace", func() bool {
			return len(s.Run(c, "SELECT * FROM system_traces.events WHERE activity = 'Running a transaction' ALLOW FILTERING").Rows) > 0
		})
		if got := s.metric("helenus_transactions_committed_total"); got < 4 {
			s.T.Errorf("%d transactions are counted", got)
		}
	})
}

func TestLimitsOfTransactions(t *testing.T) {
	harness.Tier2(t)
	aloneAndInRing(t, "", func(s *testSite, c *client.Conn) {
		s.Run(c, createTable+withFullMode)
		updates := func(count, size int) string {
			var b strings.Builder
			for k := range count {
				fmt.Fprintf(&b, "UPDATE ks.t SET v = '%s' WHERE k = %d; ", strings.Repeat("x", size), k)
			}
			return begun(b.String())
		}
		s.refused(c, updates(129, 1), cql.CodeInvalid, "at most 128 partitions")
		s.refused(c, updates(5, 1<<20), cql.CodeInvalid, "at most 4194304 bytes")
		s.expectValues(c, "SELECT count(*) FROM ks.t", "0")
		s.Run(c, updates(128, 28<<10))
		s.expectValues(c, "SELECT count(*) FROM ks.t", "128")
	})
}

const accounts = 12

// openAccounts creates two tables of accounts, whose sum is 0.
func (s *testSite) openAccounts(c *client.Conn) {
	for _, table := range []string{"ks.a", "ks.b"} {
		s.Run(c, "CREATE TABLE "+table+" (k int PRIMARY KEY, n int)"+withFullMode)
		for k := range accounts {
			s.Run(c, fmt.Sprintf("INSERT INTO %s (k, n) VALUES (%d, 0)", table, k))
		}
	}
}

// transfers returns an operation for underLoad, which moves an amount between two random accounts.
func transfers() func(*client.Conn, int) error {
	random := harness.Rand(1)
	return func(c *client.Conn, _ int) error {
		_, err := c.Query(fmt.Sprintf(begun("UPDATE ks.a SET n -= 1 WHERE k = %d; UPDATE ks.b SET n += 1 WHERE k = %d;"), random.IntN(accounts), random.IntN(accounts)))
		return err
	}
}

// sums returns the sums of the two tables, by scans, which are no transactions.
func (s *testSite) sums(c *client.Conn) (a, b int) {
	return intOf(s.Run(c, "SELECT sum(n) FROM ks.a").Rows), intOf(s.Run(c, "SELECT sum(n) FROM ks.b").Rows)
}

// TestHoldEndsTransactions takes the hold of a backup while a slow node keeps transactions under way.
func TestHoldEndsTransactions(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 3, patient)
		c := s.Login("")
		s.Run(c, createKeyspace)
		s.openAccounts(c)
		tool := nodetool.NewClient(net.JoinHostPort(s.Nodes[0].Host(), strconv.Itoa(s.Nodes[0].AdminPort())), nodetool.Access{})
		hold := func(id uint64, seconds int) error {
			return tool.Call(harness.Context(t), admin.HoldTransactionsVerb.Name, operations.Hold{ID: id, Seconds: seconds}, nil)
		}
		s.Nodes[2].Slow(10 * time.Millisecond)
		s.underLoad(transfers(), func(progress func()) {
			for id := range uint64(5) {
				progress()
				check(t, hold(id+1, 60))
				marks := s.metric("helenus_transaction_marks")
				if a, b := s.sums(c); a != -b || b == 0 || marks > 0 {
					t.Errorf("the sums are %d and %d, with %d marks", a, b, marks)
				}
				check(t, hold(id+1, 0))
			}
		})
		contains(t, hold(99, 0), "went on too early")
	})
}

// TestTransactionsWhileNodeGetsCompany lets a node that has decided alone become a ring, and be alone again.
func TestTransactionsWhileNodeGetsCompany(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, patient, func(o *localring.Options) { o.Alone = false })
		c := s.Login("")
		s.Run(c, createKeyspace)
		s.openAccounts(c)
		var made atomic.Int64
		transfer := transfers()
		s.underLoad(func(c *client.Conn, i int) error { made.Add(1); return transfer(c, i) }, func(progress func()) {
			progress()
			guest, err := s.Add(harness.Context(t))
			check(t, err)
			progress()
			check(t, s.Remove(harness.Context(t), guest))
			progress()
		})
		if a, b := s.sums(c); a != -b || b != int(made.Load()) {
			t.Errorf("the sums are %d and %d after %d transfers", a, b, made.Load())
		}
	})
}

// TestTransactionsMeetTruncateAndDrop removes one of the two tables that transactions write. The other keeps exactly what was acknowledged.
func TestTransactionsMeetTruncateAndDrop(t *testing.T) {
	harness.Tier2(t)
	aloneAndInRing(t, "", func(s *testSite, c *client.Conn) {
		s.Run(c, "CREATE TABLE ks.a (k int PRIMARY KEY)"+withFullMode, "CREATE TABLE ks.b LIKE ks.a")
		var next atomic.Int64
		var acked sync.Map
		keys := func() (all map[int]bool) {
			all = map[int]bool{}
			acked.Range(func(k, _ any) bool { all[k.(int)] = true; return true })
			return all
		}
		s.underLoad(func(c *client.Conn, _ int) error {
			k := int(next.Add(1))
			_, err := atQuorum(c, begun("INSERT INTO ks.a (k) VALUES (%d); INSERT INTO ks.b (k) VALUES (%[1]d);"), k)
			if e, ok := errors.AsType[*cql.Error](err); ok && e.Code == cql.CodeInvalid { // the table is going
				return nil
			}
			acked.Store(k, true)
			return err
		}, func(progress func()) {
			for range 3 {
				progress()
				before := keys()
				s.Run(c, "TRUNCATE ks.a")
				progress()
				for _, r := range s.Run(c, "SELECT k FROM ks.a").Rows {
					if k := int(types.Int32(r[0])); before[k] {
						s.T.Errorf("row %d has outlived TRUNCATE", k)
					}
				}
			}
			s.Run(c, "DROP TABLE ks.a")
			progress()
		})
		s.expectValues(c, "SELECT count(*) FROM ks.b", fmt.Sprint(len(keys())))
		s.Run(c, begun("DELETE FROM ks.b WHERE k = 1;"))
	})
}

// TestPageOfTransactions runs the statements of the page. A comment after a statement is its answer.
func TestPageOfTransactions(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		page, err := os.ReadFile("../../docs/transactions.md")
		check(t, err)
		s := startSite(t, 1, dialect6)
		c, compared := s.Login(""), 0
		for _, block := range regexp.MustCompile("(?s)```sql\n(.*?)```").FindAllSubmatch(page, -1) {
			for _, m := range regexp.MustCompile(`(?m)^(BEGIN(?s:.*?)COMMIT TRANSACTION;|[A-Z].*;)\n(?:-- (.*))?`).FindAllStringSubmatch(string(block[1]), -1) {
				if s.expectValues(c, m[1], m[2]); m[2] != "" {
					compared++
				}
			}
		}
		if compared != strings.Count(string(page), "\n-- ") {
			t.Errorf("only %d answers were compared", compared)
		}
		// The transaction of the program in Python counts once, however often it is sent.
		values := strings.NewReplacer(":id", "00000000-0000-4000-8000-000000000001", ":payer", "'ada'", ":payee", "'bob'", ":amount", "5")
		repeated := values.Replace(string(regexp.MustCompile(`(?s)prepare\("""(.*?)"""`).FindSubmatch(page)[1]))
		for _, want := range []string{"null 70 30", "5 65 35", "5 65 35"} {
			s.expectValues(c, repeated, want)
		}
	})
}
