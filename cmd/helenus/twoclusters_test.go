package main

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
	"github.com/helenusdb/helenus/internal/testutil/spareport"
)

// TestSecondClusterJoinsTheFirst lets a seed found a cluster while the other seed is silent. That seed then founds one too, and a member
// of it calls the first. Only a node that nobody has used may start again with an empty folder.
func TestSecondClusterJoinsTheFirst(t *testing.T) {
	harness.Tier2(t)
	spareport.NeedAddresses(t)
	const keyspace = "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}"
	for name, c := range map[string]struct {
		statement string
		joins     bool
	}{
		"unused":         {"SHOW HOST", true},
		"a past schema":  {keyspace + "; DROP KEYSPACE k", false},
		"a role":         {"CREATE ROLE app", false},
		"a new password": {"ALTER ROLE cassandra WITH PASSWORD = 'another'", false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const lone, other, member = "127.0.0.10", "127.0.0.11", "127.0.0.12"
			dir, peer, admin, native := t.TempDir(), spareport.Number(t), spareport.Number(t), spareport.Number(t)
			node := func(at, seeds string) *servedNode {
				cmd := command(t, "start", "--data-dir", filepath.Join(dir, at), "--seeds", seeds, "--internode-address", at, "--internode-port", peer,
					"--listen-address", at, "--port", native, "--admin-address", at, "--admin-port", admin)
				cmd.Env = append(cmd.Env, "HELENUS_SUPERUSER_PASSWORD=first", "HELENUS_SYSTEM_AUTH_REPLICAS=3")
				n := start(t, cmd)
				t.Cleanup(func() { _ = cmd.Process.Kill() }) // it may have ended
				return n
			}
			n := node(lone, lone+","+other)
			succeed(t, "cqlsh", lone, native, "-u", "cassandra", "-p", "first", "--request-timeout", "60", "-e", c.statement)
			node(other, other)
			node(member, other+","+lone)
			harness.Await(t, "the node joins or ends", func() bool {
				return strings.Count(n.out.String(), "Startup complete") == 2 || strings.Contains(n.out.String(), "helenus: this node began a new cluster")
			})
			aside, err := filepath.Glob(filepath.Join(dir, "*.removed-*", "metadata.log"))
			must(t, err)
			if joined := strings.Count(n.out.String(), "Startup complete") == 2; joined != c.joins || (len(aside) == 1) != c.joins {
				t.Fatalf("the folders %q are set aside:\n%s", aside, n.out.String())
			}
			if c.joins {
				until(t, "UN  "+lone, "nodetool", "-h", other, "-p", admin, "status")
			}
		})
	}
}

// TestRestartedSecondClusterJoins restarts an unused founder with a seed that has founded a cluster too. One of them must join the other.
func TestRestartedSecondClusterJoins(t *testing.T) {
	harness.Tier2(t)
	spareport.NeedAddresses(t)
	for name, statement := range map[string]string{
		"both are unused":  "SHOW HOST",
		"one has a schema": "CREATE KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1}",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const first, second = "127.0.0.10", "127.0.0.11"
			dir, peer, admin, native := t.TempDir(), spareport.Number(t), spareport.Number(t), spareport.Number(t)
			node := func(at, seeds string) *exec.Cmd {
				cmd := command(t, "start", "--data-dir", filepath.Join(dir, at), "--seeds", seeds, "--internode-address", at, "--internode-port", peer,
					"--listen-address", at, "--port", native, "--admin-address", at, "--admin-port", admin)
				start(t, cmd)
				t.Cleanup(func() { _ = cmd.Process.Kill() }) // it may have ended
				return cmd
			}
			lone := node(second, second)
			must(t, lone.Process.Kill())
			_ = lone.Wait() // it was killed
			node(first, first+","+second)
			succeed(t, "cqlsh", first, native, "--request-timeout", "60", "-e", statement)
			node(second, first+","+second)
			for _, pair := range [][2]string{{first, second}, {second, first}} {
				until(t, "UN  "+pair[0], "nodetool", "-h", pair[1], "-p", admin, "status")
			}
			if strings.HasPrefix(statement, "CREATE") {
				succeed(t, "cqlsh", second, native, "-e", "USE k")
			}
		})
	}
}
