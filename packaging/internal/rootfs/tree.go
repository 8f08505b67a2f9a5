package rootfs

import (
	"errors"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/helenusdb/helenus/packaging/internal/archive"
)

// tree collects the entries of an image, and the errors of reading their sources. Its methods take absolute paths in the image.
type tree struct {
	clone string
	list  []archive.Entry
	err   error
}

func (t *tree) read(name string) string {
	text, err := os.ReadFile(name)
	t.err = errors.Join(t.err, err)
	return string(text)
}

// source returns the text of a file of the repository.
func (t *tree) source(name string) string { return t.read(filepath.Join(t.clone, name)) }

func (t *tree) file(name string, mode int64, owner int, text string) {
	t.list = append(t.list, archive.Entry{Name: name[1:], Mode: mode, Owner: owner, Data: []byte(text)})
}

// script adds an executable copy of a file in packaging/files/image.
func (t *tree) script(source, name string) {
	t.file(name, 0o755, 0, t.source("packaging/files/image/"+source))
}

func (t *tree) folder(mode int64, owner int, names ...string) {
	for _, name := range names {
		t.list = append(t.list, archive.Entry{Name: name[1:] + "/", Mode: mode, Owner: owner})
	}
}

func (t *tree) link(to string, names ...string) {
	for _, name := range names {
		t.list = append(t.list, archive.Entry{Name: name[1:], Link: to})
	}
}

// finish adds the folders that the entries lack, and returns the entries sorted by name.
func (t *tree) finish() ([]archive.Entry, error) {
	for _, e := range t.list {
		for dir := path.Dir(path.Clean(e.Name)); dir != "."; dir = path.Dir(dir) {
			if !slices.ContainsFunc(t.list, func(x archive.Entry) bool { return x.Name == dir+"/" }) {
				t.folder(0o755, 0, "/"+dir)
			}
		}
	}
	slices.SortFunc(t.list, func(a, b archive.Entry) int { return strings.Compare(a.Name, b.Name) })
	return t.list, t.err
}
