package storage

import (
	"cmp"
	"errors"
	"log/slog"
	"path"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/vfs"
)

// publishEvery is how often captured changes are written and shown to consumers. Each time costs two syncs.
const publishEvery = 100 * time.Millisecond

// Changes returns the log of change data capture, or nil if that is off.
func (e *Engine) Changes() *cdc.Log { return e.changes }

func (e *Engine) openChanges() (err error) {
	if e.opts.CDC == nil {
		return nil
	}
	o := *e.opts.CDC
	o.Dir = cmp.Or(o.Dir, path.Join(e.dir, "cdc_raw"))
	e.changes, err = cdc.Open(e.opts.FS, o, func() error {
		if err := e.log.Sync(); !errors.Is(err, commitlog.ErrNotStarted) { // until then recapture syncs
			return err
		}
		return nil
	})
	return err
}

// capture returns what the log of changes needs of some mutations, or the reason to refuse them.
func (e *Engine) capture(ms []request.Mutation) ([]byte, error) {
	body, err := cdc.Encode(ms)
	if body == nil {
		return nil, err
	}
	return body, e.changes.Admit()
}

// appendCaptured is append for mutations with captured changes.
func (e *Engine) appendCaptured(ms []request.Mutation, sc *scratch, body []byte) (seq uint64, commit Commit, err error) {
	err = e.changes.Add(body, func() (uint64, error) {
		seq, commit, err = e.append(ms, sc)
		return seq, err
	})
	return seq, commit, err
}

// recapture adds a replayed record that the log of changes has lost.
func (r *replay) recapture(rec commitlog.Record) error {
	ms, err := request.DecodeMutations(rec.Body, func(id schema.UUID) *schema.Table {
		if t := r.table(id); t != nil && cdc.Captured(t.table) {
			return t.table
		}
		return nil
	})
	if err != nil {
		return err
	}
	body, err := cdc.Encode(ms)
	if body == nil {
		return err
	}
	if r.synced != rec.Segment { // a killed process may not have synced it
		f, err := r.engine.opts.FS.Open(path.Join(r.engine.logDir, path.Base(rec.Segment)))
		if err == nil {
			err = errors.Join(f.Sync(), f.Close())
		}
		if err != nil {
			return err
		}
		r.synced = rec.Segment
	}
	if err := r.engine.changes.Admit(); err != nil && !errors.Is(err, cdc.ErrFull) && !vfs.IsFull(err) {
		return err
	}
	return r.engine.changes.Add(body, func() (uint64, error) { return rec.Sequence, nil })
}

// checkpointChanges keeps a replay from judging earlier records by a schema that is about to change.
func (e *Engine) checkpointChanges(next *schema.Snapshot) {
	if e.changes == nil || !e.ready.Load() {
		return
	}
	for was, is := range next.ByID.Diff(e.listed) {
		if st := e.store(cmp.Or(was, is).ID); st != nil && (cdc.Captured(st.table.Load()) || cdc.Captured(is)) {
			e.report(e.changes.Checkpoint(e.log.LastSequence()), "checkpoint of captured changes")
			return
		}
	}
}

func (e *Engine) publishChanges() {
	var told time.Time
	for tick := time.Tick(publishEvery); !e.stopped(); {
		select {
		case <-tick:
		case <-e.stop:
		}
		if err := cmp.Or(e.changes.Flush(), e.changes.Admit()); err != nil && time.Since(told) > tellAgain {
			told = time.Now()
			e.opts.Log.Error("Change data capture is stuck, which stops writes to its tables", slog.Any("reason", err))
		}
	}
}
