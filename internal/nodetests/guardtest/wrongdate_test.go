package guardtest

import (
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance"
	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/internal/harness"
)

// afterWrongDate runs statements during one start whose date is a year ahead. It then corrects the date as the manual says.
func (m *machine) afterWrongDate(s settings, login string, statements ...string) {
	wrong := s
	wrong.change = func(_ *config.Config, o *instance.Options) {
		o.Wall = func() time.Time { return time.Now().AddDate(1, 0, 0).Round(0) }
	}
	m.stop().start(m, wrong).must(login, statements...)
	m.stop().start(m, s).tool("acceptclock")
}

func TestRolesOfWrongDateCanBeChanged(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		const read, grant = "SELECT * FROM k.t", "GRANT SELECT ON k.t TO ann"
		m, s := newMachine(t, 1), variables("authenticator", "PasswordAuthenticator", "authorizer", "CassandraAuthorizer")
		m.start(m, s).must("cassandra", createKeyspace, "CREATE TABLE k.t (p int PRIMARY KEY)")
		m.afterWrongDate(s, "cassandra", createAnn, grant)
		for _, step := range []struct {
			statement string
			reads     bool
		}{
			{"REVOKE SELECT ON k.t FROM ann", false}, {grant, true},
			{"ALTER ROLE ann WITH PASSWORD = 'other'", false}, {"ALTER ROLE ann WITH PASSWORD = 'ann'", true},
			{"DROP ROLE ann", false}, {createAnn, false}, {grant, true},
		} {
			m.must("cassandra", step.statement)
			time.Sleep(10 * time.Second) // the caches expire, and the password may change again
			if _, err := m.ask("ann", read); (err == nil) != step.reads {
				t.Errorf("after %s, the read gives %v", step.statement, err)
			}
		}
	})
}

func TestViewAfterWrongDate(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		m, s := newMachine(t, 1), variables("materialized_views_enabled", "true")
		m.start(m, s).must("", createKeyspace, "CREATE TABLE k.t (p int PRIMARY KEY, v int) WITH default_time_to_live = 86400",
			"CREATE MATERIALIZED VIEW k.m AS SELECT * FROM k.t WHERE p IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, p)",
			"INSERT INTO k.t (p, v) VALUES (1, 1)", "INSERT INTO k.t (p, v) VALUES (2, 2)")
		time.Sleep(time.Hour) // the view has its first check
		m.afterWrongDate(s, "", "DELETE FROM k.t WHERE p = 1")
		time.Sleep(2 * time.Minute)
		if rows := m.must("", "SELECT p FROM k.m"); len(rows) != 1 {
			t.Errorf("the view has the rows %q", rows)
		}
	})
}

func TestTransactionsAfterWrongDate(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		m, s := newMachine(t, 1), variables("cql_dialect", "6.0")
		m.start(m, s).must("", createKeyspace, "CREATE TABLE k.t (p int PRIMARY KEY, v int) WITH transactional_mode = 'full'",
			"INSERT INTO k.t (p, v) VALUES (1, 1) USING TTL 86400")
		m.afterWrongDate(s, "", "SELECT v FROM k.t WHERE p = 1")
		m.must("", "INSERT INTO k.t (p, v) VALUES (1, 2) USING TTL 3", "INSERT INTO k.t (p, v) VALUES (2, 2) USING TTL 86400")
		time.Sleep(5 * time.Second)
		if rows := m.must("", "SELECT p FROM k.t WHERE p IN (1, 2)"); len(rows) != 1 || rows[0][0][3] != 2 {
			t.Errorf("the table has the rows %q, want only the second", rows)
		}
	})
}
