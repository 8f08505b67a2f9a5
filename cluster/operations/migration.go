package operations

import "github.com/helenusdb/helenus/cql/schema"

// MigrationStep is a command of helenus migrate.
type MigrationStep struct {
	// Step is one of "check", "mirror", "copy", "verify", "switch", "back", "finish" and "abort". The command helenus migrate send uses
	// two more steps, "send" and "sent".
	Step string `json:"step"`
	// Origin, Login, Keyspaces, Roles and SkipUnsupported apply to the steps "check" and "mirror". If Keyspaces is empty, all keyspaces
	// are migrated.
	Origin          []string    `json:"origin,omitempty"`
	Login           OriginLogin `json:"login,omitzero"`
	Keyspaces       []string    `json:"keyspaces,omitempty"`
	Roles           bool        `json:"roles,omitempty"`
	SkipUnsupported bool        `json:"skip_unsupported,omitempty"`
	// Rate sets each node's rate limit in bytes per second. 0 removes the limit, and nil leaves it unchanged.
	Rate *int64 `json:"rate,omitempty"`
	// Ignore lists clients, by address or role, that may stay connected to the old Cassandra cluster. The list adds to the clients that
	// are already ignored. The entry "all" stands for every client.
	Ignore []string `json:"ignore,omitempty"`
	// IgnoreConditional is the operator's assurance that only Helenus sends conditional writes for the migrated keyspaces to the Cassandra
	// cluster.
	IgnoreConditional bool `json:"ignore_conditional,omitempty"`
	// Keep names the cluster whose value wins if a list or a counter differs between the two clusters after the switchover. It is
	// "helenus" or "origin".
	Keep string `json:"keep,omitempty"`
	// Force lets helenus migrate finish go ahead even if the origin cluster cannot be reached.
	Force bool `json:"force,omitempty"`
	// FromSnapshots makes helenus migrate copy wait for SSTables from the origin's snapshots, instead of reading the origin's rows through
	// CQL.
	FromSnapshots bool `json:"from_snapshots,omitempty"`
	// Tables names the tables, as "keyspace.table", whose copy from snapshots is to be repeated.
	Tables []string `json:"tables,omitempty"`
	// AcceptInexact allows the switchover to this cluster even if some rows may not be exact copies. Such rows arise because CQL hides
	// part of a row's state, such as the row marker. The migration then has to guess that part.
	AcceptInexact bool `json:"accept_inexact,omitempty"`
	// Sender is the host ID or the address of the Cassandra node that sends its SSTables. It may be empty if the Cassandra cluster has
	// only one node.
	Sender string `json:"sender,omitempty"`
	// Sent is used only in the step "sent". It holds the Shipment that the earlier step "send" has returned.
	Sent *Shipment `json:"sent,omitempty"`
}

// Shipment describes the SSTables that one Cassandra node has to send to this cluster in a migration.
type Shipment struct {
	Host schema.UUID `json:"host_id"`
	// Tag is the name of the snapshot on the Cassandra node.
	Tag string `json:"tag"`
	// Job is the name of the restore that receives the snapshot's SSTables in this cluster.
	Job    string        `json:"job"`
	Tables []schema.UUID `json:"tables"`
	// Spans maps each keyspace to the token ranges that the sending node replicates. The sender may still have leftover rows outside these
	// ranges. Those rows cannot be trusted, because their real replicas may have deleted them.
	Spans map[string][]Span `json:"spans"`
	// Ring is a hash of this cluster's ring, which must not change before the files are imported.
	Ring uint64 `json:"ring,string"`
	// Altered holds the origin's definitions of the tables from which the origin has dropped columns that this cluster does not know. Each
	// definition is an encoded schema change. The sender needs it to leave those columns out.
	Altered [][]byte `json:"altered,omitempty"`
	// Flush is nil if the node or the sender runs an older version, which does not check whether the snapshot was flushed.
	Flush *FlushCheck `json:"flush,omitempty"`
}

