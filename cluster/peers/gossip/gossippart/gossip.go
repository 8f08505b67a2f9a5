// Package gossippart decides which values a node gossips, and reads the values of the other nodes. Package gossip has the protocol.
package gossippart

import (
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/guardrail"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/internal/pulse"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/format"
)

// Options name what a Gossiper needs.
type Options struct {
	Life    *lifetime.Lifetime
	Self    *ring.Node
	Cluster *ringview.View
	Meta    *metadata.Service
	Peers   *internode.Peers `nil:"on a standalone node"`
	UUIDs   *clock.UUIDs
	Store   *localdata.Store

	// These values come from node.Options, which describes them.
	Compatibility format.Mode
	Log           *slog.Logger
	Partitioner   token.Partitioner
}

// New returns a Gossiper that has published nothing yet.
func New(o Options) *Gossiper {
	return &Gossiper{opts: needs.All(o)}
}

// Gossiper publishes this node's gossip state, and reads the states of the other nodes.
type Gossiper struct {
	opts Options
	// This flag is set by nodetool disablegossip on a standalone node. It has no effect, but operators' scripts set it and read it back.
	off atomic.Bool
	// This mutex is held while the schema version is published, so that an older version cannot overwrite a newer one.
	announcing longlock.Mutex
	// readiness guards the last values of ServeClients and StepAside, and is held while their result is published.
	readiness      longlock.Mutex
	serving, aside bool
}

// ExchangeDisks gossips how full this node's disk is. It returns a function that reports the state of the fullest disk among the replicas
// of a partition. If all disks in the cluster are below the guardrail's thresholds, ExchangeDisks returns nil instead.
func (gs *Gossiper) ExchangeDisks(own guardrail.Disk) guardrail.Disks {
	if p := gs.opts.Peers; p != nil && guardrail.ParseDisk(p.Gossip.Value(gs.opts.Self.Internode, gossip.DiskUsage)) != own {
		p.Gossip.Set(gossip.DiskUsage, own.String())
	}
	above := map[netip.AddrPort]guardrail.Disk{}
	for _, x := range gs.opts.Cluster.State().Topology.Nodes() {
		disk := own
		if x.ID != gs.opts.Self.ID {
			disk = guardrail.ParseDisk(gs.GossipValue(x.Internode, gossip.DiskUsage))
		}
		if disk >= guardrail.DiskStuffed {
			above[x.Internode] = disk
		}
	}
	if len(above) == 0 {
		return nil
	}
	return func(keyspace string, key []byte) (fullest guardrail.Disk) {
		if placement := gs.opts.Cluster.State().Placements.Of(keyspace); placement != nil {
			for _, x := range placement.Writers(gs.opts.Partitioner.Token(key)) {
				fullest = max(fullest, above[x.Internode])
			}
		}
		return fullest
	}
}

// GossipRunning implements admin.Switches.
func (gs *Gossiper) GossipRunning() bool {
	if gs.opts.Peers == nil {
		return !gs.off.Load()
	}
	return gs.opts.Peers.Gossip.Running()
}

// Reachable implements admin.Changer.
func (gs *Gossiper) Reachable() bool { return !gs.opts.Cluster.HasPeers() || gs.GossipRunning() }

// SwitchGossip implements admin.Switches.
func (gs *Gossiper) SwitchGossip(on bool) error {
	p := gs.opts.Peers
	if p == nil {
		gs.off.Store(!on)
		return nil
	}
	return p.Gossip.Switch(on)
}

// Endpoints returns the gossip state of all nodes. A standalone node does not gossip, so its state is built here.
func (gs *Gossiper) Endpoints() []gossip.Endpoint {
	if gs.opts.Peers != nil {
		all := gs.opts.Peers.Gossip.Endpoints()
		// Some gossip values are left out of the result, because Cassandra does not have them.
		for i := range all {
			all[i].Values = slices.DeleteFunc(slices.Clone(all[i].Values), func(v gossip.Value) bool {
				return v.State == gossip.SchemaDigest || v.State >= gossip.PagingForms
			})
		}
		return all
	}
	e := gossip.Endpoint{Addr: gs.opts.Self.Internode, Generation: int32(gs.opts.Life.Started().Unix()), Heartbeat: int32(time.Since(gs.opts.Life.Started()).Seconds())}
	for state, text := range gs.localGossipState() {
		e.Values = append(e.Values, gossip.Value{State: state, Version: int32(state) + 1, Text: text})
	}
	slices.SortFunc(e.Values, func(a, b gossip.Value) int { return int(a.State) - int(b.State) })
	return []gossip.Endpoint{e}
}

// GossipValue returns one value of a node's gossip state.
func (gs *Gossiper) GossipValue(node netip.AddrPort, s gossip.State) string {
	if gs.opts.Peers != nil {
		return gs.opts.Peers.Gossip.Value(node, s)
	}
	return gs.localGossipState()[s]
}

