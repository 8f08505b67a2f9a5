package gossippart

import (
	"github.com/helenusdb/helenus/cluster/peers/gossip"
)

// A node gossips summedDigest as its gossip.SchemaDigest to say that it uses schema.Snapshot.Version as the schema version. Without
// that value, release 0.4.0 would compute another version.
const summedDigest = "sum"

// GossipSchema publishes the version of the schema. Call it when the schema has changed.
func (gs *Gossiper) GossipSchema() {
	if gs.opts.Peers == nil {
		return
	}
	gs.announcing.Lock()
	defer gs.announcing.Unlock()
	gs.opts.Peers.Gossip.Set(gossip.SchemaDigest, summedDigest)
	gs.opts.Peers.Gossip.Set(gossip.Schema, gs.opts.Cluster.Schema().Version.String())
}
