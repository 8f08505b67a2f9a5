package transfer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/cql/schema"
	"github.com/helenusdb/helenus/cql/token"
	"github.com/helenusdb/helenus/internal/sliceutil"
	"github.com/helenusdb/helenus/storage/disks"
	"github.com/helenusdb/helenus/storage/folder"
	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/table"
)

// ImportOptions say how to import SSTables from other folders.
type ImportOptions struct {
	// KeepLevel keeps the SSTables' compaction level, and KeepRepaired keeps their repair state. Without these options, imported SSTables
	// start at level 0 and are unrepaired.
	KeepLevel, KeepRepaired bool
	// NoVerify skips the verification that reads every byte of the SSTables.
	NoVerify bool
	// Values also checks each value against the type of its column.
	Values bool
	// Foreign lists the token ranges in which an imported SSTable must have no partition.
	Foreign token.Ranges
	// Copy leaves the original files in place; otherwise they are moved.
	Copy bool
	// Again makes the import skip SSTables that are already live, so that an interrupted import can be repeated.
	Again bool
	// RefuseHidden refuses SSTables from before a column was dropped and added again (see ErrHidden).
	RefuseHidden bool
	// SameTable says that this table has written the SSTables. The fields of their user types then go by position, because they
	// may have been renamed in any way.
	SameTable bool
}

// ErrForeign is wrapped by the error for an SSTable that has partitions in the token ranges of ImportOptions.Foreign.
var ErrForeign = errors.New("it has partitions of which this node is no replica")

// ImportFolder imports the SSTables in a folder into a live table, and returns how many it has imported. The SSTables get new names. It
// skips SSTables that Cassandra's transaction logs in the folder mark as void.
//
// It first checks that all SSTables are complete, use the cluster's partitioner, and match the table's columns. Unless o.NoVerify is set,
// it also checks that every byte is readable. After an error nothing has been imported, except that a table with materialized views may
// have received some of the rows. Source: org.apache.cassandra.db.SSTableImporter.
func (tr *Service) ImportFolder(ctx context.Context, id schema.UUID, dir string, o ImportOptions) (int, error) {
	st, end, err := tr.begin(ctx, id)
	if err != nil {
		return 0, err
	}
	defer end()
	return tr.importFolder(ctx, st, dir, o)
}

// importFolder implements ImportFolder. The caller must have called Service.begin, so that no other import works on the table.
func (tr *Service) importFolder(ctx context.Context, st *table.Store, dir string, o ImportOptions) (int, error) {
	fsys := tr.root.FS
	if info, err := fsys.Stat(dir); errors.Is(err, fs.ErrNotExist) || err == nil && !info.Dir {
		//lint:ignore ST1005 the text is Cassandra's
		return 0, fmt.Errorf("Directory %s does not exist", dir)
	} else if err != nil {
		return 0, err
	}
	if disks.IsFolder(fsys, st.Dir, dir) {
		return 0, fmt.Errorf("%s is the table's own folder: use nodetool refresh to import files from there", dir)
	}
	if above := path.Dir(path.Clean(dir)); path.Base(above) == folder.SnapshotsDir && disks.IsFolder(fsys, st.Dir, path.Dir(above)) {
		o.SameTable = true
	}
	found, err := folder.FindSSTables(fsys, dir)
	if err == nil && o.Again {
		found, err = tr.withoutLive(ctx, st, dir, found)
	}
	if err != nil || len(found) == 0 {
		return 0, err
	}
	if !o.Copy {
		if other := tr.ownerOf(dir); other != nil {
			return 0, fmt.Errorf("%s holds the live SSTables of %s.%s, which the import would delete: give --copy-data", dir, other.Keyspace, other.Name)
		}
	}
	return tr.take(ctx, st, dir, found, o)
}

// ownerOf returns the table that uses the folder dir, either for its own SSTables or for the SSTables of one of its indexes. It returns
// nil if no table uses the folder.
func (tr *Service) ownerOf(dir string) *schema.Table {
	for st := range tr.tables.All().Values() {
		for _, s := range append(st.Current().IndexStores(), st) {
			if s.Dir != "" && disks.IsFolder(tr.root.FS, s.Dir, dir) {
				return st.Schema()
			}
		}
	}
	return nil
}

