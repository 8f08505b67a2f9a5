package membership

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cluster/antientropy/repair"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// Rebuild implements admin.Mover. It fetches the rows of this node's ranges that other replicas have and this node lacks. Source:
// StorageService.rebuild.
func (mb *Service) Rebuild(ctx context.Context, o operations.RebuildOptions) error {
	switch dcs := mb.opts.Cluster.Datacenters(); {
	case o.DataCenter != "" && !slices.Contains(dcs, o.DataCenter):
		return operations.Argument("Provided datacenter '%s' is not a valid datacenter, available datacenters are: %s", o.DataCenter, strings.Join(dcs, ","))
	case o.DataCenter == mb.opts.Self.DC && o.ExcludeLocalDC:
		return operations.Argument("Cannot set source data center to be local data center, when excludeLocalDataCenter flag is set")
	case o.Tokens != "" && o.Keyspace == "":
		return operations.Argument("Cannot specify tokens without keyspace.")
	case o.Keyspace != "" && mb.opts.Cluster.Schema().Keyspaces.At(o.Keyspace) == nil:
		return operations.Argument("Keyspace %s does not exist", o.Keyspace)
	}
	ranges, err := mb.opts.Cluster.ParseRanges(o.Tokens)
	if err != nil {
		return err
	}
	if o.Sources, err = mb.opts.Cluster.Resolve(ctx, o.Sources); err != nil {
		return operations.Argument("Unknown host specified %v", err)
	}
	var incomplete error
	for _, name := range slices.Sorted(mb.opts.Cluster.Schema().Keyspaces.Keys()) {
		if o.Keyspace != "" && o.Keyspace != name {
			continue
		}
		if err := mb.opts.Cluster.AwaitReplication(ctx, name); err != nil {
			return err
		}
		if err := mb.rebuildKeyspace(ctx, name, ranges, &o); errors.Is(err, errRolesMissed) {
			incomplete = err
		} else if err != nil {
			return err
		}
	}
	mb.opts.Ballots.FetchBallots(ctx)
	return errors.Join(incomplete, mb.opts.Engine.Sync())
}

// errRolesMissed does not end a rebuild early, so that the users' keyspaces are still copied.
var errRolesMissed = errors.New("all else is rebuilt, but some ranges of system_auth are not, because their sources are down. " +
	"Run nodetool rebuild -ks system_auth when they are back")

func (mb *Service) rebuildKeyspace(ctx context.Context, name string, ranges token.Ranges, o *operations.RebuildOptions) (err error) {
	s, by := mb.opts.Cluster.State(), mb.opts.Partitioner
	p := s.Placements.Of(name)
	if p == nil {
		return nil // it was dropped meanwhile
	}
	own := p.Ranges(by, func(replicas []*ring.Node) bool { return ring.Has(replicas, mb.opts.Self.ID) })
	if strange := ranges.Without(own); o.Tokens != "" && len(strange) > 0 {
		return operations.Argument("The specified range %s is not a range that is owned by this node. Please ensure that all token ranges "+
			"specified to be rebuilt belong to this node.", mb.opts.Cluster.RangeText(strange[0]))
	}
	what := &repair.Sweep{Pull: true, Window: mb.opts.SweepWindow}
	for _, span := range p.Spans() {
		sources := rebuildSources(mb.opts.Self, span.Replicas, o)
		chosen := len(sources)
		sources = sliceutil.Filter(sources, mb.opts.Cluster.Alive)
		among := repair.PullFrom(mb.opts.Coordinator, sources)
		for _, r := range (token.Ranges{span.Range(by)}).Within(own).Within(ranges) {
			// System keyspaces are exempt from this check. Their default replication ignores data centers, so the chosen data center may
			// have no replica of a range.
			if len(sources) == 0 && len(span.Replicas) > 1 && !schema.IsSystem(name) {
				return operations.Failed("Unable to find sufficient sources for streaming range %s in keyspace %s", mb.opts.Cluster.RangeText(r), name)
			}
			if len(sources) == 0 && chosen > 0 && name == "system_auth" {
				err = errRolesMissed
			}
			for _, t := range localdata.TablesOf(s.Snapshot, name) {
				what.Parts = append(what.Parts, repair.Part{Table: t, Range: r, Among: among})
			}
		}
	}
	if err := what.Run(ctx, mb.opts.Coordinator); err != nil {
		return operations.Failed("Error while rebuilding node: %v", err)
	}
	return err
}
