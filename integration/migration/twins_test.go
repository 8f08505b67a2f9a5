//go:build outside

package migration

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"golang.org/x/sync/errgroup"

	"github.com/helenusdb/helenus/integration/start"
)

// Each copy from snapshots has one history and its own mistakes. Up to seedsAtOnce histories share one copy by CQL.
// They are spread over tableSets sets of tables, in which each has its own partitions.
const seedsAtOnce, tableSets = 50, 10

var twinNames = []string{"alone", "moved"}

// twins sends the same histories to two keyspaces of a Cassandra. The keyspace alone stays there, and moved moves into Helenus.
type twins struct {
	*testing.T
	origin originRing
	to     *start.Ring
	// clients is where the clients of moved send their requests.
	there, clients *gocql.Session
	histories      []*history
	byCQL          bool
	// mistakes holds what the operator has yet to do wrong. spoiled says that a mistake may have made the current copy inexact.
	mistakes map[mistake]bool
	spoiled  bool
	// weakEvidence says that a snapshot may lack the proof of a flush, so that a warning is right.
	weakEvidence bool
}

// TestTwins checks that a move changes no answer, and no effect of a later write. MIGRATE_SEEDS is the number of histories, and
// MIGRATE_SEED the first one.
func TestTwins(t *testing.T) {
	seeds, err := strconv.ParseUint(cmp.Or(os.Getenv("MIGRATE_SEEDS"), "10"), 10, 64)
	must(t, err)
	first, err := strconv.ParseUint(cmp.Or(os.Getenv("MIGRATE_SEED"), "1"), 10, 64)
	must(t, err)
	if cassandra == "" {
		t.Fatal("MIGRATE_ORIGIN must name a version of Cassandra")
	}
	origin := newOriginOf(t, 1)
	there := connect(t, origin.Ring, observing)
	run(t, there, "DROP KEYSPACE IF EXISTS moved")
	for _, way := range []string{"snapshots", "cql"} {
		atOnce := map[string]uint64{"snapshots": 1, "cql": seedsAtOnce}[way]
		for from := first; from < first+seeds; from += atOnce {
			n := min(atOnce, first+seeds-from)
			t.Run(fmt.Sprintf("%s/%d-%d", way, from, from+n-1), func(t *testing.T) {
				w := &twins{T: t, origin: origin, to: newRing(t, 2, "HELENUS_NUM_TOKENS=2"), there: there, clients: there, byCQL: way == "cql"}
				for i := range n {
					w.histories = append(w.histories, newHistory(from+i, int(i/tableSets*keysOfHistory), w.byCQL))
				}
				w.move()
			})
		}
	}
}

// sets returns the number of sets of tables in use.
func (w *twins) sets() int { return min(len(w.histories), tableSets) }

func (w *twins) move() {
	for i := range w.sets() {
		for name, columns := range twinTables {
			for _, ks := range twinNames {
				run(w, w.there, keyspace(ks, 1), tableOf("CREATE TABLE IF NOT EXISTS $"+name+columns, ks, i))
			}
			w.truncate(i, name, w.there)
		}
	}
	w.play(beforeMove, 20)
	w.truncateSome(w.there)
	w.play(beforeMove, 60)
	migrate(w, w.to, "mirror", w.origin.Host(0), "--keyspace", "moved", "--ignore-client", observer, "--ignore-conditional")
	w.play(beforeMove, 5)
	w.clients = connect(w, w.to)
	w.play(mirrored, 15)
	w.truncateSome(w.there)
	w.drawMistakes()
	w.errBeforeCopy()
	w.copy()
	w.errAfterCopy()
	w.followAdvice("verify")
	if w.makes(needlessCopy) {
		w.copy("--table", "moved.s0_things")
		w.followAdvice("verify")
	}
	w.play(mirrored, 15)
	if w.truncateSome(w.there) {
		w.play(mirrored, 5)
		awaitRefusal(w, w.to, "truncated", "switch")
		if !w.byCQL {
			w.copy()
		}
		w.followAdvice("verify")
	}
	w.play(mirrored, 15)
	if w.byCQL {
		awaitRefusal(w, w.to, "--accept-inexact", "switch")
		migrate(w, w.to, "verify", "--accept-inexact")
	}
	w.followAdvice("switch")
	w.compare("after the switch", false)
	w.play(afterSwitch, 20)
	w.turn("back", "--keep", "helenus")
	w.play(afterSwitch, 10)
	w.turn("switch")
	w.play(afterSwitch, 10)
	w.turn("finish", "--keep", "helenus")
	w.play(afterFinish, 40)
	w.compare("after further writes", true)
	w.truncateSome(w.clients)
	w.play(afterFinish, 10)
	w.compare("at the end", true)
	if !w.byCQL {
		w.pageInTurn()
	}
	w.deleteCells()
	w.compare("after all cells are deleted", true)
}

