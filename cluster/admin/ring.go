package admin

import (
	"context"
	"strings"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
)

// Ringer has the methods behind the admin operations about the cluster.
type Ringer interface {
	operations.Schemer
	// Status describes the nodes. The ownership figures refer to the given keyspace, or to all keyspaces if the name is empty.
	Status(keyspace string) (Status, error)
	// Tokens returns all tokens with their owners, in ring order.
	Tokens() []RingToken
	// Ranges returns the ranges of a keyspace's ring with their replicas.
	Ranges(keyspace string) ([]RingRange, error)
	DescribeCluster() Cluster
	// Gossip returns the gossip state of each node, ordered by address.
	Gossip() []operations.GossipEndpoint
	// Phi returns the failure detector's suspicion level for each node, ordered by address.
	Phi() []operations.Phi
	// Replicas returns the replicas of a partition key given as text.
	Replicas(t *schema.Table, key string) ([]Endpoint, error)
	// KeyFiles returns the SSTables that hold the given partition key. The key is in hexadecimal if "hex" is true, and is text otherwise.
	KeyFiles(t *schema.Table, key string, hex bool) ([]operations.KeyFile, error)
}

// These are the admin operations (verbs) that call the methods of the interface Ringer.
var (
	StatusVerb          = query("status", harmless, status)
	RingVerb            = query("ring", harmless, wholeRing)
	DescribeRingVerb    = query("describering", harmless, describeRing)
	DescribeClusterVerb = query("describecluster", harmless, reading(Ringer.DescribeCluster))
	GossipInfoVerb      = query("gossipinfo", harmless, gossipInfo)
	FailureDetectorVerb = query("failuredetector", harmless, failureDetector)
	GetEndpointsVerb    = query("getendpoints", harmless, getEndpoints)
	GetSSTablesVerb     = query("getsstables", relayedReport, getSSTables)
)

// Status is the answer to nodetool status.
type Status struct {
	Members []Member `json:"nodes"`
	// Effective is true if the ownership figures take replication into account. If it is false, the field Note gives the reason.
	Effective bool   `json:"ownership_effective"`
	Note      string `json:"note,omitempty"`
	// Owed lists the rows that nodes keep because their owners may lack them.
	Owed []operations.Debt `json:"owed,omitempty"`
	// Changes describes the running moves.
	Changes []operations.RingChange `json:"changes,omitempty"`
	// Waits holds a message for each node that the cluster is waiting for. Each message names the command that ends the wait.
	Waits []string `json:"waits,omitempty"`
	// Clocks holds warnings if this node's clock is wrong, or if a peer's clock is more than a second off.
	Clocks []string `json:"clocks,omitempty"`
	// Namesakes holds a warning for each seed or caller that belongs to another cluster of the same name.
	Namesakes []string `json:"namesakes,omitempty"`
}

// Member is a node of the cluster.
type Member struct {
	Address    string `json:"address"`
	Port       int    `json:"port"`
	HostID     string `json:"host_id"`
	DataCenter string `json:"data_center"`
	Rack       string `json:"rack"`
	Up         bool   `json:"up"`
	State      string `json:"state"` // NORMAL, LEAVING, JOINING or MOVING
	Load       int64  `json:"load"`  // bytes, or UnknownLoad
	Tokens     int    `json:"tokens"`
	// Owns is the share of the ring that the node owns, from 0 to 1.
	Owns float64 `json:"owns"`
}

// KeyspaceArguments hold the name of a keyspace, which may be empty.
type KeyspaceArguments struct {
	Keyspace string `json:"keyspace,omitempty"`
}

func status(_ context.Context, n Ringer, a KeyspaceArguments) (Status, error) {
	if a.Keyspace != "" && n.Schema().Keyspaces.At(a.Keyspace) == nil {
		return Status{}, operations.Argument("The keyspace %s, does not exist", a.Keyspace)
	}
	return n.Status(a.Keyspace)
}

// Ring is the answer to nodetool ring.
type Ring struct {
	Status
	Tokens []RingToken `json:"ring"`
}

// RingToken is a token and the node that has it.
type RingToken struct {
	Token  string `json:"token"`
	HostID string `json:"host_id"`
}

func wholeRing(ctx context.Context, n Ringer, a KeyspaceArguments) (Ring, error) {
	s, err := status(ctx, n, a)
	if err != nil {
		return Ring{}, err
	}
	return Ring{s, n.Tokens()}, nil
}

