package node

import (
	"testing"

	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestPagingStatesBesideEarlierRelease lets one node gossip as earlier releases do, which refuse Cassandra's paging states. The other
// node must issue none of them meanwhile.
func TestPagingStatesBesideEarlierRelease(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		nodes := openRing(t, 2)
		harness.Await(t, "both take them", nodes[0].Gossiper.TakeCassandraPages)
		nodes[1].peers.Gossip.Set(gossip.PagingForms, "")
		harness.Await(t, "the earlier release is noticed", func() bool { return !nodes[0].Gossiper.TakeCassandraPages() })
		nodes[1].Gossiper.GossipStates()
		harness.Await(t, "both take them after the upgrade", nodes[0].Gossiper.TakeCassandraPages)
	})
}

// TestSearchesBesideEarlierRelease lets one node gossip as version 0.2.0 does, which knows neither OR nor BM25.
func TestSearchesBesideEarlierRelease(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		nodes := openRing(t, 2)
		nodes[1].peers.Gossip.Set(gossip.PagingForms, "cassandra")
		harness.Await(t, "the earlier release is noticed", func() bool { return nodes[0].Gossiper.CheckSearches() != nil })
		nodes[1].Gossiper.GossipStates()
		harness.AwaitSuccess(t, nodes[0].Gossiper.CheckSearches)
	})
}

// TestShortPagesBesideEarlierRelease lets one node gossip as version 0.3.0 does, which refuses the paging states of some short pages.
func TestShortPagesBesideEarlierRelease(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		nodes := openRing(t, 2)
		nodes[1].peers.Gossip.Set(gossip.PagingForms, "cassandra searches")
		harness.Await(t, "the earlier release is noticed", func() bool { return !nodes[0].Gossiper.TakeShortPages() })
		nodes[1].Gossiper.GossipStates()
		harness.Await(t, "both take them after the upgrade", nodes[0].Gossiper.TakeShortPages)
	})
}

// TestBriefsBesideEarlierRelease lets one node gossip as the releases do that send whole rows.
func TestBriefsBesideEarlierRelease(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		nodes := openRing(t, 2)
		gs := nodes[0].Gossiper
		nodes[1].peers.Gossip.Set(gossip.PagingForms, "cassandra searches short")
		harness.Await(t, "the earlier release is noticed", func() bool { return !gs.TakeBriefs() })
		nodes[1].Gossiper.GossipStates()
		harness.Await(t, "both take them after the upgrade", gs.TakeBriefs)
	})
}

// TestManyWordsBesideEarlierRelease lets one node gossip as the releases do that rank by at most 256 words.
func TestManyWordsBesideEarlierRelease(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		nodes := openRing(t, 2)
		gs := nodes[0].Gossiper
		nodes[1].peers.Gossip.Set(gossip.PagingForms, "cassandra searches short briefs")
		harness.Await(t, "the earlier release is noticed", func() bool { return !gs.TakeManyWords() })
		nodes[1].Gossiper.GossipStates()
		harness.Await(t, "both take them after the upgrade", gs.TakeManyWords)
	})
}
