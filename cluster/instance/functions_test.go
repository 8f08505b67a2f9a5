package instance_test

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

const (
	withFunctions   = "user_defined_functions_enabled: true\n"
	createPlus      = "CREATE FUNCTION ks.plus (a int, b int) RETURNS NULL ON NULL INPUT RETURNS int LANGUAGE java AS 'return a + b;'"
	createAggregate = "CREATE AGGREGATE ks.total (int) SFUNC plus STYPE int INITCOND 40"
	selectTotal     = "SELECT total(plus(k, 1)) FROM ks.t"
)

func (s *testSite) refused(c *client.Conn, text string, code cql.ErrorCode, message string) client.Result {
	s.T.Helper()
	res, err := c.Query(text)
	if e, ok := errors.AsType[*cql.Error](err); !ok || e.Code != code || !strings.Contains(e.Message, message) {
		s.T.Errorf("%s: %v, want %s", text, err, message)
	}
	return res
}

// TestComputationsEndAtTimeout runs many calls and regular expressions that each keep within their own limit.
func TestComputationsEndAtTimeout(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	s := startSite(t, 1, withFunctions+"cql_dialect: 6.0\nread_request_timeout: 300ms\nwrite_request_timeout: 300ms\nuser_defined_functions_fail_timeout: 60s\n")
	c := s.Login("")
	s.Run(c, createKeyspace, "CREATE TABLE ks.t (k int, c int, v text CHECK REGEXP() != '(a|a)*b', PRIMARY KEY (k, c))",
		"CREATE FUNCTION ks.slow (x int) RETURNS NULL ON NULL INPUT RETURNS int LANGUAGE java AS "+
			"'long t = System.currentTimeMillis(); while (System.currentTimeMillis() - t < 100) {} return x;'")
	for i := range 100 {
		s.Run(c, fmt.Sprintf("INSERT INTO ks.t (k, c) VALUES (1, %d) USING TIMEOUT 60s", i))
	}
	batch := func(statement string) string {
		return "BEGIN UNLOGGED BATCH " + strings.Repeat(statement, 500) + "APPLY BATCH"
	}
	s.refused(c, "SELECT ks.slow(c) FROM ks.t WHERE k = 1", cql.CodeReadTimeout, "")
	s.refused(c, batch("INSERT INTO ks.t (k, c) VALUES (2, ks.slow(1));"), cql.CodeWriteTimeout, "")
	s.refused(c, batch("INSERT INTO ks.t (k, c, v) VALUES (2, 1, '"+strings.Repeat("a", 18)+"');"), cql.CodeWriteTimeout, "")
	if rows := s.Run(c, "SELECT c FROM ks.t WHERE k = 2 USING TIMEOUT 60s").Rows; len(rows) > 0 {
		t.Error("a batch that has timed out is written")
	}
}

// TestLongCallLeavesConnection reads by key with a function that is quick for some rows, long for one, and endless for another. The
// requests behind such a read must not wait for it.
func TestLongCallLeavesConnection(t *testing.T) {
	t.Parallel()
	s := startSite(t, 1, withFunctions+"user_defined_functions_fail_timeout: 1m\nread_request_timeout: 1m\n")
	c := s.Login("")
	s.Run(c, createKeyspace, "CREATE TABLE ks.t (k int, c int, PRIMARY KEY (k, c))",
		"CREATE FUNCTION ks.f (n int) RETURNS NULL ON NULL INPUT RETURNS int LANGUAGE java AS 'int i = 0; while (i != n || n < 0) i++; return i;'")
	for _, values := range []string{"1, 1", "1, 2", "1, 100000", "2, -1"} {
		s.Run(c, "INSERT INTO ks.t (k, c) VALUES ("+values+")")
	}
	var got []int32
	for _, r := range s.Run(c, "SELECT ks.f(c) FROM ks.t WHERE k = 1").Rows {
		got = append(got, types.Int32(r[0]))
	}
	if !slices.Equal(got, []int32{1, 2, 100000}) {
		t.Errorf("the rows are %v", got)
	}
	c = s.Login("")
	requests := sliceutil.Map([]string{"SELECT ks.f(c) FROM ks.t WHERE k = 2", "SELECT c FROM ks.t WHERE k = 2"}, func(text string) client.Request {
		q := wire.Query{Text: []byte(text), QueryParams: wire.QueryParams{Consistency: cql.One}}
		return client.Request{Op: wire.OpQuery, Body: q.Append(nil, c.Version())}
	})
	var order []int
	// Closing the connection cancels the endless read, and makes SendAll fail.
	_ = c.SendAll(requests, func(i int, _ error) {
		order = append(order, i)
		c.Close()
	})
	if len(order) == 0 || order[0] != 1 {
		t.Errorf("the requests are answered in the order %v", order)
	}
}

