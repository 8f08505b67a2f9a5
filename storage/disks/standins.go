package disks

import (
	"crypto/rand"
	"errors"
	"path"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/storage/vfs"
)

// A node may go on in the empty mount point of a disk that is away. That folder is a stand-in for the disk. When the disk is mounted again,
// it hides the stand-in's SSTables and shows its own older ones, which looks as if an operator had restored a snapshot. To tell the two
// apart, a stand-in gets a label, which is an empty file with a random name. The first data directory has a copy of each label that the
// last start has seen.

const labelPrefix = "standin."

// IsLabel reports whether a file of that name in a data directory is the label of a stand-in.
func IsLabel(name string) bool { return strings.HasPrefix(name, labelPrefix) }

// LabelStandIn durably labels a data directory that the node has found empty.
func LabelStandIn(fsys vfs.FS, dir string) error {
	return errors.Join(vfs.WriteFile(fsys, path.Join(dir, labelPrefix+rand.Text()), nil), fsys.SyncDir(dir))
}

// Swapped reports whether a disk and its stand-in have changed places since the last call of RememberLabels.
func Swapped(fsys vfs.FS, first string, more []string) bool {
	return !slices.Equal(labels(fsys, first), labels(fsys, more...))
}

// RememberLabels copies the labels of the additional data directories into the first one, and removes the other labels there.
func RememberLabels(fsys vfs.FS, first string, more []string) error {
	before, now := labels(fsys, first), labels(fsys, more...)
	if slices.Equal(before, now) {
		return nil
	}
	var err error
	for _, name := range now {
		if !slices.Contains(before, name) {
			err = errors.Join(err, vfs.WriteFile(fsys, path.Join(first, name), nil))
		}
	}
	for _, name := range before {
		if !slices.Contains(now, name) {
			err = errors.Join(err, fsys.Remove(path.Join(first, name)))
		}
	}
	return errors.Join(err, fsys.SyncDir(first))
}

// labels returns the sorted labels in some data directories.
func labels(fsys vfs.FS, dirs ...string) []string {
	var all []string
	for _, dir := range dirs {
		names, _ := fsys.List(dir) // disk_failure_policy deals with a directory that cannot be read
		all = append(all, slices.DeleteFunc(names, func(name string) bool { return !IsLabel(name) })...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}
