package node

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/cost"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/planner"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/storage/reading"
)

// ghosts returns a graveyard with the table x and the given limits.
func ghosts(t *testing.T, nodes int, limits reading.TombstoneLimits, options string) *graveyard {
	g := openGraveyard(t, rand.New(rand.NewPCG(1, 2)), nodes, nodes, func(o *Options) { o.Storage.Tombstones, o.Storage.ColumnIndexSize = limits, 256 })
	g.create(options)
	return g
}

// repeat runs a statement, which has the word STAMP as for the method "write", with the numbers from 0 to count-1.
func (g *graveyard) repeat(count int, format string) {
	for i := range count {
		g.write(graveWrite{}, format, i)
	}
}

// execute runs a SELECT to the end of its first page, or a conditional write. It returns what the replicas have read too.
func (g *graveyard) execute(text string, cl cql.Consistency) (res exec.Result, read int, err error) {
	plan, env := g.plan(text)
	tally := new(cost.Tally)
	g.lines, env.Cost = nil, tally
	o := &exec.Options{Consistency: cl, Serial: cql.Serial, PageSize: 5000, Deadline: g}
	if body, writes := plan.Body.(*planner.ModificationPlan); writes {
		res, err = exec.NewModifier(g.Backend, exec.BatchLimits{}, 0).Modify(g.t.Context(), body, env, o, conditionSink{g})
	} else {
		res, err = exec.Select(g.t.Context(), g.Backend, plan, env, o, g)
	}
	counts := tally.Counts()
	return res, int(counts[cost.Rows] + counts[cost.Tombstones]), err
}

// setMode changes the transactional_mode of the table x.
func (g *graveyard) setMode(mode string) {
	g.change("ALTER TABLE x WITH transactional_mode = '%s'", mode)
	harness.Await(g.t, "the mode has changed", func() bool { return !g.Schema().Table("k", "x").Options.Transactions.Changing })
}

// conditionSink leaves the column [applied] out.
type conditionSink struct{ *graveyard }

func (s conditionSink) Row(cells [][]byte) error { return s.graveyard.Row(cells[1:]) }

// TestMissedDeletionsCostLittle lets the coordinator's replica miss the deletion of all rows but the last. Each loop that asks the replicas for
// more must make them read each row and tombstone only a few times.
func TestMissedDeletionsCostLittle(t *testing.T) {
	harness.Tier2(t)
	const deleted = 400
	for _, mode := range []string{"off", "full"} {
		harness.Bubble(t, func(t *testing.T) {
			g := ghosts(t, 2, reading.TombstoneLimits{}, " AND read_repair = 'NONE'")
			g.change("CREATE TABLE flat (k int PRIMARY KEY, v int) WITH read_repair = 'NONE'")
			g.purges = true // keeps the timestamps in order
			g.repeat(deleted+1, "INSERT INTO x (k, a, b, v, sai, classic) VALUES (1, %d, 0, 1, 1, 1) USING STAMP")
			g.repeat(deleted+1, "INSERT INTO flat (k, v) VALUES (%d, 1) USING STAMP")
			g.missed = 0
			g.repeat(deleted, "DELETE FROM x USING STAMP WHERE k = 1 AND a = %d AND b = 0")
			g.repeat(deleted, "DELETE FROM flat USING STAMP WHERE k = %d")
			g.setMode(mode)
			for text, want := range map[string]string{
				"SELECT a FROM x WHERE k = 1 LIMIT 1":                           "[400]",
				"SELECT a FROM x WHERE k IN (0, 1) PER PARTITION LIMIT 1":       "[400]",
				"SELECT a FROM x LIMIT 1":                                       "[400]",
				"SELECT DISTINCT k FROM x WHERE k = 1 LIMIT 1":                  "[1]",
				"SELECT a FROM x WHERE k = 1 AND v = 1 LIMIT 1 ALLOW FILTERING": "[400]",
				"SELECT a FROM x WHERE sai = 1 LIMIT 1":                         "[400]",
				"SELECT a FROM x WHERE classic = 1 LIMIT 1":                     "[400]",
				"SELECT k FROM flat LIMIT 1":                                    "[400]",
				"SELECT k FROM flat WHERE v = 1 LIMIT 1 ALLOW FILTERING":        "[400]",
				"UPDATE x SET s = 1 WHERE k = 1 IF s = 0":                       "[-1]",
			} {
				_, read, err := g.execute(text, cql.Quorum)
				if err != nil || !slices.Equal(g.lines, []string{want}) || read < deleted || read > 12*deleted {
					t.Errorf("%s, transactions %s: %v, %v, with %d rows and tombstones read", text, mode, g.lines, err, read)
				}
			}
		})
	}
}

