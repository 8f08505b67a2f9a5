package messaging

// Lane is one of the connections to a peer: what is urgent or small never waits behind what is large.
// Source: org.apache.cassandra.net.ConnectionType.
type Lane uint8

// The lanes. A message uses its verb's lane, unless it is larger than 64 KiB.
const (
	Urgent Lane = iota
	Small
	Large
	lanes = 3
)

// String returns the lane's name in nodetool netstats.
func (l Lane) String() string { return [...]string{"Gossip", "Small", "Large"}[l] }

// TimeoutClass names the timeout that requests of a verb have, as nodetool gettimeout does.
type TimeoutClass string

// The classes of timeouts.
const (
	ReadTimeout     TimeoutClass = "read"
	RangeTimeout    TimeoutClass = "range"
	WriteTimeout    TimeoutClass = "write"
	CounterTimeout  TimeoutClass = "counterwrite"
	TruncateTimeout TimeoutClass = "truncate"
	MiscTimeout     TimeoutClass = "misc" // request_timeout
)

// trait holds the properties of a verb. An unknown verb has the zero value.
type trait struct {
	name    string // Cassandra's, where it has such a verb
	lane    Lane
	timeout TimeoutClass
	late    bool // executed even after its deadline
	open    bool // accepted from nodes outside the cluster too
}

// traits is the table of all verbs. Source: org.apache.cassandra.net.Verb.
var traits = [...]trait{
	Echo:         {name: "ECHO_REQ", lane: Urgent, timeout: MiscTimeout},
	GossipPacket: {name: "GOSSIP_PACKET", lane: Urgent, timeout: MiscTimeout},
	GossipStream: {name: "GOSSIP_STREAM", lane: Urgent, timeout: MiscTimeout},
	StateSyn:     {name: "GOSSIP_DIGEST_SYN", lane: Urgent, timeout: MiscTimeout},
	StateAck2:    {name: "GOSSIP_DIGEST_ACK2", lane: Urgent, timeout: MiscTimeout},
	Shutdown:     {name: "GOSSIP_SHUTDOWN", lane: Urgent, timeout: MiscTimeout, late: true},
	Quiesce:      {name: "_HUSH", lane: Urgent, timeout: MiscTimeout},
	Sees:         {name: "_SEES", lane: Urgent, timeout: MiscTimeout},

	ReadClock: {name: "_CLOCK", lane: Urgent, timeout: MiscTimeout},

	// A new node uses these verbs to find and join its cluster.
	Discover:    {name: "TCM_DISCOVER_REQ", lane: Urgent, timeout: MiscTimeout, open: true},
	RaftMessage: {name: "RAFT_MSG", lane: Urgent, timeout: MiscTimeout, open: true},
	LogPropose:  {name: "TCM_COMMIT_REQ", lane: Urgent, timeout: MiscTimeout, open: true},
	LogAwait:    {name: "TCM_CURRENT_EPOCH_REQ", lane: Urgent, timeout: MiscTimeout, open: true},
	LogFetch:    {name: "TCM_FETCH_PEER_LOG_REQ", lane: Urgent, timeout: MiscTimeout},

	Write:        {name: "MUTATION_REQ", lane: Small, timeout: WriteTimeout},
	Read:         {name: "READ_REQ", lane: Small, timeout: ReadTimeout},
	ReadRange:    {name: "RANGE_REQ", lane: Small, timeout: RangeTimeout},
	ReadParts:    {name: "_READ_PARTS", lane: Small, timeout: RangeTimeout},
	PaxosRead:    {name: "_PAXOS_READ", lane: Small, timeout: WriteTimeout},
	ReadRepair:   {name: "READ_REPAIR_REQ", lane: Small, timeout: WriteTimeout},
	CounterLead:  {name: "COUNTER_MUTATION_REQ", lane: Small, timeout: CounterTimeout},
	Hint:         {name: "HINT_REQ", lane: Small, timeout: WriteTimeout},
	SiftedHint:   {name: "_SIFTED_HINT", lane: Small, timeout: WriteTimeout},
	BatchStore:   {name: "BATCH_STORE_REQ", lane: Small, timeout: WriteTimeout},
	BatchRemove:  {name: "BATCH_REMOVE_REQ", lane: Small, timeout: WriteTimeout},
	Truncate:     {name: "TRUNCATE_REQ", lane: Urgent, timeout: TruncateTimeout},
	TruncateStep: {name: "_TRUNCATE_STEP", lane: Urgent, timeout: TruncateTimeout},
	PaxosPrepare: {name: "PAXOS2_PREPARE_REQ", lane: Small, timeout: WriteTimeout},
	PaxosPropose: {name: "PAXOS2_PROPOSE_REQ", lane: Small, timeout: WriteTimeout},
	PaxosCommit:  {name: "PAXOS_COMMIT_REQ", lane: Small, timeout: WriteTimeout},
	Compare:      {name: "VALIDATION_REQ", lane: Small, timeout: RangeTimeout},
	RepairNote:   {name: "FINALIZE_COMMIT_MSG", lane: Small, timeout: MiscTimeout},
	TraceEvents:  {name: "_TRACE", lane: Small, timeout: MiscTimeout},

	Relay:   {name: "_RELAY", lane: Small, timeout: WriteTimeout},
	Relayed: {name: "_RELAYED", lane: Small, timeout: WriteTimeout},
	Survey:  {name: "_SURVEY", lane: Small, timeout: RangeTimeout},
}

// trait returns the verb's row of the table.
func (v Verb) trait() *trait {
	if int(v) < len(traits) {
		return &traits[v]
	}
	return &traits[0]
}

// Known reports whether the verb is one of the table.
func (v Verb) Known() bool { return v.trait().name != "" }

// String returns Cassandra's name for the verb, or "UNKNOWN".
func (v Verb) String() string {
	if n := v.trait().name; n != "" {
		return n
	}
	return "UNKNOWN"
}

// Timeout returns which timeout requests of the verb have.
func (v Verb) Timeout() TimeoutClass { return v.trait().timeout }

// lane returns the lane for a message with a body of size bytes.
func (v Verb) lane(size int) Lane {
	if size > largeMessage {
		return Large
	}
	return v.trait().lane
}
