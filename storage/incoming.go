package storage

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// ErrTruncated says that a table was truncated while SSTables for it were on their way.
var ErrTruncated = errors.New("the table was truncated meanwhile")

// Incoming collects SSTables from another node. The manifest lists them as unfinished, so the next start removes them
// unless Commit has made them live.
type Incoming struct {
	engine      *Engine
	store       *store
	truncations int64 // of the store, when this began

	mu       sync.Mutex // guards received
	received []Written
}

// Incoming begins to collect SSTables for a table. Call it before the other node selects them, and Close at the end.
func (e *Engine) Incoming(id schema.UUID) (*Incoming, error) {
	st := e.store(id)
	switch {
	case !e.HasFiles():
		return nil, errNoFiles
	case st == nil:
		return nil, ErrUnknownTable
	}
	return &Incoming{engine: e, store: st, truncations: st.truncations.Load()}, e.makeDir(st)
}

// Room returns how many bytes the data directories can take without leaving too little for flushes.
func (in *Incoming) Room() (int64, error) {
	free, _, err := in.engine.opts.FS.Space(in.engine.dir)
	return free - in.engine.MemoryBytes(), err
}

// Receive writes and syncs the SSTable whose pieces fill gives. After an error its files are gone. Several SSTables
// can be received at once.
func (in *Incoming) Receive(p Part, fill func(sstable.Sink) error) error {
	e, st, w := in.engine, in.store, p.Written
	if d, _, err := sstable.ParseFile(w.Descriptor.File(sstable.CompData)); err != nil || d != w.Descriptor {
		return fmt.Errorf("%q: %w", w.Descriptor, sstable.ErrVersion)
	}
	w.Descriptor = e.reserve(st, w.Descriptor)
	var names []string
	var files []vfs.File
	err := fill(func(component string, offset int64, b []byte) error {
		i := slices.Index(names, component)
		if i < 0 {
			if !sstable.IsComponent(component) {
				return fmt.Errorf("%q is not a component of an SSTable", component)
			}
			f, err := e.opts.FS.Create(path.Join(st.dir, w.Descriptor.File(component)))
			if err != nil {
				return err
			}
			i, names, files = len(names), append(names, component), append(files, f)
		}
		_, err := files[i].WriteAt(b, offset)
		return err
	})
	for _, f := range files {
		if err == nil {
			err = f.Sync()
		}
		err = errors.Join(err, f.Close())
	}
	if err == nil && len(names) > 0 {
		err = errors.Join(sstable.AddChecksums(e.opts.FS, st.dir, w.Descriptor), sstable.WriteTOC(e.opts.FS, st.dir, w.Descriptor, names), e.opts.FS.SyncDir(st.dir))
	}
	if err != nil || len(names) == 0 { // a part is empty if all its cells belong to dropped columns
		return errors.Join(err, e.removeUnused(st, []Written{w}))
	}
	if len(st.state.Load().attached) > 0 { // here, because Commit holds up changes of the schema
		if f, err := e.openTable(st, w.Descriptor, liveTable{}); err == nil { // else Commit tells
			e.indexer.prepare(f, false)
			f.unref()
		}
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	in.received = append(in.received, w)
	return nil
}

// Commit makes all received SSTables live by one edit of the manifest, and adds their rows to the indexes. It does not
// update materialized views: those are streamed like tables.
func (in *Incoming) Commit(ctx context.Context) error {
	e, st, list := in.engine, in.store, in.received
	if in.received = nil; len(list) == 0 {
		return nil
	}
	return e.makeLive(ctx, st, list, func() error {
		e.change.Lock()
		defer e.change.Unlock()
		if st.truncations.Load() != in.truncations {
			return ErrTruncated
		}
		return e.exchange(st, nil, list, nil)
	})
}

// Close removes the SSTables that were not committed.
func (in *Incoming) Close() {
	in.engine.report(in.engine.removeUnused(in.store, in.received), "removal")
	in.received = nil
}
