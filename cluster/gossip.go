package cluster

import (
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/internal/gossip"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/internal/pulse"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/format"
)

// gossipService publishes this node's gossip state, and reads the states of the other nodes.
type gossipService struct {
	*core
	// This flag is set by nodetool disablegossip on a standalone node. It has no effect, but operators' scripts set it and read it back.
	off atomic.Bool
	// This mutex is held while the schema version is published, so that an older version cannot overwrite a newer one.
	announcing longlock.Mutex
	// pagesKnown is the time at which TakeCassandraPages last confirmed that all peers accept Cassandra's paging states. The time is
	// counted from the node's start. 0 means that no check has succeeded yet.
	pagesKnown atomic.Int64
}

// ExchangeDisks gossips how full this node's disk is. It returns a function that reports the state of the fullest disk among the replicas
// of a partition. If all disks in the cluster are below the guardrail's thresholds, ExchangeDisks returns nil instead.
func (gs *gossipService) ExchangeDisks(own guardrail.Disk) guardrail.Disks {
	if p := gs.peers; p != nil && guardrail.ParseDisk(p.gossip.Value(gs.self.Internode, gossip.DiskUsage)) != own {
		p.gossip.Set(gossip.DiskUsage, own.String())
	}
	above := map[netip.AddrPort]guardrail.Disk{}
	for _, x := range gs.state.Load().topology.Nodes() {
		disk := own
		if x.ID != gs.self.ID {
			disk = guardrail.ParseDisk(gs.gossipValue(x.Internode, gossip.DiskUsage))
		}
		if disk >= guardrail.DiskStuffed {
			above[x.Internode] = disk
		}
	}
	if len(above) == 0 {
		return nil
	}
	return func(keyspace string, key []byte) (fullest guardrail.Disk) {
		if placement := gs.state.Load().placements.Of(keyspace); placement != nil {
			for _, x := range placement.Writers(gs.opts.Partitioner.Token(key)) {
				fullest = max(fullest, above[x.Internode])
			}
		}
		return fullest
	}
}

// GossipRunning implements admin.Switches.
func (gs *gossipService) GossipRunning() bool {
	if gs.peers == nil {
		return !gs.off.Load()
	}
	return gs.peers.gossip.Running()
}

// Reachable implements admin.Changer.
func (gs *gossipService) Reachable() bool { return !gs.HasPeers() || gs.GossipRunning() }

// SwitchGossip implements admin.Switches.
func (gs *gossipService) SwitchGossip(on bool) error {
	p := gs.peers
	if p == nil {
		gs.off.Store(!on)
		return nil
	}
	return p.gossip.Switch(on)
}

// This method returns the gossip state of all nodes. A standalone node does not gossip, so its state is built here.
func (gs *gossipService) endpoints() []gossip.Endpoint {
	if gs.peers != nil {
		all := gs.peers.gossip.Endpoints()
		// The gossip values SchemaDigest and PagingForms are left out of the result, because Cassandra does not have them.
		for i := range all {
			all[i].Values = slices.DeleteFunc(slices.Clone(all[i].Values), func(v gossip.Value) bool {
				return v.State == gossip.SchemaDigest || v.State == gossip.PagingForms
			})
		}
		return all
	}
	e := gossip.Endpoint{Addr: gs.self.Internode, Generation: int32(gs.started.Unix()), Heartbeat: int32(time.Since(gs.started).Seconds())}
	for state, text := range gs.localGossipState() {
		e.Values = append(e.Values, gossip.Value{State: state, Version: int32(state) + 1, Text: text})
	}
	slices.SortFunc(e.Values, func(a, b gossip.Value) int { return int(a.State) - int(b.State) })
	return []gossip.Endpoint{e}
}

// gossipValue returns one value of a node's gossip state.
func (gs *gossipService) gossipValue(node netip.AddrPort, s gossip.State) string {
	if gs.peers != nil {
		return gs.peers.gossip.Value(node, s)
	}
	return gs.localGossipState()[s]
}

