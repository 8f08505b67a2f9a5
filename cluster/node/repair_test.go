package node

import (
	"context"
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/harness"
)

// repaired runs a repair and returns its output.
func repaired(t *testing.T, n *Node, o operations.RepairOptions) (text string, err string) {
	t.Helper()
	var tables []*schema.Table
	for _, x := range n.Schema().Keyspaces.At(o.Keyspace).Tables.All() {
		tables = append(tables, x)
	}
	id, refused := n.Repairs.Repair(o, tables)
	if refused != nil {
		return "", refused.Error()
	}
	var lines []string
	for {
		p, err := n.Repairs.RepairProgress(t.Context(), id, len(lines))
		if err != nil {
			t.Fatal(err)
		}
		for _, l := range p.Lines {
			lines = append(lines, l.Text)
		}
		if p.Ended {
			return strings.Join(lines, "\n"), p.Error
		}
	}
}

// TestRepairOptions compares the output and errors of repair with those of Cassandra 5.0.6's nodetool.
func TestRepairOptions(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		nodes := openRing(t, 3)
		table := testKeyspace(t, nodes[0], 3)
		n := nodes[0]
		names := operations.Names{Keyspace: "k"}
		for i := range 100 {
			if err := write(t.Context(), n, table, keyOf(i), []byte{1}, cql.All); err != nil {
				t.Fatal(err)
			}
		}
		least := n.opts.Partitioner.Format(n.view.State().Topology.Ranges()[1].Start)
		greatest := n.opts.Partitioner.Format(n.view.State().Topology.Ranges()[1].End)
		for _, v := range []struct {
			o    operations.RepairOptions
			text string // a pattern that the output must match
			err  string // a pattern that the error must match
		}{
			{operations.RepairOptions{}, `Starting repair command #\d+ \(\S+\), repairing keyspace k with repair options \(parallelism: parallel, primary range: false, ` +
				`incremental: true, job threads: 1, ColumnFamilies: \[\], dataCenters: \[\], hosts: \[\], previewKind: NONE, # of ranges: 48, `, ""},
			{operations.RepairOptions{}, `\nRepair session \S+ for range \[\(-?\d+,-?\d+\].*\] finished \(progress: 100%\)\n` +
				`Repair completed successfully\nRepair command #\d+ finished in \d+ seconds?\n` +
				`condition satisfied queried for parent session status and discovered repair completed.\nRepair completed successfully$`, ""},
			{operations.RepairOptions{PrimaryRange: true}, `# of ranges: 16, `, ""},
			{operations.RepairOptions{PrimaryRange: true, LocalDC: true}, `dataCenters: \[datacenter1\], hosts: \[\], previewKind: NONE, # of ranges: 16, `, ""},
			{operations.RepairOptions{Parallelism: "sequential"}, `parallelism: sequential, (.|\n)*successfully$`, ""},
			{operations.RepairOptions{Parallelism: "dc_parallel", JobThreads: 4}, `parallelism: dc_parallel, .*job threads: 4(.|\n)*successfully$`, ""},
			{operations.RepairOptions{Preview: true}, `previewKind: UNREPAIRED(.|\n)*Previewed data was in sync$`, ""},
			{operations.RepairOptions{Start: least, End: greatest}, `# of ranges: 1, (.|\n)*successfully$`, ""},
			{operations.RepairOptions{Start: "10", End: "5"}, `failed with error Requested range \(10,5\] intersects a local range \(\(.*\]\) but is not fully contained in one; ` +
				`this would lead to imprecise repair. keyspace: k\nRepair command #\d+ finished with error$`, `^Repair job has failed with the error message: Repair command #`},
			{operations.RepairOptions{Start: "1"}, "", `Invalid token for Murmur3Partitioner. Got $`},
			{operations.RepairOptions{JobThreads: 5}, "", `^Too many job threads. Max is 4$`},
			{operations.RepairOptions{DataCenters: []string{"nope"}}, "", `^the local data center must be part of the repair; requested \[nope\] but DC is datacenter1$`},
			{operations.RepairOptions{PrimaryRange: true, Hosts: []string{"127.0.0.1"}}, "", `^Primary range repair should be performed on all nodes in the cluster.$`},
			{operations.RepairOptions{Hosts: []string{"127.0.0.9"}}, `failed with error The current host must be part of the repair\n`, `The current host must be part of the repair`},
			{operations.RepairOptions{Hosts: []string{n.self.Internode.String()}}, `failed with error Nothing to repair for \(.*\] in k - aborting\n`, `aborting`},
			{operations.RepairOptions{Hosts: []string{n.self.Internode.String()}, IgnoreUnreplicated: true}, `Repair \S+ skipped: Nothing to repair for \[.*\] in k - unreplicated ` +
				`keyspace is ignored since repair was called with --ignore-unreplicated-keyspaces\n`, ""},
		} {
			v.o.Names = names
			text, err := repaired(t, n, v.o)
			if !regexp.MustCompile(v.text).MatchString(text) || !regexp.MustCompile(v.err).MatchString(err) || (v.err == "") != (err == "") {
				t.Errorf("%+v: %s\nerror: %s", v.o, text, err)
			}
		}
		text, _ := repaired(t, n, operations.RepairOptions{Names: operations.Names{Keyspace: "system"}})
		if text != "Replication factor is 1. No repair is needed for keyspace 'system'" {
			t.Error(text)
		}
	})
}

