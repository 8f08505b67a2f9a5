//go:build unix

package faults

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"strconv"
	"syscall"

	"github.com/helenusdb/helenus/storage/vfs"
)

// block is the unit of disk space, in bytes. A file or a folder takes one block besides its content.
const block = 4096

const opSync = "sync"

// Disk wraps the operating system's file system with the machine's simulated faults. Syncs are not passed on to the real disk, because
// power cuts are only simulated.
func (m *Machine) Disk(real vfs.FS) vfs.FS {
	if m.system.IgnoresCase {
		return anyCase{&disk{real, m}}
	}
	return &disk{real, m}
}

type disk struct {
	vfs.FS
	m *Machine
}

// Mount changes with each simulated power cut, as it does with a real one.
func (d *disk) Mount(dir string) string { return d.FS.Mount(dir) + " " + strconv.Itoa(d.m.cuts) }

// This method subtracts the given number of bytes from the space that is left on a simulated full disk. It fails if too little space is
// left. A negative number gives space back. If the disk is not in the condition Full, the call does nothing.
func (m *Machine) take(bytes int64) error {
	if m.condition != Full {
		return nil
	}
	if bytes > m.room {
		return syscall.ENOSPC
	}
	m.room -= bytes
	return nil
}

// takeInode accounts for the inode and the disk block of a file or folder. A count of 1 uses them up, and a count of -1 gives them back.
func (m *Machine) takeInode(count int) error {
	if m.condition == NoInodes {
		if count > m.inodes {
			return syscall.ENOSPC
		}
		m.inodes -= count
	}
	return m.take(int64(count) * block)
}

// usage returns the disk space of a file's content in bytes, and the number of hard links to the file.
func usage(info fs.FileInfo, err error) (bytes int64, names int) {
	if err != nil {
		return 0, 0
	}
	st := info.Sys().(*syscall.Stat_t)
	return st.Blocks * 512, int(st.Nlink)
}

// This method runs the callback "do", which removes one name of a file. If that was the file's last name, the method gives the file's
// space and inode back to the simulated disk.
func (m *Machine) unlink(name string, do func() error) error {
	bytes, names := usage(os.Stat(name))
	if err := do(); err != nil || names != 1 {
		return err
	}
	return errors.Join(m.take(-bytes), m.takeInode(-1))
}

func (d *disk) Create(name string) (f vfs.File, err error) {
	err = d.m.change("open", name, func() error {
		u := &d.m.unsynced
		old, err := u.find(name)
		if err != nil {
			return err
		}
		if old != nil {
			if f, err = d.open(name); err != nil {
				return err
			}
			return f.(*file).truncate(0)
		}
		if err := d.m.takeInode(1); err != nil {
			return err
		}
		created, err := d.FS.Create(name)
		if err != nil {
			return err
		}
		n, err := u.find(name)
		u.note(renaming{name, nil})
		f = &file{created, d.m, name, n}
		d.m.touch(name)
		return err
	})
	if err != nil {
		return nil, err
	}
	return f, nil
}

func (d *disk) Open(name string) (vfs.File, error) {
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	return d.open(name)
}

func (d *disk) open(name string) (vfs.File, error) {
	f, err := d.FS.Open(name)
	if err != nil {
		return nil, err
	}
	n, err := d.m.unsynced.find(name)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return &file{f, d.m, name, n}, nil
}

func (d *disk) Remove(name string) error {
	return d.m.change("remove", name, func() error {
		return d.m.unsynced.move(name, "", false, func() error { return d.m.unlink(name, func() error { return d.FS.Remove(name) }) })
	})
}

func (d *disk) Rename(from, to string) error {
	return d.m.change("rename", from, func() error {
		return d.m.unsynced.move(from, to, false, func() error { return d.m.unlink(to, func() error { return d.FS.Rename(from, to) }) })
	})
}

