package sweep

import (
	"cmp"
	"errors"
	"fmt"
	"go/ast"
	goparser "go/parser"
	gotoken "go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/parser"
)

// work is something whose cost TestCostsOfLargeTables measures: a statement, a command of nodetool, and then a function.
// Each may be missing.
type work struct {
	rule rule
	// In the statement, # stands for a key that changes with each run.
	statement, command string
	then               func(*gauge)
	// before prepares the work, and is not measured.
	before func(*gauge)
	// once says that the work cannot be repeated.
	once bool
	// besides is a bounded cost that the small table is too small to show.
	besides cost
	// covers lists the kinds of background work that this measures, as kindsOfWork names them.
	covers string
}

func (w *work) String() string { return cmp.Or(w.statement, w.command, w.covers) }

func writeRow(g *gauge) { g.run("UPDATE k.t SET b = -1 WHERE k = 99 AND c = 0") }

// answers returns a function that waits until a statement succeeds.
func answers(statement string) func(*gauge) {
	return func(g *gauge) {
		g.await(statement, func() error {
			_, err := g.nodes[0].query(cql.One, statement)
			return err
		})
	}
}

// indexed returns a function that waits until an index is built.
func indexed(name string) func(*gauge) {
	return func(g *gauge) {
		harness.Await(g.t, name+" is built", func() bool {
			r, err := g.nodes[0].query(cql.One, `SELECT * FROM system."IndexInfo" WHERE table_name = 'k' AND index_name = '`+name+"'")
			return err == nil && len(r.Rows) > 0 && !strings.Contains(g.tool("compactionstats"), "index build")
		})
	}
}

// roundsOfChanges waits until the schedule has compared only the changes of so many more ranges of k.t.
func roundsOfChanges(g *gauge, ranges int) {
	const line = "tables_in_full=0"
	want := g.logged(line) + ranges
	harness.Await(g.t, "the schedule comes round", func() bool { return g.logged(line) >= want })
}

// pullFeed pulls the feed f up to a mark that is later than the call.
func pullFeed(g *gauge) {
	began, caughtUp := time.Now(), errors.New("caught up")
	err := admin.FollowFeed(g.t.Context(), "f", g.nodes[0].run.Node.Feeds.PullFeed, func(batch []operations.FeedMessage) error {
		if at, _ := batch[len(batch)-1].Resolved(); at.After(began) {
			return caughtUp
		}
		return nil
	})
	if !errors.Is(err, caughtUp) {
		g.must(err)
	}
}

