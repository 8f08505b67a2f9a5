package abuse

import (
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/helenusdb/helenus/integration/start"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestTenThousandConnections lets all connections write, read and scan at once. The node must stay within its memory limit.
func TestTenThousandConnections(t *testing.T) {
	harness.Tier3(t)
	limit := int(setting(t, "ABUSE_MIB", 512))
	ring, err := start.NewRing(int(setting(t, "ABUSE_NODES", 1)), "--memory-limit", fmt.Sprint(limit, "MiB"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = ring.Stop() }()
	n := ring.Nodes[0]
	crowd := make([]*peer, 10_000)
	for i := range crowd {
		crowd[i] = open(t, n.Address, form{v: 4})
	}
	call(t, crowd[0], 1, opQuery, query(4, "CREATE KEYSPACE c WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"))
	call(t, crowd[0], 1, opQuery, query(4, "CREATE TABLE c.t (k int PRIMARY KEY, v text)"))
	for _, text := range []string{
		"INSERT INTO c.t (k, v) VALUES (%d, '" + strings.Repeat("v", 1000) + "')", "SELECT * FROM c.t WHERE k = %d",
		"SELECT * FROM c.t WHERE k IN (%d, -1)", "SELECT k FROM c.t WHERE v = '%d' ALLOW FILTERING USING TIMEOUT 5s",
	} {
		seen := outcomes{count: map[string]int{}}
		var running sync.WaitGroup
		for i, p := range crowd {
			running.Go(func() {
				body := query(4, fmt.Sprintf(text, i))
				err := errors.Join(p.send(1, opQuery, body), p.send(2, opQuery, body), p.send(3, opQuery, body), p.send(4, opQuery, body))
				for answers := 0; answers < 4 && err == nil; answers++ {
					var e envelope
					if e, err = p.read(5 * time.Minute); err == nil {
						err = seen.note(e, 0)
					}
				}
				if err != nil && !t.Failed() {
					t.Error(err)
				}
			})
		}
		running.Wait()
		peak := process(n.PID()).status("VmHWM") >> 10
		if t.Logf("%.36s: %v; resident memory %d MiB at most", text, seen.count, peak); peak > limit {
			t.Errorf("that is more than the memory_limit of %d MiB", limit)
		}
		flush, err := start.Command("nodetool", "-h", ring.Host(0), "flush")
		if err == nil {
			err = flush.Run()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
