// Package tableops carries out what operators do to tables: flushes, compactions, checks, snapshots, imports and backups.
package tableops

import (
	"log/slog"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/antientropy/refill/refillpart"
	"github.com/helenusdb/helenus/cluster/antientropy/repair/repairpart"
	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/peers/gossip/gossippart"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/migrationbar"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/tables/atrest"
	"github.com/helenusdb/helenus/cluster/tables/schemachange"
	"github.com/helenusdb/helenus/cluster/tables/viewbuild"
	"github.com/helenusdb/helenus/cluster/topology/handover"
	"github.com/helenusdb/helenus/cluster/topology/membership"
	"github.com/helenusdb/helenus/cluster/topology/mover"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/archive"
	"github.com/helenusdb/helenus/storage/disks"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options name what a Service needs.
type Options struct {
	Life        *lifetime.Lifetime
	Self        *ring.Node
	Cluster     *ringview.View
	Clock       *clock.Clock
	Engine      *storage.Engine
	Store       *localdata.Store
	Replica     *replica.Replica
	Coordinator *coordinator.Coordinator
	Settings    *tuning.Store
	Gaps        *refill.Gaps
	Events      *tableevents.Log
	Bar         *migrationbar.Bar
	Disks       *disks.Set

	Debts      *handover.Keeper
	Encryption *atrest.Service
	Gossiper   *gossippart.Gossiper
	Repairs    *repairpart.Service
	Members    *membership.Service
	MoverData  *mover.Data
	Salvager   *refillpart.Salvager
	Schemas    *schemachange.Changer
	Views      *viewbuild.Builder
	ViewChecks interface{ Suspect(...*schema.Table) }

	// Damaged applies disk_failure_policy to a damaged SSTable.
	Damaged func(error) `nil:"if the policy lets the node go on"`
	// ImportSource returns the path by which the engine knows a folder that an operator has named.
	ImportSource func(dir string) (string, error)
	// Logins returns the value of operations.Layout.Logins.
	Logins func() map[string]string
	// ResizesAuth reports whether the node is about to change the replication factor of system_auth.
	ResizesAuth func(*schema.Snapshot) bool `nil:"if system_auth does not follow the ring"`
	// Parcel returns the metadata that a snapshot of a table must carry besides its rows, or nil. The position may be nil.
	Parcel func(t *schema.Table, at *archive.Position) ([]byte, error)
	// SchemaAfterChange waits until the node has applied the schema change that it is working on.
	SchemaAfterChange func() *schema.Snapshot

	// These values come from node.Options, which describes them.
	Dir         string
	FS          vfs.FS
	Log         *slog.Logger
	Partitioner token.Partitioner
}

// New returns a node's Service.
func New(o Options) *Service {
	return &Service{opts: needs.All(o), repairQueued: make(chan struct{}, 1)}
}

// HooksOptions name what the hooks of the engine need.
type HooksOptions struct {
	Cluster  *ringview.View
	Engine   *storage.Engine
	Store    *localdata.Store
	Gaps     *refill.Gaps
	Events   *tableevents.Log
	Settings *tuning.Store

	Salvager    *refillpart.Salvager
	ViewRecords *viewbuild.Records

	// Mounted implements storage.Hooks.Mounted.
	Mounted func() bool

	Log *slog.Logger
}
