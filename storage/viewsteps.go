package storage

import (
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/storage/internal/intent"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/vfs"
)

// A write with more view updates than fit into one commit log record takes steps. It saves its intent, writes the updates in as many
// records as they need, and changes the base table in its last record. So the base table changes atomically, and keeps the old rows for as
// long as the updates may have to be derived again. An interrupted write is repeated before any other write to its partitions.

// errNewBasis says that a table was altered or truncated while view updates were derived from it.
var errNewBasis = errors.New("the table has changed meanwhile")

// interruptedError is the error of a write that has failed after its first step. It hides its cause from errors.As, because the error
// Overloaded would tell a client that the write has no effect.
type interruptedError struct{ cause error }

func (e interruptedError) Error() string {
	return "the write was interrupted while it updated materialized views, and will be completed later: " + e.cause.Error()
}

// deriveAndApply writes mutations with their view updates. The caller has locked the partitions, and must run the returned callbacks once
// the commit is durable. If w.Saved is true after an error, the write must be repeated.
func (e *Engine) deriveAndApply(ms []request.Mutation, w *intent.Write) (Commit, []func(), error) {
	for {
		d := e.views.newDeriver()
		d.locked = true
		saved := false
		d.step = func(updates []request.Mutation, then []func()) error {
			if !saved {
				if err := e.saveIntent(w, ms); err != nil {
					return err
				}
				saved = true
			}
			return e.applyDerived(updates, then, d.bases)
		}
		var commit Commit
		err := d.derive(ms)
		if err == nil {
			commit, err = e.applyOn(d.bases, append(slices.Clip(ms), d.out...))
		}
		then := d.then
		if d.release(); errors.Is(err, errNewBasis) {
			continue
		}
		if err == nil && w.Saved() {
			err = vfs.InOrder(e.Sync, func() error { return e.intents.End(w) })
		}
		return commit, then, err
	}
}

// saveIntent saves the intent of a write, unless the engine refuses writes. A write that is refused here has had no effect.
func (e *Engine) saveIntent(w *intent.Write, ms []request.Mutation) error {
	if !e.taking.Load() {
		return e.notTaking()
	}
	if p := e.throttle.pressure.Load(); p != nil && p.refuse != nil {
		return p.refuse
	}
	err := e.intents.Save(w, ms)
	if vfs.IsFull(err) {
		return errDiskFull
	}
	return err
}

// applyOn writes mutations as one record, or returns errNewBasis if one of the given bases no longer holds.
func (e *Engine) applyOn(bases []basis, ms []request.Mutation) (Commit, error) {
	commit, changed, err := e.apply(ms, decidedWrite, viewCheck{bases: bases})
	if changed {
		return commit, errNewBasis
	}
	return commit, err
}

// applyDerived implements deriver.step.
func (e *Engine) applyDerived(updates []request.Mutation, then []func(), bases []basis) error {
	if e.bg.Stopped() {
		return ErrClosed
	}
	if _, err := e.applyOn(bases, updates); err != nil {
		return err
	}
	for _, f := range then {
		f()
	}
	return nil
}

// complete repeats an interrupted write, unless another goroutine has completed it.
func (e *Engine) complete(w *intent.Write) error {
	then, err := func() ([]func(), error) {
		defer e.lockBases(w.Mutations())()
		w.Lock()
		defer w.Unlock()
		if !w.Saved() {
			return nil, nil
		}
		ms := e.intents.Due(w)
		if len(ms) == 0 {
			return nil, e.intents.End(w)
		}
		_, then, err := e.deriveAndApply(ms, w)
		return then, err
	}()
	if err != nil {
		return err
	}
	for _, f := range then {
		f()
	}
	return nil
}

// completeLater repeats an interrupted write in the background, until that succeeds.
func (e *Engine) completeLater(w *intent.Write) {
	e.bg.Go(func() {
		pause := backoff.Pause{First: time.Second, Most: time.Minute}
		for told := false; ; told = true {
			err := e.complete(w)
			if err == nil || backoff.Sleep(e.bg.Context(), pause.Next()) != nil {
				return
			}
			if !told {
				e.opts.Log.Warn("A large write has updated only a part of its materialized views. The node tries again until it succeeds", slog.Any("reason", err))
			}
		}
	})
}

// CompleteWrites begins to repeat the writes that the end of the previous run has interrupted. Call it after Replay and SetViewRouter.
func (e *Engine) CompleteWrites() {
	for _, w := range e.intents.Interrupted() {
		e.completeLater(w)
	}
}

// loadIntents finds the writes that the end of the previous run has interrupted.
func (e *Engine) loadIntents() error {
	lookup := func(id schema.UUID) *schema.Table {
		// The data of a restored node are those of a snapshot, to which the write does not belong.
		if st := e.tables.Get(id); st != nil && !e.opts.Restored {
			return st.Schema()
		}
		return nil
	}
	return e.intents.Load(lookup, func(err error) {
		e.opts.Log.Error("The record of an interrupted write is damaged, so materialized views may differ from their table. Run nodetool checkviews",
			slog.Any("reason", err))
	})
}

// truncated implements intent.Log.Truncated.
func (e *Engine) truncated(t *schema.Table) (uint64, bool) {
	st := e.tables.Serving(t)
	switch {
	case st == nil:
		return 0, false
	case e.manifest == nil:
		return uint64(st.Truncations()), true
	}
	return e.manifest.Entry(t.ID).Truncated, true
}
