package sai

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/index"
	"github.com/helenusdb/helenus/storage/internal/slab"
)

// shardBits is the number of token bits that choose the shard of a memtable's index. With shards, writers rarely contend for a lock, and a
// search has to sort only one shard at a time.
const shardBits = 3

// dictionary is an index of a memtable in which terms can be looked up.
type dictionary interface {
	memory
	count(spans []span) int
	prints(spans []span, into *sieve)
	cursor(s *Search, spans []span) cursor
}

// termMemory is the term index of a memtable.
type termMemory struct {
	termKind
	shards [1 << shardBits]termShard
}

// termShard is one shard of a memtable's term index. It is a tree of entries, sorted by term and then by primary key. An entry consists of
// the token's prefix, the address of the row's primary key, the length of the term, and the term. Entries and primary keys never change
// once they are written.
type termShard struct {
	mu    sync.RWMutex // guards the rest
	arena slab.Arena
	pool  slab.Pool
	tree  slab.Tree
}

const entryHead = 13

func entryPosition(b []byte) slab.Ref { return slab.Ref(binary.LittleEndian.Uint32(b[8:])) }

func (k termKind) newMemory() memory { return &termMemory{termKind: k} }

func shardOf(e index.Entry) int { return int(e.Token.Prefix >> (64 - shardBits)) }

// compare returns a function that compares an entry of the shard with the given term and the primary key "at". A nil primary key sorts
// before all entries of that term.
func (m *termMemory) compare(s *termShard, term []byte, at *index.Entry) slab.Compare {
	return func(ref uint32) int {
		b := s.arena.At(slab.Ref(ref))
		c := bytes.Compare(b[entryHead:][:b[entryHead-1]], term)
		switch {
		case c != 0:
			return c
		case at == nil:
			return 1
		}
		if c = cmp.Compare(binary.LittleEndian.Uint64(b), at.Token.Prefix); c != 0 {
			return c
		}
		return index.Compare(m.table, stored(s.arena.At(entryPosition(b))).Entry, *at)
	}
}

func (m *termMemory) add(r *written) {
	s := &m.shards[shardOf(r.Entry)]
	s.mu.Lock()
	defer s.mu.Unlock()
	var at slab.Ref
	m.each(r, func(term []byte) {
		e, found := s.pool.Insert(&s.tree, prefixOf(term), m.compare(s, term, &r.Entry))
		if found {
			return
		}
		if at == 0 {
			at = r.store(&s.arena)
		}
		ref, b := s.arena.Alloc(entryHead + len(term))
		b = binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint64(b[:0], r.Token.Prefix), uint32(at))
		_ = append(append(b, byte(len(term))), term...)
		e.Ref = uint32(ref)
	})
}

func (m *termMemory) size() (entries int, bytes int64) {
	for i := range m.shards {
		s := &m.shards[i]
		s.mu.RLock()
		entries, bytes = entries+s.tree.Len(), bytes+s.arena.Bytes()+s.pool.Bytes()
		s.mu.RUnlock()
	}
	return entries, bytes
}