// TestDeletedRangeIsSkipped deletes most rows of an SSTable. A read that walked over them would pass its share, and end its page early.
func TestDeletedRangeIsSkipped(t *testing.T) {
	harness.Tier2(t)
	harness.Bubble(t, func(t *testing.T) {
		g := ghosts(t, 2, reading.TombstoneLimits{Share: 150}, "")
		g.purges, g.dueEvery = true, 1
		g.repeat(1000, "INSERT INTO x (k, a, b) VALUES (1, %d, 0) USING STAMP")
		flush := func() {
			for _, n := range g.nodes {
				g.flushOn(n)
			}
		}
		flush()
		g.write(graveWrite{}, "DELETE FROM x USING STAMP WHERE k = 1 AND a > 0 AND a < 999")
		for _, place := range []string{"a memtable", "an SSTable"} {
			for _, cl := range []cql.Consistency{cql.One, cql.All} {
				for where, want := range map[string]string{
					"": "[[0] [999]]", "WHERE k = 1": "[[0] [999]]", "WHERE k = 1 AND a > 5": "[[999]]", "WHERE a > 5": "[[999]]",
					"WHERE k = 1 ORDER BY a DESC": "[[999] [0]]", "WHERE k = 1 AND a > 5 AND a < 900 ORDER BY a DESC": "[]",
				} {
					res, _, err := g.execute("SELECT a FROM x "+where+" ALLOW FILTERING", cl)
					if err != nil || fmt.Sprint(g.lines) != want || res.PagingState != nil {
						t.Errorf("the deletion is in %s, %v, %s: %v, %v, state %x", place, cl, where, g.lines, err, res.PagingState)
					}
				}
			}
			flush()
		}
	})
}

// TestEachKindOfTombstoneEndsAPage checks that no kind of tombstone makes a short page go on when its time is up.
func TestEachKindOfTombstoneEndsAPage(t *testing.T) {
	harness.Tier2(t)
	for _, options := range []string{"", " AND gc_grace_seconds = 0"} {
		harness.Bubble(t, func(t *testing.T) {
			g := ghosts(t, 2, reading.TombstoneLimits{Share: 5}, options)
			g.purges, g.dueEvery = true, 1
			for k, deletion := range []string{"a = %d AND b = 0", "a = %d", "a > %d AND a <= %[1]d + 1", "a < 20 + 0 * %d"} {
				g.repeat(20, fmt.Sprintf("INSERT INTO x (k, a, b, s, v, sai, classic) VALUES (%d, %%d + 1, 0, 1, 1, 1, 1) USING STAMP", k))
				g.write(graveWrite{}, "INSERT INTO x (k, a, b, v, sai, classic) VALUES (%d, 99, 0, 1, 1, 1) USING STAMP", k)
				g.flushOn(g.nodes[0])
				g.flushOn(g.nodes[1])
				g.repeat(20, fmt.Sprintf("DELETE FROM x USING STAMP WHERE k = %d AND %s", k, deletion))
				time.Sleep(2 * time.Second) // with no grace, the replicas purge the tombstones from their answers
				for _, cl := range []cql.Consistency{cql.One, cql.All} {
					for _, text := range []string{"a FROM x WHERE k = %d LIMIT 1", "DISTINCT k FROM x WHERE k = %d", "count(*) FROM x WHERE k = %d GROUP BY k",
						"a FROM x WHERE k = %d AND v = 1 ALLOW FILTERING"} {
						res, _, err := g.execute("SELECT "+fmt.Sprintf(text, k), cl)
						if err != nil || len(g.lines) > 0 || res.PagingState == nil {
							t.Errorf("%s%s, %v, %s: %v, %v, state %x", deletion, options, cl, text, g.lines, err, res.PagingState)
						}
					}
				}
			}
		})
	}
}

// TestTombstonesOfAllBlocksCount checks the warning and the failure of reads whose tombstones come in many blocks.
func TestTombstonesOfAllBlocksCount(t *testing.T) {
	harness.Tier2(t)
	for _, nodes := range []int{1, 2} {
		for _, mode := range []string{"off", "full"} {
			harness.Bubble(t, func(t *testing.T) {
				g := ghosts(t, nodes, reading.TombstoneLimits{Warn: 5, Fail: 50, Share: 10}, "")
				g.repeat(40, "DELETE FROM x USING STAMP WHERE k = 1 AND a = %d AND b = 0")
				res, _, err := g.execute("SELECT a FROM x", cql.Quorum)
				if err != nil || len(res.Warnings) != 1 || !strings.HasPrefix(res.Warnings[0], "Read 0 live rows and 40 tombstone cells") {
					t.Errorf("%d nodes: %q, %v", nodes, res.Warnings, err)
				}
				g.repeat(60, "DELETE FROM x USING STAMP WHERE k = 1 AND a = %d AND b = 0")
				g.setMode(mode)
				for _, text := range []string{"SELECT a FROM x", "SELECT count(*) FROM x WHERE k = 1", "UPDATE x SET s = 1 WHERE k = 1 IF s = 0"} {
					_, _, err := g.execute(text, cql.Quorum)
					e, ok := errors.AsType[*cql.Error](err)
					if !ok || e.Code != cql.CodeReadFailure || !strings.Contains(e.Message, "READ_TOO_MANY_TOMBSTONES") {
						t.Errorf("%d nodes, transactions %s, %s: %v", nodes, mode, text, err)
					}
				}
			})
		}
	}
}
