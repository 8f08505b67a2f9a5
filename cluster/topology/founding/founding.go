// Package founding is the part of a node that keeps clients away from a new cluster until its init files have run. The node that founded
// the cluster runs the files while the others join, because a file may need several nodes. The metadata log says how far the founder has
// come, so that fact survives a kill of any node.
package founding

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/repair"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage"
)

const (
	// look is the pause between two checks of the ring, and remindEvery the time between two log lines about one wait.
	look, remindEvery = 50 * time.Millisecond, 30 * time.Second
	proposeTime       = 10 * time.Second
	// spreadPatience is how long the finished files wait for a node that is down or is still joining.
	spreadPatience = time.Minute
)

// Options name what the Service needs.
type Options struct {
	Life        *lifetime.Lifetime
	Cluster     *ringview.View
	Meta        *metadata.Service
	Peers       *internode.Peers `nil:"on a standalone node"`
	UUIDs       *clock.UUIDs
	Engine      *storage.Engine
	Coordinator *coordinator.Coordinator
	Partitioner token.Partitioner
	SweepWindow int64
	Log         *slog.Logger
}

// Service reports the progress of the init files on the founder, and waits for it on the other nodes.
type Service struct{ opts Options }

// New returns a Service.
func New(o Options) *Service { return &Service{needs.All(o)} }

// IsMine reports whether the cluster waits for the init files of this node.
func (f *Service) IsMine() bool { return f.opts.Cluster.Metadata().Init.Node == f.opts.Meta.HostID() }

// IsAlone reports whether this node speaks with no other node, now or later.
func (f *Service) IsAlone() bool { return f.opts.Peers == nil }

// has reports whether there is no point in waiting for a stage any longer.
func (f *Service) has(stage metadata.InitStage) bool {
	now := f.opts.Cluster.Metadata().InitStage()
	return now == stage || now == metadata.InitDone || f.opts.Life.Retiring() || f.IsAlone() && f.opts.Cluster.HasPeers()
}

// Await waits until the founder has reached a stage, or has finished.
func (f *Service) Await(ctx context.Context, stage metadata.InitStage) error {
	for logged := (time.Time{}); !f.has(stage); {
		if s := f.opts.Cluster.Metadata(); time.Since(logged) > remindEvery && s.InitStage() != metadata.InitDone {
			logged = time.Now()
			f.opts.Log.Info(fmt.Sprintf("Waiting until node %v has run the init files of the cluster. If that node has stopped, read its log and "+
				"start it again. If it is lost, run nodetool removenode %v", s.Node(s.Init.Node).Internode, s.Init.Node))
		}
		if err := backoff.Sleep(ctx, look); err != nil {
			return err
		}
	}
	return nil
}

// Report tells the other nodes that this node has reached a stage. It does nothing unless they wait for this node.
func (f *Service) Report(ctx context.Context, stage metadata.InitStage) error {
	for f.IsMine() && !f.has(stage) {
		limited, cancel := context.WithTimeout(ctx, proposeTime)
		err := f.opts.Meta.ReportInit(limited, f.opts.UUIDs.Next(), stage)
		if cancel(); err == nil {
			return nil
		}
		if stopped := backoff.Sleep(ctx, time.Second); stopped != nil {
			return stopped
		}
		f.opts.Log.Warn("Waiting for a majority of the nodes, to record the progress of the init files", slog.Any("reason", err))
	}
	return nil
}

// Unrest returns a reason why a correct statement may fail now, or nil.
func (f *Service) Unrest() error {
	if f.IsAlone() {
		return nil
	}
	s := f.opts.Cluster.Metadata()
	for _, x := range s.Topology.Nodes() {
		if !f.opts.Cluster.Alive(x) {
			return fmt.Errorf("node %v is down", x.Internode)
		}
	}
	for keyspace := range s.Debts {
		if s.Debts.Any(keyspace, metadata.Owed) {
			return fmt.Errorf("rows of %s are on their way to a new node", keyspace)
		}
	}
	if !s.AtRest() {
		return errors.New("data are moving between the nodes")
	}
	return nil
}

// Upsets returns a number that changes whenever a node comes, goes or moves data.
func (f *Service) Upsets() uint64 {
	if f.IsAlone() {
		return 0
	}
	s := f.opts.Cluster.Metadata()
	return f.opts.Peers.Gossip.Changes() + s.LastMove + uint64(len(s.Topology.Nodes()))
}

// Spread brings the rows of the init files to all their replicas. The files write at the level ONE, and often while replicas are still
// starting. A node that stays away does not hold the cluster up for long, because hints and repairs will bring it the rows.
func (f *Service) Spread(ctx context.Context) error {
	for begun := time.Now(); !f.IsAlone() && f.opts.Cluster.HasPeers(); {
		before, err := f.Upsets(), f.Unrest()
		if err == nil {
			what := &repair.Sweep{Parts: f.sharedRanges(), Window: f.opts.SweepWindow}
			err = what.Run(ctx, f.opts.Coordinator)
		}
		if err == nil && f.Upsets() == before {
			break
		}
		if time.Since(begun) > spreadPatience {
			f.opts.Log.Warn("Some replicas may lack rows of the init files until the next repair", slog.Any("reason", err))
			break
		}
		if err := backoff.Sleep(ctx, look); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// Sync makes the rows that the init files have written to this node durable.
func (f *Service) Sync() error { return f.opts.Engine.Sync() }

// sharedRanges returns the ranges with several replicas, of all tables that init files can write to.
func (f *Service) sharedRanges() (parts []repair.Part) {
	s := f.opts.Cluster.State()
	for t := range s.Snapshot.ByID.Values() {
		if schema.IsSystem(t.Keyspace) && t.Keyspace != "system_auth" {
			continue
		}
		for _, span := range s.Placements.Of(t.Keyspace).Spans() {
			for _, r := range token.Union(f.opts.Partitioner, span.Range(f.opts.Partitioner)) {
				if len(span.Replicas) > 1 {
					parts = append(parts, repair.Part{Table: t, Range: r})
				}
			}
		}
	}
	return parts
}
