package cgroup

import (
	"cmp"
	"context"
	"sync"

	"golang.org/x/sync/semaphore"
)

// ClientBuffers returns how many bytes a built-in client may use for its buffers. The client may share its container with a node, which
// takes three quarters of the memory by default. Half of the rest is left for the client's garbage.
func ClientBuffers() int {
	const part, least, most = 8, 4 << 20, 512 << 20
	if limit := MemoryLimit(); limit > 0 {
		return int(min(max(limit/part, least), most))
	}
	return most
}

// Quota makes the goroutines of a client wait until their buffers fit into ClientBuffers. The zero value is ready to use.
type Quota struct {
	once  sync.Once // sets the other fields
	limit int64
	free  *semaphore.Weighted
}

// Reserve waits for the memory of a buffer, and returns the function that frees it. A buffer that exceeds the whole quota waits until it
// is the only one. Reserve fails only if ctx ends.
func (q *Quota) Reserve(ctx context.Context, bytes int64) (release func(), err error) {
	q.once.Do(func() {
		q.limit = cmp.Or(q.limit, int64(ClientBuffers()))
		q.free = semaphore.NewWeighted(q.limit)
	})
	bytes = min(bytes, q.limit)
	return func() { q.free.Release(bytes) }, q.free.Acquire(ctx, bytes)
}