// works lists the work in the order in which it is done. The second node joins near the end.
var works = []work{
	{statement: "SELECT * FROM k.t WHERE k = # AND c = 0"},
	{statement: "SELECT * FROM k.t WHERE k = 1000000#"},
	{statement: "SELECT * FROM k.t WHERE k = # AND c >= 0 ORDER BY c DESC LIMIT 3"},
	{statement: "SELECT * FROM k.t WHERE k IN (#, 51, 52, 53)"},
	{statement: "SELECT count(*) FROM k.t WHERE k = #"},
	{statement: "SELECT * FROM k.t LIMIT 10"},
	{statement: "SELECT DISTINCT k FROM k.t LIMIT 10"},
	{statement: "SELECT * FROM k.t WHERE token(k) >= token(#) LIMIT 3"},
	{statement: "SELECT k, max(a) FROM k.t GROUP BY k LIMIT 10"},
	{statement: "SELECT count(*) FROM k.t", rule: linear},
	{statement: "SELECT * FROM k.t WHERE b = # ALLOW FILTERING", rule: linear},
	{statement: "INSERT INTO k.t (k, c, a) VALUES (#, 1, -1)"},
	{statement: "INSERT INTO k.t (k, c) VALUES (#, 0) IF NOT EXISTS"},
	{statement: "UPDATE k.t SET b = -1 WHERE k = # AND c = 0 IF a = #"},
	{statement: "UPDATE k.t SET l[1] = 3 WHERE k = # AND c = 0"},
	{statement: "UPDATE k.c SET n = n + 1 WHERE k = #"},
	{statement: "DELETE FROM k.t WHERE k = # AND c > 0"},
	{statement: "BEGIN BATCH DELETE b FROM k.t WHERE k = # AND c = 0 DELETE b FROM k.t WHERE k = 50 AND c = 0 APPLY BATCH"},
	{statement: "USE k"},
	{statement: "DESCRIBE TABLE k.t"},
	{statement: "COMMENT ON TABLE k.t IS 'run #'", rule: listing},
	{statement: "ALTER TABLE k.t ADD added# int", rule: listing},
	{statement: "ALTER KEYSPACE k WITH durable_writes = true"},
	{statement: "CREATE TABLE k.like# LIKE k.t"},
	{statement: "CREATE TABLE k.other# (k int PRIMARY KEY)"},
	{statement: "CREATE KEYSPACE k# WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"},
	{statement: "DROP KEYSPACE k#"},
	{statement: "CREATE TYPE k.u# (a int)"},
	{statement: "ALTER TYPE k.u# ADD b int"},
	{statement: "DROP TYPE k.u#"},

	{command: "tablestats k", rule: listing},
	{command: "compactionstats", rule: listing},
	{command: "status", rule: listing, covers: "GossipLoad"},
	{command: "flush k t", before: writeRow, rule: listing, covers: "limits.runMaintenance flushqueue.go"},
	{
		covers: "Compact runCleaner", rule: listing, once: true,
		then: func(g *gauge) { // the flushes above have left five SSTables in one window
			g.tool("enableautocompaction k t")
			harness.Await(g.t, "the new SSTables are merged", func() bool { return g.removed.Load() >= 5 })
			g.tool("disableautocompaction k t")
		},
	},
	{command: "snapshot k", rule: eachSSTable, once: true},
	{command: "clearsnapshot --all", rule: eachSSTable, once: true, covers: "WatchSnapshots"},

	{statement: "CREATE INDEX classic ON k.t (a) USING 'legacy_local_table'", then: indexed("classic"), rule: linear, once: true, covers: "indexes.go schema.go"},
	{statement: "SELECT * FROM k.t WHERE a = #"},
	{command: "rebuild_index k t classic", rule: linear, once: true, covers: "compaction.go"}, // the background pruning of an index does the same work
	{statement: "DROP INDEX k.classic", rule: listing, once: true},
	{statement: "CREATE INDEX terms ON k.t (a) USING 'sai'", then: indexed("terms"), rule: linear, once: true, covers: "IndexBuild indexer.go"},
	{statement: "SELECT * FROM k.t WHERE a = #", rule: eachSSTable},
	{statement: "SELECT * FROM k.t WHERE a >= # LIMIT 5", rule: eachSSTable},
	{statement: "SELECT * FROM k.t WHERE k = # AND a = #"},
	{statement: "SELECT * FROM k.t WHERE a = # OR a = 77", rule: eachSSTable},
	{statement: "CREATE INDEX words ON k.t (w) USING 'fulltext_index'", then: indexed("words"), rule: linear, once: true},
	{statement: "SELECT k FROM k.t ORDER BY BM25(w, '# 77') LIMIT 3", rule: eachSSTable},
	{statement: "DROP INDEX k.words", rule: linear, once: true},
	{statement: "CREATE INDEX vectors ON k.t (e) USING 'sai'", then: indexed("vectors"), rule: linear, once: true},
	{statement: "SELECT k FROM k.t ORDER BY e ANN OF [#, 1] LIMIT 3", rule: eachSSTable, besides: cost{200, 1 << 20, 1500, 1 << 20}}, // the beam in a graph
	{statement: "DROP INDEX k.vectors", rule: linear, once: true},
	{statement: "DROP INDEX k.terms", rule: linear, once: true}, // the index files may still be rewritten for the drop before
	{
		statement: "CREATE MATERIALIZED VIEW k.v AS SELECT k, c, a FROM k.t WHERE k IS NOT NULL AND c IS NOT NULL AND a IS NOT NULL PRIMARY KEY (a, k, c)",
		then: func(g *gauge) {
			g.await("the view is built", func() error {
				_, err := g.nodes[0].nodetool("viewbuildstatus", "k", "v")
				return err
			})
		},
		rule: linear, once: true, covers: "viewbuilder.go",
	},
	{statement: "UPDATE k.t SET a = 100000# WHERE k = # AND c = 0"},
	{command: "checkviews k v", rule: linear, covers: "session.go Run"},
	{statement: "ALTER MATERIALIZED VIEW k.v WITH comment = 'run #'", rule: listing},
	{statement: "DROP MATERIALIZED VIEW k.v", rule: linear, once: true},

	{statement: "CREATE CHANGEFEED f FOR k.t WITH expiry = false", then: pullFeed, once: true, covers: "feeds.go"},
	{statement: "UPDATE k.t SET b = -2 WHERE k = 7 AND c = 0", then: pullFeed, once: true},
	{statement: "DELETE FROM k.t WHERE k = 98", then: pullFeed, once: true},
	{statement: "ALTER CHANGEFEED f RESCAN", then: pullFeed, rule: linear, once: true},
	{statement: "DROP CHANGEFEED f", once: true},
	{statement: "CREATE CHANGEFEED f FOR k.t", then: pullFeed, rule: linear, once: true}, // it looks for the rows that will expire
	{statement: "DROP CHANGEFEED f", once: true},

	{command: "verify -f k t", rule: linear, once: true, covers: "Verify"},
	{command: "scrub --no-snapshot k t", rule: linear, once: true, covers: "Scrub"},
	{command: "upgradesstables k t", rule: listing, once: true},
	{command: "upgradesstables -a k t", rule: linear, once: true, covers: "Upgrade"},
	{command: "garbagecollect k t", rule: linear, once: true, covers: "GarbageCollect"},
	{
		covers: "a start", rule: eachSSTable, once: true, before: func(g *gauge) { g.must(g.nodes[0].stop()) },
		then: func(g *gauge) { g.must(g.nodes[0].start()) },
	},
	{
		covers: "membership.go Cleanup", rule: linear, once: true,
		then: func(g *gauge) {
			g.start()
			g.tool("cleanup k")
		},
	},
	{
		statement: "ALTER KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}",
		command:   "repair --full k", rule: linear, once: true, // it waits for the move
	},
	{
		covers: "auto.go", rule: listing, once: true,
		before: func(g *gauge) {
			g.run("ALTER TABLE k.t WITH gc_grace_seconds = 6")
			roundsOfChanges(g, 8)
		},
		then: func(g *gauge) {
			writeRow(g)
			roundsOfChanges(g, 4)
		},
	},
	{
		command: "repair k t", rule: linear, once: true, covers: "repair.go Anticompaction",
		before: func(g *gauge) { g.run("ALTER TABLE k.t WITH gc_grace_seconds = 864000") },
	},
	{command: "repair k t", rule: listing, once: true},
	{
		statement: "ALTER KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}", command: "cleanup k",
		then: func(g *gauge) {
			_, err := g.nodes[1].nodetool("cleanup", "k")
			g.must(err)
		},
		rule: linear, once: true,
	},
	{command: "cleanup k", rule: listing, once: true},
	{statement: "ALTER TABLE k.t WITH transactional_mode = 'full'", then: answers("SELECT * FROM k.t WHERE k = 1"), rule: listing, once: true},
	{statement: "BEGIN TRANSACTION LET x = (SELECT * FROM k.t WHERE k = # AND c = 0); IF x IS NOT NULL THEN UPDATE k.t SET b = 1 WHERE k = # AND c = 0; END IF COMMIT TRANSACTION"},
	{command: "compact k t", rule: linear, once: true, covers: "Major"},
	{statement: "TRUNCATE k.c", rule: eachSSTable, once: true},
	{statement: "DROP TABLE k.t", rule: eachSSTable, once: true, covers: "drops.go"},
}