// deleteCells leaves only the row markers of things, so that a query shows them.
func (w *twins) deleteCells() {
	var rows []int
	for c := range rowsOfPartition {
		rows = append(rows, c)
	}
	for i, h := range w.histories {
		for k := range conditionalKey + 1 {
			must(w, w.send(i%tableSets, write{
				text: "DELETE v, w, l, z, m FROM $things WHERE k = ? AND c IN ?", values: []any{h.base + k, rows},
				timestamp: time.Now().Add(3 * time.Hour).UnixMicro(), now: time.Now().Unix(),
			}))
		}
	}
}

// copy brings the rows while the histories go on.
func (w *twins) copy(options ...string) {
	if w.byCQL {
		insist(w, w.to, "copy", "--detach")
		w.play(mirrored, 10)
		insist(w, w.to, "copy")
		return
	}
	tag := snapshotTag.FindStringSubmatch(insist(w, w.to, append([]string{"copy", "--from-snapshots"}, options...)...))[1]
	w.play(mirrored, 5)
	w.snapshot(tag)
	w.play(mirrored, 5)
	w.followAdvice("send", w.origin.judge(w, 0, "data"))
}

// turn takes a step that must change no answer.
func (w *twins) turn(step ...string) {
	insist(w, w.to, step...)
	w.compare("after "+step[0], false)
}

func tableOf(text, ks string, i int) string {
	return strings.ReplaceAll(text, "$", fmt.Sprintf("%s.s%d_", ks, i))
}

func (w *twins) truncate(i int, table string, moved *gocql.Session) {
	run(w, w.there, tableOf("TRUNCATE $"+table, "alone", i))
	run(w, moved, tableOf("TRUNCATE $"+table, "moved", i))
}

// truncateSome reports whether a history has drawn a truncation.
func (w *twins) truncateSome(moved *gocql.Session) (some bool) {
	for i, h := range w.histories[:w.sets()] {
		if names, n := slices.Sorted(maps.Keys(twinTables)), h.IntN(12); n < len(names) {
			w.truncate(i, names[n], moved)
			some = true
		}
	}
	return some
}

// play sends the next writes of each history to both twins.
func (w *twins) play(at stage, writes int) {
	var g errgroup.Group
	g.SetLimit(4)
	for i, h := range w.histories {
		h.stage = at
		g.Go(func() (err error) {
			for n := 0; n < writes && err == nil; n++ {
				err = w.send(i%tableSets, h.next()...)
			}
			return err
		})
	}
	must(w, g.Wait())
}

// send gives writes first to one twin and then to the other. Conditional ones must have the same results.
func (w *twins) send(set int, writes ...write) error {
	var applied [2][]string
	for j, s := range []*gocql.Session{w.there, w.clients} {
		for _, x := range writes {
			// Cassandra rounds a ballot down to a millisecond, so by chance it could lose to the write before. Helenus gets no such pause.
			if x.conditional && s == w.there {
				time.Sleep(2 * time.Millisecond)
			}
			text := tableOf(x.text, twinNames[j], set)
			if x.timestamp = cmp.Or(x.timestamp, time.Now().UnixMicro()); os.Getenv("MIGRATE_LOG") != "" {
				w.Logf("at %d: %s %.80s", x.timestamp, text, fmt.Sprint(x.values))
			}
			rows, err := rowsOf(s.Query(text, x.values...).WithTimestamp(x.timestamp).WithNowInSeconds(int(x.now)).NoSkipMetadata())
			if err != nil {
				return fmt.Errorf("%s: %w", text, err)
			}
			if x.conditional {
				applied[j] = append(applied[j], rows[0][0])
			}
		}
	}
	if !slices.Equal(applied[0], applied[1]) {
		return fmt.Errorf("tables %d: %v: %v when left alone, %v when moved", set, writes, applied[0], applied[1])
	}
	return nil
}

