package admin

import (
	"context"
	"hash/fnv"
	"io"
	"net/http"
	"net/netip"
	"strconv"
	"time"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// Archiver is the interface through which the commands helenus backup and helenus restore use a node.
type Archiver interface {
	Layout() Layout
	// SnapshotSSTables returns, for each table, the SSTables in the snapshot with the given tag. It leaves out materialized views.
	SnapshotSSTables(tag string) (SSTables, error)
	// HoldSnapshot protects the snapshots with the given tag, so that they cannot be cleared. The protection lasts for the given duration.
	// A duration of 0 ends the protection.
	HoldSnapshot(tag string, d time.Duration)
	// HoldTransactions pauses the writes to transactional tables in the whole cluster, for the given number of seconds. It returns when no
	// transaction is running.
	HoldTransactions(ctx context.Context, h Hold) error
	// OpenSnapshotFile returns a file of a snapshot and its size.
	OpenSnapshotFile(f SnapshotFile) (io.ReadCloser, int64, error)
	// CreateMissing applies a schema change that creates a keyspace, type, table or view. It does nothing if the name already exists.
	CreateMissing(ctx context.Context, c schema.Change) error
	Restore(ctx context.Context, r RestoreStep) (RestoreState, error)
	// Stage stores a file for a restore that has begun.
	Stage(f StagedFile, size int64, r io.Reader) error
}

// These are the admin operations (verbs) that call the methods of the interface Archiver.
var (
	LayoutVerb           = query("layout", 0, reading(Archiver.Layout))
	SnapshotSSTablesVerb = query("snapshotsstables", 0, snapshotSSTables)
	HoldSnapshotVerb     = query("holdsnapshot", 0, holdSnapshot)
	HoldTransactionsVerb = command("holdtransactions", lasting, holdTransactions)
	CreateMissingVerb    = command("createmissing", lasting|undrained, createMissing)
	RestoreVerb          = query("restore", logged|lasting|undrained, restore)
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
	// Moving says that token ranges are moving to other replicas.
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

// Tag names a snapshot.
type Tag struct {
	Tag string `json:"tag"`
}

// Hold is the argument of holdtransactions. It identifies a period in which transactional tables accept no writes.
type Hold struct {
	ID uint64 `json:"id,string"`
	// Seconds is the longest time for which writes stay paused. A request with Seconds set to 0 resumes the writes. That request fails if
	// the pause has already ended.
	Seconds int `json:"seconds,omitempty"`
}

// MaxHoldSeconds is the largest allowed value of Hold.Seconds and SnapshotHold.Seconds.
const MaxHoldSeconds = 80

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

// SnapshotHold holds the arguments of holdsnapshot.
type SnapshotHold struct {
	Tag     string `json:"tag"`
	Seconds int    `json:"seconds,omitempty"`
}

// SnapshotFile names a file of a snapshot.
type SnapshotFile struct {
	Keyspace string      `json:"keyspace"`
	Table    string      `json:"table"`
	TableID  schema.UUID `json:"table_id"`
	Tag      string      `json:"tag"`
	Name     string      `json:"name"`
}

// SchemaChange is an encoded change of the schema.
type SchemaChange struct {
	Change []byte `json:"change"`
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

func snapshotSSTables(_ context.Context, n Archiver, a Tag) (SSTables, error) {
	return n.SnapshotSSTables(a.Tag)
}

func holdSnapshot(_ context.Context, n Archiver, h SnapshotHold) (Nothing, error) {
	if h.Tag == "" || h.Seconds < 0 || h.Seconds > MaxHoldSeconds {
		return Nothing{}, Argument("a hold needs a tag, and lasts at most %d seconds", MaxHoldSeconds)
	}
	n.HoldSnapshot(h.Tag, time.Duration(h.Seconds)*time.Second)
	return Nothing{}, nil
}

func holdTransactions(ctx context.Context, n Archiver, h Hold) error {
	if h.ID == 0 || h.Seconds < 0 || h.Seconds > MaxHoldSeconds {
		return Argument("a hold needs an id, and lasts at most %d seconds", MaxHoldSeconds)
	}
	return n.HoldTransactions(ctx, h)
}

func createMissing(ctx context.Context, n Archiver, a SchemaChange) error {
	c, err := schema.DecodeChange(a.Change)
	if err != nil {
		return Argument("change: %v", err)
	}
	return n.CreateMissing(ctx, c)
}

func restore(ctx context.Context, n Archiver, a RestoreStep) (RestoreState, error) {
	return n.Restore(ctx, a)
}

func sendSnapshotFile(s *Server, w http.ResponseWriter, r *http.Request) error {
	a, err := queryArguments[SnapshotFile](r)
	if err != nil {
		return err
	}
	f, size, err := mustPart[Archiver](s.node).OpenSnapshotFile(a)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // only read
	w.Header().Set("Content-Type", "application/octet-stream")
	w.Header().Set("Content-Length", strconv.FormatInt(size, 10))
	// It is too late to report an error. But the client will notice that the body is shorter than its Content-Length.
	_, _ = io.Copy(w, patient{f, http.NewResponseController(w).SetWriteDeadline})
	return nil
}

func receiveStagedFile(s *Server, w http.ResponseWriter, r *http.Request) error {
	a, err := queryArguments[StagedFile](r)
	if err != nil {
		return err
	}
	if r.ContentLength < 0 {
		return Argument("a file needs a Content-Length")
	}
	return mustPart[Archiver](s.node).Stage(a, r.ContentLength, patient{r.Body, http.NewResponseController(w).SetReadDeadline})
}

// stallTime is how long the transfer of a file may make no progress.
const stallTime = 10 * time.Minute

// A patient is a reader that makes a transfer time out only if the transfer stalls. Before each read, it moves the connection's deadline
// to stallTime from now.
type patient struct {
	io.Reader
	setDeadline func(time.Time) error
}

// Read implements io.Reader.
func (p patient) Read(b []byte) (int, error) {
	if err := p.setDeadline(time.Now().Add(stallTime)); err != nil {
		return 0, err
	}
	return p.Reader.Read(b)
}

// NoteBackupVerb tells a node that a backup is complete. Its handler comes from Options.Extra.
var NoteBackupVerb = declare[BackupNote, Nothing]("notebackup", undrained)

// BackupNote holds the arguments of notebackup.
type BackupNote struct {
	// Snapshot is the time of the backup's snapshot. It is zero if the backup lacks some of the cluster's data.
	Snapshot time.Time `json:"snapshot,omitzero"`
	// Partial names the keyspaces and tables of which the backup may lack rows.
	Partial []string `json:"partial,omitempty"`
	// Key is the name of the backup's key, or "" if the backup is plain.
	Key string `json:"key,omitempty"`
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
