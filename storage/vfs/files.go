package vfs

import (
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"slices"
	"strings"
)

// clutter lists the names of files that version control, desktops and file servers may put into any folder.
var clutter = []string{
	".gitkeep", ".keep", ".gitignore", ".placeholder", ".DS_Store", ".localized", ".fseventsd", ".Spotlight-V100", ".TemporaryItems", ".directory",
	"Thumbs.db", "desktop.ini", "$RECYCLE.BIN", "System Volume Information", ".snapshot", ".snapshots", ".zfs", "@eaDir",
}

// RewriteName is the name of a file that is about to replace another file of its folder, with the same content under another key.
const RewriteName = ".helenus-rewrite"

// LogMarkName is the name of a hidden file that stays when an operator empties the folder of a commit log.
const LogMarkName = ".helenus-log"

// IsClutter reports whether a name belongs to a file that version control, desktops, file servers, Probe, a rewrite or an emptied log may
// leave in any folder. Such a file does not show that the folder is in use, and is left alone.
func IsClutter(name string) bool {
	return name == RewriteName || slices.Contains(clutter, name) || strings.HasPrefix(name, "._") || strings.HasPrefix(name, ".Trash") ||
		strings.HasPrefix(name, probeName) || strings.HasPrefix(name, LogMarkName)
}

// WriteFile writes and syncs a file, but not its folder.
func WriteFile(fsys FS, name string, b []byte) error {
	f, err := fsys.Create(name)
	if err != nil {
		return err
	}
	if _, err = f.WriteAt(b, 0); err == nil {
		err = f.Sync()
	}
	return errors.Join(err, f.Close())
}

// ReplaceFile gives a file new content, atomically and durably. A crash may leave behind a temporary file, which has the same name with
// the suffix ".new".
func ReplaceFile(fsys FS, name string, b []byte) error {
	if err := WriteFile(fsys, name+".new", b); err != nil {
		// A failure is ignored, because a leftover file only wastes space.
		_ = fsys.Remove(name + ".new")
		return err
	}
	return errors.Join(fsys.Rename(name+".new", name), fsys.SyncDir(path.Dir(name)))
}

// ReadFile reads a whole file, whose size in bytes must not exceed the given limit.
func ReadFile(fsys FS, name string, limit int64) ([]byte, error) {
	f, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	defer func() { _ = f.Close() }() // only read, so nothing can be lost
	size, err := f.Size()
	if err != nil {
		return nil, err
	}
	if size > limit {
		return nil, fmt.Errorf("%s has %d bytes, the maximum is %d", name, size, limit)
	}
	b := make([]byte, size)
	if n, err := f.ReadAt(b, 0); n < len(b) {
		return nil, err
	}
	return b, nil
}

// OpenReader opens a file to be read from its beginning to its end.
func OpenReader(fsys FS, name string) (io.ReadCloser, error) {
	f, err := fsys.Open(name)
	if err != nil {
		return nil, err
	}
	return struct {
		io.Reader
		io.Closer
	}{io.NewSectionReader(f, 0, math.MaxInt64), f}, nil
}

// Exists reports whether a file or folder exists and can be examined.
func Exists(fsys FS, name string) bool {
	_, err := fsys.Stat(name)
	return err == nil
}
