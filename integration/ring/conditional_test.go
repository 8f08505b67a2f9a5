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

// TestContention lets clients raise one value with conditional updates and batches, through all three nodes, with
// one to three replicas. No two clients may win the same value, and a SERIAL read must show each win.
func TestContention(t *testing.T) {
	harness.Tier3(t)
	r := newRing(t)
	var sessions []*gocql.Session
	for i := range r.Nodes {
		s := login(t, r, i, "", "")
		defer start.CloseSession(s)
		sessions = append(sessions, s)
	}
	for copies := 1; copies <= 3; copies++ {
		table := fmt.Sprintf("contention%d.t", copies)
		exec(t, sessions[0],
			fmt.Sprintf("CREATE KEYSPACE contention%d WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %[1]d}", copies),
			"CREATE TABLE "+table+" (k int PRIMARY KEY, v int)", "INSERT INTO "+table+" (k, v) VALUES (1, 0)")
		wins, v := 0, 0
		for round := range 300 / (copies * copies) {
			winners := compete(sessions, table, v, time.Duration(round%50)*20*time.Microsecond)
			before := v
			read := sessions[round%len(sessions)].Query("SELECT v FROM " + table + " WHERE k = 1").Consistency(gocql.Serial)
			if err := persist(func() error { return read.Scan(&v) }); err != nil {
				t.Fatal(err)
			}
			if winners > 1 || v < before+winners {
				t.Fatalf("%s: %d clients raised the value from %d, and now it is %d", table, winners, before, v)
			}
			wins += winners
		}
		if wins == 0 {
			t.Errorf("%s: no client ever won", table)
		}
	}
}

// compete lets two clients of each node raise the value from v, and returns how many succeeded. The clients of one node
// start late, so that their writes arrive in the middle of the others' Paxos rounds.
func compete(sessions []*gocql.Session, table string, v int, delay time.Duration) int {
	update := "UPDATE " + table + " SET v = ? WHERE k = 1 IF v = ?"
	var winners atomic.Int32
	var wg sync.WaitGroup
	for i, s := range sessions {
		for _, text := range []string{update, "BEGIN BATCH " + update + "; APPLY BATCH"} {
			wg.Go(func() {
				if i == v%len(sessions) {
					time.Sleep(delay)
				}
				// Timeouts are normal under contention.
				if applied, err := s.Query(text, v+1, v).MapScanCAS(map[string]any{}); applied && err == nil {
					winners.Add(1)
				}
			})
		}
	}
	wg.Wait()
	return int(winners.Load())
}
