package instance_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// statisticsOfRows counts rows that were each written once.
func statisticsOfRows(rows []searchRow, words []string) textStatistics {
	s := textStatistics{texts: float64(len(rows)), having: map[string]float64{}}
	s.mean = float64(sliceutil.Sum(rows, func(r searchRow) int { return len(r.words) })) / s.texts
	for _, word := range words {
		s.having[word] = float64(sliceutil.Count(rows, func(r searchRow) bool { return slices.Contains(r.words, word) }))
	}
	return s
}

// fillTexts writes the rows [first, end), and gives every 5,000th a long text.
func (m *searchModel) fillTexts(first, end int) {
	for i := first; i < end; {
		var batch strings.Builder
		for stop := i + 200; i < stop; i++ {
			text := strings.Join(phrase(m.Rand, 1+m.IntN(12), 2000), " ") + strings.Repeat(" w3", 300*(i%5000/4999))
			fmt.Fprintf(&batch, "INSERT INTO ks.t (k, c, a, b, body) VALUES (%d, %d, %d, %d, '%s') ", i/200, i, m.IntN(50), m.IntN(20), text)
		}
		m.runAt(m.conn, cql.All, "BEGIN BATCH "+batch.String()+"APPLY BATCH")
	}
}

// TestManyTexts has lists so long that searches skip blocks, and computes the statistics itself.
func TestManyTexts(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for seed := range harness.Seeds(t, 1) {
		harness.Bubble(t, func(t *testing.T) {
			m := &searchModel{testSite: startSite(t, 1, dialect6), Rand: harness.Rand(seed), level: cql.One, keys: 90}
			m.create("1")
			m.fillTexts(0, 2000)
			m.Tool(0, "flush ks")
			m.fillTexts(2000, 13000)
			m.Tool(0, "flush ks")
			m.fillTexts(13000, 18000)
			rows := m.scan(cql.One)
			for i := range 60 {
				if i%20 == 19 { // the next search may meet an index that is being built
					m.Run(m.conn, "DROP INDEX ks.body", wordsIndex)
				}
				words, all, limit, from, left := phrase(m.Rand, 1+m.IntN(5), 2000), m.IntN(4) == 0, 1+m.IntN(30), " FROM ks.t", rows
				if x, allow := m.where(); i%3 == 0 && allow == "" {
					from, left = from+" WHERE "+x.text, sliceutil.Filter(rows, x.holds)
					m.checkOr(rows)
				}
				query := strings.Join(words, " ")
				statement := fmt.Sprint("SELECT k, c, bm25(body, '", query, "')", from, orderByWords(query, all), " LIMIT ", limit)
				m.expectRanking(statement, statisticsOfRows(rows, words).rank(left, all), limit)
			}
			told := m.explained(m.conn, cql.One, "ANALYZE SELECT k FROM ks.t ORDER BY BM25(body, 'w1 w300') LIMIT 3")
			if told["candidates"] != "3" || strings.HasPrefix(told["blocks skipped"], "0 ") {
				t.Errorf("the search reads too much: %v", told)
			}
		})
	}
}

// TestRankingInARing has nodes that each hold a part of the texts.
func TestRankingInARing(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := &searchModel{testSite: startSite(t, 4, dialect6), Rand: harness.Rand(1)}
		m.create("2")
		m.fillTexts(0, 4000)
		rows, found := m.scan(cql.One), 0
		for i := range 50 {
			words := phrase(m.Rand, 3, 300)
			want := idsOf(statisticsOfRows(rows, words).rank(rows, false), 10)
			level := []cql.Consistency{cql.One, cql.Quorum}[i%2]
			got := m.runAt(m.conn, level, "SELECT k, c FROM ks.t"+orderByWords(strings.Join(words, " "), false)+" LIMIT 10").Rows
			found += sliceutil.Count(got, func(r [][]byte) bool { return slices.Contains(want, idOf(r)) })
		}
		if t.Logf("%d of 500 rows are among the true best ten", found); found < 450 {
			t.Fail()
		}
		for _, x := range m.Nodes[1:] {
			x.SlowLink(100 * time.Millisecond)
		}
		const hybrid = " ORDER BY RRF(ANN(v, [0, 0]), BM25(body, 'w1')) LIMIT 30"
		for statement, trips := range map[string]time.Duration{
			"k FROM ks.t" + hybrid: 1, "k FROM ks.t WHERE k IN (1, 2, 3, 4, 5, 6)" + hybrid: 1, "body FROM ks.t" + hybrid: 2, "* FROM ks.t WHERE a > 3" + hybrid: 2,
			"* FROM ks.t ORDER BY v ANN OF [0, 0] LIMIT 10": 1,
		} {
			began := time.Now()
			m.Run(m.conn, "SELECT "+statement)
			if took := time.Since(began); took/(100*time.Millisecond) != trips {
				t.Errorf("%s takes %v, which is not %d round trips", statement, took, trips)
			}
		}
	})
}

