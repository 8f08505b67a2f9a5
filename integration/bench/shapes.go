package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	gocql "github.com/apache/cassandra-gocql-driver/v2"
)

// shapes lists what make bench-shapes measures.
var shapes = []shape{
	{name: "write", size: 10_000, prepare: writeRow},
	{name: "read", size: 10_000, prepare: readRow},
	{name: "tls", size: 10_000, prepare: func(s *subject) operation {
		s.reconnect(func(c *gocql.ClusterConfig) { c.SslOpts = &gocql.SslOptions{Config: s.trusted} })
		return readRow(s)
	}},
	{name: "counter", size: 10_000, prepare: func(s *subject) operation {
		s.create("CREATE TABLE @.t (k int PRIMARY KEY, n counter)")
		return s.asks(0, "UPDATE @.t SET n = n + 1 WHERE k = ?", s.anyKey)
	}},
	{name: "conditional", size: 10_000, prepare: func(s *subject) operation {
		s.keyed()
		return s.asks(1, "UPDATE @.t SET v = ? WHERE k = ? IF EXISTS", func(i int) []any { return []any{small, i % s.n} })
	}},
	{name: "view", size: 5_000, prepare: func(s *subject) operation {
		s.create(withTags)
		s.create("CREATE MATERIALIZED VIEW @.by_tag AS SELECT * FROM @.t WHERE tag IS NOT NULL AND k IS NOT NULL PRIMARY KEY (tag, k)")
		return s.asks(0, insertTagged, func(i int) []any { return []any{i % s.n, rand.IntN(100), small} })
	}},
	{name: "sai-write", size: 9_000, prepare: func(s *subject) operation {
		s.indexed("sai")
		return s.asks(0, insertTagged, func(i int) []any { return []any{i % s.n, rand.IntN(s.n / tagged), small} })
	}},
	{name: "sai-search", size: 9_000, prepare: func(s *subject) operation { return search(s, "sai") }},
	{name: "classic-index-search", size: 9_000, prepare: func(s *subject) operation { return search(s, "legacy_local_table") }},
	{name: "user-function", size: 10_000, prepare: func(s *subject) operation {
		s.keyed()
		s.create("CREATE FUNCTION @.twice(a int) CALLED ON NULL INPUT RETURNS int LANGUAGE java AS 'return a * 2;'")
		s.flush()
		return s.asks(1, "SELECT @.twice(k), v FROM @.t WHERE k = ?", s.anyKey)
	}},
	{name: "ttl-twcs", size: 10_000, prepare: func(s *subject) operation {
		s.create("CREATE TABLE @.t (k int, c int, v blob, PRIMARY KEY (k, c)) WITH CLUSTERING ORDER BY (c DESC) AND default_time_to_live = 3600 " +
			"AND compaction = {'class': 'TimeWindowCompactionStrategy', 'compaction_window_unit': 'MINUTES', 'compaction_window_size': 1}")
		return s.asks(0, insertClustered, func(i int) []any { return []any{i / s.n, i, small} })
	}},
	{name: "json-write", size: 10_000, prepare: func(s *subject) operation {
		s.create(documents)
		return s.asks(0, "INSERT INTO @.t JSON ?", func(int) []any { return document(rand.IntN(s.n)) })
	}},
	{name: "json-read", size: 10_000, prepare: func(s *subject) operation {
		s.create(documents)
		s.load(s.n, "INSERT INTO @.t JSON ?", document)
		return s.asks(1, "SELECT JSON * FROM @.t WHERE k = ?", s.anyKey)
	}},
	{name: "batch", size: 20, own: true, prepare: func(s *subject) operation { return batch(s, gocql.UnloggedBatch, 0) }},
	{name: "logged-batch", size: 10, own: true, prepare: func(s *subject) operation { return batch(s, gocql.LoggedBatch, 1) }},
	{name: "conditional-batch", size: 50, own: true, workers: 1, prepare: func(s *subject) operation {
		s.partition(s.n, 1)
		text := s.text("UPDATE @.t SET v = ? WHERE k = 0 AND c = ? IF EXISTS")
		return func(int) error {
			b := s.via.Batch(gocql.UnloggedBatch)
			for j := range s.n {
				b.Query(text, small, j)
			}
			return b.Exec()
		}
	}},
	{name: "in-keys", size: 20, own: true, prepare: func(s *subject) operation {
		s.create(keyed)
		s.load(10_000, insertKeyed, func(i int) []any { return []any{i, small} })
		return s.asks(s.n, "SELECT * FROM @.t WHERE k IN ?", func(int) []any { return []any{series(rand.IntN(5_000), s.n, 7)} })
	}},
	{name: "in-rows", size: 20, own: true, prepare: func(s *subject) operation {
		s.partition(10_000, 1)
		s.flush()
		return s.asks(s.n, "SELECT * FROM @.t WHERE k = 0 AND c IN ?", func(int) []any { return []any{series(rand.IntN(5_000), s.n, 7)} })
	}},
	{name: "in-filter", size: 200, own: true, prepare: func(s *subject) operation {
		s.create("CREATE TABLE @.t (k int, c int, v int, PRIMARY KEY (k, c))")
		s.load(s.n, "INSERT INTO @.t (k, c, v) VALUES (0, ?, ?)", func(i int) []any { return []any{i, i} })
		return s.asks(s.n/2, "SELECT * FROM @.t WHERE k = 0 AND v IN ? ALLOW FILTERING", func(int) []any { return []any{series(0, s.n, 2)} })
	}},
	{name: "wide-write", size: 100, own: true, prepare: func(s *subject) operation {
		insert, values := s.wide()
		return s.asks(0, insert, values)
	}},
	{name: "wide-read", size: 100, own: true, prepare: func(s *subject) operation {
		insert, values := s.wide()
		s.load(wideRows, insert, values)
		return s.asks(1, "SELECT * FROM @.t WHERE k = ?", func(i int) []any { return []any{i % wideRows} })
	}},
	{name: "slice", size: 9_000, prepare: func(s *subject) operation {
		s.partition(s.n, 1)
		s.flush()
		return s.asks(20, "SELECT * FROM @.t WHERE k = 0 AND c >= ? LIMIT 20", func(int) []any { return []any{rand.IntN(s.n - 20)} })
	}},
	{name: "latest-reversed", size: 9_000, prepare: func(s *subject) operation {
		s.partition(s.n, 1)
		s.flush()
		return s.asks(20, "SELECT * FROM @.t WHERE k = 0 ORDER BY c DESC LIMIT 20", none)
	}},
	{name: "range-delete", size: 1_000, prepare: func(s *subject) operation {
		s.create(clustered)
		return s.asks(0, deleteRange, func(i int) []any { return []any{i / s.n, 4 * i, 4*i + 2} })
	}},
	{name: "among-ranges", size: 6_000, prepare: func(s *subject) operation {
		s.partition(s.n, 4)
		s.load(s.n, deleteRange, between)
		s.flush()
		return s.asks(1, "SELECT * FROM @.t WHERE k = 0 AND c = ?", func(int) []any { return []any{4 * rand.IntN(s.n)} })
	}},
	{name: "after-ranges", size: 6_000, prepare: func(s *subject) operation {
		s.partition(s.n, 4)
		s.flush()
		s.load(s.n, deleteRange, between)
		return s.asks(1, "SELECT * FROM @.t WHERE k = 0 AND c > ? LIMIT 1", func(int) []any { return []any{4 * rand.IntN(s.n-1)} })
	}},
	{name: "queue-head", size: 6_000, prepare: func(s *subject) operation {
		s.partition(s.n, 1)
		s.load(1, "DELETE FROM @.t WHERE k = 0 AND c < ?", func(int) []any { return []any{s.n - 10} })
		return s.asks(1, "SELECT * FROM @.t WHERE k = 0 LIMIT 1", none)
	}},
	{name: "list-append", size: 2_000, prepare: func(s *subject) operation {
		s.create("CREATE TABLE @.t (k int PRIMARY KEY, l list<int>)")
		return s.asks(0, "UPDATE @.t SET l = l + ? WHERE k = ?", func(i int) []any { return []any{[]int{i}, i / s.n} })
	}},
	{name: "map-put", size: 2_000, prepare: func(s *subject) operation {
		s.create(mapped)
		return s.asks(0, putEntry, func(i int) []any { return []any{nameOf(i), i, i / s.n} })
	}},
	{name: "map-entry", size: 8_000, prepare: mapEntry},
	{name: "map-entry-on-disk", size: 8_000, prepare: func(s *subject) operation {
		defer s.flush()
		return mapEntry(s)
	}},
	{name: "large-write", size: 256 << 10, own: true, workers: 8, prepare: func(s *subject) operation {
		s.create(keyed)
		v, rows := noise(s.n), (256<<20)/s.n // the table has as many bytes at both sizes
		values := func(i int) []any { return []any{i % rows, v} }
		s.load(5*rows, insertKeyed, values) // until the commit log and the heap have stopped growing
		return s.asks(0, insertKeyed, values)
	}},
	{name: "large-read", size: 256 << 10, own: true, workers: 8, prepare: func(s *subject) operation {
		const count = 50
		s.create(keyed)
		s.load(count, insertKeyed, func(i int) []any { return []any{i, noise(s.n)} })
		s.flush()
		return s.asks(1, "SELECT v FROM @.t WHERE k = ?", func(int) []any { return []any{rand.IntN(count)} })
	}},
	{name: "vector-literal", size: 384, own: true, prepare: vectorLiteral},
	{name: "create-table", size: 100, workers: 1, prepare: func(s *subject) operation {
		s.tables()
		return func(int) error { return s.define(s.text(keyed), s.text("DROP TABLE @.t")) }
	}},
	{name: "read-schema", size: 100, prepare: func(s *subject) operation {
		s.tables()
		return s.asks(2, "SELECT * FROM system_schema.columns WHERE keyspace_name = '@' AND table_name = ?", func(int) []any {
			return []any{fmt.Sprint("t", rand.IntN(s.n))}
		})
	}},
	{name: "describe", size: 100, prepare: func(s *subject) operation {
		s.tables()
		return func(int) error {
			return expect(1, s.via.Query(s.text(fmt.Sprint("DESCRIBE TABLE @.t", rand.IntN(s.n)))))
		}
	}},
	{name: "test-suite", size: 10, workers: 1, prepare: testSuite},
	{name: "test-suite-direct", size: 10, workers: 1, prepare: func(s *subject) operation {
		// By default gocql holds each request back for company. A lone one waits over a millisecond.
		s.reconnect(func(c *gocql.ClusterConfig) { c.WriteCoalesceWaitTime = 0 })
		return testSuite(s)
	}},
}

