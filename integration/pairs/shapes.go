package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// shape is a shape of the table t.
type shape struct {
	name   string
	schema []string
	// key selects a partition, and targets has the further restrictions of each target that the table offers.
	key     string
	targets map[target]string
	// columns lists the columns outside of the primary key. Those that begin with s are static.
	columns string
	// searches are further reads, through a view or an index.
	searches []string
}

const (
	createType  = "CREATE TYPE two (a int, b int)"
	collections = "l list<int>, e set<int>, m map<int, int>, u two"
)

var (
	noClustering  = map[target]string{firstRow: ""}
	oneClustering = map[target]string{
		firstRow: "c = 1", secondRow: "c = 2", missingRow: "c = 3", bothRows: "c IN (1, 2)",
		fromFirst: "c >= 1", afterFirst: "c > 1", aroundFirst: "c > 0 AND c <= 1", partition: "",
	}
	twoClusterings = map[target]string{
		firstRow: "c = 1 AND d = 1", secondRow: "c = 1 AND d = 2", missingRow: "c = 2 AND d = 1", bothRows: "c = 1 AND d IN (1, 2)",
		fromFirst: "(c, d) >= (1, 1)", afterFirst: "(c, d) > (1, 1)", aroundFirst: "c = 1 AND d > 0 AND d < 2", prefix: "c = 1", partition: "",
	}
)

var shapes = []*shape{
	{
		name: "clustered", key: "k = $k", targets: oneClustering, columns: "v w l e m u s sl",
		schema: []string{createType,
			"CREATE TABLE t (k int, c int, v int, w int, " + collections + ", s int STATIC, sl list<int> STATIC, PRIMARY KEY (k, c))"},
	},
	{
		name: "simple", key: "k = $k", targets: noClustering, columns: "v w l e m u",
		schema: []string{createType, "CREATE TABLE t (k int PRIMARY KEY, v int, w int, " + collections + ")"},
	},
	{
		name: "descending", key: "k = $k AND j = 0", targets: twoClusterings, columns: "v w s",
		schema: []string{"CREATE TABLE t (k int, j int, c int, d int, v int, w int, s int STATIC, PRIMARY KEY ((k, j), c, d)) " +
			"WITH CLUSTERING ORDER BY (c ASC, d DESC) AND default_time_to_live = 200"},
		searches: []string{"SELECT * FROM t WHERE k = $k AND j = 0 ORDER BY c DESC"},
	},
	{
		name: "indexed", key: "k = $k", targets: oneClustering, columns: "v w e",
		schema: []string{"CREATE TABLE t (k int, c int, v int, w int, e set<int>, PRIMARY KEY (k, c))",
			"CREATE INDEX ON t (v) USING 'sai'", "CREATE INDEX ON t (e)", "CREATE INDEX ON t (w)", awaitIndexes},
		searches: []string{"SELECT * FROM t WHERE k = $k AND v > 4", "SELECT * FROM t WHERE k = $k AND e CONTAINS 5",
			"SELECT * FROM t WHERE k = $k AND w = 5"},
	},
	{
		name: "viewed", key: "k = $k", targets: oneClustering, columns: "v w m",
		schema: []string{"CREATE TABLE t (k int, c int, v int, w int, m map<int, int>, PRIMARY KEY (k, c))",
			"CREATE MATERIALIZED VIEW by_v AS SELECT * FROM t WHERE k IS NOT NULL AND c IS NOT NULL AND v IS NOT NULL PRIMARY KEY (k, v, c)",
			"CREATE MATERIALIZED VIEW by_c AS SELECT * FROM t WHERE k IS NOT NULL AND c IS NOT NULL PRIMARY KEY (k, c)"},
		searches: []string{"SELECT * FROM by_v WHERE k = $k", "SELECT * FROM by_c WHERE k = $k"},
	},
	{
		name: "dense", key: "k = $k", targets: oneClustering, columns: "v",
		schema: []string{"CREATE TABLE t (k int, c int, v int, PRIMARY KEY (k, c)) WITH COMPACT STORAGE"},
	},
	{
		name: "compact", key: "k = $k", targets: noClustering, columns: "v w",
		schema: []string{"CREATE TABLE t (k int PRIMARY KEY, v int, w int) WITH COMPACT STORAGE"},
	},
	{
		name: "counters", key: "k = $k", targets: oneClustering, columns: "n sn",
		schema: []string{"CREATE TABLE t (k int, c int, n counter, sn counter STATIC, PRIMARY KEY (k, c))"},
	},
}

// awaitIndexes is a step that gives Cassandra the time to build the indexes of an empty table.
const awaitIndexes = "-- wait 3000\nSELECT * FROM t"

func (s *shape) has(column string) bool { return slices.Contains(strings.Fields(s.columns), column) }

func (s *shape) counts() bool { return s.has("n") }

// where returns the restrictions that select a target.
func (s *shape) where(t target) string {
	return strings.TrimSuffix(s.key+" AND "+s.targets[t], " AND ")
}

