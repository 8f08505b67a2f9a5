package sweep

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/storage/vfs"
)

// How a node misses changes of the schema.
const (
	replays  = "replays"  // it is down, and then gets the entries of the metadata log
	restarts = "restarts" // it is down, and then gets the log as one snapshot
	runsOn   = "runs-on"  // it is cut off, and then gets the log as one snapshot
)

// shapes are definitions of tables. They have the same names for different columns, so that one statement fits all.
var shapes = []string{
	"(k int PRIMARY KEY, c int, x int, y int)",
	"(k int, c int, x int, y int, PRIMARY KEY (k, c))",
	"(y bigint, x bigint, k bigint, c bigint, PRIMARY KEY (c, k))",
	"(k int PRIMARY KEY, c smallint, x smallint, y smallint, u frozen<u>)",
}

func givenID(n int) string { return fmt.Sprintf("ID = 00000000-0000-0000-0000-00000000000%d", n+1) }

func createKeyspace(name string) string { return "CREATE KEYSPACE " + name + " WITH " + replication(2) }

func viewOn(name, table, column string) string {
	return fmt.Sprintf("CREATE MATERIALIZED VIEW %s AS SELECT * FROM %s WHERE k IS NOT NULL AND c IS NOT NULL AND %[3]s IS NOT NULL PRIMARY KEY (%[3]s, k, c)",
		name, table, column)
}

// knownHistory has, before and during an absence, each way to use a name or an id again.
var knownHistory = [2][]string{{
	"CREATE TABLE k1.a " + shapes[1], "CREATE INDEX i ON k1.a (x)", "CREATE INDEX j ON k1.a (y) USING 'sai'", viewOn("k1.v", "k1.a", "x") + " WITH " + givenID(0),
	"CREATE TABLE k1.b " + shapes[0] + " WITH " + givenID(1), "CREATE TABLE k2.a " + shapes[0] + " WITH " + givenID(2), "CREATE INDEX i ON k2.a (x)",
}, {
	"DROP INDEX k1.i", "DROP INDEX k1.j", "CREATE INDEX i ON k1.a (y)", "CREATE INDEX j ON k1.a (x)",
	"DROP MATERIALIZED VIEW k1.v", viewOn("k1.v", "k1.a", "y") + " WITH " + givenID(0),
	"DROP TABLE k1.b", "DROP TABLE k2.a", "CREATE TABLE k2.b " + shapes[2] + " WITH " + givenID(1),
	"CREATE TABLE k2.a " + shapes[1] + " WITH " + givenID(2), "CREATE INDEX i ON k2.a (x)",
}}

// randomChanges returns statements that replace objects of each kind. Names and ids are few, so that they are used again.
// Many of the statements are refused.
func randomChanges(random *rand.Rand, count int) (statements []string) {
	one := func(of ...string) string { return of[random.IntN(len(of))] }
	for range count {
		ks, column, id := one("k1", "k1", "k2"), one("x", "y"), one("", " WITH "+givenID(random.IntN(3)), " WITH "+givenID(random.IntN(3)))
		table, view, index := ks+one(".a", ".b"), ks+one(".v", ".w"), one("i", "j")
		newTable := []string{"DROP MATERIALIZED VIEW " + ks + ".v", "DROP MATERIALIZED VIEW " + ks + ".w", "DROP TABLE " + table, "CREATE TABLE " + table + " " + one(shapes...) + id}
		newIndex := []string{"DROP INDEX " + ks + "." + index, fmt.Sprintf("CREATE INDEX %s ON %s (%s)%s", index, table, column, one("", "", " USING 'sai'"))}
		newView := []string{"DROP MATERIALIZED VIEW " + view, viewOn(view, table, column) + id}
		changes := [][]string{
			newTable, newTable, newTable[3:], newTable[3:], newTable[:3], newIndex, newIndex, newIndex, newIndex[:1], newView, newView, newView[:1],
			{"ALTER TABLE " + table + " DROP " + column, "ALTER TABLE " + table + " ADD " + column + " int"},
			{"ALTER TABLE " + table + " WITH default_time_to_live = " + one("0", "86400")},
			{"DROP TYPE " + ks + ".u", "CREATE TYPE " + ks + ".u (f " + one("int", "bigint") + ")", "ALTER TYPE " + ks + ".u ADD " + column + " int"},
			{"DROP AGGREGATE " + ks + ".g", "DROP FUNCTION " + ks + ".f",
				"CREATE FUNCTION " + ks + ".f (s int, n int) CALLED ON NULL INPUT RETURNS int LANGUAGE java AS 'return s + " + one("1", "2") + ";'",
				"CREATE AGGREGATE " + ks + ".g (int) SFUNC f STYPE int INITCOND " + one("0", "5")},
			{"DROP KEYSPACE k2", createKeyspace("k2") + one("", " AND durable_writes = false")},
		}
		statements = append(statements, changes[random.IntN(len(changes))]...)
	}
	return statements
}

