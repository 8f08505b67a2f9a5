package viewcheck

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cluster/antientropy/tableevents"
	"github.com/helenusdb/helenus/cluster/internal/ringview"
	"github.com/helenusdb/helenus/cluster/operations"
	"github.com/helenusdb/helenus/cluster/requests/coordinator"
	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/viewdiff"
)

// session is a node's part in one check. Its goroutine takes one step after the other, and the first error ends it.
type session struct {
	opts       *Options
	id         schema.UUID
	base, view *schema.Table
	// opened is the state of the cluster when the session was opened.
	opened *ringview.State

	orders  chan order
	results chan result
	stop    context.CancelCauseFunc
	lease   *time.Timer
	// ended is closed when the goroutine has released everything. The field err then says why the session has ended.
	ended chan struct{}
	err   error

	// The remaining fields belong to the goroutine.

	// begun says that the session has taken a step, and concluded that it has recorded an outcome.
	begun, concluded bool
	// sketched is the node's counter before the latest snapshot, in milliseconds.
	sketched int64
	snapshot *viewdiff.Snapshot
	// releaseCopies is nil unless stepHold is in force.
	releaseCopies func()
}

var (
	errNoSession = errors.New("it has restarted, or has given up the check")
	errMoving    = errors.New("the replicas are changing")
	errClosed    = errors.New("the leader has ended the check")
	errSilent    = errors.New("the leader of the check has fallen silent")
)

// obey carries out an order of a leader.
func (c *Checker) obey(o order) (result, error) {
	if o.Step == stepOpen {
		return c.open(o)
	}
	c.mu.Lock()
	s := c.session
	c.mu.Unlock()
	if s == nil || s.id != o.Session {
		return result{}, errNoSession
	}
	if o.Step == stepClose {
		s.stop(errClosed)
		return s.await(nil)
	}
	if s.hasEnded() {
		return result{}, s.err
	}
	if err := s.obstacle(); err != nil {
		s.stop(err)
		return result{}, err
	}
	switch s.lease.Reset(leaseTime); o.Step {
	case stepKeep:
		return result{}, nil
	case stepPoll:
	default:
		select {
		case s.orders <- o:
		case <-s.ended:
		}
	}
	return s.await(s.results)
}

// open begins a session, unless another one is open.
func (c *Checker) open(o order) (result, error) {
	now := c.opts.Cluster.State()
	view := now.Snapshot.Views().At(o.View)
	if view == nil {
		return result{}, errors.New("it does not have the view")
	}
	s := &session{
		opts: &c.opts, id: o.Session, base: now.Snapshot.ByID.At(view.View.Base), view: view, opened: now,
		orders: make(chan order), results: make(chan result, 1), ended: make(chan struct{}),
	}
	if err := s.obstacle(); err != nil {
		return result{}, err
	}
	if !c.opts.Views.IsComplete(view.ID) {
		return result{}, errors.New("it is still building the view")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session != nil && !c.session.hasEnded() {
		return result{Busy: true}, nil
	}
	ctx, stop := context.WithCancelCause(c.life)
	c.session, s.stop, s.lease = s, stop, time.AfterFunc(leaseTime, func() { stop(errSilent) })
	c.opts.Life.Go(func() {
		defer close(s.ended)
		s.err = s.serve(ctx)
		stop(s.err)
		s.lease.Stop()
		s.release()
		if s.concluded {
			c.resume(view.ID)
		} else if s.begun {
			c.postpone(view.ID)
		}
	})
	known := c.recordOf(view.ID)
	return result{Suspects: known.suspected > known.checked, Condemned: known.differed > known.rebuilt}, nil
}

func (s *session) hasEnded() bool {
	select {
	case <-s.ended:
		return true
	default:
		return false
	}
}

// await waits for a result or for the end of the session, but no longer than pollTime.
func (s *session) await(results <-chan result) (result, error) {
	select {
	case r := <-results:
		return r, nil
	case <-s.ended:
		return result{}, s.err
	case <-time.After(pollTime):
		return result{Running: true}, nil
	}
}

// obstacle returns the reason why this node cannot take part in the check, or nil. While the base table lacks rows on their owners, the
// view may have their last copy.
func (s *session) obstacle() error {
	o := s.opts
	switch {
	case o.Life.Err() != nil || o.Life.Drained():
		return errors.New("it is drained or stopping")
	case o.Cluster.Schema().Views().At(s.view.ID) == nil:
		return errors.New("the view was dropped")
	case o.Cluster.RangesMovedSince(s.opened, s.view.Keyspace, o.Gaps.Everything()):
		return errMoving
	case o.Cluster.Owes(s.view.Keyspace):
		return errors.New("it has rows that have not reached their owners")
	case o.Gaps.Outdated() || len(o.Gaps.Of(s.base))+len(o.Gaps.Of(s.view)) > 0:
		return errors.New("it has lost rows")
	}
	if o.Engine.HasFiles() {
		if stage, _ := o.Engine.Compactions().Stage(); stage >= compaction.Striped { // a session keeps SSTables from being deleted
			return errors.New("its disk is crowded")
		}
	}
	return nil
}

// errDiscard is how serve reports stepDiscard to stepClaim.
var errDiscard = errors.New("the leader has ordered to discard old data")

// serve takes steps until one of them fails. It never returns nil.
func (s *session) serve(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case o := <-s.orders:
			s.begun = true
			r, err := s.take(ctx, o)
			if err == nil {
				err = s.answer(ctx, r)
			}
			if err != nil {
				return err
			}
		}
	}
}