// withoutLive returns the given SSTables, except those whose content is already live in the store, and can be read there.
func (tr *Service) withoutLive(ctx context.Context, st *table.Store, dir string, found []sstable.Descriptor) ([]sstable.Descriptor, error) {
	v := st.Acquire()
	defer v.Release()
	known := map[string][]*table.File{}
	for _, f := range v.Files() {
		print, err := folder.Fingerprint(tr.root.FS, f.Dir(), f.Descriptor())
		if err != nil {
			return nil, err
		}
		known[print] = append(known[print], f)
	}
	// Damage leaves the fingerprint as it was.
	isIntact := func(f *table.File) bool { return f.Reader().VerifyUntil(ctx.Err) == nil }
	var fresh []sstable.Descriptor
	for _, d := range found {
		print, err := folder.Fingerprint(tr.root.FS, dir, d)
		if err != nil {
			return nil, err
		}
		if print == "" || !slices.ContainsFunc(known[print], isIntact) {
			fresh = append(fresh, d)
		}
	}
	return fresh, ctx.Err()
}

// take checks the SSTables that were found in a folder, and makes them live.
func (tr *Service) take(ctx context.Context, st *table.Store, dir string, found []sstable.Descriptor, o ImportOptions) (int, error) {
	list := make([]manifest.Written, 0, len(found))
	for _, d := range found {
		if err := ctx.Err(); err != nil {
			return 0, err
		}
		w, err := tr.examine(st.Schema(), dir, d, o)
		if err != nil {
			return 0, fmt.Errorf("%s: %w", path.Join(dir, d.String()), err)
		}
		list = append(list, w)
	}
	if o.RefuseHidden {
		if err := tr.checkHidden(st.Schema(), dir, found); err != nil {
			return 0, err
		}
	}
	if dir != st.Dir && tr.needsRewrite(st.Schema()) {
		return len(list), tr.takeResumably(ctx, st, dir, list, o.Copy)
	}
	return len(list), tr.takeWithViews(ctx, st, dir, list, o.Copy)
}

// takeResumably imports checked SSTables whose rows go through the write path, where no start can take them back. So the SSTables first
// become unlisted files of the table's own folder, all by one edit of the manifest. A start after a crash then finishes the import, as it
// does for files that an operator has copied in.
func (tr *Service) takeResumably(ctx context.Context, st *table.Store, dir string, list []manifest.Written, stay bool) error {
	defer st.Claim()()
	defer tr.root.RemoveDropped(st.Dir)
	defer tr.root.Use(st.Dir)()
	brought, err := st.Bring(ctx, dir, list)
	if err != nil {
		return err
	}
	if err = st.Unlist(brought); err == nil {
		err = tr.takeWithViews(ctx, st, st.Dir, brought, false)
	}
	if err != nil {
		return errors.Join(err, st.Discard(brought))
	}
	if !stay {
		tr.reportRemoval(folder.RemoveSSTables(tr.root.FS, dir, descriptors(list)...))
	}
	return nil
}

// takeWithViews makes checked SSTables live. If the table has both materialized views and rows, the imported rows first go through the
// write path to update the views. The table may get its first view or its first row while the import runs. The loop then repeats.
func (tr *Service) takeWithViews(ctx context.Context, st *table.Store, dir string, list []manifest.Written, stay bool) error {
	for {
		truncations, rewritten := st.Truncations(), tr.needsRewrite(st.Schema())
		if rewritten {
			if err := tr.rewrite(ctx, st.Schema(), dir, list); err != nil {
				return fmt.Errorf("update the views: %w", err)
			}
		}
		viewsReady := func() bool { return rewritten && st.Truncations() == truncations || !tr.needsRewrite(st.Schema()) }
		if err := tr.takeExamined(ctx, st, dir, list, stay, viewsReady); !errors.Is(err, errViewsBehind) {
			return err
		}
	}
}

// errViewsBehind says that the SSTables cannot be made live directly. Their rows may replace existing rows, and the table's materialized
// views would not be updated.
var errViewsBehind = errors.New("the table has got a view or rows meanwhile")

