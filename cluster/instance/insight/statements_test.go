package insight_test

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/statements"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func keyspace(replicas int) string {
	return fmt.Sprintf("CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", replicas)
}

func atAll(text string) client.Request {
	q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: cql.All}}
	return client.Request{Op: wire.OpQuery, Body: q.Append(nil, cql.V4)}
}

// fill runs a statement for each number below n, which replaces each # in its text.
func fill(c *client.Conn, n int, text string) {
	for i := 0; i < n; {
		batch := []string{"BEGIN UNLOGGED BATCH"}
		for ; i < n && len(batch) <= 50; i++ {
			batch = append(batch, strings.ReplaceAll(text, "#", fmt.Sprint(i)))
		}
		must(c.Send(atAll(strings.Join(batch, " ") + " APPLY BATCH")))
	}
}

// top returns the figures of the one statement that contains a text.
func top(s *site.Site, options, text string) statements.Judged {
	s.T.Helper()
	var all admin.TopQueries
	must(0, json.Unmarshal([]byte(s.Tool(0, "topqueries -k 0 -F json "+options)), &all))
	found := slices.DeleteFunc(all.Statements, func(j statements.Judged) bool { return !strings.Contains(j.Text, text) })
	if len(found) != 1 || len(all.Missing) > 0 {
		s.T.Fatalf("%d statements have %q:\n%s", len(found), text, s.Tool(0, "topqueries "+options))
	}
	return found[0]
}

func problems(j statements.Judged) (all string) {
	for _, a := range j.Advice {
		all += a.Problem + "."
	}
	return all
}

func TestCounts(t *testing.T) { compareCounts(t, 1000) }

func TestHundredThousandStatements(t *testing.T) {
	harness.Tier3(t)
	compareCounts(t, 100_000)
}

// compareCounts sends mixed statements through three nodes, and compares the totals and the history with what the client has seen.
func compareCounts(t *testing.T, calls int) {
	harness.Bubble(t, func(t *testing.T) {
		s := site.Start(t, 3, "num_tokens: 2")
		s.Run(s.Login(""), keyspace(3), "CREATE TABLE k.t (p int, c int, v int, PRIMARY KEY (p, c))")
		var conns []*client.Conn
		var id []byte
		for i := range s.Nodes {
			conns = append(conns, must(s.Dial(i, client.Options{})))
			id = must(conns[i].Do(wire.OpPrepare, (&wire.Prepare{Text: []byte("SELECT v FROM k.t WHERE p = 1 AND c = 1")}).Append(nil, cql.V4))).Prepared
		}
		random, all := rand.New(rand.NewPCG(1, 2)), wire.QueryParams{Consistency: cql.All}
		text := func(format string) string { return fmt.Sprintf(format, random.IntN(20), random.IntN(10)) }
		query := func(format string) func() client.Request { return func() client.Request { return atAll(text(format)) } }
		kinds := []struct {
			outline string
			request func() client.Request
			seen    [3]int64
		}{
			{outline: "INSERT INTO k.t (p, c, v) VALUES (?, ?, ?)", request: query("insert into k.t (p,c,v) values (%d, %d, 0)")},
			{outline: "SELECT * FROM k.t WHERE p IN (...)", request: query("SELECT * FROM k.t WHERE p IN (%d, %d)")},
			{outline: "LIMIT ?", request: query("SELECT c FROM k.t WHERE p = %d LIMIT %d")}, // a limit of 0 fails
			{outline: "IF EXISTS", request: query("DELETE FROM k.t WHERE p = %d AND c = %d IF EXISTS")},
			{outline: "(invalid statements)", request: query("SELEC %d %d")},
			{outline: "SELECT v FROM", request: func() client.Request {
				return client.Request{Op: wire.OpExecute, Body: (&wire.Execute{ID: id, QueryParams: all}).Append(nil, cql.V4)}
			}},
			{outline: "BATCH: UPDATE", request: func() client.Request {
				items := slices.Repeat([]wire.BatchItem{{Text: []byte(text("UPDATE k.t SET v = 1 WHERE p = %d AND c = %d"))}}, 1+random.IntN(3))
				return client.Request{Op: wire.OpBatch, Body: (&wire.Batch{Items: items, QueryParams: all}).Append(nil, cql.V4)}
			}},
		}
		for i := range calls {
			k := &kinds[random.IntN(len(kinds))]
			res, err := conns[i%3].Send(k.request())
			if k.seen[0]++; err != nil {
				k.seen[1]++
			}
			if k.seen[2] += int64(len(res.Rows)); i%(calls/4) == 0 {
				time.Sleep(6 * time.Second)
			}
		}
		for _, k := range kinds {
			t.Logf("%s: calls, errors and rows %v", k.outline, k.seen)
			for _, options := range []string{"", "--since 1h"} {
				if j := top(s, options, k.outline); [3]int64{j.Calls, j.Errors, j.RowsReturned} != k.seen {
					t.Errorf("%s: %+v", options, j)
				}
			}
		}
		if j := top(s, "", "SELECT v FROM"); j.RowsRead < 3*j.Calls || j.Unprepared > 0 {
			t.Errorf("three replicas read for a prepared statement: %+v", j)
		}
		if j := top(s, "", "IF EXISTS"); j.RowsRead < 2*j.Calls {
			t.Errorf("a majority reads for a condition: %+v", j)
		}
		left := kinds[0].seen[0]
		for _, c := range conns {
			left -= int64(binary.BigEndian.Uint64(s.Run(c, "SELECT calls FROM system_views.statements WHERE statement = '"+kinds[0].outline+"'").Rows[0][0]))
		}
		if left != 0 {
			t.Errorf("system_views.statements lacks %d calls", left)
		}
	})
}

