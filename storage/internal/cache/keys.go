package cache

import (
	"math/bits"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/storage/internal/prefetch"
)

// Entry is the position of a key in an SSTable. The reader defines what the numbers mean.
type Entry struct{ Position, Index, Size int64 }

// ways is the associativity of the key cache. A key's hash selects one set of slots, and each set has this many slots.
const ways = 8

// keySet is a set of keys. The tags come first, on a cache line of their own. A tag of 0 marks a free slot.
type keySet struct {
	tags [ways]uint64
	keys [ways]keyEntry
	// These fields implement CLOCK eviction. The field "hand" points to the next slot to consider for eviction. The field "used" has one
	// bit for each slot, which is set if the slot was read since the hand last passed it.
	used uint8
	hand uint8
}

// keyEntry is one slot of the key cache. It holds the key's Entry, and the half of the key's hash that the slot's tag does not cover. It
// also holds the low half of the file's number, which EachKey needs.
type keyEntry struct {
	check           uint64
	position, index int64
	size, file      uint32
}

func (e *keyEntry) entry() Entry { return Entry{e.position, e.index, int64(e.size)} }

// setSize is the size of a keySet in bytes.
const setSize = 8*ways + 32*ways + 8

// keyShards is the number of key shards; each has its own lock.
const keyShards = 256

// keyTable is a group of hash tables without pointers. Each grows independently as keys are added, up to the budget.
type keyTable struct{ shards [keyShards]keyShard }

// keyShard is one of the hash tables.
type keyShard struct {
	mu   sync.Mutex // guards the rest
	sets []keySet
	// limit is the maximum number of key sets in the shard.
	limit        int
	count        int // number of keys
	hits, misses int64
}

func newKeyTable(budget int64) *keyTable {
	t := &keyTable{}
	for i := range t.shards {
		t.shards[i].limit = int(max(budget/keyShards/setSize, 1))
	}
	return t
}

// This function returns the two values that identify a key in a file: a nonzero tag and a check value.
func place(file uint64, h1, h2 int64) (tag, check uint64) {
	m := mix(file)
	return (uint64(h1) ^ m) | 1, uint64(h2) + m
}

// mix spreads the bits of a file's number.
func mix(file uint64) uint64 {
	m := file * 0x9e3779b97f4a7c15
	return m ^ m>>29
}

// This method returns the shard of a key, and the hash that selects the key's set within that shard.
func (t *keyTable) shard(check uint64) (s *keyShard, h uint64) {
	h = check * 0xd6e8feb86659fd93
	return &t.shards[h%keyShards], h
}

// set returns the set of a key.
func (s *keyShard) set(h uint64) *keySet {
	i, _ := bits.Mul64(h, uint64(len(s.sets)))
	return &s.sets[i]
}

// find returns the slot of a key in the set, or -1.
func (k *keySet) find(tag, check uint64) int {
	for i := range k.tags {
		if k.tags[i] == tag && k.keys[i].check == check {
			return i
		}
	}
	return -1
}

// put adds a key that is not in the set. It reports whether there was a free slot, so that no key was evicted.
func (k *keySet) put(tag uint64, e keyEntry) bool {
	at := -1
	for i := range k.tags {
		if k.tags[i] == 0 {
			at = i
			break
		}
	}
	free := at >= 0
	if !free {
		for k.used>>k.hand&1 != 0 {
			k.used &^= 1 << k.hand
			k.hand = (k.hand + 1) % ways
		}
		at = int(k.hand)
		k.hand = (k.hand + 1) % ways
	}
	k.tags[at], k.keys[at] = tag, e
	return free
}

// grow doubles the number of sets and moves the existing keys.
func (s *keyShard) grow() {
	old := s.sets
	s.sets, s.count = make([]keySet, min(max(2*len(old), 1), s.limit)), 0
	for i := range old {
		for j, tag := range old[i].tags {
			if tag == 0 {
				continue
			}
			e := old[i].keys[j]
			if s.set(e.check*0xd6e8feb86659fd93).put(tag, e) {
				s.count++
			}
		}
	}
}

// Key returns the entry of a key in a file. h1 and h2 are the halves of the key's hash. Hashes can collide, so the
// reader must compare the key that it finds at the position.
func (c *Cache) Key(file uint64, h1, h2 int64) (Entry, bool) {
	if c == nil {
		return Entry{}, false
	}
	tag, check := place(file, h1, h2)
	s, h := c.keys.shard(check)
	s.mu.Lock()
	if len(s.sets) > 0 {
		k := s.set(h)
		prefetch.At(k)
		if i := k.find(tag, check); i >= 0 {
			e := k.keys[i].entry()
			k.used |= 1 << i
			s.hits++
			s.mu.Unlock()
			return e, true
		}
	}
	s.misses++
	s.mu.Unlock()
	return Entry{}, false
}

// PutKey adds or replaces the entry of a key. It ignores entries whose size does not fit into 32 bits.
func (c *Cache) PutKey(file uint64, h1, h2 int64, e Entry) {
	if c == nil || e.Size != int64(uint32(e.Size)) {
		return
	}
	tag, check := place(file, h1, h2)
	s, h := c.keys.shard(check)
	s.mu.Lock()
	defer s.mu.Unlock()
	// Grow when the shard is 75% full. Until then few sets run out of slots.
	if 4*s.count >= 3*ways*len(s.sets) && len(s.sets) < s.limit {
		s.grow()
	}
	k := s.set(h)
	kept := keyEntry{check, e.Position, e.Index, uint32(e.Size), uint32(file)}
	if i := k.find(tag, check); i >= 0 {
		k.keys[i] = kept
	} else if k.put(tag, kept) {
		s.count++
	}
}

// EachKey calls f with the cached keys of the given files, until f returns false. The cache stores only the low 32 bits of a file's
// number, so the map "files" must translate those bits to the full number. The lowest bit of h1 is not preserved, which is harmless
// because Key and PutKey ignore that bit.
func (c *Cache) EachKey(files map[uint32]uint64, f func(file uint64, h1, h2 int64, e Entry) bool) {
	if c == nil {
		return
	}
	for i := range c.keys.shards {
		s := &c.keys.shards[i]
		s.mu.Lock()
		sets := slices.Clone(s.sets)
		s.mu.Unlock()
		for j := range sets {
			for n, tag := range sets[j].tags {
				e := &sets[j].keys[n]
				file, ok := files[e.file]
				if tag == 0 || !ok {
					continue
				}
				if m := mix(file); !f(file, int64(tag^m), int64(e.check-m), e.entry()) {
					return
				}
			}
		}
	}
}

// ClearKeys drops all keys.
func (c *Cache) ClearKeys() {
	if c == nil {
		return
	}
	for i := range c.keys.shards {
		s := &c.keys.shards[i]
		s.mu.Lock()
		s.sets, s.count = nil, 0
		s.mu.Unlock()
	}
}

func (t *keyTable) stats(to *Stats) {
	for i := range t.shards {
		s := &t.shards[i]
		s.mu.Lock()
		to.Keys += int64(s.count)
		to.KeyBytes += int64(len(s.sets)) * setSize
		to.KeyHits += s.hits
		to.KeyMisses += s.misses
		s.mu.Unlock()
	}
}
