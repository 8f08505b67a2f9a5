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

// RemoveSSTables deletes all files of the given SSTables, and lists their folder only once to find the files. It deletes TOC.txt first, so
// that a crash in between leaves each SSTable visibly incomplete.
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
	if err := fsys.SyncDir(dir); !errors.Is(err, fs.ErrNotExist) { // a dropped table's folder is removed once it is empty
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// removeAllSSTables deletes all SSTables in a folder, and the folder if it is then empty. Call it only at startup, because it does not
// check whether the folder is in use.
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
	// This syncs the folder even if it has no SSTables, because a killed process may have deleted them without a sync.
	if err := RemoveSSTables(fsys, dir, tables...); err != nil {
		return err
	}
	// RemoveDir fails unless the folder is empty.
	if fsys.RemoveDir(dir) == nil {
		_ = fsys.SyncDir(path.Dir(dir)) // if a crash restores an empty folder, that does no harm
	}
	return nil
}

// RemoveIndexes deletes the SSTables of classic (not storage-attached) indexes below a table's folder. It skips the index folders that are
// listed in "keep". Folder names are compared without regard to case.
func RemoveIndexes(fsys vfs.FS, dir string, keep []string) error {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, n := range names {
		kept := slices.ContainsFunc(keep, func(k string) bool { return strings.EqualFold(k, path.Join(dir, n)) })
		if n[0] == '.' && IsDir(fsys, path.Join(dir, n)) && !kept {
			err = errors.Join(err, removeAllSSTables(fsys, path.Join(dir, n)))
		}
	}
	return err
}

// RemoveUnlisted deletes the SSTables in the folders of a table's classic indexes that the manifest does not list, as after the loss of the
// manifest. Nothing loads such files, because an index is built from its table. Call it only at startup, with all indexes of the table:
// where the file system ignores case, two of them can share a folder.
func RemoveUnlisted(indexes []*Folder) error {
	for _, f := range indexes {
		if f.Tidy {
			continue
		}
		found, err := f.unlisted()
		for _, other := range indexes {
			entry := other.root.Manifest.Entry(other.ID)
			found = slices.DeleteFunc(found, func(d sstable.Descriptor) bool { return strings.EqualFold(other.Dir, f.Dir) && entry.Lists(d) })
		}
		if err == nil && len(found) > 0 {
			err = RemoveSSTables(f.root.FS, f.Dir, found...)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
