package folder

import (
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/storage/manifest"
	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// A node cannot refuse a DROP that its cluster has decided, even if the automatic snapshot fails. In that case the node keeps the table's
// files by renaming them, which needs neither disk space nor an inode. Nothing reads or removes the files under their new names, not even
// a new table with the same id.

// KeepSSTables renames the files of the given SSTables, so that the files survive the removal of their table.
func KeepSSTables(fsys vfs.FS, dir string, tables ...sstable.Descriptor) error {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, name := range names {
		if of, _, err := sstable.ParseFile(name); err != nil || !slices.Contains(tables, of) {
			continue
		}
		if err := fsys.Rename(path.Join(dir, name), path.Join(dir, sstable.KeptPrefix+name)); err != nil {
			return err
		}
	}
	return fsys.SyncDir(dir)
}

// Saver takes the automatic snapshot of a dropped table. The table's definition is gone, so a Saver gets only the table's name, folder and
// SSTables.
type Saver func(table, dir string, sstables []sstable.Descriptor) error

// saveDropped takes the automatic snapshot of a dropped table at startup. The snapshot is missing if the table was dropped while the node
// was down, or just before a crash. t is the manifest's entry for that table.
func (r *Root) saveDropped(table, dir string, t manifest.Entry, save Saver) error {
	names, err := r.FS.List(dir)
	if err != nil {
		return err
	}
	var tables []sstable.Descriptor
	for d := range t.Live {
		if slices.Contains(names, d.File(sstable.CompData)) {
			tables = append(tables, d)
		}
	}
	if len(t.Live) == 0 { // the last run had begun to remove the files
		if slices.ContainsFunc(names, func(n string) bool { return strings.HasPrefix(n, sstable.KeptPrefix) }) {
			return KeepSSTables(r.FS, dir, slices.Collect(maps.Keys(t.Dead))...)
		}
		if saved, err := hasSnapshotOfDrop(r.FS, dir); saved || err != nil {
			return err
		}
		for d := range t.Dead {
			// A removal deletes TOC.txt first, so an SSTable that still has it is complete.
			if slices.Contains(names, d.File(sstable.CompTOC)) {
				tables = append(tables, d)
			}
		}
	}
	if len(tables) == 0 {
		return nil
	}
	slices.SortFunc(tables, func(a, b sstable.Descriptor) int { return strings.Compare(a.String(), b.String()) })
	if err := save(table, dir, tables); err != nil {
		r.WarnKept(dir, err)
		return KeepSSTables(r.FS, dir, tables...)
	}
	return nil
}

func hasSnapshotOfDrop(fsys vfs.FS, dir string) (bool, error) {
	tags, err := fsys.List(path.Join(dir, SnapshotsDir))
	if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return slices.ContainsFunc(tags, func(tag string) bool { return strings.HasPrefix(tag, "dropped-") }), err
}

// WarnKept tells the operator that the files of a dropped table stay in its folder, and why.
func (r *Root) WarnKept(dir string, reason error) {
	r.Background.Log.Error("The automatic snapshot of a dropped table has failed, so its SSTables stay on the disk as "+sstable.KeptPrefix+
		"*. Delete them only if you will not need the table's rows again", slog.String("folder", dir), slog.Any("reason", reason))
}