// takeExamined makes checked SSTables live. It then removes the original files, unless the parameter "stay" is true. If the originals are
// in the table's own folder, the same manifest edit marks them for deletion, so that they cannot be imported a second time after a crash.
// The callback viewsReady is called just before the SSTables become live. If viewsReady returns false, nothing is imported and the error
// wraps errViewsBehind.
func (tr *Service) takeExamined(ctx context.Context, st *table.Store, dir string, list []manifest.Written, stay bool, viewsReady func() bool) error {
	var void []sstable.Descriptor
	if path.Clean(dir) == path.Clean(st.Dir) {
		void = descriptors(list)
	}
	publish := func(added []manifest.Written) error {
		return tr.host.Steady(st, func() error {
			if st.Gone() {
				return table.ErrUnknownTable
			}
			if !viewsReady() {
				return errViewsBehind
			}
			if err := tr.host.Bringing(st.Schema()); err != nil {
				return err
			}
			return tr.tables.Exchange(st, nil, added, void)
		})
	}
	// This removes the folder only if the table was dropped meanwhile.
	defer tr.root.RemoveDropped(st.Dir)
	defer tr.root.Use(st.Dir)()
	if err := tr.importTables(ctx, st, dir, list, publish); err != nil || stay {
		return err
	}
	err := folder.RemoveSSTables(tr.root.FS, dir, descriptors(list)...)
	if err == nil && len(void) > 0 {
		for _, d := range void {
			tr.root.Manifest.Forget(st.ID, d)
		}
		err = tr.root.Manifest.Commit(nil)
	}
	tr.reportRemoval(err)
	return nil
}

// reportRemoval logs a failure to delete the originals of imported SSTables. The import has succeeded all the same.
func (tr *Service) reportRemoval(err error) {
	if err != nil {
		tr.root.Background.Report(fmt.Errorf("delete the imported files: %w", err), "removal")
	}
}

func descriptors(list []manifest.Written) []sstable.Descriptor {
	return sliceutil.Map(list, func(w manifest.Written) sstable.Descriptor { return w.Descriptor })
}

// examine checks an SSTable and returns its manifest entry, or the reason why it cannot be imported.
func (tr *Service) examine(t *schema.Table, dir string, d sstable.Descriptor, o ImportOptions) (manifest.Written, error) {
	w := manifest.Written{Descriptor: d}
	components, err := sstable.Components(tr.root.FS, dir, d)
	if err != nil {
		return w, err
	}
	r, err := sstable.Open(tr.root.FS, dir, d, sstable.OpenOptions{Table: t})
	if err != nil {
		return w, err
	}
	defer r.Close()
	stats := r.Statistics()
	if class := tr.host.Partitioner.Class(); stats.Partitioner != class {
		return w, fmt.Errorf("its partitioner is %s, that of this cluster is %s", stats.Partitioner, class)
	}
	if err := checkFit(r, t, o.SameTable); err != nil {
		return w, err
	}
	if r.ByColumn() && !t.Options.ByColumn() && !tr.root.KnowsColumns() {
		return w, fmt.Errorf("it was written with %s: give the table that compressor first, or use helenus sstable convert", schema.ColumnCompressor)
	}
	// TOC.txt is written last. Without it, only reading every byte shows that the other files are complete.
	if r.HasThriftClass() {
		if err := r.VerifyOrder(o.SameTable); err != nil {
			return w, fmt.Errorf("%w. If a table from before format 15 wrote it, declare those types as in 'ByteOrder(LexicalUUIDType)'", err)
		}
	} else if !o.NoVerify || !slices.Contains(components, sstable.CompTOC) {
		if err := r.Verify(); err != nil {
			return w, err
		}
	}
	if o.Values {
		if err := r.VerifyValues(func() error { return nil }); err != nil {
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

// importTables brings checked SSTables into the table's folder under new names, and calls the callback "publish" to make them live.
func (tr *Service) importTables(ctx context.Context, st *table.Store, from string, tables []manifest.Written, publish func([]manifest.Written) error) error {
	var pieces []manifest.Written
	// A restore has divided its SSTables already, and knows them by their content if it is repeated.
	if !strings.HasPrefix(from, path.Join(st.Dir, stagingDir)) {
		var err error
		if pieces, tables, err = tr.bringLarge(ctx, st, from, tables); err != nil {
			return err
		}
	}
	added, err := st.Bring(ctx, from, tables)
	if err != nil {
		return errors.Join(err, st.RemoveUnused(pieces))
	}
	// Build the index files now, because schema changes are blocked during the later step that makes the SSTables live.
	if len(st.Current().Attached) > 0 {
		for _, w := range added {
			tr.tables.Prepare(st, w)
		}
	}
	added = append(added, pieces...)
	return tr.makeLive(ctx, st, added, func() error { return publish(added) })
}