// TestSchemaHistories compares a node that sees every change of the schema with one that catches up in one step.
func TestSchemaHistories(t *testing.T) {
	t.Parallel()
	seeds := 1
	if whole {
		seeds = 20
	}
	t.Run("a table takes the id of a view", func(t *testing.T) {
		t.Parallel()
		harness.Bubble(t, func(t *testing.T) {
			const id = " WITH ID = 00000000-0000-0000-0000-000000000003"
			newHistory(t).run(runsOn, [2][]string{
				{"CREATE TABLE k1.a (k int, c int, x int, y int, PRIMARY KEY (k, c))", viewOn("k1.v", "k1.a", "x") + id},
				{"DROP MATERIALIZED VIEW k1.v", "CREATE TABLE k1.b (k int, c int, x int, y int, PRIMARY KEY (k, c))" + id},
			})
		})
	})
	for i, absence := range []string{replays, restarts, runsOn} {
		t.Run(absence+"/known", func(t *testing.T) {
			t.Parallel()
			harness.Bubble(t, func(t *testing.T) {
				newHistory(t).run(absence, knownHistory)
			})
		})
		for seed := range seeds {
			t.Run(fmt.Sprint(absence, "/", seed), func(t *testing.T) {
				t.Parallel()
				harness.Bubble(t, func(t *testing.T) {
					random := rand.New(rand.NewPCG(uint64(seed), uint64(i)))
					newHistory(t).run(absence, [2][]string{randomChanges(random, 30), randomChanges(random, 12)})
				})
			})
		}
	}
}

// history is two replicas, of which one is away for a while.
type history struct {
	*rig
	present, away *node
}

func newHistory(t *testing.T) history {
	r := newRig(t, 2)
	r.drawWindow(t.Name())
	for _, n := range r.nodes {
		n.cfg.Functions.Enabled, n.cfg.Internode.AutoRepair, n.cfg.Archiving.Archive = true, false, nil
	}
	r.must(r.nodes[0].start())
	r.start()
	h := history{r, r.nodes[0], r.nodes[1]}
	h.attempt(createKeyspace("k1"), createKeyspace("k2"), "CREATE TYPE k1.u (f int)", "CREATE TABLE k1.filler (k int PRIMARY KEY)")
	return h
}

// attempt runs statements that may be refused for what they say.
func (h history) attempt(statements ...string) {
	h.t.Helper()
	for _, s := range statements {
		_, err := h.present.query(cql.All, s)
		if e, ok := errors.AsType[*cql.Error](err); !ok || !slices.Contains([]cql.ErrorCode{cql.CodeInvalid, cql.CodeConfig, cql.CodeAlreadyExists}, e.Code) {
			h.must(err)
		}
		if err == nil && !strings.HasPrefix(s, "INSERT") {
			h.t.Logf("%.150s", s)
		}
	}
}

// fill writes rows into all tables.
func (h history) fill(from, to int) {
	for _, table := range []string{"k1.a", "k1.b", "k2.a", "k2.b"} {
		for k := from; k < to; k++ {
			h.attempt(fmt.Sprintf("INSERT INTO %s (k, c, x, y) VALUES (%d, %d, %d, %d)", table, k, k%2, k%groups, (k+1)%groups))
		}
	}
}

