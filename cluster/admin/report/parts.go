package report

import (
	"context"
	"net/netip"
	"time"

	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/checkup"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
	"github.com/helenusdb/helenus/cluster/operations/system"
	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/latency"
)

// Parts is what the reports need of the node's other parts. Each part adds its own metrics, facts and vitals, so a new figure changes
// only the part that has it.
type Parts struct {
	// All lists the parts. Each of them may implement Metered, Checked and Vital.
	All []any

	Gossiper interface {
		GossipRunning() bool
		GossipValue(node netip.AddrPort, s gossip.State) string
		Endpoints() []gossip.Endpoint
		LoadOf(x *ring.Node) int64
	}
	Hints interface {
		Counts() (kept, sent int64)
		PendingBytes() int64
		PendingByHost() []system.PendingHints
	}
	Members interface {
		Mode() string
		Changes() []operations.RingChange
		Owed() []operations.Debt
		Streams() []operations.StreamProgress
		StreamedOut() bool
	}
	Proxy interface {
		Requests() (reads, writes int64)
		ReadRepairs() int64
		Latencies() (read, scan, write, casRead, casWrite latency.Distribution)
		TableLatencies(id schema.UUID) (read, scan, write latency.Distribution, written int64)
	}
	Suspects interface {
		Suspect(x *ring.Node) bool
		IsSick(peer netip.AddrPort) bool
		Unready() error
	}
	Tables interface {
		CompactionStats() (operations.CompactionStats, error)
		ListSnapshots() ([]operations.Snapshot, error)
	}
	BuiltViews                 func() []system.BuiltView
	ClockWarnings, RefillWaits func() []string
	Feeds                      func() []operations.FeedStatus
	NativeRunning              func() bool
}

// Metered is a part that has metrics.
type Metered interface{ AddMetrics(m *metrics.Node) }

// Checked is a part that has facts for nodetool checkup. The part must do without a slow measurement that has not ended by "until".
type Checked interface {
	AddFacts(ctx context.Context, until time.Time, f *checkup.Facts) error
}

// Vital is a part that has figures for nodetool vitals and the web console.
type Vital interface{ AddVitals(v *operations.Vitals) }

// partsAs returns the parts that implement the interface T.
func partsAs[T any](rep *Reporter) (all []T) {
	for _, p := range rep.opts.All {
		if t, ok := p.(T); ok {
			all = append(all, t)
		}
	}
	return all
}
