package server

import (
	"math/bits"
	"sync"
	"sync/atomic"

	"github.com/helenusdb/helenus/cql/wire"
)

// A chunk is a reference-counted buffer that a connection reads into. The connection holds one reference. When a request whose body lies
// in the chunk moves to another goroutine, the request takes a further reference. While there are such requests, the connection does not
// overwrite the chunk's data. Once the chunk is full, the connection takes a new one.
type chunk struct {
	b     []byte
	refs  atomic.Int32
	class int // size class; chunks above the largest pooled size have none
}

// Chunks are pooled, with one pool for each power of two. Whoever drops the last reference returns the chunk. Even
// large ones are pooled: allocating 16 MiB for each large message would keep the garbage collector busy and delay
// requests on other connections.
const (
	minChunkBits = 9
	maxChunkBits = 24        // the largest frame by default
	busyChunk    = 32 << 10  // size for a busy connection
	keptChunk    = 256 << 10 // maximum size that a connection keeps after reading a message
)

var chunkPools [maxChunkBits - minChunkBits + 1]sync.Pool

// newChunk returns a chunk of at least size bytes with one reference.
func newChunk(size int) *chunk {
	class := max(bits.Len(uint(size-1)), minChunkBits) - minChunkBits
	var c *chunk
	if class < len(chunkPools) {
		c, _ = chunkPools[class].Get().(*chunk)
	}
	if c == nil {
		c = &chunk{b: make([]byte, 1<<(class+minChunkBits)), class: class}
		if size > keptChunk {
			wire.Touch(c.b[:size])
		}
	}
	c.refs.Store(1)
	return c
}

func (c *chunk) hold() { c.refs.Add(1) }

func (c *chunk) release() {
	if c.refs.Add(-1) == 0 && c.class < len(chunkPools) {
		chunkPools[c.class].Put(c)
	}
}

// shared reports whether requests hold references.
func (c *chunk) shared() bool { return c.refs.Load() > 1 }
