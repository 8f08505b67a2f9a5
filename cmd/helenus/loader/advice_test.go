package loader

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/internal/harness"
)

// These tests follow the advice of nodes and of docs/recovery.md, and check that the rows return.

// TestRemovedNodeAdvisesLoad starts a removed node that has the only copy of a write.
func TestRemovedNodeAdvisesLoad(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 3, 3, "")
		r.run("CREATE TABLE k.t (k int PRIMARY KEY)")
		r.Nodes[2].CutOff()
		r.query(2, cql.One, "INSERT INTO k.t (k) VALUES (1)")
		r.mounts[2].FS = r.remove(2)
		r.says(fmt.Sprint(r.Nodes[2].Start(t.Context())), "only copy", "set it aside", "helenus sstable load")
		r.run("ALTER KEYSPACE k WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 2}")
		r.expect(map[string]string{"t": ""})
		r.load(r.disk(2), NodeOptions{}, complete)
		r.expect(map[string]string{"t": "{k: 1}"})
	})
}

// TestRunningRemovedNodeAdvisesLoad removes a node that is only cut off.
func TestRunningRemovedNodeAdvisesLoad(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 3, 3, "")
		r.Nodes[2].CutOff()
		<-time.After(20 * time.Second)
		r.Tool(0, "assassinate "+r.Nodes[2].Host())
		r.Nodes[2].Heal()
		harness.Await(t, "the node warns", func() bool { return strings.Contains(r.Logged(), "may not have handed over its rows") })
	})
}

// TestAbandonedHintsReturn decommissions a node whose hints are the only copies of writes at ANY. It must warn only if they stay behind.
func TestAbandonedHintsReturn(t *testing.T) {
	for _, abandoned := range []bool{true, false} {
		t.Run(fmt.Sprint(abandoned), func(t *testing.T) {
			harness.Bubble(t, func(t *testing.T) {
				const rows = 30
				r := startRig(t, 3, 1, "")
				r.run("CREATE TABLE k.t (k int PRIMARY KEY)")
				if abandoned {
					r.Tool(2, "pausehandoff")
				}
				r.must(r.Nodes[1].Kill())
				<-time.After(20 * time.Second)
				for k := range rows {
					r.query(2, cql.Any, fmt.Sprintf("INSERT INTO k.t (k) VALUES (%d)", k))
				}
				r.must(r.Revive(t.Context(), r.Nodes[1]))
				r.Tool(2, "decommission")
				lacks := func() bool { return strings.Count(r.rows("t"), "{") != rows }
				if warned := strings.Contains(r.Logged(), "may hold the only copy of some rows, so set it aside"); warned != abandoned || lacks() != abandoned {
					t.Fatalf("warned: %v, rows are missing: %v", warned, lacks())
				}
				if r.load(r.disk(2), NodeOptions{}, complete); lacks() {
					t.Error("rows are still missing")
				}
			})
		})
	}
}

// TestExpiredHintsReturn lets the only copies of writes at ANY outlive gc_grace_seconds.
func TestExpiredHintsReturn(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		const rows = 30
		r := startRig(t, 2, 1, "")
		r.run("CREATE TABLE k.t (k int PRIMARY KEY) WITH gc_grace_seconds = 5")
		r.must(r.Nodes[1].Kill())
		<-time.After(20 * time.Second)
		for k := range rows {
			r.query(0, cql.Any, fmt.Sprintf("INSERT INTO k.t (k) VALUES (%d)", k))
		}
		<-time.After(20 * time.Second)
		r.must(r.Revive(t.Context(), r.Nodes[1]))
		harness.Await(t, "the node warns", func() bool { return strings.Contains(r.Logged(), "hints are set aside") })
		before := strings.Count(r.rows("t"), "{")
		r.load(r.disk(0), NodeOptions{}, "--only k.t --force")
		r.load(r.disk(0), NodeOptions{Only: []string{"k.t"}, Force: true}, complete)
		if after := strings.Count(r.rows("t"), "{"); before == rows || after != rows {
			t.Errorf("the table has %d rows before the load, and %d after it", before, after)
		}
	})
}

// TestRefilledRowsReturn gets a row back that a refill has removed. An operator who wants to choose among the rows has the
// snapshot loaded into another table, from which the row is written again.
func TestRefilledRowsReturn(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		r := startRig(t, 3, 3, "")
		r.run("CREATE TABLE k.rescued (k int PRIMARY KEY)",
			"CREATE TABLE k.t (k int PRIMARY KEY) WITH gc_grace_seconds = 0 AND compaction = {'class': 'SizeTieredCompactionStrategy', 'enabled': 'false'}")
		<-time.After(2 * time.Second)
		for k := 100; k < 120; k++ {
			r.run(fmt.Sprint("DELETE FROM k.t WHERE k = ", k))
		}
		<-time.After(3 * time.Second)
		r.Tool(0, "flush")
		r.Tool(1, "flush")
		r.Tool(1, "compact k t")
		r.Nodes[0].CutOff()
		r.query(0, cql.One, "INSERT INTO k.t (k) VALUES (1) USING TIMESTAMP 5")
		disk := r.disk(0)
		r.must(r.Nodes[0].Kill())
		for name := range r.files(disk, "data/k") {
			if strings.HasSuffix(name, "-Data.db") {
				r.must(disk.Remove(name))
			}
		}
		r.mounts[0].FS = disk
		<-time.After(10 * time.Second)
		r.must(r.Revive(t.Context(), r.Nodes[0]))
		<-time.After(20 * time.Second)
		r.expect(map[string]string{"t": ""})

		o := r.options()
		o.Keyspace, o.Table = "k", "rescued"
		_, err := Load(harness.Context(t), r.snapshot(disk, "refilled-"), o)
		r.must(err)
		for _, x := range r.query(0, cql.All, "SELECT JSON * FROM k.rescued") {
			r.run("INSERT INTO k.t JSON '" + x + "'")
		}
		r.expect(map[string]string{"t": "{k: 1}"})
	})
}