// localGossipState returns this node's gossip state. Source: org.apache.cassandra.service.StorageService.prepareToJoin.
func (gs *Gossiper) localGossipState() map[gossip.State]string {
	status := "NORMAL"
	if self := gs.opts.Cluster.InRing(); len(self.Tokens) > 0 {
		status += "," + gs.opts.Partitioner.Format(self.Tokens[0])
	}
	netVersion, sstables := netVersion4, "big-nb"
	if gs.opts.Compatibility != format.Cassandra4 {
		netVersion, sstables = netVersion5, "big-oa"
	}
	return map[gossip.State]string{
		gossip.Status: status, gossip.StatusWithPort: status, gossip.Schema: gs.opts.Cluster.Schema().Version.String(),
		gossip.DC: gs.opts.Self.DC, gossip.Rack: gs.opts.Self.Rack,
		gossip.ReleaseVersion: cql.ReleaseVersion, gossip.NetVersion: netVersion, gossip.HostID: gs.opts.Self.ID.String(),
		gossip.RPCAddress: gs.opts.Self.Native.Addr().String(), gossip.NativeAddressAndPort: gs.opts.Self.Native.String(),
		gossip.SSTableVersions: sstables, gossip.Tokens: hiddenTokens,
	}
}

// hiddenTokens is what nodetool gossipinfo shows for tokens. The real tokens are in the metadata log.
const hiddenTokens = "<hidden>"

// GossipStates publishes this node's gossip state.
func (gs *Gossiper) GossipStates() {
	gs.GossipSchema()
	gs.gossipVersions()
	for state, text := range gs.localGossipState() {
		if state != gossip.Schema {
			gs.opts.Peers.Gossip.Set(state, text)
		}
	}
}

// loadEvery is how often a node gossips the size of its data. Source: LoadBroadcaster.BROADCAST_INTERVAL.
const loadEvery = time.Minute

// GossipLoad periodically gossips this node's data size.
func (gs *Gossiper) GossipLoad() {
	for ok := true; ok; ok = pulse.Sleep(gs.opts.Life, loadEvery) == nil {
		gs.TellLoad()
	}
}

// TellLoad gossips the size of this node's data now.
func (gs *Gossiper) TellLoad() {
	if gs.opts.Peers == nil {
		return
	}
	if load, err := gs.opts.Store.Load(); err == nil {
		gs.opts.Peers.Gossip.Set(gossip.Load, strconv.FormatInt(load, 10)+".0")
	}
}

// LoadOf returns a node's gossiped load, or operations.UnknownLoad.
func (gs *Gossiper) LoadOf(x *ring.Node) int64 {
	if x.ID == gs.opts.Self.ID {
		if load, err := gs.opts.Store.Load(); err == nil {
			return load
		}
		return operations.UnknownLoad
	}
	p := gs.opts.Peers
	if p == nil {
		return operations.UnknownLoad
	}
	load, err := strconv.ParseFloat(p.Gossip.Value(x.Internode, gossip.Load), 64)
	if err != nil {
		return operations.UnknownLoad
	}
	return int64(load)
}

// ServeClients announces through gossip whether this node serves clients. The peers then notify their own clients.
func (gs *Gossiper) ServeClients(on bool) {
	gs.readiness.Lock()
	defer gs.readiness.Unlock()
	gs.serving = on
	gs.announceReadinessLocked()
}

// StepAside announces that this node serves no clients, whatever ServeClients has said, until StepAside(false) is called.
func (gs *Gossiper) StepAside(aside bool) {
	gs.readiness.Lock()
	defer gs.readiness.Unlock()
	if gs.aside != aside {
		gs.aside = aside
		gs.announceReadinessLocked()
	}
}

func (gs *Gossiper) announceReadinessLocked() {
	if gs.opts.Peers != nil {
		gs.opts.Peers.Gossip.Set(gossip.RPCReady, strconv.FormatBool(gs.serving && !gs.aside))
	}
}

// Leave announces that this node is about to stop. The peers then send this node no new requests, and notify their clients. Leave waits up
// to half a second for pending requests.
func (gs *Gossiper) Leave() {
	p := gs.opts.Peers
	if p == nil {
		return
	}
	p.Gossip.Leave()
	t := time.NewTicker(quietTime)
	defer t.Stop()
	for received, rounds := int64(-1), 0; rounds < int(leaveTime/quietTime); rounds++ {
		now, open := p.Received()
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
func (gs *Gossiper) Gossip() []operations.GossipEndpoint {
	var out []operations.GossipEndpoint
	for _, e := range gs.Endpoints() {
		x := operations.GossipEndpoint{Address: e.Addr.Addr().String(), Port: int(e.Addr.Port()), Generation: e.Generation, Heartbeat: e.Heartbeat}
		for _, v := range e.Values {
			x.States = append(x.States, operations.GossipState{Name: v.State.String(), Version: v.Version, Value: v.Text})
		}
		out = append(out, x)
	}
	return out
}

// Phi implements admin.Ringer.
func (gs *Gossiper) Phi() []operations.Phi {
	p := gs.opts.Peers
	if p == nil {
		return nil
	}
	phi := p.Gossip.Phi()
	return sliceutil.Append(nil, slices.SortedFunc(maps.Keys(phi), netip.AddrPort.Compare), func(a netip.AddrPort) operations.Phi {
		return operations.Phi{Address: a.Addr().String(), Port: int(a.Port()), Phi: phi[a]}
	})
}
