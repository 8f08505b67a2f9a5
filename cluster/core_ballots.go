package cluster

import (
	"context"

	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/tableevents"
	"github.com/helenusdb/helenus/cql/schema"
)

// noteBareJoin remembers at the first start that the node has skipped its share of a cluster with tables.
func (n *core) noteBareJoin() error {
	if !n.opts.Peers.JoinWithoutData || n.events.Records().Millis(tableevents.TruncationBegun, schema.UUID{}) != 0 {
		return nil
	}
	for name := range n.Schema().Keyspaces.Keys() {
		if !schema.IsSystem(name) {
			return n.events.Note(tableevents.JoinedBare, n.events.Mark(), schema.UUID{})
		}
	}
	return nil
}

// fetchBallots gives a node that has joined without data the ballots that go with the rows of a repair or a rebuild. Without
// them, a conditional write could get a lower timestamp than the one before it. The former owners may have the only
// copies, so it asks all nodes. It asks again next time if one is down.
func (n *core) fetchBallots(ctx context.Context) error {
	if known := n.events.Records(); known.Millis(tableevents.JoinedBare, schema.UUID{}) <= known.Millis(tableevents.BallotsFetched, schema.UUID{}) {
		return nil
	}
	s, all := n.state.Load(), true
	for _, x := range n.nodes() {
		if x.ID == n.self.ID || s.meta.IsLost(x.ID) {
			continue
		}
		if !n.alive(x) {
			all = false
			continue
		}
		for name := range s.snapshot.Keyspaces.Keys() {
			p := s.placements.Of(name)
			if p == nil || schema.IsSystem(name) {
				continue
			}
			own := p.Ranges(n.opts.Partitioner, func(replicas []*ring.Node) bool { return ring.Has(replicas, n.self.ID) })
			if len(own) == 0 {
				continue
			}
			if err := n.replica.InheritBallots(ctx, n.coord, x, name, own); err != nil {
				return err
			}
		}
	}
	if !all {
		return nil
	}
	return n.events.Note(tableevents.BallotsFetched, n.events.Mark(), schema.UUID{})
}
