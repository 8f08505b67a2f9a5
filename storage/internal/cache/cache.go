// Package cache keeps data from SSTables in memory: decompressed and verified pages of files, and the positions of partition keys. All
// tables of a process share one Cache. Main types: Cache and Entry.
//
// Pages are immutable byte slices on the Go heap. A reader can keep a page as long as it likes, even after the page is evicted. Keys are
// stored in memory that contains no pointers, so that the garbage collector does not scan it. Source for pages: Yang and others, "FIFO
// queues are all you need for cache eviction", SOSP 2023 (S3-FIFO); for keys: org.apache.cassandra.cache.KeyCacheKey.
package cache

import (
	"runtime"
	"sync"
	"sync/atomic"
)

// Cache holds pages and keys within a budget. It is safe for concurrent use. A nil Cache is valid and always empty.
type Cache struct {
	budget int64
	pages  int64 // the part of the budget for pages
	files  atomic.Uint64
	shards []shard
	keys   *keyTable
	// This mutex guards Cache.held, the number of bytes that callers of Cache.Hold have reserved.
	holding sync.Mutex
	held    int64
	bound   int64 // the size limit that Hold has last given to the shards; 0 before that
}

const (
	// shardsPerCPU is the number of page shards per processor; each has its own lock.
	shardsPerCPU = 16
	// minShard is the minimum size of a shard in bytes, so that a few large pages do not fill it.
	minShard = 1 << 20
	// Keys get 1/keyShare of the budget.
	keyShare = 8
	// Cached pages may always use the fraction 1/leastPages of their budget, no matter how much memory Cache.Hold has reserved.
	leastPages = 4
	// Cache.Hold changes the space for pages only in steps. One step is 1/holdSteps of the budget for pages.
	holdSteps = 256
)

// New returns a cache that uses at most the given number of bytes, including nearly all of its own overhead. If that number is zero or
// less, it returns nil.
func New(budget int64) *Cache {
	return newCache(budget, budget/keyShare)
}

// NewPages returns a cache that holds only pages and no keys. It uses at most the given number of bytes.
func NewPages(budget int64) *Cache { return newCache(budget, 0) }

func newCache(budget, keys int64) *Cache {
	if budget <= 0 {
		return nil
	}
	pages := budget - keys
	c := &Cache{budget: budget, pages: pages, keys: newKeyTable(keys)}
	n := 1
	for n < shardsPerCPU*runtime.GOMAXPROCS(0) && pages/int64(2*n) >= minShard {
		n *= 2
	}
	c.shards = make([]shard, n)
	for i := range c.shards {
		c.shards[i].init(pages / int64(n))
	}
	return c
}

// Hold shrinks the cache's space for pages by the given number of bytes. This makes room for SSTable data that are kept in memory outside
// of the cache, such as Bloom filters. A negative number gives the space back.
func (c *Cache) Hold(bytes int64) {
	if c == nil || bytes == 0 {
		return
	}
	c.holding.Lock()
	defer c.holding.Unlock()
	c.held += bytes
	limit := max(c.pages-c.held, c.pages/leastPages) / int64(len(c.shards))
	// Change the shards' limit only in coarse steps. Each change takes the locks of all shards, and there can be thousands of small calls.
	if step := c.pages / int64(len(c.shards)) / holdSteps; c.held != 0 {
		if limit >= c.bound && limit < c.bound+2*step {
			return
		}
		limit -= step
	}
	c.bound = limit
	for i := range c.shards {
		c.shards[i].bound(limit)
	}
}

// NewFile returns a number that this cache has not used for another file.
func (c *Cache) NewFile() uint64 {
	if c == nil {
		return 0
	}
	return c.files.Add(1)
}

// pageKey identifies a page.
type pageKey struct{ file, page uint64 }

// hash spreads the bits of k.
func (k pageKey) hash() uint64 {
	h := (k.file*0x9e3779b97f4a7c15 ^ k.page) * 0xd6e8feb86659fd93
	return (h ^ h>>32) * 0xd6e8feb86659fd93
}

func (c *Cache) shard(h uint64) *shard { return &c.shards[h>>32&uint64(len(c.shards)-1)] }

