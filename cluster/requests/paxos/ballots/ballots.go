// Package ballots fetches the Paxos ballots that a node lacks, because it has joined its cluster without data or has crashed.
package ballots

import (
	"context"
	"errors"
	"log/slog"
	"sync"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage"
)

// Options name what a Fetcher needs.
type Options struct {
	Life        *lifetime.Lifetime
	Self        *ring.Node
	Cluster     *ringview.View
	Engine      *storage.Engine
	Replica     *replica.Replica
	Coordinator *coordinator.Coordinator
	Events      *tableevents.Log

	// These values come from node.Options, which describes them.
	JoinWithoutData bool
	Log             *slog.Logger
	Partitioner     token.Partitioner
}

// New returns a Fetcher that has asked no node yet.
func New(o Options) *Fetcher {
	return &Fetcher{opts: needs.All(o)}
}

// Fetcher copies the ballots of a node's ranges from the other nodes.
type Fetcher struct {
	opts Options
	// gaveBallots holds the ids of the nodes from which FetchBallots has already fetched the Paxos ballots.
	gaveBallots sync.Map
}

// NoteBareJoin records that the node has joined with auto_bootstrap: false. Such a node lacks the Paxos ballots of its ranges, and the
// record makes FetchBallots fetch them later. The record is written only at the first start, and only if the cluster has user keyspaces.
func (f *Fetcher) NoteBareJoin() error {
	if !f.opts.JoinWithoutData || f.opts.Events.Records().Millis(tableevents.TruncationBegun, schema.UUID{}) != 0 {
		return nil
	}
	for name := range f.opts.Cluster.Schema().Keyspaces.Keys() {
		if !schema.IsSystem(name) {
			return errors.Join(f.opts.Events.Note(tableevents.JoinedBare, f.opts.Events.Mark(), schema.UUID{}),
				f.opts.Engine.Flush(f.opts.Life, localdata.EventsID))
		}
	}
	return nil
}

// FetchBallots copies the Paxos ballots of this node's ranges from the other nodes, if this node has joined without data. It is called
// during a repair or a rebuild, when the rows are copied too. Without the ballots, a conditional write could get a lower timestamp than
// the write before it.
//
// All nodes are asked, because the former owners of a range may have the only copies. If some nodes do not answer, the next call asks them
// again.
func (f *Fetcher) FetchBallots(ctx context.Context) {
	if known := f.opts.Events.Records(); known.Millis(tableevents.JoinedBare, schema.UUID{}) <= known.Millis(tableevents.BallotsFetched, schema.UUID{}) {
		return
	}
	s, all := f.opts.Cluster.State(), true
	for _, x := range f.opts.Cluster.Nodes() {
		if _, done := f.gaveBallots.Load(x.ID); done || x.ID == f.opts.Self.ID || s.Meta.IsLost(x.ID) {
			continue
		}
		if !f.opts.Cluster.Alive(x) {
			all = false
		} else if err := f.fetchBallotsFrom(ctx, s, x); err != nil {
			all = false
			f.opts.Log.Warn("Cannot fetch the ballots of conditional writes; the next repair tries again",
				slog.Any("node", x.Internode), slog.Any("reason", err))
		} else {
			f.gaveBallots.Store(x.ID, true)
		}
	}
	if all {
		// The error can be ignored. If the disk is failing, the caller finds out when it syncs its data.
		_ = f.opts.Events.Note(tableevents.BallotsFetched, f.opts.Events.Mark(), schema.UUID{})
	}
}

func (f *Fetcher) fetchBallotsFrom(ctx context.Context, s *ringview.State, x *ring.Node) error {
	for name := range s.Snapshot.Keyspaces.Keys() {
		p := s.Placements.Of(name)
		if p == nil || schema.IsSystem(name) {
			continue
		}
		if own := p.Ranges(f.opts.Partitioner, func(replicas []*ring.Node) bool { return ring.Has(replicas, f.opts.Self.ID) }); len(own) > 0 {
			if err := f.opts.Replica.InheritBallots(ctx, f.opts.Coordinator, x, name, own); err != nil {
				return err
			}
		}
	}
	return nil
}
