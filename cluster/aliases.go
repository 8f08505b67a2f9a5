package cluster

import (
	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/internal/part/clients"
	"github.com/helenusdb/helenus/cluster/internal/part/feedhost"
	"github.com/helenusdb/helenus/cluster/internal/part/repair"
	"github.com/helenusdb/helenus/cluster/internal/part/report"
	"github.com/helenusdb/helenus/cluster/internal/part/tableops"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

// These types belong to the parts of a node, which packages outside the folder cluster cannot import.
type (
	NativeTransport = clients.NativeTransport
	Reach           = clients.Reach
	FeedSink        = feedhost.FeedSink
	Facts           = report.Facts
	Inspected       = report.Inspected
	Inspector       = report.Inspector
	Member          = report.Member
	View            = report.View
	SnapshotOptions = tableops.SnapshotOptions
)

// The values of Reach.
const (
	NewNode     = clients.NewNode
	NodeUp      = clients.NodeUp
	NodeDown    = clients.NodeDown
	RemovedNode = clients.RemovedNode
	MovedNode   = clients.MovedNode
)

// DefaultFullRepair is the default of auto_repair_full_interval.
const DefaultFullRepair = repair.DefaultFullRepair

// ErrUnknownQuestion is what Inspected.Answer returns for a question that only a later version knows.
var ErrUnknownQuestion = report.ErrUnknownQuestion

// SpansOf returns the token ranges that the given node replicates. Adjacent ranges are joined.
func SpansOf(p *ring.Placement, host schema.UUID, by token.Partitioner) []admin.Span {
	return tableops.SpansOf(p, host, by)
}
