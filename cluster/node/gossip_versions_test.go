package node

import (
	"testing"

	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestEarlierReleaseIsNoticed lets one node gossip as release 0.4.0 does, which ranks by at most 256 words.
func TestEarlierReleaseIsNoticed(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		nodes := openRing(t, 2)
		gs := nodes[0].Gossiper
		nodes[1].peers.Gossip.Set(gossip.Protocol, "carried")
		harness.Await(t, "the earlier release is noticed", func() bool { return !gs.AreUpgraded() })
		nodes[1].Gossiper.GossipStates()
		harness.Await(t, "the upgrade is noticed", gs.AreUpgraded)
	})
}

// TestGossipForEarlierRelease checks the values that release 0.4.0 looks for, by the names under which it knows them.
func TestGossipForEarlierRelease(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		nodes := openRing(t, 2)
		want := map[string]string{"X_11_PADDING": "sum", "X1": "cassandra searches short briefs", "X3": "6"}
		for _, state := range []gossip.State{gossip.SchemaDigest, gossip.PagingForms, gossip.Protocol} {
			harness.Await(t, state.String()+" arrives", func() bool {
				got := nodes[0].Gossiper.GossipValue(nodes[1].self.Internode, state)
				return got != "" && got == want[state.String()]
			})
		}
	})
}
