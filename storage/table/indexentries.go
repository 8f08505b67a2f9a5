package table

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"maps"
	"math"
	"path"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/types"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/index/legacy"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// indexEntries stores the entries of an index in a hidden table, with one partition per indexed value and one row per entry. The hidden
// table is flushed together with the base table, in one manifest edit. So a row and its index entries reach the disk together, and a
// replay of the commit log restores both or neither. The rows of the hidden table take their timestamps from the counter Set.tick. So if
// an entry is both added and removed, the later operation wins.
//
// Source: org.apache.cassandra.index.internal.CassandraIndex. The layout is our own, because Cassandra rebuilds its index tables when it
// imports a table.
type indexEntries struct {
	set      *Set
	base     *schema.Table
	def      *schema.Index
	store    *Store
	builders sync.Pool // pools *request.Builder
}

// These are the columns of the hidden table that stores an index. The partition key, columnValue, is the indexed value. The clustering
// begins with columnToken and columnTokenRest, the two parts of the base partition's token, followed by columnKey, the base partition's
// key. If the index points to single rows, the base row's clustering follows.
const (
	columnValue schema.ColumnID = iota + 1
	columnToken
	columnTokenRest
	columnKey
	columnClustering
	// entryColumns is the number of the hidden table's clustering columns that precede the base row's clustering.
	entryColumns = int(columnClustering - columnToken)
)

// The first byte of a hidden table's partition key says what follows: the value itself, or a hash if the value is too
// long for a key. Hash collisions do no harm, because a reader checks the row that an entry points to.
const (
	keyOfValue   = 1
	keyOfHash    = 2
	maxKeptValue = 16 << 10
)

// newIndexEntries returns an empty index of t. dir is the folder of the base table.
func (ts *Set) newIndexEntries(t *schema.Table, def *schema.Index, dir string) *indexEntries {
	x := &indexEntries{set: ts, base: t, def: def}
	x.builders.New = func() any { return new(request.Builder) }
	x.store = ts.newStoreAt(indexTable(t, def), path.Join(dir, "."+def.Name), true)
	return x
}

// indexTable returns the schema of an index's hidden table.
func indexTable(t *schema.Table, def *schema.Index) *schema.Table {
	out := &schema.Table{
		Keyspace: t.Keyspace, Name: t.Name + "." + def.Name, ID: indexID(t, def), ByName: map[string]*schema.Column{},
		ByID: map[schema.ColumnID]*schema.Column{}, Dropped: map[string]schema.DroppedColumn{}, Options: schema.DefaultOptions(),
	}
	out.Options.GCGraceSeconds, out.Options.Compression = 0, maps.Clone(t.Options.Compression)
	add := func(name string, kind schema.ColumnKind, typ *types.Type, desc bool) {
		c := &schema.Column{
			Keyspace: out.Keyspace, Table: out.Name, Name: name, ID: schema.ColumnID(len(out.ByID) + 1), Kind: kind, Type: typ, Desc: desc,
			DroppedAt: math.MinInt64,
		}
		if kind == schema.PartitionKey {
			out.PartitionKey = append(out.PartitionKey, c)
		} else {
			c.Position = len(out.Clustering)
			out.Clustering = append(out.Clustering, c)
		}
		out.ByName[name], out.ByID[c.ID] = c, c
	}
	add("value", schema.PartitionKey, types.TBlob, false)
	for _, n := range [...]string{"token", "token_rest", "key"} {
		add(n, schema.Clustering, types.TBlob, false)
	}
	if !ofPartition(def) {
		for _, c := range t.Clustering {
			add("c_"+c.Name, schema.Clustering, c.Type, c.Desc)
		}
	}
	out.NextColumn = schema.ColumnID(len(out.ByID) + 1)
	return out
}

func ofPartition(def *schema.Index) bool {
	return def.Column.Kind == schema.PartitionKey || def.Column.Kind == schema.Static
}

// indexID returns the id of an index's hidden table. It depends on the name, column and target of the index, so an
// index that is recreated on something else gets another id. It also depends on the form of the keys, so that a node builds an index anew
// whose files have the other form.
func indexID(t *schema.Table, def *schema.Index) schema.UUID {
	b := append([]byte("index"), t.ID[:]...)
	b = binary.LittleEndian.AppendUint32(b, uint32(def.Column.ID))
	b = append(b, byte(def.Target), byte(def.Column.Kind))
	if legacy.KeysByTerm(def) {
		b = append(b, 0) // no name begins with this byte
	}
	sum := sha256.Sum256(append(b, def.Name...))
	return schema.UUID(sum[:16])
}

