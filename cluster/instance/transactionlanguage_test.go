package instance_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cmd/helenus/fql"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

const withFullMode = " WITH transactional_mode = 'full'"

func begun(statements string) string {
	return "BEGIN TRANSACTION " + statements + " COMMIT TRANSACTION"
}

// expectValues compares the rows of a statement, as CQL values.
func (s *testSite) expectValues(c *client.Conn, text, want string) {
	s.T.Helper()
	var got []string
	res := s.Run(c, text)
	for _, r := range res.Rows {
		for i, v := range r {
			got = append(got, string(res.Metadata.Columns[i].Type.AppendCQL(nil, v)))
		}
	}
	if strings.Join(got, " ") != want {
		s.T.Errorf("%s: %q, want %s", text, got, want)
	}
}

const withRights = withLogins + "authorizer: CassandraAuthorizer\nroles_validity: 0ms\npermissions_validity: 0ms\n"

func TestPermissionsOfTransactions(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, dialect6+withRights+withFunctions)
		root := s.Login("cassandra")
		s.Run(root, createKeyspace, createAlice, "CREATE TABLE ks.r (k int PRIMARY KEY, n int)"+withFullMode, "CREATE TABLE ks.w LIKE ks.r",
			"GRANT SELECT ON ks.r TO alice", "GRANT MODIFY ON ks.w TO alice", "INSERT INTO ks.r (k, n) VALUES (1, 7)",
			"CREATE FUNCTION ks.same (n int) CALLED ON NULL INPUT RETURNS int LANGUAGE java AS 'return n;'")
		alice := s.Login("alice")
		const let = "LET x = (SELECT * FROM ks.r WHERE k = 1); "
		s.expectValues(alice, begun(let+"SELECT x.n; IF x.n = 7 THEN UPDATE ks.w SET n = x.n WHERE k = 1; END IF"), "7")
		for statements, lacks := range map[string]string{
			"SELECT * FROM ks.w WHERE k = 1;":                                         "SELECT permission on <table ks.w>",
			"LET x = (SELECT * FROM ks.w WHERE k = 1); DELETE FROM ks.w WHERE k = 1;": "SELECT permission on <table ks.w>",
			"UPDATE ks.w SET n += 1 WHERE k = 1;":                                     "SELECT permission on <table ks.w>",
			"DELETE FROM ks.w WHERE k = 1; DELETE FROM ks.r WHERE k = 1;":             "MODIFY permission on <table ks.r>",
			let + "IF x.n = 0 THEN DELETE FROM ks.r WHERE k = 1; END IF":              "MODIFY permission on <table ks.r>",
			let + "IF x.n = ks.same(7) THEN DELETE FROM ks.w WHERE k = 1; END IF":     "EXECUTE permission",
		} {
			s.refused(alice, begun(statements), cql.CodeUnauthorized, lacks)
		}
		s.expectValues(root, "SELECT n FROM ks.w", "7")
	})
}

// TestMasksInTransactions tries each way to a masked value, with more and more permissions. UNMASK on one table must not
// show those of another.
func TestMasksInTransactions(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, dialect6+withRights+"dynamic_data_masking_enabled: true\n")
		root := s.Login("cassandra")
		s.Run(root, createKeyspace, createAlice, "CREATE TABLE ks.m (k int PRIMARY KEY, v text MASKED WITH DEFAULT, clear text, "+
			"e map<int, text> MASKED WITH DEFAULT, n int MASKED WITH DEFAULT CHECK n < 10, total int MASKED WITH DEFAULT)"+withFullMode, "CREATE TABLE ks.open LIKE ks.m",
			"CREATE TABLE ks.keyed (k text MASKED WITH DEFAULT PRIMARY KEY)"+withFullMode,
			"GRANT SELECT ON KEYSPACE ks TO alice", "GRANT MODIFY ON KEYSPACE ks TO alice", "GRANT UNMASK ON ks.open TO alice",
			"INSERT INTO ks.m (k, v, clear, e, n) VALUES (1, 'secret', 'a', {1: 'secret'}, 1)", "INSERT INTO ks.open (k, v) VALUES (1, 'shown')")
		alice := s.Login("alice")
		const lets = "LET o = (SELECT * FROM ks.open WHERE k = 1); LET x = (SELECT * FROM ks.m WHERE k = 1); "
		hidden := func() {
			t.Helper()
			s.expectValues(alice, begun(lets+"SELECT o.v, x.v, x.e[1], x.clear, o.v;"), "'shown' '****' null 'a' 'shown'")
			s.expectValues(alice, begun(lets+"SELECT v FROM ks.m WHERE k = 1;"), "'****'")
			s.expectValues(alice, begun(lets+"SELECT v FROM ks.open WHERE k = 1;"), "'shown'")
		}
		test := func(c string) string { return lets + "IF " + c + " THEN DELETE FROM ks.m WHERE k = 2; END IF" }
		guesses := []string{
			test("x.v = 'secret'"), test("x.v IS NULL"), test("x.e[1] > 's'"), "UPDATE ks.m SET n += 1 WHERE k = 1;",
			"UPDATE ks.m SET total += 1 WHERE k = 1;",
			"LET y = (SELECT * FROM ks.keyed WHERE k = 'guess'); SELECT y.k;", "SELECT k FROM ks.m WHERE k = 1 AND v = 'secret' ALLOW FILTERING;",
		}
		copies := []string{
			lets + "UPDATE ks.m SET clear = x.v WHERE k = 2;", lets + "INSERT INTO ks.open (k, v) VALUES (2, x.e[1]);", lets + "UPDATE ks.open SET v += x.v WHERE k = 2;",
		}
		hidden()
		s.Run(alice, begun(test("x IS NOT NULL AND x.clear = 'a' AND o.v = 'shown'")), begun(lets+"UPDATE ks.m SET clear = o.v, v = x.clear WHERE k = 3;"))
		for _, text := range append(guesses, copies...) {
			s.refused(alice, begun(text), cql.CodeUnauthorized, "no UNMASK")
		}
		s.Run(root, "GRANT SELECT_MASKED ON KEYSPACE ks TO alice")
		hidden()
		for _, text := range guesses {
			s.Run(alice, begun(text))
		}
		for _, text := range copies {
			s.refused(alice, begun(text), cql.CodeUnauthorized, "cannot copy masked columns")
		}
		s.Run(root, "GRANT UNMASK ON ks.m TO alice")
		s.expectValues(alice, begun(lets+"SELECT x.v, x.e[1]; UPDATE ks.m SET clear = x.v WHERE k = 2;"), "'secret' 'secret'")
	})
}