// TestRepairCancelled checks that a running repair blocks overlapping ones, can be cancelled, and appears in the
// history.
func TestRepairCancelled(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		nodes := openRing(t, 2)
		table := testKeyspace(t, nodes[0], 2)
		n := nodes[0]
		for i := range 20000 {
			if err := write(t.Context(), n, table, keyOf(i), make([]byte, 1000), cql.One); err != nil {
				t.Fatal(err)
			}
		}
		id, err := n.Repairs.Repair(operations.RepairOptions{Names: operations.Names{Keyspace: "k"}}, []*schema.Table{table})
		if err != nil {
			t.Fatal(err)
		}
		var list []operations.RepairSession
		harness.Await(t, "the repair has begun", func() bool {
			list = n.Repairs.Repairs()
			return len(list) == 1
		})
		if _, err := repaired(t, n, operations.RepairOptions{Names: operations.Names{Keyspace: "k"}}); !strings.Contains(err, "k.t is being repaired by "+list[0].ID) {
			t.Errorf("a second repair: %q", err)
		}
		if err := n.Repairs.CancelRepair("50000000-0000-1000-8000-000000000000"); err == nil {
			t.Error("a repair that is not there was cancelled")
		}
		if err := n.Repairs.CancelRepair(list[0].ID); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		for lines := 0; ; {
			p, err := n.Repairs.RepairProgress(ctx, id, lines)
			if err != nil {
				t.Fatal(err)
			}
			if lines += len(p.Lines); p.Ended {
				if !strings.Contains(p.Error, "it was cancelled") {
					t.Errorf("%+v", p)
				}
				break
			}
		}
		if left := n.Repairs.Repairs(); len(left) > 0 {
			t.Errorf("%+v", left)
		}
	})
}

// TestRepairWithoutReplica checks that a repair fails and names a replica that is down, and skips it with --force.
func TestRepairWithoutReplica(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		g := newGrowing(t, nil)
		for range 3 {
			g.add()
		}
		n := g.nodes[0]
		harness.Await(t, "the nodes see each other", func() bool { return all(g.nodes, func(x *Node) bool { return len(x.view.LivePeers()) == 2 }) })
		table := testKeyspace(t, n, 3)
		if err := write(t.Context(), n, table, keyOf(1), []byte{1}, cql.All); err != nil {
			t.Fatal(err)
		}
		dead := g.nodes[2]
		g.kill(dead)
		harness.Await(t, "the node is seen as down", func() bool { return len(n.view.LivePeers()) == 1 })
		o := operations.RepairOptions{Names: operations.Names{Keyspace: "k"}}
		if _, err := repaired(t, n, o); !strings.Contains(err, fmt.Sprintf("Endpoint not alive: /%v", dead.self.Internode)) {
			t.Errorf("%q", err)
		}
		o.Force = true
		if text, err := repaired(t, n, o); err != "" || !strings.Contains(text, "Repair completed successfully") {
			t.Errorf("%s, %q", text, err)
		}
	})
}