// partitionKey returns the key of the partition for a value.
func (x *indexEntries) partitionKey(value []byte) []byte {
	if len(value) <= maxKeptValue {
		return append([]byte{keyOfValue}, value...)
	}
	sum := sha256.Sum256(value)
	return append([]byte{keyOfHash}, sum[:]...)
}

// clustering returns the clustering of an entry's row.
func (x *indexEntries) clustering(e *index.Entry) [][]byte {
	out := make([][]byte, entryColumns, entryColumns+len(x.base.Clustering))
	out[0], out[1], out[2] = binary.BigEndian.AppendUint64(nil, e.Token.Prefix), []byte(e.Token.Rest), append([]byte{}, e.Key...)
	if !ofPartition(x.def) && len(e.Clustering) > 0 {
		r := row.Reader{B: e.Clustering}
		out = append(out, r.Values(nil, len(x.base.Clustering))...)
	}
	return out
}

// This method decodes the index entry from the clustering of a row of the hidden table. It copies the bytes.
func (x *indexEntries) entry(clustering [][]byte) index.Entry {
	e := index.Entry{
		Token: token.Token{Prefix: binary.BigEndian.Uint64(clustering[0]), Rest: string(clustering[1])},
		Key:   append([]byte{}, clustering[2]...),
	}
	if !ofPartition(x.def) {
		e.Clustering = row.AppendValues(nil, clustering[entryColumns:])
	}
	return e
}

// write writes one row to the hidden table's memtable. The caller must hold Set.gate.
func (x *indexEntries) write(value []byte, e *index.Entry, put func(*request.Builder, int64)) {
	key := x.partitionKey(value)
	b := x.builders.Get().(*request.Builder)
	defer x.builders.Put(b)
	b.Reset(x.store.Schema(), key, x.set.opts.Partitioner.Token(key))
	b.Row(x.clustering(e))
	put(b, x.set.tick.Add(1))
	m := b.Mutation()
	mem := x.store.Current().Mem
	first := mem.Clean()
	// An index build or a read can write entries without any write to the base table. So mark the base table's store as busy here, or the
	// maintenance loop would not see these entries.
	if mem.wrote(1); first {
		if base := x.set.Get(x.base.ID); base != nil {
			base.NoteBusy()
		}
	}
	x.set.bg.Report(mem.Apply(&m), "write of an index")
}

// Add implements legacy.Entries. The caller must hold Set.gate.
func (x *indexEntries) Add(value []byte, e index.Entry) {
	x.write(value, &e, func(b *request.Builder, tick int64) { b.Liveness(row.Liveness{Timestamp: tick, Expiry: row.NoLocal}) })
}

// Remove implements legacy.Entries. The caller must hold Set.gate.
func (x *indexEntries) Remove(value []byte, e index.Entry) {
	x.write(value, &e, func(b *request.Builder, tick int64) {
		b.DeleteRow(row.Deletion{Timestamp: tick, Local: time.Now().Unix()})
	})
}

// Bytes implements legacy.Entries.
func (x *indexEntries) Bytes() int64 { return x.store.Current().MemtableBytes() }

// Page implements legacy.Entries.
func (x *indexEntries) Page(dst []index.Entry, value []byte, from index.Entry, inclusive bool, limit int) ([]index.Entry, error) {
	t := x.store.Schema()
	start := row.Bound{Values: x.clustering(&from), Inclusive: inclusive}
	r := request.Read{
		Table: t, Keys: [][]byte{x.partitionKey(value)},
		Slices: []row.Slice{{Start: start, End: row.Bound{Inclusive: true}}},
	}
	it := x.set.opts.Read(context.Background(), &r, x.store)
	defer it.Close()
	for limit > 0 && it.NextPartition() {
		for u := it.NextRow(); u != nil && limit > 0; u = it.NextRow() {
			if u.Liveness.Timestamp == row.NoTimestamp {
				continue // the entry was removed
			}
			dst = append(dst, x.entry(u.Clustering))
			limit--
		}
	}
	return dst, it.Err()
}
