package cluster

import (
	"context"
	"errors"
	"log/slog"

	"github.com/helenusdb/helenus/cluster/internal/tableevents"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
)

// noteBareJoin records that the node has joined with auto_bootstrap: false. Such a node lacks the Paxos ballots of its ranges, and the
// record makes fetchBallots fetch them later. The record is written only at the first start, and only if the cluster has user keyspaces.
func (n *core) noteBareJoin() error {
	if !n.opts.Peers.JoinWithoutData || n.events.Records().Millis(tableevents.TruncationBegun, schema.UUID{}) != 0 {
		return nil
	}
	for name := range n.Schema().Keyspaces.Keys() {
		if !schema.IsSystem(name) {
			return errors.Join(n.events.Note(tableevents.JoinedBare, n.events.Mark(), schema.UUID{}), n.engine.Flush(n.life, eventsID))
		}
	}
	return nil
}

// fetchBallots copies the Paxos ballots of this node's ranges from the other nodes, if this node has joined without data. It is called
// during a repair or a rebuild, when the rows are copied too. Without the ballots, a conditional write could get a lower timestamp than
// the write before it.
//
// All nodes are asked, because the former owners of a range may have the only copies. If some nodes do not answer, the next call asks them
// again.
func (n *core) fetchBallots(ctx context.Context) {
	if known := n.events.Records(); known.Millis(tableevents.JoinedBare, schema.UUID{}) <= known.Millis(tableevents.BallotsFetched, schema.UUID{}) {
		return
	}
	s, all := n.state.Load(), true
	for _, x := range n.nodes() {
		if _, done := n.gaveBallots.Load(x.ID); done || x.ID == n.self.ID || s.meta.IsLost(x.ID) {
			continue
		}
		if !n.alive(x) {
			all = false
		} else if err := n.fetchBallotsFrom(ctx, s, x); err != nil {
			all = false
			n.opts.Log.Warn("Cannot fetch the ballots of conditional writes; the next repair tries again", slog.Any("node", x.Internode), slog.Any("reason", err))
		} else {
			n.gaveBallots.Store(x.ID, true)
		}
	}
	if all {
		// The error can be ignored. If the disk is failing, the caller finds out when it syncs its data.
		_ = n.events.Note(tableevents.BallotsFetched, n.events.Mark(), schema.UUID{})
	}
}

func (n *core) fetchBallotsFrom(ctx context.Context, s *state, x *ring.Node) error {
	for name := range s.snapshot.Keyspaces.Keys() {
		p := s.placements.Of(name)
		if p == nil || schema.IsSystem(name) {
			continue
		}
		if own := p.Ranges(n.opts.Partitioner, func(replicas []*ring.Node) bool { return ring.Has(replicas, n.self.ID) }); len(own) > 0 {
			if err := n.replica.InheritBallots(ctx, n.coord, x, name, own); err != nil {
				return err
			}
		}
	}
	return nil
}
