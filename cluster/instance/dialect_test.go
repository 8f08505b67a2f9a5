package instance_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
)

const dialect6 = "cql_dialect: 6.0\n"

// TestDefaultDialect checks that who tests here does not get away with more than Cassandra 5.0 allows.
func TestDefaultDialect(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		old, later := startSite(t, 1, ""), startSite(t, 1, dialect6)
		a, b := old.Login(""), later.Login("")
		old.Run(a, createKeyspace, createTable)
		later.Run(b, createKeyspace, createTable)
		for _, text := range []string{
			"SELECT * FROM ks.t WHERE k BETWEEN 1 AND 2 ALLOW FILTERING", "SELECT * FROM ks.t WHERE v != 'a' ALLOW FILTERING",
			"SELECT * FROM ks.t WHERE v NOT IN ('a') ALLOW FILTERING", "SELECT * FROM ks.t WHERE v LIKE 'a%' ALLOW FILTERING",
			"SELECT length(v) FROM ks.t", "SELECT * FROM ks.t BYPASS CACHE", "SELECT * FROM ks.t BYPASS CACHE USING TIMEOUT 10s",
			"CREATE TABLE ks.u LIKE ks.t", "COMMENT ON TABLE ks.t IS 'x'",
			"ALTER TABLE ks.t ALTER v CHECK NOT NULL",
		} {
			if _, err := a.Query(text); err == nil {
				t.Errorf("5.0 takes %s", text)
			}
			later.Run(b, text)
		}
		for _, text := range []string{
			"CREATE TABLE ks.full_mode (k int PRIMARY KEY) WITH transactional_mode = 'full'", "SELECT * FROM ks.t WITH excluded_indexes = {}",
			"BEGIN TRANSACTION SELECT * FROM ks.full_mode WHERE k = 1; COMMIT TRANSACTION",
		} {
			old.refused(a, text, cql.CodeSyntax, "needs cql_dialect: 6.0")
			later.Run(b, text)
		}
	})
}

// TestTimeoutInDefaultDialect checks that each kind of statement takes USING TIMEOUT, and waits just that long for a slow replica.
func TestTimeoutInDefaultDialect(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 2, "")
		c := s.Login("")
		s.Run(c, replicated("2"), "CREATE TABLE ks.t (k int PRIMARY KEY, timeout int)")
		texts := []string{
			"SELECT * FROM ks.t USING #", "SELECT timeout FROM ks.t WHERE k = 1 USING #", "SELECT k FROM ks.t GROUP BY k USING #",
			"SELECT * FROM ks.t WHERE k = 1 AND timeout = 1 LIMIT 1 ALLOW FILTERING USING #",
			"INSERT INTO ks.t (k) VALUES (1) USING TIMESTAMP 42 AND #", `INSERT INTO ks.t JSON '{"k": 1}' USING #`,
			"UPDATE ks.t USING # AND TTL 5 SET timeout = 1 WHERE k = 1", "DELETE FROM ks.t USING # WHERE k = 1",
			"DELETE FROM ks.t USING TIMESTAMP 42 AND # WHERE k = 1", "DELETE FROM ks.t USING # AND TIMESTAMP 42 WHERE k = 1",
			"BEGIN BATCH USING # DELETE FROM ks.t WHERE k = 1; DELETE FROM ks.t WHERE k = 2 APPLY BATCH", "TRUNCATE TABLE ks.t USING #",
		}
		for _, text := range texts {
			s.Run(c, strings.Replace(text, "#", "TIMEOUT 5m", 1))
		}
		s.Nodes[1].SlowLink(time.Second)
		defer s.Nodes[1].Heal()
		for _, text := range texts {
			began := time.Now()
			_, err := queryAt(c, cql.All, strings.Replace(text, "#", "timeout 20ms", 1))
			if took := time.Since(began); err == nil || took < 20*time.Millisecond || took > 500*time.Millisecond {
				t.Errorf("%s: %v after %v", text, err, took)
			}
		}
	})
}

// TestUsingTimeout lets statements end before the node's own timeouts: in a slow scan, and for want of a replica.
func TestUsingTimeout(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	s := startSite(t, 2, withFunctions+"user_defined_functions_fail_timeout: 60s\n"+
		"read_request_timeout: 60s\nrange_request_timeout: 60s\nwrite_request_timeout: 60s\n")
	c := s.Login("")
	s.Run(c, replicated("2"), createTable,
		"CREATE FUNCTION ks.slow (n int) CALLED ON NULL INPUT RETURNS int LANGUAGE java AS 'int x = n; for (int i = 0; i < 100000; i++) x = x * 31 + i; return x;'")
	for k := range 1000 {
		s.Run(c, fmt.Sprintf("INSERT INTO ks.t (k) VALUES (%d)", k))
	}
	late := func(text string, code cql.ErrorCode) {
		t.Helper()
		began := time.Now()
		_, err := queryAt(c, cql.All, text)
		if e, ok := errors.AsType[*cql.Error](err); !ok || e.Code != code || time.Since(began) > harness.TimeLimit(20*time.Second) {
			t.Errorf("%s: %v after %v", text, err, time.Since(began))
		}
	}
	late("SELECT max(slow(k)) FROM ks.t USING TIMEOUT 2ms", cql.CodeReadTimeout)
	s.refused(c, "SELECT * FROM ks.t USING TIMEOUT 0s", cql.CodeInvalid, "between 1ms and 24h")
	s.Nodes[1].Slow(30 * time.Second)
	defer s.Nodes[1].Heal()
	late("SELECT * FROM ks.t WHERE k = 1 USING TIMEOUT 20ms", cql.CodeReadTimeout)
	late("SELECT * FROM ks.t USING TIMEOUT 20ms", cql.CodeReadTimeout)
	late("UPDATE ks.t USING TIMEOUT 20ms SET v = 'a' WHERE k = 1", cql.CodeWriteTimeout)
	late("UPDATE ks.t USING TIMEOUT 20ms SET v = 'a' WHERE k = 1 IF EXISTS", cql.CodeWriteTimeout)
	late("BEGIN UNLOGGED BATCH USING TIMEOUT 20ms DELETE FROM ks.t WHERE k = 1 APPLY BATCH", cql.CodeWriteTimeout)
}