func TestSearchStatements(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, dialect6+withLogins+"authorizer: CassandraAuthorizer\nmaterialized_views_enabled: true\ndynamic_data_masking_enabled: true\n")
		c := s.Login("cassandra")
		const prefixes = `{"tokenizer": {"name": "letter"}, "filters": [{"name": "edgengram", "args": {"minGramSize": 2, "maxGramSize": "9"}}]}`
		s.Run(c, createKeyspace, "USE ks", "CREATE TABLE t (k int PRIMARY KEY, a int, bm25 int, body text, title text, name text, rrf text, v vector<float, 2>)",
			"CREATE INDEX a ON t (a)", "CREATE INDEX body ON t (body) USING 'sai' WITH OPTIONS = {'index_analyzer': 'english'}", "CREATE INDEX v ON t (v) USING 'sai'",
			"CREATE CUSTOM INDEX title ON t (title) USING 'fulltext_index' WITH OPTIONS = {'positions': 'false'}",
			"CREATE INDEX ON t (name) USING 'sai' WITH OPTIONS = {'index_analyzer': '"+prefixes+"', 'query_analyzer': 'keyword'}",
			"INSERT INTO t (k, a, body, title, name) VALUES (1, 1, 'The red foxes', 'The fox', 'anna')",
			"INSERT INTO t (k, a, body, title, name) VALUES (2, 2, 'A fox', 'The dog', 'andrew')",
			"INSERT INTO t (k, bm25, body) VALUES (3, 3, 'fox "+fmt.Sprint(harness.Rand(1).Perm(70000))+"')")
		for range 2 {
			for clause, want := range map[string]string{
				"ORDER BY BM25(body, 'red fox') LIMIT 5":                                   "[1 2 3]",
				"ORDER BY body BM25 OF 'red fox' LIMIT 5":                                  "[1]",
				"ORDER BY BM25(body, 'the') LIMIT 5":                                       "[]",
				"ORDER BY body BM25 OF '' LIMIT 5":                                         "[]",
				"WHERE k IN (3, 2, 9) ORDER BY BM25(body, 'fox') LIMIT 5":                  "[2 3]",
				"WHERE body : '69999 fox'":                                                 "[3]",
				"WHERE k = 2 ORDER BY BM25(body, 'fox') LIMIT 1":                           "[2]",
				"WHERE BM25(title, 'the dog') > 0 ORDER BY BM25(title, 'the dog') LIMIT 5": "[2]",
				"WHERE name : 'andr'":                                                      "[2]",
				"WHERE (k = 1 OR k = 2) AND a = 2 ALLOW FILTERING":                         "[2]",
				"WHERE bm25 = 3 OR a = 1 AND title LIKE '%dog' ALLOW FILTERING":            "[3]",
				"WHERE a = 2 OR body : 'red' ALLOW FILTERING WITH excluded_indexes = {a}":  "[1 2]",
			} {
				if got := fmt.Sprint(s.pagedInts(c, cql.One, 5, "SELECT k FROM t "+clause)); got != want {
					t.Errorf("%s gives %s, want %s", clause, got, want)
				}
			}
			s.Tool(0, "flush ks")
		}
		for clause, want := range map[string]string{
			"WHERE k = 1 OR k IN (2, 3)":                                "plan:several partitions",
			"WHERE a = 1 OR title : 'dog'":                              "plan:index a and title, union|indexes used:a, title|candidates:2",
			"WHERE a = 1 OR bm25 = 3 ALLOW FILTERING":                   "plan:full scan, filter on a, filter on bm25",
			"ORDER BY RRF(ANN(v, [1, 0]), BM25(body, 'foxes')) LIMIT 1": "plan:index v and body, nearest vectors, best texts, rank fusion|words:fox (2)",
		} {
			contains(t, s.explained(c, cql.One, "ANALYZE SELECT k FROM t "+clause), strings.Split(want, "|")...)
		}
		s.checkRefusedSearches(c)
		s.Run(c, "ALTER TABLE t ALTER body MASKED WITH DEFAULT", createAlice, "GRANT SELECT ON t TO alice")
		alice := s.Login("alice")
		s.Run(alice, "SELECT body FROM ks.t WHERE a = 1 OR a = 2 ORDER BY BM25(title, 'fox') LIMIT 1")
		s.refused(alice, "SELECT k FROM ks.t WHERE a = 1 OR body : 'fox'", cql.CodeUnauthorized, "SELECT_MASKED")
		s.refused(alice, "SELECT k FROM ks.t ORDER BY RRF(ANN(v, [1, 0]), BM25(body, 'fox')) LIMIT 1", cql.CodeUnauthorized, "SELECT_MASKED")
	})
}

