package admin

import "github.com/helenusdb/helenus/cql/schema"

// The verbs of a live migration are answered above the node, through Options.Extra.
var (
	MigrationStepVerb   = declare[MigrationStep, MigrationResult]("migrationstep", logged|lasting)
	MigrationStatusVerb = declare[Nothing, MigrationStatus]("migrationstatus", 0)
)

// MigrationStep is a command of helenus migrate.
type MigrationStep struct {
	// Step is check, mirror, copy, verify, switch, back, finish or abort. helenus migrate send takes the steps send and sent.
	Step string `json:"step"`
	// These are for check and mirror. No keyspaces means all.
	Origin          []string    `json:"origin,omitempty"`
	Login           OriginLogin `json:"login,omitzero"`
	Keyspaces       []string    `json:"keyspaces,omitempty"`
	Roles           bool        `json:"roles,omitempty"`
	SkipUnsupported bool        `json:"skip_unsupported,omitempty"`
	// Rate, unless nil, is the new limit of each node in bytes a second; 0 means none.
	Rate *int64 `json:"rate,omitempty"`
	// Ignore adds addresses or roles of the origin's clients that need not move; "all" stands for every client.
	Ignore []string `json:"ignore,omitempty"`
	// IgnoreConditional is the operator's word that no other client writes to the keyspaces with a condition.
	IgnoreConditional bool `json:"ignore_conditional,omitempty"`
	// Keep is helenus or origin: the side whose lists and counters stay where they differ after the switch.
	Keep string `json:"keep,omitempty"`
	// Force lets finish go on without the origin.
	Force bool `json:"force,omitempty"`
	// FromSnapshots makes copy wait for the origin's SSTables, in place of reading its rows by CQL.
	FromSnapshots bool `json:"from_snapshots,omitempty"`
	// AcceptInexact is the operator's word that the switch may happen with rows whose hidden state was guessed.
	AcceptInexact bool `json:"accept_inexact,omitempty"`
	// Sender is the host id or the address of the origin's node that sends its files. It may be "" if the origin has one node.
	Sender string `json:"sender,omitempty"`
	// Sent is the result of the step send, for the step sent.
	Sent *Shipment `json:"sent,omitempty"`
}

// Shipment says what one node of the origin has to send.
type Shipment struct {
	Host schema.UUID `json:"host_id"`
	// Tag names the snapshot. Job names the restore that takes its SSTables.
	Tag    string        `json:"tag"`
	Job    string        `json:"job"`
	Tables []schema.UUID `json:"tables"`
	// Spans are the ranges of which the sender is a replica, by keyspace. Its other rows are leftovers, and may have been deleted since.
	Spans map[string][]Span `json:"spans"`
	// Ring is a hash of this cluster's ring, which must not change before the files are imported.
	Ring uint64 `json:"ring,string"`
}

// OriginLogin holds the secrets for the origin. CA, Certificate and Key are PEM texts.
type OriginLogin struct {
	User        string `json:"user,omitempty"`
	Password    string `json:"password,omitempty"`
	TLS         bool   `json:"tls,omitempty"`
	CA          string `json:"ca,omitempty"`
	Certificate string `json:"certificate,omitempty"`
	Key         string `json:"key,omitempty"`
}

// MigrationResult is what the operator must know of a step.
type MigrationResult struct {
	Notes []string `json:"notes,omitempty"`
	// Shipment answers the step send. Complete answers the step sent, and says that no node is left to send.
	Shipment *Shipment `json:"shipment,omitempty"`
	Complete bool      `json:"complete,omitempty"`
}

// MigrationProgress is one node's part in a migration. It names no rows.
type MigrationProgress struct {
	// Phase is "" if nothing is migrated.
	Phase string `json:"phase"`
	// Done is the finished share of the node's copy or comparison, from 0 to 1. SecondsLeft is 0 if it is unknown.
	Done        float64 `json:"done"`
	SecondsLeft int64   `json:"seconds_left"`
	Rows        int64   `json:"rows"`
	// OpenKeys counts the rows and partitions that may differ, and Mended the repairs of rows since the node's start.
	OpenKeys   int64 `json:"open_keys"`
	Reconciled int64 `json:"mended"`
}

// MigrationNode is a node's line in the status.
type MigrationNode struct {
	Address string `json:"address"`
	MigrationProgress
	// Problem says what the node waits for.
	Problem string `json:"problem,omitempty"`
	// Stuck says that waiting will not end the Problem.
	Stuck bool `json:"stuck,omitempty"`
}

// MigrationStatus is the migration of the whole cluster.
type MigrationStatus struct {
	Phase     string          `json:"phase"`
	Origin    []string        `json:"origin,omitempty"`
	Keyspaces []string        `json:"keyspaces,omitempty"`
	Nodes     []MigrationNode `json:"nodes,omitempty"`
	// Clients lists the clients that still talk to the origin.
	Clients []string `json:"clients,omitempty"`
	// KeyOnly counts the copied rows without cells, whose TTL the origin cannot tell.
	KeyOnly  int64    `json:"key_only,omitempty"`
	Problems []string `json:"problems,omitempty"`
	// Snapshot is the name that the origin's snapshots must have, and Unsent lists the nodes that have not sent theirs.
	Snapshot string   `json:"snapshot,omitempty"`
	Unsent   []string `json:"unsent,omitempty"`
	// Inexact counts the rows whose hidden state was guessed, by keyspace.table.
	Inexact map[string]int64 `json:"inexact,omitempty"`
}
