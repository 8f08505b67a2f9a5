package node

import (
	"testing"

	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/internal/harness"
)

// TestGossipForEarlierRelease checks the value by which release 0.5.0 knows that a peer is upgraded, under the name that it has there.
func TestGossipForEarlierRelease(t *testing.T) {
	harness.Bubble(t, func(t *testing.T) {
		nodes := openRing(t, 2)
		harness.Await(t, "the protocol arrives", func() bool {
			got := nodes[0].Gossiper.GossipValue(nodes[1].self.Internode, gossip.Protocol)
			return gossip.Protocol.String() == "X3" && got == "7"
		})
	})
}
