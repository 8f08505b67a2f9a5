package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"slices"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// ImportOptions say how to import SSTables from other folders.
type ImportOptions struct {
	// KeepLevel and KeepRepaired keep the compaction level and repair state of the tables. Otherwise they start at
	// level 0, unrepaired.
	KeepLevel, KeepRepaired bool
	// NoVerify skips reading every byte.
	NoVerify bool
	// Foreign are the ranges in which an SSTable must have no partition.
	Foreign token.Ranges
	// Copy leaves the original files in place; otherwise they are moved.
	Copy bool
	// Again skips tables that are already live, so that an interrupted import can be repeated.
	Again bool
}

// ErrForeign is wrapped if an SSTable has partitions in ImportOptions.Foreign.
var ErrForeign = errors.New("it has partitions of which this node is no replica")

// importDir is a subfolder of a table's folder for files copied from another volume during an import.
const importDir = "import"

// ImportFolder imports the SSTables of a folder into a live table under new names and returns their number. It skips
// tables that Cassandra's transaction logs in the folder mark as void. It checks all tables first: that they are
// complete, use the cluster's partitioner, match the table's columns and, unless o.NoVerify is set, that every byte is
// readable. After an error nothing was imported, except that a table with views may have some of the rows.
// Source: org.apache.cassandra.db.SSTableImporter.
func (e *Engine) ImportFolder(ctx context.Context, table schema.UUID, dir string, o ImportOptions) (int, error) {
	if e.dir == "" {
		return 0, errNoFiles
	}
	fsys := e.opts.FS
	if info, err := fsys.Stat(dir); errors.Is(err, fs.ErrNotExist) || err == nil && !info.Dir {
		//lint:ignore ST1005 the text is Cassandra's
		return 0, fmt.Errorf("Directory %s does not exist", dir)
	} else if err != nil {
		return 0, err
	}
	st := e.store(table)
	if st == nil {
		return 0, ErrUnknownTable
	}
	if path.Clean(dir) == path.Clean(st.dir) {
		return 0, fmt.Errorf("%s is the table's own folder: use nodetool refresh to import files from there", dir)
	}
	found, err := findTables(fsys, dir)
	if err == nil && o.Again {
		found, err = e.withoutLive(st, dir, found)
	}
	if err != nil || len(found) == 0 {
		return 0, err
	}
	return e.take(ctx, st, dir, found, o)
}

// withoutLive drops those tables of a folder whose content is already live.
func (tf *tableFolders) withoutLive(st *store, dir string, found []sstable.Descriptor) ([]sstable.Descriptor, error) {
	v := st.acquire()
	defer v.release()
	known := map[string]bool{}
	for _, f := range v.files() {
		print, err := tf.fingerprint(f.dir, f.Descriptor())
		if err != nil {
			return nil, err
		}
		known[print] = true
	}
	var fresh []sstable.Descriptor
	for _, d := range found {
		print, err := tf.fingerprint(dir, d)
		if err != nil {
			return nil, err
		}
		if print == "" || !known[print] {
			fresh = append(fresh, d)
		}
	}
	return fresh, nil
}

// fingerprint identifies the content of an SSTable by its data checksum and statistics. It returns "" for a table
// without a checksum.
func (tf *tableFolders) fingerprint(dir string, d sstable.Descriptor) (string, error) {
	var both []byte
	for _, c := range []string{sstable.CompDigest, sstable.CompStatistics} {
		b, err := vfs.ReadFile(tf.opts.FS, path.Join(dir, d.File(c)), math.MaxInt64)
		if errors.Is(err, fs.ErrNotExist) {
			return "", nil
		}
		if err != nil {
			return "", err
		}
		both = append(both, b...)
	}
	return string(both), nil
}

// findTables returns the SSTables of a folder, without those that a transaction log marks as void.
func findTables(fsys vfs.FS, dir string) ([]sstable.Descriptor, error) {
	void, err := sstable.Void(fsys, dir)
	if err != nil {
		return nil, err
	}
	found, err := sstable.List(fsys, dir)
	return slices.DeleteFunc(found, func(d sstable.Descriptor) bool { return void[d] }), err
}

// take checks tables and makes them live.
func (e *Engine) take(ctx context.Context, st *store, dir string, found []sstable.Descriptor, o ImportOptions) (int, error) {
	list := make([]Written, 0, len(found))
	for _, d := range found {
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		w, err := e.examine(st.table.Load(), dir, d, o)
		if err != nil {
			return 0, fmt.Errorf("%s: %w", path.Join(dir, d.String()), err)
		}
		list = append(list, w)
	}
	if t := st.table.Load(); e.needsRewrite(t) {
		if err := (&rewriter{engine: e, table: t}).all(ctx, dir, list); err != nil {
			return 0, fmt.Errorf("update the views: %w", err)
		}
	}
	return len(list), e.takeExamined(ctx, st, dir, list, o.Copy)
}

