package gossippart

import (
	"github.com/helenusdb/helenus/cluster/peers/gossip"
)

// GossipSchema publishes the version of the schema. Call it when the schema has changed.
func (gs *Gossiper) GossipSchema() {
	if gs.opts.Peers == nil {
		return
	}
	gs.announcing.Lock()
	defer gs.announcing.Unlock()
	gs.opts.Peers.Gossip.Set(gossip.Schema, gs.opts.Cluster.Schema().Version.String())
}
