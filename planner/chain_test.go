package planner

import (
	"runtime"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/cql/schema"
)

func chainSchema(t *testing.T) *schema.Snapshot {
	return schemaOf(t, "k", "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
		"CREATE TABLE t (k int PRIMARY KEY, v int, s text)")
}

// TestLongChains plans the longest chains of operations that the parser accepts. Allocated bytes stand in for time,
// which depends on the machine.
func TestLongChains(t *testing.T) {
	snap := chainSchema(t)
	long := "(text)'" + strings.Repeat("x", 1000) + "'"
	for _, c := range []struct{ before, link, after string }{
		{"SELECT k", " + k", " FROM t"},
		{"SELECT k", " * 2", " FROM t"},
		{"SELECT s", " + " + long, " FROM t"},
		{"SELECT k FROM t WHERE k = 1", " + 1", ""},
		{"UPDATE t SET v = (int)1", " + (int)?", " WHERE k = 1"},
		{"UPDATE t SET v = ?", " + ?", " WHERE k = 1"},
		{"UPDATE t SET v = 'a'", " + 1", " WHERE k = 1"},
		{"UPDATE t SET s = " + long, " + " + long, " WHERE k = 1"},
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		_, err := planOf(snap, "k", c.before+strings.Repeat(c.link, 990)+c.after)
		runtime.ReadMemStats(&after)
		if mib := (after.TotalAlloc - before.TotalAlloc) >> 20; mib > 100 {
			t.Errorf("%.30s%.10s ...: %d MiB allocated, error %.60v", c.before, c.link, mib, err)
		}
	}
}

// TestTimeOfLiteral checks that writetime of a literal is refused. The quotes get it past the grammar.
func TestTimeOfLiteral(t *testing.T) {
	if _, err := planOf(chainSchema(t), "k", `SELECT "writetime"({1: 2}) FROM t`); err == nil {
		t.Error("no error")
	}
}