// compare reads all tables of both twins, now and when some of the TTLs have passed. finished says that the origin no longer corrects what
// a copy by CQL has guessed.
func (w *twins) compare(when string, finished bool) {
	const stamps = ", writetime(s), writetime(v), writetime(w)"
	// Each query names all columns. Otherwise Cassandra leaves out a row whose marker has expired and whose other cells are older than that.
	things := "SELECT k, c, s, v, w, l, z, m, ttl(s), ttl(v), ttl(w)"
	if modern {
		things += ", ttl(l), ttl(z), ttl(m)"
	}
	var stamped []string // the partitions without conditional writes
	for k := range (len(w.histories) + tableSets - 1) / tableSets * keysOfHistory {
		if k%keysOfHistory < conditionalKey {
			stamped = append(stamped, strconv.Itoa(k))
		}
	}
	now := int(time.Now().Unix())
	for i := range w.sets() {
		for _, text := range []string{things + stamps + " FROM $things WHERE k IN (" + strings.Join(stamped, ", ") + ")", things + " FROM $things",
			"SELECT * FROM $follows", "SELECT * FROM $counts"} {
			for _, later := range []int{0, 10000, 100000} {
				var sides [2][]string
				for j, s := range []*gocql.Session{w.there, w.clients} {
					rows, err := rowsOf(s.Query(tableOf(text, twinNames[j], i)).WithNowInSeconds(now + later))
					must(w, err)
					for _, r := range rows {
						if !w.byCQL || strings.Contains(text, "$counts") || !isAnnounced(r, finished || later > 0) {
							sides[j] = append(sides[j], strings.Join(r, " "))
						}
					}
				}
				if !slices.Equal(sides[0], sides[1]) {
					w.Errorf("seed %d, plus 10 for each 10 in k, %s, %d s later, %s:\nleft alone: %s\nmoved:      %s", w.histories[i].seed, when, later, text[strings.Index(text, "FROM"):],
						firstOnlyIn(sides[0], sides[1]), firstOnlyIn(sides[1], sides[0]))
					break
				}
			}
		}
	}
	if w.Failed() {
		w.FailNow()
	}
}

func firstOnlyIn(a, b []string) string {
	for _, line := range a {
		if !slices.Contains(b, line) {
			return strings.Join(slices.DeleteFunc(strings.Fields(line), func(cell string) bool { return strings.HasSuffix(cell, "=null") || len(cell) > 200 }), " ")
		}
	}
	return "no other row"
}

// isAnnounced reports whether the check has said that a copy by CQL may get a row wrong: in a partition with deletions from the future or
// later writes from the past, or, with guessed, if the row has no cell of its own.
func isAnnounced(r []string, guessed bool) bool {
	k, _ := strconv.ParseInt(strings.TrimPrefix(r[0], "k=0x"), 16, 32)
	k %= keysOfHistory
	return k >= announcedKeys && k != conditionalKey || guessed && !slices.ContainsFunc(r[2:], func(cell string) bool {
		return !strings.HasSuffix(cell, "=null") && !strings.HasPrefix(cell, "s=") && !strings.Contains(cell, "(s)=")
	})
}

// pageInTurn gets each page from the other cluster than the last, with the paging state that this one has issued.
func (w *twins) pageInTurn() {
	for i := range w.sets() {
		for _, text := range []string{
			"SELECT * FROM $things", "SELECT * FROM $things WHERE k IN (0, 2, 3, 5) LIMIT 7", "SELECT * FROM $things WHERE k = 1 ORDER BY c DESC",
			"SELECT * FROM $things PER PARTITION LIMIT 2", "SELECT DISTINCT k, s FROM $things", "SELECT k, count(*) FROM $follows GROUP BY k",
			"SELECT k, c, count(*) FROM $follows GROUP BY k, c", "SELECT * FROM $counts", "SELECT * FROM $counts WHERE k IN (0, 1, 3)",
		} {
			want, err := rowsOf(w.there.Query(tableOf(text, "alone", i)))
			must(w, err)
			var got [][]string
			var state []byte
			for page := i; page == i || len(state) > 0 && page < 1000; page++ {
				q := []*gocql.Session{w.there, w.clients}[page%2].Query(tableOf(text, twinNames[page%2], i))
				it := q.PageSize(1 + i%3).PageState(state).Iter()
				state = it.PageState()
				rows, err := rowsIn(it)
				must(w, err)
				got = append(got, rows...)
			}
			if !slices.EqualFunc(got, want, slices.Equal) {
				w.Errorf("seed %d: %s in pages of %d:\n got %v\nwant %v", w.histories[i].seed, text, 1+i%3, got, want)
			}
		}
	}
}