// Has reports whether a page is cached. Unlike Page, it counts neither as a request nor as a use of the page.
func (c *Cache) Has(file uint64, page int64) bool {
	if c == nil {
		return false
	}
	k := pageKey{file, uint64(page)}
	h := k.hash()
	s := c.shard(h)
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.index.find(s.slots, k, uint32(h)) != none
}

// Page returns a page of a file, or nil if it is not cached.
func (c *Cache) Page(file uint64, page int64) []byte {
	if c == nil {
		return nil
	}
	k := pageKey{file, uint64(page)}
	h := k.hash()
	return c.shard(h).get(k, uint32(h))
}

// Wants reports whether a page that is not cached should be added. A full cache admits pages that it has evicted lately, and a sample of
// the others. If the cache admitted all pages, every random read of a large table would allocate one page and evict another.
func (c *Cache) Wants(file uint64, page, size int64) bool {
	if c == nil {
		return false
	}
	h := pageKey{file, uint64(page)}.hash()
	return c.shard(h).wants(uint32(h), size)
}

// MissedAgain records that the cache did not want a page, and reports whether that has also happened shortly before. Such a page is
// probably hot, and should be added after all. Only readers that miss a page once in a query may ask. An index search misses a page once
// for each item in it, so one search would make many pages seem hot.
func (c *Cache) MissedAgain(file uint64, page int64) bool {
	if c == nil {
		return false
	}
	h := pageKey{file, uint64(page)}.hash()
	return c.shard(h).missedAgain(uint32(h))
}

// PutPage caches a page, which must not change any more. It ignores pages that are too large for the cache.
func (c *Cache) PutPage(file uint64, page int64, b []byte) {
	if c == nil || len(b) == 0 {
		return
	}
	k := pageKey{file, uint64(page)}
	h := k.hash()
	c.shard(h).put(k, uint32(h), b, asNew)
}

// ReplacePage caches a page as PutPage does, but replaces a page that is already cached.
func (c *Cache) ReplacePage(file uint64, page int64, b []byte) {
	if c == nil || len(b) == 0 {
		return
	}
	k := pageKey{file, uint64(page)}
	h := k.hash()
	c.shard(h).put(k, uint32(h), b, asReplacement)
}

// Forget drops the pages of a file. Pages added afterwards stay until they are evicted.
func (c *Cache) Forget(file uint64) {
	if c == nil {
		return
	}
	for i := range c.shards {
		c.shards[i].forget(func(k pageKey) bool { return k.file == file })
	}
}

// Clear drops all cached pages. It keeps the cached keys, which ClearKeys drops.
func (c *Cache) Clear() {
	if c == nil {
		return
	}
	for i := range c.shards {
		c.shards[i].forget(func(pageKey) bool { return true })
	}
}

// EachPage calls f with each cached page, until f returns false.
func (c *Cache) EachPage(f func(file uint64, b []byte) bool) {
	if c == nil {
		return
	}
	type page struct {
		file uint64
		b    []byte
	}
	var list []page
	for i := range c.shards {
		s := &c.shards[i]
		s.mu.RLock()
		list = list[:0]
		for j := range s.slots {
			if e := &s.slots[j]; e.b != nil {
				list = append(list, page{e.key.file, e.b})
			}
		}
		s.mu.RUnlock()
		for _, p := range list {
			if !f(p.file, p.b) {
				return
			}
		}
	}
}

// Stats describes the content of a cache and its hits and misses since it was created.
type Stats struct {
	// These four fields are in bytes. PageBytes and KeyBytes are the memory in use, and HeldBytes is the memory that Cache.Hold has
	// reserved.
	Budget, PageBytes, KeyBytes, HeldBytes int64
	Pages, Keys                            int64
	PageHits, PageMisses                   int64
	KeyHits, KeyMisses                     int64
	// Evicted counts evicted pages.
	Evicted int64
}

// Stats returns the current figures. Shards are read one after another, so their sum is not a consistent snapshot.
func (c *Cache) Stats() Stats {
	if c == nil {
		return Stats{}
	}
	c.holding.Lock()
	s := Stats{Budget: c.budget, HeldBytes: c.held}
	c.holding.Unlock()
	c.keys.stats(&s)
	for i := range c.shards {
		c.shards[i].stats(&s)
	}
	return s
}