const (
	keyed           = "CREATE TABLE @.t (k int PRIMARY KEY, v blob)"
	insertKeyed     = "INSERT INTO @.t (k, v) VALUES (?, ?)"
	clustered       = "CREATE TABLE @.t (k int, c int, v blob, PRIMARY KEY (k, c))"
	insertClustered = "INSERT INTO @.t (k, c, v) VALUES (?, ?, ?)"
	deleteRange     = "DELETE FROM @.t WHERE k = ? AND c > ? AND c <= ?"
	mapped          = "CREATE TABLE @.t (k int PRIMARY KEY, m map<text, int>)"
	putEntry        = "UPDATE @.t SET m[?] = ? WHERE k = ?"
	documents       = "CREATE TABLE @.t (k int PRIMARY KEY, name text, price double, seen timestamp, tags set<text>)"
	withTags        = "CREATE TABLE @.t (k int PRIMARY KEY, tag int, v blob)"
	insertTagged    = "INSERT INTO @.t (k, tag, v) VALUES (?, ?, ?)"
	wideRows        = 200
	// tagged is the number of rows that have the same tag in an indexed table.
	tagged = 3
)

// small is the value of most rows.
var small = noise(100)

func none(int) []any { return nil }

func (s *subject) anyKey(int) []any { return []any{rand.IntN(s.n)} }

