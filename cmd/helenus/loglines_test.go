package main

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// TestLogLines takes two nodes through the events for which tools wait in system.log.
func TestLogLines(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	var logs, clients, admins, peers [2]string
	await := func(i int, patterns ...string) (last []string) {
		t.Helper()
		for _, pattern := range patterns {
			harness.AwaitSuccess(t, func() error {
				text, _ := os.ReadFile(filepath.Join(logs[i], "system.log"))
				if last = regexp.MustCompile(pattern).FindStringSubmatch(string(text)); last == nil {
					return fmt.Errorf("node %d does not say %q:\n%s", i, pattern, text)
				}
				return nil
			})
		}
		return last
	}
	do := func(args ...string) {
		t.Helper()
		if code, out, errs := call(t, args...); code != 0 {
			t.Fatal(args, out, errs)
		}
	}
	for i := range 2 {
		logs[i], peers[i] = t.TempDir(), spareport.Number(t)
		cmd := command(t, "cassandra", "-f", "--memory", "--port=0", "--admin-port=0", "--internode-port="+peers[i], "--seeds=127.0.0.1:"+peers[0])
		cmd.Env = append(cmd.Env, "CASSANDRA_CONF="+t.TempDir(), "HELENUS_MATERIALIZED_VIEWS_ENABLED=true",
			"JVM_OPTS=-Dcassandra.test.fail_writes_ks=failing -Dcassandra.logdir="+logs[i])
		n := start(t, cmd)
		defer n.stop(t)
		_, clients[i], _ = net.SplitHostPort(n.addr)
		admins[i] = await(i, "Startup complete", `nodetool on .*:(\d+)`)[1]
		if i == 0 { // a node joins a cluster without tables at once
			const replicas = " WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2};"
			do("cqlsh", "127.0.0.1", clients[0], "-e", "CREATE KEYSPACE k"+replicas+"CREATE KEYSPACE failing"+replicas+
				"CREATE TABLE failing.t (a int PRIMARY KEY); CREATE TABLE k.t (a int PRIMARY KEY, b int); INSERT INTO k.t (a, b) VALUES (1, 1);"+
				"CREATE MATERIALIZED VIEW k.v AS SELECT * FROM k.t WHERE a IS NOT NULL AND b IS NOT NULL PRIMARY KEY (b, a)")
		}
	}
	second := "/127.0.0.1:" + peers[1]
	await(1, "JOINING: Starting to bootstrap", "Bootstrap completed for tokens", second+" state jump to NORMAL")
	await(0, peers[0]+" state jump to NORMAL", second+" is now UP", second+" state jump to bootstrap", second+" state jump to NORMAL")
	if _, _, errs := call(t, "cqlsh", "127.0.0.1", clients[0], "-e", "INSERT INTO failing.t (a) VALUES (1)"); !strings.Contains(errs, "WriteFailure") {
		t.Errorf("a write to the keyspace of fail_writes_ks: %s", errs)
	}
	do("nodetool", "-p", admins[0], "repair", "k")
	await(0, `Marking view\(k.v\) as built`, "Starting repair command #1", "Repair command #1 finished")
	do("nodetool", "-p", admins[1], "decommission", "--force")
	await(1, "LEAVING", "DECOMMISSIONED")
	do("nodetool", "-p", admins[0], "drain")
	await(0, second+" state jump to leaving", "Removing tokens .* for "+second, "DRAINING", "Stop listening for CQL clients", "DRAINED")
}

// TestTokensOfAnEarlierStart checks that a node which has chosen its tokens starts with those that Testcontainers and
// its imitators put into JVM_OPTS.
func TestTokensOfAnEarlierStart(t *testing.T) {
	harness.Tier2(t)
	t.Parallel()
	data := t.TempDir()
	for _, options := range []string{"", "-Dcassandra.initial_token=0"} {
		cmd := command(t, "cassandra", "-f", "--data-dir", data, "--port=0", "--admin-port=0")
		cmd.Env = append(cmd.Env, "CASSANDRA_CONF="+t.TempDir(), "JVM_OPTS="+options)
		start(t, cmd).stop(t)
	}
}
