package instance_test

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// TestSearchInTenants has partitions that are searched by their indexes, and texts so long that the indexes give their briefs.
func TestSearchInTenants(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := &searchModel{testSite: startSite(t, 1, dialect6), Rand: harness.Rand(1), level: cql.One, keys: 4, perKey: 300, padding: 200}
		m.create("1")
		for round := range 3 {
			for i := range 800 { // each round overwrites some texts
				m.Run(m.conn, fmt.Sprintf("INSERT INTO ks.t (k, c, a, body, v) VALUES (%d, %d, %d, '%s', [%d, 0])", m.IntN(m.keys), m.IntN(m.perKey), m.IntN(5),
					strings.Join(phrase(m.Rand, 1+m.IntN(80), 500), " "), 1+(800*round+i)*37%2411))
			}
			rows := m.scan(cql.One)
			for range 15 {
				m.checkRanked(rows, 1+m.IntN(30))
			}
			for _, order := range []string{"ANN(v, [0, 0])", "BM25(body, 'w1 w9')"} {
				told := m.explained(m.conn, cql.One, "ANALYZE SELECT c FROM ks.t WHERE k IN (1, 2) ORDER BY "+order+" LIMIT 3")
				if n, _ := strconv.Atoi(told["candidates"]); n == 0 || n > 30 || told["rows read"] != "3" {
					t.Errorf("round %d: %s does not read a few rows by its index: %v", round, order, told)
				}
			}
			m.Tool(0, "flush ks")
		}
	})
}

// TestSavedTextCountsOnce writes one row many times, also with an old timestamp and without words.
func TestSavedTextCountsOnce(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := &searchModel{testSite: startSite(t, 1, dialect6), Rand: harness.Rand(1)}
		m.create("1")
		m.Run(m.conn, "INSERT INTO ks.t (k, c, body) VALUES (1, 2, 'fox')")
		for _, x := range [][3]string{
			{"'red fox' WHERE", "2 with 3 words", "fox (2), red (1)"},
			{"'red red dog' WHERE", "2 with 4 words", "fox (1), red (1)"},
			{"old", "2 with 4 words", "fox (1), red (1)"},
			{"null WHERE", "1 with 1 words", "fox (1), red (0)"},
			{"'red' WHERE", "2 with 2 words", "fox (1), red (1)"},
		} {
			write := "UPDATE ks.t SET body = " + x[0] + " k = 1 AND c = 1"
			if x[0] == "old" {
				write = "UPDATE ks.t USING TIMESTAMP 1 SET body = 'fox' WHERE k = 1 AND c = 1"
			}
			m.Run(m.conn, write, write)
			contains(t, m.explained(m.conn, cql.One, "ANALYZE SELECT k FROM ks.t ORDER BY BM25(body, 'red fox') LIMIT 1"), "texts:"+x[1], "words:"+x[2])
		}
	})
}

// TestBestRowsChange rewrites the best row between the two round trips of a search, which must then begin again.
func TestBestRowsChange(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := &searchModel{testSite: startSite(t, 2, dialect6), Rand: harness.Rand(1)}
		m.create("1")
		near := m.conn
		m.connect(1)
		k := 0
		for m.explained(m.conn, cql.One, fmt.Sprint("ANALYZE SELECT k FROM ks.t WHERE k = ", k))["candidates"] == "" { // until the second node has it
			k++
		}
		m.Nodes[1].SlowLink(100 * time.Millisecond)
		best := fmt.Sprint(" WHERE k = ", k, " AND c = 1")
		for _, x := range []struct {
			change, want string
			trips        int
		}{
			{"UPDATE ks.t SET b = 1", "fox fox", 2},
			{"UPDATE ks.t SET body = 'fox fox'", "fox fox", 2},
			{"UPDATE ks.t SET body = 'dog'", "a fox", 4},
			{"UPDATE ks.t SET a = 2", "a fox", 4},
			{"DELETE FROM ks.t", "a fox", 4},
		} {
			const insert = "INSERT INTO ks.t (k, c, a, body) VALUES (%d, %d, 1, '%s')"
			m.Run(m.conn, fmt.Sprintf(insert, k, 1, "fox fox"), fmt.Sprintf(insert, k, 2, "a fox"))
			changed := make(chan error)
			time.AfterFunc(101*time.Millisecond, func() {
				_, err := pagesOf(m.conn, cql.One, 1, x.change+best)
				changed <- err
			})
			began := time.Now()
			got := m.runAt(near, cql.One, "SELECT body FROM ks.t WHERE a = 1 ORDER BY BM25(body, 'fox') LIMIT 1").Rows
			if trips := int(time.Since(began) / (100 * time.Millisecond)); len(got) != 1 || string(got[0][0]) != x.want || trips != x.trips {
				t.Errorf("%s: got %q in %d round trips, want %q in %d", x.change, got, trips, x.want, x.trips)
			}
			check(t, <-changed)
		}
	})
}