// RingDescription is the answer to describering.
type RingDescription struct {
	SchemaVersion string      `json:"schema_version"`
	Ranges        []RingRange `json:"token_ranges"`
}

// RingRange is the token range (Start, End].
type RingRange struct {
	Start     string     `json:"start_token"`
	End       string     `json:"end_token"`
	Endpoints []Endpoint `json:"endpoints"`
}

// Endpoint identifies a replica.
type Endpoint struct {
	Address       string `json:"address"`
	Port          int    `json:"port"`
	NativeAddress string `json:"native_address"`
	NativePort    int    `json:"native_port"`
	DataCenter    string `json:"data_center"`
	Rack          string `json:"rack"`
}

func describeRing(_ context.Context, n Ringer, a KeyspaceArguments) (RingDescription, error) {
	d := RingDescription{SchemaVersion: n.Schema().Version.String()}
	if n.Schema().Keyspaces.At(a.Keyspace) == nil {
		return RingDescription{}, operations.Failed("No such keyspace: %s", a.Keyspace)
	}
	var err error
	d.Ranges, err = n.Ranges(a.Keyspace)
	return d, err
}

// Cluster is the answer to describecluster.
type Cluster struct {
	Name        string              `json:"name"`
	Snitch      string              `json:"snitch"`
	Partitioner string              `json:"partitioner"`
	Schemas     map[string][]string `json:"schema_versions"` // node addresses by schema version
	Unreachable []string            `json:"unreachable"`
	Nodes       []Member            `json:"nodes"`
	Versions    map[string][]string `json:"database_versions"`
	Keyspaces   []Replication       `json:"keyspaces"`
	Note        string              `json:"note,omitempty"`
}

// Replication is how a keyspace is replicated.
type Replication struct {
	Keyspace string            `json:"keyspace"`
	Class    string            `json:"class"` // without its package
	Options  map[string]string `json:"options"`
}

// GossipInfo is the answer to gossipinfo.
type GossipInfo struct {
	Endpoints []operations.GossipEndpoint `json:"endpoints"`
}

func gossipInfo(_ context.Context, n Ringer, _ Nothing) (GossipInfo, error) {
	return GossipInfo{n.Gossip()}, nil
}

// FailureDetector is the answer to failuredetector.
type FailureDetector struct {
	Endpoints []operations.Phi `json:"endpoints"`
}

func failureDetector(_ context.Context, n Ringer, _ Nothing) (FailureDetector, error) {
	return FailureDetector{n.Phi()}, nil
}

// KeyArguments name a partition. Hex says that Key is in hexadecimal instead of text.
type KeyArguments struct {
	TableArguments
	Key string `json:"key"`
	Hex bool   `json:"hex,omitempty"`
}

// Endpoints is the answer to getendpoints.
type Endpoints struct {
	Endpoints []Endpoint `json:"endpoints"`
}

func getEndpoints(_ context.Context, n Ringer, a KeyArguments) (Endpoints, error) {
	ks := n.Schema().Keyspaces.At(a.Keyspace)
	if ks == nil {
		return Endpoints{}, operations.Argument("Unknown keyspace '%s'", a.Keyspace)
	}
	t := ks.Tables.At(a.Table)
	if t == nil {
		return Endpoints{}, operations.Argument("Unknown table '%s' in keyspace '%s'", a.Table, a.Keyspace)
	}
	list, err := n.Replicas(t, a.Key)
	return Endpoints{list}, err
}

// KeyFiles is the answer to getsstables.
type KeyFiles struct {
	Files   []operations.KeyFile `json:"sstables"`
	Leveled bool                 `json:"leveled"`
}

func getSSTables(_ context.Context, n Ringer, a KeyArguments) (KeyFiles, error) {
	ks := n.Schema().Keyspaces.At(a.Keyspace)
	if ks == nil || ks.Tables.At(a.Table) == nil {
		return KeyFiles{}, operations.Refused("ColumnFamilyStore for %s/%s not found.", a.Keyspace, a.Table)
	}
	t := ks.Tables.At(a.Table)
	list, err := n.KeyFiles(t, a.Key, a.Hex)
	return KeyFiles{list, strings.HasSuffix(t.Options.Compaction["class"], "LeveledCompactionStrategy")}, err
}