// between gives the values of a range deletion between two rows that are four apart.
func between(i int) []any { return []any{0, 4 * i, 4*i + 2} }

func document(i int) []any {
	return []any{fmt.Sprintf(`{"k": %d, "name": "item %s", "price": %d.25, "seen": "2026-01-02 03:04:05Z", "tags": ["a", "b", "c"]}`, i, nameOf(i), i)}
}

func series(first, count, step int) []int {
	list := make([]int, count)
	for i := range list {
		list[i] = first + i*step
	}
	return list
}

// keyed makes a table with a row for each key.
func (s *subject) keyed() {
	s.create(keyed)
	s.load(s.n, insertKeyed, func(i int) []any { return []any{i, small} })
}

// partition makes a table with one partition.
func (s *subject) partition(rows, step int) {
	s.create(clustered)
	s.load(rows, insertClustered, func(i int) []any { return []any{0, i * step, small} })
}

// indexed makes a table with an index of the given kind on its tags.
func (s *subject) indexed(kind string) {
	s.create(withTags)
	s.create("CREATE INDEX ON @.t (tag) USING '" + kind + "'")
	s.load(s.n, insertTagged, func(i int) []any { return []any{i, i / tagged, small} })
}

// wide makes a table with many columns, and returns how to write a row.
func (s *subject) wide() (insert string, values func(i int) []any) {
	names := make([]string, s.n)
	for i := range names {
		names[i] = fmt.Sprint("c", i)
	}
	s.create("CREATE TABLE @.t (k int PRIMARY KEY, " + strings.Join(names, " int, ") + " int)")
	return "INSERT INTO @.t (k, " + strings.Join(names, ", ") + ") VALUES (?" + strings.Repeat(", ?", s.n) + ")", func(i int) []any {
		row := make([]any, 1+s.n)
		for j := range row {
			row[j] = i % wideRows
		}
		return row
	}
}

