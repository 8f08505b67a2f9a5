package crypt

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"

	"github.com/helenusdb/helenus/storage/vfs"
)

// RewriteFolder gives the key of new files to each file of the role Working that lies directly in a folder. The files may be in use, but
// their users must spell the folder as it is given here. A crash leaves each file either old or new.
func (f *FS) RewriteFolder(dir string) error {
	names, err := f.List(dir)
	if err == nil {
		err = f.removeLeftover(dir)
	}
	for _, name := range names {
		if name = path.Join(dir, name); roleOf(name) == Working {
			err = errors.Join(err, unlessMissing(f.rewriteFile(name)))
		}
	}
	if len(names) == 0 {
		return unlessMissing(err)
	}
	return err
}

func unlessMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// removeLeftover removes the copy that a crash during a rewrite has left in a folder.
func (f *FS) removeLeftover(dir string) error {
	f.rewriting.Lock()
	defer f.rewriting.Unlock()
	return unlessMissing(f.FS.Remove(path.Join(dir, vfs.RewriteName)))
}

func (f *FS) rewriteFile(name string) error {
	if info, err := f.Stat(name); err != nil || !info.Stale {
		return err
	}
	file, err := f.openShared(name)
	if err != nil {
		return err
	}
	return errors.Join(file.(*handle).rewrite(), file.Close())
}

// rewrite replaces the file by a copy that has the key of new files, unless it has that key already. The file's users wait meanwhile.
func (s *shared) rewrite() error {
	f := s.fs
	n := f.names.lockFile(s)
	if n == nil {
		return nil
	}
	defer n.unlock()
	f.rewriting.Lock()
	defer f.rewriting.Unlock()
	s.syncing.Lock()
	defer s.syncing.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	keys := f.Keys()
	if !keys.isStale(s.header) {
		return nil
	}
	temporary := path.Join(path.Dir(n.name), vfs.RewriteName)
	raw, err := f.FS.Create(temporary)
	if err != nil {
		return fmt.Errorf("rewrite %s: %w", n.name, err)
	}
	next, err := s.copyTo(raw, keys)
	if err == nil {
		err = s.replaceLocked(temporary, n.name)
	}
	if err != nil {
		_ = f.FS.Remove(temporary) // the next rewrite removes a leftover
		return errors.Join(fmt.Errorf("rewrite %s: %w", n.name, err), raw.Close())
	}
	s.content, s.unsyncedDir = next, path.Dir(n.name)
	return s.syncDirLocked()
}

// replaceLocked renames a complete copy over the file, and closes the file. After an error the file is still open.
func (s *shared) replaceLocked(copied, name string) error {
	err := s.fs.FS.Rename(copied, name)
	if err != nil && !errors.Is(err, fs.ErrPermission) {
		return err
	}
	if _ = s.raw.Close(); err == nil { // the copy has all of its bytes
		return nil
	}
	// Some Windows volumes can replace a file only while it is closed.
	if err = s.fs.FS.Rename(copied, name); err == nil {
		return nil
	}
	old, reopening := s.fs.openContent(name)
	if reopening == nil {
		s.content = old
	}
	return errors.Join(err, reopening)
}

// copyTo copies the file into an empty one, with the key of new files, and syncs the copy.
func (s *shared) copyTo(raw vfs.File, keys *Keyring) (content, error) {
	next := content{raw: raw, plain: raw}
	if keys.KeyName() != "" {
		b, h, err := newBlocks(raw, vfs.RewriteName, keys)
		if err != nil {
			return next, err
		}
		next.plain, next.header = b, h
		// A survey must find the key also of a file that has no content yet.
		if err := b.writeHeader(); err != nil {
			return next, err
		}
	}
	size, err := s.plain.Size()
	if err == nil && s.reserved > 0 {
		err = next.plain.Reserve(s.reserved)
	}
	if err != nil {
		return next, err
	}
	buffer := make([]byte, min(size+1, maxScratch))
	if n, err := io.CopyBuffer(io.NewOffsetWriter(next.plain, 0), io.NewSectionReader(s.plain, 0, size), buffer); err != nil || n < size {
		return next, errors.Join(fmt.Errorf("%d of %d bytes were copied", n, size), err)
	}
	return next, raw.Sync()
}

// syncDirLocked makes the file's name durable after a rewrite.
func (s *shared) syncDirLocked() error {
	if s.unsyncedDir == "" {
		return nil
	}
	err := s.fs.SyncDir(s.unsyncedDir)
	if err == nil {
		s.unsyncedDir = ""
	}
	return err
}
