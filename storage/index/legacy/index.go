// Package legacy implements classic secondary indexes, which Cassandra calls legacy_local_table.
// An Index maps each indexed value to the rows that had it.
//
// An index entry is only a hint where to look. An entry is added for every written value, after the value itself is stored. A read checks
// that each row it finds still has the value. So overwritten, deleted and expired values do not appear, in whatever order they were
// written. An entry is then removed if its value is gone for good. Source: org.apache.cassandra.index.internal.
package legacy

import (
	"bytes"
	"encoding/binary"
	"hash/maphash"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/internal/slab"
)

// Values are spread over 2^shardBits shards.
const shardBits = 4

// hashBits is the number of bits in an entry's sort prefix that come from the hash of the indexed value. The remaining bits come from the
// token.
const hashBits = 24

// Index is one secondary index. Methods are safe for concurrent use.
type Index struct {
	// Definition is the index as it was created. Its types may be outdated (see Current).
	Definition *schema.Index
	current    atomic.Pointer[schema.Index]
	table      *schema.Table
	// byTerm is the result of KeysByTerm.
	byTerm  bool
	built   atomic.Bool
	entries Entries
}

// Entries stores the entries of an index. Methods are safe for concurrent use and copy their arguments.
type Entries interface {
	// Add adds an entry unless it exists. Remove removes one.
	Add(value []byte, e index.Entry)
	Remove(value []byte, e index.Entry)
	// Page appends the entries for an indexed value to dst, in order, up to the given limit. It starts after the entry "from", or at that
	// entry if "inclusive" is true. If it appends fewer entries than the limit, there are no more.
	Page(dst []index.Entry, value []byte, from index.Entry, inclusive bool, limit int) ([]index.Entry, error)
	// Bytes returns the memory used by the entries.
	Bytes() int64
}

// tree implements Entries in memory.
type tree struct {
	table  atomic.Pointer[schema.Table]
	seed   maphash.Seed
	shards [1 << shardBits]shard
}

// A shard holds the entries of some indexed values, sorted by prefix, value, token, key and clustering. The bytes of an entry never
// change.
type shard struct {
	mu sync.RWMutex // guards memory
	memory
}

// This type holds the entries of a shard. Removing an entry does not free its bytes, and only increments the counter "dead". The method
// shard.collect later replaces the whole struct with a compacted copy.
type memory struct {
	arena slab.Arena
	pool  slab.Pool
	tree  slab.Tree
	dead  int
}

// collectMin is the minimum number of removed entries that makes a shard compact its memory.
const collectMin = 1024

// New returns an empty index in memory. It is not marked as built.
func New(t *schema.Table, def *schema.Index) *Index {
	entries := &tree{seed: maphash.MakeSeed()}
	entries.table.Store(t)
	return Over(t, def, entries)
}

// Over returns an index that keeps its entries in the given Entries. The index is not marked as built.
func Over(t *schema.Table, def *schema.Index, entries Entries) *Index {
	x := &Index{Definition: def, table: t, byTerm: KeysByTerm(def), entries: entries}
	x.current.Store(def)
	return x
}

// Redefine makes the index use the types of its altered table. With an outdated user type, values that differ only in a new field would
// count as equal. No write may be in progress. The caller redefines entries that are not kept in memory.
func (x *Index) Redefine(t *schema.Table) {
	x.current.Store(t.Index(x.Definition.Name))
	if entries, ok := x.entries.(*tree); ok {
		entries.table.Store(t)
	}
}

// Current returns the definition of the index with the types that its table has now.
func (x *Index) Current() *schema.Index { return x.current.Load() }

// Entries returns where the index keeps its entries.
func (x *Index) Entries() Entries { return x.entries }

// Built reports whether the index includes the data written before it was created.
func (x *Index) Built() bool { return x.built.Load() }

// SetBuilt marks the index as complete.
func (x *Index) SetBuilt() { x.built.Store(true) }

// Bytes returns the memory used by the index.
func (x *Index) Bytes() int64 { return x.entries.Bytes() }

// Add adds an entry unless it exists. It copies its arguments.
func (x *Index) Add(value []byte, e index.Entry) { x.entries.Add(x.key(value), e) }

// Remove removes an entry. The caller must ensure that the row no longer has the value, and that no write sets that value again before
// Remove returns.
func (x *Index) Remove(value []byte, e index.Entry) { x.entries.Remove(x.key(value), e) }

// Page appends the entries for an indexed value to dst, in order, up to the given limit. It starts after the entry "from", or at that
// entry if "inclusive" is true. If it appends fewer entries than the limit, there are no more.
func (x *Index) Page(dst []index.Entry, value []byte, from index.Entry, inclusive bool, limit int) ([]index.Entry, error) {
	return x.entries.Page(dst, x.key(value), from, inclusive, limit)
}

// Bytes implements Entries.
func (x *tree) Bytes() int64 {
	var n int64
	for i := range x.shards {
		s := &x.shards[i]
		s.mu.RLock()
		n += s.arena.Bytes() + s.pool.Bytes()
		s.mu.RUnlock()
	}
	return n
}