func TestGuardrailsInTransactions(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, dialect6+withLogins)
		s.Run(s.Login("cassandra"), createAlice)
		c := s.Login("alice")
		s.Run(c, createKeyspace, "CREATE TABLE ks.t (k int PRIMARY KEY, v text, l list<int>)"+withFullMode,
			"INSERT INTO ks.t (k, v, l) VALUES (1, '"+strings.Repeat("a", 2000)+"', [1, 2, 3])")
		const let = "LET x = (SELECT * FROM ks.t WHERE k = 1); "
		for _, x := range []struct{ setting, statements, rail string }{
			{"column_value_size_threshold 1500B 1000B", let + "UPDATE ks.t SET v = x.v WHERE k = 2;", "column_value_size"},
			{"items_per_collection_threshold 2 1", let + "UPDATE ks.t SET l = x.l WHERE k = 2;", "items_per_collection"},
			{"read_before_write_list_operations_enabled false", "UPDATE ks.t SET l[0] = 1 WHERE k = 1;", "read_before_write_list_operations"},
			{"allow_filtering_enabled false", "SELECT k FROM ks.t WHERE k = 1 AND v = '' ALLOW FILTERING;", "allow_filtering"},
			{"partition_keys_in_select_threshold 2 1", "SELECT k FROM ks.t WHERE k IN (1, 2, 3);", "partition_keys_in_select"},
			{"read_consistency_levels_disallowed ONE", let + "SELECT x.k;", "read_consistency_levels"},
			{"write_consistency_levels_disallowed ONE", "DELETE FROM ks.t WHERE k = 2;", "write_consistency_levels"},
		} {
			s.Run(c, begun(x.statements))
			s.Tool(0, "setguardrailsconfig "+x.setting)
			s.refused(c, begun(x.statements), cql.CodeInvalid, "Guardrail "+x.rail)
		}
	})
}

// TestLogsOfTransactions checks that an excluded keyspace does not hide a transaction, and that a replay repeats it.
func TestLogsOfTransactions(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		audited, queries := t.TempDir(), t.TempDir()
		other := startSite(t, 1, dialect6)
		s := startSite(t, 1, dialect6+fmt.Sprintf("audit_logging_options: {enabled: true, audit_logs_dir: %q, logger: FileAuditLogger, "+
			"excluded_keyspaces: quiet, included_categories: TRANSACTION}\n", audited))
		for _, x := range []*testSite{s, other} {
			x.Run(x.Login(""), createKeyspace, strings.Replace(createKeyspace, "ks", "quiet", 1), createTable+withFullMode, "CREATE TABLE quiet.t LIKE ks.t")
		}
		s.Tool(0, "enablefullquerylog --path "+queries)
		text := begun("DELETE FROM quiet.t WHERE k = 1; UPDATE ks.t SET v = 'a' WHERE k = 1;")
		s.Run(s.Login(""), text, begun("DELETE FROM quiet.t WHERE k = 1;"))
		s.Tool(0, "disableauditlog")
		s.Tool(0, "disablefullquerylog")
		if log := readFolder(t, audited); strings.Count(log, "\n") != 1 || !strings.Contains(log, "|type:TRANSACTION|category:TRANSACTION|ks:ks|operation:"+text) {
			t.Error(log)
		}
		var out bytes.Buffer
		check(t, fql.Replay(harness.Context(t), []string{queries}, fql.Options{Targets: []string{other.Nodes[0].Address().String()}, Open: openPlain}, &out))
		other.expectValues(other.Login(""), "SELECT v FROM ks.t", "'a'")
	})
}