func (h history) run(absence string, changes [2][]string) {
	h.attempt(changes[0]...)
	h.fill(0, 4)
	h.must(h.each(func(n *node) error { _, err := n.nodetool("flush"); return err }))
	h.fill(4, 6)
	h.compare("before the absence")
	h.toolOn(h.away, "disablegossip") // the other node then sees it down at once
	h.awaitDown(h.present, h.away)
	if absence == runsOn {
		h.away.pull()
	} else {
		h.away.kill()
	}
	var sawAll atomic.Bool
	h.away.setHook(func(op vfs.Op, name string) error {
		sawAll.CompareAndSwap(false, op == vfs.OpMkdir && strings.Contains(name, "/passing-"))
		return nil
	})
	h.attempt(changes[1]...)
	if absence != replays { // the log is compacted at each MiB
		for _, letter := range "abc" {
			h.attempt("ALTER TABLE k1.filler WITH comment = '" + strings.Repeat(string(letter), 400<<10) + "'")
			if letter == 'a' {
				h.attempt("CREATE TABLE k1.passing (k int PRIMARY KEY)", "DROP TABLE k1.passing")
			}
		}
		h.attempt("DROP TABLE k1.filler")
	}
	if absence == runsOn {
		h.away.run.Peers.Plug()
		h.toolOn(h.away, "enablegossip")
	}
	h.start()
	if h.compare("after the absence"); absence == restarts && sawAll.Load() {
		h.t.Error("the node has skipped no change")
	}
	h.t.Log("the node has seen a table that came and went:", sawAll.Load())
	h.fill(5, 8)
	h.toolOn(h.away, "flush")
	h.fill(8, 9)
	h.compare("after more writes")
	h.away.kill()
	h.start()
	h.compare("after a kill")
}

func (r *rig) toolOn(n *node, args ...string) string {
	r.t.Helper()
	out, err := n.nodetool(args...)
	r.must(err)
	return out
}

// awaitDown waits until a node sees another down.
func (r *rig) awaitDown(n, down *node) {
	r.await(down.String()+" is down", func() error {
		if status := r.toolOn(n, "status"); !strings.Contains(status, "\nDN  "+down.cfg.ListenAddress) {
			return errors.New(status)
		}
		return nil
	})
}

// compare waits until both nodes give the same answers.
func (h history) compare(when string) {
	h.t.Helper()
	h.await(when, func() error {
		want, err := answersOf(h.present)
		got, failed := answersOf(h.away)
		if err = errors.Join(err, failed); err != nil {
			return err
		}
		for statement, answer := range want {
			if got[statement] != answer {
				return fmt.Errorf("%s gives\n%.2000s\nand not\n%.2000s", statement, got[statement], answer)
			}
		}
		return nil
	})
}

// answersOf returns what a node has by itself: its schema, the rows of each table, view and index, and what its functions do.
func answersOf(n *node) (answers map[string]string, err error) {
	answers = map[string]string{}
	ask := func(format string, args ...any) [][][]byte {
		statement := fmt.Sprintf(format, args...)
		result, failed := n.query(cql.One, statement)
		var lines []string
		for _, row := range result.Rows {
			lines = append(lines, fmt.Sprintf("%q", row))
		}
		answers[statement], err = strings.Join(lines, "\n"), errors.Join(err, failed)
		return result.Rows
	}
	const ours = " WHERE keyspace_name IN ('k1', 'k2')"
	ask("DESCRIBE SCHEMA WITH INTERNALS")
	views := ask("SELECT keyspace_name, view_name FROM system_schema.views" + ours)
	if built := ask("SELECT keyspace_name, view_name FROM system.built_views" + ours); len(built) != len(views) {
		return nil, fmt.Errorf("%s has built %q of %q", n, built, views)
	}
	for _, t := range slices.Concat(views, ask("SELECT keyspace_name, table_name FROM system_schema.tables"+ours)) {
		ask("SELECT JSON * FROM %s.%s", t[0], t[1])
	}
	for _, x := range ask("SELECT keyspace_name, table_name, options['target'] FROM system_schema.indexes" + ours) {
		for value := range groups {
			ask("SELECT JSON * FROM %s.%s WHERE %s = %d", x[0], x[1], x[2], value)
		}
	}
	for _, g := range ask("SELECT keyspace_name FROM system_schema.aggregates" + ours) {
		ask("SELECT %s.g(1) FROM system.local", g[0])
	}
	return answers, err
}
