package tableops

import (
	"context"
	"maps"
	"strings"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/operations/metrics"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/undo"
)

// UndoShares returns a function for undo.Options.Shares, which only one goroutine may call at a time.
func UndoShares(view *ringview.View, gaps *refill.Gaps, self *ring.Node, by token.Partitioner) func() map[string]*undo.Share {
	var of *ringview.State
	var byKeyspace map[string]*undo.Share
	return func() map[string]*undo.Share {
		if s := view.State(); s != of {
			of, byKeyspace = s, map[string]*undo.Share{}
			for name, p := range s.Placements.All() {
				// During a live migration, some rows may be only in the origin.
				if !schema.IsSystem(name) && !s.Meta.Migration.Moves(name) {
					byKeyspace[name] = shareIn(p, self, by)
				}
			}
		}
		if !gaps.Any() {
			return byKeyspace
		}
		shares := maps.Clone(byKeyspace)
		for t := range of.Snapshot.ByID.Values() {
			if whole, lost := byKeyspace[t.Keyspace], gaps.Of(t); whole != nil && len(lost) > 0 {
				shares[t.Keyspace+"."+t.Name] = &undo.Share{Ranges: whole.Ranges.Without(token.Union(by, lost...)), Replicas: whole.Replicas, Group: whole.Group}
			}
		}
		return shares
	}
}

// shareIn returns a node's part in a placement. Only with NetworkTopologyStrategy does each data center have quorums of its own.
func shareIn(p *ring.Placement, self *ring.Node, by token.Partitioner) *undo.Share {
	group := func(x *ring.Node) string {
		if p.Strategy.Kind == ring.NetworkTopology {
			return x.DC
		}
		return ""
	}
	share := &undo.Share{Ranges: rangesOf(p, self.ID, by).Without(owedRanges(p, by)), Replicas: map[string]int{}, Group: group(self)}
	for _, s := range p.Spans() {
		counts := map[string]int{}
		for _, x := range s.Replicas {
			counts[group(x)]++
			share.Replicas[group(x)] = max(share.Replicas[group(x)], counts[group(x)])
		}
	}
	return share
}

// owedRanges returns the token ranges whose replicas may still lack rows that a former replica owes them.
func owedRanges(p *ring.Placement, by token.Partitioner) token.Ranges {
	return rangesWhere(p.ForRead(cql.Quorum), by, func(s ring.Span) bool { return len(s.Debtors) > 0 })
}

// TablePast implements admin.Undoer.
func (ops *Service) TablePast(t operations.PastTable) (eras []undo.Era, now token.Ranges, err error) {
	if p := ops.opts.Cluster.State().Placements.Of(t.Keyspace); p != nil {
		now = ops.ownRanges(p)
	}
	if k := ops.opts.Engine.Undo(); k != nil {
		eras, err = k.Eras(t.Keyspace, t.Table)
	}
	return eras, now, err
}

// StagePast implements admin.Undoer.
func (ops *Service) StagePast(ctx context.Context, c operations.PastCopy) error {
	k := ops.opts.Engine.Undo()
	if k == nil {
		return operations.Refused("undo_window is off")
	}
	_, area, err := ops.restoreStaging(c.RestoreTarget)
	if err != nil {
		return err
	}
	wish := undo.Wish{Keyspace: c.Keyspace, Table: c.Table, ID: c.Original, At: c.At, Ranges: token.Union(ops.opts.Partitioner, c.Ranges...)}
	return area.Fill(ctx, func(dir string) error { return k.Copy(ctx, wish, dir) })
}

// CompleteCopy implements admin.Undoer.
func (ops *Service) CompleteCopy(ctx context.Context, id schema.UUID) error {
	_, err := ops.opts.Schemas.ApplySchema(ctx, func(s *schema.Snapshot, _ *schema.Env) (schema.Result, error) {
		t := s.ByID.At(id)
		if t == nil {
			return schema.Result{}, operations.Refused("table %s does not exist", id)
		}
		comment, incomplete := strings.CutPrefix(t.Options.Comment, schema.IncompleteCopy)
		if !incomplete {
			return schema.Result{NoOp: true}, nil
		}
		n, err := t.Moved(t.Keyspace, t.Name, t.ID)
		n.Options.Comment = comment
		updated := schema.Event{Change: "UPDATED", Target: "TABLE", Keyspace: t.Keyspace, Name: t.Name}
		return schema.Result{Change: &schema.PutTable{Table: n}, Events: []schema.Event{updated}}, err
	})
	return err
}

// undoState returns the zero value if the node has no undo window.
func (ops *Service) undoState() operations.Undo {
	k := ops.opts.Engine.Undo()
	if k == nil {
		return operations.Undo{}
	}
	s := k.Status()
	return operations.Undo{Window: int64(s.Window / time.Second), Reach: int64(s.Reach / time.Second), Crowded: s.Crowded}
}

// AddMetrics implements report.Metered.
func (ops *Service) AddMetrics(m *metrics.Node) {
	var s undo.Status
	if k := ops.opts.Engine.Undo(); k != nil {
		s = k.Status()
	}
	m.Own("undo_reach_seconds", "How far back the undo window reaches on this node.", int64(s.Reach/time.Second))
	m.Own("undo_bytes", "The size of the files that only the undo window keeps.", s.Bytes)
}

// AddVitals implements report.Vital.
func (ops *Service) AddVitals(v *operations.Vitals) { v.Undo = ops.undoState() }
