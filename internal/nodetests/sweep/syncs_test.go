//go:build invariants

package sweep

import (
	"errors"
	"fmt"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/config"
	"github.com/helenusdb/helenus/cluster/instance/keysource"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/client"
	"github.com/helenusdb/helenus/cql/wire"
	"github.com/helenusdb/helenus/internal/harness"
)

// writeKind is a way to write the rows of the keys from 0 to 7 into a new table.
type writeKind struct {
	name   string
	schema []string
	// write has one statement for each key, unless it is a batch.
	write, begin, end string
	// read names the table that must have the rows.
	read string
}

// writeKinds have the sign @ in place of the table's name. Their values are so long that no record survives a power cut by chance.
var writeKinds = []writeKind{
	{name: "plain", write: insertLong},
	{name: "conditional", write: insertLong + " IF NOT EXISTS"},
	{name: "batched", write: insertLong + ";", begin: "BEGIN UNLOGGED BATCH ", end: "APPLY BATCH"},
	{name: "atomic", write: insertLong + ";", begin: "BEGIN BATCH ", end: "APPLY BATCH"},
	{name: "counted", write: "UPDATE ks.@ SET n = n + 1 WHERE k = # AND v = " + longText, schema: []string{
		"CREATE TABLE ks.@ (k int, v text, n counter, PRIMARY KEY (k, v))",
	}},
	{name: "viewed", write: insertLong, read: "ks.by_value", schema: []string{
		createLong, "CREATE MATERIALIZED VIEW ks.by_value AS SELECT * FROM ks.@ WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY (v, k)",
	}},
	{name: "transacted", write: insertLong + ";", begin: "BEGIN TRANSACTION ", end: "COMMIT TRANSACTION", schema: []string{
		createLong + " WITH transactional_mode = 'full'",
	}},
}

const createLong = "CREATE TABLE ks.@ (k int PRIMARY KEY, v text)"

var (
	longText   = "'" + strings.Repeat("x", 6000) + "'"
	insertLong = "INSERT INTO ks.@ (k, v) VALUES (#, " + longText + ")"
)

// TestPowerCutKeepsEachKindOfWrite cuts the power of all nodes at the moment of an answer. One node syncs more slowly than the others, and
// must have each write at ALL by itself.
func TestPowerCutKeepsEachKindOfWrite(t *testing.T) {
	noLimit := func(c *config.Config) { c.BatchFailBytes = 1 << 20 }
	for _, encrypts := range harness.ByTier([]bool{false}, []bool{false}, []bool{false, true}) {
		t.Run(fmt.Sprint("encrypted ", encrypts), func(t *testing.T) {
			onSyncRigs(t, []int{1, 3}, func(c *config.Config) {
				if noLimit(c); encrypts {
					c.Keys = []keysource.Source{firstKey}
				}
			}, cutAfterEachKind)
		})
	}
}

func cutAfterEachKind(r *syncRig) {
	const keys = 8
	for i, kind := range writeKinds {
		// The first node coordinates. So it is slow in one round, and another replica is in the next.
		for slow := range min(2, len(r.nodes)) {
			named := strings.NewReplacer("@", kind.name)
			if slow == 0 && kind.schema == nil {
				r.do(cql.One, named.Replace(createLong))
			}
			for j := 0; j < len(kind.schema) && slow == 0; j++ {
				r.do(cql.One, named.Replace(kind.schema[j]))
			}
			write := func(from int) error {
				if kind.begin != "" {
					_, err := r.nodes[0].query(cql.All, kind.begin+forKeys(from, keys, named.Replace(kind.write))+kind.end)
					return err
				}
				for k := from; k < from+keys; k++ {
					if _, err := r.nodes[0].query(cql.All, forKeys(k, 1, named.Replace(kind.write))); err != nil {
						return err
					}
				}
				return nil
			}
			r.disks[slow].delay.Store(int64(8 * syncTime))
			r.await("the writes succeed", func() error { return write(slow * keys) })
			r.disks[slow].delay.Store(int64(syncTime))
			r.cutPower(uint64(i))
			table := kind.read
			if table == "" {
				table = "ks." + kind.name
			}
			res, err := r.nodes[slow].query(cql.One, "SELECT k FROM "+table)
			if want := (slow + 1) * keys; err != nil || len(res.Rows) != want {
				r.t.Errorf("%s: node %d has %d of %d rows: %v", kind.name, slow+1, len(res.Rows), want, err)
			}
		}
	}
}

