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
)

// meter measures statements by the bytes that the process allocates, which a busy machine does not change.
type meter struct {
	t    *testing.T
	conn *client.Conn
}

func newMeter(t *testing.T, db *helenus.DB, o client.Options) meter {
	conn, err := client.Dial(t.Context(), db.Address(), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(conn.Close)
	return meter{t, conn}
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

// costs runs the statements in turn, several times, and returns the median of each.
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
	medians := make([]uint64, len(samples))
	for i, list := range samples {
		slices.Sort(list)
		medians[i] = list[len(list)/2]
	}
	return medians
}

// steady fails for each statement that costs over a half more after grow.
func (m meter) steady(grow func(), statements ...string) {
	m.t.Helper()
	small := m.costs(statements)
	grow()
	for i, large := range m.costs(statements) {
		if large > small[i]*3/2+8<<10 {
			m.t.Errorf("%s: %d bytes, and %d beside more", statements[i], small[i], large)
		}
	}
}

// TestManyTables checks that statements cost what they touch, whether the other tables are in their keyspace or not.
func TestManyTables(t *testing.T) {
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