func TestScoresOfEachRanking(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		m := &searchModel{testSite: startSite(t, 1, dialect6), Rand: harness.Rand(1)}
		m.create("1")
		m.Run(m.conn, "INSERT INTO ks.t (k, c, body, v) VALUES (1, 1, 'red', [1, 0])", "INSERT INTO ks.t (k, c, body) VALUES (1, 2, 'fox')")
		const all = "(ANN(v, [0, 0]), BM25(body, 'red'), BM25(body, 'fox'))"
		for statement, want := range map[string]string{
			"ann(v, [0, 0]), bm25(body, 'fox'), bm25(body, 'red'), rrf" + all + " FROM ks.t ORDER BY RRF" + all: "0.5000 0.0000 0.3151 0.0328 null 0.3151 0.0000 0.0164",
			"ann(v, [3, 0]) FROM ks.t ORDER BY v ANN OF [3, 0]":                                                 "0.2000",
			"bm25(body, ' '), ann(v, [0, 0]) FROM ks.t ORDER BY RRF(BM25(body, ' '), ANN(v, [0, 0]))":           "0.0000 0.5000",
		} {
			got := sliceutil.Map(slices.Concat(m.Run(m.conn, "SELECT "+statement+" LIMIT 5").Rows...), func(v []byte) string {
				if v == nil {
					return "null"
				}
				return fmt.Sprintf("%.4f", types.Float32(v))
			})
			if strings.Join(got, " ") != want {
				t.Errorf("%s gives %v, want %s", statement, got, want)
			}
		}
		if text := m.Run(m.conn, "DROP INDEX ks.body", wordsIndex); text.Warnings != nil {
			t.Errorf("an index of words warns: %v", text.Warnings)
		}
	})
}

// TestSearchesOfChangingSize repeats one statement on one connection, with few and with many rows. Those with few run on the
// connection's goroutine, and the others start again beside it.
func TestSearchesOfChangingSize(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 1, "")
		c := s.Login("")
		s.Run(c, createKeyspace, "CREATE TABLE ks.t (k int PRIMARY KEY, tag int)", "CREATE INDEX ON ks.t (tag) USING 'sai'")
		sizes, want := []int{1, 32, 0, 33, 3, 200}, map[int][]int{}
		for _, tag := range sizes {
			for i := range tag {
				want[tag] = append(want[tag], 1000*tag+i)
				s.Run(c, fmt.Sprintf("INSERT INTO ks.t (k, tag) VALUES (%d, %d)", 1000*tag+i, tag))
			}
		}
		for round := range 40 {
			if round == 20 {
				s.Tool(0, "flush ks")
			}
			for _, tag := range sizes {
				got := s.pagedInts(c, cql.One, int32(20+100*(round%2)), fmt.Sprint("SELECT k FROM ks.t WHERE tag = ", tag))
				slices.Sort(got)
				if !slices.Equal(got, want[tag]) {
					t.Fatalf("round %d: the tag %d has the rows %v", round, tag, got)
				}
			}
		}
	})
}
