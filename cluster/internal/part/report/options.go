// Package report collects the state of a node's other parts for nodetool, the system tables and the metrics. Its Inspector collects the
// state of all nodes.
package report

import (
	"log/slog"
	"net/netip"

	"github.com/helenusdb/helenus/cluster/internal/atrest"
	"github.com/helenusdb/helenus/cluster/internal/clock"
	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/internal/handover"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/internal/mover"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/part/clients"
	"github.com/helenusdb/helenus/cluster/internal/part/clockwatch"
	"github.com/helenusdb/helenus/cluster/internal/part/gossiper"
	"github.com/helenusdb/helenus/cluster/internal/part/handoff"
	"github.com/helenusdb/helenus/cluster/internal/part/healthwatch"
	"github.com/helenusdb/helenus/cluster/internal/part/lostrows"
	"github.com/helenusdb/helenus/cluster/internal/part/membership"
	"github.com/helenusdb/helenus/cluster/internal/part/proxy"
	"github.com/helenusdb/helenus/cluster/internal/part/tableops"
	"github.com/helenusdb/helenus/cluster/internal/part/viewbuild"
	"github.com/helenusdb/helenus/cluster/internal/refill"
	"github.com/helenusdb/helenus/cluster/internal/replica"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/internal/tableevents"
	"github.com/helenusdb/helenus/cluster/internal/transaction"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/ram"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/disks"
	"github.com/helenusdb/helenus/storage/savedcache"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options name what a Reporter needs.
type Options struct {
	Life        *lifetime.Lifetime
	Self        *ring.Node
	Cluster     *ringview.View
	Meta        *metadata.Service
	Net         internode.Network
	Peers       *internode.Peers `nil:"on a standalone node"`
	Clock       *clock.Clock
	Engine      *storage.Engine
	Store       *localdata.Store
	Replica     *replica.Replica
	Coordinator *coordinator.Coordinator
	Events      *tableevents.Log
	Settings    *tuning.Store
	Disks       *disks.Set
	Runner      *transaction.Runner

	Clients    *clients.Service
	Clocks     *clockwatch.Service
	Debts      *handover.Keeper
	Encryption *atrest.Service
	Filler     *refill.Filler
	Gossiper   *gossiper.Gossiper
	Hints      *handoff.Service
	Members    *membership.Service
	MoverData  *mover.Data
	Proxy      *proxy.Proxy
	Refills    *lostrows.Service
	Suspects   *healthwatch.Suspects
	Tables     *tableops.Service
	Views      *viewbuild.Builder

	// Facts returns what the higher layers of the server have supplied.
	Facts func() *Facts
	// Healthy returns an error if only a restart can make the node work again.
	Healthy func() error

	// These values come from cluster.Options, which describes them.
	CommitLogDir string
	Dir          string
	FS           vfs.FS
	Listen       netip.AddrPort
	Log          *slog.Logger
	Memory       *ram.Pool `nil:"without a limit"`
	Partitioner  token.Partitioner
	SavedCaches  savedcache.Options
	Snitch       string
}

// New returns a node's Reporter.
func New(o Options) *Reporter {
	return &Reporter{opts: needs.All(o)}
}
