// Package membership is a node's part in changes of the ring. It runs the packages mover and handover, and carries out the nodetool
// commands that add, move and remove nodes.
package membership

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"math"
	"net"
	"net/netip"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/hint"
	"github.com/helenusdb/helenus/cluster/antientropy/refill"
	"github.com/helenusdb/helenus/cluster/internal/internode"
	"github.com/helenusdb/helenus/cluster/internal/lifetime"
	"github.com/helenusdb/helenus/cluster/internal/localdata"
	"github.com/helenusdb/helenus/cluster/internal/needs"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/messaging/loop"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/peers/clock"
	"github.com/helenusdb/helenus/cluster/peers/gossip"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cluster/requests/replica"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/topology/handover"
	"github.com/helenusdb/helenus/cluster/topology/mover"
	"github.com/helenusdb/helenus/cluster/topology/stream"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/cql/tuning"
	"github.com/helenusdb/helenus/storage"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Options name what a Service needs.
type Options struct {
	Life        *lifetime.Lifetime
	Self        *ring.Node
	Cluster     *ringview.View
	Meta        *metadata.Service
	Peers       *internode.Peers `nil:"on a standalone node"`
	Clock       *clock.Clock
	UUIDs       *clock.UUIDs
	Engine      *storage.Engine
	Store       *localdata.Store
	Replica     *replica.Replica
	Coordinator *coordinator.Coordinator
	Settings    *tuning.Store
	Gaps        *refill.Gaps

	Ballots  interface{ FetchBallots(context.Context) }
	Clients  interface{ StopClients(context.Context) error }
	Gossiper interface {
		ServeClients(on bool)
		Leave()
		LoadOf(x *ring.Node) int64
		GossipValue(node netip.AddrPort, s gossip.State) string
	}
	Hints interface{ OnHints(func(*hint.Keeper)) bool }
	Views interface{ Building() bool }

	Distance func(peer netip.AddrPort) messaging.Distance
	Learner  func() mover.Learner
	// AskToSync makes another node sync its data to disk.
	AskToSync func(ctx context.Context, x *ring.Node, timeout time.Duration) error
	// Whole returns an error if this node has lost any of the rows that the receiver of a stream asks for.
	Whole func(w stream.Want) error

	// These values come from node.Options, which describes them.
	Dir            string
	FS             vfs.FS
	JoinerPatience time.Duration
	Log            *slog.Logger
	Partitioner    token.Partitioner
	Streams        stream.Settings
	SweepWindow    int64
}

// New returns a Service that takes part in no move until StartMover is called.
func New(o Options) *Service {
	mb := &Service{opts: needs.All(o)}
	mb.Debts = mb.newDebtKeeper()
	mb.Data = mb.newMoverData()
	return mb
}

const (
	// moveTimeout limits the wait for the metadata log to decide or deliver one step of a move.
	moveTimeout = 10 * time.Second
	// sessionsIn is how many streams to this node may be open at once. Only a few of them transfer files at the same time.
	sessionsIn = 16
	// receiptsDir is the directory in the node's folder that records which tables a move has streamed. The name cannot clash with a
	// keyspace's directory, because it contains a dot.
	receiptsDir = "streamed.tmp"
)

// Service is this node's part in changes of the ring: it joins, moves, leaves, and removes dead nodes.
type Service struct {
	opts Options

	// Data copies and removes this node's rows when token ranges move.
	Data *mover.Data
	// Debts delivers the rows that this node owes to their owners.
	Debts *handover.Keeper
	moves atomic.Pointer[moves] // nil without peers
	// The flag "outside" is set while the node waits for nodetool join. The flag "decommissioned" is set when the node has left the
	// cluster. The flag "streamedOut" is set before that if the new owners have received the node's rows.
	outside, decommissioned, streamedOut atomic.Bool
	// importing counts the running SSTable imports. No stream may begin during an import, because it would miss the imported rows.
	importing atomic.Int32
}

