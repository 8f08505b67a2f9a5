package writetest

import (
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestErrorsRevealNoMaskedValue sends statements that fail for some stored values and not for others.
func TestErrorsRevealNoMaskedValue(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		r := start(t, 1, "authenticator: PasswordAuthenticator\nauthorizer: CassandraAuthorizer\ndynamic_data_masking_enabled: true\n")
		r.Run(r.conns[0], "CREATE TABLE ks.m (k int, at timestamp MASKED WITH DEFAULT, s int static MASKED WITH DEFAULT, n int, PRIMARY KEY (k, at))",
			"CREATE ROLE app WITH LOGIN = true AND PASSWORD = 'app'", "GRANT SELECT ON ks.m TO app", "GRANT MODIFY ON ks.m TO app",
			"CREATE TABLE ks.p (k int PRIMARY KEY, hidden int MASKED WITH DEFAULT, n int)", "GRANT SELECT ON ks.p TO app", "GRANT MODIFY ON ks.p TO app")
		app := r.dial(0, client.Options{User: "app", Password: "app"})
		for text, refused := range map[string]bool{
			"UPDATE ks.p SET hidden = hidden + 1 WHERE k = 1 IF EXISTS":                true,
			"UPDATE ks.m SET s = s + 1 WHERE k = 1 IF EXISTS":                          true,
			"BEGIN BATCH UPDATE ks.p SET hidden += 1 WHERE k = 1 IF n = 1 APPLY BATCH": true,
			"SELECT count(*) FROM ks.m WHERE k = 1 GROUP BY k, floor(at, 1d, 5)":       true,
			"UPDATE ks.p SET hidden = 1, n = n + 1 WHERE k = 1 IF EXISTS":              false,
			"SELECT count(*) FROM ks.m WHERE k = 1 GROUP BY k, at":                     false,
		} {
			if _, err := app.Query(text); hasCode(err, cql.CodeUnauthorized) != refused || (!refused && err != nil) {
				t.Errorf("%s: %v", text, err)
			}
		}
	})
}
