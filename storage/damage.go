package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/notice"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// Loss describes the rows that a table loses when a damaged or missing SSTable is given up.
type Loss struct {
	Ranges []token.Range
	// Since is the time of the oldest deletion that may be among the lost rows, in Unix seconds.
	Since int64
	// DiskLost is true if the SSTable was in a data directory that the node has given up.
	DiskLost bool
}

var wholeRing = []token.Range{{}}

func (e *Engine) losing(st *table.Store, l Loss) error {
	e.arrivals.Forget(st.ID)
	if len(l.Ranges) > 0 {
		e.counterIDs.Forget(st.ID)
		announced, err := e.notices.Announce(st.ID, notice.Lost)
		defer announced()
		if err != nil {
			return err
		}
		// If the node is killed before RebuildClassicIndexes has done its work, the next start does it.
		if err := e.tables.NoteBuilt(st.Current().Indexes, false); err != nil {
			return err
		}
	}
	if h := e.hooks.Load().Losing; h != nil && !st.OfIndex && len(l.Ranges) > 0 {
		return h(st.Schema(), l)
	}
	return nil
}

// Discard removes live data from a table without a tombstone (see compaction.Manager.Discard). It includes the writes that were applied
// before the call.
func (e *Engine) Discard(ctx context.Context, id schema.UUID, what compaction.Discarded, snapshot func() error) error {
	announced, err := e.notices.Announce(id, notice.Lost)
	defer announced()
	if err = errors.Join(err, e.Flush(ctx, id)); err != nil {
		return err
	}
	e.counterIDs.Forget(id)
	defer e.arrivals.Forget(id)
	defer e.revise(id)
	return e.compactions.Discard(ctx, id, what, snapshot)
}

// Damaged returns the tables that have an SSTable which is known to be damaged. A damaged SSTable of one of the table's indexes counts
// too.
func (e *Engine) Damaged() (out []*schema.Table) {
	if e.compactions == nil {
		return nil
	}
	bad := e.compactions.Damaged()
	for st := range e.tables.All().Values() {
		if slices.ContainsFunc(append(st.Current().IndexStores(), st), func(s *table.Store) bool { return hasTable(bad, s.ID) }) {
			out = append(out, st.Schema())
		}
	}
	return out
}

func hasTable(list []*schema.Table, id schema.UUID) bool {
	return slices.ContainsFunc(list, func(t *schema.Table) bool { return t.ID == id })
}

// Salvage replaces the damaged SSTables of a table by their readable partitions, and sets the damaged files aside. It reports the lost
// token ranges to Hooks.Losing. A damaged index is built again.
func (e *Engine) Salvage(ctx context.Context, id schema.UUID) error {
	st := e.tables.Get(id)
	if st == nil {
		return ErrUnknownTable
	}
	bad := e.compactions.Damaged()
	if hasTable(bad, id) {
		err := e.salvageStore(ctx, st)
		e.rebuildIndexes(st) // even after an error, some SSTables may have been given up
		if err != nil {
			return err
		}
	}
	indexes := st.Current().Indexes
	for i, x := range indexes {
		if entries := table.StoreOf(x).ID; hasTable(bad, entries) {
			// The damaged SSTables stay live until the index has been rebuilt, so that a read fails rather than misses rows.
			if err := errors.Join(e.tables.NoteBuilt(indexes[i:i+1], false), e.fillIndex(ctx, id, x.Definition.Name, true)); err != nil {
				return err
			}
			if err := e.salvageStore(ctx, table.StoreOf(x)); err != nil {
				return err
			}
		}
	}
	return nil
}

// CheckFiles returns an error if an SSTable of the given tables lacks a file, and reports that SSTable as damaged. It reads no file.
func (e *Engine) CheckFiles(tables ...schema.UUID) (err error) {
	for _, id := range tables {
		if st := e.tables.Get(id); st != nil {
			incomplete, failed := st.CheckFiles()
			if len(incomplete) > 0 {
				failed = fmt.Errorf("a file of the SSTable %s is missing", path.Join(st.Dir, incomplete[0]))
			}
			err = errors.Join(err, failed)
		}
	}
	return err
}

