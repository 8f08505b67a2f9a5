package migration

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// A write at TWO reaches one side alone in these keyspaces: few has one replica here, and many has one at the origin.
const few, many = "few", "many"

// move is one migration under load.
type move struct {
	*testing.T
	load
	random *rand.Rand
	origin originRing
	target *start.Ring
	// there and here are the test's own sessions.
	there, here *gocql.Session
	longestHold int
}

// TestLive moves three nodes into three while clients write. A node is killed in each phase, and the switch is taken
// back once.
func TestLive(t *testing.T) {
	seeds, err := strconv.Atoi(cmp.Or(os.Getenv("MIGRATE_SEEDS"), "1"))
	must(t, err)
	origin := newOrigin(t)
	for seed := range uint64(seeds) {
		t.Run(fmt.Sprint(seed+1), func(t *testing.T) {
			m := &move{T: t, random: rand.New(rand.NewPCG(seed, 0)), origin: origin, target: newRing(t, 3, lateExpiry)}
			m.there, m.here, m.began = connect(t, origin.Ring, observing), connect(t, m.target), time.Now()
			m.fill()
			ctx, stop := context.WithCancel(t.Context())
			var wg sync.WaitGroup
			defer wg.Wait()
			defer stop()
			for i := range m.sessions {
				m.sessions[i] = connect(t, origin.Ring)
				wg.Go(func() { m.work(ctx, t, i, rand.New(rand.NewPCG(seed, uint64(i+1)))) })
			}
			m.goOn(t, 300)
			m.mirror()
			m.copy()
			m.verify()
			m.switchBothWays()
			m.pause(func() {
				m.turn("finish", "--keep", "helenus")
				m.expectEqual("at the end")
				m.judge(t, m.there)
			})
			m.goOn(t, 50)
			m.pause(func() { m.judge(t, m.here) })
			t.Logf("%d operations succeeded, %d failed; the longest hold took %d ms", m.succeeded.Load(), m.failed.Load(), m.longestHold)
		})
	}
}

func (m *move) fill() {
	run(m, m.there, "DROP KEYSPACE IF EXISTS shop", "DROP KEYSPACE IF EXISTS "+few, "DROP KEYSPACE IF EXISTS "+many)
	run(m, m.there, keyspace("shop", 3), keyspace(few, 3), keyspace(many, 1))
	run(m, m.here, keyspace(few, 1), keyspace(many, 3))
	run(m, m.there, slices.Concat(liveSchema, thingsSchema(few), thingsSchema(many))...)
	for id := range oldRows {
		harness.AwaitSuccess(m, func() error { return m.enter(m.there, id) })
	}
	m.ids.Store(oldRows)
	for k := range registers {
		run(m, m.there, fmt.Sprintf("INSERT INTO shop.registers (k, v) VALUES (%d, 0) IF NOT EXISTS", k))
	}
	for _, ks := range []string{few, many} {
		m.scribble(m.there, ks, gocql.One)
	}
	m.writeLate(m.there, -1)
}

// writeLate writes a row that expires in 2045, if the origin can hold it.
func (m *move) writeLate(s *gocql.Session, id int) {
	if ttl := time.Until(time.Date(2045, 6, 1, 0, 0, 0, 0, time.UTC)) / time.Second; modern {
		harness.AwaitSuccess(m, s.Query("INSERT INTO shop.ledger (k, id, v) VALUES (-1, ?, 1) USING TTL ?", id, int(ttl)).Exec)
		m.entries.Store(id, true)
	}
}

// scribble sends writes of every kind. At TWO, a plain write must not be acknowledged.
func (m *move) scribble(s *gocql.Session, ks string, level gocql.Consistency) {
	for i := range 100 {
		text, values := anyWrite(m.random, ks)
		if i%10 == 0 {
			text, values = "UPDATE "+ks+".counts SET n = n + 3 WHERE k = ? AND c = ?", []any{i % 3, m.random.IntN(3)}
		}
		if err := s.Query(text, values...).Consistency(level).Exec(); err == nil && level == gocql.Two && i%10 != 0 && !strings.Contains(text, " IF ") {
			m.Errorf("acknowledged for one side: %s", text)
		}
	}
}

// crash kills a node of Helenus while the clients go on.
func (m *move) crash() {
	i := m.random.IntN(3)
	must(m, m.target.Kill(i))
	m.goOn(m.T, 30)
	must(m, m.target.Restart(i))
}

func (m *move) repoint(clients ...int) {
	for _, i := range clients {
		s := connect(m, m.target)
		m.pause(func() {
			start.CloseSession(m.sessions[i])
			m.sessions[i] = s
		})
	}
}

func (m *move) mirror() {
	migrate(m, m.target, "mirror", m.origin.Host(0), "--accept-inexact", "--keyspace", "shop,"+few+","+many, "--ignore-client", observer, "--ignore-conditional")
	m.repoint(0, 1)
	m.goOn(m.T, 100)
	refused(m, m.target, "still talk to the origin", "copy")
	m.crash()
	m.repoint(2, 3)
}

