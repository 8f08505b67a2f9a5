package instance_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/client/remote"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestSearchesObeyTheirLevel lets each replica miss other changes of the best rows, so that no replica alone has any of the right ones
// among its best. No read repairs them.
func TestSearchesObeyTheirLevel(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		dir := t.TempDir()
		s := startSite(t, 3, dialect6+"num_tokens: 4\nhinted_handoff_enabled: false\nauto_repair: false", func(o *localring.Options) { o.Dir = dir })
		dial := func(node int) *client.Conn {
			c, err := s.Dial(node%3, client.Options{})
			check(t, err)
			return c
		}
		s.Run(dial(0), replicated("3"), "CREATE TABLE ks.t (k int, c int, v vector<float, 2>, body text, PRIMARY KEY (k, c)) WITH read_repair = 'NONE'",
			"CREATE INDEX ON ks.t (v) USING 'sai' WITH OPTIONS = {'similarity_function': 'euclidean'}", wordsIndex)
		// Both the vector and the text put a row into the given place.
		put := func(id, place int) string {
			return fmt.Sprintf("INSERT INTO ks.t (k, c, v, body) VALUES (%d, %d, [%d, 0], 'fox%s')", id%2, id, place, strings.Repeat(" a", place))
		}
		const byVector, byWords = " ORDER BY v ANN OF [0, 0]", " ORDER BY BM25(body, 'fox')"
		c := dial(0)
		for id := 1; id <= 90; id++ {
			s.runAt(c, cql.All, put(id, id))
		}
		for _, x := range s.Nodes[1:] {
			x.SlowLink(100 * time.Millisecond)
		}
		began := time.Now()
		if s.runAt(c, cql.Quorum, "SELECT * FROM ks.t"+byVector+" LIMIT 3"); time.Since(began) >= 200*time.Millisecond {
			t.Errorf("a search of equal replicas takes %v, which is more than one round trip", time.Since(began))
		}
		for absent, change := range []func(id int) string{
			func(id int) string { return fmt.Sprintf("DELETE FROM ks.t WHERE k = %d AND c = %d", id%2, id) },
			func(id int) string { return put(id, 200+id) },
			func(id int) string {
				return fmt.Sprintf("UPDATE ks.t SET v = null, body = 'dog' WHERE k = %d AND c = %d", id%2, id)
			},
		} {
			s.Nodes[absent].Heal()
			check(t, s.Nodes[absent].Kill())
			c := dial(absent + 1)
			for id := 20*absent + 1; id <= 20*absent+20; id++ {
				s.runAt(c, cql.Quorum, change(id))
			}
			s.runAt(c, cql.Quorum, put(90-absent, 55+absent))
			check(t, s.Start(t.Context()))
		}
		for i, level := range []cql.Consistency{cql.Quorum, cql.LocalQuorum, cql.Two, cql.All} {
			c := dial(i)
			for clause, want := range map[string]string{
				byVector + " LIMIT 5": "[90 89 88 61 62]", byWords + " LIMIT 5": "[90 89 88 61 62]", " WHERE k = 1" + byWords + " LIMIT 2": "[89 61]",
				" WHERE k IN (0, 1)" + byVector + " LIMIT 4": "[90 89 88 61]", " ORDER BY RRF(ANN(v, [0, 0]), BM25(body, 'fox')) LIMIT 4": "[90 89 88 61]",
			} {
				for _, columns := range []string{"c", "c, body"} {
					if got := fmt.Sprint(s.pagedInts(c, level, 100, "SELECT "+columns+" FROM ks.t"+clause)); got != want {
						t.Errorf("%s at %v gives %s, want %s", clause, level, got, want)
					}
				}
			}
		}
		check(t, s.Nodes[1].Kill())
		check(t, s.Nodes[2].Kill())
		c = dial(0)
		harness.Await(t, "a search at QUORUM is unavailable", func() bool {
			_, err := pagesOf(c, cql.Quorum, 100, "SELECT c FROM ks.t"+byVector+" LIMIT 1")
			return remote.Refused(err, cql.CodeUnavailable)
		})
		s.runAt(c, cql.One, "SELECT c FROM ks.t"+byVector+" LIMIT 1")
	})
}

// TestRankingUsesAllWords puts the word that decides behind thousands of others.
func TestRankingUsesAllWords(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		s := startSite(t, 2, dialect6+"num_tokens: 4")
		c := s.Login("")
		s.Run(c, replicated("2"), "CREATE TABLE ks.t (k int PRIMARY KEY, body text)", wordsIndex)
		s.runAt(c, cql.All, "INSERT INTO ks.t (k, body) VALUES (1, 'zebra zoo')")
		s.runAt(c, cql.All, "INSERT INTO ks.t (k, body) VALUES (2, 'zoo ant')")
		search := func(words int) string {
			return "SELECT k FROM ks.t ORDER BY BM25(body, '" + strings.Repeat("long ", 20_000) + fmt.Sprint(harness.Rand(1).Perm(words-3)) + " zebra zoo') LIMIT 5"
		}
		for _, level := range []cql.Consistency{cql.One, cql.All} {
			if got := fmt.Sprint(s.pagedInts(c, level, 100, search(8192))); got != "[1 2]" {
				t.Errorf("at %v: %s", level, got)
			}
			s.Tool(0, "flush ks")
		}
		s.refused(c, search(8193), cql.CodeInvalid, "at most 8192 different words")
	})
}
