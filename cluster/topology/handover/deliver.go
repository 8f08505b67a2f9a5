package handover

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/helenusdb/helenus/cluster/antientropy/repair"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
)

// delivery lists the ranges of one node's debts in one keyspace and one stage, and the owners that must receive their rows.
type delivery struct {
	keyspace string
	stage    metadata.Stage
	// pieces has the held ranges. The field New of each piece lists its owners.
	pieces []ring.Shift
	// up and down divide the owners of all pieces by whether they can receive rows now.
	up, down []*ring.Node
	// homeless is set if a piece has no owner.
	homeless bool
}

// attempt is the comparison of a delivery with one owner. The field "shifted" identifies the placement (see metadata.HandOvers).
type attempt struct {
	keyspace string
	stage    metadata.Stage
	owner    schema.UUID
	shifted  uint64
}

// plan finds the owners of the ranges that a node holds.
func (k *Keeper) plan(s *metadata.State, holder schema.UUID, keyspace string, stage metadata.Stage) *delivery {
	d, held := &delivery{keyspace: keyspace, stage: stage}, s.Held(holder, keyspace, stage)
	p, err := s.Placement(s.Schema.Keyspaces.At(keyspace), k.o.Self)
	if d.homeless = err != nil; d.homeless {
		return d
	}
	for _, span := range p.Spans() {
		for _, r := range (token.Ranges{span.Range(k.o.Partitioner)}).Within(held) {
			d.pieces, d.homeless = append(d.pieces, ring.Shift{Range: r, New: span.Replicas}), d.homeless || len(span.Replicas) == 0
		}
	}
	for _, n := range (metadata.Shifts{keyspace: d.pieces}).Nodes((*ring.Shift).Gainers) {
		if k.o.Cluster.Alive(n) && !s.IsLost(n.ID) {
			d.up = append(d.up, n)
		} else {
			d.down = append(d.down, n)
		}
	}
	return d
}

// complete reports whether the delivery can reach all owners, and so can settle its debts.
func (d *delivery) complete() bool { return len(d.down) == 0 && !d.homeless }

// due returns the deliveries that are worth making now. Owners that are up get the owed rows even while others are down, because they
// already serve reads.
func (k *Keeper) due(s *metadata.State) (list []*delivery) {
	for _, stage := range []metadata.Stage{metadata.Owed, metadata.Doubtful} {
		for _, name := range k.resting(s, stage) {
			d := k.plan(s, k.o.Self.ID, name, stage)
			untried := slices.ContainsFunc(d.up, func(n *ring.Node) bool { return !k.served[attempt{name, stage, n.ID, s.Shifted}] })
			if stage == metadata.Owed && (d.complete() || untried) || d.complete() && untried {
				list = append(list, d)
			}
		}
	}
	return list
}

// deliver makes the deliveries that are due, and records those that have reached all owners.
func (k *Keeper) deliver(ctx context.Context) (failed error) {
	if len(k.due(k.state())) == 0 {
		return nil
	}
	// An older copy of the node's folder may list debts that have long ended, and whose tombstones are purged.
	if err := k.o.Cluster.CatchUp(ctx); err != nil {
		return fmt.Errorf("the cluster's metadata: %w", err)
	}
	s := k.state()
	var done []*delivery
	for _, d := range k.due(s) {
		switch arrived, err := k.carryOut(ctx, s, d); {
		case err != nil:
			failed = errors.Join(failed, fmt.Errorf("keyspace %s: %w", d.keyspace, err))
		case arrived:
			done = append(done, d)
			k.o.Log.Info("The owners have received the rows that this node owed them", slog.String("keyspace", d.keyspace))
		default:
			for _, n := range d.up {
				k.served[attempt{d.keyspace, d.stage, n.ID, s.Shifted}] = true
			}
		}
	}
	return errors.Join(failed, k.report(ctx, s, func(own metadata.Debts) {
		for _, d := range done {
			// An operator may have turned doubtful debts into owed ones during the delivery.
			sent := s.Held(k.o.Self.ID, d.keyspace, d.stage)
			for i, debt := range own[d.keyspace] {
				if debt.Stage == d.stage && len(debt.Ranges.Without(sent)) == 0 {
					own[d.keyspace][i].Stage = metadata.Delivered
				}
			}
		}
	}))
}

// carryOut sends the live owners the owed rows that they lack. Doubtful rows are only compared. The result is true if all owners now have
// all rows on disk.
func (k *Keeper) carryOut(ctx context.Context, s *metadata.State, d *delivery) (arrived bool, err error) {
	if d.complete() && k.Fence(s) < s.Shifted {
		if err := k.o.Cluster.Drain(ctx, s.Shifted); err != nil {
			return false, err
		}
		k.fence.Store(&fence{s.Generation, s.Shifted})
	}
	sweep := &repair.Sweep{Parts: k.parts(s, d), Preview: d.stage == metadata.Doubtful, Window: k.o.Window, Tally: new(repair.Tally)}
	if err := sweep.Run(ctx, k.o.Coordinator); err != nil || !d.complete() || (sweep.Preview && sweep.Tally.Sent.Load() > 0) {
		return false, err
	}
	for _, n := range d.up {
		if err := k.o.Cluster.Sync(ctx, n); err != nil {
			return false, fmt.Errorf("%v: %w", n.Internode, err)
		}
	}
	return true, nil
}

// parts returns the repairs of which a delivery consists.
func (k *Keeper) parts(s *metadata.State, d *delivery) (parts []repair.Part) {
	tables := tablesOf(s, d.keyspace)
	for _, t := range tables {
		hasViews := slices.ContainsFunc(tables, func(v *schema.Table) bool { return v.View != nil && v.View.Base == t.ID })
		for _, x := range d.pieces {
			if d.stage == metadata.Owed {
				// This node needs the writes that it has missed only in two cases. It may be an owner again. Or it may be the only node
				// that has the old base rows, and so can tell which view rows those writes have made outdated.
				push := !ring.Has(x.New, k.o.Self.ID) && !hasViews
				parts = append(parts, repair.Part{Table: t, Range: x.Range, Among: k.among(d.up...), Push: push})
				continue
			}
			// Each owner is compared separately, so that differences between the owners do not count.
			for _, n := range x.New {
				parts = append(parts, repair.Part{Table: t, Range: x.Range, Among: k.among(n), Push: true})
			}
		}
	}
	return parts
}

// among selects this node and some owners for a repair. A node that stops being an owner during the repair gets no more rows.
func (k *Keeper) among(owners ...*ring.Node) func([]*ring.Node) ([]*ring.Node, error) {
	return func(replicas []*ring.Node) ([]*ring.Node, error) {
		others := sliceutil.Filter(replicas, func(n *ring.Node) bool { return n.ID != k.o.Self.ID && ring.Has(owners, n.ID) })
		return append(others, k.o.Self), nil
	}
}
