package vfs

import (
	"errors"
	"fmt"
	"syscall"
)

// ErrWriteback is an error for the hook of a Faulty on a Mem. A sync that fails with it acts as on Linux: the unsynced writes can still be
// read, but no later sync makes them durable.
var ErrWriteback = fmt.Errorf("writeback: %w", syscall.EIO)

// Op names a file system operation for the hook of a Faulty.
type Op string

// These are the file system operations that the hook can make fail.
const (
	OpCreate   Op = "create"
	OpOpen     Op = "open"
	OpRemove   Op = "remove"
	OpRename   Op = "rename"
	OpLink     Op = "link"
	OpMkdir    Op = "mkdir"
	OpRmdir    Op = "rmdir"
	OpStat     Op = "stat"
	OpSpace    Op = "space"
	OpList     Op = "list"
	OpSyncDir  Op = "syncdir"
	OpRead     Op = "read"
	OpWrite    Op = "write"
	OpSize     Op = "size"
	OpTruncate Op = "truncate"
	OpReserve  Op = "reserve"
	OpSync     Op = "sync"
	OpClose    Op = "close"
)

// Faulty is an FS that calls a hook before each operation. If the hook returns an error, the operation is not done and
// fails with it.
type Faulty struct {
	FS
	// Hook is called with the operation, and with the name of the file or folder. It must be safe for concurrent use.
	Hook func(op Op, name string) error
}

// faultyFile is a file of a Faulty.
type faultyFile struct {
	File
	name string
	hook func(op Op, name string) error
}

// Create implements FS.
func (f *Faulty) Create(name string) (File, error) {
	if err := f.Hook(OpCreate, name); err != nil {
		return nil, err
	}
	return f.wrap(name)(f.FS.Create(name))
}

// Open implements FS.
func (f *Faulty) Open(name string) (File, error) {
	if err := f.Hook(OpOpen, name); err != nil {
		return nil, err
	}
	return f.wrap(name)(f.FS.Open(name))
}

func (f *Faulty) wrap(name string) func(File, error) (File, error) {
	return func(file File, err error) (File, error) {
		if err != nil {
			return nil, err
		}
		return &faultyFile{file, name, f.Hook}, nil
	}
}

// Remove implements FS.
func (f *Faulty) Remove(name string) error {
	if err := f.Hook(OpRemove, name); err != nil {
		return err
	}
	return f.FS.Remove(name)
}

// Rename implements FS.
func (f *Faulty) Rename(from, to string) error {
	if err := f.Hook(OpRename, from); err != nil {
		return err
	}
	return f.FS.Rename(from, to)
}

// MkdirAll implements FS.
func (f *Faulty) MkdirAll(dir string) error {
	if err := f.Hook(OpMkdir, dir); err != nil {
		return err
	}
	return f.FS.MkdirAll(dir)
}

// Link implements FS.
func (f *Faulty) Link(from, to string) error {
	if err := f.Hook(OpLink, to); err != nil {
		return err
	}
	return f.FS.Link(from, to)
}

// RemoveDir implements FS.
func (f *Faulty) RemoveDir(dir string) error {
	if err := f.Hook(OpRmdir, dir); err != nil {
		return err
	}
	return f.FS.RemoveDir(dir)
}

// Stat implements FS.
func (f *Faulty) Stat(name string) (Info, error) {
	if err := f.Hook(OpStat, name); err != nil {
		return Info{}, err
	}
	return f.FS.Stat(name)
}

// Space implements FS.
func (f *Faulty) Space(dir string) (free, total int64, err error) {
	if err := f.Hook(OpSpace, dir); err != nil {
		return 0, 0, err
	}
	return f.FS.Space(dir)
}

// List implements FS.
func (f *Faulty) List(dir string) ([]string, error) {
	if err := f.Hook(OpList, dir); err != nil {
		return nil, err
	}
	return f.FS.List(dir)
}

// SyncDir implements FS.
func (f *Faulty) SyncDir(dir string) error {
	if err := f.Hook(OpSyncDir, dir); err != nil {
		return err
	}
	return f.FS.SyncDir(dir)
}

// ReadAt implements io.ReaderAt.
func (f *faultyFile) ReadAt(p []byte, off int64) (int, error) {
	if err := f.hook(OpRead, f.name); err != nil {
		return 0, err
	}
	return f.File.ReadAt(p, off)
}

// WriteAt implements io.WriterAt.
func (f *faultyFile) WriteAt(p []byte, off int64) (int, error) {
	if err := f.hook(OpWrite, f.name); err != nil {
		return 0, err
	}
	return f.File.WriteAt(p, off)
}

// Size implements File.
func (f *faultyFile) Size() (int64, error) {
	if err := f.hook(OpSize, f.name); err != nil {
		return 0, err
	}
	return f.File.Size()
}

// Truncate implements File.
func (f *faultyFile) Truncate(size int64) error {
	if err := f.hook(OpTruncate, f.name); err != nil {
		return err
	}
	return f.File.Truncate(size)
}

// Reserve implements File.
func (f *faultyFile) Reserve(size int64) error {
	if err := f.hook(OpReserve, f.name); err != nil {
		return err
	}
	return f.File.Reserve(size)
}

// Sync implements File. On a Mem, it does not cover the writes that arrive during the call of the hook.
func (f *faultyFile) Sync() error {
	m, inMemory := f.File.(*memFile)
	if !inMemory {
		if err := f.hook(OpSync, f.name); err != nil {
			return err
		}
		return f.File.Sync()
	}
	covered := m.node.beginSync()
	err := f.hook(OpSync, f.name)
	if err == nil {
		m.node.endSync(covered)
	} else if errors.Is(err, ErrWriteback) {
		m.node.failSync()
	}
	return err
}

// Close implements io.Closer.
func (f *faultyFile) Close() error {
	if err := f.hook(OpClose, f.name); err != nil {
		return err
	}
	return f.File.Close()
}
