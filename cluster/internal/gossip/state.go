package gossip

import (
	"maps"
	"math"
	"net/netip"
	"slices"
	"strings"
)

// State names a value that a node publishes. The numbers are part of the protocol. Source:
// org.apache.cassandra.gms.ApplicationState.
type State uint8

// The states, by Cassandra's order, in which nodetool gossipinfo shows them. X2 to X10 are left out.
const (
	Status State = iota
	Load
	Schema
	DC
	Rack
	ReleaseVersion
	RemovalCoordinator
	InternalIP
	RPCAddress
	SchemaDigest // ours, in the place of X_11_PADDING: how the node can compute Schema
	Severity
	NetVersion
	HostID
	Tokens
	RPCReady
	InternalAddressAndPort
	NativeAddressAndPort
	StatusWithPort
	SSTableVersions
	DiskUsage
	IndexStatus
	PagingForms // ours, in the place of X1: not empty if the node takes Cassandra's paging states
)

var stateNames = strings.Fields("STATUS LOAD SCHEMA DC RACK RELEASE_VERSION REMOVAL_COORDINATOR INTERNAL_IP RPC_ADDRESS X_11_PADDING " +
	"SEVERITY NET_VERSION HOST_ID TOKENS RPC_READY INTERNAL_ADDRESS_AND_PORT NATIVE_ADDRESS_AND_PORT STATUS_WITH_PORT SSTABLE_VERSIONS " +
	"DISK_USAGE INDEX_STATUS X1")

// String returns Cassandra's name of the state, "UNKNOWN" for one that a later version has.
func (s State) String() string {
	if int(s) < len(stateNames) {
		return stateNames[s]
	}
	return "UNKNOWN"
}

// Value is a node's value for one State. All values of a node share one Version counter.
type Value struct {
	State   State
	Version int32
	Text    string
}

// Endpoint is what is known of a node. Source: org.apache.cassandra.gms.EndpointState.
type Endpoint struct {
	Addr netip.AddrPort
	// Generation increases with each start of the node. It begins as the start time in seconds, and outlive corrects a
	// wrong clock. Heartbeat increases while the node runs.
	Generation, Heartbeat int32
	Values                []Value // by State
}

// Value returns the text of a state, "" when there is none.
func (e *Endpoint) Value(s State) string {
	if i, ok := e.find(s); ok {
		return e.Values[i].Text
	}
	return ""
}

func (e *Endpoint) find(s State) (int, bool) {
	return slices.BinarySearchFunc(e.Values, s, func(v Value, s State) int { return int(v.State) - int(s) })
}

// version returns the highest version of the endpoint's values.
func (e *Endpoint) version() int32 {
	v := int32(0)
	for i := range e.Values {
		v = max(v, e.Values[i].Version)
	}
	return v
}

// put takes a value, and reports whether its text is new.
func (e *Endpoint) put(v Value) bool {
	i, ok := e.find(v.State)
	if !ok {
		e.Values = slices.Insert(e.Values, i, v)
		return true
	}
	changed := e.Values[i].Text != v.Text
	e.Values[i] = v
	return changed
}

// digest says how much is known of a node.
type digest struct {
	addr                           netip.AddrPort
	generation, version, heartbeat int32
}

// Limits on received gossip, so that a peer cannot exhaust memory.
const (
	maxValue    = 4 << 10 // bytes of a text
	maxDigests  = 256     // per exchange; the selection varies
	maxExchange = 256 << 10
	// A clock gives a generation of at most lastStart. Those from there to lastGeneration are left for outlive.
	lastStart, lastGeneration = math.MaxInt32 - 1<<24, math.MaxInt32 - 1
)

// endpoints is what is known of all nodes: a state machine that says what to ask and what to answer.
// Source: org.apache.cassandra.gms.Gossiper.
type endpoints struct {
	self *Endpoint
	all  map[netip.AddrPort]*Endpoint
	// changed has the values whose text is new. The owner takes it after each call.
	changed []Change
	// outlived says that this node has raised its generation and must announce it. The owner resets it.
	outlived bool
}

// Change says that a node has a new value.
type Change struct {
	Peer  netip.AddrPort
	State State
	Text  string
}

// set changes a value of this node.
func (s *endpoints) set(state State, text string) (changed bool) {
	if i, ok := s.self.find(state); ok && s.self.Values[i].Text == text {
		return false
	}
	s.self.put(Value{state, s.self.version() + 1, text[:min(len(text), maxValue)]})
	return true
}

