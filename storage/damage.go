package storage

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"path"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/compaction"
	"github.com/helenusdb/helenus/storage/sstable"
)

// damagedDir, in the folder of a table, has the SSTables that were set aside. The engine never reads or removes them.
const damagedDir = "damaged"

// Loss describes the rows that a table loses with an SSTable.
type Loss struct {
	Ranges []token.Range
	// Since is the time of the oldest deletion that may be among them, in Unix seconds.
	Since int64
	// DiskLost says that the file has gone with a data directory that was given up.
	DiskLost bool
}

var wholeRing = []token.Range{{}}

func (e *Engine) losing(st *store, l Loss) error {
	if h := e.hooks.Load().Losing; h != nil && !st.ofIndex && len(l.Ranges) > 0 {
		return h(st.table.Load(), l)
	}
	return nil
}

// Damaged returns the tables that have an SSTable which is known to be damaged, themselves or in an index.
func (e *Engine) Damaged() (out []*schema.Table) {
	if e.compactions == nil {
		return nil
	}
	bad := e.compactions.Damaged()
	for st := range e.stores.Load().Values() {
		if slices.ContainsFunc(append(st.state.Load().entryStores(), st), func(s *store) bool { return hasTable(bad, s.id) }) {
			out = append(out, st.table.Load())
		}
	}
	return out
}

func hasTable(list []*schema.Table, id schema.UUID) bool {
	return slices.ContainsFunc(list, func(t *schema.Table) bool { return t.ID == id })
}

// Salvage replaces the damaged SSTables of a table by what can be read of them, and sets the files aside. Hooks.Losing is
// told what is left out. A damaged index is built again.
func (e *Engine) Salvage(ctx context.Context, table schema.UUID) error {
	st := e.store(table)
	if st == nil {
		return ErrUnknownTable
	}
	bad := e.compactions.Damaged()
	if hasTable(bad, table) {
		if _, err := e.compactions.Salvage(ctx, table); err != nil {
			return err
		}
	}
	indexes := st.state.Load().indexes
	for i, x := range indexes {
		if id := storeOf(x).id; hasTable(bad, id) {
			// The damaged SSTables stay until the entries are there again, so that a read fails rather than misses rows.
			if err := errors.Join(e.noteBuilt(indexes[i:i+1], false), e.fillIndex(ctx, table, x.Definition.Name, true)); err != nil {
				return err
			}
			if _, err := e.compactions.Salvage(ctx, id); err != nil {
				return err
			}
		}
	}
	return nil
}

// salvaging implements compaction.Options.Salvaging.
func (e *Engine) salvaging(s compaction.Store, l compaction.Live, lost []token.Range) error {
	st := s.(compactionStore).st
	if err := e.setAside(st, l.Reader.Descriptor(), "Its sound partitions stay"); err != nil {
		return err
	}
	return e.losing(st, Loss{Ranges: lost, Since: l.MinLocal})
}

// setAside links the files of an SSTable into damagedDir. That takes no room until the SSTable goes.
func (tf *tableFolders) setAside(st *store, d sstable.Descriptor, follows string) error {
	if st.ofIndex {
		tf.opts.Log.Error("An SSTable of an index is damaged. The index is built again", slog.String("sstable", path.Join(st.dir, d.String())))
		return nil
	}
	fsys, to := tf.opts.FS, path.Join(st.dir, damagedDir)
	names, err := fsys.List(st.dir)
	if err != nil {
		return err
	}
	if err := fsys.MkdirAll(to); err != nil {
		return err
	}
	for _, name := range names {
		if of, _, err := sstable.ParseFile(name); err != nil || of != d {
			continue
		}
		if err := fsys.Link(path.Join(st.dir, name), path.Join(to, name)); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	tf.opts.Log.Error("A damaged SSTable is set aside. "+follows, slog.String("sstable", d.String()), slog.String("folder", to))
	return errors.Join(fsys.SyncDir(to), fsys.SyncDir(st.dir))
}

// unopenable handles a live SSTable that a start cannot open. If its rows can be had again, it sets the SSTable aside and
// returns nil.
func (e *Engine) unopenable(st *store, d sstable.Descriptor, why error) error {
	if !errors.Is(why, sstable.ErrCorrupt) && !errors.Is(why, ErrCorrupt) {
		return why
	}
	if h := e.hooks.Load().Replicated; !st.ofIndex && (h == nil || !h(st.table.Load())) {
		dir := st.dir
		if set, ok := e.opts.FS.(interface{ Real(name string) string }); ok { // the SSTable may be in any data directory
			dir = path.Dir(set.Real(path.Join(dir, d.File(sstable.CompData))))
		}
		return fmt.Errorf("%w. No other node has all its rows: restore it from a backup. To give it up, move the files %s away, create an empty file %s "+
			"and start again", why, path.Join(dir, d.File("*")), path.Join(st.dir, restoredMark))
	}
	if err := errors.Join(e.setAside(st, d, "It cannot be opened: "+why.Error()), e.losing(st, Loss{Ranges: wholeRing})); err != nil {
		return err
	}
	ed := edit(nil).remove(st.id, d)
	if st.ofIndex {
		ed = ed.built(st.id, false)
	}
	if err := e.manifest.commit(ed); err != nil {
		return err
	}
	if err := removeTable(e.opts.FS, st.dir, d); err != nil {
		return err
	}
	e.manifest.forget(st.id, d)
	return nil
}
