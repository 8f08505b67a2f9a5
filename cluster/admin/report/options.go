// Package report collects the state of a node's other parts for nodetool, the system tables and the metrics. Its Inspector collects the
// state of all nodes.
package report

import (
	"log/slog"
	"net/netip"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/operations/stuck"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/disks"
)

// Options name what a Reporter needs.
type Options struct {
	Life     *lifetime.Lifetime
	Self     *ring.Node
	Cluster  *ringview.View
	Meta     *metadata.Service
	Net      internode.Network
	Peers    *internode.Peers `nil:"on a standalone node"`
	Clock    *clock.Clock
	Engine   *storage.Engine
	Store    *localdata.Store
	Events   *tableevents.Log
	Settings *tuning.Store
	Disks    *disks.Set
	Stuck    *stuck.List
	Parts

	// Facts returns what the higher layers of the server have supplied.
	Facts func() *Facts
	// Healthy returns an error if only a restart can make the node work again.
	Healthy func() error

	// These values come from node.Options, which describes them.
	Dir         string
	Listen      netip.AddrPort
	Log         *slog.Logger
	Partitioner token.Partitioner
	Storage     *storage.Options
	Snitch      string
}

// New returns a node's Reporter.
func New(o Options) *Reporter {
	needs.All(o.Parts)
	return &Reporter{opts: needs.All(o)}
}