// digests returns how much is known of the given nodes.
func (s *endpoints) digests(of []netip.AddrPort) []digest {
	all := make([]digest, 0, len(of))
	for _, addr := range of {
		d := digest{addr: addr}
		if e := s.all[addr]; e != nil {
			d.generation, d.version, d.heartbeat = e.Generation, e.version(), e.Heartbeat
		}
		all = append(all, d)
	}
	return all
}

// compare returns the nodes for which the peer has newer data, and the data that the peer lacks.
func (s *endpoints) compare(theirs []digest) (wanted []digest, news []Endpoint) {
	size := 0
	for _, d := range theirs {
		e := s.all[d.addr]
		switch {
		case e == nil || e.Generation < d.generation:
			if d.generation != 0 {
				wanted = append(wanted, digest{addr: d.addr})
			}
			continue
		case e.Generation == d.generation:
			if e != s.self {
				e.Heartbeat = max(e.Heartbeat, d.heartbeat)
			}
			if e.version() < d.version {
				wanted = append(wanted, digest{d.addr, e.Generation, e.version(), e.Heartbeat})
				continue
			}
		default:
			d.version = 0
		}
		if n := e.since(d.version); (len(n.Values) > 0 || d.generation < e.Generation) && size < maxExchange {
			news = append(news, n)
			size += n.size()
		}
	}
	return wanted, news
}

// since returns a copy of the endpoint with only the values newer than version.
func (e *Endpoint) since(version int32) Endpoint {
	n := *e
	n.Values = nil
	for _, v := range e.Values {
		if v.Version > version {
			n.Values = append(n.Values, v)
		}
	}
	return n
}

func (e *Endpoint) size() int {
	n := 32
	for i := range e.Values {
		n += 8 + len(e.Values[i].Text)
	}
	return n
}

// merge applies a peer's data. It ignores nodes that are not in of.
func (s *endpoints) merge(news []Endpoint, of map[netip.AddrPort]bool) {
	for i := range news {
		n := &news[i]
		e := s.all[n.Addr]
		switch {
		case n.Generation > lastGeneration || !of[n.Addr]:
			continue
		case n.Addr == s.self.Addr:
			s.outlive(n)
			continue
		case e == nil || e.Generation < n.Generation:
			old := e
			e = &Endpoint{Addr: n.Addr, Generation: n.Generation}
			if old != nil { // values are told again only when they differ
				e.Values = slices.Clone(old.Values)
				for i := range e.Values {
					e.Values[i].Version = -1
				}
			}
			s.all[n.Addr] = e
		case e.Generation > n.Generation:
			continue
		}
		e.Heartbeat = max(e.Heartbeat, n.Heartbeat)
		s.take(e, n.Values)
	}
}

// take stores newer values in e, oldest first, so that listeners see them in the order in which they were set.
func (s *endpoints) take(e *Endpoint, values []Value) {
	values = slices.Clone(values)
	slices.SortFunc(values, func(a, b Value) int { return int(a.Version) - int(b.Version) })
	for _, v := range values {
		if i, ok := e.find(v.State); ok && e.Values[i].Version >= v.Version {
			continue
		}
		if e.put(v) {
			s.changed = append(s.changed, Change{e.Addr, v.State, v.Text})
		}
	}
	e.Values = slices.DeleteFunc(e.Values, func(v Value) bool { return v.Version < 0 }) // from an earlier generation
}

// outlive raises this node's generation above one that peers remember from an earlier run. That is needed if the clock
// was ahead then, or after a restart within one second.
func (s *endpoints) outlive(n *Endpoint) {
	if n.Generation > s.self.Generation || n.Generation == s.self.Generation && n.version() > s.self.version() {
		s.self.Generation = n.Generation + 1
		s.outlived = true
	}
}

// reborn drops the values of a node that asks for its own state. It has restarted with an old generation and will now
// raise it.
func (s *endpoints) reborn(node netip.AddrPort) {
	if e := s.all[node]; e != nil && e != s.self {
		s.all[node] = &Endpoint{Addr: node, Generation: e.Generation + 1}
	}
}

// forget removes the nodes that have left the cluster.
func (s *endpoints) forget(peers []netip.AddrPort) {
	is := setOf(peers)
	is[s.self.Addr] = true
	maps.DeleteFunc(s.all, func(a netip.AddrPort, _ *Endpoint) bool { return !is[a] })
}

func setOf(addrs []netip.AddrPort) map[netip.AddrPort]bool {
	is := make(map[netip.AddrPort]bool, len(addrs)+1)
	for _, a := range addrs {
		is[a] = true
	}
	return is
}
