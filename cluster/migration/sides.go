package migration

import (
	"context"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/migration/foreign"
	"github.com/helenusdb/helenus/cluster/migration/origin"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/planner/exec"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// The Service reaches everything outside itself through the interfaces in this file, so that a simulation can replace both clusters.

// This interface gives access to this cluster's data and schema.
type node interface {
	exec.Reader
	Write(ctx context.Context, ms []request.Mutation, kind cql.WriteType, cl cql.Consistency) error
	Schema() *schema.Snapshot
	ApplySchema(ctx context.Context, change func(*schema.Snapshot, *schema.Env) (schema.Result, error)) (schema.Result, error)
	CreateMissing(ctx context.Context, c schema.Change) error
	Partitioner() token.Partitioner
	Timeouts() cql.Timeouts
	TimeUUID() schema.UUID
	LatestExpiry() int64
	PendingHints() []operations.PendingHints
}

// This interface gives access to the metadata log and the other nodes. migrationpart.Port implements it.
type port interface {
	Self() *ring.Node
	State() (*metadata.State, <-chan struct{})
	Propose(ctx context.Context, next metadata.Migration) (bool, error)
	Call(to *ring.Node, body []byte, timeout time.Duration) ([]byte, error)
	Stored(ctx context.Context, rd *request.Read) (row.Source, error)
	Empty(t *schema.Table) error
	CheckBatchLog(age time.Duration) error
	Bar(ctx context.Context, keyspaces []string, d time.Duration) error
	Leaves() bool
}

// clock is this node's wall clock.
type clock interface {
	Wall() time.Time
	Timestamp() int64
}

// This interface gives access to the origin. All its methods except WholeSchema are documented at origin.Cluster.
type source interface {
	exec.Reader
	Scan(ctx context.Context, rd *request.Read, cl cql.Consistency, pace func(bytes int, rest time.Duration)) (row.Iterator, error)
	Write(ctx context.Context, w *exec.Mirrored) error
	Decide(ctx context.Context, w *exec.Mirrored) (columns []string, rows [][][]byte, err error)
	UnstampedColumns(ctx context.Context, t *schema.Table) (map[schema.ColumnID]bool, error)
	ExactExpiry() bool
	Records(ctx context.Context, statement string, values ...any) ([]schema.Record, error)
	// WholeSchema returns the schema of the given keyspaces, or of all keyspaces if none is given. Unsupported objects are left out of the
	// schema, and the result "left" describes them.
	WholeSchema(ctx context.Context, keyspaces []string) (whole *schema.Snapshot, left []string, err error)
	Nodes() []*ring.Node
	Clients(ctx context.Context) ([]origin.Client, error)
	Clocks(ctx context.Context) (earliest, latest time.Time, err error)
	Counts(ctx context.Context) (origin.Counts, error)
	Truncations(ctx context.Context) (map[schema.UUID]int64, error)
	LeaveWitness(ctx context.Context, tag string) error
	Unwritten(ctx context.Context, host schema.UUID) (map[string]bool, error)
	Sent() origin.Sent
	Close()
}

// liveOrigin wraps a session with the real origin, so that it implements the interface named source.
type liveOrigin struct{ *origin.Cluster }

// WholeSchema implements source.
func (c liveOrigin) WholeSchema(ctx context.Context, keyspaces []string) (*schema.Snapshot, []string, error) {
	records, err := c.Schema(ctx, keyspaces)
	if err != nil {
		return nil, nil, err
	}
	return schemaOf(records)
}

// schemaOf builds a schema from the rows of the origin's system_schema. The result "left" describes the objects that Helenus does not
// support.
func schemaOf(records schema.Records) (whole *schema.Snapshot, left []string, err error) {
	if err := checkTypeNames(records); err != nil {
		return nil, nil, err
	}
	found, err := foreign.DataOf(records)
	if err != nil {
		return nil, nil, err
	}
	whole, err = WholeSchema(found, foreign.Options{Skip: true})
	return whole, found.Left, err
}

func (s *Service) connect(hosts []string, login operations.OriginLogin) (liveOrigin, error) {
	c, err := origin.Connect(origin.Options{
		Hosts: hosts, Login: login, DC: s.port.Self().DC, Partitioner: s.node.Partitioner(), Dialer: &s.dialer, Timeouts: s.node.Timeouts,
	})
	return liveOrigin{c}, err
}