// unmeasured says of each other kind of work why it needs no place in works.
var unmeasured = map[string]string{
	"Other": "it is refused",
	"CreateFunction CreateAggregate DropFunction":          "they change the schema of no table",
	"Role Member Grant ListRoles ListPermissions Identity": "they touch only the roles; TestManyRoles measures them",
	"Level ListLevels":                     "they touch only the roles and the service levels",
	"Tombstones":                           "it runs as Compact does; TestChoicesScale in storage/compaction measures its choice",
	"Relevel":                              "only the offline tools do it",
	"publishChanges archiver.Run start.go": "they follow the commit log",
	"health.go":                            "it follows the number of nodes",
	"ViewBuild":                            "it runs only for a view that differs, and is made of a repair and of the build of a view",
	"viewsteps.go":                         "it repeats one write; BenchmarkViewGrowth in storage measures that",
	"ExpireRestores":                       "it lists one folder of each table, and the files that restores have left there",
	"node_replica.go":                      "it waits for one timer",
	"saver.Run":                            "it follows the size of the caches",
	"joint.go widenWhenPossible ExplainChange": "they read only the metadata and the list of recent statements",
	"compatibility.go leaveWhenRemoved RenewHeartbeat LogWaits WarnWhileUnreached node_peers.go node_engine.go node_parts.go": "they read no table",
	"transactions.go tick keepPaxosSmall ballots.RecoverPromises":                                                             "they read only the state of transactions and of Paxos",
	"refill.go FinishFollowUps": "they run after a loss, an import or a move, and are made of Scrub, Cleanup and repair",
	"SettleDebts":               "it runs after a hand-over without a copy, and is made of repair and Cleanup",
	"encryption.go":             "a new key changes every file, so its work must follow the size of the node; each SSTable is rewritten as by Upgrade",
}