func (s *testSite) checkRefusedSearches(c *client.Conn) {
	const from, fox, analyzer = "SELECT k FROM t ", " ORDER BY BM25(body, 'fox') LIMIT 1", "CREATE INDEX ON t (rrf) USING 'sai' WITH OPTIONS = {'index_analyzer': "
	for _, x := range [][2]string{
		{from + "WHERE a = 1 OR bm25 = 1", "ALLOW FILTERING"},
		{from + "WHERE a = 1 OR token(k) > 0 ALLOW FILTERING", "not supported within OR"},
		{from + "WHERE a = 1 OR a = null", "null value"},
		{"SELECT DISTINCT k FROM t WHERE a = 1 OR a = 2", "SELECT DISTINCT"},
		{"DELETE FROM t WHERE k = 1 OR k = 2", "Cannot use DELETE with OR"},
		{"UPDATE t SET a = 1 WHERE k = 1 OR k = 2", "Cannot use UPDATE with OR"},
		{"CREATE MATERIALIZED VIEW w AS SELECT k, a FROM t WHERE a IS NOT NULL AND (k = 1 OR k = 2) PRIMARY KEY (a, k)", "does not allow OR"},
		{from + "ORDER BY BM25(rrf, 'fox') LIMIT 1", "index_analyzer"},
		{from + "ORDER BY RRF(BM25(body, 'fox')) LIMIT 1", "from 2 to 4"},
		{from + fox + "001", "Use of BM25"},
		{from + "WHERE bm25 = 1" + fox, "to be indexed"},
		{from + "WHERE BM25(body, 'fox') > 1" + fox, "> 0"},
		{from + "WHERE BM25(body, 'fox') > 0", "same column and text"},
		{"SELECT bm25(body, 'dog') FROM t" + fox, "same column and text"},
		{"SELECT bm25(body, 'dog') FROM t", "same column and text"},
		{"SELECT ann(v, [1, 0]) FROM t" + fox, "same column and text"},
		{"SELECT rrf(bm25(body, 'b'), bm25(body, 'a')) FROM t ORDER BY RRF(BM25(body, 'a'), BM25(body, 'b')) LIMIT 1", "same column and text"},
		{analyzer + "'{}'}", "a tokenizer or a filter"},
		{analyzer + `'{"filters": [{"name": "stop", "args": {"language": "klingon"}}]}'}`, "'klingon' of stop"},
		{analyzer + `'{"filters": [{"name": "elision", "args": {"language": "german"}}]}'}`, "french or italian"},
		{"SELECT count(*) FROM t" + fox, "aggregation"},
		{analyzer + "'klingon'}", "'klingon' is not supported"},
		{analyzer + `'{"tokenizer": {"name": "standard"}, "filters": [{"name": "synonym"}]}'}`, "'synonym' is not supported"},
		{analyzer + `'{"tokenizer": {"name": "standard", "args": {"maxTokenLength": 9}}}'}`, "'maxTokenLength' of standard"},
		{analyzer + `'{"tokenizer": {"name": "ngram", "args": {"maxGramSize": 999}}}'}`, "maxGramSize <= 32"},
	} {
		s.refused(c, x[0], cql.CodeInvalid, x[1])
	}
	longest := from + "WHERE a = 0" + strings.Repeat(" OR a = 1", 1023)
	s.Run(c, longest, from+"WHERE a = 1"+strings.Repeat(" AND (a = 1 OR title : 'fox')", 500))
	s.refused(c, longest+" OR a = 1", cql.CodeSyntax, "at most 1024 restrictions")
	s.refused(c, "UPDATE t SET a = 1 WHERE k = 1 IF a = 1 OR a = 2", cql.CodeSyntax, "OR is not supported")
	s.refused(c, "BEGIN TRANSACTION LET x = (SELECT * FROM t WHERE k = 1); IF x.a = 1 OR x.a = 2 THEN END IF COMMIT TRANSACTION", cql.CodeSyntax, "OR is not supported")
	s.refused(c, from+"ORDER BY BM25(body, 'fox') ASC LIMIT 1", cql.CodeSyntax, "best rows first")
}
