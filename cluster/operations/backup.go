package operations

import (
	"hash/fnv"
	"net/netip"
	"strconv"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// Layout describes the cluster at one metadata epoch, and the token ranges that the answering node holds.
type Layout struct {
	Host        schema.UUID `json:"host_id"`
	Cluster     string      `json:"cluster_name"`
	ClusterID   schema.UUID `json:"cluster_id"`
	Partitioner string      `json:"partitioner"`
	Epoch       uint64      `json:"epoch"`
	// Owed lists the keyspaces in which some node has rows that their owners may lack.
	Owed []string `json:"owed,omitempty"`
	// Debtors lists, for a keyspace in Owed, the nodes that have those rows. It lacks a keyspace in which the owners may have deleted some
	// of them.
	Debtors map[string][]schema.UUID `json:"debtors,omitempty"`
	// Held replaces Spans for a keyspace in which the node owes rows. It also has the token ranges of those rows.
	Held map[string][]Span `json:"held,omitempty"`
	// Moving says that token ranges are moving to other replicas, or that those of the roles are about to.
	Moving bool         `json:"moving"`
	Nodes  []LayoutNode `json:"nodes"`
	// Schema holds the encoded changes that create the schema.
	Schema [][]byte `json:"schema"`
	// Spans maps each keyspace to the token ranges that the node replicates, in token order.
	Spans map[string][]Span `json:"spans"`
	// Intact has an entry for each table in which the node has lost rows. The entry lists the parts of the node's Spans that are whole.
	Intact map[schema.UUID][]Span `json:"intact,omitempty"`
	// LateExpiry says that the node can store expiry times after 2038. Up to version 0.4.0, that depends on storage_compatibility_mode.
	LateExpiry bool `json:"late_expiry,omitempty"`
	// Encrypted says that the node encrypts its files.
	Encrypted bool `json:"encrypted,omitempty"`
	// Logins holds the node's authenticator and authorizers that are on, by the names of their settings. It is empty if clients need no
	// login, and nil from version 0.5.0 and earlier. Beside logins it may have the entry PeerPort.
	Logins map[string]string `json:"logins,omitzero"`
	// Migrating lists the keyspaces of a live migration.
	Migrating []string `json:"migrating,omitempty"`
	// Switched says that the migration has made this cluster authoritative for the keyspaces in Migrating. Until then, clients may see
	// rows that this cluster still lacks. The field is nil if nothing is being migrated.
	Switched *bool `json:"switched,omitempty"`
	// Feeds lists the change feeds.
	Feeds []SavedFeed `json:"feeds,omitempty"`
}

// LayoutNode is a member of the ring.
type LayoutNode struct {
	Host    schema.UUID `json:"host_id"`
	Address netip.Addr  `json:"address"`
	DC      string      `json:"data_center"`
	Up      bool        `json:"up"`
}

// Span is the range of tokens after Start, up to and including End. It does not wrap around. A nil bound stands for the start or the end
// of the ring.
type Span struct {
	Start *string `json:"start"`
	End   *string `json:"end"`
}

// SSTable is an SSTable in a snapshot.
type SSTable struct {
	Keyspace string      `json:"keyspace"`
	Table    string      `json:"table"`
	TableID  schema.UUID `json:"table_id"`
	Name     string      `json:"name"` // such as nb-1-big
	// Fingerprint identifies the content of the SSTable. It is empty if no fingerprint can be computed.
	Fingerprint string           `json:"fingerprint"`
	Sizes       map[string]int64 `json:"sizes"` // bytes by component
	// ByColumn says that the SSTable was written with ColumnCompressor, which versions before format 13 would take for damage.
	ByColumn bool `json:"by_column,omitempty"`
}

// BackupTagPrefix begins the tag of each snapshot that helenus backup takes.
const BackupTagPrefix = "backup-"

// Hold is the argument of holdtransactions. It identifies a period in which transactional tables accept no writes.
type Hold struct {
	ID uint64 `json:"id,string"`
	// Seconds is the longest time for which writes stay paused. A request with Seconds set to 0 resumes the writes. That request fails if
	// the pause has already ended.
	Seconds int `json:"seconds,omitempty"`
}

// SSTables is the answer to snapshotsstables.
type SSTables struct {
	SSTables []SSTable `json:"sstables"`
	// Tables lists each table that has a snapshot with the tag, even if the snapshot is empty. It is nil if the answering node runs an
	// older version.
	Tables []TableContent `json:"tables"`
}

// TableContent names the SSTables that a table had on one node at the moment of a snapshot.
type TableContent struct {
	TableID  schema.UUID `json:"table_id"`
	SSTables []string    `json:"sstables,omitempty"`
}

// SnapshotFile names a file of a snapshot.
type SnapshotFile struct {
	Keyspace string      `json:"keyspace"`
	Table    string      `json:"table"`
	TableID  schema.UUID `json:"table_id"`
	Tag      string      `json:"tag"`
	Name     string      `json:"name"`
}

// RestoreTarget identifies the restore of one backup into one table. Its Spans field is a hash of the token ranges that the node must hold
// for this restore.
type RestoreTarget struct {
	Backup  string      `json:"backup"`
	TableID schema.UUID `json:"table_id"`
	Spans   string      `json:"spans"` // see HashSpans
}

// These are the steps of a restore, in order. The steps RestoreLook and RestoreTally only read.
const (
	RestoreLook   = "look"
	RestoreBegin  = "begin"
	RestoreImport = "import"
	RestoreEnd    = "end"
	RestoreTally  = "tally"
)

// RestoreStep holds the arguments of the operation "restore".
type RestoreStep struct {
	RestoreTarget
	Step string `json:"step"`
	// Now is the current time for the step RestoreTally, in Unix seconds. The step uses it to decide which cells have expired.
	Now int64 `json:"now,omitempty"`
	// Latest is an upper limit for the expiry times that go into the checksum of the step RestoreTally. A later expiry time counts as
	// equal to Latest. If Latest is 0, the limit is the last expiry time in 2038.
	Latest int64 `json:"latest,omitempty"`
}

// RestoreState is the answer to the operation "restore".
type RestoreState struct {
	// Occupied says that the table already holds data which do not come from a restore of this backup.
	Occupied bool `json:"occupied,omitempty"`
	// Begun says that a restore of this backup into the table has begun and not ended.
	Begun    bool     `json:"begun,omitempty"`
	Staged   []string `json:"staged,omitempty"`
	Imported bool     `json:"imported,omitempty"`
	// Largest, unless 0, is the size in bytes above which the node must get an SSTable in pieces. The step RestoreBegin sets it.
	Largest int64 `json:"largest,omitempty"`
	// Partitions, Rows and Sum are the results of the step RestoreTally. They give the numbers of live partitions and rows on the node,
	// and a checksum of those data.
	Partitions int64  `json:"partitions,omitempty"`
	Rows       int64  `json:"rows,omitempty"`
	Sum        uint64 `json:"sum,omitempty,string"`
}

// StagedFile names a file of a restore.
type StagedFile struct {
	RestoreTarget
	Name string `json:"name"`
}

// HashSpans returns a short hash of a list of token ranges.
func HashSpans(spans []Span) string {
	h := fnv.New64a()
	for _, s := range spans {
		for _, t := range []*string{s.Start, s.End} {
			if t != nil {
				_, _ = h.Write([]byte(*t)) // a hash does not fail
			}
			_, _ = h.Write([]byte{0})
		}
	}
	return strconv.FormatUint(h.Sum64(), 16)
}

// SpansOf returns the token ranges that the given node replicates. Adjacent ranges are joined.
func SpansOf(p *ring.Placement, host schema.UUID, by token.Partitioner) (out []Span) {
	joined := false
	for _, s := range p.Spans() {
		if !ring.Has(s.Replicas, host) {
			joined = false
			continue
		}
		var span Span
		if !s.OpenStart {
			span.Start = new(by.Format(s.Start))
		}
		if !s.OpenEnd {
			span.End = new(by.Format(s.End))
		}
		if joined {
			out[len(out)-1].End = span.End
		} else {
			out, joined = append(out, span), true
		}
	}
	return out
}

// PeerPort is the entry of Layout.Logins that tells whether the port for nodes bypasses the logins. A node that no other machine can reach
// there, and that has neither a secret nor certificates, has no such entry.
const PeerPort = "peer_port"

// These are the values of PeerPort.
const (
	PortGuarded = "guarded"
	PortOpen    = "open"
)
