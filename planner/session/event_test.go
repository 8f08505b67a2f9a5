package session

import (
	"fmt"
	"os"
	"regexp"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/parser"
)

// TestEveryStatement checks that each kind of statement that the parser makes has a permission and an audit type.
func TestEveryStatement(t *testing.T) {
	const view = " AS SELECT * FROM k.t WHERE a IS NOT NULL AND b IS NOT NULL PRIMARY KEY (b, a)"
	const one = " WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
	snap := snapshot(t, "CREATE KEYSPACE k"+one, "CREATE TABLE k.t (a int PRIMARY KEY, b int)", "CREATE TYPE k.u (a int)",
		"CREATE INDEX i ON k.t (b)", "CREATE MATERIALIZED VIEW k.v"+view, "CREATE TABLE k.x (a int PRIMARY KEY) WITH transactional_mode = 'full'")
	h, seen := New(Options{Partitioner: token.Murmur3{}, Dialect: cql.Dialect6}), map[string]bool{}
	for needs, texts := range map[bool][]string{
		true: {
			"SELECT * FROM k.t", "INSERT INTO k.t (a) VALUES (1)", "UPDATE k.t SET b = 1 WHERE a = 1", "DELETE FROM k.t WHERE a = 1",
			"BEGIN BATCH DELETE FROM k.t WHERE a = 1 APPLY BATCH", "TRUNCATE k.t", "CREATE KEYSPACE n" + one, "ALTER KEYSPACE k" + one,
			"DROP KEYSPACE k", "CREATE TABLE k.n (a int PRIMARY KEY)", "ALTER TABLE k.t ADD c int", "DROP TABLE k.t", "CREATE TYPE k.n (a int)",
			"ALTER TYPE k.u ADD b int", "DROP TYPE k.u", "CREATE INDEX ON k.t (b)", "DROP INDEX k.i", "CREATE MATERIALIZED VIEW k.n" + view,
			"ALTER MATERIALIZED VIEW k.v WITH comment = ''", "DROP MATERIALIZED VIEW k.v", "EXPLAIN DROP INDEX k.i",
			"BEGIN TRANSACTION SELECT * FROM k.x WHERE a = 1; COMMIT TRANSACTION",
		},
		false: { // open to each role, or decided by package access
			"USE k", "DESCRIBE KEYSPACES", "DROP FUNCTION IF EXISTS k.f", "CREATE ROLE r", "GRANT r TO s", "GRANT SELECT ON k.t TO r",
			"LIST ROLES", "LIST ALL PERMISSIONS", "DROP IDENTITY 'a'", "DROP TRIGGER IF EXISTS g ON k.none",
			"CREATE SERVICE LEVEL l", "LIST ALL SERVICE LEVELS",
		},
	} {
		for _, text := range texts {
			st, err := h.prepare(snap, "", text, nil)
			if err != nil {
				t.Fatalf("%s: %v", text, err)
			}
			if len(st.plan.Needs) > 0 != needs || st.event.Type == "" || st.event.Type == "UNKNOWN" {
				t.Errorf("%s needs %v and is audited as %q", text, st.plan.Needs, st.event.Type)
			}
			p, _ := parser.ParseIn(cql.Dialect6, text)
			seen[fmt.Sprintf("%T", p.Statement)] = true
		}
	}
	for _, file := range []string{"ast.go", "level.go", "roles.go", "transaction.go"} {
		source, err := os.ReadFile("../../parser/ast/" + file)
		kinds := regexp.MustCompile(`func \(\*(\w+)\) statement\(\)`).FindAllSubmatch(source, -1)
		if len(kinds) == 0 {
			t.Fatalf("%s has no statements: %v", file, err)
		}
		for _, kind := range kinds {
			if !seen["*ast."+string(kind[1])] {
				t.Errorf("no example of %s", kind[1])
			}
		}
	}
}
