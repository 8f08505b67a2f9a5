// Package schemachange proposes changes of the schema to the metadata log, and builds the indexes that they add.
package schemachange

import (
	"github.com/helenusdb/helenus/cluster/internal/clock"
	"github.com/helenusdb/helenus/cluster/internal/coordinator"
	"github.com/helenusdb/helenus/cluster/internal/health"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/part/healthwatch"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/internal/transaction"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage"
)

// Options name what a Changer needs.
type Options struct {
	Life        *lifetime.Lifetime
	Cluster     *ringview.View
	Meta        *metadata.Service
	Clock       *clock.Clock
	UUIDs       *clock.UUIDs
	Engine      *storage.Engine
	Coordinator *coordinator.Coordinator
	Settings    *tuning.Store
	Monitor     *health.Monitor `nil:"on a standalone node"`

	Health *healthwatch.Service
	Modes  *transaction.Modes

	// These values come from cluster.Options, which describes them.
	DefaultIndex      string
	MaterializedViews bool
	SweepWindow       int64
	TableDefaults     schema.Defaults
}

// New returns a node's Changer.
func New(o Options) *Changer {
	return &Changer{opts: needs.All(o)}
}
