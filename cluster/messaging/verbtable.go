package messaging

import "cmp"

// Lane names one of the three connections to a peer. They are separate so that urgent or small messages never wait behind large messages.
// Source: org.apache.cassandra.net.ConnectionType.
type Lane uint8

// These are the lanes. A message uses its verb's lane, unless it is larger than 64 KiB.
const (
	Urgent Lane = iota
	Small
	Large
	lanes = 3
)

// String returns the lane's name in nodetool netstats.
func (l Lane) String() string { return [...]string{"Gossip", "Small", "Large"}[l] }

// trait holds the properties of a verb. An unknown verb has the zero value.
type trait struct {
	// name is Cassandra's name for the verb, if Cassandra has such a verb.
	name string
	lane Lane
	late bool // executed even after its deadline
	open bool // accepted from nodes outside the cluster too
	// This flag is set if the messages of the verb may be handled in any order, and on several goroutines at once.
	shared bool
	pace   pace
	// stateless is set if the messages reveal nothing that is in the commit log, so that they need not wait for Options.FlushLog.
	stateless bool
}

// pace says how soon the answer to a verb is due.
type pace uint8

const (
	unhurried pace = iota // the request may rightly take long
	awaited               // a client's request waits for the answer
	instant               // the peer answers without doing any work
)

// traits is the table of all verbs. Source: org.apache.cassandra.net.Verb.
var traits = [...]trait{
	Echo:         {name: "ECHO_REQ", lane: Urgent, pace: instant, stateless: true},
	Probe:        {name: "_PROBE", lane: Small, pace: instant},
	Health:       {name: "_HEALTH", lane: Urgent, pace: instant, stateless: true},
	GossipPacket: {name: "GOSSIP_PACKET", lane: Urgent, stateless: true},
	GossipStream: {name: "GOSSIP_STREAM", lane: Urgent, stateless: true},
	StateSyn:     {name: "GOSSIP_DIGEST_SYN", lane: Urgent, stateless: true},
	StateAck2:    {name: "GOSSIP_DIGEST_ACK2", lane: Urgent, stateless: true},
	Shutdown:     {name: "GOSSIP_SHUTDOWN", lane: Urgent, late: true},
	Quiesce:      {name: "_HUSH", lane: Urgent},
	Sees:         {name: "_SEES", lane: Urgent, stateless: true},

	ReadClock: {name: "_CLOCK", lane: Urgent, stateless: true},
	Inspect:   {name: "_INSPECT", lane: Small},
	Cancel:    {name: "_CANCEL", lane: Urgent},

	// A new node uses these verbs to find and join its cluster.
	Discover:    {name: "TCM_DISCOVER_REQ", lane: Urgent, open: true, stateless: true},
	RaftMessage: {name: "RAFT_MSG", lane: Urgent, open: true, stateless: true},
	LogPropose:  {name: "TCM_COMMIT_REQ", lane: Urgent, open: true},
	LogAwait:    {name: "TCM_CURRENT_EPOCH_REQ", lane: Urgent, open: true},
	LogFetch:    {name: "TCM_FETCH_PEER_LOG_REQ", lane: Urgent},

	Write:        {name: "MUTATION_REQ", lane: Small, shared: true, pace: awaited},
	Read:         {name: "READ_REQ", lane: Small, shared: true, pace: awaited},
	ReadRange:    {name: "RANGE_REQ", lane: Small, pace: awaited},
	ReadParts:    {name: "_READ_PARTS", lane: Small, pace: awaited},
	PaxosRead:    {name: "_PAXOS_READ", lane: Small, pace: awaited},
	ReadRepair:   {name: "READ_REPAIR_REQ", lane: Small, pace: awaited},
	CounterLead:  {name: "COUNTER_MUTATION_REQ", lane: Small, pace: awaited},
	Hint:         {name: "HINT_REQ", lane: Small},
	SiftedHint:   {name: "_SIFTED_HINT", lane: Small},
	BatchStore:   {name: "BATCH_STORE_REQ", lane: Small, pace: awaited},
	BatchRemove:  {name: "BATCH_REMOVE_REQ", lane: Small},
	Truncate:     {name: "TRUNCATE_REQ", lane: Urgent},
	TruncateStep: {name: "_TRUNCATE_STEP", lane: Urgent},
	PaxosPrepare: {name: "PAXOS2_PREPARE_REQ", lane: Small, pace: awaited},
	PaxosPropose: {name: "PAXOS2_PROPOSE_REQ", lane: Small, pace: awaited},
	PaxosCommit:  {name: "PAXOS_COMMIT_REQ", lane: Small, pace: awaited},
	Compare:      {name: "VALIDATION_REQ", lane: Small},
	RepairNote:   {name: "FINALIZE_COMMIT_MSG", lane: Small},
	TraceEvents:  {name: "_TRACE", lane: Small},
	KeepsMarks:   {name: "_KEEPS_MARKS", lane: Small},

	Relay:   {name: "_RELAY", lane: Small, pace: awaited},
	Relayed: {name: "_RELAYED", lane: Small},
	Survey:  {name: "_SURVEY", lane: Small},

	Migration: {name: "_MIGRATION", lane: Urgent},

	TransactionPrepare: {name: "_TRANSACTION_PREPARE", lane: Small},
	TransactionAccept:  {name: "_TRANSACTION_ACCEPT", lane: Small, pace: awaited},
	TransactionCommit:  {name: "_TRANSACTION_COMMIT", lane: Small, pace: awaited},
	TransactionFinish:  {name: "_TRANSACTION_FINISH", lane: Small, late: true},
	TransactionOrder:   {name: "_TRANSACTION_ORDER", lane: Small},
	TransactionNewest:  {name: "_TRANSACTION_NEWEST", lane: Small},

	FeedFetch: {name: "_FEED_FETCH", lane: Small},
	FeedSync:  {name: "_FEED_SYNC", lane: Small},
	FeedBeat:  {name: "_FEED_BEAT", lane: Urgent},
	FeedPull:  {name: "_FEED_PULL", lane: Small},

	ViewCheck: {name: "_VIEW_CHECK", lane: Small},
}

// trait returns the verb's row of the table.
func (v Verb) trait() *trait {
	if int(v) < len(traits) {
		return &traits[v]
	}
	return &traits[0]
}

// Known reports whether this version of Helenus defines the verb.
func (v Verb) Known() bool { return v.trait().name != "" }

// String returns Cassandra's name for the verb, or "UNKNOWN".
func (v Verb) String() string {
	return cmp.Or(v.trait().name, "UNKNOWN")
}

// lane returns the lane for a message with a body of size bytes.
func (v Verb) lane(size int) Lane {
	if size > largeMessage {
		return Large
	}
	return v.trait().lane
}
