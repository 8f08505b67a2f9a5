package cqlsh

import (
	"strings"
	"testing"
)

// TestRepeatable has the words that must be added in brackets.
func TestRepeatable(t *testing.T) {
	for _, example := range []string{
		"CREATE TABLE[ IF NOT EXISTS ] t (k int PRIMARY KEY);",
		"create custom index[ IF NOT EXISTS ] on t (v) using 'sai';",
		"DROP MATERIALIZED VIEW[ IF EXISTS ] k.v;",
		"ALTER TABLE k.t ADD[ IF NOT EXISTS ] (a int, b int);",
		"ALTER TABLE t RENAME[ IF EXISTS ] a TO b;",
		"ADD IDENTITY[ IF NOT EXISTS ] 'x' TO ROLE 'r';",
		"CREATE ROLE IF NOT EXISTS r;",
		"CREATE OR REPLACE FUNCTION f (a int) CALLED ON NULL INPUT RETURNS int LANGUAGE java AS 'return a;';",
		"ALTER TABLE missing WITH comment = 'x';",
		"INSERT INTO t (k) VALUES (1);",
		"GRANT SELECT ON t TO r;",
	} {
		before, rest, _ := strings.Cut(example, "[")
		added, after, _ := strings.Cut(rest, "]")
		if undo, again := repeatable(before + after); undo != "" || again != before+added+after {
			t.Errorf("%s becomes %q and %q", example, undo, again)
		}
	}
}
