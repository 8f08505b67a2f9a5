package messaging

// Verb identifies the kind of a request. The numbers are part of the protocol: never change or reuse one. Source:
// org.apache.cassandra.net.Verb.
type Verb uint16

// The verbs, grouped by the package that handles them.
const (
	// Liveness and what nodes tell about themselves: cluster/internal/gossip.
	Echo Verb = 1 // a reachability probe, answered at once
	// GossipPacket and GossipStream carry what memberlist sends.
	GossipPacket Verb = 2
	GossipStream Verb = 3
	// StateSyn and its answer, then StateAck2 exchange endpoint states that differ.
	StateSyn  Verb = 4
	StateAck2 Verb = 6
	Shutdown  Verb = 7 // the sender stops on purpose
	Quiesce   Verb = 8 // briefly hold back answers while the sender disconnects its clients
	Sees      Verb = 9 // is the sender up, as far as you know

	// ReadClock asks what a node's clocks say: cluster/internal/clock.
	ReadClock Verb = 10

	// The metadata log: cluster/metadata.
	Discover    Verb = 20 // which cluster do you belong to
	RaftMessage Verb = 21
	LogPropose  Verb = 22 // put a command into the log
	LogAwait    Verb = 23 // answer when you have applied an epoch
	LogFetch    Verb = 24 // how far is your log, and a copy of it

	// Data: cluster/internal/coordinator asks, cluster/internal/replica answers. 41, 43, 54 and 55 are retired.
	Write        Verb = 40
	Read         Verb = 42
	ReadRange    Verb = 44
	ReadRepair   Verb = 45 // a write that the replica may not refuse for its size: a repair, or the replay of a batch
	CounterLead  Verb = 46 // lead these increments
	Hint         Verb = 47
	BatchStore   Verb = 48
	BatchRemove  Verb = 49
	Truncate     Verb = 50
	PaxosPrepare Verb = 51
	PaxosPropose Verb = 52
	PaxosCommit  Verb = 53
	TraceEvents  Verb = 56 // what the sender did for a request that is traced
	Compare      Verb = 57 // a step of a repair
	RepairNote   Verb = 58 // a repair begins or has ended
	TruncateStep Verb = 59 // a step of a truncation that all replicas take together
	SiftedHint   Verb = 60 // a hint that its keeper has found to be still valid
	ReadParts    Verb = 61 // a read of several ranges, or with a limit on its size
	PaxosRead    Verb = 62 // a prepare, or only a look at the state, with a read of the partition

	// A far data center: cluster/internal/coordinator.
	Relay   Verb = 70 // pass this write on to some replicas; without a body, do you pass writes on
	Relayed Verb = 71 // what one of those replicas has answered
	Survey  Verb = 72 // checksums of many ranges and tables, for a repair

	// Migration asks for a node's part in a live migration: cluster/migration.
	Migration Verb = 80

	// Transactions: cluster/internal/transaction.
	TransactionPrepare Verb = 90 // a promise, or only a look at the state, with reads
	TransactionAccept  Verb = 91
	TransactionCommit  Verb = 92
	TransactionFinish  Verb = 93 // the transaction is applied, or its coordinator has given up
	TransactionOrder   Verb = 94 // about all transactions of a node
	TransactionNewest  Verb = 95 // the greatest timestamp in some partitions

	// Inspect asks how a node is, for nodetool checkup and vitals: cluster.Inspector.
	Inspect Verb = 100
)
