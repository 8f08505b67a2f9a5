package node

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/hint"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestOperator checks that all nodes give the operator the same, correct description of the ring.
func TestOperator(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		nodes, networks := openRingWithNetworks(t, 3)
		tb := testKeyspace(t, nodes[0], 2)
		for i := range byte(30) {
			if err := writeByte(nodes[0], tb, i, i, cql.All); err != nil {
				t.Fatal(err)
			}
		}
		harness.Await(t, "all nodes say what they are", func() bool {
			return all(nodes, func(n *Node) bool {
				c := n.Reporter.DescribeCluster()
				return len(c.Schemas) == 1 && len(c.Schemas[n.Schema().Version.String()]) == 3 && len(c.Versions[cql.ReleaseVersion]) == 3
			})
		})
		for _, n := range nodes {
			s, err := n.Reporter.Status("k")
			if err != nil || !s.Effective || len(s.Members) != 3 || len(n.Reporter.Tokens()) != 48 || len(n.Gossiper.Phi()) != 2 || len(n.Gossiper.Gossip()) != 3 {
				t.Fatalf("%+v %v", s, err)
			}
			owns := 0.0
			for _, m := range s.Members {
				owns += m.Owns
			}
			if owns < 1.999 || owns > 2.001 {
				t.Errorf("the nodes have %f copies of all data", owns)
			}
			if s, err := n.Reporter.Status("system"); err != nil || s.Note == "" || s.Effective {
				t.Errorf("the keyspace of one node: %+v %v", s, err)
			}
			ranges, err := n.Reporter.Ranges("k")
			if err != nil || len(ranges) != 48 || len(ranges[0].Endpoints) != 2 {
				t.Errorf("%d ranges, %v", len(ranges), err)
			}
			if _, err := n.Reporter.Ranges("system"); err == nil {
				t.Error("a keyspace of one node has a ring")
			}
			replicas, err := n.Reporter.Replicas(tb, "7")
			first, _ := nodes[0].Reporter.Replicas(tb, "7")
			if err != nil || len(replicas) != 2 || !slices.Equal(replicas, first) {
				t.Errorf("%+v %v", replicas, err)
			}
			if _, err := n.Reporter.Replicas(tb, "x"); err == nil {
				t.Error("x is an int")
			}
		}
		if n := nodes[0].Reporter.ProxyHistograms(); n.Write == nil || n.Read != nil || n.Write[6] < n.Write[0] {
			t.Errorf("%+v", n)
		}
		if m := nodes[0].Reporter.NetStats().Messages; m[1].Kind != "Small" || m[1].Completed < 20 {
			t.Errorf("%+v", m)
		}

		for name, want := range map[string]int{"gossip_info": 3, "internode_outbound": 2, "internode_inbound": 2, "pending_hints": 0} {
			view := nodes[0].Schema().Table("system_views", name)
			rows, err := nodes[0].generated.Rows(t.Context(), view)
			if err != nil || len(rows) != want {
				t.Errorf("%s has %d rows: %v", name, len(rows), err)
			}
			for _, r := range rows {
				for i, c := range view.AllColumns() {
					if said := slices.Contains([]string{"load", "schema", "host_id", "status", "dc_version"}, c.Name); r[i] == nil && (said || name != "gossip_info") {
						t.Errorf("%s.%s is null", name, c.Name)
					}
				}
			}
		}
		wrote := false
		for _, l := range nodes[0].Reporter.SystemSource().Latencies() {
			wrote = wrote || l.Table == "t" && l.ProxyWrite.Count == 30 && l.ProxyWrite.P50 > 0 && l.LocalWrite.Count > 0
		}
		if !wrote {
			t.Error("the latencies of the table are not told")
		}

		networks[2].Pull()
		harness.Await(t, "node 3 is missed", func() bool { return len(nodes[0].view.LivePeers()) == 1 })
		for i := range byte(30) {
			if err := writeByte(nodes[0], tb, i, i+1, cql.One); err != nil {
				t.Fatal(err)
			}
		}
		var kept []operations.PendingHints
		harness.Await(t, "there are hints", func() bool { kept = nodes[0].Hints.PendingHints(); return len(kept) == 1 })
		if h := kept[0]; h.HostID != nodes[2].self.ID.String() || h.Status != "DOWN" || h.Files == 0 || h.DataCenter != "datacenter1" {
			t.Errorf("%+v", h)
		}
		if c := nodes[0].Reporter.DescribeCluster(); len(c.Unreachable) != 1 {
			t.Errorf("%+v", c)
		}
		if err := nodes[0].Hints.TruncateHints("10.1.2.3"); err == nil {
			t.Error("hints for nobody were dropped")
		}
		if err := nodes[0].Hints.TruncateHints(nodes[2].opts.Internode.String()); err != nil || len(nodes[0].Hints.PendingHints()) > 0 {
			t.Errorf("%v: %+v", err, nodes[0].Hints.PendingHints())
		}
		count := func() (n int64) {
			nodes[0].Hints.OnHints(func(k *hint.Keeper) { n, _ = k.Counts() })
			return n
		}
		before := count()
		if err := nodes[0].Hints.KeepHintsFor("datacenter1", false); err != nil {
			t.Fatal(err)
		}
		if err := writeByte(nodes[0], tb, 1, 1, cql.One); err != nil {
			t.Fatal(err)
		}
		if h := nodes[0].Hints.Handoff(); !h.Running || !slices.Equal(h.DisabledDCs, []string{"datacenter1"}) || h.WindowMS != 3*3600*1000 || count() != before {
			t.Errorf("%+v, kept %d hints and before %d", h, count(), before)
		}
		if err := nodes[0].Hints.KeepHintsFor("datacenter1", true); err != nil || len(nodes[0].Hints.Handoff().DisabledDCs) > 0 {
			t.Errorf("%v, %+v", err, nodes[0].Hints.Handoff())
		}
		networks[2].Plug()
		harness.Await(t, "node 3 is back", func() bool { return len(nodes[0].view.LivePeers()) == 2 })
	})
}

// TestSwitches checks that gossip can be turned off and timeouts can be set.
func TestSwitches(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		nodes := openRing(t, 2)
		sees := func(up bool) func() bool { return func() bool { return (len(nodes[1].view.LivePeers()) == 1) == up } }
		for _, on := range []bool{false, true} {
			if err := nodes[0].Gossiper.SwitchGossip(on); err != nil || nodes[0].Gossiper.GossipRunning() != on {
				t.Fatalf("gossip is to be %t: %v", on, err)
			}
			harness.Await(t, fmt.Sprintf("the other sees the node: %t", on), sees(on))
		}
		n := nodes[0]
		for _, s := range []*tuning.Setting{tuning.ConnectTimeout, tuning.UserTimeout} {
			if err := n.Settings.Tuning().Set(s, s.Default+s.Value(34)); err != nil {
				t.Error(err)
			}
		}
		if p := n.peers.Patience(); p.Connect != 2034*time.Millisecond || p.User != 30034*time.Millisecond {
			t.Errorf("%+v", p)
		}
	})
}