func TestTimeoutOfTransaction(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	s := startSite(t, 1, dialect6+withFunctions+"user_defined_functions_fail_timeout: 60s\n")
	c := s.Login("")
	s.Run(c, createKeyspace, "CREATE TABLE ks.t (k int PRIMARY KEY, l list<int>)"+withFullMode,
		"CREATE FUNCTION ks.slow (x int) RETURNS NULL ON NULL INPUT RETURNS int LANGUAGE java AS "+
			"'long t = System.currentTimeMillis(); while (System.currentTimeMillis() - t < 20) {} return x;'")
	const slow = "UPDATE ks.t SET l = [ks.slow(1), ks.slow(2), ks.slow(3), ks.slow(4)] WHERE k = 1;"
	s.refused(c, begun("USING TIMEOUT 10ms "+slow), cql.CodeWriteTimeout, "")
	s.expectValues(c, "SELECT * FROM ks.t", "")
	s.refused(c, begun("DELETE FROM ks.t USING TIMEOUT 1s WHERE k = 1;"), cql.CodeInvalid, "must follow BEGIN TRANSACTION")
	s.Run(c, begun("USING TIMEOUT 60s "+slow))
}

// TestPlansOfTransactions sends transactions of one shape with other literals, and alters a table under a prepared one.
func TestPlansOfTransactions(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, dialect6)
		c := s.Login("")
		s.Run(c, createKeyspace, "CREATE TABLE ks.t (k int, c int, m map<int, int>, PRIMARY KEY (k, c))"+withFullMode)
		const step = "LET x = (SELECT * FROM ks.t WHERE k = %d LIMIT %d); SELECT x.m; IF x IS NULL THEN UPDATE ks.t SET m[%[3]d] = %[3]d WHERE k = %[1]d AND c = 1; END IF"
		for _, x := range []struct {
			k, v int
			want string
		}{{1, 5, "null"}, {2, 6, "null"}, {1, 7, "{5: 5}"}, {2, 8, "{6: 6}"}} {
			s.expectValues(c, begun(fmt.Sprintf(step, x.k, 1, x.v)), x.want)
		}
		s.refused(c, begun(fmt.Sprintf(step, 1, 2, 5)), cql.CodeInvalid, "and LIMIT 1")
		for _, key := range []string{"5", "6"} {
			contains(t, s.Run(c, begun("LET x = (SELECT * FROM ks.t WHERE k = 1 AND c = 1); SELECT x.m["+key+"];")).Columns, "x.m[0x0000000"+key+"]")
		}
		p, err := c.Do(wire.OpPrepare, wire.AppendLongString(nil, begun("SELECT * FROM ks.t WHERE k = 1;")))
		check(t, err)
		execute := (&wire.Execute{ID: p.Prepared, QueryParams: wire.QueryParams{Consistency: cql.One}}).Append(nil, cql.V4)
		_, err = c.Do(wire.OpExecute, execute)
		check(t, err)
		s.Run(c, "ALTER TABLE ks.t ADD a int")
		_, err = c.Do(wire.OpExecute, execute)
		contains(t, err, "not found")
	})
}

// TestModeOutlivesDialect starts a node with a transactional table again in the dialect 5.0.
func TestModeOutlivesDialect(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		dir := t.TempDir()
		s := startSite(t, 1, dialect6, func(o *localring.Options) { o.Dir = dir })
		s.Run(s.Login(""), createKeyspace, createTable+withFullMode, "INSERT INTO ks.t (k, v) VALUES (1, 'a')")
		check(t, s.Close())
		s = startSite(t, 1, "", func(o *localring.Options) { o.Dir = dir })
		c := s.Login("")
		s.Run(c, "UPDATE ks.t SET v = 'b' WHERE k = 1 IF v = 'a'", "INSERT INTO ks.t (k, v) VALUES (2, 'c')", "ALTER TABLE ks.t WITH comment = 'kept'")
		s.expectValues(c, "SELECT v FROM ks.t WHERE k IN (1, 2)", "'b' 'c'")
		s.refused(c, "DELETE FROM ks.t USING TIMESTAMP 1 WHERE k = 1", cql.CodeInvalid, "custom timestamp")
		contains(t, fmt.Sprintf("%s", s.Run(c, "DESCRIBE TABLE ks.t").Rows), "transactional_mode = 'full'")
	})
}
