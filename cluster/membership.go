package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/netip"
	"path"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/cluster/admin"
	"github.com/helenusdb/helenus/cluster/internal/handover"
	"github.com/helenusdb/helenus/cluster/internal/loop"
	"github.com/helenusdb/helenus/cluster/internal/mover"
	"github.com/helenusdb/helenus/cluster/messaging"
	"github.com/helenusdb/helenus/cluster/metadata"
	"github.com/helenusdb/helenus/cluster/ring"
	"github.com/helenusdb/helenus/cluster/stream"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
)

const (
	// moveTimeout limits the wait for the metadata log to decide or deliver one step of a move.
	moveTimeout = 10 * time.Second
	// sessionsIn is how many streams to this node may be open at once. Only a few of them transfer files at the same time.
	sessionsIn = 16
	// receiptsDir is the directory in the node's folder that records which tables a move has streamed. The name cannot clash with a
	// keyspace's directory, because it contains a dot.
	receiptsDir = "streamed.tmp"
)

// membership is this node's part in changes of the ring: it joins, moves, leaves, and removes dead nodes.
type membership struct {
	*core
	gossiper *gossipService
	hints    *hintService
	clients  *clientService
	views    *viewBuilder

	data  *mover.Data           // set before the engine counts as open
	debts *handover.Keeper      // set before the engine counts as open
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
}

// newMoverData creates the mover.Data, which copies and removes this node's data when token ranges move. The callback "whole" checks which
// rows the receiver of a stream asks for. It must return an error if this node has lost any of those rows.
func (mb *membership) newMoverData(whole func(stream.Want) error) *mover.Data {
	streams := stream.New(stream.Options{
		Settings: mb.opts.Streams, Engine: mb.engine, Now: time.Now, NewID: mb.uuids.Next, Log: mb.opts.Log,
		Dial: func(_ context.Context, to netip.AddrPort, host schema.UUID) (io.ReadWriteCloser, error) {
			return mb.peers.DialStream(to, host)
		},
		Whole:  whole,
		Remote: func(a netip.AddrPort) bool { return mb.distance(a) == messaging.Remote },
		Admit: func(ctx context.Context, p stream.Plan) error {
			ctx, cancel := context.WithTimeout(ctx, moveTimeout)
			defer cancel()
			_ = mb.awaitMetadata(ctx, func(s *metadata.State) bool { return s.Epoch >= p.Epoch }) // on a timeout, mover.Admit reports the stale epoch
			if mb.views.running.Load() > 0 {
				return errors.New("the node is building a materialized view from these rows")
			}
			if mb.importing.Load() > 0 {
				return errors.New("the node is importing SSTables")
			}
			return mover.Admit(mb.metadata(), p)
		},
	})
	return &mover.Data{
		Self: mb.self.ID, Partitioner: mb.opts.Partitioner, State: mb.metadata, Alive: mb.alive, Engine: mb.engine, Coordinator: mb.coord,
		Placement: mb.placementOf, Audit: mb.debts.Audit, EndDoubt: mb.debts.EndDoubt, Snapshot: mb.snapshotForGood,
		Acceptor: mb.replica, Learner: func() mover.Learner { return &peerEvents{core: mb.core} }, Gaps: mb.gaps, Streams: streams, Sessions: sessionsIn, Window: mb.opts.sweepWindow(),
		Log:      mb.opts.Log,
		Receipts: mover.Receipts{FS: mb.opts.FS, Dir: path.Join(mb.opts.Dir, receiptsDir)},
	}
}

// holdStreams keeps other nodes from starting to stream this node's rows, until release is called. release may be called more than once.
// holdStreams fails if a move of the table's data to or from this node is already under way.
func (mb *membership) holdStreams(t *schema.Table) (release func(), err error) {
	mb.importing.Add(1)
	release = sync.OnceFunc(func() { mb.importing.Add(-1) })
	if err := mb.refuseWhileMoving(t); err != nil {
		release()
		return nil, err
	}
	return release, nil
}

