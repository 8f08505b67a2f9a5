// Package memtable holds the recent writes of one table in memory: partitions in token order, each with its rows in clustering order. The
// garbage collector does not scan this memory. The main types are Table and Iterator.
//
// A table is split into shards by token, and each shard has a lock. A write copies the encoded rows of its mutation. If a row already
// exists, the new version is linked to the older versions, and versions of similar size are merged. Versions are immutable, so a reader
// needs the lock only to note the addresses of a page of rows. Source: org.apache.cassandra.db.memtable.
package memtable

import (
	"math/bits"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// shardsPerCPU is the number of shards per processor, enough that writers rarely wait for each other.
const shardsPerCPU = 8

// Table is the memtable of one table. Methods are safe for concurrent use.
type Table struct {
	layout atomic.Pointer[row.Layout]
	shards []shard
	shift  uint // right shift that turns a token prefix into a shard number
}

// These constants limit the number of shards of a small memtable. A shard takes a few KiB as soon as it has a row. Without a limit, the
// memory of many small tables would grow with the number of processors. So a memtable gets more than fewShards shards only if each is
// expected to hold at least bytesPerShard bytes.
const fewShards, bytesPerShard = 16, 256 << 10

// New returns an empty memtable that is expected to stay small.
func New(t *schema.Table) *Table { return NewFor(t, 0) }

// NewFor returns an empty memtable that is expected to grow to the given number of bytes.
func NewFor(t *schema.Table, bytes int64) *Table {
	n := bits.Len(uint(min(int64(shardsPerCPU*runtime.GOMAXPROCS(0)), max(fewShards, bytes/bytesPerShard)) - 1))
	m := &Table{shards: make([]shard, 1<<n), shift: uint(64 - n)}
	empty := newAges(time.Now())
	for i := range m.shards {
		m.shards[i].stats, m.shards[i].ages = row.NoStats, empty
	}
	m.SetSchema(t)
	return m
}

// SetSchema sets a new definition of the table. The key columns must be the same.
func (m *Table) SetSchema(t *schema.Table) { m.layout.Store(row.NewLayout(t)) }

// Layout returns the layout of the table's current definition.
func (m *Table) Layout() *row.Layout { return m.layout.Load() }

func (m *Table) shard(tok token.Token) *shard { return &m.shards[tok.Prefix>>m.shift] }

// Apply copies a mutation into the table. Readers see all of it or nothing. The mutation must come from a Builder or
// from DecodeMutations, which has validated it.
func (m *Table) Apply(mut *request.Mutation) error {
	s := m.shard(mut.Token)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.apply(m.layout.Load(), mut)
}

// Bytes returns the memory used by the table.
func (m *Table) Bytes() int64 { return m.sum((*shard).bytes) }

// Partitions returns the number of partitions.
func (m *Table) Partitions() int {
	return int(m.sum(func(s *shard) int64 { return int64(s.index.Len()) }))
}

// Stats returns the statistics of everything written, including data that was replaced.
func (m *Table) Stats() row.Stats {
	out := row.NoStats
	for i := range m.shards {
		s := &m.shards[i]
		s.mu.RLock()
		out.Add(&s.stats)
		s.mu.RUnlock()
	}
	return out
}

// MinTimestamp returns the lowest timestamp written, or MaxInt64.
func (m *Table) MinTimestamp() int64 { return m.Stats().MinTimestamp }

// Operations returns the number of changes written: rows, static rows, partition deletions and range deletions. Source:
// org.apache.cassandra.db.partitions.BTreePartitionUpdate.operationCount.
func (m *Table) Operations() int64 { return m.sum(func(s *shard) int64 { return s.operations }) }

// Raw merges all versions of a row and stores the result in *out. The parameter "static" selects the static row. Raw reports whether the
// row has any versions. The merged row includes the data that partition and range deletions hide. It also includes deleted counter cells,
// because the replica that leads an increment continues from the counter's last value. The merged row shares the memtable's memory.
func (m *Table) Raw(tok token.Token, key []byte, static bool, clustering [][]byte, out *row.Row) bool {
	l := m.layout.Load()
	s := m.shard(tok)
	s.mu.RLock()
	ref, v := s.row(l, tok, key, static, clustering)
	s.mu.RUnlock()
	if ref == 0 {
		return false
	}
	var f folder
	*out = *f.fold(l, &v, chain{newest: ref, static: static}, nil)
	return true
}

// Visit calls f with one row as a reader would see it, or with nil if the row does not exist. The parameter "static" selects the static
// row. Writers of the partition wait until f returns. f must neither use the memtable nor keep the row.
func (m *Table) Visit(tok token.Token, key []byte, static bool, clustering [][]byte, f func(*row.Row)) {
	l := m.layout.Load()
	s := m.shard(tok)
	it := Iterator{table: m, layout: l, shard: s}
	s.mu.RLock()
	defer s.mu.RUnlock()
	ref, v := s.row(l, tok, key, static, clustering)
	if ref == 0 {
		f(nil)
		return
	}
	r := it.rows.fold(l, &v, chain{newest: ref, static: static}, nil)
	it.hide(r, v.cover(r, static))
	f(r)
}

// sum calls the given function for each shard, under that shard's lock, and returns the sum of the results.
func (m *Table) sum(figure func(*shard) int64) (n int64) {
	for i := range m.shards {
		s := &m.shards[i]
		s.mu.RLock()
		n += figure(s)
		s.mu.RUnlock()
	}
	return n
}