func (m *move) copy() {
	insist(m, m.target, "copy", "--detach", "--rate", "0.01")
	harness.AwaitSuccess(m, m.here.Query("DELETE FROM shop.queue WHERE k = 1").Consistency(gocql.All).Exec)
	deleted := time.Now()
	m.crash()
	time.Sleep(time.Until(deleted.Add(2 * time.Second))) // the tombstone is now older than gc_grace_seconds
	nodetool(m, m.target, 0, "flush", "shop", "queue")
	nodetool(m, m.target, 0, "compact", "shop", "queue")
	if files, _ := filepath.Glob(m.target.Dir(0) + "/data/shop/queue-*/*-Data.db"); len(files) == 0 {
		m.Fatal("a tombstone was purged during the copy")
	}
	insist(m, m.target, "copy", "--rate", "0")
}

func (m *move) verify() {
	insist(m, m.target, "verify", "--detach")
	m.crash()
	m.origin.crash(m, 1+m.random.IntN(2), func() { m.goOn(m.T, 60) })
	migrate(m, m.target, "verify")

	// A forgotten client writes to the origin after its rows were compared.
	s := connect(m, m.origin.Ring)
	harness.AwaitSuccess(m, func() error { return m.enter(s, int(m.ids.Add(1))) })
	awaitStatus(m, m.target, `"clients":.*127.0.0.1`, true)
	refused(m, m.target, "still talk to the origin", "switch")
	start.CloseSession(s)
	migrate(m, m.target, "verify")

	m.scribble(m.here, few, gocql.Two)
	m.goOn(m.T, 200)
}

// turn takes a step that holds the writes.
func (m *move) turn(step ...string) {
	var held int
	_, err := fmt.Sscanf(insist(m, m.target, step...), "Writes were held for %d ms", &held)
	must(m, err)
	m.longestHold = max(m.longestHold, held)
}

func (m *move) switchBothWays() {
	const ledger = "SELECT id FROM shop.ledger WHERE k = 0"
	var first *gocql.Iter
	var last, next int
	harness.AwaitSuccess(m, func() error {
		for first = m.here.Query(ledger).PageSize(7).PageState(nil).Iter(); first.Scan(&last); {
			continue
		}
		return first.Close()
	})
	m.turn("switch")
	harness.AwaitSuccess(m, func() error { return m.here.Query(ledger).PageSize(7).PageState(first.PageState()).Scan(&next) })
	for id := last + 1; id != next; id++ {
		if exists, _ := m.entries.Load(id); exists == true || next < id {
			m.Fatalf("a page before the switch ended with %d, and the next one begins with %d", last, next)
		}
	}
	m.pause(func() {
		insist(m, m.target, "verify", "--keep", "helenus")
		awaitStatus(m, m.target, `"open_keys":[1-9]`, false)
		m.expectEqual("after the switch")
	})
	m.writeLate(m.here, -2)
	m.scribble(m.here, many, gocql.Two) // the crash loses these keys on one node
	m.crash()
	insist(m, m.target, "verify", "--keep", "helenus")
	m.turn("back", "--keep", "helenus")
	m.goOn(m.T, 200)
	m.turn("switch")
	m.scribble(m.here, many, gocql.Two)
	m.goOn(m.T, 100)
}

func (m *move) expectEqual(when string) {
	m.Helper()
	expectEqual(m, when, m.there, m.here, liveQueries...)
	for _, ks := range []string{few, many} {
		expectEqual(m, when, m.there, m.here, thingsQuery(ks), "SELECT * FROM "+ks+".counts")
	}
}

// TestBatchLog kills the coordinator of a logged batch after the switch. Another node completes it many seconds later,
// and the origin must get it too.
func TestBatchLog(t *testing.T) {
	harness.Tier3(t)
	t.Parallel()
	from, to := newRing(t, 1), newRing(t, 3)
	there, here := connect(t, from, observing), connect(t, to)
	run(t, there, keyspace("shop", 1), "CREATE TABLE shop.t (k int PRIMARY KEY, v int)")
	for _, step := range [][]string{{"mirror", from.Host(0), "--accept-inexact", "--ignore-client", observer}, {"copy"}, {"verify"}, {"switch"}} {
		migrate(t, to, step...)
	}
	coordinator := connect(t, to, func(c *gocql.ClusterConfig) { c.HostFilter = gocql.WhiteListHostFilter(to.Host(0)) })
	must(t, to.Pause(2)) // one of two keepers, so the batch is stored but not applied
	expectError(t, coordinator, "timed out", "BEGIN BATCH INSERT INTO shop.t (k) VALUES (1); INSERT INTO shop.t (k) VALUES (2) APPLY BATCH")
	must(t, errors.Join(to.Kill(0), to.Resume(2), to.Restart(0)))
	insist(t, to, "verify")
	insist(t, to, "finish")
	harness.AwaitSuccess(t, func() error { return here.Query("SELECT k FROM shop.t").Scan(new(int)) })
	expectEqual(t, "at the end", there, here, "SELECT * FROM shop.t")
}
