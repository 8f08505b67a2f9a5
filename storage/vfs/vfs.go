// Package vfs abstracts the file system for package storage. It provides the real file system, a file system in memory that simulates
// power cuts, and a wrapper that makes chosen operations fail. The main types are FS and File.
package vfs

import (
	"errors"
	"io"
	"io/fs"
	"path"
	"slices"
	"sync/atomic"
	"time"

	"github.com/helenusdb/helenus/internal/sliceutil"
)

// ErrLocked is returned by Lock if another process, or another user of an in-memory file system, holds the lock.
var ErrLocked = errors.New("another process holds the lock")

// FS is a file system. Names are slash-separated paths. It returns the same errors as package os, so a missing file satisfies
// errors.Is(err, fs.ErrNotExist). Methods are safe for concurrent use.
type FS interface {
	// Abs returns the absolute and clean form of a name that a user has spelt. It does not resolve symbolic links.
	Abs(name string) (string, error)
	// Create creates an empty file for reading and writing, or truncates an existing one.
	Create(name string) (File, error)
	// Open opens an existing file for reading and writing.
	Open(name string) (File, error)
	// Remove deletes a file.
	Remove(name string) error
	// Rename renames a file, and replaces any existing file with the new name. If the two names are in different folders, a power cut can
	// lose the file under both names. Use Link, SyncDir and Remove for such a move.
	Rename(from, to string) error
	// Link gives a file a second name, which must not exist yet. Both names refer to the same content, so a Sync through either one covers
	// both.
	Link(from, to string) error
	// MkdirAll creates a folder and its parents.
	MkdirAll(dir string) error
	// RemoveDir removes an empty folder.
	RemoveDir(dir string) error
	// List returns the names in a folder, sorted.
	List(dir string) ([]string, error)
	// Stat describes a file or folder.
	Stat(name string) (Info, error)
	// Space describes the volume that holds the given folder. It returns the number of bytes that are available to this process, and the
	// volume's total size. A volume without free inodes has no bytes available.
	Space(dir string) (free, total int64, err error)
	// Mount names the present mount of the volume that holds a folder, or returns "" if that is unknown. Unsynced writes outlive their
	// process as long as the name stays the same. A power cut changes it.
	Mount(dir string) string
	// Shared reports whether a file is known to share its blocks with a snapshot of the file system or with a clone, so that its removal
	// would free nothing.
	Shared(name string) bool
	// SyncDir makes the creations, renames and removals of files in a folder durable.
	SyncDir(dir string) error
	// Lock locks a file, which it creates if necessary, until the result is closed. It fails if another process holds
	// the lock.
	Lock(name string) (io.Closer, error)
	// Together runs calls that do not depend on each other, possibly in parallel, and returns their errors. A disk completes several
	// parallel syncs in about the time of one. File systems for tests use InOrder, so that the same seed repeats the same run.
	Together(calls ...func() error) error
}

// File is an open file. Writes beyond its end fill the gap with zeros.
type File interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
	Cacheable
	// Size returns the length in bytes.
	Size() (int64, error)
	// Truncate sets the length.
	Truncate(size int64) error
	// Reserve allocates disk space so that the file can grow to the given size. It does not change the file's length. Reserve does nothing
	// if the file system cannot preallocate. A later call of Truncate frees the space after the file's end.
	Reserve(size int64) error
	// Sync makes the content durable. After an error, anything written since the last successful Sync may be lost for
	// good.
	Sync() error
}

// Info describes a file or folder.
type Info struct {
	Dir     bool
	Size    int64 // in bytes; 0 for a folder
	ModTime time.Time
	// Stale is set by a file system that encrypts. It says that the file is not stored as a new file would be: with another key, or without one.
	Stale bool
	// Handled is true if the file may have been linked, moved or given another time since its last write, as by "cp -p".
	Handled bool
	// Changed is when the file was last written, linked, moved or given another time. It is zero on systems other than Linux.
	Changed time.Time

	// identity lets Same recognise the file under another name. It is nil if the file system gives a file only one path.
	identity fs.FileInfo
}

// RemoveAll removes a folder with its content. A missing folder is not an error.
//
// RemoveAll tries again if a folder is not empty after its files were deleted. Another goroutine may have added a file meanwhile. Also,
// Wine and some Windows volumes keep the name of a deleted file while that file is open, even if it was opened under another hard link.
func RemoveAll(fsys FS, dir string) error {
	const retries, pause = 3, 20 * time.Millisecond
	err := removeTree(fsys, dir)
	for try := 0; try < retries && errors.Is(err, fs.ErrExist); try++ {
		// A descriptor cannot be closed during a read, so later attempts give the reads some time.
		time.Sleep(time.Duration(try) * pause) //nolint:forbidigo // the pauses add up to 60 ms, and nothing tells when a read ends
		ProcessHandles().restAll()
		err = removeTree(fsys, dir)
	}
	return err
}

// removeTree makes one attempt for RemoveAll.
func removeTree(fsys FS, dir string) error {
	names, err := fsys.List(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, n := range names {
		name := path.Join(dir, n)
		info, err := fsys.Stat(name)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			continue
		case err != nil:
			return err
		case info.Dir:
			err = removeTree(fsys, name)
		default:
			err = fsys.Remove(name)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return fsys.RemoveDir(dir)
}

// InOrder implements FS.Together by making one call after the other. It stops at the first error.
func InOrder(calls ...func() error) error {
	for _, call := range calls {
		if err := call(); err != nil {
			return err
		}
	}
	return nil
}

// The function Each runs at most mostWorkers calls at a time, and gives each worker at least leastCalls calls.
const (
	mostWorkers = 32
	leastCalls  = 4
)

// Each calls the given function for each number from 0 to n-1. The calls run in parallel if the file system's method Together runs calls
// in parallel. That pays off because a disk that takes a millisecond for one read can serve dozens in the same time.
func Each(fsys FS, n int, work func(i int)) {
	var next atomic.Int64
	worker := func() error {
		for i := int(next.Add(1)) - 1; i < n; i = int(next.Add(1)) - 1 {
			work(i)
		}
		return nil
	}
	if workers := min(n/leastCalls, mostWorkers); workers > 1 {
		_ = fsys.Together(slices.Repeat([]func() error{worker}, workers)...) // no worker fails
	}
	_ = worker()
}

// SyncDirs syncs several folders together.
func SyncDirs(fsys FS, dirs ...string) error {
	calls := sliceutil.Map(dirs, func(dir string) func() error { return func() error { return fsys.SyncDir(dir) } })
	return fsys.Together(calls...)
}
