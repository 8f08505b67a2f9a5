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

// TestAllNodesBesideEarlier commands six processes in three racks under load, of which the last still runs an earlier release.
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
	expect := func(node int, command string, code, succeeded int, text string) {
		t.Helper()
		cmd, err := start.Command(strings.Fields("nodetool -h " + r.Host(node) + " --all-nodes " + command)...)
		must(err)
		out, _ := cmd.CombinedOutput() // the exit code is checked
		t.Logf("%s\n%s", command, out)
		if cmd.ProcessState.ExitCode() != code || strings.Count(string(out), "  ok") != succeeded || !strings.Contains(string(out), text) {
			t.Errorf("%s exits with %d", command, cmd.ProcessState.ExitCode())
		}
	}
	expect(5, "flush", 2, 0, "call a node that is upgraded")
	expect(0, "flush", 2, 0, "failed: the node runs an earlier version")
	expect(0, "version", 2, 5, "failed: the node runs an earlier version")
	for _, command := range []string{"flush", "snapshot", "compact", "cleanup", "verify -f"} {
		expect(0, "--skip-down "+command, 0, 5, "--nodes "+r.Host(5)+"\n")
	}
}