// TestCompiledFunctionsAreLetGo is not parallel, because it measures the heap.
func TestCompiledFunctionsAreLetGo(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, withFunctions)
		c := s.Login("")
		s.Run(c, createKeyspace)
		heap := func() int64 {
			var m runtime.MemStats
			runtime.GC()
			runtime.GC()
			runtime.ReadMemStats(&m)
			return int64(m.HeapAlloc)
		}
		body := "int y = 0;" + strings.Repeat("y+=x*3+1;", 10000) + "return y;"
		for i := range 8 {
			s.Run(c, fmt.Sprintf("CREATE FUNCTION ks.f%d (x int) RETURNS NULL ON NULL INPUT RETURNS int LANGUAGE java AS '%s'", i, body))
		}
		before := heap()
		for i := range 16 {
			if got := types.Int32(s.Run(c, fmt.Sprintf("SELECT ks.f%d(1) FROM system.local", i%8)).Rows[0][0]); got != 40000 {
				t.Fatal(got)
			}
			runtime.GC()
		}
		if grown := heap() - before; grown > 10<<20 {
			t.Errorf("the heap has grown by %d MiB", grown>>20)
		}
	})
}

// TestEmptyTextIsTheConstant checks that an empty text, and no other, is the same object as its constant.
func TestEmptyTextIsTheConstant(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, withFunctions)
		c := s.Login("")
		s.Run(c, createKeyspace, "CREATE TABLE ks.t (k int PRIMARY KEY, s text, l list<text>)", "INSERT INTO ks.t (k, s, l) VALUES (1, '', ['', 'a'])",
			`CREATE FUNCTION ks.f (s text, l list<text>) CALLED ON NULL INPUT RETURNS text LANGUAGE java AS 'return (s == "") + " " + (l.get(0) == "") + " " + (l.get(1) == "a");'`)
		if got := string(s.Run(c, "SELECT ks.f(s, l) FROM ks.t").Rows[0][0]); got != "true true false" {
			t.Error(got)
		}
	})
}

// TestFunctionsOnRing follows a function to a node that was down, through a restart, and to a node that joins.
func TestFunctionsOnRing(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 3, withFunctions)
		c := s.Login("")
		s.Run(c, replicated("3"), createTable)
		s.runAt(c, cql.All, "INSERT INTO ks.t (k) VALUES (1)")
		check(t, s.Nodes[2].Kill())
		s.refused(c, createPlus, cql.CodeInvalid, "does not answer, and may run an earlier version")
		check(t, s.Nodes[2].Start(t.Context()))
		harness.Await(t, "the first function is accepted", func() bool { _, err := c.Query(createPlus); return err == nil })
		check(t, s.Nodes[2].Kill())
		s.Run(c, createAggregate) // all nodes have given their word
		check(t, s.Nodes[2].Start(t.Context()))
		_, err := s.Add(t.Context())
		check(t, err)
		for i := range s.Nodes {
			c, err := s.Dial(i, client.Options{})
			check(t, err)
			harness.Await(t, fmt.Sprint("node ", i, " computes it"), func() bool {
				res, err := c.Query(selectTotal)
				return err == nil && res.Rows[0][0][3] == 42
			})
		}
	})
}