// TestPowerCutAfterWriteDuringSync lets a read pass a second write to an encrypted log while the first write is being synced.
func TestPowerCutAfterWriteDuringSync(t *testing.T) {
	onSyncRigs(t, []int{1}, func(c *config.Config) { c.Keys = []keysource.Source{firstKey} }, func(r *syncRig) {
		for k := range 6 {
			r.do(cql.One, "INSERT INTO lone.t (k) VALUES (0)") // a start has syncs of its own
			for i, text := range []string{"INSERT INTO lone.t (k) VALUES (1)", "SELECT k FROM lone.t"} {
				conn, err := client.Dial(harness.Context(r.t), r.nodes[0].native.Load().String(), client.Options{})
				r.must(err)
				r.t.Cleanup(conn.Close)
				time.AfterFunc(time.Duration(i+1)*syncTime/4, func() { _, _ = conn.Query(text) }) // the power cut may come first
			}
			r.do(cql.One, fmt.Sprintf("INSERT INTO ks.t (k) VALUES (%d)", k))
			r.cutPower(uint64(k))
			if got := len(r.do(cql.One, "SELECT k FROM ks.t").Rows); got != k+1 {
				r.t.Fatalf("%d of %d rows are left", got, k+1)
			}
		}
	})
}

// TestPowerCutKeepsSchemaChanges cuts the power of all nodes at the moment at which a change of the schema is answered.
func TestPowerCutKeepsSchemaChanges(t *testing.T) {
	onSyncRigs(t, []int{1, 3}, nil, func(r *syncRig) {
		comment := " WITH comment = " + longText
		for i, c := range []struct{ change, proof string }{
			{"CREATE TABLE ks.made (k int PRIMARY KEY)" + comment, "SELECT k FROM ks.made"},
			{"ALTER TABLE ks.made ADD v int", "SELECT v FROM ks.made"},
			{"DROP TABLE ks.made", "CREATE TABLE ks.made (other int PRIMARY KEY)"},
		} {
			r.do(cql.One, c.change)
			r.cutPower(uint64(i))
			r.await("the change is still there", func() error {
				_, err := r.nodes[0].query(cql.All, c.proof)
				return err
			})
		}
	})
}

// TestPowerCutKeepsHintsAtAny writes rows of which the only copy is a hint.
func TestPowerCutKeepsHintsAtAny(t *testing.T) {
	onSyncRigs(t, []int{3}, nil, func(r *syncRig) {
		const keys = 30
		r.must(r.nodes[2].stop())
		for k := range keys {
			r.do(cql.Any, forKeys(k, 1, "INSERT INTO lone.t (k) VALUES (#)"))
		}
		r.cutPower(1)
		time.Sleep(time.Minute) // the hints are delivered
		if got := len(r.do(cql.One, "SELECT k FROM lone.t").Rows); got != keys {
			r.t.Errorf("%d of %d rows are left", got, keys)
		}
	})
}

