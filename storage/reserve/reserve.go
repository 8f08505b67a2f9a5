// Package reserve keeps some disk space in reserve in a node's data folder, so that a node can recover from a full disk. Freeing space
// itself needs space: startup, DROP and TRUNCATE all write before they remove anything. When such a write finds the disk full, FS releases
// a piece of the reserve for that write.
//
// The space is preallocated (vfs.File.Reserve) to the empty file smallfile.Reserve, so it adds nothing to a copy of the folder. On a file
// system that cannot preallocate, there is no reserve.
//
// Of the other storage packages, this package may import only storage/vfs and storage/smallfile.
package reserve

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/helenusdb/helenus/storage/smallfile"
	"github.com/helenusdb/helenus/storage/vfs"
)

const (
	// Size is the whole reserve, in bytes.
	Size = 2 << 20
	// slack is the number of bytes that the reserve frees in addition to the size of a write. A file system allocates whole blocks, and
	// needs some blocks for its own metadata.
	slack = 32 << 10
	// refillEvery is the interval at which a reserve that was partly used tries to grow back to its full size.
	refillEvery = 2 * time.Second
)

// Share is how much of the reserve a file may use, in bytes.
type Share int64

// These are the shares of the reserve that a file can be allowed to use.
const (
	None Share = 0
	Half Share = Size / 2
	All  Share = Size
)

// FS is a file system with a reserve. It is safe for concurrent use.
type FS struct {
	vfs.FS
	dir string

	mu sync.Mutex // guards the rest and the reserve's file
	// This is the size of the reserve in bytes. A new FS assumes that the previous run has left the reserve complete.
	held   int64
	loans  []*loan
	refill *time.Timer // nil unless Fill is due
	filled bool        // Fill was called, so the folder is known to be this node's
	closed bool
}

// loan says which files may use the reserve.
type loan struct{ share func(name string) Share }

// New returns a file system with a reserve in dir. It touches no file.
func New(fsys vfs.FS, dir string) *FS {
	return &FS{FS: fsys, dir: path.Clean(dir), held: Size}
}

// Lend lets files use the reserved disk space until the returned function is called. The callback "share" gets a file's name relative to
// the data folder, and returns how much of the reserve that file may use.
func (r *FS) Lend(share func(name string) Share) (end func()) {
	l := &loan{share}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.loans = append(r.loans, l)
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.loans = slices.DeleteFunc(r.loans, func(x *loan) bool { return x == l }); r.held < Size && r.filled {
			r.fillLocked()
		}
	}
}

// Fill reserves the disk space, or as much of it as is free. The remainder is reserved later, when it becomes free.
func (r *FS) Fill() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.filled = true
	r.fillLocked()
}

func (r *FS) fillLocked() {
	if r.closed {
		return
	}
	f, err := r.FS.Open(path.Join(r.dir, smallfile.Reserve))
	if errors.Is(err, fs.ErrNotExist) {
		r.held = 0
		f, err = r.FS.Create(path.Join(r.dir, smallfile.Reserve))
	}
	if err == nil {
		defer func() { _ = f.Close() }() // the file has no content
		want := int64(Size)
		if free, _, err := r.FS.Space(r.dir); err == nil {
			want = min(Size, r.held+free)
		}
		if err = f.Reserve(want); err == nil {
			r.held = want
		}
	}
	if err != nil || r.held < Size {
		r.fillLaterLocked()
	}
}

func (r *FS) fillLaterLocked() {
	if r.refill == nil && r.filled {
		r.refill = time.AfterFunc(refillEvery, func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			r.refill = nil
			r.fillLocked()
		})
	}
}

// Close stops refilling the reserve. The disk space stays reserved for the next start.
func (r *FS) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed = true; r.refill != nil {
		r.refill.Stop()
	}
}

// shareLocked returns how much of the reserve a file may use now.
func (r *FS) shareLocked(name string) Share {
	name, within := strings.CutPrefix(path.Clean(name), r.dir+"/")
	if !within && r.dir != "." {
		return None
	}
	share := None
	for _, l := range r.loans {
		share = max(share, l.share(name))
	}
	return share
}

// give releases part of the reserve, so that the given number of bytes can be written to the named file. It returns false if it could not
// release any space for that file.
func (r *FS) give(name string, bytes int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	keep := max(r.held-int64(bytes)-slack, Size-int64(r.shareLocked(name)))
	if keep >= r.held || r.closed {
		return false
	}
	f, err := r.FS.Open(path.Join(r.dir, smallfile.Reserve))
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // the file has no content
	if f.Truncate(0) != nil {
		return false
	}
	// The truncation has freed the whole reserve. Allocate the part that is to be kept right away, before other writers use that space up.
	// This can fail if the reserve was smaller than assumed, or if another writer was faster. In that case, try again with less.
	for keep > 0 && f.Reserve(keep) != nil {
		_ = f.Truncate(0)               // an error is ignored: at worst the caller's write fails again
		free, _, _ := r.FS.Space(r.dir) // 0 after an error
		keep = min(keep, free-int64(bytes)) - slack
	}
	r.held = max(keep, 0)
	r.fillLaterLocked()
	return true
}

// withRoom runs an operation on a file. While the operation fails because the disk is full, withRoom frees space from the reserve and runs
// it again.
func (r *FS) withRoom(name string, bytes int, op func() error) error {
	for {
		if err := op(); err == nil || !vfs.IsFull(err) || !r.give(name, bytes) {
			return err
		}
	}
}

// Create implements vfs.FS.
func (r *FS) Create(name string) (vfs.File, error) {
	var f vfs.File
	err := r.withRoom(name, 0, func() (err error) {
		f, err = r.FS.Create(name)
		return err
	})
	if err != nil {
		return nil, err
	}
	return &file{f, r, name}, nil
}

// Open implements vfs.FS. A file that is opened this way may use the reserve only if it lies directly in the data folder. That is enough,
// because the journals lie there, and no other file grows after it is reopened.
func (r *FS) Open(name string) (vfs.File, error) {
	f, err := r.FS.Open(name)
	if err != nil || path.Dir(name) != r.dir {
		return f, err
	}
	return &file{f, r, name}, nil
}

// MkdirAll implements vfs.FS.
func (r *FS) MkdirAll(dir string) error {
	return r.withRoom(dir, 0, func() error { return r.FS.MkdirAll(dir) })
}

// Link implements vfs.FS.
func (r *FS) Link(from, to string) error {
	return r.withRoom(to, 0, func() error { return r.FS.Link(from, to) })
}

// Rename implements vfs.FS.
func (r *FS) Rename(from, to string) error {
	return r.withRoom(to, 0, func() error { return r.FS.Rename(from, to) })
}

// file is a file whose writes may use the reserve.
type file struct {
	vfs.File
	fs   *FS
	name string
}

// WriteAt implements io.WriterAt.
func (f *file) WriteAt(p []byte, off int64) (n int, err error) {
	err = f.fs.withRoom(f.name, len(p), func() (err error) {
		n, err = f.File.WriteAt(p, off)
		return err
	})
	return n, err
}
