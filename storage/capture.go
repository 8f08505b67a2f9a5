package storage

import (
	"cmp"
	"errors"
	"log/slog"
	"time"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/cdc"
	"github.com/helenusdb/helenus/storage/commitlog"
	"github.com/helenusdb/helenus/storage/internal/background"
	"github.com/helenusdb/helenus/storage/request"
)

// publishEvery is the interval at which change data capture writes new changes to disk and makes them visible to consumers. Doing so costs
// two syncs.
const publishEvery = 100 * time.Millisecond

// Changes returns the change data capture (CDC) log, or nil if CDC is off.
func (e *Engine) Changes() *cdc.Log { return e.changes }

func (e *Engine) openChanges() (err error) {
	if e.opts.CDC == nil {
		return nil
	}
	o := *e.opts.CDC
	o.Dir = e.opts.changesDir(e.dir)
	e.changes, err = cdc.Open(e.opts.FS, o, func() error {
		// ErrNotStarted means that the commit log is still being replayed. That is harmless, because the replay syncs each segment itself
		// before it captures changes from it.
		if err := e.log.Sync(); !errors.Is(err, commitlog.ErrNotStarted) {
			return err
		}
		return nil
	})
	return err
}

// capture encodes the mutations for the change data capture log. It returns nil if none of the mutations is captured, and an error if the
// write must be refused.
func (e *Engine) capture(ms []request.Mutation, kind writeKind) ([]byte, error) {
	body, err := cdc.Encode(ms)
	if body == nil {
		return nil, err
	}
	if kind == decidedWrite {
		return body, e.changes.AdmitDecided()
	}
	return body, e.changes.Admit()
}

// appendCaptured appends mutations to the commit log and to the change data capture (CDC) log. The parameter "body" holds the mutations as
// encoded for CDC consumers.
func (e *Engine) appendCaptured(ms []request.Mutation, sc *scratch, body []byte) (seq uint64, commit Commit, err error) {
	err = e.changes.Add(body, func() (uint64, error) {
		seq, commit, err = e.append(ms, sc)
		return seq, err
	})
	return seq, commit, err
}

// checkpointChanges checkpoints the change data capture (CDC) log if the new schema "next" changes a table that uses CDC. After a crash,
// the commit log replay uses the newest schema to decide which records to capture. The checkpoint keeps the replay from applying that
// schema to earlier records.
func (e *Engine) checkpointChanges(next *schema.Snapshot) {
	if e.changes == nil || !e.ready.Load() {
		return
	}
	for was, is := range next.ByID.Diff(e.listed) {
		if st := e.tables.Get(cmp.Or(was, is).ID); st != nil && (cdc.Captured(st.Schema()) || cdc.Captured(is)) {
			e.bg.Report(e.changes.Checkpoint(e.log.LastSequence()), "checkpoint of captured changes")
			return
		}
	}
}

func (e *Engine) publishChanges() {
	var told time.Time
	for tick := time.Tick(publishEvery); !e.bg.Stopped(); {
		select {
		case <-tick:
		case <-e.bg.Done():
		}
		if err := cmp.Or(e.changes.Flush(), e.changes.Admit()); err != nil && time.Since(told) > background.TellAgain {
			told = time.Now()
			e.opts.Log.Error("Change data capture is stuck, which stops writes to its tables", slog.Any("reason", err))
		}
	}
}
