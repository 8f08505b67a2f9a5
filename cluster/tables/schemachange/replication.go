package schemachange

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// returnTime is how long an ALTER KEYSPACE waits for returning replicas to get the writes that they have missed. It is well below the
// timeouts of drivers.
const returnTime = time.Second

// replicationPlan says how a schema change moves the rows of a keyspace.
type replicationPlan struct {
	// spread is set if a move must copy the rows before the new replicas serve reads.
	spread bool
	// returning holds the ranges that former replicas get back at once.
	returning metadata.Shifts
	warnings  []string
}

// planReplication decides whether a schema change starts a move.
//
// While a node is down, two changes start no move, and so take effect at once. One only removes replicas, and the other gives the ranges
// back to replicas that still have their rows. Operators make these changes in order to keep working without the node. The metadata record
// what the old replicas then owe the new ones.
func (ss *Changer) planReplication(s *metadata.State, c schema.Change) (p replicationPlan) {
	warn := func(format string, args ...any) { p.warnings = append(p.warnings, fmt.Sprintf(format, args...)) }
	shifts := s.ShiftsBy(c)
	all := shifts.Nodes(func(x *ring.Shift) []*ring.Node { return slices.Concat(x.Old, x.New) })
	down := sliceutil.Find(all, func(x *ring.Node) bool { return !ss.opts.Cluster.Alive(x) })
	switch {
	case down == nil:
		p.spread = len(all) > 0
	case s.MustSpread(c) || !s.GainersHold(shifts):
		p.spread = true
		warn("Node %v is down. Reads use the old replicas until the new ones have their data, which may need that node.", down.Internode)
	default:
		p.returning = shifts
		warn("Node %v is down, so the change takes effect at once. The old replicas keep their rows until the new ones have received "+
			"them. Reads may miss rows for as long as nodetool status shows them as owed.", down.Internode)
	}
	if ss.opts.Cluster.HasPeers() {
		for _, name := range ss.opts.Cluster.CopyCheck(s).Stranded(shifts) {
			warn("Some rows of keyspace %s cannot be copied, because they have no new replica, or no old one that is up. "+
				"The nodes that have those rows keep them.", name)
		}
	}
	return p
}

// updateReturning repairs the ranges that former replicas have got back, so that the client's next read finds the writes that those
// replicas have missed. A large keyspace needs longer than returnTime. That is no error, because the missed writes are owed as well.
func (ss *Changer) updateReturning(ctx context.Context, shifts metadata.Shifts) {
	sweep := &repair.Sweep{Window: ss.opts.SweepWindow}
	live := func(replicas []*ring.Node) ([]*ring.Node, error) {
		return sliceutil.Filter(replicas, ss.opts.Cluster.Alive), nil
	}
	for name, list := range shifts {
		for _, t := range localdata.TablesOf(ss.opts.Cluster.Schema(), name) {
			for _, x := range list {
				if len(x.Gainers()) > 0 {
					sweep.Parts = append(sweep.Parts, repair.Part{Table: t, Range: x.Range, Among: live})
				}
			}
		}
	}
	if len(sweep.Parts) > 0 {
		ctx, cancel := context.WithTimeout(ctx, returnTime)
		defer cancel()
		_ = sweep.Run(ctx, ss.opts.Coordinator)
	}
}
