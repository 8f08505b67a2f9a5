package metadata

import (
	"fmt"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// MigrationPhase is how far a live migration has come.
type MigrationPhase string

// These are the phases of a migration. In the phase Deciding, this cluster answers reads and decides conditional writes. In the other
// phases, the source cluster (the origin) does both.
const (
	NotMigrating MigrationPhase = ""
	Mirroring    MigrationPhase = "mirror"
	Copying      MigrationPhase = "copy"
	Verifying    MigrationPhase = "verify"
	Deciding     MigrationPhase = "switched"
	Aborting     MigrationPhase = "aborting"
)

// MigrationSide names one of the two clusters of a migration.
type MigrationSide string

// These are the two clusters of a migration.
const (
	ThisSide   MigrationSide = "helenus"
	OriginSide MigrationSide = "origin"
)

// Migration is the record on which the nodes agree while keyspaces move in from another cluster, called the origin. Backups include the
// record, so it holds no secrets.
type Migration struct {
	// Version counts the changes of this record, over all migrations.
	Version   uint64         `json:"version"`
	ID        schema.UUID    `json:"id,omitzero"`
	Phase     MigrationPhase `json:"phase,omitempty"`
	Keyspaces []string       `json:"keyspaces,omitempty"`
	// Origin lists addresses of the origin. Login is the id of the credentials for the origin, which each node keeps in a file.
	Origin []string    `json:"origin,omitempty"`
	Login  schema.UUID `json:"login,omitzero"`
	// Held makes clients' writes wait on all nodes. It is set, for example, while reads and conditional writes are switched from one
	// cluster to the other.
	Held bool `json:"held,omitempty"`
	// Pass is the number of the current comparison of all rows between the two clusters. Incrementing it starts a new comparison. That is
	// done whenever the clusters may differ in rows that no node is tracking.
	Pass uint64 `json:"pass,omitempty"`
	// Ring is a hash of the ring by which the nodes have divided the work of copying and comparing.
	Ring uint64 `json:"ring,omitempty"`
	// Copied holds how far each node has copied its ranges.
	Copied map[schema.UUID]CopyMark `json:"copied,omitempty"`
	// Rate limits the bytes that a node reads from the origin in a second; 0 means no limit.
	Rate int64 `json:"rate,omitempty"`
	// Ignored lists the addresses and roles of clients that the operator allows to stay connected to the origin.
	Ignored []string `json:"ignored,omitempty"`
	// IgnoreConditional is set if the operator has confirmed that no other client sends conditional writes to the keyspaces.
	IgnoreConditional bool `json:"ignore_conditional,omitempty"`
	// Census holds the origin's write counts from the beginning of a comparison pass.
	Census *Census `json:"census,omitempty"`
	// Keep names the cluster whose version wins if a row's lists or counters differ between the clusters after the switch to this cluster.
	// The operator makes this choice.
	Keep MigrationSide `json:"keep,omitempty"`
	// Emptied says that the origin has truncated a table since the switch to this cluster.
	Emptied bool `json:"emptied,omitempty"`

	// If a node that runs an older version changes this record, the fields below are lost. The migration then continues by copying rows
	// through CQL.

	// Peers lists the addresses that all nodes of the origin had when the migration began. They are tried if no address in Origin answers.
	Peers []string `json:"peers,omitempty"`
	// LeftOut lists the unsupported objects that the origin had when the migration began. It is nil if they are not known.
	LeftOut []string `json:"left_out,omitzero"`
	// Truncations holds a stamp for each table that the origin has truncated. The stamp changes with each truncation. The map is nil if
	// the origin has not been asked yet.
	Truncations map[schema.UUID]int64 `json:"truncations,omitzero"`
	// Emptying lists the tables that must be truncated here before any row is copied or compared.
	Emptying []schema.UUID `json:"emptying,omitempty"`
	// Snapshots is nil if the rows are copied by CQL.
	Snapshots *SnapshotCopy `json:"snapshots,omitempty"`
	// Guessed counts the copied rows that may be inexact, by "keyspace.table". A copy can be inexact because CQL does not show tombstones
	// and row markers. AcceptInexact is set if the operator has allowed the switch to this cluster despite such rows.
	Guessed       map[string]int64 `json:"guessed,omitempty"`
	AcceptInexact bool             `json:"accept_inexact,omitempty"`
	// Roles is nil unless roles were copied. The migration's "check" step may set the field before the migration begins.
	Roles *CopiedRoles `json:"roles,omitempty"`
	// Audited says that Flaws is complete, because no older version has changed this record since the copy of all tables began. If it is
	// false, a table without a flaw is not known to be exact.
	Audited bool `json:"audited,omitempty"`
	// Flaws holds, by "keyspace.table", the reasons why the copy of a table is not known to be exact. Emptying the table clears them.
	Flaws map[string]Flaws `json:"flaws,omitempty"`
	// Baseline is the latest census since snapshots were asked for. Flaws covers the origin's writes up to that census.
	Baseline *Census `json:"baseline,omitempty"`
}

// Flaws is a set of reasons why the copy of a table is not known to be exact. Package migration defines the bits.
type Flaws uint32

// SnapshotCopy tracks a copy that is made from snapshots of the SSTables on the origin's nodes.
type SnapshotCopy struct {
	// Tag is the name that the snapshots on the origin's nodes must have. It is "" until two conditions hold: the tables have been emptied
	// in this cluster, and every write goes to both clusters. So each write is either in a snapshot with this name, or has reached this
	// cluster directly.
	Tag    string        `json:"tag,omitempty"`
	Tables []schema.UUID `json:"tables"`
	// Nodes lists the origin's nodes at the time when Tag was chosen. Unsent holds the addresses of the nodes that have not sent their
	// files yet.
	Nodes  []schema.UUID          `json:"nodes,omitempty"`
	Unsent map[schema.UUID]string `json:"unsent,omitempty"`
}

// Complete reports whether all nodes have sent their files.
func (c *SnapshotCopy) Complete() bool { return c.Tag != "" && len(c.Unsent) == 0 }

// CopiedRoles records which roles were copied from an origin into system_auth. With this record, the next copy can remove the roles that
// the origin has removed since.
type CopiedRoles struct {
	// Nodes identifies the origin by the host ids of its nodes.
	Nodes []schema.UUID `json:"nodes"`
	Names []string      `json:"names"`
	// Newest is the latest timestamp among the copied cells. A cell with a later timestamp was written by a statement in this cluster.
	Newest int64 `json:"newest"`
}

// Receives reports whether the restore job with the given name may import SSTables into a table as part of this migration.
func (m *Migration) Receives(table schema.UUID, job string) bool {
	c := m.Snapshots
	return m.Phase == Copying && c != nil && c.Tag != "" && strings.HasPrefix(job, c.Tag) && slices.Contains(c.Tables, table)
}

// Census holds the origin's write counts, taken at a moment when this cluster was sending no writes. Comparing two such records reveals
// whether other clients have written to the origin.
type Census struct {
	Pass uint64 `json:"pass"`
	// Starts is a hash of the origin's nodes and their start times. The counts of two records with different hashes cannot be compared,
	// because a restarted node counts from 0.
	Starts uint64 `json:"starts"`
	// Runs is a hash of this cluster's processes, which changes when a node restarts, joins or leaves.
	Runs uint64 `json:"runs,omitempty"`
	// Foreign counts the unconditional writes of other clients, by "keyspace.table". Each entry is the origin's count minus the writes
	// that this cluster has sent. Entries that are 0 are left out.
	Foreign map[string]int64 `json:"foreign,omitempty"`
	// Paxos counts the origin's writes to system.paxos. Rounds counts the requests from this cluster that cause such writes.
	Paxos  int64 `json:"paxos,omitempty"`
	Rounds int64 `json:"rounds,omitempty"`
	// Truncated is the time at which the origin last truncated a migrating table, in Unix milliseconds.
	Truncated int64 `json:"truncated,omitempty"`
}

// CopyMark is the saved position from which a node resumes its copy.
type CopyMark struct {
	Piece int          `json:"piece"`
	Token *token.Token `json:"token,omitempty"`
	Rows  int64        `json:"rows"`
	// KeyOnly counts the copied rows that have no cells. The origin cannot report the TTL of such a row.
	KeyOnly int64 `json:"key_only,omitempty"`
	Done    bool  `json:"done,omitempty"`
}

// Moves reports whether a keyspace is being migrated.
func (m *Migration) Moves(keyspace string) bool { return slices.Contains(m.Keyspaces, keyspace) }

// MigrationChange replaces the Migration record. The change is refused unless the version of the new record is exactly one more than the
// current version.
type MigrationChange struct {
	Next Migration `json:"next"`
	Step *Step     `json:"step,omitempty"`
}

func (c *MigrationChange) String() string {
	return fmt.Sprintf("migration: phase %q, pass %d, held %v", c.Next.Phase, c.Next.Pass, c.Next.Held)
}

func (c *MigrationChange) apply(s *State) error {
	if c.Next.Version != s.Migration.Version+1 {
		return &refusal{"the migration has changed meanwhile", true}
	}
	s.Migration = c.Next
	return c.Step.apply(s)
}