// salvageStore scrubs the damaged SSTables of a store. That even saves a deleted file which is still open. If a missing file makes the
// scrub fail, the SSTable is given up, provided that its rows can be fetched or indexed again.
func (e *Engine) salvageStore(ctx context.Context, st *table.Store) error {
	_, err := e.compactions.Salvage(ctx, st.ID)
	h := e.hooks.Load()
	if !errors.Is(err, fs.ErrNotExist) || h.Mounted == nil || !h.Mounted() {
		return err
	}
	// The whole folder may be missing.
	if err := errors.Join(e.opts.FS.MkdirAll(st.Dir), e.opts.FS.SyncDir(path.Dir(st.Dir))); err != nil {
		return err
	}
	if !st.OfIndex && (h.Replicated == nil || !h.Replicated(st.Schema())) {
		return err
	}
	incomplete, err := st.CheckFiles()
	if err != nil {
		return err
	}
	err = st.EachFile(func(f *table.File) error {
		name := f.Descriptor().String()
		if !slices.Contains(incomplete, name) {
			return nil
		}
		if err := errors.Join(st.SetAside(f.Descriptor(), "One of its files is missing"), e.losing(st, Loss{Ranges: wholeRing})); err != nil {
			return err
		}
		defer st.Revise()
		return e.tables.Exchange(st, []string{name}, nil, nil)
	})
	if err == nil {
		_, err = e.compactions.Salvage(ctx, st.ID)
	}
	return err
}

// salvaging implements compaction.Options.Salvaging.
func (e *Engine) salvaging(s compaction.Store, l compaction.Live, lost []token.Range) error {
	st := s.(table.Compactable).Store
	if err := st.SetAside(l.Reader.Descriptor(), "Its sound partitions stay"); err != nil {
		return err
	}
	return e.losing(st, Loss{Ranges: lost, Since: l.MinLocal})
}

// This method handles a live SSTable that cannot be opened at startup. The node can do without a corrupt SSTable if other replicas have
// its rows, or if it belongs to an index, which can be rebuilt. In that case the method sets the SSTable aside and returns nil.
func (e *Engine) unopenable(st *table.Store, d sstable.Descriptor, why error) error {
	if !errors.Is(why, sstable.ErrCorrupt) && !errors.Is(why, ErrCorrupt) {
		return why
	}
	if h := e.hooks.Load().Replicated; !st.OfIndex && (h == nil || !h(st.Schema())) {
		dir := st.Dir
		if set, ok := e.opts.FS.(interface{ Real(name string) string }); ok { // the SSTable may be in any data directory
			dir = path.Dir(set.Real(path.Join(dir, d.File(sstable.CompData))))
		}
		return fmt.Errorf("%w. No other node has all its rows: restore it from a backup. To give it up, move the files %s away, create an empty file %s "+
			"and start again. Deleted rows and overwritten values can then come back", why, path.Join(dir, d.File("*")), path.Join(st.Dir, folder.RestoredMark))
	}
	if err := errors.Join(st.SetAside(d, "It cannot be opened: "+why.Error()), e.losing(st, Loss{Ranges: wholeRing})); err != nil {
		return err
	}
	return st.GiveUp(d)
}

// DropMissing gives up the live SSTables whose data file is gone, as after the loss of a disk, and returns their number. If a secondary
// index has lost SSTables, DropMissing rebuilds that index.
func (e *Engine) DropMissing(ctx context.Context) (dropped int, err error) {
	drop := func(st *table.Store, names []string) {
		for _, name := range names {
			// An error means that the SSTable is no longer live.
			if e.tables.Exchange(st, []string{name}, nil, nil) == nil {
				dropped++
				st.Revise()
			}
		}
	}
	for st := range e.tables.All().Values() {
		if names := st.Missing(); len(names) > 0 {
			for _, name := range names {
				e.compactions.MarkDamaged(st.ID, name)
			}
			if err := e.losing(st, Loss{Ranges: wholeRing, DiskLost: true}); err != nil {
				return dropped, err
			}
			drop(st, names)
			e.rebuildIndexes(st)
		}
	}
	for id, st := range e.tables.All().All() {
		indexes := st.Current().Indexes
		for i, x := range indexes {
			if names := table.StoreOf(x).Missing(); len(names) > 0 {
				// The lost SSTables stay live until the index is rebuilt, so that a read fails rather than misses rows.
				err = errors.Join(err, e.tables.NoteBuilt(indexes[i:i+1], false), e.fillIndex(ctx, id, x.Definition.Name, true))
				if err == nil {
					drop(table.StoreOf(x), names)
				}
			}
		}
	}
	return dropped, err
}
