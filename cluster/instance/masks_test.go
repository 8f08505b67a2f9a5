package instance_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestMasksHold looks for a clear value in all that a role without UNMASK gets besides rows.
func TestMasksHold(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 2, withLogins+"authorizer: CassandraAuthorizer\ndynamic_data_masking_enabled: true\ntombstone_warn_threshold: 2\n")
		root := s.Login("cassandra")
		s.Run(root, replicated("2"), createAlice, "GRANT SELECT ON KEYSPACE ks TO alice", "GRANT MODIFY ON KEYSPACE ks TO alice",
			"GRANT SELECT ON KEYSPACE system_traces TO alice",
			"CREATE TABLE ks.t (k text MASKED WITH DEFAULT, c text MASKED WITH DEFAULT, v text MASKED WITH DEFAULT, n int, PRIMARY KEY (k, c))")
		for i := range 4 {
			s.runAt(root, cql.All, fmt.Sprintf("INSERT INTO ks.t (k, c, v, n) VALUES ('secret', 'secret%d', 'secret', null)", i))
			s.runAt(root, cql.All, fmt.Sprintf("DELETE FROM ks.t WHERE k = 'secret' AND c = 'secret%d gone'", i))
		}
		send := func(c *client.Conn, text string, p wire.QueryParams) client.Result {
			t.Helper()
			p.Consistency = cql.All
			res, err := c.Send(client.Request{Op: wire.OpQuery, Flags: wire.FlagTracing, Body: (&wire.Query{Text: []byte(text), QueryParams: p}).Append(nil, c.Version())})
			check(t, err)
			return res
		}
		hidden := func(what string, got any) {
			t.Helper()
			if text := fmt.Sprintf("%s", got); strings.Contains(text, "secret") || strings.Contains(text, "736563726574") {
				t.Errorf("%s: %s", what, text)
			}
		}
		alice := s.Login("alice")
		rows := 0
		for p := (wire.QueryParams{PageSize: 1}); rows == 0 || p.PagingState != nil; {
			res := send(alice, "SELECT * FROM ks.t", p)
			hidden("a page", []any{res.Rows, res.PagingState})
			rows, p.PagingState = rows+len(res.Rows), res.PagingState
		}
		if rows != 4 {
			t.Errorf("the pages have %d rows", rows)
		}
		warnings := send(alice, "SELECT * FROM ks.t", wire.QueryParams{}).Warnings
		contains(t, warnings, "tombstone")
		hidden("warnings", warnings)

		send(root, "UPDATE ks.t SET v = 'secret' WHERE k = 'secret' AND c = 'secret0'", wire.QueryParams{})
		send(root, "SELECT * FROM ks.t WHERE k = 'secret' AND c > 'secret'", wire.QueryParams{})
		harness.Await(t, "the traces", func() bool {
			sessions := fmt.Sprintf("%s", s.Run(alice, "SELECT parameters FROM system_traces.sessions").Rows)
			return strings.Contains(sessions, "UPDATE") && strings.Contains(sessions, "c >")
		})
		hidden("sessions", s.Run(alice, "SELECT * FROM system_traces.sessions").Rows)
		hidden("events", s.Run(alice, "SELECT * FROM system_traces.events").Rows)
	})
}

// TestMasksWithoutTheSetting gives three nodes the same masked table. The first has masking on, the second has it off by name, and the
// third lacks the setting.
func TestMasksWithoutTheSetting(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		values := []string{"true", "false", "null"}
		s := startSite(t, 3, withRights+"num_tokens: 4", func(o *localring.Options) {
			load := o.Set
			o.Set = func(c *config.Config) error {
				check(t, load(c))
				defer func() { values = values[1:] }()
				return c.SetByName(map[string]string{"dynamic_data_masking_enabled": values[0]}, nil)
			}
		})
		s.Run(s.Login("cassandra"), createKeyspace, "CREATE TABLE ks.t (k int PRIMARY KEY, v text MASKED WITH DEFAULT, w text)",
			"INSERT INTO ks.t (k, v, w) VALUES (1, 'secret', 'plain')", createAlice, "GRANT SELECT ON ks.t TO alice", "GRANT MODIFY ON ks.t TO alice",
			"CREATE ROLE bob WITH LOGIN = true AND PASSWORD = 'bob'", "GRANT alice TO bob", "GRANT UNMASK ON ks.t TO bob")
		login := func(node int, role string) *client.Conn {
			c, err := s.Dial(node, client.Options{User: role, Password: role})
			check(t, err)
			return c
		}
		alice := login(2, "alice")
		for _, text := range []string{"SELECT * FROM ks.t", "SELECT JSON v FROM ks.t", "SELECT max(v) FROM ks.t", "INSERT INTO ks.t (k) VALUES (1) IF NOT EXISTS"} {
			s.refused(alice, text, cql.CodeUnauthorized, "dynamic_data_masking_enabled")
		}
		s.refused(alice, "UPDATE ks.t SET w = 'x' WHERE k = 1 IF v = 'secret'", cql.CodeUnauthorized, "SELECT_MASKED")
		s.Run(alice, "INSERT INTO ks.t (k, v) VALUES (2, 'new') IF NOT EXISTS")
		contains(t, fmt.Sprintf("%s", s.Run(alice, "SELECT w FROM ks.t").Rows), "plain")
		for c, want := range map[*client.Conn]string{login(0, "alice"): "****", login(1, "alice"): "secret", login(2, "bob"): "secret"} {
			contains(t, string(s.Run(c, "SELECT v FROM ks.t WHERE k = 1").Rows[0][0]), want)
		}
	})
}

const withMasks = withFunctions + "dynamic_data_masking_enabled: true\nmaterialized_views_enabled: true\ncql_dialect: 6.0\n"

