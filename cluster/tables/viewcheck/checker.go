// Package viewcheck compares each materialized view with its base table, and rebuilds a view that differs. cluster/DESIGN.md explains the
// steps.
//
// Any node can lead a check (lead.go). It opens a session on every node, and has all of them take each step together (session.go). A
// session lives in memory, and ends when its leader falls silent. Only the times of the outcomes are stored, and the schedule follows from
// them (schedule.go).
package viewcheck

import (
	"context"
	"log/slog"
	"sync"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/row"
)

// Options name what a Checker needs.
type Options struct {
	Life        *lifetime.Lifetime
	Self        *ring.Node
	Cluster     *ringview.View
	Net         internode.Network
	Clock       *clock.Clock
	UUIDs       *clock.UUIDs
	Engine      *storage.Engine
	Replica     *replica.Replica
	Coordinator *coordinator.Coordinator
	Gaps        *refill.Gaps
	Events      *tableevents.Log
	Settings    *tuning.Store

	Hints interface {
		PendingHints() []operations.PendingHints
	}
	Proxy interface {
		Read(context.Context, *request.Read, cql.Consistency) (row.Iterator, error)
	}
	Repairs interface {
		RepairPrimaryRanges(context.Context, *schema.Table) error
		SchedulePaused() bool
	}
	Views interface {
		FillView(context.Context, *schema.Table) error
		IsComplete(view schema.UUID) bool
	}

	Log         *slog.Logger
	Partitioner token.Partitioner
}

// Checker leads the checks that this node starts, and takes part in those of other nodes.
type Checker struct {
	opts Options
	// life ends when the node is drained or stops.
	life   context.Context
	wake   chan struct{} // wakes Run
	doubts chan struct{} // wakes recordDoubts

	mu sync.Mutex // guards the rest
	// session is the latest session, or nil. A node has one open session at a time, so a cluster checks one view at a time.
	session *session
	// attempts has an entry for each view that the node has looked at.
	attempts map[schema.UUID]*attempts
}

// New returns a Checker that starts checks only on request, until Run is called.
func New(o Options) *Checker {
	life, end := context.WithCancel(needs.All(o).Life)
	context.AfterFunc(o.Life.Undrained(), end)
	return &Checker{opts: o, life: life, wake: make(chan struct{}, 1), doubts: make(chan struct{}, 1), attempts: map[schema.UUID]*attempts{}}
}

func nameOf(t *schema.Table) string { return t.Keyspace + "." + t.Name }
