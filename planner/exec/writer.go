package exec

import (
	"context"

	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/unsynced"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Writer is the interface to the cluster for statements that modify something. Write, CAS and Transact may return an error for which
// cql.Unapplied is true only if they have had no effect, and will have none.
type Writer interface {
	Reader
	// Write applies the mutations as one change, and returns when consistency level cl is reached. The parameter "kind" is the write type
	// that a failure reports: WriteSimple, WriteBatch, WriteUnloggedBatch or WriteCounter. With WriteBatch, either all mutations are
	// eventually applied, or none. After Write returns, the caller reuses the memory of ms, so a Writer must copy what it still needs.
	Write(ctx context.Context, ms []request.Mutation, kind cql.WriteType, cl cql.Consistency) error
	// CAS executes a conditional change. The consistency level "serial" applies to the Paxos round, and the level "commit" applies to the
	// write that commits the change.
	CAS(ctx context.Context, c CAS, serial, commit cql.Consistency) (applied bool, err error)
	// Transact runs a transaction on transactional tables, and returns when its writes have reached consistency level cl. An error of
	// t.Decide is returned unchanged.
	Transact(ctx context.Context, t *request.Transaction, cl cql.Consistency) error
	// Truncate removes all rows of t.
	Truncate(ctx context.Context, t *schema.Table) error
	// Schema returns the newest schema.
	Schema() *schema.Snapshot
	// ApplySchema calls the callback "change" with the newest schema, makes the callback's result the new schema, and notifies other
	// clients. No other schema change can intervene. An error from the callback is returned unchanged.
	ApplySchema(ctx context.Context, change func(*schema.Snapshot, *schema.Env) (schema.Result, error)) (schema.Result, error)
	// Timestamp returns a unique timestamp in Unix microseconds, which is greater than all earlier results. It returns the given time if
	// possible, and otherwise a later one.
	Timestamp(now int64) int64
	// TimeUUID returns a version 1 UUID for the current time, greater than all earlier ones.
	TimeUUID() schema.UUID
	// LatestExpiry returns the latest expiry time that a write may currently have, in Unix seconds. The result is at least row.LastExpiry.
	LatestExpiry() int64
	// Describe returns the content of DESCRIBE CLUSTER.
	Describe() ClusterInfo
}

// UnsyncedWriter is a Writer that can leave the wait for the disk to its caller.
type UnsyncedWriter interface {
	// WriteUnsynced is like Write. But if the write lacks only a sync of this node's commit log, it describes that in "rest", and returns.
	WriteUnsynced(ctx context.Context, ms []request.Mutation, kind cql.WriteType, cl cql.Consistency, rest *unsynced.Write) error
}

// ClusterInfo is the content of DESCRIBE CLUSTER. Partitioner and Snitch are class names without their Java packages. Ranges maps the end
// token of each range to the endpoints that own the range. Tokens and endpoints are given as text.
type ClusterInfo struct {
	Name, Partitioner, Snitch string
	Ranges                    map[string][]string
}

// CAS is a conditional change of one partition. The Writer executes the read, passes its result to Decide, and writes the returned
// mutations. No other conditional change of the partition can intervene. If a Paxos round has to be repeated, the Writer repeats these
// steps too.
type CAS interface {
	// Read returns a read of a single partition.
	Read() *request.Read
	// Sent returns the timestamp that the client has sent with its request, or 0.
	Sent() int64
	// Decide tests the conditions on the rows that were read, and returns the mutations to write. The result "applied" is false if the
	// conditions are not met. The ballot is the time of the Paxos proposal in microseconds, and becomes the timestamp of all writes.
	Decide(current row.Iterator, ballot int64) (ms []request.Mutation, applied bool, err error)
}
