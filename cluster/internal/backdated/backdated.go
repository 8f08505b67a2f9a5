// Package backdated remembers when writes with old timestamps have arrived, until a repair has spread them.
//
// A replica that has lost tombstones removes each row that is older than the last repair and is on no other replica (see package refill).
// A client can write such a row at any time with USING TIMESTAMP, and so can a restore of the commit log. Only the time of its arrival
// tells that row from a deleted one. The same holds for a timestamp that is too large to be a time (row.Timeless), so the package treats
// it as below every limit.
package backdated

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"sync"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// TableName names the table of the keyspace system that stores the entries. Clients never see its stored rows, and every version of
// Helenus has it. An entry's partition key holds the id of the written table and a shard number. Its clustering is a hash of the written
// row's key and timestamp, and its own timestamp is the time of the arrival.
const TableName = "transferred_ranges"

// entriesPerWrite keeps the entries of a large mutation within the size limit of a commit log record.
const entriesPerWrite = 256

// Log holds the arrival times of a node's backdated writes. All fields must be set. It is safe for concurrent use.
type Log struct {
	Engine *storage.Engine
	// Table is the table named TableName.
	Table       *schema.Table
	Partitioner token.Partitioner
	Now         func() time.Time
}

// partitionOf returns the key of the entries for a partition of a table. The 64 shards keep concurrent writers apart.
func partitionOf(table schema.UUID, at token.Token) []byte {
	return request.JoinKey([][]byte{[]byte(table.String()), {'0' + byte(at.Prefix&63)}})
}

// entryOf returns the clustering of an entry. The parameter "clustering" is empty for a static row.
func entryOf(key []byte, clustering [][]byte, timestamp int64) [][]byte {
	b := binary.BigEndian.AppendUint64(make([]byte, 0, 128), uint64(timestamp))
	sum := sha256.Sum256(row.AppendValues(row.AppendValues(b, [][]byte{key}), clustering))
	return [][]byte{sum[:16]}
}

// timestampsOf returns the distinct timestamps of a row's marker and values that are below a limit or are no times, in ascending order.
func timestampsOf(r *row.Row, below int64) (out []int64) {
	if at := r.Liveness.Timestamp; at != row.NoTimestamp {
		out = append(out, at)
	}
	for i := range r.Cells {
		if c := &r.Cells[i]; !c.IsTombstone() {
			out = append(out, c.Timestamp)
		}
	}
	out = slices.DeleteFunc(out, func(at int64) bool { return below <= at && at < row.Timeless })
	slices.Sort(out)
	return slices.Compact(out)
}

// Add records that the data of a mutation with timestamps below a limit arrive now. Call it before the mutation is applied, so that the
// entries become durable first.
func (l *Log) Add(m *request.Mutation, below int64) error {
	var entries [][][]byte
	var r row.Row
	err := m.EachRow(&r, func(encoded []byte) {
		if encoded == nil {
			r.Clustering = r.Clustering[:0]
		}
		for _, at := range timestampsOf(&r, below) {
			entries = append(entries, entryOf(m.Key, r.Clustering, at))
		}
	})
	if err != nil {
		return err
	}
	key, arrival := partitionOf(m.Table.ID, m.Token), row.Liveness{Timestamp: l.Now().UnixMicro(), Expiry: row.NoLocal}
	for some := range slices.Chunk(entries, entriesPerWrite) {
		if err := l.write(key, func(b *request.Builder) {
			for _, entry := range some {
				b.Row(entry)
				b.Liveness(arrival)
			}
		}); err != nil {
			return err
		}
	}
	return nil
}

// builders saves allocations, because every write of a client that counts in milliseconds or nanoseconds needs an entry.
var builders = sync.Pool{New: func() any { return new(request.Builder) }}

func (l *Log) write(key []byte, build func(*request.Builder)) error {
	b := builders.Get().(*request.Builder)
	defer builders.Put(b)
	b.Reset(l.Table, key, l.Partitioner.Token(key))
	build(b)
	_, err := l.Engine.ApplyDecided([]request.Mutation{b.Borrow()})
	return err
}

// Since returns those timestamps of a row that are below a time in microseconds, although their data have arrived since that time. The
// clustering of a static row must be empty.
func (l *Log) Since(ctx context.Context, micros int64, table schema.UUID, key []byte, r *row.Row) (out []int64, err error) {
	keys := [][]byte{partitionOf(table, l.Partitioner.Token(key))}
	for _, at := range timestampsOf(r, micros) {
		entry := row.Bound{Values: entryOf(key, r.Clustering, at), Inclusive: true}
		if err := l.eachFirst(ctx, &request.Read{Keys: keys, Slices: []row.Slice{{Start: entry, End: entry}}}, func(_ []byte, arrival int64) {
			if arrival >= micros {
				out = append(out, at)
			}
		}); err != nil {
			return nil, err
		}
	}
	return out, nil
}

// eachFirst calls f for the first entry in each partition that a read finds.
func (l *Log) eachFirst(ctx context.Context, rd *request.Read, f func(key []byte, arrival int64)) error {
	rd.Table, rd.ForRepair = l.Table, true
	it, err := l.Engine.Read(ctx, rd)
	if err != nil {
		return err
	}
	defer it.Close()
	for it.NextPartition() {
		if r := it.NextRow(); r != nil {
			f(it.Key(), r.Liveness.Timestamp)
		}
	}
	return it.Err()
}

// Sweep removes the entries that have arrived before the time which "spread" returns for their table, in microseconds.
//
// Freeing their space rewrites all entries, so Sweep waits until half of some table's entries can go. The entries are ordered by a hash,
// so the first ones of the partitions are a fair sample.
func (l *Log) Sweep(ctx context.Context, spread func(table schema.UUID) int64) error {
	type sample struct {
		keys     [][]byte
		before   int64
		needless int
	}
	samples, open := map[schema.UUID]*sample{}, request.KeyBound{Open: true}
	if err := l.eachFirst(ctx, &request.Read{Range: request.KeyRange{Start: open, End: open}}, func(key []byte, arrival int64) {
		var table schema.UUID
		if table.Parse(string(request.KeyComponent(l.Table, key, 0))) != nil {
			return
		}
		if samples[table] == nil {
			samples[table] = &sample{before: spread(table)}
		}
		s := samples[table]
		if s.keys = append(s.keys, slices.Clone(key)); arrival < s.before {
			s.needless++
		}
	}); err != nil {
		return err
	}
	deleted := false
	for _, s := range samples {
		if 2*s.needless < len(s.keys) {
			continue
		}
		deleted = true
		for _, key := range s.keys {
			if err := l.write(key, func(b *request.Builder) { b.DeletePartition(row.Deletion{Timestamp: s.before - 1, Local: row.LongAgo}) }); err != nil {
				return err
			}
		}
	}
	if !deleted {
		return nil
	}
	if err := l.Engine.Flush(ctx, l.Table.ID); err != nil {
		return err
	}
	return l.Engine.Compactions().Major(ctx, l.Table.ID, false)
}