// walk calls yield for each entry of the shard s whose term is in the range "in", until yield returns false. Among the entries of the
// range's first term, the walk starts at the primary key "from".
func (m *termMemory) walk(s *termShard, in span, from *index.Entry, yield func(ref slab.Ref) bool) {
	if in.endsBefore(in.low) {
		return
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	pos, _ := s.pool.Seek(&s.tree, prefixOf(in.low), m.compare(s, in.low, from))
	var end slab.Pos
	if in.high != nil {
		// A rare term is missing from most shards, which saves the search for its end.
		if !pos.Valid() || s.pool.Entry(pos).Prefix > prefixOf(in.high) {
			return
		}
		end, _ = s.pool.Seek(&s.tree, prefixOf(in.high), m.compare(s, in.high, nil))
	}
	for pos.Valid() && pos != end && yield(slab.Ref(s.pool.Entry(pos).Ref)) {
		pos = s.pool.Next(pos)
	}
}

// countedEntries is the maximum number of entries that termMemory.count visits in one shard.
const countedEntries = 1024

// count estimates how many entries have a term in the given ranges. If a shard has too many to count, it assumes that an eighth of the
// shard's entries match.
func (m *termMemory) count(spans []span) (sum int) {
	for i := range m.shards {
		s, n := &m.shards[i], 0
		for _, in := range spans {
			m.walk(s, in, nil, func(slab.Ref) bool {
				if n++; n == countedEntries {
					n = max(n, s.tree.Len()/8)
				}
				return n < countedEntries
			})
		}
		sum += n
	}
	return sum
}

func (m *termMemory) prints(spans []span, into *sieve) {
	for i := range m.shards {
		s := &m.shards[i]
		for _, in := range spans {
			m.walk(s, in, nil, func(ref slab.Ref) bool {
				into.add(storedPrint(s.arena.At(entryPosition(s.arena.At(ref)))))
				return true
			})
		}
	}
}

func (m *termMemory) cursor(s *Search, spans []span) cursor {
	return &memoryCursor{termMemory: m, search: s, spans: spans, shard: shardOf(s.start), from: s.start}
}

// memoryCursor yields the rows that one index lookup finds in the index of a memtable.
type memoryCursor struct {
	*termMemory
	search *Search
	spans  []span
	shard  int
	// This is the primary key at which the search of the current shard continues.
	from index.Entry
	// These are the entries to return next.
	found []foundEntry
	// This is the memory that stores the primary keys of the entries in c.found.
	chunks slab.Chunks
}

type foundEntry struct {
	// prefix is the prefix of the entry's token.
	prefix uint64
	at     slab.Ref
}

func (c *memoryCursor) next() (p position, ok bool) {
	for {
		if p, ok = c.search.takeFound(&c.found, c.chunks); ok || c.shard > c.search.lastShard() {
			return p, ok
		}
		c.gather()
	}
}

// takeFound removes entries from the start of a list, up to the first one that is a candidate.
func (s *Search) takeFound(list *[]foundEntry, chunks slab.Chunks) (p position, ok bool) {
	for len(*list) > 0 && !ok {
		p, *list = stored(chunks.At((*list)[0].at)), (*list)[1:]
		ok = s.sieves.pass(p.print) && index.Compare(s.read.Table, p.Entry, s.start) >= 0
	}
	return p, ok
}

// gather loads the cursor's next entries into c.found. The entries of a single term are already in order, so they are loaded one page at a
// time.
func (c *memoryCursor) gather() {
	s, start := &c.shards[c.shard], c.search.start.Token.Prefix
	point := len(c.spans) == 1 && c.spans[0].isPoint()
	var from *index.Entry
	if point {
		from = &c.from
	}
	more := false
	for _, in := range c.spans {
		c.walk(s, in, from, func(ref slab.Ref) bool {
			b := s.arena.At(ref)
			if more = point && len(c.found) == pageSize; more {
				c.from = stored(s.arena.At(entryPosition(b))).Entry
			} else if prefix := binary.LittleEndian.Uint64(b); prefix >= start {
				c.found, c.chunks = append(c.found, foundEntry{prefix, entryPosition(b)}), s.arena.Chunks()
			}
			return !more
		})
	}
	if !more {
		c.shard++
	}
	if !point {
		sortFound(c.table, c.found, c.chunks)
	}
}

func sortFound(t *schema.Table, list []foundEntry, chunks slab.Chunks) {
	slices.SortFunc(list, func(a, b foundEntry) int {
		if a.prefix != b.prefix {
			return cmp.Compare(a.prefix, b.prefix)
		}
		return index.Compare(t, stored(chunks.At(a.at)).Entry, stored(chunks.At(b.at)).Entry)
	})
}