// entryHeader is the size of an entry's header in the arena. The header holds four lengths of 4 bytes each, and then the token's prefix in
// 8 bytes. The four lengths belong to the fields that follow the header: the value, the partition key, the rest of the token, and the
// clustering.
const entryHeader = 24

// entrySize returns the size of the entry at the start of b.
func entrySize(b []byte) int {
	n := entryHeader
	for i := range 4 {
		n += int(binary.LittleEndian.Uint32(b[4*i:]))
	}
	return n
}

func readEntry(b []byte) (value []byte, e index.Entry) {
	v, k := binary.LittleEndian.Uint32(b), binary.LittleEndian.Uint32(b[4:])
	r, c := binary.LittleEndian.Uint32(b[8:]), binary.LittleEndian.Uint32(b[12:])
	e.Token.Prefix = binary.LittleEndian.Uint64(b[16:])
	b = b[entryHeader:]
	value, b = b[:v:v], b[v:]
	e.Key, b = b[:k:k], b[k:]
	if r > 0 {
		e.Token.Rest = string(b[:r])
	}
	e.Clustering = b[r : r+c : r+c]
	return value, e
}

// This method returns the shard for an indexed value. It also returns the sort prefix of an entry with that value and the given token.
func (x *tree) place(value []byte, tok token.Token) (*shard, uint64) {
	h := maphash.Bytes(x.seed, value)
	return &x.shards[h>>(64-shardBits)], h<<shardBits&^(1<<(64-hashBits)-1) | tok.Prefix>>hashBits
}

// Add implements Entries.
func (x *tree) Add(value []byte, e index.Entry) {
	s, prefix := x.place(value, e.Token)
	s.mu.Lock()
	defer s.mu.Unlock()
	at, found := s.pool.Insert(&s.tree, prefix, func(ref uint32) int { return x.compare(s, ref, value, e) })
	if found {
		if at.Mark != 0 {
			at.Mark = 0
			s.dead--
		}
		return
	}
	rest := e.Token.Rest
	ref, b := s.arena.Alloc(entryHeader + len(value) + len(e.Key) + len(rest) + len(e.Clustering))
	at.Ref = uint32(ref)
	for i, n := range [4]int{len(value), len(e.Key), len(rest), len(e.Clustering)} {
		binary.LittleEndian.PutUint32(b[4*i:], uint32(n))
	}
	binary.LittleEndian.PutUint64(b[16:], e.Token.Prefix)
	b = b[entryHeader:]
	b = b[copy(b, value):]
	b = b[copy(b, e.Key):]
	b = b[copy(b, rest):]
	copy(b, e.Clustering)
}

// Remove implements Entries.
func (x *tree) Remove(value []byte, e index.Entry) {
	s, prefix := x.place(value, e.Token)
	s.mu.Lock()
	defer s.mu.Unlock()
	pos, found := s.pool.Seek(&s.tree, prefix, func(ref uint32) int { return x.compare(s, ref, value, e) })
	if !found || s.pool.Entry(pos).Mark != 0 {
		return
	}
	s.pool.Entry(pos).Mark = 1
	if s.dead++; s.dead > collectMin && s.dead > s.tree.Len()/2 {
		s.collect()
	}
}

// collect copies the remaining entries to new memory. Concurrent readers keep using the old memory.
func (s *shard) collect() {
	old := s.memory
	s.memory = memory{}
	for pos := old.pool.First(&old.tree); pos.Valid(); pos = old.pool.Next(pos) {
		from := old.pool.Entry(pos)
		if from.Mark != 0 {
			continue
		}
		b := old.arena.At(slab.Ref(from.Ref))
		b = b[:entrySize(b)]
		ref, to := s.arena.Alloc(len(b))
		copy(to, b)
		// Entries are copied in order and are distinct, so each goes after all existing ones.
		e, _ := s.pool.Insert(&s.tree, from.Prefix, func(uint32) int { return -1 })
		e.Ref = uint32(ref)
	}
}

// compare orders the stored entry at the address ref against the given value and entry. Both must have the same sort prefix.
func (x *tree) compare(s *shard, ref uint32, value []byte, e index.Entry) int {
	v, f := readEntry(s.arena.At(slab.Ref(ref)))
	if c := bytes.Compare(v, value); c != 0 {
		return c
	}
	return index.Compare(x.table.Load(), f, e)
}

// Page implements Entries.
func (x *tree) Page(dst []index.Entry, value []byte, from index.Entry, inclusive bool, limit int) ([]index.Entry, error) {
	s, prefix := x.place(value, from.Token)
	_, end := x.place(value, token.Token{Prefix: 1<<64 - 1})
	s.mu.RLock()
	defer s.mu.RUnlock()
	pos, found := s.pool.Seek(&s.tree, prefix, func(ref uint32) int { return x.compare(s, ref, value, from) })
	if found && !inclusive {
		pos = s.pool.Next(pos)
	}
	for ; pos.Valid() && limit > 0; pos = s.pool.Next(pos) {
		e := s.pool.Entry(pos)
		if e.Prefix > end {
			break
		}
		if e.Mark != 0 {
			continue
		}
		if v, entry := readEntry(s.arena.At(slab.Ref(e.Ref))); bytes.Equal(v, value) {
			dst = append(dst, entry)
			limit--
		}
	}
	return dst, nil
}
