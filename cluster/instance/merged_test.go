package instance_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/internal/harness"
)

// expectInts checks the first column of a statement's rows, in any order and in pages of two sizes.
func (s *testSite) expectInts(c *client.Conn, level cql.Consistency, text string, want []int) {
	s.T.Helper()
	for _, size := range []int32{2, 5000} {
		got := s.pagedInts(c, level, size, text)
		if slices.Sort(got); !slices.Equal(got, want) {
			s.T.Errorf("%s in pages of %d gives %v, want %v", text, size, got, want)
			return
		}
	}
}

// TestFiltersSeeWholeCounters gives each of two replicas other increments, so that neither has the sum that a client sees.
func TestFiltersSeeWholeCounters(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		const rows = 24
		dir := t.TempDir()
		s := startSite(t, 2, "hinted_handoff_enabled: false\nauto_repair: false\ncql_dialect: 6.0", func(o *localring.Options) { o.Dir = dir })
		s.Run(s.Login(""), replicated("2"),
			"CREATE TABLE ks.hits (k int, c int, n counter, total counter STATIC, PRIMARY KEY (k, c)) WITH read_repair = 'NONE'")
		random := rand.New(rand.NewPCG(4, 8))
		var n, total [rows]int
		for absent := range 2 {
			check(t, s.Nodes[absent].Kill())
			c, err := s.Dial(1-absent, client.Options{})
			check(t, err)
			for id := range rows {
				more := random.IntN(5) - 1
				s.runAt(c, cql.One, fmt.Sprintf("UPDATE ks.hits SET n = n + %d, total = total + %[1]d WHERE k = %d AND c = %d", more, id/4, id))
				n[id] += more
				total[id/4] += more
			}
			check(t, s.Start(t.Context()))
		}
		c := s.Login("")
		for from, matches := range map[string]func(id int) bool{
			"hits WHERE n > 3":                      func(id int) bool { return n[id] > 3 },
			"hits WHERE n = 1":                      func(id int) bool { return n[id] == 1 },
			"hits WHERE c > 5 AND n >= 2 AND n < 5": func(id int) bool { return id > 5 && n[id] >= 2 && n[id] < 5 },
			"hits WHERE k IN (0, 1, 2) AND n > 2":   func(id int) bool { return id < 12 && n[id] > 2 },
			"hits WHERE total > 7":                  func(id int) bool { return total[id/4] > 7 },
			"hits WHERE n > 4 OR n < 0":             func(id int) bool { return n[id] > 4 || n[id] < 0 },
		} {
			var want []int
			for id := range rows {
				if matches(id) {
					want = append(want, id)
				}
			}
			if len(want) == 0 {
				t.Fatalf("no row matches %s", from)
			}
			s.expectInts(c, cql.All, "SELECT c FROM ks."+from+" ALLOW FILTERING", want)
		}
	})
}

// alteredColumns lists the columns of TestIndexesOfAlteredType. The sign # stands for a value of the user type.
var alteredColumns = []struct{ name, definition, target, value, where string }{
	{"v", "frozen<u>", "v", "#", "v = #"},
	{"w", "frozen<wrapper>", "w", "{inner: #, n: 1}", "w = {inner: #, n: 1}"},
	{"l", "list<frozen<u>>", "l", "[#]", "l CONTAINS #"},
	{"f", "frozen<list<frozen<u>>>", "FULL(f)", "[#, #]", "f = [#, #]"},
	{"e", "set<frozen<u>>", "e", "{#}", "e CONTAINS #"},
	{"mk", "map<frozen<u>, int>", "KEYS(mk)", "{#: 1}", "mk CONTAINS KEY #"},
	{"me", "map<frozen<u>, frozen<u>>", "ENTRIES(me)", "{#: #}", "me[#] = #"},
}

// TestIndexesOfAlteredType adds a field to a user type that indexed values and the clustering contain. An older value equals a newer one whose
// new field is null, and values that differ only in the new field are distinct. Decimals are equal whatever their scales.
func TestIndexesOfAlteredType(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	for _, kind := range []string{"legacy_local_table", "sai"} {
		for _, stored := range []bool{false, true} {
			harness.Bubble(t, func(t *testing.T) {
				dir := t.TempDir()
				s := startSite(t, 1, "materialized_views_enabled: true", func(o *localring.Options) {
					if stored {
						o.Dir = dir
					}
				})
				c := s.Login("")
				s.Run(c, createKeyspace, "CREATE TYPE ks.u (a int)", "CREATE TYPE ks.wrapper (inner frozen<u>, n int)",
					"CREATE TABLE ks.t (k int, c frozen<u>, id int, same int, d decimal, PRIMARY KEY (k, c))")
				targets, names, values := []string{"c", "same", "d"}, "", ""
				for _, column := range alteredColumns {
					s.Run(c, "ALTER TABLE ks.t ADD "+column.name+" "+column.definition)
					targets, names, values = append(targets, column.target), names+", "+column.name, values+", "+column.value
				}
				for _, target := range targets {
					s.Run(c, "CREATE INDEX ON ks.t ("+target+") USING '"+kind+"'")
				}
				s.Run(c, "CREATE MATERIALIZED VIEW ks.by_v AS SELECT id, k, c, v FROM ks.t WHERE k IS NOT NULL AND c IS NOT NULL AND v IS NOT NULL PRIMARY KEY (k, v, c)")
				ids, all := map[string][]int{}, []int(nil)
				insert := func(k int, value string) {
					id := len(all)
					text := fmt.Sprintf("INSERT INTO ks.t (k, c, id, same, d%s) VALUES (%d, #, %d, 0, 1.5%s%s)", names, k, id, strings.Repeat("0", id), values)
					s.Run(c, strings.ReplaceAll(text, "#", value))
					ids[value], all = append(ids[value], id), append(all, id)
				}
				insert(0, "{a: 1}")
				insert(0, "{a: 2}")
				s.Tool(0, "flush ks")
				insert(1, "{a: 1}")
				s.Run(c, "ALTER TYPE ks.u ADD b int")
				insert(2, "{a: 1}")
				for k := range 2 {
					insert(k, "{a: 1, b: 2}")
					insert(k, "{a: 1, b: 1}")
				}
				s.Run(c, "UPDATE ks.t SET v = {a: 2} WHERE k = 0 AND c = {a: 2}") // the value is equal, but its bytes are not
				steps := []func(){func() {}, func() { s.Tool(0, "flush ks") }, func() { s.Tool(0, "compact ks") }}
				if stored {
					steps = append(steps, s.killAndStart)
				}
				for i, step := range steps {
					step()
					time.Sleep(time.Second)
					c = s.Login("")
					s.expectInts(c, cql.One, "SELECT id FROM ks.t WHERE same = 0", all)
					s.expectInts(c, cql.One, "SELECT id FROM ks.t WHERE d = 1.50", all)
					for value, want := range ids {
						s.expectInts(c, cql.One, "SELECT id FROM ks.t WHERE c = "+value, want)
						s.expectInts(c, cql.One, "SELECT id FROM ks.by_v WHERE k IN (0, 1, 2) AND v = "+value, want)
						for _, column := range alteredColumns {
							s.expectInts(c, cql.One, "SELECT id FROM ks.t WHERE "+strings.ReplaceAll(column.where, "#", value), want)
						}
					}
					if t.Failed() {
						t.Fatalf("with %s, on disk %t, after %d steps", kind, stored, i)
					}
				}
			})
		}
	}
}