// TestWhatWasReadSurvives reads a row whose write waits for its sync.
func TestWhatWasReadSurvives(t *testing.T) {
	onSyncRigs(t, []int{1}, nil, func(r *syncRig) {
		n := r.nodes[0]
		r.do(cql.One, "CREATE TABLE ks.long (k int PRIMARY KEY, v text)")
		insert := strings.ReplaceAll(insertLong, "@", "long")
		powerCut := func() { r.cutPower(1) }
		for k, c := range []struct {
			level cql.Consistency
			read  string
			fault func()
		}{
			{cql.One, "SELECT k FROM ks.long WHERE k = #", func() { n.kill(); r.start() }},
			{cql.Serial, "SELECT k FROM ks.long WHERE k = #", powerCut},
			{cql.One, "UPDATE ks.long SET v = '' WHERE k = # IF v = null", powerCut},
		} {
			r.begin("INSERT INTO ks.t (k) VALUES (0)") // its sync keeps the next record in the log's buffer
			r.begin(forKeys(k, 1, insert))
			if rows := r.do(c.level, forKeys(k, 1, c.read)).Rows; len(rows) != 1 {
				r.t.Fatalf("%s finds %d rows", c.read, len(rows))
			}
			if c.fault(); len(r.do(cql.One, forKeys(k, 1, "SELECT k FROM ks.long WHERE k = #")).Rows) != 1 {
				r.t.Errorf("%s at %v has seen a row that is gone", c.read, c.level)
			}
		}
	})
}

func TestSyncsInARow(t *testing.T) {
	onSyncRigs(t, []int{1, 3}, nil, func(r *syncRig) {
		r.do(cql.One, "CREATE KEYSPACE quick WITH durable_writes = false AND "+replication(len(r.nodes)))
		r.do(cql.One, "CREATE TABLE quick.t (k int PRIMARY KEY, v int)")
		r.do(cql.Quorum, "INSERT INTO ks.t (k) VALUES (-1) IF NOT EXISTS") // the first vote stores the bound of the ballots
		r.do(cql.Quorum, "INSERT INTO lone.t (k) VALUES (-1) IF NOT EXISTS")
		twoInRing := min(2, len(r.nodes))
		twenty := func(kind, statement string) string {
			return "BEGIN " + kind + " BATCH " + forKeys(0, 20, statement) + "APPLY BATCH"
		}
		for _, c := range []struct {
			text string
			want int
		}{
			{"INSERT INTO ks.t (k) VALUES (100) IF NOT EXISTS", twoInRing},
			{"UPDATE ks.t SET v = 1 WHERE k = 100 IF EXISTS", twoInRing},
			{"UPDATE lone.t SET v = 1 WHERE k = -1 IF EXISTS", twoInRing},
			{"INSERT INTO ks.t (k) VALUES (1)", 1},
			{twenty("UNLOGGED", "INSERT INTO ks.t (k) VALUES (#);"), 1},
			{twenty("UNLOGGED", "INSERT INTO lone.t (k) VALUES (#);"), 1},
			{twenty("", "INSERT INTO ks.t (k) VALUES (#);"), twoInRing},
			{twenty("COUNTER", "UPDATE ks.c SET v = v + 1 WHERE k = #;"), twoInRing},
			{"INSERT INTO quick.t (k) VALUES (1)", 0},
			{"BEGIN UNLOGGED BATCH INSERT INTO quick.t (k) VALUES (1); INSERT INTO ks.t (k) VALUES (1); APPLY BATCH", 1},
			{"SELECT * FROM ks.t WHERE k = 1", 0},
		} {
			if got := r.syncsInRow(cql.Quorum, c.text); got != c.want {
				r.t.Errorf("%.70s waits for %d syncs in a row, and not %d", c.text, got, c.want)
			}
		}
	})
}

func TestLoneClientPaysOneSync(t *testing.T) {
	onSyncRigs(t, []int{1}, nil, func(r *syncRig) {
		const writes = 50
		r.do(cql.One, "INSERT INTO ks.t (k) VALUES (0)")
		before, begun := r.disks[0].syncs.Load(), time.Now()
		for k := range writes {
			r.do(cql.One, forKeys(k, 1, "INSERT INTO ks.t (k) VALUES (#)"))
		}
		if syncs, took := r.disks[0].syncs.Load()-before, time.Since(begun); syncs != writes || took > writes*syncTime*11/10 {
			r.t.Errorf("%d writes take %d syncs and %v", writes, syncs, took)
		}
	})
}

