// Package clients turns a node's CQL server on and off, and sends clients the events about other nodes.
package clients

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/peers/gossip/gossippart"
	"github.com/helenusdb/helenus/cluster/ring"
)

// Options name what a Service needs.
type Options struct {
	Life    *lifetime.Lifetime
	Self    *ring.Node
	Cluster *ringview.View
	Net     internode.Network
	Peers   *internode.Peers `nil:"on a standalone node"`

	Gossiper *gossippart.Gossiper

	// HasClients reports whether any client is connected.
	HasClients func() bool
}

// New returns a Service that has no CQL server until SetNative is called.
func New(o Options) *Service {
	return &Service{opts: needs.All(o)}
}

// NativeTransport lets an operator turn the CQL server on and off.
type NativeTransport interface {
	Running() bool
	Start() error
	// Stop stops serving clients. It returns when the running requests are answered, or when ctx ends.
	Stop(ctx context.Context) error
	// Quiesce(true) makes the server hold back its answers to clients, until Quiesce(false) is called.
	Quiesce(on bool)
	// Dismiss ends the connections on which no answer is owed, or all of them if "force" is true. The server keeps running.
	Dismiss(force bool)
}

// Service turns the CQL server on and off, and sends clients the events about other nodes.
type Service struct {
	opts     Options
	native   atomic.Pointer[NativeTransport]
	notifier atomic.Pointer[eventNotifier] // nil without peers
	// refusingSince is the time since which the node refuses every request, or zero. It belongs to the caller of FollowRefusal.
	refusingSince time.Time
}

// SetNative sets the CQL server. Call it before the node serves requests.
func (cs *Service) SetNative(t NativeTransport) { cs.native.Store(&t) }

// NativeRunning implements admin.Switches.
func (cs *Service) NativeRunning() bool {
	t := cs.native.Load()
	return t != nil && (*t).Running()
}

// SwitchNative implements admin.Switches. It gossips the change, so that the other nodes notify their clients.
func (cs *Service) SwitchNative(ctx context.Context, on bool) error {
	t := cs.native.Load()
	switch {
	case t == nil:
		return operations.Unsupported("this node serves no clients")
	case on && cs.opts.Life.Drained():
		return operations.Failed("Cannot start native transport: the node was drained, and takes no writes until it is started again")
	case on && cs.opts.Life.Retiring():
		return operations.Failed("Unable to start native transport because the node is not in the normal state.")
	case on:
		if err := (*t).Start(); err != nil {
			return err
		}
		cs.opts.Gossiper.ServeClients(true)
		return nil
	}
	err := cs.StopClients(ctx)
	cs.opts.Gossiper.ServeClients(false)
	return err
}

// StopClients stops serving clients. It returns when all requests are answered or ctx ends.
func (cs *Service) StopClients(ctx context.Context) error {
	t := cs.native.Load()
	if t == nil {
		return nil
	}
	if cs.opts.HasClients() {
		cs.QuiesceOthers(true)
		defer cs.QuiesceOthers(false)
	}
	return (*t).Stop(ctx)
}
