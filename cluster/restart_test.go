package cluster

import (
	"context"
	"testing"

	"github.com/helenusdb/helenus/internal/harness"
)

// TestRestart checks that a restarted node has caught up with the metadata log when Open returns.
func TestRestart(t *testing.T) {
	t.Parallel()
	harness.Bubble(t, func(t *testing.T) {
		options := make([]Options, 3)
		nodes := openRingWith(t, 3, func(i int, o *Options) { options[i] = *o })
		if err := nodes[2].Close(); err != nil {
			t.Fatal(err)
		}
		harness.Await(t, "node 3 is missed", func() bool { return len(nodes[0].livePeers()) == 1 })
		testKeyspace(t, nodes[0], 3)
		o := options[2]
		peers := *o.Peers
		var err error
		if peers.Listener, err = harness.Listen(t, o.Internode.String()); err != nil {
			t.Fatal(err)
		}
		o.Peers = &peers
		if nodes[2], err = Open(context.Background(), o); err != nil {
			t.Fatal(err)
		}
		if nodes[2].Schema().Table("k", "t") == nil {
			t.Error("the node is open and does not know a table that was made while it was away")
		}
	})
}
