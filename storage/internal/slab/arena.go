// Package slab manages memory that the garbage collector does not scan: an Arena of bytes, and a Pool of sorted trees
// whose links are numbers instead of pointers. Ten million rows in it are only a few hundred objects for the collector.
// Main types: Arena, Ref, Pool and Tree.
//
// The memory belongs to the Go heap, so after a table is dropped its memory stays valid for remaining readers. The
// package does no locking; its users, such as memtables and indexes, do.
package slab

import "github.com/helenusdb/helenus/storage/internal/prefetch"

// Ref is the address of bytes in an Arena: a chunk number and an offset in granules. 0 means none.
type Ref uint32

// A chunk has at most chunkSize bytes, unless it holds a single larger object. An address gives the offset within a chunk in units of
// eight bytes (granules). That leaves 15 bits for the chunk number, so an arena can hold 16 to 32 GiB.
const (
	granule    = 8
	chunkBits  = 17
	chunkSize  = granule << chunkBits
	firstChunk = 1 << 10
	maxChunks  = 1 << (32 - chunkBits)
	// An object of at least largeObject bytes gets a chunk of its own, as long as fewer than half of the chunk numbers are in use.
	largeObject = 128 << 10
	// prefetchBytes is how much of an object is prefetched. The processor fetches the rest of a larger object by itself, as it is read.
	prefetchBytes = 160
)

// Arena allocates bytes and never frees them. They do not move.
type Arena struct {
	chunks [][]byte
	open   int    // number of the chunk that takes small objects
	free   []byte // the rest of that chunk
	bytes  int64  // size of all chunks
}

// Alloc returns n zeroed bytes and their address, which is never 0.
func (a *Arena) Alloc(n int) (Ref, []byte) {
	if n = (n + granule - 1) &^ (granule - 1); a.alone(n) {
		b := make([]byte, n)
		populate(b)
		return a.add(b), b
	}
	if n > len(a.free) {
		a.grow(n)
	}
	ref, b := Ref(a.open<<chunkBits|(len(a.chunks[a.open])-len(a.free))/granule), a.free[:n:n]
	a.free = a.free[n:]
	return ref, b
}

// This method reports whether a new object of n bytes gets a chunk of its own. An object never gets the arena's first chunk to itself,
// because that chunk holds the reserved address 0.
func (a *Arena) alone(n int) bool {
	return n >= largeObject && len(a.chunks) > 0 && len(a.chunks) < maxChunks/2
}

// Adopt takes over an immutable object of n bytes from another arena without copying it, and returns the object's new address. That is
// possible only for a large object that has a chunk of its own. Otherwise Adopt returns 0.
func (a *Arena) Adopt(from Chunks, ref Ref, n int) Ref {
	if b := from.chunks[ref>>chunkBits]; a.alone(n) && ref&(1<<chunkBits-1) == 0 && len(b)-n < granule {
		return a.add(b)
	}
	return 0
}

func (a *Arena) add(chunk []byte) Ref {
	if len(a.chunks) == maxChunks {
		panic("slab: an arena has no chunk numbers left")
	}
	a.chunks = append(a.chunks, chunk)
	a.bytes += int64(len(chunk))
	return Ref((len(a.chunks) - 1) << chunkBits)
}

// grow opens a chunk for at least n bytes. Chunk sizes double from firstChunk to chunkSize, so that small tables use
// little memory.
func (a *Arena) grow(n int) {
	size, first := firstChunk, granule // address 0 means none
	if len(a.chunks) > 0 {
		size, first = min(2*len(a.chunks[a.open]), chunkSize), 0
	}
	chunk := make([]byte, max(size, n+first))
	a.open, a.free = int(a.add(chunk)>>chunkBits), chunk[first:]
}

// PrefetchFree starts to load the memory of the next object of n bytes into the processor's cache.
func (a *Arena) PrefetchFree(n int) { prefetch.All(a.free[:min(n, prefetchBytes, len(a.free))]) }

// Bytes returns the size of all chunks.
func (a *Arena) Bytes() int64 { return a.bytes }

// Chunks returns the arena's current chunks. Through them, a reader needs no lock to read any object that was allocated before this call,
// as long as nobody changes that object.
func (a *Arena) Chunks() Chunks { return Chunks{a.chunks} }

// Chunks gives access to the memory of an arena.
type Chunks struct{ chunks [][]byte }

// At returns the bytes from ref to the end of its chunk.
func (v Chunks) At(ref Ref) []byte {
	return v.chunks[ref>>chunkBits][int(ref&(1<<chunkBits-1))*granule:]
}

// Prefetch starts to load the beginning of an object into the processor's cache.
func (v Chunks) Prefetch(ref Ref) {
	b := v.At(ref)
	prefetch.All(b[:min(len(b), prefetchBytes)])
}

// At returns the bytes from ref to the end of its chunk.
func (a *Arena) At(ref Ref) []byte { return Chunks{a.chunks}.At(ref) }