// partOfNode matches the field by which a Node reaches a method of one of its parts.
var partOfNode = regexp.MustCompile(`^[A-Z]\w*\.`)

// kindsOfWork reads the source for all kinds of statements, of compaction tasks, and of goroutines that a node keeps. It names
// a goroutine by its method, or by its file if it is a function literal. The result maps each name to its position.
func kindsOfWork(t *testing.T) map[string]string {
	found, files := map[string]string{}, gotoken.NewFileSet()
	note := func(name string, n ast.Node) { found[name] = files.Position(n.Pos()).String() }
	visit := func(name string, n ast.Node) {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Name.Name == "statement" && n.Recv != nil && strings.Contains(name, "/parser/ast/") {
				note(strings.TrimPrefix(types.ExprString(n.Recv.List[0].Type), "*"), n)
			}
		case *ast.GenDecl:
			if n.Tok != gotoken.CONST || !strings.Contains(name, "/storage/compaction/") || len(n.Specs) == 0 {
				return
			}
			if typ := n.Specs[0].(*ast.ValueSpec).Type; typ != nil && types.ExprString(typ) == "Kind" {
				for _, s := range n.Specs {
					note(s.(*ast.ValueSpec).Names[0].Name, s)
				}
			}
		case *ast.CallExpr:
			if callee := strings.ToLower(types.ExprString(n.Fun)); !strings.HasSuffix(callee, ".bg.go") && !strings.HasSuffix(callee, ".life.go") {
				return
			}
			if _, method, ok := strings.Cut(types.ExprString(n.Args[0]), "."); ok && !strings.Contains(method, " ") && method != "run" {
				note(partOfNode.ReplaceAllString(method, ""), n)
			} else {
				note(filepath.Base(name), n)
			}
		}
	}
	for _, dir := range []string{"parser/ast", "storage", "cluster"} {
		err := filepath.WalkDir("../../../"+dir, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
				return err
			}
			f, err := goparser.ParseFile(files, name, nil, goparser.SkipObjectResolution)
			if err == nil {
				for n := range ast.Preorder(f) {
					visit(filepath.ToSlash(name), n)
				}
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	return found
}

// TestEachKindOfWorkIsMeasured keeps a new kind of statement or of background work from being left out of works.
func TestEachKindOfWorkIsMeasured(t *testing.T) {
	known := map[string]bool{}
	for names := range unmeasured {
		for name := range strings.FieldsSeq(names) {
			known[name] = true
		}
	}
	for _, w := range works {
		for name := range strings.FieldsSeq(w.covers) {
			known[name] = true
		}
		if w.statement != "" {
			s, err := parser.ParseIn(cql.Dialect6, strings.ReplaceAll(w.statement, "#", "1"))
			if err != nil {
				t.Fatal(w.statement, err)
			}
			known[strings.TrimPrefix(fmt.Sprintf("%T", s.Statement), "*ast.")] = true
		}
	}
	kinds := kindsOfWork(t)
	for _, name := range []string{"Select", "Cleanup", "runCleaner"} {
		if kinds[name] == "" {
			t.Errorf("%s is not found in the source, so new kinds would not be either", name)
		}
	}
	for name, position := range kinds {
		if !known[name] {
			t.Errorf("%s: %s is not measured: add it to works, or say in unmeasured why its cost cannot grow with a table", position, name)
		}
	}
}
