// Package repairpart runs, schedules and records repairs. Its Retention keeps each tombstone until a repair has brought it to all replicas.
package repairpart

import (
	"context"
	"log/slog"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options name what a Service needs.
type Options struct {
	Life        *lifetime.Lifetime
	Self        *ring.Node
	Cluster     *ringview.View
	Meta        *metadata.Service
	Net         internode.Network
	Clock       *clock.Clock
	UUIDs       *clock.UUIDs
	Engine      *storage.Engine
	Store       *localdata.Store
	Replica     *replica.Replica
	Coordinator *coordinator.Coordinator
	Settings    *tuning.Store
	Events      *tableevents.Log

	Ballots interface{ FetchBallots(context.Context) }
	Proxy   interface {
		Write(ctx context.Context, ms []request.Mutation, kind cql.WriteType, cl cql.Consistency) error
	}
	Retention *Retention

	// These values come from node.Options, which describes them.
	Dir         string
	FS          vfs.FS
	Log         *slog.Logger
	Partitioner token.Partitioner
	SweepWindow int64
}

// New returns a Service that repairs only on request until OpenSchedule is called.
func New(o Options) *Service {
	return &Service{opts: needs.All(o)}
}

// RetentionOptions name what a Retention needs.
type RetentionOptions struct {
	Self    *ring.Node
	Cluster *ringview.View
	Peers   *internode.Peers `nil:"on a standalone node"`
	Clock   *clock.Clock

	// These values come from node.Options, which describes them.
	Dir         string
	FS          vfs.FS
	Partitioner token.Partitioner
	PurgeByTime bool
}

// NewRetention returns a Retention that knows of no repair until Service.Load is called.
func NewRetention(o RetentionOptions) *Retention {
	rt := &Retention{opts: needs.All(o)}
	rt.ledger = rt.newLedger()
	return rt
}
