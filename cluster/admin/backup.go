package admin

import (
	"context"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cql/schema"
)

// Archiver is the interface through which the commands helenus backup and helenus restore use a node.
type Archiver interface {
	Layout() operations.Layout
	// SnapshotSSTables returns, for each table, the SSTables in the snapshot with the given tag. It leaves out materialized views.
	SnapshotSSTables(tag string) (operations.SSTables, error)
	// HoldSnapshot protects the snapshots with the given tag, so that they cannot be cleared. The protection lasts for the given duration.
	// A duration of 0 ends the protection.
	HoldSnapshot(tag string, d time.Duration)
	// HoldTransactions pauses the writes to transactional tables in the whole cluster, for the given number of seconds. It returns when no
	// transaction is running.
	HoldTransactions(ctx context.Context, h operations.Hold) error
	// OpenSnapshotFile returns a file of a snapshot and its size.
	OpenSnapshotFile(f operations.SnapshotFile) (io.ReadCloser, int64, error)
	// CreateMissing applies a schema change that creates a keyspace, type, table or view. It does nothing if the name already exists.
	CreateMissing(ctx context.Context, c schema.Change) error
	Restore(ctx context.Context, r operations.RestoreStep) (operations.RestoreState, error)
	// Stage stores a file for a restore that has begun.
	Stage(f operations.StagedFile, size int64, r io.Reader) error
}

// These are the admin operations (verbs) that call the methods of the interface Archiver.
var (
	LayoutVerb           = query("layout", relayedReport, reading(Archiver.Layout))
	SnapshotSSTablesVerb = query("snapshotsstables", relayedReport, snapshotSSTables)
	HoldSnapshotVerb     = query("holdsnapshot", relayed, holdSnapshot)
	HoldTransactionsVerb = command("holdtransactions", lasting, holdTransactions)
	CreateMissingVerb    = command("createmissing", lasting|undrained, createMissing)
	RestoreVerb          = query("restore", logged|lasting|undrained|relayed, restore)
)

// Tag names a snapshot.
type Tag struct {
	Tag string `json:"tag"`
}

// MaxHoldSeconds is the largest allowed value of Hold.Seconds and SnapshotHold.Seconds.
const MaxHoldSeconds = 80

// SnapshotHold holds the arguments of holdsnapshot.
type SnapshotHold struct {
	Tag     string `json:"tag"`
	Seconds int    `json:"seconds,omitempty"`
}

// SchemaChange is an encoded change of the schema.
type SchemaChange struct {
	Change []byte `json:"change"`
}

func snapshotSSTables(_ context.Context, n Archiver, a Tag) (operations.SSTables, error) {
	return n.SnapshotSSTables(a.Tag)
}

func holdSnapshot(_ context.Context, n Archiver, h SnapshotHold) (Nothing, error) {
	if h.Tag == "" || h.Seconds < 0 || h.Seconds > MaxHoldSeconds {
		return Nothing{}, operations.Argument("a hold needs a tag, and lasts at most %d seconds", MaxHoldSeconds)
	}
	n.HoldSnapshot(h.Tag, time.Duration(h.Seconds)*time.Second)
	return Nothing{}, nil
}

func holdTransactions(ctx context.Context, n Archiver, h operations.Hold) error {
	if h.ID == 0 || h.Seconds < 0 || h.Seconds > MaxHoldSeconds {
		return operations.Argument("a hold needs an id, and lasts at most %d seconds", MaxHoldSeconds)
	}
	return n.HoldTransactions(ctx, h)
}

func createMissing(ctx context.Context, n Archiver, a SchemaChange) error {
	c, err := schema.DecodeChange(a.Change)
	if err != nil {
		return operations.Argument("change: %v", err)
	}
	return n.CreateMissing(ctx, c)
}

func restore(ctx context.Context, n Archiver, a operations.RestoreStep) (operations.RestoreState, error) {
	return n.Restore(ctx, a)
}

func sendSnapshotFile(s *Server, w http.ResponseWriter, r *http.Request) error {
	a, err := queryArguments[operations.SnapshotFile](r)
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
	a, err := queryArguments[operations.StagedFile](r)
	if err != nil {
		return err
	}
	if r.ContentLength < 0 {
		return operations.Argument("a file needs a Content-Length")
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
var NoteBackupVerb = declare[BackupNote, Nothing]("notebackup", undrained|relayed)

// BackupNote holds the arguments of notebackup.
type BackupNote struct {
	// Snapshot is the time of the backup's snapshot. It is zero if the backup lacks some of the cluster's data.
	Snapshot time.Time `json:"snapshot,omitzero"`
	// Partial names the keyspaces and tables of which the backup may lack rows.
	Partial []string `json:"partial,omitempty"`
	// Key is the name of the backup's key, or "" if the backup is plain.
	Key string `json:"key,omitempty"`
}
