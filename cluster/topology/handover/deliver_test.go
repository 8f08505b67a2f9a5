package handover_test

import (
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/instance/config"
)

// The sole owner has missed all writes, and the live owners delete rows and compact before it returns.
func TestLateDelivery(t *testing.T) {
	run(t, 3, 3, "", func(s *shop) {
		s.kill(2)
		s.each(0, rows, insert)
		s.replicate(1)
		deleted := s.each(0, rows/2, remove)
		time.Sleep(5 * time.Second)
		s.says(s.everywhere("flush", "compact k", "cleanup"), "WARNING: The cleanup has kept rows", owes, "is down: start or replace it")
		s.says(s.Tool(0, "status"), owes)
		checkup, _ := s.TryTool(0, "checkup")
		s.says(checkup, owes)
		s.kill(1)
		s.revive(1)
		s.revive(2)
		s.settle()
		s.expect("t", rows-deleted)

		// The former replicas have removed their rows by themselves, and tombstones are purged again.
		s.each(0, rows, remove)
		time.Sleep(5 * time.Second)
		if stats := s.everywhere("flush", "compact k", "tablestats k.t"); strings.Count(stats, "\tSSTable count: 0") != 3 {
			s.T.Error(stats)
		}
	})
}

func TestSettingBackServesAtOnce(t *testing.T) {
	run(t, 3, 3, "", func(s *shop) {
		s.each(0, rows, insert)
		s.kill(2)
		s.replicate(1)
		want := rows - s.each(0, rows/2, remove) + s.each(rows, 2*rows, insert)
		time.Sleep(time.Minute)
		s.everywhere("flush", "compact k")
		s.says(s.replicate(3), "takes effect at once")
		s.expect("t", want)
		s.everywhere("flush", "compact k")
		s.revive(2)
		s.settle()
		s.expect("t", want)
	})
}

func TestReplacementCopiesOwedRows(t *testing.T) {
	run(t, 2, 2, "", func(s *shop) {
		s.each(0, rows, insert)
		s.kill(1)
		s.replicate(1)
		s.add(func(c *config.Config) { c.ReplaceAddress = s.Nodes[1].Host() })
		s.expect("t", rows)
		s.settle()
		s.expect("t", rows)
	})
}

// The third replica lacks the rows, so raising the replication to three starts a move, which waits for the dead node.
func TestCancelledMoveKeepsOwedRows(t *testing.T) {
	run(t, 3, 2, "", func(s *shop) {
		s.each(0, rows, insert)
		id := s.kill(2)
		s.replicate(1)
		s.says(s.replicate(3), "Reads use the old replicas")
		s.replicate(1)
		time.Sleep(10 * time.Second)
		s.Tool(0, "removenode --force "+id)
		s.settle()
		s.expect("t", rows)
	})
}

func TestJoinWithoutData(t *testing.T) {
	run(t, 1, 1, "", func(s *shop) {
		s.each(0, rows, insert)
		s.add(func(c *config.Config) { c.AutoBootstrap = false })
		s.everywhere("cleanup")
		s.add(func(*config.Config) {})
		s.settle()
		s.expect("t", rows)
	})
}

// The new owner lacks the base rows that clients delete, so it cannot tell which view rows must go.
func TestDeliveryCorrectsViews(t *testing.T) {
	run(t, 3, 3, "materialized_views_enabled: true", func(s *shop) {
		s.Run(s.conn, "ALTER TABLE k.t WITH gc_grace_seconds = 1000",
			"CREATE MATERIALIZED VIEW k.by_v AS SELECT * FROM k.t WHERE k IS NOT NULL AND v IS NOT NULL PRIMARY KEY ((v, k))")
		s.each(0, rows, insert)
		s.replicate(1)
		s.settle()
		s.kill(2)
		s.add(func(c *config.Config) { c.AutoBootstrap = false })
		s.revive(2)
		deleted := s.each(0, rows/2, remove)
		s.settle()
		s.expect("t", rows-deleted)
		s.expect("by_v", rows-deleted)
	})
}

func TestKeyspaceWithoutReplicas(t *testing.T) {
	run(t, 2, 1, "", func(s *shop) {
		s.each(0, rows, insert)
		s.says(s.replicate(0), "Some rows of keyspace k cannot be copied")
		s.add(func(*config.Config) {})
		s.says(s.everywhere("cleanup"), "has no replicas")
		refusal, _ := s.TryTool(1, "decommission")
		s.says(refusal, "Unsupported operation", "last copy of rows in these keyspaces: k.")
		s.replicate(1)
		s.settle()
		s.expect("t", rows)
	})
}

func TestGivingUp(t *testing.T) {
	run(t, 2, 2, "", func(s *shop) {
		s.kill(1)
		s.each(0, rows, insert)
		s.replicate(1)
		for _, wrong := range []string{"cleanup --give-up-owed k t", "cleanup --give-up-owed --deliver-owed"} {
			if out, code := s.TryTool(0, wrong); code == 0 {
				s.T.Errorf("%s succeeds: %s", wrong, out)
			}
		}
		s.Tool(0, "cleanup --give-up-owed system_auth")
		s.says(s.Tool(0, "cleanup k"), owes)
		s.silentOn(s.Tool(0, "cleanup --give-up-owed k"), owes)
		s.says(s.replicate(2), "Reads use the old replicas")
		s.revive(1)
		s.settle()
		if got := s.count("t"); got == 0 || got == rows {
			s.T.Errorf("%d of %d rows are left, want only those that the node owned", got, rows)
		}
	})
}

func TestTruncateAndDropEndOwedRows(t *testing.T) {
	run(t, 2, 1, "", func(s *shop) {
		s.each(0, rows, insert)
		s.replicate(0)
		time.Sleep(10 * time.Second)
		s.Run(s.conn, "TRUNCATE k.t")
		s.replicate(2)
		s.settle()
		s.expect("t", 0)
		s.kill(1)
		s.replicate(1)
		s.Run(s.conn, "DROP KEYSPACE k")
		s.settle()
	})
}

func TestOrdinaryChangesOweNothing(t *testing.T) {
	run(t, 3, 3, "", func(s *shop) {
		s.each(0, rows, insert)
		s.replicate(2)
		s.add(func(*config.Config) {})
		s.must(s.Remove(s.T.Context(), s.Nodes[3]))
		s.settle()
		s.kill(2)
		s.add(func(c *config.Config) { c.StableName = "pod-" + s.Nodes[2].Host() })
		s.settle()
		s.Tool(0, "removenode "+s.kill(1))
		s.settle()
		s.expect("t", rows)
		s.silentOn(s.Logged(), "this node owed")
		s.silentOn(s.Logged(), "last copy")
	})
}
