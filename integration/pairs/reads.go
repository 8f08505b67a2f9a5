package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// readSchema makes the table that the pairs of selectors, functions and restrictions read. Its cells have different write times and TTLs,
// and it has empty rows, a partition with only a static row, and tombstones.
var readSchema = []string{
	createType,
	"CREATE TABLE t (k int, c int, d int, v int, x text, b bigint, r double, at timestamp, s int STATIC, " + collections +
		", f frozen<map<int, int>>, mm map<int, frozen<map<int, int>>>, mu map<int, frozen<two>>, PRIMARY KEY (k, c, d)) " +
		"WITH CLUSTERING ORDER BY (c ASC, d DESC)",
	present + "INSERT INTO t (k, c, d, v, x, b, r, at, s, l, e, m, u, f, mm, mu) VALUES (1, 1, 1, 3, 'a', -4, 2.5, '2020-02-03 04:05:06+0000', 1, " +
		"[3, 1], {1, 3}, {1: 2, 3: 4}, {a: 1}, {1: 2, 3: 4}, {1: {7: 1}}, {1: {b: 2}}) USING TIMESTAMP 10",
	present + "UPDATE t USING TIMESTAMP 20 AND TTL 200 SET l = l + [2], e = e + {2}, m[2] = 1, u.b = 2, mm[2] = {1: 3, 2: 4}, mu[2] = {a: 1} " +
		"WHERE k = 1 AND c = 1 AND d = 1",
	present + "UPDATE t USING TIMESTAMP 30 AND TTL 300 SET m[4] = 2, v = 2 WHERE k = 1 AND c = 1 AND d IN (1, 2)",
	present + "INSERT INTO t (k, c, d) VALUES (1, 2, 1) USING TIMESTAMP 40",
	present + "INSERT INTO t (k, c, d, v, x, l, e, m, f) VALUES (1, 2, 2, 1, '', [1], {2}, {2: 2}, {}) USING TIMESTAMP 50",
	present + "INSERT INTO t (k, c, d, v) VALUES (1, 3, 1, 2) USING TIMESTAMP 50",
	present + "DELETE FROM t USING TIMESTAMP 60 WHERE k = 1 AND c > 2",
	present + "DELETE m[3] FROM t USING TIMESTAMP 60 WHERE k = 1 AND c = 1 AND d = 1",
	present + "INSERT INTO t (k, s) VALUES (2, 1) USING TIMESTAMP 70",
	present + "INSERT INTO t (k, c, d, v, x, e, m) VALUES (3, 1, 2, 2, 'b', {1}, {1: 2}) USING TIMESTAMP 80",
	present + "INSERT INTO t (k, c, d, v, x, s) VALUES (3, 2, 1, 3, 'a', 2) USING TIMESTAMP 80",
}

// The selectors of the pairs. Only those of the first list also serve as arguments of functions.
var (
	selectors = []string{
		"k", "c", "d", "v", "x", "b", "r", "at", "s", "l", "e", "m", "u", "f", "token(k)", "v + c", "-v", "(v, x)", "[c, d]", "CAST(v AS text)",
		"m[1]", "m[3]", "m[2..]", "m[..2]", "e[2]", "e[2..3]", "u.a", "u.b", "f[1]", "f[2..]", "mm[2]", "mm[2][1]", "mu[2].a", "m[1..3][2..]",
		"writetime(v)", "ttl(v)", "writetime(s)", "writetime(l)", "writetime(m)", "ttl(m)", "maxwritetime(m)", "writetime(u)", "ttl(f)",
	}
	timesOfParts = []string{
		"writetime(m[2])", "ttl(m[2..])", "maxwritetime(m[..2])", "writetime(u.b)", "writetime(f[1])", "writetime(f[4..])",
		"writetime(mm[2][1])", "ttl(mm[2][2..])", "writetime(mm[1][1])", "writetime(mu[2].a)", "writetime(mu[1].a)",
		"writetime(m[1..3][2..])", "ttl(m[2..][4])", "writetime(f[1..][3])",
	}
	aggregates = []string{"count(*)", "count(v)", "max(v)", "min(x)", "sum(v)", "avg(r)", "max(writetime(v))", "max(m[1])"}
)