// moves is the node's Mover and the goroutine that it runs on.
type moves struct {
	*mover.Mover
	loop *loop.Loop
	// departed is closed when the node leaves the cluster, or finds that it was removed.
	departed chan struct{}
	// hasRoom is the latest result of Service.hasRoom.
	hasRoom atomic.Bool
}

// newMoverData creates the mover.Data, which copies and removes this node's data when token ranges move.
func (mb *Service) newMoverData() *mover.Data {
	streams := stream.New(stream.Options{
		Settings: mb.opts.Streams, Engine: mb.opts.Engine, Now: time.Now, NewID: mb.opts.UUIDs.Next, Log: mb.opts.Log,
		Dial: func(_ context.Context, to netip.AddrPort, host schema.UUID) (io.ReadWriteCloser, error) {
			return mb.opts.Peers.DialStream(to, host)
		},
		Whole:  mb.opts.Whole,
		Remote: func(a netip.AddrPort) bool { return mb.opts.Distance(a) == messaging.Remote },
		Admit: func(ctx context.Context, p stream.Plan) error {
			ctx, cancel := context.WithTimeout(ctx, moveTimeout)
			defer cancel()
			_ = mb.opts.Cluster.AwaitMetadata(ctx, func(s *metadata.State) bool { return s.Epoch >= p.Epoch }) // on a timeout, mover.Admit reports the stale epoch
			if mb.opts.Views.Building() {
				return errors.New("the node is building a materialized view from these rows")
			}
			if mb.importing.Load() > 0 {
				return errors.New("the node is importing SSTables")
			}
			return mover.Admit(mb.opts.Cluster.Metadata(), p)
		},
	})
	return &mover.Data{
		Self: mb.opts.Self.ID, Partitioner: mb.opts.Partitioner, State: mb.opts.Cluster.Metadata,
		Alive: mb.opts.Cluster.Alive, Engine: mb.opts.Engine, Coordinator: mb.opts.Coordinator,
		Placement: mb.opts.Cluster.PlacementOf, Audit: mb.Debts.Audit, EndDoubt: mb.Debts.EndDoubt, Snapshot: mb.snapshotForGood,
		Acceptor: mb.opts.Replica, Learner: mb.opts.Learner,
		Gaps: mb.opts.Gaps, Streams: streams, Sessions: sessionsIn, Window: mb.opts.SweepWindow,
		Log:      mb.opts.Log,
		Receipts: mover.Receipts{FS: mb.opts.FS, Dir: path.Join(mb.opts.Dir, receiptsDir)},
	}
}

// HoldStreams keeps other nodes from starting to stream this node's rows, until release is called. release may be called more than once.
// HoldStreams fails if a move of the table's data to or from this node is already under way.
func (mb *Service) HoldStreams(t *schema.Table) (release func(), err error) {
	mb.importing.Add(1)
	release = sync.OnceFunc(func() { mb.importing.Add(-1) })
	if err := mb.opts.Cluster.RefuseWhileMoving(t); err != nil {
		release()
		return nil, err
	}
	return release, nil
}

// ServeStream answers a node that copies data from this one.
func (mb *Service) ServeStream(from netip.AddrPort, c net.Conn) {
	if mb.moves.Load() == nil {
		_ = c.Close() // this node is starting; the other one tries again
		return
	}
	mb.Data.Streams.Serve(mb.opts.Life, from, c)
}

