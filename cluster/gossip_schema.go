package cluster

import (
	"net/netip"
	"slices"

	"github.com/helenusdb/helenus/cluster/internal/gossip"
	"github.com/helenusdb/helenus/cql/schema"
)

// A node gossips summedDigest as its gossip.SchemaDigest to say that it uses schema.Snapshot.Version as the schema version. Older releases
// do not gossip a gossip.SchemaDigest.
const summedDigest = "sum"

// SchemaVersion returns the version of schema s that clients, operators and peers see. While a node of an older release is up, the version
// is computed as that release computes it, so that all nodes agree. Source: Schema.getAltVersion of Cassandra 3.11.
func (n *core) SchemaVersion(s *schema.Snapshot) schema.UUID {
	if p := n.peers; p != nil && slices.ContainsFunc(n.livePeers(), func(a netip.AddrPort) bool {
		return p.gossip.Value(a, gossip.Schema) != "" && p.gossip.Value(a, gossip.SchemaDigest) == ""
	}) {
		return s.WholeVersion()
	}
	return s.Version
}

// gossipSchema publishes the version of the schema. Call it when the schema or the peers have changed.
func (gs *gossipService) gossipSchema() {
	if gs.peers == nil || gs.opened.Load() == nil {
		return
	}
	gs.announcing.Lock()
	defer gs.announcing.Unlock()
	gs.peers.gossip.Set(gossip.SchemaDigest, summedDigest)
	gs.peers.gossip.Set(gossip.Schema, gs.SchemaVersion(gs.Schema()).String())
}
