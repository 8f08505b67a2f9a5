package helenus_test

import (
	"fmt"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/helenusdb/helenus"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// meter measures statements by the bytes that the process allocates, which a busy machine does not change.
type meter struct {
	t    *testing.T
	conn *client.Conn
	// slack is the growth in bytes that steady puts down to chance.
	slack uint64
}

func newMeter(t *testing.T, db *helenus.DB, o client.Options) meter {
	conn, err := client.Dial(t.Context(), db.Address(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	return meter{t, conn, 8 << 10}
}

// run runs a statement, with n for each #, and reads its first page.
func (m meter) run(text string, n int) {
	m.t.Helper()
	q := wire.Query{Text: []byte(strings.ReplaceAll(text, "#", strconv.Itoa(n)))}
	q.Consistency, q.PageSize, q.Flags = cql.One, 20, wire.FlagPageSize
	if _, err := m.conn.Do(wire.OpQuery, q.Append(nil, m.conn.Version())); err != nil {
		m.t.Fatalf("%.200s: %v", q.Text, err)
	}
}

// costs runs the statements in turn, several times, and returns the second lowest cost of each. On a slow machine, the
// node's periodic work adds to many of the samples.
func (m meter) costs(statements []string) []uint64 {
	m.t.Helper()
	samples := make([][]uint64, len(statements))
	var before, after runtime.MemStats
	for n := range 9 {
		for i, text := range statements {
			runtime.ReadMemStats(&before)
			m.run(text, n)
			runtime.ReadMemStats(&after)
			samples[i] = append(samples[i], after.TotalAlloc-before.TotalAlloc)
		}
	}
	low := make([]uint64, len(samples))
	for i, list := range samples {
		slices.Sort(list)
		low[i] = list[1]
	}
	return low
}

// steady fails for each statement that costs over a half more after grow.
func (m meter) steady(grow func(), statements ...string) {
	m.t.Helper()
	small := m.costs(statements)
	grow()
	for i, large := range m.costs(statements) {
		if large > small[i]*3/2+m.slack {
			m.t.Errorf("%s: %d bytes, and %d beside more", statements[i], small[i], large)
		}
	}
}

// TestManyTables checks that statements cost what they touch, whether the other tables are in their keyspace or not.
func TestManyTables(t *testing.T) {
	harness.Tier2(t)
	for _, spread := range []bool{false, true} {
		t.Run(fmt.Sprint("spread=", spread), func(t *testing.T) {
			m := newMeter(t, open(t, helenus.Options{Dir: t.TempDir()}), client.Options{})
			const other = "CREATE KEYSPACE k# WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
			m.run(keyspace, 0)
			m.steady(func() {
				for n := 10; n < 800; n++ {
					table := "k.t#"
					if spread {
						m.run(other, n)
						table = "k#.t"
					}
					m.run("CREATE TABLE "+table+" (k int PRIMARY KEY, v int)", n)
					m.run("TRUNCATE "+table, n)
				}
			},
				other, "CREATE TYPE k.u (a int)", "CREATE TABLE k.m (k int PRIMARY KEY, v int, u u)", "ALTER TABLE k.m ADD w int",
				"ALTER TYPE k.u ADD b int", "CREATE INDEX ON k.m (v)", "SELECT schema_version FROM system.local",
				"SELECT * FROM system_schema.columns WHERE keyspace_name = 'k' AND table_name = 'm'",
				"SELECT * FROM system_schema.tables WHERE keyspace_name = 'system_auth'",
				"DESCRIBE TABLE k.m", "DROP INDEX k.m_v_idx", "TRUNCATE k.m", "DROP TABLE k.m", "DROP TYPE k.u", "DROP KEYSPACE k#")
		})
	}
}

// TestPagesOfSchema checks that a page costs its own rows, once the schema's names are sorted.
func TestPagesOfSchema(t *testing.T) {
	m := newMeter(t, open(t, helenus.Options{Memory: true}), client.Options{})
	create := func(from, to int) {
		for n := from; n < to; n++ {
			m.run("CREATE TABLE k.t# (k int PRIMARY KEY, v int)", n)
		}
	}
	m.run(keyspace, 0)
	create(0, 40)
	m.steady(func() { create(40, 1000) },
		"DESCRIBE SCHEMA", "SELECT * FROM system_schema.columns", "SELECT * FROM system_schema.tables WHERE keyspace_name = 'k' AND table_name > 't2'")
}

// TestManyRoles checks the statements about a role with many roles and permissions, and those that it runs itself.
func TestManyRoles(t *testing.T) {
	harness.Tier3(t)
	db := open(t, helenus.Options{Memory: true, Settings: map[string]string{
		"authenticator": "PasswordAuthenticator", "authorizer": "CassandraAuthorizer", "permissions_validity": "1h", "roles_validity": "1h",
	}})
	admin := newMeter(t, db, client.Options{User: "cassandra", Password: "cassandra"})
	for _, text := range []string{keyspace, "CREATE ROLE app WITH LOGIN = true AND PASSWORD = 'p'", "GRANT CREATE ON KEYSPACE k TO app", "CREATE ROLE one"} {
		admin.run(text, 0)
	}
	grow := func(from, to int) func() {
		return func() {
			for n := from; n < to; n++ {
				for _, text := range []string{"CREATE ROLE r#", "GRANT r# TO app", "GRANT ALTER ON ROLE r# TO app"} {
					admin.run(text, n)
				}
			}
		}
	}
	app := newMeter(t, db, client.Options{User: "app", Password: "p"})
	app.steady(grow(0, 300), "CREATE TABLE k.t (k int PRIMARY KEY)", "SELECT * FROM k.t", "DROP TABLE k.t")
	admin.slack = 96 << 10 // a read decodes the row's small versions whole, and their number rises and falls
	admin.steady(grow(300, 4000), "GRANT one TO app", "REVOKE one FROM app", "GRANT SELECT ON KEYSPACE k TO app", "REVOKE SELECT ON KEYSPACE k FROM app")
	for text, want := range map[string]string{
		"GRANT r7 TO app": "app is a member of r7", "GRANT app TO r7": "app is a member of r7", "REVOKE one FROM app": "app is not a member of one",
	} {
		if _, err := admin.conn.Query(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
	admin.run("CREATE TABLE k.t (k int PRIMARY KEY)", 0)
	if _, err := app.conn.Query("SELECT * FROM k.t"); err == nil {
		t.Error("the permissions on a dropped table hold for its successor")
	}
}

// TestTextsOfOneShape checks that statements get their own literals from plans that others have left in the cache.
func TestTextsOfOneShape(t *testing.T) {
	m := newMeter(t, open(t, helenus.Options{Memory: true}), client.Options{})
	m.run(keyspace, 0)
	m.run("CREATE TABLE k.t (k int PRIMARY KEY, v vector<float, 3>)", 0)
	for n, batch := range []string{
		"INSERT INTO k.t (k, v) VALUES (1, [1, 0.5, 2]) UPDATE k.t SET v = [3, 4, 0.25] WHERE k = 2",
		"UPDATE k.t SET v = [5, 1e1, 6] WHERE k = 3 INSERT INTO k.t (k, v) VALUES (4, [7, 8, -0.5])",
		"UPDATE k.t SET v = [9, 2, 1.5] WHERE k = 5 INSERT INTO k.t (k, v) VALUES (6, [0, 2.5, 3])",
	} {
		m.run("BEGIN BATCH USING TIMESTAMP # "+batch+" APPLY BATCH", n)
	}
	res, err := m.conn.Query("SELECT JSON v, writetime(v) AS t FROM k.t WHERE k IN (1, 2, 3, 4, 5, 6)")
	got := strings.NewReplacer(`{"v": `, "", `, "t":`, "", "}", "", ", ", " ").Replace(fmt.Sprintf("%s", res.Rows))
	const want = "[[[1.0 0.5 2.0] 0] [[3.0 4.0 0.25] 0] [[5.0 10.0 6.0] 1] [[7.0 8.0 -0.5] 1] [[9.0 2.0 1.5] 2] [[0.0 2.5 3.0] 2]]"
	if err != nil || got != want {
		t.Errorf("%s, %v", got, err)
	}
}