func TestPeriodicWaitsForNoSync(t *testing.T) {
	onSyncRigs(t, []int{1, 3}, func(c *config.Config) { c.CommitlogSync = "periodic" }, func(r *syncRig) {
		if got := r.syncsInRow(cql.All, "INSERT INTO ks.t (k) VALUES (1)"); got != 0 {
			r.t.Errorf("a write waits for %d syncs", got)
		}
		checkup, _ := r.nodes[0].nodetool("checkup") // it fails, because it finds a risk
		for _, text := range []string{checkup, r.nodes[0].log.String()} {
			if !strings.Contains(text, "a power cut can lose") {
				r.t.Errorf("the risk is not named:\n%s", text)
			}
		}
	})
}

// TestHeldSync keeps the first node's syncs from ending.
func TestHeldSync(t *testing.T) {
	onSyncRigs(t, []int{1, 3}, nil, func(r *syncRig) {
		const writes = 500
		n := r.nodes[0]
		r.do(cql.All, "INSERT INTO ks.t (k) VALUES (-1)")
		var requests []client.Request
		for k := range writes {
			requests = append(requests, requestAt(cql.Quorum, forKeys(k, 1, "INSERT INTO ks.t (k) VALUES (#)")))
		}
		requests = append(requests, requestAt(cql.One, "SELECT k FROM ks.t WHERE k = -1"))
		r.disks[0].held.Store(true)
		for range 4 {
			begun := time.Now()
			r.must(n.conn.SendAll(requests, func(i int, err error) {
				e, _ := errors.AsType[*cql.Error](err)
				if took := time.Since(begun); i == writes || len(r.nodes) > 1 {
					if err != nil || took > 10*syncTime {
						r.t.Errorf("request %d ends after %v: %v", i, took, err)
					}
				} else if e == nil || e.Code != cql.CodeWriteTimeout || took < 2*time.Second || took > 4*time.Second {
					r.t.Errorf("write %d ends after %v: %v", i, took, err)
				}
			}))
			if len(r.nodes) > 1 {
				r.do(cql.Quorum, "UPDATE ks.t SET v = 1 WHERE k = -1 IF EXISTS")
				r.do(cql.Quorum, "BEGIN BATCH "+forKeys(0, 5, "INSERT INTO ks.t (k) VALUES (#);")+"APPLY BATCH")
				time.Sleep(time.Second)
			}
		}
		if waiting := goroutinesIn("commitlog.Commit.Wait"); waiting > writes/10 {
			r.t.Errorf("%d goroutines wait for a sync", waiting)
		}
		r.disks[0].held.Store(false)
		for restart := range 2 {
			r.do(cql.All, forKeys(writes+restart, 1, "INSERT INTO ks.t (k) VALUES (#)"))
			r.cutPower(1)
		}
		if got := len(r.do(cql.One, "SELECT k FROM ks.t").Rows); got != writes+3 {
			r.t.Errorf("the table has %d rows", got)
		}
	})
}