// functions lists expressions of one argument.
var functions = []string{
	"abs(%s)", "round(%s)", "-(%s)", "%s * 2", "1 - %s", "%s / 2", "%s %% 2", "to_json(%s)", "count(%s)", "min(%s)", "sum(%s)", "avg(%s)",
	"CAST(%s AS bigint)", "CAST(%s AS double)", "CAST(%s AS decimal)", "CAST(%s AS text)", "int_as_blob(%s)", "to_date(%s)", "to_unix_timestamp(%s)",
	"collection_count(%s)", "collection_max(%s)", "collection_sum(%s)", "map_keys(%s)", "map_values(%s)", "mask_null(%s)", "mask_default(%s)",
}

// arguments lists what the inner one of two functions gets.
var arguments = []string{"v", "b", "r", "x", "at", "l", "m"}

var restrictions = []string{
	"k = 1", "k = 2", "k IN (1, 3)", "k IN ()", "k > 1", "token(k) > token(1)", "token(k) <= token(2)",
	"c = 1", "c IN (2, 1)", "c > 1", "c <= 1", "c >= 3", "d = 1", "d IN (1, 2)", "d > 1", "d <= 1",
	"(c, d) = (1, 2)", "(c, d) > (1, 1)", "(c, d) <= (2, 1)", "(c) >= (2)", "(c, d) IN ((1, 1), (2, 2))", "(d) < (2)",
	"v = 2", "v > 1", "v <= 2", "v IN (1, 3)", "x = 'a'", "x = ''", "x > 'a'", "s = 1", "s > 1",
	"l CONTAINS 1", "e CONTAINS 1", "e CONTAINS 2", "m CONTAINS 2", "m CONTAINS KEY 1", "m[1] = 2", "f = {}",
}

// endings follow the restrictions.
var endings = []string{"", "", "LIMIT 1", "LIMIT 2", "PER PARTITION LIMIT 1", "GROUP BY k, c"}

// indexes lists the columns that get an index, in the tables that have any.
var indexes = []string{"v", "x", "d", "e", "KEYS(m)", "ENTRIES(m)"}

// readScripts returns the pairs of selectors, of functions and of restrictions.
func readScripts(random *rand.Rand) []*script {
	all := slices.Concat(selectors, timesOfParts, aggregates)
	scripts := split("selectors", readSchema, reads(all, all, func(a, b string) string {
		return fmt.Sprintf("SELECT %s, %s FROM t %s", a, b, pick(random, []string{"", "WHERE k = 1", "WHERE k IN (1, 2) GROUP BY k, c"}))
	}))
	var calls []string
	for _, f := range functions {
		for _, argument := range arguments {
			calls = append(calls, fmt.Sprintf(f, argument))
		}
	}
	scripts = append(scripts, split("functions", readSchema, reads(functions, slices.Concat(calls, selectors), func(f, argument string) string {
		return "SELECT " + fmt.Sprintf(f, argument) + " FROM t WHERE k = 1"
	}))...)
	for _, using := range []string{"", "legacy_local_table", "sai"} {
		name, _, _ := strings.Cut("restrictions_"+using, "_local")
		scripts = append(scripts, split(strings.TrimSuffix(name, "_"), indexedBy(using), restrictionPairs(random))...)
	}
	return scripts
}

// indexedBy returns readSchema with indexes of the given class, or without any if the class is empty.
func indexedBy(class string) []string {
	if class == "" {
		return readSchema
	}
	schema := slices.Clone(readSchema[:2])
	for i, column := range indexes {
		schema = append(schema, fmt.Sprintf("CREATE INDEX i%d ON t (%s) USING '%s'", i, column, class))
	}
	return slices.Concat(schema, []string{awaitIndexes}, readSchema[2:])
}

// restrictionPairs returns each pair of restrictions as it is, and with a drawn ending and ALLOW FILTERING.
func restrictionPairs(random *rand.Rand) []trial {
	with := func(ending func() string) []trial {
		return reads(restrictions, restrictions, func(a, b string) string {
			return "SELECT k, c, d, v, s FROM t WHERE " + a + " AND " + b + ending()
		})
	}
	return slices.Concat(with(func() string { return "" }), with(func() string { return " " + pick(random, endings) + " ALLOW FILTERING" }))
}

// reads returns a trial with one SELECT for each element of the first list with each of the second.
func reads(first, second []string, statement func(a, b string) string) (trials []trial) {
	for _, a := range first {
		for _, b := range second {
			trials = append(trials, trial{reads: []string{present + statement(a, b)}})
		}
	}
	return trials
}