func (s *session) answer(ctx context.Context, r result) error {
	select {
	case s.results <- r:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// take takes one step.
func (s *session) take(ctx context.Context, o order) (r result, err error) {
	switch o.Step {
	case stepSketch:
		r.Sketch, err = s.sketch(ctx, o)
	case stepFind:
		if s.snapshot != nil {
			var all bool
			r.Keys, all, err = s.snapshot.Find(ctx, o.Unmatched)
			r.MoreKeys = !all
		}
		s.release()
	case stepSettle:
		err = s.settle(ctx)
	case stepConclude:
		if o.Agrees {
			err = s.opts.Events.Note(tableevents.ViewAgreed, s.sketched, s.view.ID)
		}
		err = errors.Join(err, s.opts.Events.Note(tableevents.ViewChecked, s.sketched, s.view.ID))
		s.concluded = err == nil
	case stepCondemn:
		err = errors.Join(s.note(tableevents.ViewDiffered), s.opts.Engine.Sync())
	case stepHold:
		s.release()
		s.releaseCopies = s.opts.Coordinator.HoldCopies(s.view.ID)
	case stepClaim:
		err = s.replace(ctx)
	case stepRepair:
		err = s.opts.Repairs.RepairPrimaryRanges(ctx, s.base)
	case stepFill:
		err = s.opts.Views.FillView(ctx, s.view)
	case stepDiscard:
		err = errDiscard
	default:
		err = fmt.Errorf("it does not know the step %q", o.Step)
	}
	return r, err
}

func (s *session) note(kind tableevents.Kind) error {
	return s.opts.Events.Note(kind, s.opts.Events.Mark(), s.view.ID)
}

// release lets go of the snapshot, and allows copies again.
func (s *session) release() {
	if s.snapshot != nil {
		s.snapshot.Release()
	}
	if s.releaseCopies != nil {
		s.releaseCopies()
	}
	s.snapshot, s.releaseCopies = nil, nil
}

func (s *session) sketch(ctx context.Context, o order) (encoded []byte, err error) {
	s.release()
	if s.sketched = s.opts.Events.Mark(); len(o.Ranges) == 0 {
		return nil, nil
	}
	if s.snapshot, err = s.opts.Engine.SnapshotView(ctx, s.view.ID, o.Ranges, o.Now); err != nil {
		return nil, err
	}
	sketch, err := s.snapshot.Sketch(ctx)
	if err != nil {
		return nil, err
	}
	return sketch.Encode(), nil
}

// replace answers stepClaim, and serves the following steps while the old data are claimed. It returns when it has taken stepDiscard.
func (s *session) replace(ctx context.Context) error {
	err := s.opts.Engine.ReplaceView(ctx, s.view.ID, func(ctx context.Context) error {
		if err := s.answer(ctx, result{}); err != nil {
			return err
		}
		if err := s.serve(ctx); !errors.Is(err, errDiscard) {
			return err
		}
		return nil
	})
	if err != nil {
		return err
	}
	return s.note(tableevents.ViewRebuilt)
}

// settleTime is how long stepSettle waits for undelivered writes.
const settleTime = 10 * time.Minute

// settle waits until the view updates that this node has derived so far have arrived. An update that is not acknowledged stays in the batch
// log, and its replay may turn it into a hint.
func (s *session) settle(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, settleTime, errors.New("it has batches or hints that it cannot deliver"))
	defer cancel()
	o := s.opts
	batches := func(upTo int64) (left bool, err error) {
		err = o.Replica.Batches(0, func(b coordinator.KeptBatch) { left = left || b.Made.UnixMilli() <= upTo })
		return left, err
	}
	hints := func(upTo int64) (bool, error) {
		return slices.ContainsFunc(o.Hints.PendingHints(), func(p operations.PendingHints) bool { return p.Oldest <= upTo }), nil
	}
	writes := func(int64) (bool, error) { return !o.Engine.AwaitViewWrites(), nil }
	// Each of these can hand an update on to the next.
	for _, pending := range []func(upTo int64) (bool, error){writes, batches, hints} {
		if o.Coordinator.Land(ctx) != nil {
			return context.Cause(ctx)
		}
		upTo, pause := o.Events.Mark(), backoff.Pause{First: 10 * time.Millisecond, Most: 5 * time.Second}
		for left, err := pending(upTo); left || err != nil; left, err = pending(upTo) {
			if err != nil {
				return err
			}
			if backoff.Sleep(ctx, pause.Next()) != nil {
				return context.Cause(ctx)
			}
		}
	}
	return nil
}
