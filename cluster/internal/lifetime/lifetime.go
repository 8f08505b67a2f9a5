// Package lifetime owns the goroutines of a node, and knows how far the node has gone out of service.
package lifetime

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/internal/workers"
)

// Lifetime is the context of a node's background work, which ends when the node stops. It is safe for concurrent use.
type Lifetime struct {
	context.Context //nolint:containedctx // it is one
	end             context.CancelFunc
	started         time.Time

	undrained  context.Context //nolint:containedctx // for the verbs that a drain ends
	beginDrain context.CancelFunc

	drained, retiring, expelled atomic.Bool

	background sync.WaitGroup
	workers    workers.Pool
}

// New begins a Lifetime.
func New() *Lifetime {
	l := &Lifetime{started: time.Now()}
	l.Context, l.end = context.WithCancel(context.Background())
	l.undrained, l.beginDrain = context.WithCancel(context.Background())
	return l
}

// Started returns the time at which the node began to start.
func (l *Lifetime) Started() time.Time { return l.started }

// Go runs background work on a goroutine of its own. The work must return when the Lifetime ends.
func (l *Lifetime) Go(work func()) { l.background.Go(work) }

// Spawn runs a peer's request that may block. It reuses idle goroutines.
func (l *Lifetime) Spawn(request func()) { l.workers.Go(request) }

// End cancels the context.
func (l *Lifetime) End() { l.end() }

// AwaitBackground waits for the work that Go has started. Call End first.
func (l *Lifetime) AwaitBackground() { l.background.Wait() }

// AwaitRequests waits for the requests that Spawn has started. Close the network first.
func (l *Lifetime) AwaitRequests() { l.workers.Close() }

// BeginDrain records that nodetool drain has begun.
func (l *Lifetime) BeginDrain() {
	l.drained.Store(true)
	l.beginDrain()
}

// Drained reports whether nodetool drain has begun.
func (l *Lifetime) Drained() bool { return l.drained.Load() }

// Undrained returns a context that ends when nodetool drain begins. It implements admin.Changer.
func (l *Lifetime) Undrained() context.Context { return l.undrained }

// Retire records that the node leaves its cluster.
func (l *Lifetime) Retire() { l.retiring.Store(true) }

// Retiring reports whether the node is leaving its cluster, and so must not take clients.
func (l *Lifetime) Retiring() bool { return l.retiring.Load() }

// Expel records that the node was removed from its cluster while it was cut off.
func (l *Lifetime) Expel() { l.expelled.Store(true) }

// Expelled reports whether the node was removed while it was cut off. The metadata of such a node will never be updated again.
func (l *Lifetime) Expelled() bool { return l.expelled.Load() }