// takeExamined makes checked tables live and, unless stay is set, removes the originals. If these are in the table's
// own folder, the same manifest edit marks them as void, so that a crash cannot make them live twice.
func (e *Engine) takeExamined(ctx context.Context, st *store, dir string, list []Written, stay bool) error {
	var void []sstable.Descriptor
	if path.Clean(dir) == path.Clean(st.dir) {
		for _, w := range list {
			void = append(void, w.Descriptor)
		}
	}
	if h := e.hooks.Load().Bringing; h != nil {
		h(st.table.Load())
		if err := e.syncLog(); err != nil {
			return err
		}
	}
	err := e.importTables(ctx, st, dir, list, void)
	if link := new(os.LinkError); errors.As(err, &link) && !errors.Is(err, fs.ErrNotExist) {
		// Hard links do not work across volumes, and some file systems have none.
		err = e.importCopies(ctx, st, dir, list, void)
	}
	if err != nil || stay {
		return err
	}
	var errs []error
	for _, w := range list {
		one := removeTable(e.opts.FS, dir, w.Descriptor)
		if one == nil && len(void) > 0 {
			e.manifest.forget(st.id, w.Descriptor)
		}
		errs = append(errs, one)
	}
	if len(void) > 0 {
		errs = append(errs, e.manifest.commit(nil))
	}
	if err := errors.Join(errs...); err != nil {
		e.report(fmt.Errorf("delete the imported files: %w", err), "removal")
	}
	return nil
}

// examine checks an SSTable and returns its manifest entry, or the reason why it cannot be imported.
func (e *Engine) examine(t *schema.Table, dir string, d sstable.Descriptor, o ImportOptions) (Written, error) {
	w := Written{Descriptor: d}
	components, err := sstable.Components(e.opts.FS, dir, d)
	if err != nil {
		return w, err
	}
	r, err := sstable.Open(e.opts.FS, dir, d, sstable.OpenOptions{Table: t})
	if err != nil {
		return w, err
	}
	defer r.Close()
	stats := r.Statistics()
	if class := e.opts.Partitioner.Class(); stats.Partitioner != class {
		return w, fmt.Errorf("its partitioner is %s, that of this cluster is %s", stats.Partitioner, class)
	}
	if err := r.Fits(t); err != nil {
		return w, err
	}
	// TOC.txt is written last. Without it, only reading every byte shows that the other files are complete.
	if !o.NoVerify || !slices.Contains(components, sstable.CompTOC) {
		if err := r.Verify(); err != nil {
			return w, err
		}
	}
	if share, err := r.Share(o.Foreign); err != nil || share > 0 {
		return w, cmp.Or(err, ErrForeign)
	}
	if o.KeepLevel {
		w.Level = int(stats.Stats.Level)
	}
	if o.KeepRepaired {
		w.RepairedAt = stats.Stats.RepairedAt
	}
	return w, nil
}

// importCopies copies tables into a subfolder of the live ones and imports the copies.
func (e *Engine) importCopies(ctx context.Context, st *store, dir string, list []Written, void []sstable.Descriptor) error {
	fsys, to := e.opts.FS, path.Join(st.dir, importDir)
	if err := vfs.RemoveAll(fsys, to); err != nil {
		return err
	}
	defer func() { e.report(vfs.RemoveAll(fsys, to), "removal") }()
	if err := fsys.MkdirAll(to); err != nil {
		return err
	}
	for _, w := range list {
		components, err := sstable.Components(fsys, dir, w.Descriptor)
		if err != nil {
			return err
		}
		for _, c := range components {
			name := w.Descriptor.File(c)
			if err := copyFile(ctx, fsys, path.Join(dir, name), path.Join(to, name)); err != nil {
				return err
			}
		}
	}
	if err := fsys.SyncDir(to); err != nil {
		return err
	}
	return e.importTables(ctx, st, to, list, void)
}

// copyStep is the number of bytes copied at a time.
const copyStep = 1 << 20

// copyFile copies and syncs a file.
func copyFile(ctx context.Context, fsys vfs.FS, from, to string) error {
	in, err := fsys.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = in.Close() }() // only read, so nothing can be lost
	size, err := in.Size()
	if err != nil {
		return err
	}
	out, err := fsys.Create(to)
	if err != nil {
		return err
	}
	buf := make([]byte, min(size, copyStep))
	for at := int64(0); at < size && err == nil; {
		n := min(int64(len(buf)), size-at)
		if got, readErr := in.ReadAt(buf[:n], at); int64(got) < n {
			err = readErr
			break
		}
		_, err = out.WriteAt(buf[:n], at)
		at += n
		err = errors.Join(err, ctx.Err())
	}
	if err == nil {
		err = out.Sync()
	}
	return errors.Join(err, out.Close())
}
