//go:build unix

package keyflags

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"syscall"

	"github.com/helenusdb/helenus/storage/vfs"
)

// ownersFS returns the file system for a tool that works in the folder of a stopped node. If root runs the tool, new
// files get the folder's owner. The service could not open them otherwise.
func ownersFS(dir string) vfs.FS {
	info, err := os.Stat(dir)
	if err != nil || os.Geteuid() != 0 {
		return vfs.OS{}
	}
	owner, ok := info.Sys().(*syscall.Stat_t)
	if !ok || owner.Uid == 0 {
		return vfs.OS{}
	}
	return ownedFS{vfs.OS{}, int(owner.Uid), int(owner.Gid)}
}

// ownedFS is a file system that makes one user the owner of every file and folder that it creates.
type ownedFS struct {
	vfs.FS
	uid, gid int
}

// give changes the owner of the open file f to the configured user. It closes f if that fails.
func (o ownedFS) give(name string, f io.Closer) error {
	if err := os.Lchown(name, o.uid, o.gid); err != nil {
		return errors.Join(err, f.Close())
	}
	return nil
}

// Create implements vfs.FS.
func (o ownedFS) Create(name string) (vfs.File, error) {
	f, err := o.FS.Create(name)
	if err != nil {
		return nil, err
	}
	return f, o.give(name, f)
}

// Lock implements vfs.FS.
func (o ownedFS) Lock(name string) (io.Closer, error) {
	_, missing := os.Lstat(name)
	lock, err := o.FS.Lock(name)
	if err != nil || missing == nil {
		return lock, err
	}
	return lock, o.give(name, lock)
}

// MkdirAll implements vfs.FS.
func (o ownedFS) MkdirAll(dir string) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return o.FS.MkdirAll(dir)
	}
	if err := o.MkdirAll(path.Dir(dir)); err != nil {
		return err
	}
	if err := o.FS.MkdirAll(dir); err != nil {
		return err
	}
	return os.Lchown(dir, o.uid, o.gid)
}
