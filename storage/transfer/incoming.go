package transfer

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"sync"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
	"github.com/helenusdb/helenus/storage/vfs"
)

// Incoming collects SSTables from another node. The manifest lists them as unfinished, so the next start removes them
// unless Commit has made them live.
type Incoming struct {
	service *Service
	store   *table.Store
	// truncations is the store's count of truncations when the Incoming was created.
	truncations int64

	mu       sync.Mutex // guards received
	received []manifest.Written
}

// Incoming begins to collect the SSTables that another node sends for a table. Call it before the other node selects those SSTables. The
// caller must close the result at the end.
func (tr *Service) Incoming(id schema.UUID) (*Incoming, error) {
	st, err := tr.find(id)
	if err != nil {
		return nil, err
	}
	return &Incoming{service: tr, store: st, truncations: st.Truncations()}, st.Make()
}

// Room returns how many more bytes can be written to the data directories while leaving enough space for flushes.
func (in *Incoming) Room() (int64, error) {
	room, _, err := in.service.host.Room(in.service.root.Dir)
	return room, err
}

// Largest returns the size in bytes above which the sender must divide an SSTable, or 0 for no limit.
func (in *Incoming) Largest() int64 { return in.service.largest(in.store) }

// Receive writes the files of one SSTable. It calls the callback "fill" with a Sink, to which the callback must pass the pieces of the
// files. If Receive succeeds, the caller must call the returned function "keep", which syncs and indexes the SSTable and may take long.
// After an error the files are deleted. Several SSTables can be received at once.
func (in *Incoming) Receive(p Part, fill func(sstable.Sink) error) (keep func(context.Context) error, err error) {
	tr, st, w := in.service, in.store, p.Written
	if d, _, err := sstable.ParseFile(w.Descriptor.File(sstable.CompData)); err != nil || d != w.Descriptor {
		return nil, fmt.Errorf("%q: %w", w.Descriptor, sstable.ErrVersion)
	}
	if w.Descriptor, err = st.Reserve(w.Descriptor); err != nil {
		return nil, err
	}
	var names []string
	var files []vfs.File
	err = fill(func(component string, offset int64, b []byte) error {
		i := slices.Index(names, component)
		if i < 0 {
			if !sstable.IsComponent(component) {
				return fmt.Errorf("%q is not a component of an SSTable", component)
			}
			f, err := tr.root.FS.Create(path.Join(st.Dir, w.Descriptor.File(component)))
			if err != nil {
				return err
			}
			i, names, files = len(names), append(names, component), append(files, vfs.Trickle(f, component == sstable.CompData))
		}
		_, err := files[i].WriteAt(b, offset)
		return err
	})
	// Hundreds of received SSTables may wait for their sync, so they must hold no descriptors meanwhile.
	for _, f := range files {
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		return nil, in.finish(w, names, err)
	}
	return func(ctx context.Context) error { return in.finish(w, names, ctx.Err()) }, nil
}

// finish syncs the files of an SSTable. It removes them if err is not nil.
func (in *Incoming) finish(w manifest.Written, names []string, err error) error {
	tr, st := in.service, in.store
	for i := 0; i < len(names) && err == nil; i++ {
		var f vfs.File
		if f, err = tr.root.FS.Open(path.Join(st.Dir, w.Descriptor.File(names[i]))); err == nil {
			f = vfs.Trickle(f, names[i] == sstable.CompData) // nothing shows yet which rows clients will read
			err = f.Sync()
			err = errors.Join(err, f.Close())
		}
	}
	if err == nil && len(names) > 0 {
		if err = errors.Join(sstable.AddChecksums(tr.root.FS, st.Dir, w.Descriptor), st.Received(w.Descriptor)); err == nil {
			err = errors.Join(sstable.WriteTOC(tr.root.FS, st.Dir, w.Descriptor, names), tr.root.FS.SyncDir(st.Dir))
		}
	}
	// An SSTable arrives without files if all the cells that were to be sent belong to dropped columns.
	if err != nil || len(names) == 0 {
		return errors.Join(err, st.RemoveUnused([]manifest.Written{w}))
	}
	// Build the index file now, because Commit blocks schema changes while it runs.
	if len(st.Current().Attached) > 0 {
		tr.tables.Prepare(st, w)
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	in.received = append(in.received, w)
	return nil
}

// Commit makes all received SSTables live by one edit of the manifest, and adds their rows to the indexes. It does not
// update materialized views: those are streamed like tables.
func (in *Incoming) Commit(ctx context.Context) error {
	tr, st, list := in.service, in.store, in.received
	if in.received = nil; len(list) == 0 {
		return nil
	}
	return tr.makeLive(ctx, st, list, func() error {
		return tr.host.UnlessTruncated(st, in.truncations, func() error { return tr.tables.Exchange(st, nil, list, nil) })
	})
}

// Close removes the SSTables that were not committed.
func (in *Incoming) Close() {
	in.service.root.Background.Report(in.store.RemoveUnused(in.received), "removal")
	in.received = nil
}
