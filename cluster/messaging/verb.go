package messaging

// Verb identifies the kind of a request. The numbers are part of the protocol: never change or reuse one. Source:
// org.apache.cassandra.net.Verb.
type Verb uint16

// These are the verbs, grouped by the package that handles them.
const (
	// The package cluster/peers/gossip handles these verbs, which carry liveness and the nodes' states.

	// Echo probes whether the receiver can be reached, and is answered at once.
	Echo Verb = 1
	// GossipPacket and GossipStream carry what memberlist sends.
	GossipPacket Verb = 2
	GossipStream Verb = 3
	// StateSyn and StateAck2 exchange the endpoint states in which two nodes differ. A node sends StateSyn, gets the answer, and then
	// sends StateAck2.
	StateSyn  Verb = 4
	StateAck2 Verb = 6
	// Shutdown announces that the sender is stopping on purpose.
	Shutdown Verb = 7
	// Quiesce asks the receiver to hold back its answers briefly, while the sender disconnects its clients.
	Quiesce Verb = 8
	// Sees asks whether the receiver considers the sender to be up.
	Sees Verb = 9

	// ReadClock asks for the readings of a node's clocks. The package cluster/peers/clock handles it.
	ReadClock Verb = 10

	// The package cluster/peers/health handles these verbs, which are sent only while something is amiss.

	// Probe tests the connection that carries data. The request and its answer are larger than a packet.
	Probe Verb = 11
	// Health exchanges what two nodes know of their own faults.
	Health Verb = 12

	// The package cluster/metadata handles these verbs of the metadata log.

	// Discover asks which cluster the receiver belongs to.
	Discover    Verb = 20
	RaftMessage Verb = 21
	// LogPropose asks the receiver to put a command into the log.
	LogPropose Verb = 22
	// LogAwait is answered when the receiver has applied an epoch.
	LogAwait Verb = 23
	// LogFetch asks how far the receiver's log has advanced, and optionally for a copy of the log.
	LogFetch Verb = 24

	// These verbs carry data. The package cluster/requests/coordinator sends them, and cluster/requests/replica answers them. The numbers
	// 41, 43, 54 and 55 are retired.
	Write     Verb = 40
	Read      Verb = 42
	ReadRange Verb = 44
	// ReadRepair carries a write from a repair or from the replay of a batch. The replica must not refuse such a write for its size.
	ReadRepair Verb = 45
	// CounterLead asks the receiver to be the leader of some counter increments.
	CounterLead  Verb = 46
	Hint         Verb = 47
	BatchStore   Verb = 48
	BatchRemove  Verb = 49
	Truncate     Verb = 50
	PaxosPrepare Verb = 51
	PaxosPropose Verb = 52
	PaxosCommit  Verb = 53
	// TraceEvents reports what the sender did for a traced request.
	TraceEvents Verb = 56
	// Compare is a step of a repair.
	Compare Verb = 57
	// RepairNote announces that a repair begins or has ended.
	RepairNote Verb = 58
	// TruncateStep is one of the steps of a truncation that all replicas take together.
	TruncateStep Verb = 59
	// SiftedHint carries a hint that the sender has already checked and found to be still valid.
	SiftedHint Verb = 60
	// ReadParts is a read of several ranges, or a read with a limit on the size of its result.
	ReadParts Verb = 61
	// PaxosRead reads a partition and, in the same step, asks for a Paxos promise. Without a ballot, it only reads the partition and its
	// Paxos state.
	PaxosRead Verb = 62

	// The numbers 63 and 64 must stay unused, because the versions of format 11 send them.

	// KeepsMarks asks whether a node records what it purges (see package cluster/antientropy/refill).
	KeepsMarks Verb = 65

	// The package cluster/requests/coordinator uses these verbs for a remote data center.

	// Relay asks the receiver to forward a write to some replicas. Without a body, it asks whether the receiver can do that.
	Relay Verb = 70
	// Relayed carries the answer of a replica to which a write was forwarded.
	Relayed Verb = 71
	// Survey asks for the checksums of many ranges and tables, for a repair.
	Survey Verb = 72

	// Migration asks a node to do its part in a live migration. The package cluster/migration handles it.
	Migration Verb = 80

	// The package cluster/requests/transaction handles these verbs.

	// TransactionPrepare asks a replica for a Paxos promise in some partitions, and for the results of some reads there. Without a ballot,
	// it asks for the current Paxos state instead of a promise.
	TransactionPrepare Verb = 90
	TransactionAccept  Verb = 91
	TransactionCommit  Verb = 92
	// TransactionFinish says that the transaction is applied, or that its coordinator has given up.
	TransactionFinish Verb = 93
	// TransactionOrder is a request that concerns all transactions on a node.
	TransactionOrder Verb = 94
	// TransactionNewest asks for the greatest timestamp in some partitions.
	TransactionNewest Verb = 95

	// Inspect asks about a node's health, for nodetool checkup and vitals. report.Inspector handles it.
	Inspect Verb = 100
	// Cancel ends the reads that have a fair.ID. The body is that ID.
	Cancel Verb = 101

	// The package cluster/feed handles these verbs, which the runner of a change feed sends.

	// FeedFetch acknowledges a node's notices, and asks for the next ones.
	FeedFetch Verb = 110
	// FeedSync asks a node to make all its writes durable.
	FeedSync Verb = 111
	// FeedBeat says that the runner is alive, and how far it has come.
	FeedBeat Verb = 112
	// FeedPull asks the runner for messages, on behalf of a consumer.
	FeedPull Verb = 113

	// ViewCheck is a step of comparing a materialized view with its table, or of rebuilding it. The package viewcheck handles it.
	ViewCheck Verb = 117
)