// StartMover starts the mover.Mover, which does this node's part in changes of the ring.
func (mb *Service) StartMover() {
	l := loop.New(mb.opts.Peers, nil)
	work := func(job func(context.Context) error, done func(error)) func() {
		ctx, cancel := context.WithCancel(mb.opts.Life)
		mb.opts.Life.Go(func() {
			defer cancel()
			if err := job(ctx); mb.opts.Life.Err() == nil {
				l.Post(func() { done(err) })
			}
		})
		return cancel
	}
	propose := func(step *metadata.MoveStep, done func()) {
		work(func(ctx context.Context) error {
			_, err := mb.proposeStep(ctx, step)
			return err
		}, func(error) { done() })
	}
	m := &moves{loop: l, departed: make(chan struct{})}
	options := mover.Options{Data: mb.Data, Work: work, Propose: propose, JoinerPatience: mb.opts.JoinerPatience, HasRoom: m.hasRoom.Load}
	if mb.jointMoves() != jointNever {
		options.Widen, options.Gather = mb.widenSoon, mb.gatherTime
	}
	m.Mover = mover.New(l, options)
	go l.Run()
	mb.moves.Store(m)
	l.Post(m.Look)
	mb.opts.Life.Go(mb.leaveWhenRemoved)
	mb.opts.Life.Go(func() { mb.watchMoves(m) })
	if mb.jointMoves() == jointAlways {
		mb.opts.Life.Go(mb.widenWhenPossible)
	}
}

func (mb *Service) proposeStep(ctx context.Context, step *metadata.MoveStep) (metadata.Outcome, error) {
	ctx, cancel := context.WithTimeout(ctx, moveTimeout)
	defer cancel()
	return mb.opts.Meta.Propose(ctx, &metadata.Command{ID: mb.opts.UUIDs.Next(), Move: step})
}

// Fence returns the oldest epoch from which this node accepts requests for data.
func (mb *Service) Fence() uint64 {
	if mb.opts.Life.Expelled() {
		return math.MaxUint64
	}
	if m := mb.moves.Load(); m != nil {
		s := mb.opts.Cluster.Metadata()
		return max(m.Fence(s), mb.Debts.Fence(s))
	}
	return mb.opts.Cluster.Metadata().Fence
}

// EnterRing returns when this node is in the ring with its share of the data.
func (mb *Service) EnterRing(ctx context.Context) error {
	LogStates(mb.opts.Log, mb.opts.Partitioner, mb.opts.Self.ID, nil, mb.opts.Cluster.Metadata())
	m := mb.moves.Load()
	if m == nil || !mb.opts.Cluster.Joining() {
		return nil
	}
	mb.opts.Log.Info("JOINING: Starting to bootstrap...")
	for _, l := range mb.opts.Cluster.Metadata().Lost {
		if l.Successor == mb.opts.Self.ID {
			// This node has just started, and cannot tell yet which nodes are up.
			check := mb.opts.Cluster.CopyCheck(mb.opts.Cluster.Metadata())
			check.Up = func(*ring.Node) bool { return true }
			mb.warnOfLastCopies(l.Node, check.LastCopies(l.Node))
		}
	}
	mb.outside.Store(false)
	done := make(chan error, 1)
	m.loop.Post(func() { m.Join(mb.opts.Meta.Registration(), func(err error) { done <- err }) })
	select {
	case err := <-done:
		if x := mb.opts.Cluster.Metadata().Node(mb.opts.Self.ID); err == nil && x != nil {
			mb.opts.Log.Info(fmt.Sprint("Bootstrap completed for tokens ", ringview.TokenTexts(mb.opts.Partitioner, x)))
		}
		if !errors.Is(err, metadata.ErrRemoved) {
			return err
		}
	case <-m.departed:
	case <-ctx.Done():
		return ctx.Err()
	}
	return fmt.Errorf("%w while it joined: start it again with a new, empty folder. %s", metadata.ErrRemoved, metadata.SetAsideAdvice(mb.opts.Dir))
}

// Look lets the mover act on the present metadata. It does not wait for that.
func (mb *Service) Look() {
	if m := mb.moves.Load(); m != nil {
		m.loop.Post(m.Look)
	}
}

// StayOutside makes a new node wait for nodetool join.
func (mb *Service) StayOutside() { mb.outside.Store(true) }

// Close stops the mover.
func (mb *Service) Close() {
	if m := mb.moves.Load(); m != nil {
		m.loop.Close()
	}
}
