package objectstore

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/helenusdb/helenus/storage/vfs"
)

// directory is a Store in a file system. Only its owner can read what it creates.
type directory string

// path returns the file name for the key of an object or folder. A key contains a keyspace name, which must be escaped if Windows would
// take it for a device, such as "con".
func (d directory) path(key string) string {
	return vfs.Native(filepath.Join(string(d), filepath.FromSlash(key)))
}

// Put implements Store.
func (d directory) Put(_ context.Context, key string, size int64, r io.Reader) error {
	dir := filepath.Dir(d.path(key))
	if err := makeDir(dir); err != nil {
		return err
	}
	f, err := os.CreateTemp(dir, "partial.")
	if err != nil {
		return err
	}
	if err = errors.Join(vfs.Pour(f, r, size), f.Close()); err == nil {
		err = os.Rename(f.Name(), d.path(key))
	}
	if err != nil {
		return errors.Join(err, os.Remove(f.Name()))
	}
	return vfs.OS{}.SyncDir(dir)
}

// makeDir durably creates a folder and its parents.
func makeDir(dir string) error {
	parent := filepath.Dir(dir)
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || parent == dir {
		return err
	}
	if err := makeDir(parent); err != nil {
		return err
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return vfs.OS{}.SyncDir(parent)
}

// Get implements Store.
func (d directory) Get(_ context.Context, key string) (io.ReadCloser, error) {
	return os.Open(d.path(key))
}

// List implements Store.
func (d directory) List(_ context.Context, folder string) (map[string]Object, error) {
	objects := map[string]Object{}
	return objects, d.addObjects(objects, folder)
}

// addObjects walks the given folder, and enters each file in the map. It skips files that are deleted meanwhile. It does not use
// fs.WalkDir, which on Windows refuses names that look like devices.
func (d directory) addObjects(objects map[string]Object, folder string) error {
	entries, err := os.ReadDir(d.path(folder))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		key := path.Join(folder, e.Name())
		if e.IsDir() {
			err = cmp.Or(err, d.addObjects(objects, key))
		} else if info, failed := e.Info(); failed == nil {
			objects[key] = Object{Size: info.Size()}
		} else if !errors.Is(failed, fs.ErrNotExist) {
			return failed
		}
	}
	return err
}

// Delete implements Store. It also removes the folders that become empty.
func (d directory) Delete(_ context.Context, key string) error {
	if err := os.Remove(d.path(key)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for dir := path.Dir(key); dir != path.Dir(dir) && os.Remove(d.path(dir)) == nil; {
		dir = path.Dir(dir)
	}
	return nil
}