// FlushCheck asks the sender of a snapshot for evidence that the memtables were flushed, and carries the sender's answer.
type FlushCheck struct {
	// Unproved lists the tables that may have had writes in memtables. The sender removes each table for which it finds evidence of a flush.
	Unproved []schema.UUID `json:"unproved"`
	// Doubtful lists the tables whose evidence may be a coincidence.
	Doubtful []schema.UUID `json:"doubtful,omitempty"`
	// Optional says that the operator has accepted an inexact copy, so that the snapshot may be sent without such evidence.
	Optional bool `json:"optional,omitempty"`
}

// OriginLogin holds the credentials for connecting to the origin. CA, Certificate and Key are PEM texts.
type OriginLogin struct {
	User        string `json:"user,omitempty"`
	Password    string `json:"password,omitempty"`
	TLS         bool   `json:"tls,omitempty"`
	CA          string `json:"ca,omitempty"`
	Certificate string `json:"certificate,omitempty"`
	Key         string `json:"key,omitempty"`
	// AnyHost accepts a certificate that leads to CA, whichever host it names.
	AnyHost bool `json:"any_host,omitempty"`
}

// MigrationResult is the answer to a MigrationStep. Notes holds messages for the operator.
type MigrationResult struct {
	Notes []string `json:"notes,omitempty"`
	// Shipment is the answer to the step "send".
	Shipment *Shipment `json:"shipment,omitempty"`
	// Complete is the answer to the step "sent". It says that all nodes of the Cassandra cluster have now sent their SSTables.
	Complete bool `json:"complete,omitempty"`
}

// MigrationProgress is the progress of one node in a migration. It contains no keys or values of rows.
type MigrationProgress struct {
	// Phase is empty if no migration is in progress.
	Phase string `json:"phase"`
	// Done is the fraction of the copy or comparison that the node has finished, from 0 to 1.
	Done float64 `json:"done"`
	// SecondsLeft estimates the remaining time. It is 0 if there is no estimate.
	SecondsLeft int64 `json:"seconds_left"`
	Rows        int64 `json:"rows"`
	// OpenKeys counts the rows and partitions that may differ between the two clusters.
	OpenKeys int64 `json:"open_keys"`
	// Reconciled counts the rows that the node has reconciled between the two clusters. The count begins when the node starts.
	Reconciled int64 `json:"mended"`
}

// MigrationNode is a node's line in the status.
type MigrationNode struct {
	Address string `json:"address"`
	MigrationProgress
	// Problem describes what the node is waiting for.
	Problem string `json:"problem,omitempty"`
	// Stuck is true if the node's problem will not go away by waiting.
	Stuck bool `json:"stuck,omitempty"`
}

// MigrationStatus is the state of the migration across the whole cluster.
type MigrationStatus struct {
	Phase     string          `json:"phase"`
	Origin    []string        `json:"origin,omitempty"`
	Keyspaces []string        `json:"keyspaces,omitempty"`
	Nodes     []MigrationNode `json:"nodes,omitempty"`
	// Clients lists the clients that are still connected to the Cassandra cluster that is being migrated.
	Clients []string `json:"clients,omitempty"`
	// KeyOnly counts the copied rows that have only a primary key. Cassandra cannot report the TTL of such a row through CQL.
	KeyOnly  int64    `json:"key_only,omitempty"`
	Problems []string `json:"problems,omitempty"`
	// Snapshot is the name under which the operator must take a snapshot on each Cassandra node.
	Snapshot string `json:"snapshot,omitempty"`
	// Unsent lists the Cassandra nodes that have not sent their snapshot yet.
	Unsent []string `json:"unsent,omitempty"`
	// Inexact counts the rows that may not be exact copies, by keyspace.table. Such rows arise because CQL hides part of a row's state,
	// such as the row marker. The migration then has to guess that part.
	Inexact map[string]int64 `json:"inexact,omitempty"`
	// Unproved has a sentence for each reason why some tables are not known to be exact copies.
	Unproved []string `json:"unproved,omitempty"`
}
