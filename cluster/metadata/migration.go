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

// The phases. In Deciding this cluster decides, and in the others the origin.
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

// The sides.
const (
	ThisSide   MigrationSide = "helenus"
	OriginSide MigrationSide = "origin"
)

// Migration is what the nodes agree on while keyspaces move in from another cluster, the origin. Backups hold it, so it
// has no secret.
type Migration struct {
	// Version counts the changes of this record, over all migrations.
	Version   uint64         `json:"version"`
	ID        schema.UUID    `json:"id,omitzero"`
	Phase     MigrationPhase `json:"phase,omitempty"`
	Keyspaces []string       `json:"keyspaces,omitempty"`
	// Origin lists addresses of the origin. Login names the secrets for it, which each node keeps in a file.
	Origin []string    `json:"origin,omitempty"`
	Login  schema.UUID `json:"login,omitzero"`
	// Held makes writes wait, so that the side that decides can change.
	Held bool `json:"held,omitempty"`
	// Pass is raised whenever the sides may differ in rows that no node knows of. All rows are then compared again.
	Pass uint64 `json:"pass,omitempty"`
	// Ring is a hash of the nodes and tokens by which the work is shared.
	Ring uint64 `json:"ring,omitempty"`
	// Copied holds how far each node has copied its ranges.
	Copied map[schema.UUID]CopyMark `json:"copied,omitempty"`
	// Rate limits the bytes that a node reads from the origin in a second; 0 means no limit.
	Rate int64 `json:"rate,omitempty"`
	// Ignored lists the addresses and roles of the origin's clients that need not move.
	Ignored []string `json:"ignored,omitempty"`
	// IgnoreConditional is the operator's word that no other client writes to the keyspaces with a condition.
	IgnoreConditional bool `json:"ignore_conditional,omitempty"`
	// Census is what the origin had counted when a pass began.
	Census *Census `json:"census,omitempty"`
	// Keep is the side whose lists and counters the operator has chosen for the rows in which they differ after the switch.
	Keep MigrationSide `json:"keep,omitempty"`
	// Emptied says that the origin has truncated a table since the switch.
	Emptied bool `json:"emptied,omitempty"`

	// An earlier version drops the fields below when it changes the record. The migration then goes on as a copy by CQL.

	// Peers lists the addresses that all nodes of the origin had at the beginning. They are tried if none of Origin answers.
	Peers []string `json:"peers,omitempty"`
	// LeftOut lists the origin's unsupported objects at the beginning. It is nil if they are not known.
	LeftOut []string `json:"left_out,omitzero"`
	// Truncations has a number for each table that the origin has truncated, which changes with each truncation. It is nil if the origin
	// has not been asked yet.
	Truncations map[schema.UUID]int64 `json:"truncations,omitzero"`
	// Emptying lists the tables that must be truncated here before any row is copied or compared.
	Emptying []schema.UUID `json:"emptying,omitempty"`
	// Snapshots is nil if the rows are copied by CQL.
	Snapshots *SnapshotCopy `json:"snapshots,omitempty"`
	// Guessed counts the rows whose hidden state the origin could not tell, by keyspace.table. AcceptInexact is the operator's word that
	// the switch may happen all the same.
	Guessed       map[string]int64 `json:"guessed,omitempty"`
	AcceptInexact bool             `json:"accept_inexact,omitempty"`
	// Roles is nil unless roles were copied. A check sets it before a migration begins.
	Roles *CopiedRoles `json:"roles,omitempty"`
}

// SnapshotCopy is a copy from the SSTables of the origin's nodes.
type SnapshotCopy struct {
	// Tag is the name that the snapshots must have. It is made when the Tables have been emptied and every write is mirrored, so a
	// snapshot with this name has all that the mirror has not brought. Until then it is "".
	Tag    string        `json:"tag,omitempty"`
	Tables []schema.UUID `json:"tables"`
	// Nodes lists the origin's nodes when Tag was made, and Unsent has the addresses of those that have not sent their files yet.
	Nodes  []schema.UUID          `json:"nodes,omitempty"`
	Unsent map[schema.UUID]string `json:"unsent,omitempty"`
}

// Complete reports whether all nodes have sent their files.
func (c *SnapshotCopy) Complete() bool { return c.Tag != "" && len(c.Unsent) == 0 }

// CopiedRoles says what an origin has brought into system_auth, so that the next copy can remove what the origin has removed since.
type CopiedRoles struct {
	// Nodes identifies the origin by the host ids of its nodes.
	Nodes []schema.UUID `json:"nodes"`
	Names []string      `json:"names"`
	// Newest is the latest timestamp that was copied. A later one is from a statement in this cluster.
	Newest int64 `json:"newest"`
}

// Receives reports whether a table takes the SSTables of a restore that has this name.
func (m *Migration) Receives(table schema.UUID, job string) bool {
	c := m.Snapshots
	return m.Phase == Copying && c != nil && c.Tag != "" && strings.HasPrefix(job, c.Tag) && slices.Contains(c.Tables, table)
}

// Census holds an origin's counts of writes, taken while this cluster sent none.
type Census struct {
	Pass uint64 `json:"pass"`
	// Starts is a hash of the origin's nodes and the times of their starts. A node that starts counts from 0.
	Starts uint64 `json:"starts"`
	// Foreign holds the origin's count of plain writes less those of this cluster, by keyspace.table. Zeros are left out.
	Foreign map[string]int64 `json:"foreign,omitempty"`
	// Paxos counts the origin's writes to system.paxos, and Rounds the requests of this cluster that cause such writes.
	Paxos  int64 `json:"paxos,omitempty"`
	Rounds int64 `json:"rounds,omitempty"`
	// Truncated is the time of the origin's last truncation of a moving table, in Unix milliseconds.
	Truncated int64 `json:"truncated,omitempty"`
}

// CopyMark is the place at which a node's copy goes on.
type CopyMark struct {
	Piece int          `json:"piece"`
	Token *token.Token `json:"token,omitempty"`
	Rows  int64        `json:"rows"`
	// KeyOnly counts the rows without cells, whose TTL the origin cannot tell.
	KeyOnly int64 `json:"key_only,omitempty"`
	Done    bool  `json:"done,omitempty"`
}

// Moves reports whether a keyspace is being migrated.
func (m *Migration) Moves(keyspace string) bool { return slices.Contains(m.Keyspaces, keyspace) }

// MigrationChange replaces the Migration of the version before.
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
