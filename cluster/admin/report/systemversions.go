package report

import (
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
)

// heartbeatTime is how long drivers are taken to go on using a node that has fallen silent. They ignore the event that a node is down while
// their connections to it are open, and they test idle connections at this interval.
const heartbeatTime = 30 * time.Second

// schemaVersionOf returns the schema version that drivers see for a peer. After a schema change, they wait until all versions agree.
//
// Deviation: a peer that can get no requests from clients shows this node's version, because gocql would wait a minute for it after each
// change. Such a peer catches up before it serves clients again.
func (s systemSource) schemaVersionOf(peer netip.AddrPort, own *schema.Snapshot) schema.UUID {
	o := &s.rep.opts
	// A confirmation arrives before the change is answered, while gossip may take seconds.
	if o.Peers == nil || o.Meta.HasConfirmed(peer, own) || !mayGetRequests(o.Peers.Gossip, peer) {
		return own.Version
	}
	if version, known := types.ParseUUID(o.Peers.Gossip.Value(peer, gossip.Schema)); known {
		return version
	}
	return own.Version
}

// mayGetRequests reports whether clients may be sending their statements to a peer.
func mayGetRequests(g *gossip.Service, peer netip.AddrPort) bool {
	if g.Value(peer, gossip.RPCReady) != "true" {
		return false
	}
	silence, silent := g.Silence(peer)
	return g.Alive(peer) || (silent && silence < heartbeatTime)
}
