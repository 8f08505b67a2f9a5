package storage

import (
	"context"
	"errors"
	"io/fs"
	"path"

	"github.com/helenusdb/helenus/storage/sstable"
)

// DropMissing gives up the live SSTables whose data file is gone, as after the loss of a disk, and returns their number.
// It rebuilds the indexes that have lost some.
func (e *Engine) DropMissing(ctx context.Context) (dropped int, err error) {
	drop := func(st *store, names []string) {
		for _, name := range names {
			if e.exchange(st, []string{name}, nil, nil) == nil { // else it is no longer live
				dropped++
			}
		}
	}
	for st := range e.stores.Load().Values() {
		if names := e.missing(st); len(names) > 0 {
			for _, name := range names {
				e.compactions.MarkDamaged(st.id, name)
			}
			if err := e.losing(st, Loss{Ranges: wholeRing, DiskLost: true}); err != nil {
				return dropped, err
			}
			drop(st, names)
		}
	}
	for id, st := range e.stores.Load().All() {
		indexes := st.state.Load().indexes
		for i, x := range indexes {
			if names := e.missing(storeOf(x)); len(names) > 0 {
				// The lost SSTables stay until then, so that a read fails rather than misses rows.
				err = errors.Join(err, e.noteBuilt(indexes[i:i+1], false), e.fillIndex(ctx, id, x.Definition.Name, true))
				if err == nil {
					drop(storeOf(x), names)
				}
			}
		}
	}
	return dropped, err
}

func (tf *tableFolders) missing(st *store) (names []string) {
	v := st.acquire()
	defer v.release()
	for _, f := range v.files() {
		if _, err := tf.opts.FS.Stat(path.Join(f.dir, f.Descriptor().File(sstable.CompData))); errors.Is(err, fs.ErrNotExist) {
			names = append(names, f.Descriptor().String())
		}
	}
	return names
}
