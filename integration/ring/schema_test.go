package ring

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestSchemaChanges has clients of all three nodes create tables and add columns to one, RING_DDL times (150) in all, while nodes are killed and
// started again. In the end all nodes have one schema, with everything that was acknowledged.
func TestSchemaChanges(t *testing.T) {
	harness.Tier3(t)
	for seed := range harness.Seeds(t, 1) {
		schemaChangesWithSeed(t, seed)
	}
}

func schemaChangesWithSeed(t *testing.T, seed uint64) {
	random := harness.Rand(seed)
	changes := number(t, "RING_DDL", 150)
	r := newRing(t)
	s := connect(t, r)
	defer start.CloseSession(s)
	exec(t, s, "CREATE KEYSPACE ddl WITH replication = {'class': 'NetworkTopologyStrategy', 'datacenter1': 3}", "CREATE TABLE ddl.t (k int PRIMARY KEY)")
	type thing struct{ table, column string }
	var mu sync.Mutex
	made := map[thing]bool{}
	failed := 0
	var wg sync.WaitGroup
	for i := range 3 {
		wg.Go(func() {
			for n := range changes / 3 {
				x, text := thing{"t", fmt.Sprintf("c%d_%d", i, n)}, ""
				if text = fmt.Sprintf("ALTER TABLE ddl.t ADD %s int", x.column); n%3 == 0 {
					x = thing{fmt.Sprintf("t%d_%d", i, n), "k"}
					text = fmt.Sprintf("CREATE TABLE ddl.%s (k int PRIMARY KEY)", x.table)
				}
				err := s.Query(text).Exec()
				mu.Lock()
				if err == nil {
					made[x] = true
				} else {
					failed++
				}
				mu.Unlock()
			}
		})
	}
	done := make(chan struct{})
	go func() {
		wg.Wait()
		close(done)
	}()
	kills := 0
	for running := true; running; {
		select {
		case <-done:
			running = false
		case <-time.After(time.Duration(500+random.IntN(1500)) * time.Millisecond):
			i := random.IntN(3)
			if err := r.Kill(i); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Duration(random.IntN(500)) * time.Millisecond)
			if err := r.Restart(i); err != nil {
				t.Fatal(err)
			}
			kills++
		}
	}
	begun := time.Now()
	for i := range 3 {
		alone := one(t, r, i)
		defer start.CloseSession(alone)
		missing := len(made)
		for ; missing > 0 && time.Since(begun) < 10*time.Second; time.Sleep(50 * time.Millisecond) {
			missing = len(made)
			it := alone.Query("SELECT table_name, column_name FROM system_schema.columns WHERE keyspace_name = 'ddl'").Iter()
			for x := (thing{}); it.Scan(&x.table, &x.column); {
				if made[x] {
					missing--
				}
			}
			if err := it.Close(); err != nil {
				t.Fatal(err)
			}
		}
		if missing > 0 {
			t.Errorf("node %d lacks %d of %d tables and columns that were made", i+1, missing, len(made))
		}
	}
	versions := map[string]bool{}
	for i := range 3 {
		alone := one(t, r, i)
		defer start.CloseSession(alone)
		var v string
		if err := alone.Query("SELECT schema_version FROM system.local").Scan(&v); err != nil {
			t.Fatal(err)
		}
		versions[v] = true
	}
	if len(versions) != 1 {
		t.Errorf("the nodes have schema versions %v", versions)
	}
	t.Logf("%d changes acknowledged, %d not; %d kills; one schema %v after the last", len(made), failed, kills, time.Since(begun).Round(time.Millisecond))
}
