package handover_test

import (
	"context"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/config"
)

func TestLossOfLastCopyIsNamed(t *testing.T) {
	for name, takeOut := range map[string]func(s *shop) string{
		"removenode": func(s *shop) string {
			id := s.kill(1)
			out, code := s.TryTool(0, "removenode "+id)
			if s.says(out, "last copy of rows in these keyspaces: k. ", "removenode --force "+id); code == 0 {
				s.T.Error("the exit code is 0")
			}
			s.says(s.Tool(0, "status"), id)
			return s.Tool(0, "removenode --force "+id)
		},
		"assassinate": func(s *shop) string {
			s.kill(1)
			return s.Tool(0, "assassinate "+s.Nodes[1].Host())
		},
		"replacement": func(s *shop) string {
			s.kill(1)
			s.add(func(c *config.Config) { c.ReplaceAddress = s.Nodes[1].Host() })
			return s.Logged()
		},
		"decommission": func(s *shop) string {
			s.add(func(c *config.Config) { c.DC = "west" })
			s.Run(s.conn, "ALTER KEYSPACE k WITH replication = {'class': 'NetworkTopologyStrategy', 'west': 1}")
			return s.Tool(2, "decommission --force")
		},
	} {
		t.Run(name, func(t *testing.T) {
			run(t, 2, 1, "", func(s *shop) {
				s.Run(s.conn, "CREATE KEYSPACE safe"+replication(2), "CREATE TABLE safe.t (k int PRIMARY KEY)", "CREATE KEYSPACE empty"+replication(1))
				s.says(takeOut(s), "last copy of rows in these keyspaces: k. ", "helenus sstable load")
			})
		})
	}
}

// The refusal is that of Cassandra 5.0.6. Without logins, nobody needs the roles.
func TestDecommissionKeepsRoles(t *testing.T) {
	for authenticator, want := range map[string]string{
		"AllowAllAuthenticator": "",
		"PasswordAuthenticator": "Unsupported operation: Not enough live nodes to maintain replication factor in keyspace system_auth " +
			"(RF = 1, N = 1). Perform a forceful decommission to ignore.",
	} {
		t.Run(authenticator, func(t *testing.T) {
			run(t, 1, 1, "authenticator: "+authenticator, func(s *shop) {
				s.Run(s.conn, "DROP KEYSPACE k", "ALTER KEYSPACE system_auth"+replication(1))
				s.add(func(c *config.Config) { c.DC = "west" })
				out, code := s.TryTool(0, "decommission")
				if s.says(out, want); (code == 0) != (want == "") {
					s.T.Errorf("exit code %d: %s", code, out)
				}
			})
		})
	}
}

func TestStartWithoutVolumeWaits(t *testing.T) {
	run(t, 2, 1, "", func(s *shop) {
		s.each(0, rows, insert)
		id := s.kill(1)
		s.next = func(c *config.Config) { c.StableName = "pod-" + s.Nodes[1].Host() }
		ctx, cancel := context.WithTimeout(s.T.Context(), time.Minute)
		defer cancel()
		if _, err := s.Add(ctx); err == nil {
			s.T.Fatal("the empty node has replaced the only replica")
		}
		s.says(s.Logged(), "last copy of rows in these keyspaces: k.", "nodetool removenode --force "+id)
		s.revive(1)
		s.expect("t", rows)

		// The advised command ends the wait.
		s.kill(1)
		time.AfterFunc(10*time.Second, func() { s.TryTool(0, "removenode --force "+id) })
		s.add(s.next)
	})
}