// TestEachKindOfWriteWaitsAlike lets many writers change one partition. They share their syncs, unless they need the consensus of several
// nodes. While all syncs are held, each write ends soon after its timeout, which is 5 s for counters, and a read of another partition is answered.
func TestEachKindOfWriteWaitsAlike(t *testing.T) {
	onSyncRigs(t, []int{1, 3}, nil, func(r *syncRig) {
		const writers = 64
		r.do(cql.One, "CREATE TABLE ks.x (k int PRIMARY KEY, v int) WITH transactional_mode = 'full'")
		r.do(cql.One, "CREATE TABLE ks.l (k int PRIMARY KEY, l list<int>)")
		r.do(cql.All, "INSERT INTO ks.l (k, l) VALUES (1, [1])")
		hold := func(held bool) {
			for _, d := range r.disks {
				d.held.Store(held)
			}
		}
		read := "SELECT v FROM ks.x WHERE k = 2"
		if len(r.nodes) > 1 { // on several nodes, the read of a transactional table may need a vote
			read = "SELECT v FROM ks.t WHERE k = 2"
		}
		for _, write := range []string{
			"UPDATE ks.t SET v = 1 WHERE k = 1", "UPDATE ks.t SET v = 2 WHERE k = 1 IF EXISTS", "UPDATE ks.t SET v = 2 WHERE k = 1 IF v = 9",
			"UPDATE ks.c SET v = v + 1 WHERE k = 1", "UPDATE ks.l SET l[0] = 2 WHERE k = 1",
			"BEGIN BATCH UPDATE ks.t SET v = 1 WHERE k = 1; UPDATE lone.t SET v = 1 WHERE k = 1; APPLY BATCH",
			"UPDATE ks.x SET v = 1 WHERE k = 1", "UPDATE ks.x SET v = 2 WHERE k = 1 IF EXISTS",
			"BEGIN TRANSACTION UPDATE ks.x SET v += 1 WHERE k = 1; COMMIT TRANSACTION",
		} {
			requests := slices.Repeat([]client.Request{requestAt(cql.One, write)}, writers)
			before := r.disks[0].syncs.Load()
			needsConsensus := len(r.nodes) > 1 && (strings.Contains(write, " IF ") || strings.Contains(write, "ks.x"))
			if !needsConsensus {
				r.must(r.nodes[0].conn.SendAll(requests, func(_ int, err error) { r.must(err) }))
				if syncs := r.disks[0].syncs.Load() - before; syncs > writers/8 {
					r.t.Errorf("%s: %d writers take %d syncs", write, writers, syncs)
				}
			}

			hold(true)
			r.begin("UPDATE ks.t SET v = 1 WHERE k = 1")
			begun := time.Now()
			r.must(r.nodes[0].conn.SendAll(append(requests, requestAt(cql.One, read)), func(i int, err error) {
				e, _ := errors.AsType[*cql.Error](err)
				// A transaction that is known not to be committed says so by another code.
				timedOut := e != nil && (e.Code == cql.CodeWriteTimeout || strings.Contains(e.Message, "timed out and was not committed"))
				if took := time.Since(begun); (i == writers && (err != nil || took > syncTime)) || (i < writers && (!timedOut || took > 8*time.Second)) {
					r.t.Errorf("%s: request %d ends after %v: %v", write, i, took, err)
				}
			}))
			hold(false)
			time.Sleep(time.Minute) // the node no longer counts as sick
		}
	})
}

// goroutinesIn counts the goroutines of the caller's bubble that are inside a function.
func goroutinesIn(function string) (count int) {
	buf := make([]byte, 16<<20)
	stacks := strings.Split(string(buf[:runtime.Stack(buf, true)]), "\n\n")
	bubble := regexp.MustCompile(`synctest bubble \d+]`).FindString(stacks[0]) // the caller comes first
	for _, stack := range stacks {
		if strings.Contains(stack, bubble) && strings.Contains(stack, function) {
			count++
		}
	}
	return count
}

// TestFailedSync checks that no driver is told to send a write again that is applied already.
func TestFailedSync(t *testing.T) {
	onSyncRigs(t, []int{1}, func(c *config.Config) { c.CommitPolicy = "stop_commit" }, func(r *syncRig) {
		r.do(cql.One, "INSERT INTO ks.t (k) VALUES (0)")
		r.disks[0].broken.Store(true)
		requests := slices.Repeat([]client.Request{requestAt(cql.One, "UPDATE ks.c SET v = v + 1 WHERE k = 1")}, 3)
		r.must(r.nodes[0].conn.SendAll(requests, func(_ int, err error) {
			e, _ := wire.AsError(err)
			if failure, ok := e.Detail.(*cql.WriteFailure); !ok || failure.Type != cql.WriteCounter {
				r.t.Errorf("an increment ends with %v", err)
			}
		}))
	})
}
