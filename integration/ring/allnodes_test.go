//go:build outside

package ring

import (
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	gocql "github.com/apache/cassandra-gocql-driver/v2"

	"github.com/helenusdb/helenus/integration/start"
)

// TestAllNodesBesideEarlier commands six processes in three racks under load, of which the last still runs the release before.
// Each version must relay the commands to the other.
func TestAllNodesBesideEarlier(t *testing.T) {
	earlier := os.Getenv("EARLIER_BIN")
	if earlier == "" {
		t.Fatal("this test needs make versions")
	}
	must := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	var env [][]string
	for i := range 6 {
		env = append(env, []string{"CASSANDRA_ENDPOINT_SNITCH=GossipingPropertyFileSnitch", "CASSANDRA_DC=dc1", fmt.Sprint("CASSANDRA_RACK=r", i%3+1)})
	}
	r, err := start.NewRingFrom(earlier, env)
	must(err)
	defer func() { must(r.Stop()) }()
	r.Program = ""
	for i := range 5 {
		must(r.Nodes[i].Stop())
		must(r.Restart(i))
	}
	s := connect(t, r)
	exec(t, s, "CREATE KEYSPACE ks WITH replication = {'class': 'NetworkTopologyStrategy', 'dc1': 3}", "CREATE TABLE ks.t (k int PRIMARY KEY)")
	var stop atomic.Bool
	var load sync.WaitGroup
	defer load.Wait()
	defer stop.Store(true)
	load.Go(func() {
		k := 0
		for ; !stop.Load(); k++ {
			if err := s.Query("INSERT INTO ks.t (k) VALUES (?)", k).Consistency(gocql.Quorum).Exec(); err != nil {
				t.Error(err)
			}
			if err := s.Query("SELECT k FROM ks.t WHERE k = ?", k).Consistency(gocql.Quorum).Scan(new(int)); err != nil {
				t.Error(err)
			}
		}
		t.Logf("%d writes and reads", k)
	})
	for _, relay := range []int{0, 5} {
		for _, command := range []string{"version", "flush", "snapshot", "compact", "cleanup", "verify -f"} {
			cmd, err := start.Command(strings.Fields("nodetool -h " + r.Host(relay) + " --all-nodes " + command)...)
			must(err)
			out, err := cmd.CombinedOutput()
			if err != nil || strings.Count(string(out), "  ok") != len(r.Nodes) {
				t.Errorf("%s through %s: %v\n%s", command, r.Host(relay), err, out)
			}
		}
	}
}