func (d *disk) Link(from, to string) error {
	return d.m.change("link", to, func() error {
		if d.m.system.NoLinks {
			return syscall.EPERM
		}
		return d.m.unsynced.move(from, to, true, func() error { return d.FS.Link(from, to) })
	})
}

func (d *disk) MkdirAll(dir string) error {
	if info, err := d.Stat(dir); err == nil && info.Dir {
		return nil
	}
	return d.m.change("mkdir", dir, func() error {
		if err := d.m.takeInode(1); err != nil {
			return err
		}
		return d.FS.MkdirAll(dir)
	})
}

func (d *disk) RemoveDir(dir string) error {
	return d.m.change("rmdir", dir, func() error {
		if err := d.FS.RemoveDir(dir); err != nil {
			return err
		}
		delete(d.m.unsynced.folders, path.Clean(dir))
		return d.m.takeInode(-1)
	})
}

func (d *disk) SyncDir(dir string) error {
	return d.m.change(opSync, dir, func() error {
		if _, err := d.Stat(dir); err != nil {
			return err
		}
		if d.m.failsSyncs(dir) {
			return syscall.EIO
		}
		delete(d.m.unsynced.folders, path.Clean(dir))
		return nil
	})
}

func (m *Machine) failsSyncs(name string) bool {
	return m.has(FailingWrites, name) || m.has(FailingSyncs, name)
}

func (d *disk) Space(dir string) (free, total int64, err error) {
	free, total, err = d.FS.Space(dir)
	d.m.mu.Lock()
	defer d.m.mu.Unlock()
	if d.m.condition == Full {
		free = d.m.room
	} else if d.m.condition == NoInodes && d.m.inodes == 0 {
		free = 0
	}
	return free, total, err
}

// touch sets the modification time of a changed file from the simulated wall clock, as the kernel would on a machine whose clock is wrong.
func (m *Machine) touch(name string) {
	if m.ahead.Load() != 0 {
		_ = os.Chtimes(name, m.Wall(), m.Wall()) // fails if the open file has been renamed or removed
	}
}

type file struct {
	vfs.File
	m    *Machine
	name string
	node *inode
}

// grow reserves the disk space that the file needs to reach the given size. If the disk has too little space, grow reserves all that is
// left, and returns the file size that fits.
func (f *file) grow(size int64) (fits int64, err error) {
	if f.m.condition != Full {
		return size, nil
	}
	has, _ := usage(f.node.real.Stat())
	if err = f.m.take(max((size+block-1)/block*block-has, 0)); err != nil {
		size, f.m.room = has+f.m.room, 0
	}
	return size, err
}

func (f *file) WriteAt(p []byte, off int64) (n int, err error) {
	err = f.m.change("write", f.name, func() error {
		end, full := f.grow(off + int64(len(p)))
		if end <= off {
			return full
		}
		if err := f.node.changing(off, end); err != nil {
			return err
		}
		if n, err = f.File.WriteAt(p[:end-off], off); err != nil {
			return err
		}
		f.m.touch(f.name)
		return full
	})
	return n, err
}

func (f *file) Reserve(size int64) error {
	return f.m.change("fallocate", f.name, func() error {
		room := f.m.room
		if _, err := f.grow(size); err != nil {
			f.m.room = room
			return err
		}
		return f.File.Reserve(size)
	})
}

func (f *file) Truncate(size int64) error {
	return f.m.change("truncate", f.name, func() error { return f.truncate(size) })
}

func (f *file) truncate(size int64) error {
	before, _ := usage(f.node.real.Stat())
	if err := f.node.changing(size, max(size, f.node.synced)); err != nil {
		return err
	}
	if err := f.File.Truncate(size); err != nil {
		return err
	}
	f.m.touch(f.name)
	after, _ := usage(f.node.real.Stat())
	return f.m.take(min(after-before, 0))
}

func (f *file) Sync() error {
	return f.m.change(opSync, f.name, func() error {
		if f.m.failsSyncs(f.name) {
			f.node.syncFailed()
			return syscall.EIO
		}
		return f.node.sync()
	})
}
