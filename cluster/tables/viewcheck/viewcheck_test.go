package viewcheck_test

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/instance/localring"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/node"
	"github.com/helenusdb/helenus/cluster/tables/viewcheck"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/harness/site"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// The rows of the table have the keys 0 to steadyRows-1, with v = 3*k, and those from busyKeys on, which the load changes. The first
// damagedRows are for planting differences, and so is absentKey, which the table lacks.
const absentKey, damagedRows, steadyRows, busyKeys = -1, 2, 20, 100

const (
	written = 1000    // the timestamp of the steady rows
	future  = 1 << 60 // a timestamp that no write beats
	rebuilt = "Rebuilt a materialized view"
	agrees  = "ks.mv agrees with its table\n"
	mended  = "ks.mv differed from its table, was rebuilt, and agrees now\n"
)

type cluster struct {
	*site.Site
	t *testing.T
}

func start(t *testing.T, nodes, replicas int, settings string, changes ...func(*localring.Options)) cluster {
	c := cluster{site.Start(t, nodes, "num_tokens: 2\nmaterialized_views_enabled: true\n"+settings, changes...), t}
	conn := c.dial(0)
	c.Run(conn, fmt.Sprintf("CREATE KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}", replicas),
		"CREATE TABLE ks.t (k int PRIMARY KEY, v int, w int, s set<int>)",
		"CREATE MATERIALIZED VIEW ks.mv AS SELECT * FROM ks.t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k)")
	for k := range steadyRows {
		c.Run(conn, fmt.Sprintf("INSERT INTO ks.t (k, v, w, s) VALUES (%d, %d, 1, {1}) USING TIMESTAMP %d", k, 3*k, written))
	}
	time.Sleep(time.Second)
	return c
}

func (c cluster) dial(i int) *client.Conn {
	conn, err := c.Dial(i, client.Options{})
	if err != nil {
		c.t.Fatal(err)
	}
	return conn
}

func (c cluster) node(i int) *node.Node { return c.Nodes[i].Instance().Node }

func (c cluster) must(err error) {
	if c.t.Helper(); err != nil {
		c.t.Fatal(err)
	}
}

func number(n int) []byte { return binary.BigEndian.AppendUint32(nil, uint32(n)) }

// damage writes to the view's row with v = 0 and k = 0, which is right so far, or to another row of that partition.
type damage func(b *request.Builder, view *schema.Table)

func inRow(k int, f func(*request.Builder, *schema.Table)) damage {
	return func(b *request.Builder, view *schema.Table) {
		b.Row([][]byte{number(k)})
		f(b, view)
	}
}

func marker(k int, at int64, ttl int32) damage {
	return inRow(k, func(b *request.Builder, _ *schema.Table) {
		l := row.Liveness{Timestamp: at, TTL: ttl, Expiry: row.NoLocal}
		if ttl > 0 {
			l.Expiry = time.Now().Unix() + int64(ttl%row.ExpiredTTL)
		}
		b.Liveness(l)
	})
}

func cell(column string, path, value []byte, at int64) damage {
	return inRow(0, func(b *request.Builder, view *schema.Table) {
		c := row.Cell{Column: view.ByName[column].ID, Path: path, Value: value, Timestamp: at, Local: row.NoLocal}
		if value == nil {
			c.Local = time.Now().Unix()
		}
		b.Cell(c)
	})
}

func deletion() row.Deletion { return row.Deletion{Timestamp: future, Local: time.Now().Unix()} }

