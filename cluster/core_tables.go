package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/system"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
	"github.com/helenusdb/helenus/storage/snapshot"
	"github.com/helenusdb/helenus/storage/table"
)

// tablesOf returns the tables and materialized views of a keyspace.
func tablesOf(s *schema.Snapshot, keyspace string) (out []*schema.Table) {
	if k := s.Keyspaces.At(keyspace); k != nil {
		out = slices.Collect(k.Tables.Values())
	}
	return out
}

// ids returns the ids of tables.
func ids(tables []*schema.Table) []schema.UUID {
	return sliceutil.Map(tables, func(t *schema.Table) schema.UUID { return t.ID })
}

// withViews returns the ids of a table and its materialized views.
func (n *core) withViews(table schema.UUID) []schema.UUID {
	ids := []schema.UUID{table}
	if t := n.Schema().ByID.At(table); t != nil {
		ids = sliceutil.Append(ids, t.Views, func(v *schema.Table) schema.UUID { return v.ID })
	}
	return ids
}

// IndexTables implements admin.Compactor.
func (n *core) IndexTables(t *schema.Table) []*schema.Table { return n.engine.IndexTables(t.ID) }

// eachLive calls f for each live SSTable of a table. A dropped table has none.
func (n *core) eachLive(t *schema.Table, f func(*table.File)) error {
	live, err := n.engine.Live(t.ID)
	if err != nil {
		return unlessDropped(err) // such a table has no files
	}
	defer live.Release()
	for _, file := range live.Files {
		f(file)
	}
	return nil
}

// load returns the total size of all SSTables in bytes.
func (n *core) load() (bytes int64, err error) {
	for _, t := range n.engine.Tables() {
		if err := n.eachLive(t, func(f *table.File) { bytes += f.Size() }); err != nil {
			return 0, err
		}
	}
	return bytes, nil
}

// hasData reports whether a joining node must copy data from the other nodes. That is necessary if the cluster has roles or any user
// table. An empty table counts too, because clients can write to it at any moment.
func (n *core) hasData(s *schema.Snapshot) bool {
	e := n.opened.Load()
	for _, t := range s.ByID.All() {
		if !t.Virtual && !schema.IsSystem(t.Keyspace) || t.Keyspace == "system_auth" && e != nil && e.Holds(t.ID) {
			return true
		}
	}
	return false
}

// hasRows reports whether a user's table has rows on this node. While the storage engine is not open, each such table may have some.
func (n *core) hasRows(s *schema.Snapshot) bool {
	e := n.opened.Load()
	for _, t := range s.ByID.All() {
		if !t.Virtual && !schema.IsSystem(t.Keyspace) && (e == nil || e.Holds(t.ID)) {
			return true
		}
	}
	return false
}

// compactions returns the manager of the engine's compactions.
func (n *core) compactions() (*compaction.Manager, error) {
	m := n.engine.Compactions()
	if m == nil {
		return nil, admin.Unsupported("an in-memory node has no SSTables")
	}
	return m, nil
}

// unlessDropped passes on an error unless it says that the table was dropped meanwhile.
func unlessDropped(err error) error {
	if errors.Is(err, compaction.ErrUnknownStore) || errors.Is(err, storage.ErrUnknownTable) {
		return nil
	}
	return err
}

// unlessGone returns err, which is the result of an operation on the table t. It returns nil instead if the table was dropped or truncated
// during the operation.
func (n *core) unlessGone(t *schema.Table, err error) error {
	if _, unknown := n.engine.Dir(t.ID); unknown != nil || errors.Is(err, compaction.ErrGone) {
		return nil //nolint:nilerr // a table that is gone needs no work
	}
	return unlessDropped(err)
}

// orUnknown returns err, unless the table was dropped while the statement ran. In that case it returns the error that a new statement
// would get, which says that the table or its keyspace does not exist.
func (n *core) orUnknown(t *schema.Table, err error) error {
	switch {
	case err == nil || !system.Stored(t) || n.engine.Serves(t):
		return err
	case n.meta.State().Schema.Keyspaces.At(t.Keyspace) == nil:
		return cql.Invalidf("keyspace %s does not exist", t.Keyspace)
	}
	return cql.Invalidf("table %s does not exist", t.Name)
}

