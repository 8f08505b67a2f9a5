// Package localdata has what several parts of a node do with the tables in its storage engine, which may be dropped at any moment.
package localdata

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/table"
)

// Options name what a Store needs.
type Options struct {
	Cluster *ringview.View
	Meta    *metadata.Service
	Clock   *clock.Clock
	Engine  *storage.Engine
}

// New returns the Store of an engine.
func New(o Options) *Store {
	return &Store{opts: needs.All(o)}
}

// Store works on the tables of a node's storage engine.
type Store struct{ opts Options }

// TablesOf returns the tables and materialized views of a keyspace.
func TablesOf(s *schema.Snapshot, keyspace string) (out []*schema.Table) {
	if k := s.Keyspaces.At(keyspace); k != nil {
		out = slices.Collect(k.Tables.Values())
	}
	return out
}

// IDs returns the ids of tables.
func IDs(tables []*schema.Table) []schema.UUID {
	return sliceutil.Map(tables, func(t *schema.Table) schema.UUID { return t.ID })
}

// IndexTables implements admin.Compactor.
func (st *Store) IndexTables(t *schema.Table) []*schema.Table {
	return st.opts.Engine.IndexTables(t.ID)
}

// EachLive calls f for each live SSTable of a table. A dropped table has none.
func (st *Store) EachLive(t *schema.Table, f func(*table.File)) error {
	live, err := st.opts.Engine.Live(t.ID)
	if err != nil {
		return UnlessDropped(err) // such a table has no files
	}
	defer live.Release()
	for _, file := range live.Files {
		f(file)
	}
	return nil
}

// Load returns the total size of all SSTables in bytes.
func (st *Store) Load() (bytes int64, err error) {
	for _, t := range st.opts.Engine.Tables() {
		if err := st.EachLive(t, func(f *table.File) { bytes += f.Size() }); err != nil {
			return 0, err
		}
	}
	return bytes, nil
}

// Compactions returns the manager of the engine's compactions.
func (st *Store) Compactions() (*compaction.Manager, error) {
	m := st.opts.Engine.Compactions()
	if m == nil {
		return nil, operations.Unsupported("an in-memory node has no SSTables")
	}
	return m, nil
}

// UnlessDropped passes on an error unless it says that the table was dropped meanwhile.
func UnlessDropped(err error) error {
	if errors.Is(err, compaction.ErrUnknownStore) || errors.Is(err, storage.ErrUnknownTable) {
		return nil
	}
	return err
}

// UnlessGone returns err, which is the result of an operation on the table t. It returns nil instead if the table was dropped or truncated
// during the operation.
func (st *Store) UnlessGone(t *schema.Table, err error) error {
	if _, unknown := st.opts.Engine.Dir(t.ID); unknown != nil || errors.Is(err, compaction.ErrGone) {
		return nil //nolint:nilerr // a table that is gone needs no work
	}
	return UnlessDropped(err)
}

// OrUnknown returns err, unless the table was dropped while the statement ran. In that case it returns the error that a new statement
// would get, which says that the table or its keyspace does not exist.
func (st *Store) OrUnknown(t *schema.Table, err error) error {
	switch {
	case err == nil || !system.Stored(t) || st.opts.Engine.Serves(t):
		return err
	case st.opts.Meta.State().Schema.Keyspaces.At(t.Keyspace) == nil:
		return cql.Invalidf("keyspace %s does not exist", t.Keyspace)
	}
	return cql.Invalidf("table %s does not exist", t.Name)
}

// SnapshotOptions returns the options for a snapshot taken now.
func (st *Store) SnapshotOptions(ttl time.Duration) snapshot.Options {
	o := snapshot.Options{Now: st.opts.Clock.Latest(), CQL: func(t *schema.Table) string {
		return schema.SnapshotCQL(st.opts.Cluster.Schema().Keyspaces.At(t.Keyspace), t)
	}}
	o.Ranges = func(t *schema.Table) string { return st.opts.Cluster.HashOwnRanges(t.Keyspace) }
	if ttl > 0 {
		o.Expires = o.Now.Add(ttl)
	}
	return o
}

// KeepSnapshot takes a snapshot of tables from which the node is about to remove rows. The tag is a unique time between the prefix and the
// suffix. The snapshot never expires if ttl is 0.
func (st *Store) KeepSnapshot(ctx context.Context, prefix, suffix string, ttl time.Duration, tables ...*schema.Table) (tag string, err error) {
	tag = fmt.Sprintf("%s%d%s", prefix, st.opts.Engine.Snapshots().Stamp(time.Now()), suffix)
	return tag, st.opts.Engine.Snapshots().Take(ctx, tag, st.SnapshotOptions(ttl), IDs(tables)...)
}

// ParseKey parses a partition key. Colons separate the parts of a composite key. Source: CompositeType.fromString.
func ParseKey(t *schema.Table, text string) ([]byte, error) {
	if len(t.PartitionKey) == 1 {
		key, err := t.PartitionKey[0].Type.FromString(text)
		if err != nil {
			return nil, operations.Refused("%v", err)
		}
		return key, nil
	}
	parts := request.SplitKeyText(text)
	if len(parts) != len(t.PartitionKey) {
		return nil, operations.Refused("the partition key of %s.%s has %d columns, with colons between them", t.Keyspace, t.Name, len(t.PartitionKey))
	}
	var key []byte
	for i, c := range t.PartitionKey {
		v, err := c.Type.FromString(parts[i])
		if err != nil {
			return nil, operations.Refused("%v", err)
		}
		key = append(append(binary.BigEndian.AppendUint16(key, uint16(len(v))), v...), 0)
	}
	return key, nil
}

// EventsID is the id of the table in which a node records truncations and drops.
var EventsID = schema.TableID("system", "local")

// NodeCarrier returns the table whose snapshots carry the node's metadata log.
func NodeCarrier(s *schema.Snapshot) *schema.Table { return s.Table("system", "peers") }

// SchemaCarrier returns the table whose snapshots carry the schema.
func SchemaCarrier(s *schema.Snapshot) *schema.Table { return s.Table("system_schema", "keyspaces") }

// PaxosID is the id of the table that holds the state of conditional writes.
var PaxosID = schema.TableID("system", "paxos")