var damages = []struct {
	name  string
	write damage
}{
	{"a row that the table lacks", marker(absentKey, future, 0)},
	{"a row under an old key", marker(1, written-1, 0)},
	{"a row that was removed at the same timestamp", marker(0, written, row.ExpiredTTL)},
	{"a row that expires", marker(0, future, 1e6)},
	{"a deleted row", inRow(0, func(b *request.Builder, _ *schema.Table) { b.DeleteRow(deletion()) })},
	{"a deleted partition", func(b *request.Builder, _ *schema.Table) { b.DeletePartition(deletion()) }},
	{"a wrong value that is newer", cell("w", nil, number(0), future)},
	{"a wrong value that wins the tie", cell("w", nil, number(2), written)},
	{"a right value with a wrong timestamp", cell("w", nil, number(1), written+1)},
	{"a deleted value", cell("w", nil, nil, future)},
	{"an element that the table lacks", cell("s", number(9), []byte{}, written)},
}

func (c cluster) mutation(d damage) []request.Mutation {
	var b request.Builder
	view := c.node(0).Schema().Table("ks", "mv")
	b.Reset(view, number(0), c.node(0).Partitioner().Token(number(0)))
	d(&b, view)
	return []request.Mutation{b.Mutation()}
}

// plant damages all replicas of the view.
func (c cluster) plant(d damage) {
	c.must(c.node(0).Proxy.Write(c.t.Context(), c.mutation(d), cql.WriteSimple, cql.All))
}

// rows returns the rows of a table with keys in a range, as one node answers.
func rows(conn *client.Conn, table string, cl cql.Consistency, from, to int32) (out []string, err error) {
	q := wire.Query{Text: []byte("SELECT k, v, w, s, writetime(w) FROM ks." + table), QueryParams: wire.QueryParams{Consistency: cl}}
	res, err := conn.Do(wire.OpQuery, q.Append(nil, 4))
	for _, r := range res.Rows {
		if k := types.Int32(r[0]); from <= k && k < to {
			out = append(out, fmt.Sprint(r))
		}
	}
	slices.Sort(out)
	return out, err
}

// expectEqual compares the view with the table through each running node, for the keys from the given one on.
func (c cluster) expectEqual(when string, from int32) {
	c.t.Helper()
	for i, n := range c.Nodes {
		if !n.Runs() {
			continue
		}
		conn := c.dial(i)
		want, err := rows(conn, "t", cql.One, from, 1<<30)
		got, failed := rows(conn, "mv", cql.One, from, 1<<30)
		if conn.Close(); err != nil || failed != nil || len(want) < steadyRows-damagedRows || !slices.Equal(got, want) {
			c.t.Fatalf("%s: the view of node %d has\n%v\nand not\n%v\n%v\n%s", when, i, got, want, errors.Join(err, failed), c.Logged())
		}
	}
}

// load changes the view's keys of some rows, and checks that no right row of the view is ever missing. It runs until stop is called.
func (c cluster) load() (stop func()) {
	var over atomic.Bool
	var all sync.WaitGroup
	for i, n := range c.Nodes {
		n.SlowLink(time.Duration(1+2*i) * time.Millisecond)
		conn := c.dial(i)
		all.Go(func() {
			for round := 0; !over.Load(); round++ {
				_, err := conn.Query(fmt.Sprintf("UPDATE ks.t SET v = %d, w = %d WHERE k = %d", busyKeys+round%3, round, busyKeys+i*2+round%2))
				if err == nil && round%8 == 0 {
					var got []string
					if got, err = rows(conn, "mv", []cql.Consistency{cql.One, cql.All}[round/8%2], damagedRows, steadyRows); len(got) != steadyRows-damagedRows {
						err = errors.Join(err, fmt.Errorf("the view has %d of its steady rows", len(got)))
					}
				}
				if time.Sleep(3 * time.Millisecond); err != nil {
					c.t.Error(err)
					return
				}
			}
		})
	}
	return sync.OnceFunc(func() {
		over.Store(true)
		all.Wait()
		time.Sleep(time.Second)
	})
}

func (c cluster) check(i int, want string) {
	c.t.Helper()
	if got, _ := c.TryTool(i, "checkviews ks"); !strings.Contains(got, want) {
		c.t.Fatalf("checkviews says %q, and not %q\n%s", got, want, c.Logged())
	}
}

