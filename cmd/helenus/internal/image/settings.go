package image

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
)

// LinkSettings fills the folder conf with links, so that it shows each file of the folder mounted, and otherwise its own file or the one
// in the folder defaults. Bitnami's image lets a user replace single files in this way. If conf is right already, nothing is written.
func LinkSettings(conf, mounted, defaults string) error {
	for _, dir := range []string{mounted, defaults} {
		entries, err := os.ReadDir(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		for _, e := range entries {
			if err := link(filepath.Join(dir, e.Name()), filepath.Join(conf, e.Name()), dir == mounted); err != nil {
				return err
			}
		}
	}
	return nil
}

// link makes name a link to source. If name leads to another file, that happens only with replace.
func link(source, name string, replace bool) error {
	wanted, err := os.Stat(source)
	if err != nil {
		return err
	}
	if shown, err := os.Stat(name); err == nil && (!replace || os.SameFile(shown, wanted)) {
		return nil
	}
	switch old, missing := os.Lstat(name); {
	case missing != nil:
	case old.Mode()&fs.ModeSymlink != 0:
		err = os.Remove(name)
	default: // the folder may be a user's own, so its file is kept
		err = os.Rename(name, name+".replaced")
	}
	return cmp.Or(err, os.Symlink(source, name))
}
