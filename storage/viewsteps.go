package storage

import (
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/backoff"
	"github.com/helenusdb/helenus/internal/longlock"
	"github.com/helenusdb/helenus/storage/internal/background"
	"github.com/helenusdb/helenus/storage/internal/intent"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/vfs"
)

// A write with more view updates than fit into one commit log record takes steps. It saves its intent, writes the updates in as many
// records as they need, and changes the base table in its last record. So the base table changes atomically, and keeps the old rows for as
// long as the updates may have to be derived again. An interrupted write is repeated before any other write to its partitions.

// viewWrites applies the writes to tables with materialized views, and completes those that were interrupted.
type viewWrites struct {
	*viewHost
	engine  recordWriter
	bg      *background.Group
	intents *intent.Log
	// These are the partition locks for writes to tables with materialized views. They are separate from Engine.locks, because the caller
	// of such a write may already hold a lock from Engine.locks.
	bases [256]longlock.Disk
}

// recordWriter is what viewWrites needs of the Engine.
type recordWriter interface {
	apply(ms []request.Mutation, kind writeKind, views viewCheck) (commit Commit, changed bool, err error)
	refusal() error
	stripe(t *schema.Table, key []byte) int
	Sync() error
}

// errNewBasis says that a table was altered or truncated while view updates were derived from it.
var errNewBasis = errors.New("the table has changed meanwhile")

// interruptedError is the error of a write that has failed after its first step. It hides its cause from errors.As, because the error
// Overloaded would tell a client that the write has no effect.
type interruptedError struct{ cause error }

func (e interruptedError) Error() string {
	return "the write was interrupted while it updated materialized views, and will be completed later: " + e.cause.Error()
}

// apply locks the partitions of a write, and writes it with its view updates. It first completes any interrupted write to them.
func (v *viewWrites) apply(ms []request.Mutation) (commit Commit, then []func(), err error) {
	for {
		var earlier *intent.Write
		func() {
			defer v.lockBases(ms)()
			if earlier = v.intents.Blocking(ms); earlier != nil {
				return
			}
			w := new(intent.Write)
			if commit, then, err = v.deriveAndApply(ms, w); w.Saved() {
				v.intents.Interrupt(w)
				v.completeLater(w)
				err = interruptedError{err}
			}
		}()
		if earlier == nil {
			return commit, then, err
		}
		if err := v.complete(earlier); err != nil {
			return Commit{}, nil, err
		}
	}
}

// lockBases locks each partition that the mutations change, if the partition's table has materialized views.
func (v *viewWrites) lockBases(ms []request.Mutation) (unlock func()) {
	stripes := make([]int, 0, 4)
	for i := range ms {
		if st := v.tables.Get(ms[i].Table.ID); st != nil && len(st.Schema().Views) > 0 {
			stripes = append(stripes, v.engine.stripe(ms[i].Table, ms[i].Key)%len(v.bases))
		}
	}
	return lockInOrder(v.bases[:], stripes)
}

// lockAll locks all partitions of the tables with materialized views.
func (v *viewWrites) lockAll() (unlock func()) {
	stripes := make([]int, len(v.bases))
	for i := range stripes {
		stripes[i] = i
	}
	return lockInOrder(v.bases[:], stripes)
}

// deriveAndApply writes mutations with their view updates. The caller has locked the partitions, and must run the returned callbacks once
// the commit is durable. If w.Saved is true after an error, the write must be repeated.
func (v *viewWrites) deriveAndApply(ms []request.Mutation, w *intent.Write) (Commit, []func(), error) {
	for {
		d := v.newDeriver()
		d.locked = true
		saved := false
		d.step = func(updates []request.Mutation, then []func()) error {
			if !saved {
				if err := v.saveIntent(w, ms); err != nil {
					return err
				}
				saved = true
			}
			return v.applyDerived(updates, then, d.bases)
		}
		var commit Commit
		err := d.derive(ms)
		if err == nil {
			commit, err = v.applyOn(d.bases, append(slices.Clip(ms), d.out...))
		}
		then := d.then
		if d.release(); errors.Is(err, errNewBasis) {
			continue
		}
		if err == nil && w.Saved() {
			err = vfs.InOrder(v.engine.Sync, func() error { return v.intents.End(w) })
		}
		return commit, then, err
	}
}

// saveIntent saves the intent of a write, unless the engine refuses writes. A write that is refused here has had no effect.
func (v *viewWrites) saveIntent(w *intent.Write, ms []request.Mutation) error {
	if err := v.engine.refusal(); err != nil {
		return err
	}
	err := v.intents.Save(w, ms)
	if vfs.IsFull(err) {
		return errDiskFull
	}
	return err
}

// applyOn writes mutations as one record, or returns errNewBasis if one of the given bases no longer holds.
func (v *viewWrites) applyOn(bases []basis, ms []request.Mutation) (Commit, error) {
	commit, changed, err := v.engine.apply(ms, decidedWrite, viewCheck{bases: bases})
	if changed {
		return commit, errNewBasis
	}
	return commit, err
}

// applyDerived implements deriver.step.
func (v *viewWrites) applyDerived(updates []request.Mutation, then []func(), bases []basis) error {
	if v.bg.Stopped() {
		return ErrClosed
	}
	if _, err := v.applyOn(bases, updates); err != nil {
		return err
	}
	for _, f := range then {
		f()
	}
	return nil
}

// complete repeats an interrupted write, unless another goroutine has completed it.
func (v *viewWrites) complete(w *intent.Write) error {
	then, err := func() ([]func(), error) {
		defer v.lockBases(w.Mutations())()
		w.Lock()
		defer w.Unlock()
		if !w.Saved() {
			return nil, nil
		}
		ms := v.intents.Due(w)
		if len(ms) == 0 {
			return nil, v.intents.End(w)
		}
		_, then, err := v.deriveAndApply(ms, w)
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
func (v *viewWrites) completeLater(w *intent.Write) {
	v.bg.Go(func() {
		pause := backoff.Pause{First: time.Second, Most: time.Minute}
		for told := false; ; told = true {
			err := v.complete(w)
			if err == nil || backoff.Sleep(v.bg.Context(), pause.Next()) != nil {
				return
			}
			if !told {
				v.opts.Log.Warn("A large write has updated only a part of its materialized views. The node tries again until it succeeds", slog.Any("reason", err))
			}
		}
	})
}

// loadIntents finds the writes that the end of the previous run has interrupted.
func (v *viewWrites) loadIntents() error {
	lookup := func(id schema.UUID) *schema.Table {
		// The data of a restored node are those of a snapshot, to which the write does not belong.
		if st := v.tables.Get(id); st != nil && !v.opts.Restored {
			return st.Schema()
		}
		return nil
	}
	return v.intents.Load(lookup, func(err error) {
		v.opts.Log.Error("The record of an interrupted write is damaged, so materialized views may differ from their table. Run nodetool checkviews",
			slog.Any("reason", err))
	})
}
