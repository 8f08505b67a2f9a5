package storage

import (
	"errors"
	"fmt"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/request"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// ErrNotDurable marks the error of a truncation that has taken effect, but that a crash could still undo. The truncation becomes durable
// once Sync and SyncManifest have succeeded. The engine keeps retrying by itself.
var ErrNotDurable = errors.New("the rows are gone, but may return after a crash")

// Truncate deletes the data of a table and its materialized views. When it returns nil, no restart brings the data back.
//
// If the callback "ready" is nil, the data is gone from memory even after an error, but may return at the next start.
//
// A caller that wants a failure to leave the data in place passes a non-nil "ready". Truncate calls that callback after the Discard hook
// has succeeded and a test write to the disk has worked. The callback's own writes become durable before the truncation does. With a
// callback, an error means that the data is still there, unless the error wraps ErrNotDurable.
func (e *Engine) Truncate(id schema.UUID, ready func() error) error {
	e.change.Lock()
	defer e.change.Unlock()
	st := e.tables.Get(id)
	if st == nil {
		return ErrUnknownTable
	}
	list := []*table.Store{st}
	for _, v := range st.Schema().Views {
		if s := e.tables.Get(v.ID); s != nil {
			list = append(list, s)
		}
	}
	announced, err := e.notices.Announce(id, notice.Truncated)
	defer announced()
	if err != nil {
		return err
	}
	err = e.beforeDiscard(list, false)
	if ready != nil {
		if err == nil && e.manifest != nil {
			err = e.manifest.Commit(manifest.Edit(nil).Reached(0)) // an empty edit, to test that the disk is writable
		}
		if err == nil {
			err = vfs.InOrder(ready, e.Sync)
		}
		if err != nil {
			return err
		}
	}
	e.counterIDs.Forget(id) // a snapshot may bring the old shards back
	for _, st := range list {
		if st.Dir != "" && !st.Claimed() { // a running refresh counts as coming after the truncation
			st.SetUnlistedAside(folder.WhyTruncated)
		}
	}
	if err = e.tables.Empty(list, false); err != nil {
		err = fmt.Errorf("%w: %w", ErrNotDurable, err)
	}
	if e.manifest != nil {
		e.bg.Report(e.runs.NoteTruncation(e.manifest), "record of the last truncation")
		e.tables.DeleteObsolete() // now, because an operator may restore files with the same names
		e.bg.Report(e.transfers.DiscardStaged(st), "removal")
	}
	return err
}

// SyncManifest retries the edits of the manifest that could not be written to the disk.
func (e *Engine) SyncManifest() error {
	if e.manifest == nil {
		return nil
	}
	if err := e.manifest.Sync(); err != nil {
		return err
	}
	e.bg.Report(e.runs.NoteTruncation(e.manifest), "record of the last truncation")
	return nil
}

// discard frees the stores of dropped tables and deletes their files. If the manifest cannot be written now, the next start sees that the
// tables were dropped, and deletes the files then.
func (e *Engine) discard(list []*table.Store) {
	if len(list) == 0 {
		return
	}
	// Ignore the error. It has been logged, and the cluster has already decided on the drop.
	_ = e.beforeDiscard(list, true)
	for _, st := range list {
		for _, s := range st.Current().IndexStores() {
			e.compactions.Remove(s.ID)
		}
		if st.Dir != "" {
			st.SetUnlistedAside(folder.WhyDropped)
		}
	}
	e.bg.Report(e.tables.Empty(list, true), "drop of a table")
	if e.dir != "" {
		e.tables.DeleteObsolete()
		for _, st := range list {
			e.transfers.Abandon(st)
			e.forget(append(st.Current().IndexStores(), st)...)
		}
		e.root.RemoveDropped(sliceutil.Map(list, func(st *table.Store) string { return st.Dir })...)
	}
}

// The engine removes the manifest's entries of dropped tables in batches of forgetEvery. If maxDropped entries wait for the release of the
// commit log, it flushes all tables to bring that release about.
const forgetEvery, maxDropped = 64, 1024

// forget releases what the engine keeps about dropped tables and indexes outside their stores. The caller holds e.change.
func (e *Engine) forget(stores ...*table.Store) {
	e.kick() // the maintenance loop takes the stores off its list
	for _, st := range stores {
		e.counterIDs.Forget(st.ID)
		if e.arrivals.Forget(st.ID); st.OfIndex {
			e.root.RemoveEmpty(st.Dir)
		}
		if e.dropped = append(e.dropped, st.ID); len(e.dropped)%forgetEvery != 0 {
			continue
		}
		e.dropped = slices.DeleteFunc(e.dropped, func(id schema.UUID) bool {
			return e.tables.GetOrIndex(id) != nil || e.manifest.ForgetDropped(id)
		})
		if n := len(e.dropped); n > 0 && n%maxDropped == 0 && e.taking.Load() {
			e.log.Cut()
			if _, _, err := e.log.Append(request.EncodeMutations(nil, nil)); err == nil && e.log.Sync() == nil {
				e.limits.freezeAll()
			}
		}
	}
}

// unlessTruncated runs f while no truncation can begin. The caller passes a count that it got earlier from st.Truncations. If the store
// was truncated since then, unlessTruncated returns ErrTruncated and does not run f.
func (e *Engine) unlessTruncated(st *table.Store, truncations int64, f func() error) error {
	e.change.Lock()
	defer e.change.Unlock()
	if st.Truncations() != truncations {
		return table.ErrTruncated
	}
	return f()
}