// snapshotOptions returns the options for a snapshot taken now.
func (n *core) snapshotOptions(ttl time.Duration) snapshot.Options {
	o := snapshot.Options{Now: n.clock.Latest(), CQL: func(t *schema.Table) string {
		return schema.SnapshotCQL(n.Schema().Keyspaces.At(t.Keyspace), t)
	}}
	if ttl > 0 {
		o.Expires = o.Now.Add(ttl)
	}
	return o
}

// keepSnapshot takes a snapshot of tables from which the node is about to remove rows. The tag is a unique time between the prefix and the
// suffix. The snapshot never expires if ttl is 0.
func (n *core) keepSnapshot(ctx context.Context, prefix, suffix string, ttl time.Duration, tables ...*schema.Table) (tag string, err error) {
	tag = fmt.Sprintf("%s%d%s", prefix, n.engine.Snapshots().Stamp(time.Now()), suffix)
	return tag, n.engine.Snapshots().Take(ctx, tag, n.snapshotOptions(ttl), ids(tables)...)
}

// rowOf builds the mutation for one row. It supports only the column types of the repair history. ttl is in seconds; 0
// means no expiry.
func (n *core) rowOf(t *schema.Table, key, clustering [][]byte, columns map[string]any, ttl int32) request.Mutation {
	joined := key[0]
	if len(key) > 1 {
		joined = request.JoinKey(key)
	}
	var b request.Builder
	b.Reset(t, joined, n.opts.Partitioner.Token(joined))
	b.Row(clustering)
	at, expiry := n.clock.Timestamp(), row.NoLocal
	if ttl > 0 {
		expiry = at/1e6 + int64(ttl)
	}
	b.Liveness(row.Liveness{Timestamp: at, TTL: ttl, Expiry: expiry})
	for name, value := range columns {
		cell := func(path, v []byte) {
			b.Cell(row.Cell{Column: t.ByName[name].ID, Path: path, Value: v, Timestamp: at, TTL: ttl, Local: expiry})
		}
		switch v := value.(type) {
		case string:
			cell(nil, []byte(v))
		case []byte:
			cell(nil, v)
		case int32:
			cell(nil, binary.BigEndian.AppendUint32(nil, uint32(v)))
		case time.Time:
			cell(nil, binary.BigEndian.AppendUint64(nil, uint64(v.UnixMilli())))
		case netip.Addr:
			cell(nil, v.AsSlice())
		case []string:
			for _, x := range v {
				cell([]byte(x), []byte{})
			}
		case [][]byte:
			for _, x := range v {
				cell(x, []byte{})
			}
		case []netip.Addr:
			for _, x := range v {
				cell(x.AsSlice(), []byte{})
			}
		case map[string]string:
			for k, x := range v {
				cell([]byte(k), []byte(x))
			}
		}
	}
	return b.Mutation()
}

// parseKey parses a partition key. Colons separate the parts of a composite key. Source: CompositeType.fromString.
func parseKey(t *schema.Table, text string) ([]byte, error) {
	if len(t.PartitionKey) == 1 {
		key, err := t.PartitionKey[0].Type.FromString(text)
		if err != nil {
			return nil, admin.Refused("%v", err)
		}
		return key, nil
	}
	parts := strings.Split(text, ":")
	if len(parts) != len(t.PartitionKey) {
		return nil, admin.Refused("the partition key of %s.%s has %d columns, with colons between them", t.Keyspace, t.Name, len(t.PartitionKey))
	}
	var key []byte
	for i, c := range t.PartitionKey {
		v, err := c.Type.FromString(parts[i])
		if err != nil {
			return nil, admin.Refused("%v", err)
		}
		key = append(append(binary.BigEndian.AppendUint16(key, uint16(len(v))), v...), 0)
	}
	return key, nil
}

func uuidText(id schema.UUID) string { return string(types.AppendUUIDText(nil, id[:])) }

// SchemaAfterChange implements admin.Changer. It waits until any schema change that is being applied has finished, and then returns the
// schema. Without the wait, the schema could still list a table that the engine has already dropped.
func (n *core) SchemaAfterChange() *schema.Snapshot {
	n.following.Lock()
	defer n.following.Unlock()
	return n.Schema()
}