// TestFunctionPermissions follows the authorize methods of Cassandra's statements.
func TestFunctionPermissions(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, withFunctions+withLogins+"authorizer: CassandraAuthorizer\nroles_validity: 0ms\npermissions_validity: 0ms\n")
		root := s.Login("cassandra")
		s.Run(root, createKeyspace, createTable, createAlice, createPlus, createAggregate, "GRANT ALL ON KEYSPACE ks TO alice")
		alice := s.Login("alice")
		replace, own := strings.Replace(createPlus, "CREATE", "CREATE OR REPLACE", 1), strings.Replace(createPlus, "plus", "own", 1)
		for _, x := range [][2]string{
			{selectTotal, "EXECUTE permission on <function ks.total(int)>"},
			{"INSERT INTO ks.t (k) VALUES (plus(1, 2))", "EXECUTE permission on <function ks.plus(int, int)>"},
			{"BEGIN BATCH DELETE FROM ks.t WHERE k IN (plus(1, 2)) APPLY BATCH", "EXECUTE permission on <function ks.plus(int, int)>"},
			{own, "CREATE permission on <all functions in ks>"},
			{replace, "ALTER permission on <function ks.plus(int, int)>"},
			{"DROP AGGREGATE ks.total", "DROP permission on <function ks.total(int)>"},
		} {
			s.refused(alice, x[0], cql.CodeUnauthorized, "User alice has no "+x[1])
		}
		s.Run(root, "GRANT EXECUTE ON FUNCTION ks.total(int) TO alice", "GRANT CREATE ON ALL FUNCTIONS IN KEYSPACE ks TO alice")
		s.refused(alice, "SELECT total(k) FROM ks.t", cql.CodeUnauthorized, "<function ks.plus(int, int)>")
		s.refused(alice, strings.Replace(createAggregate, "total", "mine", 1), cql.CodeUnauthorized, "EXECUTE permission on <function ks.plus(int, int)>")
		s.refused(root, "GRANT EXECUTE ON FUNCTION ks.plus(int) TO alice", cql.CodeInvalid, "Resource <function ks.plus(int)> doesn't exist")
		s.Run(root, "GRANT EXECUTE ON FUNCTION ks.plus(int, int) TO alice")
		s.Run(alice, selectTotal, own, "SELECT own(k, k) FROM ks.t", "DROP FUNCTION ks.own")
		granted := func() string {
			return fmt.Sprintf("%s", s.Run(root, "SELECT resource FROM system_auth.role_permissions WHERE role = 'alice'").Rows)
		}
		const int32Type = "org.apache.cassandra.db.marshal.Int32Type"
		if got := granted(); strings.Contains(got, "/own") || !strings.Contains(got, "functions/ks/plus["+int32Type+"^"+int32Type+"]") {
			t.Errorf("after DROP FUNCTION: %s", got)
		}
		if s.Run(root, "DROP KEYSPACE ks"); granted() != "[]" {
			t.Errorf("after DROP KEYSPACE: %s", granted())
		}
	})
}

// TestFunctionLimits runs what would harm a node, in a read and in a write.
func TestFunctionLimits(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	s := startSite(t, 1, withFunctions+"user_defined_functions_warn_timeout: 1ms\nuser_defined_functions_fail_timeout: 200ms\n")
	c := s.Login("")
	s.Run(c, createKeyspace, createTable, "INSERT INTO ks.t (k, v) VALUES (1, 'a')")
	const late = "TimeoutException: User defined function ks.f : (text) -> text ran longer than 200ms"
	for body, want := range map[string]string{
		"for (;;) { }": late, `return "" + s.repeat(60).matches("(.*){1,30}b");`: late, "for (;;) s += s;": "java.", `return "" + new int[1 << 30];`: "OutOfMemoryError",
	} {
		s.Run(c, "CREATE OR REPLACE FUNCTION ks.f (s text) CALLED ON NULL INPUT RETURNS text LANGUAGE java AS $$ "+body+" $$")
		res := s.refused(c, "SELECT f(v) FROM ks.t", cql.CodeFunctionFailure, want)
		if want == late {
			contains(t, res.Warnings, "ran longer than 1ms")
		}
		s.refused(c, "UPDATE ks.t SET v = f('a') WHERE k = 1", cql.CodeFunctionFailure, want)
	}
	contains(t, fmt.Sprintf("%s", s.Run(c, "SELECT v FROM ks.t").Rows), "[[a]]")
}