// localGossipState returns this node's gossip state. Source: org.apache.cassandra.service.StorageService.prepareToJoin.
func (gs *gossipService) localGossipState() map[gossip.State]string {
	status := "NORMAL"
	if self := gs.inRing(); len(self.Tokens) > 0 {
		status += "," + gs.opts.Partitioner.Format(self.Tokens[0])
	}
	netVersion, sstables := netVersion4, "big-nb"
	if gs.opts.Storage.Compatibility != format.Cassandra4 {
		netVersion, sstables = netVersion5, "big-oa"
	}
	return map[gossip.State]string{
		gossip.Status: status, gossip.StatusWithPort: status, gossip.Schema: gs.Schema().Version.String(), gossip.DC: gs.self.DC, gossip.Rack: gs.self.Rack,
		gossip.ReleaseVersion: cql.ReleaseVersion, gossip.NetVersion: netVersion, gossip.HostID: uuidText(gs.self.ID),
		gossip.RPCAddress: gs.self.Native.Addr().String(), gossip.NativeAddressAndPort: gs.self.Native.String(),
		gossip.SSTableVersions: sstables, gossip.Tokens: hiddenTokens,
	}
}

// hiddenTokens is what nodetool gossipinfo shows for tokens. The real tokens are in the metadata log.
const hiddenTokens = "<hidden>"

// gossipStates publishes this node's gossip state.
func (gs *gossipService) gossipStates() {
	gs.gossipSchema()
	gs.peers.gossip.Set(gossip.PagingForms, "cassandra")
	for state, text := range gs.localGossipState() {
		if state != gossip.Schema {
			gs.peers.gossip.Set(state, text)
		}
	}
}

// loadEvery is how often a node gossips the size of its data. Source: LoadBroadcaster.BROADCAST_INTERVAL.
const loadEvery = time.Minute

// gossipLoad periodically gossips this node's data size.
func (gs *gossipService) gossipLoad() {
	for ok := true; ok; ok = pulse.Sleep(gs.life, loadEvery) == nil {
		tellLoad(gs.core)
	}
}

// tellLoad gossips the size of a node's data now.
func tellLoad(n *core) {
	if n.peers == nil {
		return
	}
	if load, err := n.load(); err == nil {
		n.peers.gossip.Set(gossip.Load, strconv.FormatInt(load, 10)+".0")
	}
}

// loadOf returns a node's gossiped load, or admin.UnknownLoad.
func (gs *gossipService) loadOf(x *ring.Node) int64 {
	if x.ID == gs.self.ID {
		if load, err := gs.load(); err == nil {
			return load
		}
		return admin.UnknownLoad
	}
	p := gs.peers
	if p == nil {
		return admin.UnknownLoad
	}
	load, err := strconv.ParseFloat(p.gossip.Value(x.Internode, gossip.Load), 64)
	if err != nil {
		return admin.UnknownLoad
	}
	return int64(load)
}

// ServeClients announces through gossip whether this node serves clients. The peers then notify their own clients.
func (gs *gossipService) ServeClients(on bool) {
	if gs.peers != nil {
		gs.peers.gossip.Set(gossip.RPCReady, strconv.FormatBool(on))
	}
}

// Leave announces that this node is about to stop. The peers then send this node no new requests, and notify their clients. Leave waits up
// to half a second for pending requests.
func (gs *gossipService) Leave() {
	p := gs.peers
	if p == nil {
		return
	}
	p.gossip.Leave()
	t := time.NewTicker(quietTime)
	defer t.Stop()
	for received, rounds := int64(-1), 0; rounds < int(leaveTime/quietTime); rounds++ {
		now, open := p.received()
		if now == received && open == 0 {
			return
		}
		received = now
		<-t.C
	}
}

// A stopping node waits until no peer request has come for quietTime, but no longer than leaveTime.
const (
	quietTime = 10 * time.Millisecond
	leaveTime = 500 * time.Millisecond
)

// Gossip implements admin.Ringer.
func (gs *gossipService) Gossip() []admin.GossipEndpoint {
	var out []admin.GossipEndpoint
	for _, e := range gs.endpoints() {
		x := admin.GossipEndpoint{Address: e.Addr.Addr().String(), Port: int(e.Addr.Port()), Generation: e.Generation, Heartbeat: e.Heartbeat}
		for _, v := range e.Values {
			x.States = append(x.States, admin.GossipState{Name: v.State.String(), Version: v.Version, Value: v.Text})
		}
		out = append(out, x)
	}
	return out
}

// Phi implements admin.Ringer.
func (gs *gossipService) Phi() []admin.Phi {
	p := gs.peers
	if p == nil {
		return nil
	}
	phi := p.gossip.Phi()
	return sliceutil.Append(nil, slices.SortedFunc(maps.Keys(phi), netip.AddrPort.Compare), func(a netip.AddrPort) admin.Phi {
		return admin.Phi{Address: a.Addr().String(), Port: int(a.Port()), Phi: phi[a]}
	})
}