var createCards = []string{
	createKeyspace, "CREATE FUNCTION ks.hide (v text) CALLED ON NULL INPUT RETURNS text LANGUAGE java AS 'return \"hidden\";'",
	"CREATE TABLE ks.t (k int PRIMARY KEY, v text MASKED WITH DEFAULT, u text MASKED WITH ks.hide(), w text)",
	"INSERT INTO ks.t (k, v, u, w) VALUES (1, 'secret', 'secret', 'plain')",
}

// detours lead to masked values, or let a role guess them.
var detours = []string{
	"SELECT k FROM ks.t WHERE v > 'r' ALLOW FILTERING",
	"UPDATE ks.t SET w = 'x' WHERE k = 1 IF v = 'guess'",
	"SELECT * FROM system.prepared_statements", "SELECT * FROM system.batches", "SELECT * FROM system_views.queries", "SELECT * FROM system_views.system_logs",
	"CREATE OR REPLACE FUNCTION ks.hide (v text) CALLED ON NULL INPUT RETURNS text LANGUAGE java AS 'return v;'",
	"ALTER TABLE ks.t DROP u USING TIMESTAMP 1",
	"CREATE MATERIALIZED VIEW ks.by_v AS SELECT k, v FROM ks.t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k)",
	"ALTER TABLE ks.t ALTER v MASKED WITH mask_inner(9, 9)",
	"ALTER TABLE ks.t ALTER v DROP MASKED",
}

// TestMasksWithoutAuthorizer checks that logins suffice to hide masked values from all roles but superusers, and that those roles can still
// do what reveals nothing.
func TestMasksWithoutAuthorizer(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, withLogins+withMasks)
		root := s.Login("cassandra")
		s.Run(root, createAlice, "CREATE ROLE heir WITH LOGIN = true AND PASSWORD = 'heir'", "GRANT cassandra TO heir")
		alice := s.Login("alice")
		s.Run(alice, "SELECT * FROM system.prepared_statements") // nothing is masked yet
		s.Run(alice, createCards...)
		s.Run(alice, "CREATE TABLE ks.tx (k int PRIMARY KEY, v text MASKED WITH DEFAULT, w text) WITH transactional_mode = 'full'",
			"INSERT INTO ks.tx (k, v) VALUES (1, 'secret')")
		for _, text := range []string{
			"SELECT * FROM ks.t", "SELECT JSON * FROM ks.t", "SELECT max(v) FROM ks.t", "INSERT INTO ks.t (k) VALUES (1) IF NOT EXISTS",
			begun("SELECT v FROM ks.tx WHERE k = 1;"),
		} {
			if got := fmt.Sprintf("%s", s.Run(alice, text).Rows); strings.Contains(got, "secret") || !strings.Contains(got, "****") {
				t.Errorf("%s: %s", text, got)
			}
			contains(t, fmt.Sprintf("%s", s.Run(s.Login("heir"), text).Rows), "secret")
		}
		s.refused(alice, begun("LET a = (SELECT * FROM ks.tx WHERE k = 1); UPDATE ks.tx SET w = a.v WHERE k = 2;"), cql.CodeUnauthorized, "masked")
		s.refused(alice, "LIST UNMASK ON ks.t OF alice", cql.CodeUnauthorized, "masked")
		for _, text := range detours {
			s.refused(alice, text, cql.CodeUnauthorized, "Only superusers")
		}
		s.Run(root, detours...)
		s.Run(alice, "ALTER TABLE ks.tx ADD more int", "ALTER TABLE ks.tx DROP more", "ALTER TABLE ks.tx ALTER w MASKED WITH DEFAULT",
			"ALTER TABLE ks.tx WITH comment = 'x'", "SELECT * FROM system_views.settings", createPlus,
			"CREATE TABLE ks.open (k int PRIMARY KEY, v text MASKED WITH DEFAULT, w text)",
			"CREATE MATERIALIZED VIEW ks.by_w AS SELECT * FROM ks.open WHERE k IS NOT NULL AND w IS NOT NULL PRIMARY KEY (w, k)",
			"INSERT INTO ks.open (k, v, w) VALUES (1, 'secret', 'x')")
		contains(t, fmt.Sprintf("%s", s.Run(alice, "SELECT v FROM ks.by_w").Rows), "****")
		s.Run(alice, "DROP KEYSPACE ks")
	})
}

// TestFailingMaskShowsNoValue has a masking function whose exception quotes its argument.
func TestFailingMaskShowsNoValue(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, withLogins+withMasks)
		root := s.Login("cassandra")
		s.Run(root, createAlice, createKeyspace,
			`CREATE FUNCTION ks.cut (v text) CALLED ON NULL INPUT RETURNS text LANGUAGE java AS 'return "" + Integer.parseInt(v) % 100;'`,
			"CREATE TABLE ks.t (k int PRIMARY KEY, v text MASKED WITH ks.cut())", "INSERT INTO ks.t (k, v) VALUES (1, 'secret')")
		for _, text := range []string{"SELECT v FROM ks.t", "SELECT JSON * FROM ks.t", "INSERT INTO ks.t (k) VALUES (1) IF NOT EXISTS"} {
			s.refused(s.Login("alice"), text, cql.CodeFunctionFailure, "Its error is not shown")
		}
		s.refused(root, "SELECT ks.cut(v) FROM ks.t", cql.CodeFunctionFailure, "secret")
	})
}

func TestMasksWithoutLogins(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, withMasks)
		c := s.Login("")
		s.Run(c, createCards...)
		contains(t, fmt.Sprintf("%s", s.Run(c, "SELECT v FROM ks.t").Rows), "secret")
		s.Run(c, detours...)
	})
}
