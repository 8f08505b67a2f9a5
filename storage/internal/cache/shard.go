package cache

import (
	"sync"
	"sync/atomic"
)

// shard holds a share of the cached pages, and evicts them by the algorithm S3-FIFO. A new page enters a small queue. When it reaches the
// end of that queue, it moves to the main queue if it was read again, and is evicted otherwise. Evicted pages are remembered for a while,
// and such a page goes directly to the main queue if it is added again. So one scan of a large file does not evict the pages that are read
// often.
type shard struct {
	mu    sync.RWMutex // guards all other fields except the atomic counters
	index index
	slots []slot
	free  int32 // the first free slot; the free slots form a linked list
	small queue
	main  queue
	limit int64
	// This table remembers the pages that were recently evicted from the small queue. It is indexed by a page's hash. The counter
	// shard.turn gives each eviction a number.
	ghosts []ghost
	turn   uint32
	// refused has the hashes of the pages that the shard has lately not admitted. It changes under the read lock.
	refused []atomic.Uint32
	// These counters change under the read lock.
	hits, misses atomic.Int64
	evicted      int64
	_            [64]byte
}

// slot holds a page in a queue, or is free.
type slot struct {
	key        pageKey
	b          []byte
	prev, next int32
	hash       uint32
	// This counter holds the number of reads since the page was added, or was last moved to the tail of the main queue. It is at most
	// maxUses.
	uses   atomic.Uint32
	inMain bool
}

// queue is a linked list of slots, oldest first, with their total bytes.
type queue struct {
	head, tail int32
	bytes      int64
	pages      int64
}

// A ghost remembers an evicted page by the page's hash and the number of its eviction (the field "turn"). A turn of 0 marks an unused
// entry.
type ghost struct{ hash, turn uint32 }

const (
	none    = int32(-1)
	maxUses = 3
	// The small queue may use 1/smallShare of a shard.
	smallShare = 10
	// overhead is the memory, in bytes, that a cached page uses besides its content. It covers the page's slot, its index entry, and the
	// record of its eviction.
	overhead = 160
	// A shard remembers one evicted page (a ghost) for every ghostPage bytes of its size.
	ghostPage = 8 << 10
	// A full shard admits only a sample of new pages: one in 1<<admitBits. Pages that it has evicted recently are always admitted.
	admitBits = 5
	// A shard remembers far fewer refusals than it has pages. Otherwise random reads of a large table would often find theirs.
	ghostsPerRefusal = 16
)

func (s *shard) init(limit int64) {
	s.free, s.limit = none, limit
	s.small, s.main = queue{head: none, tail: none}, queue{head: none, tail: none}
}

// bound changes the shard's size limit in bytes.
func (s *shard) bound(limit int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.limit = limit; s.small.bytes+s.main.bytes > limit; {
		s.evict()
	}
}

// remember allocates the records of the pages that were lately evicted or refused.
func (s *shard) remember() {
	n := 64
	for int64(n)*ghostPage < s.limit {
		n *= 2
	}
	s.ghosts, s.refused = make([]ghost, n), make([]atomic.Uint32, n/ghostsPerRefusal)
}

func (s *shard) get(k pageKey, hash uint32) []byte {
	s.mu.RLock()
	i := s.index.find(s.slots, k, hash)
	if i == none {
		s.mu.RUnlock()
		s.misses.Add(1)
		return nil
	}
	e := &s.slots[i]
	b := e.b
	if n := e.uses.Load(); n < maxUses {
		e.uses.Store(n + 1)
	}
	s.mu.RUnlock()
	s.hits.Add(1)
	return b
}

func (s *shard) wants(hash uint32, size int64) bool {
	if (hash+uint32(s.misses.Load())*0x9e3779b9)>>(32-admitBits) == 0 {
		return true
	}
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.hasRoom(size) || s.ghosts != nil && s.ghostOf(hash) != nil
}

func (s *shard) missedAgain(hash uint32) bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.refused != nil && s.refused[hash&uint32(len(s.refused)-1)].Swap(hash) == hash
}

func (s *shard) hasRoom(size int64) bool { return s.small.bytes+s.main.bytes+size+overhead <= s.limit }

// ghostOf returns the record of a page's recent eviction, or nil if there is none.
func (s *shard) ghostOf(hash uint32) *ghost {
	if g := &s.ghosts[hash&uint32(len(s.ghosts)-1)]; g.turn != 0 && g.hash == hash && s.turn-g.turn < uint32(len(s.ghosts)) {
		return g
	}
	return nil
}

// adding says how a page enters a shard.
type adding uint8

