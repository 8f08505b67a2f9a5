package gossippart

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/feature"
	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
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

// TakeCassandraPages implements exec.Peers. It reports whether all peers accept paging states in Cassandra's format.
func (gs *Gossiper) TakeCassandraPages() bool {
	return gs.allAnnounce(feature.CassandraPages, gossip.PagingForms, &gs.pagesKnown)
}

// TakeCarriedCommits reports whether all peers have feature.CarriedCommits.
func (gs *Gossiper) TakeCarriedCommits() bool {
	return gs.allAnnounce(feature.CarriedCommits, gossip.PaxosForms, &gs.commitsKnown)
}

// allAnnounce reports whether all peers announce a feature by a gossip state. A positive result holds for a second from the time in
// "confirmed", so that not every request has to check all nodes.
func (gs *Gossiper) allAnnounce(f *feature.Feature, by gossip.State, confirmed *atomic.Int64) bool {
	if gs.opts.Peers == nil {
		return true
	}
	now := time.Since(gs.opts.Life.Started())
	if known := time.Duration(confirmed.Load()); known != 0 && now-known < time.Second {
		return true
	}
	s := gs.opts.Meta.State()
	if slices.ContainsFunc(s.Topology.Nodes(), func(x *ring.Node) bool {
		peer := feature.Peer{Unannounced: gs.GossipValue(x.Internode, by) == ""}
		return x.ID != gs.opts.Self.ID && !s.IsLost(x.ID) && !feature.Supports(peer, f)
	}) {
		return false
	}
	confirmed.Store(int64(now))
	return true
}

// shortPagesWord announces feature.ShortPages in the state gossip.PagingForms.
const shortPagesWord = "short"

// TakeShortPages implements exec.Peers. A node of which nothing has been heard does not count, because it is down.
func (gs *Gossiper) TakeShortPages() bool {
	return gs.lacking(feature.ShortPages, shortPagesWord) == nil
}

// lacking returns a peer that has been heard of and does not announce a feature by a word in the state gossip.PagingForms, or nil.
func (gs *Gossiper) lacking(f *feature.Feature, word string) *ring.Node {
	if gs.opts.Peers == nil {
		return nil
	}
	s := gs.opts.Meta.State()
	for _, x := range s.Topology.Nodes() {
		heard := gs.GossipValue(x.Internode, gossip.NetVersion) != ""
		peer := feature.Peer{Unannounced: heard && !strings.Contains(gs.GossipValue(x.Internode, gossip.PagingForms), word)}
		if x.ID != gs.opts.Self.ID && !s.IsLost(x.ID) && !feature.Supports(peer, f) {
			return x
		}
	}
	return nil
}

// searchesWord announces feature.Searches in the state gossip.PagingForms.
const searchesWord = "searches"

// CheckSearches implements exec.Peers. A node of which nothing has been heard does not count, because no read is sent to it.
func (gs *Gossiper) CheckSearches() error {
	if x := gs.lacking(feature.Searches, searchesWord); x != nil {
		return cql.Invalidf("All nodes must know OR and BM25 before they are used, but node %v runs an earlier version of Helenus: upgrade it first",
			x.Internode.Addr())
	}
	return nil
}

// briefsWord announces feature.Briefs in the state gossip.PagingForms.
const briefsWord = "briefs"

// TakeBriefs implements exec.Peers. A node of which nothing has been heard does not count, because no read is sent to it.
func (gs *Gossiper) TakeBriefs() bool { return gs.lacking(feature.Briefs, briefsWord) == nil }

// manyWordsWord announces feature.ManyWords in the state gossip.PagingForms.
const manyWordsWord = "manywords"

// TakeManyWords implements exec.Peers. A node of which nothing has been heard does not count, because no read is sent to it.
func (gs *Gossiper) TakeManyWords() bool { return gs.lacking(feature.ManyWords, manyWordsWord) == nil }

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
