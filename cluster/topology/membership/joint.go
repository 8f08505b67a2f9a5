package membership

import (
	"context"
	"log/slog"
	"time"

	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/internal/backoff"
)

// These are the values of the setting joint_moves, besides the default "auto".
const jointAlways, jointNever = "always", "never"

func (mb *Service) jointMoves() string { return mb.opts.Settings.AtStart().Word(tuning.JointMoves) }

// widen tries once to bring the cluster to metadata.WideFormat. The nodes "dead" need not agree.
func (mb *Service) widen(ctx context.Context, dead ...schema.UUID) error {
	ctx, cancel := context.WithTimeout(ctx, moveTimeout)
	defer cancel()
	return mb.opts.Meta.Raise(ctx, mb.opts.UUIDs.Next(), metadata.WideFormat, dead...)
}

func (mb *Service) widenSoon() {
	mb.opts.Life.Go(func() {
		if err := mb.widen(mb.opts.Life); err != nil {
			mb.opts.Log.Info("This node cannot move together with others, so it waits for its turn", slog.Any("reason", err))
		}
	})
}

// widenWhenPossible carries out "joint_moves: always".
func (mb *Service) widenWhenPossible() {
	pause, warned := backoff.Pause{First: time.Second, Most: time.Minute}, false
	for !mb.opts.Cluster.Metadata().IsWide() && backoff.Sleep(mb.opts.Life, pause.Next()) == nil {
		if err := mb.widen(mb.opts.Life); err != nil && !warned {
			mb.opts.Log.Warn("joint_moves: always takes effect when all nodes are up and support it", slog.Any("reason", err))
			warned = true
		}
	}
}

// spareMoves keeps the removal of a dead node from cancelling moves that do not concern it. The removal can be taken back, so the dead node
// must be known to have run this version, which is the first that audits its debts.
func (mb *Service) spareMoves(ctx context.Context, removal *metadata.MoveStep) {
	if s := mb.opts.Cluster.Metadata(); mb.jointMoves() != jointNever && s.IsAudited(removal.Node) && s.GainsByWidening(removal) {
		_ = mb.widen(ctx, removal.Node) // after a failure, those moves are cancelled
	}
}

// leaveStep returns the step that decommissions this node. A node that may owe rows leaves alone, because it cannot deliver them while
// other nodes move.
func (mb *Service) leaveStep() *metadata.MoveStep {
	s, self := mb.opts.Cluster.Metadata(), mb.opts.Self.ID
	together := mb.jointMoves() != jointNever && s.IsAudited(self) && len(s.Debts.Of(self)) == 0
	return &metadata.MoveStep{Action: metadata.Leave, Node: self, Together: together}
}

// gatherTime implements mover.Options.Gather. A second for each GiB is a small part of the time that the copy will take.
func (mb *Service) gatherTime() time.Duration {
	var fullest int64
	for _, x := range ring.InDC(mb.opts.Cluster.Nodes(), mb.opts.Self.DC) {
		if x.ID != mb.opts.Self.ID {
			fullest = max(fullest, mb.opts.Gossiper.LoadOf(x))
		}
	}
	return min(time.Duration(fullest>>30)*time.Second, time.Minute)
}

// hasRoom reports whether the node could store all its data once more.
func (mb *Service) hasRoom() bool {
	load, unknown := mb.opts.Store.Load()
	free, _, err := mb.opts.Engine.Space(mb.opts.Dir)
	return unknown == nil && err == nil && free > load
}
