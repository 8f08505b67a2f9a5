package folder

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/storage/sstable"
	"github.com/helenusdb/helenus/storage/vfs"
)

// RemoveSSTables deletes all components of some SSTables of a folder, which it lists once. TOC.txt goes first, so that a crash
// in between leaves a table that is visibly incomplete.
func RemoveSSTables(fsys vfs.FS, dir string, tables ...sstable.Descriptor) error {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	wanted := make(map[sstable.Descriptor]bool, len(tables))
	for _, d := range tables {
		wanted[d] = true
	}
	var errs []error
	for _, toc := range []bool{true, false} {
		for _, n := range names {
			of, c, err := sstable.ParseFile(n)
			if err != nil || !wanted[of] || toc != (c == sstable.CompTOC) {
				continue
			}
			if err := fsys.Remove(path.Join(dir, n)); err != nil && !errors.Is(err, fs.ErrNotExist) {
				errs = append(errs, err)
			}
		}
	}
	return errors.Join(append(errs, fsys.SyncDir(dir))...)
}

// removeAllSSTables deletes all SSTables in a folder, and the folder if it is then empty.
func removeAllSSTables(fsys vfs.FS, dir string) error {
	names, err := fsys.List(dir)
	if err != nil {
		return err
	}
	var tables []sstable.Descriptor
	for _, n := range names {
		if d, _, err := sstable.ParseFile(n); err == nil {
			tables = append(tables, d)
		}
	}
	if len(tables) > 0 {
		if err := RemoveSSTables(fsys, dir, tables...); err != nil {
			return err
		}
	}
	RemoveEmpty(fsys, dir)
	return nil
}

// RemoveIndexes deletes the index files in a table's folder, except those in the folders keep.
func RemoveIndexes(fsys vfs.FS, dir string, keep []string) error {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, n := range names {
		if n[0] == '.' && IsDir(fsys, path.Join(dir, n)) && !slices.Contains(keep, path.Join(dir, n)) {
			err = errors.Join(err, removeAllSSTables(fsys, path.Join(dir, n)))
		}
	}
	return err
}

// RemoveEmpty deletes those of the folders that are empty.
func RemoveEmpty(fsys vfs.FS, dirs ...string) {
	var parents []string
	for _, dir := range dirs {
		if names, err := fsys.List(dir); err == nil && len(names) == 0 && fsys.RemoveDir(dir) == nil {
			parents = append(parents, path.Dir(dir))
		}
	}
	slices.Sort(parents)
	for _, dir := range slices.Compact(parents) {
		_ = fsys.SyncDir(dir) // if a crash restores an empty folder, that does no harm
	}
}

// keptFolders are the node's own, which a keyspace of that name shares, in any case if the disk ignores that.
var keptFolders = []string{"cdc_raw", "commitlog", "hints", "saved_caches"}

// RemoveDropped removes the folders of dropped tables, and then those of their keyspaces, if they are empty.
func RemoveDropped(fsys vfs.FS, dirs ...string) {
	RemoveEmpty(fsys, dirs...)
	var keyspaces []string
	for _, dir := range dirs {
		if parent := path.Dir(dir); !slices.Contains(keptFolders, strings.ToLower(path.Base(parent))) {
			keyspaces = append(keyspaces, parent)
		}
	}
	slices.Sort(keyspaces)
	for _, dir := range slices.Compact(keyspaces) {
		_ = fsys.RemoveDir(dir) // it fails unless the folder is empty
	}
}
