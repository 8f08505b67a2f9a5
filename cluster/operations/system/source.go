package system

import (
	"net/netip"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/storage/compaction"

	"github.com/helenusdb/helenus/cql/schema"
)

// Source supplies the data for the rows about the node and its peers. It must be safe for concurrent use. Neither the Source nor its
// caller may modify a value after it has been returned.
type Source interface {
	Schema() *schema.Snapshot
	Local() Local
	// Truncations returns the values of system.local.truncated_at, by the ids of tables.
	Truncations() map[schema.UUID][]byte
	Peers() []Peer
	// Settings returns the settings whose values differ from tuning.Defaults, by name.
	Settings() map[string]string
	Clients() []Client
	ThreadPools() []operations.Pool
	Caches() map[string]operations.Cache
	Metrics() Metrics
	Prepared() []Prepared
	Compactions() []compaction.Entry
	Tasks() []compaction.Info
	BuiltViews() []BuiltView
	Ring
	Activity
}

// BuiltView is a row of system.built_views.
type BuiltView struct{ Keyspace, Name string }

// Local is the row of system.local.
type Local struct {
	Bootstrapped     string // COMPLETED, IN_PROGRESS, NEEDS_BOOTSTRAP or DECOMMISSIONED
	Broadcast        netip.AddrPort
	Listen           netip.AddrPort
	RPC              netip.AddrPort // where clients connect
	ClusterName      string
	DataCenter, Rack string
	// GossipGeneration is the time at which the node started, in seconds since 1970.
	GossipGeneration int32
	HostID           schema.UUID
	Partitioner      string // the full Java class
	SchemaVersion    schema.UUID
	Tokens           []string
}

// Peer is a row of system.peers and peers_v2.
type Peer struct {
	Peer             netip.AddrPort
	Native           netip.AddrPort
	Preferred        netip.AddrPort // zero when there is none
	DataCenter, Rack string
	HostID           schema.UUID
	ReleaseVersion   string
	SchemaVersion    schema.UUID
	Tokens           []string
}

// Client is a row of system_views.clients.
type Client struct {
	Address                netip.AddrPort
	Hostname, Username     string
	Stage                  string // "ready" once STARTUP has completed
	ProtocolVersion        int32
	Options                map[string]string // the options of the client's STARTUP message
	DriverName             string
	DriverVersion          string
	Requests               int64
	SSL                    bool
	SSLProtocol, SSLCipher string
	Keyspace               string
}

// BatchSizes is a row of system_views.batch_metrics. It summarizes the number of partitions in the batches of one Kind: logged, unlogged
// or counter.
type BatchSizes struct {
	Kind           string
	Max            int64
	P50, P99, P999 float64
}

// Metrics holds the values for system_views.cql_metrics and system_views.batch_metrics.
type Metrics struct {
	Batches                                                           []BatchSizes
	PreparedCount, PreparedEvicted, PreparedExecuted, RegularExecuted float64
	PreparedRatio                                                     float64
}

// Prepared is a row of system.prepared_statements.
type Prepared struct {
	ID              []byte
	Keyspace, Query string
}
