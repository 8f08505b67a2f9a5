package testserver

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"github.com/helenusdb/helenus/storage/vfs"
)

// A database's folder holds these two empty files, and a data folder for each node with the name 1, 2 and so on.
const (
	lockName = "test-server.lock"
	// completeName is created when the first start has run all CQL files.
	completeName = "test-server.complete"
)

// folder is the locked folder of a database.
type folder struct {
	path  string
	nodes int
	lock  io.Closer
	// isNew is true if this process has found the folder empty, and has not yet completed the first start.
	isNew bool
}

// openFolder creates and locks a folder. The folder must be empty, or hold a complete database with the given number of nodes.
func openFolder(path string, nodes int) (*folder, error) {
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, err
	}
	f := &folder{path: path, nodes: nodes}
	// Somebody else's folder is refused before it gets a lock file.
	err := f.inspect()
	if err != nil && !f.has(lockName) {
		return nil, err
	}
	if f.lock, err = (vfs.OS{}).Lock(vfs.Slashed(filepath.Join(path, lockName))); errors.Is(err, vfs.ErrLocked) {
		return nil, fmt.Errorf("%s is in use by another database: give each test a folder of its own", path)
	} else if err != nil {
		return nil, err
	}
	if err := f.inspect(); err != nil {
		return nil, errors.Join(err, f.lock.Close())
	}
	return f, nil
}

func (f *folder) has(name string) bool {
	_, err := os.Stat(filepath.Join(f.path, name))
	return err == nil
}

// inspect sets isNew, and returns an error if the folder's content does not suit the database.
func (f *folder) inspect() error {
	if f.isNew = !f.has(completeName); !f.isNew {
		stored := 0
		for f.has(strconv.Itoa(stored + 1)) {
			stored++
		}
		if stored != f.nodes {
			return fmt.Errorf("the number of nodes in %s is %d, not %d", f.path, stored, f.nodes)
		}
		return nil
	}
	entries, err := os.ReadDir(f.path)
	for _, e := range entries {
		if name := e.Name(); name != lockName && name != "lost+found" && !vfs.IsClutter(name) {
			return fmt.Errorf("%s holds %q but no complete database for tests, and was left alone: give a new or empty folder", f.path, name)
		}
	}
	return err
}

// markComplete records that the first start has succeeded.
func (f *folder) markComplete() error {
	if err := os.WriteFile(filepath.Join(f.path, completeName), nil, 0o600); err != nil {
		return err
	}
	f.isNew = false
	return vfs.OS{}.SyncDir(vfs.Slashed(f.path))
}

// close unlocks the folder, whose nodes must have stopped. After a first start that has failed, it removes the nodes' data, so that the
// next start runs all CQL files again.
func (f *folder) close() (err error) {
	if f.isNew {
		for i := range f.nodes {
			err = errors.Join(err, os.RemoveAll(filepath.Join(f.path, strconv.Itoa(i+1))))
		}
	}
	return errors.Join(err, f.lock.Close())
}