func (c cluster) expectCheckup(want string) {
	c.t.Helper()
	if got, _ := c.TryTool(0, "checkup"); !strings.Contains(got, want) {
		c.t.Fatalf("checkup lacks %q:\n%s", want, got)
	}
}

func TestDifferencesAreMendedUnderLoad(t *testing.T) {
	for _, replicas := range harness.ByTier([]int{2}, []int{2}, []int{1, 2, 3}) {
		harness.Bubble(t, func(t *testing.T) {
			c := start(t, 3, replicas, "")
			conn := c.dial(0)
			before := c.node(0).Schema()
			for i, d := range damages[harness.ByTier(8, 0, 0):] {
				stop := c.load()
				t.Cleanup(stop)
				c.plant(d.write)
				c.check(i%3, mended)
				stop()
				c.expectEqual(d.name, absentKey)
			}
			if c.node(0).Schema() != before {
				t.Error("a rebuild has changed the schema, which clients would notice")
			}
			c.Run(conn, "UPDATE ks.t SET w = 5 WHERE k = 0") // no wrong data are left to hide this
			time.Sleep(time.Second)
			c.expectEqual("after a write", absentKey)
			if out := c.Tool(0, "listsnapshots"); !strings.Contains(out, "rebuilt-") {
				t.Errorf("the old data have no snapshot:\n%s", out)
			}
		})
	}
}

func TestRightViewIsNotRebuilt(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		c := start(t, 3, 2, "")
		var settled atomic.Int32
		for i := range c.Nodes {
			c.node(i).ViewChecks.Intercept(func(_ netip.AddrPort, step string) error {
				if step == "settle" {
					settled.Add(1)
				}
				return nil
			})
		}
		defer c.load()()
		checks := harness.Count(t, "CHECKS", harness.ByTier(6, 12, 100))
		for i := range checks {
			c.check(i%3, agrees)
		}
		t.Logf("%d of %d checks have met a row that differed on all replicas for a moment", settled.Load()/2, checks)
		if strings.Contains(c.Logged(), rebuilt) {
			t.Error("the view was rebuilt")
		}
	})
}

// TestKillAtEachStep holds a step of a rebuild back from the last node, lets the others take it, and then kills the leader or that node.
func TestKillAtEachStep(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		c := start(t, 3, 2, "")
		last := viewcheck.RebuildSteps
		// Tier 2 interrupts the filling and the discarding. The step after the last is the first of the final comparison.
		for step := harness.ByTier(last-1, last-3, 0); step <= harness.ByTier(last-1, last-1, last); step++ {
			victims := []int{0, 2}
			for _, victim := range harness.ByTier(victims[1:], victims[step%2:][:1], victims) {
				when := fmt.Sprintf("a kill of node %d at step %d", victim, step)
				c.plant(damages[(2*step+victim)%len(damages)].write)
				reached, killed := make(chan struct{}), make(chan struct{})
				var taken atomic.Int32
				c.node(0).ViewChecks.Intercept(func(to netip.AddrPort, name string) error {
					if to.Addr().String() != c.Nodes[2].Host() || taken.Load() == 0 && name != "condemn" || int(taken.Add(1)) != step+1 {
						return nil
					}
					close(reached)
					<-killed
					return messaging.ErrTimeout
				})
				var command sync.WaitGroup
				command.Go(func() { c.TryTool(0, "checkviews") })
				<-reached
				time.Sleep(time.Second)
				c.must(c.Nodes[victim].Kill())
				close(killed)
				command.Wait()
				c.must(c.Revive(t.Context(), c.Nodes[victim]))
				c.expectEqual(when, damagedRows)
				c.expectCheckup("ks.mv differs")
				harness.Await(t, "the rebuild is finished after "+when, func() bool {
					time.Sleep(10 * time.Second)
					out, _ := c.TryTool(1, "checkup")
					return strings.Contains(out, "The view ks.mv last agreed")
				})
				c.expectEqual(when, absentKey)
			}
		}
	})
}