const (
	asNew         adding = iota
	asReplacement        // in the place of a page that is already cached
	asHot                // straight into the main queue
)

// put adds a page.
func (s *shard) put(k pageKey, hash uint32, b []byte, how adding) {
	size := int64(cap(b)) + overhead
	s.mu.Lock()
	defer s.mu.Unlock()
	if i := s.index.find(s.slots, k, hash); i != none {
		if how != asReplacement {
			// Two readers missed the page at the same time, and the other reader has already added it.
			return
		}
		s.unlink(i)
		s.drop(i)
	}
	if size > s.limit/2 {
		return
	}
	if s.ghosts == nil {
		s.remember()
	}
	for s.small.bytes+s.main.bytes+size > s.limit {
		s.evict()
	}
	i := s.take()
	e := &s.slots[i]
	e.key, e.b, e.hash = k, b, hash
	e.uses.Store(0)
	s.index.add(hash, i)
	g := s.ghostOf(hash)
	if e.inMain = g != nil || how == asHot; g != nil {
		*g = ghost{}
	}
	s.push(i)
}

// take returns a free slot.
func (s *shard) take() int32 {
	if i := s.free; i != none {
		s.free = s.slots[i].next
		return i
	}
	if len(s.slots) == cap(s.slots) {
		s.grow()
	}
	s.slots = s.slots[:len(s.slots)+1]
	return int32(len(s.slots) - 1)
}

// grow allocates more slots. The caller holds the exclusive lock, so no reader changes the use counters while they are copied.
func (s *shard) grow() {
	more := make([]slot, len(s.slots), max(16, 2*cap(s.slots)))
	for i := range s.slots {
		from, to := &s.slots[i], &more[i]
		to.key, to.b, to.prev, to.next, to.hash, to.inMain = from.key, from.b, from.prev, from.next, from.hash, from.inMain
		to.uses.Store(from.uses.Load())
	}
	s.slots = more
}

func (s *shard) queue(e *slot) *queue {
	if e.inMain {
		return &s.main
	}
	return &s.small
}

// push adds a slot at the tail of its queue.
func (s *shard) push(i int32) {
	e := &s.slots[i]
	q := s.queue(e)
	e.prev, e.next = q.tail, none
	if q.tail == none {
		q.head = i
	} else {
		s.slots[q.tail].next = i
	}
	q.tail = i
	q.bytes += int64(cap(e.b)) + overhead
	q.pages++
}

// unlink removes a slot from its queue.
func (s *shard) unlink(i int32) {
	e := &s.slots[i]
	q := s.queue(e)
	if e.prev == none {
		q.head = e.next
	} else {
		s.slots[e.prev].next = e.next
	}
	if e.next == none {
		q.tail = e.prev
	} else {
		s.slots[e.next].prev = e.prev
	}
	q.bytes -= int64(cap(e.b)) + overhead
	q.pages--
}

// drop frees a slot that is in no queue.
func (s *shard) drop(i int32) {
	e := &s.slots[i]
	s.index.remove(e.hash, i)
	e.b, e.next = nil, s.free
	s.free = i
}

// evict takes one step of eviction. It either evicts a page, promotes a page from the small queue to the main queue, or moves a page to
// the tail of the main queue.
func (s *shard) evict() {
	if i := s.small.head; i != none && (s.small.bytes > s.limit/smallShare || s.main.head == none) {
		e := &s.slots[i]
		s.unlink(i)
		if e.uses.Load() > 1 {
			e.inMain = true
			e.uses.Store(0)
			s.push(i)
			return
		}
		if s.turn++; s.turn == 0 {
			s.turn = 1
		}
		s.ghosts[e.hash&uint32(len(s.ghosts)-1)] = ghost{e.hash, s.turn}
		s.drop(i)
		s.evicted++
		return
	}
	i := s.main.head
	e := &s.slots[i]
	s.unlink(i)
	if n := e.uses.Load(); n > 0 {
		e.uses.Store(n - 1)
		s.push(i)
		return
	}
	s.drop(i)
	s.evicted++
}

// forget drops the pages whose keys satisfy the given predicate.
func (s *shard) forget(which func(pageKey) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range s.slots {
		if e := &s.slots[i]; e.b != nil && which(e.key) {
			s.unlink(int32(i))
			s.drop(int32(i))
		}
	}
}

func (s *shard) stats(to *Stats) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	to.Pages += s.small.pages + s.main.pages
	to.PageBytes += s.small.bytes + s.main.bytes
	to.Evicted += s.evicted
	to.PageHits += s.hits.Load()
	to.PageMisses += s.misses.Load()
}