// kinds returns the kinds of write that fit the shape.
func (s *shape) kinds() []kind {
	return slices.DeleteFunc(slices.Clone(kinds), func(k kind) bool {
		_, offered := s.targets[k.target]
		lacksColumn := slices.ContainsFunc(strings.Fields(k.columns), func(c string) bool { return !s.has(c) })
		// Counters cannot be inserted, and a row of a dense table cannot be inserted without its value.
		refused := k.verb == insert && (s.counts() || (s.name == "dense" && k.columns == ""))
		return !offered || lacksColumn || refused
	})
}

// pairs returns a trial for each ordered pair of kinds, in each manner.
func (s *shape) pairs(random *rand.Rand) (trials []trial) {
	kinds := s.kinds()
	for _, a := range kinds {
		for _, b := range kinds {
			for _, m := range s.manners() {
				trials = append(trials, s.trial(random, m, a, b))
			}
		}
	}
	return trials
}

// triples returns n trials of three drawn kinds, each in a drawn manner.
func (s *shape) triples(random *rand.Rand, n int) (trials []trial) {
	kinds := s.kinds()
	for range n {
		trials = append(trials, s.trial(random, pick(random, s.manners()), pick(random, kinds), pick(random, kinds), pick(random, kinds)))
	}
	return trials
}

func pick[T any](random *rand.Rand, list []T) T { return list[random.IntN(len(list))] }

// All requests name the present time, so that TTLs do not depend on how long a script takes. That time lies in the future, so that no
// compaction purges anything. By the later time, the TTLs of 100 have ended, and the longer ones have not.
const (
	present = "-- now 2100000000\n"
	later   = "-- now 2100000150\n"
)

// trial seeds a partition, and then makes writes of the given kinds in the given manner.
func (s *shape) trial(random *rand.Rand, m manner, kinds ...kind) trial {
	writes := make([]write, len(kinds))
	for i, k := range kinds {
		writes[i] = write{k, s, 4 + random.IntN(3)}
	}
	t := trial{flushed: random.IntN(2) == 0}
	full := slices.ContainsFunc(kinds, kind.readsList) || random.IntN(2) == 0
	for _, step := range append([]string{s.seed(random, full)}, m(random, writes)...) {
		t.writes = append(t.writes, present+step)
	}
	selects := append([]string{s.selectAll()}, s.searches...)
	for _, read := range selects {
		t.reads = append(t.reads, present+read)
	}
	if slices.ContainsFunc(kinds, func(k kind) bool { return k.ttl != 0 }) {
		t.reads = append(t.reads, later+strings.Replace(selects[0], s.times(), "", 1))
	}
	return t
}

// seedValues has the value of each column in a seeded row.
var seedValues = map[string]string{
	"v": "1", "w": "9", "l": "[1, 9]", "e": "{1, 9}", "m": "{1: 1, 9: 9}", "u": "{a: 1, b: 9}", "s": "1", "sl": "[1, 9]", "n": "n + 1", "sn": "sn + 1",
}

// seed returns a step that fills a partition with the timestamp seedTime. The first row gets all columns if "full" is true, and otherwise
// only one. It has no row marker, so that it shows the markers of later writes.
func (s *shape) seed(random *rand.Rand, full bool) string {
	columns := strings.Fields(s.columns)
	if !full {
		columns = columns[:1]
	}
	var assignments []string
	for _, c := range columns {
		assignments = append(assignments, c+" = "+seedValues[c])
	}
	statements := []string{write{kind: kind{verb: update, text: strings.Join(assignments, ", ")}, shape: s}.statement(0, "")}
	if _, offered := s.targets[secondRow]; offered {
		second := write{kind{verb: insert, target: secondRow, columns: "v", text: "#"}, s, 4 + random.IntN(3)}
		if s.counts() {
			second.kind = kind{verb: update, target: secondRow, text: "n = n + #"}
		}
		statements = append(statements, second.statement(0, ""))
	}
	if s.counts() { // the increments of a counter take the server's time
		return s.batch(statements)
	}
	return at(seedTime) + s.batch(statements)
}

func (s *shape) batch(statements []string) string {
	begin := "BEGIN BATCH "
	if s.counts() {
		begin = "BEGIN COUNTER BATCH "
	}
	return begin + strings.Join(statements, "; ") + "; APPLY BATCH"
}

// selectAll returns the SELECT of a partition's values, write times and TTLs.
func (s *shape) selectAll() string {
	var columns []string
	for equation := range strings.SplitSeq(s.where(firstRow), " AND ") {
		columns = append(columns, strings.Fields(equation)[0])
	}
	columns = append(columns, strings.Fields(s.columns)...)
	return "SELECT " + strings.Join(columns, ", ") + s.times() + " FROM t WHERE " + s.key
}

// times returns the selectors of all write times and TTLs, each after a comma.
func (s *shape) times() (selectors string) {
	if s.counts() {
		return ""
	}
	for c := range strings.FieldsSeq(s.columns) {
		selectors += fmt.Sprintf(", writetime(%s), ttl(%[1]s)", c)
	}
	return selectors
}