// refuseWhileMoving returns an error if a move is transferring a table's data to or from this node. Other nodes may already have copied
// this node's rows. They would miss rows that are imported now, because an import bypasses the write path.
func (mb *membership) refuseWhileMoving(t *schema.Table) error {
	s := mb.state.Load()
	p := s.placements.Of(t.Keyspace)
	if p == nil || s.meta.AtRest() {
		return nil
	}
	// Collect all tokens that can be the end of a moving range.
	var ends []token.Token
	for _, x := range s.topology.Nodes() {
		ends = append(ends, x.Tokens...)
	}
	for _, m := range s.meta.Moves {
		for _, change := range m.Tokens {
			ends = slices.Concat(ends, change.Before, change.After)
		}
	}
	moves := func(at token.Token) bool {
		// When the number of replicas falls, a range leaves this node although no other node gains it.
		leaves := p.Other() != nil && !ring.Has(p.Other().Replicas(at), mb.self.ID)
		return (leaves || len(p.Pending(at)) > 0) && ring.Has(p.Writers(at), mb.self.ID)
	}
	if slices.ContainsFunc(ends, moves) {
		return admin.Failed("Data of keyspace %s are moving to or from this node, so imported rows could be lost. Try again when the move has ended", t.Keyspace)
	}
	return nil
}

// serveStream answers a node that copies data from this one.
func (mb *membership) serveStream(from netip.AddrPort, c net.Conn) {
	if mb.moves.Load() == nil {
		_ = c.Close() // this node is starting; the other one tries again
		return
	}
	mb.data.Streams.Serve(mb.life, from, c)
}

// startMover starts the mover.Mover, which does this node's part in changes of the ring.
func (mb *membership) startMover() {
	l := loop.New(mb.peers, nil)
	work := func(job func(context.Context) error, done func(error)) func() {
		ctx, cancel := context.WithCancel(mb.life)
		mb.background.Go(func() {
			defer cancel()
			if err := job(ctx); mb.life.Err() == nil {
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
	options := mover.Options{Data: mb.data, Work: work, Propose: propose, JoinerPatience: mb.opts.Peers.JoinerPatience}
	m := &moves{loop: l, departed: make(chan struct{}), Mover: mover.New(l, options)}
	go l.Run()
	mb.moves.Store(m)
	l.Post(m.Look)
	mb.background.Go(mb.leaveWhenRemoved)
}

func (mb *membership) proposeStep(ctx context.Context, step *metadata.MoveStep) (metadata.Outcome, error) {
	ctx, cancel := context.WithTimeout(ctx, moveTimeout)
	defer cancel()
	return mb.meta.Propose(ctx, &metadata.Command{ID: mb.TimeUUID(), Move: step})
}

// fence returns the oldest epoch from which this node accepts requests for data.
func (mb *membership) fence() uint64 {
	if mb.expelled.Load() {
		return math.MaxUint64
	}
	if m := mb.moves.Load(); m != nil {
		s := mb.metadata()
		return max(m.Fence(s), mb.debts.Fence(s))
	}
	return mb.metadata().Fence
}

// EnterRing returns when this node is in the ring with its share of the data.
func (mb *membership) EnterRing(ctx context.Context) error {
	logStates(mb.opts.Log, mb.opts.Partitioner, nil, mb.metadata())
	m := mb.moves.Load()
	if m == nil || !mb.Joining() {
		return nil
	}
	mb.opts.Log.Info("JOINING: Starting to bootstrap...")
	for _, l := range mb.metadata().Lost {
		if l.Successor == mb.self.ID {
			// This node has just started, and cannot tell yet which nodes are up.
			check := mb.copyCheck(mb.metadata())
			check.Up = func(*ring.Node) bool { return true }
			mb.warnOfLastCopies(l.Node, check.LastCopies(l.Node))
		}
	}
	mb.outside.Store(false)
	done := make(chan error, 1)
	m.loop.Post(func() { m.Join(mb.meta.Registration(), func(err error) { done <- err }) })
	select {
	case err := <-done:
		if x := mb.metadata().Node(mb.self.ID); err == nil && x != nil {
			mb.opts.Log.Info(fmt.Sprint("Bootstrap completed for tokens ", tokenTexts(mb.opts.Partitioner, x)))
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

// Founded reports whether this node has created the cluster during its current run.
func (mb *membership) Founded() bool { return mb.meta.Founded() }
