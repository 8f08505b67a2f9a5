package gossippart

import (
	"context"
	"log/slog"
	"slices"
	"strconv"
	"time"

	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage/format"
	"github.com/helenusdb/helenus/storage/row"
)

// An expiry time after 2038 is safe only if every replica can store it, including nodes that join later. So the cluster accepts such
// writes only after it has raised its data format to format.V7. The format is raised once no node has storage_compatibility_mode set to
// CASSANDRA_4.

// A node announces its storage_compatibility_mode as Cassandra 5.0 does, by the messaging version that it gossips.
const (
	netVersion4 = "12" // CASSANDRA_4
	netVersion5 = "13" // UPGRADING and NONE
)

// LatestExpiry returns the latest expiry time, in Unix seconds, that a write through this node may have now. It is either row.LastExpiry
// or row.LastLateExpiry. Source: org.apache.cassandra.db.rows.Cell.getVersionedMaxDeletiontionTime.
func (gs *Gossiper) LatestExpiry() int64 {
	mode := gs.opts.Compatibility
	if mode == format.Cassandra4 || gs.opts.Meta.State().Format < format.V7 ||
		mode == format.Upgrading && gs.anyPeerTells(func(v string) bool { return v == netVersion4 }) {
		return row.LastExpiry
	}
	return row.LastLateExpiry
}

// anyPeerTells reports whether the predicate "matches" is true for the messaging version that any other node gossips. The predicate gets
// an empty string for a node whose version is not known.
func (gs *Gossiper) anyPeerTells(matches func(netVersion string) bool) bool {
	s := gs.opts.Meta.State()
	return slices.ContainsFunc(s.Topology.Nodes(), func(x *ring.Node) bool {
		return x.ID != gs.opts.Self.ID && !s.IsLost(x.ID) && matches(gs.GossipValue(x.Internode, gossip.NetVersion))
	})
}

// gossipVersions publishes which protocol this node speaks.
func (gs *Gossiper) gossipVersions() {
	gs.opts.Peers.Gossip.Set(gossip.Protocol, strconv.Itoa(messaging.Version))
}

// AllowLateExpiry enables expiry times after 2038 for the cluster, unless this node runs in the mode CASSANDRA_4. If that is not possible
// yet, it keeps trying in the background.
func (gs *Gossiper) AllowLateExpiry(ctx context.Context) {
	if gs.opts.Compatibility == format.Cassandra4 || gs.stepToLateExpiry(ctx) {
		return
	}
	gs.opts.Log.Info("Nothing can expire after 2038 until all nodes are up with storage_compatibility_mode UPGRADING or NONE")
	gs.opts.Life.Go(func() {
		for backoff.Sleep(gs.opts.Life, time.Second) == nil && !gs.opts.Life.Drained() {
			if gs.stepToLateExpiry(gs.opts.Life) {
				gs.opts.Log.Info("The cluster now keeps expiry times up to 2106")
				return
			}
		}
	})
}

// stepToLateExpiry tries once to raise the cluster's format to format.V7, and reports whether the cluster has that format now.
func (gs *Gossiper) stepToLateExpiry(ctx context.Context) bool {
	s := gs.opts.Meta.State()
	if s.Format >= format.V7 {
		return true
	}
	if gs.opts.Peers == nil && len(s.Topology.Nodes()) > 1 || gs.anyPeerTells(func(v string) bool { return v != netVersion5 }) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if err := gs.opts.Meta.Raise(ctx, gs.opts.UUIDs.Next(), format.V7); err != nil {
		gs.opts.Log.Debug("The cluster cannot keep expiry times after 2038 yet", slog.Any("error", err))
	}
	return gs.opts.Meta.State().Format >= format.V7
}