// TestRebuildCopiesNoOldData damages one replica, and reads all replicas during the rebuild.
func TestRebuildCopiesNoOldData(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		c := start(t, 2, 2, "")
		conn := c.dial(1)
		c.plant(damages[0].write)
		c.node(0).ViewChecks.Intercept(func(_ netip.AddrPort, step string) (err error) {
			switch step {
			case "claim": // the leader takes the step meanwhile, but the other node has not begun it
				_, err = c.node(1).ViewChecks.Engine().Apply(c.mutation(damages[4].write))
			case "fill":
				_, err = rows(conn, "mv", cql.All, 0, 0)
			}
			return err
		})
		c.check(0, mended)
		c.expectEqual("after the rebuild", absentKey)
	})
}

// TestRebuildRepairsTheTable has a replica of the table that has missed a write. Its old row must not enter the rebuilt view.
func TestRebuildRepairsTheTable(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		c := start(t, 2, 2, "hinted_handoff_enabled: false\nauto_repair: false")
		c.must(c.Nodes[1].Kill())
		c.check(0, "is down")
		c.Run(c.dial(0), "UPDATE ks.t SET v = 50 WHERE k = 5")
		c.must(c.Revive(t.Context(), c.Nodes[1]))
		c.check(0, agrees)
		c.plant(damages[0].write)
		c.check(0, mended)
		c.expectEqual("after the rebuild", absentKey)
		if got := c.Run(c.dial(1), "SELECT k FROM ks.mv WHERE v = 15").Rows; len(got) > 0 {
			t.Errorf("the view has the old row: %v", got)
		}
	})
}

// TestLateUpdatesAreAwaited checks that an update in the batch log is no difference, and that old data stay until the new ones have arrived.
func TestLateUpdatesAreAwaited(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		c := start(t, 2, 1, "")
		conn, view := c.dial(0), c.node(0).Schema().Table("ks", "mv").ID
		c.must(c.node(1).ViewChecks.DelayUpdates(view, time.Second))
		for k := range 20 {
			c.Run(conn, fmt.Sprintf("UPDATE ks.t SET v = %d WHERE k = %d", 2*busyKeys+k, busyKeys+k))
		}
		if got, err := rows(conn, "mv", cql.All, busyKeys, 2*busyKeys); err != nil || len(got) == 20 {
			t.Fatal("no update is late:", err)
		}
		c.check(0, agrees)

		c.plant(damages[0].write)
		c.node(0).ViewChecks.Intercept(func(_ netip.AddrPort, step string) (err error) {
			switch step {
			case "fill":
				err = c.node(1).ViewChecks.DelayUpdates(view, time.Second)
			case "sketch": // the second one follows the discarding
				var got []string
				if got, err = rows(conn, "mv", cql.All, 0, steadyRows); len(got) != steadyRows {
					t.Errorf("the view has %d of its steady rows", len(got))
				}
			}
			return err
		})
		c.check(0, mended)
	})
}

func TestRefusingPeerStopsTheCheck(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		c := start(t, 2, 2, "")
		c.plant(damages[0].write)
		c.node(0).ViewChecks.Intercept(func(netip.AddrPort, string) error {
			return &messaging.Failure{Text: "this node does not serve verb 117"}
		})
		c.check(0, "does not serve")
		c.expectCheckup("does not serve")
		c.check(1, mended)
	})
}

