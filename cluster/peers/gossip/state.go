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

// These are the states, in Cassandra's order, which is also the order in which nodetool gossipinfo shows them. Cassandra's X2 to X10 are
// left out.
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
	// SchemaDigest is set by release 0.5.0, and is not read. It exists only in Helenus, and uses the number of X_11_PADDING.
	SchemaDigest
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
	// PagingForms is set by release 0.5.0, and is not read. It exists only in Helenus, and uses the number of X1.
	PagingForms
	// MoveProgress says how far the node has copied the data of a move. It exists only in Helenus, and uses the number of X2.
	MoveProgress
	// Protocol is the node's messaging.Version. It exists only in Helenus, and uses the number of X3. Release 0.5.0 ranks by at most
	// 256 words beside a node that does not set it.
	Protocol
)

var stateNames = strings.Fields("STATUS LOAD SCHEMA DC RACK RELEASE_VERSION REMOVAL_COORDINATOR INTERNAL_IP RPC_ADDRESS X_11_PADDING " +
	"SEVERITY NET_VERSION HOST_ID TOKENS RPC_READY INTERNAL_ADDRESS_AND_PORT NATIVE_ADDRESS_AND_PORT STATUS_WITH_PORT SSTABLE_VERSIONS " +
	"DISK_USAGE INDEX_STATUS X1 X2 X3")

// String returns Cassandra's name for the state. It returns "UNKNOWN" for a state that only a later version defines.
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

// Endpoint holds the gossip state of one node. Source: org.apache.cassandra.gms.EndpointState.
type Endpoint struct {
	Addr netip.AddrPort
	// Generation increases with each start of the node. It begins as the start time in seconds, and the node raises it if a peer remembers
	// a higher generation. Heartbeat increases while the node runs.
	Generation, Heartbeat int32
	Values                []Value // sorted by State
}

// Value returns the node's value for a state, or "" if it has none.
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

// put stores a value, and reports whether its text has changed.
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

// digest summarizes how recent the known gossip state of one node is.
type digest struct {
	addr                           netip.AddrPort
	generation, version, heartbeat int32
}

// These constants limit received gossip, so that a peer cannot exhaust this node's memory.
const (
	// maxValue is the largest size of a value's text, in bytes.
	maxValue = 4 << 10
	// maxDigests limits the number of peers whose digests are sent in one exchange. The peers are chosen at random each time.
	maxDigests  = 256
	maxExchange = 256 << 10
	// A node takes its gossip generation from the clock, but never starts above lastStart. The remaining generations, up to
	// lastGeneration, are a reserve. With that reserve, a node can always choose a higher generation than its peers remember.
	lastStart, lastGeneration = math.MaxInt32 - 1<<24, math.MaxInt32 - 1
)

// endpoints holds the gossip state of all nodes. It is a state machine that computes what to ask of a peer and what to answer. Source:
// org.apache.cassandra.gms.Gossiper.
type endpoints struct {
	self *Endpoint
	all  map[netip.AddrPort]*Endpoint
	// changed collects the values whose text has changed. The owner empties it after each call.
	changed []Change
	// This flag is set when this node has raised its generation and must announce the new one. The type States clears the flag.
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

// digests returns a digest of the known state of each given node.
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

// compare checks a peer's digests against the local state. The result "wanted" lists the nodes for which the peer has newer data. The
// result "news" holds the data that the peer lacks.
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

// This method returns a copy of the endpoint that has only the values with a higher version than the given one.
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

// merge applies the gossip data that a peer has sent. It ignores data about nodes that are not in the set "of".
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
			// The node has a new generation. Its values from the previous generation are kept until the new ones are merged, so that
			// listeners hear only of the values that differ.
			if old != nil {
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

// take stores the given values in e, except where e already has a newer value. The oldest value is stored first, so that listeners see the
// values in the order in which they were set.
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
	// Drop the values that only an earlier generation had.
	e.Values = slices.DeleteFunc(e.Values, func(v Value) bool { return v.Version < 0 })
}

// outlive raises this node's generation above a generation that peers remember from an earlier run. That is needed if the clock was ahead
// during that run, or if the node has restarted within one second.
func (s *endpoints) outlive(n *Endpoint) {
	if n.Generation > s.self.Generation || n.Generation == s.self.Generation && n.version() > s.self.version() {
		s.self.Generation = n.Generation + 1
		s.outlived = true
	}
}

// This method drops the stored values of a peer that has restarted with too low a gossip generation. Such a peer can be recognized because
// it asks this node for gossip about the peer itself. The peer's next step will be to raise its generation.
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