// tables makes the tables t0, t1 and so on.
func (s *subject) tables() {
	for i := range s.n {
		s.create(fmt.Sprint("CREATE TABLE @.t", i, " (k int PRIMARY KEY, v blob)"))
	}
}

func writeRow(s *subject) operation {
	s.keyed()
	return s.asks(0, insertKeyed, func(int) []any { return []any{rand.IntN(s.n), small} })
}

func readRow(s *subject) operation {
	s.keyed()
	s.flush()
	return s.asks(1, "SELECT * FROM @.t WHERE k = ?", s.anyKey)
}

func search(s *subject, kind string) operation {
	s.indexed(kind)
	s.flush()
	return s.asks(tagged, "SELECT * FROM @.t WHERE tag = ?", func(int) []any { return []any{rand.IntN(s.n / tagged)} })
}

// batch writes rows whose partition keys are step apart.
func batch(s *subject, kind gocql.BatchType, step int) operation {
	s.create(clustered)
	text := s.text(insertClustered)
	return func(i int) error {
		b := s.via.Batch(kind)
		for j := range s.n {
			b.Query(text, i%500+j*step, j, small)
		}
		return b.Exec()
	}
}

func mapEntry(s *subject) operation {
	s.create(mapped)
	s.load(s.n, putEntry, func(i int) []any { return []any{nameOf(i), i, 0} })
	text := s.text("SELECT m[?] FROM @.t WHERE k = 0")
	return func(int) error {
		want, got := rand.IntN(s.n), -1
		if err := s.via.Query(text, nameOf(want)).Scan(&got); err != nil || got != want {
			return fmt.Errorf("entry %d is %d: %w", want, got, err)
		}
		return nil
	}
}

// vectorLiteral begins its statements with a comment, because gocql prepares those that begin with INSERT.
func vectorLiteral(s *subject) operation {
	s.create(fmt.Sprintf("CREATE TABLE @.t (k int PRIMARY KEY, v vector<float, %d>)", s.n))
	texts := make([]string, 500)
	for i := range texts {
		numbers := make([]string, s.n)
		for j := range numbers {
			numbers[j] = strconv.FormatFloat(rand.NormFloat64()/20, 'g', -1, 32)
		}
		texts[i] = s.text(fmt.Sprintf("/**/ INSERT INTO @.t (k, v) VALUES (%d, [%s])", i, strings.Join(numbers, ", ")))
	}
	return func(i int) error { return s.via.Query(texts[i%len(texts)]).Exec() }
}

// testSuite makes a keyspace with ten tables beside the others, writes a row into each, truncates them and drops all.
func testSuite(s *subject) operation {
	s.tables()
	statements := []string{createKeyspace("suite")}
	for _, text := range []string{"CREATE TABLE suite.t%d (k int PRIMARY KEY, v text)", "INSERT INTO suite.t%d (k, v) VALUES (1, 'a')", "TRUNCATE suite.t%d"} {
		for i := range 10 {
			statements = append(statements, fmt.Sprintf(text, i))
		}
	}
	statements = append(statements, "DROP KEYSPACE suite")
	return func(int) (err error) {
		for i := 0; i < len(statements) && err == nil; i++ {
			err = expect(0, s.via.Query(statements[i]))
		}
		return err
	}
}