func TestSingleNodeChecksUnasked(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		c := start(t, 1, 1, "auto_repair_full_interval: 1d")
		expectRebuilds := func(after time.Duration, want int) {
			t.Helper()
			time.Sleep(after)
			if got := strings.Count(c.Logged(), rebuilt); got != want {
				t.Fatalf("%d rebuilds, want %d\n%s", got, want, c.Logged())
			}
		}
		c.plant(damages[4].write)
		c.expectCheckup("has not been found to agree")
		expectRebuilds(59*time.Minute, 0)
		expectRebuilds(2*time.Minute, 1)
		c.expectCheckup("The view ks.mv last agreed with its table at " + time.Now().UTC().Format("2006-01-02T"))

		c.plant(damages[6].write)
		c.Tool(0, "scrub ks t")
		expectRebuilds(15*time.Second, 2)
		c.expectEqual("after a scrub", absentKey)

		c.plant(damages[0].write)
		c.must(c.Nodes[0].Kill())
		c.must(c.Revive(t.Context(), c.Nodes[0]))
		expectRebuilds(2*time.Hour, 2) // the node remembers its last check
		if harness.ByTier(false, false, true) {
			expectRebuilds(23*time.Hour, 3)
		}
	})
}

// TestHiddenWriteIsMended writes a row with a timestamp below that of its deletion, which only the table has purged.
func TestHiddenWriteIsMended(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		c := start(t, 1, 1, "")
		c.check(0, agrees)
		conn := c.dial(0)
		c.Run(conn, fmt.Sprintf("DELETE FROM ks.t USING TIMESTAMP %d WHERE k = 0", future))
		c.Tool(0, "flush ks")
		c.Tool(0, "forcecompact ks t 0")
		c.Run(conn, "INSERT INTO ks.t (k, v) VALUES (0, 0)")
		if time.Sleep(5 * time.Minute); strings.Contains(c.Logged(), rebuilt) {
			t.Fatal("the view is checked twice within a day")
		}
		c.must(c.Nodes[0].Kill())
		time.Sleep(24 * time.Hour)
		c.must(c.Revive(t.Context(), c.Nodes[0]))
		harness.Await(t, "the view is rebuilt", func() bool {
			time.Sleep(10 * time.Second)
			return strings.Contains(c.Logged(), rebuilt)
		})
		c.expectEqual("after the rebuild", absentKey)
	})
}

func TestNoCheckWithoutAutoRepair(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		c := start(t, 1, 1, "auto_repair: false")
		c.plant(damages[0].write)
		c.Tool(0, "scrub ks t")
		time.Sleep(time.Minute)
		c.check(0, mended)
	})
}

// TestLostRowsStopTheCheck checks that a view stays as it is while it may have the last copy of rows.
func TestLostRowsStopTheCheck(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		c := start(t, 1, 1, "")
		c.plant(damages[0].write)
		gaps := c.node(0).ViewChecks.Gaps()
		c.must(gaps.Lose(refill.Gap{Table: c.node(0).Schema().Table("ks", "t").ID, Ranges: gaps.Everything(), Since: row.NoLocal, Held: true}))
		c.check(0, "it has lost rows")
	})
}

func TestPausedScheduleStartsNoCheck(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		c := start(t, 2, 2, "")
		c.plant(damages[0].write)
		c.Tool(0, "pauseautorepair")
		c.Tool(0, "scrub ks mv")
		if time.Sleep(15 * time.Second); strings.Contains(c.Logged(), rebuilt) {
			t.Fatal("the view was rebuilt")
		}
		c.Tool(0, "resumeautorepair")
		harness.Await(t, "the view is rebuilt", func() bool { return strings.Contains(c.Logged(), rebuilt) })
	})
}

// TestChangeOfReplicasStopsTheRebuild changes the replication just before the view is filled.
func TestChangeOfReplicasStopsTheRebuild(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		c := start(t, 2, 1, "")
		conn := c.dial(0)
		c.plant(damages[0].write)
		c.node(0).ViewChecks.Intercept(func(_ netip.AddrPort, step string) (err error) {
			if step == "repair" {
				_, err = conn.Query("ALTER KEYSPACE ks WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}")
			}
			return err
		})
		c.check(0, "the replicas are changing")
		time.Sleep(10 * time.Second)
		c.expectEqual("after the change", damagedRows)
		c.check(1, mended)
		c.expectEqual("after the rebuild", absentKey)
	})
}