func TestAdvisedIndexHelps(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := site.Start(t, 2, "num_tokens: 2")
		c := s.Login("")
		s.Run(c, keyspace(2), `CREATE TABLE k.t (p int, c int, "V" text, n int, tags set<int>, m map<int, int>, b blob, PRIMARY KEY (p, c))`)
		fill(c, 1000, `INSERT INTO k.t (p, c, "V", n, tags, m) VALUES (#, #, 'v#', #, {#}, {#: 1})`)
		s.Tool(1, "flush k")
		run := func(selection, where string) statements.Judged {
			must(c.Send(atAll("SELECT " + selection + " FROM k.t WHERE " + where + " ALLOW FILTERING")))
			return top(s, "", "SELECT "+selection+" FROM")
		}
		if j := run("max(n)", "n >= 0"); j.Advice != nil || j.DiskReads == 0 {
			t.Errorf("an aggregate of all rows needs no index, and reads the other node's disk: %+v", j)
		}
		if j := run("b", "b = 0x01"); problems(j) != "Filtering scan." || j.Advice[0].Command != "" {
			t.Errorf("a blob takes no index: %+v", j)
		}
		for _, q := range [][2]string{{"p", `"V" = 'v7'`}, {"count(*)", "n > 998"}, {"tags", "tags CONTAINS 7"}, {"m", "m[7] = 1"}, {"c", "c = 7"}} {
			before := run(q[0], q[1])
			if problems(before) != "Filtering scan." || before.Advice[0].Command == "" {
				t.Errorf("%+v", before)
				continue
			}
			s.Run(c, before.Advice[0].Command)
			time.Sleep(time.Second)
			after := run(q[0], q[1])
			t.Logf("%s: %d rows before, %d after", before.Advice[0].Command, before.RowsRead, after.RowsRead-before.RowsRead)
			if read := after.RowsRead - before.RowsRead; read == 0 || 10*read > before.RowsRead || strings.Contains(fmt.Sprint(after.Advice), "CREATE") {
				t.Errorf("%+v", after)
			}
		}
	})
}

func TestOtherAdvice(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		s := site.Start(t, 1, "")
		c := s.Login("")
		s.Run(c, keyspace(1), "CREATE TABLE k.t (p int, c int, PRIMARY KEY (p, c)) WITH gc_grace_seconds = 0", "CREATE TABLE k.u (p int PRIMARY KEY)")
		fill(c, 600, "DELETE FROM k.t WHERE p = -1 AND c = #")
		fill(c, 600, "DELETE FROM k.u WHERE p = #")
		time.Sleep(2 * time.Second)
		s.Run(c, "SELECT * FROM k.t WHERE p = -1 LIMIT 1", "SELECT * FROM k.u")
		var calls []client.Request
		for i := range 6000 { // about 94 of them are sampled, and 21 are enough
			calls = append(calls, atAll(fmt.Sprint("SELECT c FROM k.t WHERE p = ", i)), atAll("INSERT INTO k.t (p, c) VALUES (1, 1)"))
		}
		must(0, c.SendAll(calls, func(int, error) {}))
		for text, want := range map[string]string{
			"LIMIT": "Many tombstones.", "* FROM k.u": "Many tombstones.", "SELECT c": "Not prepared.", "INSERT": "Hot partition.Not prepared.", "DELETE FROM k.u": "",
		} {
			if j := top(s, "", text); problems(j) != want {
				t.Errorf("%+v, want %s", j, want)
			}
		}
		if s.Run(c, "DROP KEYSPACE k"); strings.Contains(s.Tool(0, "topqueries"), "k.t") {
			t.Error("the statements of a dropped table stay")
		}
	})
}

func TestLargePartition(t *testing.T) {
	harness.Tier3(t)
	harness.Bubble(t, func(t *testing.T) {
		s := site.Start(t, 1, "")
		c := s.Login("")
		s.Run(c, keyspace(1), "CREATE TABLE k.t (p int, c int, v text, PRIMARY KEY (p, c))")
		for i := range 115 {
			s.Run(c, fmt.Sprintf("INSERT INTO k.t (p, c, v) VALUES (%d, %d, '%s')", i/110, i, strings.Repeat("x", 1<<20)))
		}
		s.Tool(0, "flush k")
		s.Tool(0, "compact k")
		rows := s.Run(c, "SELECT p FROM k.t WHERE p = 1", "SELECT c FROM k.t WHERE p = 0 LIMIT 1", "SELECT c FROM k.t WHERE p = 0 AND c > 4 AND c < 8").Rows
		if large, small := top(s, "", "LIMIT"), top(s, "", "SELECT p"); large.PartitionMiB != 109 || problems(large) != "Large partition." || small.Advice != nil || len(rows) != 3 {
			t.Errorf("%d rows\n%+v\n%+v", len(rows), large, small)
		}
	})
}
