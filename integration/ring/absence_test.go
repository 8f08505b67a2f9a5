package ring

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// one returns a session that uses only node i, at ONE.
func one(t *testing.T, r *start.Ring, i int) *gocql.Session {
	t.Helper()
	c := gocql.NewCluster(r.Host(i))
	c.Consistency, c.Timeout, c.ConnectTimeout, c.NumConns = gocql.One, 10*time.Second, 10*time.Second, 1
	c.HostFilter = gocql.WhiteListHostFilter(r.Host(i))
	s, err := c.CreateSession()
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// absenceRows is how many rows each worker writes again and again.
const absenceRows = 2000

// TestAbsence keeps a node down for RING_ABSENCE seconds (3) of writes and deletions. Hints alone must bring it up to
// date. To check that, the test stops the other nodes before it reads.
func TestAbsence(t *testing.T) {
	harness.Tier3(t)
	length := time.Duration(number(t, "RING_ABSENCE", 3)) * time.Second
	r := newRing(t)
	s := connect(t, r)
	defer start.CloseSession(s)
	exec(t, s, "CREATE KEYSPACE away WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 3}",
		"CREATE TABLE away.t (k int, c int, v int, PRIMARY KEY (k, c))")
	if err := r.Kill(2); err != nil {
		t.Fatal(err)
	}
	const workers = 8
	values := make([][absenceRows]int, workers) // -1 for deleted, 0 for never written
	written := atomic.Int64{}
	var wg sync.WaitGroup
	begun := time.Now()
	for w := range workers {
		wg.Go(func() {
			for i := 1; time.Since(begun) < length; i++ {
				c, v := i*7919%absenceRows, i
				text, args := "INSERT INTO away.t (k, c, v) VALUES (?, ?, ?)", []any{w, c, v}
				if i%5 == 0 {
					text, args, v = "DELETE FROM away.t WHERE k = ? AND c = ?", []any{w, c}, -1
				}
				if err := persist(func() error { return s.Query(text, args...).Idempotent(true).Exec() }); err != nil {
					t.Errorf("write %d of worker %d: %v", i, w, err)
					return
				}
				values[w][c] = v
				written.Add(1)
			}
		})
	}
	wg.Wait()
	if err := r.Restart(2); err != nil {
		t.Fatal(err)
	}
	back := time.Now()
	alone := one(t, r, 2)
	defer start.CloseSession(alone)
	wrong := ""
	for missing := true; missing; time.Sleep(200 * time.Millisecond) {
		if wrong = differs(alone, values); wrong == "" {
			break
		}
		missing = time.Since(back) < time.Minute+length/4
	}
	if wrong != "" {
		t.Fatalf("%v after it is back, the node still %s", time.Since(back).Round(time.Second), wrong)
	}
	t.Logf("away for %v and %d writes; all there %v after it was back", length, written.Load(), time.Since(back).Round(100*time.Millisecond))
}

// differs compares what a node has with what was written, and says what is wrong.
func differs(s *gocql.Session, values [][absenceRows]int) string {
	for k := range values {
		found := map[int]int{}
		it := s.Query("SELECT c, v FROM away.t WHERE k = ?", k).PageSize(1000).Iter()
		for c, v := 0, 0; it.Scan(&c, &v); {
			found[c] = v
		}
		if err := it.Close(); err != nil {
			return fmt.Sprintf("does not answer: %v", err)
		}
		for c, v := range values[k] {
			if got := found[c]; got != max(v, 0) {
				return fmt.Sprintf("has %d for row %d %d, of which %d was written", got, k, c, v)
			}
		}
	}
	return ""
}
